using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Finds what restic has excluded by rules that it does not record, such as those of <c>--exclude-file</c>.</summary>
internal static class UnrecordedExclusions
{
    /// <summary>The entries that only an earlier snapshot has, in directories that have not changed since.</summary>
    /// <param name="later">A snapshot, and the name of a directory in it.</param>
    /// <param name="earlier">An earlier one, and the name of the same directory.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Their paths in that directory.</returns>
    public static async Task<List<TreePath>> FindAsync(
        (SavedTree Tree, TreePath Top) later,
        (SavedTree Tree, TreePath Top) earlier,
        CancellationToken cancellation
    )
    {
        var (unchanged, found) = (new HashSet<TreePath>(), new List<TreePath>());
        var pairs = SortedStreams.JoinAsync(Read(later), Read(earlier), CanonicalOrder.Compare, cancellation);
        await foreach (var (now, before) in pairs)
        {
            if (before is null)
                continue;
            // A deletion would have changed the time of its directory.
            if (now is null && !before.Path.IsRoot && unchanged.Contains(before.Path.Parent))
                found.Add(before.Path);
            else if (
                now is { IsDirectory: true, Mtime: not 0 }
                && (now.Mtime, now.Ctime) == (before.Mtime, before.Ctime)
            )
                unchanged.Add(now.Path);
        }
        return found;

        IAsyncEnumerable<Entry> Read((SavedTree Tree, TreePath Top) saved) =>
            saved
                .Tree.ReadAsync(Scope.Of([new ScopeItem(saved.Top, true)]), cancellation)
                .Select(one =>
                    one.Row.AsSeen(one.Row.Source) with
                    {
                        Path = one.Row.Path.Rebase(saved.Top, TreePath.Root),
                    }
                );
    }
}
