using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>A host of a <c>distributed_hosts.yaml</c> that can be read over SSH.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Addresses">Its addresses that no other host of the file has.</param>
/// <param name="Stores">Its directories, as shared stores.</param>
internal sealed record InventoryHost(string Name, IReadOnlyList<string> Addresses, IReadOnlyList<StoreConfig> Stores)
{
    /// <summary>Whether a node of the cluster runs on it: by the node's address, or by its name if others cannot reach it.</summary>
    /// <param name="node">Name of the node.</param>
    /// <param name="addresses">Its addresses.</param>
    public bool Runs(string node, IEnumerable<string> addresses) =>
        node.Equals(Name, StringComparison.OrdinalIgnoreCase) || addresses.Select(ClusterNode.HostOf).Any(address => Addresses.Contains(address, StringComparer.OrdinalIgnoreCase));
}

/// <summary>The hosts of a <c>distributed_hosts.yaml</c>, for a node that reads their data.</summary>
/// <param name="Hosts">The hosts that are ready and have data; null if the file cannot be used.</param>
/// <param name="Problems">What is wrong with the file, with lines: why it cannot be used, or settings that contradict each other.</param>
internal sealed record HostInventory(IReadOnlyList<InventoryHost>? Hosts, IReadOnlyList<ConfigError> Problems)
{
    /// <summary>Reads the file.</summary>
    /// <param name="path">The file.</param>
    /// <param name="paths">Looks at paths.</param>
    /// <param name="isPrivileged">Whether this process is the superuser: then the file must be safe from others.</param>
    public static HostInventory Load(string path, IPathResolver paths, bool isPrivileged)
    {
        var problems = new List<ConfigError>();
        if (ConfigFileReader.Read(paths, isPrivileged, path, "", new Origin(OriginKind.File, path), problems) is not { } bytes) return new HostInventory(null, problems);
        var (text, invalid) = TextDecoder.Decode(bytes);
        return Parse(path, invalid == 0 ? text : System.Text.Encoding.Latin1.GetString(bytes));
    }

    /// <summary>Reads the text of the file.</summary>
    public static HostInventory Parse(string path, string text)
    {
        var problems = new List<ConfigError>();
        var root = YamlReader.Read(text, path, problems);
        if (problems.Count > 0) return new HostInventory(null, problems);
        var file = new HostsFile(root!);
        if (file.Hosts.Count == 0)
            return new HostInventory(null, [new ConfigError(new Origin(OriginKind.File, path, Math.Max(1, file.Top["hosts"].Line)), "hosts", file.Top["hosts"].Piece?.Show ?? "nothing", "a mapping with the hosts of the cluster by name")]);
        problems.AddRange(new HostContradictions(file).Find().Where(line => line.NeedsALook).Select(line => Warning(line.Line, $"{line.Text}: {line.Became}") with { Subject = line.Subject, IsHarmless = line.IsHarmless, NamesLines = true }));
        foreach (var host in file.Hosts.Where(host => host is { Presence: HostPresence.Ready, IsLoopback: true } && host.Directories(host.DefaultHome).Any()))
            problems.Add(Warning(host.Line, $"{Shorten.Text(host.Name)} cannot be read over SSH: its address is that of whoever asks. Its data is copied once it runs Holdfast") with { Subject = host.Name });
        foreach (var (name, first, last) in file.Top["hosts"].Table.Doubled)
            problems.Add(Warning(first, string.Create(CultureInfo.InvariantCulture, $"{Shorten.Text(name)} is described again in line {last}, and only that applies: if these are two hosts, give them different names, or the data of this one has no copies")) with { Subject = name });
        foreach (var host in file.Hosts.Where(host => host.Presence == HostPresence.Ready && host.Settings["ssh_port"] is { Text: not null, Number: not (>= 1 and <= 65535) }))
            problems.Add(Warning(host.Settings["ssh_port"].Line, $"ssh_port of {Shorten.Text(host.Name)} is not a port number: port 22 is used") with { Subject = host.Name });
        return new HostInventory([.. Read(path, file)], problems);

        ConfigError Warning(int line, string message) => new(new Origin(OriginKind.File, path, line), "", "", "") { Message = message };
    }

    private static IEnumerable<InventoryHost> Read(string path, HostsFile file)
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var ready = file.Hosts.Where(host => host is { Presence: HostPresence.Ready, IsLoopback: false }).ToArray();
        // Containers behind one gateway have the same address.
        var shared = ready.SelectMany(AddressesOf).GroupBy(address => address, StringComparer.OrdinalIgnoreCase).Where(group => group.Count() > 1).Select(group => group.Key).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var host in ready)
        {
            var name = ClusterHost.Legal(host.Name);
            while (!names.Add(name)) name += "-2";
            var stores = host.Directories(host.DefaultHome).DistinctBy(directory => directory.Path).Select(directory => StoreOf(path, file, host, HostTree.NameOf(directory.Share, name), directory.Path, home)).ToArray();
            if (stores.Length > 0) yield return new InventoryHost(host.Name, [.. AddressesOf(host).Where(address => !shared.Contains(address))], stores);
        }
    }

    private static IEnumerable<string> AddressesOf(ClusterHost host) => new[] { host.Address, host.Settings["tailscale_ip"].Text }.OfType<string>().Distinct(StringComparer.OrdinalIgnoreCase);

    private static StoreConfig StoreOf(string path, HostsFile file, ClusterHost host, string name, string directory, string home) => new()
    {
        Name = name,
        Kind = "sftp",
        Share = name,
        IsEphemeral = host.IsEphemeral || host.IsInMemory ? true : null,
        Network = new SftpStoreOptions
        {
            Host = host.SshAddress,
            Port = host.Port,
            User = host.User,
            Identity = ClusterHost.Absolute(host.Settings["ssh_key"].Text, home),
            Path = directory,
            TakesNewHosts = true,
            Bandwidth = file.BandwidthOf(host) is { } limit ? (long)limit << 20 : null,
        },
        Place = new Origin(OriginKind.File, path, host.Line),
    };
}
