using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>Reads everything from which the health of a job is computed.</summary>
/// <param name="config">The configuration.</param>
/// <param name="state">What is recorded.</param>
/// <param name="unavailableStores">Which removable stores are disconnected.</param>
internal sealed class JobHealthReader(HoldfastConfig config, IStateDb state, UnavailableStores unavailableStores)
{
    private const int CountedRuns = 20;

    // Findings of files that the destination lacks, or has as they were.
    private static readonly string[] Incomplete = ["failed", "changed", Finding.Unlisted, Finding.NotCopied];

    private readonly JobSwitches _switches = new(config.StateDirectory);
    private IReadOnlyList<RunRecord>? _restores;

    /// <summary>Null when none runs.</summary>
    public DaemonStatus? Daemon { get; init; }

    /// <inheritdoc cref="JobHealth.IsStateHeld"/>
    public bool IsStateHeld { get => field || Daemon is not null; init; }

    /// <summary>The answers of the stores; empty if none was asked.</summary>
    public IReadOnlyList<StoreHealth> Stores { get; init; } = [];

    public async ValueTask<JobHealth> ReadAsync(JobConfig job, IReadOnlyList<KnownFinding> findings, bool wasLate, DateTimeOffset now, CancellationToken cancellation)
    {
        var time = await state.Runs.TimeAsync(now, cancellation);
        var entries = new Dictionary<string, long>(StringComparer.Ordinal);
        // Of a job in parts, this node has the records of those that it did.
        foreach (var name in job.Parts > 1 ? Enumerable.Range(1, job.Parts).Select(part => job.OfPart(part).Name) : [job.Name])
        {
            foreach (var same in (await state.Baselines.PairsAsync(name, cancellation)).GroupBy(pair => pair.Store, StringComparer.Ordinal))
                entries[same.Key] = entries.GetValueOrDefault(same.Key) + same.Last().Pair.Entries;
        }
        var sourceAbsence = job.From is { } from ? unavailableStores.Find(from) : null;
        var runs = await state.Runs.ListAsync(job.Name, CountedRuns, cancellation);
        var destinations = new List<DestinationHealth>();
        foreach (var store in JobRequests.DestinationsOf(job))
        {
            var past = await state.Runs.PastAsync(job.Name, store, cancellation);
            var absence = unavailableStores.Find(store);
            destinations.Add(new DestinationHealth(store, past, time)
            {
                Absence = absence,
                Exchanged = await FindExchangedAsync(job, store, past, cancellation),
                LatestPartial = runs.FirstOrDefault(run => run.Destination == store && run.State == RunState.Partial),
                IsWaiting = (absence ?? sourceAbsence) is not null,
                BackSince = new[] { store, job.From }.OfType<string>().Select(name => unavailableStores.BackSince(name)).Where(since => since <= now).Max(),
                Entries = entries.GetValueOrDefault(store),
                Missing = findings.Count(one => one.Job == job.Name && one.Finding.Store == store && Incomplete.Contains(one.Finding.Code) && one.IsActive(now)),
                IsAcknowledged = past.LatestResult is { State: RunState.Partial } partial && IsAcknowledged(partial, findings, now),
            });
        }
        var activity = Daemon?.Jobs.FirstOrDefault(one => one.Name == job.Name);
        return new JobHealth(config, job, destinations, time)
        {
            SourceAbsence = sourceAbsence,
            Removal = job.KindInfo.RemovesSource ? (await state.Runs.PastAsync(job.Name, job.From!, cancellation)).Question : null,
            Findings = [.. findings.Where(one => JobOf(one) == job.Name && one.IsActive(now) && one.Finding.Severity > Severity.Info)],
            UnfinishedRestore = await FindUnfinishedRestoreAsync(job, runs, cancellation),
            RecordedFailures = runs.Where(run => !run.IsPlanOnly).TakeWhile(run => run.State == RunState.Failed).Count(),
            Activity = activity,
            Hold = activity?.Hold ?? _switches.Load(job.Name).At(now),
            ScheduledFor = Daemon?.ConfiguredFor,
            WasLate = wasLate,
            IsStateHeld = IsStateHeld,
        };
    }

    /// <summary>The job of a finding, also if a check of the job or one of its parts reported it.</summary>
    public static string JobOf(KnownFinding one)
    {
        var name = FindingOwners.JobOf(one.Job);
        return SharePart.ShareOf(name) ?? name;
    }

    // No run has reached a disk that is connected while the job is paused, or while its source cannot be opened.
    private async ValueTask<ExchangedDisk?> FindExchangedAsync(JobConfig job, string store, RunPast past, CancellationToken cancellation) =>
        Stores.FirstOrDefault(one => one.Store.Name == store)?.Facts is { } connected && connected.Uuid != past.StoreUuid
        && (await StoresBefore.ReadAsync(state.Stores, cancellation)).IsAnother(connected, past.StoreUuid)
            ? new ExchangedDisk(await state.Runs.LastFullSuccessAsync(job.Name, store, connected.Uuid, cancellation))
            : null;

    // The next run of the job finds out whether the source is complete, and asks if it is not.
    private async ValueTask<RunRecord?> FindUnfinishedRestoreAsync(JobConfig job, IEnumerable<RunRecord> runs, CancellationToken cancellation)
    {
        var looked = runs.FirstOrDefault(run => run is { IsPlanOnly: false, State: RunState.Succeeded or RunState.Partial or RunState.Refused })?.Started;
        _restores ??= await state.Runs.ListAsync(RunRecord.RestoreKind, CountedRuns, cancellation);
        return _restores
            .Where(run => job.CopiesFiles && !run.IsPlanOnly && job.Sources.Contains(run.Destination) && !(looked > run.Started))
            .DistinctBy(run => run.Destination)
            .FirstOrDefault(run => run.State == RunState.Cancelled || run.Reasons.HasFlag(RunReasons.Interrupted) || (run.State == RunState.Running && !IsStateHeld));
    }

    // Only if every failure is known: one more than was acknowledged is news.
    private static bool IsAcknowledged(RunRecord run, IReadOnlyList<KnownFinding> findings, DateTimeOffset now)
    {
        var own = findings.Where(one => one.Job == run.Job && one.Finding.Store == run.Destination && one.Finding.Severity > Severity.Info).ToArray();
        return own.Length > 0 && run.Tally.Changed == 0 && run.Tally.Failed <= own.Count(one => one.Finding.Code == "failed") && !own.Any(one => one.IsActive(now));
    }
}
