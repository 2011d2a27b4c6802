using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>Finds how the first run over a source would differ from what restic has saved of it.</summary>
internal sealed partial class PredecessorFiles(IStateDb state, RunRequest request, IReadOnlyList<EarlierTree> trees)
{
    private const int MaxNamed = 10;

    /// <summary>Compares the sources that a run saves for the first time; null if nothing has saved them before.</summary>
    public static async Task<(Predecessor Found, List<Finding> Findings)?> CompareAsync(
        IStateDb state,
        RunRequest request,
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        if (
            request is not { EmptiesSource: false, IsReadOnly: false, Source: { } source }
            || request.Destination.GetCapability<IRepository>() is not { } repository
        )
            return null;
        var isFirst = pair.Entries == 0;
        var added = isFirst
            ? [TreePath.Root]
            : await TopRecorder.FindAddedAsync(state, pair, source.Facts, cancellation);
        Func<string, string> resolve = path => source.GetCapability<IAccountStore>()?.Resolve(path) ?? path;
        if (
            added is []
            || await repository.FindPredecessorAsync(state, request.Run.Job, resolve, cancellation)
                is not var (found, trees)
        )
            return null;
        // The other guards compare the rest of the job with its own record.
        if (!isFirst)
            found = new Predecessor(null, 0)
            {
                Sources = found.Sources.Where(one => request.Scope.IsAll && added.Contains(one.Key)).ToDictionary(),
            };
        var earlier = new PredecessorFiles(state, request, [.. trees.Where(tree => added.Exists(tree.InJob.IsIn))]);
        return (
            found with
            {
                LostMounts = await earlier.FindLostMountsAsync(cancellation),
                LeftOut = await earlier.FindLeftOutAsync(cancellation),
                FormerName = await FindFormerNameAsync(source, found.Samples, cancellation),
            },
            found.Host is { } host ? [NewHistory(request, host)] : await earlier.FindExcludedAsync(cancellation)
        );
    }

    private static async Task<string?> FindFormerNameAsync(
        IStore source,
        IEnumerable<SavedInode> samples,
        CancellationToken cancellation
    )
    {
        foreach (var (host, path, inode, ctime) in samples)
        {
            try
            {
                if (await source.StatAsync(path, cancellation) is { } now && (now.Inode, now.Ctime) == (inode, ctime))
                    return host;
            }
            catch (StoreException)
            {
                // The scan reports what it cannot read.
            }
        }
        return null;
    }

    private static Finding NewHistory(RunRequest request, string host) =>
        new(
            "new-history",
            Severity.Warning,
            TreePath.Root,
            $"this machine begins a history of its own; {host} has one of a job with the same name, or of the same directories",
            $"if it replaces that machine, add 'snapshot-host: {host}' to the store; a further machine needs nothing"
        )
        {
            Store = request.Destination.Facts.Name,
        };

    /// <summary>Warns of what the filters of the job exclude. Patterns of restic can have another meaning there.</summary>
    private async Task<List<Finding>> FindExcludedAsync(CancellationToken cancellation)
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
    private async Task<List<Entry>> FindLostMountsAsync(CancellationToken cancellation)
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

    /// <summary>What the last snapshot of restic lacks, although it existed then, or because of the patterns that it records.</summary>
    /// <returns>The outermost such entries with the bytes that the job would save of each, the largest first.</returns>
    private async Task<List<(TreePath Path, long Bytes)>> FindLeftOutAsync(CancellationToken cancellation)
    {
        var found = new Dictionary<TreePath, long>();
        foreach (var tree in trees)
        {
            if (
                await state.Snapshots.ListAsync(tree.Pair, long.MaxValue, 1, cancellation)
                is not [{ IsDoubtful: false } last]
            )
                continue;
            await foreach (var (top, bytes) in LeftOutAsync(tree, FileTimes.Of(last.Time), cancellation))
                found[top] = bytes;
        }
        return [.. found.OrderByDescending(one => one.Value).Select(one => (one.Key, one.Value))];
    }

    // Each file gives its outermost such entry once more, with the sum so far.
    private async IAsyncEnumerable<(TreePath Top, long Bytes)> LeftOutAsync(
        EarlierTree tree,
        long saved,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var listing = new ListRequest(Below(tree.InJob), request.Filters) { AsksForFailures = true };
        var rows = state
            .Baselines.ReadAsync(tree.Pair, Below(tree.InSeries), cancellation)
            .Where(row => row.GoneAt == 0)
            .Select(row => row.AsSeen(row.Source) with { Path = row.Path.Rebase(tree.InSeries, tree.InJob) });
        // The directories above the current entry that restic has too, and whether they have the same entries as then.
        var parents = new Stack<(TreePath Path, bool IsUnchanged)>();
        var (top, bytes) = (default(TreePath?), 0L);
        var marked = (Directory: default(TreePath?), Is: false);
        var pairs = SortedStreams.JoinAsync(
            request.Source!.ListAsync(listing, cancellation),
            rows,
            CanonicalOrder.Compare,
            cancellation
        );
        await foreach (var (now, before) in pairs)
        {
            if (now is null)
                continue;
            while (parents.TryPeek(out var above) && !now.Path.IsBelow(above.Path))
                parents.Pop();
            if (before is { IsDirectory: true } && before.Inode == now.Inode)
                parents.Push((now.Path, (before.Mtime, before.Ctime) == (now.Mtime, now.Ctime)));
            else if (
                before is null
                && !(top is { } known && now.Path.IsIn(known))
                && (
                    ExistedThen(now)
                    || await IsBesideMarkerAsync(now.Path)
                    || !tree.Patterns.DecideFromRoot(now.Path, now.IsDirectory).Included
                )
                && !await IsInAnyAsync(now.Path, cancellation)
            )
                (top, bytes) = (now.Path, 0);
            if (top is { } outer && now.Path.IsIn(outer) && now.Kind is EntryKind.File or EntryKind.Symlink)
                yield return (outer, bytes += now.Size);
        }

        // What is saved by renaming looks new. Of a directory with a marker, restic saves just that.
        async ValueTask<bool> IsBesideMarkerAsync(TreePath path)
        {
            if (marked.Directory != path.Parent && path.Parent.IsIn(tree.InJob))
            {
                var inside = await state
                    .Baselines.ReadAsync(tree.Pair, Below(path.Parent.Rebase(tree.InJob, tree.InSeries)), cancellation)
                    .Where(row => row is { GoneAt: 0, IsDirectory: false })
                    .Take(2)
                    .Select(row => row.Path.Rebase(tree.InSeries, tree.InJob))
                    .ToListAsync(cancellation);
                marked = (
                    path.Parent,
                    inside is [var only] && only.Parent == path.Parent && Marker().IsMatch(TreePath.Show(only.Name))
                );
            }
            return marked.Directory == path.Parent && marked.Is;
        }

        bool ExistedThen(Entry entry) =>
            parents.TryPeek(out var parent)
            && parent.Path == entry.Path.Parent
            && (parent.IsUnchanged || entry.Ctime is > 0 and var changed && changed < saved);
    }

    // restic may have saved it by itself.
    private ValueTask<bool> IsInAnyAsync(TreePath path, CancellationToken cancellation) =>
        trees
            .ToAsyncEnumerable()
            .Where(tree => path.Overlaps(tree.InJob))
            .AnyAsync(
                (tree, token) =>
                    state
                        .Baselines.ReadAsync(
                            tree.Pair,
                            Below(path.IsIn(tree.InJob) ? path.Rebase(tree.InJob, tree.InSeries) : tree.InSeries),
                            token
                        )
                        .AnyAsync(row => row.GoneAt == 0, token),
                cancellation
            );

    [GeneratedRegex(@"^CACHEDIR\.TAG$|^\..*(backup|restic)", RegexOptions.IgnoreCase)]
    private static partial Regex Marker();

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
