using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>The disks that are used in turn under the name of a store. Each has its own snapshots and versions.</summary>
internal static class StoreDisks
{
    /// <summary>The disks of an open store other than itself. Without a marker it may be any of them.</summary>
    public static async Task<IReadOnlyList<KnownDisk>> OthersAsync(
        IStateDb state,
        StoreFacts connected,
        CancellationToken cancellation
    ) =>
        connected.Kind != "local" || StoreGuard.IsBare(connected)
            ? []
            :
            [
                .. (await state.Stores.DisksAsync(connected.Name, cancellation)).Where(disk =>
                    disk.Store.Uuid != connected.Uuid
                ),
            ];

    /// <summary>The name of the disk that has a copy; null if its store has only one.</summary>
    public static async Task<string?> NameAsync(IStateDb state, RecordedCopy copy, CancellationToken cancellation) =>
        await state.Stores.DisksAsync(copy.Destination, cancellation) is { Count: > 1 } disks
            ? disks.FirstOrDefault(disk => disk.Store.Uuid == copy.Pair.DestinationUuid)?.Name
            : null;

    /// <summary>Those of some disks that have a snapshot or a version of a path.</summary>
    public static async Task<IReadOnlyList<KnownDisk>> WithPathAsync(
        IStateDb state,
        IEnumerable<KnownDisk> disks,
        TreePath path,
        CancellationToken cancellation
    ) =>
        await disks
            .ToAsyncEnumerable()
            .Where(
                async (disk, token) =>
                    await StatesAsync(state, disk, path, token).AnyAsync(token)
                    || await state
                        .Versions.OfStoreAsync(disk.Store.Uuid, Scope.Of([new ScopeItem(path, true)]), token)
                        .AnyAsync(token)
            )
            .ToListAsync(cancellation);

    /// <summary>The states of a path and of what is below it, in all snapshots of a disk.</summary>
    public static async IAsyncEnumerable<SavedState> StatesAsync(
        IStateDb state,
        KnownDisk disk,
        TreePath path,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var scope = Scope.Of([new ScopeItem(path, true)]);
        foreach (var copy in await state.Versions.CopiesToAsync(disk.Store.Uuid, cancellation))
        {
            await foreach (var saved in state.Snapshots.ReadAllAsync(copy.Pair, scope, cancellation))
                yield return saved;
        }
    }
}
