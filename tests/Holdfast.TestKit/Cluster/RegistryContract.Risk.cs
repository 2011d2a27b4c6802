using System.Globalization;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.TestKit.Cluster;

/// <summary>What a registry tells about files at risk, and whom it gives copies.</summary>
public abstract partial class RegistryContract
{
    [Fact]
    [Trait("row", "C12")]
    public async Task A_changed_file_is_at_risk_until_enough_copies_have_it()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 2, holders: 2);
        Assert.Equal((0, false, 2, null), await RiskAsync(tree));
        origin.Change("games", "a", "b");
        await ReportAsync(origin);
        var since = Now;
        await PassAsync(TimeSpan.FromSeconds(20));
        var status = await StatusAsync(tree);
        Assert.Equal((2, 2000, since, 0), (status.FilesAtRisk, status.BytesAtRisk, status.Since, status.Current));
        Assert.NotNull(status.Reason);
        Assert.Equal([("a", 0), ("b", 0)], await FilesAsync(tree));
        holders[0].Copy(origin);
        await ReportAsync(holders[0]);
        Assert.Equal([("a", 1), ("b", 1)], await FilesAsync(tree));
        holders[1].Copy(origin, missing: "b");
        await PassAsync(TimeSpan.FromSeconds(40), holders);
        Assert.Equal([("b", 1)], await FilesAsync(null));
        Assert.Equal((1, false, 1, "1 file could not be copied to copies of holder2"), await RiskAsync(tree));
        holders[1].Copy(origin);
        await ReportAsync(holders[1]);
        Assert.Equal((0, false, 2, null), await RiskAsync(tree));
    }

    [Fact]
    public async Task A_node_can_ask_how_far_its_copies_are_and_what_they_lack()
    {
        var (origin, holders, _) = await ClusterAsync(copies: 2, holders: 2);
        origin.Change("games", "a", "b");
        await ReportAsync(origin);
        Assert.Empty(origin.View.Progress!);

        holders[0].Copy(origin);
        holders[1].Copy(origin, missing: "b");
        await ReportAsync(holders[0]);
        await ReportAsync(holders[1]);
        origin.Set(origin.Tree() with { AsksForProgress = true });
        await ReportAsync(origin);

        var progress = Assert.Single(origin.View.Progress!);
        Assert.Equal(("games", origin.Tree().Session, 2), (progress.Share, progress.Session, progress.Needed));
        Assert.All(progress.Copies, copy => Assert.Equal(origin.Tree().Generation, copy.Generation));
        Assert.Equal(["", "b"], progress.Copies.Select(copy => string.Join(' ', copy.Missing)).Order());
        Assert.Equal("1 file could not be copied to copies of holder2", progress.Reason);
    }

    [Fact]
    public async Task A_file_that_keeps_changing_is_at_risk_since_the_first_change_that_is_not_copied()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        origin.Change("games", "a");
        await ReportAsync(origin);
        await PassAsync(TimeSpan.FromSeconds(3));
        holders[0].Copy(origin);
        await ReportAsync(holders[0]);
        origin.Change("games", "a");
        await ReportAsync(origin);
        var since = Now;
        Assert.Equal(since, (await StatusAsync(tree)).Since);
        await PassAsync(TimeSpan.FromSeconds(3));
        origin.Change("games", "a");
        await ReportAsync(origin);
        Assert.Equal(since, (await StatusAsync(tree)).Since);

        // It changed again while it was copied, and that change waits.
        await PassAsync(TimeSpan.FromSeconds(3));
        var waiting = Now;
        await WaitAsync();
        Assert.Equal(since, (await StatusAsync(tree)).Since);
        holders[0].Copy(origin);
        await PassAsync(TimeSpan.FromSeconds(3));
        await ReportAsync(holders[0]);
        await WaitAsync();
        Assert.Equal(waiting, (await StatusAsync(tree)).Since);

        async Task WaitAsync()
        {
            var games = origin.Tree();
            origin.Set(games with { Changes = [new ChangedFile(TreePath.From("a"), 1000, games.Generation + 1, Now - waiting)] });
            await ReportAsync(origin);
        }
    }

    [Fact]
    public async Task A_file_that_changes_during_each_update_is_at_risk_since_the_slowest_copy_was_current()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 2, holders: 2);
        origin.Change("games", "a");
        await ReportAsync(origin);
        var (first, generation) = (Now, origin.Tree().Generation);
        await PassAsync(TimeSpan.FromSeconds(20));
        origin.Change("games", "a", "a");
        await ReportAsync(origin);

        await UpdateAsync(holders[0], generation + 1, lag: 1);
        Assert.Equal(first, (await StatusAsync(tree)).Since);
        await UpdateAsync(holders[1], generation, lag: 5);
        Assert.Equal(Now - TimeSpan.FromSeconds(5), (await StatusAsync(tree)).Since);

        await PassAsync(TimeSpan.FromSeconds(20));
        origin.Change("games", "a", "a", "a");
        await ReportAsync(origin);
        await UpdateAsync(holders[1], generation + 2, lag: 1);
        await PassAsync(TimeSpan.FromSeconds(20));
        await UpdateAsync(holders[0], generation + 3, lag: 1);
        var updated = (await StatusAsync(tree)).Since;
        holders[1].Hold(holders[1].Copies[(tree, "copies")] with { Bytes = 1, Lag = TimeSpan.FromSeconds(21) });
        await ReportAsync(holders[1]);
        Assert.True(updated < Now - TimeSpan.FromSeconds(21));
        Assert.Equal(Now - TimeSpan.FromSeconds(21), (await StatusAsync(tree)).Since);

        async Task UpdateAsync(FakeNode holder, long reached, int lag)
        {
            holder.Hold(holder.Copies[(tree, "copies")] with { Generation = reached, Lag = TimeSpan.FromSeconds(lag) });
            await ReportAsync(holder);
        }
    }

    [Fact]
    public async Task In_a_new_epoch_a_holder_tells_how_long_a_rented_machine_was_there()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1, NodeRole.Ephemeral);
        await PassAsync(TimeSpan.FromMinutes(10));
        await Registry.BeginEpochAsync(0, Now, Cancellation);

        holders[0].Hold(holders[0].Copies[(tree, "copies")] with { Lag = TimeSpan.FromMinutes(3) });
        await ReportAsync(holders[0]);

        var seen = (await Registry.ReadAsync(Cancellation)).Nodes.Single(node => node.Id == origin.Id).Seen;
        Assert.Equal(Now - TimeSpan.FromMinutes(3), seen);
    }

    [Fact]
    public async Task A_late_report_does_not_hide_changes_that_were_lost_with_an_epoch()
    {
        var (origin, _, tree) = await ClusterAsync(copies: 1, holders: 1, NodeRole.Ephemeral);
        var late = origin.Next();
        // The registry answered this change before it was set back.
        origin.Change("games", "lost");
        origin.Accept(origin.View);
        await Registry.BeginEpochAsync(0, Now, Cancellation);

        await Registry.ReportAsync(late, Now, Cancellation);
        await ReportAsync(origin);

        Assert.True((await StatusAsync(tree)).IsUnknown);
    }

    [Fact]
    public async Task In_a_new_epoch_a_holder_tells_that_an_old_risk_has_ended()
    {
        var (_, holders, tree) = await ClusterAsync(copies: 2, holders: 1, NodeRole.Ephemeral);
        await PassAsync(TimeSpan.FromMinutes(10));
        await Registry.BeginEpochAsync(0, Now, Cancellation);
        Assert.True((await StatusAsync(tree)).Since < Now - TimeSpan.FromMinutes(5));

        holders[0].Hold(holders[0].Copies[(tree, "copies")] with { Lag = TimeSpan.FromMinutes(3) });
        await ReportAsync(holders[0]);

        Assert.Equal(Now - TimeSpan.FromMinutes(3), (await StatusAsync(tree)).Since);
    }

    [Fact]
    public async Task The_reason_of_a_risk_is_the_problem_that_a_holder_reports()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        origin.Change("games", "a");
        await ReportAsync(origin);

        holders[0].Hold(holders[0].Copies[(tree, "copies")] with { Problem = "it is locked" });
        await ReportAsync(holders[0]);

        Assert.Equal("the copy in copies of holder1 cannot be updated: it is locked", (await StatusAsync(tree)).Reason);
    }

    [Fact]
    public async Task A_file_that_no_change_names_is_at_risk_when_copies_lack_it()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 2, holders: 3);
        holders[0].Copy(origin, missing: ["locked", "other"]);
        await ReportAsync(holders[0]);
        Assert.Empty(await FilesAsync(tree));
        holders[1].Copy(origin, missing: "locked");
        await ReportAsync(holders[1]);
        Assert.Equal([("locked", 1)], await FilesAsync(tree));
        Assert.Equal(1, (await StatusAsync(tree)).FilesAtRisk);
        // Nobody knows since when, but not since 1970.
        Assert.Equal(Now, Assert.Single(await Registry.FilesAtRiskAsync(tree, 10, Cancellation)).Since);
        Assert.Equal(Now, (await StatusAsync(tree)).Since);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_copy_that_counts_again_lacks_only_the_files_that_it_names_now(int missing)
    {
        var (_, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        var (holder, whole) = (holders[0], holders[0].Copies[(tree, "copies")]);
        TreePath[] lost = [TreePath.From("a")];

        foreach (var copy in (CopyReport[])[whole with { Missing = lost }, whole with { Session = null }, whole with { Missing = lost[..missing] }])
        {
            holder.Hold(copy);
            await ReportAsync(holder);
        }

        Assert.Equal(missing, (await FilesAsync(tree)).Count());
    }

    [Fact]
    public async Task Two_stores_in_one_place_are_one_copy()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 2, holders: 2);
        holders[1].With(holders[1].Store() with { Place = holders[0].Store().Place });
        await ReportAsync(holders);
        Assert.Equal(1, (await StatusAsync(tree)).Current);
        Assert.Equal(100, (await StatusAsync(tree)).FilesAtRisk);
        Assert.Equal("2 copies are asked for, but there is only 1 place to keep them", (await StatusAsync(tree)).Reason);
        _ = origin;
    }

    [Fact]
    public async Task A_tree_is_unknown_until_copies_were_compared_with_its_present_session()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        origin.Set(origin.Tree() with { Session = "s2", Generation = 0 });
        await ReportAsync(origin, holders[0]);
        Assert.True((await StatusAsync(tree)).IsUnknown);
        holders[0].Copy(origin);
        await ReportAsync(holders[0]);
        Assert.Equal((0, false, 1, null), await RiskAsync(tree));
        origin.Set(origin.Tree() with { Generation = 50_000, IsIncomplete = true });
        await ReportAsync(origin);
        Assert.True((await StatusAsync(tree)).IsUnknown);
        holders[0].Copy(origin);
        await ReportAsync(holders[0]);
        Assert.Equal((0, false, 1, null), await RiskAsync(tree));
    }

    [Fact]
    public async Task Without_a_copy_all_files_are_at_risk()
    {
        var origin = new FakeNode("origin", NodeRole.Ephemeral);
        var tree = origin.Share(files: 70);
        await JoinAsync(origin);
        await Registry.SetRulesAsync("hub", [new ReplicationRule("keep", ["games"], ["copies"], 1)], Cancellation);
        await ReportAsync(origin);
        Assert.Equal((70, true, 0, "no other node has a store named copies"), await RiskAsync(tree));
        Assert.Equal(70_000, (await StatusAsync(tree)).BytesAtRisk);
        Assert.Equal(Now, (await StatusAsync(tree)).Since);
    }

    [Fact]
    public async Task What_a_vanished_node_had_alone_stays_known()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        origin.Change("games", "last");
        await ReportAsync(origin);
        await PassAsync(TimeSpan.FromHours(1), holders);
        Assert.Equal([("last", 0)], await FilesAsync(tree));
        await Registry.SetStateAsync(origin.Id, NodeState.Revoked, Cancellation);
        await PassAsync(TimeSpan.FromMinutes(1), holders);
        Assert.Equal([("last", 0)], await FilesAsync(tree));
        // Nobody can bring the copy up to date any more.
        Assert.Empty(Assert.Single(holders[0].View.Assignments).From);
    }

    [Fact]
    public async Task A_node_that_only_a_holder_knows_keeps_its_name_for_further_copies()
    {
        var (_, holders, _) = await ClusterAsync(copies: 2, holders: 2);
        var tree = new TreeId("0123456789abcdef", "games");
        holders[0].Hold(new CopyReport { Tree = tree, OriginName = "spot-9", Store = "copies", Session = "s1", Files = 1 });

        await PassAsync(TimeSpan.FromMinutes(1), holders);

        Assert.Equal("spot-9", (await StatusAsync(tree)).OriginName);
        Assert.Equal("spot-9", holders[1].View.Assignments.Single(one => one.Tree == tree).OriginName);
    }

    [Fact]
    public async Task Of_very_many_files_the_newest_are_named_and_all_are_counted()
    {
        const int files = 12_000;
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        for (var i = 0; i < files; i += 4000)
        {
            origin.Change("games", [.. Enumerable.Range(i, 4000).Select(n => n.ToString("d5", CultureInfo.InvariantCulture))]);
            await ReportAsync(origin);
        }
        var status = await StatusAsync(tree);
        Assert.Equal((files, files * 1000L, true), (status.FilesAtRisk, status.BytesAtRisk, status.IsUnknown));
        var named = await Registry.FilesAtRiskAsync(tree, files, Cancellation);
        Assert.Equal(10_000, named.Count);
        Assert.Contains(named, file => file.Path.ToString() == "11999");
        Assert.Equal(5, (await Registry.FilesAtRiskAsync(null, 5, Cancellation)).Count);
        holders[0].Copy(origin);
        await PassAsync(TimeSpan.FromMinutes(1), holders);
        Assert.Equal((0, false, 1, null), await RiskAsync(tree));
    }

    [Fact]
    public async Task Files_that_changed_while_more_copies_existed_are_unknown_when_those_are_lost()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 2, holders: 3);
        origin.Change("games", "a");
        await ReportAsync(origin);
        holders[0].Copy(origin);
        holders[1].Copy(origin);
        await PassAsync(TimeSpan.FromMinutes(1), [origin, .. holders]);
        Assert.Equal((0, false), ((await StatusAsync(tree)).FilesAtRisk, (await StatusAsync(tree)).IsUnknown));
        // The third copy is complete, but older than the file.
        await Registry.SetStateAsync(holders[0].Id, NodeState.Draining, Cancellation);
        Assert.True((await StatusAsync(tree)).IsUnknown);
        holders[2].Copy(origin);
        await ReportAsync(holders[2]);
        Assert.Equal((0, false, 2, null), await RiskAsync(tree));
    }

    [Fact]
    public async Task A_holder_that_is_away_for_long_is_substituted_and_keeps_its_copy()
    {
        var origin = new FakeNode("origin", NodeRole.Source);
        var holders = new[] { "a", "b" }.Select(name => new FakeNode(name, NodeRole.Storage).WithStore()).ToArray();
        var tree = origin.Share();
        await JoinAsync([origin, .. holders]);
        await Registry.SetRulesAsync("hub", [new ReplicationRule("keep", ["games"], ["copies"], 1)], Cancellation);
        await PassAsync(TimeSpan.FromMinutes(1), [.. holders, origin]);
        var first = Assert.Single(holders, holder => holder.View.Assignments.Count > 0);
        var second = Assert.Single(holders, holder => holder != first);
        first.Copy(origin);
        await PassAsync(TimeSpan.FromMinutes(1), [.. holders, origin]);
        await PassAsync(TimeSpan.FromMinutes(29), second, origin);
        Assert.Empty(second.View.Assignments);
        await PassAsync(TimeSpan.FromMinutes(3), second, origin);
        Assert.Equal(tree, Assert.Single(second.View.Assignments).Tree);
        Assert.Equal((100, true), ((await StatusAsync(tree)).FilesAtRisk, (await StatusAsync(tree)).IsUnknown));
        second.Copy(origin);
        await PassAsync(TimeSpan.FromMinutes(1), [.. holders, origin]);
        Assert.Single(first.View.Assignments);
        Assert.Equal(2, (await StatusAsync(tree)).Current);
    }

    [Fact]
    public async Task A_copy_that_a_holder_lost_is_made_again()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 1, holders: 1);
        holders[0].Drop(tree);
        await ReportAsync(holders[0]);
        Assert.Equal(tree, Assert.Single(holders[0].View.Assignments).Tree);
        Assert.Equal((100, true), ((await StatusAsync(tree)).FilesAtRisk, (await StatusAsync(tree)).IsUnknown));
        _ = origin;
    }

    [Fact]
    public async Task Copies_that_rented_machines_claim_to_hold_do_not_exist()
    {
        var (origin, holders, tree) = await ClusterAsync(copies: 2, holders: 1);
        var rented = new FakeNode("rented", NodeRole.Ephemeral).WithStore();
        await JoinAsync(rented);
        rented.Copy(origin);
        await ReportAsync(rented);
        Assert.Equal(holders[0].Id, Assert.Single((await StatusAsync(tree)).Holders).Node);
        Assert.DoesNotContain(await Registry.StoresAsync(Cancellation), store => store.Node == rented.Id);
    }

    private async Task<(long Files, bool IsUnknown, int Current, string? Reason)> RiskAsync(TreeId tree)
    {
        var status = await StatusAsync(tree);
        return (status.FilesAtRisk, status.IsUnknown, status.Current, status.Reason);
    }

    private async Task<IEnumerable<(string, int)>> FilesAsync(TreeId? tree) => (await Registry.FilesAtRiskAsync(tree, 100, Cancellation)).Select(file => (file.Path.ToString(), file.Copies));
}
