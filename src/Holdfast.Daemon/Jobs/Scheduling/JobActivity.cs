using Holdfast.Contracts.Status;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>What the scheduler knows of a job. The status of the job is computed from it, see <c>JobHealth</c>.</summary>
/// <param name="Name">Name of the job.</param>
/// <param name="Hold">Whether it starts by itself.</param>
/// <param name="Turns">Its destinations that have turns of their own, or one entry for all of them.</param>
public sealed record JobActivity(string Name, JobHold Hold, IReadOnlyList<TurnActivity> Turns)
{
    /// <summary>When the current run started, the first one if there are several; null when none is running.</summary>
    public DateTimeOffset? RunningSince => Turns.Min(one => one.RunningSince);

    /// <summary>What started the current run, or else the last one.</summary>
    public RunTrigger? Trigger => (Turns.Where(one => one.RunningSince is not null).MinBy(one => one.RunningSince) ?? Last).Trigger;

    /// <summary>When the last run that ended began.</summary>
    public DateTimeOffset? LastStart => Last.LastStart;

    /// <summary>When it ended.</summary>
    public DateTimeOffset? LastEnd => Last.LastEnd;

    /// <summary>The worst result of the last runs to all destinations; null before the first.</summary>
    public RunResult? LastResult => Turns.Min(one => one.LastResult);

    /// <summary>Runs that failed in a row, to the destination that has the most.</summary>
    public int Failures => Turns.Max(one => one.Failures);

    /// <summary>When it runs next by itself.</summary>
    public DateTimeOffset? NextDue => Turns.Min(one => one.NextDue);

    /// <summary>When the whole tree is scanned next, for a job that watches.</summary>
    public DateTimeOffset? NextRescan => Turns.Min(one => one.NextRescan);

    /// <summary>Whether it is watching for changes; null for a job that does not watch.</summary>
    public bool? IsWatching => Last.IsWatching;

    /// <summary>Why it is not watching; null when it is.</summary>
    public string? WatchTrouble => Last.WatchTrouble;

    /// <inheritdoc cref="TurnActivity.IsWatchStarting"/>
    public bool IsWatchStarting => Last.IsWatchStarting;

    /// <summary>Files that keep changing and are copied later, the one with the oldest copy first.</summary>
    public IReadOnlyList<WaitingFileStatus> WaitingFiles =>
        Turns.SelectMany(one => one.WaitingFiles).OrderBy(file => file.CopiedUntil).DistinctBy(file => (file.Path, file.PathB64)).Take(Turns.Max(one => one.WaitingFiles.Count)).ToArray();

    /// <summary>Number of changed files waiting to be synced; -1 for the whole tree.</summary>
    public int Dirty => Turns.Any(one => one.Dirty < 0) ? -1 : Turns.Max(one => one.Dirty);

    private TurnActivity Last => Turns.MaxBy(one => one.LastEnd)!;
}

/// <summary>What the scheduler knows of one destination of a job.</summary>
public sealed record TurnActivity
{
    /// <summary>The destination; null when the runs are for all stores of the job.</summary>
    public string? Destination { get; init; }

    /// <summary>What is true of it when no run is in progress.</summary>
    public TurnState State { get; init; } = TurnState.Idle;

    /// <summary>When the current run started; null when none is running.</summary>
    public DateTimeOffset? RunningSince { get; init; }

    /// <summary>What started the current run, or else the last one.</summary>
    public RunTrigger? Trigger { get; init; }

    /// <summary>When the last run that ended began.</summary>
    public DateTimeOffset? LastStart { get; init; }

    /// <summary>When it ended.</summary>
    public DateTimeOffset? LastEnd { get; init; }

    /// <summary>How it ended; null before the first.</summary>
    public RunResult? LastResult { get; init; }

    /// <summary>What it did or why it failed, or why it waits, in a line.</summary>
    public string? Summary { get; init; }

    /// <summary>Runs that failed in a row.</summary>
    public int Failures { get; init; }

    /// <summary>When it runs next by itself.</summary>
    public DateTimeOffset? NextDue { get; init; }

    /// <summary>When the whole tree is scanned next, for a job that watches.</summary>
    public DateTimeOffset? NextRescan { get; init; }

    /// <summary>Whether it is watching for changes; null for a job that does not watch.</summary>
    public bool? IsWatching { get; init; }

    /// <summary>Why it is not watching; null when it is.</summary>
    public string? WatchTrouble { get; init; }

    /// <summary>Whether its watches only have not started yet.</summary>
    public bool IsWatchStarting { get; init; }

    /// <summary>Files that keep changing and are copied later.</summary>
    public IReadOnlyList<WaitingFileStatus> WaitingFiles { get; init; } = [];

    /// <summary>Number of changed files waiting to be synced; -1 for the whole tree.</summary>
    public int Dirty { get; init; }
}

/// <summary>What is true of a destination when no run is in progress. The first one of all destinations is that of the job.</summary>
public enum TurnState : byte
{
    /// <summary>A guard refused the last run.</summary>
    NeedsApproval,

    /// <summary>The last run failed, or something is tried again.</summary>
    Failing,

    /// <summary>Nothing is wrong.</summary>
    Idle,

    /// <summary>It waits for a store.</summary>
    Waiting,
}

/// <summary>How a run ended, the worst first.</summary>
public enum RunResult : byte
{
    /// <summary>A guard refused it.</summary>
    NeedsApproval,

    /// <summary>It failed or was incomplete.</summary>
    Failed,

    /// <summary>It was cancelled.</summary>
    Cancelled,

    /// <summary>It did everything.</summary>
    Succeeded,
}
