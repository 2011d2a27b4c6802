using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// Replaces the record of a leg by that of its catalog. Rows of the baseline that are newer than the catalog stay;
/// they have <c>since</c> 0 until their snapshot is known.
/// </summary>
internal static class CatalogImport
{
    // The end of a state of the catalog that a newer row has replaced.
    private const long Later = long.MaxValue;

    private const string IsNewer = "max(placed_unix, gone_unix, verified_unix) > ?2";

    /// <summary>Deletes what the catalog tells.</summary>
    /// <returns>Whether newer rows stay.</returns>
    public static bool Begin(Connection connection, long leg, long written)
    {
        BaselineWriter.FoldAll(connection, leg);
        SnapshotRows.Clear(connection, leg);
        connection
            .Prepare($"DELETE FROM baseline WHERE leg = ?1 AND NOT {IsNewer}")
            .Bind(1, leg)
            .Bind(2, written)
            .Run();
        var kept = connection.Prepare("UPDATE baseline SET since = 0 WHERE leg = ?1").Bind(1, leg).Run();
        BaselineWriter.Recount(connection, leg);
        return kept > 0;
    }

    /// <summary>Takes a change of the baseline if a newer row stays in its place.</summary>
    /// <returns>Whether there is such a row.</returns>
    public static bool TakeIfOutdated(Connection connection, long leg, in BaselineChange change, long written)
    {
        var key = Values.Key(change.Path, change.IsDirectory);
        var isNewer = connection.Prepare($"SELECT 1 FROM baseline WHERE leg = ?1 AND key = ?3 AND {IsNewer}");
        if (isNewer.Bind(1, leg).Bind(2, written).Bind(3, key).First() == 0)
            return false;
        var newer = StateRows.Current(connection, leg, key)!.Row;
        var isSame = change.Entry is { GoneAt: 0 } told && newer.GoneAt == 0 && SavedState.IsSame(told, newer);
        if (!isSame && change.Entry is { GoneAt: 0 } ended)
            StateRows.Put(connection, leg, new SavedState(ended, change.Since, Later));
        connection
            .Prepare("UPDATE baseline SET since = ?3 WHERE leg = ?1 AND key = ?2")
            .Bind(1, leg)
            .Bind(2, key)
            .Bind(3, isSame ? change.Since : 0)
            .Run();
        return true;
    }

    /// <summary>Takes a snapshot, and deletes those that it says were forgotten.</summary>
    public static void Take(Connection connection, long leg, Snapshot snapshot)
    {
        if (snapshot.Gap is { } gap)
        {
            connection
                .Prepare("DELETE FROM snapshots WHERE leg = ?1 AND number >= ?2 AND number < ?3")
                .Bind(1, leg)
                .Bind(2, gap.First)
                .Bind(3, snapshot.Number)
                .Run();
        }
        SnapshotRows.Put(connection, leg, snapshot);
        SnapshotRecord.DeleteStatesInGap(connection, leg, snapshot.Number);
    }

    /// <summary>Completes the record after the last line.</summary>
    public static void End(Connection connection, long leg, CatalogHeader header, bool isDamaged)
    {
        if (header.HasSnapshots)
            AddNewer(connection, leg, header);
        else
            Reconstruction.Run(connection, leg);
        if (isDamaged)
            connection.Prepare("UPDATE snapshots SET doubtful = 2 WHERE leg = ?1").Bind(1, leg).Run();
    }

    // Makes a snapshot for rows that none has: newer ones, and those of snapshots in a lost part of the catalog.
    private static void AddNewer(Connection connection, long leg, CatalogHeader header)
    {
        BaselineWriter.FoldAll(connection, leg);
        BaselineWriter.Recount(connection, leg);
        var last = SnapshotRows.Last(connection, leg);
        var highest = Number("SELECT max(since) FROM baseline WHERE leg = ?1");
        var newer = Number(
            "SELECT max(max(placed_unix, gone_unix, verified_unix)) FROM baseline WHERE leg = ?1 AND since = 0"
        );
        if (newer == 0 && highest <= (last?.Number ?? 0))
            return;
        var number = Math.Max(highest, last?.Number ?? 0) + 1;
        connection
            .Prepare("UPDATE baseline SET since = ?2 WHERE leg = ?1 AND since = 0")
            .Bind(1, leg)
            .Bind(2, number)
            .Run();
        connection
            .Prepare("UPDATE states SET until = ?2 WHERE leg = ?1 AND until = ?3")
            .Bind(1, leg)
            .Bind(2, number)
            .Bind(3, Later)
            .Run();
        var snapshot = new Snapshot
        {
            Number = number,
            Run = header.Run,
            Time = newer == 0 ? header.Written : DateTimeOffset.FromUnixTimeSeconds(newer),
            IsReconstructed = true,
            Files = Number("SELECT files FROM legs WHERE id = ?1"),
            Bytes = Number("SELECT bytes FROM legs WHERE id = ?1"),
        };
        SnapshotRows.Put(connection, leg, snapshot);

        long Number(string sql) => connection.Prepare(sql).Bind(1, leg).First();
    }
}
