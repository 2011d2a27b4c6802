using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>
/// Asks whether a mass change was intended, where a destination keeps versions. Everything is copied at once; what waits for the answer is the removal of the
/// versions from before the change. The runs after it repeat the question until somebody answers it.
/// </summary>
internal sealed class VersionQuestion(IStateDb state, RunRequest request)
{
    // What the run that first asked could not do says nothing about the runs that repeat its question.
    private const RunReasons Results = RunReasons.FreeSpace | RunReasons.ChangedFiles
        | RunReasons.UnlistedDirectories | RunReasons.CatalogError | RunReasons.HookError;

    /// <summary>The result of a run: it needs approval if it replaced too much, or if an earlier question is open.</summary>
    /// <param name="run">The run.</param>
    /// <param name="replaced">Files that it replaced.</param>
    /// <param name="entries">Entries of the job in the destination.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<RunRecord> AskAsync(RunRecord run, long replaced, long entries, CancellationToken cancellation)
    {
        // A run that was blocked as a whole replaced nothing; what it waited with is done by now.
        var open = request.Question?.First is { Tally.Done: > 0 } first && !request.Guards.MaxOverwrite.IsNone ? first : null;
        var asked = (open?.Reasons ?? RunReasons.None) & ~Results;
        if (PlanGuard.CheckReplaced(replaced, entries, request.Guards) is { } doubt)
        {
            var text = $"{doubt.Text}; everything is saved, and earlier versions are kept until this is approved";
            return run.Asking(
                asked | doubt.Reason | RunReasons.Overwritten,
                open is null ? text : $"{text}; {open.Message}",
                await DigestAsync(run.Id, open, cancellation));
        }
        return open is not null && request.Scope.IsAll ? run.Asking(asked, open.Message ?? "", open.PlanDigest!) : run;
    }

    private async Task<string> DigestAsync(string run, RunRecord? open, CancellationToken cancellation)
    {
        using var digest = new PlanDigest();
        if (open is not null) digest.AddLine(Encoding.ASCII.GetBytes(open.PlanDigest!));
        await foreach (var outcome in state.Runs.OutcomesAsync(run, cancellation))
            if (outcome is { Operation.Kind: OperationKind.Replace, TrashPath: not null }) digest.Add(HeldPlan.LossOf(outcome.Operation));
        return digest.Finish();
    }
}
