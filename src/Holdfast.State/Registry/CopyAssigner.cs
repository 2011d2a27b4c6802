using Holdfast.Engine.Cluster;

namespace Holdfast.State.Registry;

/// <summary>Assigns missing copies to stores, finds those that are not needed, and forgets names of files that are on enough copies. One coordinator at a time does so.</summary>
internal static class CopyAssigner
{
    /// <summary>How often it is done without a reason, because holders fall silent and stores fill up.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>Whether something may have to be assigned.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="isLocked">Whether no other coordinator may do it before the transaction ends.</param>
    public static async Task<bool> IsDueAsync(RegistryTransaction transaction, bool isLocked = false) =>
        await transaction.Session.QueryAsync(isLocked ? "SELECT change, done FROM placement FOR UPDATE" : "SELECT change, done FROM placement", row => (row.Int64(0), row.Int64(1))) is [var (change, done)]
        && (change < transaction.Layout || transaction.Time.Since(done) >= Interval);

    /// <summary>Does it.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="clock">The coordinator's clock.</param>
    /// <param name="patience">How long copies stay that are not needed.</param>
    /// <returns>Trees that are gone, and whose copies have stayed for as long as rules say, with the states of which there are copies.</returns>
    public static async Task<IReadOnlyDictionary<TreeId, IReadOnlyList<string>>> AssignAsync(RegistryTransaction transaction, DateTimeOffset clock, TimeSpan patience)
    {
        var ended = new Dictionary<TreeId, IReadOnlyList<string>>();
        if (!await IsDueAsync(transaction, isLocked: true)) return ended;
        var session = transaction.Session;
        var content = await RegistryTables.ReadAsync(transaction, isLocked: true);
        var named = (await session.QueryAsync("SELECT id FROM trees WHERE more_files > 0 OR EXISTS (SELECT 1 FROM files WHERE files.tree = trees.id)", row => row.Int64(0))).ToHashSet();
        var plan = new CopyPlan(content);
        foreach (var tree in plan.Trees.Where(tree => named.Contains(tree.Row.Id)))
        {
            for (var i = 0; i < tree.Copies.Count; i++)
            {
                var (copy, row) = (tree.Copies[i], tree.Row);
                var behind = copy.Session == row.Tree.Session ? copy.Generation : -1;
                tree.Copies[i] = copy with
                {
                    Pending = (await session.QueryAsync(
                        """
                        SELECT CAST(coalesce(sum(size), 0) AS BIGINT) FROM files
                        WHERE tree = $1 AND (generation > $2 OR path IN (SELECT path FROM missing WHERE tree = $1 AND node = $3 AND store = $4))
                        """,
                        sum => sum.Int64(0), row.Id, behind, copy.Node, copy.Store))[0],
                };
            }
        }
        plan.Relieve();
        var isCalm = !transaction.IsInConflict && Math.Max(transaction.DropsFrom, transaction.Time.DropsFrom) <= transaction.Time.Now;
        foreach (var tree in plan.Trees)
        {
            var row = tree.Row;
            var problem = plan.Assign(tree);
            // Until copies may be dropped again, those that are not needed are kept up to date as well.
            CopyPlan.Spare(tree, isCalm ? patience : TimeSpan.MaxValue);
            if (row.Tree.IsForgotten) CopyPlan.Release(tree, isCalm && transaction.WaitForReports(row.Forgotten) == TimeSpan.Zero);
            if (row.Tree.IsThere != row.Gone is null) await session.ExecuteAsync("UPDATE trees SET gone = $2 WHERE id = $1", row.Id, row.Tree.IsThere ? (long?)null : transaction.Time.Now);
            // Its node may have come back while no coordinator was there.
            if (isCalm && !row.Tree.IsForgotten && row.Gone is { } gone && transaction.WaitForReports(gone) == TimeSpan.Zero && CopyRules.HasEnded(row.Tree, tree.Rules))
                ended[row.Tree.Id] = CopyRules.StatesOf(row.Tree, content.Copies[row.Id].Where(copy => copy.IsHeld));
            var needed = content.RuleFor(row)?.Copies ?? 0;
            var covered = CopyRules.Covered(row.Tree, tree.Copies, needed);
            if (named.Contains(row.Id) && covered >= 0) await ForgetAsync(session, row, covered);
            var isAtRisk = problem || covered < row.Tree.Unnamed
                || CopyRules.Covered(row.Tree, tree.Copies.Where(copy => copy.Missing == 0), needed) < 0;
            if (isAtRisk == row.Tree.Since is null) await session.ExecuteAsync("UPDATE trees SET clock_since = $2 WHERE id = $1", row.Id, isAtRisk ? clock : (DateTimeOffset?)null);
            // The node no longer shares the tree, or an administrator gave it up, and there are no copies: its record is not needed.
            if (tree.Copies.Count == 0 && (row.Tree.IsForgotten || !row.Tree.IsShared && row.Tree.Silence < Patience.Present))
            {
                await session.ExecuteAsync("DELETE FROM files WHERE tree = $1", row.Id);
                await session.ExecuteAsync("DELETE FROM trees WHERE id = $1", row.Id);
            }
        }
        await WriteAsync(transaction, plan, content);
        await session.ExecuteAsync("UPDATE placement SET change = $1, done = $2", transaction.Layout, transaction.Time.Now);
        return ended;
    }

    private static async Task WriteAsync(RegistryTransaction transaction, CopyPlan plan, RegistryContent content)
    {
        var (session, now) = (transaction.Session, transaction.Time.Now);
        var (added, removed, changed) = (new List<RegistryValue[]>(), new List<RegistryValue[]>(), new List<RegistryValue[]>());
        foreach (var tree in plan.Trees)
        {
            var before = content.Copies[tree.Row.Id].ToDictionary(copy => (copy.Node, copy.Store));
            foreach (var copy in tree.Copies)
            {
                if (!before.Remove((copy.Node, copy.Store), out var known)) added.Add([tree.Row.Id, copy.Node, copy.Store, copy.Rule]);
                else if ((known.Rule, known.Spare, known.IsMoving, known.Surplus) != (copy.Rule, copy.Spare, copy.IsMoving, copy.Surplus))
                    changed.Add([tree.Row.Id, copy.Node, copy.Store, copy.Rule, copy.Spare is { } spare ? now - (long)spare.TotalMilliseconds : (long?)null, copy.IsMoving, copy.Surplus]);
            }
            removed.AddRange(before.Values.Select(copy => new RegistryValue[] { tree.Row.Id, copy.Node, copy.Store }));
        }
        await session.ExecuteAllAsync("DELETE FROM copies WHERE tree = $1 AND node = $2 AND store = $3 AND held = 0", removed);
        await session.ExecuteAllAsync("UPDATE copies SET rule = $4, spare = $5, moving = $6, surplus = $7 WHERE tree = $1 AND node = $2 AND store = $3", changed);
        await session.ExecuteAllAsync(
            "INSERT INTO copies (tree, node, store, rule, held, generation, files, bytes, missing, confirmed) VALUES ($1, $2, $3, $4, 0, 0, 0, 0, 0, 0) ON CONFLICT DO NOTHING", added);
    }

    /// <summary>Forgets files that are on enough copies. Should copies be lost, those that changed last count as unknown.</summary>
    private static async Task ForgetAsync(IRegistrySession session, TreeRow row, long covered)
    {
        await session.ExecuteAsync(
            """
            UPDATE trees SET unnamed = (SELECT max(generation) FROM files WHERE tree = $1 AND generation <= $2)
            WHERE id = $1 AND unnamed < (SELECT max(generation) FROM files WHERE tree = $1 AND generation <= $2)
            """,
            row.Id, covered);
        await session.ExecuteAsync("DELETE FROM files WHERE tree = $1 AND generation <= $2 AND path NOT IN (SELECT path FROM missing WHERE tree = $1)", row.Id, covered);
        if (row.MoreFiles > 0 && covered >= row.Tree.Unnamed) await session.ExecuteAsync("UPDATE trees SET more_files = 0, more_bytes = 0 WHERE id = $1", row.Id);
    }
}
