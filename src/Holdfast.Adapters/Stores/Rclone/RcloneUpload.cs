using System.Buffers;
using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// Uploads a file through rclone, and compares the result with what was read. The last bytes are held back until the content was read completely, so
/// that an interrupted upload never becomes a file. Content that fits into memory is sent again after an error of the
/// connection. Otherwise the caller has to repeat the whole file.
/// </summary>
internal sealed class RcloneUpload(RcloneService service, ContentServer server, Bandwidth bandwidth, string store, TreePath path, string name) : IDisposable
{
    private const int Small = 256 << 10;
    private const int Piece = 128 << 10;
    private readonly IncrementalHash? _check = RcloneHashes.Make(service.Hash);
    private Exception? _failure;
    private StallTimer? _timer;
    private long _length;

    /// <summary>Uploads a file.</summary>
    /// <param name="content">The content; null for an empty file.</param>
    /// <param name="size">Its size; null if unknown.</param>
    /// <param name="mtime">Its time of modification.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<(RcloneItem Made, ContentHash Hash)> RunAsync(IContentReader? content, long? size, long mtime, CancellationToken cancellation)
    {
        using var pieces = new ContentParts(content, _check);
        if (size is not { } expected || expected > Small)
        {
            await SendAsync(size, mtime, (stream, token) => PassAsync(pieces, stream, size, token), mayRepeat: false, cancellation);
            return (await CheckAsync(cancellation), pieces.Finish());
        }
        var buffer = ArrayPool<byte>.Shared.Rent((int)expected + 1);
        try
        {
            var length = await pieces.FillAsync(buffer, 0, (int)expected + 1, cancellation);
            if (length != expected) throw new PreconditionFailedException(store, path, $"its content has {length} bytes or more, expected {expected}");
            await SendAsync(buffer.AsMemory(0, length), mtime, cancellation);
        }
        finally { ArrayPool<byte>.Shared.Return(buffer); }
        return (await CheckAsync(cancellation), pieces.Finish());
    }

    /// <summary>Uploads content that is in memory.</summary>
    public async ValueTask RunAsync(ReadOnlyMemory<byte> content, long mtime, CancellationToken cancellation)
    {
        _check?.AppendData(content.Span);
        await SendAsync(content, mtime, cancellation);
        await CheckAsync(cancellation);
    }

    /// <inheritdoc/>
    public void Dispose() => _check?.Dispose();

    private async Task<RcloneItem> CheckAsync(CancellationToken cancellation)
    {
        var made = await service.LookAsync(name, path, cancellation) ?? throw Lost("the uploaded file does not exist");
        if (made.Size >= 0 && made.Size != _length) throw Lost($"the file in the store has {made.Size} bytes, {_length} were sent");
        if (made.Hash is not null && _check is not null && Convert.ToHexStringLower(_check.GetHashAndReset()) is var ours && made.Hash != ours)
            throw Lost("the file in the store has another hash than what was sent");
        return made;
    }

    private async Task SendAsync(ReadOnlyMemory<byte> content, long mtime, CancellationToken cancellation)
    {
        await SendAsync(content.Length, mtime, async (stream, token) =>
        {
            for (_length = 0; _length < content.Length;)
            {
                var piece = content[(int)_length..(int)Math.Min(content.Length, _length + Piece)];
                await WriteAsync(stream, piece, token);
                _length += piece.Length;
            }
        }, mayRepeat: true, cancellation);
        _length = content.Length;
    }

    private async Task WriteAsync(Stream stream, ReadOnlyMemory<byte> piece, CancellationToken cancellation)
    {
        using (_timer?.Suspend()) await bandwidth.TakeAsync(piece.Length, cancellation);
        await stream.WriteAsync(piece, cancellation);
    }

    private async Task SendAsync(long? size, long mtime, Func<Stream, CancellationToken, Task> send, bool mayRepeat, CancellationToken cancellation)
    {
        await service.UploadAsync(path, size ?? 0, async (number, inTime) =>
        {
            if (number.MayHaveBeenDone && !mayRepeat) throw Lost("the upload timed out");
            _timer = StallTimer.Current;
            _timer?.Watch(() => Volatile.Read(ref _length));
            // Without a size, the time limit is unknown. Rclone has timeouts of its own.
            using var both = CancellationTokenSource.CreateLinkedTokenSource(size is null ? cancellation : inTime);
            var content = new OfferedContent(size, Stamp(mtime), async (stream, stop) =>
            {
                using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, both.Token);
                await send(stream, either.Token);
            });
            var offer = server.Offer(content);
            try { await service.FetchAsync(name, server.AddressOf(offer), both.Token); }
            catch (Exception e) when (e is not OperationCanceledException && _failure is null && !mayRepeat)
            {
                throw RcloneErrors.Translate(store, path, e) is StoreException translated ? translated : Lost(e.Message);
            }
            catch (IOException) when (_failure is not null) { /* thrown below: reading the content failed, so a retry would not help */ }
            finally
            {
                await both.CancelAsync();
                if (!server.Withdraw(offer)) await content.Ended.Task;
            }
            return true;
        }, cancellation);
        if (_failure is { } failure) ExceptionDispatchInfo.Throw(failure);
    }

    private async Task PassAsync(ContentParts pieces, Stream stream, long? size, CancellationToken cancellation)
    {
        var (kept, next) = (ArrayPool<byte>.Shared.Rent(Piece), ArrayPool<byte>.Shared.Rent(Piece));
        try
        {
            for (var held = await ReadAsync(pieces, kept, cancellation); held > 0;)
            {
                var following = await ReadAsync(pieces, next, cancellation);
                if (_length > size || (following == 0 && size is { } expected && _length != expected))
                    throw _failure = new PreconditionFailedException(store, path, $"its content has {_length} bytes, expected {size}");
                await WriteAsync(stream, kept.AsMemory(0, held), cancellation);
                (kept, next, held) = (next, kept, following);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(kept);
            ArrayPool<byte>.Shared.Return(next);
        }
    }

    private async ValueTask<int> ReadAsync(ContentParts pieces, byte[] buffer, CancellationToken cancellation)
    {
        // A slow source is not a stalled remote.
        using var suspension = _timer?.Suspend();
        try
        {
            var read = await pieces.FillAsync(buffer, 0, Piece, cancellation);
            _length += read;
            return read;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            _failure = e;
            throw new IOException("the content cannot be read to its end", e);
        }
    }

    private StoreException Lost(string cause) => new(store, path, StoreFault.Transient, cause);

    // HTTP headers have times in whole seconds.
    private static DateTimeOffset Stamp(long mtime) =>
        DateTimeOffset.UnixEpoch.AddSeconds(Math.Clamp((mtime - (mtime % 1_000_000_000 + 1_000_000_000) % 1_000_000_000) / 1_000_000_000, -62_000_000_000, 250_000_000_000));
}
