using System.Security.Cryptography;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// Reads a file. After a broken connection it continues at the same position. At the end, the content is compared with the hash from
/// the server, so that parts of two versions are never mixed.
/// </summary>
internal sealed class DriveReader(DriveService service, string store, DriveFile file, Entry entry,
    Func<CancellationToken, ValueTask<Entry>> look, Func<StoreException, string, bool> park, TimeProvider time) : IContentReader
{
    private const int Attempts = 8;
#pragma warning disable CA5351 // What the server tells of old files is MD5 alone.
    private readonly IncrementalHash? _hash = file.Sha256 is not null ? IncrementalHash.CreateHash(HashAlgorithmName.SHA256)
        : file.Md5 is not null ? IncrementalHash.CreateHash(HashAlgorithmName.MD5) : null;
#pragma warning restore CA5351
    private HttpResponseMessage? _response;
    private Stream? _content;
    private long _offset;
    private int _attempts;
    private bool _isProven;

    public Entry Entry => entry;

    public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (buffer.IsEmpty || _offset == entry.Size) return default;
        while (true)
        {
            if (_content is null) await OpenAsync(cancellation);
            int read;
            try { read = await ReadOnceAsync(buffer, cancellation); }
            catch (Exception e) when (DriveErrors.Classify(e).Kind != FailureKind.Permanent)
            {
                if (++_attempts > Attempts) throw DriveErrors.Translate(store, entry.Path, e);
                await CloseAsync();
                continue;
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
            await service.Http.Bandwidth.TakeAsync(read, cancellation);
            return new ContentBlock(read, 0);
        }
    }

    // If the hash matches, the content is that of the expected version, even if the file has changed since.
    public ValueTask<Entry> StatAsync(CancellationToken cancellation) => _isProven ? ValueTask.FromResult(entry) : look(cancellation);

    public async ValueTask DisposeAsync()
    {
        _hash?.Dispose();
        await CloseAsync();
    }

    private ValueTask<int> ReadOnceAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _content!.ReadAsync(buffer[..(int)Math.Min(buffer.Length, entry.Size - _offset)], service.Http.Calls.Rules.TryLimit, time, cancellation);

    private async ValueTask OpenAsync(CancellationToken cancellation)
    {
        try { _response = await service.OpenAsync(file.Id, _offset, entry.Path, cancellation); }
        catch (StoreException e) when (park(e, file.Id)) { throw; }
        var range = _response.Content.Headers.ContentRange;
        if (_offset > 0 && (_response.StatusCode != System.Net.HttpStatusCode.PartialContent || range?.From != _offset || range.Length != entry.Size))
            throw StoreErrors.ChangedWhileRead(store, entry.Path);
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
        if (_hash is null) return;
        var read = Convert.ToHexStringLower(_hash.GetHashAndReset());
        _isProven = read == (file.Sha256 ?? file.Md5);
        if (!_isProven)
            throw new StoreException(store, entry.Path, StoreFault.Transient,
                "the received content does not match the server's hash: the file changed while it was read, or the transfer was damaged");
    }
}
