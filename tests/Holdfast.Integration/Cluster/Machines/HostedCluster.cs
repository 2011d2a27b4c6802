using System.Diagnostics;
using System.Globalization;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Engine.Cluster;
using Holdfast.TestKit;
using Holdfast.TestKit.Legacy;

namespace Holdfast.Integration.Cluster.Machines;

/// <summary>The machines of a real cluster's host file, at the addresses that it says, and a coordinator with the configuration of their operator.</summary>
internal sealed class HostedCluster : IDisposable
{
    /// <summary>The machine with the external drive, which others reach by SSH alone.</summary>
    public const string Studio = "studio";

    /// <summary>Where copies are on that drive.</summary>
    public const string Drive = "/Volumes/Lab-Data/holdfast";

    /// <summary>Where copies are on the coordinator.</summary>
    public const string Copies = "/srv/copies";

    private const string HubAddress = "192.0.2.1";
    private const string SshLog = "/var/lib/sshd.log";
    private const string Bucket = "lab-cold";
    private const string Endpoint = "http://127.0.0.1:9000";
    private static readonly string[] Copied = ["games", "models", "training"];

    private readonly TempDirectory _place = new();
    private readonly MachineNetwork _network = new();
    private readonly ClusterFixture _scene = new();
    private readonly List<Process> _servers = [];
    private readonly List<Process> _players = [];

    /// <summary>The file with the hosts.</summary>
    public string HostsText { get; } = HostFiles.Read("full");

    /// <summary>The hosts of it that can be read.</summary>
    public IReadOnlyList<InventoryHost> Hosts { get; } = [.. HostInventory.Parse("hosts", HostFiles.Read("full")).Hosts!];

    /// <summary>Their machines, by name.</summary>
    public Dictionary<string, Machine> Machines { get; } = [];

    /// <summary>The machine of the coordinator.</summary>
    public Machine HubMachine { get; private set; } = null!;

    /// <summary>The coordinator.</summary>
    public ClusterMachine Hub { get; private set; } = null!;

    /// <summary>Other machines with Holdfast, by name.</summary>
    public Dictionary<string, ClusterMachine> Nodes { get; } = [];

    private static IReadOnlyDictionary<string, string> OnMachine { get; } = new Dictionary<string, string> { ["HOME"] = "/root", ["AWS_EC2_METADATA_DISABLED"] = "true" };

    /// <summary>Starts the servers and the coordinator.</summary>
    public async Task StartAsync()
    {
        Assert.SkipUnless(File.Exists("/usr/sbin/sshd") && File.Exists("/usr/bin/radosgw") && File.Exists("/usr/bin/rclone"), "needs OpenSSH's server, Ceph and rclone");
        MakeMachines();
        await HubMachine.RunAsync("mkdir /root/.ssh && cd /root/.ssh && ssh-keygen -q -t ed25519 -N '' -f id_cluster && cp id_cluster id_ed25519");
        var key = (await HubMachine.RunAsync("cat /root/.ssh/id_cluster.pub")).Trim();
        foreach (var host in Hosts)
        {
            var machine = Machines[host.Name];
            await machine.RunAsync($"""
                mkdir -p /home/ubuntu /Users/ada && ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/host && echo '{key}' >/etc/ssh/authorized
                printf 'Port {Sftp(host).Port ?? 22}\nHostKey /etc/ssh/host\nAuthorizedKeysFile /etc/ssh/authorized\nPidFile none\nStrictModes no\nUsePAM no\nPasswordAuthentication no\nSubsystem sftp internal-sftp\n' >/etc/ssh/sshd_config
                """);
            _servers.Add(machine.Start("/usr/sbin/sshd", "-D", "-E", SshLog));
        }
        await HubMachine.MountAsync(Copies);
        await Machines[Studio].MountAsync("/Volumes/Lab-Data");
        await Machines[Studio].RunAsync($"mkdir {Drive} && chown ada {Drive}");
        await HubMachine.RunAsync($"""
            printf 'Host studio\n  HostName {Sftp(Hosts.Single(host => host.Name == Studio)).Host}\n  User ada\n  IdentityFile /root/.ssh/id_cluster\n' >/root/.ssh/config
            until ssh -o StrictHostKeyChecking=accept-new studio true; do sleep 0.2; done
            """);
        File.Copy(Path.Combine(AppContext.BaseDirectory[..AppContext.BaseDirectory.IndexOf("/tests/", StringComparison.Ordinal)], "tests", "servers", "s3-ceph.sh"), Path.Combine(_place.Path, "s3.sh"));
        await HubMachine.RunAsync($"cd {_place.Path} && bash s3.sh start {_place.Path}/s3 9000 >s3.log 2>&1 || {{ cat s3.log; exit 1; }}");
        await RcloneAsync($"mkdir cold:{Bucket}");
        var made = await Hub.RunAsync("cluster", "init", "--name", "hub");
        Assert.True(made.Code == 0, made.Error);
        await Hub.StartAsync();
    }

    /// <summary>Lets Holdfast run on one of the machines, which shares what the host file says of it.</summary>
    /// <param name="name">Name of the host.</param>
    /// <param name="role">Its role.</param>
    /// <param name="settings">Further settings; <c>{data}</c> stands for a directory of its own.</param>
    /// <param name="stores">Further stores.</param>
    public async Task JoinAsync(string name, string role, string settings, params string[] stores)
    {
        var shared = Hosts.Single(host => host.Name == name).Stores.Select(store => $"{KindOf(store.Share!)}: {{ kind: local, path: {((SftpStoreOptions)store.Network!).Path}, share: {KindOf(store.Share!)} }}");
        var node = _scene.Add(new ClusterMachine(name, $"{settings}\nstores:\n  {string.Join("\n  ", [.. shared, .. stores])}\n", isInMemory: true) { Launcher = Machines[name].Launcher, Variables = OnMachine });
        foreach (var directory in new[] { "copies", "sets" }) Directory.CreateDirectory(node.At(directory));
        await ClusterFixture.JoinAsync(Hub, node, role);
        Nodes[name] = node;
    }

    /// <summary>Lets all machines write.</summary>
    /// <param name="exporter">The host that makes training sets.</param>
    public void Play(string exporter)
    {
        foreach (var (host, number) in Hosts.Select((host, number) => (host, number))) _players.Add(SelfPlay.Start(Machines[host.Name], number, PlacesOf(host), host.Name == exporter));
    }

    /// <summary>Ends all writing, by force.</summary>
    public void StopPlaying()
    {
        foreach (var player in _players) player.Kill();
    }

    /// <summary>The directories of a host whose files have copies, by kind.</summary>
    public static IReadOnlyDictionary<string, string> PlacesOf(InventoryHost host) =>
        host.Stores.Where(store => Copied.Contains(KindOf(store.Share!), StringComparer.Ordinal)).ToDictionary(store => KindOf(store.Share!), store => ((SftpStoreOptions)store.Network!).Path);

    /// <summary>The copies of a host's files of some kind, in all stores.</summary>
    /// <param name="host">Name of the host.</param>
    /// <param name="kind">The kind.</param>
    /// <param name="bucket">A copy of the bucket.</param>
    public IReadOnlyList<string> CopiesOf(string host, string kind, string bucket)
    {
        var stores = new[] { HubMachine.At(Copies), Machines[Studio].At(Drive), bucket }.Concat(Nodes.Values.Select(node => node.At("copies")));
        var (node, tree) = TreeOf(host, kind);
        return [.. stores.Where(Directory.Exists).SelectMany(store => Directory.GetDirectories(store, $"{node}.*")).Select(directory => Path.Combine(directory, tree)).Where(Directory.Exists)];
    }

    /// <summary>Whether two stores have a file of a host's games. One of them is always the coordinator's, which merges them.</summary>
    public async Task<bool> HasTwoCopiesAsync(string host, string name)
    {
        var onDisks = CopiesOf(host, "games", "").Count(copy => File.Exists($"{copy}/{name}"));
        if (onDisks != 1) return onDisks > 1;
        var (node, tree) = TreeOf(host, "games");
        var directory = Path.GetFileName(Directory.GetDirectories(HubMachine.At(Copies), $"{node}.*").Single());
        return (await RcloneAsync($"lsf cold:{Bucket}/{directory}/{tree}/{name}")).Length > 0;
    }

    /// <summary>The logins that all hosts have accepted so far.</summary>
    public int CountLogins() => Machines.Values.Sum(machine => File.ReadLines(machine.At(SshLog)).Count(line => line.StartsWith("Accepted ", StringComparison.Ordinal)));

    /// <summary>Copies all that is in the bucket to a directory.</summary>
    public async Task<string> ReadBucketAsync()
    {
        var directory = _place.Make("bucket");
        await RcloneAsync($"sync cold:{Bucket} {directory}");
        return directory;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _scene.Dispose();
        foreach (var machine in Machines.Values.Append(HubMachine)) machine.Dispose();
        foreach (var process in _servers.Concat(_players)) process.Dispose();
        _network.Dispose();
        _place.Dispose();
    }

    private void MakeMachines()
    {
        var gateways = Hosts.Select(host => Sftp(host).Host!).Where(address => !char.IsAsciiDigit(address[0])).Distinct().Select((address, number) => (address, number)).ToDictionary(one => one.address, one => $"198.51.100.{one.number + 1}");
        HubMachine = new Machine("hub", _network, [HubAddress], string.Join('\n', gateways.Select(gateway => $"{gateway.Value} {gateway.Key}")));
        foreach (var host in Hosts)
        {
            var address = Sftp(host).Host!;
            var gateway = Hosts.TakeWhile(other => other != host).FirstOrDefault(other => Sftp(other).Host == address);
            Machines[host.Name] = new Machine(host.Name, _network, [gateways.GetValueOrDefault(address, address)], "", gateway is null ? null : Machines[gateway.Name]);
        }
        Hub = _scene.Add(new ClusterMachine("hub", $$"""
            cluster: { listen: "{{HubAddress}}:7443", hosts: "{data}/distributed_hosts.yaml" }
            stores:
              copies: { kind: local, path: {{Copies}}, max-full: 70%, target-full: 60%, min-free: 15% }
              drive:  { kind: sftp, host: studio, path: {{Drive}}, removable: true }
              cold:   { kind: s3, bucket: {{Bucket}}, endpoint: "{{Endpoint}}", access-key: holdfast-test, secret-key: holdfast-test-secret }
            jobs:
              keep: { kind: replicate, shares: [games, models, training], to: [copies, drive, cold], copies: 2, exclude: [synced, p2p_cache] }
              merge: { kind: consolidate, from: games, key: games.game_id, into: "canonical_{board_type}_{num_players}p.db" }
              sets:  { kind: distribute, from: training, to: role:trainer, fresh-within: 6h, when-stale: export }
              old:   { kind: archive, from: games, to: cold, min-age: 30d, only-if: merge }
            hooks:
              export: { on: stale, command: /bin/true }
            """, isInMemory: false)
        { Launcher = HubMachine.Launcher, Variables = OnMachine });
        Hub.Write("distributed_hosts.yaml", HostsText);
    }

    private (string Node, string Tree) TreeOf(string host, string kind) => Nodes.ContainsKey(host) ? (host, kind) : ("hub", HostTree.NameOf(kind, ClusterHost.Legal(host)));

    private static SftpStoreOptions Sftp(InventoryHost host) => (SftpStoreOptions)host.Stores[0].Network!;

    private static string KindOf(string share) => HostTree.ShareOf(share);

    private Task<string> RcloneAsync(string command) => HubMachine.RunAsync(string.Create(CultureInfo.InvariantCulture, $"""
        export RCLONE_CONFIG_COLD_TYPE=s3 RCLONE_CONFIG_COLD_PROVIDER=Ceph RCLONE_CONFIG_COLD_ENDPOINT={Endpoint} RCLONE_CONFIG_COLD_ACCESS_KEY_ID=holdfast-test RCLONE_CONFIG_COLD_SECRET_ACCESS_KEY=holdfast-test-secret
        rclone --config /dev/null {command}
        """));
}
