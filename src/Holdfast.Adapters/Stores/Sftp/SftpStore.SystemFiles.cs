using System.Text;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>System files, in <c>.holdfast/FOLDER/</c>.</content>
internal sealed partial class SftpStore : ISystemFileStore
{
    private const int FirstPiece = 32 << 10;

    public async ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(
        string folder,
        CancellationToken cancellation
    )
    {
        SystemFiles.Check(folder);
        return await _service.CallAsync(
            "list",
            SystemFiles.Shown(folder),
            0,
            async (session, _, token) =>
            {
                try
                {
                    return SystemFiles.Ordered(
                        (await session.ListAsync(PlaceOf(folder), token)).Select(item => new SystemFile(
                            Encoding.Latin1.GetString(item.Name),
                            (long)(item.Attributes.Size ?? 0)
                        ))
                    );
                }
                catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
                {
                    return [];
                }
            },
            cancellation
        );
    }

    public async ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(
        string folder,
        string name,
        CancellationToken cancellation
    )
    {
        SystemFiles.Check(folder, name);
        return await _service.CallAsync(
            "read",
            SystemFiles.Shown(folder, name),
            0,
            async (session, _, token) =>
            {
                SftpHandle handle;
                try
                {
                    handle = await session.OpenAsync(PlaceOf(folder, name), OpenMode.Read, null, token);
                }
                catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
                {
                    return default(ReadOnlyMemory<byte>?);
                }
                try
                {
                    // Most files fit into the first piece, which is requested together with the size.
                    var first = new byte[FirstPiece];
                    var begun = session.ReadAsync(handle, 0, first, token).AsTask();
                    var size = (long)((await session.FStatAsync(handle, token)).Size ?? 0);
                    var length = await begun;
                    if (size > SystemFiles.MaxKept)
                        throw SystemFiles.TooLarge(Name, folder, name);
                    var content = new byte[size];
                    length = Math.Min(length, content.Length);
                    first.AsSpan(0, length).CopyTo(content);
                    for (int read; length < content.Length; length += read)
                    {
                        read = await session.ReadAsync(handle, length, content.AsMemory(length), token);
                        if (read == 0)
                            throw new IOException("the file is shorter than its size");
                    }
                    return content;
                }
                finally
                {
                    session.Close(handle);
                }
            },
            cancellation
        );
    }

    public async ValueTask WriteSystemFileAsync(
        string folder,
        string name,
        ReadOnlyMemory<byte> content,
        CancellationToken cancellation
    )
    {
        var path = CheckSystemFileChange(folder, name, content);
        var temporary = NewTemporary();
        await _service.CallAsync(
            "write",
            path,
            content.Length,
            async (session, number, token) =>
            {
                // An earlier attempt whose answer was lost may have created it.
                if (number.MayHaveBeenDone && await session.LStatAsync(temporary, token) is not null)
                    await session.RemoveAsync(temporary, token);
                await SmallFiles.CreateAsync(session, temporary, content, token);
                try
                {
                    await Renames.OverAsync(session, temporary, PlaceOf(folder, name), token);
                }
                catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
                {
                    await MakeAsync(session, PlaceOf(folder), token);
                    await Renames.OverAsync(session, temporary, PlaceOf(folder, name), token);
                }
                return true;
            },
            cancellation
        );
    }

    public async ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation)
    {
        var path = CheckSystemFileChange(folder, name);
        await _service.CallAsync(
            "delete",
            path,
            async (session, _, token) =>
            {
                try
                {
                    await session.RemoveAsync(PlaceOf(folder, name), token);
                }
                catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
                { /* as wanted */
                }
            },
            cancellation
        );
    }

    private byte[] PlaceOf(string folder, string name = "") =>
        _places.InOwn(Encoding.ASCII.GetBytes(name.Length == 0 ? folder : $"{folder}/{name}"));
}
