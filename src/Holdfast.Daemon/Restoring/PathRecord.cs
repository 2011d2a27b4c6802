using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Hash codes of what a copy has of a path. Equal copies have equal ones.</summary>
/// <param name="All">Of names, sizes and times, with the entries that the source has lost.</param>
/// <param name="Present">The same without those.</param>
/// <param name="Access">Of status times, which change with owners and modes.</param>
/// <param name="Files">The number of its present files.</param>
internal readonly record struct ContentSummary(int All, int Present, int Access, long Files);

/// <summary>What the record of one copy has of a path, with everything below it.</summary>
/// <param name="Records">The state, or the records that were read from a catalog.</param>
/// <param name="Pair">The copy.</param>
/// <param name="Path">The path, as the job of that copy names it.</param>
internal sealed record PathRecord(IStateDb Records, SyncPair Pair, TreePath Path)
{
    private const int RunsAtATime = 100;

    /// <summary>Its rows at a moment; without one, the current rows and those of deleted entries.</summary>
    public async IAsyncEnumerable<BaselineEntry> ReadAsync(
        Moment? at,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var scope = Scope.Of([new ScopeItem(Path, true)]);
        var rows =
            at is not { } moment ? Records.Baselines.ReadAsync(Pair, scope, cancellation)
            : await moment.FindAsync(Records, Pair, cancellation) is not { } found
                ? AsyncEnumerable.Empty<BaselineEntry>()
            : Records
                .Snapshots.ReadAsync(Pair, found.Snapshot.Number, scope, cancellation)
                .Select(one => one.Row with { GoneAt = 0 });
        await foreach (var row in rows)
        {
            if (Covers(row.Path))
                yield return row;
        }
    }

    /// <summary>Summarizes its rows; null if there are none.</summary>
    public async ValueTask<ContentSummary?> SummarizeAsync(Moment? at, CancellationToken cancellation)
    {
        ContentSummary? summary = null;
        await foreach (var row in ReadAsync(at, cancellation))
        {
            var (all, present, access, files) = summary ?? default;
            var own = HashCode.Combine(row.Path.Rebase(Path, TreePath.Root), row.Size, row.Source.Mtime);
            summary = new ContentSummary(
                HashCode.Combine(all, own),
                row.GoneAt > 0 ? present : HashCode.Combine(present, own),
                HashCode.Combine(access, row.Source.Ctime),
                row is { IsDirectory: false, GoneAt: 0 } ? files + 1 : files
            );
        }
        return summary;
    }

    /// <summary>When its newest version was replaced, in seconds since 1970; null if it has no versions.</summary>
    public async ValueTask<long?> FindLastVersionAsync(CancellationToken cancellation) =>
        await Records
            .Versions.OfStoreAsync(Pair.DestinationUuid, cancellation)
            .Where(version => version.Path.IsIn(Path))
            .Select(version => (long?)version.Span.Until)
            .MaxAsync(cancellationToken: cancellation);

    /// <summary>The latest run at a moment that has saved the path; null if there is none.</summary>
    /// <param name="destination">The name of the store.</param>
    /// <param name="at">The moment; null for the present.</param>
    /// <param name="files">How many files the path has. A run that failed for half as many does not count.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<RunRecord?> FindRunAsync(
        string destination,
        Moment? at,
        long files,
        CancellationToken cancellation
    )
    {
        var made =
            await (at ?? Moment.Latest).FindAsync(Records, Pair, cancellation)
                is { IsSubstitute: false, Snapshot: { IsExpired: false, IsDoubtful: false } snapshot }
            && await Records.Runs.FindAsync(snapshot.Run, cancellation) is { } run
            && (
                snapshot.IsComplete
                || (
                    run.State is RunState.Succeeded or RunState.Partial or RunState.Refused
                    && await HasSavedAsync(run, cancellation)
                )
            )
                ? run
                : null;
        if (at is not null)
            return made;
        // Later runs may have found that nothing has changed.
        var query = new RunQuery(Pair.Job, null, null, RunsAtATime)
        {
            Destination = destination,
            WithoutPlans = true,
            Ended = true,
        };
        var last = await Records
            .Views.AllRunsAsync(query, cancellation)
            .Where(one => one.DestinationUuid is not { Length: > 0 } uuid || uuid == Pair.DestinationUuid)
            .FirstOrDefaultAsync(HasSavedAsync, cancellation);
        return last is null || made?.Started > last.Started ? made : last;

        async ValueTask<bool> HasSavedAsync(RunRecord one, CancellationToken token) =>
            one.State == RunState.Succeeded
            || await Records.Runs.OutcomesAsync(one.Id, token).LongCountAsync(IsUnsaved, token) * 2
                < Math.Max(files, 1);
    }

    /// <summary>
    /// Whether another copy has a later state of a file. It is asked only if the snapshot of one of the two is
    /// incomplete or has expired, because their runs tell that otherwise.
    /// </summary>
    public async ValueTask<bool> LacksFilesOfAsync(PathRecord other, Moment? at, CancellationToken cancellation)
    {
        var moment = at ?? Moment.Latest;
        if (
            await moment.FindAsync(Records, Pair, cancellation) is not { } own
            || await moment.FindAsync(other.Records, other.Pair, cancellation) is not { } theirs
            || (theirs.IsSubstitute && theirs.Snapshot.Time > moment.Time)
            || (IsWhole(own) && IsWhole(theirs))
        )
            return false;
        return await JoinAsync(other, at, cancellation)
            .AnyAsync(
                rows =>
                    rows.Right is { Kind: EntryKind.File, GoneAt: 0 } file
                    && (rows.Left is { } row ? IsLater(file, row) : theirs.Snapshot.Time > own.Snapshot.Time),
                cancellation
            );

        static bool IsWhole(FoundSnapshot found) =>
            found is { IsSubstitute: false, Snapshot: { IsComplete: true, IsExpired: false } };
    }

    /// <summary>
    /// The deleted or archived files of which another copy has a later state. The source no longer tells which is current.
    /// </summary>
    public IAsyncEnumerable<TreePath> FindSupersededAsync(
        PathRecord other,
        bool isOtherArchive,
        CancellationToken cancellation
    ) =>
        JoinAsync(other, null, cancellation)
            .Where(rows =>
                rows is { Left: { Kind: EntryKind.File } own, Right: { Kind: EntryKind.File } theirs }
                && (isOtherArchive || theirs.GoneAt > 0 || own.GoneAt > 0)
                && IsLater(theirs, own)
            )
            .Select(rows => rows.Left!.Path);

    /// <summary>Whether a path is this one, or below it.</summary>
    public bool Covers(TreePath path) => path.IsIn(Path);

    private bool IsUnsaved(Outcome outcome) =>
        outcome.Kind is OutcomeKind.Failed or OutcomeKind.Changed && Covers(outcome.Operation.Path);

    private IAsyncEnumerable<(BaselineEntry? Left, BaselineEntry? Right)> JoinAsync(
        PathRecord other,
        Moment? at,
        CancellationToken cancellation
    ) =>
        SortedStreams.JoinAsync(
            ReadAsync(at, cancellation),
            other
                .ReadAsync(at, cancellation)
                .Select(row => other.Path == Path ? row : row with { Path = row.Path.Rebase(other.Path, Path) }),
            (left, right) =>
                CanonicalOrder.Compare(left.Path.Bytes, left.IsDirectory, right.Path.Bytes, right.IsDirectory),
            cancellation
        );

    private static bool IsLater(BaselineEntry row, BaselineEntry than) =>
        (row.Source.Ctime, row.PlacedAt).CompareTo((than.Source.Ctime, than.PlacedAt)) > 0
        && (!HasSameContent(row, than) || (row.Source.Ctime != than.Source.Ctime && !HasSameAccess(row, than)));

    private static bool HasSameContent(BaselineEntry row, BaselineEntry other) =>
        row.Hash is not null && other.Hash is not null
            ? row.Hash.Equals(other.Hash)
            : (row.Size, row.Source.Mtime) == (other.Size, other.Source.Mtime);

    private static bool HasSameAccess(BaselineEntry row, BaselineEntry other) =>
        (row.Source.Mode, row.Source.Uid, row.Source.Gid) == (other.Source.Mode, other.Source.Uid, other.Source.Gid)
        && row.XattrDigest.Span.SequenceEqual(other.XattrDigest.Span);
}
