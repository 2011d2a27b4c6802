using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>What one job, or one part of a job, has saved in a store.</summary>
/// <param name="Copy">The job and the store.</param>
/// <param name="Found">Its snapshot; null for all that it has in the store now, with files that the source has lost.</param>
internal sealed record SavedPart(RecordedCopy Copy, FoundSnapshot? Found)
{
    /// <summary>Whether it is the copy of a removed directory, which has records of its own and is never continued.</summary>
    public bool IsOfRemovedDirectory => JobKinds.Find(Copy.Kind)?.Effect == JobEffect.RemovesDirectories;

    /// <summary>Whether it only adds what the job's source has lost: these are restic's snapshots of that directory.</summary>
    public bool AddsDeleted { get; init; }

    /// <summary>Whether all that it adds was deleted, so that it says nothing about the entries of other parts.</summary>
    public bool HasOnlyDeleted => AddsDeleted || Copy.HasDeletedFiles;

    /// <summary>Whether another job began to write to the store after the last run of this one.</summary>
    public bool IsFollowedBy(SavedPart other) =>
        other != this && other.Copy.Pair.DestinationUuid == Copy.Pair.DestinationUuid && other.Copy.First > Copy.Latest;

    /// <summary>The same, but snapshots in a repository count by their times: 'restic copy' lets series overlap.</summary>
    public bool IsOlderThan(SavedPart other) =>
        Copy.IsSeries && (Found, other.Found) is ({ } own, { } theirs)
            ? other.Copy.Pair.DestinationUuid == Copy.Pair.DestinationUuid && theirs.Snapshot.Time > own.Snapshot.Time
            : IsFollowedBy(other);
}

/// <summary>A state, and whose it is.</summary>
internal sealed record SavedEntry(SavedPart Part, SavedState State)
{
    public BaselineEntry Row => State.Row;
}

/// <summary>The record of a store at one moment: the snapshots of all jobs that write to it, as one tree.</summary>
internal sealed class SavedTree(IStateDb state, IReadOnlyList<SavedPart> parts)
{
    private readonly ConcurrentDictionary<SavedPart, Selection> _selections = new();

    /// <summary>The jobs, those with the newest snapshots first.</summary>
    public IReadOnlyList<SavedPart> Parts => parts;

    /// <summary>Finds the snapshots of some jobs.</summary>
    /// <param name="state">The records.</param>
    /// <param name="store">Name of the store, for the error.</param>
    /// <param name="copies">The jobs, those with the latest runs first.</param>
    /// <param name="moment">The moment; null for what the store has now.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="RestoreException">There is no snapshot of that moment.</exception>
    public static async ValueTask<SavedTree> OpenAsync(
        IStateDb state,
        string store,
        IReadOnlyList<RecordedCopy> copies,
        Moment? moment,
        CancellationToken cancellation
    )
    {
        if (moment is not { } at)
            return new SavedTree(state, [.. copies.Select(copy => new SavedPart(copy, null))]);
        var parts = new List<SavedPart>();
        foreach (var copy in copies)
        {
            if (await at.FindAsync(state, copy.Pair, cancellation) is { } found)
                parts.Add(new SavedPart(copy, found));
        }
        if (parts.Count > 0 || at == Moment.Latest)
            return new SavedTree(state, [.. parts.OrderByDescending(part => part.Found!.Snapshot.Time)]);
        var since = copies.Count == 0 ? (DateTimeOffset?)null : copies.Min(copy => copy.First);
        var known =
            since is null ? "it has no records"
            : since <= at.Time ? "no snapshot of that time is kept; see: holdfast snapshots"
            : $"its records start at {since:yyyy-MM-dd HH:mm:ss zzz}";
        throw new RestoreException($"the state of {store} at {at.Time:yyyy-MM-dd HH:mm:ss zzz} is unknown: {known}");
    }

    /// <summary>Finds the snapshots of the jobs that write to a store.</summary>
    /// <exception cref="RestoreException">There is no snapshot of that moment.</exception>
    public static async ValueTask<SavedTree> OpenAsync(
        IStateDb state,
        StoreFacts store,
        Moment? moment,
        CancellationToken cancellation
    )
    {
        var copies = await state.Versions.CopiesToAsync(store.Uuid, cancellation);
        try
        {
            return await OpenAsync(state, store.Name, copies, moment, cancellation);
        }
        catch (RestoreException e)
        {
            throw new RestoreException($"{e.Message}; omit --at to restore the current version");
        }
    }

    /// <summary>The same for a restore. Of a repository, that is the snapshots of one source.</summary>
    /// <exception cref="RestoreException">There is no snapshot of that moment.</exception>
    public static async ValueTask<SavedTree> OpenAsync(
        IStateDb state,
        StoreFacts store,
        RestoreRequest request,
        CancellationToken cancellation
    )
    {
        var tree = await OpenAsync(state, store, request.Moment, cancellation);
        return new SavedTree(state, await SeriesChoice.OfAsync(state, tree.Parts, request, cancellation));
    }

    /// <summary>The entries in canonical order. Of a path that several jobs have, the newest.</summary>
    public async IAsyncEnumerable<SavedEntry> ReadAsync(
        Scope scope,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        IAsyncEnumerable<SavedEntry>? all = null;
        foreach (var part in parts)
        {
            var own = ReadAsync(part, scope, cancellation);
            all = all is null ? own : SortedStreams.JoinAsync(all, own, Compare, cancellation).Select(Newest);
        }
        await foreach (var entry in all ?? AsyncEnumerable.Empty<SavedEntry>())
        {
            if (parts.Count == 1 || !await IsOutdatedAsync(entry, cancellation))
                yield return entry;
        }
    }

    /// <summary>The latest snapshots of the jobs whose present files are read.</summary>
    public async ValueTask<List<Snapshot>> FindLatestAsync(CancellationToken cancellation) =>
        await parts
            // The runs that copy a removed directory look at nothing else, so their snapshots never count as complete.
            .Where(part => part is { Found: null, IsOfRemovedDirectory: false, AddsDeleted: false })
            .ToAsyncEnumerable()
            .Select(async (part, token) => (await Moment.Latest.FindAsync(state, part.Copy.Pair, token))?.Snapshot)
            .OfType<Snapshot>()
            .ToListAsync(cancellation);

    /// <summary>Whether one of the jobs has a later snapshot than the one that is read.</summary>
    public async ValueTask<bool> IsEarlierAsync(CancellationToken cancellation)
    {
        foreach (var (copy, found) in parts.Where(part => part.Found is not null))
        {
            if (
                (await Moment.Latest.FindAsync(state, copy.Pair, cancellation))?.Snapshot.Number
                > found!.Snapshot.Number
            )
                return true;
        }
        return false;
    }

    /// <summary>What each of the jobs saved at that moment.</summary>
    public async ValueTask<List<Selection>> FindSelectionsAsync(CancellationToken cancellation) =>
        await parts.ToAsyncEnumerable().Select(FindSelectionAsync).ToListAsync(cancellation);

    /// <summary>The entry with a path; null if there is none.</summary>
    public ValueTask<SavedEntry?> FindAsync(TreePath path, CancellationToken cancellation) =>
        ReadAsync(Scope.Of([new ScopeItem(path, false)]), cancellation).FirstOrDefaultAsync(cancellation);

    /// <summary>Whether it has more than directories at a path. Of a mount point that was skipped, it has only that.</summary>
    public ValueTask<bool> HasFilesAsync(TreePath path, CancellationToken cancellation) =>
        ReadAsync(Scope.Of([new ScopeItem(path, true)]), cancellation)
            .AnyAsync(one => !one.Row.IsDirectory, cancellation);

    /// <summary>The entry that has got a path since, by the rename of a directory at or above it; null if there is none.</summary>
    public async ValueTask<SavedEntry?> FindFormerAsync(TreePath path, CancellationToken cancellation)
    {
        foreach (var (copy, found) in parts)
        {
            if (
                found is not null
                && await state.Snapshots.FindFormerPathAsync(copy.Pair, path, found.Snapshot.Number, cancellation)
                    is { } former
                && await FindAsync(former, cancellation) is { } entry
            )
                return entry;
        }
        return null;
    }

    /// <summary>Compares two entries in canonical order.</summary>
    public static int Compare(SavedEntry left, SavedEntry right) =>
        CanonicalOrder.Compare(left.Row.Path.Bytes, left.Row.IsDirectory, right.Row.Path.Bytes, right.Row.IsDirectory);

    /// <summary>Compares an entry with one of a store in canonical order.</summary>
    public static int Compare(SavedEntry saved, Entry entry) =>
        CanonicalOrder.Compare(saved.Row.Path.Bytes, saved.Row.IsDirectory, entry.Path.Bytes, entry.IsDirectory);

    // A repository keeps the last version of a deleted entry apart, while an older snapshot may have an earlier one.
    private static SavedEntry Newest((SavedEntry? First, SavedEntry? Second) pair) =>
        pair is ({ Row: { GoneAt: > 0 } gone }, { Row: var last } second)
        && second.Part.Copy.HasDeletedFiles
        && (last.Source.Ctime, last.Source.Mtime).CompareTo((gone.Source.Ctime, gone.Source.Mtime)) > 0
            ? second
            : pair.First ?? pair.Second!;

    // A part has only some directories, and an archive has files that its source no longer has.
    private async ValueTask<bool> IsOfWholeSourceAsync(SavedPart part, CancellationToken cancellation) =>
        part.Found is { } found
        && SharePart.Parse(part.Copy.Pair.Job) is null
        && await state.Runs.FindAsync(found.Snapshot.Run, cancellation) is { } run
        && JobKinds.Find(run.Kind) is { RemovesSource: false };

    private async ValueTask<Selection> FindSelectionAsync(SavedPart part, CancellationToken cancellation)
    {
        if (_selections.TryGetValue(part, out var known))
            return known;
        var top = await ReadAsync(part, Scope.Of([new ScopeItem(TreePath.Root, false)]), cancellation)
            .FirstOrDefaultAsync(cancellation);
        return _selections[part] = top?.Row.Extra?.Selection ?? Selection.All;
    }

    private IAsyncEnumerable<SavedEntry> ReadAsync(SavedPart part, Scope scope, CancellationToken cancellation) =>
        part.Found is { } found
            ? state
                .Snapshots.ReadAsync(part.Copy.Pair, found.Snapshot.Number, scope, cancellation)
                .Select(one => new SavedEntry(part, one))
            : state
                .Baselines.ReadAsync(part.Copy.Pair, scope, cancellation)
                .Select(row =>
                    part.AddsDeleted && row.GoneAt == 0
                        ? row with
                        {
                            GoneAt = part.Copy.Latest.ToUnixTimeSeconds(),
                        }
                        : row
                )
                .Select(row => new SavedEntry(part, new SavedState(row, 0, 0)));

    // The name of a deleted entry, or of a directory above it, may now be that of a link or a file.
    private async ValueTask<bool> IsNameTakenAsync(SavedEntry deleted, CancellationToken cancellation)
    {
        var path = deleted.Row.Path;
        var scope = Scope.Of([.. path.AndAbove().Select(name => new ScopeItem(name, false))]);
        return await parts
            .Where(part => part != deleted.Part)
            .TakeWhile(part => !part.AddsDeleted)
            .ToAsyncEnumerable()
            .SelectMany(part => ReadAsync(part, scope, cancellation))
            .AnyAsync(
                one =>
                    one.Row.Path == path
                        ? one.Row.IsDirectory != deleted.Row.IsDirectory
                        : !one.Row.IsDirectory && path.IsBelow(one.Row.Path),
                cancellation
            );
    }

    // Each source of a list has its own directory, whatever else is in the list.
    private async ValueTask<bool> HasSourceOfAsync(SavedPart part, SavedEntry entry, CancellationToken cancellation)
    {
        if (!SourceList.Is(part.Copy.Source) || !SourceList.Is(entry.Part.Copy.Source) || entry.Row.Path.IsRoot)
            return part.Copy.Source == entry.Part.Copy.Source;
        var directory = new ScopeItem(TreePath.FromBytes(entry.Row.Path.Top.ToArray()), false);
        return part.Copy.Source == entry.Part.Copy.Source
            || await ReadAsync(part, Scope.Of([directory]), cancellation).AnyAsync(cancellation);
    }

    // A job that got another name has taken over the files of the earlier one, and knows when they were deleted.
    // Its complete snapshot of the same source also has all that it selects.
    private async ValueTask<bool> IsOutdatedAsync(SavedEntry entry, CancellationToken cancellation)
    {
        if (entry.Part.HasOnlyDeleted)
            return await IsNameTakenAsync(entry, cancellation);
        var scope = Scope.Of([new ScopeItem(entry.Row.Path, false)]);
        foreach (var later in parts.Where(part => !part.HasOnlyDeleted && entry.Part.IsOlderThan(part)))
        {
            if (
                later.Found is { Snapshot: { IsComplete: true, IsDoubtful: false, IsReconstructed: false } snapshot }
                && await HasSourceOfAsync(later, entry, cancellation)
                && await IsOfWholeSourceAsync(later, cancellation)
                && await IsOfWholeSourceAsync(entry.Part, cancellation)
                && (await FindSelectionAsync(later, cancellation)).Includes(
                    entry.Row.Path,
                    entry.Row.AsSaved(),
                    snapshot.Time
                )
            )
                return true;
            if (!entry.Part.IsFollowedBy(later))
                continue;
            var last = later.Found?.Snapshot.Number ?? long.MaxValue;
            var states = state.Snapshots.ReadAllAsync(later.Copy.Pair, scope, cancellation);
            if (await states.AnyAsync(one => one.Since <= last, cancellation))
                return true;
        }
        return false;
    }
}
