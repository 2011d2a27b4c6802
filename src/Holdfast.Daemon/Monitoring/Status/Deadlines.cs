using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Scheduling;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>Whether a job has not succeeded within the time it promises.</summary>
public static class Deadlines
{
    // A run that is due waits for others on the same store, and for the machine to wake up.
    internal static readonly TimeSpan Grace = TimeSpan.FromMinutes(10);

    // On a busy machine, one run can take longer than a short interval.
    private static readonly TimeSpan Shortest = TimeSpan.FromMinutes(5);

    /// <summary>Since when a success is overdue; null when none is, or when nothing makes the job run of itself.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="job">The job.</param>
    /// <param name="last">When its last run that succeeded began; null for never.</param>
    /// <param name="now">Now.</param>
    public static DateTimeOffset? Overdue(HoldfastConfig config, JobConfig job, DateTimeOffset? last, DateTimeOffset now) => Due(config, job, last) is { } due && due < now ? due : null;

    /// <summary>Until when it promises to succeed; null when it promises nothing. A job that follows others has the time of the latest of them.</summary>
    public static DateTimeOffset? Due(HoldfastConfig config, JobConfig job, DateTimeOffset? last)
    {
        if (last is not { } begun) return null;
        if (job.LateAfter is { } promised) return begun + promised;
        DateTimeOffset? due = null;
        if (PromiseOfInterval(config, job) is { } allowed) due = begun + allowed;
        if (job.Cron is { } cron && CronExpression.Parse(cron).Next(begun, config.TimeZone) is { } named && (due is null || named + Grace < due)) due = named + Grace;
        return due ?? job.After.Select(config.FindJob).OfType<JobConfig>().Select(before => Due(config, before, last)).Max();
    }

    /// <summary>How long it may go without success; null when the calendar says so, or nothing.</summary>
    public static TimeSpan? Promise(HoldfastConfig config, JobConfig job)
    {
        return job.LateAfter ?? PromiseOfInterval(config, job) ?? (job.Cron is not null ? null : job.After.Select(config.FindJob).OfType<JobConfig>().Select(before => Promise(config, before)).Max());
    }

    /// <summary>The longest time from one run to the next that is in order; null when nothing says one. A job that watches makes a full pass at its rescan alone.</summary>
    public static TimeSpan? Interval(HoldfastConfig config, JobConfig job)
    {
        if (!config.Watches(job)) return job.Every;
        return job.Every is { } every && every > job.Rescan ? every : job.Rescan;
    }

    private static TimeSpan? PromiseOfInterval(HoldfastConfig config, JobConfig job) =>
        Interval(config, job) * 2 is { } twice ? (twice > Shortest ? twice : Shortest) : null;
}
