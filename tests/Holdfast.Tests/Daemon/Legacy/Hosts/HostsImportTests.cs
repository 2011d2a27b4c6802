using System.Globalization;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Legacy;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Engine.Cluster;
using Holdfast.TestKit.Legacy;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Legacy.Hosts;

[Trait("row", "C15")]
public sealed class HostsImportTests
{
    private const string Short = """
        sync_routing: { max_disk_usage_percent: 70, target_disk_usage_percent: 60, min_free_disk_percent: 15, replication_target: 1 }
        hosts:
          hub: { ssh_host: 192.0.2.1, ssh_user: root, ringrift_path: /srv/game, role: coordinator, status: ready }
          store: { ssh_host: 192.0.2.2, ssh_user: root, ringrift_path: ~/game, role: gpu_training, status: ready }

        """;

    /// <summary>Every host of every sample that has data.</summary>
    public static TheoryData<string, string> AllHosts => [.. new[] { "small", "full", "contradictory" }.SelectMany(sample => Import(HostFiles.Read(sample), "?").Errors[0].Expected["one of ".Length..].Split(", ").Where(host => host != "aws-proxy"), (sample, host) => (sample, host))];

    [Theory]
    [MemberData(nameof(AllHosts))]
    public void Each_host_gets_a_configuration_without_errors(string sample, string host)
    {
        foreach (var readsOthers in new[] { true, false })
        {
            var result = Import(HostFiles.Read(sample), host, readsOthers);
            var loaded = Reading.Load(result.Yaml!);
            Assert.Equal("", string.Join('\n', loaded.Errors.Concat(loaded.Warnings).Where(error => error.Place.Name != "/srv/distributed_hosts.yaml")));
            Assert.Contains(result.Lines, line => line.Became.StartsWith($"this is the configuration of {host}, ", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void A_coordinator_shares_its_data_holds_copies_and_reads_hosts_without_Holdfast()
    {
        var config = Reading.Good(Import(HostFiles.Read("small")).Yaml!);

        Assert.Equal(("0.0.0.0:7443", "192.0.2.10:7443"), (config.Cluster.Listen.ToString(), Assert.Single(config.Cluster.Addresses)));
        var own = config.Stores.Where(store => store.IsLocal && store.Name != "archive").ToArray();
        Assert.Equal([("games", "/Volumes/Lab-Data/selfplay_repository"), ("training", "/Volumes/Lab-Data/canonical_data"), ("models", "/Volumes/Lab-Data/canonical_models"), (null, "/Volumes/Lab-Data/cluster_games")], own.Select(store => (store.Share, store.Path!)));
        Assert.All(own, store => Assert.True(store.Removable));
        var copies = config.FindStore("copies")!;
        Assert.Equal((70, 60, 15), (copies.MaxFull, copies.TargetFull, copies.MinFree));
        // The others are read as long as the old file lists them.
        Assert.Equal("/srv/distributed_hosts.yaml", config.Cluster.HostsFile);
        Assert.All(config.Stores, store => Assert.Equal("local", store.Kind));
        var hosts = HostInventory.Parse("/srv/distributed_hosts.yaml", HostFiles.Read("small")).Hosts!.SelectMany(host => host.Stores).ToDictionary(store => store.Share!);
        var rented = hosts["games.vast-20001111"];
        Assert.Equal(("ssh1.vast.example.com", 15166, "root", Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".ssh/id_cluster"), "/workspace/boardgame/ai-service/data/games", 50L << 20), (rented.Sftp!.Host, rented.Sftp.Port!.Value, rented.Sftp.User, rented.Sftp.Identity, rented.Sftp.Path, rented.Sftp.Bandwidth!.Value));
        Assert.Equal((true, null), (rented.IsEphemeral, hosts["games.trainer-1"].IsEphemeral));
        Assert.Equal(("192.0.2.11", "ubuntu"), (hosts["games.trainer-1"].Sftp!.Host, hosts["games.trainer-1"].Sftp!.User));
        Assert.DoesNotContain(hosts.Keys, name => name.Contains("aws-proxy", StringComparison.Ordinal));
        var job = config.Jobs[0];
        Assert.Equal((JobKind.Replicate, "copies"), (job.Kind, Assert.Single(job.To)));
        Assert.Superset(config.Stores.Select(store => store.Share).OfType<string>().ToHashSet(), job.OptionsOf<ReplicateOptions>().Shares.ToHashSet());
        // The job asks for the data of all hosts.
        var rule = new ReplicationRule(job.Name, job.OptionsOf<ReplicateOptions>().Shares, job.To, 2);
        Assert.All(hosts.Keys, name => Assert.True(rule.Covers(name), name));
    }

    [Fact]
    public void Hosts_that_merged_games_go_on_by_the_old_rules()
    {
        const string Rule = "consolidation: { enabled: true, eligible_roles: [coordinator], excluded_nodes: [store] }\n";

        var job = Assert.Single(Reading.Good(Import(Short + Rule, "hub").Yaml!).Jobs, job => job.Kind == JobKind.Consolidate);

        Assert.Equal("games", job.From);
        var options = job.OptionsOf<ConsolidateOptions>();
        Assert.Equal(("games.game_id", "canonical_{board_type}_{num_players}p.db"), (options.Key, options.Into));
        Assert.Equal("game_status IN ('completed', 'finished', 'victory') AND (SELECT count(*) FROM game_moves WHERE game_moves.game_id = games.game_id) >= 5", options.Where);
        Assert.DoesNotContain(Reading.Good(Import(Short + Rule, "store").Yaml!).Jobs, job => job.Kind == JobKind.Consolidate);
    }

    [Theory]
    [InlineData("small", "studio", "local")]
    [InlineData("small", "trainer-1", "sftp")]
    [InlineData("full", "studio", "s3")]
    public void The_host_that_leads_copies_merges_archives_and_distributes(string sample, string host, string archive)
    {
        var config = Reading.Good(Import(HostFiles.Read(sample), host, readsOthers: true).Yaml!);

        IEnumerable<string?> From(JobKind kind) => config.Jobs.Where(job => job.Kind == kind).Select(job => job.From);
        Assert.NotEmpty(From(JobKind.Replicate));
        Assert.Equal(["games", "selfplay"], From(JobKind.Consolidate));
        Assert.Equal(["training", "models"], From(JobKind.Distribute));
        Assert.Equal("merge", config.FindJob("archive")!.OptionsOf<ArchiveOptions>().OnlyIf);
        Assert.Equal(archive, config.FindStore("archive")!.Kind);
    }

    [Fact]
    public void A_trainer_receives_what_the_coordinator_distributes()
    {
        var hub = Import(Short, "hub");
        var stores = Reading.Good(Import(Short, "store").Yaml!).Stores.Where(store => store.Receive is not null).ToArray();

        Assert.Equal(["training", "models"], stores.Select(store => store.Receive));
        Assert.All(stores, store => Assert.Contains(store.Name, Reading.Good(hub.Yaml!).FindJob(store.Receive!)!.To));
    }

    [Fact]
    public void Without_a_bucket_or_an_external_disk_the_archive_is_on_the_coordinator_with_a_warning()
    {
        var hub = Import(Short, "hub");
        var config = Reading.Good(hub.Yaml!);

        Assert.Equal(["archive"], config.FindJob("archive")!.To);
        Assert.Equal(("local", false), (config.FindStore("archive")!.Kind, config.FindStore("archive")!.Removable));
        Assert.Contains(hub.Lines, line => line.NeedsALook && line.Became.EndsWith("the only copies", StringComparison.Ordinal));
    }

    [Fact]
    public void The_status_of_a_host_decides_whatever_its_note_says()
    {
        var text = Short.Replace("role: gpu_training", "note: gone in December and restored, role: gpu_training", StringComparison.Ordinal);

        Assert.Contains(HostInventory.Parse("/srv/hosts.yaml", text).Hosts!, host => host.Name == "store");
    }

    [Fact]
    public void With_hosts_that_join_by_themselves_a_coordinator_has_only_its_own_stores()
    {
        var config = Reading.Good(Import(HostFiles.Read("small"), readsOthers: false).Yaml!);
        Assert.All(config.Stores, store => Assert.Equal("local", store.Kind));
        Assert.Equal(["games", "models", "selfplay", "training"], config.Jobs[0].OptionsOf<ReplicateOptions>().Shares.Order());
    }

    [Fact]
    public void Any_host_can_read_the_others_where_Holdfast_does_not_run_on_the_coordinator()
    {
        var lines = Import(HostFiles.Read("small")).Lines;
        Assert.Contains(lines, line => line.NeedsALook && line.Became.Contains("its paths are those of a Mac: choose another host with --node and --others ssh", StringComparison.Ordinal));
        var config = Reading.Good(Import(HostFiles.Read("small"), "trainer-1", readsOthers: true).Yaml!);
        Assert.NotNull(config.Cluster.HostsFile);
        // The disk for everybody's data is there, and is reached over SSH.
        var drive = config.FindStore("drive-studio")!;
        Assert.Equal(("192.0.2.10", "ada", "/Volumes/Lab-Data/holdfast-copies", true, 70), (drive.Sftp!.Host, drive.Sftp.User, drive.Sftp.Path, drive.Removable, drive.MaxFull));
        Assert.Equal(["copies", "drive-studio"], config.Jobs[0].To);
        // It leads also when the others join, because the old coordinator cannot.
        var joined = Reading.Good(Import(HostFiles.Read("small"), "trainer-1", readsOthers: false).Yaml!);
        Assert.Equal((null, "copies"), (joined.Cluster.HostsFile, Assert.Single(joined.Jobs[0].To)));
        Assert.Empty(joined.Cluster.Coordinators);
    }

    [Fact]
    public void A_host_that_is_rented_shares_its_data_as_ephemeral_and_takes_no_copies()
    {
        var config = Reading.Good(Import(HostFiles.Read("small"), "vast-20001111").Yaml!);
        Assert.Equal((ListenAddress.Off, "sigterm", "192.0.2.11:7443", "vast"), (config.Cluster.Listen, Assert.Single(config.Cluster.Leaving), Assert.Single(config.Cluster.Coordinators), config.Cluster.Zone));
        Assert.Equal(["games", "selfplay", "models"], config.Stores.Select(store => store.Share ?? store.Receive));
        Assert.All(config.Stores.SkipLast(1), store => Assert.True(store.IsEphemeral));
        Assert.Empty(config.Jobs);
    }

    [Fact]
    [Trait("row", "C8")]
    public void All_contradictions_are_found_with_both_lines()
    {
        var found = Contradictions(HostFiles.Read("contradictory"));
        Assert.Equal(["3 4", "3 5", "8 15", "8 15", "13 43", "15 37", "21 59", "25 70", "26 110", "44 84", "45 110", "86 97", "96 99", "100 111"], Places(found));
        Assert.Contains(found, line => line.Text == "line 8 excludes studio from games (line 10), line 15 sends it games (line 17)");
        Assert.All(found, line => Assert.Contains("because", line.Became, StringComparison.Ordinal));
        Assert.Equal("13 43", Places([.. found.Where(line => !line.NeedsALook)]).Single());
    }

    [Fact]
    public void A_file_that_agrees_with_itself_has_no_contradictions()
    {
        Assert.Empty(Contradictions(HostFiles.Read("small")));
        Assert.Empty(Contradictions(Short));
    }

    [Fact]
    public void Contradictory_thresholds_become_some_that_let_copies_go_on()
    {
        var copies = Reading.Good(Import(HostFiles.Read("contradictory"), "studio").Yaml!).FindStore("copies")!;
        Assert.Equal((85, 75, 15), (copies.MaxFull, copies.TargetFull, copies.MinFree));
    }

    [Theory]
    [InlineData("target_disk_usage_percent: 60", "target_disk_usage_percent: 71", "1 1")]
    [InlineData("min_free_disk_percent: 15", "min_free_disk_percent: '31'", "1 1")]
    [InlineData("min_free_disk_percent: 15", "min_free_disk_percent: 30", "")]
    [InlineData("replication_target: 1", "replication_target: 1, priority_hosts: [STORE], excluded_hosts: [Store]", "1 1")]
    [InlineData("replication_target: 1", "replication_target: 1, priority_hosts: [store]", "")]
    [InlineData("replication_target: 1", "replication_target: 1, excluded_hosts: [{ name: store, receive_models: false }], allowed_external_storage: [{ host: store, path: /d, receive_games: false, receive_npz: false }]", "1 1")]
    [InlineData("replication_target: 1", "replication_target: 1, excluded_hosts: [{ name: store }], allowed_external_storage: [{ host: store, path: /d, receive_games: false, receive_npz: false }]", "")]
    [InlineData("role: gpu_training, status: ready", "role: gpu_training, status: ready, note: machine was destroyed", "4 4")]
    [InlineData("role: gpu_training, status: ready", "role: gpu_training, status: retired, note: machine was destroyed", "")]
    [InlineData("role: gpu_training, status: ready", "role: gpu_training, status: ready, note: address changed", "")]
    [InlineData("role: gpu_training, status: ready", "role: gpu_training, status: ready, note: 'key refused, perhaps gone'", "")]
    [InlineData("role: gpu_training, status: ready", "role: gpu_training, status: ready, runpod_id: x, is_ephemeral: false", "4 4")]
    [InlineData("role: gpu_training, status: ready", "role: gpu_training, status: ready, runpod_id: x, is_ephemeral: true", "")]
    [InlineData("ssh_host: 192.0.2.2", "ssh_host: ada@192.0.2.2", "4 4")]
    [InlineData("ssh_host: 192.0.2.2", "ssh_host: 192.0.2.1", "3 4")]
    [InlineData("ssh_host: 192.0.2.2", "ssh_port: 2222, ssh_host: 192.0.2.1", "")]
    public void Contradictions_are_found_wherever_they_are(string old, string changed, string places) =>
        Assert.Equal(places, string.Join(", ", Places(Contradictions(Short.Replace(old, changed, StringComparison.Ordinal)))));

    [Fact]
    public void Voters_that_cannot_vote_are_contradictions()
    {
        var text = Short.Replace("ssh_host: 192.0.2.2", "ssh_host: localhost", StringComparison.Ordinal) + "p2p_voters: [hub, store]\n";
        Assert.Equal("4 5", Assert.Single(Places(Contradictions(text))));
    }

    [Theory]
    [InlineData("small")]
    [InlineData("full")]
    [InlineData("contradictory")]
    public void Every_key_without_a_counterpart_is_named_once_with_the_reason(string sample)
    {
        var lines = Import(HostFiles.Read(sample)).Lines.Where(line => line.Became.StartsWith("not ", StringComparison.Ordinal)).ToArray();
        var named = lines.SelectMany(line => line.Text.Split(", ")).ToArray();
        Assert.Distinct(named);
        Assert.Contains("hosts.memory_gb", named);
        Assert.Contains("auto_sync.gossip_interval_seconds", named);
        Assert.DoesNotContain(lines, line => line.Became.Contains("unknown setting", StringComparison.Ordinal));
    }

    [Fact]
    public void Unknown_settings_are_named_and_secrets_never_shown()
    {
        var result = Import(Short.Replace("role: coordinator", "role: coordinator, api_token: s3cret, note: password s3cret", StringComparison.Ordinal).Replace("192.0.2.2", "root:s3cret@192.0.2.2", StringComparison.Ordinal) + "cluster_secret: s3cret\ns3cret_hosts: { a: { key: s3cret } }\n");
        Assert.Contains(result.Lines, line => line is { NeedsALook: true, Became: "not imported: unknown setting" } && line.Text.Contains("hosts.api_token", StringComparison.Ordinal) && line.Text.Contains("cluster_secret", StringComparison.Ordinal));
        Assert.DoesNotContain("s3cret", (result.Yaml + string.Join('\n', result.Lines)).Replace("s3cret_hosts", "", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    public void This_machine_is_found_by_address_or_name_and_localhost_is_nobody()
    {
        Assert.Contains("\"192.0.2.2:7443\"", Import(Short, names: ["192.0.2.2"]).Yaml!, StringComparison.Ordinal);
        Assert.Contains("\"192.0.2.2:7443\"", Import(Short, names: ["STORE"]).Yaml!, StringComparison.Ordinal);
        Assert.Contains("\"192.0.2.1:7443\"", Import(Short.Replace("192.0.2.2", "localhost", StringComparison.Ordinal), names: ["localhost", "127.0.0.1"]).Yaml!, StringComparison.Ordinal);
    }

    [Fact]
    public void The_home_directory_is_that_of_this_machine_where_the_data_is_there()
    {
        var machine = new FakeMachine { Files = { ["/etc/passwd"] = "root:x:0:0:root:/srv/root:/bin/bash\n" } };
        var request = Request(Short) with { Node = "store", Machine = machine };
        Assert.Equal("/srv/root/game/data/games", Reading.Good(HostsImport.Import(request with { Paths = new FakePaths().Absent("/root").Absent("/srv/root/holdfast-copies") }).Yaml!).FindStore("games")!.Path);
        var here = HostsImport.Import(request with { Paths = new FakePaths().Absent("/srv/root/game/models").Absent("/srv/root/holdfast-copies") });
        Assert.Equal(["games", "training", "copies", "training-sets", "models-sets"], Reading.Good(here.Yaml!).Stores.Select(store => store.Name).Where(name => name[0] != 'h'));
        Assert.Equal(["/srv/root/holdfast-copies"], here.NewDirectories);
        Assert.Equal("/root/game/data/games", Reading.Good(HostsImport.Import(request with { Paths = new FakePaths().Absent("/srv").Absent("/root") }).Yaml!).FindStore("games")!.Path);
    }

    [Fact]
    public void Hosts_that_take_only_some_data_get_stores_of_their_own_for_copies()
    {
        var text = Short.Replace("replication_target: 1", "replication_target: 1, excluded_hosts: [store]", StringComparison.Ordinal);
        var jobs = Reading.Good(Import(text, "hub", readsOthers: false).Yaml!).Jobs;
        Assert.Equal(["replicate-games-training: copies", "replicate-models: copies copies-models"], jobs.Where(job => job.Kind == JobKind.Replicate).Select(job => $"{job.Name}: {string.Join(' ', job.To)}"));
        Assert.NotNull(Reading.Good(Import(text, "store").Yaml!).FindStore("copies-models"));
    }

    [Fact]
    public void A_bucket_gets_the_data_of_the_hosts_that_used_it()
    {
        var config = Reading.Good(Import(HostFiles.Read("full"), "studio", readsOthers: false).Yaml!);
        Assert.Equal(("lab-models-example", "us-east-1", "holdfast/studio/models"), (config.FindStore("s3-models")!.S3!.Bucket, config.FindStore("s3-models")!.S3!.Region, config.FindStore("s3-models")!.S3!.Prefix));
        Assert.Equal(JobKind.Backup, config.FindJob("backup-models")!.Kind);
        Assert.DoesNotContain("s3", Import(HostFiles.Read("full"), "hetzner-cpu1").Yaml!, StringComparison.Ordinal);
    }

    [Fact]
    public void A_bucket_of_a_host_that_cannot_run_Holdfast_is_named()
    {
        const string Bucket = "replication_target: 1, s3: { enabled: true, bucket: lab, push_enabled_hosts: [hub] }";
        var text = Short.Replace("replication_target: 1", Bucket, StringComparison.Ordinal);
        Assert.Contains(Import(text, "store", readsOthers: true).Lines, line => line is { Line: 1, NeedsALook: false } && line.Became.Contains("once this file is imported on it", StringComparison.Ordinal));
        var lines = Import(text.Replace("/srv/game, role: coordinator", "/Users/ada/game, role: coordinator", StringComparison.Ordinal), "store").Lines;
        Assert.Contains(lines, line => line is { Line: 1, NeedsALook: true } && line.Became.StartsWith("not done: hub backed up its data there", StringComparison.Ordinal));
        Assert.Contains(Import(text.Replace("[hub]", "[]", StringComparison.Ordinal)).Lines, line => line.Became.StartsWith("not done: no host is named", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/mnt/big/repository", "/mnt/big/holdfast-copies", true)]
    [InlineData("/media/ada/disk/repository", "/media/ada/disk/holdfast-copies", true)]
    [InlineData("/data/repository", "/data/holdfast-copies", false)]
    [InlineData("/repository", "/srv/holdfast-copies", false)]
    public void Copies_go_to_the_disk_for_everybodys_data_also_if_that_is_where_games_are(string storage, string copies, bool isRemovable)
    {
        var text = Short.Replace("replication_target: 1", $"replication_target: 1, allowed_external_storage: [{{ host: hub, path: {storage} }}]", StringComparison.Ordinal)
            .Replace("role: coordinator", $"role: coordinator, storage_paths: {{ games: {storage} }}", StringComparison.Ordinal);
        var store = Reading.Good(Import(text, "hub").Yaml!).FindStore("copies")!;
        Assert.Equal((copies, isRemovable), (store.Path, store.Removable));
    }

    [Fact]
    public void Hosts_on_which_Holdfast_does_not_run_hold_no_copies()
    {
        const string Wanted = "2 copies wanted, but only 1 host can hold any: hub";
        var text = Short.Replace("replication_target: 1", "replication_target: 2", StringComparison.Ordinal);
        Assert.Contains(Import(text.Replace("~/game, role: gpu_training", "/Users/ada/game, role: gpu_training", StringComparison.Ordinal), "hub").Lines, line => line.Became == Wanted);
        // Its processor is an ARM.
        Assert.DoesNotContain(Import(text.Replace("~/game, role: gpu_training", "~/game, role: gpu_training, gpu: GH200", StringComparison.Ordinal), "hub").Lines, line => line.Became == Wanted);
    }

    [Theory]
    [InlineData("hosts: [a, b]", "hosts: found a list, expected a mapping with the hosts")]
    [InlineData("hosts: {}", "hosts: found a mapping, expected a mapping with the hosts")]
    [InlineData("hosts:\n\ta: {}\n", "found a tab in the indentation")]
    [InlineData("hosts:\n  a: { ringrift_path: null }\n", "no host with data that is ready")]
    public void What_cannot_be_used_is_told_with_its_place(string text, string error)
    {
        var result = Import(text);
        Assert.Null(result.Yaml);
        Assert.Contains(error, Assert.Single(result.Errors).ToString(), StringComparison.Ordinal);
        Assert.StartsWith("/srv/distributed_hosts.yaml:", result.Errors[0].ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_host_without_data_needs_no_configuration() =>
        Assert.Equal("/srv/distributed_hosts.yaml:73: hosts.aws-proxy: found a host without data that holds no copies, expected a host with data: there is nothing to configure on this one", Assert.Single(Import(HostFiles.Read("small"), "aws-proxy").Errors).ToString());

    [Fact]
    public void A_host_that_does_not_exist_is_refused_with_the_nearest_name() =>
        Assert.Contains("did you mean 'store'?", Import(Short, "stor").Errors[0].ToString(), StringComparison.Ordinal);

    [Theory]
    [InlineData("hosts:\n  a: {}\n", true)]
    [InlineData(OldBackup.Config, false)]
    [InlineData("SYNC_INTERVAL=300\n", false)]
    [InlineData("", false)]
    public void Files_are_told_apart_by_their_content(string text, bool isHosts) => Assert.Equal(isHosts, HostsImport.Recognizes(text));

    private static HostsRequest Request(string text) => new() { File = "/srv/distributed_hosts.yaml", Text = text, Paths = new FakePaths().Absent("/Users").Absent("/home").Absent("/root").Absent("/workspace").Absent("/srv/game"), Machine = new FakeMachine() };

    private static HostsResult Import(string text, string? node = null, bool? readsOthers = null, string[]? names = null) =>
        HostsImport.Import(Request(text) with { Node = node, ReadsOthers = readsOthers, Names = names ?? [] });

    private static ImportedLine[] Contradictions(string text) => [.. Import(text).Lines.Where(line => line.OtherLine > 0)];

    private static string[] Places(IReadOnlyList<ImportedLine> lines) => [.. lines.Select(line => string.Create(CultureInfo.InvariantCulture, $"{line.Line} {line.OtherLine}"))];
}
