using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds files in earlier snapshots of a series whose name, or that of a directory above them, has got another kind of
/// entry since. A store of files has them in its trash.
/// </summary>
internal static class DisplacedFiles
{
    /// <summary>Those that the present tree does not show as files.</summary>
    public static async Task<List<TreePath>> ListAsync(
        IStateDb state,
        SavedTree tree,
        Scope scope,
        CancellationToken cancellation
    )
    {
        var found = new List<TreePath>();
        foreach (var part in tree.Parts.Where(part => part.Copy.IsSeries))
        {
            var files = state
                .Snapshots.ReadAllAsync(part.Copy.Pair, scope, cancellation)
                .Where(one => one.Row.Kind == EntryKind.File && (one.Until > 0 || part.HasOnlyDeleted))
                .Select(one => new SavedEntry(part, one));
            var shown = tree.ReadAsync(scope, cancellation);
            // Each version of a file meets its entry, or follows one that has.
            var last = default(TreePath?);
            await foreach (var (file, now) in SortedStreams.JoinAsync(files, shown, SavedTree.Compare, cancellation))
            {
                if (file is null || file.Row.Path == last)
                    continue;
                last = file.Row.Path;
                if (now is not { Row: { Kind: EntryKind.File, GoneAt: 0 } } && await IsDisplacedAsync(file, now))
                    found.Add(file.Row.Path);
            }
        }
        return [.. found.Distinct()];

        async Task<bool> IsDisplacedAsync(SavedEntry file, SavedEntry? now)
        {
            var path = file.Row.Path;
            var names = Scope.Of([.. path.AndAbove().Select(name => new ScopeItem(name, false))]);
            if (now is { Row.Kind: not EntryKind.File })
                return true;
            if (await tree.ReadAsync(names, cancellation).AnyAsync(one => IsInTheWay(one.Row), cancellation))
                return true;
            // The other entry may be gone again.
            return now is null
                && await state
                    .Snapshots.ReadAllAsync(file.Part.Copy.Pair, names, cancellation)
                    .AnyAsync(one => one.Since > file.State.Since && IsInTheWay(one.Row), cancellation);

            bool IsInTheWay(BaselineEntry row) =>
                row.Path == path ? row.IsDirectory : !row.IsDirectory && path.IsBelow(row.Path);
        }
    }
}
