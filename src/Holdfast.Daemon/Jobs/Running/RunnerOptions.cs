using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Runs a kind of job that has no planner.</summary>
public delegate Task<RunRecord> SpecialRun(JobConfig job, RunRecord run, CancellationToken cancellation);

/// <summary>Adds the checks of other nodes' copies in a store to a run of a verify job.</summary>
/// <param name="job">The verify job.</param>
/// <param name="own">Makes the run itself.</param>
/// <param name="store">Name of the store.</param>
/// <param name="cancellation">Cancels the checks.</param>
/// <returns>The run; null if the store has no such copies, and nothing was done.</returns>
internal delegate Task<RunRecord?> CheckCopies(
    JobConfig job, Func<Task<RunRecord>> own, string store, CancellationToken cancellation);

/// <summary>Optional parts of a <see cref="JobRunner"/>.</summary>
public sealed record RunnerOptions
{
    /// <summary>Calls hooks before and after runs; null for none.</summary>
    internal HookRunner? Hooks { get; init; }

    /// <summary>Publishes events about runs; null for none.</summary>
    internal RunReporter? Reporter { get; init; }

    /// <summary>Updates <c>sync_state.db</c>; null when there is none.</summary>
    public SyncRecords? Records { get; init; }

    /// <summary>Runs the kinds of job that have no planner.</summary>
    public IReadOnlyDictionary<JobKind, SpecialRun> Runners { get; init; } = new Dictionary<JobKind, SpecialRun>();

    /// <summary>Finds databases that are merged; null where no job asks.</summary>
    internal FindMerged? FindMerged { get; init; }

    /// <summary>Archives copies of other nodes' data; null where there are none.</summary>
    internal ArchiveCopies? ArchiveCopies { get; init; }

    /// <summary>Verifies copies of other nodes' data; null where there are none.</summary>
    internal CheckCopies? CheckCopies { get; init; }

    /// <summary>Checks versions and catalogs, and repairs them; null to check current files only.</summary>
    internal CheckKept? CheckKept { get; init; }

    /// <summary>Orders the runs of each destination; null where the scheduler does.</summary>
    internal StoreTurns? Turns { get; init; }

    /// <summary>Makes room in a destination, beyond what may be removed there anyway; null for nobody.</summary>
    internal MakeRoom? MakeRoom { get; init; }

    /// <summary>Removable stores that are absent; null to detect them separately.</summary>
    public UnavailableStores? UnavailableStores { get; init; }

    /// <summary>Gives parts of jobs to this machine; null to do all of them.</summary>
    internal OpenLeases? OpenLeases { get; init; }

    /// <summary>Measures how long leases last, also while the machine sleeps.</summary>
    internal TimeProvider Clock { get; init; } = BootClock.Instance;

    /// <summary>Random numbers for delays between retries.</summary>
    public Random? Random { get; init; }

    /// <summary>Called for each failed run that is repeated; optional.</summary>
    public Action<string>? Retrying { get; init; }
}
