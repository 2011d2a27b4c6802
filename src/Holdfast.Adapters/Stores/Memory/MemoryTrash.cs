using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Memory;

/// <summary>The trash of a memory disk, by <c>RUN/path</c>. Used only under the lock of the disk.</summary>
internal sealed class MemoryTrash(MemoryDisk disk)
{
    private readonly Dictionary<TreePath, MemoryNode> _items = [];
    private readonly SortedDictionary<(DateTimeOffset Begun, string Run), List<TreePath>> _runs = [];
    private readonly Dictionary<string, DateTimeOffset> _begun = new(StringComparer.Ordinal);

    /// <summary>Adds a node that was removed from the tree.</summary>
    /// <returns>Its path in the trash.</returns>
    public TreePath Keep(string run, TreePath was, MemoryNode node)
    {
        var place = TreePath.From(run).Child(was.Bytes);
        for (var n = 2; _items.ContainsKey(place); n++) place = TreePath.From(run).Child([.. was.Bytes, .. Encoding.UTF8.GetBytes($"~{n}")]);
        _items.Add(place, node);
        node.Links++;
        if (!_begun.TryGetValue(run, out var begun)) _begun.Add(run, begun = disk.Today());
        if (!_runs.TryGetValue((begun, run), out var places)) _runs.Add((begun, run), places = []);
        places.Add(place);
        return place;
    }

    /// <summary>The node at a path; null if there is none.</summary>
    public MemoryNode? Find(TreePath place) => _items.GetValueOrDefault(place);

    /// <summary>Removes a node from the trash.</summary>
    public MemoryNode Take(TreePath place)
    {
        _items.Remove(place, out var node);
        node!.Links--;
        foreach (var (key, places) in _runs)
        {
            if (!places.Remove(place)) continue;
            if (places.Count == 0) Forget(key);
            break;
        }
        return node;
    }

    /// <summary>Bytes of a run.</summary>
    public long Measure(string run) =>
        _begun.TryGetValue(run, out var begun) ? _runs[(begun, run)].Select(place => _items[place]).Distinct().Sum(node => node.Content.Allocated) : 0;

    /// <summary>The runs with files in the trash.</summary>
    public IReadOnlyList<TrashedRun> List() => [.. _runs.Keys.Select(key => new TrashedRun(key.Run, key.Begun, Measure(key.Run)))];

    /// <summary>Deletes the files of a run.</summary>
    public void Empty(string run)
    {
        if (!_begun.TryGetValue(run, out var begun)) return;
        foreach (var place in _runs[(begun, run)])
        {
            _items.Remove(place, out var node);
            node!.Links--;
            disk.Free(node);
        }
        Forget((begun, run));
    }

    private void Forget((DateTimeOffset Begun, string Run) key)
    {
        _runs.Remove(key);
        _begun.Remove(key.Run);
    }
}
