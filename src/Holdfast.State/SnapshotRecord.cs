using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Snapshots and their states.</summary>
internal sealed class SnapshotRecord(Gate writer, Gate reader) : ISnapshots
{
    // Reading everything is faster than looking up more paths.
    private const int MaxChanges = 50_000;

    private const string Within = "leg = ?1 AND key >= ?4 AND key < ?5";

    private const string Changes =
        $"SELECT key FROM states INDEXED BY states_until WHERE {Within} AND until > ?2 AND until <= ?3 "
        + $"UNION ALL SELECT key FROM states INDEXED BY states_since WHERE {Within} AND since > ?2 AND since <= ?3 AND since > 1 "
        + $"UNION ALL SELECT key FROM baseline INDEXED BY baseline_since WHERE {Within} AND since > ?2 AND since <= ?3 AND since > 1 "
        + $"UNION ALL SELECT key FROM baseline_updates WHERE {Within} AND since > ?2 AND since <= ?3 LIMIT ?6";

    public ValueTask BeginAsync(SyncPair pair, Snapshot snapshot, CancellationToken cancellation) =>
        writer.ChangeLazilyAsync(
            connection => SnapshotRows.Put(connection, pair.Id, snapshot, hasEnded: false),
            cancellation
        );

    // The record of how the run ended follows, and makes this durable.
    public ValueTask EndAsync(
        SyncPair pair,
        string run,
        bool savedAll,
        bool hasFailed,
        bool isFull,
        bool isDue,
        Consistency consistency,
        CancellationToken cancellation
    ) =>
        writer.ChangeLazilyAsync(
            connection =>
                new StateTracker(connection, pair.Id, run).End(savedAll, hasFailed, isFull, isDue, consistency),
            cancellation
        );

    public ValueTask<long> CountOverwrittenAsync(
        SyncPair pair,
        TreePath directory,
        DateTimeOffset since,
        DateTimeOffset resting,
        Predicate<long> matters,
        CancellationToken cancellation
    ) =>
        reader.RunAsync(
            connection =>
                matters(SnapshotRows.ChangedSince(connection, pair.Id, since))
                    ? SnapshotRows.OverwrittenSince(connection, pair, directory, since, resting)
                    : 0,
            cancellation
        );

    public ValueTask<IReadOnlyList<Snapshot>> ListAsync(
        SyncPair pair,
        long before,
        int limit,
        CancellationToken cancellation
    ) =>
        reader.RunAsync<IReadOnlyList<Snapshot>>(
            connection =>
                SnapshotRows.All(
                    connection
                        .Prepare(SnapshotRows.Select + "AND number < ?2 ORDER BY number DESC LIMIT ?3")
                        .Bind(1, pair.Id)
                        .Bind(2, before)
                        .Bind(3, limit)
                ),
            cancellation
        );

    public ValueTask<Snapshot?> FindAsync(SyncPair pair, string name, CancellationToken cancellation) =>
        reader.RunAsync(
            connection =>
                SnapshotRows.One(
                    connection
                        .Prepare(
                            SnapshotRows.Select
                                + (
                                    // The run of a snapshot that restic made ends with its id.
                                    name.Length == 8
                                        ? "AND (number = ?2 OR substr(run, 17) = ?2 OR restic_id = ?2)"
                                    : name.All(char.IsAsciiDigit) ? "AND number = ?2"
                                    : "AND run = ?2 ORDER BY +number DESC LIMIT 1"
                                )
                        )
                        .Bind(1, pair.Id)
                        .Bind(2, name)
                ),
            cancellation
        );

    public ValueTask<FoundSnapshot?> FindAsync(SyncPair pair, DateTimeOffset at, CancellationToken cancellation) =>
        reader.RunAsync(connection => Find(connection, pair.Id, at.ToUnixTimeSeconds()), cancellation);

    public IAsyncEnumerable<SavedState> ReadAsync(
        SyncPair pair,
        long snapshot,
        Scope scope,
        CancellationToken cancellation
    ) => ReadAsync(pair, (snapshot, snapshot), scope, cancellation);

    public IAsyncEnumerable<SavedState> ReadAllAsync(SyncPair pair, Scope scope, CancellationToken cancellation) =>
        ReadAsync(pair, (0, long.MaxValue), scope, cancellation);

    public ValueTask<IReadOnlyList<RecordedEntry>> ListAsync(DirectoryQuery query, CancellationToken cancellation) =>
        reader.ReadAsync<IReadOnlyList<RecordedEntry>>(
            connection => new RecordedDirectoryReader(connection, query).Read(),
            cancellation
        );

    public ValueTask<Scope> FindChangesAsync(
        SyncPair pair,
        long from,
        long to,
        TreePath top,
        CancellationToken cancellation
    ) =>
        reader.RunAsync(
            connection => FindChanges(connection, pair.Id, Math.Min(from, to), Math.Max(from, to), top),
            cancellation
        );

    public ValueTask<IReadOnlyList<ContentPlace>> FindPlacesAsync(
        SyncPair pair,
        BaselineEntry row,
        CancellationToken cancellation
    ) =>
        reader.ReadAsync<IReadOnlyList<ContentPlace>>(
            connection => new ContentPlaces(connection, pair.DestinationUuid).Find(row),
            cancellation
        );

    public ValueTask PinAsync(SyncPair pair, long snapshot, bool isPinned, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
                connection
                    .Prepare(
                        $"UPDATE snapshots SET pinned = ?3, segment = {SnapshotRows.Unwritten} WHERE leg = ?1 AND number = ?2"
                    )
                    .Bind(1, pair.Id)
                    .Bind(2, snapshot)
                    .Bind(3, isPinned ? 1 : 0)
                    .Run(),
            cancellation
        );

    public ValueTask SaveLabelsAsync(
        SyncPair pair,
        IReadOnlyList<Snapshot> snapshots,
        CancellationToken cancellation
    ) =>
        writer.ChangeAsync(
            connection =>
            {
                foreach (var snapshot in snapshots)
                    connection
                        .Prepare("UPDATE snapshots SET restic_id = ?3, tags = ?4 WHERE leg = ?1 AND number = ?2")
                        .Bind(1, pair.Id)
                        .Bind(2, snapshot.Number)
                        .Bind(3, snapshot.ResticId)
                        .Bind(4, snapshot.Tags)
                        .Run();
            },
            cancellation
        );

    // They are the first snapshots. Lost ones can be as late as the one that follows them.
    public ValueTask<DateTimeOffset?> FindUnknownPinsAsync(SyncPair pair, CancellationToken cancellation) =>
        reader.RunAsync<DateTimeOffset?>(
            connection =>
                SnapshotRows.From(connection, pair.Id, 0) is not { MayLackPin: true }
                    ? null
                    : SnapshotRows
                        .One(
                            connection
                                .Prepare(SnapshotRows.Select + "AND doubtful < 2 ORDER BY number LIMIT 1")
                                .Bind(1, pair.Id)
                        )
                        ?.Time
                        ?? DateTimeOffset.MaxValue,
            cancellation
        );

    public ValueTask ConfirmPinsAsync(SyncPair pair, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
                connection
                    .Prepare(
                        $"UPDATE snapshots SET doubtful = 1, segment = {SnapshotRows.Unwritten} WHERE leg = ?1 AND doubtful = 2"
                    )
                    .Bind(1, pair.Id)
                    .Run(),
            cancellation
        );

    public ValueTask<IReadOnlySet<TrashedVersion>> FindPinnedAsync(
        string storeUuid,
        IReadOnlyList<TrashedVersion> versions,
        CancellationToken cancellation
    ) =>
        reader.ReadAsync<IReadOnlySet<TrashedVersion>>(
            connection => new ContentPlaces(connection, storeUuid).FindPinned(versions),
            cancellation
        );

    public async ValueTask<IReadOnlyList<long>> FindUnneededAsync(
        SyncPair pair,
        DateTimeOffset before,
        CancellationToken cancellation
    )
    {
        var (unneeded, kept) = (new List<long>(), 0L);
        // In short reads: commands and runs go on meanwhile.
        for (long? from = 0; from is { } first; )
            from = await reader.ReadAsync(connection => ReadPage(connection, first), cancellation);
        return unneeded;

        long? ReadPage(Connection connection, long first)
        {
            var places = new ContentPlaces(connection, pair.DestinationUuid);
            var page = SnapshotRows.All(
                connection
                    .Prepare(SnapshotRows.Select + "AND number >= ?2 ORDER BY number LIMIT 500")
                    .Bind(1, pair.Id)
                    .Bind(2, first)
            );
            foreach (var (one, next) in page.Zip(page.Skip(1)))
            {
                if (
                    one is { IsExpired: true, IsPinned: false, MayLackPin: false }
                    && one.Time < before
                    && !IsOnlyWay(connection, places, pair.Id, kept, one.Number, next.Number)
                )
                    unneeded.Add(one.Number);
                else
                    kept = one.Number;
            }
            return page.Count > 1 ? page[^1].Number : null;
        }
    }

    // Whether a snapshot between two that stay has a state that they lack, with a content that no later state leads to.
    private static bool IsOnlyWay(
        Connection connection,
        ContentPlaces places,
        long leg,
        long before,
        long number,
        long next
    )
    {
        var states = new List<SavedState>();
        var row = connection.Prepare(
            StateRows.SelectEnded + "AND until > ?2 AND until <= ?3 AND +since > ?4 AND +since <= ?2 AND kind <> 2"
        );
        for (row.Bind(1, leg).Bind(2, number).Bind(3, next).Bind(4, before); row.Step(); )
            states.Add(StateRows.Read(row));
        return states.Exists(state =>
            places.Find(state.Row) is { Count: > 0 } found
            && !found.Exists(place => place.Copy is { GoneAt: 0 })
            && !(
                StateRows.Latest(connection, leg, state.Row.Path.Bytes, state.Until) is { } later
                && later.Since >= state.Until
                && SavedState.HasSameContent(later.Row, state.Row)
            )
        );
    }

    public ValueTask<IReadOnlyList<EarlierName>> FindEarlierNamesAsync(
        string storeUuid,
        TreePath path,
        CancellationToken cancellation,
        (string Source, long[] Pairs)? only = null
    ) =>
        reader.ReadAsync<IReadOnlyList<EarlierName>>(
            connection => new EarlierNames(connection, storeUuid, only).Find(path),
            cancellation
        );

    public ValueTask<TreePath?> FindFormerPathAsync(
        SyncPair pair,
        TreePath path,
        long snapshot,
        CancellationToken cancellation
    ) =>
        reader.ReadAsync(
            connection => new DirectoryOrigins(connection, pair.Id).FindPathIn(path, snapshot),
            cancellation
        );

    public ValueTask<IReadOnlyDictionary<(ulong Inode, long Btime), TreePath>> FindLastPathsAsync(
        SyncPair pair,
        CancellationToken cancellation
    ) => reader.ReadAsync(connection => new DirectoryOrigins(connection, pair.Id).FindLastPaths(), cancellation);

    public ValueTask PurgeAsync(
        string storeUuid,
        TreePath path,
        CancellationToken cancellation,
        (string Source, long[] Pairs)? only = null
    ) => writer.ChangeAsync(connection => PurgedRows.Delete(connection, storeUuid, path, only), cancellation);

    public ValueTask ForgetAsync(SyncPair pair, IReadOnlyList<long> snapshots, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                var gaps = snapshots
                    .Select(number => Forget(connection, pair.Id, number))
                    .OfType<long>()
                    .Distinct()
                    .ToList();
                foreach (var next in gaps)
                    DeleteStatesInGap(connection, pair.Id, next);
                if (Series.IsRepository(pair.DestinationUuid))
                    GoneRows.FollowStates(connection, pair.Id, cancellation);
            },
            cancellation
        );

    /// <summary>Deletes the states that only forgotten snapshots directly before a snapshot had.</summary>
    public static void DeleteStatesInGap(Connection connection, long leg, long next)
    {
        if (SnapshotRows.From(connection, leg, next) is not { Gap: { } gap } snapshot)
            return;
        connection
            .Prepare(
                "DELETE FROM states INDEXED BY states_until WHERE leg = ?1 AND until > ?2 AND until <= ?3 AND since >= ?2"
            )
            .Bind(1, leg)
            .Bind(2, gap.First)
            .Bind(3, snapshot.Number)
            .Run();
    }

    // The next snapshot tells the catalog that this one is gone. Returns its number.
    private static long? Forget(Connection connection, long leg, long number)
    {
        if (SnapshotRows.From(connection, leg, number) is not { IsPinned: false } snapshot || snapshot.Number != number)
            return null;
        if (SnapshotRows.From(connection, leg, number + 1) is not { } next)
            return null;
        var gap = snapshot.Gap ?? new SnapshotGap(number, snapshot.Time);
        var isOpen = SnapshotRows.IsOpen(connection, leg, next.Number);
        connection.Prepare("DELETE FROM snapshots WHERE leg = ?1 AND number = ?2").Bind(1, leg).Bind(2, number).Run();
        SnapshotRows.Put(connection, leg, next with { Gap = gap }, hasEnded: !isOpen);
        return next.Number;
    }

    private static FoundSnapshot? Find(Connection connection, long leg, long second)
    {
        var clock = new ClockCorrection(WasClockWrong(connection, leg) ? Runs.Starts(connection) : []);
        var end = SnapshotRows.Nanoseconds(DateTimeOffset.FromUnixTimeSeconds(second)) + 1_000_000_000;
        var listed = SnapshotRows.One(
            connection
                .Prepare(SnapshotRows.Select + "AND time_ns < ?2 ORDER BY time_ns DESC, number DESC LIMIT 1")
                .Bind(1, leg)
                .Bind(2, end)
        );
        var found = clock.IsEmpty
            ? listed
            : SnapshotRows
                .All(connection.Prepare(SnapshotRows.Select + "ORDER BY number DESC").Bind(1, leg))
                .Find(snapshot => HasBegun(snapshot.Time));
        // Which clock was wrong is a guess, and must not hide a snapshot that is listed with that time.
        if (listed?.Number > found?.Number)
            return new FoundSnapshot(listed!) { Alternative = found!.Number };
        // If all snapshots up to that time were forgotten, the oldest one that is left is the nearest.
        if (found is null)
            return SnapshotRows.From(connection, leg, 1) is { Gap: { } before } oldest && HasBegun(before.Time)
                ? new FoundSnapshot(oldest, IsSubstitute: true)
                : null;
        // After the clock was set back a little, a later snapshot can have an earlier time.
        var next = SnapshotRows.From(connection, leg, found.Number + 1);
        for (; next is not null && HasBegun(next.Time); next = SnapshotRows.From(connection, leg, found.Number + 1))
            found = next;
        return new FoundSnapshot(found, next?.Gap is { } gap && HasBegun(gap.Time));

        bool HasBegun(DateTimeOffset time) => clock.Of(time.ToUnixTimeSeconds()) <= second;
    }

    private static bool WasClockWrong(Connection connection, long leg) =>
        connection
            .Prepare(
                "SELECT EXISTS (SELECT 1 FROM snapshots INDEXED BY snapshots_set_back WHERE leg = ?1 AND set_back = 1) "
                    + "OR ((SELECT max(time_ns) FROM snapshots WHERE leg = ?1) - ?2) / 1000000000 > "
                    + "(SELECT CAST(strftime('%s', substr(started, 1, 19)) AS INTEGER) FROM runs ORDER BY number DESC LIMIT 1)"
            )
            .Bind(1, leg)
            .Bind(2, SnapshotRows.ClockSlack)
            .First() == 1;

    private static Scope FindChanges(Connection connection, long leg, long from, long to, TreePath top)
    {
        var whole = Scope.Of([new ScopeItem(top, true)]);
        if (from < 1)
            return whole;
        var paths = new List<ScopeItem>();
        foreach (var range in ScopeRanges.Of(whole))
        {
            var row = connection.Prepare(Changes).Bind(1, leg).Bind(2, from).Bind(3, to);
            for (row.Bind(4, range.First).Bind(5, range.End ?? ScopeRanges.Last).Bind(6, MaxChanges); row.Step(); )
                paths.Add(new ScopeItem(Values.Path(row.Bytes(0)), false));
        }
        return paths.Count >= MaxChanges ? whole : Scope.Of(paths);
    }

    // Each page is one read, so that a state is found whether or not a run ends it meanwhile.
    private async IAsyncEnumerable<SavedState> ReadAsync(
        SyncPair pair,
        (long First, long Last) snapshots,
        Scope scope,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var page = new List<SavedState>();
        foreach (var whole in ScopeRanges.Of(scope))
        {
            for (var rest = whole; rest is { } range; )
            {
                page.Clear();
                rest = await reader.RunAsync(
                    connection => StateRows.ReadPage(connection, pair.Id, range, snapshots, page),
                    cancellation
                );
                for (var i = 0; i < page.Count; i++)
                    yield return page[i];
            }
        }
    }
}
