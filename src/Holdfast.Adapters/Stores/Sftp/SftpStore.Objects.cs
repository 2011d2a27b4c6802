using System.Text;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>Files in the format of another program.</content>
internal sealed partial class SftpStore : IObjectStore
{
    // Bytes that are requested at a time.
    private const int ObjectWindow = 4 << 20;
    private const int MaxObjectStarts = 5;
    private long _objectBytes;
    private int _objectMode;

    public async ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(
        TreePath folder,
        CancellationToken cancellation
    ) =>
        await _service.CallAsync<List<StoredObject>>(
            "list",
            folder,
            0,
            async (session, _, token) =>
            {
                try
                {
                    return
                    [
                        .. (await session.ListAsync(_places.Of(folder), token))
                            .Where(one => one.Name is not [(byte)'.', ..])
                            .Select(Describe),
                    ];
                }
                catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
                {
                    return [];
                }
            },
            cancellation
        );

    public async ValueTask<int> ReadObjectAsync(
        TreePath path,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    )
    {
        var filled = 0;
        // Reads queue on a connection, so the progress of any of them counts.
        await _service.TransferAsync("read", path, buffer.Length, ReadRestAsync, cancellation, () =>
            Interlocked.Read(ref _objectBytes)
        );
        await _bandwidth.TakeAsync(filled, cancellation);
        return filled;

        async Task<bool> ReadRestAsync(SftpSession session, Try number, CancellationToken token)
        {
            var handle = await session.OpenAsync(_places.Of(path), OpenMode.Read, null, token);
            try
            {
                for (var before = -1; before < filled && filled < buffer.Length; )
                {
                    before = filled;
                    await ReadPiecesAsync(session, handle, offset + filled, buffer[filled..], Take, token);
                }
                return true;
            }
            finally
            {
                session.Close(handle);
            }
        }

        void Take(int length)
        {
            filled += length;
            Interlocked.Add(ref _objectBytes, length);
        }
    }

    public async ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var temporary = file.NewTemporary();
            try
            {
                await ExplainAsync(file.Path, SendObjectAsync(file, _places.Of(temporary), cancellation));
                return;
            }
            // The server has lost what it had, or cannot continue a file.
            catch (StoreException e)
                when (e is { Fault: StoreFault.Transient, InnerException: null } && attempt < MaxObjectStarts)
            {
                await DeleteObjectAsync(temporary, cancellation);
            }
            catch (StoreException e) when (e.InnerException is SftpStatusException || e.Fault == StoreFault.Full)
            {
                await DeleteObjectAsync(temporary, cancellation);
                throw;
            }
        }
    }

    public async ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation) =>
        await _service.CallAsync(
            "delete",
            path,
            async (session, _, token) =>
            {
                try
                {
                    await session.RemoveAsync(_places.Of(path), token);
                }
                catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
                {
                    // It is gone, as wanted.
                }
            },
            cancellation
        );

    private static StoredObject Describe(SftpEntry entry) =>
        new(
            Encoding.Latin1.GetString(entry.Name),
            (long)(entry.Attributes.Size ?? 0),
            entry.Attributes.Times?.Modification ?? 0
        )
        {
            IsDirectory = entry.Attributes.Kind == EntryKind.Directory,
        };

    // Asks for many pieces at once. What follows a short or failed one does not count.
    private static async Task ReadPiecesAsync(
        SftpSession session,
        SftpHandle handle,
        long offset,
        Memory<byte> buffer,
        Action<int> take,
        CancellationToken cancellation
    )
    {
        var (piece, reads) = ((int)session.ReadPiece, new List<Task<int>>());
        for (var at = 0; at < Math.Min(buffer.Length, ObjectWindow); at += piece)
            reads.Add(session.ReadAsync(handle, offset + at, buffer[at..], cancellation).AsTask());
        try
        {
            await Task.WhenAll(reads);
        }
        finally
        {
            foreach (var read in reads.TakeWhile(read => read.IsCompletedSuccessfully))
            {
                take(await read);
                if (await read < piece)
                    break;
            }
        }
    }

    private async Task<bool> SendObjectAsync(NewObject file, byte[] temporary, CancellationToken cancellation)
    {
        if (_objectMode == 0)
            _objectMode = await _service.CallAsync("write", file.Path, 0, FindModeAsync, cancellation);
        var isShared = _objectMode != Modes.O700;
        try
        {
            await UploadAsync();
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            await _service.CallAsync("write", file.Path, MakeFoldersAsync, cancellation);
            await UploadAsync();
        }
        return await _service.CallAsync("write", file.Path, 0, RenameAsync, cancellation);

        async Task UploadAsync()
        {
            var content = new InMemoryContent(file.Content, file.Path);
            var request = new WriteRequest { Wanted = content.Entry, Content = content };
            using var upload = new SftpUpload(_service, temporary, request, false, Options, false, _bandwidth)
            {
                Attributes = new SftpAttributes { Mode = isShared ? (uint)(_objectMode & Modes.O666) : null },
            };
            await upload.RunAsync(checkpoints: null, cancellation);
        }

        async Task MakeFoldersAsync(SftpSession session, Try number, CancellationToken token)
        {
            foreach (var above in file.Path.Parent.AndAbove().Reverse())
            {
                var place = _places.Of(above);
                // Those that exist keep their modes.
                if (await session.LStatAsync(place, token) is not null)
                    continue;
                await MakeFolderAsync(session, place, token);
                // It keeps the setgid bit that it has inherited.
                if (isShared && await session.LStatAsync(place, token) is { Mode: { } made })
                    await session.SetAsync(place, new() { Mode = (made & Modes.O7777) | (uint)_objectMode }, token);
            }
        }

        async Task<int> FindModeAsync(SftpSession session, Try number, CancellationToken token)
        {
            var found = await Task.WhenAll(
                session.LStatAsync(_places.Of(TreePath.Root), token).AsTask(),
                session.LStatAsync(_places.Of(IObjectStore.Config), token).AsTask()
            );
            return session.Metadata.KeepsModes
                ? IObjectStore.ModeFor((int)(found[0]?.Mode ?? 0), (int)(found[1]?.Mode ?? 0))
                : Modes.O700;
        }

        async Task<bool> RenameAsync(SftpSession session, Try number, CancellationToken token)
        {
            try
            {
                await session.RenameAsync(temporary, _places.Of(file.Path), token);
            }
            catch (SftpStatusException) when (session.IsAlive)
            {
                if (await session.LStatAsync(_places.Of(file.Path), token) is null)
                    throw;
                // An earlier attempt, whose answer was lost, has renamed it.
                if (await session.LStatAsync(temporary, token) is null)
                    return true;
                await session.RemoveAsync(temporary, token);
                if (file.IsExclusive)
                    throw StoreErrors.Exists(Name, file.Path);
            }
            return true;
        }
    }
}
