using System.Globalization;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Describes the jobs that have no problem, and tests what their runs do not show.</summary>
internal static class JobChecks
{
    private const string WatchLimitFile = "/proc/sys/fs/inotify/max_user_watches";
    private const int RunsRead = 20;

    public static async Task RunsAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        foreach (var job in (await context.Current.WaitAsync(cancellation)).Jobs)
        {
            var name = job.Job.Name;
            if (await context.HasProblemAsync("runs", name))
                continue;
            report.Ok(
                name,
                job switch
                {
                    { WaitsFor: { } absence } => $"waiting: {absence.Text}",
                    { IsAcknowledgedOnly: true } => "last run was incomplete; all its findings are acknowledged",
                    { LastStart: { } last } => $"last run {HumanFormat.Utc(last)} succeeded",
                    _ => "runs only on demand; no run yet",
                }
            );
        }
    }

    public static async Task ConsistencyAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        foreach (var job in context.Config.Jobs.Where(job => job.Kind == JobKind.Verify))
        {
            if (
                await FindRunAsync(
                    context,
                    job,
                    run => run.State is RunState.Succeeded or RunState.Partial,
                    cancellation
                ) is
                { } last
            )
                report.Ok(
                    job.Name,
                    $"last verified {HumanFormat.Utc(last.Started)}, {HumanFormat.Of(last.Tally.Checks, "file")} read"
                );
        }
        var now = context.Time.GetUtcNow();
        var known = (await context.Current).Findings.Count(one =>
            one.Finding.Severity > Severity.Info && !one.IsActive(now)
        );
        if (known > 0)
            report.Ok(null, $"{HumanFormat.Of(known, "finding")} acknowledged or snoozed; see: holdfast findings");
        if (report.IsEmpty && !await context.HasProblemAsync("consistency"))
            report.Ok(null, "no known differences");
    }

    /// <summary>Are owners and modes right? By the last run; in a deep check, by a plan over the tree.</summary>
    public static async Task PermissionsAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        foreach (var job in context.Config.Jobs.Where(job => job.Kind == JobKind.Permissions))
        {
            if (!context.IsDeep)
            {
                if (
                    await FindRunAsync(context, job, run => !run.IsPlanOnly, cancellation) is
                    { State: RunState.Succeeded } last
                )
                    report.Ok(
                        job.Store,
                        $"correct since run {last.Id}, which changed {HumanFormat.Count(last.Tally.Metadata)}"
                    );
            }
            else if ((await context.Stores!.FindAsync(job.Store!, cancellation)).Store is { } store)
            {
                var plan = await PlanAsync(context, job, store, cancellation);
                if (plan.Operations == 0)
                    report.Ok(job.Store, "all owners and modes are correct");
                else
                    report.Warning(
                        job.Store,
                        $"wrong owner or mode: {HumanFormat.Of(plan.Operations, "entry", "entries")}, first: {plan.First}",
                        $"holdfast run {job.Name}"
                    );
            }
        }
    }

    /// <summary>Does the kernel allow enough watches?</summary>
    public static async Task WatchesAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        // Every directory takes a watch, and a tree has fewer directories than entries: a limit above these is enough.
        var entries = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var job in context.Config.Jobs.Where(context.Config.Watches))
        {
            // The last full run may be far behind the runs for changes. Permissions jobs have no baseline.
            var last = await FindRunAsync(context, job, run => run.WasFull, cancellation);
            var pairs = await context.State.Baselines.PairsAsync(job.Name, cancellation);
            var store = job.From ?? job.Store ?? "";
            entries[store] = pairs
                .Select(one => one.Pair.Entries)
                .Concat([last?.Tally.Entries ?? 0, entries.GetValueOrDefault(store)])
                .Max();
        }
        // A daemon knows whether the limit is enough.
        var isInDoubt = context.Daemon is null || await context.HasProblemAsync("watches");
        var isKnown = long.TryParse(
            context.ReadMachine(WatchLimitFile)?.Trim(),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var limit
        );
        var total = entries.Values.Sum();
        var allowed = isKnown
            ? $"limit of {HumanFormat.Count(limit)} directories"
            : "cannot read the limit of inotify watches";
        var needed = $"the watched stores have {HumanFormat.Count(total)} entries";
        if (entries.Count == 0)
            report.Ok(null, "no job watches a store");
        else if (isInDoubt && !isKnown)
            report.Warning(null, allowed, $"see {WatchLimitFile}");
        else if (isInDoubt && total > limit)
            report.Warning(null, $"{allowed} may be too low: {needed}", $"sysctl fs.inotify.max_user_watches={total}");
        else
            report.Ok(null, $"{allowed}; {needed}");
    }

    private static async Task<RunRecord?> FindRunAsync(
        HealthContext context,
        JobConfig job,
        Func<RunRecord, bool> matches,
        CancellationToken cancellation
    ) =>
        (await context.State.Runs.ListAsync(job.Name, RunsRead, cancellation)).FirstOrDefault(run =>
            run.Ended is not null && matches(run)
        );

    private static async Task<PlanCounter> PlanAsync(
        HealthContext context,
        JobConfig job,
        IStore store,
        CancellationToken cancellation
    )
    {
        var run = new RunRecord
        {
            Id = "doctor",
            Job = job.Name,
            Kind = "doctor",
            Destination = job.Store!,
            Started = context.Time.GetUtcNow(),
        };
        var planner = context
            .Requests.Build(job, run, null, store, await context.Stores!.BeforeAsync(cancellation), Scope.All)
            .Planner;
        var plan = new PlanCounter();
        await foreach (var entry in store.ListAsync(new ListRequest(Scope.All, job.Filters), cancellation))
            planner.Take(
                new Change
                {
                    Path = entry.Path,
                    IsDirectory = entry.IsDirectory,
                    Destination = entry,
                    SourceState = SideState.Absent,
                    DestinationState = SideState.Added,
                },
                plan
            );
        planner.Finish(plan);
        return plan;
    }

    private sealed class PlanCounter : IPlanSink
    {
        public long Operations { get; private set; }

        public TreePath First { get; private set; }

        public void Add(Operation operation)
        {
            if (Operations++ == 0)
                First = operation.Path;
        }

        public void Report(Finding finding)
        {
            // What is left alone on purpose is a finding of the job's own runs.
        }
    }
}
