using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Ends runs without progress, so that their jobs can start again.</summary>
/// <param name="config">How long is long.</param>
/// <param name="live">The runs under way.</param>
/// <param name="restart">Restarts the run of a job to a destination; false when there is none.</param>
/// <param name="jobs">How many jobs are cared for, and how many there are.</param>
/// <param name="events">Gets what was done.</param>
/// <param name="log">The same.</param>
/// <param name="time">The clock.</param>
internal sealed class StallDetector(WatchdogConfig config, LiveRuns live, Func<string, string, bool> restart, Func<(int Running, int Total)> jobs, EventLog events, ILog log, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(1);
    private readonly Dictionary<string, (string Mark, DateTimeOffset Since)> _seen = new(StringComparer.Ordinal);

    /// <summary>Looks every minute until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => PeriodicTask.RunAsync(Every, time, () =>
    {
        Look();
        return Task.CompletedTask;
    }, cancellation);

    /// <summary>Looks once.</summary>
    public void Look()
    {
        if (config.Stuck is not { } limit) return;
        var now = time.GetUtcNow();
        var all = live.All.ToArray();
        foreach (var gone in _seen.Keys.Except(all.Select(one => one.Run.Id)).ToArray()) _seen.Remove(gone);
        foreach (var (run, progress) in all)
        {
            var mark = FormattableString.Invariant($"{progress.Phase} {progress.Entries} {progress.Done} {progress.Bytes} {progress.Current}");
            if (!_seen.TryGetValue(run.Id, out var seen) || seen.Mark != mark) _seen[run.Id] = (mark, now);
            else if (now - seen.Since >= limit) End(run, now - seen.Since);
        }
    }

    private void End(RunRecord run, TimeSpan silence)
    {
        // A call of the system that does not return cannot be ended by anybody: it is tried again when as much time has passed.
        _seen.Remove(run.Id);
        if (!restart(run.Job, run.Destination)) return;
        var (running, total) = jobs();
        var data = new JobRestartedData("stuck", Math.Round(silence.TotalSeconds), running, total);
        log.Warn("watchdog", "cancelled a stalled run; its job will run again", ("job", run.Job), ("run", run.Id), ("silence", silence));
        events.Publish(EventRecords.Of(
            EventNames.JobRestarted, time.GetUtcNow(), Severity.Warning, $"a run of {run.Job} made no progress for {HumanFormat.Time(silence)} and was cancelled; {running}/{total} jobs running", data, EventJson.Default.JobRestartedData) with { Job = run.Job, Run = run.Id, Store = run.Destination });
    }
}
