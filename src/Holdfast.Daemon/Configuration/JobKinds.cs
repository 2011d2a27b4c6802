using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Daemon.Configuration;

/// <summary>Kinds of job. What the program knows of each is in <see cref="JobKinds"/>.</summary>
public enum JobKind : byte
{
    /// <summary>Keeps destinations identical to a source.</summary>
    Mirror,

    /// <summary>Copies files from a source to destinations and never removes any there.</summary>
    Copy,

    /// <summary>Sets owners and modes in a store.</summary>
    Permissions,

    /// <summary>Compares stores with what is recorded of them.</summary>
    Verify,

    /// <summary>Copies files and keeps versions of what was replaced or deleted.</summary>
    Backup,

    /// <summary>Restores a sample of files and compares them with what is recorded.</summary>
    RestoreDrill,

    /// <summary>Backs up Holdfast's own configuration, state and keys, encrypted.</summary>
    SelfBackup,

    /// <summary>Compares a platform's record of its users' environments with their containers.</summary>
    Tracking,

    /// <summary>Finds directories of users who are gone, and moves them to a backup.</summary>
    Orphans,

    /// <summary>Keeps copies of shares on several nodes of the cluster.</summary>
    Replicate,

    /// <summary>Merges SQLite databases.</summary>
    Consolidate,

    /// <summary>Delivers the newest set of files to nodes of the cluster.</summary>
    Distribute,

    /// <summary>Moves old files to other stores, compressed.</summary>
    Archive,
}

/// <summary>
/// The list of the kinds of job. A kind with options or validation of its own has them in a file such as
/// <c>OrphansKind.cs</c>, and its work in a folder of <c>Daemon/Kinds</c>.
/// </summary>
public static class JobKinds
{
    /// <summary>All kinds, in the order in which they are listed for people.</summary>
    public static IReadOnlyList<JobKindInfo> All { get; } = [.. Enum.GetValues<JobKind>().Select(Describe)];

    /// <summary>What is known of a kind.</summary>
    public static JobKindInfo Of(JobKind kind) => All[(int)kind];

    /// <summary>The kind of a recorded run; null for runs that no job makes, such as <c>retention</c>.</summary>
    /// <param name="name">The kind as the run has it.</param>
    public static JobKindInfo? Find(string name) => All.FirstOrDefault(kind => kind.RecordedName == name);

// A kind without an entry is a compiler error (CS8509). This warning is about numbers that are no kind.
#pragma warning disable CS8524
    private static JobKindInfo Describe(JobKind kind) => kind switch
    {
        JobKind.Mirror => new(kind, "mirror", JobEffect.CopiesFiles)
        {
            Description = "keep an identical copy",
            Settings = ["from", "to", "trash"],
            Required = ["from", "to"],
            CreatePlanner = Mirror,
        },
        JobKind.Copy => new(kind, "copy", JobEffect.CopiesFiles)
        {
            Description = "copy new and changed files",
            Settings = ["from", "to", "trash"],
            Required = ["from", "to"],
            CreatePlanner = Mirror,
        },
        JobKind.Permissions => new(kind, "permissions", JobEffect.SetsPermissions)
        {
            Description = "enforce owner, group and modes",
            Settings = ["store"],
            Required = ["store"],
            CreatePlanner = input => new PermissionPlanner(JobRules.Permissions(input.Config, input.Job, input.Accounts), input.Destination),
        },
        JobKind.Verify => VerifyKind.Info,
        JobKind.Backup => new(kind, "backup", JobEffect.CopiesFiles)
        {
            Description = "copy with earlier versions",
            Settings = ["from", "to", "keep"],
            Required = ["from", "to"],
            CreatePlanner = Mirror,
            KeepsVersions = true,
            HasRetries = true,
        },
        JobKind.RestoreDrill => RestoreDrillKind.Info,
        JobKind.SelfBackup => SelfBackupKind.Info,
        JobKind.Tracking => TrackingKind.Info,
        JobKind.Orphans => OrphansKind.Info,
        JobKind.Replicate => ReplicateKind.Info,
        JobKind.Consolidate => ConsolidateKind.Info,
        JobKind.Distribute => DistributeKind.Info,
        JobKind.Archive => ArchiveKind.Info,
    };
#pragma warning restore CS8524

    /// <summary>The planner of jobs that copy files.</summary>
    internal static MirrorPlanner Mirror(PlannerInput input) =>
        new(JobRules.Mirror(input.Job, input.Now) with { Selects = input.Selects, Protecting = input.Protecting, ComparesAdopted = input.ComparesAdopted }, Fidelity.Common(input.Source!, input.Destination));
}
