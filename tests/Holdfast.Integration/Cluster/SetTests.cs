using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>Sets of files that are distributed to nodes with a label, with the built program.</summary>
[Trait("row", "C6")]
[Trait("lane", "slow")]
public sealed class SetTests : IDisposable
{
    private readonly ClusterFixture _scene = new();

    public void Dispose() => _scene.Dispose();

    [Fact]
    public async Task A_set_appears_whole_on_all_trainers_and_a_much_smaller_one_waits_for_approval()
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              training: { kind: local, path: "{data}/training", share: training }
            jobs:
              sets: { kind: distribute, from: training, to: role:trainer, quiet: 2s, every: 2s }
            """);
        Write(hub, "first");
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        var trainers = new[] { Node("one", "trainer"), Node("two", "trainer"), Node("other", "judge") };
        foreach (var trainer in trainers) await ClusterFixture.JoinAsync(hub, trainer, "ephemeral");
        // Nodes report their stores a moment after they joined.
        await Eventually.PollAsync(() => Task.FromResult(trainers[..2].Count(trainer => File.Exists(trainer.At("sets", "current", "7")))), count => count == 2, count => $"the first set is on {count} nodes", ClusterFixture.Patience);
        Assert.Empty(Directory.GetFileSystemEntries(trainers[2].At("sets")));

        using var end = new CancellationTokenSource();
        var mixed = Task.Run(() => FindMixture(trainers[0].At("sets", "current"), end.Token), CancellationToken.None);
        Write(hub, "second");
        var run = await hub.RunAsync("run", "sets", "--once");
        Assert.True(run.Code == 0, run.Output + run.Error);
        Assert.Contains("is on 2 of 2 stores", run.Output, StringComparison.Ordinal);
        await end.CancelAsync();
        Assert.Null(await mixed);
        Assert.All(trainers[..2], trainer => Assert.Equal("second", File.ReadAllText(trainer.At("sets", "current", "0"))));

        await File.WriteAllTextAsync(trainers[1].At("sets", "current", "0"), "", TestContext.Current.CancellationToken);
        run = await hub.RunAsync("run", "sets", "--once");
        Assert.True(run.Code == 0, run.Output + run.Error);
        Assert.Equal("second", await File.ReadAllTextAsync(trainers[1].At("sets", "current", "0"), TestContext.Current.CancellationToken));

        foreach (var number in Enumerable.Range(2, 6)) File.Delete(hub.At("training", $"{number}"));
        run = await hub.RunAsync("run", "sets", "--once");
        Assert.True(run.Code == 3, run.Output + run.Error);
        Assert.Equal(8, Directory.GetFiles(trainers[0].At("sets", "current")).Length);
        var id = run.Output.Split("holdfast approve ")[1].Split('\n')[0].Trim();
        run = await hub.RunAsync("approve", id);
        Assert.True(run.Code == 0, run.Output + run.Error);
        Assert.All(trainers[..2], trainer => Assert.Equal(2, Directory.GetFiles(trainer.At("sets", "current")).Length));
    }

    [Fact]
    public async Task A_recovered_coordinator_compares_its_first_set_with_the_one_that_trainers_have()
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              training: { kind: local, path: "{data}/training", share: training }
              archives: { kind: local, path: "{data}/archives" }
            jobs:
              sets: { kind: distribute, from: training, to: role:trainer, quiet: 2s, every: 2s }
              self: { kind: self-backup, to: archives, cron: "0 0 29 2 *", passphrase: "file:{data}/phrase" }
            """);
        Write(hub, "first");
        hub.Write("phrase", "a long test passphrase");
        ClusterMachine.Run("chmod", "600", hub.At("phrase"));
        Directory.CreateDirectory(hub.At("archives"));
        (await hub.RunAsync("cluster", "init", "--name", "hub")).Ended(0);
        await hub.StartAsync();
        var trainer = Node("one", "trainer");
        await ClusterFixture.JoinAsync(hub, trainer, "ephemeral");
        await UntilThereAsync("7");
        (await hub.RunAsync("run", "sets", "--once")).Ended(0);
        (await hub.RunAsync("run", "self")).Ended(0);
        hub.Write("training/large", new string('x', 1000));
        await UntilThereAsync("large");

        await hub.Daemon!.KillAsync();
        Directory.Delete(hub.At("../state"), recursive: true);
        (await hub.RunAsync("recover", "--from", hub.At("archives"), "--passphrase-file", hub.At("phrase"))).Ended(0);
        File.Delete(hub.At("training", "large"));
        Write(hub, "later");
        await hub.StartAsync();

        (await hub.RunAsync("run", "sets", "--once")).Ended(3);
        Assert.True(File.Exists(trainer.At("sets", "current", "large")));

        Task UntilThereAsync(string name) =>
            Eventually.PollAsync(() => Task.FromResult(File.Exists(trainer.At("sets", "current", name))), isThere => isThere, _ => $"{name} on the trainer", ClusterFixture.Patience);
    }

    [Theory]
    [InlineData("")]
    [InlineData(", combine: files")]
    [Trait("lane", "long")]
    public async Task A_set_whose_node_is_gone_comes_from_the_copies_of_its_parts(string options)
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              copies: { kind: local, path: "{data}/copies", max-full: 99%, target-full: 98%, min-free: 1% }
            jobs:
              keep: { kind: replicate, shares: training, to: copies, copies: 1 }
              sets: { kind: distribute, from: training, to: role:trainer, quiet: 2s, every: 2s{{options}} }
            """);
        var maker = _scene.Make("maker", """
            stores:
              training: { kind: local, path: "{data}/training", share: training, parts: 3 }
            """);
        Directory.CreateDirectory(hub.At("copies"));
        Write(maker, "first");
        maker.Write("training/below/8", "first");
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        await ClusterFixture.JoinAsync(hub, maker, "ephemeral");
        await hub.UntilAsync(
            row => row.Trees.Count(tree => tree.State == "safe") == 3
                && row.Jobs.Any(job => job.Summary?.Contains("no store accepts", StringComparison.Ordinal) == true),
            "copies of all parts, and a set");
        await maker.Daemon!.KillAsync();

        var trainer = Node("one", "trainer");
        await ClusterFixture.JoinAsync(hub, trainer, "ephemeral");

        await Eventually.PollAsync(
            () => Task.FromResult(File.Exists(trainer.At("sets", "current", "below", "8"))), isThere => isThere, _ => "the set has not arrived", ClusterFixture.Patience);
        Assert.Equal(Enumerable.Repeat("first", 8), Directory.GetFiles(trainer.At("sets", "current")).Select(File.ReadAllText));
    }

    [Fact]
    public async Task A_database_whose_rows_are_in_its_log_arrives_with_them_also_from_another_receiver()
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              sets: { kind: local, path: "{data}/sets", receive: training }
            jobs:
              sets: { kind: distribute, from: training, to: [sets, role:trainer], quiet: 2s, every: 2s }
            """);
        var maker = _scene.Make("maker", """stores: { training: { kind: local, path: "{data}/training", share: training } }""");
        Directory.CreateDirectory(hub.At("sets"));
        Write(maker, "first");
        ClusterMachine.Run(
            "sqlite3", maker.At("training", "index.db"), ".dbconfig no_ckpt_on_close on", "PRAGMA journal_mode = WAL; CREATE TABLE shards AS VALUES (7)");
        Assert.NotEqual(0, new FileInfo(maker.At("training", "index.db-wal")).Length);
        Assert.Equal(0, (await hub.RunAsync("cluster", "init", "--name", "hub")).Code);
        await hub.StartAsync();
        await ClusterFixture.JoinAsync(hub, maker, "ephemeral");
        await hub.UntilAsync(_ => File.Exists(hub.At("sets", "current", "index.db")), "the set on the coordinator");
        await maker.Daemon!.KillAsync();

        var trainer = Node("one", "trainer");
        await ClusterFixture.JoinAsync(hub, trainer, "ephemeral");

        await hub.UntilAsync(_ => File.Exists(trainer.At("sets", "current", "index.db")), "the set on the trainer");
        Assert.Equal("7", Shell.Run("sqlite3 \"$1\" 'SELECT * FROM shards'", trainer.At("sets", "current", "index.db")).Trim());
    }

    [Fact]
    public async Task A_set_with_a_damaged_database_needs_approval()
    {
        var hub = _scene.Make("hub", $$"""
            cluster: { listen: "127.0.0.1:{{ClusterFixture.FreePort()}}" }
            stores:
              training: { kind: local, path: "{data}/training", share: training }
              sets: { kind: local, path: "{data}/sets", receive: training }
            jobs:
              sets: { kind: distribute, from: training, to: sets, quiet: 2s, every: 2s }
            """);
        Directory.CreateDirectory(hub.At("sets"));
        Write(hub, "first");
        ClusterMachine.Run("sqlite3", hub.At("training", "index.db"), "CREATE TABLE shards AS VALUES (7)");
        Shell.Run("dd if=/dev/zero of=\"$1\" bs=4096 seek=1 count=1 conv=notrunc", hub.At("training", "index.db"));
        (await hub.RunAsync("cluster", "init", "--name", "hub")).Ended(0);
        await hub.StartAsync();

        var run = (await hub.RunAsync("run", "sets", "--once")).Ended(3);

        Assert.Contains("damaged-set: index.db", run.Output + run.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(hub.At("sets", "current")));
    }

    private ClusterMachine Node(string name, string label)
    {
        var machine = _scene.Make(name, $$"""
            cluster: { labels: {{label}} }
            stores:
              sets: { kind: local, path: "{data}/sets", receive: training }
            """);
        Directory.CreateDirectory(machine.At("sets"));
        return machine;
    }

    private static void Write(ClusterMachine hub, string content)
    {
        foreach (var number in Enumerable.Range(0, 8)) hub.Write(Path.Combine("training", $"{number}"), content);
    }

    // A program that resolves the link once finds the files of one set.
    private static string? FindMixture(string link, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var set = new DirectoryInfo(link).ResolveLinkTarget(returnFinalTarget: true)!.FullName;
            var found = Enumerable.Range(0, 8).Select(number => File.ReadAllText(Path.Combine(set, $"{number}"))).Distinct().ToArray();
            if (found.Length != 1) return string.Join(", ", found);
            Thread.Yield();
        }
        return null;
    }
}
