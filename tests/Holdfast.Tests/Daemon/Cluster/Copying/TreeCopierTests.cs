using Holdfast.Adapters.Stores.Local;
using Holdfast.Daemon.Cluster;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Daemon.Cluster.Copying;

/// <summary>How one copy is kept current.</summary>
[Trait("row", "C1")]
[Trait("lane", "slow")]
public sealed class TreeCopierTests : CopyFixture
{
    [Fact]
    public async Task A_tree_that_cannot_be_read_is_no_failed_run_and_is_copied_when_it_can()
    {
        Directory.CreateDirectory(In("games"));
        await File.WriteAllTextAsync(In("games/one"), "one", Cancellation);
        var (network, lines) = (new Network(In("games")), new Lines());
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, lines)).RunAsync(CancellationToken.None, end.Token);

        await lines.Changed.UntilAsync(() => lines.Count == 1, "the tree to be found unreadable");
        Assert.Empty(await State.Runs.ListAsync(null, 10, Cancellation));
        Assert.Empty(Copies.All);

        network.IsThere = true;
        await AdvanceUntilAsync(() => lines.Count == 2, "the tree to be copied");
        Assert.Equal(RunState.Succeeded, Assert.Single(await State.Runs.ListAsync(null, 10, Cancellation)).State);
        Assert.True(File.Exists(In("copies/n1/games/one")));
        await end.CancelAsync();
        await copying;
    }

    [Fact]
    public async Task A_new_copy_continues_what_a_lost_coordinator_has_written()
    {
        Installation = new Installation("new", "new-hub");
        var lost = new WriterRecord { Run = "20200101-000000-0000", Started = Time.GetUtcNow(), Installation = new Installation("lost", "hub"), Sources = ["/games"] };
        var earlier = await CopyAsync("games");
        await UpdateAsync(earlier);
        Copies.Remove(earlier.Tree, earlier.Store);
        await File.WriteAllBytesAsync(In("copies/n1/games/.holdfast/writers/last.json"), lost.Write(), Cancellation);
        await File.WriteAllTextAsync(In("games/one"), "one", Cancellation);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var (network, lines) = (new Network(In("games")) { IsThere = true }, new Lines());

        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, lines)).RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.Report().Any(copy => copy.Problem is not null || copy.Session is not null), "the first run to end");

        Assert.Null(Assert.Single(Copies.Report()).Problem);
        Assert.True(File.Exists(In("copies/n1/games/one")));
        await end.CancelAsync();
        await copying;
    }

    [Fact]
    public async Task A_problem_ends_when_the_origin_answers_again_although_nothing_has_changed()
    {
        Write("games", "one", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, new Lines())).RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.Report().Any(copy => copy.Session is not null), "the first run to end");
        network.HasVanished = true;
        await AdvanceUntilAsync(() => Copies.Report().Any(copy => copy.Problem is not null), "the problem");

        (network.Waits, network.HasVanished) = (true, false);

        await AdvanceUntilAsync(() => Copies.Report().All(copy => copy.Problem is null), "the problem to end");
        await end.CancelAsync();
        await copying;
    }

    [Theory]
    [InlineData(StoreFault.Other)]
    [InlineData(StoreFault.Transient)]
    public async Task Files_that_cannot_be_copied_are_missing_and_the_copy_has_all_others(StoreFault second)
    {
        Directory.CreateDirectory(In("games"));
        foreach (var name in new[] { "damaged", "good", "second" }) await File.WriteAllTextAsync(In($"games/{name}"), name, Cancellation);
        var (network, lines) = (new Network(In("games")) { IsThere = true }, new Lines());
        network.Faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("damaged")).Fail(StoreCall.OpenRead, fault: second, forEver: true, path: TreePath.From("second"));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, lines)).RunAsync(CancellationToken.None, end.Token);

        await lines.Changed.UntilAsync(() => lines.Count == 1, "the failures to be logged");
        var report = Assert.Single(Copies.Report());
        Assert.Equal(("session", 1, false), (report.Session, report.Generation, report.HasMore));
        Assert.Equal(["damaged", "second"], report.Missing.Select(path => path.ToString()).Order(StringComparer.Ordinal));
        await end.CancelAsync();
        await copying;
    }

    [Fact]
    public async Task The_update_that_brings_the_last_missing_file_makes_a_complete_snapshot()
    {
        Write("games", "busy", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        network.Faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("one"));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, new Lines())).RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Missing.Count: 1 }], "the file to be missed");

        network.Faults.Heal();
        await AdvanceUntilAsync(() => Copies.All is [{ Missing.Count: 0 }], "the file to be copied");
        await end.CancelAsync();
        await copying;

        Assert.False((await State.Runs.ListAsync(null, 1, Cancellation))[0].WasFull);
        await using var store = await Runs.OpenAsync(Copies.All[0], Cancellation);
        var pair = await State.Baselines.FindPairAsync("keep", store.Facts.Uuid, Cancellation);
        Assert.True((await State.Snapshots.ListAsync(pair!, long.MaxValue, 1, Cancellation))[0].IsComplete);
    }

    [Fact]
    public async Task A_file_that_keeps_failing_delays_no_other()
    {
        Write("games", "damaged", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        network.Faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("one"));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, new Lines())).RunAsync(CancellationToken.None, end.Token);
        var began = Time.GetTimestamp();
        await AdvanceUntilAsync(() => Time.GetElapsedTime(began) > TimeSpan.FromMinutes(2), "the longest pause");

        var asked = network.Asked;
        await AdvanceUntilAsync(() => network.Asked >= asked + 20, "further questions");
        await end.CancelAsync();
        await copying;

        Assert.True((await State.Runs.ListAsync(null, 1000, Cancellation)).Count < network.Asked / 4);
        Assert.Equal("one", Assert.Single(Assert.Single(Copies.Report()).Missing).ToString());
    }

    [Fact]
    public async Task A_file_that_failed_because_its_node_vanished_stays_missing_without_a_finding_of_its_own()
    {
        Directory.CreateDirectory(In("games"));
        foreach (var name in new[] { "cut", "good" }) await File.WriteAllTextAsync(In($"games/{name}"), name, Cancellation);
        var (network, lines) = (new Network(In("games")) { IsThere = true, Waits = false }, new Lines());
        network.Faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("cut"));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copier = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, lines));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        await lines.Changed.UntilAsync(() => lines.Count == 1, "the failure to be logged");
        Assert.Single(await State.Findings.OpenAsync("keep", 10, Cancellation));

        network.IsThere = false;
        await AdvanceUntilAsync(() => lines.Count == 2, "the node to be found gone");

        Assert.Empty(await State.Findings.OpenAsync("keep", 10, Cancellation));
        Assert.Equal("cut", Assert.Single(Assert.Single(Copies.Report()).Missing).ToString());
        await end.CancelAsync();
        await copying;
    }

    [Fact]
    public async Task A_copy_stays_complete_if_its_node_vanishes_during_an_update()
    {
        Directory.CreateDirectory(In("games"));
        await File.WriteAllTextAsync(In("games/one"), "one", Cancellation);
        var (network, lines) = (new Network(In("games")) { IsThere = true, Waits = false }, new Lines());
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copier = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, lines));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");

        await File.WriteAllTextAsync(In("games/one"), "changed", Cancellation);
        network.Faults.Fail(StoreCall.OpenRead, fault: StoreFault.Transient, forEver: true, path: TreePath.From("one"));
        network.VanishesWhenRead = true;
        network.Generation = 2;
        await AdvanceUntilAsync(() => Copies.Report() is [{ Problem: not null }], "the update to fail");

        var report = Assert.Single(Copies.Report());
        Assert.Equal((1, true, 0), (report.Generation, report.HasMore, report.Missing.Count));
        var ever = await State.Findings.ListAsync(FindingFilter.Open with { WithClosed = true }, 10, Cancellation);
        Assert.True(ever is [{ Closed: not null, Finding.Severity: Severity.Info }]);
        await end.CancelAsync();
        await copying;
    }

    [Fact]
    public async Task A_copy_of_a_copy_has_its_deleted_files_and_knows_that_they_are_deleted()
    {
        foreach (var name in new[] { "early", "late", "stays" }) Write("held", name, minute: 1, name);
        var network = new Network(In("games")) { Holder = (In("held"), new TreePosition("session", 1)), Deleted = ["early"] };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["holder"]), Services(network, new Lines())).RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");
        Assert.Equal(["early"], await ListDeletedAsync());

        Write("held", "last content", minute: 2, "late");
        (network.Deleted, network.Holder) = (["early", "late"], (In("held"), new TreePosition("session", 2)));
        await AdvanceUntilAsync(() => Copies.All is [{ Generation: 2 }], "the update");
        await end.CancelAsync();
        await copying;

        Assert.Equal(["early", "late"], await ListDeletedAsync());
        Assert.Equal(["early", "last content", "stays"], Directory.GetFiles(In("copies/n1/games")).Order(StringComparer.Ordinal).Select(File.ReadAllText));

        async Task<IEnumerable<string>> ListDeletedAsync()
        {
            var held = new NodeTrees("self", [], Copies, Inspector, State, Time).Find(new TreeId("n1", "games"))!;
            return (await held.ListDeletedAsync(Cancellation)).Select(path => path.ToString());
        }
    }

    [Fact]
    public async Task From_an_incomplete_copy_only_newer_files_are_taken()
    {
        Write("games", "later", minute: 2);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var assignment = new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]);
        var copier = new TreeCopier(assignment, Services(network, new Lines()));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");

        Write("held", "earlier", minute: 1);
        Write("held", "new", minute: 3, "two");
        network.Holder = (In("held"), new TreePosition("session-incomplete", 2));
        copier.Update(assignment with { From = ["holder"] });
        await AdvanceUntilAsync(() => File.Exists(In("copies/n1/games/two")), "the new file");
        await end.CancelAsync();
        await copying;

        Assert.Equal("later", await File.ReadAllTextAsync(In("copies/n1/games/one"), Cancellation));
        Assert.Equal((new TreePosition("session", 1), true), Copies.All.Select(copy => (copy.Position, copy.HasMore)).Single());
    }

    [Theory]
    [InlineData("held")]
    [InlineData("full/n1/games")]
    public async Task The_last_changes_of_a_rented_machine_come_from_another_copy_at_the_same_position(string other)
    {
        Write("games", "first", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var assignment = new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]) { IsEphemeral = true };
        var copier = new TreeCopier(assignment, Services(network, new Lines()));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");

        Write(other, "last", minute: 2);
        Write(other, "deleted at the origin", minute: 2, "two");
        if (other == "held") network.Holder = (In(other), new TreePosition("session", 1));
        else Copies.Save(Copies.All[0] with { Store = "full" });
        copier.Update(assignment with { From = other == "held" ? ["holder"] : [] });
        await AdvanceUntilAsync(() => File.ReadAllText(In("copies/n1/games/one")) == "last", "the newer file");
        await end.CancelAsync();
        await copying;

        Assert.Equal((false, false), (File.Exists(In("copies/n1/games/two")), Copies.Find(assignment.Tree, "copies")!.HasMore));
    }

    [Theory]
    [InlineData(true, false, "later")]
    [InlineData(false, false, "later")]
    [InlineData(true, true, "earlier")]
    public async Task A_recovered_holder_keeps_files_that_are_newer_than_another_copy(bool knowsCopy, bool wasPutBack, string expected)
    {
        var copy = await CopyAsync("games");
        Write("games", "later", minute: 3);
        Write("games", "only here", minute: 3, "two");
        Directory.SetLastWriteTimeUtc(In("games"), DateTime.UnixEpoch.AddMinutes(3));
        await UpdateAsync(copy);
        if (knowsCopy) Copies.Save(copy with { Session = "session", Generation = 1 });
        else Copies.Remove(copy.Tree, copy.Store);
        Write("held", "earlier", minute: 2);
        Write("held", "only there", minute: 2, "three");
        Directory.SetLastWriteTimeUtc(In("held"), DateTime.UnixEpoch.AddMinutes(wasPutBack ? 4 : 2));
        var network = new Network(In("games")) { Holder = (In("held"), new TreePosition("session", 2)) };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);

        var copying = new TreeCopier(new Assignment(copy.Tree, "copies", "keep", ["holder"]), Services(network, new Lines())).RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Generation: 2 }], "the update");
        await end.CancelAsync();
        await copying;

        Assert.Equal(expected, await File.ReadAllTextAsync(In("copies/n1/games/one"), Cancellation));
        Assert.True(File.Exists(In("copies/n1/games/three")));
        Assert.Equal(!wasPutBack, Copies.All[0].HasMore);
    }

    [Fact]
    public async Task A_copy_of_another_session_takes_no_file_back()
    {
        Write("games", "later", minute: 3);
        Write("held", "earlier", minute: 2);
        Directory.SetLastWriteTimeUtc(In("held"), DateTime.UnixEpoch);
        var network = new Network(In("games")) { IsThere = true, Waits = false, Holder = (In("held"), new TreePosition("before", 9)) };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var assignment = new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]);
        var copier = new TreeCopier(assignment, Services(network, new Lines()));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => network.Asked > 3, "the first copy");

        copier.Update(assignment with { From = ["holder"] });
        await AdvanceUntilAsync(() => Copies.All is [{ Generation: 9 }], "the update");
        await end.CancelAsync();
        await copying;

        Assert.Equal("later", await File.ReadAllTextAsync(In("copies/n1/games/one"), Cancellation));
    }

    [Fact]
    public async Task Once_the_origin_is_gone_newer_files_come_from_an_incomplete_copy_of_the_same_node()
    {
        Write("games", "first", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var assignment = new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]);
        var copier = new TreeCopier(assignment, Services(network, new Lines()));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");

        Write("full/n1/games", "second", minute: 2);
        Copies.Save(Copies.All[0] with { Store = "full", Generation = 3, Missing = ["one"u8.ToArray()] });
        copier.Update(assignment with { From = [] });
        await AdvanceUntilAsync(() => File.ReadAllText(In("copies/n1/games/one")) == "second", "the newer file");
        await end.CancelAsync();
        await copying;

        Assert.True(Copies.Find(assignment.Tree, "copies")!.HasMore);
    }

    [Fact]
    public async Task When_the_origin_goes_a_copy_that_is_behind_catches_up_with_another_of_the_same_node()
    {
        Write("games", "first", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, new Lines())).RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");

        Write("full/n1/games", "second", minute: 2);
        Copies.Save(Copies.All[0] with { Store = "full", Generation = 3 });
        (network.IsThere, network.Generation) = (false, 3);
        await AdvanceUntilAsync(() => File.ReadAllText(In("copies/n1/games/one")) == "second", "the newer file");
        await end.CancelAsync();
        await copying;

        Assert.True(Copies.Find(new TreeId("n1", "games"), "copies")!.HasMore);
    }

    [Fact]
    public async Task A_tree_on_another_disk_is_copied_unless_it_is_empty()
    {
        Write("games", "first", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var copying = new TreeCopier(new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]), Services(network, new Lines())).RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");

        File.Delete(In("games/one"));
        (network.Disk, network.Generation) = ("new", 2);
        await AdvanceUntilAsync(() => Copies.Report()[0].Problem?.Contains("is its disk mounted?", StringComparison.Ordinal) == true, "the refusal");
        Write("games", "second", minute: 2, "two");
        await AdvanceUntilAsync(() => Copies.Report() is [{ Generation: 2, Problem: null }], "the update");
        await end.CancelAsync();
        await copying;

        Assert.Equal(["one", "two"], Directory.GetFiles(In("copies/n1/games")).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task An_incomplete_copy_takes_newer_files_from_one_that_is_behind_it()
    {
        Write("games", "first", minute: 1);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var assignment = new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]);
        var copier = new TreeCopier(assignment, Services(network, new Lines()));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        await AdvanceUntilAsync(() => Copies.All is [{ Session: not null }], "the first copy");
        network.Faults.Fail(StoreCall.OpenRead, forEver: true, path: TreePath.From("one"));
        Write("games", "the third", minute: 3);
        network.Generation = 3;
        await AdvanceUntilAsync(() => Copies.All is [{ Missing.Count: 1 }], "the update to fail");

        Write("held", "second", minute: 2);
        network.Holder = (In("held"), new TreePosition("session", 2));
        copier.Update(assignment with { From = ["holder"] });
        await AdvanceUntilAsync(() => File.ReadAllText(In("copies/n1/games/one")) == "second", "the newer file");
        await end.CancelAsync();
        await copying;

        Assert.Single(Assert.Single(Copies.All).Missing);
    }

    [Fact]
    public async Task Files_that_came_and_went_while_a_holder_was_stopped_are_taken_from_another()
    {
        Write("games", "stays", minute: 600);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        var assignment = new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1", "holder"]);
        await CopyUntilAsync(() => Copies.All is [{ Session: not null }]);

        Write("held", "missed", minute: 601, "rotated");
        Write("held", "purged here", minute: 1, "old");
        (network.Holder, network.Generation) = ((In("held"), new TreePosition("session", 3)), 3);
        await CopyUntilAsync(() => File.Exists(In("copies/n1/games/rotated")) && Copies.All is [{ HasMore: false }]);

        Assert.False(File.Exists(In("copies/n1/games/old")));

        async Task CopyUntilAsync(Func<bool> isDone)
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            var copying = new TreeCopier(assignment, Services(network, new Lines())).RunAsync(end.Token, Cancellation);
            await AdvanceUntilAsync(isDone, "the copy");
            await end.CancelAsync();
            await copying;
        }
    }

    [Fact]
    public async Task A_complete_copy_is_updated_while_first_copies_take_all_their_slots()
    {
        Directory.CreateDirectory(In("games"));
        await File.WriteAllTextAsync(In("games/one"), "one", Cancellation);
        var (network, changed) = (new Network(In("games")) { IsThere = true }, new Eventually());
        var services = Services(network, new Lines()) with { Changed = changed.Notify };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task Copy(string node) => new TreeCopier(new Assignment(new TreeId(node, "games"), "copies", "keep", [node]), services).RunAsync(CancellationToken.None, end.Token);
        var complete = Copy("n1");
        await changed.UntilAsync(() => Copies.Report().Any(copy => copy.Generation == 1), "the first copy");
        await Time.TimersChanged.UntilAsync(() => Time.NextDue is not null, "the copier to wait");

        using var large = await services.FirstSlots.EnterAsync(2, Cancellation);
        var waiting = Copy("n2");
        await File.WriteAllTextAsync(In("games/two"), "two", Cancellation);
        network.Generation++;
        await AdvanceUntilAsync(() => Copies.Report().Any(copy => copy.Generation == 2), "the next change");

        await changed.UntilAsync(() => File.Exists(In("copies/n1/games/two")), "the update");
        Assert.False(Directory.Exists(In("copies/n2")));
        await end.CancelAsync();
        await Task.WhenAll(complete, waiting);
        // On a server, a copy that stayed open would keep its connection for ever.
        await Assert.ThrowsAsync<ObjectDisposedException>(() => network.Basis!.StatAsync(TreePath.From("one"), Cancellation).AsTask());
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("", false)]
    [InlineData("/below", true)]
    [InlineData("/below", false)]
    public async Task What_is_gone_from_a_copy_stops_counting_and_is_copied_again(string removed, bool hasOrigin)
    {
        Directory.CreateDirectory(In("games/below"));
        await File.WriteAllTextAsync(In("games/below/one"), "one", Cancellation);
        var network = new Network(In("games")) { IsThere = true, Waits = false };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var assignment = new Assignment(new TreeId("n1", "games"), "copies", "keep", ["n1"]);
        var copier = new TreeCopier(assignment, Services(network, new Lines()));
        var copying = copier.RunAsync(CancellationToken.None, end.Token);
        bool Counts() => Copies.Report() is [{ Session: not null, Missing.Count: 0 }];
        await AdvanceUntilAsync(Counts, "the first copy");

        copier.Update(assignment with { From = [] });
        network.IsThere = false;
        Directory.Delete(In($"copies/n1/games{removed}"), recursive: true);
        await AdvanceUntilAsync(() => Copies.Report() is [{ Missing.Count: > 0 }], "the loss to be reported");

        network.IsThere = true;
        copier.Update(assignment with { From = [hasOrigin ? "n1" : "holder"] });
        await AdvanceUntilAsync(() => Counts() && File.Exists(In("copies/n1/games/below/one")), "the repair");
        Assert.Equal("one", await File.ReadAllTextAsync(In("copies/n1/games/below/one"), Cancellation));
        await end.CancelAsync();
        await copying;
    }

    [Fact]
    public async Task A_copy_that_is_not_checked_stops_counting()
    {
        Copies.Save(await CopyAsync("games") with { Session = "s" });
        Assert.Equal("s", Assert.Single(Copies.Report()).Session);
        Time.Advance(Patience.Lost + TimeSpan.FromSeconds(1));
        Assert.Null(Assert.Single(Copies.Report()).Session);
    }

    [Fact]
    public async Task A_copy_passes_for_checked_only_after_a_recent_check_that_found_all_its_files()
    {
        var copy = await CopyAsync("games") with { Session = "s" };
        Copies.Save(copy);
        Time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(["copies"], Copies.FindChecked(copy.Tree, TimeSpan.FromSeconds(6)));
        Assert.False(Copies.TakeDoubt(copy));
        Assert.Empty(Copies.FindChecked(copy.Tree, TimeSpan.FromSeconds(4)));
        Assert.True(Copies.TakeDoubt(copy));
        Copies.Save(copy with { Lost = [TreePath.From("one")] });
        Assert.Empty(Copies.FindChecked(copy.Tree, TimeSpan.FromSeconds(4)));
    }

    private void Write(string directory, string content, int minute, string name = "one")
    {
        var path = Path.Combine(Directory.CreateDirectory(In(directory)).FullName, name);
        File.WriteAllText(path, content);
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddMinutes(minute));
    }

    private async Task AdvanceUntilAsync(Func<bool> condition, string what) =>
        await Eventually.PollAsync(
            () =>
            {
                Time.Advance(TimeSpan.FromSeconds(20));
                return Task.FromResult(condition());
            },
            isTrue => isTrue,
            _ => what,
            TimeSpan.FromMinutes(2));

    private CopyServices Services(IPeerNetwork network, ILogSink sink) => new()
    {
        Runs = Runs,
        Copies = Copies,
        Inspector = Inspector,
        Verify = (_, _) => throw new InvalidOperationException("nothing is damaged"),
        Room = new VersionRoom(State, Copies, Runs, Log.Silent),
        Baselines = State.Baselines,
        Slots = new CopySlots(1),
        FirstSlots = new CopySlots(1),
        Network = network,
        View = () => null,
        Changed = () => { },
        Completed = () => { },
        Time = Time,
        Log = new Log(Time, LogLevel.Info, sink),
    };

    private sealed class OnDisk(IStore store, string disk) : ReadOnlyWrapper(store)
    {
        public override StoreFacts Facts => Inner.Facts with { Uuid = StoreFacts.UnmarkedPrefix + disk, FileSystemId = disk, Lineage = "" };
    }

    private sealed class Lines : ILogSink
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public Eventually Changed { get; } = new();

        public void Write(LogRecord record)
        {
            Interlocked.Increment(ref _count);
            Changed.Notify();
        }
    }

    /// <summary>One node with a directory, which can be missing.</summary>
    private sealed class Network(string directory) : IPeerNetwork
    {
        public bool HasVanished { get; set; }

        public bool IsThere { get; set; }

        public bool VanishesWhenRead { get; set; }

        /// <summary>How often it was asked for changes.</summary>
        public int Asked { get; private set; }

        /// <summary>Whether it answers only when something has changed.</summary>
        public bool Waits { get; set; } = true;

        public long Generation { get; set; } = 1;

        public Faults Faults { get; } = new();

        /// <summary>Another file system on which the directory seems to be.</summary>
        public string? Disk { get; set; }

        /// <summary>The copy that the node "holder" has, if it is not the same directory.</summary>
        public (string Directory, TreePosition Position)? Holder { get; set; }

        /// <summary>The files that the holder keeps although they were deleted.</summary>
        public string[] Deleted { get; set; } = [];

        /// <summary>The earlier copy that the last reading had.</summary>
        public IStore? Basis { get; private set; }

        public ValueTask<IStore> OpenTreeAsync(string node, TreeId tree, IStore? basis, CancellationToken cancellation)
        {
            if (node == "holder" && Holder is { } held) return ValueTask.FromResult<IStore>(LocalStore.Open(tree.Share, held.Directory, new LocalStoreOptions()));
            if (!IsThere) throw new StoreException(tree.Share, TreePath.Root, StoreFault.Unavailable, "the directory does not exist");
            (Basis, HasVanished) = (basis, VanishesWhenRead);
            var store = new FaultyStore(LocalStore.Open(tree.Share, directory, new LocalStoreOptions()), Faults);
            return ValueTask.FromResult<IStore>(Disk is null ? store : new OnDisk(store, Disk));
        }

        public async ValueTask<TreeChanges> ChangesAsync(string node, TreeId tree, TreePosition? after, TimeSpan patience, CancellationToken cancellation)
        {
            Asked++;
            if (node == "holder" && Holder is { } held) return new TreeChanges(held.Position, Scope.All) { IsOfCopy = true };
            if (HasVanished) throw new StoreException(tree.Share, TreePath.Root, StoreFault.Unavailable, "the node cannot be reached");
            if (after?.Generation == Generation && (!Waits || patience == TimeSpan.Zero)) return new TreeChanges(after, Scope.Of([]));
            if (after?.Generation == Generation) await Task.Delay(Timeout.Infinite, cancellation);
            return new TreeChanges(new TreePosition("session", Generation), Scope.All);
        }

        public ValueTask<IReadOnlyList<string>?> FindCheckedAsync(string node, TreeId tree, TimeSpan within, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<IReadOnlyList<TreePath>> ListDeletedAsync(string node, TreeId tree, CancellationToken cancellation) => new([.. Deleted.Select(TreePath.From)]);

        public ValueTask<ArchivedAmount> ArchivedAsync(TreeId tree, TimeSpan within, CancellationToken cancellation) => ValueTask.FromResult(ArchivedAmount.None);

        public ValueTask<PartAnswer> TakePartAsync(PartRequest request, CancellationToken cancellation) => throw new NotSupportedException();

        public ValueTask<PartAnswer> ReportPartAsync(PartReport report, CancellationToken cancellation) => throw new NotSupportedException();

        public ValueTask<DropDecision> RequestDropAsync(DropRequest request, CancellationToken cancellation) => throw new NotSupportedException();

        public void Update(ClusterState view) => throw new NotSupportedException();

        public ValueTask<ClusterState> ReportAsync(NodeReport report, CancellationToken cancellation) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
