using Holdfast.Engine.Abstractions;

namespace Holdfast.Engine.Model;

/// <summary>
/// A source has got another directory in the tree of its job: it joined or left a list, or was renamed in one.
/// Its present files move there. What was deleted before stays under the earlier directory.
/// </summary>
/// <param name="From">The earlier directory.</param>
/// <param name="To">The later one.</param>
/// <param name="At">When the run began that first used it, in seconds since 1970-01-01 UTC.</param>
public readonly record struct SourceMove(TreePath From, TreePath To, long At)
{
    /// <summary>The moves between two descriptions of a job's sources. A source is known by its location.</summary>
    public static IEnumerable<SourceMove> Between(RecordedSource before, RecordedSource now, long at) =>
        from was in TopsOf(before)
        join one in TopsOf(now) on was.Location equals one.Location
        where was.Top != one.Top
        select new SourceMove(was.Top, one.Top, at);

    /// <summary>The moves of a job, the oldest first.</summary>
    public static async ValueTask<IReadOnlyList<SourceMove>> ReadAsync(
        IStateDb state,
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        var top = Scope.Of([new ScopeItem(TreePath.Root, false)]);
        var row = await state.Baselines.ReadAsync(pair, top, cancellation).FirstOrDefaultAsync(cancellation);
        return row?.Extra?.Names?.Moves ?? [];
    }

    /// <summary>The path that an earlier one has after some moves. Those of one run happen together.</summary>
    public static TreePath Follow(TreePath path, IEnumerable<SourceMove> moves) =>
        moves
            .GroupBy(move => move.At)
            .Aggregate(
                path,
                (at, same) =>
                    same.Where(move => at == move.From || at.IsBelow(move.From))
                        .Select(move => at.Rebase(move.From, move.To))
                        .FirstOrDefault(at)
            );

    /// <summary>The path that one had before some moves.</summary>
    public static TreePath Retrace(TreePath path, IEnumerable<SourceMove> moves) =>
        Follow(path, moves.Reverse().Select(move => new SourceMove(move.To, move.From, move.At)));

    /// <summary>The other paths that one has had, each with the time until which it had it.</summary>
    public static IEnumerable<(TreePath Path, long Until)> FormerPaths(
        TreePath path,
        IReadOnlyList<SourceMove> moves
    ) =>
        moves
            .Select(move => move.At)
            .Distinct()
            .Select(at => (Path: Retrace(path, moves.Where(move => move.At >= at)), Until: at))
            .Where(one => one.Path != path);

    /// <summary>The path that a row would have now. Only those of deleted entries stay behind.</summary>
    public static TreePath PathNow(TreePath path, long goneAt, IReadOnlyList<SourceMove> moves) =>
        goneAt == 0 || moves.Count == 0 ? path : Follow(path, moves.Where(move => move.At >= goneAt));

    private static IEnumerable<(TreePath Top, string Location)> TopsOf(RecordedSource source) =>
        SourceList.Is(source.Location)
            ? SourceList.StoresOf(source.List).Select(TreePath.From).Zip(SourceList.StoresOf(source.Location))
            : [(TreePath.Root, source.Location)];
}
