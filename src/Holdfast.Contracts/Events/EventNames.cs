namespace Holdfast.Contracts.Events;

/// <summary>The names of all events, each with the record that describes its data. A name never changes its meaning.</summary>
public static class EventNames
{
    /// <summary>A run has been in progress for ten seconds. Data: <see cref="RunStartedData"/>.</summary>
    public const string RunStarted = "RUN_STARTED";

    /// <summary>A run completed. A run without changes is reported only when the previous one failed, or when its start was reported. Data: <see cref="SyncCompletedData"/>.</summary>
    public const string SyncCompleted = "SYNC_COMPLETED";

    /// <summary>A run failed, or was incomplete (then a warning). Data: <see cref="SyncFailedData"/>.</summary>
    public const string SyncFailed = "SYNC_FAILED";

    /// <summary>A run was cancelled. Data: <see cref="RunCancelledData"/>.</summary>
    public const string RunCancelled = "RUN_CANCELLED";

    /// <summary>A guard refused a plan, which needs approval. Data: <see cref="GuardRefusedData"/>.</summary>
    public const string GuardRefused = "GUARD_REFUSED";

    /// <summary>A plan was approved. Data: <see cref="RunApprovedData"/>.</summary>
    public const string RunApproved = "RUN_APPROVED";

    /// <summary>A run was undone, or files were restored. Data: <see cref="RestoredData"/>.</summary>
    public const string Restored = "RESTORED";

    /// <summary>A job was paused, resumed, stopped or started. Data: <see cref="JobStateChangedData"/>.</summary>
    public const string JobStateChanged = "JOB_STATE_CHANGED";

    /// <summary>A job is overdue. Data: <see cref="JobLateData"/>.</summary>
    public const string JobLate = "JOB_LATE";

    /// <summary>A job is no longer overdue. Data: <see cref="JobOnTimeData"/>.</summary>
    public const string JobOnTime = "JOB_ON_TIME";

    /// <summary>A stalled or crashed job was restarted. Data: <see cref="JobRestartedData"/>.</summary>
    public const string JobRestarted = "JOB_RESTARTED";

    /// <summary>A store is unavailable. Data: <see cref="StoreUnavailableData"/>.</summary>
    public const string StoreUnavailable = "STORE_UNAVAILABLE";

    /// <summary>A store is available again. Data: <see cref="StoreAvailableData"/>.</summary>
    public const string StoreAvailable = "STORE_AVAILABLE";

    /// <summary>The free space in a store fell below a threshold, or rose above it. Data: <see cref="DiskThresholdData"/>.</summary>
    public const string DiskThreshold = "DISK_THRESHOLD";

    /// <summary>A store requires signing in again. Data: <see cref="AuthData"/>.</summary>
    public const string AuthRequired = "AUTH_REQUIRED";

    /// <summary>Signing in to a store works again. Data: <see cref="AuthData"/>.</summary>
    public const string AuthRestored = "AUTH_RESTORED";

    /// <summary>A run or a check opened findings; all of them are one event. Data: <see cref="FindingsData"/>.</summary>
    public const string FindingOpened = "FINDING_OPENED";

    /// <summary>Findings were closed. Data: <see cref="FindingsData"/>.</summary>
    public const string FindingClosed = "FINDING_CLOSED";

    /// <summary>A finding was acknowledged, snoozed or reopened. Data: <see cref="FindingMarkedData"/>.</summary>
    public const string FindingMarked = "FINDING_MARKED";

    /// <summary>A hook failed; repeated failures for a job are reported once. Data: <see cref="HookData"/>.</summary>
    public const string HookFailed = "HOOK_FAILED";

    /// <summary>A failed hook succeeded again. Data: <see cref="HookData"/>.</summary>
    public const string HookCompleted = "HOOK_COMPLETED";

    /// <summary>A notification could not be sent; repeated failures are reported once, through the other channels. Data: <see cref="NotificationData"/>.</summary>
    public const string NotificationFailed = "NOTIFICATION_FAILED";

    /// <summary>A channel works again. Data: <see cref="NotificationData"/>.</summary>
    public const string NotificationRestored = "NOTIFICATION_RESTORED";

    /// <summary>A problem began that has no event of its own. Data: <see cref="ProblemData"/>.</summary>
    public const string ProblemOpened = "PROBLEM_OPENED";

    /// <summary>Such a problem ended. Data: <see cref="ProblemData"/>.</summary>
    public const string ProblemClosed = "PROBLEM_CLOSED";

    /// <summary>A user exists again whose directory an orphans job removed. Data: <see cref="UserReturnedData"/>.</summary>
    public const string UserReturned = "USER_RETURNED";

    /// <summary>The daemon started. Data: <see cref="DaemonStartedData"/>.</summary>
    public const string DaemonStarted = "DAEMON_STARTED";

    /// <summary>The daemon stopped. Data: <see cref="DaemonStoppedData"/>.</summary>
    public const string DaemonStopped = "DAEMON_STOPPED";

    /// <summary>All of them.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        RunStarted, SyncCompleted, SyncFailed, RunCancelled, GuardRefused, RunApproved, Restored, JobStateChanged, JobLate, JobOnTime, JobRestarted,
        StoreUnavailable, StoreAvailable, DiskThreshold, AuthRequired, AuthRestored, FindingOpened, FindingClosed, FindingMarked,
        HookFailed, HookCompleted, NotificationFailed, NotificationRestored, UserReturned, DaemonStarted, DaemonStopped,
        ProblemOpened, ProblemClosed,
    ];
}
