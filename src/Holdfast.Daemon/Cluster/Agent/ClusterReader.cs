using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Cluster;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Tells who belongs to the cluster, and how safe its data is.</summary>
/// <param name="stateDirectory">Directory of the state.</param>
/// <param name="open">Opens the registry; null when the process may not.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterReader(string stateDirectory, Func<CancellationToken, ValueTask<IRegistry>>? open, TimeProvider time)
{
    private const int MaxFiles = 10;

    /// <summary>A node that is silent for longer has probably gone.</summary>
    internal static readonly TimeSpan Silence = TimeSpan.FromSeconds(45);

    /// <summary>Copies take some time; only what takes longer is told as a risk.</summary>
    internal static readonly TimeSpan Default = TimeSpan.FromMinutes(5);

    // A change that has reached no copy for longer is no ordinary loss when its machine vanishes.
    private static readonly TimeSpan LastMoments = TimeSpan.FromSeconds(90);

    /// <summary>What a coordinator last answered this process; null for what is kept of earlier answers.</summary>
    public CoordinatorAnswer? LastAnswer { get; init; }

    /// <summary>Reads it.</summary>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    public async Task<ClusterRow> ReadAsync(CancellationToken cancellation)
    {
        if (ClusterIdentity.Load(stateDirectory, time) is not { } identity) return new ClusterRow();
        var others = Others(identity);
        if (identity.Role != NodeRole.Coordinator || open is null) return others;
        IRegistry registry;
        try { registry = await open(cancellation); }
        catch (RegistryException e) when (e.Refusal == RegistryRefusal.Standby) { return others; }
        var view = await registry.ReadAsync(cancellation);
        var stores = (await registry.StoresAsync(cancellation)).ToLookup(one => one.Node, one => one.Store);
        var names = view.Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        var trees = new List<ClusterTreeRow>();
        foreach (var known in await registry.TreesAsync(time.GetUtcNow(), cancellation))
        {
            var tree = HasClones(names.GetValueOrDefault(known.Tree.Node), identity.Id) ? OfClones(known) : known;
            var files = tree.FilesAtRisk > 0 ? await registry.FilesAtRiskAsync(tree.Tree, MaxFiles, cancellation) : [];
            trees.Add(Tree(tree, files, names, identity.Id));
        }
        var parts = await registry.PartsAsync(cancellation);
        return new ClusterRow
        {
            Node = identity.Name,
            Coordinator = true,
            Parts = [.. parts.Select(part => Part(part, names))],
            Problem = view.Problem,
            Nodes = [.. view.Nodes.Select(node => Node(node, stores[node.Id], time.GetUtcNow())).OrderBy(node => node.Name, StringComparer.Ordinal)],
            FilesAtRisk = trees.Where(tree => tree.State != "vanished").Sum(tree => tree.FilesAtRisk),
            BytesAtRisk = trees.Where(tree => tree.State != "vanished").Sum(tree => tree.BytesAtRisk),
            Trees = [.. trees.OrderBy(tree => Array.IndexOf(Order, tree.State)).ThenBy(tree => tree.Node, StringComparer.Ordinal).ThenBy(tree => tree.Share, StringComparer.Ordinal)],
        };
    }

    private bool HasClones(ClusterNode? node, string reader) => node is { IsCloned: true } && !IsSilent(node, reader);

    // Their reports are not taken, so it is not known what they have written.
    private static TreeStatus OfClones(TreeStatus tree) => tree with
    {
        Current = 0,
        IsUnknown = true,
        IsUnreadable = true,
        Reason = "two machines use the identity of its node; on both, run with a new token: holdfast cluster join --again",
    };

    // Other nodes do not ask the registry. What the daemon last heard is newer than what it keeps in its file.
    private ClusterRow Others(ClusterIdentity identity)
    {
        var view = LastAnswer?.View ?? identity.View;
        var nodes = view?.Nodes ?? [];
        var silence = LastAnswer is { } last ? time.GetUtcNow() - last.Time : TimeSpan.Zero;
        // The coordinator answered when it had noted this node's report, by its own clock.
        if (LastAnswer is { } answer && nodes.FirstOrDefault(node => node.Id == identity.Id)?.Seen is { } then) nodes = [.. nodes.Select(node => node with { Seen = answer.Time - (then - node.Seen) })];
        return new ClusterRow
        {
            Node = identity.Name,
            Problem = view is { MustJoinAgain: true } ? ClusterAgent.Cloned : view?.Problem ?? (silence > Silence ? $"no coordinator has answered for {HumanFormat.Time(silence)}; this is what the last one answered" : null),
            Nodes = [.. nodes.Select(node => Node(node, [], time.GetUtcNow() - silence)).OrderBy(node => node.Name, StringComparer.Ordinal)],
        };
    }

    /// <summary>Bytes that have fewer copies than configured; 0 on nodes that are not told, which are all but coordinators.</summary>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    public async Task<long> SumAtRiskAsync(CancellationToken cancellation)
    {
        if (open is null || ClusterIdentity.Load(stateDirectory, time) is not { Role: NodeRole.Coordinator }) return 0;
        return (await ReadAsync(cancellation)).BytesAtRisk;
    }

    /// <summary>Reads what a replication job checks besides: the stores for copies, and the trees of which many files were deleted.</summary>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    public async Task<(IReadOnlyList<HeldStore> Stores, IReadOnlyList<DeletedTree> Deletions)> ReadChecksAsync(CancellationToken cancellation)
    {
        if (open is null) return ([], []);
        var registry = await open(cancellation);
        var names = (await registry.ReadAsync(cancellation)).Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        var leaving = (await registry.CopiesAsync(null, cancellation)).SelectMany(one => one.Copies)
            .Where(copy => copy.IsMoving || copy.Surplus is not null).ToLookup(copy => copy.Holder?.Store.Place, copy => copy.Bytes);
        return
        (
            [.. (await registry.StoresAsync(cancellation)).Select(one => new HeldStore(NameOf(one.Node, names), one.Store, names.GetValueOrDefault(one.Node)?.Seen is { } seen && time.GetUtcNow() - seen <= Silence)
            {
                Leaving = leaving[one.Store.Place].Sum(),
            })],
            [.. (await registry.TreesAsync(time.GetUtcNow(), cancellation)).Where(tree => tree is { Deleted: not null, IsForgotten: false }).Select(tree => new DeletedTree(NameOf(tree.Tree.Node, names), tree.Tree.Share, tree.Rule, tree.Deleted!))]
        );
    }

    private static readonly string[] Order = ["lost", "at_risk", "copying", "not_replicated", "removing", "safe", "vanished"];

    private static ClusterNodeRow Node(ClusterNode node, IEnumerable<StoreReport> stores, DateTimeOffset now) => new()
    {
        Id = node.Id,
        Name = node.Name,
        Role = node.Role.ToString().ToLowerInvariant(),
        State = node.State is NodeState.Draining or NodeState.Suspended ? node.State.ToString().ToLowerInvariant()
            : node.Seen is not { } seen ? "never_seen" : now - seen > Silence ? "silent"
            : node.IsCloned ? "suspended" : node.IsLeaving ? "leaving" : "online",
        Seen = node.Seen,
        Zone = node.Zone,
        Addresses = node.Addresses,
        Version = node.Version.Length > 0 ? node.Version : null,
        Stores = [.. stores.Select(store => new ClusterStoreRow { Name = store.Name, Total = store.Total, Free = store.Free, Present = store.IsPresent })],
    };

    private ClusterPartRow Part(PartStatus part, Dictionary<string, ClusterNode> nodes) => new()
    {
        Job = part.Job.Job,
        Destination = part.Job.Destination,
        Part = part.Part,
        Parts = part.Job.Parts,
        State = part.IsHeld ? "running" : !part.IsOpen ? "done" : part.Unable.Count > 0 ? "failed" : "waiting",
        Node = part.Node is { } node ? NameOf(node, nodes) : null,
        Details = part.Text.Length > 0 ? part.Text : null,
        Done = time.GetUtcNow() - part.Age,
    };

    private ClusterTreeRow Tree(TreeStatus tree, IReadOnlyList<FileAtRisk> files, Dictionary<string, ClusterNode> nodes, string reader) => new()
    {
        Share = tree.Tree.Share,
        Node = nodes.GetValueOrDefault(tree.Tree.Node)?.Name ?? CopyRuns.NodeDirectoryOf(tree.OriginName, tree.Tree.Node),
        State = StateOf(tree, files, nodes.GetValueOrDefault(tree.Tree.Node), reader),
        Job = tree.Rule,
        Copies = tree.Copies,
        Current = CountCurrent(tree, files, nodes.GetValueOrDefault(tree.Tree.Node), reader),
        Ephemeral = tree.IsEphemeral,
        FilesAtRisk = tree.FilesAtRisk,
        BytesAtRisk = tree.BytesAtRisk,
        Unknown = tree.IsUnknown,
        Since = tree.Since,
        Reason = tree.Reason,
        Vanished = VanishedAt(tree, nodes.GetValueOrDefault(tree.Tree.Node), reader),
        CopiedUntil = VanishedAt(tree, nodes.GetValueOrDefault(tree.Tree.Node), reader) is { } end && tree.Holders.Any(copy => copy.WasComplete)
            ? CopiedUntil(tree, files, nodes.GetValueOrDefault(tree.Tree.Node) is { Seen: null } unseen && unseen.Joined < end ? unseen.Joined : end) : null,
        Files = [.. files.Select(file => new ClusterFileRow { Path = file.Path.ToString(), PathB64 = file.Path.Utf8 is null ? Convert.ToBase64String(file.Path.Bytes) : null, Bytes = file.Size, Copies = file.Copies, Since = file.Since })],
        Holders = [.. tree.Holders.Select(copy => new ClusterCopyRow { Node = NameOf(copy.Node, nodes), Store = copy.Store, Current = copy.IsCurrent, Files = copy.Files, Bytes = copy.Bytes, Confirmed = copy.Confirmed, Missing = copy.Missing })],
        Next = [.. tree.Next.Select(place => new ClusterPlaceRow(NameOf(place.Node, nodes), place.Store))],
    };

    // No copy can have more of a machine that has vanished, also while another copy cannot be read.
    private int CountCurrent(TreeStatus tree, IReadOnlyList<FileAtRisk> files, ClusterNode? node, string reader)
    {
        var isGone = node is null ? tree.IsOnlyInCopies : VanishedAt(tree, node, reader) is not null;
        return StateOf(tree, files, node, reader) == "vanished" || (isGone && tree.Holders.Any(copy => copy.IsUnreadable))
            ? tree.Holders.Count(copy => copy.WasComplete) : tree.Current;
    }

    private string StateOf(TreeStatus tree, IReadOnlyList<FileAtRisk> files, ClusterNode? node, string reader)
    {
        if (tree.IsForgotten) return "removing";
        if (tree.Rule is null) return "not_replicated";
        if (tree is { FilesAtRisk: 0, IsUnknown: false }) return "safe";
        // Its store may only be away, so nothing is known to be lost.
        if (tree.Holders.Any(copy => copy.IsUnreadable)) return "at_risk";
        if (node is null && tree.IsOnlyInCopies && tree.Holders.Count(copy => copy.WasComplete) >= tree.Copies) return "vanished";
        var (now, isSilent) = (time.GetUtcNow(), IsSilent(node, reader));
        // Rented machines vanish every day, with what they wrote in their last moments.
        if (VanishedAt(tree, node, reader) is { } end && tree.Holders.Count(copy => copy.WasComplete) is > 0 and var copies
            && !IsLate(tree, files, end) && !files.Any(file => file.Copies == 0 && IsLate(file, end, LastMoments)))
            return copies < tree.Copies && now - end > Default ? "at_risk" : "vanished";
        // What a silent node read on another machine is still there.
        if (isSilent && tree is { IsEphemeral: true, IsRemote: false }) return "lost";
        return isSilent || tree.IsUnreadable || IsLate(tree, files, now) ? "at_risk" : "copying";
    }

    // Whoever reads this is there, even if its own report is late after a restart.
    private bool IsSilent(ClusterNode? node, string reader) =>
        node?.Id != reader && (node?.Seen is not { } seen || time.GetUtcNow() - seen > Silence);

    private DateTimeOffset? VanishedAt(TreeStatus tree, ClusterNode? node, string reader) =>
        !tree.IsEphemeral ? null : tree.IsRemote ? tree.Ended : IsSilent(node, reader) ? node?.Seen ?? tree.Ended : null;

    private static DateTimeOffset CopiedUntil(TreeStatus tree, IReadOnlyList<FileAtRisk> files, DateTimeOffset end)
    {
        var isNamed = !tree.IsUnknown && files.Count >= tree.FilesAtRisk;
        var first = isNamed ? files.Where(file => file.Copies == 0).Min(file => (DateTimeOffset?)file.Since) : tree.Since;
        return first < end ? first.Value : end;
    }

    // A large file that keeps changing is copied at long intervals. Its copies are late only if the next one is.
    private static bool IsLate(TreeStatus tree, IReadOnlyList<FileAtRisk> files, DateTimeOffset now)
    {
        if (now - tree.Since <= Default) return false;
        var hasCopies = tree.Holders.Count(copy => copy is { Files: > 0, Missing: 0 }) >= tree.Copies;
        if (!hasCopies || tree.IsUnknown || files.Count < tree.FilesAtRisk) return true;
        return files.Any(file => IsLate(file, now, Default));
    }

    private static bool IsLate(FileAtRisk file, DateTimeOffset now, TimeSpan limit) =>
        now - file.Since > limit && now - file.Since > 2 * ChangingFiles.MinDistanceOfShare(file.Size);

    /// <summary>The name of a node, or the beginning of its id when it is not known.</summary>
    internal static string NameOf(string node, Dictionary<string, ClusterNode> nodes) => nodes.GetValueOrDefault(node)?.Name ?? ClusterNode.ShortId(node);
}

/// <summary>A store that can hold copies.</summary>
/// <param name="Node">Name of its node.</param>
/// <param name="Store">The store.</param>
/// <param name="IsOnline">Whether the node reports.</param>
internal sealed record HeldStore(string Node, StoreReport Store, bool IsOnline)
{
    /// <summary>Bytes of its copies that are moving to other stores, or being dropped.</summary>
    public long Leaving { get; init; }
}

/// <summary>A tree of which many files were deleted.</summary>
/// <param name="Node">Name of its node.</param>
/// <param name="Share">Name under which the node shares it.</param>
/// <param name="Rule">The rule that asks for copies.</param>
/// <param name="Deleted">What was deleted.</param>
internal sealed record DeletedTree(string Node, string Share, string? Rule, DeletedFiles Deleted);
