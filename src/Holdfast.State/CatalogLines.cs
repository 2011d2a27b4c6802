using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Reads from the state what a segment of a catalog tells: runs first, then what they did, ended states and snapshots, then the names as they are agreed on now.</summary>
internal sealed class CatalogLines(Gate writer)
{
    private const int Chunk = 1024;
    private const int RunColumn = 19;

    private const string Names =
        $"SELECT n.key, {BaselineRows.Columns} FROM temp.catalog_names n JOIN baseline_updates u ON u.leg = n.leg AND u.key = n.key WHERE n.leg = ?1 AND n.key >= ?2 "
        + $"UNION ALL SELECT n.key, {BaselineRows.Columns} FROM temp.catalog_names n LEFT JOIN baseline b ON b.leg = n.leg AND b.key = n.key WHERE n.leg = ?1 AND n.key >= ?2 "
        + "AND NOT EXISTS (SELECT 1 FROM baseline_updates u WHERE u.leg = n.leg AND u.key = n.key) ORDER BY 1 LIMIT ?3";

    private const string AllNames =
        $"SELECT key, {BaselineRows.Columns} FROM baseline_updates WHERE leg = ?1 AND key >= ?2 "
        + $"UNION ALL {BaselineRows.Select}WHERE leg = ?1 AND key >= ?2 AND {BaselineRows.IsNewest}ORDER BY 1 LIMIT ?3";

    private delegate (int Read, CatalogCursor Next) Page(Connection connection, CatalogCursor after, List<CatalogLine> lines);

    public async IAsyncEnumerable<CatalogLine> ReadAsync(CatalogDraft draft, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var pages = new List<Page> { Runs, Outcomes, States, Snapshots };
        if (draft.SinceRun > 0)
        {
            await writer.RunAsync(Gather, cancellation);
            pages.Add(Drops);
        }
        pages.Add(Changed);
        foreach (var page in pages)
        {
            var (after, lines, read) = (new CatalogCursor(-1, -1, []), new List<CatalogLine>(Chunk), Chunk);
            while (read == Chunk)
            {
                cancellation.ThrowIfCancellationRequested();
                lines.Clear();
                // By the connection that has just written it and still has most of it in memory.
                (read, after) = await writer.RunAsync(connection => page(connection, after, lines), cancellation);
                for (var i = 0; i < lines.Count; i++) yield return lines[i];
            }
        }

        bool Gather(Connection connection)
        {
            connection.Execute("CREATE TEMP TABLE IF NOT EXISTS catalog_names (leg INTEGER NOT NULL, key BLOB NOT NULL, PRIMARY KEY (leg, key)) WITHOUT ROWID");
            connection.Prepare("DELETE FROM temp.catalog_names WHERE leg = ?1").Bind(1, draft.Pair.Id).Run();
            foreach (var names in new[] { CatalogQueries.GatherNames, CatalogQueries.GatherOldNames }) Of(connection, names).Bind(4, draft.Pair.Id).Run();
            connection.Prepare(CatalogQueries.GatherStates).Bind(1, draft.Pair.Id).Bind(2, draft.SinceSnapshot).Run();
            return true;
        }

        Statement Of(Connection connection, string sql) => Catalogs.Bind(connection.Prepare(sql), draft.SinceRun, draft.Pair.DestinationUuid, draft.Pair.Job);

        (int, CatalogCursor) Runs(Connection connection, CatalogCursor after, List<CatalogLine> lines)
        {
            var row = Of(connection, CatalogQueries.SelectRuns).Bind(4, after.Run).Bind(5, Chunk);
            while (row.Step())
            {
                after = after with { Run = row.Int64(RunRows.NumberColumn) };
                lines.Add(new CatalogRun(after.Run, row.Int64(RunRows.NumberColumn + 1), RunRows.Read(row)));
            }
            return (lines.Count, after);
        }

        (int, CatalogCursor) Outcomes(Connection connection, CatalogCursor after, List<CatalogLine> lines)
        {
            var row = Of(connection, CatalogQueries.SelectOutcomes).Bind(4, after.Run).Bind(5, after.Seq).Bind(6, Chunk);
            while (row.Step())
            {
                var outcome = OperationRows.Read(row);
                lines.Add(new CatalogOutcome(row.Text(RunColumn), outcome));
                after = after with { Run = row.Int64(RunColumn + 1), Seq = outcome.Operation.Seq };
            }
            return (lines.Count, after);
        }

        (int, CatalogCursor) States(Connection connection, CatalogCursor after, List<CatalogLine> lines)
        {
            if (after.Run < 0) after = after with { Run = draft.SinceSnapshot + 1 };
            var row = connection.Prepare(StateRows.SelectEnded + "AND (until, key, since) > (?2, ?3, ?4) ORDER BY until, key, since LIMIT ?5")
                .Bind(1, draft.Pair.Id).Bind(2, after.Run).Bind(3, after.Key).Bind(4, after.Seq).Bind(5, Chunk);
            while (row.Step())
            {
                var state = StateRows.Read(row);
                lines.Add(new CatalogState(state));
                after = new CatalogCursor(state.Until, state.Since, row.Bytes(0).ToArray());
            }
            return (lines.Count, after);
        }

        (int, CatalogCursor) Snapshots(Connection connection, CatalogCursor after, List<CatalogLine> lines)
        {
            var row = draft.SinceRun > 0
                ? connection.Prepare(SnapshotRows.Select + "AND segment >= ?4 AND +number > ?2 ORDER BY +number LIMIT ?3").Bind(4, draft.Segment.First)
                : connection.Prepare(SnapshotRows.Select + "AND number > ?2 ORDER BY number LIMIT ?3");
            var found = SnapshotRows.All(row.Bind(1, draft.Pair.Id).Bind(2, after.Run).Bind(3, Chunk));
            lines.AddRange(found.Select(snapshot => new CatalogSnapshot(snapshot)));
            return (lines.Count, found.Count == 0 ? after : after with { Run = found[^1].Number });
        }

        (int, CatalogCursor) Drops(Connection connection, CatalogCursor after, List<CatalogLine> lines)
        {
            var row = Of(connection, CatalogQueries.SelectDrops).Bind(4, Math.Max(after.Seq, draft.SinceDrop)).Bind(5, Chunk);
            while (row.Step())
            {
                lines.Add(new CatalogDrop(row.Text(1), row.Int64OrNull(2)));
                after = after with { Seq = row.Int64(0) };
            }
            return (lines.Count, after);
        }

        (int, CatalogCursor) Changed(Connection connection, CatalogCursor after, List<CatalogLine> lines)
        {
            var row = connection.Prepare(draft.SinceRun > 0 ? Names : AllNames).Bind(1, draft.Pair.Id).Bind(2, after.Key).Bind(3, Chunk);
            while (row.Step())
            {
                var key = row.Bytes(0).ToArray();
                var (path, isDirectory) = CanonicalOrder.FromKey(key);
                lines.Add(row.IsNull(1) ? new CatalogAbsence(path, isDirectory) : new CatalogEntry(BaselineRows.Read(row), StateRows.Since(row)));
                after = after with { Key = [.. key, 0] };
            }
            return (lines.Count, after);
        }
    }

    /// <summary>How far reading has come. Key: the least that can follow.</summary>
    private sealed record CatalogCursor(long Run, long Seq, byte[] Key);
}
