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
    private bool _isInDoubt;

    /// <summary>Says how many versions were deleted; null for none.</summary>
    public string? Summary =>
        _dropped == 0
            ? null
            : $"retention deleted {HumanFormat.Of(_dropped, "expired version")}, see: holdfast history {_lifecycle!.Run.Id}";

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>The number of the next operation.</summary>
    public long Next() => ++_seq;

    /// <summary>
    /// Stores removals before they are applied. If that is interrupted, the next run of the job finds out which of
    /// them took effect, as it does for its own.
    /// </summary>
    /// <returns>The id of the run.</returns>
    public async Task<string> OpenAsync(SyncPair pair, IReadOnlyList<Operation> plan, CancellationToken cancellation)
    {
        var id = await IdAsync(cancellation);
        await state.Runs.AddPlanAsync(id, plan, cancellation);
        await state.Transfers.OpenAsync(new OpenTransfer(id, pair.Job, store.Uuid, []), cancellation);
        return id;
    }

    /// <summary>Records how they ended.</summary>
    public async Task CloseAsync(SyncPair pair, IReadOnlyList<Outcome> outcomes, IReadOnlyList<BaselineChange> changes)
    {
        var id = _lifecycle!.Run.Id;
        await CommitAsync(pair, outcomes, changes, CancellationToken.None);
        // A server may have carried out a request that failed.
        _isInDoubt |= outcomes.Any(one => one is { Kind: OutcomeKind.Failed, IsLacking: false });
        await state.Runs.DropPlanAsync(id, CancellationToken.None);
        if (!_isInDoubt)
            await state.Transfers.CloseAsync(id, CancellationToken.None);
    }

    private async ValueTask<string> IdAsync(CancellationToken cancellation)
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

    private async Task CommitAsync(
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
