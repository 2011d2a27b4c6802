using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.TestKit.Cluster;

/// <summary>When a registry gives leave to drop a copy, and what it does when it was set back or replaced.</summary>
public abstract partial class RegistryContract
{
    [Fact]
    public async Task A_copy_may_be_dropped_when_enough_others_remain()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 2, holders: 3);
        var decision = await DropAsync(holders[0], tree);
        Assert.Equal((null, TimeSpan.FromMinutes(1)), (decision.Refusal, decision.Lasts));
        Assert.DoesNotContain((await ReportAsync(holders[0])).Assignments, assignment => assignment.Tree == tree);
        Assert.Equal("2 other copies must remain, and only 1 counts: copies of holder1 is being dropped", (await DropAsync(holders[1], tree)).Refusal);
        holders[0].Drop(tree);
        await PassAsync(TimeSpan.FromMinutes(3), [origin, .. holders]);
        Assert.DoesNotContain(holders[0].View.Assignments, assignment => assignment.Tree == tree);
        Assert.Equal("2 other copies must remain, and only 1 counts", (await DropAsync(holders[1], tree)).Refusal);
        Assert.Equal(2, (await StatusAsync(tree)).Current);
    }

    [Fact]
    public async Task Of_holders_that_ask_at_once_no_more_get_leave_than_may()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 2, holders: 5);
        if (IsShared)
        {
            var other = await AddCoordinatorAsync();
            await PassAsync(TimeSpan.FromMinutes(3), holders);
            var decisions = await Task.WhenAll(holders.Select((holder, i) => Task.Run(async () => await holder.RequestDropAsync(i % 2 == 0 ? Registry : other, tree, Time, Cancellation))));
            Assert.Equal(3, decisions.Count(decision => decision.Refusal is null));
        }
        else
        {
            var decisions = await Task.WhenAll(holders.Select(holder => Task.Run(() => DropAsync(holder, tree))));
            Assert.Equal(3, decisions.Count(decision => decision.Refusal is null));
        }
    }

    [Theory]
    [InlineData("incomplete", "is not complete")]
    [InlineData("missing", "lacks 1 file")]
    [InlineData("older", "lacks recent changes")]
    [InlineData("session", "was not compared with the same state of the tree")]
    [InlineData("place", "is in the same place")]
    [InlineData("absent", "is not connected")]
    [InlineData("draining", "is on a node that is draining")]
    [InlineData("suspended", "is on a node that is suspended")]
    [InlineData("old", "was last compared 9 min 20 s ago")]
    public async Task Only_copies_that_can_be_relied_on_count(string what, string reason)
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        var (mine, other) = (holders[0], holders[1]);
        var copy = other.Copies[(tree, "copies")];
        switch (what)
        {
            case "incomplete": other.Hold(copy with { Session = null }); break;
            case "missing": other.Hold(copy with { Missing = [TreePath.From("a")] }); break;
            case "older":
                origin.Change("games", "a");
                mine.Copy(origin);
                break;
            case "session": other.Hold(copy with { Session = "s0" }); break;
            case "place": other.With(other.Store() with { Place = mine.Store().Place }); break;
            case "absent": other.With(other.Store() with { IsPresent = false }); break;
            case "draining": await Registry.SetStateAsync(other.Id, NodeState.Draining, Cancellation); break;
            case "old": other.Hold(copy with { Age = TimeSpan.FromSeconds(560) }); break;
        }
        // Long enough that what the registry knew of the copy before is too old.
        if (what == "old") await PassAsync(TimeSpan.FromMinutes(10), mine, other, origin);
        await ReportAsync(origin, other, mine);
        if (what == "suspended") await Registry.SetStateAsync(other.Id, NodeState.Suspended, Cancellation);
        var decision = await DropAsync(mine, tree);
        Assert.Equal(TimeSpan.Zero, decision.Lasts);
        Assert.Equal($"1 other copy must remain, and none counts: copies of holder2 {reason}", decision.Refusal);
    }

    [Fact]
    public async Task Without_a_rule_no_copy_is_dropped()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 1, holders: 3);
        await Registry.SetRulesAsync("hub", [], Cancellation);
        Assert.Equal("No replication rule names the share games, so the number of copies to keep is not known", (await DropAsync(holders[0], tree)).Refusal);
        Assert.Equal("The registry does not know this copy; it must be reported first", (await holders[0].RequestDropAsync(Registry, tree, Time, Cancellation, "other")).Refusal);
    }

    [Fact]
    public async Task An_incomplete_copy_of_a_tree_that_is_gone_stays()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        holders[0].Hold(holders[0].Copies[(tree, "copies")] with { Session = null });
        await ReportAsync([origin, .. holders]);
        Assert.Null((await DropAsync(holders[0], tree)).Refusal);
        await PassAsync(TimeSpan.FromMinutes(5), holders);
        Assert.Equal("This copy is not complete, and the node that shares the tree is away: it may have files that no other copy has", (await DropAsync(holders[0], tree)).Refusal);
    }

    [Fact]
    public async Task Leave_that_was_not_used_ends()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        Assert.Null((await DropAsync(holders[0], tree)).Refusal);
        // The holder's machine sleeps: when it wakes, it thinks that no time has passed.
        await PassAsync(TimeSpan.FromMinutes(5), holders[1]);
        Assert.EndsWith("copies of holder1 is being dropped", (await DropAsync(holders[1], tree)).Refusal, StringComparison.Ordinal);
        await ReportAsync(holders);
        Assert.Single(holders[0].View.Assignments);
        Assert.Null((await DropAsync(holders[1], tree)).Refusal);
    }

    [Fact]
    public async Task A_draining_node_is_rid_of_its_copies_when_others_have_them()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        var next = new FakeNode("next", NodeRole.Storage).WithStore();
        await JoinAsync(next);
        await Registry.SetStateAsync(holders[0].Id, NodeState.Draining, Cancellation);
        await PassAsync(TimeSpan.FromMinutes(1), holders[0], origin, next);
        Assert.Single(holders[0].View.Assignments);
        Assert.Equal([origin.Id, holders[0].Id], Assert.Single(next.View.Assignments).From);
        Assert.EndsWith("none counts: copies of next is not complete", (await DropAsync(holders[0], tree)).Refusal, StringComparison.Ordinal);
        next.Copy(origin);
        await ReportAsync(next);
        Assert.Null((await DropAsync(holders[0], tree)).Refusal);
        holders[0].Drop(tree);
        await PassAsync(TimeSpan.FromMinutes(1), holders[0], origin, next);
        Assert.Empty(holders[0].View.Assignments);
    }

    [Fact]
    public async Task A_clock_that_is_set_back_makes_no_old_confirmation_fresh()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        await PassAsync(TimeSpan.FromMinutes(20), holders[0]);
        Time.SetClock(Now.AddMinutes(-20));
        await ReportAsync(holders[0]);
        Assert.NotNull((await DropAsync(holders[0], tree)).Refusal);
        await PassAsync(TimeSpan.FromMinutes(3), holders);
        Assert.Null((await DropAsync(holders[0], tree)).Refusal);
    }

    [Fact]
    public async Task Time_without_a_coordinator_makes_no_old_confirmation_fresh()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        Time.Advance(TimeSpan.FromHours(1));
        await ReopenAsync();
        await PassAsync(TimeSpan.FromMinutes(3), holders[0]);
        Assert.EndsWith("was not confirmed since coordinators changed or their clocks jumped; try again in a minute", (await DropAsync(holders[0], tree)).Refusal, StringComparison.Ordinal);
        await ReportAsync(holders);
        Assert.Null((await DropAsync(holders[0], tree)).Refusal);
    }

    [Fact]
    public async Task After_a_new_epoch_nothing_is_dropped_for_a_while_and_only_new_reports_count()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 1, holders: 3);
        var before = holders[0].View.Registry;
        var began = await Registry.BeginEpochAsync(7, Now, Cancellation);
        Assert.Equal(8, began.Epoch);
        Assert.NotEqual(before.Instance, began.Instance);
        Assert.True(began.Change > before.Change);
        await PassAsync(TimeSpan.FromMinutes(14), holders[0]);
        Assert.StartsWith("The registry was replaced, set back or away. Copies can be dropped in ", (await DropAsync(holders[0], tree)).Refusal, StringComparison.Ordinal);
        await PassAsync(TimeSpan.FromMinutes(3), holders[0]);
        Assert.Contains("was not confirmed since", (await DropAsync(holders[0], tree)).Refusal, StringComparison.Ordinal);
        await ReportAsync(holders[1]);
        Assert.Equal((8, null), ((await DropAsync(holders[0], tree)).Epoch, (await DropAsync(holders[0], tree)).Refusal));
    }

    [Fact]
    public async Task A_registry_that_was_set_back_begins_a_new_epoch()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        // What rented machines say is no proof.
        var rented = new FakeNode("rented", NodeRole.Ephemeral);
        await JoinAsync(rented);
        rented.Seen = holders[0].Seen! with { Epoch = 1_000_000 };
        Assert.Equal(1, (await ReportAsync(rented)).Registry.Epoch);
        origin.Seen = holders[0].Seen! with { Change = holders[0].Seen!.Change + 100 };
        await ReportAsync(origin);
        Assert.Equal(2, origin.View.Registry.Epoch);
        Assert.StartsWith("The registry was replaced, set back or away", (await DropAsync(holders[0], tree)).Refusal, StringComparison.Ordinal);
        // Names of files that changed since may be lost.
        Assert.Equal(origin.View.Registry, (await ReportAsync(origin)).Registry);
    }

    [Fact]
    public async Task Rented_nodes_that_have_seen_a_later_epoch_are_a_problem_until_the_promotion()
    {
        var (_, holders, _) = await ClusterAsync(copies: 1, holders: 1);
        var rented = new FakeNode("rented", NodeRole.Ephemeral);
        await JoinAsync(rented);
        rented.Seen = holders[0].Seen! with { Epoch = 4 };
        await ReportAsync(rented);
        Assert.Contains("holdfast cluster promote", (await Registry.ReadAsync(Cancellation)).Problem, StringComparison.Ordinal);

        Assert.Equal(5, (await Registry.BeginEpochAsync(0, Now, Cancellation)).Epoch);

        Assert.Null((await Registry.ReadAsync(Cancellation)).Problem);
    }

    [Fact]
    public async Task Two_registries_with_one_epoch_drop_nothing_until_one_is_promoted()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        holders[1].Seen = holders[1].Seen! with { Instance = "another" };
        var view = await ReportAsync(holders[1]);
        Assert.StartsWith("Two coordinators were promoted separately", view.Problem, StringComparison.Ordinal);
        Assert.Equal(view.Problem, (await DropAsync(holders[0], tree)).Refusal);
        await Registry.BeginEpochAsync(0, Now, Cancellation);
        await PassAsync(TimeSpan.FromMinutes(17), holders);
        Assert.Null(holders[0].View.Problem);
        Assert.Null((await DropAsync(holders[0], tree)).Refusal);
    }

    [Fact]
    public async Task A_replaced_registry_changes_nothing()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 2);
        origin.Seen = origin.Seen! with { Epoch = 5, Instance = "another" };
        if (IsShared)
        {
            // All coordinators use one database, which must have been set back.
            Assert.Equal(6, (await ReportAsync(origin)).Registry.Epoch);
            return;
        }
        await RefusedAsync(() => ReportAsync(origin));
        await RefusedAsync(() => ReportAsync(holders[0]));
        await RefusedAsync(() => DropAsync(holders[0], tree));
        await RefusedAsync(async () => await Registry.SetStateAsync(holders[0].Id, NodeState.Revoked, Cancellation));
        await RefusedAsync(async () => await Registry.TreesAsync(Now, Cancellation));
        await ReopenAsync();
        await RefusedAsync(() => ReportAsync(holders[0]));
        Assert.Equal(6, (await Registry.BeginEpochAsync(0, Now, Cancellation)).Epoch);
        Assert.All((await ReportAsync(holders[0])).Nodes, node => Assert.Equal(NodeState.Active, node.State));

        static async Task RefusedAsync(Func<Task> call)
        {
            var refused = await Assert.ThrowsAsync<RegistryException>(call);
            Assert.Equal(RegistryRefusal.Unavailable, refused.Refusal);
            Assert.StartsWith("Nodes have seen epoch 5 of the registry, but the one here has epoch 1", refused.Message, StringComparison.Ordinal);
        }
    }

    private async Task<DropDecision> DropAsync(FakeNode holder, TreeId tree) => await holder.RequestDropAsync(Registry, tree, Time, Cancellation);
}
