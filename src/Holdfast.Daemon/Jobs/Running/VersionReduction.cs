using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Stores earlier versions of large files as the changes between them, after a run has replaced or removed such files.</summary>
internal sealed class VersionReduction(IStateDb state, TimeProvider time)
{
    private const long DefaultMinSize = 1 << 20;

    /// <summary>Reduces what the versions of files take that a run has replaced or removed.</summary>
    /// <returns>Bytes that were freed.</returns>
    public async Task<long> AfterAsync(JobConfig job, RunRecord run, IStore store, CancellationToken cancellation)
    {
        if (!job.CopiesFiles || run.Tally is { Replaces: 0, Removes: 0 } || store.GetCapability<IVersionStore>() is not { StoresDeltas: true } reducing) return 0;
        var paths = new List<TreePath>();
        await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
            if (outcome is { TrashPath: not null, Operation: { Kind: OperationKind.Replace or OperationKind.Remove, Destination: { IsFile: true } was } } && was.Size >= (job.MinDeltaSize ?? DefaultMinSize)) paths.Add(outcome.Operation.Path);
        if (paths.Count == 0) return 0;
        await using var held = await StoreLocking.TryLockAsync(store, cancellation);
        // Another run has begun. The versions are reduced after the next change.
        if (held is null) return 0;
        var freed = 0L;
        foreach (var path in paths.Distinct()) freed += await ReduceAsync(job, run, path, store, reducing, cancellation);
        return freed;
    }

    private async Task<long> ReduceAsync(JobConfig job, RunRecord run, TreePath path, IStore store, IVersionStore reducing, CancellationToken cancellation)
    {
        var scope = Scope.Of([new ScopeItem(path, false)]);
        var versions = await state.Versions.OfStoreAsync(store.Facts.Uuid, scope, cancellation).Where(version => version.Was is { IsFile: true } && IsAtOwnPlace(version)).ToListAsync(cancellation);
        // The next change probably makes it dispensable.
        if (job.Keep.MayThin && run.Trigger is not RunTrigger.Command && versions.Count > 0 && IsPassing(versions[^1])) versions.RemoveAt(versions.Count - 1);
        if (versions.Count == 0) return 0;
        try { return await reducing.ReduceAsync([.. versions.Select(version => version.Place)], cancellation); }
        catch (StoreException e) when (e.Fault is not StoreFault.Unavailable)
        {
            // All versions are still there. The files of the run are saved, so that it has not failed.
            var finding = new Finding("versions", Severity.Warning, path, $"its versions cannot be stored as changes: {e.Cause}") { Store = store.Facts.Name };
            await state.Findings.ReplaceAsync(CheckFindings.KeyOf(job.Name), store.Facts.Name, scope, [finding], time.GetUtcNow(), cancellation);
            return 0;
        }
    }

    private static bool IsPassing(TrashedVersion version) =>
        version is { WasDeleted: false, Span.From: > 0 } && version.Span.Until - version.Span.From < (long)VersionSpacing.DistanceOf(version.Was!.Size).TotalSeconds;

    // A second version of the same run is somewhere else in the trash, and remains whole.
    private static bool IsAtOwnPlace(TrashedVersion version) => version.Place == TreePath.FromBytes([.. System.Text.Encoding.UTF8.GetBytes(version.Run), (byte)'/', .. version.Path.Bytes]);
}
