using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// A copy of a store has its identity, and so its records. They cannot tell of both if one job writes to the two, or if
/// they are repositories, which have one index.
/// </summary>
internal static class ClonedStores
{
    /// <summary>Refuses a destination that is a copy of another one. The one that was used first goes on.</summary>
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

    // Null if it is away. Clones that are used in turn are told apart by their last runs.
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
            $"it is the store {other} or a copy of it, and one record cannot tell of both; give it an empty place instead. "
                + (
                    store.IsRepository
                        ? "For the earlier snapshots, use 'restic init --copy-chunker-params' and 'restic copy'"
                        : "A copy that is not encrypted becomes a store of its own if you delete its .holdfast"
                )
        )
        {
            IsPermanent = true,
        };
}
