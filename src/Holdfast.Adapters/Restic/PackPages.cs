using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Reads blobs from packs. Files that follow each other mostly have blobs that do, so from a server whole pages are
/// fetched, for as long as enough of them is used.
/// </summary>
internal sealed class PackPages(Repository repository) : IAsyncDisposable
{
    private const int PageSize = 4 << 20;
    private const int MaxPages = 32;

    // For each byte that is used, so many may be fetched.
    private const int Waste = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<(ObjectId Pack, long Number), Page> _pages = [];
    private readonly Dictionary<ObjectId, (int Reads, long Size)> _packs = [];
    private readonly CancellationTokenSource _stop = new();
    private long _credit = 8L * PageSize;
    private long _clock;

    /// <summary>Reads a blob as it is stored, and returns the length. That is less if the pack is cut short.</summary>
    public async ValueTask<int> ReadAsync(BlobCopy copy, Memory<byte> buffer, CancellationToken cancellation)
    {
        var (offset, filled) = ((long)copy.Packed.Offset, 0);
        if (!repository.Files.IsRemote || copy.IsDamaged || FindPages(copy) is not { } pages)
            return await ReadDirectlyAsync(copy, buffer, cancellation);
        foreach (var page in pages)
        {
            var bytes = await page.WaitAsync(cancellation);
            var from = (int)((offset + filled) % PageSize);
            var length = Math.Min(Math.Min(PageSize - from, buffer.Length - filled), bytes.Length - from);
            if (length <= 0)
                return await ReadDirectlyAsync(copy, buffer, cancellation);
            bytes.Slice(from, length).CopyTo(buffer[filled..]);
            filled += length;
        }
        return filled;
    }

    /// <summary>The same, without any page.</summary>
    public ValueTask<int> ReadDirectlyAsync(BlobCopy copy, Memory<byte> buffer, CancellationToken cancellation) =>
        repository.Files.Objects.ReadObjectAsync(
            RepositoryFiles.PathOf(RepositoryFiles.Data, copy.Pack),
            copy.Packed.Offset,
            buffer,
            cancellation
        );

    public async ValueTask DisposeAsync()
    {
        if (_pages.Values.Any(page => !page.Bytes.IsCompleted))
            await _stop.CancelAsync();
        await Task.WhenAll(_pages.Values.Select(page => page.Bytes));
        _stop.Dispose();
    }

    // Null if the blob is better read by itself.
    private Task<ReadOnlyMemory<byte>>[]? FindPages(BlobCopy copy)
    {
        var (id, blob) = (copy.Pack, copy.Packed);
        var (first, last) = (blob.Offset / PageSize, ((long)blob.Offset + blob.Length - 1) / PageSize);
        lock (_gate)
        {
            _credit = Math.Min(_credit + ((long)Waste * blob.Length), 4L * MaxPages * PageSize);
            var (reads, size) = _packs.GetValueOrDefault(id);
            if (reads == 1)
                size = repository.Index.FindPack(id)?.Size() ?? 0;
            _packs[id] = (reads + 1, size);
            var numbers = Enumerable.Range((int)first, (int)(last - first + 1)).ToArray();
            var lacking = numbers.Count(number => !_pages.ContainsKey((id, number)));
            if (reads == 0 || numbers.Length > 3 || (long)lacking * PageSize > Math.Max(_credit, 0))
                return null;
            var found = Array.ConvertAll(numbers, number => Fetch(id, number, size));
            if (reads > 2 && (last + 1) * PageSize < size && _credit > 4L * PageSize)
                _ = Fetch(id, last + 1, size);
            return found;
        }
    }

    private Task<ReadOnlyMemory<byte>> Fetch(ObjectId pack, long number, long size)
    {
        if (!_pages.TryGetValue((pack, number), out var page))
        {
            if (
                _pages.Count >= MaxPages
                && _pages.Where(one => one.Value.Bytes.IsCompleted).OrderBy(one => one.Value.Used).FirstOrDefault()
                    is { Value: not null } oldest
            )
                _pages.Remove(oldest.Key);
            var length = (int)Math.Clamp(size - (number * PageSize), 0, PageSize);
            _credit -= length;
            _pages[(pack, number)] = page = new Page(Task.Run(() => FetchAsync(pack, number * PageSize, length)));
        }
        page.Used = ++_clock;
        return page.Bytes;
    }

    private async Task<ReadOnlyMemory<byte>> FetchAsync(ObjectId pack, long offset, int length)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(length);
        try
        {
            var path = RepositoryFiles.PathOf(RepositoryFiles.Data, pack);
            return bytes.AsMemory(0, await repository.Files.Objects.ReadObjectAsync(path, offset, bytes, _stop.Token));
        }
        catch (Exception e) when (e is StoreException or OperationCanceledException)
        {
            // Each blob is then read by itself, which reports the error if it lasts.
            return default;
        }
    }

    private sealed record Page(Task<ReadOnlyMemory<byte>> Bytes)
    {
        public long Used { get; set; }
    }
}
