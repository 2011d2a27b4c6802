using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Logs the results of runs.</summary>
internal static class RunLog
{
    /// <summary>Logs a result; that of a run with nothing to do has level debug.</summary>
    public static void Write(ILog log, RunRecord run)
    {
        var level = run.State switch
        {
            // An absent store is logged once, when it is found absent.
            RunState.Waiting => LogLevel.Debug,
            RunState.Succeeded or RunState.Cancelled or RunState.Planned => RunEvents.IsQuiet(run) ? LogLevel.Debug : LogLevel.Info,
            RunState.Failed => LogLevel.Error,
            _ => LogLevel.Warning,
        };
        var seconds = Math.Round(((run.Ended ?? run.Started) - run.Started).TotalSeconds, 2);
        log.Write(level, run.Job, Summary(run), ("run", run.Id), ("destination", run.Destination), ("trigger", run.Trigger), ("seconds", seconds));
    }

    /// <summary>The result in one line.</summary>
    public static string Summary(RunRecord run) => run.State switch
    {
        RunState.Succeeded => $"done: {RunEvents.Counts(run)}",
        RunState.Planned => $"planned: {RunEvents.Counts(run)}",
        RunState.Partial => $"incomplete: {RunEvents.Counts(run)}; {run.Message}",
        RunState.Refused => $"needs approval: {run.Message}",
        _ => $"{run.State.ToString().ToLowerInvariant()}: {run.Message}",
    };
}
