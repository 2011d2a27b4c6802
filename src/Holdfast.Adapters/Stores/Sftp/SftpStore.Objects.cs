using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>Files in the format of another program.</content>
internal sealed partial class SftpStore : IObjectStore
{
    // Bytes that are under way at a time.
    private const int ObjectWindow = 2 << 20;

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
        await _service.TransferAsync(
            "read",
            path,
            buffer.Length,
            async (session, _, token) =>
            {
                var handle = await session.OpenAsync(_places.Of(path), OpenMode.Read, null, token);
                try
                {
                    for (var read = -1; read != 0 && filled < buffer.Length; filled += read)
                        read = await ReadPiecesAsync(session, handle, offset + filled, buffer[filled..], token);
                    return true;
                }
                finally
                {
                    session.Close(handle);
                }
            },
            cancellation
        );
        await _bandwidth.TakeAsync(filled, cancellation);
        return filled;
    }

    public async ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation) =>
        await ExplainAsync(
            file.Path,
            _service.TransferAsync(
                "write",
                file.Path,
                file.Content.Count,
                async (session, _, token) =>
                {
                    var (temporary, place) = (_places.Of(file.NewTemporary()), _places.Of(file.Path));
                    try
                    {
                        await SendObjectAsync(session, file, temporary, token);
                        await session.RenameAsync(temporary, place, token);
                    }
                    catch (SftpStatusException) when (session.IsAlive)
                    {
                        if (await session.LStatAsync(temporary, token) is not null)
                            await session.RemoveAsync(temporary, token);
                        // Also an earlier attempt, whose answer was lost, may have written it.
                        if (await session.LStatAsync(place, token) is null)
                            throw;
                        if (file.IsExclusive)
                            throw StoreErrors.Exists(Name, file.Path);
                    }
                    return true;
                },
                cancellation
            )
        );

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

    // Asks for many pieces at once. What follows a short one does not count.
    private static async Task<int> ReadPiecesAsync(
        SftpSession session,
        SftpHandle handle,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    )
    {
        var (piece, reads) = ((int)session.ReadPiece, new List<Task<int>>());
        for (var at = 0; at < Math.Min(buffer.Length, 2 * ObjectWindow); at += piece)
            reads.Add(session.ReadAsync(handle, offset + at, buffer[at..], cancellation).AsTask());
        var lengths = await Task.WhenAll(reads);
        var whole = lengths.TakeWhile(length => length == piece).Count();
        return (whole * piece) + lengths.ElementAtOrDefault(whole);
    }

    private async Task SendObjectAsync(
        SftpSession session,
        NewObject file,
        byte[] temporary,
        CancellationToken cancellation
    )
    {
        const OpenMode Create = OpenMode.Write | OpenMode.Create | OpenMode.Exclusive;
        SftpHandle handle;
        try
        {
            handle = await session.OpenAsync(temporary, Create, Modes.O600, cancellation);
        }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
        {
            foreach (var above in file.Path.Parent.AndAbove().Reverse())
                await MakeAsync(session, _places.Of(above), cancellation);
            handle = await session.OpenAsync(temporary, Create, Modes.O600, cancellation);
        }
        var (piece, sent) = (Math.Min((int)session.WritePiece, _bandwidth.SliceSize), new Queue<Task>());
        try
        {
            for (var at = 0; at < file.Content.Count; at += piece)
            {
                var bytes = file.Content.AsMemory(at, Math.Min(piece, file.Content.Count - at));
                await _bandwidth.TakeAsync(bytes.Length, cancellation);
                sent.Enqueue(session.WriteAsync(handle, at, bytes.Span, cancellation).AsTask());
                if (sent.Count * piece >= ObjectWindow)
                    await sent.Dequeue();
            }
            await Task.WhenAll(sent);
            if (session.Knows(Extensions.FSync))
                await session.SyncAsync(handle, cancellation);
        }
        catch when (session.IsAlive)
        {
            session.Close(handle);
            throw;
        }
        await session.CloseAsync(handle, cancellation);
    }
}
