using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>Finds what restic has saved of a source, and the first run of its job would not.</summary>
internal sealed class PredecessorFiles(IStateDb state, RunRequest request, IReadOnlyList<EarlierTree> trees)
{
    private const int MaxNamed = 10;

    /// <summary>Warns of what the filters of the job exclude. Patterns of restic can have another meaning there.</summary>
    public async Task<List<Finding>> FindExcludedAsync(CancellationToken cancellation)
    {
        var found = new Dictionary<FilterRule, TreePath>();
        foreach (var (inJob, pair, inSeries) in trees.Where(_ => request.Filters.Rules.Count > 0))
        {
            await foreach (var row in state.Baselines.ReadAsync(pair, Below(inSeries), cancellation))
            {
                var path = row.Path.Rebase(inSeries, inJob);
                if (
                    row is { IsDirectory: false, GoneAt: 0 }
                    && request.Filters.DecideFromRoot(path, false) is { Included: false, Rule: { LeftOut: null } rule }
                    && found.Count < MaxNamed
                )
                    found.TryAdd(rule, path);
            }
        }
        return
        [
            .. found.Select(one => new Finding(
                "excluded-unlike-restic",
                Severity.Warning,
                one.Value,
                $"restic has saved this file, but the rule {one.Key} excludes it and all that are like it",
                "if that is not intended, correct the rule: a leading slash is the top of the source, not of the machine"
            )),
        ];
    }

    /// <summary>The mount points that the job skips, or whose disks are absent. Later runs know them from the record.</summary>
    public async Task<List<Entry>> FindLostMountsAsync(CancellationToken cancellation)
    {
        if (trees.Count == 0)
            return [];
        var scope = Scope.Of([.. trees.Select(tree => new ScopeItem(tree.InJob, true))]);
        var listing = new ListRequest(scope, request.Filters) { IsForTotals = true, AsksForFailures = true };
        var empty = new List<Entry>();
        await foreach (var entry in request.Source!.ListAsync(listing, cancellation))
        {
            if (empty is [.., var last] && entry.Path.IsBelow(last.Path))
                empty.RemoveAt(empty.Count - 1);
            if (entry is { IsDirectory: true, IsUnreadable: false, IsVirtual: false } && KeepsContentOf(entry.Path))
                empty.Add(entry);
        }
        return await empty
            .ToAsyncEnumerable()
            .Where(
                (directory, token) =>
                    trees
                        .Where(tree => directory.Path.IsBelow(tree.InJob))
                        .ToAsyncEnumerable()
                        .AnyAsync((tree, _) => WasMountedAsync(directory, tree, token), token)
            )
            .ToListAsync(cancellation);
    }

    private static Scope Below(TreePath path) => Scope.Of([new ScopeItem(path, true)]);

    private bool KeepsContentOf(TreePath directory) =>
        request.Filters.DecideFromRoot(directory.Child("any"u8), false).Included;

    // Other directories are emptied every day. A mount point has another inode while its disk is mounted.
    private async ValueTask<bool> WasMountedAsync(Entry directory, EarlierTree tree, CancellationToken cancellation)
    {
        var path = directory.Path.Rebase(tree.InJob, tree.InSeries);
        var mounted = await state
            .Snapshots.StatesOfAsync(tree.Pair, path, cancellation)
            .Where(one => one.Row.Path == path && one.Row.IsDirectory)
            .Where(one => directory.IsSkippedMount ? one.Until == 0 : one.Row.Source.Inode != directory.Inode)
            .ToListAsync(cancellation);
        return mounted.Count > 0
            && await state
                .Snapshots.ReadAllAsync(tree.Pair, Below(path), cancellation)
                .Where(file => !file.Row.IsDirectory && request.Filters.DecideFromRoot(InJob(file), false).Included)
                .AnyAsync(file => mounted.Exists(one => one.Spans(file.Since) || file.Spans(one.Since)), cancellation);

        TreePath InJob(SavedState file) => file.Row.Path.Rebase(tree.InSeries, tree.InJob);
    }
}
