using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Gives the tree of an earlier snapshot the directories that the sources of its job have now.</summary>
/// <param name="open">The repository.</param>
/// <param name="current">The last snapshot of the job.</param>
/// <param name="moves">The moves of its sources.</param>
internal sealed class TreeLayout(OpenRepository open, SnapshotFile current, IReadOnlyList<SourceMove> moves)
{
    private readonly TreeEditor _editor = new(open.Reader, open.Writer, new Node());

    /// <summary>The moves that a snapshot has not made.</summary>
    public List<SourceMove> MovesAfter(SnapshotFile file) =>
        [.. moves.Where(move => move.At > file.Time.ToUnixTimeSeconds())];

    /// <summary>The tree, which can be read at once.</summary>
    /// <exception cref="DamageException">A tree cannot be read.</exception>
    public async Task<ObjectId> ConvertAsync(SnapshotFile file, CancellationToken cancellation)
    {
        var later = MovesAfter(file);
        if (later.Count == 0 && file.Paths[0] == current.Paths[0])
            return file.Tree;
        var top = (await SnapshotTop.FindAsync(open.Reader, file, cancellation)).Node;
        var tree = top.Subtree!.Value;
        foreach (var same in later.GroupBy(move => move.At))
            tree = await MoveAsync(top, tree, [.. same], cancellation);
        var depth = (await SnapshotTop.FindAsync(open.Reader, current, cancellation)).Path.Depth;
        return await WrapAsync(current.Tree, depth, tree, cancellation);
    }

    private static Node Named(Node node, TreePath name)
    {
        (node.Name, node.Text) = (name.Bytes.ToArray(), default);
        return node;
    }

    private async Task<ObjectId> MoveAsync(
        Node top,
        ObjectId tree,
        List<SourceMove> together,
        CancellationToken cancellation
    )
    {
        var moved = new List<(TreePath To, Node Node)>();
        foreach (var move in together)
        {
            (top.Subtree, top.Target) = (tree, []);
            (tree, var node) = move.From.IsRoot
                ? (await SaveAsync([], cancellation), top)
                : await CutAsync(tree, move.From, cancellation);
            if (node is not null)
                moved.Add((move.To, node));
        }
        foreach (var (to, node) in moved)
            tree = await GraftAsync(tree, to, node, cancellation);
        return tree;
    }

    // The tree without a directory, and that directory; null if it has none.
    private async Task<(ObjectId Tree, Node? Cut)> CutAsync(
        ObjectId tree,
        TreePath path,
        CancellationToken cancellation
    )
    {
        var nodes = (await open.Reader.ReadTreeAsync(tree, cancellation)).ToList();
        if (nodes.Find(node => node.Name.AsSpan().SequenceEqual(path.Top)) is not { Subtree: { } inner } cut)
            return (tree, null);
        if (path.Depth == 1)
            return (await SaveAsync(nodes.Except([cut]), cancellation), cut);
        (cut.Subtree, var found) = await CutAsync(inner, SourceList.Within(path), cancellation);
        return (await SaveAsync(nodes, cancellation), found);
    }

    private async Task<ObjectId> GraftAsync(
        ObjectId? tree,
        TreePath path,
        Node directory,
        CancellationToken cancellation
    )
    {
        List<Node> others = tree is { } id ? [.. await open.Reader.ReadTreeAsync(id, cancellation)] : [];
        var name = TreePath.Trusted(path.Top.ToArray());
        if (path.Depth > 1)
        {
            var above =
                others.Find(node => node.IsDirectory && TreePath.Trusted(node.Name) == name)
                ?? NodeRows.Directory(name.Bytes);
            others.Remove(above);
            above.Subtree = await GraftAsync(above.Subtree, SourceList.Within(path), directory, cancellation);
            directory = above;
        }
        List<Node> added = path.IsRoot
            ? [.. await open.Reader.ReadTreeAsync(directory.Subtree!.Value, cancellation)]
            : [Named(directory, name)];
        // The deleted files of a source that has left the job give way, but are not dropped.
        var taken = added.Select(node => TreePath.Trusted(node.Name)).ToHashSet();
        foreach (var node in others)
        {
            while (!taken.Add(TreePath.Trusted(node.Name)))
                Named(node, TreePath.Trusted([.. node.Name, (byte)'~']));
        }
        return await SaveAsync(added.Concat(others), cancellation);
    }

    // Above its top, a snapshot has one directory on each level.
    private async Task<ObjectId> WrapAsync(ObjectId outer, int depth, ObjectId tree, CancellationToken cancellation)
    {
        if (depth == 0)
            return tree;
        var node = (await open.Reader.ReadTreeAsync(outer, cancellation)).Single();
        node.Subtree = await WrapAsync(node.Subtree!.Value, depth - 1, tree, cancellation);
        return await SaveAsync([node], cancellation);
    }

    private async Task<ObjectId> SaveAsync(IEnumerable<Node> nodes, CancellationToken cancellation)
    {
        var tree = await _editor.SaveAsync(nodes, cancellation);
        if (!open.Repository.Index.Has(new Blob(tree, IsTree: true)))
            await open.Writer.FlushAsync(cancellation);
        return tree;
    }
}
