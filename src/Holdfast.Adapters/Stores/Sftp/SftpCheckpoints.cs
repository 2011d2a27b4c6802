using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>How much of a temporary file is on the server's disk. It is stored as it is, beside that file.</summary>
/// <param name="Name">Hash of the path that the file gets.</param>
/// <param name="Head">Hash of its first bytes, which change if it is encrypted with a new salt.</param>
/// <param name="Prefix">Hash of the bytes that were synced.</param>
/// <param name="Length">Their number.</param>
/// <param name="Size">The size of the whole content.</param>
/// <param name="Mtime">Its modification time.</param>
/// <param name="Version">The version of this format.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct SftpCheckpoint(
    UInt128 Name,
    UInt128 Head,
    UInt128 Prefix,
    long Length,
    long Size,
    long Mtime,
    long Version = SftpCheckpoint.CurrentVersion
)
{
    public const int CurrentVersion = 1;

    /// <summary>The checkpoint of a content of which nothing was sent yet.</summary>
    public static SftpCheckpoint Of(Entry wanted, long size, ReadOnlySpan<byte> head) =>
        new(XxHash128.HashToUInt128(wanted.Path.Bytes), XxHash128.HashToUInt128(head), 0, 0, size, wanted.Mtime);
}

/// <summary>Keeps the temporary files of interrupted uploads, so that a later run sends only their rest.</summary>
internal sealed class SftpCheckpoints(SftpService service, SftpPaths places, TimeProvider time)
{
    // A job that runs once a week can still resume.
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(8);
    private readonly ConcurrentDictionary<UInt128, (byte[] File, SftpCheckpoint Point)> _kept = new();

    private static ReadOnlySpan<byte> Suffix => ".checkpoint"u8;

    /// <summary>The path of the checkpoint of a temporary file.</summary>
    public static byte[] PlaceOf(byte[] file) => [.. file, .. Suffix];

    /// <summary>Writes a checkpoint. It needs no sync: an earlier one stays true, and a torn one fits no content.</summary>
    public static async Task WriteAsync(
        SftpSession session,
        byte[] file,
        SftpCheckpoint point,
        CancellationToken cancellation
    )
    {
        try
        {
            var handle = await session.OpenAsync(
                PlaceOf(file),
                OpenMode.Write | OpenMode.Create,
                Modes.O600,
                cancellation
            );
            var written = session.WriteAsync(handle, 0, MemoryMarshal.AsBytes([point]), cancellation);
            session.Close(handle);
            await written;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The upload uses the same connection and disk, and reports their errors.
        }
    }

    /// <summary>Whether an entry of the directory for temporary files is a checkpoint.</summary>
    public static bool IsCheckpoint(SftpEntry entry) => entry.Name.AsSpan().EndsWith(Suffix);

    /// <summary>Deletes what earlier runs left: all, or all but uploads that can go on. Needs the lock of the store.</summary>
    public async Task CleanAsync(SftpSession session, bool all, CancellationToken cancellation)
    {
        _kept.Clear();
        var entries = await SftpTrash.ListAsync(session, places.Temporary, cancellation);
        foreach (var record in all ? [] : entries.FindAll(IsCheckpoint))
        {
            var name = record.Name[..^Suffix.Length];
            var file = SftpPaths.Below(places.Temporary, name);
            if (await ReadAsync(session, file, cancellation) is { } point && _kept.TryAdd(point.Name, (file, point)))
                entries.RemoveAll(entry => entry.Name == record.Name || entry.Name.AsSpan().SequenceEqual(name));
        }
        await SftpTrash.RemoveAsync(session, places.Temporary, entries, cancellation);
    }

    /// <summary>
    /// Gives what was sent of a content the name of a new upload, where a run that has lost its lock cannot open it.
    /// </summary>
    /// <returns>Its checkpoint; null if nothing of that content is there.</returns>
    public async Task<SftpCheckpoint?> TakeAsync(
        SftpCheckpoint wanted,
        byte[] place,
        TreePath path,
        CancellationToken cancellation
    )
    {
        if (!_kept.TryRemove(wanted.Name, out var kept))
            return null;
        var isSame = kept.Point with { Prefix = 0, Length = 0 } == wanted;
        await service.CallAsync(
            "resume",
            path,
            async (session, _, token) =>
            {
                foreach (var (from, to) in new[] { (kept.File, place), (PlaceOf(kept.File), PlaceOf(place)) })
                {
                    if (await session.LStatAsync(from, token) is not null)
                        await (isSame ? session.RenameAsync(from, to, token) : session.RemoveAsync(from, token));
                }
            },
            cancellation
        );
        return isSame ? kept.Point : null;
    }

    // Null if the file is not worth keeping.
    private async Task<SftpCheckpoint?> ReadAsync(SftpSession session, byte[] file, CancellationToken cancellation)
    {
        if (
            await session.LStatAsync(file, cancellation)
                is not { Kind: EntryKind.File, Size: { } size, Times: { } times }
            || time.GetUtcNow() - DateTimeOffset.FromUnixTimeSeconds(times.Modification) > KeptFor
            || !MemoryMarshal.TryRead(
                await SmallFiles.ReadAsync(session, PlaceOf(file), cancellation),
                out SftpCheckpoint point
            )
            || point is not { Version: SftpCheckpoint.CurrentVersion, Length: > 0 }
            || (long)size < point.Length
        )
            return null;
        // A plan needs room for the whole file, and a reserve.
        var room = (await session.RoomAsync(places.Root, cancellation))?.Room;
        return room is { TotalBytes: > 0 } known && known.FreeBytes - (known.TotalBytes / 20) < point.Size
            ? null
            : point;
    }
}
