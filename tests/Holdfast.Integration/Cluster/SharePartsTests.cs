using System.Diagnostics;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>A share that is larger than any store, with the built program. The coordinator's clock runs faster, so that minutes pass in seconds.</summary>
[Trait("row", "C7")]
[Trait("lane", "slow")]
public sealed class SharePartsTests : IDisposable
{
    private const int Files = 48;
    private const int Size = 512 << 10;
    private readonly ClusterFixture _scene = new();
    private readonly TempDirectory _restored = new();

    public void Dispose()
    {
        _scene.Dispose();
        _restored.Dispose();
    }

    [Fact]
    public async Task What_fits_into_no_store_is_copied_in_parts_and_whole_when_they_are_put_together()
    {
        var hub = _scene.Add(new ClusterMachine("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              data: { kind: local, path: "{data}" }
            jobs:
              keep: { kind: replicate, shares: games, to: copies, copies: 1 }
            """, isInMemory: false) { Variables = ClusterFixture.Clock("+0 x6") });
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        var holders = new[] { Holder("first"), Holder("second"), Holder("third") };
        foreach (var holder in holders) await ClusterFixture.JoinAsync(hub, holder, "storage");

        // 24 MB, and 20 MB in each store.
        var spot = _scene.Make("spot", """
            stores:
              games: { kind: local, path: "{data}/games", share: games }
            """);
        var content = new byte[Size];
        for (var i = 0; i < Files; i++)
        {
            new Random(i).NextBytes(content);
            Directory.CreateDirectory(spot.At("games", $"{i % 5}"));
            await File.WriteAllBytesAsync(spot.At("games", $"{i % 5}", $"{i}.npz"), content);
        }
        Directory.CreateDirectory(spot.At("games", "empty"));
        using var database = new DatabaseUser(spot.At("games", "selfplay.db"));
        await ClusterFixture.JoinAsync(hub, spot, "ephemeral");
        await hub.UntilAsync(row => row.Trees is [{ Reason: { } reason }] && reason.Contains("no store has room for 2", StringComparison.Ordinal) && reason.Contains("set 'parts'", StringComparison.Ordinal), "the remedy to be told");

        await spot.Daemon!.TerminateAsync();
        spot.Configure(spot.Configuration.Replace("share: games", "share: games, parts: 8", StringComparison.Ordinal));
        await spot.StartAsync();
        await hub.UntilAsync(row => row.Trees.Count == 8 && row.Trees.All(tree => tree is { State: "safe", Current: 1 }), "copies of all parts");
        // Parts are placed by a hash of random node ids: each is in one store, but a store may get none.
        Assert.Equal(8, holders.SelectMany(PartsIn).Select(Path.GetFileName).Distinct().Count());
        var used = holders.Where(holder => PartsIn(holder).Any()).ToArray();
        Assert.InRange(used.Length, 2, 3);

        // A change reaches its part, and what one holder had is copied to the others when it is gone.
        var lost = used[^1];
        spot.Write("games/0/0.npz", "changed");
        await lost.Daemon!.KillAsync();
        await hub.UntilAsync(row => row.Trees.Count == 8 && row.Trees.All(tree => tree.State == "safe" && tree.Holders.Any(copy => copy.Current && copy.Node != lost.Name)), "the lost copies to be made again");
        foreach (var part in holders.Where(holder => holder != lost).SelectMany(PartsIn))
            ClusterMachine.Run("cp", "-a", $"{part}/.", _restored.Path);
        Assert.Equal(1000, CountGames(Path.Combine(_restored.Path, "selfplay.db")));
        File.Delete(Path.Combine(_restored.Path, "selfplay.db"));
        Directory.Delete(Path.Combine(_restored.Path, ".holdfast"), recursive: true);
        ClusterMachine.Run("diff", "-r", "--exclude=selfplay.db*", "--exclude=.holdfast", spot.At("games"), _restored.Path);
    }

    private static IEnumerable<string> PartsIn(ClusterMachine holder) =>
        Directory.GetDirectories(holder.At("copies"), "games.*-of-8", SearchOption.AllDirectories)
            .Where(part => !part.Contains("/.holdfast/", StringComparison.Ordinal));

    private ClusterMachine Holder(string name)
    {
        var machine = _scene.Make(name, $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
            """);
        machine.Mount("20m");
        Directory.CreateDirectory(machine.At("copies"));
        return machine;
    }

    private static int CountGames(string path) => int.Parse(Python("""
        import sqlite3, sys
        print(sqlite3.connect("file:" + sys.argv[1] + "?immutable=1", uri=True).execute("SELECT count(*) FROM games").fetchone()[0])
        """, path).StandardOutput.ReadToEnd(), System.Globalization.CultureInfo.InvariantCulture);

    private static Process Python(string script, string path) =>
        Process.Start(new ProcessStartInfo("python3", ["-c", script, path]) { RedirectStandardInput = true, RedirectStandardOutput = true })!;

    /// <summary>Has a database in use whose games are in its log alone.</summary>
    private sealed class DatabaseUser : IDisposable
    {
        private readonly Process _process;

        public DatabaseUser(string path)
        {
            _process = Python("""
                import sqlite3, sys
                db = sqlite3.connect(sys.argv[1], isolation_level=None)
                db.execute("PRAGMA journal_mode=WAL")
                db.execute("PRAGMA wal_autocheckpoint=0")
                db.execute("CREATE TABLE games (moves TEXT)")
                db.executemany("INSERT INTO games VALUES (?)", [("e4 e5",)] * 1000)
                print("ready", flush=True)
                sys.stdin.read()
                """, path);
            Assert.Equal("ready", _process.StandardOutput.ReadLine());
        }

        public void Dispose()
        {
            if (!_process.HasExited) _process.Kill();
            _process.Dispose();
        }
    }
}
