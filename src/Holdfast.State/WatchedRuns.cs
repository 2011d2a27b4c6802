using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Deletes old records of runs that were started by a change and left nothing that can be restored.</summary>
internal static class WatchedRuns
{
    private const int Chunk = 2000;

    // Each deleted run is looked up in this table, which has no index for that.
    private const int MaxDrops = 10_000;

    private const string Candidates =
        "SELECT number, started < ?3 FROM runs WHERE number > ?1 AND started < ?2 AND trigger = 'watch' AND kind IN ('mirror', 'copy', 'backup') "
        + "AND state IN ('succeeded', 'partial', 'failed', 'cancelled') AND open_question = 0 ORDER BY number LIMIT ?4";

    // Replaced files, times of directories, what was already the same on both sides, and what failed (kinds 6, 9 and 10). Anything else may be undone, or tells former names.
    private const string Details =
        "SELECT count(*), coalesce(sum(trash IS NOT NULL OR outcome = 0 OR (outcome = 1 AND kind NOT IN (6, 9, 10))), 0) FROM operations WHERE run = ?1";

    // The first and the latest runs of a copy tell since when and until when it is known.
    private const string Delete =
        "DELETE FROM runs AS r WHERE number = ?1 AND NOT EXISTS (SELECT 1 FROM catalog_drops WHERE run = ?1) "
        + "AND EXISTS (SELECT 1 FROM runs e WHERE e.job = r.job AND e.destination = r.destination AND e.destination_uuid = r.destination_uuid AND e.number < r.number) "
        + "AND EXISTS (SELECT 1 FROM runs l WHERE l.job = r.job AND l.destination = r.destination AND l.number > r.number AND l.state = 'succeeded')";

    /// <summary>Looks at some runs, in the order of their numbers.</summary>
    /// <param name="connection">The database.</param>
    /// <param name="details">What runs did that started before is deleted.</param>
    /// <param name="runs">Runs that started before are deleted as well.</param>
    /// <param name="after">Number of the last run that was looked at.</param>
    /// <returns>How many runs lost their details, the last one that was looked at, and whether there may be more.</returns>
    public static (int Pruned, long Last, bool IsMore) Prune(Connection connection, DateTimeOffset details, DateTimeOffset runs, long after)
    {
        var found = new List<(long Number, bool IsOld)>();
        var row = connection.Prepare(Candidates).Bind(1, after).Bind(2, details).Bind(3, runs).Bind(4, Chunk);
        while (row.Step()) found.Add((row.Int64(0), row.Int64(1) != 0));
        var deletesRuns = found.Exists(run => run.IsOld) && connection.Scalar("SELECT count(*) FROM catalog_drops") <= MaxDrops;
        var pruned = 0;
        foreach (var (number, isOld) in found)
        {
            var sum = connection.Prepare(Details).Bind(1, number);
            sum.Step();
            var (all, kept) = (sum.Int64(0), sum.Int64(1));
            sum.Reset();
            if (kept > 0) continue;
            if (all > 0)
            {
                Catalogs.Prune(connection, number);
                connection.Prepare("DELETE FROM operations WHERE run = ?1").Bind(1, number).Run();
                pruned++;
            }
            if (isOld && deletesRuns) connection.Prepare(Delete).Bind(1, number).Run();
        }
        return (pruned, found.Count > 0 ? found[^1].Number : after, found.Count == Chunk);
    }
}
