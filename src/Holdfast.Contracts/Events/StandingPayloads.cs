namespace Holdfast.Contracts.Events;

/// <summary>A job whose state changed.</summary>
/// <param name="From"><c>on</c>, <c>paused</c> or <c>stopped</c>.</param>
/// <param name="To">The same.</param>
public sealed record JobStateChangedData(string From, string To);

/// <summary>An overdue job.</summary>
/// <param name="LastSuccess">When a run of it that succeeded last began; null for never.</param>
/// <param name="Due">When it was due.</param>
/// <param name="PromisedSeconds">How long it may go without success; null for a job with a cron schedule.</param>
/// <param name="Seconds">How long it has been overdue.</param>
/// <param name="DaemonRunning">Whether a daemon is running.</param>
public sealed record JobLateData(DateTimeOffset? LastSuccess, DateTimeOffset Due, double? PromisedSeconds, double Seconds, bool DaemonRunning)
{
    /// <summary>What to do.</summary>
    public string? Remedy { get; init; }
}

/// <summary>A job that is no longer overdue.</summary>
/// <param name="LateSince">When it was reported as overdue.</param>
/// <param name="Seconds">How long that was.</param>
public sealed record JobOnTimeData(DateTimeOffset LateSince, double Seconds);

/// <summary>A restarted job.</summary>
/// <param name="Reason"><c>stuck</c> or <c>dead</c>.</param>
/// <param name="Seconds">How long it made no progress.</param>
/// <param name="Running">Active jobs; null when another part of the daemon was restarted.</param>
/// <param name="Total">Number of jobs; null when another part of the daemon was restarted.</param>
public sealed record JobRestartedData(string Reason, double Seconds, int? Running, int? Total);

/// <summary>An unavailable store.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Location">Where it should be; null for a kind that is nowhere.</param>
/// <param name="Error">Why it is unavailable.</param>
/// <param name="Removable">Whether it is removable.</param>
public sealed record StoreUnavailableData(string Kind, string? Location, string Error, bool Removable)
{
    /// <summary>What to do.</summary>
    public string? Remedy { get; init; }
}

/// <summary>A store that is available again.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Location">Its location; null for a kind without one.</param>
/// <param name="AwaySince">When it was reported as unavailable.</param>
/// <param name="Seconds">How long that was.</param>
public sealed record StoreAvailableData(string Kind, string? Location, DateTimeOffset AwaySince, double Seconds);

/// <summary>Free space in a store.</summary>
/// <param name="Level">How it is now: <c>ok</c>, <c>warning</c> or <c>error</c>.</param>
/// <param name="Was">How it was.</param>
/// <param name="FreeBytes">Bytes free.</param>
/// <param name="TotalBytes">Bytes in all.</param>
/// <param name="FreePercent">What is free of bytes or of files, whichever is less, in percent.</param>
public sealed record DiskThresholdData(string Level, string Was, long FreeBytes, long TotalBytes, double FreePercent)
{
    /// <summary>What to do.</summary>
    public string? Remedy { get; init; }
}

/// <summary>Signing in to a store.</summary>
/// <param name="Kind">The store's kind.</param>
/// <param name="Reason">What it says.</param>
public sealed record AuthData(string Kind, string Reason);

/// <summary>The daemon.</summary>
/// <param name="Version">Version of Holdfast.</param>
/// <param name="Pid">Its process.</param>
/// <param name="Config">The configuration.</param>
/// <param name="Jobs">Number of jobs.</param>
public sealed record DaemonStartedData(string Version, int Pid, string Config, int Jobs);

/// <summary>The daemon.</summary>
/// <param name="Pid">Its process.</param>
/// <param name="Seconds">How long it ran.</param>
public sealed record DaemonStoppedData(int Pid, double Seconds);

/// <summary>A hook that was called.</summary>
/// <param name="Hook">Its name.</param>
/// <param name="On"><c>before</c>, <c>after</c>, or the name of an event.</param>
/// <param name="Required">Whether a run depends on it.</param>
/// <param name="ExitCode">Exit code of its program; null for a request, and when there is none.</param>
/// <param name="Result">How it ended.</param>
/// <param name="Seconds">How long it took.</param>
public sealed record HookData(string Hook, string On, bool Required, int? ExitCode, string Result, double Seconds);

/// <summary>A channel.</summary>
/// <param name="Channel">Its name.</param>
/// <param name="Kind">Its kind.</param>
/// <param name="Error">Why sending failed; null when it works.</param>
public sealed record NotificationData(string Channel, string Kind, string? Error);

/// <summary>A directory whose user exists again after it was removed.</summary>
/// <param name="Directory">Its path in the store.</param>
/// <param name="Reason">How it is known that the user exists.</param>
/// <param name="Removed">When it was removed.</param>
/// <param name="Command">The command that restores it.</param>
public sealed record UserReturnedData(string Directory, string Reason, DateTimeOffset Removed, string Command);

/// <summary>A problem that began or ended.</summary>
/// <param name="Code">Its code, such as <c>config-not-applied</c>.</param>
/// <param name="Subject">The job or file that it is about.</param>
/// <param name="Since">When it began.</param>
/// <param name="Remedy">What to do; null when it has ended.</param>
public sealed record ProblemData(string Code, string? Subject, DateTimeOffset Since, string? Remedy);
