using System.Runtime.CompilerServices;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A store from which a path can be restored to where it was.</summary>
/// <param name="Store">Name of the store.</param>
/// <param name="At">The moment at which the store held it, when only older versions are left; null for what it holds now.</param>
internal readonly record struct FoundCopy(string Store, DateTimeOffset? At)
{
    /// <summary>Whether the store is read as its server kept it at that moment. What was deleted or overwritten in it since does not matter.</summary>
    public bool IsServerVersion { get; init; }

    /// <summary>The source of its job, and the name that the path has there; null for those of the request.</summary>
    public StorePath? Name { get; init; }

    /// <summary>Name of a store that is known to have a newer state of the path; null if there is none.</summary>
    public string? Newer { get; init; }

    /// <summary>The part of the path that it has. Copies of the same part stand in for each other; null if it has nothing, or that is unknown.</summary>
    public CopyPart? Part { get; init; }

    /// <summary>See <see cref="RestoreRequest.AbsentDisks"/>; null for none.</summary>
    public IReadOnlyList<KnownDisk>? AbsentDisks { get; init; }

    /// <summary>See <see cref="RestoreRequest.Superseded"/>.</summary>
    public IReadOnlySet<TreePath>? Superseded { get; init; }

    /// <summary>The requests that add what the first copy lacks, each with the copies that can serve it.</summary>
    public static IEnumerable<(RestoreRequest Request, IReadOnlyList<FoundCopy> Copies)> Additions(RestoreRequest request, IReadOnlyList<FoundCopy> copies)
    {
        if (copies.FirstOrDefault(copy => copy.Part is not null).Part is not { } first) yield break;
        // What it leaves out as superseded comes from the other backups, each of which leaves out its own.
        foreach (var other in copies.Where(copy => copy.Part is { Selection: not null } && copies[0].Superseded?.Any(path => copy.Superseded?.Contains(path.Rebase(copies[0].Name?.Path ?? request.Path, copy.Name?.Path ?? request.Path)) != true) == true))
            yield return (request with { IsAddition = true, HasLaterFiles = true, Covered = [], IsExact = false, IsNewPlace = false }, [other with { Newer = null }]);
        // Jobs with other rules have other files. Archived ones were in the source at no moment that a backup has saved.
        List<CopyPart> covered = first.Selection is null ? [] : [first];
        foreach (var same in copies.Where(copy => copy.Part is not null && copy.Part != first).GroupBy(copy => copy.Part!))
        {
            var selection = same.Key.Selection;
            if (selection is null ? request.At is not null && covered.Count > 0 : covered.Exists(part => Selection.All.Equals(part.Selection))) continue;
            yield return (request with { IsAddition = true, Covered = selection is null ? [] : [.. covered], IsExact = request.IsExact && selection is not null && covered.Count > 0, IsNewPlace = false }, [.. same]);
            if (selection is not null) covered.Add(same.Key);
        }
    }

    /// <summary>The archives with files of the path that a restore of a moment leaves out: one of each job.</summary>
    public static IEnumerable<string> LeftOut(RestoreRequest request, IReadOnlyList<FoundCopy> copies) =>
        request.At is null || copies.FirstOrDefault(copy => copy.Part is not null).Part?.Selection is null ? [] : Archives(copies);

    /// <summary>The archives among some copies, without those that have the same files as an earlier one.</summary>
    public static IEnumerable<string> Archives(IReadOnlyList<FoundCopy> copies) =>
        copies.Where(copy => copy.Part is { Selection: null }).DistinctBy(copy => copy.Part).Select(copy => copy.Store);

    /// <summary>Whether a backup, mirror or copy job made it, and not an archive job. Without records of its store, its job tells.</summary>
    public bool HasSource { get => field || Part is { Selection: not null }; init; }

    /// <summary>A request for this copy.</summary>
    public RestoreRequest Serve(RestoreRequest request) =>
        (Name is { } name ? request.As(name.Path) with { Origin = name.Store } : request) with { Store = Store, At = At, AbsentDisks = AbsentDisks ?? [], Superseded = Superseded, IsServerVersion = IsServerVersion };
}

/// <summary>What a copy has of a source.</summary>
/// <param name="Selection">What its job saves; null for an archive, whose files the source no longer has.</param>
/// <param name="Archived">Stands for the files of an archive. One that was added to its job later lacks the earlier ones.</param>
/// <param name="Path">The name of the path, as the rules of that job see it.</param>
internal sealed record CopyPart(Selection? Selection, int Archived, TreePath Path = default)
{
    /// <summary>What a job that keeps its source has of a path.</summary>
    public static CopyPart Of(JobConfig job, TreePath path) =>
        new Selection(job.Filters, JobRules.Limits(job)) is var selection && selection.Equals(Selection.All) ? new(selection, 0) : new(selection, 0, path);
}

/// <summary>Finds the copies that jobs made of a path.</summary>
internal sealed class CopyFinder(HoldfastConfig config, IStateDb state)
{
    private const int RunsAtATime = 100;

    /// <summary>Records of stores that the state does not know; null for none.</summary>
    public CatalogRecords? Catalogs { get; init; }

    /// <summary>Whether the last snapshot of each copy counts, in place of that of the wanted time.</summary>
    public bool WantsLatest { get; init; }

    /// <summary>Further names that jobs of other sources save the path under.</summary>
    public IReadOnlyList<StorePath> Names { get; init; } = [];

    /// <summary>Disks whose records do not tell what their store has now, because another one is connected.</summary>
    public IReadOnlyList<KnownDisk> AbsentDisks { get; init; } = [];

    /// <summary>Whether jobs copy from a store and none changes its files.</summary>
    public bool IsSource(string store) => Copying(store).Any() && !config.Jobs.Any(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.To.Contains(store));

    /// <summary>The copies: those of the latest complete run first, whatever dates their files have; of equally new ones those on this machine first.</summary>
    /// <param name="store">The store the path is in.</param>
    /// <param name="path">The path, with everything below it.</param>
    /// <param name="at">The moment that is wanted; null for the newest.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<IReadOnlyList<FoundCopy>> FindAsync(string store, TreePath path, DateTimeOffset? at, CancellationToken cancellation)
    {
        var (standing, trashed, unknown) = (new List<Copy>(), new List<(FoundCopy Copy, long Until)>(), new List<FoundCopy>());
        Moment? moment = at is not { } time ? null : WantsLatest ? Moment.Latest : new Moment(time);
        var (own, former) = (new StorePath(store, path), new List<(string Name, Snapshot Last)>());
        foreach (var (name, job) in Names.Prepend(own).Distinct().SelectMany(name => Copying(name.Store), (name, job) => (name, job)))
        {
            foreach (var destination in job.To.Where(to => to != store))
            {
                var (records, found) = (RecordsOf(destination), new FoundCopy(destination, at) { Name = name == own ? null : name });
                if (await FindPairAsync(records, job.Name, destination, cancellation) is not { } pair)
                {
                    unknown.Add(found with { HasSource = !job.KindInfo.RemovesSource && await records.Versions.CopiesAsync(destination, cancellation) is [] });
                    if (at is null || WantsLatest) former.AddRange(await FindFormerAsync(records, job.Name, destination, cancellation));
                    continue;
                }
                // A source around this one has only the empty directory if that is a mount point, or is left out.
                if (name != own && !await RowsAsync(records, pair, name.Path, moment, cancellation).AnyAsync(row => !row.IsDirectory, cancellation)) continue;
                var content = await ContentAsync(records, pair, name.Path, moment, cancellation) ?? (at is null ? null : (0, 0, 0));
                if (content is { } copied) standing.Add(new Copy(found, name.Path, records, pair, moment is { } wanted ? await RunAtAsync(records, pair, wanted, cancellation) : await LastCompleteAsync(records, pair, destination, name.Path, cancellation), copied)
                {
                    IsArchive = job.KindInfo.RemovesSource,
                    IsAhead = (at is null || WantsLatest) && await IsAheadOfSourceAsync(job.Name, destination, name.Path, cancellation),
                    Lags = await LagsAsync(records, pair, destination, moment ?? Moment.Latest, cancellation),
                    Part = copied == default ? null : job.KindInfo.RemovesSource ? new CopyPart(null, copied.All) : CopyPart.Of(job, name.Path),
                });
                else if (await UntilAsync(records, pair.DestinationUuid, name.Path, cancellation) is { } until) trashed.Add((found, until));
                else if (await IsInOtherSeriesAsync(records, pair, name.Store, name.Path, cancellation)) unknown.Add(found);
                else if ((await StoreDisks.WithPathAsync(state, AbsentDisks, name.Path, cancellation))
                    .Any(disk => disk.Store.Name == destination)) unknown.Add(found);
            }
        }
        for (var i = 0; at is null && i < standing.Count; i++)
            standing[i] = standing[i] with { Superseded = await SupersededAsync(standing[i], standing, cancellation) };
        for (var i = 0; former.Count > 0 && i < standing.Count; i++)
        {
            if (await standing[i].Records.Snapshots.ListAsync(standing[i].Pair, long.MaxValue, 1, cancellation) is [var last])
                standing[i] = standing[i] with { Found = standing[i].Found with { Newer = former.Find(one => one.Last.IsAheadOf(last)).Name } };
        }
        // A copy of a single file that is superseded comes last, and gives nothing.
        return
        [
            .. Sorted(standing).OrderBy(copy => copy.IsSuperseded).Select(copy => copy.Found with { Newer = NewerThan(copy, standing.Where(other => !other.IsSuperseded)) ?? copy.Found.Newer, Part = copy.Part, Superseded = copy.Superseded })
                .Concat(trashed.OrderByDescending(copy => copy.Until).Select(copy => copy.Copy with { At = DateTimeOffset.FromUnixTimeSeconds(copy.Until - 1) }))
                // A store whose records were lost has a catalog of its own.
                .Concat(unknown).DistinctBy(copy => copy.Store)
                .Select(copy => AbsentDisks.Count == 0 ? copy : copy with { AbsentDisks = AbsentDisks }),
        ];
    }

    /// <summary>The stores that jobs copy a store to.</summary>
    public IEnumerable<string> Destinations(string store) => Copying(store).SelectMany(job => job.To).Where(to => to != store).Distinct(StringComparer.Ordinal);

    /// <summary>Other stores with copies of what jobs copy to a store.</summary>
    public IEnumerable<string> Siblings(string store) =>
        config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.To.Contains(store)).SelectMany(job => job.To).Where(to => to != store).Distinct(StringComparer.Ordinal);

    /// <summary>Stands for what a copy has by its record: equal where copies are; null if nothing is recorded.</summary>
    /// <param name="request">The request for that copy.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<int?> IdentifyAsync(RestoreRequest request, CancellationToken cancellation)
    {
        var (store, records) = (request.Store!, RecordsOf(request.Store!));
        foreach (var job in config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.To.Contains(store)))
        {
            if (await FindPairAsync(records, job.Name, store, cancellation) is { } pair
                && await ContentAsync(records, pair, request.Path, request.Moment, cancellation) is { } content)
                return content.All;
        }
        return null;
    }

    private IStateDb RecordsOf(string destination) => Catalogs?.Stores.Contains(destination) == true ? Catalogs.State : state;

    /// <summary>The files of the archives of a store whose names were used again, saved by another job, and deleted.</summary>
    public async Task<IReadOnlySet<TreePath>?> FindSupersededArchivedAsync(string store, TreePath path, CancellationToken cancellation) =>
        !Copying(store).Any(job => job.KindInfo.RemovesSource) ? null : (await FindAsync(store, path, null, cancellation)).Where(copy => copy.Part is { Selection: null }).SelectMany(copy => copy.Superseded ?? new HashSet<TreePath>())
            .ToHashSet() is { Count: > 0 } found ? found : null;

    // The source no longer tells which copy of a deleted or archived file is current, so the later state counts.
    private static async Task<HashSet<TreePath>?> SupersededAsync(Copy copy, IEnumerable<Copy> all, CancellationToken cancellation)
    {
        var found = new HashSet<TreePath>();
        foreach (var other in all.Where(other => other.Content.All != copy.Content.All || other.Content.Access != copy.Content.Access || (other.IsArchive && !copy.IsArchive)))
        {
            var rows = SortedStreams.JoinAsync(
                RowsAsync(copy.Records, copy.Pair, copy.Path, null, cancellation),
                RowsAsync(other.Records, other.Pair, other.Path, null, cancellation)
                    .Select(row => other.Path == copy.Path ? row : row with { Path = row.Path.Rebase(other.Path, copy.Path) }),
                (left, right) => CanonicalOrder.Compare(left.Path.Bytes, left.IsDirectory, right.Path.Bytes, right.IsDirectory), cancellation);
            await foreach (var (own, theirs) in rows)
            {
                if (own is { Kind: EntryKind.File } && theirs is { Kind: EntryKind.File } && (other.IsArchive || theirs.GoneAt > 0 || own.GoneAt > 0) && IsLater(theirs, own))
                    found.Add(own.Path);
            }
        }
        return found.Count == 0 ? null : found;

        static bool IsLater(BaselineEntry row, BaselineEntry than) =>
            (row.Source.Ctime, row.PlacedAt).CompareTo((than.Source.Ctime, than.PlacedAt)) > 0
            && ((row.Hash is { } hash && than.Hash is { } earlier ? !hash.Equals(earlier) : (row.Size, row.Source.Mtime) != (than.Size, than.Source.Mtime))
                || (row.Source.Ctime != than.Source.Ctime && !HasSameAccess(row, than)));

        static bool HasSameAccess(BaselineEntry row, BaselineEntry other) =>
            (row.Source.Mode, row.Source.Uid, row.Source.Gid) == (other.Source.Mode, other.Source.Uid, other.Source.Gid) && row.XattrDigest.Span.SequenceEqual(other.XattrDigest.Span);
    }

    // Until its first run, the records of a renamed job have its earlier name.
    private async ValueTask<SyncPair?> FindPairAsync(IStateDb records, string job, string destination, CancellationToken cancellation) =>
        (await records.Baselines.PairsAsync(job, cancellation))
            .LastOrDefault(known => known.Store == destination && !IsAbsent(known.Pair)).Pair
        ?? (await records.Versions.CopiesAsync(destination, cancellation))
            .Where(copy => !IsAbsent(copy.Pair) && !Series.IsForeign(copy.Pair.Job))
            .FirstOrDefault(copy => copy.Destination == destination && config.FindJob(copy.Pair.Job) is null)?.Pair;

    // On a new machine with another name, the snapshots that a repository has of a job are another machine's.
    private static async Task<List<(string, Snapshot)>> FindFormerAsync(IStateDb records, string job, string destination, CancellationToken cancellation)
    {
        var found = new List<(string, Snapshot)>();
        foreach (var pair in (await records.Versions.CopiesAsync(destination, cancellation)).Select(copy => copy.Pair).Where(pair => pair.Job.StartsWith($"{job}@", StringComparison.Ordinal)))
        {
            if (await records.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is [var last])
                found.Add(($"{destination}, which needs 'snapshot-host: {Series.HostOf(pair.Job)[1..]}' if this machine replaces that one,", last));
        }
        return found;
    }

    // A repository can also have it among the deleted files of the source, in what restic saved of that, or in an earlier archive.
    private static async ValueTask<bool> IsInOtherSeriesAsync(IStateDb records, SyncPair pair, string store, TreePath path, CancellationToken cancellation) =>
        await (await records.Versions.CopiesToAsync(pair.DestinationUuid, cancellation)).ToAsyncEnumerable()
            .Where(copy => copy.Source == store && (Series.IsForeign(copy.Pair.Job) || JobKinds.Find(copy.Kind) is { RemovesSource: true }))
            .AnyAsync(async (copy, token) => await ContentAsync(records, copy.Pair, path, null, token) is not null, cancellation);

    private bool IsAbsent(SyncPair pair) => AbsentDisks.Any(disk => disk.Store.Uuid == pair.DestinationUuid);

    private IEnumerable<JobConfig> Copying(string store) => config.Jobs.Where(job => job.From == store && job.KindInfo.Effect == JobEffect.CopiesFiles);

    private IEnumerable<Copy> Sorted(IReadOnlyList<Copy> copies)
    {
        // What an archive has of a name is older than what the source had when it was last saved.
        var isSaved = copies.Any(copy => copy is { Part.Selection: not null, Content.Present: not 0 });
        bool IsLast(Copy copy) => isSaved && copy.Part is { Selection: null };
        var newest = copies.Where(copy => !IsLast(copy)).MaxBy(copy => copy.CurrentAt);
        return copies.OrderBy(IsLast).ThenBy(copy => !IsAsNew(copy, newest!)).ThenBy(copy => config.FindStore(copy.Store)?.Path is null).ThenByDescending(copy => copy.CurrentAt);
    }

    private static string? NewerThan(Copy copy, IEnumerable<Copy> copies) =>
        copies.FirstOrDefault(other => (other.Part == copy.Part || (other.IsArchive == copy.IsArchive && (other.Part is null || copy.Part is null))) && other.Content.Present != copy.Content.Present && other.CurrentAt > copy.CurrentAt)?.Store
        ?? (copies.FirstOrDefault(other => other.IsAhead && !copy.IsAhead && other.Content.Present != copy.Content.Present) is { } ahead
            ? $"{ahead.Store}, which needs '--from {ahead.Store}' while its run waits for approval,"
            : null);

    // A run of a source that was restored from an older copy does not make that copy the newest.
    private async ValueTask<bool> IsAheadOfSourceAsync(string job, string destination, TreePath path, CancellationToken cancellation)
    {
        var older = (await state.Findings.OpenAsync(job, int.MaxValue, cancellation)).Select(open => open.Finding)
            .Where(one => one.Code == Finding.OlderThanBackup && one.Store == destination).ToList();
        return older.Count >= Finding.MaxOlderThanBackup || older.Exists(one => path.IsRoot || one.Path == path || one.Path.IsBelow(path));
    }

    // A job copies to one destination after the other: the first of them is not older than the last.
    private static bool IsAsNew(Copy copy, Copy newest) =>
        copy == newest || ((copy.Content.All, copy.Content.Present) == (newest.Content.All, newest.Content.Present) && copy.Run is { } run && newest.Run!.Started <= (run.Ended ?? run.Started) + Snapshot.SameRound);

    // Files that keep changing are held back from servers, while new ones are saved at once.
    private async ValueTask<bool> LagsAsync(
        IStateDb records, SyncPair pair, string destination, Moment at, CancellationToken cancellation) =>
        config.FindStore(destination) is { IsRemote: true }
        && await at.FindAsync(records, pair, cancellation) is { Snapshot.IsChanging: true };

    /// <summary>The run that made the snapshot of a time; null if that lacks files or their contents.</summary>
    private static async ValueTask<RunRecord?> RunAtAsync(IStateDb records, SyncPair pair, Moment at, CancellationToken cancellation) =>
        await at.FindAsync(records, pair, cancellation) is { IsSubstitute: false, Snapshot: { IsComplete: true, IsExpired: false, IsDoubtful: false } snapshot }
            ? await records.Runs.FindAsync(snapshot.Run, cancellation)
            : null;

    /// <summary>The last run that copied all of a path.</summary>
    private static async ValueTask<RunRecord?> LastCompleteAsync(IStateDb records, SyncPair pair, string destination, TreePath path, CancellationToken cancellation)
    {
        var query = new RunQuery(pair.Job, null, null, RunsAtATime) { Destination = destination, WithoutPlans = true, Ended = true };
        await foreach (var run in records.Views.AllRunsAsync(query, cancellation))
        {
            if (run.DestinationUuid is { Length: > 0 } && run.DestinationUuid != pair.DestinationUuid) continue;
            if (run.State == RunState.Succeeded || !await HasFailedAsync(records, run, path, cancellation)) return run;
        }
        return null;
    }

    private static async ValueTask<bool> HasFailedAsync(IStateDb records, RunRecord run, TreePath path, CancellationToken cancellation) =>
        await records.Runs.OutcomesAsync(run.Id, cancellation).AnyAsync(outcome => outcome.Kind is OutcomeKind.Failed or OutcomeKind.Changed && (path.IsRoot || outcome.Operation.Path == path || outcome.Operation.Path.IsBelow(path)), cancellation);

    /// <summary>
    /// Stands for the content of a path as it was copied, with and without what the source had lost, and for its access:
    /// equal where copies are; null when there is none.
    /// </summary>
    private static async ValueTask<(int All, int Present, int Access)?> ContentAsync(
        IStateDb records, SyncPair pair, TreePath path, Moment? at, CancellationToken cancellation)
    {
        (int All, int Present, int Access)? content = null;
        await foreach (var row in RowsAsync(records, pair, path, at, cancellation))
        {
            var (all, present, access) = content ?? default;
            var own = HashCode.Combine(row.Path.Rebase(path, TreePath.Root), row.Size, row.Source.Mtime);
            content = (HashCode.Combine(all, own), row.GoneAt > 0 ? present : HashCode.Combine(present, own),
                HashCode.Combine(access, row.Source.Ctime));
        }
        return content;
    }

    private static async IAsyncEnumerable<BaselineEntry> RowsAsync(
        IStateDb records, SyncPair pair, TreePath path, Moment? at, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var scope = Scope.Of([new ScopeItem(path, true)]);
        var rows = at is not { } moment ? records.Baselines.ReadAsync(pair, scope, cancellation)
            : await moment.FindAsync(records, pair, cancellation) is not { } found ? AsyncEnumerable.Empty<BaselineEntry>()
            : records.Snapshots.ReadAsync(pair, found.Snapshot.Number, scope, cancellation).Select(one => one.Row with { GoneAt = 0 });
        await foreach (var row in rows)
        {
            if (path.IsRoot || row.Path == path || row.Path.IsBelow(path)) yield return row;
        }
    }

    private static async ValueTask<long?> UntilAsync(IStateDb records, string storeUuid, TreePath path, CancellationToken cancellation)
    {
        long? newest = null;
        await foreach (var version in records.Versions.OfStoreAsync(storeUuid, cancellation))
        {
            if (version.Path == path || version.Path.IsBelow(path)) newest = Math.Max(newest ?? 0, version.Span.Until);
        }
        return newest;
    }

    private sealed record Copy(FoundCopy Found, TreePath Path, IStateDb Records, SyncPair Pair, RunRecord? Run, (int All, int Present, int Access) Content)
    {
        public string Store => Found.Store;

        public bool IsSuperseded => Superseded?.Contains(Path) == true;

        public CopyPart? Part { get; init; }

        public bool IsArchive { get; init; }

        public bool Lags { get; init; }

        /// <summary>Whether a run found the source older than this copy.</summary>
        public bool IsAhead { get; init; }

        /// <summary>The time by which copies are compared.</summary>
        public DateTimeOffset? CurrentAt => Lags ? Run?.Started - Snapshot.SameRound : Run?.Started;

        public HashSet<TreePath>? Superseded { get; init; }
    }
}
