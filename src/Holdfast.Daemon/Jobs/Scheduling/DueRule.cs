using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>Changes that no run has processed yet.</summary>
/// <param name="Scope">The names, or everything when events were lost.</param>
/// <param name="First">When the first of them was reported.</param>
/// <param name="Last">When the last of them was reported.</param>
internal sealed record PendingChanges(Scope Scope, DateTimeOffset First, DateTimeOffset Last)
{
    private const int MaxNames = 50_000;

    /// <summary>Adds changes that were reported now.</summary>
    public static PendingChanges Add(PendingChanges? before, Scope scope, DateTimeOffset now) =>
        before is null ? new PendingChanges(scope, now, now) : new PendingChanges(Union(before.Scope, scope), before.First, now);

    /// <summary>The changes without those of some paths; null when none is left.</summary>
    public PendingChanges? Without(Scope paths)
    {
        if (Scope.Items is not { } changed || paths.Items is not { } excluded) return this;
        var left = changed.Except(excluded).ToArray();
        if (left.Length == changed.Count) return this;
        return left.Length == 0 ? null : this with { Scope = Scope.Of(left) };
    }

    /// <summary>Merges two scopes. Above 50,000 paths the result is the whole tree, which is then faster to scan.</summary>
    public static Scope Union(Scope left, Scope right)
    {
        if (left.Items is not { } some || right.Items is not { } others) return Scope.All;
        return some.Count + others.Count > MaxNames ? Scope.All : Scope.Of(some.Concat(others));
    }
}

/// <summary>The state of a job that is not running.</summary>
internal readonly record struct JobSituation
{
    /// <summary>When the scheduler started.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>When its last full run started; null before the first.</summary>
    public DateTimeOffset? LastFull { get; init; }

    /// <summary>Why a full run is due at once; null when none is.</summary>
    public RunTrigger? Pending { get; init; }

    /// <summary>The next time of its cron expression after the last full run.</summary>
    public DateTimeOffset? Cron { get; init; }

    /// <summary>Whether all its stores are watched and no change was missed.</summary>
    public bool IsWatched { get; init; }

    /// <summary>Changes that may be processed.</summary>
    public PendingChanges? Changes { get; init; }

    /// <summary>When the next of the files is due that keep changing; null when none waits.</summary>
    public DateTimeOffset? Waiting { get; init; }

    /// <summary>When what failed is tried again, and whether that is everything; null when nothing is.</summary>
    public (DateTimeOffset At, bool IsFull)? Retry { get; init; }

    /// <summary>When the last of the jobs it runs after succeeded; null while one of them has not.</summary>
    public DateTimeOffset? AfterReady { get; init; }

    /// <summary>The earliest time of the next run for changes; null when they do not wait.</summary>
    public DateTimeOffset? ChangesFrom { get; init; }

    /// <summary>The earliest time of the next attempt after a failure; null when the last run did not fail.</summary>
    public DateTimeOffset? NotBefore { get; init; }
}

/// <summary>When a job runs next.</summary>
/// <param name="At">When; a moment in the past means now.</param>
/// <param name="Trigger">Why.</param>
/// <param name="IsFull">Whether it looks at everything, rather than at what changed.</param>
internal readonly record struct Due(DateTimeOffset At, RunTrigger Trigger, bool IsFull);

/// <summary>Decides when a job is due. A pure function of its arguments.</summary>
internal static class DueRule
{
    // Changes are processed after this time at the latest, even if further ones keep coming.
    private static readonly TimeSpan LongestSettle = TimeSpan.FromSeconds(3);

    /// <summary>The next time a job starts by itself; null when nothing will start it.</summary>
    public static Due? Next(ScheduledJob job, in JobSituation now)
    {
        var reasons = new List<Due>();
        if (now.Pending is { } pending) reasons.Add(new Due(now.Since, pending, true));
        if (Full(job, now) is { } full) reasons.Add(new Due(full, RunTrigger.Schedule, true));
        if (now.AfterReady is { } after) reasons.Add(new Due(after, RunTrigger.After, false));
        // The run after another job includes the changes.
        else if (now.Changes is { } changes) reasons.Add(new Due(Settled(job, changes), RunTrigger.Watch, changes.Scope.IsAll));
        if (now.Waiting is { } waiting) reasons.Add(new Due(waiting, RunTrigger.Watch, false));
        if (now.ChangesFrom is { } from)
            reasons = reasons.ConvertAll(due => due.Trigger == RunTrigger.Watch && due.At < from ? due with { At = from } : due);
        if (now.Retry is { } retry) reasons.Add(new Due(retry.At, RunTrigger.Schedule, retry.IsFull));
        if (reasons.Count == 0) return null;
        // A full run includes the changes, so it takes precedence when both are due.
        var next = reasons.MinBy(due => (due.At, !due.IsFull));
        return now.NotBefore is { } earliest && earliest > next.At ? next with { At = earliest } : next;
    }

    /// <summary>The time of the next full run; null when none is scheduled.</summary>
    public static DateTimeOffset? Full(ScheduledJob job, in JobSituation now)
    {
        var last = now.LastFull ?? now.Since;
        // While changes are reported, full scans are only needed to find what was missed.
        var isRescan = job.Watches.Count > 0 && (now.IsWatched || job.Every is null);
        var next = last + (isRescan ? job.Rescan : job.Every);
        return next is null || now.Cron < next ? now.Cron : next;
    }

    /// <summary>When changes are processed: soon after the last one.</summary>
    public static DateTimeOffset Settled(ScheduledJob job, PendingChanges changes)
    {
        if (changes.Scope.IsAll) return changes.First;
        var quiet = changes.Last + job.Settle;
        var latest = changes.First + (job.Settle > LongestSettle ? job.Settle : LongestSettle);
        return quiet < latest ? quiet : latest;
    }
}
