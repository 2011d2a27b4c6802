using System.Text.Json;
using Holdfast.Contracts.Commands;

namespace Holdfast.Integration.Cluster;

/// <summary>Mistakes at the origin of data, and how what the copies kept is brought back, with the built program.</summary>
[Trait("row", "C4")]
public sealed class CopyVersionsTests : IDisposable
{
    private readonly ClusterFixture _scene = new();

    public void Dispose() => _scene.Dispose();

    [Fact]
    [Trait("lane", "slow")]
    public async Task What_was_damaged_or_deleted_at_the_origin_can_be_restored_from_the_copies()
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
            jobs:
              keep: { kind: replicate, shares: games, to: copies, copies: 1 }
            """);
        var spot = _scene.Make("spot", """
            stores:
              games: { kind: local, path: "{data}/games", share: games }
            """);
        Directory.CreateDirectory(hub.At("copies"));
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        var (model, games) = (new string('m', 100_000), new string('g', 50_000));
        spot.Write("games/model.pth", model);
        spot.Write("games/consolidated.db.txt", games);
        spot.Write("games/sets/hex8.npz", "a set");
        await ClusterFixture.JoinAsync(hub, spot, "ephemeral");
        await hub.UntilAsync(row => row.Trees.Any(tree => tree.State == "safe"), "the first copies");
        var copy = Assert.Single(hub.FindCopies("model.pth"));

        // A smaller file of the same name, one that was merged anew, and a clean-up; then the machine is gone.
        spot.Write("games/model.pth", "damaged");
        File.Delete(spot.At("games", "consolidated.db.txt"));
        Directory.Delete(spot.At("games", "sets"), recursive: true);
        spot.Write("games/new.txt", "new");
        await hub.UntilAsync(_ => File.ReadAllText(copy) == "damaged" && hub.FindCopies("new.txt").Length == 1, "the changes to be copied");
        Assert.Equal(games, await File.ReadAllTextAsync(Assert.Single(hub.FindCopies("consolidated.db.txt"))));
        await spot.Daemon!.KillAsync();

        var versions = await hub.RunAsync("versions", copy, "--json");
        Assert.True(versions.Code == 0, versions.Error);
        var kept = Rows(versions.Output).Single(row => row.State == "trash");
        Assert.Equal(model.Length, kept.Bytes);
        var directory = Path.GetRelativePath(hub.At("copies"), Path.GetDirectoryName(copy)!);
        var node = Path.GetDirectoryName(directory)!;
        Assert.Equal([$"{node}/", "games/"], [(await hub.RunAsync("ls", "copies:")).Output.Trim(), (await hub.RunAsync("ls", $"copies:{node}")).Output.Trim()]);
        Assert.Contains("job 'keep' keeps copies of other nodes' data in store 'copies'", (await hub.RunAsync("explain", copy)).Output, StringComparison.Ordinal);
        var listed = await hub.RunAsync("ls", $"copies:{directory}", "--deleted");
        Assert.Contains("consolidated.db.txt", listed.Output, StringComparison.Ordinal);

        var before = kept.Until!.Value.AddSeconds(-1).ToString("O");
        var restored = await hub.RunAsync("restore", $"copies:{directory}", "--at", before, "--to", hub.At("restored"));
        Assert.True(restored.Code == 0, restored.Error + restored.Output);
        Assert.Equal(model, await File.ReadAllTextAsync(hub.At("restored", "model.pth")));
        Assert.Equal(games, await File.ReadAllTextAsync(hub.At("restored", "consolidated.db.txt")));
        Assert.Equal("a set", await File.ReadAllTextAsync(hub.At("restored", "sets", "hex8.npz")));
    }

    private static IEnumerable<CopyRow> Rows(string output) =>
        output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonSerializer.Deserialize(line, RowJson.Default.CopyRow)!);
}
