using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Collects new blobs in packs, and uploads full ones in the background. Thread-safe. After an upload has failed, every
/// call fails: any file may have relied on a blob of that pack.
/// </summary>
internal sealed class BlobWriter(Repository repository) : IAsyncDisposable
{
    private const int PackSize = 24 << 20;
    private const int SmallestPack = 4 << 20;

    // Trees are few, and are written when the most memory is in use.
    private const int TreePackSize = 6 << 20;
    private const int SmallestSplit = 512 << 10;
    private const int PacksBeforeGrowth = 64;
    private const int MaxUploads = 2;

    // An upload that breaks begins again, so on a slow connection packs are smaller.
    private static readonly TimeSpan UploadTime = TimeSpan.FromSeconds(8);

    private readonly Lock _gate = new();
    private readonly HashSet<Blob> _unindexed = [];
    private readonly OpenPack?[] _open = new OpenPack?[2];
    private readonly List<Task> _uploads = [];
    private readonly ConcurrentStack<byte[]> _buffers = new();
    private readonly CancellationTokenSource _stop = new();
    private ExceptionDispatchInfo? _failure;
    private int _sinceSplit;
    private (long Plain, long Packed) _added;

    // Two uploads would only share a slow connection, and each would need it to last twice as long.
    private volatile bool _isSlow = repository.Files.IsRemote;
    private volatile int _sizeBySpeed = repository.Files.IsRemote ? SmallestPack : PackSize;

    // Half of the last pack whose upload broke. It grows again while uploads succeed.
    private volatile int _sizeByBreaks = PackSize;

    /// <summary>Checks blobs that are stored already; null to trust them.</summary>
    public ReusedBlobs? Reused { get; set; }

    /// <summary>The size of the smallest pack for which the store had no room; 0 for none.</summary>
    public long RefusedBytes { get; private set; }

    /// <summary>The size of the next packs on a server, after one took some time.</summary>
    public static int SizeAfter(int length, TimeSpan took) =>
        (int)Math.Clamp(length * (UploadTime / took), SmallestPack, PackSize);

    /// <summary>Adds a blob unless the repository has it, and returns its id.</summary>
    public async ValueTask<ObjectId> SaveAsync(bool isTree, ReadOnlyMemory<byte> plain, CancellationToken cancellation)
    {
        var blob = new Blob(ObjectId.Of(plain.Span), isTree);
        if (Has(blob) && (Reused is null || !await Reused.IsDamagedAsync(blob, cancellation)))
            return blob.Id;
        var buffer = ArrayPool<byte>.Shared.Rent(RepositoryKey.RoomFor(plain.Length));
        try
        {
            var (length, rawLength) = repository.Key.SealBlob(plain.Span, repository.Config.Compresses, buffer);
            await AddAsync(new PackedBlob(blob, 0, length, rawLength), buffer.AsMemory(0, length), cancellation);
            if (!isTree)
            {
                lock (_gate)
                    _added = (_added.Plain + plain.Length, _added.Packed + length);
            }
            return blob.Id;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>The bytes of files that were saved since the last call, before and after compression.</summary>
    public (long Plain, long Packed) TakeAdded()
    {
        lock (_gate)
        {
            (var added, _added) = (_added, default);
            return added;
        }
    }

    /// <summary>Whether a blob is in the repository, or will be after the next flush.</summary>
    public bool Has(Blob blob)
    {
        lock (_gate)
        {
            _failure?.Throw();
            if (_unindexed.Contains(blob))
                return true;
        }
        return repository.Index.Has(blob);
    }

    /// <summary>Adds a blob that is encrypted already.</summary>
    public async ValueTask AddAsync(PackedBlob blob, ReadOnlyMemory<byte> stored, CancellationToken cancellation)
    {
        while (TryAdd(blob, stored.Span) is { } upload)
            await upload.WaitAsync(cancellation);
    }

    /// <summary>Uploads all blobs that were added. They are in the index of this machine then, but in no index file.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        Task uploads;
        lock (_gate)
        {
            Seal(0);
            Seal(1);
            uploads = Task.WhenAll(_uploads);
        }
        await uploads.WaitAsync(cancellation);
        _failure?.Throw();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_uploads);
        _stop.Dispose();
    }

    // Returns what to wait for if there is no room.
    private Task<Task>? TryAdd(PackedBlob blob, ReadOnlySpan<byte> stored)
    {
        var kind = blob.Blob.IsTree ? 1 : 0;
        lock (_gate)
        {
            _failure?.Throw();
            _uploads.RemoveAll(static upload => upload.IsCompleted);
            if (_open[kind] is null && _uploads.Count >= (_isSlow ? 1 : MaxUploads))
                return Task.WhenAny(_uploads);
            if (!_unindexed.Add(blob.Blob))
                return null;
            var most = blob.Blob.IsTree ? TreePackSize : PackSize;
            var pack = _open[kind] ??= new OpenPack(_buffers.TryPop(out var unused) ? unused : [], most);
            pack.Add(blob, stored);
            var size = Math.Min(most, Math.Min(_sizeBySpeed, _sizeByBreaks));
            if (pack.Length >= size || pack.Blobs.Count >= PackFormat.MaxBlobs)
                Seal(kind);
            return null;
        }
    }

    private void Seal(int kind)
    {
        if (_open[kind] is { } pack)
            _uploads.Add(Task.Run(() => UploadAsync(pack, isBulk: kind == 0)));
        _open[kind] = null;
    }

    private async Task UploadAsync(OpenPack pack, bool isBulk)
    {
        try
        {
            await WriteAsync(pack, isBulk);
            _buffers.Push(pack.Bytes);
            lock (_gate)
                _unindexed.ExceptWith(pack.Blobs.Select(one => one.Blob));
        }
        catch (Exception e)
        {
            lock (_gate)
            {
                _failure ??= ExceptionDispatchInfo.Capture(e);
                if (e is StoreException { Fault: StoreFault.Full } && (RefusedBytes == 0 || pack.Length < RefusedBytes))
                    RefusedBytes = pack.Length;
            }
        }
    }

    // A pack that outlasts each connection is sent in halves.
    private async Task WriteAsync(OpenPack pack, bool isBulk)
    {
        pack.Append(PackFormat.WriteHeader(repository.Key, pack.Blobs));
        var began = repository.Time.GetTimestamp();
        try
        {
            var content = pack.Bytes.AsMemory(0, pack.Length);
            var id = await repository.Files.WriteAsync(RepositoryFiles.Data, content, _stop.Token, isBulk);
            repository.Index.Add(null, [new Pack(id, pack.Blobs)]);
        }
        catch (StoreException e)
            when (e.Fault == StoreFault.Transient && pack is { Blobs.Count: > 1, Length: > SmallestSplit })
        {
            (_sizeByBreaks, _isSlow, _sinceSplit) = (pack.Length / 2, true, 0);
            foreach (var half in pack.Blobs.Chunk((pack.Blobs.Count + 1) / 2))
                await WriteAsync(pack.With(half), isBulk);
            return;
        }
        Adapt(pack.Length, repository.Time.GetElapsedTime(began));
    }

    private void Adapt(int length, TimeSpan took)
    {
        if (repository.Files.IsRemote && length >= SmallestPack)
            (_sizeBySpeed, _isSlow) = (SizeAfter(length, took), took * SmallestPack / length > UploadTime / 2);
        if (_sizeByBreaks < PackSize && Interlocked.Increment(ref _sinceSplit) % PacksBeforeGrowth == 0)
            _sizeByBreaks *= 2;
    }

    private sealed class OpenPack(byte[] bytes, int most)
    {
        private const int Small = 1 << 20;

        public byte[] Bytes => bytes;

        public int Length { get; private set; }

        public List<PackedBlob> Blobs { get; } = [];

        public void Add(PackedBlob blob, ReadOnlySpan<byte> stored)
        {
            Blobs.Add(blob with { Offset = (uint)Length });
            Append(stored);
        }

        /// <summary>Another pack with some of its blobs.</summary>
        public OpenPack With(IEnumerable<PackedBlob> some)
        {
            var pack = new OpenPack([], most);
            foreach (var blob in some)
                pack.Add(blob, bytes.AsSpan((int)blob.Offset, blob.Length));
            return pack;
        }

        public void Append(ReadOnlySpan<byte> more)
        {
            if (Length + more.Length is var needed && needed > bytes.Length)
            {
                // Pages that are never written take no memory.
                var size = needed <= Small ? Small : Math.Max(needed, most) + (most / 3) + Small;
                var larger = GC.AllocateUninitializedArray<byte>(size);
                bytes.AsSpan(0, Length).CopyTo(larger);
                bytes = larger;
            }
            more.CopyTo(bytes.AsSpan(Length));
            Length += more.Length;
        }
    }
}
