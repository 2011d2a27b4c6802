using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Diffing;
using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;

namespace Holdfast.Engine.Running;

/// <summary>Compares a store with what is recorded of it, without its source: by size, time and kind, as every run does.</summary>
public static class RecordComparison
{
    /// <summary>Returns the names that a job copied and that are no longer there as they were, or were found damaged. Names that were deleted from the source since do not count.</summary>
    /// <param name="baselines">What is recorded.</param>
    /// <param name="job">The job that copied.</param>
    /// <param name="store">Where it copied to.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreException">The store cannot be read as a whole, or nothing is recorded of it.</exception>
    public static async Task<IReadOnlyList<TreePath>> FindMissingAsync(IBaselines baselines, string job, IStore store, CancellationToken cancellation)
    {
        if (await baselines.FindPairAsync(job, store.Facts.Uuid, cancellation) is not { } pair) throw new StoreException(store.Facts.Name, TreePath.Root, StoreFault.Refused, "nothing is recorded of this copy");
        var (missing, counts) = (new List<TreePath>(), new ScanCounts());
        await using var scan = new PairScan(baselines, pair, null, store, new ListRequest(Scope.All, FilterSet.Empty), counts, cancellation);
        var differ = new Differ(new DiffOptions(store.Facts.Fidelity));
        await scan.BeginAsync(cancellation);
        while (!scan.IsAtEnd)
        {
            var step = differ.Next(scan.Baseline, null, scan.Destination);
            if (step.Change is { Baseline: { GoneAt: 0, Kind: not EntryKind.Special } row } change
                && (row.IsDamaged || change.DestinationState is SideState.Removed or SideState.Content)
                && (row.Kind != EntryKind.Symlink || store.Facts.Fidelity.Symlinks))
                missing.Add(change.Path);
            await scan.AdvanceAsync(step.TakesBaseline, false, step.TakesDestination, step.Change is null, cancellation);
        }
        return counts.IsComplete ? missing : throw new StoreException(store.Facts.Name, TreePath.Root, StoreFault.Denied, "some of its files or directories cannot be examined");
    }
}
