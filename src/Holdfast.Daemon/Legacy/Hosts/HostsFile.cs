using System.IO.Enumeration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>What a <c>distributed_hosts.yaml</c> says of a cluster: its hosts, and where their data goes.</summary>
internal sealed class HostsFile
{
    private readonly Dictionary<string, ForeignValue> _excluded = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, ForeignValue> _storage = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, ForeignValue> _unsynced = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, ClusterHost> _hosts = new(StringComparer.OrdinalIgnoreCase);

    public HostsFile(YamlPiece root)
    {
        Top = new ForeignTable(root);
        Hosts = [.. Top["hosts"].Table.All.Where(pair => pair.Value.Piece is YamlMapping).Select(pair => new ClusterHost(pair.Key, pair.Value.Line, pair.Value.Table))];
        foreach (var item in Routing["excluded_hosts"].Items) if (NameOf(item) is { } name) _excluded[name] = item;
        foreach (var item in Routing["allowed_external_storage"].Items) if (NameOf(item) is { } name) _storage[name] = item;
        foreach (var item in Top["auto_sync"].Table["exclude_hosts"].Items) if (NameOf(item) is { } name) _unsynced[name] = item;
        foreach (var host in Hosts) _hosts.TryAdd(host.Name, host);
        (Coordinator, AbleCoordinator) = (Lead(Hosts), Lead(Hosts.Where(host => host.Unsupported is null)));
    }

    public ForeignTable Top { get; }

    public ForeignTable Routing => Top["sync_routing"].Table;

    public IReadOnlyList<ClusterHost> Hosts { get; }

    /// <summary>The host that leads: the first coordinator that others can use, or who comes nearest.</summary>
    public ClusterHost? Coordinator { get; }

    /// <summary>The host that leads among those on which Holdfast runs.</summary>
    public ClusterHost? AbleCoordinator { get; }

    private static ClusterHost? Lead(IEnumerable<ClusterHost> hosts) => hosts.Where(host => host.Presence == HostPresence.Ready && host.Root(host.DefaultHome) is not null)
        .OrderBy(host => !host.IsCoordinator).ThenBy(host => host.Settings["skip_sync_receive"].Switch == true || host.Barrier.Line > 0)
        .ThenBy(host => host.Role is not ("all" or "backbone")).ThenBy(host => host.IsEphemeral).FirstOrDefault();

    /// <summary>Hosts that rarely take data, by name.</summary>
    public IReadOnlyDictionary<string, ForeignValue> Excluded => _excluded;

    /// <summary>Hosts with a disk for everybody's data, by name.</summary>
    public IReadOnlyDictionary<string, ForeignValue> Storage => _storage;

    /// <summary>Hosts to which nothing is synced, by name.</summary>
    public IReadOnlyDictionary<string, ForeignValue> Unsynced => _unsynced;

    public ClusterHost? Find(string name) => _hosts.GetValueOrDefault(name);

    /// <summary>The name in an item of a list of hosts: the item itself, or its <c>name</c> or <c>host</c>.</summary>
    public static string? NameOf(ForeignValue item) => item.Text ?? item.Table["name"].Text ?? item.Table["host"].Text;

    /// <summary>Whether an excluded host takes some data all the same; a bare name still takes models.</summary>
    public static bool Receives(ForeignValue excluded, HostData data) => excluded.Table[data.Receive].Switch ?? data.Share == "models";

    /// <summary>Limit for a host in megabytes a second; null for none.</summary>
    public int? BandwidthOf(ClusterHost host)
    {
        var sync = Top["auto_sync"].Table;
        var own = sync["host_bandwidth_overrides"].Table.All.Where(pair => FileSystemName.MatchesSimpleExpression(pair.Key, host.Name)).Select(pair => pair.Value.Number).FirstOrDefault();
        return (own ?? sync["bandwidth_limit_mbps"].Number) is { } limit and >= 1 and <= 1_000_000 ? (int)limit : null;
    }

    /// <summary>The data of others that a host holds copies of.</summary>
    public IReadOnlyList<HostData> Holds(ClusterHost host)
    {
        var isAble = host is { Presence: HostPresence.Ready, IsEphemeral: false, IsInMemory: false } && host.Root(host.DefaultHome) is not null && host.Settings["skip_sync_receive"].Switch != true;
        if (!isAble) return [];
        return [.. HostData.All.Where(data => _storage.TryGetValue(host.Name, out var storage) && storage.Table[data.Receive].Switch != false
            || (!_unsynced.ContainsKey(host.Name) && (!_excluded.TryGetValue(host.Name, out var excluded) || Receives(excluded, data))))];
    }

    /// <summary>The store of a host for copies: hosts that hold the same data have stores of one name, so that jobs can name them all.</summary>
    public string? CopiesOf(ClusterHost host) => Holds(host) switch
    {
        [] => null,
        { Count: var count } when count == HostData.All.Count => "copies",
        var some => "copies-" + string.Join('-', some.Select(data => data.Share)),
    };
}
