using System.Globalization;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>How far a recovered node has got with fetching the files of one of its shares.</summary>
internal enum FetchStage
{
    Awaited,
    Begun,
    Done,
}

/// <summary>
/// Marks a node that was recovered from its self-backup, until it has its shares, and all its jobs have merged again.
/// Its records may be older than these databases and their copies.
/// </summary>
internal static class RecoveredMachine
{
    private const string Name = "cluster/merging-not-resumed";

    // Has a file for each share and stage.
    private const string Shares = "cluster/shares-not-fetched";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Marks a state, if it is that of a node.</summary>
    public static void Mark(string stateDirectory)
    {
        var file = Path.Combine(stateDirectory, Name);
        if (!Directory.Exists(Path.GetDirectoryName(file)))
            return;
        AtomicFile.Write(file, [], OwnerOnly);
        RemoveStages(stateDirectory);
        Directory.CreateDirectory(Path.Combine(stateDirectory, Shares), OwnerOnly | UnixFileMode.UserExecute);
    }

    public static bool IsMarked(string stateDirectory) => File.Exists(Path.Combine(stateDirectory, Name));

    public static void UnmarkIfResumed(HoldfastConfig config)
    {
        if (
            IsMarked(config.StateDirectory)
            && FindUnfetched(config) is []
            && !config.Jobs.Any(job => IsAwaited(config, job))
        )
            File.Delete(Path.Combine(config.StateDirectory, Name));
    }

    /// <summary>The local shares, and stores with merged databases, that may still lack their files.</summary>
    public static List<StoreConfig> FindUnfetched(HoldfastConfig config) =>
        !Directory.Exists(Path.Combine(config.StateDirectory, Shares))
            ? []
            :
            [
                .. config
                    .Stores.Concat(SharedData.MergedShares(config).Select(merged => merged.Store))
                    .Where(store =>
                        store is { Share: not null, IsLocal: true }
                        && FindKeeping(config, store.Share) is not null
                        && StageOf(config, store) != FetchStage.Done
                    ),
            ];

    public static FetchStage StageOf(HoldfastConfig config, StoreConfig shared) =>
        Enum.GetValues<FetchStage>().LastOrDefault(stage => File.Exists(FileOf(config, shared, stage)));

    public static void Note(HoldfastConfig config, StoreConfig shared, FetchStage stage) =>
        AtomicFile.Write(FileOf(config, shared, stage), [], OwnerOnly);

    public static void EndFetching(HoldfastConfig config)
    {
        RemoveStages(config.StateDirectory);
        UnmarkIfResumed(config);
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

    /// <summary>The job that keeps copies of a tree; null for none.</summary>
    public static JobConfig? FindKeeping(HoldfastConfig config, string tree) =>
        config.Jobs.FirstOrDefault(job =>
            job.Kind == JobKind.Replicate && job.OptionsOf<ReplicateOptions>().Shares.Contains(HostTree.ShareOf(tree))
        );

    /// <summary>The name for the copy of a lost file whose own name another file has taken.</summary>
    public static TreePath NameBeside(TreePath path, long modified)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(modified / 1_000_000);
        var suffix = time.ToString(".yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        return TreePath.FromBytes([.. path.Bytes, .. Encoding.ASCII.GetBytes(suffix)]);
    }

    private static string FileOf(HoldfastConfig config, StoreConfig shared, FetchStage stage) =>
        Path.Combine(config.StateDirectory, Shares, $"{shared.Share}.{stage}");

    private static void RemoveStages(string stateDirectory)
    {
        var stages = Path.Combine(stateDirectory, Shares);
        PrivateTree.RemoveIfThere(Path.GetDirectoryName(stages)!, Path.GetFileName(stages));
    }
}
