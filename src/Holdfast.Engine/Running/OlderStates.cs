using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Tells whether a file is older than its saved state: it has an earlier time, or is as an earlier snapshot has it.
/// Edits give a file a later time. The first run asks about these files, and <c>restore --update</c> replaces them.
/// </summary>
public static class OlderStates
{
    /// <summary>The saved states of those files that are older.</summary>
    public static async Task<List<BaselineEntry>> FindAsync(
        IStateDb state,
        IEnumerable<SyncPair> pairs,
        IEnumerable<(Entry File, BaselineEntry Saved)> files,
        Fidelity common,
        CancellationToken cancellation
    )
    {
        var differing = files
            .Where(one => !IsAsSaved(one.File, one.Saved, common))
            .ToLookup(one => HasEarlierTime(one.File, one.Saved, common));
        var older = differing[true].Select(one => one.Saved).ToList();
        var open = differing[false].ToDictionary(one => one.Saved.Path);
        var paths = Scope.Of(open.Keys.Select(path => new ScopeItem(path, false)));
        foreach (var pair in pairs)
        {
            // The states of a path come with the oldest first.
            await foreach (var (row, _, _) in state.Snapshots.ReadAllAsync(pair, paths, cancellation))
            {
                if (!open.TryGetValue(row.Path, out var one))
                    continue;
                var isOlder = IsAsSaved(one.File, row, common);
                if (isOlder)
                    older.Add(one.Saved);
                if (isOlder || (row.Size, row.Source.Mtime) == (one.Saved.Size, one.Saved.Source.Mtime))
                    open.Remove(row.Path);
            }
        }
        return older;
    }

    /// <summary>Whether an entry has the kind, size and time of a saved state.</summary>
    internal static bool IsAsSaved(Entry entry, BaselineEntry row, Fidelity common) =>
        entry.Kind == row.Kind && entry.Size == row.Size && common.SameMtime(entry.Mtime, row.Source.Mtime);

    /// <summary>Whether an entry was modified before a saved state.</summary>
    internal static bool HasEarlierTime(Entry entry, BaselineEntry row, Fidelity common) =>
        entry.Mtime < row.Source.Mtime && !common.SameMtime(entry.Mtime, row.Source.Mtime);
}
