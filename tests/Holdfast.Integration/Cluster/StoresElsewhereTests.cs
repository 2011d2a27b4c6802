using Holdfast.Integration.Drive;
using Holdfast.Integration.Sftp;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Integration.Cluster;

/// <summary>Copies on an SFTP server and in an encrypted bucket, served by one node, with the built program.</summary>
[Trait("row", "C1")]
public sealed class StoresElsewhereTests : IAsyncLifetime
{
    private readonly ClusterFixture _scene = new();
    private readonly SshServer _ssh = new();
    private readonly FakeS3 _bucket = new(TimeProvider.System);

    public ValueTask InitializeAsync() => new(_ssh.StartAsync());

    public async ValueTask DisposeAsync()
    {
        _scene.Dispose();
        _bucket.Dispose();
        await _ssh.DisposeAsync();
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_share_is_copied_to_a_drive_elsewhere_and_to_a_bucket_and_restored_and_forgotten()
    {
        await using var server = await HandlerServer.StartAsync(_bucket);
        var drive = Directory.CreateDirectory(Path.Combine(_ssh.Root, "lab-data")).FullName;
        var hub = _scene.Make("hub", Configuration(server, drive, shares: true));
        hub.Write("games/selfplay.txt", "first");
        hub.Write("games/below/model.pth", "a model");
        (await hub.RunAsync("key", "create", hub.At("key"))).Ended(0);
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();

        var row = await hub.UntilAsync(row => row.Trees.Any(tree => tree.State == "safe"), "both copies");
        Assert.Equal(["cold", "drive"], Assert.Single(row.Trees).Holders.Select(copy => copy.Store).Order());
        Assert.Equal("a model", await File.ReadAllTextAsync(Assert.Single(Find(drive, "model.pth"))));
        Assert.DoesNotContain(_bucket.Contents.Keys, key => key.Contains("games", StringComparison.Ordinal) || key.Contains("model", StringComparison.Ordinal));

        // What is replaced stays as a version, in both.
        hub.Write("games/selfplay.txt", "second, and longer");
        await hub.UntilAsync(_ => File.ReadAllText(Assert.Single(Find(drive, "selfplay.txt"))).StartsWith("second", StringComparison.Ordinal), "the change");
        await hub.UntilAsync(row => row.Trees.All(tree => tree.State == "safe"), "both copies to have the change");
        var directory = Path.GetRelativePath(drive, Path.GetDirectoryName(Find(drive, "selfplay.txt")[0])!);
        foreach (var store in new[] { "drive", "cold" })
        {
            var versions = await hub.RunAsync("versions", $"{store}:{directory}/selfplay.txt");
            Assert.True(versions.Code == 0, versions.Error);
            Assert.Contains("5 B", versions.Output, StringComparison.Ordinal);
            var restored = await hub.RunAsync("restore", $"{store}:{directory}", "--to", hub.At($"from-{store}"));
            Assert.True(restored.Code == 0, restored.Error);
            Assert.Equal("second, and longer", await File.ReadAllTextAsync(hub.At($"from-{store}", "selfplay.txt")));
            Assert.Equal("a model", await File.ReadAllTextAsync(hub.At($"from-{store}", "below", "model.pth")));
        }

        // The share is given up: both copies go as a whole.
        await hub.Daemon!.TerminateAsync();
        hub.Configure(Configuration(server, drive, shares: false));
        await hub.StartAsync();
        await Eventually.PollAsync(() => hub.RunAsync("cluster", "forget", "hub", "games", "--yes"), answer => answer.Code == 0, answer => $"the share to be withdrawn: {answer.Error}", ClusterFixture.Patience);
        await hub.UntilAsync(row => row.Trees.Count == 0, "the copies to be removed");
        Assert.Empty(Find(drive, "*"));
        Assert.DoesNotContain(_bucket.Contents.Keys, key => key.Count(letter => letter == '/') > 2 && !key.StartsWith(".holdfast/", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_damaged_merged_database_is_continued_from_its_last_intact_copy()
    {
        await using var server = await HandlerServer.StartAsync(_bucket);
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              games:  { kind: local, path: "{data}/games", share: games }
              merged: { kind: local, path: "{data}/merged" }
              cold:   { kind: s3, endpoint: "{{server.Address}}", bucket: b, path-style: true, access-key: key, secret-key: secret }
            jobs:
              keep:  { kind: replicate, shares: games, to: cold, copies: 1 }
              merge: { kind: consolidate, from: games, to: merged, key: games.id, into: all.db, every: 365d }
            """);
        foreach (var name in new[] { "games", "merged" }) Directory.CreateDirectory(hub.At(name));
        ClusterMachine.Run("sqlite3", hub.At("games", "a.db"), "CREATE TABLE games (id TEXT PRIMARY KEY, moves); INSERT INTO games SELECT value, randomblob(500) FROM generate_series(1, 500)");
        (await hub.RunAsync("cluster", "init", "--name", "hub")).Ended(0);
        (await hub.RunAsync("run", "merge")).Ended(0);
        var merged = hub.At("merged", "all.db");
        ClusterMachine.Run("sqlite3", merged, "DELETE FROM games WHERE id = '1'");
        await hub.StartAsync();
        (await hub.RunAsync("pause", "merge")).Ended(0);
        await hub.UntilAsync(row => row.Trees is [{ State: "safe" }, { State: "safe" }], "the intact copy");

        var content = await File.ReadAllBytesAsync(merged);
        Array.Clear(content, content.Length / 8192 * 4096, 4096);
        await File.WriteAllBytesAsync(hub.At("damaged.db"), content);
        File.Move(hub.At("damaged.db"), merged, overwrite: true);
        await Eventually.PollAsync(() => hub.RunAsync("findings"), answer => answer.Output.Contains("damaged", StringComparison.Ordinal), answer => $"the damaged copy: {answer.Output}", ClusterFixture.Patience);
        File.Delete(merged);

        (await hub.RunAsync("run", "merge")).Ended(0);
        Assert.True((await hub.ReadAsync()).Balances is [{ Merged: 499, Removed: 1 }]);
    }

    private static string[] Find(string drive, string name) =>
        [.. Directory.GetFiles(drive, name, SearchOption.AllDirectories).Where(path => !path.Contains("/.holdfast/", StringComparison.Ordinal))];

    private string Configuration(HandlerServer server, string drive, bool shares) => $$"""
        cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
        stores:
          games: { kind: local, path: "{data}/games"{{(shares ? ", share: games" : "")}} }
          drive: { kind: sftp, host: direct, path: "{{drive}}", ssh-config: "{{_ssh.ConfigFile}}", removable: true, max-full: 99%, target-full: 98%, min-free: 1% }
          cold:  { kind: s3, endpoint: "{{server.Address}}", bucket: b, path-style: true, access-key: key, secret-key: secret, encrypt: { key: "file:{data}/key", names: true } }
        jobs:
          keep: { kind: replicate, shares: games, to: [drive, cold], copies: 2 }
        """;
}
