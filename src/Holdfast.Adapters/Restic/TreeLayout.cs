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
            tree = await SaveAsync(await MoveAsync(top, tree, [.. same], cancellation), cancellation);
        var depth = (await SnapshotTop.FindAsync(open.Reader, current, cancellation)).Path.Depth;
        return await WrapAsync(current.Tree, depth, tree, cancellation);
    }

    private static Node Named(Node node, TreePath name)
    {
        (node.Name, node.Text) = (name.Bytes.ToArray(), default);
        return node;
    }

    private async Task<IEnumerable<Node>> MoveAsync(
        Node top,
        ObjectId tree,
        List<SourceMove> together,
        CancellationToken cancellation
    )
    {
        if (together is [{ From.IsRoot: true, To: var name }])
        {
            (top.Subtree, top.Target) = (tree, []);
            return [Named(top, name)];
        }
        var (moved, others) = (new List<Node>(), new List<Node>());
        foreach (var node in await open.Reader.ReadTreeAsync(tree, cancellation))
        {
            var to = SourceMove.Follow(TreePath.Trusted(node.Name), together);
            if (to.IsRoot && node.Subtree is { } inner)
                moved.AddRange(await open.Reader.ReadTreeAsync(inner, cancellation));
            else if (to.IsRoot || to.Bytes.SequenceEqual(node.Name))
                others.Add(node);
            else
                moved.Add(Named(node, to));
        }
        // The deleted files of a source that has left the job give way, but are not dropped.
        var taken = moved.Select(node => TreePath.Trusted(node.Name)).ToHashSet();
        foreach (var node in others)
        {
            while (!taken.Add(TreePath.Trusted(node.Name)))
                Named(node, TreePath.Trusted([.. node.Name, (byte)'~']));
        }
        return moved.Concat(others);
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
