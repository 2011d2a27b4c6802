using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Reads and writes rows of the table <c>snapshots</c>.</summary>
internal static class SnapshotRows
{
    /// <summary>The value of <c>segment</c> for a row that no catalog has as it is.</summary>
    public const string Unwritten = "9223372036854775807";

    /// <summary>By how much clocks are set in ordinary life, in nanoseconds.</summary>
    public const long ClockSlack = 86_400_000_000_000;

    // Values of the column "complete" beside 0 and 1.
    private const long Changing = 2;
    private const long Watched = 3;

    private const string Columns =
        "number, run, time_ns, complete, reconstructed, doubtful, expired, pinned, "
        + "files, bytes, added, changed, removed, gap_first, gap_time_ns";

    /// <summary>The snapshots of the leg ?1.</summary>
    public const string Select = $"SELECT {Columns}, restic_id, tags FROM snapshots WHERE leg = ?1 ";

    public static Snapshot? Last(Connection connection, long leg) =>
        One(connection.Prepare(Select + "ORDER BY number DESC LIMIT 1").Bind(1, leg));

    /// <summary>The first snapshot that has at least a number.</summary>
    public static Snapshot? From(Connection connection, long leg, long number) =>
        One(connection.Prepare(Select + "AND number >= ?2 ORDER BY number LIMIT 1").Bind(1, leg).Bind(2, number));

    /// <summary>Whether a run can still add to a snapshot.</summary>
    public static bool IsOpen(Connection connection, long leg, long number) =>
        connection
            .Prepare("SELECT 1 FROM snapshots WHERE leg = ?1 AND number = ?2 AND ended = 0")
            .Bind(1, leg)
            .Bind(2, number)
            .First() == 1;

    /// <summary>Adds a snapshot, or replaces the one with its number.</summary>
    public static void Put(Connection connection, long leg, Snapshot snapshot, bool hasEnded = true)
    {
        var insert = connection.Prepare(
            $"INSERT OR REPLACE INTO snapshots (leg, {Columns}, ended, set_back, segment) "
                + "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, coalesce("
                + "(SELECT time_ns > ?4 + ?18 FROM snapshots WHERE leg = ?1 AND number < ?2 ORDER BY number DESC LIMIT 1)"
                + $", 0), {Unwritten})"
        );
        insert.Bind(1, leg).Bind(2, snapshot.Number).Bind(3, snapshot.Run).Bind(4, Nanoseconds(snapshot.Time));
        insert.Bind(5, CompletenessOf(snapshot)).Bind(6, Bit(snapshot.IsReconstructed));
        insert.Bind(7, snapshot.MayLackPin ? 2 : Bit(snapshot.IsDoubtful));
        insert.Bind(8, Bit(snapshot.IsExpired)).Bind(9, Bit(snapshot.IsPinned));
        insert.Bind(10, snapshot.Files).Bind(11, snapshot.Bytes);
        insert.Bind(12, snapshot.Added).Bind(13, snapshot.Changed).Bind(14, snapshot.Removed);
        insert.Bind(15, snapshot.Gap?.First).Bind(16, snapshot.Gap is { } gap ? Nanoseconds(gap.Time) : (long?)null);
        insert.Bind(17, Bit(hasEnded)).Bind(18, ClockSlack).Run();
    }

    /// <summary>How many files the latest snapshot has fewer than the largest one since a moment; null without any.</summary>
    public static long? LostSince(Connection connection, long leg, DateTimeOffset since)
    {
        var lost = connection
            .Prepare(
                "SELECT coalesce(max(files) - (SELECT files FROM snapshots WHERE leg = ?1 ORDER BY number DESC LIMIT 1), -1) "
                    + "FROM snapshots WHERE leg = ?1 AND time_ns >= "
                    + "coalesce((SELECT max(time_ns) FROM snapshots WHERE leg = ?1 AND time_ns <= ?2), 0)"
            )
            .Bind(1, leg)
            .Bind(2, FileTimes.Of(since))
            .First();
        return lost < 0 ? null : lost;
    }

    /// <summary>The changes of files in the snapshots since a moment.</summary>
    public static long ChangedSince(Connection connection, long leg, DateTimeOffset since) =>
        connection
            .Prepare("SELECT coalesce(sum(changed), 0) FROM snapshots WHERE leg = ?1 AND time_ns >= ?2")
            .Bind(1, leg)
            .Bind(2, FileTimes.Of(since))
            .First();

    /// <summary>See <see cref="ISnapshots.CountOverwrittenAsync"/>.</summary>
    public static long OverwrittenSince(
        Connection connection,
        SyncPair pair,
        TreePath directory,
        DateTimeOffset since,
        DateTimeOffset resting
    )
    {
        var keys = directory.IsRoot ? null : ScopeRanges.Below(CanonicalOrder.Key(directory, true));
        // The sum keeps SQLite from looking for the minimum among all snapshots.
        const string First =
            "SELECT min(s.number + 0) FROM snapshots s JOIN runs r ON r.id = s.run WHERE s.leg = ?1 AND NOT r.was_full AND s.time_ns >=";
        const string Approved =
            "SELECT coalesce(max(ended), '') FROM runs WHERE job = ?4 AND destination_uuid = ?5 AND approved_digest IS NOT NULL";
        const string Present =
            "SELECT coalesce((SELECT hash FROM baseline_updates u WHERE u.leg = b.leg AND u.key = b.key), b.hash) "
            + "FROM baseline b WHERE b.leg = ?1 AND b.key = states.key AND b.gone_unix = 0";
        return connection
            .Prepare(
                "SELECT count(DISTINCT key) FROM states INDEXED BY states_until WHERE leg = ?1 "
                    + "AND key > ?6 AND key < ?7 "
                    + $"AND until >= ({First} ?2 AND r.started > ({Approved})) AND since < ({First} ?3) AND hash <> ({Present})"
            )
            .Bind(1, pair.Id)
            .Bind(2, FileTimes.Of(since))
            .Bind(3, FileTimes.Of(resting))
            .Bind(4, pair.Job)
            .Bind(5, pair.DestinationUuid)
            .Bind(6, keys?.First ?? [0])
            .Bind(7, keys?.End ?? ScopeRanges.Last)
            .First();
    }

    /// <summary>Deletes all snapshots and ended states of a leg.</summary>
    public static void Clear(Connection connection, long leg)
    {
        connection.Prepare("DELETE FROM states WHERE leg = ?1").Bind(1, leg).Run();
        connection.Prepare("DELETE FROM snapshots WHERE leg = ?1").Bind(1, leg).Run();
        connection.Prepare("UPDATE legs SET files = 0, bytes = 0 WHERE id = ?1").Bind(1, leg).Run();
    }

    public static Snapshot? One(Statement row)
    {
        var found = row.Step() ? Read(row) : null;
        row.Reset();
        return found;
    }

    public static List<Snapshot> All(Statement row)
    {
        var found = new List<Snapshot>();
        while (row.Step())
            found.Add(Read(row));
        return found;
    }

    public static long Nanoseconds(DateTimeOffset time) =>
        Math.Clamp((time - DateTimeOffset.UnixEpoch).Ticks, long.MinValue / 200, (long.MaxValue - ClockSlack) / 100)
        * 100;

    private static long Bit(bool isSet) => isSet ? 1 : 0;

    private static long CompletenessOf(Snapshot snapshot) =>
        snapshot.Consistency switch
        {
            Consistency.Changing => Changing,
            Consistency.Watched => Watched,
            _ => Bit(snapshot.IsComplete),
        };

    private static Snapshot Read(Statement row) =>
        new()
        {
            Number = row.Int64(0),
            Run = row.Text(1),
            Time = FileTimes.ToTime(row.Int64(2)),
            IsComplete = row.Int64(3) != 0,
            Consistency = row.Int64(3) switch
            {
                Changing => Consistency.Changing,
                Watched => Consistency.Watched,
                _ => Consistency.Exact,
            },
            IsReconstructed = row.Int64(4) != 0,
            IsDoubtful = row.Int64(5) != 0,
            MayLackPin = row.Int64(5) == 2,
            IsExpired = row.Int64(6) != 0,
            IsPinned = row.Int64(7) != 0,
            Files = row.Int64(8),
            Bytes = row.Int64(9),
            Added = row.Int64(10),
            Changed = row.Int64(11),
            Removed = row.Int64(12),
            ResticId = row.IsNull(15) ? null : row.Text(15),
            Tags = row.IsNull(16) ? "" : row.Text(16),
            Gap = row.IsNull(13) ? null : new SnapshotGap(row.Int64(13), FileTimes.ToTime(row.Int64(14))),
        };
}
