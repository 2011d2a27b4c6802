using Holdfast.Daemon.Configuration;
using Holdfast.State;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>
/// Marks a node that was recovered from its self-backup, until all its jobs have merged again.
/// Its records may be older than these databases and their copies.
/// </summary>
internal static class RecoveredMachine
{
    private const string Name = "cluster/merging-not-resumed";

    /// <summary>Marks a state, if it is that of a node.</summary>
    public static void Mark(string stateDirectory)
    {
        var file = Path.Combine(stateDirectory, Name);
        if (Directory.Exists(Path.GetDirectoryName(file)))
            AtomicFile.Write(file, [], UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    public static bool IsMarked(string stateDirectory) => File.Exists(Path.Combine(stateDirectory, Name));

    public static void UnmarkIfResumed(HoldfastConfig config)
    {
        if (IsMarked(config.StateDirectory) && !config.Jobs.Any(job => IsAwaited(config, job)))
            File.Delete(Path.Combine(config.StateDirectory, Name));
    }

    /// <summary>The job whose merged databases a shared store may still lack; null for none.</summary>
    public static JobConfig? FindAwaited(HoldfastConfig config, StoreConfig shared) =>
        config.Jobs.FirstOrDefault(job =>
            IsAwaited(config, job) && SharedData.MergedTreeOf(config, job) == shared.Share && !shared.IsRemote
        );

    /// <summary>Whether the merged databases of a job may still be absent, or lack games that only copies have.</summary>
    public static bool IsAwaited(HoldfastConfig config, JobConfig job) =>
        job.Kind == JobKind.Consolidate
        && IsMarked(config.StateDirectory)
        && SharedData.MergedTreeOf(config, job) is not null
        && !MergeRecord.Exists(config, job);
}
