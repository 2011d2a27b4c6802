using System.Security.Cryptography;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>The data of a machine that is gone, from its copies through the merged database into the archive and back, with the built program.</summary>
[Trait("row", "C10")]
public sealed class CopyArchiveTests : IDisposable
{
    private const string Shared = """
        stores:
          games: { kind: local, path: "{data}/games", share: games }
        """;

    private const string Games = """
        import sqlite3, sys
        db = sqlite3.connect(sys.argv[1])
        db.executescript("PRAGMA journal_mode=WAL; CREATE TABLE games (game_id TEXT PRIMARY KEY); CREATE TABLE moves (game_id TEXT REFERENCES games, move TEXT);")
        for game in range(300):
            db.execute("INSERT INTO games VALUES (?)", (f"game-{game}",))
            db.executemany("INSERT INTO moves VALUES (?, ?)", [(f"game-{game}", "e4" * 100)] * 20)
        db.commit()
        db.close()
        """;

    private readonly ClusterFixture _scene = new();

    public void Dispose() => _scene.Dispose();

    [Fact]
    [Trait("lane", "slow")]
    public async Task Copies_end_only_when_they_are_merged_and_archived_although_the_daemon_is_killed()
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
              cold: { kind: local, path: "{data}/cold" }
              away: { kind: local, path: "{data}/away", removable: true }
            jobs:
              keep: { kind: replicate, shares: games, to: copies, copies: 1 }
              merge: { kind: consolidate, from: games, key: games.game_id, into: all.db, every: 365d }
              old: { kind: archive, from: games, to: cold, min-age: 1s, only-if: merge, target-full: 100%, every: 365d }
            """);
        foreach (var store in new[] { "copies", "cold" }) Directory.CreateDirectory(hub.At(store));
        await SucceedAsync(hub, "cluster", "init", "--name", "hub");
        await hub.StartAsync();
        var box = _scene.Make("box", Shared);
        for (var i = 0; i < 200; i++) box.Write($"games/text/{i}.jsonl", $"game {i}");
        ClusterMachine.Run("python3", "-c", Games, box.At("games/selfplay.db"));
        await SucceedAsync(hub, "pause", "merge");
        await ClusterFixture.JoinAsync(hub, box, "source");
        await hub.UntilAsync(row => row.Trees.Any(tree => tree is { Node: "box", State: "safe", Current: 1 }), "a copy");
        var directory = Path.GetRelativePath(hub.At("copies"), Path.GetDirectoryName(Assert.Single(hub.FindCopies("selfplay.db")))!);
        await box.Daemon!.KillAsync();
        box.Configure(Shared.Replace(", share: games", "", StringComparison.Ordinal));
        await box.StartAsync();

        var refused = await Eventually.PollAsync(() => hub.RunAsync("run", "old"), answer => answer.Code != 0, answer => $"the share to be gone: {answer.Output}", ClusterFixture.Patience);
        Assert.Contains("selfplay.db has 300 rows that the merged databases lack", refused.Output + refused.Error, StringComparison.Ordinal);
        await SucceedAsync(hub, "run", "merge");

        // Each command gets further than the one before, without the daemon, which would drop the copies.
        await hub.Daemon!.KillAsync();
        hub.Configure(hub.Configuration.Replace("target-full: 100%", "target-full: 0%", StringComparison.Ordinal));
        // The registry's time loses up to a second with the daemon, and stands still without it.
        hub.Configure(hub.Configuration.Replace("min-age: 1s", "min-age: 0s", StringComparison.Ordinal));
        var kills = 0;
        for (var limit = TimeSpan.FromMilliseconds(100); await IsKilledAsync(hub, limit); limit *= 1.2) kills++;
        Assert.True(kills > 0, "no run was interrupted");
        Assert.Single(hub.FindCopies("selfplay.db"));
        await hub.StartAsync();
        Assert.Equal("removing", Assert.Single((await hub.ReadAsync()).Trees, tree => tree.Node == "box").State);

        Assert.Contains("selfplay.db", await SucceedAsync(hub, "ls", $"cold:archived/{directory}"), StringComparison.Ordinal);
        Assert.Contains("201 read now", await SucceedAsync(hub, "verify", "old", "--read"), StringComparison.Ordinal);
        await SucceedAsync(hub, "restore", $"cold:archived/{directory}", "--to", hub.At("restored"));
        Assert.Equal(Hashes(box.At("games")), Hashes(hub.At("restored")));

        // A new machine has nothing but the store.
        var next = _scene.Make("next", hub.Configuration.Replace("{data}/cold", hub.At("cold"), StringComparison.Ordinal));
        await SucceedAsync(next, "run", "old");
        Assert.Contains("201 read now", await SucceedAsync(next, "verify", "old", "--read"), StringComparison.Ordinal);

        await File.WriteAllTextAsync(hub.At("cold/archived", directory, "text/7.jsonl.archived.gz"), "something else");
        var damaged = await hub.RunAsync("verify", "old", "--read");
        Assert.Equal((1, true), (damaged.Code, damaged.Output.Contains("text/7.jsonl", StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Copies_stay_while_games_wait_in_an_earlier_version()
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
              cold: { kind: local, path: "{data}/cold" }
            jobs:
              keep: { kind: replicate, shares: games, to: copies, copies: 1 }
              merge: { kind: consolidate, from: games, key: games.game_id, into: all.db, every: 365d }
              old: { kind: archive, from: games, to: cold, min-age: 1s, only-if: merge, target-full: 0%, every: 365d }
            """);
        foreach (var store in new[] { "copies", "cold" }) Directory.CreateDirectory(hub.At(store));
        await SucceedAsync(hub, "cluster", "init", "--name", "hub");
        await hub.StartAsync();
        var box = _scene.Make("box", Shared);
        Directory.CreateDirectory(box.At("games"));
        await ClusterFixture.JoinAsync(hub, box, "source");
        foreach (var sql in new[] { "CREATE TABLE games (game_id); INSERT INTO games VALUES ('a'), ('twice'), ('twice')", "DELETE FROM games WHERE game_id = 'twice'" })
        {
            ClusterMachine.Run("sqlite3", box.At("games/selfplay.db"), sql);
            await SucceedAsync(box, "cluster", "wait");
        }
        await hub.RunAsync("run", "merge");
        await box.Daemon!.KillAsync();
        box.Configure(Shared.Replace(", share: games", "", StringComparison.Ordinal));
        await box.StartAsync();

        var refused = await Eventually.PollAsync(() => hub.RunAsync("run", "old"), answer => answer.Code != 0, answer => $"the share to be gone: {answer.Output}", ClusterFixture.Patience);

        Assert.Contains("selfplay.db has an earlier version that has rows", refused.Output + refused.Error, StringComparison.Ordinal);
    }

    private static async Task<bool> IsKilledAsync(ClusterMachine hub, TimeSpan limit)
    {
        using var process = hub.Start("run", "old");
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        using var timer = new CancellationTokenSource(limit);
        await using (timer.Token.Register(process.Kill)) await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        var isKilled = process.ExitCode == 128 + 9;
        Assert.True(isKilled || process.ExitCode == 0, await output + await error);
        return isKilled;
    }

    private static async Task<string> SucceedAsync(ClusterMachine machine, params string[] command)
    {
        var answer = await machine.RunAsync(command);
        Assert.True(answer.Code == 0, $"holdfast {string.Join(' ', command)}\n{answer.Output}{answer.Error}");
        return answer.Output;
    }

    private static string[] Hashes(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Where(path => !path.Contains("/.holdfast/", StringComparison.Ordinal))
            .Select(path => $"{Path.GetRelativePath(directory, path)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}").Order(StringComparer.Ordinal),
    ];
}
