using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Reads and writes states: the rows of the baseline that are not gone, and those of <c>states</c>.</summary>
internal static class StateRows
{
    /// <summary>Ended states of the leg ?1, for <see cref="Read"/>.</summary>
    public const string SelectEnded = $"SELECT key, {BaselineRows.Columns}, until FROM states WHERE leg = ?1 ";

    private const int SinceColumn = 26;
    private const int Page = 2048;

    private const string InRange = "leg = ?1 AND key >= ?2 AND key < ?3 AND since <= ?5";

    // States that span one of the snapshots ?4 to ?5.
    private const string Range =
        $"SELECT key, {BaselineRows.Columns}, until FROM states WHERE {InRange} AND until > ?4 "
        + $"UNION ALL SELECT key, {BaselineRows.Columns}, 0 FROM baseline_updates WHERE {InRange} AND gone_unix = 0 "
        + $"UNION ALL SELECT key, {BaselineRows.Columns}, 0 FROM baseline WHERE {InRange} AND gone_unix = 0 AND "
        + BaselineRows.IsNewest
        + "ORDER BY 1, 27";

    public static SavedState Read(Statement row) =>
        new(BaselineRows.Read(row), row.Int64(SinceColumn), row.Int64(SinceColumn + 1));

    /// <summary>The first snapshot of a row that was selected with <see cref="BaselineRows.Columns"/>.</summary>
    public static long Since(Statement row) => row.Int64(SinceColumn);

    /// <summary>The row of the baseline with a key, also if it is gone; null if there is none.</summary>
    public static SavedState? Current(Connection connection, long leg, ReadOnlySpan<byte> key) =>
        One(
            connection
                .Prepare(
                    $"SELECT key, {BaselineRows.Columns}, 0 FROM baseline_updates WHERE leg = ?1 AND key = ?2 "
                        + $"UNION ALL SELECT key, {BaselineRows.Columns}, 0 FROM baseline WHERE leg = ?1 AND key = ?2"
                )
                .Bind(1, leg)
                .Bind(2, key)
        );

    /// <summary>The last state of a key that began in or before a snapshot; null if there is none.</summary>
    public static SavedState? Latest(Connection connection, long leg, ReadOnlySpan<byte> key, long snapshot) =>
        Current(connection, leg, key) is { Row.GoneAt: 0 } current && current.Since <= snapshot
            ? current
            : One(
                connection
                    .Prepare(SelectEnded + "AND key = ?2 AND since <= ?3 ORDER BY since DESC LIMIT 1")
                    .Bind(1, leg)
                    .Bind(2, key)
                    .Bind(3, snapshot)
            );

    /// <summary>Adds an ended state. One that no snapshot can have is left out.</summary>
    public static void Put(Connection connection, long leg, SavedState state)
    {
        if (state.Since >= state.Until || state.Since < 1)
            return;
        var insert = connection.Prepare(
            $"INSERT OR REPLACE INTO states (leg, key, {BaselineRows.Columns}, until) "
                + $"VALUES (?1, ?2, {BaselineRows.Parameters}, ?29)"
        );
        var key = Values.Key(state.Row.Path, state.Row.IsDirectory);
        BaselineRows.Bind(insert, leg, key, state.Row with { GoneAt = 0 }, state.Since).Bind(29, state.Until).Run();
    }

    /// <summary>Adds the states of the next keys of a range that span one of some snapshots.</summary>
    /// <returns>The rest of the range; null if it was read to its end.</returns>
    public static KeyRange? ReadPage(
        Connection connection,
        long leg,
        KeyRange range,
        (long First, long Last) snapshots,
        List<SavedState> found
    )
    {
        // The page ends after so many stored rows, not wanted ones: otherwise each page could scan a whole table.
        var last = range.End ?? ScopeRanges.Last;
        var end = EndOfPage(connection, "states", leg, range.First, last);
        end = EndOfPage(connection, "baseline", leg, range.First, end);
        var row = connection.Prepare(Range).Bind(1, leg).Bind(2, range.First).Bind(3, end);
        row.Bind(4, snapshots.First).Bind(5, snapshots.Last);
        while (row.Step())
        {
            var state = Read(row);
            // Where a part of a catalog is lost, a state can lack its end. The next one of its path ends it.
            if (
                snapshots.First == snapshots.Last
                && found is [.., { Row: var before }]
                && before.Path == state.Row.Path
                && before.IsDirectory == state.Row.IsDirectory
            )
                found.RemoveAt(found.Count - 1);
            found.Add(state);
        }
        return end.AsSpan().SequenceCompareTo(last) >= 0 ? null : range with { First = end };
    }

    private static byte[] EndOfPage(Connection connection, string table, long leg, byte[] first, byte[] end)
    {
        var row = connection.Prepare(
            $"SELECT key FROM {table} WHERE leg = ?1 AND key >= ?2 AND key < ?3 ORDER BY key LIMIT 1 OFFSET ?4"
        );
        var found = row.Bind(1, leg).Bind(2, first).Bind(3, end).Bind(4, Page).Step()
            ? ScopeRanges.Behind(row.Bytes(0))
            : end;
        row.Reset();
        return found;
    }

    private static SavedState? One(Statement row)
    {
        var found = row.Step() ? Read(row) : null;
        row.Reset();
        return found;
    }
}
