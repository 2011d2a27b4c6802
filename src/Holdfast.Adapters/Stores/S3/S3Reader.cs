using System.Security.Cryptography;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// Reads an object from start to end. After a lost connection reading continues, as long as the object is the same. At the end the content is
/// compared with the hash in the object's metadata, in its tags or in <c>.holdfast/sha256</c>, and with the MD5 of the server.
/// </summary>
/// <param name="service">The server.</param>
/// <param name="side">Reads hashes that are not in the object's metadata; null when the caller compares the content itself.</param>
/// <param name="store">Name of the store.</param>
/// <param name="head">The object.</param>
/// <param name="entry">Its entry in the store.</param>
/// <param name="content">Its content from the start.</param>
/// <param name="time">The clock.</param>
internal sealed class S3Reader(S3Service service, ObjectHashRecord? side, string store, ObjectHead head, Entry entry, Stream content, TimeProvider time) : IContentReader
{
    private const int Attempts = 8;
    private readonly IncrementalHash? _written = side is not null
        && (head.Metadata.ContainsKey(ObjectMetadata.Sha256) || head.IsOfParts) ? IncrementalHash.CreateHash(HashAlgorithmName.SHA256) : null;
    private readonly IncrementalHash? _kept = head.HasMd5 ? IncrementalHash.CreateHash(HashAlgorithmName.MD5) : null;
    private Stream _content = content;
    private long _offset;
    private int _attempts;

    public Entry Entry => entry;

    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (buffer.IsEmpty || _offset == head.Size) return default;
        while (true)
        {
            int read;
            try { read = await ReadOnceAsync(buffer, cancellation); }
            catch (Exception e) when (S3Errors.Classify(e).Kind != FailureKind.Permanent)
            {
                if (++_attempts > Attempts) throw S3Errors.Translate(store, entry.Path, e);
                await ReopenAsync(cancellation);
                continue;
            }
            if (read == 0)
            {
                // A body that ends early without an error is a lost connection as well.
                if (++_attempts > Attempts) throw StoreErrors.EndsEarly(store, entry.Path, _offset, head.Size);
                await ReopenAsync(cancellation);
                continue;
            }
            _offset += read;
            _attempts = 0;
            _written?.AppendData(buffer.Span[..read]);
            _kept?.AppendData(buffer.Span[..read]);
            if (_offset == head.Size) await CheckAsync(cancellation);
            await service.Bandwidth.TakeAsync(read, cancellation);
            return new ContentBlock(read, 0);
        }
    }

    // An object never changes while it is read: a new object replaces it.
    public ValueTask<Entry> StatAsync(CancellationToken cancellation) => ValueTask.FromResult(entry);

    public async ValueTask DisposeAsync()
    {
        _written?.Dispose();
        _kept?.Dispose();
        await _content.DisposeAsync();
    }

    private ValueTask<int> ReadOnceAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _content.ReadAsync(buffer[..(int)Math.Min(buffer.Length, head.Size - _offset)], service.Calls.Rules.TryLimit, time, cancellation);

    private async ValueTask ReopenAsync(CancellationToken cancellation)
    {
        await _content.DisposeAsync();
        var again = await service.OpenAsync(head.Key, entry.Path, _offset, head.ETag, cancellation, head.IsPinned ? head.Version : null) ?? throw StoreErrors.ChangedWhileRead(store, entry.Path);
        if (again.Head.ETag != head.ETag || again.Head.Size != head.Size) throw StoreErrors.ChangedWhileRead(store, entry.Path);
        _content = again.Content;
    }

    private async ValueTask CheckAsync(CancellationToken cancellation)
    {
        // The damaged part may have been returned already, so the whole file must be read again.
        if (IsOther(_kept, head.ETag))
            throw new StoreException(store, entry.Path, StoreFault.Transient, "the content was damaged in transit: its hash differs from the one on the server");
        if (_written is null || side is null) return;
        var recorded = head.Metadata.GetValueOrDefault(ObjectMetadata.Sha256) ?? await side.ReadAsync(head, entry.Path, cancellation);
        if (recorded is null || !IsOther(_written, recorded)) return;
        // The recorded hash may belong to an object that replaced this one in the meantime.
        if (!head.Metadata.ContainsKey(ObjectMetadata.Sha256) && (await service.HeadAsync(head.Key, entry.Path, cancellation, head.IsPinned ? head.Version : null))?.ETag != head.ETag)
            throw StoreErrors.ChangedWhileRead(store, entry.Path);
        throw new StoreException(store, entry.Path, StoreFault.Other, "the content is damaged on the server: its hash differs from the one recorded when it was written");
    }

    private static bool IsOther(IncrementalHash? read, string? recorded) =>
        read is not null && !string.Equals(Convert.ToHexStringLower(read.GetHashAndReset()), recorded, StringComparison.OrdinalIgnoreCase);
}
