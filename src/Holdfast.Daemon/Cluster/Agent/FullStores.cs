using System.Globalization;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Reports stores for copies that are fuller than they may be, and what follows from it.</summary>
internal static class FullStores
{
    /// <summary>Code of these findings.</summary>
    public const string Code = "store-full";

    /// <summary>Finds them.</summary>
    /// <param name="stores">All stores of one replication job.</param>
    /// <param name="known">Stores that were reported before. They stay so until they are down to the level at which no more copies leave them.</param>
    public static IEnumerable<Finding> Find(IReadOnlyList<HeldStore> stores, IReadOnlySet<TreePath> known)
    {
        var full = stores.Where(store => Fill(store) > store.Store.MaxFull).ToArray();
        var hasRoom = stores.Any(store => store is { IsOnline: true, Store.IsPresent: true } && !full.Contains(store));
        foreach (var store in stores)
        {
            var path = TreePath.From($"{store.Node}/{store.Store.Name}");
            if (Fill(store) is not { } fill || fill <= (known.Contains(path) ? store.Store.TargetFull : store.Store.MaxFull)) continue;
            var effect = !hasRoom ? "no other store for copies has room, so its copies are still updated, but new shares are copied only from ephemeral nodes"
                : string.Create(CultureInfo.InvariantCulture, $"new copies go to other stores, and its largest ones move there until it is {store.Store.TargetFull:0.#} % full");
            // Nobody has to act while the copies that leave are enough.
            var isRelieved = hasRoom && fill - (100.0 * store.Leaving / store.Store.Total) <= store.Store.MaxFull;
            yield return new Finding(Code, isRelieved ? Severity.Info : hasRoom ? Severity.Warning : Severity.Error, path,
                string.Create(CultureInfo.InvariantCulture, $"{store.Store.Name} of {store.Node} is {fill:0.#} % full, and may be {store.Store.MaxFull:0.#} % (max-full): {effect}"),
                isRelieved ? null : "free space there, or add a store for copies");
        }
    }

    private static double? Fill(HeldStore store) => store.Store is { IsPresent: true, Total: > 0 and { } total, Free: { } free } ? 100 - 100.0 * free / total : null;
}
