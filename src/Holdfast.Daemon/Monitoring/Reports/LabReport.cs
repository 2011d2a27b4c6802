using System.Text;
using Holdfast.Daemon.Configuration;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Reports;

/// <summary>The sections that the reports of the AI lab's old scripts have, with the same titles.</summary>
internal static class LabReport
{
    private const int RunsShown = 10;

    /// <summary>The sections of the daily report.</summary>
    public static void Daily(StringBuilder text, ReportFacts facts, HoldfastConfig config)
    {
        ReportText.Section(text, "SYNC CONFIGURATION");
        var copies = config.Jobs.Where(job => job.CopiesFiles).ToArray();
        ReportText.Line(text, "Sync interval", Intervals(copies));
        ReportText.Line(text, "Permission check", Intervals([.. config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.SetsPermissions)]));
        ReportText.Line(text, "Copies", copies.Length == 0 ? "none" : string.Join(", ", copies.Select(job => $"{job.From} to {string.Join(", ", job.To)}")));
        ReportText.Line(text, "Orphan cleanup", OrphanCleanup(config));
        ReportText.Line(text, "Daemon", facts.Status.DaemonSince is null ? "not running" : "running");
        Shared(text, facts);
        ReportText.Section(text, "RECENT ACTIVITY");
        if (facts.Runs.Count == 0) text.AppendLine("  no runs in this period");
        foreach (var run in facts.Runs.Take(RunsShown))
            text.Append("  ").Append(facts.Text(run.Started)).Append("  ").Append(run.Job).Append(": ").Append(run.State.ToString().ToLowerInvariant()).Append(", ").AppendLine(HumanFormat.Of(run.Tally.Done, "change"));
    }

    /// <summary>The sections of the report on demand.</summary>
    public static void Sync(StringBuilder text, ReportFacts facts)
    {
        var lab = facts.Lab!;
        Shared(text, facts);
        if (lab.Users is { } users)
        {
            ReportText.Section(text, "USER DATA STATUS");
            Size(text, "Directories", users);
            ReportText.Line(text, "Orphaned", facts.Orphans!);
        }
        if (lab.Environments is { } listings)
        {
            ReportText.Section(text, "ACTIVE ENVIRONMENTS");
            var environments = LabFacts.Distinct(listings).ToArray();
            if (environments.Length == 0) text.AppendLine("  none listed");
            foreach (var environment in environments) text.Append("  ").Append(environment.Name).Append(": ").Append(LabFacts.Word(environment.State)).AppendLine(environment.User is { } user ? $", {user}" : "");
            foreach (var listing in listings.Where(listing => listing.Problem is not null)) text.Append("  incomplete: ").Append(listing.Source).Append(": ").AppendLine(listing.Problem);
        }
        if (lab.Tracking is not { } tracking) return;
        ReportText.Section(text, "TRACKING STATUS");
        Size(text, "Users", tracking);
    }

    private static string OrphanCleanup(HoldfastConfig config)
    {
        if (config.Jobs.FirstOrDefault(job => job.Kind == JobKind.Orphans) is not { } job) return "not configured";
        return job.OptionsOf<OrphansOptions>().Rules.IsAutomatic ? "on" : "off, only reported";
    }

    private static void Shared(StringBuilder text, ReportFacts facts)
    {
        if (facts.Lab!.Datasets is not { } datasets) return;
        ReportText.Section(text, "SHARED DATA STATUS");
        Size(text, "Datasets", datasets);
        foreach (var check in facts.Checks.Where(check => check.Check == "permissions")) ReportText.Line(text, "Permissions", $"{check.Subject}: {check.Message}");
    }

    private static void Size(StringBuilder text, string what, LabSize size)
    {
        ReportText.Line(text, what, size.Problem is { } problem ? $"unknown: {problem}" : HumanFormat.Count(size.Count));
        if (size.Problem is null) ReportText.Line(text, "Size", HumanFormat.Bytes(size.Bytes));
    }

    private static string Intervals(JobConfig[] jobs) => jobs.Length == 0 ? "none" : string.Join(", ", jobs.Select(job => $"{job.Name} {Interval(job)}"));

    private static string Interval(JobConfig job)
    {
        if (job.Every is { } every) return $"every {HumanFormat.Time(every)}";
        return job.Cron is { } cron ? $"at '{cron}'" : "when started";
    }
}
