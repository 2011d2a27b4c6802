using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Holdfast.Contracts.Commands;
using Holdfast.Integration.Cluster.Machines;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cluster;

/// <summary>All machines of a real training cluster beside steady changes, with the configuration of its operator. <c>HOLDFAST_MINUTES</c> says for how long.</summary>
[Trait("row", "C1")]
[Trait("lane", "long")]
public sealed class WholeClusterTests(ITestOutputHelper output) : IDisposable
{
    private const string Exporter = "nebius-backbone-1";
    private const string Vanishing = "vast-20002222";
    private const string Rented = "vast-20004444";
    private const string Paused = "vast-20012221";
    private const string Sets = "/home/ubuntu/boardgame/ai-service/data/training";
    private static readonly TimeSpan Usual = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    // Servers get deltas, which only Holdfast reads. A file is stored whole after it has not changed for this long.
    private static readonly TimeSpan UntilWhole = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(2);
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly HostedCluster _cluster = new();
    private int _probes;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Everything_has_its_copies_and_what_is_wrong_is_said()
    {
        var duration = Environment.GetEnvironmentVariable("HOLDFAST_MINUTES") is { Length: > 0 } minutes ? TimeSpan.FromMinutes(double.Parse(minutes, CultureInfo.InvariantCulture)) : Usual;
        await _cluster.StartAsync();
        _cluster.Play(Exporter);
        await _cluster.JoinAsync(Exporter, "storage", """cluster: { listen: "192.0.2.29:7443" }""", "copies: { kind: local, path: \"{data}/copies\", max-full: 90%, target-full: 85%, min-free: 5% }");
        foreach (var trainer in new[] { "nebius-h100-1", "lambda-gh200-3" }) await _cluster.JoinAsync(trainer, "source", "cluster: { labels: trainer }", "sets: { kind: local, path: \"{data}/sets\", receive: training }");
        foreach (var rented in new[] { "vast-20001111", Vanishing }) await _cluster.JoinAsync(rented, "ephemeral", "");
        await WatchAsync("all shares to have copies", row => row.Trees.Count(tree => tree.Job is not null) > 40 && row.Trees.Where(tree => tree.Job is not null).All(tree => tree.Holders.Count(copy => copy.Missing == 0) >= 2));

        await RestAsync(duration / 5);
        _cluster.Machines[Vanishing].PowerOff();
        await WatchAsync("the vanished machine to be named", row => row.Nodes.Any(node => node is { Name: Vanishing, State: "silent" }));

        await RestAsync(duration / 5);
        var drive = _cluster.Machines[HostedCluster.Studio];
        await drive.RunAsync($"mv {HostedCluster.Drive} {HostedCluster.Drive}.away");
        await WatchAsync("the drive to be named", row => row.Nodes.Any(node => node.Stores.Any(store => store is { Name: "drive", Present: false })));
        await drive.RunAsync($"mv {HostedCluster.Drive}.away {HostedCluster.Drive}");
        await WatchAsync("the drive to be back", row => row.Nodes.Any(node => node.Stores.Any(store => store is { Name: "drive", Present: true })));

        await BringAboutMistakesAsync();
        await CutOffProviderAsync();
        await SpoilSetsAsync();

        await RestAsync(duration / 5);
        await _cluster.Hub.Daemon!.KillAsync();
        await _cluster.Hub.StartAsync();

        await RestAsync(duration / 5);
        const string retired = "vultr-a100-20gb-2";
        var begin = _cluster.HostsText.IndexOf($"  {retired}:", StringComparison.Ordinal);
        var status = _cluster.HostsText.IndexOf("status: ready", begin, StringComparison.Ordinal);
        _cluster.Hub.Write("distributed_hosts.yaml", $"{_cluster.HostsText[..status]}status: retired{_cluster.HostsText[(status + "status: ready".Length)..]}");

        await RestAsync(duration / 5);
        _cluster.StopPlaying();
        await CompareAsync(retired);
        await SayAsync("findings", "--all");
        await SayAsync("cluster");
        await SayAsync("history");
        await ArchiveAsync(retired);
    }

    // What has cost the real cluster data or days, because nobody was told.
    private async Task BringAboutMistakesAsync()
    {
        var trainer = _cluster.Hosts.Single(host => host.Name == "nebius-h100-1");
        var tournament = $"{HostedCluster.PlacesOf(trainer)["games"]}/tournament";
        await _cluster.Machines[trainer.Name].RunAsync($"mkdir {tournament} && for i in $(seq 80); do echo $i >{tournament}/$i.jsonl; done");
        await WatchAsync("files with new names to have two copies", () => _cluster.HasTwoCopiesAsync(trainer.Name, "tournament/80.jsonl"));
        await _cluster.Machines[trainer.Name].RunAsync($"rm -r {tournament}");
        await WatchFindingAsync("their deletion to be reported", "files-deleted");
        Assert.True(await _cluster.HasTwoCopiesAsync(trainer.Name, "tournament/80.jsonl"), "the deletion has reached the copies");

        var drive = _cluster.Machines[HostedCluster.Studio];
        await drive.RunAsync(Fill("/Volumes/Lab-Data", left: 300_000_000));
        await WatchFindingAsync("the full drive to be reported", "store-full");
        await _cluster.HubMachine.RunAsync(Fill(HostedCluster.Copies, left: 900_000_000));
        await WatchAsync("the full disk of the coordinator to be reported", async () => (await FindingsAsync()).Split('\n').Count(line => line.Contains("store-full", StringComparison.Ordinal)) == 2);
        await ProbeAsync("beside full disks");
        await drive.RunAsync("rm /Volumes/Lab-Data/filler");
        await _cluster.HubMachine.RunAsync($"rm {HostedCluster.Copies}/filler");

        var games = GamesOf(Rented);
        await _cluster.Machines[Rented].RunAsync($"(head -c 8192 {games}/selfplay.db; head -c 90112 /dev/urandom) >{games}/broken.db");
        await WatchFindingAsync("a damaged database to be reported", "broken.db");
        await ProbeAsync("beside a damaged database");
        await _cluster.Machines[Rented].RunAsync($"rm {games}/broken.db");

        await _cluster.Machines[Rented].RunAsync($"/usr/bin/python3 -c '{SelfPlay.WithoutMoves}' {games}/tournament.db");
        await WatchAsync("games without moves to have two copies", () => _cluster.HasTwoCopiesAsync(Rented, "tournament.db"));
        // The first copies may have been made before the games were written.
        await WatchAsync("them to be reported by a merge", async () =>
        {
            await _cluster.Hub.RunAsync("run", "merge");
            return (await FindingsAsync()).Contains("has no rows in game_moves", StringComparison.Ordinal);
        });

        // Both are then above their max-full, and keep their min-free.
        static string Fill(string disk, long left) => $"fallocate -l $(($(df -B1 --output=avail {disk} | tail -n 1) - {left})) {disk}/filler";
    }

    // An account is closed: its hosts neither answer nor refuse.
    private async Task CutOffProviderAsync()
    {
        string[] closed = [.. _cluster.Machines.Keys.Where(host => host.StartsWith("lambda-", StringComparison.Ordinal) && !_cluster.Nodes.ContainsKey(host)), Paused];
        bool Has(ClusterRow row, string host, string state) => row.Trees.Any(tree => tree.Share == $"games.{host}" && tree.State == state);
        bool IsNamed(ClusterRow row, string host) => Has(row, host, "at_risk") || (host == Paused && Has(row, host, "vanished"));
        foreach (var host in closed) await _cluster.Machines[host].RunAsync("ip route replace blackhole default");
        await Task.WhenAll(
            ProbeAsync("just after they were cut off"),
            WatchAsync("a rented host without Holdfast to be named", row => IsNamed(row, Paused)),
            WatchAsync($"all {closed.Length} hosts to be named", row => closed.All(host => IsNamed(row, host))));
        await ProbeAsync("while they are away");
        foreach (var host in closed) await _cluster.Machines[host].RunAsync("ip route replace default dev eth0");
        await WatchAsync("them to be copied again", row => !closed.Any(host => Has(row, host, "at_risk")));
    }

    // Training sets are cut short, written by two programs at once, and deleted. The trainers keep what they have.
    private async Task SpoilSetsAsync()
    {
        var (exporter, trainer) = (_cluster.Machines[Exporter], _cluster.Nodes["nebius-h100-1"]);
        string Current() => new DirectoryInfo(trainer.At("sets", "current")).LinkTarget ?? "";
        await exporter.RunAsync($"touch {SelfPlay.NoExports}");
        await WatchAsync("the trainer to have the newest set", () => Task.FromResult(Hashes(trainer.At("sets", "current")).SetEquals(Hashes(exporter.At(Sets)))));
        var good = Current();
        await exporter.RunAsync($"cp -a {Sets} /var/tmp/sets && dd if=/dev/urandom of={Sets}/hex8_2p.npz bs=4096 seek=100 count=1 conv=notrunc");
        await WatchJobAsync("a damaged set to be held back", "is damaged");
        await exporter.RunAsync($"cp /var/tmp/sets/hex8_2p.npz {Sets} && rm {Sets}/square8_2p.npz");
        await WatchJobAsync("a smaller set to be held back", "the new set lacks 1 file");
        await exporter.RunAsync($"rm {Sets}/*");
        await WatchFindingAsync("the deletion of all sets to be reported", $"of training on {Exporter} were deleted");
        Assert.Equal(good, Current());
        await exporter.RunAsync($"rm {SelfPlay.NoExports}");

        Task WatchJobAsync(string what, string text) => WatchAsync(what, async () => (await _cluster.Hub.RunAsync("cluster")).Output.Contains(text, StringComparison.Ordinal));
    }

    // How long new files of a rented host, a lasting one and a node wait for their copies.
    private Task ProbeAsync(string when) => Task.WhenAll(new[] { Rented, "hetzner-cpu1", "vast-20001111" }.Select(async host =>
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"probe-{Interlocked.Increment(ref _probes)}.jsonl");
        await _cluster.Machines[host].RunAsync($"date >{GamesOf(host)}/{name}");
        await WatchAsync($"two copies of a new file on {host}, {when}", () => _cluster.HasTwoCopiesAsync(host, name));
    }));

    private string GamesOf(string host) => HostedCluster.PlacesOf(_cluster.Hosts.Single(one => one.Name == host))["games"];

    // A month later, with stores that are too full.
    private async Task ArchiveAsync(string retired)
    {
        var hub = _cluster.Hub;
        var copies = _cluster.CopiesOf(retired, "games", await _cluster.ReadBucketAsync());
        var own = copies.Single(copy => copy.StartsWith(_cluster.HubMachine.At(HostedCluster.Copies), StringComparison.Ordinal));
        var (directory, files, games) = (Path.GetRelativePath(_cluster.HubMachine.At(HostedCluster.Copies), own), Hashes(own), SelfPlay.Read($"{own}/selfplay.db"));
        hub.Configure(hub.Configuration.Replace("min-age: 30d", "min-age: 10s, target-full: 0%", StringComparison.Ordinal));
        await SayAsync("config", "reload");
        await SayAsync("plan", "old");
        await SayAsync("run", "old");
        await WatchAsync("the copies of the retired host to be removed", row => row.Trees.All(tree => tree.Share != Path.GetFileName(own)));
        Assert.Empty(_cluster.CopiesOf(retired, "games", await _cluster.ReadBucketAsync()));
        Assert.Equal(0, await SayAsync("verify", "old", "--read"));
        await SayAsync("restore", $"cold:archived/{directory}", "--to", "/srv/restored");
        Assert.Equal(files, Hashes(_cluster.HubMachine.At("/srv/restored")));
        Assert.Subset(ReadMerged(), games.ToHashSet());
    }

    // What is true is read from the files: on the machines, and in all stores with copies.
    private async Task CompareAsync(string retired)
    {
        IReadOnlyList<string> wrong = [];
        try
        {
            await Eventually.PollAsync(async () =>
            {
                var bucket = await _cluster.ReadBucketAsync();
                return wrong = [.. _cluster.Hosts.Where(host => host.Name != retired).SelectMany(host => HostedCluster.PlacesOf(host).SelectMany(place => Compare(host.Name, place.Key, place.Value, bucket)))];
            }, found => found.All(line => line.StartsWith(Vanishing, StringComparison.Ordinal)), found => $"all copies to be right\n{string.Join('\n', found)}", Patience + UntilWhole);
        }
        catch (TimeoutException)
        {
            await SayAsync("cluster", "--json");
            await SayAsync("findings", "--all");
            throw;
        }
        foreach (var line in wrong) Say(line);
        await CheckLossAsync(wrong);

        var made = _cluster.Hosts.Where(host => host.Name != Vanishing && host.Name != retired).SelectMany(host => SelfPlay.Read(_cluster.Machines[host.Name].At($"{HostedCluster.PlacesOf(host)["games"]}/selfplay.db"))).ToHashSet(StringComparer.Ordinal);
        await Eventually.PollAsync(() => Task.FromResult(made.Except(ReadMerged()).ToArray()), missing => missing.Length == 0, missing => $"{missing.Length} of {made.Count} games to be merged, such as {missing[0]}", Patience);
        Say($"all {made.Count} games are merged");

        var set = Hashes(_cluster.Machines[Exporter].At(Sets));
        foreach (var trainer in new[] { "nebius-h100-1", "lambda-gh200-3" })
            await Eventually.PollAsync(() => Task.FromResult(Hashes(_cluster.Nodes[trainer].At("sets", "current"))), found => found.SetEquals(set), found => $"the newest set on {trainer}: {string.Join(' ', found)}");
    }

    // What the vanished machine took with it is listed as lost, unless it was written too late for its last report.
    private async Task CheckLossAsync(IReadOnlyList<string> wrong)
    {
        var row = await _cluster.Hub.ReadAsync();
        var seen = row.Nodes.Single(node => node.Name == Vanishing).Seen!.Value;
        foreach (var (kind, place) in HostedCluster.PlacesOf(_cluster.Hosts.Single(host => host.Name == Vanishing)))
        {
            var listed = row.Trees.Single(tree => tree.Node == Vanishing && tree.Share == kind).Files.Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
            foreach (var file in new DirectoryInfo(_cluster.Machines[Vanishing].At(place)).GetFiles().Where(file => wrong.Any(line => line.Contains($" {kind}/{file.Name}:", StringComparison.Ordinal))))
            {
                var written = file.Directory!.GetFiles($"{file.Name}*").Max(part => part.LastWriteTimeUtc) - seen.UtcDateTime;
                Say(string.Create(CultureInfo.InvariantCulture, $"{file.Name} was written {written.TotalSeconds:0.0} s after the last report; listed as lost: {listed.Contains(file.Name)}"));
                Assert.True(listed.Contains(file.Name) || written > -ReportDelay, $"{file.Name} is not listed as lost");
            }
        }
    }

    private HashSet<string> ReadMerged()
    {
        var copies = _cluster.HubMachine.At(HostedCluster.Copies);
        var merged = Directory.GetFiles(copies, "canonical_*.db", SearchOption.AllDirectories).Select(path => Path.GetRelativePath(copies, path)).Where(name => !name.Contains(".holdfast/", StringComparison.Ordinal));
        return [.. merged.SelectMany(name => SelfPlay.Read($"{HostedCluster.Copies}/{name}", _cluster.HubMachine))];
    }

    private IEnumerable<string> Compare(string host, string kind, string place, string bucket)
    {
        var origin = _cluster.Machines[host].At(place);
        var copies = _cluster.CopiesOf(host, kind, bucket);
        foreach (var path in Directory.GetFiles(origin, "*", SearchOption.AllDirectories).Where(path => !path.EndsWith("-wal", StringComparison.Ordinal) && !path.EndsWith("-shm", StringComparison.Ordinal)))
        {
            var name = Path.GetRelativePath(origin, path);
            var content = Read(path);
            var lacking = copies.Select(copy => Path.Combine(copy, name)).Select(copy => File.Exists(copy) ? content.Except(Read(copy)).Count() : content.Count).ToArray();
            if (lacking.Count(missing => missing == 0) < 2) yield return $"{host}: {kind}/{name}: of its {content.Count} parts, the {copies.Count} copies lack {string.Join(", ", lacking)}; they are {string.Join(", ", copies)}";
        }
    }

    // The games of a database, or one line for the whole of another file.
    private static IReadOnlySet<string> Read(string path) => path.EndsWith(".db", StringComparison.Ordinal) ? SelfPlay.Read(path) : new HashSet<string> { HashOf(path) };

    private static string HashOf(string path)
    {
        using var file = File.OpenRead(path);
        return Convert.ToHexString(SHA256.HashData(file));
    }

    private static HashSet<string> Hashes(string directory) =>
        Directory.Exists(directory) ? [.. Directory.GetFiles(directory).Select(path => $"{Path.GetFileName(path)} {HashOf(path)}")] : [];

    private Task WatchAsync(string what, Func<ClusterRow, bool> condition) => TimeAsync(what, Eventually.PollAsync(
        _cluster.Hub.ReadAsync, condition, row => $"{what}\n{string.Join('\n', row.Trees.Select(tree => $"{tree.Share} of {tree.Node}: {tree.State}, {tree.Holders.Count} copies; {tree.Reason}"))}", Patience));

    private Task WatchFindingAsync(string what, string text) =>
        WatchAsync(what, async () => (await FindingsAsync()).Contains(text, StringComparison.Ordinal));

    private async Task<string> FindingsAsync() => (await _cluster.Hub.RunAsync("findings", "--json")).Output;

    private Task WatchAsync(string what, Func<Task<bool>> condition) => TimeAsync(what, Eventually.PollAsync(condition, isMet => isMet, _ => what, Patience));

    private async Task TimeAsync(string what, Task waiting)
    {
        var began = _watch.Elapsed;
        await waiting;
        Say(string.Create(CultureInfo.InvariantCulture, $"{what}: after {(_watch.Elapsed - began).TotalSeconds:0.0} s"));
    }

    private async Task RestAsync(TimeSpan duration)
    {
        using var pace = new PeriodicTimer(duration);
        await ProbeAsync("as usual");
        await pace.WaitForNextTickAsync();
        Say($"{_cluster.CountLogins()} logins so far");
    }

    private async Task<int> SayAsync(params string[] command)
    {
        var answer = await _cluster.Hub.RunAsync(command);
        Say($"holdfast {string.Join(' ', command)}\n{answer.Output}{answer.Error}");
        return answer.Code;
    }

    private void Say(string text) => output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{_watch.Elapsed:mm\\:ss} {text}"));
}
