using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>The names of what this machine notes about a repository. Times are seconds since 1970-01-01 UTC.</summary>
internal static class Notes
{
    /// <summary>A day in seconds.</summary>
    public const long Day = 86_400;

    /// <summary>Whether there is something to prune.</summary>
    public const string HasGarbage = "garbage";

    /// <summary>Whether a run has filled the store since it was pruned.</summary>
    public const string HasOverflowed = "overflowed";

    /// <summary>Whether data of a purged path is left.</summary>
    public const string HasPurged = "purged";

    /// <summary>Whether a check has found snapshots damaged that can be written again.</summary>
    public const string HasDamagedSnapshots = "damaged-snapshots";

    /// <summary>When snapshots of a job of this machine were last found to be gone.</summary>
    public const string LostSnapshots = "lost-snapshots";

    /// <summary>When pruning last came to its end.</summary>
    public const string Pruned = "pruned";

    /// <summary>Whether pruning last stopped because snapshots lack data.</summary>
    public const string PruningBlocked = "blocked";

    /// <summary>Since when damaged trees keep expired snapshots from being deleted; 0 if none do.</summary>
    public const string AwaitsRepair = "awaits-repair";

    /// <summary>When a lock could last not be deleted; 0 if the last one could.</summary>
    public const string LeftLock = "left-lock";

    /// <summary>When a snapshot could last not be deleted; 0 if the last one could.</summary>
    public const string DeletionDenied = "denied";

    /// <summary>When the index was last compared with the list of packs.</summary>
    public const string Listed = "listed";

    /// <summary>The size of the reserve that this machine has created; 0 if there may be none.</summary>
    public const string Reserve = "reserve";

    /// <summary>The bytes that all packs are estimated to have room for, and when the store last refused one.</summary>
    public const string Quota = "quota";

    /// <summary>Whether this machine has released a lock, and could not delete it.</summary>
    public static string AbandonedOf(ObjectId held) => $"abandoned/{held}";

    /// <summary>The steady time since which a rule limits the age of a snapshot of deleted files.</summary>
    public static string LimitedOf(SnapshotFile snapshot) => $"limited/{snapshot.Id}";

    /// <summary>The generation of the index in which the rows and the last tree of a pair were found complete.</summary>
    public static string CheckedOf(SyncPair pair) => $"checked/{pair.Job}";

    /// <summary>Since when a lock that looks stale by the clock of this machine, or a pack without a time, is known to exist.</summary>
    public static string SeenOf(ObjectId file) => $"seen/{file}";

    /// <summary>The numbers of the snapshots of a series that this machine last began to delete.</summary>
    public static string ExpiredOf(string series) => $"expired/{series}";

    /// <summary>Whether the last run of a job had no room for all files.</summary>
    public static string FullOf(string job) => $"full/{job}";
}
