using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>An entry that differs between two trees.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Old">What the first tree has; null for nothing.</param>
/// <param name="New">What the second has. If both have something, both are directories or neither is.</param>
internal readonly record struct NodeChange(TreePath Path, Node? Old, Node? New);

/// <summary>
/// Compares the trees of consecutive snapshots. Equal subtrees are not read. What cannot be read, or has a name that
/// could lead out of its directory, is left out.
/// </summary>
/// <param name="reader">Reads trees.</param>
/// <param name="take">Takes the differences, directories before their entries.</param>
internal sealed class TreeDiff(BlobReader reader, Func<NodeChange, ValueTask> take)
{
    private const int MaxDepth = 1000;
    private Dictionary<TreePath, string> _earlier = [];

    /// <summary>The directories of the last new tree of which something was left out, with the causes.</summary>
    public Dictionary<TreePath, string> Problems { get; private set; } = [];

    /// <summary>Compares two trees. The old one is the new one of the last call, or is known to have had no problems.</summary>
    /// <exception cref="DamageException">A part of the old tree can no longer be read.</exception>
    public Task CompareAsync(Node? old, Node? tree, CancellationToken cancellation)
    {
        (_earlier, Problems) = (Problems, []);
        return CompareAsync(TreePath.Root, old, tree, cancellation);
    }

    /// <summary>Whether nothing of a tree at some depth is left out, and all of its metadata can be read.</summary>
    public static bool IsValid(List<Node> nodes, int depth) =>
        depth <= MaxDepth
        && nodes.TrueForAll(node => node.HasValidName && NodeRows.IsReadable(node))
        && nodes.DistinctBy(node => TreePath.Trusted(node.Name)).Count() == nodes.Count;

    private async Task CompareAsync(TreePath directory, Node? old, Node? tree, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (Drafts.AreSame(old, tree))
        {
            foreach (var (path, cause) in _earlier.Where(one => one.Key.IsIn(directory)))
                Problems[path] = cause;
            return;
        }
        var (before, damage) = await ReadAsync(directory, old, cancellation);
        if (damage is not null && !_earlier.ContainsKey(directory))
            throw new DamageException(damage);
        var (after, problem) = await ReadAsync(directory, tree, cancellation);
        if (problem is not null)
            Problems[directory] = problem;
        foreach (var (name, node) in before)
        {
            if (after.GetValueOrDefault(name)?.IsDirectory != node.IsDirectory)
                await TakeAsync(directory.Child(name.Bytes), node, null, cancellation);
        }
        foreach (var (name, node) in after)
        {
            var earlier = before.GetValueOrDefault(name) is { } was && was.IsDirectory == node.IsDirectory ? was : null;
            await TakeAsync(directory.Child(name.Bytes), earlier, node, cancellation);
        }
    }

    private async ValueTask TakeAsync(TreePath path, Node? old, Node? node, CancellationToken cancellation)
    {
        if (old is null || node is null || !old.Text.Span.SequenceEqual(node.Text.Span))
            await take(new NodeChange(path, old, node));
        if ((old ?? node)!.IsDirectory)
            await CompareAsync(path, old, node, cancellation);
    }

    private async ValueTask<(Dictionary<TreePath, Node> Nodes, string? Problem)> ReadAsync(
        TreePath directory,
        Node? tree,
        CancellationToken cancellation
    )
    {
        var (nodes, problem) = (new Dictionary<TreePath, Node>(), default(string));
        if (directory.Depth > MaxDepth)
            return (nodes, $"it is more than {MaxDepth} levels deep");
        try
        {
            foreach (var node in await reader.ListAsync(tree, cancellation))
            {
                if (!node.HasValidName || !nodes.TryAdd(TreePath.Trusted(node.Name), node))
                    problem = $"it has the invalid or repeated name '{TreePath.Show(node.Name)}'";
            }
            return (nodes, problem);
        }
        catch (DamageException e)
        {
            return (nodes, e.Message);
        }
    }
}
