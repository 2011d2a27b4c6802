using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>
/// Removes earlier versions from the copies in a store when new data has no room there, the oldest first. Current files stay, and so does the last state of a file
/// that was deleted.
/// </summary>
/// <param name="versions">What is recorded of versions.</param>
/// <param name="stores">The stores that runs know again: each copy is one.</param>
/// <param name="copies">The copies that this node holds.</param>
/// <param name="runs">Opens them.</param>
/// <param name="log">Takes the log.</param>
internal sealed class VersionRoom(IVersions versions, IKnownStores stores, TreeCopies copies, CopyRuns runs, ILog log)
{
    /// <summary>Bytes of a store that new data can have.</summary>
    public async ValueTask<long> MeasureAsync(string store, CancellationToken cancellation) =>
        (await OfferAsync(store, null, null, cancellation)).Sum(one => one.Frees.Bytes);

    /// <summary>Lists the versions that can make room for new data of a copy, the oldest first.</summary>
    /// <param name="copy">The copy.</param>
    /// <param name="opened">The copy as a store, whose lock the caller holds.</param>
    /// <param name="cancellation">Gives up.</param>
    public ValueTask<IReadOnlyList<Reclaimable>> OfferAsync(HeldCopy copy, IStore opened, CancellationToken cancellation) =>
        OfferAsync(copy.Store, copy, opened.GetCapability<IVersionStore>(), cancellation);

    private static bool MayGo(TrashedVersion version) => version is { WasDeleted: false, Was.IsFile: true };

    private async ValueTask<IReadOnlyList<Reclaimable>> OfferAsync(
        string store, HeldCopy? own, IVersionStore? locked, CancellationToken cancellation)
    {
        var offered = new List<Reclaimable>();
        var known = (await stores.ListAsync(cancellation)).ToLookup(one => one.Name, one => one.Uuid, StringComparer.Ordinal);
        foreach (var (copy, uuid) in copies.All.Where(copy => copy.Store == store && copy.Drop is null).SelectMany(copy => known[CopyRuns.NameOf(copy)].Distinct().Select(uuid => (copy, uuid))))
        {
            var all = versions.OfStoreAsync(uuid, cancellation);
            if (!await all.AnyAsync(MayGo, cancellation)) continue;
            Reclaim delete = (chosen, token) => DropAsync(copy, copy.Tree == own?.Tree ? locked : null, chosen, token);
            try
            {
                await using var opened = await runs.OpenAsync(copy, cancellation);
                if (opened.GetCapability<IVersionStore>() is { } kept) offered.AddRange(await kept.OfferAsync(all, MayGo, delete, cancellation));
            }
            // The versions of a copy that cannot be read make no room.
            catch (StoreException) { }
        }
        return [.. offered.OrderBy(one => one.Version!.Span.Steady)];
    }

    private async ValueTask DropAsync(
        HeldCopy copy, IVersionStore? locked, IReadOnlyList<Reclaimable> chosen, CancellationToken cancellation)
    {
        TrashedVersion[] old = [.. chosen.Select(one => one.Version!)];
        var freed = locked is null ? await runs.DropVersionsAsync(copy, old, cancellation) : await locked.DropAsync(old, cancellation);
        await versions.ForgetAsync(old, cancellation);
        log.Info("cluster", "removed the oldest versions of files to make room for new data", ("store", copy.Store), ("versions", old.Length), ("size", HumanFormat.Bytes(freed)));
    }
}
