using System.Text.Json;
using System.Text.Json.Serialization;
using Holdfast.Engine.Cluster;

namespace Holdfast.State.Registry;

/// <summary>A tree with its number in the tables.</summary>
/// <param name="Id">The number.</param>
/// <param name="Tree">The tree.</param>
/// <param name="MoreFiles">Files at risk that could not all be named.</param>
/// <param name="MoreBytes">Their size.</param>
internal sealed record TreeRow(long Id, KnownTree Tree, long MoreFiles, long MoreBytes)
{
    /// <summary>When the tree was given up.</summary>
    public long Forgotten { get; init; }

    /// <summary>Since when nobody can be asked for its files; null when its node can.</summary>
    public long? Gone { get; init; }
}

/// <summary>All that placement and risk depend on, as it was at one moment.</summary>
/// <param name="Stores">All stores.</param>
/// <param name="Trees">All trees.</param>
/// <param name="Copies">All copies, by the number of their tree.</param>
/// <param name="Rules">The rules that hold.</param>
internal sealed record RegistryContent(IReadOnlyList<ClusterStore> Stores, IReadOnlyList<TreeRow> Trees, ILookup<long, KnownCopy> Copies, IReadOnlyList<ReplicationRule> Rules)
{
    /// <summary>The rules for a tree: none for one that was given up.</summary>
    public IEnumerable<ReplicationRule> RulesFor(TreeRow row) => row.Tree.IsForgotten ? [] : Rules.Where(rule => rule.Covers(row.Tree.Id.Share)).Select(rule => Placement.Adapt(rule, row.Tree, Stores));

    /// <summary>The one that asks for the most copies; null for none.</summary>
    public ReplicationRule? RuleFor(TreeRow row) => CopyRules.RuleFor(row.Tree.Id.Share, RulesFor(row));

    /// <summary>Why a missing copy has no store yet; null if none lacks one.</summary>
    public string? FindPlacementProblem(TreeRow row) =>
        RulesFor(row).Select(rule => Placement.Next(row.Tree, rule, [.. Copies[row.Id]], Stores).Problem).FirstOrDefault(text => text is not null);
}

/// <summary>Reads the tables of a registry.</summary>
internal static class RegistryTables
{
    private const string Node = "id, name, role, state, zone, addresses, version, leaving, clock_joined, clock_seen, reported, epoch, doubt, inherits";

    /// <summary>Inserts what <see cref="RowOf"/> returns.</summary>
    public const string AddToken = "INSERT INTO tokens (digest, role, uses, clock_expires, inherits) VALUES ($1, $2, $3, $4, $5)";

    public static RegistryValue[] RowOf(JoinToken token) => [token.Digest, (long)token.Role, token.Uses, token.Expires, TextOf(token.Inherits)];

    public static string? TextOf(IReadOnlyList<InheritedTree> trees) =>
        trees.Count == 0 ? null : JsonSerializer.Serialize(trees, RegistryJson.Default.IReadOnlyListInheritedTree);

    public static IReadOnlyList<InheritedTree> ReadInherits(ISqlRow row, int column) =>
        row.TextOrNull(column) is { } text ? JsonSerializer.Deserialize(text, RegistryJson.Default.IReadOnlyListInheritedTree)! : [];

    /// <summary>Reads all nodes, with the time of their last report and whether it can be relied on.</summary>
    public static Task<List<(ClusterNode Node, long? Reported, bool IsConfirmed)>> NodesAsync(RegistryTransaction transaction) =>
        transaction.Session.QueryAsync(
            $"SELECT {Node} FROM nodes ORDER BY name, id",
            row => (ReadNode(row), row.Int64OrNull(10), row.Int64(11) == transaction.Version.Epoch && row.Int64(12) == 0 && row.Int64OrNull(10) >= transaction.Time.From));

    /// <summary>Refuses a node that may change nothing.</summary>
    /// <param name="node">Id of the node.</param>
    /// <param name="state">Its state; null if it is not known.</param>
    /// <exception cref="RegistryException">It is unknown, revoked or suspended.</exception>
    public static void RequireMember(string node, NodeState? state)
    {
        if (state is null) throw new RegistryException($"No node has the id {node}", RegistryRefusal.UnknownNode);
        if (state == NodeState.Revoked) throw new RegistryException("This node was revoked", RegistryRefusal.Revoked);
        if (state == NodeState.Suspended) throw new RegistryException("Another machine uses the identity of this node", RegistryRefusal.Suspended);
    }

    /// <summary>Finds a node; null when there is none.</summary>
    public static async Task<ClusterNode?> NodeAsync(IRegistrySession session, string id) =>
        await session.QueryAsync($"SELECT {Node} FROM nodes WHERE id = $1 FOR UPDATE", ReadNode, id) is [var node] ? node : null;

    /// <summary>Reads the rules that hold: of two with one name, the one that was set last.</summary>
    public static async Task<IReadOnlyList<ReplicationRule>> RulesAsync(IRegistrySession session) =>
        [.. (await session.QueryAsync("SELECT rule FROM rules ORDER BY change DESC, node", row => JsonSerializer.Deserialize(row.Text(0), RegistryJson.Default.ReplicationRule)!))
            .DistinctBy(rule => rule.Name, StringComparer.Ordinal).OrderBy(rule => rule.Name, StringComparer.Ordinal)];

    /// <summary>Reads everything that placement and risk depend on.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="tree">Only this tree and its copies; null for all.</param>
    /// <param name="isLocked">Whether the trees stay as they are until the transaction ends.</param>
    public static async Task<RegistryContent> ReadAsync(RegistryTransaction transaction, long? tree = null, bool isLocked = false)
    {
        var (session, time) = (transaction.Session, transaction.Time);
        var nodes = (await NodesAsync(transaction)).ToDictionary(node => node.Node.Id, StringComparer.Ordinal);
        var trees = await session.QueryAsync(
            "SELECT id, node, share, session, generation, unnamed, more_files, more_bytes, ephemeral, remote, shared, problem, files, bytes, clock_since, machine, gone, clock_unreachable, origin_name FROM trees WHERE $1 = 0 OR id = $1 ORDER BY id" + (isLocked ? " FOR UPDATE" : ""),
            row =>
            {
                var (node, reported, _) = nodes.GetValueOrDefault(row.Text(1));
                return new TreeRow(row.Int64(0), new KnownTree
                {
                    Id = new TreeId(row.Text(1), row.Text(2)),
                    OriginName = row.TextOrNull(18),
                    Session = row.TextOrNull(3),
                    Generation = row.Int64(4),
                    Unnamed = row.Int64(5),
                    IsEphemeral = row.Flag(8) || node is { IsDurable: false },
                    IsRemote = row.Flag(9),
                    IsShared = row.Flag(10) && node is { State: NodeState.Active or NodeState.Draining },
                    IsRevoked = node is { State: NodeState.Revoked },
                    Problem = row.TextOrNull(11),
                    Files = row.Int64OrNull(12),
                    Bytes = row.Int64OrNull(13),
                    Since = row.ClockOrNull(14),
                    Machine = row.TextOrNull(15),
                    Unreachable = row.ClockOrNull(17),
                    Zone = node?.Zone,
                    IsReachable = node is { Addresses.Count: > 0 },
                    Silence = reported is { } moment ? time.Since(moment) : TimeSpan.MaxValue,
                    Gone = row.Int64OrNull(16) is { } gone ? time.Since(gone) : null,
                }, row.Int64(6), row.Int64(7)) { Gone = row.Int64OrNull(16) };
            },
            tree ?? 0);
        var forgotten = (await session.QueryAsync(
            "SELECT t.id, f.state, f.since FROM forgotten f JOIN trees t ON t.node = f.node AND t.share = f.share WHERE $1 = 0 OR t.id = $1", row => (Tree: row.Int64(0), State: row.Text(1), Since: row.Int64(2)), tree ?? 0))
            .GroupBy(state => state.Tree).ToDictionary(states => states.Key, states => (States: states.Select(state => state.State).ToHashSet(StringComparer.Ordinal), Since: states.Max(state => state.Since)));
        var copies = await session.QueryAsync(
            "SELECT tree, node, store, rule, session, generation, files, bytes, missing, confirmed, dropping, held, more, known, spare, moving, surplus, content, deleted, problem FROM copies WHERE $1 = 0 OR tree = $1 ORDER BY tree, node, store",
            row => (Tree: row.Int64(0), Copy: new KnownCopy
            {
                Node = row.Text(1),
                Store = row.Text(2),
                Rule = row.TextOrNull(3),
                Session = row.TextOrNull(4),
                Generation = row.Int64(5),
                Files = row.Int64(6),
                Bytes = row.Int64(7),
                Missing = (int)row.Int64(8),
                Age = time.Since(row.Int64(9)),
                MayBeDropped = MayBeDropped(row.Int64OrNull(10), row.Int64(9)),
                IsHeld = row.Flag(11),
                HasMore = row.Flag(12),
                Known = row.Int64OrNull(13) is { } known ? time.Since(known) : TimeSpan.Zero,
                Spare = row.Int64OrNull(14) is { } spare ? time.Since(spare) : null,
                IsMoving = row.Flag(15),
                Surplus = row.TextOrNull(16),
                Content = row.TextOrNull(17),
                Problem = row.TextOrNull(19),
                Deleted = row.TextOrNull(18) is { } deleted ? JsonSerializer.Deserialize(deleted, RegistryJson.Default.DeletedFiles) : null,
                IsForgotten = row.TextOrNull(17) is { } states && forgotten.TryGetValue(row.Int64(0), out var gone) && CopyContent.States(states).All(gone.States.Contains),
            }),
            tree ?? 0);
        // One copy with other files, and the tree is there again.
        foreach (var (id, copy) in copies)
        {
            if (copy is { IsHeld: true, Content: not null, IsForgotten: false }) forgotten.Remove(id);
        }
        trees = [.. trees.Select(row => forgotten.TryGetValue(row.Id, out var gone) ? row with { Tree = row.Tree with { IsForgotten = true }, Forgotten = gone.Since } : row)];
        var sizes = trees.ToDictionary(row => row.Id, row => row.Tree.Bytes ?? 0);
        var expected = copies.Where(copy => copy.Copy is { Session: null, IsForgotten: false }).GroupBy(copy => (copy.Copy.Node, copy.Copy.Store))
            .ToDictionary(group => group.Key, group => group.Sum(copy => Math.Max(0, sizes.GetValueOrDefault(copy.Tree) - copy.Copy.Bytes)));
        var stores = (await StoresAsync(session)).Where(store => nodes.ContainsKey(store.Node)).Select(store =>
        {
            var (node, reported, isConfirmed) = nodes[store.Node];
            return new ClusterStore
            {
                Node = node,
                Store = store.Store,
                Silence = reported is { } moment ? time.Since(moment) : TimeSpan.MaxValue,
                Absence = store.Store.IsPresent ? TimeSpan.Zero : time.Since(store.PresentAt),
                IsConfirmed = isConfirmed,
                Expected = expected.GetValueOrDefault((store.Node, store.Store.Name)),
            };
        }).ToArray();
        var byName = stores.ToDictionary(store => (store.Node.Id, store.Store.Name));
        return new RegistryContent(stores, trees, copies.ToLookup(copy => copy.Tree, copy => copy.Copy with { Holder = byName.GetValueOrDefault((copy.Copy.Node, copy.Copy.Store)) }), await RulesAsync(session));
    }

    /// <summary>Reads all stores, with the time when each could last be used.</summary>
    public static Task<List<(string Node, StoreReport Store, long PresentAt)>> StoresAsync(IRegistrySession session, string? node = null) =>
        session.QueryAsync(
            "SELECT node, name, place, total, free, max_full, target_full, min_free, present, present_at, machine FROM stores WHERE $1 = '' OR node = $1 ORDER BY node, name",
            row => (row.Text(0), new StoreReport
            {
                Name = row.Text(1),
                Place = row.Text(2),
                Total = row.Int64OrNull(3),
                Free = row.Int64OrNull(4),
                MaxFull = row.Real(5),
                TargetFull = row.Real(6),
                MinFree = row.Real(7),
                IsPresent = row.Flag(8),
                Machine = row.TextOrNull(10),
            }, row.Int64(9)),
            node ?? "");

    /// <summary>
    /// Whether a copy may have been dropped since leave for that was given. The copy counts again when its holder has compared it after that time: a machine that slept
    /// meanwhile thinks that less time has passed.
    /// </summary>
    public static bool MayBeDropped(long? given, long confirmed) => given is { } moment && confirmed < moment + (long)(CopyRules.Leave + RegistryClock.Tolerance).TotalMilliseconds;

    /// <summary>Whether the holder of a copy may still make use of leave to drop it.</summary>
    public static bool HasLeave(long? given, RegistryTime time) => given is { } moment && time.Since(moment) < CopyRules.Leave + RegistryClock.Tolerance;

    /// <summary>Reads what all nodes may know.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="isComplete">Whether rented machines are included that have not been heard of for long: clusters have thousands of them after a year, and no node needs them.</param>
    public static async Task<ClusterState> ViewAsync(RegistryTransaction transaction, bool isComplete)
    {
        var nodes = (await NodesAsync(transaction)).Where(node => isComplete || node.Node.IsDurable || node.Reported is not { } reported
            || transaction.Time.Since(reported) < (node.Node.State == NodeState.Revoked ? Patience.Certificate : Patience.Vanished))
            .Select(node => node.Node with { IsHeard = node.Reported is { } reported && transaction.Time.Since(reported) < Patience.CertificateOf(node.Node.Role) }).ToArray();
        return new ClusterState
        {
            Registry = transaction.Version,
            Nodes = [.. nodes.Where(node => node.State != NodeState.Revoked)],
            Revoked = [.. nodes.Where(node => node.State == NodeState.Revoked).Select(node => node.Id)],
            Rules = await RulesAsync(transaction.Session),
            Problem = transaction.IsInConflict ? Conflict(transaction.Version.Epoch) : null,
        };
    }

    /// <summary>What two registries with one epoch mean.</summary>
    public static string Conflict(long epoch) =>
        $"Two coordinators were promoted separately, and both registries have epoch {epoch}. No copy can be dropped until you run 'holdfast cluster promote' on the one to keep";

    private static ClusterNode ReadNode(ISqlRow row) => new()
    {
        Id = row.Text(0),
        Name = row.Text(1),
        Role = (NodeRole)row.Int64(2),
        State = (NodeState)row.Int64(3),
        Zone = row.TextOrNull(4),
        Addresses = JsonSerializer.Deserialize(row.Text(5), RegistryJson.Default.IReadOnlyListString)!,
        Version = row.Text(6),
        IsLeaving = row.Flag(7),
        Joined = row.Clock(8),
        Seen = row.ClockOrNull(9),
        IsCloned = row.Int64(12) == 2,
        Inherits = ReadInherits(row, 13),
    };
}

/// <summary>Lists and rules, as they are in columns.</summary>
[JsonSourceGenerationOptions(IgnoreReadOnlyProperties = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ReplicationRule))]
[JsonSerializable(typeof(DeletedFiles))]
[JsonSerializable(typeof(SetReport))]
[JsonSerializable(typeof(ReceiverReport))]
[JsonSerializable(typeof(SetDelivery))]
[JsonSerializable(typeof(IReadOnlyList<InheritedTree>))]
[JsonSerializable(typeof(IReadOnlyList<string>))]
internal sealed partial class RegistryJson : JsonSerializerContext;
