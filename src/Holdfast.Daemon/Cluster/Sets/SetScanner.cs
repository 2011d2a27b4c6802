using Holdfast.Adapters.Formats;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>Lists and checks the files of a share that a job distributes.</summary>
internal sealed class SetScanner(ShareWatch share, SetDelivery delivery, DoubtfulFiles doubts, TimeProvider time)
{
    // Listing takes a tenth of the time at most.
    private const int PauseFactor = 10;
    private const int MaxOldest = 100;

    // A file whose time is this much before its last change got that time from a program.
    private const long SetTime = 3600 * 1_000_000_000L;
    private static readonly TimeSpan MaxHashing = TimeSpan.FromSeconds(1);

    private readonly FilterSet _filters = SetTrees.ParseFilters(delivery) ?? FilterSet.Empty;
    private Dictionary<TreePath, TrackedFile> _files = [];
    private SetListing? _listing;
    private string? _problem;
    private string? _backdated;
    private Entry? _newest;
    private long _shareChanges = -1;
    private long _changes;
    private long _listedChanges;
    private long _since = time.GetTimestamp();
    private (long Ended, TimeSpan Took) _lastListing;
    private volatile Snapshot? _snapshot;

    public string Selection { get; } = delivery.Selection;

    /// <summary>What the registry is to know; null before the first listing.</summary>
    public SetReport? Report
    {
        get
        {
            if (_snapshot is not { } known)
                return null;
            var isChanging = IsChanging(known.Changes);
            var (quiet, age) = (
                isChanging ? TimeSpan.Zero : time.GetElapsedTime(known.Since),
                known.Listing?.AgeAt(time.GetUtcNow()) ?? TimeSpan.Zero
            );
            return known.Report with { IsChanging = isChanging, Quiet = quiet, Age = age };
        }
    }

    /// <summary>Takes note of changes in the share. Those of excluded files do not keep the set from being complete.</summary>
    public void Note(Scope scope)
    {
        // A file that is created or removed is reported with its directory.
        var directories = scope.Items?.Where(item => !item.Path.IsRoot).Select(item => item.Path.Parent).ToHashSet();
        if (
            scope.Items?.Any(item =>
                (item.Deep || !(item.Path.IsRoot || directories!.Contains(item.Path)))
                && _filters.DecideFromRoot(item.Path, item.Deep).Included
            ) != false
        )
            Interlocked.Increment(ref _changes);
    }

    /// <summary>Checks the files that are no longer written, and lists the share if it has changed.</summary>
    /// <returns>Whether there is something new to report.</returns>
    public async Task<bool> LookAsync(CancellationToken cancellation)
    {
        var unreadable = await CheckAsync(cancellation) ?? await HashAsync(cancellation);
        var isOutdated =
            _listing is null
            || (share.Problem is not null && !share.IsRemote)
            || share.Changes != _shareChanges
            || Interlocked.Read(ref _changes) != _listedChanges;
        if (isOutdated && time.GetElapsedTime(_lastListing.Ended) < _lastListing.Took * PauseFactor)
            return false;
        if (isOutdated)
            await ListAsync(cancellation);
        var (before, report) = (_snapshot?.Report, Describe(_problem ?? unreadable));
        _snapshot = new Snapshot(report, _listing, _listedChanges, _since);
        return Summary(before) != Summary(report);

        static (string?, string?, string?, bool?, int?) Summary(SetReport? report) =>
            (
                report?.Set?.Id,
                report?.Damage,
                report?.Rewritten,
                report?.IsBeingChecked,
                report?.Set?.Names.Count(file => file.IsPending)
            );
    }

    private bool IsChanging(long listed) =>
        Interlocked.Read(ref _changes) != listed
        || share.Waiting.Any(file => _filters.DecideFromRoot(file.Path, isDirectory: false).Included);

    private async ValueTask<IStore> OpenAsync(CancellationToken cancellation) =>
        await SetTrees.SelectAsync(share.OpenWholeAsync, delivery, cancellation);

    private async Task ListAsync(CancellationToken cancellation)
    {
        var (began, before) = (time.GetTimestamp(), _listing?.Set.Id);
        (_shareChanges, _listedChanges) = (share.Changes, Interlocked.Read(ref _changes));
        var (files, oldest) = (new Dictionary<TreePath, TrackedFile>(), new PriorityQueue<Entry, long>());
        var now = time.GetUtcNow();
        ((long, long, long) Order, Entry File)? last = null;
        Entry? changed = null;
        var maxNames = delivery.FileQuiet is null ? FileSet.MaxNames : FileSet.MaxCombined;
        try
        {
            await using var store = await OpenAsync(cancellation);
            var listing = await SetListing.ReadAsync(store, maxNames, Found, cancellation);
            _listing = listing with
            {
                Set = listing.Set with { Newest = last?.File.Path.ToString(), NewestChanged = last?.File.Ctime ?? 0 },
            };
            _backdated = changed?.Ctime > last?.File.Ctime ? changed.Path.ToString() : null;
            _newest = last?.File;
            foreach (var (entry, _) in oldest.UnorderedItems)
                Track(entry).IsAmongOldest = true;
            foreach (var link in files.Values.Where(file => !file.Entry.IsFile))
                link.Damage = await SetLinks.FindProblemAsync(store, link.Entry, cancellation);
            (_files, _problem) = (files, null);
        }
        catch (StoreException e)
        {
            (_listing, _problem) = (null, e.Message);
        }
        if (_listing?.Set.Id != before)
            _since = time.GetTimestamp();
        _lastListing = (time.GetTimestamp(), _listing is null ? TimeSpan.Zero : time.GetElapsedTime(began));

        void Found(Entry entry)
        {
            if (entry.Kind is not (EntryKind.File or EntryKind.Symlink))
                return;
            if (files.Count < maxNames || !entry.IsFile || HasCheck(entry))
                Track(entry).IsAmongOldest = false;
            var listed = now - time.GetElapsedTime(files.GetValueOrDefault(entry.Path)?.Listed ?? began, began);
            if (OrderOf(entry, listed) is var order && !(order.CompareTo(last?.Order ?? order) < 0))
                last = (order, entry);
            if (!(entry.Ctime <= changed?.Ctime))
                changed = entry;
            if (entry.IsFile)
                oldest.Enqueue(entry, ~entry.Mtime);
            if (oldest.Count > MaxOldest)
                oldest.Dequeue();
        }

        // What is on another machine would have to be transferred for a check.
        TrackedFile Track(Entry entry) =>
            files[entry.Path] =
                _files.TryGetValue(entry.Path, out var known) && known.IsStill(entry)
                    ? known
                    : new TrackedFile(entry, time.GetTimestamp())
                    {
                        Listed = began,
                        IsChecked = share.IsRemote || !HasCheck(entry),
                        FirstHash =
                            (known?.Entry.Size, known?.Entry.Mtime) == (entry.Size, entry.Mtime)
                                ? known!.FirstHash
                                : null,
                    };
    }

    // Whatever time a file has, it was written before its status last changed, and before it was listed. A marker is
    // small, and often written in the same tick of the clock as the last file.
    private static (long, long, long) OrderOf(Entry file, DateTimeOffset listed)
    {
        var written = file.Ctime > 0 ? Math.Min(file.Mtime, file.Ctime) : file.Mtime;
        var limit = FileTimes.Of(listed);
        return (Math.Min(written, limit), written, -file.Size);
    }

    /// <returns>Why a file could not be read; null if all could.</returns>
    private async Task<string?> CheckAsync(CancellationToken cancellation)
    {
        string? problem = null;
        IStore? store = null;
        try
        {
            foreach (
                var file in _files.Values.Where(file =>
                    !file.IsChecked && (delivery.FileQuiet is null ? !IsChanging(_listedChanges) : IsQuiet(file))
                )
            )
            {
                try
                {
                    store ??= await share.OpenAsync(cancellation);
                    (file.Damage, file.IsChecked) = (await FindDamageAsync(store, file.Entry, cancellation), true);
                }
                // The next listing has the file as it is now.
                catch (PreconditionFailedException)
                {
                    _shareChanges = -1;
                }
                catch (StoreException e)
                {
                    problem ??= e.Message;
                }
            }
        }
        finally
        {
            if (store is not null)
                await store.DisposeAsync();
        }
        return problem;
    }

    private static bool HasCheck(Entry entry) => DataFileCheck.Covers(entry) || DatabaseChecks.Covers(entry);

    private async Task<string?> FindDamageAsync(IStore store, Entry file, CancellationToken cancellation)
    {
        if (DatabaseChecks.Covers(file))
            return await share.Checks.FindDamageAsync(store, file, cancellation) is { } cause
                ? $"{file.Path}: {cause}"
                : null;
        return await DataFileCheck.FindDamageAsync(store, file, cancellation) is { } damage
            ? $"{file.Path} is damaged: {damage}"
            : null;
    }

    // Reproducible exports give all files one time. Only their contents tell whether they have changed.
    private async Task<string?> HashAsync(CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        var due = _files.Values.Where(file =>
            file is { Hash: null, Entry: { IsFile: true } entry } && entry.Ctime - entry.Mtime > SetTime
        );
        if (share.IsRemote || IsChanging(_listedChanges) || !due.Any())
            return null;
        try
        {
            await using var store = await OpenAsync(cancellation);
            foreach (var file in due.TakeWhile(_ => time.GetElapsedTime(began) < MaxHashing))
            {
                var (hash, read) = await ContentComparer.HashAsync(
                    store,
                    file.Entry,
                    HashKind.Sha256,
                    new RunProgress(),
                    cancellation
                );
                file.Hash = file.IsStill(read) ? hash : null;
                file.FirstHash ??= file.Hash;
                _shareChanges = file.Hash is null ? -1 : _shareChanges;
            }
        }
        // The next listing has the file as it is now.
        catch (StoreException e) when (e is PreconditionFailedException or { Fault: StoreFault.NotFound })
        {
            _shareChanges = -1;
        }
        catch (StoreException e)
        {
            return e.Message;
        }
        return null;
    }

    private bool IsQuiet(TrackedFile file) => time.GetElapsedTime(file.Since) >= delivery.FileQuiet;

    private SetReport Describe(string? problem)
    {
        var report = new SetReport
        {
            Share = share.Name,
            Selection = Selection,
            Problem = problem,
        };
        if (_listing is not { Set: var set } listing || (problem is not null && delivery.FileQuiet is null))
            return report;
        var (now, waiting) = (time.GetUtcNow(), share.Waiting.Select(file => file.Path).ToHashSet());
        SetFile Of(TrackedFile file) =>
            SetFile.Of(file.Entry) with
            {
                Older = SetListing.AgeOf(file.Entry.Mtime, file.Entry.Ctime, now) - listing.AgeAt(now),
                Damage = file.Damage,
                IsPending =
                    delivery.FileQuiet is not null
                    && (!file.IsChecked || !IsQuiet(file) || waiting.Contains(file.Entry.Path)),
            };
        string[] damage = [.. _files.Values.Select(file => file.Damage).OfType<string>()];
        return report with
        {
            Set = set with
            {
                Names = [.. set.Names.Select(file => Of(_files[file.ToTreePath()]))],
                Oldest = set.HasNames ? [] : [.. _files.Values.Where(file => file.IsAmongOldest).Select(Of)],
            },
            Backdated = _backdated,
            IsBeingChecked = _files.Values.Any(file => !file.IsChecked),
            Rewritten = _files
                .Values.FirstOrDefault(file => file.Hash is not null && !file.Hash.Equals(file.FirstHash))
                ?.Entry.Path.ToString(),
            Damage =
                damage.Length > 0 ? SetRules.Examples(damage, "; ")
                : _newest is not null && doubts.FindCause(_newest) is { } cause
                    ? $"the files may be a mix of two exports: {cause}"
                : null,
        };
    }

    private sealed record Snapshot(SetReport Report, SetListing? Listing, long Changes, long Since);

    /// <param name="entry">The file or link.</param>
    /// <param name="since">When it was first listed like this.</param>
    private sealed class TrackedFile(Entry entry, long since)
    {
        public Entry Entry => entry;

        public long Since => since;

        /// <summary>When the first listing that has it began.</summary>
        public long Listed { get; init; }

        public bool IsChecked { get; set; }

        public bool IsAmongOldest { get; set; }

        public string? Damage { get; set; }

        public ContentHash? Hash { get; set; }

        /// <summary>The first hash that the file had with this size and time.</summary>
        public ContentHash? FirstHash { get; set; }

        public bool IsStill(Entry other) =>
            (entry.Size, entry.Mtime, entry.Ctime, entry.Inode) == (other.Size, other.Mtime, other.Ctime, other.Inode)
            && entry.Target.Span.SequenceEqual(other.Target.Span);
    }
}
