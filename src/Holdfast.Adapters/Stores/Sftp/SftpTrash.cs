using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>The trash, <c>.holdfast/trash/RUN/ORIGINAL/PATH</c> as in a local store. When the path is taken, <c>RUN/.again-N/</c> is used.</summary>
internal sealed class SftpTrash(SftpPaths places)
{
    private const uint Private = Modes.O700;

    /// <summary>Moves a file or directory to the trash.</summary>
    /// <returns>Its path in the trash.</returns>
    public ValueTask<TreePath> TakeAsync(SftpSession session, TreePath path, string run, CancellationToken cancellation) =>
        ShelveAsync(session, path, run, place => session.RenameAsync(places.Of(path), place, cancellation), cancellation);

    /// <summary>Creates a hard link in the trash, so that the original name can be replaced in one step.</summary>
    public ValueTask<TreePath> LinkAsync(SftpSession session, TreePath path, string run, CancellationToken cancellation) =>
        ShelveAsync(session, path, run, async place =>
        {
            await session.LinkAsync(places.Of(path), place, cancellation);
            // Some releases of 'rclone serve sftp' report success and do nothing.
            if (await session.LStatAsync(place, cancellation) is null) throw new SftpStatusException(StatusCode.Unsupported, "");
        }, cancellation);

    /// <summary>Moves a temporary copy to the trash.</summary>
    public ValueTask<TreePath> PutAsync(SftpSession session, byte[] temporary, TreePath path, string run, CancellationToken cancellation) =>
        ShelveAsync(session, path, run, place => session.RenameAsync(temporary, place, cancellation), cancellation);

    /// <summary>Creates an empty directory in the trash with the mode and time of a deleted one.</summary>
    public async ValueTask<TreePath> KeepDirectoryAsync(SftpSession session, Entry directory, string run, CancellationToken cancellation)
    {
        foreach (var place in TrashPlaces.InTree(directory.Path, run))
        {
            await MakeAsync(session, place.Parent, cancellation);
            // The directory may exist already as the parent of another deleted file.
            var there = await session.LStatAsync(places.InTrash(place), cancellation);
            if (there is { Kind: not EntryKind.Directory }) continue;
            if (there is null) await session.MakeDirectoryAsync(places.InTrash(place), Private, cancellation);
            await session.SetAsync(places.InTrash(place),
                new SftpAttributes { Mode = (uint)(directory.Mode | (int)Private),
                    Times = ((uint)(directory.Mtime / SftpEntries.Grain), (uint)(directory.Mtime / SftpEntries.Grain)) }, cancellation);
            return place;
        }
        throw new SftpStatusException(StatusCode.Failure, "the trash already has too many files with this name");
    }

    /// <summary>The size of a directory in the trash.</summary>
    public static async ValueTask<long> MeasureAsync(SftpSession session, byte[] directory, CancellationToken cancellation)
    {
        var sum = 0L;
        foreach (var name in await ListAsync(session, directory, cancellation))
        {
            sum += name.Attributes.Kind == EntryKind.Directory
                ? await MeasureAsync(session, SftpPaths.Below(directory, name.Name), cancellation) : (long)(name.Attributes.Size ?? 0);
        }
        return sum;
    }

    /// <summary>Deletes a directory with its content. Links are deleted, not followed.</summary>
    public static async ValueTask RemoveAsync(SftpSession session, byte[] directory, CancellationToken cancellation)
    {
        await RemoveAsync(session, directory, await ListAsync(session, directory, cancellation), cancellation);
        try { await session.RemoveDirectoryAsync(directory, cancellation); }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile) { /* as it should be */ }
    }

    /// <summary>Deletes some entries of a directory, with all below them.</summary>
    public static async ValueTask RemoveAsync(SftpSession session, byte[] directory, IEnumerable<SftpEntry> entries, CancellationToken cancellation)
    {
        foreach (var name in entries)
        {
            cancellation.ThrowIfCancellationRequested();
            var below = SftpPaths.Below(directory, name.Name);
            var kind = name.Attributes.Kind ?? (await session.LStatAsync(below, cancellation))?.Kind;
            if (kind == EntryKind.Directory) await RemoveAsync(session, below, cancellation);
            else if (kind is not null) await session.RemoveAsync(below, cancellation);
        }
    }

    /// <summary>Deletes a file or link, and its parent directories when they are empty.</summary>
    public async ValueTask DropAsync(SftpSession session, TreePath place, CancellationToken cancellation)
    {
        // An earlier attempt may have deleted the file but not its parents.
        try { await session.RemoveAsync(places.InTrash(place), cancellation); }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile) { /* as it should be */ }
        for (var above = place.Parent; !above.IsRoot; above = above.Parent)
        {
            if ((await ListAsync(session, places.InTrash(above), cancellation)).Count > 0) return;
            try { await session.RemoveDirectoryAsync(places.InTrash(above), cancellation); }
            catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile) { /* as it should be */ }
        }
    }

    /// <summary>The runs that have something in the trash.</summary>
    public async ValueTask<List<(string Run, DateTimeOffset Since)>> RunsAsync(SftpSession session, CancellationToken cancellation) =>
    [
        .. (await ListAsync(session, places.Trash, cancellation))
            .Where(name => name.Attributes.Kind == EntryKind.Directory)
            .Select(name => (Encoding.UTF8.GetString(name.Name), DateTimeOffset.FromUnixTimeSeconds(name.Attributes.Times?.Modification ?? 0))),
    ];

    private async ValueTask<TreePath> ShelveAsync(SftpSession session, TreePath path, string run, Func<byte[], ValueTask> shelve, CancellationToken cancellation)
    {
        using var name = places.Variants is { } variants ? await variants.LockAsync(path, cancellation) : null;
        foreach (var place in TrashPlaces.InTree(path, run))
        {
            if (!await MakeAsync(session, place.Parent, cancellation)) continue;
            if (await session.LStatAsync(places.InTrash(place), cancellation) is not null) continue;
            try { await shelve(places.InTrash(place)); }
            catch (SftpStatusException)
            {
                // Servers on a network file system sometimes report an error although they succeeded. Only this run writes there.
                if (await session.LStatAsync(places.InTrash(place), cancellation) is null) throw;
            }
            return place;
        }
        throw new SftpStatusException(StatusCode.Failure, "the trash already has too many files with this name");
    }

    /// <summary>Creates a directory in the trash with its parents; false when a file has the name of one.</summary>
    private async ValueTask<bool> MakeAsync(SftpSession session, TreePath place, CancellationToken cancellation)
    {
        if (await session.LStatAsync(places.InTrash(place), cancellation) is { } there) return there.Kind == EntryKind.Directory;
        if (!place.IsRoot && !await MakeAsync(session, place.Parent, cancellation)) return false;
        try { await session.MakeDirectoryAsync(place.IsRoot ? places.Trash : places.InTrash(place), Private, cancellation); }
        // A concurrent operation created it.
        catch (SftpStatusException e) when (e.Code == StatusCode.Failure) { return (await session.LStatAsync(places.InTrash(place), cancellation))?.Kind == EntryKind.Directory; }
        return true;
    }

    /// <summary>The entries of a directory; none if it is missing.</summary>
    public static async ValueTask<List<SftpEntry>> ListAsync(SftpSession session, byte[] directory, CancellationToken cancellation)
    {
        try { return await session.ListAsync(directory, cancellation); }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile) { return []; }
    }
}

/// <summary>Copies a file on the server, without a transfer.</summary>
internal static class SftpCopy
{
    /// <summary>Larger files are not copied to the trash: that would take too long.</summary>
    public const ulong Largest = 64 << 20;

    // A server handles no other request of the connection while it copies.
    private const ulong Piece = 8 << 20;
    private const uint Private = Modes.O600;
    private const uint ModeBits = Modes.O7777;

    /// <summary>Copies a file with its metadata.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="from">The file.</param>
    /// <param name="was">What it is.</param>
    /// <param name="to">A temporary path; a file left there by an earlier attempt is deleted.</param>
    /// <param name="keepsOwner">Whether the owner can be set.</param>
    /// <param name="syncs">Whether the copy is synced.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="SftpStatusException">The server cannot copy, or the copy has a different size than the file.</exception>
    public static async ValueTask MakeAsync(SftpSession session, byte[] from, SftpAttributes was, byte[] to, bool keepsOwner, bool syncs, CancellationToken cancellation)
    {
        if (await session.LStatAsync(to, cancellation) is not null) await session.RemoveAsync(to, cancellation);
        var source = await session.OpenAsync(from, OpenMode.Read, null, cancellation);
        try
        {
            var target = await session.OpenAsync(to, OpenMode.Write | OpenMode.Create | OpenMode.Exclusive, Private, cancellation);
            try
            {
                for (ulong offset = 0; offset < was.Size; offset += Piece) await session.CopyAsync(source, target, offset, Math.Min(Piece, was.Size.Value - offset), cancellation);
            }
            catch
            {
                session.Close(target);
                throw;
            }
            using var ending = session.End(target, to, new SftpAttributes { Mode = was.Mode & ModeBits, Times = was.Times, Owner = keepsOwner ? was.Owner : null }, syncs);
            if ((await ending.WaitAsync(cancellation)).Size != was.Size) throw new SftpStatusException(StatusCode.Failure, "the copy has a different size than the file");
        }
        finally { session.Close(source); }
    }
}
