namespace Holdfast.Engine.Model;

/// <summary>
/// A source has got another directory in the tree of its job: it joined or left a list, was renamed in one, or is
/// now saved from a directory above or below.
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

    /// <summary>
    /// The moves of sources that have given way to one above them, or are now saved from a directory below.
    /// They are none if the files went along.
    /// </summary>
    public static IEnumerable<SourceMove> Nested(RecordedSource before, RecordedSource now, long at) =>
        from was in TopsOf(before)
        where !TopsOf(now).Any(one => one.Location == was.Location)
        from one in TopsOf(now).OrderByDescending(one => one.Location.Length)
        let isWider = IsInside(was.Location, one.Location)
        where isWider || (was.Top == one.Top && IsInside(one.Location, was.Location))
        let inner = SourceList.Join(
            one.Top,
            (Below(was.Location, one.Location) ?? Below(one.Location, was.Location))!.Value
        )
        select isWider ? new SourceMove(was.Top, inner, at) : new SourceMove(inner, one.Top, at);

    /// <summary>The directories of the sources that have joined a job.</summary>
    public static IEnumerable<TreePath> Added(RecordedSource before, RecordedSource now) =>
        TopsOf(now).ExceptBy(TopsOf(before).Select(was => was.Location), one => one.Location).Select(one => one.Top);

    /// <summary>Whether the location of a source is in a directory.</summary>
    public static bool IsInside(string location, string directory) => Below(location, directory) is not null;

    /// <summary>Whether a deleted entry is of no source any more, although it lies in the directory that one has now.</summary>
    public static bool IsDisplaced(TreePath path, long goneAt, IReadOnlyList<SourceMove> moves) =>
        goneAt > 0
        && PathNow(path, goneAt, moves) == path
        && moves.Any(move => move.At >= goneAt && path.IsBelow(move.To));

    /// <summary>The path that an earlier one has after some moves. Those of one run happen together.</summary>
    public static TreePath Follow(TreePath path, IEnumerable<SourceMove> moves) =>
        moves
            .GroupBy(move => move.At)
            .Aggregate(path, (at, same) =>
                same.Where(move => at.IsIn(move.From)).Select(move => at.Rebase(move.From, move.To)).FirstOrDefault(at)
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

    private static TreePath? Below(string location, string directory) =>
        directory.StartsWith('/')
        && directory.TrimEnd('/') + "/" is var above
        && location.Length > above.Length
        && location.StartsWith(above, StringComparison.Ordinal)
            ? TreePath.From(location[above.Length..].TrimEnd('/'))
            : (TreePath?)null;

    private static IEnumerable<(TreePath Top, string Location)> TopsOf(RecordedSource source) =>
        SourceList.Is(source.Location)
            ? source.Members.Select(one => (TreePath.From(one.Key), one.Value))
            : [(TreePath.Root, source.Location)];
}
