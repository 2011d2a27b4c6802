using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Archiving;

/// <summary>The runs that removed archived files from their source.</summary>
internal static class RemovalRuns
{
    /// <summary>Their kind in the history.</summary>
    public const string Kind = "archive-removal";

    /// <summary>Files that were archived and removed from a store since some time.</summary>
    public static async IAsyncEnumerable<(TreePath Path, long Size)> ListAsync(
        IStateDb state,
        string store,
        DateTimeOffset since,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await foreach (
            var run in state.Views.AllRunsAsync(
                new RunQuery(null, null, null, 100) { Destination = store, WithoutPlans = true },
                cancellation
            )
        )
        {
            if (run.Ended < since)
                yield break;
            if (run.Kind != Kind)
                continue;
            await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
                if (outcome.Kind == OutcomeKind.Done)
                    yield return (
                        outcome.Operation.Path,
                        (outcome.Operation.Destination ?? outcome.Operation.Source)?.Size ?? 0
                    );
        }
    }
}
