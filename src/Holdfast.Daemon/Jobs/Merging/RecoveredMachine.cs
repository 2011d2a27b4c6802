using Holdfast.Daemon.Configuration;
using Holdfast.State;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>
/// Marks a node that was recovered from its self-backup, until all its jobs have their merged databases back.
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

    /// <summary>
    /// Whether a job has yet to look for copies of its merged databases, which it does before it first merges on a
    /// machine. Its notes show that it has. A job with an interval does that when the daemon starts.
    /// </summary>
    public static bool IsAwaited(HoldfastConfig config, JobConfig job) =>
        job.Kind == JobKind.Consolidate
        && SharedData.MergedTreeOf(config, job) is not null
        && !Path.Exists(Path.Combine(config.StateDirectory, MergeRecord.Directory, job.Name))
        && (job.Every is not null || IsMarked(config.StateDirectory));
}
