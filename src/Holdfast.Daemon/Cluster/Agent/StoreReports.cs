using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Looks every 15 seconds at the stores of this node that can hold copies.</summary>
internal sealed class StoreReports(HoldfastConfig config, StoreOpener stores, CopyInspector inspector, VersionRoom versions, TimeProvider time, HostShares? hosts = null)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private readonly Dictionary<string, (StoreReport Report, long Looked)> _known = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Task<StoreReport>> _looks = new(StringComparer.Ordinal);

    private volatile bool _isOutdated;

    /// <summary>Looks again before the next report: space was freed.</summary>
    public void LookAgain() => _isOutdated = true;

    /// <summary>The stores that replication rules name.</summary>
    public async ValueTask<IReadOnlyList<StoreReport>> ReadAsync(IReadOnlyList<ReplicationRule> rules, CancellationToken cancellation)
    {
        var reports = new List<StoreReport>();
        var isOutdated = _isOutdated;
        _isOutdated = false;
        foreach (var store in config.Stores.Where(store => rules.Any(rule => rule.Stores.Contains(store.Name))))
        {
            var isDue = !_known.TryGetValue(store.Name, out var known) || isOutdated || time.GetElapsedTime(known.Looked) >= Every;
            if (isDue || _looks.ContainsKey(store.Name)) _known[store.Name] = known = (await LookSoonAsync(store, known.Report, cancellation), time.GetTimestamp());
            reports.Add(known.Report);
        }
        return reports;
    }

    /// <summary>Looks at a store. A server that does not answer for long must not keep this node from reporting.</summary>
    private async Task<StoreReport> LookSoonAsync(StoreConfig store, StoreReport? before, CancellationToken cancellation)
    {
        if (!store.IsRemote) return await LookAsync(store, before, cancellation);
        if (!_looks.TryGetValue(store.Name, out var look))
        {
            _looks[store.Name] = look = Task.Run(() => LookAsync(store, before, cancellation), CancellationToken.None);
            await Task.WhenAny(look, Task.Delay(Patience, time, cancellation));
        }
        if (!look.IsCompleted) return before ?? Absent(store);
        _looks.Remove(store.Name);
        return await look;
    }

    private static StoreReport Absent(StoreConfig store) => new() { Name = store.Name, Place = "", Machine = store.Network?.Machine, MaxFull = store.MaxFull, TargetFull = store.TargetFull, MinFree = store.MinFree, IsPresent = false };

    // Earlier versions make way for new data, so what they take counts as free where room is short.
    private async ValueTask<long> FreeAsync(StoreConfig store, Capacity room, CancellationToken cancellation)
    {
        var isShort = room.FreeBytes < room.TotalBytes * (100 - store.TargetFull) / 100;
        return isShort ? Math.Min(room.FreeBytes + await versions.MeasureAsync(store.Name, cancellation), room.TotalBytes) : room.FreeBytes;
    }

    private async Task<StoreReport> LookAsync(StoreConfig store, StoreReport? before, CancellationToken cancellation)
    {
        var report = before ?? Absent(store);
        try
        {
            await using var opened = await stores.OpenAsync(store.Name, null, writable: true, cancellation);
            if (!await inspector.IsPresentAsync(opened, cancellation)) return report with { IsPresent = false };
            var room = opened.GetCapability<ICapacityStore>() is { } measurable ? await measurable.CapacityAsync(cancellation) : null;
            return report with { Place = opened.Facts.FileSystemId, Machine = hosts is null ? store.Network?.Machine : hosts.MachineOf(store.Network?.Machine), Total = room?.TotalBytes, Free = room is null ? null : await FreeAsync(store, room, cancellation), IsPresent = true };
        }
        catch (StoreException)
        {
            // The store monitor tells why.
            return report with { IsPresent = false };
        }
    }
}
