using System.Text.Json;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Registry;

/// <summary>The registry of a cluster, in an embedded database or in one that several coordinators share.</summary>
public sealed class Registry : IRegistry
{
    // No node can use up the epochs by reporting a very high one.
    private const int MaxEpochGap = 1000;

    /// <summary>Name of the embedded database in the state directory.</summary>
    public const string FileName = "registry.db";

    /// <summary>Where what a node holds for others, and says for all, is.</summary>
    private static readonly string[] Held = ["copies", "missing", "stores", "rules", "sets", "receivers", "deliveries"];

    /// <summary>How old the times of last reports may be in what nodes are told.</summary>
    private static readonly TimeSpan ViewAge = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ExpiredTokensStay = TimeSpan.FromDays(366);

    private readonly IRegistryDatabase _database;
    private readonly RegistryClock _clock;
    private readonly TimeProvider _time;
    private RegistryVersion? _newest;
    private CachedView? _view;
    private volatile LaterEpoch? _later;

    /// <summary>How long copies stay that are not needed.</summary>
    internal TimeSpan Spare { get; init; } = Patience.Spare;

    // What rented machines report is no proof, so a person decides.
    private long LaterSeen => _later is { } later && _time.GetElapsedTime(later.Reported) < Patience.Present ? later.Epoch : 0;

    internal Registry(IRegistryDatabase database, TimeProvider time) => (_database, _time, _clock) = (database, time, new RegistryClock(database, time));

    /// <summary>Opens the embedded registry, and makes it if there is none.</summary>
    /// <param name="stateDirectory">The state directory. One process at a time may open it: take a <see cref="StateLock"/> first.</param>
    /// <param name="time">Measures what passes.</param>
    /// <exception cref="StateException">The database is newer than this program, damaged, or cannot be written.</exception>
    public static Registry OpenEmbedded(string stateDirectory, TimeProvider time) => new(EmbeddedDatabase.Open(stateDirectory), time);

    /// <summary>Whether there is an embedded registry.</summary>
    public static bool Exists(string stateDirectory) => File.Exists(Path.Combine(stateDirectory, FileName));

    /// <summary>Makes an embedded registry where there is none. It is there once all of its first content is.</summary>
    /// <param name="stateDirectory">The state directory.</param>
    /// <param name="fill">Adds that content.</param>
    /// <param name="time">Measures what passes.</param>
    /// <exception cref="StateException">It cannot be written.</exception>
    public static async Task CreateEmbeddedAsync(string stateDirectory, Func<IRegistry, Task> fill, TimeProvider time)
    {
        var place = Path.Combine(stateDirectory, "registry.new");
        Clear(place);
        await using (var registry = OpenEmbedded(place, time)) await fill(registry);
        var file = Path.Combine(place, "complete.db");
        StateDirectory.MakeFile(file);
        Snapshot(place, file);
        AtomicFile.Sync(file);
        File.Move(file, Path.Combine(stateDirectory, FileName), overwrite: false);
        AtomicFile.Sync(stateDirectory);
        Clear(place);
        Directory.Delete(place);

        // What an interrupted call left.
        static void Clear(string place)
        {
            if (!Directory.Exists(place)) return;
            foreach (var file in new[] { "complete.db", FileName, FileName + "-wal", FileName + "-shm" }) File.Delete(Path.Combine(place, file));
        }
    }

    /// <summary>Copies the embedded registry as it is at one moment into a file that is not there yet.</summary>
    /// <returns>False when there is none.</returns>
    /// <exception cref="StateException">It cannot be read.</exception>
    public static bool Snapshot(string stateDirectory, string file)
    {
        var path = Path.Combine(stateDirectory, FileName);
        if (!File.Exists(path)) return false;
        using var connection = Connection.Open(path, readOnly: true);
        connection.SnapshotInto(file);
        // When it is restored, nodes have newer sets, and must not be sent back.
        using var snapshot = Connection.Open(file, readOnly: false);
        snapshot.Execute("DELETE FROM deliveries; DELETE FROM sets");
        return true;
    }

    /// <summary>
    /// Uses a registry in PostgreSQL, and makes it if there is none. The database is first asked when it is needed, and may be away for a while: calls then fail with
    /// <see cref="RegistryRefusal.Unavailable"/>.
    /// </summary>
    /// <param name="address">Where it is, such as <c>postgres://user:password@host:5432/database?sslmode=require</c>.</param>
    /// <param name="time">Measures what passes.</param>
    /// <exception cref="StateException">The address is not valid.</exception>
    public static Registry OpenShared(string address, TimeProvider time) => new(new SharedDatabase(RegistryAddress.Parse(address), time), time);

    /// <inheritdoc/>
    public async ValueTask AddTokenAsync(JoinToken token, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                await transaction.Session.ExecuteAsync(RegistryTables.AddToken, RegistryTables.RowOf(token));
                await transaction.CountChangeAsync(isLayout: false);
                return true;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<JoinToken?> UseTokenAsync(ReadOnlyMemory<byte> digest, DateTimeOffset now, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                var session = transaction.Session;
                // A clock that is ahead for some time must not end tokens for good.
                await session.ExecuteAsync("DELETE FROM tokens WHERE uses <= 0 OR clock_expires <= $1", now - ExpiredTokensStay);
                var used = await session.QueryAsync(
                    "UPDATE tokens SET uses = uses - 1 WHERE digest = $1 AND uses > 0 AND clock_expires > $2 RETURNING role, uses, clock_expires, inherits",
                    row => new JoinToken(digest, (NodeRole)row.Int64(0), (int)row.Int64(1), row.Clock(2)) { Inherits = RegistryTables.ReadInherits(row, 3) },
                    digest, now);
                if (used is not [var token]) return null;
                await transaction.CountChangeAsync(isLayout: false);
                return token;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<ClusterNode> AddNodeAsync(ClusterNode node, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                var session = transaction.Session;
                // Counted first: coordinators then take turns, and none sees a name as free that another one gives away.
                await transaction.CountChangeAsync(isLayout: true);
                var known = await RegistryTables.NodeAsync(session, node.Id);
                if (known is { State: NodeState.Revoked }) throw new RegistryException("The key of this node was revoked. Delete it, and join with a new one", RegistryRefusal.Revoked);
                var taken = (await session.QueryAsync("SELECT name FROM nodes WHERE state <> 3 AND id <> $1", row => row.Text(0), node.Id)).ToHashSet(StringComparer.Ordinal);
                var name = node.Name;
                for (var i = 2; taken.Contains(name); i++) name = $"{node.Name}-{i}";
                await session.ExecuteAsync(
                    """
                    INSERT INTO nodes (id, name, role, state, zone, addresses, version, leaving, clock_joined, clock_seen, epoch, sessions, doubt, compared) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, 0, '', 0, 0)
                    ON CONFLICT (id) DO UPDATE SET name = excluded.name, role = excluded.role, state = excluded.state, zone = excluded.zone, addresses = excluded.addresses, version = excluded.version,
                      leaving = excluded.leaving, clock_joined = excluded.clock_joined, epoch = 0, sessions = '', doubt = 0, compared = 0
                    """,
                    node.Id, name, (long)node.Role, (long)node.State, node.Zone, JsonSerializer.Serialize(node.Addresses, RegistryJson.Default.IReadOnlyListString), node.Version, node.IsLeaving, node.Joined, node.Seen);
                await session.ExecuteAsync("UPDATE nodes SET inherits = $2 WHERE id = $1", node.Id, RegistryTables.TextOf(node.Inherits));
                return (await RegistryTables.NodeAsync(session, node.Id))!;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<bool> SetStateAsync(string node, NodeState state, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                var session = transaction.Session;
                if (await session.QueryAsync("SELECT sessions FROM nodes WHERE id = $1 FOR UPDATE", row => row.Text(0), node) is not [var sessions]) return false;
                // A second machine with this identity is gone, or will be detected again. Reports of earlier processes may still arrive.
                await session.ExecuteAsync("UPDATE nodes SET state = $2, sessions = $3, doubt = 0, compared = 0 WHERE id = $1", node, (long)state, SessionHistory.Parse(sessions).WithoutDoubt().ToString());
                if (state == NodeState.Revoked)
                {
                    // What it shared stays, to tell what may be lost; what it held for others can never be confirmed again.
                    foreach (var table in Held) await session.ExecuteAsync($"DELETE FROM {table} WHERE node = $1", node);
                }
                await transaction.CountChangeAsync(isLayout: true);
                return true;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask SetRulesAsync(string node, IReadOnlyList<ReplicationRule> rules, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                await transaction.CountChangeAsync(isLayout: true);
                await transaction.Session.ExecuteAsync("DELETE FROM rules WHERE node = $1", node);
                await transaction.Session.ExecuteAllAsync("DELETE FROM rules WHERE node = $1 AND name = $2", [.. rules.Select(rule => new RegistryValue[] { IRegistry.Inherited, rule.Name })]);
                await transaction.Session.ExecuteAllAsync(
                    "INSERT INTO rules (node, name, change, rule) VALUES ($1, $2, $3, $4)",
                    [.. rules.Select(rule => new RegistryValue[] { node, rule.Name, transaction.Version.Change, JsonSerializer.Serialize(rule, RegistryJson.Default.ReplicationRule) })]);
                return true;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<ClusterState> ReportAsync(NodeReport report, DateTimeOffset now, CancellationToken cancellation)
    {
        var (result, isDue, epoch) = await ChangeAsync(
            async transaction =>
            {
                var result = await new NodeReportWriter(transaction, report, now).WriteAsync();
                if (result == ReportResult.Taken && transaction.ReplacedBy is null) await SetTables.WriteAsync(transaction, report);
                return (result, result == ReportResult.Taken && transaction.ReplacedBy is null && await CopyAssigner.IsDueAsync(transaction), transaction.Version.Epoch);
            },
            cancellation);
        if (result == ReportResult.Suspended)
            throw new RegistryException("Another machine uses the identity of this node, probably a copy of its disk. On both, join again with a new token: holdfast cluster join --again", RegistryRefusal.Suspended);
        if (report.Registry is { } seen && seen.Epoch - epoch is > 0 and <= MaxEpochGap) _later = new LaterEpoch(seen.Epoch, _time.GetTimestamp());
        if (isDue)
        {
            var ended = await ChangeAsync(transaction => CopyAssigner.AssignAsync(transaction, now, Spare), cancellation);
            // What changed in the meantime is refused, and comes up again.
            foreach (var (tree, states) in ended) await ForgetAsync(new Dictionary<TreeId, IReadOnlyList<string>> { [tree] = states }, isForced: false, cancellation);
        }
        return await ReadAsync(
            async transaction => (await ViewAsync(transaction)) with
            {
                MustJoinAgain = result == ReportResult.MustJoinAgain,
                Assignments = result == ReportResult.Taken ? await AssignmentsAsync(transaction, report.Node) : [],
                Surplus = result == ReportResult.Taken ? await SurplusAsync(transaction, report.Node) : [],
                Places = result == ReportResult.Taken ? await PlacesAsync(transaction, report.Node) : [],
                Progress = result == ReportResult.Taken ? await ProgressAsync(transaction, report) : [],
                Deliveries = result == ReportResult.Taken ? [.. (await SetTables.DeliveriesAsync(transaction)).Select(delivery => delivery.ForNode(report))] : [],
            },
            cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask<ClusterState> ReadAsync(CancellationToken cancellation)
    {
        var view = await ReadAsync(transaction => RegistryTables.ViewAsync(transaction, isComplete: true), cancellation);
        return view.Problem is null && LaterSeen > view.Registry.Epoch
            ? view with { Problem = $"Rented nodes do not follow this coordinator: they have seen epoch {LaterSeen} of the registry, and it has epoch {view.Registry.Epoch}. If no other coordinator answers, run 'holdfast cluster promote' here" }
            : view;
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<(string Node, StoreReport Store)>> StoresAsync(CancellationToken cancellation) =>
        await ReadAsync<IReadOnlyList<(string, StoreReport)>>(async transaction => [.. (await RegistryTables.StoresAsync(transaction.Session)).Select(store => (store.Node, store.Store))], cancellation);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<TreeStatus>> TreesAsync(DateTimeOffset now, CancellationToken cancellation) =>
        await ReadAsync<IReadOnlyList<TreeStatus>>(
            async transaction =>
            {
                var content = await RegistryTables.ReadAsync(transaction);
                var risks = await RiskReader.OpenAsync(transaction.Session, content, now);
                var trees = new List<TreeStatus>(content.Trees.Count);
                var nodes = (await RegistryTables.NodesAsync(transaction)).ToDictionary(node => node.Node.Id, node => node.Node, StringComparer.Ordinal);
                var shared = content.Trees.Where(row => row.Tree.IsShared).Select(row => (Node: nodes[row.Tree.Id.Node], row.Tree.Id.Share)).ToArray();
                foreach (var row in content.Trees)
                {
                    var copies = content.Copies[row.Id].ToArray();
                    if (row.Tree.IsForgotten && !copies.Any(copy => copy.IsHeld)) continue;
                    var status = CopyRules.Describe(row.Tree, content.RuleFor(row), copies, await risks.CountAsync(row), content.FindPlacementProblem(row), now);
                    // The files are no more at risk than under their new name, where they are counted.
                    var isReplaced = Array.Exists(shared, other => HostTree.IsReplaced(row.Tree, other.Node, other.Share));
                    if (isReplaced && status.Holders.Count == 0) continue;
                    if (isReplaced) status = status with { Copies = status.Current, FilesAtRisk = 0, BytesAtRisk = 0, IsUnknown = false, Since = null, Reason = null, Next = [] };
                    trees.Add(status);
                }
                return trees;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<FileAtRisk>> FilesAtRiskAsync(TreeId? tree, int limit, CancellationToken cancellation) =>
        await ReadAsync<IReadOnlyList<FileAtRisk>>(
            async transaction =>
            {
                var content = await RegistryTables.ReadAsync(transaction);
                var risks = await RiskReader.OpenAsync(transaction.Session, content, _time.GetUtcNow());
                var files = new List<FileAtRisk>();
                foreach (var row in content.Trees.Where(row => tree is null || row.Tree.Id == tree)) files.AddRange(await risks.ListAsync(row, limit));
                return [.. files.OrderBy(file => file.Since).Take(limit)];
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<DropDecision> RequestDropAsync(DropRequest request, DateTimeOffset now, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                var refusal = await RefuseDropAsync(transaction, request);
                return new DropDecision(transaction.Version.Epoch, refusal is null ? CopyRules.Leave : TimeSpan.Zero, refusal);
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<(KnownTree Tree, IReadOnlyList<KnownCopy> Copies)>> CopiesAsync(string? node, CancellationToken cancellation) =>
        await ReadAsync<IReadOnlyList<(KnownTree, IReadOnlyList<KnownCopy>)>>(
            async transaction =>
            {
                var content = await RegistryTables.ReadAsync(transaction);
                return [.. content.Trees.Where(row => node is null || row.Tree.Id.Node == node).Select(row => (row.Tree, (IReadOnlyList<KnownCopy>)[.. content.Copies[row.Id].Where(copy => copy.IsHeld)]))];
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<string?> ForgetAsync(IReadOnlyDictionary<TreeId, IReadOnlyList<string>> trees, bool isForced, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                var session = transaction.Session;
                foreach (var node in trees.Keys.Select(tree => tree.Node).Distinct(StringComparer.Ordinal))
                {
                    // Neither the node nor a holder reports before this is decided.
                    await session.QueryAsync("SELECT id FROM nodes WHERE id = $1 OR id IN (SELECT c.node FROM copies c JOIN trees t ON t.id = c.tree WHERE t.node = $1) ORDER BY id FOR UPDATE", row => row.Text(0), node);
                    // What the node reports next is compared with the tables: it may share the tree again.
                    await session.ExecuteAsync("UPDATE nodes SET compared = 0 WHERE id = $1", node);
                }
                var content = await RegistryTables.ReadAsync(transaction);
                var known = content.Trees.Where(row => trees.ContainsKey(row.Tree.Id)).ToArray();
                foreach (var row in known)
                {
                    if (CopyRules.RefuseForget(row.Tree, isForced) is { } refusal) return $"{row.Tree.Id.Share} cannot be given up: {refusal}";
                    if (CopyRules.StatesOf(row.Tree, content.Copies[row.Id].Where(copy => copy.IsHeld)).Except(trees[row.Tree.Id], StringComparer.Ordinal).Any())
                        return $"Copies of {row.Tree.Id.Share} have changed since they were shown; run the command again";
                }
                await session.ExecuteAllAsync(
                    "INSERT INTO forgotten (node, share, state, since) VALUES ($1, $2, $3, $4) ON CONFLICT (node, share, state) DO UPDATE SET since = excluded.since",
                    [.. known.SelectMany(row => trees[row.Tree.Id].Append("").Distinct(StringComparer.Ordinal).Select(state => new RegistryValue[] { row.Tree.Id.Node, row.Tree.Id.Share, state, transaction.Time.Now }))]);
                await transaction.CountChangeAsync(isLayout: true);
                return null;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<SetOverview> SetsAsync(CancellationToken cancellation) => await ReadAsync(SetTables.ReadAsync, cancellation);

    /// <inheritdoc/>
    public async ValueTask DeliverAsync(string node, SetDelivery delivery, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                await SetTables.DeliverAsync(transaction, node, delivery);
                return true;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask KeepDeliveriesAsync(string node, IReadOnlyList<string> jobs, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                await SetTables.KeepAsync(transaction, node, jobs);
                return true;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<PartAnswer> TakePartAsync(PartRequest request, CancellationToken cancellation) => await ChangeAsync(transaction => PartTables.TakeAsync(transaction, request), cancellation);

    /// <inheritdoc/>
    public async ValueTask<PartLease?> ReportPartAsync(PartReport report, CancellationToken cancellation) => await ChangeAsync(transaction => PartTables.ReportAsync(transaction, report), cancellation);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<PartStatus>> PartsAsync(CancellationToken cancellation) => await ReadAsync(PartTables.ReadAsync, cancellation);

    /// <inheritdoc/>
    public async ValueTask<RegistryHandover> HandOverAsync(DateTimeOffset now, CancellationToken cancellation) =>
        await ReadAsync(transaction => HandoverTables.ReadAsync(transaction.Session, now), cancellation);

    /// <inheritdoc/>
    public async ValueTask TakeOverAsync(RegistryHandover handover, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                await HandoverTables.WriteAsync(transaction.Session, handover);
                await transaction.CountChangeAsync(isLayout: true);
                return true;
            },
            cancellation);

    /// <inheritdoc/>
    public async ValueTask<RegistryVersion> BeginEpochAsync(long seen, DateTimeOffset now, CancellationToken cancellation) =>
        await ChangeAsync(
            async transaction =>
            {
                await transaction.BeginEpochAsync(new RegistryVersion(Math.Max(seen, LaterSeen), "", 0));
                return transaction.Version;
            },
            cancellation,
            isPromotion: true);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _database.DisposeAsync();

    /// <summary>Decides about a drop while the nodes of all copies are locked: none of them reports, changes its state or gets leave itself before this is decided.</summary>
    private static async Task<string?> RefuseDropAsync(RegistryTransaction transaction, DropRequest request)
    {
        var (session, time) = (transaction.Session, transaction.Time);
        var id = await session.QueryAsync("SELECT id FROM trees WHERE node = $1 AND share = $2", row => row.Int64(0), request.Tree.Node, request.Tree.Share) is [var found] ? found : 0;
        var nodes = await session.QueryAsync(
            "SELECT id, state, role FROM nodes WHERE id = $1 OR id IN (SELECT node FROM copies WHERE tree = $2) ORDER BY id FOR UPDATE", row => (Id: row.Text(0), State: (NodeState)row.Int64(1), Role: (NodeRole)row.Int64(2)), request.Node, id);
        var holder = nodes.Find(node => node.Id == request.Node);
        RegistryTables.RequireMember(request.Node, holder.Id is null ? null : holder.State);
        if (holder.Role != NodeRole.Ephemeral) await transaction.CompareAsync(request.Registry);
        if (transaction.ReplacedBy is not null) return "";
        if (transaction.IsInConflict) return RegistryTables.Conflict(transaction.Version.Epoch);
        if (Math.Max(transaction.DropsFrom, time.DropsFrom) - time.Now is var wait and > 0)
            return CopyRules.RefuseForNow(TimeSpan.FromMilliseconds(wait));
        if (id == 0) return $"The registry does not know {request.Tree}";
        var content = await RegistryTables.ReadAsync(transaction, id);
        var copies = content.Copies[id].ToLookup(copy => copy.Node == request.Node && copy.Store == request.Store);
        if (copies[true].FirstOrDefault() is not { } dropped) return "The registry does not know this copy; it must be reported first";
        var row = content.Trees[0];
        if (row.Tree.IsForgotten && transaction.WaitForReports(row.Forgotten) is var pause && pause > TimeSpan.Zero) return CopyRules.RefuseForNow(pause);
        // What was given up goes, however few copies there are. Nothing else does.
        var refusal = row.Tree.IsForgotten && dropped.IsForgotten ? null : CopyRules.RefuseDrop(row.Tree, content.RuleFor(row), dropped, copies[false]);
        if (refusal is not null) return refusal;
        // Other nodes may have the same files in the same place, and do not know yet that they go.
        await session.ExecuteAllAsync(
            "UPDATE copies SET dropping = $4 WHERE tree = $1 AND node = $2 AND store = $3",
            [.. content.Copies[id].Where(copy => copy == dropped || copy.Holder is { } place && place.Store.Place == dropped.Holder?.Store.Place).Select(copy => new RegistryValue[] { id, copy.Node, copy.Store, time.Now })]);
        await transaction.CountChangeAsync(isLayout: true);
        return null;
    }

    /// <summary>Complete copies of the trees of a node.</summary>
    private static async Task<IReadOnlyList<CopyPlace>> PlacesAsync(RegistryTransaction transaction, string node) =>
        await transaction.Session.QueryAsync(
            "SELECT t.share, c.node, c.store FROM trees t JOIN copies c ON c.tree = t.id WHERE t.node = $1 AND c.held = 1 AND c.session IS NOT NULL ORDER BY t.share, c.node, c.store",
            row => new CopyPlace(row.Text(0), row.Text(1), row.Text(2)), node);

    private static async Task<IReadOnlyList<CopyProgress>> ProgressAsync(RegistryTransaction transaction, NodeReport report)
    {
        var all = new List<CopyProgress>();
        foreach (var tree in report.Trees.Where(tree => tree.AsksForProgress))
        {
            if (await transaction.Session.QueryAsync("SELECT id FROM trees WHERE node = $1 AND share = $2", row => row.Int64(0), report.Node, tree.Share) is not [var id]) continue;
            var content = await RegistryTables.ReadAsync(transaction, id);
            var missing = (await transaction.Session.QueryAsync(
                "SELECT node, store, path FROM missing WHERE tree = $1 ORDER BY path",
                row => (Copy: (row.Text(0), row.Text(1)), Path: TreePath.Trusted(row.Blob(2))), id)).ToLookup(file => file.Copy, file => file.Path);
            all.AddRange(content.Trees.Select(row => CopyRules.Measure(
                row.Tree, content.RuleFor(row)?.Copies ?? 0, [.. content.Copies[id]], content.FindPlacementProblem(row), copy => missing[(copy.Node, copy.Store)])));
        }
        return all;
    }

    /// <summary>Copies that a node is to drop.</summary>
    private static async Task<IReadOnlyList<SurplusCopy>> SurplusAsync(RegistryTransaction transaction, string node) =>
        await transaction.Session.QueryAsync(
            "SELECT t.node, t.share, c.store, c.surplus FROM copies c JOIN trees t ON t.id = c.tree WHERE c.node = $1 AND c.held = 1 AND c.surplus IS NOT NULL ORDER BY t.share, t.node, c.store",
            row => new SurplusCopy(new TreeId(row.Text(0), row.Text(1)), row.Text(2), row.Text(3)), node);

    /// <summary>Copies that a node is to hold, with the nodes that have each tree.</summary>
    private static async Task<IReadOnlyList<Assignment>> AssignmentsAsync(RegistryTransaction transaction, string node)
    {
        var (session, time) = (transaction.Session, transaction.Time);
        var copies = await session.QueryAsync(
            """
            SELECT c.tree, t.node, t.share, c.store, c.rule, c.dropping, t.session, t.shared, origin.reported, origin.state, c.session, t.ephemeral, c.generation, t.origin_name
            FROM copies c JOIN trees t ON t.id = c.tree LEFT JOIN nodes origin ON origin.id = t.node
            WHERE c.node = $1 AND c.rule IS NOT NULL AND c.surplus IS NULL ORDER BY t.share, t.node, c.store
            """,
            row => (Id: row.Int64(0), Tree: new TreeId(row.Text(1), row.Text(2)), Store: row.Text(3), Rule: row.Text(4), HasLeave: RegistryTables.HasLeave(row.Int64OrNull(5), time), Session: row.TextOrNull(6),
                IsThere: row.Flag(7) && row.Int64OrNull(8) is { } reported && time.Since(reported) < Patience.Present && (NodeState)row.Int64(9) is NodeState.Active or NodeState.Draining, IsComplete: !row.IsNull(10), IsEphemeral: row.Flag(11), Generation: row.Int64(12), OriginName: row.TextOrNull(13)),
            node);
        if (copies.Count == 0) return [];
        var others = (await session.QueryAsync(
            "SELECT tree, node, session, generation FROM copies WHERE session IS NOT NULL AND tree IN (SELECT tree FROM copies WHERE node = $1) ORDER BY tree, generation DESC, node",
            row => (Tree: row.Int64(0), Node: row.Text(1), Session: row.Text(2), Generation: row.Int64(3)), node)).ToLookup(copy => copy.Tree);
        return
        [
            .. copies.Where(copy => !copy.HasLeave).Select(copy => new Assignment(copy.Tree, copy.Store, copy.Rule,
            [
                // A node also copies from another store of its own, until the copy is complete, and has the last changes of a tree that is gone.
                .. (copy.IsThere ? new[] { copy.Tree.Node } : []).Concat(Holders(others[copy.Id].Where(other => other.Node != node || !copy.IsComplete || (!copy.IsThere && other.Generation > copy.Generation)), copy.Session, copy.IsThere || copy.IsComplete)).Distinct(StringComparer.Ordinal),
            ]) { IsEphemeral = copy.IsEphemeral, OriginName = copy.OriginName }),
        ];

        // An older copy is better than none once the tree is gone, and worse than one that is complete.
        static IEnumerable<string> Holders(IEnumerable<(long Tree, string Node, string Session, long Generation)> copies, string? session, bool isOnlyCurrent)
        {
            var current = copies.Where(copy => copy.Session == session).ToArray();
            return (current.Length > 0 || isOnlyCurrent ? current : copies).Select(copy => copy.Node);
        }
    }

    /// <summary>What all nodes may know; read again when it changed, or is old.</summary>
    private async Task<ClusterState> ViewAsync(RegistryTransaction transaction)
    {
        var stamp = _time.GetTimestamp();
        var (version, layout) = (transaction.Version, transaction.Layout);
        if (Volatile.Read(ref _view) is { } known && known.Layout == layout && known.View.Registry.Instance == version.Instance && _time.GetElapsedTime(known.Stamp, stamp) < ViewAge && known.View.Problem is null != transaction.IsInConflict)
            return known.View with { Registry = version };
        var view = await RegistryTables.ViewAsync(transaction, isComplete: false);
        Volatile.Write(ref _view, new CachedView(view, layout, stamp));
        return view;
    }

    private async Task<T> ReadAsync<T>(Func<RegistryTransaction, Task<T>> work, CancellationToken cancellation)
    {
        try
        {
            var time = await _clock.ReadAsync(cancellation);
            return await _database.ReadAsync(
                async session =>
                {
                    var transaction = await RegistryTransaction.BeginAsync(session, time, _database.IsShared);
                    transaction.RequireCurrent();
                    return await work(transaction);
                },
                cancellation);
        }
        catch (RegistryException e) when (e.Refusal == RegistryRefusal.Unavailable)
        {
            _clock.Reset();
            throw;
        }
    }

    private async Task<T> ChangeAsync<T>(Func<RegistryTransaction, Task<T>> work, CancellationToken cancellation, bool isPromotion = false)
    {
        try
        {
            var time = await _clock.ReadAsync(cancellation);
            var newest = Volatile.Read(ref _newest);
            var (transaction, result) = await _database.WriteAsync(
                async session =>
                {
                    var transaction = await RegistryTransaction.BeginAsync(session, time, _database.IsShared);
                    // A server that took over from another one may lack what was last committed there.
                    if (newest is not null) await transaction.CompareAsync(newest);
                    return (transaction, transaction.ReplacedBy is null || isPromotion ? await work(transaction) : default!);
                },
                cancellation);
            transaction.RequireCurrent();
            Volatile.Write(ref _newest, transaction.Version);
            return result;
        }
        catch (RegistryException e) when (e.Refusal == RegistryRefusal.Unavailable)
        {
            _clock.Reset();
            throw;
        }
    }

    private sealed record LaterEpoch(long Epoch, long Reported);

    private sealed record CachedView(ClusterState View, long Layout, long Stamp);
}
