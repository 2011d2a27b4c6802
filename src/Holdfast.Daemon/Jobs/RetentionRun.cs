using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>The run that records what retention deletes in a store. It starts with the first deletion.</summary>
internal sealed class RetentionRun(IStateDb state, StoreFacts store, Func<string> nextId, TimeProvider time)
{
    private RunRecord? _run;
    private long _seq;

    /// <summary>The present moment.</summary>
    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>The number of the next operation.</summary>
    public long Next() => ++_seq;

    /// <summary>Returns the id of the run, and starts it if necessary.</summary>
    public async ValueTask<string> IdAsync(CancellationToken cancellation) => (await BegunAsync(cancellation)).Id;

    /// <summary>Records removed files.</summary>
    public async Task CommitAsync(SyncPair pair, IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> changes, CancellationToken cancellation)
    {
        var run = await BegunAsync(cancellation);
        await state.Runs.CommitAsync(run.Id, pair, outcomes, changes, cancellation);
        _run = run with
        {
            Tally = run.Tally with
            {
                Removes = run.Tally.Removes + outcomes.Count,
                Done = run.Tally.Done + outcomes.Count(outcome => outcome.Kind == OutcomeKind.Done),
                Failed = run.Tally.Failed + outcomes.Count(outcome => outcome.Kind == OutcomeKind.Failed),
                Changed = run.Tally.Changed + outcomes.Count(outcome => outcome.Kind == OutcomeKind.Changed),
            },
        };
    }

    /// <summary>Records deleted versions, and why they were deleted.</summary>
    public async Task DroppedAsync(IReadOnlyList<Verdict> versions, CancellationToken cancellation)
    {
        var run = await BegunAsync(cancellation);
        var outcomes = versions.Select(one => new Outcome(
            new Operation { Seq = Next(), Kind = OperationKind.Forget, Path = one.Version.Path, Reason = ReasonOf(one) }, OutcomeKind.Done)).ToList();
        await state.Runs.CommitAsync(run.Id, null, outcomes, [], cancellation);
        _run = run with { Tally = run.Tally with { Removes = run.Tally.Removes + versions.Count, Done = run.Tally.Done + versions.Count } };
    }

    /// <summary>Ends the run, if it was started.</summary>
    public async Task EndAsync(CancellationToken cancellation)
    {
        if (_run is null) return;
        var unfinished = _run.Tally.Failed + _run.Tally.Changed > 0;
        var ended = _run with
        {
            State = unfinished ? RunState.Partial : RunState.Succeeded,
            Ended = time.GetUtcNow(),
            Reasons = Shortfall.ReasonsOf(_run.Tally),
            Message = Shortfall.Of(_run.Tally),
        };
        await state.Runs.UpdateAsync(ended, cancellation);
    }

    private static string ReasonOf(Verdict one) => $"version of run {one.Version.Run}, " + one.Code switch
    {
        RetentionReason.NoRule => "no longer kept by any rule",
        RetentionReason.Thinned => "the file has enough other versions of that time",
        _ => "deleted to make room",
    };

    private async ValueTask<RunRecord> BegunAsync(CancellationToken cancellation)
    {
        if (_run is not null) return _run;
        _run = new RunRecord
        {
            Id = nextId(),
            Job = Retention.Kind,
            Kind = Retention.Kind,
            Destination = store.Name,
            DestinationUuid = store.Uuid,
            Trigger = RunTrigger.Schedule,
            Started = time.GetUtcNow(),
            WasFull = false,
        };
        await state.Runs.BeginAsync(_run, cancellation);
        return _run;
    }
}
