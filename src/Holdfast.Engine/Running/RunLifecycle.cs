using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Running;

/// <summary>
/// Begins, records and ends a run. No other code writes the record of a run, so no run stays "running" after an error,
/// and the rules for results and approvals hold for all kinds.
/// </summary>
/// <param name="state">The state.</param>
/// <param name="run">A new run, which is not recorded yet.</param>
/// <param name="time">The clock.</param>
public sealed class RunLifecycle(IStateDb state, RunRecord run, TimeProvider time)
{
    private RunRecord? _recorded;

    /// <summary>The run as far as it has come. This is what is recorded if it is cancelled or fails.</summary>
    public RunRecord Run { get; set; } = run;

    /// <summary>What the user is told after a cancellation.</summary>
    public string CancelledMessage { get; set; } =
        "cancelled; completed operations are recorded, and the next run continues from there";

    /// <summary>Whether it continues a run that needed approval, or was only planned.</summary>
    public bool IsApproved { get; private init; }

    /// <summary>The runs whose questions stay open after this approval, although a complete run ends all others.</summary>
    public IReadOnlyList<RunRecord> Outlasting { get; private set; } = [];

    /// <summary>Whether it is recorded as running, or was.</summary>
    public bool HasBegun => _recorded is not null;

    /// <summary>Whether its result is recorded.</summary>
    public bool HasEnded => HasBegun && Run.Ended is not null;

    /// <summary>Continues a run that was approved. It keeps waiting until <see cref="BeginAsync"/>.</summary>
    public static RunLifecycle Approve(IStateDb state, RunRecord waiting, TimeProvider time) =>
        new(state, waiting.Approved() with { State = RunState.Running }, time) { IsApproved = true };

    /// <summary>Records a run that has already ended.</summary>
    public static ValueTask RecordAsync(IRuns runs, RunRecord ended, CancellationToken cancellation) =>
        runs.BeginAsync(ended, cancellation);

    /// <summary>Changes the result of a recorded run, for what became known after its end.</summary>
    public static ValueTask AmendAsync(IRuns runs, RunRecord ended) => runs.UpdateAsync(ended, CancellationToken.None);

    /// <summary>
    /// Does the work of the run, and records how it ended. A cancellation is a result; an error is recorded and thrown.
    /// Before the run has begun and after it has ended, both are only thrown.
    /// </summary>
    public async Task<RunRecord> RunAsync(Func<Task<RunRecord>> work, CancellationToken cancellation)
    {
        RunRecord result;
        try
        {
            result = await work();
        }
        catch (Exception e) when (HasBegun && !HasEnded)
        {
            result = await EndAsync(ResultOf(e, cancellation));
            if (result.State == RunState.Failed)
                throw;
        }
        return await EndAsync(result);
    }

    /// <summary>Records that the run is running, unless that was done.</summary>
    public async ValueTask BeginAsync(CancellationToken cancellation)
    {
        if (HasBegun)
            return;
        if (IsApproved)
        {
            Outlasting = await Questions.OutlastingAsync(state, Run, cancellation);
            await Questions.TakePlanAsync(state, Run, cancellation);
            await state.Runs.UpdateAsync(Run, cancellation);
        }
        else
            await state.Runs.BeginAsync(Run, cancellation);
        _recorded = Run;
    }

    /// <summary>Records the plan and counts of a run that continues.</summary>
    public ValueTask SaveAsync(RunRecord running, CancellationToken cancellation) =>
        state.Runs.UpdateAsync(Run = running, cancellation);

    /// <summary>Records the result. A later result replaces it.</summary>
    /// <returns>The result as it is recorded.</returns>
    public async Task<RunRecord> EndAsync(RunRecord result)
    {
        if (HasEnded && ReferenceEquals(result, _recorded))
            return result;
        await BeginAsync(CancellationToken.None);
        result = Judge(result) with { Ended = result.Ended ?? time.GetUtcNow() };
        await state.Runs.UpdateAsync(result, CancellationToken.None);
        _recorded = Run = result;
        if (result.State == RunState.Refused)
            await Questions.KeepLatestAsync(state, result, CancellationToken.None);
        else if (IsApproved && result.State is RunState.Succeeded or RunState.Partial)
            await Questions.AnswerAsync(state, result, CancellationToken.None);
        if (Outlasting.Count > 0)
            await state.Runs.ReopenAsync([.. Outlasting.Select(one => one.Id)], CancellationToken.None);
        return result;
    }

    /// <summary>The result of the run if an exception ends it.</summary>
    public RunRecord ResultOf(Exception error, CancellationToken cancellation)
    {
        var ended = Run with { Ended = time.GetUtcNow() };
        if (error is OperationCanceledException && cancellation.IsCancellationRequested)
            return HasEnded
                ? Run
                : ended with
                {
                    State = RunState.Cancelled,
                    Message = RunResults.Join(CancelledMessage, Run.Reclaimed),
                };
        var reasons = StoreException.ReasonsOf(Run, error);
        return ended with
        {
            State = RunState.Failed,
            Reasons = reasons,
            Message = RunResults.Join(ErrorText.Of(error), Run.Reclaimed),
        };
    }

    // A run that could do none of its work has not succeeded. Directories without their files are no work done.
    private static RunRecord Judge(RunRecord result)
    {
        var (tally, undone) = (result.Tally, result.Tally.Failed + result.Blocked);
        var didSome = tally.Done > 0 && tally.Touching + tally.Checks > tally.Directories + tally.Metadata;
        if (result.State != RunState.Succeeded || undone == 0 || didSome)
            return result;
        var cause = $"nothing was done: {HumanFormat.Of(undone, "operation")} not possible; see: holdfast findings";
        return result with { State = RunState.Partial, Message = RunResults.Join(cause, result.Message) };
    }
}
