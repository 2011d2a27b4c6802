using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// A clone of a store has the same id, so both share one set of records. These become wrong if one job writes to both,
/// or if they are repositories, which share one index.
/// </summary>
internal static class ClonedStores
{
    /// <summary>Refuses a destination that is a clone of another destination. Whichever was used first is accepted.</summary>
    /// <exception cref="StoreException">It is such a copy.</exception>
    public static async Task CheckAsync(
        RunServices services,
        IReadOnlyList<string> ofJob,
        StoreFacts store,
        CancellationToken cancellation
    )
    {
        var names = services
            .Config.Stores.Where(one =>
                store.IsRepository
                    ? one.Repository is not null && services.Config.IsDestination(one.Name)
                    : ofJob.Contains(one.Name)
            )
            .Select(one => one.Name)
            .ToList();
        if (names.Count < 2 || store.MarkerIsNew || !StoreFacts.IsMarker(store.Uuid))
            return;
        var known = (await services.State.Stores.ListAsync(cancellation)).ToLookup(one => one.Name, one => one.Uuid);
        var isUsed = known[store.Name].Contains(store.Uuid);
        foreach (var other in names.Where(name => name != store.Name))
        {
            var isBefore = names.IndexOf(other) < names.IndexOf(store.Name);
            var comesFirst = known[other].Contains(store.Uuid)
                ? isBefore || !isUsed
                : isBefore && !isUsed && !known.Contains(other);
            if (comesFirst && await FindUuidAsync(services, other, cancellation) == store.Uuid)
                throw Refusal(store, other);
        }
    }

    // Null if the store cannot be opened. Clones that are never connected together are distinguished by their last runs.
    private static async Task<string?> FindUuidAsync(RunServices services, string name, CancellationToken cancellation)
    {
        try
        {
            await using var store = await services
                .Stores.ForTest(services.Config)
                .OpenAsync(name, null, writable: false, cancellation);
            return store.Facts.Uuid;
        }
        catch (StoreException)
        {
            return null;
        }
    }

    private static StoreException Refusal(StoreFacts store, string other) =>
        new(
            store.Name,
            TreePath.Root,
            StoreFault.Refused,
            $"it is the store {other} or a copy of it, and the two would share their records"
        )
        {
            IsPermanent = true,
            Advice =
                "give it an empty place instead. "
                + (
                    store.IsRepository
                        ? "For the earlier snapshots, use 'restic init --copy-chunker-params' and 'restic copy'"
                        : "A copy that is not encrypted becomes a store of its own if you delete its .holdfast"
                ),
        };
}
