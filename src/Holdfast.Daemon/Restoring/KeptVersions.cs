using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A version of a name that the trash keeps.</summary>
/// <param name="Run">The run that put it there.</param>
/// <param name="Outcome">What that run did.</param>
/// <param name="Left">What the last run that touched the name left there; null when it left nothing.</param>
internal sealed record KeptVersion(RunRecord Run, Outcome Outcome, Entry? Left);

/// <summary>Finds the newest version that the trash has of a name, and of each name below it. Also stores without snapshots have versions.</summary>
/// <param name="state">The records.</param>
/// <param name="isOfStore">Whether a run was made to the store whose versions are wanted.</param>
internal sealed class KeptVersions(IStateDb state, Func<RunRecord, bool> isOfStore)
{
    private const int RunsAtATime = 1000;
    private readonly Dictionary<TreePath, KeptVersion> _found = [];
    private readonly Dictionary<TreePath, Entry?> _left = [];
    private readonly HashSet<TreePath> _taken = [];

    /// <summary>The newest version of each name that has any.</summary>
    public async Task<IReadOnlyDictionary<TreePath, KeptVersion>> FindAsync(TreePath path, CancellationToken cancellation)
    {
        await foreach (var run in state.Views.AllRunsAsync(new RunQuery(null, null, null, RunsAtATime) { Path = path }, cancellation))
        {
            if (!isOfStore(run) || run is { State: RunState.Succeeded, Tally.Touching: 0 }) continue;
            await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
            {
                if (outcome.Operation.Path.IsIn(path)) Take(run, outcome);
            }
        }
        return _found;
    }

    // Runs come newest first.
    private void Take(RunRecord run, Outcome outcome)
    {
        var operation = outcome.Operation;
        if (outcome.Kind != OutcomeKind.Done && outcome.Written is null && outcome.TrashPath is null) return;
        if (operation.Kind is not (OperationKind.Remove or OperationKind.Create or OperationKind.Replace or OperationKind.Link or OperationKind.Move or OperationKind.SetMetadata or OperationKind.Adopt)) return;
        _left.TryAdd(operation.Path, outcome.Written);
        // Earlier programs left the record of a version that a restore took out of the trash.
        if (operation is { Kind: OperationKind.Create or OperationKind.Replace, From: { } taken }) _taken.Add(taken);
        if (outcome.TrashPath is { } kept && operation.Baseline is not { IsDamaged: true } && !_taken.Contains(kept))
            _found.TryAdd(operation.Path, new KeptVersion(run, outcome, _left[operation.Path]));
    }
}
