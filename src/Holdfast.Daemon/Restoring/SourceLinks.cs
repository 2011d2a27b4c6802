using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Restores the hard links between the sources of a list, each of which is restored by itself.</summary>
internal static class SourceLinks
{
    /// <summary>Links the restored files.</summary>
    /// <param name="tree">What was restored.</param>
    /// <param name="places">The directory of each source that was restored, by its name.</param>
    /// <param name="cancellation">Stops between two files.</param>
    /// <returns>A message for each name that stays a file of its own.</returns>
    public static Task<List<string>> JoinAsync(
        SavedTree tree,
        IReadOnlyDictionary<string, string> places,
        CancellationToken cancellation
    ) =>
        JoinPartsAsync(
            tree,
            places.Select(one => (TreePath.From(one.Key), TreePath.From(one.Key), one.Value)),
            cancellation
        );

    /// <summary>The same for any paths, each with a directory at or above it, and the place of that.</summary>
    public static async Task<List<string>> JoinPartsAsync(
        SavedTree tree,
        IEnumerable<(TreePath Path, TreePath Top, string Place)> parts,
        CancellationToken cancellation
    )
    {
        var firsts =
            new Dictionary<(ulong Inode, long Size, long Mtime), (LocalName Name, TreePath Saved, TreePath Part)>();
        var separate = new List<string>();
        foreach (var (part, top, place) in parts)
        {
            var scope = Scope.Of([new ScopeItem(part, true)]);
            await foreach (var row in tree.ReadAsync(scope, cancellation).Select(saved => saved.Row))
            {
                if (row is not { Kind: EntryKind.File, Links: > 1, GoneAt: 0 })
                    continue;
                var (file, name) = (
                    (row.Source.Inode, row.Size, row.Source.Mtime),
                    top.IsRoot ? row.Path : row.Path.Rebase(top, TreePath.Root)
                );
                if (firsts.TryAdd(file, (new LocalName(place, name), row.Path, part)) || firsts[file].Part == part)
                    continue;
                try
                {
                    HardLinks.Join(firsts[file].Name, new LocalName(place, name));
                }
                catch (IOException e)
                {
                    if (separate.Count < SnapshotRestore.MaxLeft)
                        separate.Add(
                            $"{row.Path}: it was a hard link to {firsts[file].Saved}, and is not: {e.Message}"
                        );
                }
            }
        }
        return separate;
    }
}
