using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Hash codes of what a copy has of a path. Equal copies have equal ones.</summary>
/// <param name="All">Of names, sizes and times, with the entries that the source has lost.</param>
/// <param name="Present">The same without those.</param>
/// <param name="Access">Of status times, which change with owners and modes.</param>
internal readonly record struct ContentSummary(int All, int Present, int Access);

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
            var (all, present, access) = summary ?? default;
            var own = HashCode.Combine(row.Path.Rebase(Path, TreePath.Root), row.Size, row.Source.Mtime);
            summary = new ContentSummary(
                HashCode.Combine(all, own),
                row.GoneAt > 0 ? present : HashCode.Combine(present, own),
                HashCode.Combine(access, row.Source.Ctime)
            );
        }
        return summary;
    }

    /// <summary>When its newest version was replaced, in seconds since 1970; null if it has no versions.</summary>
    public async ValueTask<long?> FindLastVersionAsync(CancellationToken cancellation) =>
        await Records
            .Versions.OfStoreAsync(Pair.DestinationUuid, cancellation)
            .Where(version => version.Path == Path || version.Path.IsBelow(Path))
            .Select(version => (long?)version.Span.Until)
            .MaxAsync(cancellationToken: cancellation);

    /// <summary>The run that made the snapshot of a moment; null if that lacks files or their contents.</summary>
    public async ValueTask<RunRecord?> FindRunAsync(Moment at, CancellationToken cancellation) =>
        await at.FindAsync(Records, Pair, cancellation)
            is { IsSubstitute: false, Snapshot: { IsComplete: true, IsExpired: false, IsDoubtful: false } snapshot }
            ? await Records.Runs.FindAsync(snapshot.Run, cancellation)
            : null;

    /// <summary>The last run to a store that copied all of the path.</summary>
    public async ValueTask<RunRecord?> FindLastRunAsync(string destination, CancellationToken cancellation)
    {
        var query = new RunQuery(Pair.Job, null, null, RunsAtATime)
        {
            Destination = destination,
            WithoutPlans = true,
            Ended = true,
        };
        await foreach (var run in Records.Views.AllRunsAsync(query, cancellation))
        {
            if (run.DestinationUuid is { Length: > 0 } && run.DestinationUuid != Pair.DestinationUuid)
                continue;
            if (
                run.State == RunState.Succeeded
                || !await Records.Runs.OutcomesAsync(run.Id, cancellation).AnyAsync(HasFailed, cancellation)
            )
                return run;
        }
        return null;

        bool HasFailed(Outcome outcome) =>
            outcome.Kind is OutcomeKind.Failed or OutcomeKind.Changed && Covers(outcome.Operation.Path);
    }

    /// <summary>
    /// The deleted or archived files of which another copy has a later state. The source no longer tells which is current.
    /// </summary>
    public IAsyncEnumerable<TreePath> FindSupersededAsync(
        PathRecord other,
        bool isOtherArchive,
        CancellationToken cancellation
    ) =>
        SortedStreams
            .JoinAsync(
                ReadAsync(null, cancellation),
                other
                    .ReadAsync(null, cancellation)
                    .Select(row => other.Path == Path ? row : row with { Path = row.Path.Rebase(other.Path, Path) }),
                (left, right) =>
                    CanonicalOrder.Compare(left.Path.Bytes, left.IsDirectory, right.Path.Bytes, right.IsDirectory),
                cancellation
            )
            .Where(rows =>
                rows is { Left: { Kind: EntryKind.File } own, Right: { Kind: EntryKind.File } theirs }
                && (isOtherArchive || theirs.GoneAt > 0 || own.GoneAt > 0)
                && IsLater(theirs, own)
            )
            .Select(rows => rows.Left!.Path);

    /// <summary>Whether a path is this one, or below it.</summary>
    public bool Covers(TreePath path) => Path.IsRoot || path == Path || path.IsBelow(Path);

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
