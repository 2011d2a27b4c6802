using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>Clusters that change, with the built program: the first coordinator is gone for good, or a store becomes too full.</summary>
[Trait("row", "C1")]
public sealed class ClusterChangeTests : IDisposable
{
    private const string Store = "  copies: { kind: local, path: \"{data}/copies\", max-full: 99%, target-full: 98%, min-free: 0.1% }\n";
    private const string Job = "jobs:\n  keep: { kind: replicate, shares: games, to: copies, copies: 1 }\n";
    private readonly ClusterFixture _scene = new();

    public void Dispose() => _scene.Dispose();

    [Fact]
    [Trait("lane", "slow")]
    public async Task Another_coordinator_takes_over_when_it_is_promoted()
    {
        var hub = Make("hub", Job);
        var second = Make("second", "", isInMemory: true);
        var spot = _scene.Make("spot", "stores:\n  games: { kind: local, path: \"{data}/games\", share: games }\n");
        spot.Write("games/first", "first");
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        await JoinAsync(hub, second, "coordinator");
        await JoinAsync(hub, spot, "source");
        await hub.UntilAsync(row => row.Nodes.Count == 3 && row.Trees is [{ State: "safe" }], "a copy");
        // Until it is promoted, the second one is a node like others.
        Assert.False((await second.ReadAsync()).Coordinator);
        var refused = await second.RunAsync("cluster", "token");
        Assert.Contains("This coordinator is on standby", refused.Error, StringComparison.Ordinal);
        Assert.Contains("only nodes with the role coordinator can be promoted: hub, second", (await spot.RunAsync("cluster", "promote")).Error, StringComparison.Ordinal);

        await hub.Daemon!.KillAsync();
        var promoted = await second.RunAsync("cluster", "promote");
        Assert.True(promoted.Code == 0, promoted.Error);
        Assert.Contains("second is the coordinator now (epoch 2)", promoted.Output, StringComparison.Ordinal);
        Assert.Contains("Jobs of the earlier coordinator that go on: keep.", promoted.Output, StringComparison.Ordinal);

        // Nodes join, and data is copied.
        var late = _scene.Make("late", "stores:\n  games: { kind: local, path: \"{data}/games\", share: games }\n");
        late.Write("games/late", "late");
        await JoinAsync(second, late, "ephemeral");
        spot.Write("games/later", "later");
        await second.UntilAsync(row => row.Trees.Count == 2 && row.Trees.Any(tree => tree is { Node: "late", State: "safe" }), "a copy of the new node");

        // The first one comes back. It answers nothing any more, and is a node like others.
        await hub.StartAsync();
        await second.UntilAsync(row => row.Nodes.Single(node => node.Name == "hub").State == "online" && row.Trees.All(tree => tree.State == "safe"), "the first coordinator to report to the second");
        await Eventually.PollAsync(() => hub.RunAsync("cluster", "token"), answer => answer.Error.Contains("another coordinator was promoted", StringComparison.Ordinal), _ => $"the first coordinator to step down\n{hub.Daemon!.Log}", ClusterFixture.Patience);
        Assert.True((await second.ReadAsync()).Coordinator);
        // While the first one was away, the second one may have begun to replace its copy, and then keeps both for a day. It knows of those that there are.
        string[] Holding() => [.. new[] { hub, second }.Where(machine => Find(machine, "first").Length == 1).Select(machine => machine.Name)];
        Assert.NotEmpty(Holding());
        await second.UntilAsync(row => row.Trees.Single(tree => tree.Node == "spot").Holders.Select(copy => copy.Node).Order(StringComparer.Ordinal).SequenceEqual(Holding()), "the copies to be known");
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task A_copy_moves_from_a_store_that_is_too_full()
    {
        var hub = Make("hub", Job);
        var other = Make("other", "", isInMemory: true);
        var spot = _scene.Make("spot", "stores:\n  games: { kind: local, path: \"{data}/games\", share: games }\n");
        spot.Write("games/first", "first");
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        await JoinAsync(hub, spot, "source");
        await hub.UntilAsync(row => row.Trees is [{ State: "safe" }], "a copy");
        Assert.Single(Find(hub, "first"));
        await JoinAsync(hub, other, "storage");

        await hub.Daemon!.KillAsync();
        hub.Configure(hub.Configuration.Replace("max-full: 99%, target-full: 98%", "max-full: 0.2%, target-full: 0.1%", StringComparison.Ordinal));
        await hub.StartAsync();
        await hub.UntilLoggedAsync("dropped a copy", "the copy to be dropped");
        Assert.Empty(Find(hub, "first"));
        Assert.Single(Find(other, "first"));
        Assert.Contains("its store is too full", (await hub.RunAsync("history", "--json")).Output, StringComparison.Ordinal);
        await hub.UntilAsync(row => row.Trees is [{ State: "safe", Holders: [{ Node: "other" }] }], "the other copy alone");
    }

    private ClusterMachine Make(string name, string jobs, bool isInMemory = false)
    {
        var machine = _scene.Make(name, $"cluster: {{ listen: \"127.0.0.1:{ClusterFixture.FreePort()}\" }}\nstores:\n{Store}{jobs}", isInMemory);
        Directory.CreateDirectory(machine.At("copies"));
        return machine;
    }

    private static string[] Find(ClusterMachine machine, string name) => Directory.GetFiles(machine.At("copies"), name, SearchOption.AllDirectories);

    private static async Task JoinAsync(ClusterMachine hub, ClusterMachine machine, string role)
    {
        var token = await hub.RunAsync("cluster", "token", "--role", role);
        Assert.True(token.Code == 0, token.Error);
        var joined = await machine.RunAsync(token.Output, ["cluster", "join", "--name", machine.Name]);
        Assert.True(joined.Code == 0, joined.Error);
        await machine.StartAsync();
    }
}
