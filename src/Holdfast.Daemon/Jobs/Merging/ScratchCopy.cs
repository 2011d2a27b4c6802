using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Merging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;
using Holdfast.State.Merging;
using Microsoft.Win32.SafeHandles;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>
/// A database for the process that merges. One that is fetched is a temporary file, which is closed when it is
/// complete, so that the process reads it without locks. A version is read where its store keeps it as a whole file,
/// and the temporary file gets only the blocks in which older versions differ from that.
/// </summary>
/// <param name="directory">Its directory, inside one that only this user can enter.</param>
/// <param name="measureFree">Tells the free bytes there.</param>
internal sealed class ScratchCopy(string directory, Func<long> measureFree) : IAsyncDisposable
{
    public const string Name = "database";
    private const int Block = MergeSource.BlockSize;
    private const int BufferLength = 1 << 20;

    // The process that merges may become another user.
    private const UnixFileMode Readable =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Searchable =
        Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly string _path = Path.Combine(directory, Name);
    private readonly byte[] _block = new byte[Block];
    private SafeFileHandle? _file;
    private IPartReader? _whole;

    // The bytes of the whole file that no version has cut off.
    private long _wholeLength;

    // A bit for each block that the temporary file has, and for each that has changed.
    private byte[] _written = [];
    private byte[] _changed = [];
    private TreePath? _version;

    public string Directory => directory;

    /// <summary>The bytes of its content.</summary>
    public long Size { get; private set; }

    private SafeFileHandle Temporary => _file ??= Create();

    /// <summary>The blocks that have changed since the last call; see <see cref="MergeSource.Changed"/>.</summary>
    public byte[] TakeChanged()
    {
        var changed = _changed;
        _changed = [];
        return changed;
    }

    /// <summary>Becomes a version of a file.</summary>
    /// <returns>Whether that is a database.</returns>
    public async Task<bool> BecomeAsync(IVersionStore store, TreePath place, CancellationToken cancellation)
    {
        var start = new byte[DatabaseFiles.Magic.Length];
        if (await TryFollowAsync(store, place, cancellation))
            return Read(start, 0) > 0 && DatabaseFiles.Magic.SequenceEqual(start);
        var content = await store.OpenKeptAsync(place, cancellation);
        try
        {
            if (content is not IPartReader whole)
            {
                if (!await WriteAsync(content, cancellation))
                    return false;
            }
            else if (whole.ReadAt(start, 0) > 0 && DatabaseFiles.Magic.SequenceEqual(start))
                await RebaseAsync(whole, cancellation);
            else
                return false;
            _version = place;
            return true;
        }
        finally
        {
            if (content != _whole)
                await content.DisposeAsync();
        }
    }

    /// <summary>Becomes a version that another node sends.</summary>
    /// <returns>Whether that is a database.</returns>
    public Task<bool> BecomeAsync(IContentReader content, CancellationToken cancellation) =>
        WriteAsync(content, cancellation);

    /// <summary>Becomes a version if that is stored as its changes to the one that this is now.</summary>
    public async Task<bool> TryFollowAsync(IVersionStore store, TreePath place, CancellationToken cancellation)
    {
        if (_version is not { } next)
            return false;
        // After a failure it is no version at all.
        _version = null;
        var size = await store.ReadChangesAsync(place, next, Write, cancellation);
        if (size is not null)
            Resize(size.Value);
        _version = size is null ? next : place;
        return size is not null;
    }

    /// <summary>Makes the temporary file a copy of a file. Only the first bytes of one that is no database are read.</summary>
    /// <returns>Whether it is a database.</returns>
    /// <exception cref="IOException">It cannot be read, or has no room.</exception>
    public async Task<bool> FillAsync(IContentReader content, CancellationToken cancellation)
    {
        var isDatabase = await WriteAsync(content, cancellation);
        _file?.Dispose();
        return isDatabase;
    }

    /// <summary>The first bytes of the last file that was no database.</summary>
    public byte[] Refused { get; private set; } = [];

    /// <summary>Fills a buffer from an offset of the content, and returns the number of bytes.</summary>
    public int Read(Span<byte> buffer, long offset)
    {
        buffer = buffer[..(int)Math.Clamp(Size - offset, 0, buffer.Length)];
        for (var rest = buffer; !rest.IsEmpty; )
        {
            var (isWritten, length) = (Has(_written, offset / Block), (int)(Block - (offset % Block)));
            while (length < rest.Length && Has(_written, (offset + length) / Block) == isWritten)
                length += Block;
            var part = rest[..Math.Min(length, rest.Length)];
            var read = isWritten ? RandomAccess.Read(Temporary, part, offset) : ReadWhole(part, offset);
            part[read..].Clear();
            offset += part.Length;
            rest = rest[part.Length..];
        }
        return buffer.Length;
    }

    public async ValueTask DisposeAsync()
    {
        _file?.Dispose();
        if (_whole is not null)
            await _whole.DisposeAsync();
        File.Delete(_path);
        File.Delete(Path.Combine(directory, ServedFile.Name));
    }

    private static bool Has(byte[] bits, long block) =>
        block / 8 < bits.Length && (bits[block / 8] & (1 << (int)(block % 8))) != 0;

    private static void Set(ref byte[] bits, long offset, int length)
    {
        var last = (int)((offset + length - 1) / Block);
        if (last / 8 >= bits.Length)
            Array.Resize(ref bits, Math.Max((last / 8) + 1, 2 * bits.Length));
        for (var block = (int)(offset / Block); block <= last; block++)
            bits[block / 8] |= (byte)(1 << (block % 8));
    }

    private SafeFileHandle Create()
    {
        File.SetUnixFileMode(directory, Searchable);
        var file = File.OpenHandle(_path, FileMode.Create, FileAccess.ReadWrite);
        File.SetUnixFileMode(file, Readable);
        return file;
    }

    private int ReadWhole(Span<byte> buffer, long offset)
    {
        var wanted = (int)Math.Clamp(_wholeLength - offset, 0, buffer.Length);
        for (var done = 0; done < wanted; )
        {
            var read = _whole!.ReadAt(buffer[done..wanted], offset + done);
            done += read > 0 ? read : throw new IOException($"{_whole.Entry.Path} was cut off while it was read");
        }
        return wanted;
    }

    private async Task RebaseAsync(IPartReader whole, CancellationToken cancellation)
    {
        _version = null;
        if (Size > 0)
            await CompareAsync(
                new BlockReader(whole),
                (at, bytes) => Set(ref _changed, at, bytes.Length),
                cancellation
            );
        if (_whole is not null)
            await _whole.DisposeAsync();
        Resize(0);
        (_whole, _wholeLength, Size, _written) = (whole, whole.Entry.Size, whole.Entry.Size, []);
    }

    private async Task<bool> WriteAsync(IContentReader content, CancellationToken cancellation)
    {
        var reader = new BlockReader(content);
        var length = await reader.FillAsync(_block, cancellation);
        var start = _block[..length];
        if (!start.AsSpan().StartsWith(DatabaseFiles.Magic))
        {
            Refused = start;
            return false;
        }
        _version = null;
        // The state is on this disk too, and must stay writable.
        var needed = (content.Entry.Size - (_whole is null ? Size : 0)) * 11 / 10;
        if (measureFree() is var free && free < needed)
            throw new IOException(
                $"its temporary copy needs {HumanFormat.Bytes(needed)} in {directory}, "
                    + $"which has {HumanFormat.Bytes(free)} free; make room there"
            );
        Write(0, start);
        Resize(await CompareAsync(reader, Write, cancellation, length));
        return true;
    }

    // Passes on the blocks of a file that differ from the content, and returns its size.
    private async Task<long> CompareAsync(
        BlockReader reader,
        Action<long, ReadOnlySpan<byte>> differs,
        CancellationToken cancellation,
        long offset = 0
    )
    {
        var (now, before) = (new byte[BufferLength], new byte[BufferLength]);
        for (int length; (length = await reader.FillAsync(now, cancellation)) > 0; offset += length)
        {
            var (known, start) = (Read(before.AsSpan(0, length), offset), 0);
            for (var at = 0; at + Block <= known; at += Block)
            {
                if (!now.AsSpan(at, Block).SequenceEqual(before.AsSpan(at, Block)))
                    continue;
                if (start < at)
                    differs(offset + start, now.AsSpan(start..at));
                start = at + Block;
            }
            if (start < length)
                differs(offset + start, now.AsSpan(start..length));
        }
        return offset;
    }

    private void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        // The temporary file has whole blocks.
        foreach (var edge in (ReadOnlySpan<long>)[offset, offset + bytes.Length])
        {
            var (block, within) = Math.DivRem(edge, Block);
            if (within == 0 || Has(_written, block))
                continue;
            RandomAccess.Write(Temporary, _block.AsSpan(0, Read(_block, block * Block)), block * Block);
            Set(ref _written, block * Block, Block);
        }
        RandomAccess.Write(Temporary, bytes, offset);
        Set(ref _written, offset, bytes.Length);
        Set(ref _changed, offset, bytes.Length);
        Size = Math.Max(Size, offset + bytes.Length);
    }

    private void Resize(long size)
    {
        RandomAccess.SetLength(Temporary, size);
        (Size, _wholeLength) = (size, Math.Min(_wholeLength, size));
    }
}
