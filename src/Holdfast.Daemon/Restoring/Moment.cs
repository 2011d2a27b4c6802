using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>One snapshot of a job in a store. The name holds in every state that has read the catalog.</summary>
/// <param name="Job">The job.</param>
/// <param name="StoreUuid">The marker of the store.</param>
/// <param name="Number">The number of the snapshot.</param>
public sealed record SnapshotId(string Job, string StoreUuid, long Number);

/// <summary>A point in the past.</summary>
/// <param name="Time">The time.</param>
/// <param name="Snapshot">The snapshot that was named, which has that time; null if the time was.</param>
internal readonly record struct Moment(DateTimeOffset Time, SnapshotId? Snapshot = null)
{
    /// <summary>The last snapshots, whatever the clock shows.</summary>
    public static Moment Latest => new(DateTimeOffset.MaxValue);

    /// <summary>The snapshot of a pair at this point; null if it has none yet.</summary>
    public async ValueTask<FoundSnapshot?> FindAsync(IStateDb state, SyncPair pair, CancellationToken cancellation)
    {
        if (this == Latest)
            return await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is [Snapshot last]
                ? new FoundSnapshot(last)
                : null;
        if (Snapshot is not { } named || named.Job != pair.Job || named.StoreUuid != pair.DestinationUuid)
            return await state.Snapshots.FindAsync(pair, Time, cancellation);
        return await state.Snapshots.ListAsync(pair, named.Number + 1, 1, cancellation) is [Snapshot found]
            ? new FoundSnapshot(found, found.Number != named.Number)
            : null;
    }
}
