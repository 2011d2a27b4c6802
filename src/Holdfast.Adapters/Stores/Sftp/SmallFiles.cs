using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Reads and writes small files in <c>.holdfast</c>; most need a single request.</summary>
internal static class SmallFiles
{
    private const int Maximum = 32 << 10;

    /// <summary>The content of a file; null when it does not exist.</summary>
    public static async ValueTask<byte[]?> ReadAsync(SftpSession session, byte[] place, CancellationToken cancellation)
    {
        SftpHandle handle;
        try { handle = await session.OpenAsync(place, OpenMode.Read, null, cancellation); }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile) { return null; }
        try
        {
            using var reply = (await session.PostRead(handle, 0, Maximum)).Expect(PacketKind.Data);
            return Data(reply);
        }
        catch (SftpStatusException e) when (e.Code == StatusCode.EndOfFile) { return []; }
        finally { session.Close(handle); }
    }

    /// <summary>Creates a file; false when it exists.</summary>
    public static async ValueTask<bool> TryCreateAsync(SftpSession session, byte[] place, byte[] content, CancellationToken cancellation)
    {
        SftpHandle handle;
        try { handle = await session.OpenAsync(place, OpenMode.Write | OpenMode.Create | OpenMode.Exclusive, Modes.O600, cancellation); }
        // The protocol has no status code for an existing name.
        catch (SftpStatusException e) when (e.Code == StatusCode.Failure && session.IsAlive)
        {
            if (await session.LStatAsync(place, cancellation) is null) throw;
            return false;
        }
        try { await FillAsync(session, handle, content, cancellation); }
        // An empty lock on a full disk would keep the next runs out.
        catch (SftpStatusException) when (session.IsAlive)
        {
            await session.RemoveAsync(place, cancellation);
            throw;
        }
        return true;
    }

    /// <summary>Writes a file, replacing an existing one in one step.</summary>
    public static async ValueTask WriteAsync(SftpSession session, byte[] temporary, byte[] place, byte[] content, CancellationToken cancellation)
    {
        if (await session.LStatAsync(temporary, cancellation) is not null) await session.RemoveAsync(temporary, cancellation);
        await FillAsync(session, await session.OpenAsync(temporary, OpenMode.Write | OpenMode.Create | OpenMode.Exclusive, Modes.O600, cancellation), content, cancellation);
        await Renames.OverAsync(session, temporary, place, cancellation);
    }

    /// <summary>Creates a file of any length.</summary>
    public static async ValueTask CreateAsync(SftpSession session, byte[] place, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        await FillAsync(session, await session.OpenAsync(place, OpenMode.Write | OpenMode.Create | OpenMode.Exclusive, Modes.O600, cancellation), content, cancellation);

    private static async ValueTask FillAsync(SftpSession session, SftpHandle handle, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        for (var sent = 0; sent < content.Length; sent += Maximum) await session.WriteAsync(handle, sent, content.Span[sent..Math.Min(content.Length, sent + Maximum)], cancellation);
        if (session.Knows(Extensions.FSync)) await session.SyncAsync(handle, cancellation);
        await session.CloseAsync(handle, cancellation);
    }

    private static byte[] Data(SftpReply reply)
    {
        var body = reply.Body;
        return body.Text().ToArray();
    }
}

/// <summary>Renames that replace an existing file.</summary>
internal static class Renames
{
    /// <summary>Replaces the file in one step where the server supports it; otherwise deletes it first.</summary>
    public static async ValueTask OverAsync(SftpSession session, byte[] from, byte[] to, CancellationToken cancellation)
    {
        if (session.Knows(Extensions.PosixRename))
        {
            await session.ReplaceAsync(from, to, cancellation);
            return;
        }
        if (await session.LStatAsync(to, cancellation) is not null) await session.RemoveAsync(to, cancellation);
        await session.RenameAsync(from, to, cancellation);
    }
}

/// <summary>The marker of a store, which identifies it.</summary>
internal static class SftpMarker
{
    /// <summary>The marker; null when there is none.</summary>
    public static ValueTask<StoreMarker?> ReadAsync(string store, SftpSession session, SftpPaths places, StoreEncryption? encryption, CancellationToken cancellation) =>
        new RemoteMarker(
            (name, token) => ReadTextAsync(session, places, name, token),
            (name, content, token) => WriteTextAsync(session, places, name, content, token))
        .ReadAsync(store, encryption, cancellation);

    /// <summary>The marker and its copy.</summary>
    public static RemoteMarker Of(SftpService service, SftpPaths places) => new(
        async (name, token) => await service.CallAsync(
            "read", MarkerText.Shown, 0, async (session, _, call) => await ReadTextAsync(session, places, name, call), token),
        async (name, content, token) => await service.CallAsync(
            "write", MarkerText.Shown, async (session, _, call) => await WriteTextAsync(session, places, name, content, call), token));

    // Where a file cannot be replaced in one step, the connection may have ended when the old marker was deleted.
    private static async ValueTask<byte[]?> ReadTextAsync(
        SftpSession session, SftpPaths places, string name, CancellationToken cancellation) =>
        await SmallFiles.ReadAsync(session, PlaceOf(places, name), cancellation)
        ?? (name == RemoteMarker.Name ? await SmallFiles.ReadAsync(session, PlaceOf(places, name + ".next"), cancellation) : null);

    private static ValueTask WriteTextAsync(
        SftpSession session, SftpPaths places, string name, byte[] content, CancellationToken cancellation) =>
        SmallFiles.WriteAsync(session, PlaceOf(places, name + ".next"), PlaceOf(places, name), content, cancellation);

    private static byte[] PlaceOf(SftpPaths places, string name) => places.InOwn(System.Text.Encoding.ASCII.GetBytes(name));

    /// <summary>Whether a directory <c>.holdfast</c> below the root belongs to another store inside this one. Users can also create directories with this name.</summary>
    public static async ValueTask<bool> IsOfInnerStoreAsync(SftpSession session, byte[] directory, CancellationToken cancellation)
    {
        var marker = SftpPaths.Below(directory, "marker"u8);
        try
        {
            return await session.LStatAsync(marker, cancellation) is { Kind: EntryKind.File } && await SmallFiles.ReadAsync(session, marker, cancellation) is { } text && text.AsSpan().IndexOf("\"uuid\""u8) >= 0;
        }
        // The <c>.holdfast</c> of another user is closed to this account, which can neither list nor change it.
        catch (SftpStatusException e) when (e.Code == StatusCode.PermissionDenied) { return true; }
    }

    /// <summary>Whether such a directory has a catalog that this account can see.</summary>
    public static async ValueTask<bool> HasCatalogAsync(SftpSession session, byte[] directory, CancellationToken cancellation)
    {
        try { return await session.LStatAsync(SftpPaths.Below(directory, "catalog"u8), cancellation) is { Kind: EntryKind.Directory }; }
        catch (SftpStatusException e) when (e.Code == StatusCode.PermissionDenied) { return false; }
    }

    /// <summary>Writes a marker.</summary>
    public static ValueTask WriteAsync(SftpSession session, SftpPaths places, Guid uuid, DateTimeOffset now, StoreEncryption? encryption, CancellationToken cancellation) =>
        SmallFiles.WriteAsync(session, places.InOwn("marker.new"u8), places.InOwn("marker"u8), MarkerText.Write(uuid, now, encryption), cancellation);
}
