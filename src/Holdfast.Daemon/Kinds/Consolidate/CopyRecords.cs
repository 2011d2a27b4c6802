using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>What is recorded of the files in the copies of other nodes, by their paths in the store around them.</summary>
internal sealed class CopyRecords(IStateDb state)
{
    private IReadOnlyList<KnownStore>? _known;

    /// <summary>The name of the copy that has a file.</summary>
    public static string PlaceOf(string store, TreePath file) => $"{store}/{TreeOf(file)}";

    /// <summary>Whether a database differs from the hash that it was copied with. Its damage would pass for a correction.</summary>
    /// <param name="store">The store.</param>
    /// <param name="file">The file.</param>
    /// <param name="isMerged">Whether it was merged with this time, and is only read again if its status has changed.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<bool> IsDamagedAsync(IStore store, Entry file, bool isMerged, CancellationToken cancellation)
    {
        if (
            await FindAsync(store.Facts.Name, file.Path, cancellation) is not { Hash: { } recorded } row
            || !row.IsCopy(file)
            || (isMerged && !row.IsDamaged && row.Destination.Ctime == file.Ctime)
        )
            return false;
        try
        {
            await using (var content = await store.OpenReadAsync(file, cancellation))
            {
                var start = await content.ReadStartAsync(DatabaseFiles.Magic.Length, cancellation);
                if (!start.AsSpan().StartsWith(DatabaseFiles.Magic))
                    return false;
            }
            var (hash, read) = await ContentComparer.HashAsync(store, file, recorded.Kind, new(), cancellation);
            return hash is not null && row.IsCopy(read) && !hash.Equals(recorded);
        }
        catch (StoreException)
        {
            // It was replaced by a newer copy, or cannot be read, which the process that merges it reports.
            return false;
        }
    }

    /// <summary>The record of a file; null if it has none.</summary>
    public async ValueTask<BaselineEntry?> FindAsync(string store, TreePath file, CancellationToken cancellation)
    {
        if (TreeOf(file) is not { } tree)
            return null;
        _known ??= await state.Stores.ListAsync(cancellation);
        foreach (var known in _known.Where(one => one.Name == PlaceOf(store, file)))
        foreach (var copy in await state.Versions.CopiesToAsync(known.Uuid, cancellation))
        {
            if (
                await state.Baselines.FindFileAsync(copy.Pair, file.Rebase(tree, TreePath.Root), cancellation) is
                { } row
            )
                return row;
        }
        return null;
    }

    private static TreePath? TreeOf(TreePath file) =>
        file.AndAbove().FirstOrDefault(one => one.Depth == 2) is { Depth: 2 } tree ? tree : null;
}
