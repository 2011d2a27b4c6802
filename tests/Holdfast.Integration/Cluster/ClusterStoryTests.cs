using Holdfast.Contracts.Commands;
using Holdfast.Integration.Sftp;

namespace Holdfast.Integration.Cluster;

/// <summary>The life of a small cluster, with the built program: two machines that stay, one that vanishes, and one that runs nothing but SSH.</summary>
[Trait("row", "C1")]
public sealed class ClusterStoryTests : IAsyncLifetime
{
    private readonly ClusterFixture _scene = new();
    private readonly SshServer _ssh = new();

    public ValueTask InitializeAsync() => new(_ssh.StartAsync());

    public async ValueTask DisposeAsync()
    {
        _scene.Dispose();
        await _ssh.DisposeAsync();
    }

    [Fact]
    public async Task Data_is_copied_within_a_minute_and_what_a_vanished_machine_took_with_it_is_named()
    {
        var (hubPort, otherPort) = (ClusterFixture.FreePort(), ClusterFixture.FreePort());
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{hubPort}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
              bare:   { kind: sftp, host: direct, path: "{{_ssh.Root}}", ssh-config: "{{_ssh.ConfigFile}}", share: games, ephemeral: true }
            jobs:
              keep: { kind: replicate, shares: games, to: copies, copies: 2 }
            """);
        var other = _scene.Make("other", $$"""
            cluster: { listen: "127.0.0.1:{{otherPort}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
            """, isInMemory: true);
        var spot = _scene.Make("spot", """
            stores:
              games: { kind: local, path: "{data}/games", share: games }
            """);
        foreach (var directory in new[] { hub.At("copies"), other.At("copies"), spot.At("games") }) Directory.CreateDirectory(directory);

        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        await JoinAsync(hub, other, "storage");
        await JoinAsync(hub, spot, "ephemeral");

        // Games are written all the time, on the machine that may vanish and on the one that runs nothing of ours.
        using var writer = new GameWriter(spot.At("games", "selfplay.db"));
        using var bareWriter = new GameWriter(Path.Combine(_ssh.Root, "selfplay.db"));
        spot.Write("games/notes.txt", "first");
        await hub.UntilAsync(row => row.Trees.Count == 2 && row.Trees.All(IsCopied) && FindCopies(hub, "selfplay.db").Length + FindCopies(other, "selfplay.db").Length == 4 && IsOnBoth("notes.txt"), "two copies of both shares");
        foreach (var machine in new[] { hub, other })
        {
            var copies = FindCopies(machine, "selfplay.db");
            Assert.Equal(2, copies.Length);
            Assert.All(copies, copy => Assert.Equal("ok", GameWriter.Check(copy)));
        }

        // Without the hub, copying goes on.
        await hub.Daemon!.KillAsync();
        spot.Write("games/second.txt", "written while the hub was away");
        await other.UntilAsync(_ => FindCopies(other, "second.txt").Length == 1, "a copy without the hub");
        await hub.StartAsync();
        await hub.UntilAsync(row => row.Trees.Count == 2 && row.Trees.All(IsCopied) && IsOnBoth("second.txt"), "the hub to catch up");

        // What nobody copied is known by name when the machine is gone.
        writer.Dispose();
        await other.Daemon!.KillAsync();
        spot.Write("games/last.txt", "the last game");
        await hub.UntilAsync(row => row.Trees.Any(tree => tree.Node == "spot" && tree.Files.Any(file => file.Path == "last.txt")), "the file at risk to be named");
        await spot.Daemon!.KillAsync();
        var lost = (await hub.UntilAsync(row => row.Trees.Any(tree => tree is { Node: "spot", State: "vanished" or "lost" }), "the vanished machine to be noticed")).Trees.Single(tree => tree.Node == "spot");
        Assert.Contains(lost.Files, file => file is { Path: "last.txt", Copies: < 2 });
        Assert.DoesNotContain(lost.Files, file => file.Path == "notes.txt");

        // What the hub says alone can be older than the last change.
        bool IsOnBoth(string name) => FindCopies(hub, name).Length == 1 && FindCopies(other, name).Length == 1;
    }

    // Earlier versions are kept beside the copies.
    private static string[] FindCopies(ClusterMachine machine, string name) => [.. Directory.GetFiles(machine.At("copies"), name, SearchOption.AllDirectories).Where(path => !path.Contains("/.holdfast/", StringComparison.Ordinal))];

    // The databases change all the time, so a copy is never current for long.
    private static bool IsCopied(ClusterTreeRow tree) =>
        tree is { State: "safe" or "copying", Unknown: false, Holders.Count: 2 } && tree.Holders.All(copy => copy.Missing == 0) && tree.Files.All(file => file.Path.StartsWith("selfplay.db", StringComparison.Ordinal));

    private static async Task JoinAsync(ClusterMachine hub, ClusterMachine machine, string role)
    {
        var token = await hub.RunAsync("cluster", "token", "--role", role);
        Assert.True(token.Code == 0, token.Error);
        var joined = await machine.RunAsync(token.Output, ["cluster", "join", "--name", machine.Name]);
        Assert.True(joined.Code == 0, joined.Error);
        await machine.StartAsync();
    }
}
