using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Deletes all records of a path in a store, as if no snapshot had ever had it.</summary>
internal static class PurgedRows
{
    private const string Within = "leg = ?1 AND key >= ?2 AND key < ?3";

    private const string OfStore = EarlierNames.OfStore;
    private const string Ended = $"{Within} AND +until > ?4 AND +until <= ?5";
    private const string Lasting = $"{Within} AND ?4 < 0 AND ?5 > 0";

    public static void Delete(
        Connection connection,
        string storeUuid,
        TreePath path,
        (string Source, long[] Pairs)? only
    )
    {
        var search = new EarlierNames(connection, storeUuid, only);
        var (legs, earlier) = (search.Legs, search.Find(path));
        foreach (var leg in legs)
            BaselineWriter.FoldAll(connection, leg);
        foreach (var name in earlier)
            Delete(connection, storeUuid, name, only?.Source);
        foreach (var range in ScopeRanges.Of(Scope.Of([new ScopeItem(path, true)])))
        {
            connection
                .Prepare(
                    $"DELETE FROM operations WHERE {OfStore} AND ((key >= ?2 AND key < ?3) OR (kind = 3 AND from_path >= ?2 AND from_path < ?3))"
                )
                .Bind(1, storeUuid)
                .Bind(2, range.First)
                .Bind(3, range.End!)
                .Bind(6, only?.Source)
                .Run();
            foreach (var leg in legs)
                DeleteStates(connection, leg, range, null);
        }
        foreach (var leg in legs)
        {
            BaselineWriter.Recount(connection, leg);
            RecordIndexes.Rebuild(connection, leg);
            connection.Prepare("UPDATE catalogs SET through_run = 0 WHERE leg = ?1").Bind(1, leg).Run();
        }
        // Purges stay in the history with names and sizes, but attributes and links can hold secrets.
        connection
            .Prepare(
                "UPDATE operations SET baseline = json_remove(baseline, '$.extra', '$.target', '$.target_b64'), "
                    + "destination = json_remove(destination, '$.xattrs', '$.headers', '$.target', '$.target_b64') "
                    + "WHERE run IN (SELECT number FROM runs WHERE destination_uuid = ?1 AND kind = 'purge')"
            )
            .Bind(1, storeUuid)
            .Run();
        // Another file of an earlier name can have had the same content, and no version of its own any more.
        var places = new ContentPlaces(connection, storeUuid);
        foreach (var name in earlier.Where(one => one.IsShared))
            places.Expire(name.Path.Bytes);
    }

    private static void Delete(Connection connection, string storeUuid, EarlierName name, string? source)
    {
        var key = CanonicalOrder.Key(name.Path, name.IsDirectory);
        if (!name.IsShared)
            Operations("").Run();
        foreach (var (leg, state) in name.States)
        {
            // The operation that began a state can have moved another file to the trash.
            if (name.IsShared)
                Operations(
                        "AND trash IS NULL AND run = (SELECT r.number FROM snapshots s JOIN runs r ON r.id = s.run "
                            + "WHERE s.leg = ?3 AND s.number = ?4)"
                    )
                    .Bind(3, leg)
                    .Bind(4, state.Since)
                    .Run();
            DeleteStates(connection, leg, new KeyRange(key, ScopeRanges.Behind(key)), (state.Until - 1, state.Until));
        }
        foreach (var version in name.Versions)
            connection
                .Prepare("DELETE FROM operations WHERE run = (SELECT number FROM runs WHERE id = ?1) AND seq = ?2")
                .Bind(1, version.Run)
                .Bind(2, version.Seq)
                .Run();
        foreach (var (leg, _) in name.Copies)
            connection.Prepare(BaselineRows.Delete).Bind(1, leg).Bind(2, key).Run();

        Statement Operations(string which) =>
            connection
                .Prepare($"DELETE FROM operations WHERE {OfStore} AND outcome <> 0 AND key = ?2 {which}")
                .Bind(1, storeUuid)
                .Bind(2, key)
                .Bind(6, source);
    }

    // Deletes the states that end in some snapshots; without those, all of them and the rows of the baseline.
    private static void DeleteStates(Connection connection, long leg, KeyRange keys, (long After, long Through)? ends)
    {
        // By how much the totals differ from those of the snapshot before, for each snapshot in which they do.
        var steps = new List<(long Number, long Files, long Bytes)>();
        var row = connection.Prepare(
            $"SELECT at, sum(files), sum(bytes) FROM (SELECT since AS at, 1 AS files, size AS bytes FROM states WHERE {Ended} AND kind <> 2 "
                + $"UNION ALL SELECT until, -1, -size FROM states WHERE {Ended} AND kind <> 2 "
                + $"UNION ALL SELECT since, 1, size FROM baseline WHERE {Lasting} AND kind <> 2 AND gone_unix = 0) GROUP BY at ORDER BY at"
        );
        for (Bind(row); row.Step(); )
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
        Bind(connection.Prepare($"DELETE FROM states WHERE {Ended}")).Run();
        Bind(connection.Prepare($"DELETE FROM baseline WHERE {Lasting}")).Run();

        Statement Bind(Statement statement) =>
            statement
                .Bind(1, leg)
                .Bind(2, keys.First)
                .Bind(3, keys.End!)
                .Bind(4, ends?.After ?? -1)
                .Bind(5, ends?.Through ?? long.MaxValue);
    }
}
