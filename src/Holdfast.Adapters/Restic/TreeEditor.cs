using System.Buffers;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Changes entries of a tree, and saves the directories that differ then. The entries of a directory must follow it, and
/// each other. Only the directories above the last entry are in memory.
/// </summary>
/// <param name="reader">Reads the directories that are changed.</param>
/// <param name="writer">Saves them.</param>
/// <param name="top">The top directory, whose subtree is replaced; without one it begins empty.</param>
internal sealed class TreeEditor(BlobReader reader, BlobWriter writer, Node top)
{
    private readonly Stack<OpenDirectory> _open = new();
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private ObjectId? _empty;
    private bool _isChanged;

    /// <summary>The directories that become drafts when they change, instead of being saved. Drafts stay drafts.</summary>
    public HashSet<TreePath> Unsaved { get; init; } = [];

    /// <summary>Adds or replaces an entry. A directory keeps the entries of the one that it replaces.</summary>
    public async ValueTask SetAsync(TreePath path, Node node, CancellationToken cancellation)
    {
        var parent = (await EnterAsync(path.Parent, creates: true, cancellation))!;
        var name = TreePath.Trusted(node.Name);
        if (node.IsDirectory && parent.Nodes.GetValueOrDefault(name) is { } replaced)
            (node.Subtree, node.Draft) = (replaced.Subtree, replaced.Draft);
        (parent.Nodes[name], parent.IsChanged) = (node, true);
    }

    /// <summary>Removes an entry.</summary>
    /// <param name="path">Its path.</param>
    /// <param name="isDeep">Whether a directory goes with its entries. Otherwise it stays if some of them do.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask RemoveAsync(TreePath path, bool isDeep, CancellationToken cancellation)
    {
        if (await EnterAsync(path.Parent, creates: false, cancellation) is not { } parent)
            return;
        if (!isDeep && await EnterAsync(path, creates: false, cancellation) is { } directory)
            directory.IsRemoved = true;
        else
            parent.IsChanged |= parent.Nodes.Remove(TreePath.Trusted(path.Name.ToArray()));
    }

    /// <summary>Saves the rest, and returns whether anything was changed.</summary>
    public async ValueTask<bool> FinishAsync(CancellationToken cancellation)
    {
        while (_open.Count > 0)
            await CloseAsync(cancellation);
        return _isChanged;
    }

    /// <summary>Saves the drafts of a directory, and returns its tree.</summary>
    public async ValueTask<ObjectId> SaveAsync(Node directory, CancellationToken cancellation)
    {
        if (directory.Draft is not { } nodes)
            return directory.Subtree ??= _empty ??= await writer.SaveAsync(true, TreeFormat.Write([]), cancellation);
        var logs = nodes.Select(NodeRows.EmptyLogOf).OfType<Node>().ToList();
        if (logs.Count > 0)
            nodes = [.. nodes.Concat(logs).DistinctBy(node => TreePath.Trusted(node.Name))];
        nodes.Sort(static (left, right) => left.Name.AsSpan().SequenceCompareTo(right.Name));
        foreach (var node in nodes.Where(node => node.IsDirectory))
            await SaveAsync(node, cancellation);
        var text = TreeFormat.Write(nodes.ConvertAll(node => TreeFormat.Write(node, _buffer)));
        (directory.Subtree, directory.Draft) = (await writer.SaveAsync(isTree: true, text, cancellation), null);
        return directory.Subtree.Value;
    }

    // Null if there is no such directory.
    private async ValueTask<OpenDirectory?> EnterAsync(TreePath path, bool creates, CancellationToken cancellation)
    {
        if (_open.Count == 0)
            await OpenAsync(TreePath.Root, top, cancellation);
        while (_open.Peek().Path != path && !path.IsBelow(_open.Peek().Path))
            await CloseAsync(cancellation);
        while (_open.Peek() is var parent && parent.Path != path)
        {
            var rest = path.Bytes[(parent.Path.IsRoot ? 0 : parent.Path.Bytes.Length + 1)..];
            var name = TreePath.Trusted(
                (rest.IndexOf((byte)'/') is >= 0 and var slash ? rest[..slash] : rest).ToArray()
            );
            if (parent.Nodes.GetValueOrDefault(name) is not { IsDirectory: true } node)
            {
                if (!creates)
                    return null;
                (parent.Nodes[name], parent.IsChanged) = (node = NodeRows.Directory(name.Bytes), true);
            }
            await OpenAsync(parent.Path.Child(name.Bytes), node, cancellation);
        }
        return _open.Peek();
    }

    private async ValueTask OpenAsync(TreePath path, Node node, CancellationToken cancellation)
    {
        var directory = new OpenDirectory(path, node);
        foreach (var entry in await reader.ListAsync(node, cancellation))
            directory.Nodes[TreePath.Trusted(entry.Name)] = entry;
        _open.Push(directory);
    }

    private async ValueTask CloseAsync(CancellationToken cancellation)
    {
        var directory = _open.Pop();
        var isGone = directory is { IsRemoved: true, Nodes.Count: 0 };
        if (isGone)
            _open.Peek().Nodes.Remove(TreePath.Trusted(directory.Node.Name));
        else if (directory.IsChanged)
        {
            var staysDraft = directory.Node.Draft is not null || Unsaved.Contains(directory.Path);
            directory.Node.Draft = [.. directory.Nodes.Values];
            if (!staysDraft)
                await SaveAsync(directory.Node, cancellation);
        }
        _isChanged |= isGone || directory.IsChanged;
        if (_open.TryPeek(out var parent))
            parent.IsChanged |= isGone || directory.IsChanged;
    }

    private sealed record OpenDirectory(TreePath Path, Node Node)
    {
        public Dictionary<TreePath, Node> Nodes { get; } = [];

        public bool IsChanged { get; set; }

        public bool IsRemoved { get; set; }
    }
}
