using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Engine.Running;

/// <summary>
/// Finds recorded contents among files that no record knows. The most similar files are read first, and none twice.
/// </summary>
public sealed class MovedCopies
{
    private readonly IStore _store;
    private readonly Dictionary<Likeness, Stack<Entry>> _unread = [];
    private readonly Dictionary<ContentHash, List<Entry>> _byHash = [];
    private readonly HashSet<TreePath> _read = [];
    private readonly HashSet<TreePath> _taken = [];

    /// <param name="store">The store.</param>
    /// <param name="unknown">Its files that no record knows.</param>
    public MovedCopies(IStore store, IEnumerable<Entry> unknown)
    {
        _store = store;
        foreach (var file in unknown.Reverse())
        {
            foreach (var likeness in Likenesses(file))
            {
                if (!_unread.TryGetValue(likeness, out var files))
                    _unread[likeness] = files = [];
                files.Push(file);
            }
        }
    }

    /// <summary>The file that a recorded copy has become; null if there is none. No file is returned twice.</summary>
    public async ValueTask<Entry?> TakeAsync(BaselineEntry row, CancellationToken cancellation)
    {
        var copy = row.AsSeen(row.Destination);
        // On a disk, the files of a renamed directory are known without reading them.
        var file =
            copy.Inode != 0 && _unread.GetValueOrDefault(Likenesses(copy)[0]) is { Count: > 0 } same
                ? same.Pop()
                : await FindAsync(row, cancellation);
        return file is not null && _taken.Add(file.Path) ? file : null;
    }

    /// <summary>A file with the hash of a row; null if there is none. Calls must not overlap.</summary>
    public async ValueTask<Entry?> FindAsync(BaselineEntry row, CancellationToken cancellation)
    {
        if (row.Hash is not { } hash)
            return null;
        foreach (var likeness in Likenesses(row.AsSeen(row.Destination)))
        {
            var files = _unread.GetValueOrDefault(likeness) ?? [];
            while (Known(hash) is null && files.TryPop(out var file))
            {
                if (!_taken.Contains(file.Path) && _read.Add(file.Path))
                    await ReadAsync(file, hash.Kind, cancellation);
            }
        }
        return Known(hash);
    }

    private static Likeness[] Likenesses(Entry file)
    {
        var name = TreePath.Trusted(file.Path.Name.ToArray());
        return
        [
            new(file.Size, file.Mtime, name, file.Inode),
            new(file.Size, file.Mtime, name, null),
            new(file.Size, file.Mtime, null, null),
            new(file.Size, null, null, null),
        ];
    }

    private Entry? Known(ContentHash hash) =>
        _byHash.GetValueOrDefault(hash)?.FindLast(file => !_taken.Contains(file.Path));

    private async ValueTask ReadAsync(Entry file, HashKind kind, CancellationToken cancellation)
    {
        try
        {
            await using var content = await _store.OpenReadAsync(file, cancellation);
            if ((await ContentComparer.HashAsync(content, kind, new RunProgress(), cancellation)).Hash is not { } hash)
                return;
            if (!_byHash.TryGetValue(hash, out var files))
                _byHash[hash] = files = [];
            files.Add(file);
        }
        catch (StoreException e) when (e.Fault is not (StoreFault.Unavailable or StoreFault.Transient))
        {
            // A file that cannot be read is no place of a content. Whoever needs that content reports it as missing.
        }
    }

    private readonly record struct Likeness(long Size, long? Mtime, TreePath? Name, ulong? Inode);
}
