using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Keeps the problems that checks find as findings, so that all views have them, and users can acknowledge them.</summary>
internal sealed class CheckResults(HealthContext context)
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(10);

    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, context.Time, () => UpdateAsync(cancellation), cancellation);

    /// <summary>Runs the periodic checks, and the daily ones that have open findings.</summary>
    public async Task UpdateAsync(CancellationToken cancellation)
    {
        foreach (var check in Doctor.Checks.Where(check => check.Schedule != CheckSchedule.DoctorOnly))
        {
            if (check.Schedule == CheckSchedule.Periodic || await IsOpenAsync(check, cancellation))
                await WriteAsync(check, await check.RunAsync(context, cancellation), cancellation);
        }
    }

    /// <summary>Runs the periodic checks without keeping their results.</summary>
    public async Task<IReadOnlyList<HealthProblem>> FindAsync(CancellationToken cancellation)
    {
        var found = new List<HealthProblem>();
        foreach (var check in Doctor.Checks.Where(check => check.Schedule == CheckSchedule.Periodic))
            found.AddRange((await check.RunAsync(context, cancellation)).Problems);
        if (found.Count > 0)
            found.RemoveAll((await ReadAcknowledgedAsync(cancellation)).Invoke);
        return found;
    }

    /// <summary>Replaces the findings of a check: one for each code, however many subjects it has.</summary>
    public async Task WriteAsync(HealthCheck check, CheckReport report, CancellationToken cancellation)
    {
        // EnvironmentMonitor keeps those about access, with their paths.
        Finding[] findings =
        [
            .. report
                .Problems.Where(one => one.Code != ProblemCodes.EnvironmentAccess)
                .GroupBy(one => one.Code)
                .Select(Join),
        ];
        if (findings.Length > 0 || await IsOpenAsync(check, cancellation))
            await context.State.Findings.ReplaceAsync(
                check.Owner,
                FindingOwners.NoStore,
                Scope.All,
                findings,
                context.Time.GetUtcNow(),
                cancellation
            );
    }

    /// <summary>Reads which problems of checks have only acknowledged or snoozed findings.</summary>
    public async Task<Func<HealthProblem, bool>> ReadAcknowledgedAsync(CancellationToken cancellation)
    {
        var now = context.Time.GetUtcNow();
        var open = await context.State.Findings.ListAsync(
            new() { MinSeverity = Severity.Warning },
            int.MaxValue,
            cancellation
        );
        var known = open.Where(one => FindingOwners.IsMonitor(one.Job)).ToLookup(one => one.Finding.Code);
        return problem =>
            known.Contains(problem.Code)
            && known[problem.Code].All(one => !one.IsActive(now) && one.Finding.Severity >= problem.Severity);
    }

    private static Finding Join(IGrouping<string, HealthProblem> same) =>
        new(
            same.Key,
            same.Max(one => one.Severity),
            TreePath.Root,
            string.Join("; ", same.Select(one => one.Summary)),
            string.Join("; ", same.Select(one => one.Remedy).Distinct())
        )
        {
            Store = FindingOwners.NoStore,
        };

    private async Task<bool> IsOpenAsync(HealthCheck check, CancellationToken cancellation) =>
        (await context.State.Findings.OpenAsync(check.Owner, 1, cancellation)).Count > 0;
}
