using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Converts configured jobs for the scheduler.</summary>
internal static class JobSchedule
{
    private const int RunsRead = 100;
    private static readonly TimeSpan CheckCopies = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(1);
    private static readonly RunPace ServerPace = new(TimeSpan.FromSeconds(30), Burst: 20);
    private static readonly TimeSpan SlowestPace = TimeSpan.FromMinutes(2);

    public static IReadOnlyList<ScheduledJob> Of(HoldfastConfig config) => [.. config.Jobs.Select(job => Of(config, job))];

    /// <summary>The same, with what is recorded of earlier runs.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="runs">The recorded runs.</param>
    /// <param name="owed">Jobs that were due when the previous configuration was replaced.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async ValueTask<IReadOnlyList<ScheduledJob>> ReadAsync(HoldfastConfig config, IRuns runs, IReadOnlySet<string> owed, CancellationToken cancellation)
    {
        var jobs = new List<ScheduledJob>();
        foreach (var job in Of(config))
        {
            jobs.Add(job with { LastRun = job.Cron is null ? null : await LastRunAsync(config.Jobs.First(one => one.Name == job.Name), runs, cancellation), IsOwed = owed.Contains(job.Name) });
        }
        return jobs;
    }

    // Of several destinations, the one that has waited longest decides whether a run was missed.
    private static async ValueTask<DateTimeOffset?> LastRunAsync(JobConfig job, IRuns runs, CancellationToken cancellation)
    {
        var full = (await runs.ListAsync(job.Name, RunsRead, cancellation)).Where(run => run.WasFull && run.Trigger != RunTrigger.Plan);
        var latest = full.GroupBy(run => run.Destination, StringComparer.Ordinal).Select(group => group.MaxBy(run => run.Started)!).ToArray();
        return latest.Length == 0 ? null : latest.Min(run => IsUnfinished(run) ? DateTimeOffset.UnixEpoch : run.Started);

        // Such a backup has missed its time too. Jobs that remove data wait for their next one.
        bool IsUnfinished(RunRecord run) =>
            job.Kind == JobKind.Backup && run is { Trigger: RunTrigger.Schedule, State: RunState.Running or RunState.Failed or RunState.Cancelled };
    }

    private static ScheduledJob Of(HoldfastConfig config, JobConfig job) => new()
    {
        Name = job.Name,
        Every = job.Every ?? (job is { Kind: JobKind.Replicate, Cron: null } ? CheckCopies : null),
        Cron = job.Cron is null ? null : CronExpression.Parse(job.Cron),
        Zone = config.TimeZone,
        After = job.After,
        // Destinations are not watched, since most changes there are made by the job itself; rescans find the others.
        Watches = !job.IsReadOnly && config.Watches(job) ? WatchesOf(job) : [],
        Windows = new TimeWindows([.. job.Windows.Select(WindowShape.Read).OfType<TimeWindow>()], config.TimeZone),
        Rescan = job.Rescan,
        Settle = job.Settle,
        Filters = job.Filters,
        LongestWait = job.CopiesFiles ? job.Every ?? DefaultWait : null,
        Paces = PacesOf(config, job),
        RemoteStores = [.. job.To.Where(store => config.FindStore(store) is { IsRemote: true, Repository: null })],
        // With cron and without watching, the fixed times are the only ones.
        AtStart = !job.IsReadOnly && (job.Cron is null || config.Watches(job)),
        Destinations = job.HasOwnTurns ? JobRequests.DestinationsOf(job) : [],
        Backoff = job.Backoff,
        MaxAttempts = job.MaxAttempts,
        Mutates = job.IsReadOnly ? [] : [.. JobRequests.DestinationsOf(job).Union(job.To, StringComparer.Ordinal)],
        Reads = job.KindInfo.Effect is JobEffect.ReplicatesShares or JobEffect.DistributesSets ? [] : job.IsReadOnly ? [.. SourceList.StoresOf(job.From ?? job.Store), .. job.To] : job.Sources,
    };

    // Each run leaves files in a repository, and sends requests to a server. Only backups wait for the latter:
    // other jobs also bring data to safety from machines that are about to vanish.
    private static Dictionary<string, RunPace> PacesOf(HoldfastConfig config, JobConfig job)
    {
        var paces = new Dictionary<string, RunPace>();
        foreach (var store in job.To.Where(_ => job.CopiesFiles).Select(config.FindStore).OfType<StoreConfig>())
        {
            if (store.Repository is not null) paces[store.Name] = new RunPace(job.Every ?? DefaultWait, Burst: 1);
            else if (store.IsRemote && job.Kind == JobKind.Backup && !(job.Every < ServerPace.Interval))
                paces[store.Name] = ServerPace with { Interval = job.Every > SlowestPace ? SlowestPace : job.Every ?? ServerPace.Interval };
        }
        return paces;
    }

    // Each store of a list has its own watcher, so that one which is away does not hide the changes of the others.
    private static string[] WatchesOf(JobConfig job) =>
        SourceList.Is(job.From) ? [.. job.Sources.Select(name => SourceList.NameOf([name]))] : [(job.From ?? job.Store)!];
}
