using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Deletes all records of a path in a store, as if no snapshot had ever had it.</summary>
internal static class PurgedRows
{
    private const string Within = "leg = ?1 AND key >= ?2 AND key < ?3";

    // The purge itself stays in the history, and directories of users who are gone are in no snapshot.
    private const string OfStore =
        "run IN (SELECT number FROM runs WHERE destination_uuid = ?1 AND coalesce(source = ?6, 1) AND kind NOT IN ('purge', 'orphans'))";

    private const string IsRename =
        "kind = 3 AND outcome <> 0 AND outcome = 1 AND (SELECT destination_uuid FROM runs WHERE number = run AND coalesce(source = ?6, 1)) = ?1";

    // An operation that moved a deleted file to the trash.
    private const string IsOfDeleted =
        "(trash IS NOT NULL AND (operations.kind = 1 OR coalesce(json_extract(baseline, '$.gone_unix'), 0) > 0))";

    private const string Renames =
        $"SELECT from_path, max(coalesce((SELECT max(run) FROM operations INDEXED BY operations_moved WHERE {IsRename} "
        + $"AND from_path = o.from_path AND run < o.run), 0), coalesce((SELECT max(run) FROM operations WHERE {IsOfDeleted} "
        + $"AND key = o.from_path AND run < o.run AND {OfStore}), 0)), run FROM operations o INDEXED BY operations_renamed "
        + $"WHERE {IsRename} AND key >= ?2 AND key < ?3 AND run >= ?4 AND run < ?5 ORDER BY key, run";

    private const string Ended = $"{Within} AND until > ?4 AND until <= ?5";
    private const string Lasting = $"{Within} AND ?4 < 0 AND ?5 > 0";

    public static List<EarlierName> FindEarlierNames(
        Connection connection,
        string storeUuid,
        TreePath path,
        string? source
    )
    {
        var (found, legs) = (new List<EarlierName>(), ContentPlaces.ReadLegs(connection, storeUuid));
        foreach (var use in FindUses(connection, storeUuid, path, source))
        {
            var (states, versions) = (new List<(long, SavedState)>(), new List<TrashedVersion>());
            foreach (var leg in legs)
            {
                var (after, through) = SnapshotsOf(connection, leg, use);
                var ended = connection.Prepare(StateRows.SelectEnded + "AND key = ?2 AND until > ?3 AND until <= ?4");
                for (ended.Bind(1, leg).Bind(2, use.Name.Bytes).Bind(3, after).Bind(4, through); ended.Step(); )
                    states.Add((leg, StateRows.Read(ended)));
            }
            var row = connection.Prepare(
                Versions.Select + "r.destination_uuid = ?1 AND o.key = ?2 AND o.run >= ?3 AND o.run < ?4 ORDER BY o.run"
            );
            for (row.Bind(1, storeUuid).Bind(2, use.Name.Bytes).Bind(3, use.First).Bind(4, use.End); row.Step(); )
                versions.Add(Versions.Read(connection, row));
            versions.RemoveAll(version => version.WasDeleted);
            found.Add(new EarlierName(use.Name, states, versions));
        }
        return found;
    }

    public static void Delete(
        Connection connection,
        string storeUuid,
        TreePath path,
        (string Source, long[] Pairs)? only
    )
    {
        var (legs, uses) = (
            only?.Pairs ?? [.. ContentPlaces.ReadLegs(connection, storeUuid)],
            FindUses(connection, storeUuid, path, only?.Source)
        );
        foreach (var leg in legs)
            BaselineWriter.FoldAll(connection, leg);
        foreach (var use in uses)
        {
            connection
                .Prepare(
                    $"DELETE FROM operations WHERE {OfStore} AND outcome <> 0 AND key = ?2 AND run >= ?3 AND run < ?4 AND NOT {IsOfDeleted}"
                )
                .Bind(1, storeUuid)
                .Bind(2, use.Name.Bytes)
                .Bind(3, use.First)
                .Bind(4, use.End)
                .Bind(6, only?.Source)
                .Run();
            foreach (var leg in legs)
                DeleteStates(
                    connection,
                    leg,
                    ScopeRanges.Between(use.Name, use.Name),
                    SnapshotsOf(connection, leg, use)
                );
        }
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
        // Purges stay in the history with names and sizes, but attributes can hold secrets.
        connection
            .Prepare(
                "UPDATE operations SET baseline = json_remove(baseline, '$.extra'), "
                    + "destination = json_remove(destination, '$.xattrs', '$.headers') "
                    + "WHERE run IN (SELECT number FROM runs WHERE destination_uuid = ?1 AND kind = 'purge')"
            )
            .Bind(1, storeUuid)
            .Run();
        // Another file of an earlier name can have had the same content, and no version of its own any more.
        var places = new ContentPlaces(connection, storeUuid);
        foreach (var use in uses)
            places.Expire(use.Name.Bytes);
    }

    // Follows renames backwards. A name belongs to a file since another one was last renamed away from it, or deleted.
    private static List<NameUse> FindUses(Connection connection, string storeUuid, TreePath path, string? source)
    {
        var uses = new List<NameUse>();
        foreach (var range in ScopeRanges.Of(Scope.Of([new ScopeItem(path, true)])))
            AddRenamedTo(range, 0, long.MaxValue);
        for (var i = 0; i < uses.Count; i++)
            AddRenamedTo(ScopeRanges.Between(uses[i].Name, uses[i].Name), uses[i].First, uses[i].End);
        return uses;

        void AddRenamedTo(KeyRange names, long first, long end)
        {
            var row = connection.Prepare(Renames).Bind(1, storeUuid).Bind(2, names.First).Bind(3, names.End!);
            for (row.Bind(4, first).Bind(5, end).Bind(6, source); row.Step(); )
            {
                var name = row.Path(0);
                if (name != path && !name.IsBelow(path))
                    uses.Add(new NameUse(name, row.Int64(1), row.Int64(2)));
            }
        }
    }

    // The states of a use end in the snapshots after the first of these, up to the second.
    private static (long After, long Through) SnapshotsOf(Connection connection, long leg, NameUse use)
    {
        return (use.First == 0 ? 0 : Of(use.First), Of(use.End));

        // The snapshot of the run may be forgotten, or the run be one of another job.
        long Of(long run) =>
            connection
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

    // A file had a name from the run with the number First until the run End renamed it.
    private sealed record NameUse(TreePath Name, long First, long End);
}
