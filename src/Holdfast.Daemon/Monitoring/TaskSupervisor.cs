using Holdfast.Contracts.Events;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>
/// Runs the tasks of the daemon that continue for ever beside the jobs. If one ends, for any reason, it is logged and started again: after a minute at first, then after
/// growing times. An error of one does not affect the others.
/// </summary>
internal sealed class TaskSupervisor(EventLog events, ILog log, TimeProvider time)
{
    private static readonly Backoff Delay = new(TimeSpan.FromMinutes(1), TimeSpan.FromHours(1));

    /// <summary>Keeps one part going until cancelled.</summary>
    /// <param name="what">What it is, for people.</param>
    /// <param name="part">Begins it.</param>
    /// <param name="cancellation">Ends it.</param>
    public async Task KeepAsync(string what, Func<CancellationToken, Task> part, CancellationToken cancellation)
    {
        var failures = 0L;
        while (!cancellation.IsCancellationRequested)
        {
            var began = time.GetUtcNow();
            try
            {
                await part(cancellation);
                return;
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested) { return; }
            catch (Exception e)
            {
                // One that went on for long before it failed did not fail because of what made it fail before.
                failures = time.GetUtcNow() - began > Delay.Longest ? 1 : failures + 1;
                log.Error("daemon", $"{what} stopped unexpectedly; restarting it", ("error", ErrorText.Of(e)), ("after", Delay.After(failures)));
            }
            try { await Task.Delay(Delay.After(failures), time, cancellation); }
            catch (OperationCanceledException) { return; }
            events.Publish(EventRecords.Of(
                EventNames.JobRestarted, time.GetUtcNow(), Severity.Warning, $"{what} stopped unexpectedly and was restarted", new JobRestartedData("dead", 0, null, null), EventJson.Default.JobRestartedData));
        }
    }
}
