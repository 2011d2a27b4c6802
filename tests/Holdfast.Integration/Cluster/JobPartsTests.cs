using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>Four nodes that do one job together, with the built program. One is killed and one is stopped for a while.</summary>
[Trait("row", "C1")]
public sealed class JobPartsTests(PostgresServer server) : IClassFixture<PostgresServer>, IDisposable
{
    private const int Nodes = 4;
    private readonly ClusterFixture _scene = new();
    private readonly TempDirectory _data = new();
    private readonly Random _random = new(1);

    public void Dispose()
    {
        _scene.Dispose();
        _data.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["lane", "long"])]
    [Trait("lane", "slow")]
    public async Task What_a_lost_node_began_is_completed_and_one_that_wakes_changes_nothing(bool isShared)
    {
        var registry = isShared ? $", registry: \"{await server.CreateAsync("parts")}\"" : "";
        for (var i = 0; i < 1200; i++) Write(i);
        // Whichever node is the first decides about the number of parts.
        var nodes = Enumerable.Range(1, Nodes).Select(number => _scene.Make($"n{number}", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}"{{(number <= 2 ? registry : "")}} }
            stores:
              lab: { kind: local, path: {{_data.Path}}/lab }
              safe: { kind: local, path: {{_data.Path}}/safe }
            jobs:
              nightly: { kind: mirror, extraneous: delete, from: lab, to: safe, parts: {{8 + number}}, bandwidth: 200K, max-delete: none, max-overwrite: none }
            """)).ToArray();
        Directory.CreateDirectory(Path.Combine(_data.Path, "safe"));
        Assert.Equal(0, (await nodes[0].RunAsync("cluster", "init", "--name", "n1")).Code);
        await nodes[0].StartAsync();
        foreach (var node in nodes[1..]) await ClusterFixture.JoinAsync(nodes[0], node, isShared && node == nodes[1] ? "coordinator" : "source");
        // With a shared database, a coordinator can be lost as well.
        var (lost, left) = isShared ? (nodes[0], nodes[1]) : (nodes[1], nodes[0]);

        var runs = nodes.Select(node => node.RunAsync("run", "nightly")).ToArray();
        await left.UntilAsync(row => new[] { lost, nodes[2] }.All(node => row.Parts.Any(part => part.State == "running" && part.Node == node.Name)), "both nodes to have a part");
        await lost.Daemon!.KillAsync();
        ClusterMachine.Run("kill", "-STOP", $"{nodes[2].Daemon!.Id}");
        // What they had copied changes, and some of it goes.
        for (var i = 0; i < 1200; i += 3) Write(i);
        Directory.Delete(Path.Combine(_data.Path, "lab", "d1"), recursive: true);
        foreach (var node in (ClusterMachine[])[left, nodes[3]])
        {
            var ended = await runs[Array.IndexOf(nodes, node)];
            Assert.True(ended.Code == 0, $"{node.Name}: {ended.Output}{ended.Error}");
        }

        ClusterMachine.Run("kill", "-CONT", $"{nodes[2].Daemon!.Id}");
        await runs[2];
        Assert.Equal(0, (await nodes[3].RunAsync("run", "nightly")).Code);
        ClusterMachine.Run("diff", "-r", "--exclude=.holdfast", Path.Combine(_data.Path, "lab"), Path.Combine(_data.Path, "safe"));
        Assert.Contains("nothing to do", (await nodes[2].RunAsync("run", "nightly")).Output, StringComparison.Ordinal);
        // Each node knows what the others have replaced.
        Write(0);
        Assert.Equal(0, (await nodes[3].RunAsync("run", "nightly")).Code);
        foreach (var node in nodes.Where(node => node != lost))
            Assert.Contains("trash", (await node.RunAsync("versions", "safe:d0/e0/f0")).Output, StringComparison.Ordinal);
        Assert.All((await left.ReadAsync()).Parts, part => Assert.Equal("done", part.State));
    }

    private void Write(int number)
    {
        var directory = Path.Combine(_data.Path, "lab", $"d{number % 6}", $"e{number % 10}");
        Directory.CreateDirectory(directory);
        var content = new byte[_random.Next(100, 10_000)];
        _random.NextBytes(content);
        File.WriteAllBytes(Path.Combine(directory, $"f{number}"), content);
    }
}
