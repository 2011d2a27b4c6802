using Holdfast.Engine.Abstractions;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>The rows of entries that a source has lost, where only snapshots keep their contents.</summary>
internal static class GoneRows
{
    private const string Gone = "FROM baseline b INDEXED BY baseline_gone WHERE leg = ?1 AND gone_unix > 0 AND ";

    private const string WithoutState =
        $"SELECT key, gone_unix {Gone}"
        + "NOT EXISTS (SELECT 1 FROM states s WHERE s.leg = ?1 AND s.key = b.key AND s.since = b.since)";

    private const string OtherKind = "CAST(iif(b.kind = 2, substr(b.key, 1, length(b.key) - 1), b.key || '/') AS BLOB)";

    private const string Replaced =
        $"SELECT key {Gone}EXISTS (SELECT 1 FROM baseline o WHERE o.leg = ?1 AND o.key = {OtherKind} "
        + "AND (o.gone_unix = 0 OR o.since > b.since))";

    /// <summary>Gives each the last state that is left of its path. Deletes those without one, or whose name is taken.</summary>
    public static void FollowStates(Connection connection, long leg, CancellationToken cancellation)
    {
        BaselineWriter.FoldReturned(connection, leg);
        var changes = new List<BaselineChange>();
        var outdated = connection.Prepare(WithoutState).Bind(1, leg).All(row => (row.Bytes(0).ToArray(), row.Int64(1)));
        foreach (var (key, goneAt) in outdated)
        {
            var last = StateRows.Latest(connection, leg, key, long.MaxValue);
            changes.Add(
                ChangeOf(key) with
                {
                    Entry = last is null ? null : last.Row with { GoneAt = goneAt },
                    Since = last?.Since ?? 0,
                }
            );
        }
        new BaselineWriter(connection, leg, null).Apply(changes, cancellation);

        changes.Clear();
        foreach (var key in connection.Prepare(Replaced).Bind(1, leg).All(row => row.Bytes(0).ToArray()))
        {
            byte[] end = key[^1] == '/' ? [.. key[..^1], (byte)'0'] : ScopeRanges.Behind(key);
            var within = connection.Prepare(
                "SELECT key FROM baseline WHERE leg = ?1 AND key >= ?2 AND key < ?3 AND gone_unix > 0"
            );
            changes.AddRange(within.Bind(1, leg).Bind(2, key).Bind(3, end).All(row => ChangeOf(row.Bytes(0))));
        }
        new BaselineWriter(connection, leg, null).Apply(changes, cancellation);
    }

    private static BaselineChange ChangeOf(ReadOnlySpan<byte> key) => new(Values.Path(key), key[^1] == '/', null);
}
