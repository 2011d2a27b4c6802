using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Collects the last versions of deleted files in a snapshot of their own, before the snapshots that have them expire.
/// </summary>
internal sealed class DeletedFileKeeper(OpenRepository open, IStateDb state, SyncPair pair)
{
    private static readonly TreePath Head = TreePath.From("HEAD");
    private static readonly TreePath Refs = TreePath.From("refs");
    private static readonly TreePath PackedRefs = TreePath.From("packed-refs");
    private readonly DeletedNames _deleted = new(open.Reader, state, pair);
    private TreePath _top;

    /// <summary>Whether a tree that cannot be read counts as empty.</summary>
    public bool SkipsDamage { get; init; }

    /// <summary>
    /// Saves the files that expired snapshots have and their successors lack. Those that were kept under an earlier path
    /// of the job follow it to its present one.
    /// </summary>
    /// <param name="series">The snapshots of the job.</param>
    /// <param name="expired">Some of them with their successors, the oldest first.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The snapshot to write, whose trees are not flushed yet, or null; and those that it replaces.</returns>
    /// <exception cref="DamageException">A tree cannot be read.</exception>
    public async Task<(SnapshotFile? New, List<SnapshotFile> Old)> CollectAsync(
        SnapshotSeries series,
        IReadOnlyList<(SnapshotFile File, SnapshotFile Next)> expired,
        CancellationToken cancellation
    )
    {
        var (current, places) = (series.Last, series.Snapshots.Select(PlaceOf).ToHashSet());
        var kept = open
            .Snapshots.All.Where(one => one.HasDeletedFiles && places.Contains(PlaceOf(one)))
            .OrderBy(one => one.Time)
            .ToLookup(one => PlaceOf(one) == PlaceOf(current));
        if (expired.Count == 0 && !kept.Contains(false))
            return (null, []);
        var moves = await TopRecorder.ReadMovesAsync(state, pair, cancellation);
        var (layout, last) = (
            new TreeLayout(open.Reader, current, moves, SkipsDamage ? _ => { } : null),
            kept[true].LastOrDefault()
        );
        var (root, taken) = (Drafts.Of(last?.Tree), new List<SnapshotFile>());
        _top = TreePath.FromAbsolute(current.Path);
        foreach (
            var (file, next) in kept[false]
                .Select(one => (one, (SnapshotFile?)null))
                .Concat(expired.Select(two => (two.File, (SnapshotFile?)two.Next)))
        )
        {
            try
            {
                var successor = next is null ? null : await layout.ConvertAsync(next, cancellation);
                var old = await layout.ConvertAsync(file, cancellation);
                _deleted.Begin(file.Time, old, successor, await layout.FindMovesAfterAsync(file, cancellation));
                root.Draft = await AddAsync(TreePath.Root, root, old, successor, default, cancellation) ?? root.Draft;
                taken.Add(file);
            }
            catch (DamageException) when (SkipsDamage)
            {
                continue;
            }
        }
        // Another job may still save the earlier path.
        var used = SnapshotSeries
            .Of(open.Snapshots.All)
            .Where(one => one.Last.Own is not null)
            .Select(one => PlaceOf(one.Last))
            .ToHashSet();
        var carried = taken.FindAll(one => one.HasDeletedFiles && !used.Contains(PlaceOf(one)));
        if (root.Draft is null)
            return (null, carried);
        var tree = await new TreeEditor(open.Reader, open.Writer, root).SaveAsync(root, cancellation);
        if (tree == last?.Tree)
            return (null, carried);
        // It must never be what 'restic restore latest' returns. Its time also tells which moves it has made.
        var time = taken
            .Select(one => one.Time)
            .Append(last?.Time.AddTicks(10) ?? default)
            .Concat(moves.Select(move => DateTimeOffset.FromUnixTimeSeconds(move.At)))
            .Max();
        time = time < current.Time ? time : current.Time;
        return (SnapshotFile.OfDeletedFiles(time, tree, current.Host, current.Path), [.. kept[true], .. carried]);
    }

    private static (string Host, string Path) PlaceOf(SnapshotFile file) => (file.Host, file.Path);

    // The new entries of a directory; null if it gets none.
    private async Task<List<Node>?> AddAsync(
        TreePath path,
        Node? kept,
        Node old,
        Node? next,
        Above above,
        CancellationToken cancellation
    )
    {
        if (Drafts.AreSame(old, next))
            return null;
        var nodes = await ReadAsync(kept);
        // The directory is replaced by one that no longer protects what was deleted earlier.
        foreach (var node in nodes.Values.Where(_ => above.BeforeOpening is not null))
        {
            if (NodeRows.ToEntry(node) is { } entry)
                (node.Mode, node.Text) = (AccessLimit.Below(entry, above.BeforeOpening!).Mode, default);
        }
        var (earlier, later, isChanged) = (await ReadAsync(old), await ReadAsync(next), false);
        // A loose reference of git hides the packed one, and would set its branch back.
        var packed = earlier.ContainsKey(Head)
            ? later.GetValueOrDefault(PackedRefs) ?? nodes.GetValueOrDefault(PackedRefs)
            : null;
        if (earlier.GetValueOrDefault(PackedRefs) is { } own && !IsNewer(packed, own))
            packed = null;
        if (next is not null && above.Packed is not null)
        {
            foreach (
                var (name, _) in nodes.Where(one => !one.Value.IsDirectory && IsNewer(above.Packed, one.Value)).ToList()
            )
                isChanged |= nodes.Remove(name);
        }
        foreach (var (name, node) in earlier)
        {
            // A deleted file, directory and link can have had the same name.
            var key = name;
            while (nodes.TryGetValue(key, out var other) && DeletedNames.DifferInKind(other, node))
                key = TreePath.Trusted([.. key.Bytes, (byte)'~']);
            var (child, known) = (path.Child(name.Bytes), nodes.GetValueOrDefault(key));
            var successor = later.GetValueOrDefault(name);
            if (node.IsDirectory)
            {
                var was = known is null ? null : NodeRows.ToEntry(known);
                var closed = was is not null && AccessLimit.IsOpened(was, NodeRows.ToEntry(node)!) ? was : null;
                var inside = new Above(closed, above.Packed ?? (name == Refs ? packed : null));
                var entries = await AddAsync(child, known, node, successor, inside, cancellation);
                // A deleted tree may need its empty directories, as that of git does.
                if (entries is null && (known ?? next) is null && await IsGoneAsync(child, node))
                    entries = [];
                if (entries is null)
                    continue;
                node.Draft = entries;
            }
            else if (
                IsNewer(known, node)
                || IsNewer(above.Packed, node)
                || (known is { Text.IsEmpty: false } && known.Text.Span.SequenceEqual(node.Text.Span))
                || !(
                    successor is { IsDirectory: false }
                        ? IsLinkInPlaceOf(successor, node)
                        : await IsGoneAsync(child, node)
                )
            )
                continue;
            // The newest file or directory keeps the name, so a restore by path returns it.
            var (first, second) =
                key == name || TakesName(node, nodes[name])
                    ? (node, nodes.GetValueOrDefault(name))
                    : (nodes[name], node);
            (nodes[name], isChanged) = (first, true);
            if (key != name)
                nodes[key] = TreeFormat.Rename(second!, key.Bytes);
        }
        return isChanged ? [.. nodes.Values] : null;

        Task<bool> IsGoneAsync(TreePath inSnapshot, Node node) =>
            _deleted.IsDeletedAsync(inSnapshot.Rebase(_top, TreePath.Root), node, cancellation);

        async Task<Dictionary<TreePath, Node>> ReadAsync(Node? directory)
        {
            try
            {
                var read = await open.Reader.ListAsync(directory, cancellation);
                return read.ToDictionary(one => TreePath.Trusted(one.Name));
            }
            catch (DamageException) when (SkipsDamage)
            {
                return [];
            }
        }
    }

    private static bool TakesName(Node node, Node holder) =>
        node.Type is NodeTypes.File or NodeTypes.Directory
        && (holder.Type is not (NodeTypes.File or NodeTypes.Directory) || IsNewer(node, holder));

    private static bool IsLinkInPlaceOf(Node successor, Node node) =>
        (NodeRows.ToEntry(node)?.Kind, NodeRows.ToEntry(successor)?.Kind) is (EntryKind.File, EntryKind.Symlink);

    // A snapshot that the rules keep longer has an earlier version.
    private static bool IsNewer(Node? known, Node node) =>
        known is not null && (known.Ctime, known.Mtime).CompareTo((node.Ctime, node.Mtime)) > 0;

    /// <param name="BeforeOpening">The kept directory, if the one that replaces it lets in more users.</param>
    /// <param name="Packed">Among the references of git: a file into which it has packed them since the snapshot.</param>
    private readonly record struct Above(Entry? BeforeOpening, Node? Packed);
}
