using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// Uploads a file in parts, several at a time. An interrupted upload of the same name is resumed: parts that the server already has are not sent
/// again. The object becomes visible when the upload is completed.
/// </summary>
internal sealed class MultipartUpload(S3Service service, ObjectKeys keys, S3StoreOptions options, MemoryBudget memory, TreePath path, string key)
{
    /// <summary>Maximum number of parts of an object.</summary>
    public const int MaxParts = 10_000;

    // A part is kept in memory while it is sent.
    private const long LargestPart = 2047L << 20;
    private readonly ConcurrentDictionary<int, byte[]> _hashes = new();
    private int _partSize;
    private string? _upload;
    private Dictionary<int, ListedPart> _there = [];
    private bool _isResumed;

    /// <summary>Whether the content may be that of an interrupted upload.</summary>
    public bool MayResume { get; init; } = true;

    /// <summary>Sends all parts.</summary>
    /// <param name="parts">The content.</param>
    /// <param name="size">Its expected size.</param>
    /// <param name="begun">The beginning that was already read; null for none.</param>
    /// <param name="words">User metadata of the object.</param>
    /// <param name="cancellation">Cancels the upload; the parts stay on the server and the upload can be resumed.</param>
    /// <returns>The parts, and the length of the file.</returns>
    public async Task<(IReadOnlyList<SentPart> Parts,
        long Length)> SendAsync(ContentParts parts, long size, ReadOnlyMemory<byte>? begun, IReadOnlyDictionary<string, string> words, CancellationToken cancellation)
    {
        if (size > MaxParts * LargestPart) throw new StoreException(service.Store, path, StoreFault.Other, $"the file is larger than {MaxParts * LargestPart >> 40} TiB, the maximum for S3 stores");
        // Leaves room for a file that grows to twice its size.
        var partSize = (int)Math.Min(LargestPart, S3Service.PartSize(size, options.PartSize, MaxParts / 2));
        _partSize = partSize;
        await OpenAsync(partSize, size, words, cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sending = new List<Task<SentPart>>();
        var length = 0L;
        try
        {
            for (var number = 1; !parts.HasEnded || begun is not null; number++)
            {
                if (number > MaxParts) throw new PreconditionFailedException(service.Store, path, "the file grew while it was read");
                if (sending.FindAll(task => !task.IsCompleted) is var running && running.Count >= service.PartsAtOnce)
                    await await Task.WhenAny(running);
                var taken = await memory.TakeAsync(partSize, stop.Token);
                var buffer = ArrayPool<byte>.Shared.Rent(partSize);
                int filled;
                try
                {
                    var from = 0;
                    if (begun is { } first)
                    {
                        first.CopyTo(buffer);
                        (from, begun) = (first.Length, null);
                    }
                    filled = await parts.FillAsync(buffer, from, partSize, stop.Token);
                }
                catch
                {
                    Return(buffer, taken);
                    throw;
                }
                if (filled == 0 && number > 1)
                {
                    Return(buffer, taken);
                    break;
                }
                length += filled;
                sending.Add(SendPartAsync(number, buffer, filled, taken, stop.Token));
            }
            return (await Task.WhenAll(sending), length);
        }
        catch (Exception e)
        {
            await stop.CancelAsync();
            await Task.WhenAll(sending).ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
            // After a network error the upload can be resumed, after an error of the source it cannot.
            if (e is not (StoreException { Fault: StoreFault.Transient or StoreFault.Unavailable } or OperationCanceledException)) await AbortAsync();
            throw;
        }
    }

    /// <summary>Compares the server's list of parts with what was sent.</summary>
    public async Task CheckPartsAsync(IReadOnlyList<SentPart> parts, long length, CancellationToken cancellation)
    {
        var listed = await service.PartsAsync(key, path, _upload!, cancellation)
            ?? throw new StoreException(service.Store, path, StoreFault.Transient, "the server no longer knows the multipart upload");
        var sum = 0L;
        foreach (var part in parts)
        {
            if (!listed.TryGetValue(part.Number, out var there) || there.ETag != part.ETag) throw Lost($"part {part.Number} on the server differs from what was sent");
            sum += there.Size;
        }
        if (listed.Count != parts.Count || sum != length) throw Lost($"the server has {listed.Count} parts with {sum} bytes, expected {parts.Count} parts with {length} bytes");
    }

    /// <summary>Completes the upload, whose parts were checked.</summary>
    /// <returns>Its ETag.</returns>
    public async Task<string> CompleteAsync(IReadOnlyList<SentPart> parts, long length, WriteCondition condition, Dictionary<string, string> words,
        ContentHash hash, CancellationToken cancellation)
    {
        var etag = await service.CompleteAsync(key, path, _upload!, parts, condition, words, cancellation);
        var made = await service.HeadAsync(key, path, cancellation);
        if (made is null || made.Size != length || made.ETag != etag) throw Lost("the uploaded object differs from what was sent");
        if (hash.Kind != HashKind.Sha256) return etag;
        var digest = Convert.ToHexStringLower(hash.Value.Span);
        if (_isResumed && words.Any(word => word.Key != ObjectMetadata.Upload && made.Metadata.GetValueOrDefault(word.Key) != word.Value))
        {
            // The upload was started with older metadata of the file.
            return await service.CopyAsync(made, key, path,
                new Dictionary<string, string>(words, StringComparer.Ordinal) { [ObjectMetadata.Sha256] = digest }, WriteCondition.Match(made.ETag), cancellation);
        }
        await new ObjectHashRecord(service, keys).WriteAsync(key, path, digest, cancellation);
        return etag;
    }

    /// <summary>The hashes of all parts.</summary>
    public PartHashes Hashes => new(_partSize, _hashes.OrderBy(part => part.Key).SelectMany(part => part.Value).ToArray());

    /// <summary>Aborts the upload.</summary>
    public async ValueTask AbortAsync()
    {
        if (_upload is not { } upload) return;
        try { await service.AbortAsync(key, path, upload, CancellationToken.None); }
        catch (StoreException) { /* its record stays, and a later run aborts it */ }
    }

    private StoreException Lost(string cause) => new(service.Store, path, StoreFault.Transient, cause);

    /// <summary>Resumes the unfinished upload of this name if its parts fit, or starts a new one.</summary>
    private async Task OpenAsync(int partSize, long size, IReadOnlyDictionary<string, string> words, CancellationToken cancellation)
    {
        while (await service.Unfinished.FindAsync(key, cancellation) is { } found)
        {
            if (MayResume && await service.PartsAsync(key, path, found, cancellation) is { Count: > 0 } there && CanBeOurs(there, partSize, size))
            {
                (_upload, _there, _isResumed) = (found, there, true);
                return;
            }
            await service.AbortAsync(key, path, found, cancellation);
        }
        _upload = await service.BeginAsync(key, path, words, cancellation);
    }

    // A part after the end of a file that became shorter would remain, and some servers do not complete an upload without it.
    private static bool CanBeOurs(Dictionary<int, ListedPart> there, int partSize, long size) =>
        there.Values.All(part => part.Size <= partSize) && there.Values.Any(part => part.Size == partSize) && there.Keys.Max() <= (size + partSize - 1) / partSize;

    private async Task<SentPart> SendPartAsync(int number, byte[] buffer, int length, long taken, CancellationToken cancellation)
    {
        try
        {
            var content = new ArraySegment<byte>(buffer, 0, length);
            // The caller reads the next part meanwhile.
            var sha256 = _hashes[number] = await Task.Run(() => ContentParts.Sha256(content), cancellation);
            if (_there.TryGetValue(number, out var there) && there.Size == length && IsSame(there, content, sha256))
                return new SentPart(number, there.ETag, there.Sha256.Length > 0 ? there.Sha256 : null);
            return await service.PutPartAsync(key, path, _upload!, number, content, sha256, cancellation);
        }
        finally { Return(buffer, taken); }
    }

    // Parts are compared by the hash the server reports; a part without one (some encryptions) is sent again.
    private static bool IsSame(ListedPart there, ArraySegment<byte> content, byte[] sha256)
    {
        if (there.Sha256.Length > 0) return there.Sha256 == Convert.ToBase64String(sha256);
#pragma warning disable CA5351 // What the server gives is MD5: it only spares sending, and what it got wrong the whole's SHA-256 tells.
        return there.ETag == Convert.ToHexStringLower(MD5.HashData(content));
#pragma warning restore CA5351
    }

    private void Return(byte[] buffer, long taken)
    {
        ArrayPool<byte>.Shared.Return(buffer);
        memory.Return(taken);
    }
}

/// <summary>Limits the content that all uploads of a store keep in memory together, first come, first served.</summary>
internal sealed class MemoryBudget(long bytes)
{
    private readonly long _all = bytes;
    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource Served, long Bytes)> _waiting = [];
    private long _left = bytes;

    /// <summary>Waits for free memory, to be returned with <see cref="Return"/>. A request above the limit gets all of it.</summary>
    /// <returns>The number of bytes taken.</returns>
    public async ValueTask<long> TakeAsync(long wanted, CancellationToken cancellation)
    {
        wanted = Math.Min(wanted, _all);
        TaskCompletionSource served;
        lock (_gate)
        {
            if (_waiting.Count == 0 && _left >= wanted)
            {
                _left -= wanted;
                return wanted;
            }
            served = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue((served, wanted));
        }
        await using var stop = cancellation.Register(() => served.TrySetCanceled(cancellation));
        await served.Task;
        return wanted;
    }

    /// <summary>Returns memory.</summary>
    public void Return(long taken)
    {
        lock (_gate)
        {
            _left += taken;
            while (_waiting.TryPeek(out var first) && (first.Served.Task.IsCompleted || _left >= first.Bytes))
            {
                _waiting.Dequeue();
                if (first.Served.TrySetResult()) _left -= first.Bytes;
            }
        }
    }
}
