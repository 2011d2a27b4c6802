using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Deletes all records of a path in a store, as if no snapshot had ever had it.</summary>
internal static class PurgedRows
{
    private const string Within = "leg = ?1 AND key >= ?2 AND key < ?3";

    // The purge itself stays in the history, and directories of users who are gone are in no snapshot.
    private const string OfStore =
        "run IN (SELECT number FROM runs WHERE destination_uuid = ?1 AND kind NOT IN ('purge', 'orphans'))";

    public static void Delete(Connection connection, string storeUuid, TreePath path)
    {
        var legs = ContentPlaces.ReadLegs(connection, storeUuid);
        var former = new List<byte[]>();
        foreach (var (first, end) in ScopeRanges.Of(Scope.Of([new ScopeItem(path, true)])))
        {
            var moved = connection.Prepare(
                $"SELECT from_path FROM operations WHERE kind = 3 AND outcome <> 0 AND key >= ?2 AND key < ?3 AND {OfStore}"
            );
            for (moved.Bind(1, storeUuid).Bind(2, first).Bind(3, end!); moved.Step(); )
                former.Add(moved.Bytes(0).ToArray());
            connection
                .Prepare(
                    $"DELETE FROM operations WHERE {OfStore} AND ((key >= ?2 AND key < ?3) OR (kind = 3 AND from_path >= ?2 AND from_path < ?3))"
                )
                .Bind(1, storeUuid)
                .Bind(2, first)
                .Bind(3, end!)
                .Run();
            foreach (var leg in legs)
                DeleteStates(connection, leg, first, end!);
        }
        foreach (var leg in legs)
        {
            BaselineWriter.Recount(connection, leg);
            connection.Prepare("UPDATE catalogs SET through_run = 0 WHERE leg = ?1").Bind(1, leg).Run();
        }
        // Snapshots that have a content under an earlier name have lost it.
        var places = new ContentPlaces(connection, storeUuid);
        foreach (var name in former)
            places.Expire(name);
    }

    private static void DeleteStates(Connection connection, long leg, byte[] first, byte[] end)
    {
        BaselineWriter.FoldAll(connection, leg);
        // By how much the totals differ from those of the snapshot before, for each snapshot in which they do.
        var steps = new List<(long Number, long Files, long Bytes)>();
        var row = connection.Prepare(
            $"SELECT at, sum(files), sum(bytes) FROM (SELECT since AS at, 1 AS files, size AS bytes FROM states WHERE {Within} AND kind <> 2 "
                + $"UNION ALL SELECT until, -1, -size FROM states WHERE {Within} AND kind <> 2 "
                + $"UNION ALL SELECT since, 1, size FROM baseline WHERE {Within} AND kind <> 2 AND gone_unix = 0) GROUP BY at ORDER BY at"
        );
        for (row.Bind(1, leg).Bind(2, first).Bind(3, end); row.Step(); )
            steps.Add((row.Int64(0), row.Int64(1), row.Int64(2)));
        var (files, bytes) = (0L, 0L);
        for (var i = 0; i < steps.Count; i++)
        {
            (files, bytes) = (files + steps[i].Files, bytes + steps[i].Bytes);
            var update = connection.Prepare(
                "UPDATE snapshots SET files = files - ?4, bytes = bytes - ?5 WHERE leg = ?1 AND number >= ?2 AND number < ?3"
            );
            update
                .Bind(1, leg)
                .Bind(2, steps[i].Number)
                .Bind(3, i + 1 < steps.Count ? steps[i + 1].Number : long.MaxValue);
            update.Bind(4, files).Bind(5, bytes).Run();
        }
        foreach (var table in new[] { "states", "baseline" })
            connection.Prepare($"DELETE FROM {table} WHERE {Within}").Bind(1, leg).Bind(2, first).Bind(3, end).Run();
    }
}
