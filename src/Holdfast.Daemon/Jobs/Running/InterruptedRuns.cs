using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Runs that are still recorded as running although their process has ended.</summary>
internal static class InterruptedRuns
{
    private const int RunsRead = 100;
    private const string Message = "interrupted: the process ended during the run";

    /// <summary>A run as it is shown before its end is recorded.</summary>
    /// <param name="run">The run.</param>
    /// <param name="isHeld">Whether a process holds the state. If none does, nothing is running.</param>
    public static RunRecord AsShown(RunRecord run, bool isHeld) =>
        run.State == RunState.Running && !isHeld ? AsEnded(run) : run;

    /// <summary>
    /// Records their end. Only the process that holds the lock of the state may do so, before it starts runs.
    /// </summary>
    /// <returns>The runs.</returns>
    public static async Task<List<RunRecord>> EndAsync(
        IStateDb state,
        EventLog events,
        ILog log,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var found = new List<RunRecord>();
        // Other jobs may have made any number of runs during a long one.
        var running = new RunQuery(null, RunState.Running, null, RunsRead);
        await foreach (var run in state.Views.AllRunsAsync(running, cancellation))
        {
            log.Warn(
                "daemon",
                "a run was interrupted when its process ended; the next run continues from there",
                ("run", run.Id),
                ("job", run.Job)
            );
            var ended = AsEnded(run) with { Ended = time.GetUtcNow() };
            await RunLifecycle.AmendAsync(state.Runs, ended);
            if (RunEvents.Ended(ended, recovered: false) is { } happened)
                events.Publish(happened);
            found.Add(ended);
        }
        return found;
    }

    private static RunRecord AsEnded(RunRecord run) =>
        run with
        {
            State = RunState.Failed,
            Reasons = RunReasons.Interrupted,
            Message = Message,
        };
}
