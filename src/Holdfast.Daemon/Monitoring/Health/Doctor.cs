using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Model;
using Holdfast.Formatting;
using static Holdfast.Daemon.Monitoring.Health.CheckSchedule;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Shows the current problems by topic, together with the results of all checks.</summary>
internal static class Doctor
{
    /// <summary>All checks, in the order in which they are shown.</summary>
    public static IReadOnlyList<HealthCheck> Checks { get; } =
    [
        new("access", ProblemCodes.StoreAccess, DoctorOnly, StoreHealthChecks.AccessAsync),
        new("permissions", ProblemCodes.WrongPermissions, DoctorOnly, JobChecks.PermissionsAsync),
        new("consistency", null, DoctorOnly, JobChecks.ConsistencyAsync),
        new("environments", ProblemCodes.EnvironmentSource, Daily, PlatformChecks.EnvironmentsAsync),
        new("runs", null, DoctorOnly, JobChecks.RunsAsync),
        new("disk", null, DoctorOnly, StoreHealthChecks.DiskAsync),
        new("watches", ProblemCodes.WatchLimit, DoctorOnly, JobChecks.WatchesAsync),
        new("encryption", ProblemCodes.KeyLocation, Periodic, StoreHealthChecks.EncryptionAsync),
        new("state", ProblemCodes.StateDamaged, Daily, MachineChecks.IntegrityAsync),
        new("state", ProblemCodes.StateMode, Periodic, MachineChecks.StateMode),
        new("daemon", ProblemCodes.NoDaemon, DoctorOnly, MachineChecks.Daemon),
        new("service", ProblemCodes.ServiceUnit, Periodic, ServiceUnit.Check),
        new("legacy-sync", ProblemCodes.LegacySync, Periodic, MachineChecks.LegacySync),
        new("datasets", ProblemCodes.Datasets, Daily, PlatformChecks.DatasetsAsync),
        new("data-path", ProblemCodes.DataPath, Daily, PlatformChecks.DataPathAsync),
        new("coverage", ProblemCodes.Unprotected, Daily, PlatformChecks.CoverageAsync),
        new("cluster", null, DoctorOnly, (_, _) => { }),
        new("hooks", null, DoctorOnly, (_, _) => { }),
        new("notifications", null, DoctorOnly, MachineChecks.NotificationsAsync),
        new("configuration", ProblemCodes.ConfigFile, Periodic, MachineChecks.Configuration),
        new("kernel", ProblemCodes.Kernel, Periodic, MachineChecks.Kernel),
        new("clock", ProblemCodes.ClockWentBack, Periodic, MachineChecks.ClockAsync),
    ];

    public static Task<IReadOnlyList<CheckRow>> LookAsync(HealthContext context, CancellationToken cancellation) =>
        LookAsync(Checks, context, cancellation);

    public static async Task<IReadOnlyList<CheckRow>> LookAsync(
        IEnumerable<HealthCheck> checks,
        HealthContext context,
        CancellationToken cancellation
    )
    {
        await using var stores = new OpenStores(context.Open, context.State.Stores);
        var collector = new ProblemCollector(
            context.Config,
            context.State,
            context.UnavailableStores ?? new(context.Time, isLasting: false),
            context.Time
        );
        // Each check awaits it by itself: if the state is damaged, those that do not need it must still run.
        context = context with
        {
            Stores = stores,
            Current = collector.CollectAsync(context.Daemon, context.IsStateHeld, stores, cancellation),
        };
        await ((Task)context.Current).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isStateUsable = context.Current.IsCompletedSuccessfully;
        var problems = isStateUsable ? (await context.Current).Problems : [];
        var findings = new CheckResults(context);
        var isAcknowledged = isStateUsable ? await findings.ReadAcknowledgedAsync(cancellation) : _ => false;
        var rows = new List<CheckRow>();
        foreach (var check in checks)
        {
            var collected = new CheckReport(null);
            foreach (var problem in Summarize(problems.Where(one => TopicOf(one) == check.Name)))
                collected.Add(problem);
            var report = await check.RunAsync(context, cancellation);
            if (context.KeepsFindings && isStateUsable && check.Schedule != DoctorOnly)
                await findings.WriteAsync(check, report, cancellation);
            rows.AddRange(collected.ToRows(check.Name, _ => false));
            rows.AddRange(report.ToRows(check.Name, isAcknowledged));
        }
        return rows;
    }

    /// <summary>The exit code for the most severe result.</summary>
    public static DoctorExitCode Exit(IEnumerable<CheckRow> rows) =>
        rows.Select(row =>
                row.Result switch
                {
                    "error" => DoctorExitCode.Errors,
                    "warning" => DoctorExitCode.Warnings,
                    _ => DoctorExitCode.Healthy,
                }
            )
            .DefaultIfEmpty()
            .Max();

    /// <summary>The check under which a problem is shown; null for a finding whose check runs again.</summary>
    public static string? TopicOf(HealthProblem problem) =>
        problem switch
        {
            { Finding: not null, Subject: FindingOwners.Cluster } => "cluster",
            { Finding: not null, Subject: FindingOwners.Hooks } => "hooks",
            { Finding: not null, Subject: FindingOwners.Notifications } => "notifications",
            { Finding: not null } => FindingOwners.IsMonitor(problem.Subject!) ? null : "consistency",
            { Code: ProblemCodes.StoreUnavailable or ProblemCodes.StoreDisconnected } => "access",
            { Code: ProblemCodes.DiskThreshold } => "disk",
            { Code: ProblemCodes.NotWatching } => "watches",
            { Code: ProblemCodes.ApiNotListening } => "daemon",
            { Code: ProblemCodes.ConfigNotApplied } => "configuration",
            _ => "runs",
        };

    // The findings of a job are one line, because there can be thousands.
    private static IEnumerable<HealthProblem> Summarize(IEnumerable<HealthProblem> problems)
    {
        foreach (var same in problems.GroupBy(one => one.Finding is null ? null : one.Subject))
        {
            if (same.Key is null or [.., ':'])
            {
                foreach (var one in same)
                    yield return one.Finding is { Store: var store }
                        ? one with
                        {
                            Subject = store == FindingOwners.NoStore ? null : store,
                        }
                        : one;
                continue;
            }
            var first = same.First();
            var counts = same.CountBy(one => one.Code).Select(code => $"{HumanFormat.Count(code.Value)} {code.Key}");
            yield return first with
            {
                Message = $"{string.Join(", ", counts)}; first: {first.Finding!.Path}: {first.Message}",
            };
        }
    }
}
