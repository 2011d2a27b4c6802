using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The problems of the status in words.</summary>
internal static class StatusSummary
{
    public const string Healthy = "healthy";

    /// <summary>The health as a word of the API.</summary>
    public static string HealthOf(IEnumerable<Severity> severities) =>
        severities.DefaultIfEmpty(Severity.Info).Max() switch
        {
            Severity.Error => "errors",
            Severity.Warning => "warnings",
            _ => Healthy,
        };

    /// <summary>A sentence for each problem, and one for all findings of a severity; also without their text.</summary>
    public static IEnumerable<(string Sentence, string Headline)> Describe(
        IEnumerable<HealthProblem> problems,
        StatusRow status
    )
    {
        var described = new HashSet<Severity>();
        // That a removable store is disconnected for an allowed time is part of the sentence for a healthy status.
        foreach (
            var problem in problems.Where(one =>
                one is not { Code: ProblemCodes.StoreDisconnected, Severity: Severity.Info }
            )
        )
        {
            if (problem.Finding is null)
                yield return (problem.Summary, problem.Summary);
            else if (described.Add(problem.Severity))
                yield return problem.Severity == Severity.Error
                    ? Open("error", status.Errors)
                    : Open("warning", status.Warnings);
        }

        (string, string) Open(string severity, int count)
        {
            var headline = HumanFormat.Of(count, $"open {severity}");
            var first = status.FindingGroups.FirstOrDefault(group => group.Severity == severity);
            var text = first is null
                ? "see holdfast findings"
                : $"{TextOf(first)}{(count > first.Count ? " (first)" : "")}";
            return ($"{headline}: {text}", headline);
        }
    }

    /// <summary>The sentence for a status without problems.</summary>
    public static string DescribeHealthy(StatusRow status, IReadOnlyList<JobHealth> jobs, DateTimeOffset now)
    {
        var oldest = jobs.Min(job => job.LastStart) ?? now;
        var absent = status.Stores.Where(store => store.State == "absent").Select(store => store.Name).ToArray();
        var away = absent.Length == 0 ? "" : $"; disconnected: {string.Join(", ", absent)}";
        var acknowledged =
            status.Acknowledged > 0 ? $"; {HumanFormat.Of(status.Acknowledged, "finding")} acknowledged" : "";
        return $"{HumanFormat.Of(jobs.Count, "job")} healthy; oldest run {HumanFormat.Ago(oldest, now)}{away}{acknowledged}";
    }

    /// <summary>A finding or a group of them in one line.</summary>
    public static string TextOf(FindingRow finding) =>
        finding is { Path: "", Count: 1 }
            ? finding.Message
            : $"{FindingFormat.Subject(finding.Count, finding.Directory, finding.Path, finding.PathB64)}: {finding.Message}";
}
