using Holdfast.Contracts.Commands;

namespace Holdfast.Integration.Cluster;

/// <summary>Disks and networks that are away for a while, with the built program. The coordinator's clock runs faster, so that minutes pass in seconds.</summary>
[Trait("row", "C1")]
[Trait("lane", "slow")]
public sealed class ClusterAbsenceTests : IDisposable
{
    private const string Fast = "+0 x6";
    private const string Copies = """copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }""";
    private readonly ClusterFixture _scene = new();

    public void Dispose() => _scene.Dispose();

    [Fact]
    public async Task A_drive_that_is_away_is_replaced_and_current_again_when_it_is_back()
    {
        var hub = _scene.Add(new ClusterMachine("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              drive: { kind: local, path: "{data}/drive", removable: true, max-full: 99%, target-full: 98%, min-free: 1% }
            jobs:
              keep: { kind: replicate, shares: games, to: [drive, copies], copies: 1 }
            """, isInMemory: false) { Variables = ClusterFixture.Clock(Fast) });
        hub.Mount("32m");
        Directory.CreateDirectory(hub.At("drive"));
        Directory.CreateDirectory(hub.At("disk"));
        ClusterMachine.Run("mount", "--bind", hub.At("disk"), hub.At("drive"));
        await InitAsync(hub);
        var spot = _scene.Make("spot", """
            stores:
              games: { kind: local, path: "{data}/games", share: games }
            """);
        spot.Write("games/first.txt", "first");
        await ClusterFixture.JoinAsync(hub, spot, "ephemeral");
        await hub.UntilAsync(IsSafe, "a copy on the drive");
        Assert.Single(Find(hub.At("disk"), "first.txt"));

        // The directory on which it was mounted stays, and is empty.
        ClusterMachine.Run("umount", "--lazy", hub.At("drive"));
        await hub.UntilAsync(row => row.Nodes.Any(node => node.Stores.Any(store => store is { Name: "drive", Present: false })), "the drive to be missed");
        Assert.Contains("drive: not connected", (await hub.RunAsync("cluster", "nodes")).Output, StringComparison.Ordinal);
        var other = Storage("other", []);
        await ClusterFixture.JoinAsync(hub, other, "storage");
        spot.Write("games/second.txt", "second");
        await hub.UntilAsync(row => IsSafe(row) && other.FindCopies("second.txt").Length == 1, "a substitute");
        Assert.Empty(Directory.GetFileSystemEntries(hub.At("drive")));

        ClusterMachine.Run("mount", "--bind", hub.At("disk"), hub.At("drive"));
        await hub.UntilAsync(row => row.Trees.Any(tree => tree.Holders.Count(copy => copy.Current) == 2), "the drive to be current again");
        Assert.Single(Find(hub.At("disk"), "second.txt"));
        ClusterMachine.Run("umount", "--lazy", hub.At("drive"));
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Nothing_is_called_safe_across_a_partition_and_it_heals_by_itself()
    {
        using var networks = new SeparateNetworks(isTranslated: false);
        string[] there = ["ip", "netns", "exec", networks.Node];
        var hub = _scene.Add(new ClusterMachine("hub", $$"""
            cluster: { listen: "{{SeparateNetworks.HubAddress}}:7443" }
            stores:
              {{Copies}}
            jobs:
              keep: { kind: replicate, shares: games, to: copies, copies: 2 }
            """, isInMemory: false) { Launcher = ["ip", "netns", "exec", networks.Hub] });
        await InitAsync(hub);
        var near = Storage("near", there, "10.99.2.2:7443");
        var box = _scene.Add(new ClusterMachine("box", """
            stores:
              games: { kind: local, path: "{data}/games", share: games }
            """, isInMemory: false) { Launcher = there });
        box.Write("games/first.txt", "first");
        await ClusterFixture.JoinAsync(hub, near, "storage");
        await ClusterFixture.JoinAsync(hub, box, "source");
        await hub.UntilAsync(IsSafe, "two copies");

        // The source has lost the coordinator and one holder, and still reaches the other one.
        networks.Cut();
        box.Write("games/second.txt", "second");
        await box.UntilAsync(_ => near.FindCopies("second.txt").Length == 1, "a copy on this side");
        await hub.UntilAsync(row => row.Nodes.Count(node => node.State == "silent") == 2, "the silence to be noticed");
        Assert.Matches("games +box +safe [0-9]+ (s|min) ago", (await hub.RunAsync("cluster", "nodes")).Output);
        Assert.Empty(hub.FindCopies("second.txt"));

        networks.Heal();
        await hub.UntilAsync(row => IsSafe(row) && row.Nodes.All(node => node.State == "online") && hub.FindCopies("second.txt").Length == 1, "everything to heal");
    }

    private ClusterMachine Storage(string name, IReadOnlyList<string> launcher, string? listen = null)
    {
        var machine = _scene.Add(new ClusterMachine(name, $$"""
            cluster: { listen: "{{listen ?? $"127.0.0.1:{ClusterFixture.FreePort()}"}}" }
            stores:
              {{Copies}}
            """, isInMemory: true) { Launcher = launcher });
        Directory.CreateDirectory(machine.At("copies"));
        return machine;
    }

    private static async Task InitAsync(ClusterMachine hub)
    {
        Directory.CreateDirectory(hub.At("copies"));
        var created = await hub.RunAsync("cluster", "init", "--name", "hub");
        Assert.True(created.Code == 0, created.Error);
        await hub.StartAsync();
    }

    private static string[] Find(string directory, string name) =>
        [.. Directory.GetFiles(directory, name, SearchOption.AllDirectories).Where(path => !path.Contains("/.holdfast/", StringComparison.Ordinal))];

    private static bool IsSafe(ClusterRow row) => row.Trees.Count > 0 && row.Trees.All(tree => tree is { State: "safe" } && tree.Current == tree.Copies);
}
