using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The problems at one moment, and the facts from which they follow.</summary>
/// <param name="Problems">In the order in which people should read them.</param>
/// <param name="Jobs">All jobs.</param>
/// <param name="Stores">All stores; empty if they were not examined.</param>
/// <param name="Findings">Open findings, also acknowledged ones, the most severe first.</param>
/// <param name="Reported">Problems whose beginning was an event, and whose end was not yet.</param>
internal sealed record CurrentProblems(
    IReadOnlyList<HealthProblem> Problems,
    IReadOnlyList<JobHealth> Jobs,
    IReadOnlyList<StoreHealth> Stores,
    IReadOnlyList<KnownFinding> Findings,
    IReadOnlyList<HealthProblem> Reported
);

/// <summary>Collects the current problems for all views, with a few queries of the state and one of each store.</summary>
internal sealed class ProblemCollector(
    HoldfastConfig config,
    IStateDb state,
    UnavailableStores unavailableStores,
    TimeProvider time
)
{
    // Stands for all errors that have no place of their own in the order, such as findings.
    private const string OtherErrors = "";

    private static readonly string[] Order =
    [
        ProblemCodes.ConfigNotApplied,
        ProblemCodes.StoreUnavailable,
        ProblemCodes.UnfinishedRestore,
        ProblemCodes.NeedsApproval,
        ProblemCodes.JobFailing,
        OtherErrors,
        ProblemCodes.NeverRun,
        ProblemCodes.NeverComplete,
        ProblemCodes.JobLate,
        ProblemCodes.StoreDisconnected,
        ProblemCodes.JobHeld,
    ];

    /// <summary>Sorts problems so that causes come before their consequences.</summary>
    public static IReadOnlyList<HealthProblem> Sort(IEnumerable<HealthProblem> problems) => [.. problems.OrderBy(Rank)];

    /// <param name="daemon">What a running daemon knows of itself; null when none runs.</param>
    /// <param name="isHeld">Whether a process, daemon or not, holds the state and may be at work.</param>
    /// <param name="stores">Opens the stores; null to leave out their problems, and wait for none of them.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<CurrentProblems> CollectAsync(
        DaemonStatus? daemon,
        bool isHeld,
        OpenStores? stores,
        CancellationToken cancellation
    )
    {
        var now = time.GetUtcNow();
        var reported = await state.Events.ReportedAsync(cancellation);
        HealthProblem? Reported(string code, string? subject) =>
            reported.FirstOrDefault(one => one.Code == code && one.Subject == subject);

        // What a daemon that no longer runs has found on the machine may be over.
        var findings = (await OpenFindings.ReadAsync(config, state, cancellation))
            .Where(one => daemon is not null || !FindingOwners.IsMonitor(one.Job))
            .ToArray();

        // Stores come before jobs, which wait for those that are disconnected.
        var examined = stores is null ? [] : await ExamineAsync(stores, isWatched: daemon is not null, cancellation);
        var reader = new JobHealthReader(config, state, unavailableStores)
        {
            Daemon = daemon,
            IsStateHeld = isHeld,
            Stores = examined,
        };
        var jobs = new List<JobHealth>();
        foreach (var job in config.Jobs)
        {
            var wasLate = Reported(ProblemCodes.JobLate, job.Name) is not null;
            jobs.Add(await reader.ReadAsync(job, findings, wasLate, time.GetUtcNow(), cancellation));
        }

        IEnumerable<HealthProblem?> computed =
        [
            .. OfDaemon(daemon),
            .. examined.Select(store => store.Availability(now)),
            .. examined.Select(store =>
                store.Space(config, Reported(ProblemCodes.DiskThreshold, store.Store.Name)?.Severity)
            ),
            .. examined.SelectMany(store => store.Losses()),
            .. jobs.SelectMany(job => job.Problems),
        ];
        var problems = computed
            .OfType<HealthProblem>()
            .Select(one => one with { Since = one.Since ?? Reported(one.Code, one.Subject)?.Since })
            .Concat(findings.Where(one => one.IsActive(now) && one.Finding.Severity > Severity.Info).Select(Of));
        return new(Sort(problems), jobs, examined, findings, reported);
    }

    private static int Rank(HealthProblem problem)
    {
        if (Array.IndexOf(Order, problem.Code) is >= 0 and var rank)
            return rank;
        return problem.Severity == Severity.Error ? Array.IndexOf(Order, OtherErrors) : Order.Length;
    }

    private static HealthProblem Of(KnownFinding known)
    {
        var finding = known.Finding;
        return new(finding.Code, JobHealthReader.JobOf(known), finding.Severity, finding.Message, Remedies.Of(finding)!)
        {
            Since = known.Since,
            Finding = finding,
        };
    }

    private IEnumerable<HealthProblem> OfDaemon(DaemonStatus? daemon)
    {
        if (daemon?.Configuration is { State: "failed", Message: { } error })
            yield return OfConfiguration(Severity.Error, error, "correct the file, then run: holdfast config reload");
        else if (daemon?.Configuration is { State: "after-runs", Message: { } delay })
            yield return OfConfiguration(Severity.Info, delay, "wait, or cancel the runs");
        else if (daemon?.Configuration is { State: "edited", Message: { } edit })
            yield return OfConfiguration(Severity.Info, edit, "holdfast config reload");
        else if (config.Jobs.Count == 0 && config.Stores.Any(store => store.Share is not null))
            yield return OfConfiguration(
                Severity.Info,
                "This node shares data with its cluster, and has no jobs of its own",
                "'holdfast cluster wait' shows whether the data has its copies"
            );
        else if (config.Jobs.Count == 0)
            yield return OfConfiguration(Severity.Info, daemon?.Configuration?.Message ?? "No jobs yet", "add a job");
        if (daemon?.Api?.Trouble is { } trouble)
        {
            const string Remedy = "set server.listen to another address or to 'off', then run: holdfast config reload";
            yield return new(ProblemCodes.ApiNotListening, "api", Severity.Warning, $"not listening: {trouble}", Remedy)
            {
                Summary = $"The API is not listening: {trouble}",
            };
        }
    }

    private HealthProblem OfConfiguration(Severity severity, string message, string remedy) =>
        new(ProblemCodes.ConfigNotApplied, config.File, severity, message, remedy) { Summary = message };

    private async Task<List<StoreHealth>> ExamineAsync(
        OpenStores stores,
        bool isWatched,
        CancellationToken cancellation
    )
    {
        await unavailableStores.LoadAsync(state.Events, cancellation);
        var examined = new List<StoreHealth>();
        foreach (var store in config.Stores)
        {
            var error = await StorePresence.LookAsync(store, stores, unavailableStores, cancellation);
            var opened = error is null ? (await stores.FindAsync(store.Name, cancellation)).Store : null;
            Capacity? capacity = null;
            IReadOnlyList<string> setBack = [];
            try
            {
                if (opened?.GetCapability<ICapacityStore>() is { } disk)
                    capacity = await disk.CapacityAsync(cancellation);
                // A daemon notices that by itself, and starts a run.
                if (!isWatched && opened?.GetCapability<IRepository>() is { } repository)
                    setBack = await repository.ListSetBackAsync(cancellation);
            }
            catch (StoreException e)
            {
                error = e;
            }
            var isAbsent = error is not null && store.Removable && StorePresence.IsAbsence(error);
            var absence = isAbsent ? unavailableStores.Find(store.Name) : null;
            examined.Add(
                new(store, error, absence, capacity)
                {
                    Facts = opened?.Facts,
                    SetBack = [.. setBack.Where(job => config.FindJob(job) is not null)],
                }
            );
        }
        return examined;
    }
}
