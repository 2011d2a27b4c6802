using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>What the runs of a <see cref="JobRunner"/> work with.</summary>
internal sealed record RunServices(
    HoldfastConfig Config,
    IStateDb State,
    StoreOpener Stores,
    JobRequests Requests,
    RunIds Ids,
    LiveRuns Live,
    TimeProvider Time,
    RunnerOptions Options
)
{
    /// <summary>Determines the results of runs that could not start, or lost their store.</summary>
    public RunFailureHandler Failures { get; } =
        new(Config, State, Stores, Options.UnavailableStores ?? new UnavailableStores(Time, isLasting: false), Time);

    public TrashSweepSchedule Trash => new(Config, State, Time);

    public PartLocks PartLocks => new(Options.OpenLeases, Requests.Installation, Time, Options.Clock);

    /// <summary>
    /// The same for the run of a part of a job. The run of the whole job calls hooks and is published.
    /// </summary>
    public RunServices ForPart(JobConfig part, string destination, Func<bool> mayChange) =>
        new(
            Config,
            State,
            Stores.ForPart(part.Name, destination, mayChange),
            Requests,
            Ids.OfPart(part.Part!.Value.Number),
            Live,
            Time,
            Options with
            {
                Hooks = null,
                Reporter = null,
            }
        );
}

/// <summary>Optional services of a <see cref="JobRunner"/>.</summary>
internal sealed record RunnerOptions
{
    /// <summary>The number of entries from which a bucket is listed only once a day.</summary>
    public int LargeBucket { get; init; } = 10_000;

    /// <summary>Returns what does the work of a kind of job.</summary>
    public Func<JobKind, IJobKind> Kinds { get; init; } = _ => new SyncJob();

    /// <summary>Returns the configuration with filters that were edited since it was loaded; null if none were.</summary>
    public Func<HoldfastConfig?> FindEdited { get; init; } = () => null;

    /// <summary>Calls hooks before and after runs.</summary>
    public HookRunner? Hooks { get; init; }

    /// <summary>Publishes events about runs.</summary>
    public RunReporter? Reporter { get; init; }

    /// <summary>Updates <c>sync_state.db</c>.</summary>
    public SyncStateExport? SyncStateExport { get; init; }

    /// <summary>Orders the runs of each destination; null where the scheduler does.</summary>
    public StoreTurns? Turns { get; init; }

    /// <summary>Makes room in a destination, beyond what may be removed there anyway.</summary>
    public MakeRoom? MakeRoom { get; init; }

    /// <summary>Removable stores that are absent; null to detect them separately.</summary>
    public UnavailableStores? UnavailableStores { get; init; }

    /// <summary>Gives parts of jobs to this machine.</summary>
    public OpenLeases OpenLeases { get; init; } = job => new OwnLeases(job);

    /// <summary>Measures how long leases last, also while the machine sleeps.</summary>
    public TimeProvider Clock { get; init; } = BootClock.Instance;

    /// <summary>Random numbers for delays between retries.</summary>
    public Random? Random { get; init; }

    /// <summary>Called for each failed run that is repeated.</summary>
    public Action<string>? Retrying { get; init; }
}
