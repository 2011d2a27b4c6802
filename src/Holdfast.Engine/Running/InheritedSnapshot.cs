using Holdfast.Engine.Abstractions;

namespace Holdfast.Engine.Running;

/// <summary>
/// The last snapshot of a state that was lost. It stays for a month whatever the rules say: the source may be a new
/// machine, on which not everything is back yet.
/// </summary>
public static class InheritedSnapshot
{
    private static readonly TimeSpan Kept = TimeSpan.FromDays(30);

    /// <summary>The last second of that snapshot; none if there is no such snapshot, or its month has passed.</summary>
    public static async Task<long[]> FindAsync(
        IStateDb state,
        SyncPair pair,
        DateTimeOffset now,
        CancellationToken cancellation
    ) =>
        await state.Stores.FindTrashAsync(pair.DestinationUuid, KeyOf(pair), cancellation) is { SweptAt: var began }
        && now - began < Kept
            ? [began.ToUnixTimeSeconds() - 1]
            : [];

    /// <summary>Records the first run after a catalog was imported. Parts are left out: they import one on each node.</summary>
    internal static async Task NoteAsync(
        IStateDb state,
        RunRequest request,
        SyncPair? pair,
        CancellationToken cancellation
    )
    {
        if (
            pair is not null
            && request is { KeepsVersions: true, PlanOnly: false, IsReadOnly: false, Destination.Facts.Division: null }
            && await state.Catalogs.FindAsync(pair, cancellation) is { IsUnconfirmed: true }
            && await FindAsync(state, pair, request.Run.Started, cancellation) is []
        )
            await state.Stores.SaveTrashAsync(
                pair.DestinationUuid,
                KeyOf(pair),
                new KnownTrash(request.Run.Started, 0),
                cancellation
            );
    }

    // No job can have this name.
    private static string KeyOf(SyncPair pair) => $"inherited by {pair.Job}";
}
