using Holdfast.Adapters.Networking;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The status at one moment.</summary>
/// <param name="Row">The status without its runs.</param>
/// <param name="Jobs">All jobs.</param>
/// <param name="Runs">The latest runs, the newest first.</param>
/// <param name="Findings">Open findings, the most severe first.</param>
/// <param name="Reasons">The problems as sentences; empty when everything is healthy.</param>
/// <param name="Headlines">The same, with open findings only by their number.</param>
internal sealed record StatusSnapshot(
    StatusRow Row,
    IReadOnlyList<JobHealth> Jobs,
    IReadOnlyList<RunRecord> Runs,
    IReadOnlyList<KnownFinding> Findings,
    IReadOnlyList<string> Reasons,
    IReadOnlyList<string> Headlines
);

/// <summary>Shows the current problems as the status of commands, API, dashboard, metrics and reports.</summary>
internal sealed class StatusReader(
    HoldfastConfig config,
    IStateDb state,
    StoreOpening open,
    TimeProvider time,
    UnavailableStores? unavailableStores = null
)
{
    private const int RunsShown = 10;
    private const int FindingsShown = 10;
    private readonly ProblemCollector _collector = new(
        config,
        state,
        unavailableStores ?? new(time, isLasting: false),
        time
    );

    /// <summary>Runs the checks of the machine, if no daemon keeps their results as findings.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<HealthProblem>>>? CheckMachine { get; init; }

    /// <summary>The requests of this process. They are shown if it is the daemon.</summary>
    public RequestMeter? Meter { get; init; }

    /// <inheritdoc cref="ProblemCollector.CollectAsync"/>
    public async Task<StatusSnapshot> ReadAsync(DaemonStatus? daemon, bool isHeld, CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        // The checks read hundreds of small files, so they run beside the queries.
        var machine =
            daemon is null && CheckMachine is { } check ? Task.Run(() => check(cancellation), cancellation) : null;
        await using var stores = new OpenStores(OpenInTimeAsync, state.Stores);
        var (problems, jobs, examined, findings, _) = await _collector.CollectAsync(
            daemon,
            isHeld,
            stores,
            cancellation
        );
        if (machine is not null)
            problems = ProblemCollector.Sort([.. problems, .. await machine]);
        var storeRows = new List<StoreRow>();
        foreach (var store in examined)
        {
            var requests = daemon is null || Meter is null ? null : RequestUsage.Of(store.Store, Meter);
            storeRows.Add(await RowAsync(store, stores, cancellation) with { Requests = requests });
        }
        var active = findings.Where(one => one.IsActive(now)).ToArray();
        var activeFirst = active.Concat(findings.Where(one => !one.IsActive(now))).ToArray();
        var groups = FindingRows.Group(activeFirst, now);
        var row = new StatusRow
        {
            Version = ProgramVersion.Text,
            DaemonPid = daemon?.Pid,
            DaemonSince = daemon?.Since,
            ConfigFile = config.File,
            Configuration = daemon?.Configuration,
            StateDirectory = config.StateDirectory,
            Health = StatusSummary.HealthOf(problems.Select(problem => problem.Severity)),
            Problems =
            [
                .. problems
                    .Where(one => one.Severity > Severity.Info)
                    .DistinctBy(one => (one.Code, one.Subject))
                    .Select(RowOf),
            ],
            Errors = active.Count(one => one.Finding.Severity == Severity.Error),
            Warnings = active.Count(one => one.Finding.Severity == Severity.Warning),
            OpenGroups = groups
                .Select(group => group.Members[0])
                .Count(one => one.IsActive(now) && one.Finding.Severity > Severity.Info),
            Acknowledged = findings.Count(one => one.Finding.Severity > Severity.Info && !one.IsActive(now)),
            JobsRunning = daemon is null ? 0 : jobs.Count(job => job.Status.State is not ("paused" or "stopped")),
            JobsTotal = jobs.Count,
            EnvironmentSources = config.Environments.Count,
            IsClustered = ClusterIdentity.Exists(config.StateDirectory),
            Stores = storeRows,
            Jobs = [.. jobs.Select(job => job.Status)],
            Findings = [.. activeFirst.Take(FindingsShown).Select(one => FindingRows.Of(one, now))],
            FindingGroups = [.. groups.Take(FindingsShown).Select(group => FindingRows.Of(group, now))],
        };
        var lines = StatusSummary.Describe(problems, row).ToArray();
        return new(
            row with
            {
                Summary = lines.Length > 0 ? lines[0].Sentence : StatusSummary.DescribeHealthy(row, jobs, now),
            },
            jobs,
            // Snapshots of restic are recorded as runs, but tell nothing about what they did.
            [
                .. (await state.Runs.ListAsync(null, RunsShown * 20, cancellation))
                    .Where(run => Series.IsOfJob(run.Job))
                    .Take(RunsShown)
                    .Select(run => InterruptedRuns.AsShown(run, isHeld)),
            ],
            findings,
            [.. lines.Select(line => line.Sentence)],
            [.. lines.Select(line => line.Headline)]
        );
    }

    /// <summary>Reads the jobs that copy, distribute, merge or archive data of a cluster. No store is opened.</summary>
    public async Task<IReadOnlyList<ClusterJobRow>> ReadClusterJobsAsync(
        DaemonStatus? daemon,
        bool isHeld,
        CancellationToken cancellation
    ) =>
        [
            .. from one in (await _collector.CollectAsync(daemon, isHeld, null, cancellation)).Jobs
            where
                one.Job
                    is { Parts: > 1 }
                        or { Kind: JobKind.Replicate or JobKind.Distribute or JobKind.Consolidate or JobKind.Archive }
            select new ClusterJobRow
            {
                Name = one.Job.Name,
                Kind = one.Job.KindInfo.Name,
                Health = one.Status.Health,
                LastEnd = one.Status.LastEnd,
                Summary = one.LastEnded?.Message ?? one.Status.Problem ?? one.Status.Summary,
            },
        ];

    private ValueTask<IStore> OpenInTimeAsync(string name, bool writable, CancellationToken cancellation) =>
        AskInTimeAsync(name, token => open(name, writable, token), cancellation);

    // A run tries a stalled line again for minutes.
    private async ValueTask<T> AskInTimeAsync<T>(
        string name,
        Func<CancellationToken, ValueTask<T>> ask,
        CancellationToken cancellation
    )
    {
        if (config.FindStore(name) is not { IsRemote: true })
            return await ask(cancellation);
        using var limit = new CancellationTokenSource(StorePresence.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await ask(either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            var silence = StorePresence.Silent(name);
            // The next status does not wait again.
            unavailableStores?.Missed(name, silence.Cause);
            throw silence;
        }
    }

    private static ProblemRow RowOf(HealthProblem problem) =>
        new(
            problem.Code,
            problem.Subject,
            EventRecords.Word(problem.Severity),
            problem.Message,
            problem.Remedy,
            problem.Since
        );

    private async Task<StoreRow> RowAsync(StoreHealth health, OpenStores stores, CancellationToken cancellation)
    {
        var (store, error, absence, capacity) = health;
        var now = time.GetUtcNow();
        var opened = error is null ? (await stores.FindAsync(store.Name, cancellation)).Store : null;
        var disks = await state.Stores.DisksAsync(store.Name, cancellation);
        string? deltas = null;
        try
        {
            if (opened is not null)
                deltas = await AskInTimeAsync(
                    store.Name,
                    token => WholeFileRenewal.DescribeAsync(opened, now, token),
                    cancellation
                );
        }
        catch (StoreException e)
        {
            error = e;
        }
        string?[] messages =
        [
            absence?.Text ?? error?.Cause,
            disks.Count > 1 && disks.Any(disk => disk.CopiedAt is not null)
                ? DiskText.Of(disks, opened?.Facts, now)
                : null,
            deltas,
        ];
        var trouble = absence is null ? "failing" : "absent";
        return new()
        {
            Name = store.Name,
            Kind = store.Kind,
            Location = store.Location,
            State = error is null ? "present" : trouble,
            Message = string.Join("; ", messages.OfType<string>()) is { Length: > 0 } message ? message : null,
            AwaySince = absence?.Since,
            Disks =
                disks.Count > 1
                    ?
                    [
                        .. disks.Select(disk => new DiskRow(
                            disk.Name,
                            disk.Store.Uuid,
                            disk.Store.Uuid == opened?.Facts.Uuid,
                            disk.CopiedAt
                        )),
                    ]
                    : null,
            FreeBytes = capacity?.FreeBytes,
            SizeBytes = capacity?.TotalBytes,
        };
    }
}
