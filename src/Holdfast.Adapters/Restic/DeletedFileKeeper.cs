using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Collects the last versions of deleted files in a snapshot of their own, before the snapshots that have them expire.
/// </summary>
internal sealed class DeletedFileKeeper(OpenRepository open, IStateDb state, SyncPair pair)
{
    // These trees cannot be read from the repository before they are flushed.
    private readonly Dictionary<ObjectId, Dictionary<TreePath, Node>> _saved = [];
    private TreePath _top;

    /// <summary>Whether a tree that cannot be read counts as empty.</summary>
    public bool SkipsDamage { get; init; }

    /// <summary>Saves the files that expired snapshots have and their successors lack.</summary>
    /// <param name="expired">The snapshots with their successors, the oldest first.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The snapshots to write, and those that they replace. Their trees are not flushed yet.</returns>
    /// <exception cref="DamageException">A tree cannot be read.</exception>
    public async Task<List<(SnapshotFile New, List<SnapshotFile> Old)>> CollectAsync(
        IEnumerable<(SnapshotFile File, SnapshotFile Next)> expired,
        CancellationToken cancellation
    )
    {
        var changed = new List<(SnapshotFile, List<SnapshotFile>)>();
        foreach (var same in expired.GroupBy(one => (one.File.Host, Path: one.File.Paths[0])))
        {
            var old = open
                .Snapshots.All.Where(one => one.HasDeletedFiles && (one.Host, one.Paths[0]) == same.Key)
                .ToList();
            var last = old.MaxBy(one => one.Time);
            var tree = last?.Tree;
            foreach (var (file, next) in same)
            {
                try
                {
                    _top = (await SnapshotTop.FindAsync(open.Reader, file, cancellation)).Path;
                }
                catch (DamageException) when (SkipsDamage)
                {
                    continue;
                }
                tree = await AddAsync(TreePath.Root, tree, file.Tree, next.Tree, null, cancellation);
            }
            if (tree is null || tree == last?.Tree)
                continue;
            // It must never be what 'restic restore latest' returns.
            var time = new[] { same.Max(one => one.File.Time), last?.Time.AddTicks(10) ?? default }.Max();
            changed.Add((SnapshotFile.OfDeletedFiles(time, tree.Value, same.Key.Host, same.Key.Path), old));
        }
        return changed;
    }

    private async Task<ObjectId?> AddAsync(
        TreePath path,
        ObjectId? kept,
        ObjectId? old,
        ObjectId? next,
        Entry? beforeOpening,
        CancellationToken cancellation
    )
    {
        if (old == next)
            return kept;
        var nodes =
            kept is { } own && _saved.TryGetValue(own, out var saved) ? saved.ToDictionary() : await ReadAsync(kept);
        // The directory is replaced by one that no longer protects what was deleted earlier.
        foreach (var node in nodes.Values.Where(_ => beforeOpening is not null))
        {
            if (NodeRows.ToEntry(node) is { } entry)
                (node.Mode, node.Text) = (AccessLimit.Below(entry, beforeOpening!).Mode, default);
        }
        var (later, isChanged) = (await ReadAsync(next), false);
        foreach (var (name, node) in await ReadAsync(old))
        {
            // A deleted file and a deleted directory can have had the same name.
            var key = name;
            while (nodes.TryGetValue(key, out var other) && other.IsDirectory != node.IsDirectory)
                key = TreePath.Trusted([.. key.Bytes, (byte)'~']);
            var (child, known) = (path.Child(name.Bytes), nodes.GetValueOrDefault(key));
            var successor = later.GetValueOrDefault(name);
            if (node.IsDirectory)
            {
                var was = known is null ? null : NodeRows.ToEntry(known);
                var closed = was is not null && AccessLimit.IsOpened(was, NodeRows.ToEntry(node)!) ? was : null;
                node.Subtree = await AddAsync(
                    child,
                    known?.Subtree,
                    node.Subtree,
                    successor?.Subtree,
                    closed,
                    cancellation
                );
                if (node.Subtree == known?.Subtree)
                    continue;
            }
            else if (
                IsNewer(known, node)
                || !(
                    successor is { IsDirectory: false }
                        ? IsLinkInPlaceOf(successor, node)
                        : await IsGoneAsync(child, cancellation)
                )
            )
                continue;
            if (key != name)
                (node.Name, node.Text) = (key.Bytes.ToArray(), default);
            (nodes[key], isChanged) = (node, true);
        }
        if (!isChanged)
            return kept;
        var changed = await new TreeEditor(open.Reader, open.Writer, new Node()).SaveAsync(nodes.Values, cancellation);
        _saved[changed] = nodes;
        return changed;

        async Task<Dictionary<TreePath, Node>> ReadAsync(ObjectId? tree)
        {
            try
            {
                var read = tree is { } id ? await open.Reader.ReadTreeAsync(id, cancellation) : [];
                return read.ToDictionary(one => TreePath.Trusted(one.Name));
            }
            catch (DamageException) when (SkipsDamage)
            {
                return [];
            }
        }
    }

    private static bool IsLinkInPlaceOf(Node successor, Node node) =>
        (NodeRows.ToEntry(node)?.Kind, NodeRows.ToEntry(successor)?.Kind) is (EntryKind.File, EntryKind.Symlink);

    // A snapshot that the rules keep longer has an earlier version.
    private static bool IsNewer(Node? known, Node node) =>
        known is not null && (known.Ctime, known.Mtime).CompareTo((node.Ctime, node.Mtime)) > 0;

    // A file that was renamed has no row, and one that is back has a current one.
    // A deleted one loses its row when its name, or that of a directory above it, is needed for another kind of entry.
    private async Task<bool> IsGoneAsync(TreePath inSnapshot, CancellationToken cancellation)
    {
        var path = TreePath.Trusted(inSnapshot.Bytes[(_top.IsRoot ? 0 : _top.Bytes.Length + 1)..].ToArray());
        return await state
            .Baselines.ReadAsync(
                pair,
                Scope.Of([.. path.AndAbove().Select(name => new ScopeItem(name, false))]),
                cancellation
            )
            .AnyAsync(
                row =>
                    row.Path == path ? row.GoneAt > 0 || row.IsDirectory : !row.IsDirectory && path.IsBelow(row.Path),
                cancellation
            );
    }
}
