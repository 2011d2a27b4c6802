using Holdfast.Adapters.Dumps;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds the databases that the last snapshot lacks, or has less than half of, unlike those just before it.
/// It may be of a new server whose dumps were not loaded yet.
/// </summary>
internal static class EarlierDumps
{
    private static readonly TimeSpan Recent = TimeSpan.FromDays(3);

    /// <summary>A message for each, with the snapshot that has it.</summary>
    /// <param name="state">The records.</param>
    /// <param name="tree">The last snapshot.</param>
    /// <param name="path">A dump, or the directory of a server.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<List<string>> DescribeAsync(
        IStateDb state,
        SavedTree tree,
        TreePath path,
        CancellationToken cancellation
    )
    {
        var messages = new List<string>();
        foreach (var (copy, found) in tree.Parts.Where(part => part.Found is not null))
        {
            var last = found!.Snapshot;
            var dumps = await state
                .Snapshots.ReadAllAsync(copy.Pair, Scope.Of([new ScopeItem(path, true)]), cancellation)
                .Where(one => (one.Row.Path == path || one.Row.Path.Parent == path) && IsOfDatabase(one.Row.Path))
                .GroupBy(one => one.Row.Path)
                .ToListAsync(cancellation);
            foreach (var states in dumps)
            {
                var size = states.FirstOrDefault(one => one.Spans(last.Number))?.Row.Size ?? 0;
                if (
                    states.Where(one => one.Until > 0 && one.Row.Size / 2 > size).MaxBy(one => one.Since) is { } larger
                    && await state.Snapshots.ListAsync(copy.Pair, larger.Until, 1, cancellation) is [var had]
                    && larger.Spans(had.Number)
                    && (larger.Until == last.Number || last.Time - had.Time < Recent)
                )
                    messages.Add(
                        $"the last snapshot has {(size == 0 ? "nothing" : "less than half")} of {states.Key}. "
                            + $"If it was made before the dumps were loaded, repeat this with: --at {had.Run} --force"
                    );
            }
        }
        return messages;
    }

    private static bool IsOfDatabase(TreePath path) =>
        path.Name.EndsWith(".sql"u8)
        && TreePath.Show(path.Name) is var name and not DumpManifest.RolesFile
        && DumpManifest.CompleteFileOf(name) == name;
}
