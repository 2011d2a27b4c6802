using System.Security.Cryptography;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// Reads a file. After a broken connection, or a crash of rclone, it continues at the same position if the file still has the same
/// size. At the end, the content is compared with the hash from the remote.
/// </summary>
internal sealed class RcloneReader(RcloneService service, string store, string name, RcloneItem item, Entry entry, Bandwidth bandwidth, TimeProvider time) : IContentReader
{
    private const int Attempts = 8;
    private readonly IncrementalHash? _hash = item.Hash is null ? null : RcloneHashes.Make(service.Hash);
    private HttpResponseMessage? _response;
    private Stream? _content;
    private long _offset;
    private int _attempts;
    private bool _hasEnded;

    /// <inheritdoc/>
    public Entry Entry => entry;

    /// <inheritdoc/>
    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (buffer.IsEmpty || _hasEnded || (!entry.IsSizeUnknown && _offset == entry.Size)) return default;
        while (true)
        {
            if (_content is null) await OpenAsync(cancellation);
            int read;
            try { read = await ReadOnceAsync(buffer, cancellation); }
            catch (Exception e) when (e is IOException or TimeoutException or HttpRequestException && e is not StoreException)
            {
                // Without a size, it is not known whether the file is still the same.
                if (++_attempts > Attempts || entry.IsSizeUnknown) throw RcloneErrors.Translate(store, entry.Path, e);
                await CloseAsync();
                continue;
            }
            if (read == 0 && entry.IsSizeUnknown)
            {
                _hasEnded = true;
                return default;
            }
            if (read == 0)
            {
                // Content that ends early without an error is a broken connection too.
                if (++_attempts > Attempts) throw StoreErrors.EndsEarly(store, entry.Path, _offset, entry.Size);
                await CloseAsync();
                continue;
            }
            _offset += read;
            _attempts = 0;
            _hash?.AppendData(buffer.Span[..read]);
            if (_offset == entry.Size) Check();
            await bandwidth.TakeAsync(read, cancellation);
            return new ContentBlock(read, 0);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Entry> StatAsync(CancellationToken cancellation)
    {
        var now = await service.LookAsync(name, entry.Path, cancellation) ?? throw StoreErrors.NotFound(store, entry.Path);
        // The size was determined by reading the file.
        return now.ToEntry(entry.Path) is { IsSizeUnknown: true } unknown && entry.IsSizeUnknown && now.Modified == item.Modified ? entry : now.ToEntry(entry.Path);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _hash?.Dispose();
        await CloseAsync();
    }

    private ValueTask<int> ReadOnceAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _content!.ReadAsync(buffer[..(entry.IsSizeUnknown ? buffer.Length : (int)Math.Min(buffer.Length, entry.Size - _offset))], service.Rules.TryLimit, time, cancellation);

    private async ValueTask OpenAsync(CancellationToken cancellation)
    {
        _response = await service.OpenAsync(name, _offset, entry.Path, cancellation);
        if (!entry.IsSizeUnknown)
        {
            var length = _offset == 0 ? _response.Content.Headers.ContentLength
                : _response.Content.Headers.ContentRange is { From: { } from } range && from == _offset ? range.Length : -1;
            if (length is { } expected && expected != entry.Size) throw StoreErrors.ChangedWhileRead(store, entry.Path);
        }
        _content = await _response.Content.ReadAsStreamAsync(cancellation);
    }

    private async ValueTask CloseAsync()
    {
        if (_content is not null) await _content.DisposeAsync();
        _response?.Dispose();
        (_content, _response) = (null, null);
    }

    private void Check()
    {
        if (_hash is null || Convert.ToHexStringLower(_hash.GetHashAndReset()) == item.Hash) return;
        throw new StoreException(store, entry.Path, StoreFault.Transient, "the received content does not match the remote's hash: the file changed while it was read, or the transfer was damaged");
    }
}
