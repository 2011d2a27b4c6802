using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The status at one moment.</summary>
/// <param name="Row">What goes on the screen; its runs and findings are those below.</param>
/// <param name="Jobs">The jobs by what is recorded of them.</param>
/// <param name="Runs">The latest runs, the newest first.</param>
/// <param name="Findings">Open findings, the most severe first.</param>
/// <param name="Reasons">Every problem as a sentence, the most severe kind first; empty when everything is healthy.</param>
public sealed record StatusSnapshot(
    StatusRow Row, IReadOnlyList<JobHealth> Jobs, IReadOnlyList<RunRecord> Runs, IReadOnlyList<KnownFinding> Findings, IReadOnlyList<string> Reasons)
{
    /// <summary>The same problems, with open findings only by their number.</summary>
    public IReadOnlyList<string> Headlines { get; init; } = [];
}

/// <summary>Reads the status with a few queries of the state and one of each store's file system. No tree is listed.</summary>
/// <param name="config">The configuration.</param>
/// <param name="state">What is recorded.</param>
/// <param name="open">Opens stores.</param>
/// <param name="time">The clock.</param>
/// <param name="unavailableStores">Which removable stores are away; null to check that now.</param>
public sealed class StatusReader(HoldfastConfig config, IStateDb state, StoreOpening open, TimeProvider time, UnavailableStores? unavailableStores = null)
{
    private readonly UnavailableStores _unavailableStores = unavailableStores ?? new UnavailableStores(time, isLasting: false);
    private const int RunsShown = 10;
    private const int FindingsCounted = 5000;
    private const int FindingsShown = 10;

    /// <summary>Reads.</summary>
    /// <param name="daemon">What a running daemon knows of itself; null when none runs.</param>
    /// <param name="isHeld">Whether a process, daemon or not, holds the state and may be at work.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<StatusSnapshot> ReadAsync(DaemonStatus? daemon, bool isHeld, CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        var findings = await FindingsAsync(daemon, cancellation);
        await _unavailableStores.LoadAsync(state.Events, cancellation);
        var stores = await StoresAsync(cancellation);
        var jobs = await JobsAsync(config.Jobs, findings, daemon, isHeld, cancellation);
        var active = findings.Where(open => open.IsActive(now)).ToArray();
        var runs = await state.Runs.ListAsync(null, RunsShown, cancellation);
        var row = new StatusRow
        {
            Version = ProgramVersion.Text,
            DaemonPid = daemon?.Pid,
            DaemonSince = daemon?.Since,
            ConfigFile = config.File,
            Configuration = daemon?.Configuration,
            StateDirectory = config.StateDirectory,
            Health = "healthy",
            Errors = active.Count(open => open.Finding.Severity == Severity.Error),
            Warnings = active.Count(open => open.Finding.Severity == Severity.Warning),
            OpenGroups = FindingRows.Group(active.Where(open => open.Finding.Severity > Severity.Info), now).Count,
            Acknowledged = findings.Count(open => open.Finding.Severity > Severity.Info && !open.IsActive(now)),
            Stores = stores,
            Jobs = [.. jobs.Select(job => job.Status)],
            Findings = [.. active.Concat(findings.Except(active)).Take(FindingsShown).Select(open => FindingRows.Of(open, now))],
            FindingGroups = [.. FindingRows.Group(active.Concat(findings.Except(active)), now).Take(FindingsShown).Select(group => FindingRows.Of(group, now))],
        };
        row = row with { JobsRunning = daemon is null ? 0 : row.Jobs.Count(job => job.State is not ("paused" or "stopped")), JobsTotal = row.Jobs.Count, EnvironmentSources = config.Environments.Count, IsClustered = ClusterIdentity.Exists(config.StateDirectory) };
        var problems = StatusSummary.Problems(config, row, jobs, now);
        row = row with { Health = HealthWord.Of(problems.Select(problem => problem.Severity)), Summary = problems.Count > 0 ? problems[0].Sentence : StatusSummary.Healthy(config, row, jobs, now) };
        return new StatusSnapshot(row, jobs, runs, findings, [.. problems.Select(problem => problem.Sentence)])
        {
            Headlines = [.. problems.Select(problem => problem.Headline)],
        };
    }

    /// <summary>Reads the jobs that copy, distribute, merge or archive data of a cluster. No store is opened.</summary>
    /// <param name="daemon">What a running daemon knows of itself; null when none runs.</param>
    /// <param name="isHeld">Whether a process holds the state and may be at work.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<IReadOnlyList<ClusterJobRow>> ReadClusterJobsAsync(DaemonStatus? daemon, bool isHeld, CancellationToken cancellation)
    {
        var wanted = config.Jobs.Where(job => job.Parts > 1 || job.Kind is JobKind.Replicate or JobKind.Distribute or JobKind.Consolidate or JobKind.Archive);
        var jobs = await JobsAsync(wanted, await FindingsAsync(daemon, cancellation), daemon, isHeld, cancellation);
        return
        [
            .. wanted.Zip(jobs).Select(one => new ClusterJobRow
            {
                Name = one.First.Name,
                Kind = one.First.KindInfo.Name,
                Health = one.Second.Status.Health,
                LastEnd = one.Second.Status.LastEnd,
                Summary = one.Second.LastEnded?.Message ?? one.Second.Status.Problem ?? one.Second.Status.Summary,
            }),
        ];
    }

    // Only a daemon looks at the machine again and again: what one that no longer runs saw there may be over.
    private async Task<KnownFinding[]> FindingsAsync(DaemonStatus? daemon, CancellationToken cancellation) =>
        [.. (await OpenFindings.ReadAsync(config, state, FindingsCounted, cancellation)).Where(one => daemon is not null || !MachineFindings.Contains(one.Job))];

    private async Task<List<JobHealth>> JobsAsync(IEnumerable<JobConfig> jobs, KnownFinding[] findings, DaemonStatus? daemon, bool isHeld, CancellationToken cancellation)
    {
        var reader = new JobHealthReader(config, state, _unavailableStores) { HasDaemon = daemon is not null, IsStateHeld = isHeld, Activities = daemon?.Jobs ?? [] };
        var found = new List<JobHealth>();
        foreach (var job in jobs) found.Add(await reader.ReadAsync(job, findings, time.GetUtcNow(), cancellation));
        return found;
    }

    private async Task<IReadOnlyList<StoreRow>> StoresAsync(CancellationToken cancellation)
    {
        await using var stores = new OpenStores(open, state.Stores);
        var rows = new List<StoreRow>();
        foreach (var store in config.Stores)
        {
            var problem = await StorePresence.LookAsync(store, stores, _unavailableStores, cancellation);
            var absence = problem is not null && store.Removable && StorePresence.IsAbsence(problem) ? _unavailableStores.Find(store.Name) : null;
            var trouble = absence is null ? "failing" : "absent";
            var row = new StoreRow
            {
                Name = store.Name,
                Kind = store.Kind,
                Location = store.Location,
                State = problem is null ? "present" : trouble,
                Message = absence?.Text ?? problem?.Cause,
                AwaySince = absence?.Since,
            };
            var opened = problem is null ? (await stores.FindAsync(store.Name, cancellation)).Store : null;
            if (await state.Stores.DisksAsync(store.Name, cancellation) is { Count: > 1 } disks)
            {
                row = row with
                {
                    Message = string.Join("; ", new[] { row.Message, DiskText.Of(disks, opened?.Facts, time.GetUtcNow()) }.OfType<string>()),
                    Disks = [.. disks.Select(disk => new DiskRow(disk.Name, disk.Store.Uuid, disk.Store.Uuid == opened?.Facts.Uuid, disk.CopiedAt))],
                };
            }
            if (opened is not null && await WholeFileRenewal.DescribeAsync(opened, time.GetUtcNow(), cancellation) is { } changed)
                row = row with { Message = string.Join("; ", new[] { row.Message, changed }.OfType<string>()) };
            if (opened?.GetCapability<ICapacityStore>() is { } room)
            {
                var capacity = await room.CapacityAsync(cancellation);
                row = row with { FreeBytes = capacity.FreeBytes, SizeBytes = capacity.TotalBytes };
            }
            rows.Add(row);
        }
        return rows;
    }
}
