using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs;

/// <summary>The run that records what retention deletes in a store. It begins with the first deletion.</summary>
internal sealed class RetentionRun(IStateDb state, StoreFacts store, Func<string> nextId, TimeProvider time)
    : IAsyncDisposable
{
    private RunLifecycle? _lifecycle;
    private long _seq;
    private long _dropped;

    /// <summary>Says how many versions were deleted; null for none.</summary>
    public string? Summary =>
        _dropped == 0
            ? null
            : $"retention deleted {HumanFormat.Of(_dropped, "expired version")}, see: holdfast history {_lifecycle!.Run.Id}";

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>The number of the next operation.</summary>
    public long Next() => ++_seq;

    /// <summary>Returns the id of the run, and begins it if necessary.</summary>
    public async ValueTask<string> IdAsync(CancellationToken cancellation)
    {
        _lifecycle ??= new RunLifecycle(
            state,
            new RunRecord
            {
                Id = nextId(),
                Job = Retention.Kind,
                Kind = Retention.Kind,
                Destination = store.Name,
                DestinationUuid = store.Uuid,
                Trigger = RunTrigger.Schedule,
                Started = Now,
                WasFull = false,
            },
            time
        );
        await _lifecycle.BeginAsync(cancellation);
        return _lifecycle.Run.Id;
    }

    /// <summary>Records removed files.</summary>
    public async Task CommitAsync(
        SyncPair? pair,
        IReadOnlyList<Outcome> outcomes,
        IReadOnlyList<BaselineChange> changes,
        CancellationToken cancellation
    )
    {
        await state.Runs.CommitAsync(await IdAsync(cancellation), pair, outcomes, changes, cancellation);
        var run = _lifecycle!.Run;
        _lifecycle.Run = run with
        {
            Tally = run.Tally.With(outcomes) with { Removes = run.Tally.Removes + outcomes.Count },
        };
    }

    /// <summary>Records deleted versions, and why they were deleted.</summary>
    public Task DroppedAsync(IReadOnlyList<Verdict> versions, CancellationToken cancellation)
    {
        _dropped += versions.Count(one => one.Version.Was is not { IsDirectory: true });
        var operations = versions.Select(one => new Operation
        {
            Seq = Next(),
            Kind = OperationKind.Forget,
            Path = one.Version.Path,
            Reason = ReasonOf(one),
        });
        return CommitAsync(null, [.. operations.Select(one => new Outcome(one, OutcomeKind.Done))], [], cancellation);
    }

    /// <summary>Ends the run, if it has begun.</summary>
    public async Task EndAsync()
    {
        if (_lifecycle is not { Run: var run })
            return;
        var rest = Shortfall.Of(run.Tally);
        await _lifecycle.EndAsync(
            run with
            {
                State = rest is null ? RunState.Succeeded : RunState.Partial,
                Reasons = Shortfall.ReasonsOf(run.Tally),
                Message = rest,
            }
        );
    }

    /// <summary>Ends the run if an exception has stopped it. The run of the job reports the cause.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_lifecycle is { HasBegun: true, HasEnded: false, Run: var run })
            await _lifecycle.EndAsync(run with { State = RunState.Cancelled, Message = _lifecycle.CancelledMessage });
    }

    private static string ReasonOf(Verdict one) =>
        $"version of run {one.Version.Run}, "
        + one.Code switch
        {
            RetentionReason.NoRule => "no longer kept by any rule",
            RetentionReason.Thinned => "the file has enough other versions of that time",
            _ => "deleted to make room",
        };
}
