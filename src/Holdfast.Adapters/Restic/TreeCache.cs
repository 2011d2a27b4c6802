using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Restic;

/// <summary>Keeps the trees of a repository on a server as they are stored, because pruning reads all of them again and again. Thread-safe.</summary>
internal sealed class TreeCache(IRepositoryIndex index)
{
    // A transaction for each tree would take longer than fetching it.
    private const int MaxUnsaved = 1 << 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<BlobCopy, byte[]> _unsaved = [];
    private long _bytes;

    /// <summary>A tree; null if it is not here.</summary>
    public byte[]? Find(BlobCopy copy)
    {
        lock (_gate)
        {
            if (_unsaved.TryGetValue(copy, out var stored))
                return stored;
        }
        return index.Get(CachedKind.Tree, KeyOf(copy));
    }

    /// <summary>Adds a tree that was found intact.</summary>
    public void Add(BlobCopy copy, byte[] stored)
    {
        lock (_gate)
        {
            _unsaved[copy] = stored;
            if ((_bytes += stored.Length) >= MaxUnsaved)
                Save();
        }
    }

    /// <summary>Writes the trees to the index that are not in it yet.</summary>
    public void Save()
    {
        lock (_gate)
        {
            // Those of a pack that was pruned meanwhile may name purged files.
            var wanted = _unsaved
                .GroupBy(one => one.Key.Pack)
                .Where(same => index.FindPack(same.Key) is not null)
                .SelectMany(same => same, (_, one) => KeyValuePair.Create(KeyOf(one.Key), one.Value))
                .ToList();
            if (wanted.Count > 0)
                index.Put(CachedKind.Tree, wanted);
            _unsaved.Clear();
            _bytes = 0;
        }
    }

    private static byte[] KeyOf(BlobCopy copy)
    {
        var (pack, id) = (copy.Pack, copy.Packed.Blob.Id);
        return [.. pack.Bytes, .. id.Bytes];
    }
}
