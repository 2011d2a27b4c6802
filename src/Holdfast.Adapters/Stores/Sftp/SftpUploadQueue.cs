using System.Buffers;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Uploads small files in groups: one round trip opens all files of a group, a second one sends their contents and metadata. A request that is sent alone
/// costs as much CPU time as many that are sent together. A group is sent when it is large enough, or when one of its files is awaited.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="service">The server.</param>
/// <param name="options">How files are synced.</param>
/// <param name="owner">Whether owners are set.</param>
internal sealed class SftpUploadQueue(SftpStore store, SftpService service, SftpStoreOptions options, bool owner) : IDisposable
{
    /// <summary>Larger files are uploaded by themselves.</summary>
    public const long LargestFile = 128 << 10;
    private const int MaxFiles = 32;
    private const long MaxBytes = 1 << 20;

    // Files whose content is in memory.
    private const int MaxHeld = 4 * MaxFiles;
    private const long Together = 128 << 10;

    // Files that are uploaded while earlier ones are synced.
    private const int MaxDuringSync = 480;
    private const uint Private = Modes.O600;
    private readonly SemaphoreSlim _room = new(MaxHeld);

    // These files count as transferred once they are queued, so the queue must not be far ahead of the network.
    private readonly TransferWindow _window = new(options.Time);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private List<SmallUpload> _gathered = [];
    private long _bytes;
    private Task _syncing = Task.CompletedTask;
    private StoreException? _failure;

    /// <summary>Reads the content of a file, and uploads it later.</summary>
    /// <param name="request">The request.</param>
    /// <param name="directory">The new directory it is written into; null for a temporary name.</param>
    /// <param name="bandwidth">Limits the bytes per second.</param>
    /// <param name="cancellation">Cancels the reading.</param>
    /// <exception cref="StoreException">It cannot be read, or the store was found full or unavailable by an earlier upload.</exception>
    public async ValueTask<SftpStage> AddAsync(WriteRequest request, SftpStagedDirectory? directory, Bandwidth bandwidth, CancellationToken cancellation)
    {
        // The error ends this run. There may be space again in the next one.
        if (Interlocked.Exchange(ref _failure, null) is { } e) throw new StoreException(e.Store, request.Wanted.Path, e.Fault, e.Cause, e) { IsPermanent = e.IsPermanent };
        await _room.WaitAsync(cancellation);
        SmallUpload file;
        try
        {
            file = await SmallUpload.ReadAsync(store, request, directory, cancellation);
            await bandwidth.TakeAsync(file.Length, cancellation);
            var entering = _window.EnterAsync(file.Length, cancellation);
            if (!entering.IsCompleted) SendGathered();
            file.Slot = await entering;
        }
        catch
        {
            _room.Release();
            throw;
        }
        directory?.Add(file.Stage);
        List<SmallUpload>? full;
        lock (_gate)
        {
            _gathered.Add(file);
            _bytes += file.Length;
            full = _gathered.Count >= MaxFiles || _bytes >= MaxBytes ? Take() : null;
        }
        if (full is not null) _ = SendAsync(full);
        return file.Stage;
    }

    /// <summary>Uploads the gathered files now, even if the group is not full.</summary>
    public void SendGathered()
    {
        List<SmallUpload> gathered;
        lock (_gate) gathered = Take();
        if (gathered.Count > 0) _ = SendAsync(gathered);
    }

    /// <summary>Clears errors of earlier runs.</summary>
    public void Reset() => _failure = null;

    /// <inheritdoc/>
    public void Dispose() => _stop.Cancel();

    private List<SmallUpload> Take()
    {
        var taken = _gathered;
        foreach (var file in taken) file.Stage.WaitsForOthers = false;
        (_gathered, _bytes) = ([], 0);
        return taken;
    }

    private async Task SendAsync(List<SmallUpload> group)
    {
        IReadOnlyList<Attempt> attempts = [];
        Exception? failure = null;
        try
        {
            if (options.Syncs) await MakeRoomAsync(group.Count);
            attempts = await service.TransferAsync("write", group[0].Stage.Request.Wanted.Path, group.Sum(file => (long)file.Length),
                (session, number, token) => SendAsync(session, group, number.MayHaveBeenDone, token), _stop.Token);
        }
        // Each file of the group fails with this error below.
        catch (Exception e) { failure = e; }
        for (var i = 0; i < group.Count; i++)
        {
            var error = failure is null ? attempts[i].Error : failure;
            if (error is null) group[i].Settle(attempts[i].Result);
            else group[i].Fail(await ExplainAsync(group[i], error));
        }
        _room.Release(group.Count);
    }

    // A file that cannot wait open is synced by itself, which takes long.
    private async ValueTask MakeRoomAsync(int files)
    {
        if (!service.IsCrowded(files + MaxDuringSync)) return;
        Task syncing;
        lock (_gate)
        {
            if (_syncing.IsCompleted) _syncing = Task.Run(() => store.FlushSentAsync(_stop.Token).AsTask(), _stop.Token);
            syncing = _syncing;
        }
        if (service.IsCrowded(files)) await syncing;
    }

    private async ValueTask<Exception> ExplainAsync(SmallUpload file, Exception error)
    {
        var path = file.Stage.Request.Wanted.Path;
        var explained = error is StoreException { Fault: not StoreFault.Unavailable } e && e.Path != path ? new StoreException(service.Store, path, e.Fault, e.Cause, e)
            : await store.ExplainAsync(path, file.Length, error);
        if (explained is StoreException { Fault: StoreFault.Full or StoreFault.Unavailable } ends) _failure = ends;
        return explained;
    }

    private async Task<IReadOnlyList<Attempt>> SendAsync(SftpSession session, List<SmallUpload> group, bool isAgain, CancellationToken cancellation)
    {
        var attempts = group.ConvertAll(file => new Attempt(session, file));
        try
        {
            foreach (var part in attempts.Chunk(session.MaxOpening))
            {
                await OpenAsync(session, part, isAgain, cancellation);
                await WriteAsync(session, part, cancellation);
            }
            return attempts;
        }
        catch
        {
            foreach (var attempt in attempts) attempt.Release();
            throw;
        }
    }

    private async ValueTask OpenAsync(SftpSession session, Attempt[] attempts, bool isAgain, CancellationToken cancellation)
    {
        using (session.Gather())
        {
            foreach (var attempt in attempts)
            {
                // An earlier attempt may have created the file. A temporary name is unique, but a name in a directory can also belong to another file if
                // the server ignores case.
                if (isAgain && attempt.File.Stage.Directory is not null) attempt.File.Stage.MoveTo(store.NewTemporary());
                attempt.Opening = OpenAsync(session, attempt.File, isAgain ? default : OpenMode.Exclusive, cancellation);
            }
        }
        await Task.WhenAll(attempts.Select(Task (attempt) => attempt.Opening!)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var attempt in attempts)
        {
            if (attempt.Opening!.Exception?.InnerException is SftpStatusException && !isAgain && attempt.File.Stage.Directory is not null)
            {
                attempt.File.Stage.MoveTo(store.NewTemporary());
                attempt.Opening = OpenAsync(session, attempt.File, OpenMode.Exclusive, cancellation);
            }
            try { attempt.Handle = await attempt.Opening; }
            catch (SftpStatusException e) { attempt.Error = e; }
        }
    }

    private static Task<SftpHandle> OpenAsync(SftpSession session, SmallUpload file, OpenMode mode, CancellationToken cancellation) =>
        session.OpenAsync(file.Stage.Temporary, OpenMode.Write | OpenMode.Create | mode, Private, cancellation);

    private async ValueTask WriteAsync(SftpSession session, Attempt[] attempts, CancellationToken cancellation)
    {
        for (var i = 0; i < attempts.Length;)
        {
            using var together = session.Gather();
            for (var bytes = 0L; i < attempts.Length && bytes < Together; i++) bytes += attempts[i].Write(owner, options.Syncs);
        }
        foreach (var attempt in attempts) await attempt.EndAsync(cancellation);
    }

    /// <summary>One attempt to upload a file.</summary>
    private sealed class Attempt(SftpSession session, SmallUpload file)
    {
        private readonly List<Task<SftpReply>> _answers = [];
        private SftpCloseRequests? _closing;
        private bool _isHeld;

        public SmallUpload File => file;

        public Task<SftpHandle>? Opening { get; set; }

        public SftpHandle? Handle { get; set; }

        public SftpStatusException? Error { get; set; }

        public SftpWriteResult Result { get; private set; }

        /// <summary>Sends content and metadata. The file stays open if the server has room for one more; otherwise it is synced and closed.</summary>
        public int Write(bool owner, bool syncs)
        {
            if (Handle is not { } handle) return 0;
            for (var offset = 0; offset < file.Length; offset += (int)session.WritePiece)
                _answers.Add(session.PostWrite(handle, offset, file.Content[offset..Math.Min(file.Length, offset + (int)session.WritePiece)]));
            // Metadata set after the common sync would need another sync.
            _answers.Add(session.PostSet(handle, SftpEntries.Wanted(file.Stage.Request.Wanted, owner)));
            _isHeld = syncs && session.TryHold();
            if (!_isHeld) _closing = session.End(handle, syncs);
            return file.Length;
        }

        public async ValueTask EndAsync(CancellationToken cancellation)
        {
            if (Handle is not { } handle) return;
            var path = file.Stage.Request.Wanted.Path;
            try
            {
                foreach (var answer in _answers) (await answer.WaitAsync(cancellation)).Expect(PacketKind.Status).Dispose();
                Result = _closing is null ? new SftpWriteResult(null, new SftpOpenFile(session, handle, path, file.Length))
                    : new SftpWriteResult(await _closing.WaitAsync(path, file.Length, cancellation), null);
            }
            catch (SftpStatusException e)
            {
                Error = e;
                if (_closing is null) session.Close(handle);
                Release();
            }
        }

        /// <summary>Cancels the attempt. Its handle is closed, or lost with the connection.</summary>
        public void Release()
        {
            foreach (var answer in _answers) _ = SftpConnection.DropAsync(answer);
            _closing?.Dispose();
            if (_isHeld) session.Release();
            _isHeld = false;
        }
    }
}

/// <summary>A small file whose content is in memory until the server has it.</summary>
internal sealed class SmallUpload
{
    private readonly TaskCompletionSource<SftpWriteResult> _sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[] _buffer;

    private SmallUpload(SftpStore store, WriteRequest request, SftpStagedDirectory? directory, byte[] buffer, int length, ContentHash hash)
    {
        (_buffer, Length) = (buffer, length);
        Stage = new SftpStage(store, request, directory is null ? store.NewTemporary() : SftpPaths.Below(directory.Temporary, request.Wanted.Path.Name), _sent.Task, hash) { Directory = directory, WaitsForOthers = true };
    }

    /// <summary>The staged file.</summary>
    public SftpStage Stage { get; }

    /// <summary>Its place among the concurrent transfers, released when the upload has ended.</summary>
    public IDisposable? Slot { get; set; }

    /// <summary>Length of the content.</summary>
    public int Length { get; }

    /// <summary>The content.</summary>
    public ReadOnlySpan<byte> Content => _buffer.AsSpan(0, Length);

    /// <summary>Reads the content; holes become zeros.</summary>
    public static async ValueTask<SmallUpload> ReadAsync(SftpStore store, WriteRequest request, SftpStagedDirectory? directory, CancellationToken cancellation)
    {
        if (request.Content is not { } content) return new SmallUpload(store, request, directory, [], 0, ContentHash.Empty);
        // One byte more shows that the content ends where it should.
        var buffer = ArrayPool<byte>.Shared.Rent((int)content.Entry.Size + 1);
        try
        {
            using var hasher = new ContentHasher(ContentHasher.KindFor(content.Entry));
            var length = 0;
            for (var block = await content.ReadAsync(buffer, cancellation); !block.IsEnd; block = await content.ReadAsync(buffer.AsMemory(length), cancellation))
            {
                var end = length + block.Length + block.Hole;
                if (end > content.Entry.Size) throw new StoreException(store.Facts.Name, request.Wanted.Path, StoreFault.Transient, "the content is longer than its announced size");
                hasher.Append(buffer.AsSpan(length, block.Length));
                hasher.AppendHole(block.Hole);
                buffer.AsSpan(length + block.Length, (int)block.Hole).Clear();
                length = (int)end;
            }
            return new SmallUpload(store, request, directory, buffer, length, hasher.Finish());
        }
        catch
        {
            ArrayPool<byte>.Shared.Return(buffer);
            throw;
        }
    }

    /// <summary>Records that the server has the file.</summary>
    public void Settle(SftpWriteResult result)
    {
        Free();
        _sent.SetResult(result);
    }

    /// <summary>Records that the upload failed.</summary>
    public void Fail(Exception why)
    {
        Free();
        _sent.SetException(why);
        // The error counts as observed even if the upload is never awaited.
        _ = _sent.Task.Exception;
    }

    private void Free()
    {
        Slot?.Dispose();
        if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }
}
