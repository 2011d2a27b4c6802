using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Runs that are still recorded as running although their process has ended.</summary>
internal static class InterruptedRuns
{
    private const int RunsRead = 100;
    private const string Message = "interrupted: the process ended during the run";

    /// <summary>Records their end. Only the process that holds the lock of the state may do so, before it starts runs.</summary>
    public static async Task EndAsync(IStateDb state, EventLog events, ILog log, TimeProvider time, CancellationToken cancellation)
    {
        foreach (var run in await state.Runs.ListAsync(null, RunsRead, cancellation))
        {
            if (run.State != RunState.Running) continue;
            log.Warn("daemon", "a run was interrupted when its process ended; the next run continues from there", ("run", run.Id), ("job", run.Job));
            var ended = run with
            {
                State = RunState.Failed,
                Ended = time.GetUtcNow(),
                Reasons = RunReasons.Interrupted,
                Message = Message,
            };
            await state.Runs.UpdateAsync(ended, cancellation);
            if (RunEvents.Ended(ended, recovered: false) is { } happened) events.Publish(happened);
        }
    }
}
