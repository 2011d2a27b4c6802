using System.Buffers;
using System.IO.Hashing;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Uploads one file to a temporary name, with many concurrent writes, and syncs it while it grows. After a lost connection the unacknowledged writes
/// are sent again and the upload continues, once the acknowledged data that was not synced has been restored. So a file gets its final name only after a
/// sync on a handle that reports every write error.
/// </summary>
/// <param name="service">The server.</param>
/// <param name="place">The temporary path.</param>
/// <param name="request">The request.</param>
/// <param name="owner">Whether owners are set.</param>
/// <param name="options">Options of the store.</param>
/// <param name="mayWait">Whether a small file may stay open, to be synced together with others.</param>
/// <param name="bandwidth">Limits the bytes per second.</param>
internal sealed class SftpUpload(SftpService service, byte[] place, WriteRequest request, bool owner, SftpStoreOptions options, bool mayWait, Bandwidth bandwidth) : IDisposable
{
    // Syncing larger files together saves no time.
    private const long LargestThatWaits = 1 << 20;
    private const uint Private = Modes.O600;
    private const uint HeadLength = 4096;
    private const uint SkippedPiece = 256 << 10;

    // On a slow connection no more than this is queued before other requests, or is sent again after an interruption.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private readonly Queue<Piece> _sent = new();
    private readonly SftpUnconfirmedPieces _unsettled = new(service, request.Wanted.Path, bandwidth, options.Time);
    private readonly TreePath _path = request.Wanted.Path;
    private long _syncEvery = options.SyncEvery;
    private long _unsynced;
    private long _offset;
    private long _acknowledged;
    private long _dataEnd;
    private bool _isRead = request.Content is null;
    private int _window = short.MaxValue;
    private long _syncedAt = options.Time.GetTimestamp();
    private long _checkpointAt = options.Time.GetTimestamp();
    private XxHash128? _prefix;
    private SftpCheckpoint _start;
    private Task? _checkpoint;

    /// <summary>What the file gets in place of the metadata of the request; null for that. With these, it must have no holes.</summary>
    public SftpAttributes? Attributes { get; init; }

    /// <summary>Whether a checkpoint may be beside the file.</summary>
    public bool HasCheckpoint => _checkpoint is not null;

    /// <summary>Whether a later run can use the file after an error.</summary>
    public bool CanResumeAfter(Exception error) => HasCheckpoint && (error is OperationCanceledException || IsDisconnection(error));

    /// <summary>Uploads the content and sets the metadata.</summary>
    /// <returns>The temporary file, and the hash of the content.</returns>
    public async ValueTask<(SftpWriteResult Sent, ContentHash Hash)> RunAsync(SftpCheckpoints? checkpoints, CancellationToken cancellation)
    {
        if (request.Content is not { } content)
            return (await service.TransferAsync("write", _path, 0, (session, number, token) => SendAsync(session, null, number.MayHaveBeenDone, token, cancellation), cancellation),
                ContentHash.Empty);
        using var hasher = new ContentHasher(ContentHasher.KindFor(content.Entry));
        if (checkpoints is not null && content.Entry is { IsSizeUnknown: false, IsGenerated: false, IsSparse: false } && content.Entry.Size >= options.ResumedFrom)
            await ResumeAsync(checkpoints, hasher, cancellation);
        var isResumed = _acknowledged > 0;
        // Acknowledged and synced data each count as progress.
        var made = await service.TransferAsync("write", _path, content.Entry.Size,
            (session, number, token) => SendAsync(session, hasher, isResumed || number.MayHaveBeenDone, token, cancellation), cancellation,
            () => (2 * _acknowledged) - _unsettled.Bytes);
        await (_checkpoint ?? Task.CompletedTask);
        return (made, hasher.Finish());
    }

    /// <inheritdoc/>
    public void Dispose() => DropSent();

    private void DropSent()
    {
        while (_sent.TryDequeue(out var piece)) piece.Dispose();
    }

    private bool IsDisconnection(Exception error) =>
        error is StoreException { Fault: StoreFault.Transient, InnerException: SftpConnectionException or TimeoutException } lost && lost.Store == service.Store;

    /// <summary>Passes over the start of the content, as far as an earlier run has sent it.</summary>
    private async Task ResumeAsync(SftpCheckpoints checkpoints, ContentHasher hasher, CancellationToken cancellation)
    {
        _prefix = new XxHash128();
        if (await ReadAsync(HeadLength, hasher, cancellation) is not { } head) return;
        _start = SftpCheckpoint.Of(request.Wanted, request.Content!.Entry.Size, head.Bytes);
        if (await checkpoints.TakeAsync(_start, place, _path, cancellation) is not { } kept) return;
        (_acknowledged, _checkpoint) = (kept.Length, Task.CompletedTask);
        for (DropSent(); _offset < kept.Length && !_isRead; DropSent())
            await ReadAsync((uint)Math.Min(SkippedPiece, kept.Length - _offset), hasher, cancellation);
        if (_offset != kept.Length || _prefix.GetCurrentHashAsUInt128() != kept.Prefix)
            throw service.Lost(_path, "it has changed since its upload was interrupted");
    }

    private async Task<SftpWriteResult> SendAsync(SftpSession session, ContentHasher? hasher, bool isAgain, CancellationToken tryToken, CancellationToken cancellation)
    {
        // If modes cannot be set later, the file is created with its final mode, which the server may change.
        var mode = session.Metadata.KeepsModes ? Private : Private | (uint)SftpEntries.Masked(EntryKind.File, request.Wanted.Mode);
        var opening = session.OpenAsync(place, OpenMode.Write | OpenMode.Create | (isAgain ? OpenMode.Read : OpenMode.Exclusive), mode, tryToken);
        var handle = await ReadFirstAsync(session, opening, hasher, cancellation);
        SftpAttributes attributes;
        SftpCloseRequests ending;
        try
        {
            if (isAgain) await RestoreAsync(session, handle, tryToken);
            foreach (var piece in _sent) Post(session, handle, piece);
            while (!_isRead)
            {
                // Reading must not run on the thread that receives responses. The source is read only once, so only the caller cancels it.
                await Task.Yield();
                _window = Math.Max(2, Math.Min(_window, options.Ahead / (int)session.WritePiece));
                while (!_isRead && _sent.Count < _window)
                {
                    if (await ReadAsync(session.WritePiece, hasher!, cancellation) is { } piece) Post(session, handle, piece);
                }
                if (!_isRead) await AcknowledgeAsync(session, tryToken);
            }
            attributes = SftpEntries.Wanted(request.Wanted, owner);
            // A hole at the end follows from the size, or from its last byte.
            if (_dataEnd < _offset && session.Metadata.SetsOpenFiles) attributes = attributes with { Size = (ulong)_offset };
            else if (_dataEnd < _offset) await session.WriteAsync(handle, _offset - 1, [0], tryToken);
            if (mayWait && options.Syncs && session.Metadata.SetsOpenFiles && _offset <= LargestThatWaits && session.TryHold())
                return await LeaveOpenAsync(session, handle, attributes, tryToken);
            ending = session.End(handle, place, Attributes is { IsEmpty: true } ? null : Attributes ?? attributes, options.Syncs);
        }
        catch
        {
            if (session.IsAlive) session.Close(handle);
            throw;
        }
        using (ending)
        {
            while (_sent.Count > 0) await AcknowledgeAsync(session, tryToken);
            return new SftpWriteResult(await ending.WaitAsync(_path, _offset, tryToken), null);
        }
    }

    private async ValueTask<SftpWriteResult> LeaveOpenAsync(SftpSession session, SftpHandle handle, SftpAttributes attributes, CancellationToken cancellation)
    {
        try
        {
            // Metadata set after the common sync would need another sync.
            var set = session.SetAsync(handle, attributes, cancellation).AsTask();
            try { while (_sent.Count > 0) await AcknowledgeAsync(session, cancellation); }
            finally { await set; }
            return new SftpWriteResult(null, new SftpOpenFile(session, handle, _path, _offset));
        }
        catch
        {
            session.Release();
            throw;
        }
    }

    private async ValueTask AcknowledgeAsync(SftpSession session, CancellationToken cancellation)
    {
        var first = _sent.Peek();
        (await first.Answer!.WaitAsync(cancellation)).Expect(PacketKind.Status).Dispose();
        if (first.Sync is not null) (await first.Sync.WaitAsync(cancellation)).Expect(PacketKind.Status).Dispose();
        using var piece = _sent.Dequeue();
        _acknowledged = piece.Offset + piece.Length;
        _window = options.Time.GetElapsedTime(piece.PostedAt) > Interval ? _window - 1 : _window + 1;
        if (piece.Sync is not null && _prefix is not null && _checkpoint?.IsCompleted != false && options.Time.GetElapsedTime(_checkpointAt) >= Interval / 2)
        {
            _checkpointAt = options.Time.GetTimestamp();
            _checkpoint = SftpCheckpoints.WriteAsync(session, place, _start with { Length = _acknowledged, Prefix = piece.Prefix }, cancellation);
        }
        if (piece.Sync is not null) _unsettled.Settle();
        else _unsettled.Add(piece.Offset, piece.Bytes);
        if (!CanSync(session)) _unsettled.SettleOld();
    }

    /// <summary>Reads the first piece of the content while the server opens the file.</summary>
    private async ValueTask<SftpHandle> ReadFirstAsync(SftpSession session, Task<SftpHandle> opening, ContentHasher? hasher, CancellationToken cancellation)
    {
        try
        {
            if (!_isRead && _sent.Count == 0) await ReadAsync(session.WritePiece, hasher!, cancellation);
        }
        catch
        {
            _ = CloseAsync(session, opening);
            throw;
        }
        return await opening;
    }

    private static async Task CloseAsync(SftpSession session, Task<SftpHandle> opening)
    {
        try { session.Close(await opening); }
        catch (Exception e) when (e is IOException or OperationCanceledException) { /* then there is nothing to close */ }
    }

    /// <summary>Verifies the data acknowledged on an earlier connection, and writes it again on this one.</summary>
    private async ValueTask RestoreAsync(SftpSession session, SftpHandle handle, CancellationToken cancellation)
    {
        var there = await session.FStatAsync(handle, cancellation);
        if ((long)(there.Size ?? 0) < _acknowledged) throw service.Lost(_path, "the server restarted and lost data it had acknowledged");
        // What is not synced must cross the line twice more, and this connection may last no longer than the one before.
        if (_unsettled.Bytes > 0) _syncEvery = Math.Min(_syncEvery, Math.Max(session.WritePiece, _unsettled.Bytes / 4));
        try { await _unsettled.RestoreAsync(session, handle, CanSync(session) ? _syncEvery : null, cancellation); }
        catch (SftpProtocolException) { throw service.Lost(_path, "the connection was lost, and this server cannot continue a file"); }
        _unsynced = _unsettled.Bytes;
    }

    private bool CanSync(SftpSession session) => options.Syncs && session.Knows(Extensions.FSync);

    private void Post(SftpSession session, SftpHandle handle, Piece piece)
    {
        piece.Forget();
        piece.Answer = session.PostWrite(handle, piece.Offset, piece.Bytes);
        _unsynced += piece.Length;
        piece.PostedAt = options.Time.GetTimestamp();
        if ((_unsynced < _syncEvery && options.Time.GetElapsedTime(_syncedAt) < Interval) || !CanSync(session)) return;
        piece.Sync = session.PostSync(handle);
        (_unsynced, _syncedAt) = (0, piece.PostedAt);
    }

    /// <summary>Reads the next piece of the content; null at the end, or before a final hole.</summary>
    private async ValueTask<Piece?> ReadAsync(uint most, ContentHasher hasher, CancellationToken cancellation)
    {
        // A slow source is not a stalled server.
        using var suspension = StallTimer.Current?.Suspend();
        var buffer = ArrayPool<byte>.Shared.Rent((int)most);
        var (offset, length) = (_offset, 0);
        try
        {
            while (length < most)
            {
                var block = await request.Content!.ReadAsync(buffer.AsMemory(length, (int)most - length), cancellation);
                if (block.IsEnd)
                {
                    _isRead = true;
                    break;
                }
                hasher.Append(buffer.AsSpan(length, block.Length));
                hasher.AppendHole(block.Hole);
                _offset += block.Length + block.Hole;
                length += block.Length;
                if (block.Hole > 0) break;
            }
        }
        catch
        {
            ArrayPool<byte>.Shared.Return(buffer);
            throw;
        }
        if (offset >= _acknowledged) await bandwidth.TakeAsync(length, cancellation);
        if (length == 0)
        {
            ArrayPool<byte>.Shared.Return(buffer);
            return null;
        }
        _prefix?.Append(buffer.AsSpan(0, length));
        var piece = new Piece(buffer, length, offset) { Prefix = _prefix?.GetCurrentHashAsUInt128() ?? 0 };
        _sent.Enqueue(piece);
        _dataEnd = offset + length;
        return piece;
    }

    private sealed class Piece(byte[] buffer, int length, long offset) : IDisposable
    {
        public long Offset => offset;

        public int Length => length;

        public ReadOnlySpan<byte> Bytes => buffer.AsSpan(0, length);

        /// <summary>Hash of the content up to its end, if the upload has checkpoints.</summary>
        public UInt128 Prefix { get; init; }

        public long PostedAt { get; set; }

        /// <summary>The server's response.</summary>
        public Task<SftpReply>? Answer { get; set; }

        /// <summary>The sync requested after this piece; null for none.</summary>
        public Task<SftpReply>? Sync { get; set; }

        /// <summary>Discards the responses.</summary>
        public void Forget()
        {
            if (Answer is not null) _ = SftpConnection.DropAsync(Answer);
            if (Sync is not null) _ = SftpConnection.DropAsync(Sync);
            (Answer, Sync) = (null, null);
        }

        public void Dispose()
        {
            Forget();
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
