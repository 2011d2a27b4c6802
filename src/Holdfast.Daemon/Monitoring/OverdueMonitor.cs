using Holdfast.Contracts.Events;
using Holdfast.Contracts.Status;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring;

/// <summary>
/// Reports jobs that have not succeeded within the time they promise, by what is recorded and by its own clock: also when the scheduler, a job or a store
/// no longer responds. Only the scheduler knows of single files that are late.
/// </summary>
/// <param name="config">The configuration.</param>
/// <param name="state">What is recorded.</param>
/// <param name="unavailableStores">Which removable stores are away: what waits for them is not late.</param>
/// <param name="events">Gets what is late, and when it no longer is.</param>
/// <param name="jobs">Reads the jobs from the scheduler.</param>
/// <param name="time">The clock.</param>
internal sealed class OverdueMonitor(HoldfastConfig config, IStateDb state, UnavailableStores unavailableStores, EventLog events, Func<IReadOnlyList<JobActivity>> jobs, TimeProvider time)
{
    private const string Kind = "job-late";
    private const int MaxFindings = 5000;
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly long _began = time.GetTimestamp();
    private Task<IReadOnlyList<JobActivity>>? _reading;

    /// <summary>Looks every minute until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => LookAsync(cancellation), cancellation);

    /// <summary>Looks once.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        var open = await OpenFindings.ReadAsync(config, state, MaxFindings, cancellation);
        var scheduled = await ReadJobsAsync(cancellation);
        var reader = new JobHealthReader(config, state, unavailableStores) { HasDaemon = true, Activities = scheduled ?? [] };
        foreach (var job in config.Jobs)
        {
            var now = time.GetUtcNow();
            var health = await reader.ReadAsync(job, open, now, cancellation);
            if (health.WaitsFor is not null) continue;
            // One that has never run was promised when somebody began to care for it.
            if (Deadlines.Overdue(config, job, health.CountsFrom(now - time.GetElapsedTime(_began)), now) is { } due)
            {
                events.Turn(new Condition(Kind, job.Name, "late", now), _ => Late(job, health, due, now));
                continue;
            }
            // Without an answer of the scheduler, it is unknown whether a file is still late.
            if (scheduled is null) continue;
            if (health.LateFile is not { } file) events.Turn(new Condition(Kind, job.Name, "", now), before => OnTime(job, before?.Since ?? now, now));
            // A run that is in progress may be copying it.
            else if (!health.IsRunning) events.Turn(new Condition(Kind, job.Name, "late", now), _ => Late(job, health, file, now));
        }
    }

    private async Task<IReadOnlyList<JobActivity>?> ReadJobsAsync(CancellationToken cancellation)
    {
        if (_reading is { IsCompleted: false }) return null;
        _reading = Task.Run(jobs, cancellation);
        try { return await _reading.WaitAsync(Patience, time, cancellation); }
        catch (TimeoutException) { return null; }
    }

    private static EventRecord Late(JobConfig job, JobHealth health, WaitingFileStatus file, DateTimeOffset now)
    {
        var data = new JobLateData(health.LastSuccess, file.Due, (file.Due - file.CopiedUntil).TotalSeconds, Math.Round((now - file.Due).TotalSeconds), DaemonRunning: true);
        return EventRecords.Of(EventNames.JobLate, now, Severity.Error, $"{job.Name} is overdue: {JobProblems.AgeOf(file, now)}, due by {file.Due.ToUniversalTime():yyyy-MM-dd HH:mm} UTC", data, EventJson.Default.JobLateData) with { Job = job.Name };
    }

    private EventRecord Late(JobConfig job, JobHealth health, DateTimeOffset due, DateTimeOffset now)
    {
        var last = health.LastSuccess is { } success ? $"last succeeded {success.ToUniversalTime():yyyy-MM-dd HH:mm} UTC" : "has never succeeded";
        var data = new JobLateData(health.LastSuccess, due, Deadlines.Promise(config, job)?.TotalSeconds, Math.Round((now - due).TotalSeconds), DaemonRunning: true);
        return EventRecords.Of(EventNames.JobLate, now, Severity.Error,
            $"{job.Name} is overdue: {last}, due by {due.ToUniversalTime():yyyy-MM-dd HH:mm} UTC{(health.RecordedAsRunning is { } run ? $"; a run has been in progress since {run.Started.ToUniversalTime():yyyy-MM-dd HH:mm} UTC" : "")}", data, EventJson.Default.JobLateData) with { Job = job.Name };
    }

    private static EventRecord OnTime(JobConfig job, DateTimeOffset since, DateTimeOffset now) => EventRecords.Of(
        EventNames.JobOnTime, now, Severity.Info, $"{job.Name} succeeded and is no longer overdue", new JobOnTimeData(since, Math.Round((now - since).TotalSeconds)), EventJson.Default.JobOnTimeData) with { Job = job.Name };
}
