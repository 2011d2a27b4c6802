using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Daemon.Cluster;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster;

/// <summary>Nodes that join, report and read each other's trees.</summary>
[Trait("lane", "slow")]
public sealed class PeerNetworkTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_tree_is_read_from_a_node_whether_it_can_be_reached_or_not(bool isReachable)
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var source = await AddAsync(cluster, "source", isReachable);
        var files = source.Trees.PathOf("games");
        for (var i = 0; i < 300; i++) await File.WriteAllTextAsync(Path.Combine(files, $"{i:000}"), $"content {i}", Cancellation);
        await using var tree = await cluster.First.Network.OpenTreeAsync(source.Identity.Id, source.Tree("games"), null, Cancellation);
        var entries = await tree.ListAsync(ListRequest.Everything, Cancellation).Where(entry => entry.IsFile).ToArrayAsync(Cancellation);
        Assert.Equal(300, entries.Length);
        var read = new string[300];
        await Parallel.ForAsync(0, 300, new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = Cancellation }, async (i, token) => read[i] = Encoding.UTF8.GetString(await ReadAsync(tree, entries[i])));
        Assert.Equal(Enumerable.Range(0, 300).Select(i => $"content {i}"), read);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_what_changed_of_a_large_file_is_transferred(bool isReachable)
    {
        using var directory = new TempDirectory();
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var source = await AddAsync(cluster, "source", isReachable);
        var content = RandomNumberGenerator.GetBytes(100 << 20);
        await File.WriteAllBytesAsync(Path.Combine(directory.Path, "file"), content, Cancellation);
        for (var i = 0; i < 50; i++) content[i * 2_000_000]++;
        await File.WriteAllBytesAsync(Path.Combine(source.Trees.PathOf("games"), "file"), content, Cancellation);
        await using var basis = LocalStore.Open("basis", directory.Path, new LocalStoreOptions());
        await using var tree = await cluster.First.Network.OpenTreeAsync(source.Identity.Id, source.Tree("games"), basis, Cancellation);
        var entry = await tree.StatAsync(TreePath.From("file"), Cancellation);
        var read = await ReadAsync(tree, entry!);
        Assert.True(content.AsSpan().SequenceEqual(read));
    }

    [Fact]
    public async Task A_reading_that_is_given_up_leaves_the_connection_to_others()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var source = await AddAsync(cluster, "source", isReachable: false);
        await File.WriteAllBytesAsync(Path.Combine(source.Trees.PathOf("games"), "file"), new byte[30 << 20], Cancellation);
        await using var tree = await cluster.First.Network.OpenTreeAsync(source.Identity.Id, source.Tree("games"), null, Cancellation);
        var entry = (await tree.StatAsync(TreePath.From("file"), Cancellation))!;
        // More than may be transferred at once: each must make room for the next.
        for (var i = 0; i < 20; i++)
        {
            await using var reader = await tree.OpenReadAsync(entry, Cancellation);
            await reader.ReadAsync(new byte[1000], Cancellation);
        }
        Assert.Equal(30 << 20, (await ReadAsync(tree, entry)).Length);
    }

    [Fact]
    public async Task Changes_are_told_when_they_happen_and_after_a_while_without_any()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var source = await AddAsync(cluster, "source", isReachable: true);
        source.Trees.PathOf("games");
        Assert.Equal(new ArchivedAmount(3, 10), await cluster.First.Network.ArchivedAsync(source.Tree("games"), TimeSpan.FromHours(3), Cancellation));
        Assert.Equal(ArchivedAmount.None, await cluster.First.Network.ArchivedAsync(source.Tree("nothing"), TimeSpan.FromHours(3), Cancellation));

        ValueTask<TreeChanges> Ask(TreePosition? after, TimeSpan patience) => cluster.First.Network.ChangesAsync(source.Identity.Id, source.Tree("games"), after, patience, Cancellation);
        var first = await Ask(null, TimeSpan.Zero);
        Assert.True(first.Scope.IsAll);
        Assert.Empty((await Ask(first.Position, TimeSpan.FromMilliseconds(1))).Scope.Items!);
        var next = Ask(first.Position, TimeSpan.FromMinutes(1));
        source.Trees.Change();
        Assert.Equal("changed", Assert.Single((await next).Scope.Items!).Path.ToString());
    }

    [Fact]
    public async Task A_missing_tree_and_an_unreachable_node_are_told_apart()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var source = await AddAsync(cluster, "source", isReachable: true);
        async Task<string> Fail(string node) => (await Assert.ThrowsAnyAsync<StoreException>(async () => await cluster.First.Network.OpenTreeAsync(node, source.Tree("none"), null, Cancellation))).Message;
        Assert.Contains("this node does not have none", await Fail(source.Identity.Id), StringComparison.Ordinal);
        var away = await cluster.JoinAsync("away", NodeRole.Source, Cancellation);
        Assert.Contains("it has no address", await Fail(away.Id), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_nodes_without_an_address_do_not_try_to_connect()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var (one, other) = (await AddAsync(cluster, "one", isReachable: false), await AddAsync(cluster, "other", isReachable: false));

        var error = await Assert.ThrowsAsync<StoreException>(async () => await one.Network.OpenTreeAsync(other.Identity.Id, other.Tree("games"), null, Cancellation));

        Assert.Equal("neither this node nor other has an address", error.Cause);
    }

    [Fact]
    public async Task A_suspended_node_is_cut_off_and_connects_again_when_it_may()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var source = await AddAsync(cluster, "source", isReachable: false);
        source.Trees.PathOf("games");
        cluster.Set(source.Identity.Id, NodeState.Suspended);
        await cluster.LoggedAsync("source: cannot connect to first");
        await Assert.ThrowsAnyAsync<StoreException>(async () => await cluster.First.Network.OpenTreeAsync(source.Identity.Id, source.Tree("games"), null, Cancellation));
        cluster.Set(source.Identity.Id, NodeState.Active);
        await cluster.LoggedAsync("first: source connected to this node", 2);
        await using var tree = await cluster.First.Network.OpenTreeAsync(source.Identity.Id, source.Tree("games"), null, Cancellation);
    }

    [Fact]
    public async Task A_restored_registry_admits_later_nodes_again_in_their_roles()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var late = await cluster.AddAsync("late", NodeRole.Ephemeral, false, Cancellation);
        cluster.Forget(late.Identity.Id);

        var view = await late.Network.ReportAsync(new NodeReport { Node = late.Identity.Id, Session = "s", Number = 1 }, Cancellation);

        Assert.Equal([("late", NodeRole.Ephemeral)], view.Nodes.Where(node => node.Id == late.Identity.Id).Select(node => (node.Name, node.Role)));
    }

    [Fact]
    public async Task Nodes_learn_from_a_holder_where_their_coordinator_has_moved()
    {
        var time = new TestTime(TimeProvider.System.GetUtcNow());
        await using var cluster = await TestCluster.StartAsync(Cancellation, time);
        var holder = await cluster.AddAsync("holder", NodeRole.Storage, true, Cancellation);
        var spot = await cluster.AddAsync("spot", NodeRole.Ephemeral, true, Cancellation);
        var report = new NodeReport { Node = spot.Identity.Id, Session = "s", Number = 1 };
        // It has joined after the self-backup.
        cluster.Forget(spot.Identity.Id);
        holder.Network.Update(cluster.View);
        await cluster.MoveFirstAsync(Cancellation);
        await Assert.ThrowsAsync<PeerException>(async () => await spot.Network.ReportAsync(report, Cancellation));
        await spot.Network.Searching;

        await cluster.First.Network.ReportAsync(report with { Node = cluster.First.Identity.Id }, Cancellation);
        await cluster.First.Network.Searching;
        time.Advance(TimeSpan.FromSeconds(15));
        await Assert.ThrowsAsync<PeerException>(async () => await spot.Network.ReportAsync(report, Cancellation));
        await spot.Network.Searching;

        var view = await spot.Network.ReportAsync(report, Cancellation);
        Assert.Equal(cluster.First.Network.Addresses, view.Nodes.Single(node => node.Name == "first").Addresses);
    }

    [Fact]
    public async Task A_holder_that_has_restarted_names_the_coordinator_that_it_follows()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var holder = await cluster.AddAsync("holder", NodeRole.Storage, true, Cancellation);
        var spot = await cluster.AddAsync("spot", NodeRole.Ephemeral, true, Cancellation);
        var report = new NodeReport { Node = spot.Identity.Id, Session = "s", Number = 1 };
        await cluster.MoveFirstAsync(Cancellation);
        holder.Network.Update(cluster.View);

        await Assert.ThrowsAsync<PeerException>(async () => await spot.Network.ReportAsync(report, Cancellation));
        await spot.Network.Searching;
        await spot.Network.ReportAsync(report, Cancellation);

        Assert.Equal(spot.Identity.Id, cluster.LastReport!.Node);
    }

    [Fact]
    public async Task A_coordinator_that_returns_learns_from_a_holder_that_it_was_replaced()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var holder = await cluster.AddAsync("holder", NodeRole.Storage, true, Cancellation);
        var successor = new RegistryVersion(2, "recovered", 1);
        holder.Network.Update(cluster.View with { Registry = successor });
        var report = new NodeReport { Node = cluster.First.Identity.Id, Session = "s", Number = 1 };

        await cluster.First.Network.ReportAsync(report, Cancellation);
        await cluster.First.Network.Searching;
        await cluster.First.Network.ReportAsync(report, Cancellation);

        Assert.Equal(successor, cluster.LastReport!.Registry);
    }

    [Fact]
    public async Task Holders_go_on_reading_while_no_coordinator_answers()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var holder = await cluster.AddAsync("holder", NodeRole.Storage, true, Cancellation);
        var source = await cluster.AddAsync("source", NodeRole.Ephemeral, false, Cancellation);
        await File.WriteAllTextAsync(Path.Combine(source.Trees.PathOf("games"), "file"), "x", Cancellation);
        await cluster.LoggedAsync("holder: source connected to this node");
        await cluster.First.Network.DisposeAsync();
        var report = new NodeReport { Node = holder.Identity.Id, Session = "s", Number = 1 };
        Assert.Contains("no coordinator answers", (await Assert.ThrowsAsync<PeerException>(async () => await holder.Network.ReportAsync(report, Cancellation))).Message, StringComparison.Ordinal);
        await using var tree = await holder.Network.OpenTreeAsync(source.Identity.Id, source.Tree("games"), null, Cancellation);
        Assert.Equal(2, await tree.ListAsync(ListRequest.Everything, Cancellation).CountAsync(Cancellation));
    }

    [Fact]
    public async Task Certificates_are_renewed_with_a_report_when_the_coordinator_says_so()
    {
        var time = new TestTime(TimeProvider.System.GetUtcNow());
        await using var cluster = await TestCluster.StartAsync(Cancellation, time);
        var source = await cluster.AddAsync("source", NodeRole.Ephemeral, true, Cancellation);
        var report = new NodeReport { Node = source.Identity.Id, Session = "s", Number = 1 };
        var first = source.Identity.Certificate.Thumbprint;
        await source.Network.ReportAsync(report, Cancellation);
        Assert.Equal(first, source.Identity.Certificate.Thumbprint);
        time.Advance(TimeSpan.FromDays(5));
        await source.Network.ReportAsync(report, Cancellation);
        Assert.NotEqual(first, source.Identity.Certificate.Thumbprint);
        Assert.Equal(time.GetUtcNow().AddDays(7), PeerCertificate.Of(source.Identity.Certificate)!.Until, TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task A_clock_of_a_coordinator_that_is_ahead_shuts_no_node_out()
    {
        var time = new TestTime(TimeProvider.System.GetUtcNow());
        await using var cluster = await TestCluster.StartAsync(Cancellation, time);
        var source = await cluster.AddAsync("source", NodeRole.Ephemeral, true, Cancellation);
        var report = new NodeReport { Node = source.Identity.Id, Session = "s", Number = 1 };
        await source.Network.ReportAsync(report, Cancellation);
        cluster.UpdateNodes();
        time.Advance(TimeSpan.FromDays(10));
        Assert.Equal(2, (await source.Network.ReportAsync(report, Cancellation)).Nodes.Count);
    }

    [Fact]
    public async Task A_token_of_another_cluster_is_never_sent()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        using var directory = new TempDirectory();
        var token = cluster.Token(NodeRole.Source);
        var refusal = await Assert.ThrowsAsync<JoinException>(() => Holdfast.Daemon.Cluster.Peers.JoinClient.JoinAsync(directory.Path, token with { Fingerprint = new string('0', 64) }, "x", TimeProvider.System, Cancellation));
        Assert.Contains("not the one the token was made for", refusal.Message, StringComparison.Ordinal);
        Assert.Null(ClusterIdentity.Load(directory.Path));
        // It was not used up.
        Assert.Equal(NodeRole.Source, (await Holdfast.Daemon.Cluster.Peers.JoinClient.JoinAsync(directory.Path, token, "x", TimeProvider.System, Cancellation)).Role);
        await Assert.ThrowsAsync<JoinException>(() => Holdfast.Daemon.Cluster.Peers.JoinClient.JoinAsync(directory.Path, token, "x", TimeProvider.System, Cancellation));
    }

    private static async Task<TestNode> AddAsync(TestCluster cluster, string name, bool isReachable)
    {
        var node = await cluster.AddAsync(name, NodeRole.Ephemeral, isReachable, Cancellation);
        if (!isReachable) await cluster.LoggedAsync($"first: {name} connected to this node");
        return node;
    }

    private static async Task<byte[]> ReadAsync(IStore store, Entry entry)
    {
        await using var reader = await store.OpenReadAsync(entry, Cancellation);
        using var content = new MemoryStream();
        var piece = new byte[256 << 10];
        while (await reader.ReadAsync(piece, Cancellation) is { IsEnd: false } block)
        {
            content.Write(piece, 0, block.Length);
            content.SetLength(content.Length + block.Hole);
            content.Position = content.Length;
        }
        return content.ToArray();
    }
}
