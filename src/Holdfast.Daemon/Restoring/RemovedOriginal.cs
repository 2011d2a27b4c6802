using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Tells by the records of its backup whether a removed directory can come back from the trash.</summary>
internal static class RemovedOriginal
{
    /// <summary>Whether the numbers of its owners stand for the same accounts as when it was removed.</summary>
    public static async Task<bool> HasSameOwnersAsync(
        this RemovedRecords records,
        RestoreRequest request,
        IStore to,
        CancellationToken cancellation
    )
    {
        var copies = records.Pair is null
            ? []
            : await records.State.Versions.CopiesToAsync(records.Pair.DestinationUuid, cancellation);
        var tree = await SavedTree.OpenAsync(records.State, "", copies, null, cancellation);
        var names = await RecordedNames.ReadAsync(records.State, tree, cancellation);
        request = request with
        {
            Path = SourceList.Join(records.Above, request.Path),
            Top = records.Above,
            KeepsPath = true,
        };
        return await OwnerMap.OpenAsync(names, tree, request, to, cancellation) is null;
    }

    /// <summary>Whether the trash has everything at and below a path, without damage.</summary>
    /// <param name="records">The records.</param>
    /// <param name="trash">The directory in the trash, under the path that it had.</param>
    /// <param name="path">The path.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<bool> IsIntactAsync(
        this RemovedRecords records,
        IStore trash,
        TreePath path,
        CancellationToken cancellation
    )
    {
        if (records.Pair is null)
            return true;
        var scope = Scope.Of([new ScopeItem(SourceList.Join(records.Above, path), true)]);
        await foreach (var row in records.State.Baselines.ReadAsync(records.Pair, scope, cancellation))
        {
            if (await trash.StatAsync(SourceList.Within(row.Path), cancellation) is not { } entry)
                return false;
            if (!await CheckedReader.IsIntactAsync(trash, entry, row.Hash, cancellation))
                return false;
        }
        return true;
    }
}
