using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Formatting;

namespace Holdfast.Engine.Running;

/// <summary>Deletes versions or trash permanently. The caller holds the lock of the run's destination.</summary>
public delegate ValueTask Reclaim(IReadOnlyList<Reclaimable> chosen, CancellationToken cancellation);

/// <summary>A version, a snapshot of a repository or the trash of a run, whose deletion makes room.</summary>
/// <param name="Run">The run that put it into the trash.</param>
/// <param name="Frees">The bytes and inodes that deleting it frees.</param>
/// <param name="Delete">Deletes it, together with the others that have the same delegate.</param>
public sealed record Reclaimable(string Run, Room Frees, Reclaim Delete)
{
    /// <summary>The version; null for all the trash of the run.</summary>
    public Verdict? Verdict { get; init; }

    /// <summary>The record of a deleted file that is still in its place; null for versions and trash.</summary>
    public BaselineEntry? Gone { get; init; }

    /// <summary>The number of the snapshot; null for all else.</summary>
    public long? Snapshot { get; init; }

    /// <summary>Whether it is trash of the last day.</summary>
    public bool NeedsApproval { get; init; }

    /// <summary>Whether the version only makes room for an update of its own file.</summary>
    public bool IsForUpdate { get; init; }

    /// <summary>Whether its successor in the source may be unsaved. It is then not deleted for much smaller files.</summary>
    public bool AwaitsSuccessor { get; init; }

    /// <summary>Files whose versions may be stored as deltas: it only frees its room after their older versions.</summary>
    public IReadOnlyCollection<TreePath> Chains { get; init; } = [];

    /// <summary>Chooses the first ones that free what is lacking, without those that are not needed for it.</summary>
    /// <returns>Nothing if all of them together free too little.</returns>
    public static IReadOnlyList<Reclaimable> Choose(IReadOnlyList<Reclaimable> offered, Room lack)
    {
        var (bytes, files, count) = (lack.Bytes, lack.Files, 0);
        for (; bytes > 0 || files > 0; count++)
        {
            if (count == offered.Count)
                return [];
            (bytes, files) = (bytes - offered[count].Frees.Bytes, files - offered[count].Frees.Files);
        }
        var (chosen, chains) = (new List<Reclaimable>(), new HashSet<TreePath>());
        foreach (var one in offered.Take(count).Reverse())
        {
            if (bytes + one.Frees.Bytes <= 0 && files + one.Frees.Files <= 0 && !one.Chains.Any(chains.Contains))
            {
                (bytes, files) = (bytes + one.Frees.Bytes, files + one.Frees.Files);
                continue;
            }
            chosen.Add(one);
            chains.UnionWith(one.Chains);
        }
        chosen.Reverse();
        return chosen;
    }

    /// <summary>The room there is after deleting these.</summary>
    internal static Room After(IEnumerable<Reclaimable> deleted, Room room) =>
        deleted.Aggregate(room, (sum, one) => sum.Plus(one.Frees));

    /// <summary>For example "2 earlier versions (4 MB)".</summary>
    internal static string Describe(IReadOnlyList<Reclaimable> chosen)
    {
        var versions = chosen.Count(one => one.Verdict is not null || one.Gone is not null);
        var snapshots = chosen.Count(one => one.Snapshot is not null);
        var runs = chosen.Count - versions - snapshots;
        string?[] parts =
        [
            snapshots > 0 ? HumanFormat.Of(snapshots, "earlier snapshot") : null,
            versions > 0 ? HumanFormat.Of(versions, "earlier version") : null,
            runs > 0 ? $"the trash of {HumanFormat.Of(runs, "run")}" : null,
        ];
        return $"{string.Join(" and ", parts.OfType<string>())} ({HumanFormat.Bytes(chosen.Sum(one => one.Frees.Bytes))})";
    }
}
