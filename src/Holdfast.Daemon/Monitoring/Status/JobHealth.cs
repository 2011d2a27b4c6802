using Holdfast.Contracts.Status;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>
/// Computes the status of a job from what is known of it. A job is healthy when each of its destinations has a complete copy of the source that is as new as its
/// schedule promises. This is the only place that decides it: status, API, dashboard, metrics, health checks, reports, notifications and the watchdog all read it here.
/// </summary>
/// <param name="config">The configuration.</param>
/// <param name="job">The job.</param>
/// <param name="destinations">Its destinations.</param>
/// <param name="time">Now.</param>
internal sealed class JobHealth(HoldfastConfig config, JobConfig job, IReadOnlyList<DestinationHealth> destinations, SteadyTime time)
{
    private const string Running = "running", NeedsApproval = "needs-approval", Failing = "failing", Waiting = "waiting", Idle = "idle";

    /// <summary>The job.</summary>
    public JobConfig Job => job;

    /// <summary>Its destinations.</summary>
    public IReadOnlyList<DestinationHealth> Destinations => destinations;

    /// <summary>Now.</summary>
    public SteadyTime Time => time;

    /// <summary>Set while its source is a removable store that is disconnected.</summary>
    public Absence? SourceAbsence { get; init; }

    /// <summary>Its open warnings and errors, except for those that are acknowledged.</summary>
    public IReadOnlyList<KnownFinding> Findings { get; init; } = [];

    /// <summary>The last restore into one of its sources, if it was cut short and the job has not looked at the source since.</summary>
    public RunRecord? UnfinishedRestore { get; init; }

    /// <summary>Number of recorded runs that failed in a row.</summary>
    public int RecordedFailures { get; init; }

    /// <summary>What the scheduler of a running daemon knows; null without it. Only the scheduler knows what comes next.</summary>
    public JobActivity? Activity { get; init; }

    /// <summary>Whether it is paused or stopped.</summary>
    public JobHold Hold { get; init; }

    /// <summary>How long a daemon has had the job; null when none runs.</summary>
    public TimeSpan? ScheduledFor { get; init; }

    /// <summary>Whether a daemon is running, which starts runs when they are due.</summary>
    public bool HasDaemon => ScheduledFor is not null;

    /// <summary>Whether it was reported as overdue, and not yet as on time.</summary>
    public bool WasLate { get; init; }

    /// <summary>Bytes that the destination with the most of them lacks.</summary>
    public long UnsavedBytes => job.CopiesFiles ? destinations.Select(one => one.UnsavedBytes).DefaultIfEmpty().Max() : 0;

    /// <summary>Whether a process holds the state. If not, a run that is recorded as running was interrupted.</summary>
    public bool IsStateHeld { get; init; }

    /// <summary>The status of the job.</summary>
    public JobStatus Status => field ??= CreateStatus();

    /// <summary>Everything that keeps the job from being healthy, except for its findings; the most severe kind first.</summary>
    public IReadOnlyList<HealthProblem> Problems => field ??= new JobProblems(this, config).Find();

    /// <summary>The store for which the job waits: its source, or a destination when all of them are disconnected.</summary>
    public Absence? WaitsFor
    {
        get
        {
            if (SourceAbsence is not null) return SourceAbsence;
            return destinations.Count > 0 && destinations.All(one => one.Absence is not null) ? destinations[0].Absence : null;
        }
    }

    /// <summary>When all its destinations were last brought up to date, by the start of those runs; null when one never was.</summary>
    public DateTimeOffset? LastSuccess => destinations.Count == 0 || destinations.Any(one => one.LastComplete is null) ? null : destinations.Min(one => time.Displayed(one.LastComplete!.Value));

    /// <summary>When its latest run started.</summary>
    public DateTimeOffset? LastStart => destinations.Max(one => one.Latest?.Started);

    /// <summary>Whether it never ran although it should have: it copies data, or has a schedule.</summary>
    public bool IsMissing => LastStart is null && WaitsFor is null && (job.CopiesFiles || job.Every is not null || job.Cron is not null);

    /// <summary>Whether its last runs were incomplete, and everything that is missing is acknowledged.</summary>
    public bool IsAcknowledgedOnly => Failed is null && destinations.Any(one => one.IsAcknowledged);

    /// <summary>Whether what the last runs left undone is no failure, although the scheduler counts it as one.</summary>
    private bool IsExcused => Failed is null && destinations.Any(one => one.IsExcused);

    /// <summary>The run that is recorded as in progress.</summary>
    public RunRecord? RecordedAsRunning => destinations.Select(one => one.Latest).FirstOrDefault(run => run is { State: RunState.Running });

    /// <summary>The run that needs approval; null when none does.</summary>
    internal RunRecord? Refused => destinations.Select(one => one.Refused).FirstOrDefault(run => run is not null) ?? Removal;

    /// <summary>The run that waits to remove archived files from the source; null when none does.</summary>
    internal RunRecord? Removal { get; init; }

    /// <summary>The last run to a destination that failed or was incomplete; null when the last runs to all of them did what they should.</summary>
    internal RunRecord? Failed => destinations.Select(one => one.Failed).FirstOrDefault(run => run is not null);

    /// <summary>A file that keeps changing, or fails, and should have been copied by now; null when there is none.</summary>
    internal WaitingFileStatus? LateFile => Hold.Switch != JobSwitch.On || WaitsFor is not null ? null : Activity?.WaitingFiles.FirstOrDefault(file => file.Due + Deadlines.Grace < time.Clock);

    /// <summary>Whether the last run needs approval, by what is recorded or by what the scheduler knows.</summary>
    internal bool IsAsking => Refused is not null || State == NeedsApproval;

    /// <summary>Whether runs fail, by what is recorded or by what the scheduler knows.</summary>
    internal bool IsFailing => Failed is not null || State == Failing;

    /// <summary>What the last run did or why it failed, or what the job waits for.</summary>
    internal string? Summary
    {
        get
        {
            if (IsInterrupted) return "interrupted; completed operations are recorded, and the next run continues from there";
            if (Refused is { } refused) return refused.Message;
            if (WaitsFor is { } absence) return absence.Text;
            return SchedulerSummary ?? Failed?.Message ?? (LastEnded is { } ended ? RunEvents.Counts(ended) : null);
        }
    }

    /// <summary>
    /// The start of the time in which the next success is promised for a destination: its last success, its first run, the
    /// return of a store, or else the start of the daemon. Null while nothing is promised.
    /// </summary>
    public DateTimeOffset? CountsFrom(DestinationHealth destination) =>
        WaitsFor is null && destination.Absence is null ? destination.CountsFrom ?? time.Clock - ScheduledFor : null;

    /// <summary>Whether a run is in progress.</summary>
    internal bool IsRunning => Activity is null ? IsStateHeld && RecordedAsRunning is not null : Activity.RunningSince is not null;

    // Not of disconnected stores: nothing can be done about those now.
    private RunReasons Reasons => destinations.Where(one => !one.IsWaiting)
        .SelectMany(one => new[] { one.Refused, one.Failed }).Append(Removal).OfType<RunRecord>()
        .Aggregate(RunReasons.None, (all, run) => all | run.Reasons);

    private bool IsInterrupted => !IsStateHeld && RecordedAsRunning is not null;

    /// <summary>The last run that ended.</summary>
    internal RunRecord? LastEnded => destinations.Select(one => one.Latest is { State: RunState.Running } ? one.Past.LatestResult : one.Latest)
        .Where(run => run?.Ended is not null).MaxBy(run => run!.Ended);

    private string State
    {
        get
        {
            if (IsRunning) return Running;
            if (Activity is not null && Hold.Word is { } held) return held;
            if (Refused is not null) return NeedsApproval;
            if (WaitsFor is not null) return Waiting;
            if (Failed is not null || IsInterrupted) return Failing;
            return Hold.Word ?? SchedulerState;
        }
    }

    // The scheduler also knows of runs that could not be started, and of jobs that wait for another one.
    private string SchedulerState => Turns.Select(one => one.State).DefaultIfEmpty(TurnState.Idle).Min() switch
    {
        TurnState.NeedsApproval => NeedsApproval,
        TurnState.Failing => IsExcused ? Idle : Failing,
        TurnState.Waiting => Waiting,
        _ => Idle,
    };

    private string? SchedulerSummary
    {
        get
        {
            var summaries = Turns.Select(one => one.Summary).Where(summary => !string.IsNullOrEmpty(summary)).Distinct(StringComparer.Ordinal).ToArray();
            return summaries.Length == 0 ? null : string.Join("; ", summaries);
        }
    }

    // The scheduler learns only with its next attempt that a destination was disconnected after a failure that is over.
    private IEnumerable<TurnActivity> Turns => Activity is null ? [] : Activity.Turns.Where(turn => turn.State != TurnState.Failing || !destinations.Any(one => one.Store == turn.Destination && one.IsFailureOver));

    private JobStatus CreateStatus()
    {
        var running = IsStateHeld ? RecordedAsRunning : null;
        return new JobStatus
        {
            Name = job.Name,
            State = State,
            Health = StatusSummary.HealthOf([.. Problems.Select(problem => problem.Severity), .. Findings.Select(one => one.Finding.Severity)]),
            Problem = Problems.Count > 0 ? Problems[0].Summary : FirstFinding(),
            WaitingFor = WaitsFor?.Store,
            Held = Hold.Word,
            HeldUntil = Hold.Until,
            RunningSince = Activity is null ? running?.Started : Activity.RunningSince,
            Trigger = (Activity?.Trigger ?? (running ?? LastEnded)?.Trigger)?.ToString().ToLowerInvariant(),
            // After its start a daemon knows nothing of earlier runs.
            LastStart = Activity?.LastStart ?? LastEnded?.Started,
            LastEnd = Activity?.LastEnd ?? LastEnded?.Ended,
            LastResult = WordOf(Activity?.LastResult ?? ResultOf(LastEnded)),
            Summary = Summary,
            Reasons = Reasons == RunReasons.None ? null : RunReasonNames.Of(Reasons),
            Failures = Activity?.Failures ?? RecordedFailures,
            NextDue = Activity?.NextDue,
            NextRescan = Activity?.NextRescan,
            Watching = Activity?.IsWatching,
            WatchTrouble = Activity?.WatchTrouble,
            Copies = job.CopiesFiles ? [.. destinations.Select(one => one.ToStatus(IsStateHeld))] : [],
            WaitingFiles = Activity?.WaitingFiles ?? [],
            Dirty = Activity?.Dirty ?? 0,
        };
    }

    private string? FirstFinding() => Findings.Count == 0 ? null : StatusSummary.TextOf(FindingRows.Of(FindingRows.Group(Findings, time.Clock)[0], time.Clock));

    private static string? WordOf(RunResult? result) => result == RunResult.NeedsApproval ? NeedsApproval : result?.ToString().ToLowerInvariant();

    private static RunResult? ResultOf(RunRecord? run) => run?.State switch
    {
        null => null,
        RunState.Succeeded => RunResult.Succeeded,
        RunState.Refused => RunResult.NeedsApproval,
        RunState.Cancelled => RunResult.Cancelled,
        _ => RunResult.Failed,
    };
}
