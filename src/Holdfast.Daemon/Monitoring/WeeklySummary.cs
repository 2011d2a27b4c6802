using System.Globalization;
using System.Text;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Says what the jobs did in the last seven days, and what needs attention.</summary>
internal static class WeeklySummary
{
    private const int MaxRuns = 20_000;
    private const int MaxProblems = 20;

    /// <summary>The number of a week. Weeks begin on Monday at 06:00.</summary>
    public static long WeekOf(DateTimeOffset now, TimeZoneInfo zone) =>
        DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, zone).DateTime.AddHours(-6)).DayNumber / 7;

    /// <summary>The summary as the item of a notification.</summary>
    public static async Task<AlertItem> ReadAsync(
        HoldfastConfig config,
        IRuns runs,
        CurrentProblems current,
        DateTimeOffset now,
        CancellationToken cancellation
    )
    {
        var text = new StringBuilder();
        var copies = CopyRisk.Of(config, current.Jobs);
        foreach (var job in config.Jobs)
        {
            var week = (await runs.ListAsync(job.Name, MaxRuns, cancellation))
                .Where(run => run.Started > now.AddDays(-7) && !run.IsPlanOnly)
                .ToArray();
            if (!job.CopiesFiles)
                text.AppendLine(CultureInfo.InvariantCulture, $"{job.Name}: {Describe(week)}");
            foreach (var copy in copies.Where(copy => copy.Job == job.Name))
            {
                var own = week.Where(run => run.Destination == copy.Store).ToArray();
                var complete = copy.Complete is { } last ? NoticeText.Local(last, config.TimeZone) : "none yet";
                text.AppendLine(CultureInfo.InvariantCulture, $"{job.Name}: {copy.From} → {copy.To}");
                text.AppendLine(CultureInfo.InvariantCulture, $"  Last complete copy: {complete}");
                var size = HumanFormat.Bytes(own.Sum(run => run.Tally.BytesDone));
                text.AppendLine(CultureInfo.InvariantCulture, $"  Last 7 days: {Describe(own)}; {size} copied");
            }
        }
        // The problems of stores are known from the monitor, without waiting for them.
        var ofStores =
            from one in current.Reported
            where one.Code is ProblemCodes.StoreUnavailable or ProblemCodes.DiskThreshold
            let what = one.Code == ProblemCodes.DiskThreshold ? "is nearly full" : "is unavailable"
            select one with
            {
                Summary = $"Store {one.Subject} {what}",
                Remedy = "holdfast status",
            };
        var problems = current
            .Problems.Concat(ofStores)
            .Where(one => one.Severity > Severity.Info)
            .DistinctBy(one => (one.Code, one.Subject))
            .ToArray();
        foreach (var problem in problems.Take(MaxProblems))
        {
            text.AppendLine().AppendLine(problem.Summary);
            if (problem.Remedy is { Length: > 0 } remedy)
                text.Append("What to do: ").AppendLine(remedy);
        }
        var headline = problems.Length == 0 ? "no problems" : HumanFormat.Of(problems.Length, "problem");
        var summary = new EventRecord
        {
            Name = "SUMMARY",
            Time = now,
            Severity = problems.Length == 0 ? "info" : "warning",
            Message = $"weekly summary: {headline}",
        };
        return new AlertItem(AlertItem.Summary, summary) { Text = text.ToString() };
    }

    private static string Describe(RunRecord[] runs) =>
        runs.Count(run => run.State is RunState.Failed or RunState.Partial) is > 0 and var failed
            ? $"{HumanFormat.Of(runs.Length, "run")}, {HumanFormat.Count(failed)} failed or incomplete"
            : HumanFormat.Of(runs.Length, "run");
}
