using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// Infers the snapshots of a leg from records without them: states up to version 17, and catalogs of version 1.
/// Each operation has the row that it replaced, and each row the time at which its content was placed.
/// </summary>
internal sealed class Reconstruction
{
    private const string OfLeg = "r.destination_uuid = ?1 AND r.trigger <> 'plan' AND r.state <> 'planned'";

    private const string SelectRuns =
        $"SELECT r.number, r.id, r.started, r.state = 'succeeded', r.kind = 'archive' FROM runs r WHERE {OfLeg} AND r.job = ?2 "
        + "AND r.kind NOT IN ('restore', 'retention', 'verify') AND (r.done + r.skipped > 0 "
        + "OR EXISTS (SELECT 1 FROM operations WHERE run = r.number AND outcome = 1) "
        + "OR r.number = (SELECT min(number) FROM runs WHERE job = ?2 AND destination_uuid = ?1 AND trigger <> 'plan')) "
        + "ORDER BY r.number";

    private const string SelectOperations =
        OperationRows.SelectDone
        + $", r.number FROM runs r CROSS JOIN operations o ON o.run = r.number WHERE {OfLeg} AND r.number > ?3 "
        + "AND (r.job = ?2 OR r.kind IN ('restore', 'retention')) AND o.outcome = 1 AND o.kind < 12 "
        + "ORDER BY r.number, o.kind, o.seq";

    // Earlier releases recorded the hash of a file with hard links under one of its names only.
    private const string HashLinks =
        "UPDATE baseline AS b INDEXED BY baseline_links SET (hash_kind, hash) = (SELECT hash_kind, hash FROM baseline o INDEXED BY baseline_links "
        + "WHERE o.leg = ?1 AND o.inode = b.inode AND o.links > 1 AND o.kind <> 2 AND o.hash IS NOT NULL AND o.destination_inode IS b.destination_inode "
        + "AND o.size = b.size AND o.mtime_ns = b.mtime_ns LIMIT 1) WHERE leg = ?1 AND links > 1 AND kind <> 2 AND hash IS NULL";

    private const int RunColumn = 19;

    private readonly Connection _connection;
    private readonly long _leg;
    private readonly string _job;
    private readonly string _store;
    private readonly List<long> _runs = [];
    private readonly List<Snapshot> _snapshots = [];
    private readonly Dictionary<long, long> _byTime = [];

    private Reconstruction(Connection connection, long leg)
    {
        (_connection, _leg) = (connection, leg);
        var row = connection.Prepare("SELECT job, destination_uuid FROM legs WHERE id = ?1").Bind(1, leg);
        row.Step();
        (_job, _store) = (row.Text(0), row.Text(1));
        row.Reset();
    }

    /// <summary>Reconstructs the snapshots of all legs.</summary>
    public static void Run(Connection connection)
    {
        foreach (var leg in connection.Column("SELECT id FROM legs"))
            Run(connection, long.Parse(leg, System.Globalization.CultureInfo.InvariantCulture));
    }

    /// <summary>Replaces the snapshots of a leg by reconstructed ones.</summary>
    public static void Run(Connection connection, long leg)
    {
        BaselineWriter.FoldAll(connection, leg);
        SnapshotRows.Clear(connection, leg);
        connection.Prepare("UPDATE baseline SET since = 1 WHERE leg = ?1 AND since <> 1").Bind(1, leg).Run();
        connection.Prepare(HashLinks).Bind(1, leg).Run();
        connection.Execute("CREATE TEMP TABLE begun (key BLOB PRIMARY KEY, since INTEGER) WITHOUT ROWID");
        new Reconstruction(connection, leg).Reconstruct();
        connection.Execute("DROP TABLE temp.begun");
    }

    private void Reconstruct()
    {
        ReadRuns();
        if (_snapshots.Count == 0)
            return;
        var row = _connection.Prepare(SelectOperations).Bind(1, _store).Bind(2, _job).Bind(3, _runs[0]);
        while (row.Step())
            Take(OperationRows.Read(row).Operation, Of(row.Int64(RunColumn)));
        DateBaseline();
        Count();
        var places = new ContentPlaces(_connection, _store);
        row = _connection.Prepare("SELECT DISTINCT key FROM states WHERE leg = ?1 AND kind = 1").Bind(1, _leg);
        while (row.Step())
            places.Expire(row.Bytes(0));
    }

    private void ReadRuns()
    {
        for (var row = _connection.Prepare(SelectRuns).Bind(1, _store).Bind(2, _job); row.Step(); )
            Add(row.Int64(0), row.Text(1), row.Moment(2), row.Int64(3) != 0, row.Int64(4) != 0);
        var placed = _connection.Prepare("SELECT max(placed_unix) + 1 FROM baseline WHERE leg = ?1").Bind(1, _leg);
        if (_snapshots.Count == 0 && placed.First() is > 0 and var behind)
            Add(long.MaxValue, "", DateTimeOffset.FromUnixTimeSeconds(behind - 1), false, false);

        void Add(long run, string id, DateTimeOffset time, bool isComplete, bool isArchive)
        {
            _runs.Add(run);
            _snapshots.Add(
                new Snapshot
                {
                    Number = _runs.Count,
                    Run = id,
                    Time = time,
                    IsComplete = isComplete,
                    IsReconstructed = true,
                    IsPinned = isArchive,
                }
            );
            _byTime.TryAdd(time.ToUnixTimeSeconds(), _runs.Count);
        }
    }

    // The snapshot of a run, or the next one.
    private long Of(long run) => (_runs.BinarySearch(run) is var index && index < 0 ? ~index : index) + 1;

    // The snapshot of the run that began in a second. If that run is no longer recorded, the next one.
    private long At(long second)
    {
        if (second == 0)
            return 1;
        if (!_byTime.TryGetValue(second, out var number))
            _byTime[second] = number = (
                _snapshots.Find(one => one.Time.ToUnixTimeSeconds() >= second) ?? _snapshots[^1]
            ).Number;
        return number;
    }

    private void Take(Operation operation, long snapshot)
    {
        if (operation.Baseline is { } before)
        {
            if (operation is { Kind: OperationKind.Move, From: { } from })
                before = before with { Path = from };
            End(WithSourceOwner(before), before.GoneAt == 0 ? snapshot : Math.Min(At(before.GoneAt), snapshot));
        }
        // Operations that changed no state are stored without the row.
        else if (operation.Kind is OperationKind.Adopt or OperationKind.Forget or OperationKind.FinishDirectory)
            return;
        _connection
            .Prepare("INSERT OR REPLACE INTO temp.begun VALUES (?1, ?2)")
            .Bind(1, Values.Key(operation.Path, operation.IsOfDirectory))
            .Bind(2, Math.Min(snapshot, _snapshots.Count))
            .Run();
    }

    private void End(BaselineEntry row, long until)
    {
        var begun = _connection.Prepare("SELECT since FROM temp.begun WHERE key = ?1");
        var since = Math.Max(begun.Bind(1, Values.Key(row.Path, row.IsDirectory)).First(), At(row.PlacedAt));
        StateRows.Put(_connection, _leg, new SavedState(row, since, until));
    }

    // Catalogs of version 1 have only the owner and mode of the copy. On NTFS these are the same for all files.
    private BaselineEntry WithSourceOwner(BaselineEntry row)
    {
        var now =
            row.Source == row.Destination
                ? StateRows.Current(_connection, _leg, Values.Key(row.Path, row.IsDirectory))?.Row
                : null;
        var copy = row.Destination;
        return
            now is not null
            && (now.Destination.Mode, now.Destination.Uid, now.Destination.Gid) == (copy.Mode, copy.Uid, copy.Gid)
            ? row with
            {
                Source = row.Source with
                {
                    Mode = now.Source.Mode & ~(row.IsDirectory ? 0 : Entry.SetIds),
                    Uid = now.Source.Uid,
                    Gid = now.Source.Gid,
                },
            }
            : row;
    }

    private void DateBaseline()
    {
        _connection.Execute("CREATE TEMP TABLE placed (second INTEGER PRIMARY KEY, since INTEGER)");
        var row = _connection.Prepare("SELECT DISTINCT placed_unix FROM baseline WHERE leg = ?1").Bind(1, _leg);
        while (row.Step())
            _connection
                .Prepare("INSERT INTO temp.placed VALUES (?1, ?2)")
                .Bind(1, row.Int64(0))
                .Bind(2, At(row.Int64(0)))
                .Run();
        const string Since =
            "max((SELECT since FROM temp.placed WHERE second = baseline.placed_unix), "
            + "coalesce((SELECT since FROM temp.begun b WHERE b.key = baseline.key), 1))";
        _connection.Prepare($"UPDATE baseline SET since = {Since} WHERE leg = ?1 AND {Since} > 1").Bind(1, _leg).Run();
        _connection.Execute("DROP TABLE temp.placed");
        row = _connection.Prepare(BaselineRows.Select + "WHERE leg = ?1 AND gone_unix > 0").Bind(1, _leg);
        while (row.Step())
        {
            var gone = BaselineRows.Read(row);
            StateRows.Put(_connection, _leg, new SavedState(gone, StateRows.Since(row), At(gone.GoneAt)));
        }
    }

    private void Count()
    {
        var begun = Sums(
            "SELECT since, count(*), sum(size) FROM (SELECT since, size FROM states WHERE leg = ?1 AND kind <> 2 "
                + "UNION ALL SELECT since, size FROM baseline WHERE leg = ?1 AND kind <> 2 AND gone_unix = 0) GROUP BY since"
        );
        var ended = Sums("SELECT until, count(*), sum(size) FROM states WHERE leg = ?1 AND kind <> 2 GROUP BY until");
        var changed = Sums(
            "SELECT until, count(*), 0 FROM states s WHERE leg = ?1 AND kind <> 2 "
                + "AND (EXISTS (SELECT 1 FROM states n WHERE n.leg = ?1 AND n.key = s.key AND n.since = s.until) "
                + "OR EXISTS (SELECT 1 FROM baseline n WHERE n.leg = ?1 AND n.key = s.key AND n.since = s.until)) GROUP BY until"
        );
        var (files, bytes) = (0L, 0L);
        foreach (var snapshot in _snapshots)
        {
            var (more, less) = (begun.GetValueOrDefault(snapshot.Number), ended.GetValueOrDefault(snapshot.Number));
            var both = changed.GetValueOrDefault(snapshot.Number).Files;
            (files, bytes) = (files + more.Files - less.Files, bytes + more.Bytes - less.Bytes);
            SnapshotRows.Put(
                _connection,
                _leg,
                snapshot with
                {
                    Files = files,
                    Bytes = bytes,
                    Added = more.Files - both,
                    Changed = both,
                    Removed = less.Files - both,
                }
            );
        }
        BaselineWriter.Recount(_connection, _leg);
    }

    private Dictionary<long, (long Files, long Bytes)> Sums(string sql)
    {
        var sums = new Dictionary<long, (long Files, long Bytes)>();
        for (var row = _connection.Prepare(sql).Bind(1, _leg); row.Step(); )
            sums[row.Int64(0)] = (row.Int64(1), row.Int64(2));
        return sums;
    }
}
