using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>A set as one tree, whose files are read from whichever trees have the right versions.</summary>
internal sealed class CombinedSet(string name, FileSet set) : MappedStore
{
    private readonly IReadOnlyList<Entry> _entries = FileSetBuilder.TreeOf(set.Names);
    private readonly Dictionary<TreePath, (IStore Tree, Entry Entry)> _found = [];
    private readonly List<IStore> _owned = [];
    private StoreFacts? _facts;

    /// <summary>Files that none of the trees has.</summary>
    public IEnumerable<SetFile> Missing => set.Names.Where(file => !_found.ContainsKey(file.ToTreePath()));

    public bool IsComplete => set.HasNames && !Missing.Any();

    public override StoreFacts Facts => _facts!;

    /// <summary>Takes the missing files that a tree has, with their directories.</summary>
    /// <exception cref="StoreException">It cannot be listed.</exception>
    public async Task AddAsync(IStore tree, bool ownsTree, CancellationToken cancellation)
    {
        if (ownsTree)
            _owned.Add(tree);
        _facts ??= FactsOf(tree) with { Name = name };
        var missing = Missing.Select(file => file.Version).ToHashSet();
        var above = new Stack<Entry>();
        await foreach (var entry in tree.ListAsync(ListRequest.Everything, cancellation))
        {
            while (above.TryPeek(out var last) && !last.Path.IsRoot && !entry.Path.IsBelow(last.Path))
                above.Pop();
            if (entry.IsDirectory)
                above.Push(entry);
            else if (missing.Contains(SetFile.Of(entry).Version))
            {
                foreach (var one in above.Append(entry))
                    _found.TryAdd(one.Path, (tree, one));
            }
        }
    }

    public override IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) =>
        _entries
            .Select(entry => Shown(_found[entry.Path].Entry))
            .Where(entry => IsRequested(request, entry))
            .ToAsyncEnumerable();

    public override ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        ValueTask.FromResult(_found.TryGetValue(path, out var found) ? Shown(found.Entry) : null);

    public override async ValueTask DisposeAsync()
    {
        foreach (var tree in _owned)
            await tree.DisposeAsync();
    }

    protected override ValueTask<(IStore Store, Entry Entry)?> LocateAsync(
        TreePath path,
        CancellationToken cancellation
    ) => ValueTask.FromResult<(IStore, Entry)?>(_found.TryGetValue(path, out var found) ? found : null);

    // The numbers of files on different machines say nothing about each other.
    private static Entry Shown(Entry entry) => entry with { Links = 1, Inode = 0 };

    private static bool IsRequested(ListRequest request, Entry entry) =>
        request.Filters.DecideFromRoot(entry.Path, entry.IsDirectory).Included
        && request.Scope.Items?.Any(item =>
            item.Path == entry.Path || (item.Deep && (item.Path.IsRoot || entry.Path.IsBelow(item.Path)))
        ) != false;
}
