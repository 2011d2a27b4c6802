using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// Follows the renames of files and directories backwards, to all that a store has of a path under other names.
/// </summary>
/// <param name="connection">The database.</param>
/// <param name="storeUuid">The store.</param>
/// <param name="only">In a repository, the source and its legs; otherwise null.</param>
internal sealed class EarlierNames(Connection connection, string storeUuid, (string Source, long[] Pairs)? only)
{
    /// <summary>Operations of the store ?1 and the source ?6.</summary>
    /// <remarks>A purge itself stays in the history, and directories of users who are gone are in no snapshot.</remarks>
    public const string OfStore =
        "run IN (SELECT number FROM runs WHERE destination_uuid = ?1 AND coalesce(source = ?6, 1) AND kind NOT IN ('purge', 'orphans'))";

    private const string IsRename =
        "kind = 3 AND outcome <> 0 AND outcome = 1 AND (SELECT destination_uuid FROM runs WHERE number = run AND coalesce(source = ?6, 1)) = ?1";

    // An operation that moved a deleted file to the trash.
    private const string IsOfDeleted =
        "(trash IS NOT NULL AND (operations.kind = 1 OR coalesce(json_extract(baseline, '$.gone_unix'), 0) > 0))";

    // A name belongs to a file since another one was last renamed away from it, or deleted.
    private const string Renames =
        $"SELECT from_path, max(coalesce((SELECT max(run) FROM operations INDEXED BY operations_moved WHERE {IsRename} "
        + $"AND from_path = o.from_path AND run < o.run), 0), coalesce((SELECT max(run) FROM operations WHERE {IsOfDeleted} "
        + $"AND key = o.from_path AND run < o.run AND {OfStore}), 0)), run FROM operations o INDEXED BY operations_renamed "
        + $"WHERE {IsRename} AND key >= ?2 AND key < ?3 AND run >= ?4 AND run < ?5 ORDER BY key, run";

    // Inode numbers are reused, and restored files have new ones. Then size and time must be the same.
    private const string IsSameFile =
        "leg = ?1 AND since > 1 AND since BETWEEN ?2 AND ?3 AND kind = 1 "
        + "AND ((inode = ?4 AND btime_ns = ?5 AND ?5 <> 0) OR (size = ?6 AND mtime_ns = ?7))";

    private readonly HashSet<TreePath> _guessed = [];

    /// <summary>The legs that are searched.</summary>
    public long[] Legs { get; } = only?.Pairs ?? [.. ContentPlaces.ReadLegs(connection, storeUuid)];

    /// <summary>The names outside of a path in canonical order, and then the guessed ones.</summary>
    public List<EarlierName> Find(TreePath path) =>
        [
            .. Legs.SelectMany(leg => Follow(leg, path))
                .Where(one => !one.Name.IsRoot && one.Name != path && !one.Name.IsBelow(path))
                .GroupBy(one => (one.Name, one.IsDirectory))
                .OrderBy(
                    same => CanonicalOrder.Key(same.Key.Name, same.Key.IsDirectory),
                    Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right))
                )
                .Select(same => Describe(same.Key.Name, same.Key.IsDirectory, [.. same])),
            .. _guessed
                .OrderBy(name => $"{name}", StringComparer.Ordinal)
                .Select(name => new EarlierName(name, [], [], [])
                {
                    IsDirectory = true,
                    IsShared = true,
                    IsGuessed = true,
                }),
        ];

    private static IReadOnlyList<KeyRange> RangesOf(TreePath path, bool isDeep) =>
        path.IsRoot ? [new KeyRange([], ScopeRanges.Last)]
        : isDeep ? ScopeRanges.Of(Scope.Of([new ScopeItem(path, true)]))
        : [ScopeRanges.Between(path, path)];

    private List<Found> Follow(long leg, TreePath path)
    {
        var (origins, found) = (new DirectoryOrigins(connection, leg), new List<Found>());
        var (uses, seen) = (new Queue<Use>(), new HashSet<Use>());
        var always = new PathSpan(path, 0, long.MaxValue);
        var inside = new Lazy<HashSet<(ulong, long)>>(() =>
            [
                .. RangesOf(path, isDeep: true)
                    .SelectMany(range => ReadEnded(leg, range, always))
                    .Select(one => (one.Row.Source.Inode, one.Row.Btime)),
            ]
        );
        Add(new Use(always, IsOneFile: false, 0, long.MaxValue));
        for (var isOwn = true; uses.TryDequeue(out var use); isOwn = false)
        {
            var (span, ranges) = (use.Span, RangesOf(use.Span.Path, !use.IsOneFile));
            var states = isOwn ? [] : ranges.SelectMany(range => ReadEnded(leg, range, use.Span)).ToList();
            if (use.IsOneFile)
            {
                var start = states is [.., var last] ? origins.FindStart(span with { Until = last.Until }) : 0;
                states = LastFile(leg, states.FindAll(one => one.Until > start));
                span = span with { Since = states is [var first, ..] ? first.Since : span.Until };
                found.Add(new Found(span.Path, IsDirectory: false, leg, null));
            }
            else
            {
                var staying = states
                    .Where(one =>
                        HasStayed(leg, one.Row) && !inside.Value.Contains((one.Row.Source.Inode, one.Row.Btime))
                    )
                    .Select(one => one.Row.Path);
                var needed = staying.SelectMany(name => name.AndAbove()).ToHashSet();
                states.RemoveAll(one => needed.Contains(one.Row.Path));
            }
            found.AddRange(states.Select(one => new Found(one.Row.Path, one.Row.IsDirectory, leg, one)));
            foreach (var (name, first, end) in ranges.SelectMany(range => ReadRenames(range, use)))
                Add(new Use(new PathSpan(name, SnapshotOf(leg, first), SnapshotOf(leg, end)), true, first, end));
            foreach (var file in only is null ? [] : ranges.SelectMany(range => origins.OfFiles(range, span)).ToList())
                AddSpan(file, isOneFile: true);
            foreach (var former in origins.Above(span).Concat(use.IsOneFile ? [] : origins.Below(span)))
            {
                if (!use.IsOneFile && former.GuessedName is not null && origins.IsDirectory(former.Path))
                    AddArrived(former);
                // A file that was not in its directory until the rename is another one.
                else if (
                    !use.IsOneFile
                    || StateRows.Latest(connection, leg, former.Path.Bytes, former.Until - 1)?.Until == former.Until
                )
                    AddSpan(former, use.IsOneFile);
            }
        }
        return found;

        // The rest of that directory may never have been in this one.
        void AddArrived(PathSpan former)
        {
            var files = RangesOf(former.Path, isDeep: true)
                .SelectMany(range => ReadEnded(leg, range, former))
                .Where(one => !one.Row.IsDirectory)
                .ToList();
            var arrived = files.Where(one => origins.HasArrived(one, former)).Select(one => one.Row.Path).ToHashSet();
            foreach (var file in arrived)
                AddSpan(former with { Path = file, GuessedName = null }, isOneFile: true);
            AddGuessed(former);
        }

        void AddGuessed(PathSpan span)
        {
            _guessed.Add(span.Path);
            foreach (var earlier in origins.Above(span))
                AddGuessed(earlier);
        }

        void AddSpan(PathSpan span, bool isOneFile) =>
            Add(new Use(span, isOneFile, RunBefore(leg, span.Since) + 1, RunOf(leg, span.Until)));

        void Add(Use use)
        {
            if (seen.Add(use))
                uses.Enqueue(use);
        }
    }

    // Whether the source still has the file under this name. Unless it came back, it did not go with its directory.
    private bool HasStayed(long leg, BaselineEntry row) =>
        row is { IsDirectory: false, Btime: not 0 }
        && StateRows.Current(connection, leg, row.Path.Bytes.ToArray()) is { Row: { GoneAt: 0 } now }
        && (now.Source.Inode, now.Btime) == (row.Source.Inode, row.Btime);

    // Other legs have the same file if they have one of its contents under that name. Versions go by their contents too.
    private EarlierName Describe(TreePath name, bool isDirectory, List<Found> found)
    {
        var key = CanonicalOrder.Key(name, isDirectory);
        var own = found.Where(one => one.State is not null).Select(one => (one.Leg, State: one.State!)).ToList();
        var (states, others, copies) = (
            new List<(long, SavedState)>(),
            new List<BaselineEntry>(),
            new List<(long Leg, BaselineEntry Row)>()
        );
        var (known, legs) = (
            own.Select(one => (one.Leg, one.State.Since)).ToHashSet(),
            own.Select(one => one.Leg).ToHashSet()
        );
        foreach (var leg in Legs)
        {
            var all = connection
                .Prepare(StateRows.SelectEnded + "AND key = ?2")
                .Bind(1, leg)
                .Bind(2, key)
                .All(StateRows.Read);
            var current = StateRows.Current(connection, leg, key);
            foreach (var state in all)
            {
                if (legs.Contains(leg) ? known.Contains((leg, state.Since)) : !isDirectory && IsOwn(state.Row))
                    states.Add((leg, state));
                else
                    others.Add(state.Row);
            }
            if (current is { Row.GoneAt: 0 })
                others.Add(current.Row);
            else if (current is not null)
                copies.Add((leg, current.Row));
        }
        var versions = connection
            .Prepare(Versions.Select + "r.destination_uuid = ?1 AND o.key = ?2 ORDER BY o.run")
            .Bind(1, storeUuid)
            .Bind(2, key)
            .All(row => Versions.Read(connection, row));
        return new EarlierName(
            name,
            states,
            versions.FindAll(version => Belongs(row => ContentPlaces.Has(version, row))),
            copies.FindAll(copy => Belongs(row => SavedState.HasSameContent(row, copy.Row)))
        )
        {
            IsDirectory = isDirectory,
            IsShared = others.Count > 0,
        };

        bool IsOwn(BaselineEntry row) => own.Exists(one => SavedState.HasSameContent(one.State.Row, row));

        bool Belongs(Predicate<BaselineEntry> has) =>
            others.Count == 0 || (own.Exists(one => has(one.State.Row)) && !others.Exists(has));
    }

    private List<SavedState> ReadEnded(long leg, KeyRange keys, PathSpan span) =>
        connection
            .Prepare(
                StateRows.SelectEnded
                    + "AND key >= ?2 AND key < ?3 AND +until > ?4 AND +until <= ?5 ORDER BY key, since"
            )
            .Bind(1, leg)
            .Bind(2, keys.First)
            .Bind(3, keys.End!)
            .Bind(4, span.Since)
            .Bind(5, span.Until)
            .All(StateRows.Read);

    // The states since the last snapshot that lacks the name, or since another file gave it up.
    private List<SavedState> LastFile(long leg, List<SavedState> states)
    {
        var first = Math.Max(0, states.Count - 1);
        while (
            first > 0
            && SnapshotRows.From(connection, leg, states[first - 1].Until)?.Number >= states[first].Since
            && !HasMadeWay(leg, states[first - 1], states[first])
        )
            first--;
        return states[first..];
    }

    // A run records no rename of a file whose name another one took at once.
    // It is still the same file if an editor renamed it to "name~" and wrote it again.
    private bool HasMadeWay(long leg, SavedState earlier, SavedState later)
    {
        var (row, next) = (earlier.Row, later.Row);
        if (
            row.Source.Inode == 0
            || (row.Source.Inode, row.Btime) == (next.Source.Inode, next.Btime)
            || SavedState.HasSameContent(row, next)
        )
            return false;
        return connection
            .Prepare(
                $"SELECT key FROM baseline INDEXED BY baseline_since WHERE {IsSameFile} "
                    + $"UNION ALL SELECT key FROM baseline_updates WHERE {IsSameFile} "
                    + $"UNION ALL SELECT key FROM states INDEXED BY states_since WHERE {IsSameFile}"
            )
            .Bind(1, leg)
            .Bind(2, earlier.Until)
            .Bind(3, later.Since)
            .Bind(4, (long)row.Source.Inode)
            .Bind(5, row.Btime)
            .Bind(6, row.Size)
            .Bind(7, row.Source.Mtime)
            .All(found => found.Path(0))
            .Exists(path => path.Parent != row.Path.Parent || path.Name.IndexOf(row.Path.Name) < 0);
    }

    private List<(TreePath Name, long First, long End)> ReadRenames(KeyRange names, Use use) =>
        connection
            .Prepare(Renames)
            .Bind(1, storeUuid)
            .Bind(2, names.First)
            .Bind(3, names.End!)
            .Bind(4, use.FirstRun)
            .Bind(5, use.EndRun)
            .Bind(6, only?.Source)
            .All(row => (row.Path(0), row.Int64(1), row.Int64(2)));

    // The snapshot of the run may be forgotten, or the run be one of another job.
    private long SnapshotOf(long leg, long run) =>
        run == 0
            ? 0
            : connection
                .Prepare(
                    "SELECT coalesce((SELECT max(number) FROM snapshots WHERE leg = ?1 AND run = r.id), "
                        + "(SELECT number FROM snapshots INDEXED BY snapshots_time WHERE leg = ?1 "
                        + "AND time_ns >= strftime('%s', substr(r.started, 1, 19)) * 1000000000 ORDER BY time_ns LIMIT 1), ?3) "
                        + "FROM runs r WHERE r.number = ?2"
                )
                .Bind(1, leg)
                .Bind(2, run)
                .Bind(3, long.MaxValue)
                .First();

    private long RunBefore(long leg, long snapshot) => FindRun(leg, "< ?2 ORDER BY s.number DESC", snapshot);

    private long RunOf(long leg, long snapshot) =>
        FindRun(leg, ">= ?2 ORDER BY s.number", snapshot) is > 0 and var run ? run : long.MaxValue;

    private long FindRun(long leg, string which, long snapshot) =>
        connection
            .Prepare(
                $"SELECT r.number FROM snapshots s JOIN runs r ON r.id = s.run WHERE s.leg = ?1 AND s.number {which} LIMIT 1"
            )
            .Bind(1, leg)
            .Bind(2, snapshot)
            .First();

    // A file, or all that is at and below a path, in some snapshots and their runs.
    private sealed record Use(PathSpan Span, bool IsOneFile, long FirstRun, long EndRun);

    private sealed record Found(TreePath Name, bool IsDirectory, long Leg, SavedState? State);
}
