using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The health of all jobs and stores: what is wrong, and a sentence when nothing is.</summary>
internal static class StatusSummary
{
    /// <summary>Every problem, the most severe kind first; nothing above <see cref="Severity.Info"/> when everything is healthy.</summary>
    public static IReadOnlyList<HealthProblem> Problems(HoldfastConfig config, StatusRow status, IReadOnlyList<JobHealth> jobs, DateTimeOffset now) =>
        [.. OfSystem(config, status, now).Concat(jobs.SelectMany(job => job.Problems)).OrderBy(problem => problem.Kind)];

    /// <summary>The sentence for a healthy installation.</summary>
    public static string Healthy(HoldfastConfig config, StatusRow status, IReadOnlyList<JobHealth> jobs, DateTimeOffset now)
    {
        var oldest = jobs.Min(job => job.LastStart) ?? now;
        var acknowledged = status.Acknowledged > 0 ? $"; {HumanFormat.Of(status.Acknowledged, "finding")} acknowledged" : "";
        return $"{HumanFormat.Of(config.Jobs.Count, "job")} healthy; oldest run {HumanFormat.Ago(oldest, now)}{Away(status)}{acknowledged}";
    }

    /// <summary>A finding or a group of them in one line.</summary>
    public static string TextOf(FindingRow finding) => finding is { Path: "", Count: 1 } ? finding.Message : $"{FindingFormat.Subject(finding.Count, finding.Directory, finding.Path, finding.PathB64)}: {finding.Message}";

    private static IEnumerable<HealthProblem> OfSystem(HoldfastConfig config, StatusRow status, DateTimeOffset now)
    {
        if (status.Configuration is { State: not "applied", Message: { } message } configuration)
            yield return new HealthProblem(HealthProblemKind.Configuration, configuration.State == "failed" ? Severity.Error : Severity.Info, message);
        else if (config.Jobs.Count == 0) yield return new HealthProblem(HealthProblemKind.Configuration, Severity.Info, "No jobs yet");
        foreach (var gone in status.Stores.Where(store => store.State == "failing"))
            yield return new HealthProblem(HealthProblemKind.Store, Severity.Error, $"Store {gone.Name} is unavailable: {gone.Message}");
        foreach (var gone in status.Stores.Where(store => StorePresence.IsLong(config, store.Name, store.AwaySince, now)))
            yield return new HealthProblem(HealthProblemKind.Disconnected, Severity.Warning, $"Store {gone.Name} has been disconnected for {HumanFormat.Time(now - gone.AwaySince!.Value)}, longer than max-away allows");
        if (status.Errors > 0) yield return Open(HealthProblemKind.Errors, Severity.Error, "error", status.Errors);
        if (status.Warnings > 0) yield return Open(HealthProblemKind.Warnings, Severity.Warning, "warning", status.Warnings);

        HealthProblem Open(HealthProblemKind kind, Severity severity, string word, int count)
        {
            var headline = HumanFormat.Of(count, $"open {word}");
            return new HealthProblem(kind, severity, $"{headline}: {First(status, word, count)}") { Headline = headline };
        }
    }

    private static string Away(StatusRow status)
    {
        var away = status.Stores.Where(store => store.State == "absent").Select(store => store.Name).ToArray();
        return away.Length == 0 ? "" : $"; disconnected: {string.Join(", ", away)}";
    }

    private static string First(StatusRow status, string severity, int count)
    {
        if (status.FindingGroups.FirstOrDefault(group => group.Severity == severity) is not { } first) return "see holdfast findings";
        return count > first.Count ? $"{TextOf(first)} (first)" : TextOf(first);
    }
}
