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
    public static async Task<List<string>> JoinAsync(
        SavedTree tree,
        IReadOnlyDictionary<string, string> places,
        CancellationToken cancellation
    )
    {
        var firsts = new Dictionary<(ulong Inode, long Size, long Mtime), (LocalName Name, TreePath Saved)>();
        var separate = new List<string>();
        foreach (var (source, place) in places)
        {
            var scope = Scope.Of([new ScopeItem(TreePath.From(source), true)]);
            await foreach (var row in tree.ReadAsync(scope, cancellation).Select(saved => saved.Row))
            {
                if (row is not { Kind: EntryKind.File, Links: > 1, GoneAt: 0 })
                    continue;
                var (file, name) = ((row.Source.Inode, row.Size, row.Source.Mtime), SourceList.Within(row.Path));
                if (firsts.TryAdd(file, (new LocalName(place, name), row.Path)) || firsts[file].Name.Directory == place)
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
