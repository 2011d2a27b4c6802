using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Takes some files of a source from a snapshot. They tell whether it was made on this machine.</summary>
internal static class SourceSamples
{
    private const int MaxFiles = 20;
    private const int MaxDirectories = 20;

    /// <summary>The files nearest to the top of the source; none if the snapshot has nothing of it, or is damaged.</summary>
    /// <param name="reader">Reads trees.</param>
    /// <param name="snapshot">The snapshot.</param>
    /// <param name="source">The directory of the source.</param>
    /// <param name="inJob">Its top in the tree of the job.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<List<SavedInode>> ReadAsync(
        BlobReader reader,
        SnapshotFile snapshot,
        TreePath source,
        TreePath inJob,
        CancellationToken cancellation
    )
    {
        var found = new List<SavedInode>();
        if (!snapshot.Paths.Any(path => TreePath.FromAbsolute(path).Overlaps(source)))
            return found;
        try
        {
            var top = await SnapshotTop.FindAsync(reader, snapshot, cancellation);
            if (await top.LocateAsync(reader, snapshot.Paths, cancellation) is not (['/', ..] location, null))
                return found;
            var waiting = new Queue<(TreePath Path, Node Node)>([(TreePath.FromAbsolute(location), top.Node)]);
            for (var read = 0; found.Count < MaxFiles && waiting.TryDequeue(out var next); )
            {
                var (path, node) = next;
                if (node.Subtree is { } tree && path.Overlaps(source) && read++ < MaxDirectories)
                {
                    foreach (var child in await reader.ReadTreeAsync(tree, cancellation))
                    {
                        if (child.HasValidName)
                            waiting.Enqueue((path.Child(child.Name), child));
                    }
                }
                else if (node is { IsDirectory: false, Ctime: > 0 } && path.IsBelow(source))
                    found.Add(new SavedInode(snapshot.Host, path.Rebase(source, inJob), node.Inode, node.Ctime));
            }
        }
        catch (DamageException)
        {
            // Checks and restores report it. It must not keep another machine from saving its files.
        }
        return found;
    }
}
