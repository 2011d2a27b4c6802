using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Daemon.Configuration;

/// <summary>What jobs change in stores.</summary>
public enum JobEffect
{
    /// <summary>They only read.</summary>
    None,

    /// <summary>They write files of the store <c>from</c> to the stores <c>to</c>.</summary>
    CopiesFiles,

    /// <summary>They set owners and modes in the store <c>store</c>.</summary>
    SetsPermissions,

    /// <summary>They write archives of Holdfast's own state to the stores <c>to</c>.</summary>
    WritesArchives,

    /// <summary>They remove containers that were never started, through the API of the platform <c>platform</c>.</summary>
    CleansEnvironments,

    /// <summary>They tell nodes of the cluster which shares to copy to their stores <c>to</c>.</summary>
    ReplicatesShares,

    /// <summary>They tell nodes of the cluster which set of the share <c>from</c> belongs into those of their stores that <c>to</c> chooses.</summary>
    DistributesSets,

    /// <summary>They back up directories of the store <c>store</c> to the stores <c>to</c>, and remove them.</summary>
    RemovesDirectories,

    /// <summary>They merge databases of the store <c>from</c> into databases of the store <c>to</c>, which is the same one unless it is set.</summary>
    MergesDatabases,
}

/// <summary>What the program knows of a kind of job.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Name">Its name in configurations and messages.</param>
/// <param name="Effect">What its jobs change.</param>
public sealed record JobKindInfo(JobKind Kind, string Name, JobEffect Effect)
{
    /// <summary>Whether several nodes can do such a job in parts.</summary>
    public bool MayHaveParts => Kind is JobKind.Copy or JobKind.Backup or JobKind.Mirror;

    /// <summary>What such a job does, for people who choose a kind.</summary>
    public required string Description { get; init; }

    /// <summary>Its name in records of runs and in JSON, which never changes. Configurations may use it too.</summary>
    public string RecordedName { get => field ?? Name; init; }

    /// <summary>The stores that such a job has, and <c>keep</c> and <c>trash</c>. What its jobs do decides about other fields, see <see cref="JobFields"/>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Those of <see cref="Settings"/> that must be present.</summary>
    public IReadOnlyList<string> Required { get; init; } = [];

    /// <summary>Options that only this kind has, with their defaults; null for none.</summary>
    public JobOptions? Options { get; init; }

    /// <summary>The fields that are read into <see cref="Options"/>.</summary>
    internal IReadOnlyList<Field> OptionFields { get; init; } = [];

    /// <summary>The field after which <see cref="OptionFields"/> are listed in forms and in the documentation; null for the end.</summary>
    internal string? OptionsFollow { get; init; }

    /// <summary>Reports settings that cannot work for this kind; optional.</summary>
    internal Action<JobConfig, SectionCheck>? Validate { get; init; }

    /// <summary>Creates the planner of a run; null for kinds that do not compare trees.</summary>
    public Func<PlannerInput, IPlanner>? CreatePlanner { get; init; }

    /// <summary>Why such a job cannot be planned without being run; null when it can.</summary>
    public string? NotPlannable { get; init; }

    /// <summary>Whether its jobs check what another job copied, by the records of that job.</summary>
    public bool ChecksAnotherJob { get; init; }

    /// <summary>Whether destinations keep versions of what was replaced or deleted.</summary>
    public bool KeepsVersions { get; init; }

    /// <summary>Whether its jobs remove files from the store they read, once their copies are verified.</summary>
    public bool RemovesSource { get; init; }

    /// <summary>Whether its jobs run when files change in the store they read.</summary>
    public bool CanWatch => Effect is JobEffect.CopiesFiles or JobEffect.SetsPermissions && !RemovesSource;

    /// <summary>Interval of its jobs if they have no schedule; null for none.</summary>
    public TimeSpan? DefaultInterval { get; init; }

    /// <summary>Whether a command repeats runs after temporary errors, as <c>retries</c> and <c>backoff</c> say.</summary>
    public bool HasRetries { get; init; }
}

/// <summary>What the planner of a run is created from.</summary>
/// <param name="Config">The configuration.</param>
/// <param name="Job">The job.</param>
/// <param name="Accounts">Users and groups by name.</param>
/// <param name="Now">When the run begins.</param>
/// <param name="Source">What the source can represent; null for a job on one store.</param>
/// <param name="Destination">What the destination can represent.</param>
/// <param name="Known">For a check, the open findings of earlier checks and of the job that copies the files.</param>
public sealed record PlannerInput(
    HoldfastConfig Config, JobConfig Job, IAccounts Accounts, DateTimeOffset Now, Fidelity? Source, Fidelity Destination, IReadOnlyList<Finding> Known)
{
    /// <summary>For a check, the job that copied the files.</summary>
    public JobConfig? Writer { get; init; }

    /// <summary>For a check, a number that grows by one with each day on which it runs; null for the number of the day.</summary>
    public int? Turn { get; init; }

    /// <summary>See <see cref="MirrorRules.ComparesAdopted"/>.</summary>
    public bool ComparesAdopted { get; init; }

    /// <summary>See <see cref="MirrorRules.Protecting"/>.</summary>
    public ILookup<TreePath, Entry>? Protecting { get; init; }

    /// <summary>The files that are copied; null for all that the job includes.</summary>
    public Func<TreePath, bool>? Selects { get; init; }
}
