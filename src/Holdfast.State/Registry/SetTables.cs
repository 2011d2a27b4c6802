using System.Text.Json;
using Holdfast.Engine.Cluster;

namespace Holdfast.State.Registry;

/// <summary>Sets of files that nodes have, receive and are to receive.</summary>
internal static class SetTables
{
    // An age is measured again with each report, and differs by what that took.
    private static readonly long Jitter = (long)TimeSpan.FromSeconds(30).TotalMilliseconds;

    /// <summary>Takes over what a node reports of sets. What did not change is not written.</summary>
    public static async Task WriteAsync(RegistryTransaction transaction, NodeReport report)
    {
        var (session, now) = (transaction.Session, transaction.Time.Now);
        var sets = (await session.QueryAsync("SELECT share, report, made, changed, selection FROM sets WHERE node = $1", row => (Key: (Share: row.Text(0), Selection: row.Text(4)), Report: row.Text(1), Made: row.Int64(2), Changed: row.Int64(3)), report.Node))
            .ToDictionary(set => set.Key);
        static (string Share, string Selection) KeyOf(SetReport set) => (set.Share, set.Selection ?? SetDelivery.AllFiles);
        foreach (var set in report.Sets.DistinctBy(KeyOf))
        {
            var text = JsonSerializer.Serialize(set with { Age = TimeSpan.Zero, Quiet = TimeSpan.Zero }, RegistryJson.Default.SetReport);
            var (made, changed) = (now - (long)set.Age.TotalMilliseconds, now - (long)set.Quiet.TotalMilliseconds);
            if (sets.Remove(KeyOf(set), out var known) && known.Report == text && Math.Abs(known.Made - made) < Jitter && Math.Abs(known.Changed - changed) < Jitter) continue;
            await session.ExecuteAsync(
                "INSERT INTO sets (node, share, report, made, changed, selection) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (node, share, selection) DO UPDATE SET report = excluded.report, made = excluded.made, changed = excluded.changed",
                report.Node, set.Share, text, made, changed, KeyOf(set).Selection);
        }
        foreach (var gone in sets.Keys)
            await session.ExecuteAsync("DELETE FROM sets WHERE node = $1 AND share = $2 AND selection = $3", report.Node, gone.Share, gone.Selection);
        var receivers = (await session.QueryAsync("SELECT store, report FROM receivers WHERE node = $1", row => (Store: row.Text(0), Report: row.Text(1)), report.Node)).ToDictionary(one => one.Store, one => one.Report, StringComparer.Ordinal);
        foreach (var receiver in report.Receivers.DistinctBy(one => one.Store, StringComparer.Ordinal))
        {
            var text = JsonSerializer.Serialize(receiver, RegistryJson.Default.ReceiverReport);
            if (receivers.Remove(receiver.Store, out var known) && known == text) continue;
            await session.ExecuteAsync(
                "INSERT INTO receivers (node, store, report, share, has) VALUES ($1, $2, $3, $4, $5) ON CONFLICT (node, store) DO UPDATE SET report = excluded.report, share = excluded.share, has = excluded.has",
                report.Node, receiver.Store, text, receiver.Share, receiver.IsLocal ? receiver.Set?.Id : null);
        }
        foreach (var gone in receivers.Keys) await session.ExecuteAsync("DELETE FROM receivers WHERE node = $1 AND store = $2", report.Node, gone);
    }

    /// <summary>What jobs distribute, with the nodes that have it.</summary>
    public static async Task<IReadOnlyList<SetDelivery>> DeliveriesAsync(RegistryTransaction transaction)
    {
        var deliveries = await transaction.Session.QueryAsync(
            "SELECT delivery, made FROM deliveries ORDER BY job", row => JsonSerializer.Deserialize(row.Text(0), RegistryJson.Default.SetDelivery)! with { Age = transaction.Time.Since(row.Int64(1)) });
        if (deliveries.Count == 0) return [];
        // Each is a node, a share, and what the node has: a received set, a selection of its own files, or a copy of another's.
        async Task<ILookup<string, (string Node, string Has)>> FindAsync(string places) => (await transaction.Session.QueryAsync(
            $"SELECT DISTINCT p.node, p.share, p.has, n.reported FROM ({places}) p JOIN nodes n ON n.id = p.node ORDER BY p.node, p.has",
            row => (Node: row.Text(0), Share: row.Text(1), Has: row.Text(2), IsThere: row.Int64OrNull(3) is { } at && transaction.Time.Since(at) < Patience.Present)))
            .Where(one => one.IsThere).ToLookup(one => one.Share, one => (one.Node, one.Has), StringComparer.Ordinal);
        var received = await FindAsync("SELECT node, share, has FROM receivers WHERE has IS NOT NULL");
        var made = await FindAsync("SELECT node, share, selection AS has FROM sets");
        var copied = await FindAsync(
            """
            SELECT c.node, t.share, t.node AS has FROM trees t JOIN copies c ON c.tree = t.id
            WHERE c.held = 1 AND c.dropping IS NULL AND EXISTS (SELECT 1 FROM receivers r WHERE t.share = r.share OR t.share LIKE r.share || '.%')
            """);
        return [.. deliveries.Select(Locate)];

        SetDelivery Locate(SetDelivery delivery)
        {
            if (delivery.Set is not { } set) return delivery;
            var (share, selection) = (delivery.Share, delivery.Selection);
            var origins = set.Names.Select(file => file.Origin).Append(set.IsCombined ? null : delivery.Origin).ToHashSet(StringComparer.Ordinal);
            IEnumerable<SetPlace> PlacesOf(string tree) => copied[tree].Where(one => origins.Contains(one.Has))
                .Select(one => new SetPlace(one.Node, one.Has, selection) { Part = tree == share ? null : tree });
            // The parts of a share serve only together.
            var parts = copied.Select(tree => tree.Key).Where(tree => SharePart.ShareOf(tree) == share).Order(StringComparer.Ordinal).SelectMany(PlacesOf)
                .GroupBy(place => (place.Origin, SharePart.Parse(place.Part!)!.Value.Part.Count))
                .Where(same => same.DistinctBy(place => place.Part).Count() == same.Key.Count);
            var copies = PlacesOf(share).Concat(parts.SelectMany(same => same));
            return delivery with
            {
                From = [.. received[share].Where(one => one.Has == set.Id).Select(one => one.Node)],
                Places = !set.IsCombined ? [.. copies] :
                [
                    .. made[share].Where(one => one.Has == selection).Select(one => new SetPlace(one.Node, one.Node, selection)),
                    .. copies,
                    .. received[share].Where(one => one.Has != set.Id).Select(one => new SetPlace(one.Node, one.Node, one.Has)),
                ],
            };
        }
    }

    /// <summary>Reads all that is known.</summary>
    public static async Task<SetOverview> ReadAsync(RegistryTransaction transaction)
    {
        var (session, time) = (transaction.Session, transaction.Time);
        var nodes = (await RegistryTables.NodesAsync(transaction)).Select(node => (node.Node, Silence: node.Reported is { } reported ? time.Since(reported) : TimeSpan.MaxValue))
            .Where(node => node.Node.State != NodeState.Revoked && (node.Node.IsDurable || node.Silence < Patience.Vanished)).ToDictionary(node => node.Node.Id, StringComparer.Ordinal);
        var sets = await session.QueryAsync(
            "SELECT node, report, made, changed FROM sets ORDER BY node, share, selection",
            row => (Node: row.Text(0), Report: JsonSerializer.Deserialize(row.Text(1), RegistryJson.Default.SetReport)! with { Age = time.Since(row.Int64(2)), Quiet = time.Since(row.Int64(3)) }));
        var receivers = await session.QueryAsync("SELECT node, report FROM receivers ORDER BY node, store", row => (Node: row.Text(0), Report: JsonSerializer.Deserialize(row.Text(1), RegistryJson.Default.ReceiverReport)!));
        return new SetOverview(
            [.. sets.Where(set => nodes.ContainsKey(set.Node)).Select(set => new KnownSet(nodes[set.Node].Node, set.Report, nodes[set.Node].Silence))],
            [.. receivers.Where(one => nodes.ContainsKey(one.Node)).Select(one => new KnownReceiver(nodes[one.Node].Node, one.Report, nodes[one.Node].Silence))],
            await DeliveriesAsync(transaction));
    }

    /// <summary>Sets what a job distributes.</summary>
    public static async Task DeliverAsync(RegistryTransaction transaction, string node, SetDelivery delivery)
    {
        await transaction.Session.ExecuteAsync(
            "INSERT INTO deliveries (job, node, delivery, made) VALUES ($1, $2, $3, $4) ON CONFLICT (job) DO UPDATE SET node = excluded.node, delivery = excluded.delivery, made = excluded.made",
            delivery.Job, node, JsonSerializer.Serialize(delivery with { Age = TimeSpan.Zero, From = [], Places = [] }, RegistryJson.Default.SetDelivery), transaction.Time.Now - (long)delivery.Age.TotalMilliseconds);
        await transaction.CountChangeAsync(isLayout: false);
    }

    /// <summary>Removes what jobs distribute that a coordinator no longer has.</summary>
    public static async Task KeepAsync(RegistryTransaction transaction, string node, IReadOnlyList<string> jobs)
    {
        foreach (var job in await transaction.Session.QueryAsync("SELECT job FROM deliveries WHERE node = $1", row => row.Text(0), node))
        {
            if (!jobs.Contains(job, StringComparer.Ordinal)) await transaction.Session.ExecuteAsync("DELETE FROM deliveries WHERE job = $1", job);
        }
    }
}
