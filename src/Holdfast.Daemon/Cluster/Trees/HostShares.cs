using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>What the hosts of a <c>distributed_hosts.yaml</c> are read with.</summary>
internal sealed record HostShareServices
{
    /// <summary>Reads the file.</summary>
    public required Func<HostInventory> Load { get; init; }

    /// <summary>Makes the watch of a host's directory.</summary>
    public required Func<StoreConfig, ShareWatch> Watch { get; init; }

    /// <summary>What the registry last answered; null before that.</summary>
    public required Func<ClusterState?> View { get; init; }

    /// <summary>Called when other directories are shared than before.</summary>
    public required Action Changed { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Takes the log.</summary>
    public required ILog Log { get; init; }
}

/// <summary>
/// Shares the data of hosts that do not run Holdfast, as a <c>distributed_hosts.yaml</c> lists them. The file is read again when it changes. A host that leaves the file,
/// or runs Holdfast, is no longer read; its copies stay.
/// </summary>
internal sealed class HostShares(HostShareServices services)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);
    private readonly Dictionary<string, (ShareWatch Watch, CancellationTokenSource End, Task Running)> _running = new(StringComparer.Ordinal);
    private IReadOnlyList<InventoryHost> _hosts = [];
    private ShareWatch[][] _byHost = [];
    private IReadOnlyList<ShareWatch> _announced = [];
    private string? _seen;
    private string? _problem;

    /// <summary>The directories that are shared now. One that a host lacks drops out as soon as that is known.</summary>
    public IReadOnlyList<ShareWatch> Shares =>
        services.View() is { } view ? [.. _byHost.SelectMany(ofHost => Existing(ofHost, view))] : _announced;

    /// <summary>The machine that a store is on, named as for the data of the same host: both can be lost together. A configuration may name it otherwise than the file.</summary>
    public string? MachineOf(string? machine) => machine is null ? null : _hosts.FirstOrDefault(host => host.Runs(machine, [$"{machine}:0"]))?.Stores.Select(store => store.Network?.Machine).FirstOrDefault() ?? machine;

    /// <summary>Follows the file until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await PeriodicTask.RunAsync(LookEvery, services.Time, LookAsync, cancellation);
        }
        finally { await EndAsync(); }
    }

    /// <summary>Looks at the file and at the cluster once.</summary>
    internal async Task LookAsync()
    {
        Read();
        await UpdateAsync();
    }

    /// <summary>Reads no host any more.</summary>
    internal async Task EndAsync()
    {
        foreach (var one in _running.Values) await EndAsync(one.End, one.Running);
        _running.Clear();
    }

    // An editor may be writing the file: what is found must be the same at two looks, but for the first time.
    private void Read()
    {
        var found = services.Load();
        var problem = found.Hosts is null ? string.Join("; ", found.Problems) : null;
        if (problem is not null && problem != _problem) services.Log.Warn("cluster", "the file with the hosts cannot be used; going on with the hosts that are known", ("error", problem));
        _problem = problem;
        if (found.Hosts is not { } hosts) return;
        var text = string.Join('\n', hosts.Select(host => $"{host.Name} {string.Join(' ', host.Addresses)} {string.Join(' ', host.Stores.Select(KeyOf))}"));
        if (_seen is null || text == _seen) _hosts = hosts;
        _seen = text;
    }

    private async Task UpdateAsync()
    {
        // Before that, this node would read itself, and others that run Holdfast.
        if (services.View() is not { } view) return;
        var hosts = _hosts.Where(host => !view.Nodes.Any(node => host.Runs(node.Name, node.Addresses))).ToArray();
        var wanted = hosts.SelectMany(host => host.Stores).ToDictionary(KeyOf, StringComparer.Ordinal);
        var gone = _running.Where(one => !wanted.ContainsKey(one.Key)).ToArray();
        foreach (var (key, one) in gone)
        {
            _running.Remove(key);
            await EndAsync(one.End, one.Running);
        }
        var added = wanted.Where(one => !_running.ContainsKey(one.Key)).ToArray();
        foreach (var (key, store) in added)
        {
            var (watch, end) = (services.Watch(store), new CancellationTokenSource());
            watch.Follow(view.Rules);
            // Each starts a process, and the node is not to wait for all of them before it reports.
            _running[key] = (watch, end, Task.Run(() => watch.RunAsync(end.Token), CancellationToken.None));
        }
        _byHost = [.. hosts.Select(host => host.Stores.Select(store => _running[KeyOf(store)].Watch).ToArray())];
        var shares = Shares;
        if (shares.SequenceEqual(_announced)) return;
        _announced = shares;
        services.Log.Info("cluster", "reading hosts over SSH", ("directories", shares.Count), ("added", added.Length), ("removed", gone.Length));
        services.Changed();
    }

    // A host need not have all directories of its role. If it has none, its path is probably wrong, and that is reported.
    private static IEnumerable<ShareWatch> Existing(ShareWatch[] ofHost, ClusterState view) => ofHost.All(watch => watch.NeverExisted) ? ofHost
        : ofHost.Where(watch => !watch.NeverExisted || view.Places.Any(place => place.Share == watch.Name));

    private static string KeyOf(StoreConfig store) => $"{store.Share} {store.Sftp!.Location} {store.Sftp.Identity} {store.Sftp.Bandwidth} {store.IsEphemeral}";

    private static async Task EndAsync(CancellationTokenSource end, Task running)
    {
        await end.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        end.Dispose();
    }
}
