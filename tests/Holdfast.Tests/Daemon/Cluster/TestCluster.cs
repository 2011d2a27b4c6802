using System.Collections.Concurrent;
using System.Net;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Daemon.Cluster;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Cluster.Peers;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster;

/// <summary>Nodes with real connections between them, on this machine, and a coordinator that keeps in memory who is there.</summary>
internal sealed class TestCluster : ICoordinator, IAsyncDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly ConcurrentDictionary<string, ClusterNode> _nodes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, NodeRole> _tokens = new(StringComparer.Ordinal);
    private readonly List<TestNode> _running = [];
    private int _change;

    private TestCluster(TimeProvider time) => Time = time;

    /// <summary>The clock of all nodes.</summary>
    public TimeProvider Time { get; }

    /// <summary>Where nodes are served.</summary>
    private IPAddress Address { get; init; } = IPAddress.Loopback;

    /// <summary>Gets each line of the log.</summary>
    private Action<string>? OnLogged { get; init; }

    /// <summary>The first coordinator.</summary>
    public TestNode First { get; private set; } = null!;

    /// <summary>What the registry says now.</summary>
    public ClusterState View => new()
    {
        Registry = new RegistryVersion(1, "test", Interlocked.Increment(ref _change)),
        Nodes = [.. _nodes.Values.Where(node => node.State != NodeState.Revoked)],
        Revoked = [.. _nodes.Values.Where(node => node.State == NodeState.Revoked).Select(node => node.Id)],
    };

    /// <summary>The last report that the registry took.</summary>
    public NodeReport? LastReport { get; private set; }

    /// <summary>Lines that nodes logged.</summary>
    public ConcurrentQueue<string> Log { get; } = new();

    private Eventually Logged { get; } = new();

    /// <summary>Returns when nodes have logged a line so many times.</summary>
    public Task LoggedAsync(string line, int times = 1) => Logged.UntilAsync(() => Log.Count(logged => logged.Contains(line, StringComparison.Ordinal)) >= times, line);

    /// <summary>Makes a cluster of one coordinator.</summary>
    public static async Task<TestCluster> StartAsync(CancellationToken cancellation, TimeProvider? time = null, IPAddress? address = null, Action<string>? told = null)
    {
        var cluster = new TestCluster(time ?? TimeProvider.System) { Address = address ?? IPAddress.Loopback, OnLogged = told };
        var identity = ClusterIdentity.Create(cluster._directory.Make("first"), "first", cluster.Time);
        cluster._nodes[identity.Id] = new ClusterNode { Id = identity.Id, Name = "first", Role = NodeRole.Coordinator };
        cluster.First = await cluster.StartAsync(identity, isReachable: true, cancellation);
        return cluster;
    }

    /// <summary>A token for machines that join.</summary>
    public JoinTokenText Token(NodeRole role)
    {
        var secret = JoinTokenText.NewSecret();
        _tokens[Convert.ToHexString(JoinTokenText.Digest(secret))] = role;
        return new JoinTokenText(First.Network.Addresses, PeerCertificate.FingerprintOf(First.Identity.Root), secret);
    }

    /// <summary>Lets a machine join, without starting it.</summary>
    public Task<ClusterIdentity> JoinAsync(string name, NodeRole role, CancellationToken cancellation) =>
        JoinClient.JoinAsync(_directory.Make(name), Token(role), name, Time, cancellation);

    /// <summary>Lets a machine join and starts it. One that is not reachable connects to the others itself.</summary>
    public async Task<TestNode> AddAsync(string name, NodeRole role, bool isReachable, CancellationToken cancellation) =>
        await StartAsync(await JoinAsync(name, role, cancellation), isReachable, cancellation);

    /// <summary>Starts the first coordinator at another address, of which no node is told.</summary>
    public async Task MoveFirstAsync(CancellationToken cancellation)
    {
        var (before, others) = (First, _running.ToArray());
        _running.Clear();
        First = await StartAsync(before.Identity, isReachable: true, cancellation);
        await before.Network.DisposeAsync();
        _running.InsertRange(0, others);
    }

    /// <summary>Sets the state of a node, and tells all.</summary>
    public void Set(string node, NodeState state)
    {
        _nodes[node] = _nodes[node] with { State = state };
        UpdateNodes();
    }

    /// <summary>Lets a node fetch a tree of the machine that it replaces.</summary>
    public void Inherit(string node, TreeId tree) => _nodes[node] = _nodes[node] with { Inherits = [new InheritedTree(tree, [], 0)] };

    /// <summary>Tells all nodes who is there.</summary>
    public void UpdateNodes()
    {
        foreach (var node in _running) node.Network.Update(View);
    }

    /// <inheritdoc/>
    public ValueTask<JoinAnswer> JoinAsync(JoinRequest request, CancellationToken cancellation)
    {
        if (!_tokens.TryRemove(Convert.ToHexString(JoinTokenText.Digest(request.Secret)), out var role)) throw new JoinException("the join token is not valid");
        var id = ClusterAuthority.IdOf(request.Request);
        var certificates = First.Identity.Authority!.Issue(request.Request, request.Name, role);
        _nodes[id] = new ClusterNode { Id = id, Name = request.Name, Role = role };
        return ValueTask.FromResult(new JoinAnswer(certificates, request.Name, View));
    }

    /// <summary>Forgets a node, as a registry that was restored from before it joined.</summary>
    public void Forget(string node) => _nodes.TryRemove(node, out _);

    /// <inheritdoc/>
    public ValueTask ReadmitAsync(ClusterNode node, CancellationToken cancellation)
    {
        _nodes[node.Id] = node;
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask<ClusterState> ReportAsync(NodeReport report, CancellationToken cancellation)
    {
        if (!_nodes.TryGetValue(report.Node, out var node)) throw new RegistryException("the node is not known", RegistryRefusal.UnknownNode);
        LastReport = report;
        _nodes[report.Node] = node with { Addresses = report.Addresses, IsHeard = true };
        return ValueTask.FromResult(View);
    }

    /// <inheritdoc/>
    public ValueTask<DropDecision> RequestDropAsync(DropRequest request, CancellationToken cancellation) => ValueTask.FromResult(new DropDecision(1, TimeSpan.Zero, "copies are too few"));

    /// <inheritdoc/>
    public ValueTask<PartAnswer> TakePartAsync(PartRequest request, CancellationToken cancellation) =>
        ValueTask.FromResult(new PartAnswer(new PartLease(request.Job.Parts, 7, PartLease.Use), 0, 0));

    /// <inheritdoc/>
    public ValueTask<PartAnswer> ReportPartAsync(PartReport report, CancellationToken cancellation) => ValueTask.FromResult(new PartAnswer(null, 0, 0));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var node in _running.AsEnumerable().Reverse()) await node.Network.DisposeAsync();
        _directory.Dispose();
    }

    private async Task<TestNode> StartAsync(ClusterIdentity identity, bool isReachable, CancellationToken cancellation)
    {
        var trees = new TestTrees(_directory.Make($"trees-{identity.Name}"), identity.Id);
        var network = await PeerNetwork.StartAsync(identity, new PeerNetworkOptions
        {
            Config = new ClusterConfig { Listen = isReachable ? new ListenAddress(Address, 0) : ListenAddress.Off },
            Trees = trees,
            Coordinator = identity.Role == NodeRole.Coordinator ? this : null,
            Log = new Log(Time, LogLevel.Debug, new Sink(identity.Name, this)),
            Time = Time,
            Random = new Random(1),
        }, cancellation);
        var node = new TestNode(identity, network, trees);
        _running.Add(node);
        _nodes[identity.Id] = _nodes[identity.Id] with { Addresses = network.Addresses };
        UpdateNodes();
        return node;
    }

    private sealed class Sink(string name, TestCluster cluster) : ILogSink
    {
        public void Write(LogRecord record)
        {
            var line = $"{name}: {record.Message}";
            cluster.Log.Enqueue(line);
            cluster.OnLogged?.Invoke(line);
            cluster.Logged.Notify();
        }
    }
}

/// <summary>A running node.</summary>
internal sealed record TestNode(ClusterIdentity Identity, PeerNetwork Network, TestTrees Trees)
{
    /// <summary>A tree that it shares.</summary>
    public TreeId Tree(string share) => new(Identity.Id, share);
}

/// <summary>Directories as trees.</summary>
internal sealed class TestTrees(string root, string node) : ISharedTrees
{
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _generation;

    /// <summary>Opens the store of a share; null for the usual one.</summary>
    public Func<string, IStore>? Open { get; set; }

    /// <summary>Directory of a share, which exists from then on.</summary>
    public string PathOf(string share) => Directory.CreateDirectory(Path.Combine(root, share)).FullName;

    /// <summary>Something changed.</summary>
    public void Change()
    {
        Interlocked.Increment(ref _generation);
        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <inheritdoc/>
    public ISharedTree? Find(TreeId tree) => tree.Node == node && Directory.Exists(Path.Combine(root, tree.Share)) ? new Tree(this, tree.Share) : null;

    private sealed class Tree(TestTrees trees, string share) : ISharedTree
    {
        public ValueTask<IStore> OpenAsync(CancellationToken cancellation) =>
            ValueTask.FromResult(trees.Open?.Invoke(share) ?? LocalStore.Open(share, trees.PathOf(share), new LocalStoreOptions()));

        public ValueTask<ArchivedAmount> ArchivedAsync(TimeSpan within, CancellationToken cancellation) => ValueTask.FromResult(new ArchivedAmount((long)within.TotalHours, 10));

        public async ValueTask<TreeChanges> ChangesAsync(TreePosition? after, TimeSpan patience, CancellationToken cancellation)
        {
            TreePosition Now() => new("session", Interlocked.Read(ref trees._generation));
            var changed = trees._changed.Task;
            if (after is null) return new TreeChanges(Now(), Scope.All);
            if (after == Now()) await changed.WaitAsync(patience, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            return new TreeChanges(Now(), after == Now() ? Scope.Of([]) : Scope.Of([new ScopeItem(TreePath.From("changed"), true)]));
        }
    }
}
