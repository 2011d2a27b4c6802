using System.Security.Cryptography;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State.Registry;

namespace Holdfast.TestKit.Cluster;

/// <summary>What a registry promises (see <see cref="IRegistry"/>), as tests. Each database passes it by a small class that says how it is opened, and is empty for every test.</summary>
public abstract partial class RegistryContract : IAsyncLifetime
{
    private readonly List<IRegistry> _open = [];

    /// <summary>The coordinators' time.</summary>
    protected TestTime Time { get; } = new();

    /// <summary>The registry under test.</summary>
    protected IRegistry Registry => _open[0];

    /// <summary>Cancelled when the test is.</summary>
    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Opens the database as one more coordinator.</summary>
    protected abstract ValueTask<IRegistry> OpenAsync(TimeProvider time);

    /// <summary>Opens one of several databases, without a registry.</summary>
    internal abstract ValueTask<IRegistryDatabase> OpenDatabaseAsync(string name);

    /// <summary>Copies a database that nobody uses at the time, over another one if there is one.</summary>
    internal abstract ValueTask CopyDatabaseAsync(string from, string to);

    /// <summary>Whether several coordinators use one database.</summary>
    protected virtual bool IsShared => false;

    /// <inheritdoc/>
    public virtual async ValueTask InitializeAsync() => await AddCoordinatorAsync();

    /// <inheritdoc/>
    public virtual async ValueTask DisposeAsync()
    {
        foreach (var registry in _open) await registry.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task A_token_admits_no_more_nodes_than_it_allows()
    {
        var digest = SHA256.HashData("secret"u8);
        await Registry.AddTokenAsync(new JoinToken(digest, NodeRole.Source, 3, Now.AddHours(1)), Cancellation);
        var used = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(async () => await Registry.UseTokenAsync(digest, Now, Cancellation))));
        Assert.Equal(3, used.Count(token => token is { Role: NodeRole.Source }));
    }

    [Fact]
    public async Task A_token_that_expired_or_was_never_made_admits_nobody()
    {
        var digest = SHA256.HashData("secret"u8);
        await Registry.AddTokenAsync(new JoinToken(digest, NodeRole.Source, 3, Now.AddHours(1)), Cancellation);
        Assert.Null(await Registry.UseTokenAsync(SHA256.HashData("other"u8), Now, Cancellation));
        Assert.Null(await Registry.UseTokenAsync(digest, Now.AddHours(1), Cancellation));
    }

    [Fact]
    public async Task Nodes_with_one_name_get_numbers()
    {
        Assert.Equal("spot", (await Registry.AddNodeAsync(new FakeNode("spot", NodeRole.Ephemeral).Node, Cancellation)).Name);
        Assert.Equal("spot-2", (await Registry.AddNodeAsync(new FakeNode("a", NodeRole.Ephemeral).Node with { Name = "spot" }, Cancellation)).Name);
        Assert.Equal("spot-3", (await Registry.AddNodeAsync(new FakeNode("b", NodeRole.Ephemeral).Node with { Name = "spot" }, Cancellation)).Name);
        Assert.Equal("spot-2", (await Registry.AddNodeAsync(new FakeNode("a", NodeRole.Ephemeral).Node with { Name = "spot" }, Cancellation)).Name);
        await Registry.SetStateAsync(new FakeNode("spot", NodeRole.Ephemeral).Id, NodeState.Revoked, Cancellation);
        Assert.Equal("spot", (await Registry.AddNodeAsync(new FakeNode("c", NodeRole.Ephemeral).Node with { Name = "spot" }, Cancellation)).Name);
    }

    [Fact]
    public async Task Unknown_and_revoked_nodes_are_refused()
    {
        var node = new FakeNode("a", NodeRole.Source);
        Assert.Equal(RegistryRefusal.UnknownNode, (await Assert.ThrowsAsync<RegistryException>(() => ReportAsync(node))).Refusal);
        Assert.False(await Registry.SetStateAsync(node.Id, NodeState.Revoked, Cancellation));
        await JoinAsync(node);
        Assert.True(await Registry.SetStateAsync(node.Id, NodeState.Revoked, Cancellation));
        Assert.Equal(RegistryRefusal.Revoked, (await Assert.ThrowsAsync<RegistryException>(() => ReportAsync(node))).Refusal);
        Assert.Equal(RegistryRefusal.Revoked, (await Assert.ThrowsAsync<RegistryException>(async () => await Registry.AddNodeAsync(node.Node, Cancellation))).Refusal);
        var view = await Registry.ReadAsync(Cancellation);
        Assert.Equal([node.Id], view.Revoked);
        Assert.Empty(view.Nodes);
    }

    [Fact]
    public async Task A_report_is_answered_with_nodes_rules_and_copies_to_hold()
    {
        var (origin, holder) = (new FakeNode("origin", NodeRole.Ephemeral) { Zone = "west" }, new FakeNode("holder", NodeRole.Storage).WithStore());
        var tree = origin.Share();
        var rule = new ReplicationRule("keep", ["games", "models"], ["copies"], 1) { Keep = new KeepRules { Last = 3, For = TimeSpan.FromDays(2) } };
        await JoinAsync(origin, holder);
        await Registry.SetRulesAsync("hub", [rule], Cancellation);
        await ReportAsync(holder, origin, holder);
        Assert.Equal(["holder", "origin"], holder.View.Nodes.Select(node => node.Name));
        Assert.Equal("west", holder.View.Nodes[1].Zone);
        Assert.Equal(["origin:7443"], holder.View.Nodes[1].Addresses);
        Assert.Equal(Now, holder.View.Nodes[1].Seen);
        Assert.Equivalent(rule, Assert.Single(holder.View.Rules), strict: true);
        var assignment = Assert.Single(holder.View.Assignments);
        Assert.Equal((tree, "copies", "keep"), (assignment.Tree, assignment.Store, assignment.Rule));
        Assert.Equal([origin.Id], assignment.From);
        Assert.Empty(origin.View.Assignments);
        Assert.Equal([(holder.Id, holder.Store())], await Registry.StoresAsync(Cancellation));
    }

    [Fact]
    public async Task When_the_origin_is_gone_a_node_copies_from_another_store_of_its_own()
    {
        var (origin, hub) = (new FakeNode("origin", NodeRole.Ephemeral), new FakeNode("hub", NodeRole.Storage).WithStore().WithStore("cold"));
        var tree = origin.Share();
        await JoinAsync(origin, hub);
        await Registry.SetRulesAsync("hub", [new ReplicationRule("keep", ["games"], ["copies", "cold"], 2)], Cancellation);
        hub.Copy(origin);
        await ReportAsync(origin, hub);
        await PassAsync(TimeSpan.FromMinutes(3), hub);
        var missing = Assert.Single(hub.View.Assignments, assignment => assignment.Store == "cold");
        Assert.Equal([hub.Id], missing.From);
        Assert.Empty(Assert.Single(hub.View.Assignments, assignment => assignment.Store == "copies").From);
        Assert.Equal((hub.Id, "cold"), Assert.Single((await StatusAsync(tree)).Next));

        // The last change reached only one of its stores.
        var held = hub.Copies[(tree, "copies")];
        hub.Hold(held with { Store = "cold", Generation = held.Generation + 1 });
        await ReportAsync(hub);
        Assert.Equal([hub.Id], Assert.Single(hub.View.Assignments, assignment => assignment.Store == "copies").From);
        Assert.Empty(Assert.Single(hub.View.Assignments, assignment => assignment.Store == "cold").From);
    }

    [Fact]
    public async Task Of_two_coordinators_rules_the_later_one_holds_until_it_is_withdrawn()
    {
        await Registry.SetRulesAsync("a", [new("keep", ["games"], ["copies"], 1), new("other", ["models"], ["copies"], 1)], Cancellation);
        await Registry.SetRulesAsync("b", [new("keep", ["games"], ["copies"], 2)], Cancellation);
        Assert.Equal([("keep", 2), ("other", 1)], (await Registry.ReadAsync(Cancellation)).Rules.Select(rule => (rule.Name, rule.Copies)));
        await Registry.SetRulesAsync("b", [], Cancellation);
        Assert.Equal([("keep", 1), ("other", 1)], (await Registry.ReadAsync(Cancellation)).Rules.Select(rule => (rule.Name, rule.Copies)));
    }

    [Fact]
    public async Task What_is_known_survives_a_restart()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        origin.Change("games", "a", "b");
        await ReportAsync(origin);
        var (view, status) = (await Registry.ReadAsync(Cancellation), await StatusAsync(tree));
        await ReopenAsync();
        Assert.Equivalent(view, await Registry.ReadAsync(Cancellation), strict: true);
        Assert.Equivalent(status with { Holders = [] }, (await StatusAsync(tree)) with { Holders = [] }, strict: true);
        Assert.Equal(["a", "b"], (await Registry.FilesAtRiskAsync(tree, 10, Cancellation)).Select(file => file.Path.ToString()));
        Assert.Single((await ReportAsync(holders[0])).Assignments);
    }

    [Fact]
    public async Task Reports_that_come_twice_or_too_late_change_nothing()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        origin.Change("games", "a");
        var late = origin.Next();
        origin.Change("games", "b");
        await ReportAsync(origin);
        holders[0].Copy(origin);
        await ReportAsync(holders[0]);
        var before = await StatusAsync(tree);
        Assert.Equal((0, false, 1), (before.FilesAtRisk, before.IsUnknown, before.Current));
        for (var i = 0; i < 5; i++) await Registry.ReportAsync(late with { Trees = [late.Trees[0] with { Session = "old", Files = 7 }] }, Now, Cancellation);
        Assert.Equivalent(before, await StatusAsync(tree), strict: true);
    }

    [Fact]
    public async Task A_report_of_an_earlier_process_hides_no_risk_when_its_node_begins_to_drain()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        holders[0].Copy(origin);
        await ReportAsync(origin, holders[0]);
        var late = origin.Next();
        await ReportAsync(origin);
        origin.Restart();
        origin.Share(session: "s2");
        origin.Change("games", "a");
        await ReportAsync(origin);
        await Registry.SetStateAsync(origin.Id, NodeState.Draining, Cancellation);
        await Registry.ReportAsync(late, Now, Cancellation);
        await PassAsync(TimeSpan.FromSeconds(20), holders[0]);
        Assert.Equal("a", Assert.Single(await Registry.FilesAtRiskAsync(tree, 10, Cancellation)).Path.ToString());
    }

    [Theory]
    [InlineData(NodeRole.Storage)]
    [InlineData(NodeRole.Ephemeral)]
    public async Task Two_machines_with_one_identity_are_found(NodeRole role)
    {
        var (one, other) = (new FakeNode("a", role), new FakeNode("a", role));
        await JoinAsync(one);
        await ReportAsync(one);
        other.Restart();
        async Task TakeTurnsAsync()
        {
            for (var i = 0; i < 3 && !one.View.MustJoinAgain; i++) await ReportAsync(other, one);
        }
        if (role == NodeRole.Ephemeral)
        {
            await TakeTurnsAsync();
            Assert.True(one.View.MustJoinAgain);
            Assert.True((await ReportAsync(other)).MustJoinAgain);
            return;
        }
        Assert.Equal(RegistryRefusal.Suspended, (await Assert.ThrowsAsync<RegistryException>(TakeTurnsAsync)).Refusal);
        Assert.Equal(NodeState.Suspended, Assert.Single((await Registry.ReadAsync(Cancellation)).Nodes).State);
        await Registry.SetStateAsync(one.Id, NodeState.Active, Cancellation);
        await ReportAsync(one, one, one, one);
    }

    [Fact]
    public async Task Rented_machines_that_vanished_are_not_told_to_all_others_for_ever()
    {
        var (rented, durable, other) = (new FakeNode("rented", NodeRole.Ephemeral), new FakeNode("durable", NodeRole.Source), new FakeNode("other", NodeRole.Source));
        await JoinAsync(rented, durable, other);
        await ReportAsync(rented, durable, other);
        await PassAsync(TimeSpan.FromMinutes(61), other);
        Assert.Equal(["durable", "other"], other.View.Nodes.Select(node => node.Name));
        Assert.Equal(3, (await Registry.ReadAsync(Cancellation)).Nodes.Count);
        await ReportAsync(rented);
        await PassAsync(TimeSpan.FromSeconds(20), other);
        Assert.Equal(3, other.View.Nodes.Count);
    }

    [Fact]
    public async Task A_tree_that_is_no_longer_shared_stays_known_while_there_are_copies()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        origin.Change("games", "a");
        await ReportAsync(origin);
        origin.Unshare("games");
        await PassAsync(TimeSpan.FromMinutes(1), origin, holders[0]);
        Assert.Single(holders[0].View.Assignments);
        await Registry.SetRulesAsync("hub", [], Cancellation);
        holders[0].Drop(tree);
        await PassAsync(TimeSpan.FromMinutes(1), origin, holders[0]);
        Assert.Empty(await Registry.TreesAsync(Now, Cancellation));
        origin.Share("models");
        await Registry.SetRulesAsync("hub", [new ReplicationRule("keep", ["models"], ["copies"], 1)], Cancellation);
        await ReportAsync(origin);
        Assert.Empty(await Registry.FilesAtRiskAsync(null, 10, Cancellation));
    }

    [Fact]
    public async Task A_node_that_starts_again_and_again_is_one_machine()
    {
        var node = new FakeNode("a", NodeRole.Storage).WithStore();
        await JoinAsync(node);
        for (var i = 0; i < 20; i++)
        {
            await ReportAsync(node);
            // On its way when the process ended.
            var late = node.Next();
            node.Restart();
            await ReportAsync(node);
            await Registry.ReportAsync(late, Now, Cancellation);
            await ReportAsync(node);
        }
        Assert.Equal(NodeState.Active, Assert.Single((await Registry.ReadAsync(Cancellation)).Nodes).State);
    }

    [Fact]
    public async Task Sets_are_told_to_all_nodes_with_those_that_have_them()
    {
        var (origin, trainer, late) = (new FakeNode("origin", NodeRole.Source), new FakeNode("trainer", NodeRole.Ephemeral), new FakeNode("late", NodeRole.Ephemeral));
        await JoinAsync(origin, trainer, late);
        var set = new FileSet { Id = "20261222-1a", Files = 2, Bytes = 30, Newest = "b", Names = [new SetFile("a", 10), new SetFile("b", 20)] };
        var store = new ReceiverReport { Store = "sets", Share = "training", Labels = ["trainer"], IsLocal = true };
        await Registry.ReportAsync(origin.Next() with { Sets = [new SetReport { Share = "training", Set = set, Age = TimeSpan.FromHours(1), Quiet = TimeSpan.FromMinutes(5), Hooks = ["export"] }] }, Now, Cancellation);
        await Registry.ReportAsync(trainer.Next() with { Receivers = [store] }, Now, Cancellation);
        Time.Advance(TimeSpan.FromSeconds(20));

        var known = await Registry.SetsAsync(Cancellation);
        var offered = Assert.Single(known.Sets);
        Assert.Equivalent(set, offered.Report.Set, strict: true);
        Assert.Equal((origin.Id, 60, 5), (offered.Node.Id, (int)offered.Report.Age.TotalMinutes, (int)offered.Report.Quiet.TotalMinutes));
        Assert.Equivalent(store, Assert.Single(known.Receivers).Report, strict: true);

        await Registry.DeliverAsync("hub", new SetDelivery { Job = "sets", Share = "training", To = ["role:trainer"], Set = set, Origin = origin.Id, Age = offered.Report.Age }, Cancellation);
        await Registry.ReportAsync(trainer.Next() with { Receivers = [store with { Set = set }] }, Now, Cancellation);
        await ReopenAsync();
        var told = Assert.Single((await Registry.ReportAsync(late.Next(), Now, Cancellation)).Deliveries);
        Assert.Equal((set.Id, origin.Id), (told.Set!.Id, told.Origin));
        Assert.Equal([trainer.Id], told.From);

        await Registry.KeepDeliveriesAsync("other", [], Cancellation);
        Assert.Single((await Registry.SetsAsync(Cancellation)).Deliveries);
        await Registry.KeepDeliveriesAsync("hub", ["another"], Cancellation);
        Assert.Empty((await Registry.SetsAsync(Cancellation)).Deliveries);
        await Registry.ReportAsync(origin.Next(), Now, Cancellation);
        Assert.Empty((await Registry.SetsAsync(Cancellation)).Sets);
    }

    /// <summary>The coordinators' clock.</summary>
    protected DateTimeOffset Now => Time.GetUtcNow();

    /// <summary>Opens the database as one more coordinator, which is closed with the test.</summary>
    protected async Task<IRegistry> AddCoordinatorAsync()
    {
        var registry = await OpenAsync(Time);
        _open.Add(registry);
        return registry;
    }

    /// <summary>Ends all coordinators, and starts one.</summary>
    protected async Task ReopenAsync()
    {
        foreach (var registry in _open) await registry.DisposeAsync();
        _open.Clear();
        await AddCoordinatorAsync();
    }

    private async Task JoinAsync(params FakeNode[] nodes)
    {
        foreach (var node in nodes) await Registry.AddNodeAsync(node.Node, Cancellation);
    }

    private async Task<ClusterState> ReportAsync(params FakeNode[] nodes)
    {
        foreach (var node in nodes) await node.ReportAsync(Registry, Time, Cancellation);
        return nodes[^1].View;
    }

    /// <summary>Lets time pass, in which nodes report.</summary>
    private async Task PassAsync(TimeSpan time, params FakeNode[] nodes)
    {
        for (var passed = TimeSpan.Zero; passed < time; passed += TimeSpan.FromSeconds(20))
        {
            Time.Advance(TimeSpan.FromSeconds(20));
            // Coordinators look at the time themselves.
            foreach (var registry in _open) await registry.ReadAsync(Cancellation);
            if (nodes.Length > 0) await ReportAsync(nodes);
        }
    }

    /// <summary>A tree with current copies on all holders.</summary>
    private async Task<(FakeNode Origin, FakeNode[] Holders, TreeId Tree)> ClusterAsync(int copies, int holders, NodeRole role = NodeRole.Source)
    {
        var origin = new FakeNode("origin", role);
        var tree = origin.Share();
        var nodes = Enumerable.Range(1, holders).Select(i => new FakeNode($"holder{i}", NodeRole.Storage).WithStore()).ToArray();
        await JoinAsync([origin, .. nodes]);
        await Registry.SetRulesAsync("hub", [new ReplicationRule("keep", ["games"], ["copies"], copies)], Cancellation);
        foreach (var node in nodes) node.Copy(origin);
        // Long enough that a shared database may give leave to drop.
        await PassAsync(TimeSpan.FromMinutes(3), [origin, .. nodes]);
        return (origin, nodes, tree);
    }

    private async Task<TreeStatus> StatusAsync(TreeId tree) => (await Registry.TreesAsync(Now, Cancellation)).Single(status => status.Tree == tree);
}
