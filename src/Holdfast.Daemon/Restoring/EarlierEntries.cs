using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// What the runs since a time found where they changed something: the first of them found it as it was at that time. This tells owners and modes of that time, and which
/// files there were, even if the trash no longer keeps their content.
/// </summary>
internal static class EarlierEntries
{
    private const int RunsAtATime = 1000;

    /// <summary>Reads the records of a store.</summary>
    /// <param name="state">The records.</param>
    /// <param name="store">The store.</param>
    /// <param name="time">The time.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>The entries by the names they had; null for what was not there yet.</returns>
    public static async ValueTask<Dictionary<TreePath, Entry?>> ReadAsync(IStateDb state, StoreFacts store, PointInTime time, CancellationToken cancellation)
    {
        var found = new Dictionary<TreePath, Entry?>();
        // The newest first: what an earlier run found replaces what a later one did.
        await foreach (var run in state.Views.AllRunsAsync(new RunQuery(null, null, null, RunsAtATime) { WithoutPlans = true }, cancellation))
        {
            if (!time.IsFollowedBy(run))
            {
                // With a clock that was wrong for a while, an earlier run can have a later time.
                if (time.IsClockRight) break;
                continue;
            }
            if (!run.IsTo(store) || run is { State: RunState.Succeeded, Tally.Touching: 0 }) continue;
            var seen = new HashSet<TreePath>();
            await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
            {
                if (outcome.Kind != OutcomeKind.Done && outcome.Written is null) continue;
                var operation = outcome.Operation;
                // What the scan saw: until a directory gets its metadata, its time changes with each file in it.
                var was = operation.Destination ?? outcome.Before;
                if (was is not null && operation.Baseline is { } row) was = row.WithUncopied(was);
                // Only a run that changes attributes records them, so until then they were as that run found them.
                var later = found.GetValueOrDefault(operation.Path);
                if (was is { Xattrs: null }) was = was with { Xattrs = outcome.Before?.Xattrs ?? (later?.Inode == was.Inode ? later.Xattrs : null) };
                if (operation is { Kind: OperationKind.Move, From: { } from } && seen.Add(from)) found[from] = was is null ? null : was with { Path = from };
                if (ChangesEntry(operation.Kind) && seen.Add(operation.Path)) found[operation.Path] = operation.Kind == OperationKind.Move || WasGone(operation, time) ? null : was;
            }
        }
        return found;
    }

    private static bool ChangesEntry(OperationKind kind) => kind is OperationKind.Create or OperationKind.Replace or OperationKind.Remove or OperationKind.Link or OperationKind.Move
        or OperationKind.MakeDirectory or OperationKind.RemoveDirectory or OperationKind.SetMetadata or OperationKind.FinishDirectory;

    // A backup keeps files for a while after the source has lost them.
    private static bool WasGone(Operation operation, PointInTime time) => operation.Baseline is { GoneAt: > 0 } row && !time.Includes(row.PlacedAt, row.GoneAt);
}
