namespace Holdfast.Contracts.Status;

/// <summary>Status of one job.</summary>
public sealed record JobStatus
{
    /// <summary>Name of the job.</summary>
    public required string Name { get; init; }

    /// <summary><c>running</c>, <c>waiting</c> (for a store that another run changes, or a removable one that is away), <c>idle</c>, <c>paused</c>, <c>stopped</c>, <c>failing</c> or <c>needs-approval</c>.</summary>
    public required string State { get; init; }

    /// <summary><c>healthy</c> when each destination has a complete copy of the source that is as new as the schedule promises; else <c>warnings</c> or <c>errors</c>. Null in answers of earlier versions.</summary>
    public string? Health { get; init; }

    /// <summary>The most severe problem of the job as a sentence; null when it is healthy.</summary>
    public string? Problem { get; init; }

    /// <summary>The unavailable removable store that the job is waiting for; null when it is waiting for none.</summary>
    public string? WaitingFor { get; init; }

    /// <summary>The earlier name of <see cref="WaitingFor"/>, with the same value.</summary>
    [Obsolete("Use WaitingFor.")]
    public string? Awaits { get => WaitingFor; init => WaitingFor = value; }

    /// <summary><c>paused</c> or <c>stopped</c> when the job begins no run of itself, also while one is still under way; null when it does.</summary>
    public string? Held { get; init; }

    /// <summary>When a pause ends by itself; null when it does not.</summary>
    public DateTimeOffset? HeldUntil { get; init; }

    /// <summary>When the current run started; null when none is running.</summary>
    public DateTimeOffset? RunningSince { get; init; }

    /// <summary>What started the run under way or the last one: <c>command</c>, <c>schedule</c>, <c>watch</c>, <c>boot</c>, <c>after</c>, <c>plan</c>.</summary>
    public string? Trigger { get; init; }

    /// <summary>When the last run that ended began.</summary>
    public DateTimeOffset? LastStart { get; init; }

    /// <summary>When it ended.</summary>
    public DateTimeOffset? LastEnd { get; init; }

    /// <summary>How it ended: <c>succeeded</c>, <c>failed</c>, <c>needs-approval</c> or <c>cancelled</c>; null before the first.</summary>
    public string? LastResult { get; init; }

    /// <summary>What it did or why it failed, in a line.</summary>
    public string? Summary { get; init; }

    /// <summary>The reasons of its runs that need approval or failed, named as in a run; null for none.</summary>
    public IReadOnlyList<string>? Reasons { get; init; }

    /// <summary>Runs that failed in a row.</summary>
    public int Failures { get; init; }

    /// <summary>When it runs next of itself, by what is known now: a change makes a job that watches run earlier. Null when only a change or a command makes it run.</summary>
    public DateTimeOffset? NextDue { get; init; }

    /// <summary>When the whole tree is looked at next; null for a job that does not run for changes alone until then.</summary>
    public DateTimeOffset? NextRescan { get; init; }

    /// <summary>Whether it is watching for changes; null for a job that does not watch.</summary>
    public bool? Watching { get; init; }

    /// <summary>Why it is not watching; null when it is.</summary>
    public string? WatchTrouble { get; init; }

    /// <summary>How far each of its destinations has what it should have; empty for a job that carries nothing.</summary>
    public IReadOnlyList<CopyStatus> Copies { get => field ?? []; init; } = [];

    /// <summary>Files that keep changing and are copied later, the one with the oldest copy first; at most 10.</summary>
    public IReadOnlyList<WaitingFileStatus> WaitingFiles { get => field ?? []; init; } = [];

    /// <summary>Number of changed files waiting to be synced; -1 for the whole tree.</summary>
    public int Dirty { get; init; }
}
