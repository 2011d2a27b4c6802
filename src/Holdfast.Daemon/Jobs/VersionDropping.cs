using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>Removes versions, and tells what that frees: of many versions, only the changes are stored.</summary>
internal static class VersionDropping
{
    /// <summary>Bytes that removing a version frees.</summary>
    public static async ValueTask<long> MeasureAsync(this IVersionStore store, TrashedVersion version, CancellationToken cancellation) =>
        await store.MeasureKeptAsync(version.Place, cancellation) ?? version.Was?.Size ?? 0;

    /// <summary>Whether a version is large enough to be stored as a delta.</summary>
    public static bool MayBeChained(TrashedVersion version) => version.Was?.Size >= VersionSpacing.SmallSize;

    /// <summary>Measures the versions that may make room.</summary>
    /// <param name="store">The store.</param>
    /// <param name="versions">All its versions by path, the oldest of each file first.</param>
    /// <param name="mayGo">Selects those that may make room.</param>
    /// <param name="delete">Deletes the chosen ones.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The selected versions, the oldest first.</returns>
    public static async ValueTask<IReadOnlyList<Reclaimable>> OfferAsync(
        this IVersionStore store,
        IAsyncEnumerable<TrashedVersion> versions,
        Func<TrashedVersion, bool> mayGo,
        Reclaim delete,
        CancellationToken cancellation)
    {
        var (offered, staying) = (new List<Reclaimable>(), default(TreePath?));
        await foreach (var version in versions.WithCancellation(cancellation))
        {
            if (!mayGo(version))
            {
                staying = version.Path;
                continue;
            }
            var bytes = await store.MeasureOldestAsync(version.Place, cancellation) ?? version.Was?.Size ?? 0;
            var isNeededByOlder = staying == version.Path
                && await store.MeasureKeptAsync(version.Place, cancellation) is { } alone && alone != bytes;
            offered.Add(new Reclaimable(version.Run, isNeededByOlder ? new Room(0, 0) : new Room(bytes, 1), delete)
            {
                Version = version,
                Chains = MayBeChained(version) ? [version.Path] : [],
            });
        }
        return [.. offered.OrderBy(one => one.Version!.Span.Steady)];
    }

    /// <summary>Removes versions for good.</summary>
    /// <returns>Bytes that were freed.</returns>
    public static async ValueTask<long> DropAsync(this IVersionStore store, IEnumerable<TrashedVersion> versions, CancellationToken cancellation)
    {
        var freed = 0L;
        foreach (var version in versions)
        {
            freed += await store.MeasureAsync(version, cancellation);
            await store.DropKeptAsync(version.Place, cancellation);
        }
        return freed;
    }
}
