using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Chains;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;
using Holdfast.State.Merging;
using Microsoft.Win32.SafeHandles;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>
/// A temporary copy of a database for the process that merges. It goes from one version to the next by writing only
/// what differs. It is closed in between, so that the process reads it without locks.
/// </summary>
/// <param name="directory">Its directory, inside one that only this user can enter.</param>
/// <param name="measureFree">Tells the free bytes there.</param>
internal sealed class ScratchCopy(string directory, Func<long> measureFree) : IDisposable
{
    public const string Name = "database";
    private const int Block = MergeSource.BlockSize;
    private const int BufferLength = 1 << 20;

    // The process that merges may become another user.
    private const UnixFileMode Readable =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Searchable =
        Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly string _file = Path.Combine(directory, Name);
    private byte[] _changed = [];
    private TreePath? _version;

    public string Directory => directory;

    /// <summary>The blocks that were written since the last call; see <see cref="MergeSource.Changed"/>.</summary>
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
        if (await TryFollowAsync(store, place, cancellation))
        {
            using var file = Open();
            var start = new byte[DatabaseFiles.Magic.Length];
            RandomAccess.Read(file, start, 0);
            return DatabaseFiles.Magic.SequenceEqual(start);
        }
        await using var content = await store.OpenKeptAsync(place, cancellation);
        if (!await FillAsync(content, cancellation))
            return false;
        _version = place;
        return true;
    }

    /// <summary>Becomes a version if that is stored as its changes to the one that this is now.</summary>
    public async Task<bool> TryFollowAsync(IVersionStore store, TreePath place, CancellationToken cancellation)
    {
        if (_version is not { } next)
            return false;
        using var file = Open();
        // After a failure it is no version at all.
        _version = null;
        var size = await store.ReadChangesAsync(place, next, (at, bytes) => Write(file, at, bytes), cancellation);
        if (size is not null)
            RandomAccess.SetLength(file, size.Value);
        _version = size is null ? next : place;
        return size is not null;
    }

    /// <summary>Takes the content of a file. Only the first bytes of one that is no database are read.</summary>
    /// <returns>Whether it is a database.</returns>
    /// <exception cref="IOException">It cannot be read, or has no room.</exception>
    public async Task<bool> FillAsync(IContentReader content, CancellationToken cancellation)
    {
        var (reader, buffer) = (new BlockReader(content), new byte[BufferLength]);
        var length = await reader.FillAsync(buffer, cancellation);
        if (!buffer.AsSpan(0, length).StartsWith(DatabaseFiles.Magic))
            return false;
        _version = null;
        using var file = Open();
        // The state is on this disk too, and must stay writable.
        var needed = (content.Entry.Size - RandomAccess.GetLength(file)) * 11 / 10;
        if (measureFree() is var free && free < needed)
            throw new IOException(
                $"its temporary copy needs {HumanFormat.Bytes(needed)} in {directory}, "
                    + $"which has {HumanFormat.Bytes(free)} free; make room there"
            );
        var (offset, before) = (0L, new byte[BufferLength]);
        for (; length > 0; length = await reader.FillAsync(buffer, cancellation))
        {
            var known = RandomAccess.Read(file, before.AsSpan(0, length), offset);
            WriteDifferences(file, offset, buffer.AsSpan(0, length), before.AsSpan(0, known));
            offset += length;
        }
        RandomAccess.SetLength(file, offset);
        return true;
    }

    public void Dispose() => File.Delete(_file);

    private SafeFileHandle Open()
    {
        File.SetUnixFileMode(directory, Searchable);
        var file = File.OpenHandle(_file, FileMode.OpenOrCreate, FileAccess.ReadWrite);
        File.SetUnixFileMode(file, Readable);
        return file;
    }

    private void WriteDifferences(SafeFileHandle file, long offset, ReadOnlySpan<byte> now, ReadOnlySpan<byte> before)
    {
        var start = 0;
        for (var at = 0; at + Block <= before.Length; at += Block)
        {
            if (!now.Slice(at, Block).SequenceEqual(before.Slice(at, Block)))
                continue;
            Write(file, offset + start, now[start..at]);
            start = at + Block;
        }
        Write(file, offset + start, now[start..]);
    }

    private void Write(SafeFileHandle file, long offset, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
            return;
        var last = (int)((offset + bytes.Length - 1) / Block);
        if (last / 8 >= _changed.Length)
            Array.Resize(ref _changed, Math.Max((last / 8) + 1, 2 * _changed.Length));
        for (var block = (int)(offset / Block); block <= last; block++)
            _changed[block / 8] |= (byte)(1 << (block % 8));
        RandomAccess.Write(file, bytes, offset);
    }
}
