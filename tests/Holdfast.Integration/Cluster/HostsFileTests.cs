using Holdfast.Integration.Sftp;

namespace Holdfast.Integration.Cluster;

/// <summary>Hosts without Holdfast that a <c>distributed_hosts.yaml</c> lists, read by a node with the built program.</summary>
[Trait("row", "C2")]
public sealed class HostsFileTests : IAsyncLifetime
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
    [Trait("lane", "slow")]
    public async Task Hosts_are_copied_as_the_file_changes_and_keep_their_copies_when_they_leave_it()
    {
        // SSH reads the settings of its user, not those of a test: they are put in their place for this node alone.
        var home = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(_ssh.ConfigFile)!, "home", ".ssh")).Parent!.FullName;
        File.Copy(_ssh.ConfigFile, Path.Combine(home, ".ssh", "config"));
        var hub = _scene.Add(new ClusterMachine("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}", hosts: "{data}/distributed_hosts.yaml" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
            jobs:
              keep: { kind: replicate, shares: games, to: copies, copies: 1 }
            """, isInMemory: false)
        { Launcher = ["unshare", "--mount", "sh", "-c", "mount --bind \"$0\" /root && exec \"$@\"", home] });
        Directory.CreateDirectory(hub.At("copies"));
        string Host(string name) => $"  {name}: {{ ssh_host: {(name == "one" ? "direct" : "gate")}, ringrift_path: {_ssh.Root}/{name}, role: gpu_selfplay, selfplay_enabled: false, status: ready }}\n";
        foreach (var name in new[] { "one", "two" })
        {
            Directory.CreateDirectory(Path.Combine(_ssh.Root, name, "data", "games"));
            await File.WriteAllTextAsync(Path.Combine(_ssh.Root, name, "data", "games", $"{name}.txt"), name);
        }
        hub.Write("distributed_hosts.yaml", "hosts:\n" + Host("one"));
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        await hub.UntilAsync(row => row.Trees.Any(tree => tree is { Share: "games.one", State: "safe" }), "the first host to be copied");

        hub.Write("distributed_hosts.yaml", "hosts:\n" + Host("two"));
        await hub.UntilAsync(row => row.Trees.Any(tree => tree is { Share: "games.two", State: "safe" }), "the second host to be copied");
        Assert.Equal("one", await File.ReadAllTextAsync(Assert.Single(hub.FindCopies("one.txt"))));
        Assert.Equal("two", await File.ReadAllTextAsync(Assert.Single(hub.FindCopies("two.txt"))));
    }
}
