using Holdfast.Contracts.Commands;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>What a cluster survives, with the built program: lost coordinators and databases, full disks, cloned machines, wrong clocks.</summary>
[Trait("row", "C1")]
public sealed class ClusterFailureTests(PostgresServer server) : IClassFixture<PostgresServer>, IDisposable
{
    private const string Copies = """copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }""";

    private const string Games = """
        stores:
          games: { kind: local, path: "{data}/games", share: games }
        """;

    private readonly ClusterFixture _scene = new();

    public void Dispose() => _scene.Dispose();

    [Fact]
    [Trait("lane", "slow")]
    public async Task Copying_goes_on_without_the_database_and_any_coordinator_answers()
    {
        var address = await server.CreateAsync("cluster");
        var first = await InitAsync(copies: 2, registry: address);
        var second = _scene.Make("second", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}", registry: "{{address}}" }
            stores:
              {{Copies}}
            """, isInMemory: true);
        var spot = _scene.Make("spot", Games);
        Directory.CreateDirectory(second.At("copies"));
        await ClusterFixture.JoinAsync(first, second, "coordinator");
        spot.Write("games/first.txt", "first");
        await ClusterFixture.JoinAsync(first, spot, "ephemeral");
        await first.UntilAsync(IsSafe, "two copies");

        await server.StopAsync();
        spot.Write("games/second.txt", "written without the database");
        await spot.UntilAsync(_ => first.FindCopies("second.txt").Length == 1 && second.FindCopies("second.txt").Length == 1, "copies without the database");
        await server.StartAsync();
        // A coordinator that has not used the database meanwhile learns only now that it was away.
        foreach (var coordinator in new[] { first, second })
            await Eventually.PollAsync(() => coordinator.RunAsync("cluster", "nodes"), answer => answer.Code == 0, answer => $"{coordinator.Name} to reach the database: {answer.Error}", ClusterFixture.Patience);
        await first.UntilAsync(IsSafe, "reports to go on");

        await first.Daemon!.KillAsync();
        spot.Write("games/third.txt", "written without the first coordinator");
        var row = await second.UntilAsync(row => row.Trees.Any(tree => tree.Files.Any(file => file is { Path: "third.txt", Copies: 1 })), "the other coordinator to answer");
        Assert.DoesNotContain(row.Trees, tree => tree.State == "safe");
        await first.StartAsync();
        await second.UntilAsync(IsSafe, "two copies again");
        Assert.Single(first.FindCopies("third.txt"));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_full_disk_takes_only_what_may_vanish_and_other_copies_go_elsewhere()
    {
        var hub = await InitAsync(copies: 1, holdsCopies: false);
        var small = _scene.Make("small", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 50%, target-full: 40%, min-free: 10% }
            """);
        small.Mount("64m");
        Directory.CreateDirectory(small.At("copies"));
        await File.WriteAllBytesAsync(small.At("other-data"), new byte[40 << 20]);
        var box = _scene.Make("box", """
            stores:
              sets: { kind: local, path: "{data}/sets", share: sets }
            """);
        var spot = _scene.Make("spot", Games);
        box.Write("sets/set.npz", new string('s', 1 << 20));
        spot.Write("games/game.txt", new string('g', 1 << 20));
        await ClusterFixture.JoinAsync(hub, small, "storage");
        await ClusterFixture.JoinAsync(hub, box, "source");
        await ClusterFixture.JoinAsync(hub, spot, "ephemeral");

        await hub.UntilAsync(row => row.Trees.Any(tree => tree is { Share: "games", State: "safe" }), "the data that may vanish to be copied");
        Assert.Empty(small.FindCopies("set.npz"));
        var shown = await hub.RunAsync("cluster", "nodes");
        Assert.Contains("no store has room", shown.Output, StringComparison.Ordinal);
        Assert.Contains("copies of small is 6", shown.Output, StringComparison.Ordinal);

        // What does not fit leaves nothing behind, and does not touch the reserve.
        var large = new byte[40 << 20];
        new Random(1).NextBytes(large);
        // Under its final name at once: what is copied while it is written would be left over.
        await File.WriteAllBytesAsync(spot.At("large.db"), large);
        File.Move(spot.At("large.db"), spot.At("games", "large.db"));
        spot.Write("games/after.txt", "small enough");
        await hub.UntilAsync(row => row.Trees.Any(tree => tree.Share == "games" && tree.Files.Any(file => file.Path == "large.db")), "the large file to be at risk");
        await small.UntilLoggedAsync("could not copy a share", "the full disk to be told");
        await small.UntilAsync(_ => small.FindCopies("after.txt").Length == 1, "the small file to be copied all the same");
        Assert.True(small.FindCopies("large.db*").Length == 0, small.Daemon!.Log);
        Assert.True(new DriveInfo(small.At()).AvailableFreeSpace > 6 << 20, "the reserve was used");

        var roomy = _scene.Make("roomy", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              {{Copies}}
            """, isInMemory: true);
        Directory.CreateDirectory(roomy.At("copies"));
        await ClusterFixture.JoinAsync(hub, roomy, "storage");
        await hub.UntilAsync(row => row.Trees.Count == 2 && row.Trees.All(tree => tree.State == "safe"), "copies on the larger disk");
        Assert.Equal(1 << 20, new FileInfo(Assert.Single(roomy.FindCopies("set.npz"))).Length);
        Assert.Equal(40 << 20, new FileInfo(Assert.Single(roomy.FindCopies("large.db"))).Length);
    }

    [Theory]
    [InlineData("storage")]
    [InlineData("ephemeral", Traits = ["lane", "long"])]
    [Trait("lane", "long")]
    public async Task Two_machines_with_one_identity_are_told_to_join_again(string role)
    {
        var hub = await InitAsync(copies: 1);
        var first = _scene.Make("first", Games);
        var clone = _scene.Make("clone", Games);
        first.Write("games/first.txt", "first");
        clone.Write("games/second.txt", "second");
        await ClusterFixture.JoinAsync(hub, first, role);
        clone.Clone(first);
        await clone.StartAsync();
        foreach (var machine in new[] { first, clone }) await machine.UntilLoggedAsync("holdfast cluster join --again", $"{machine.Name} to be told what to do");
        var shown = await hub.ReadAsync();
        Assert.Contains(shown.Nodes, node => node is { Name: "first", State: "suspended" });
        Assert.Contains(shown.Trees, tree => tree is { Node: "first", State: "at_risk", Current: 0 });

        foreach (var machine in new[] { first, clone })
        {
            await machine.Daemon!.TerminateAsync();
            await ClusterFixture.JoinAsync(hub, machine, role, "--again");
        }
        await hub.UntilAsync(row => row.Nodes.Count(node => node.State == "online") == 3 && hub.FindCopies("first.txt").Length > 0 && hub.FindCopies("second.txt").Length > 0, "both machines to take part");
    }

    [Theory]
    [InlineData("+1y")]
    [InlineData("-1y", Traits = ["lane", "long"])]
    [Trait("lane", "long")]
    public async Task A_machine_whose_clock_is_a_year_off_takes_part(string offset)
    {
        var wrong = ClusterFixture.Clock(offset);
        var hub = await InitAsync(copies: 2);
        var other = _scene.Add(new ClusterMachine("other", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              {{Copies}}
            """, isInMemory: true) { Variables = wrong });
        var spot = _scene.Add(new ClusterMachine("spot", Games, isInMemory: false) { Variables = wrong });
        Directory.CreateDirectory(other.At("copies"));
        spot.Write("games/first.txt", "first");
        await ClusterFixture.JoinAsync(hub, other, "storage");
        await ClusterFixture.JoinAsync(hub, spot, "ephemeral");
        await hub.UntilAsync(IsSafe, "copies from and on machines with wrong clocks");

        foreach (var machine in new[] { other, spot })
        {
            Assert.DoesNotContain("certificate", machine.Daemon!.Log, StringComparison.Ordinal);
            await machine.Daemon.TerminateAsync();
            await machine.StartAsync();
        }
        spot.Write("games/second.txt", "second");
        await hub.UntilAsync(row => IsSafe(row) && other.FindCopies("second.txt").Length == 1, "copies after a restart");
    }

    /// <summary>Creates a cluster; its first node is a coordinator.</summary>
    private async Task<ClusterMachine> InitAsync(int copies, bool holdsCopies = true, string? registry = null)
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}"{{(registry is null ? "" : $", registry: \"{registry}\"")}} }
            {{(holdsCopies ? $"stores:\n  {Copies}" : "stores:\n  data: { kind: local, path: \"{data}\" }")}}
            jobs:
              keep: { kind: replicate, shares: [games, sets], to: copies, copies: {{copies}} }
            """);
        Directory.CreateDirectory(hub.At("copies"));
        var created = await hub.RunAsync("cluster", "init", "--name", "hub");
        Assert.True(created.Code == 0, created.Error);
        await hub.StartAsync();
        return hub;
    }

    private static bool IsSafe(ClusterRow row) => row.Trees.Count > 0 && row.Trees.All(tree => tree is { State: "safe" } && tree.Current == tree.Copies);
}
