using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Gives the tree of an earlier snapshot the directories that the sources of its job have now, below the
/// <see cref="SnapshotFile.Path"/> of that job.
/// </summary>
/// <param name="reader">Reads trees.</param>
/// <param name="current">The last snapshot of the job.</param>
/// <param name="moves">The moves of its sources.</param>
/// <param name="sawDamage">See <see cref="SnapshotTop.FindAsync"/>.</param>
internal sealed class TreeLayout(
    BlobReader reader,
    SnapshotFile current,
    IReadOnlyList<SourceMove> moves,
    Action<string>? sawDamage
)
{
    /// <summary>The moves that a snapshot has not made.</summary>
    /// <exception cref="DamageException">A tree cannot be read.</exception>
    public async Task<List<SourceMove>> FindMovesAfterAsync(SnapshotFile file, CancellationToken cancellation)
    {
        var second = file.Time.ToUnixTimeSeconds();
        if (file.Own is null || moves.All(move => move.At != second))
            return [.. moves.Where(move => move.At > second)];
        // Within one second, only its own record tells the order.
        var top = (await SnapshotTop.FindAsync(reader, file, cancellation, sawDamage)).Node;
        var made = NodeRows.ToRow(TreePath.Root, top, default)?.Extra?.Names?.Moves ?? [];
        return [.. moves.Where(move => move.At >= second).Except(made)];
    }

    /// <summary>The root of the tree.</summary>
    /// <exception cref="DamageException">A tree cannot be read.</exception>
    public async Task<Node> ConvertAsync(SnapshotFile file, CancellationToken cancellation)
    {
        var later = await FindMovesAfterAsync(file, cancellation);
        if (later.Count == 0 && file.Path == current.Path)
            return await RootOfAsync(file, cancellation);
        var top = (await SnapshotTop.FindAsync(reader, file, cancellation, sawDamage)).Node;
        foreach (var same in later.GroupBy(move => move.At))
            await MoveAsync(top, [.. same], cancellation);
        var root = await RootOfAsync(current, cancellation);
        var way = await reader.FollowAsync(root, TreePath.FromAbsolute(current.Path), cancellation);
        way[^1].Draft = await reader.ListAsync(top, cancellation);
        return root;
    }

    private async Task<Node> RootOfAsync(SnapshotFile file, CancellationToken cancellation)
    {
        var root = Drafts.Of(file.Tree);
        if (file.Own is { Places.Count: > 0 })
        {
            var top = (await SnapshotTop.FindAsync(reader, file, cancellation, sawDamage)).Node;
            root.Draft = [TreeFormat.Rename(top, TreePath.FromAbsolute(file.Path).Name)];
        }
        return root;
    }

    private async Task MoveAsync(Node top, List<SourceMove> together, CancellationToken cancellation)
    {
        var moved = new List<(TreePath To, Node Node)>();
        foreach (var move in together)
        {
            if (move.From.IsRoot)
            {
                top.Target = [];
                moved.Add((move.To, top.Copy()));
                top.Draft = [];
            }
            else if (await reader.CutAsync(top, move.From, cancellation) is { } node)
                moved.Add((move.To, node));
        }
        foreach (var (to, node) in moved)
            await GraftAsync(top, to, node, cancellation);
    }

    private async Task GraftAsync(Node parent, TreePath path, Node directory, CancellationToken cancellation)
    {
        var others = await reader.ListAsync(parent, cancellation);
        var name = TreePath.Trusted(path.Top.ToArray());
        if (path.Depth > 1)
        {
            var above = others.Find(node => node.IsDirectory && TreePath.Trusted(node.Name) == name)
                ?? NodeRows.Directory(name.Bytes);
            others.Remove(above);
            await GraftAsync(above, SourceList.Within(path), directory, cancellation);
            directory = above;
        }
        List<Node> added = path.IsRoot
            ? await reader.ListAsync(directory, cancellation)
            : [TreeFormat.Rename(directory, name.Bytes)];
        // The deleted files of a source that has left the job give way, but are not dropped.
        var taken = added.Select(node => TreePath.Trusted(node.Name)).ToHashSet();
        foreach (var node in others)
        {
            while (!taken.Add(TreePath.Trusted(node.Name)))
                TreeFormat.Rename(node, [.. node.Name, (byte)'~']);
        }
        parent.Draft = [.. added, .. others];
    }
}
