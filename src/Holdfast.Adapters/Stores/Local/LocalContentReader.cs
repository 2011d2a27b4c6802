using System.Buffers;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Reads an open file and reports holes. Reads only up to the size at the time of opening; <see cref="StatAsync"/> shows later changes.</summary>
internal sealed class LocalContentReader : IPartReader
{
    private const long BigFrom = 4 << 20;
    private const int SmallUpTo = 16 << 10;

    // No run takes longer from its beginning to the reading of a file.
    private const long AskedUpTo = 86_400_000_000_000;

    // Smaller files are written as usual.
    private const long SharedFrom = 128 << 10;
    private readonly LocalTree _tree;
    private readonly Descriptor _file;
    private readonly bool _sparse;

    // The file to read from: the file itself, or the one that shares its blocks.
    private Descriptor _content;
    private long _offset;
    private long _dataEnd;
    private DamagedRanges? _damage;

    // The content of a small file, which was read to check how it begins.
    private byte[]? _small;
    private int _smallLength;

    private LocalContentReader(LocalTree tree, Descriptor file, Entry entry)
    {
        (_tree, _file, _content, Entry) = (tree, file, file, entry);
        _sparse = entry.Allocated < entry.Size;
        _dataEnd = _sparse ? 0 : entry.Size;
    }

    /// <inheritdoc/>
    public Entry Entry { get; }

    /// <summary>Opens an entry if it is a regular file.</summary>
    /// <param name="tree">The store.</param>
    /// <param name="expected">The entry as it was listed.</param>
    /// <param name="fromMedium">Whether to drop the file from the page cache first, so that it is read from the disk.</param>
    /// <exception cref="PreconditionFailedException">It is not a regular file any more.</exception>
    /// <exception cref="SystemCallException">It cannot be opened.</exception>
    public static LocalContentReader Open(LocalTree tree, Entry expected, bool fromMedium)
    {
        if (!expected.IsFile) throw tree.Refused(expected.Path, "only regular files can be read");
        using var held = Hold(tree, expected.Path);
        var entry = EntryStat.Of(tree.Calls, held.Number, expected.Path, out var stat);
        // Opening a device or a FIFO has side effects, so the type is checked first.
        if (!entry.IsFile) throw tree.Changed(expected.Path, EntryIdentity.Difference(expected, entry));
        var file = tree.DescriptorReopener.Read(held, expected.Path, out var wasLeased);
        try
        {
            if (wasLeased) entry = EntryStat.Of(tree.Calls, file.Number, expected.Path, out stat);
            if (fromMedium) DropCache(tree, file, expected.Path);
            else
            {
                // Attributes are copied with the content, but are not part of listings.
                if (tree.Fidelity.Xattrs) entry = EntryStat.WithXattrs(entry, AttributesOf(tree, file, expected.Path), stat);
                if (entry.Size >= BigFrom) _ = tree.Calls.FAdvise(file.Number, 0, 0, FileAdvice.Sequential);
                // Asked before anything is read. Of older files this is known without asking.
                if (entry.Size >= FileTimes.LongWriteFrom && OpenWriters.Age(tree, entry) < AskedUpTo && OpenWriters.AreExcluded(tree, file, entry)) entry = entry with { HasNoWriters = true };
            }
            return new LocalContentReader(tree, file, entry);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Whether the file begins with some bytes. If a small file does not, its whole content is read at once, because it is needed next.</summary>
    /// <exception cref="SystemCallException">It cannot be read.</exception>
    public bool StartsAs(ReadOnlySpan<byte> bytes)
    {
        if (_sparse || Entry.Size < bytes.Length || Entry.Size > SmallUpTo) return StartsAs(_tree.Calls, _file, bytes);
        _small = ArrayPool<byte>.Shared.Rent(SmallUpTo);
        _smallLength = SystemCallException.Check(_tree.Calls.PRead(_file.Number, _small.AsSpan(0, (int)Entry.Size), 0), "pread", Entry.Path);
        if (!_small.AsSpan(0, _smallLength).StartsWith(bytes)) return false;
        DropSmall();
        return true;
    }

    /// <summary>Whether an open file begins with some bytes.</summary>
    /// <exception cref="SystemCallException">It cannot be read.</exception>
    public static bool StartsAs(ISystemCalls calls, Descriptor file, ReadOnlySpan<byte> bytes)
    {
        Span<byte> head = stackalloc byte[bytes.Length];
        return SystemCallException.Check(calls.PRead(file.Number, head, 0), "pread", TreePath.Root) == bytes.Length && head.SequenceEqual(bytes);
    }

    /// <summary>Returns 1 if another process holds a record lock in this range, 0 if none does, or a negative error number.</summary>
    public int TestLock(long start, long length) => _tree.Calls.TestLock(_file.Number, start, length);

    /// <summary>
    /// Makes an empty file share the blocks of this one, if the file system supports it. The content is then read from that file, which no other program
    /// can change. It can be longer than this file was when it was opened.
    /// </summary>
    /// <param name="target">The empty file; it must stay open while this one is read.</param>
    /// <returns>False if the content has to be written instead.</returns>
    public bool TryShareWith(Descriptor target)
    {
        if (Entry.Size < SharedFrom || _offset > 0) return false;
        // ZFS has shared only a part of a file that was just written, and reported success.
        if (_tree.Calls.Clone(target.Number, _file.Number) < 0 || _tree.Calls.LSeek(target.Number, 0, Whence.End) < Entry.Size)
        {
            // Writing the content either succeeds or reports the error. The file must be empty for it.
            if (_tree.Calls.LSeek(target.Number, 0, Whence.End) != 0) SystemCallException.Check(_tree.Calls.FTruncate(target.Number, 0), "ftruncate", Entry.Path);
            return false;
        }
        _content = target;
        return true;
    }

    /// <inheritdoc/>
    public ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        try { return ValueTask.FromResult(Read(buffer.Span)); }
        catch (SystemCallException failure) { throw _tree.Translate(failure, Entry.Path); }
    }

    /// <inheritdoc/>
    public void Salvage(DamagedRanges damage) => _damage = damage;

    /// <inheritdoc/>
    public ValueTask<Entry> StatAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        try { return ValueTask.FromResult(EntryStat.Of(_tree.Calls, _file.Number, Entry.Path, out _)); }
        catch (SystemCallException failure) { throw _tree.Translate(failure, Entry.Path); }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        DropSmall();
        _file.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public int ReadAt(Span<byte> buffer, long offset)
    {
        try { return SystemCallException.Check(_tree.Calls.PRead(_content.Number, buffer, offset), "pread", Entry.Path); }
        catch (SystemCallException failure) { throw _tree.Translate(failure, Entry.Path); }
    }

    private ContentBlock Read(Span<byte> buffer)
    {
        if (_offset >= Entry.Size) return default;
        if (_offset >= _dataEnd && SkipHole() is { IsEnd: false } hole) return hole;
        var wanted = (int)Math.Min(buffer.Length, _dataEnd - _offset);
        if (wanted <= 0) return default;
        if (_offset < _smallLength)
        {
            wanted = (int)Math.Min(wanted, _smallLength - _offset);
            _small.AsSpan((int)_offset, wanted).CopyTo(buffer);
            _offset += wanted;
            return new ContentBlock(wanted, 0);
        }
        var read = _tree.Calls.PRead(_content.Number, buffer[..wanted], _offset);
        if (_damage is not null && IsBadBlock(read)) read = ReadOneBlock(buffer[..wanted], _damage);
        _offset += SystemCallException.Check(read, "pread", Entry.Path);
        return new ContentBlock(read, 0);
    }

    // File systems with checksums have errors of their own for it.
    private static bool IsBadBlock(int result) => result is -Errno.EIO or -Errno.EUCLEAN or -Errno.EBADMSG;

    private int ReadOneBlock(Span<byte> buffer, DamagedRanges damage)
    {
        var block = buffer[..(int)Math.Min(buffer.Length, Entry.HoleSize - (_offset % Entry.HoleSize))];
        if (_tree.Calls.PRead(_content.Number, block, _offset) is var read && !IsBadBlock(read)) return read;
        block.Clear();
        damage.Add(_offset, block.Length);
        return block.Length;
    }

    private void DropSmall()
    {
        if (_small is { } small) ArrayPool<byte>.Shared.Return(small);
        (_small, _smallLength) = (null, 0);
    }

    // Finds the next data. A block that is not the end is the hole before it.
    private ContentBlock SkipHole()
    {
        var data = _tree.Calls.LSeek(_content.Number, _offset, Whence.Data);
        if (data == -Errno.EINVAL)
        {
            _dataEnd = Entry.Size;
            return default;
        }
        // No data follows: a hole up to the end. The file may have been truncated since it was opened.
        if (data == -Errno.ENXIO) data = Math.Min(Entry.Size, SystemCallException.Check(_tree.Calls.LSeek(_content.Number, 0, Whence.End), "lseek", Entry.Path));
        data = Math.Min(SystemCallException.Check(data, "lseek", Entry.Path), Entry.Size);
        if (data > _offset)
        {
            var hole = new ContentBlock(0, data - _offset);
            _offset = data;
            return hole;
        }
        var end = _tree.Calls.LSeek(_content.Number, _offset, Whence.Hole);
        _dataEnd = end == -Errno.ENXIO ? _offset : Math.Min(SystemCallException.Check(end, "lseek", Entry.Path), Entry.Size);
        return default;
    }

    private static Descriptor Hold(LocalTree tree, TreePath path)
    {
        var number = tree.Root.TryOpen(path, OpenFlags.Path);
        if (number == -Errno.ELOOP) throw tree.Changed(path, "a parent directory was replaced by a symbolic link");
        return new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", path));
    }

    // Reads the attributes of the opened file. Most files have none, which a single call shows.
    private static Xattrs AttributesOf(LocalTree tree, Descriptor file, TreePath path) =>
        tree.Calls.FListXattr(file.Number, []) is 0 or -Errno.EOPNOTSUPP ? Xattrs.None : new XattrAccess(tree.Calls).Read(file, path);

    // Only clean pages can be dropped. A sync error here means that the disk does not have the content.
    private static void DropCache(LocalTree tree, Descriptor file, TreePath path)
    {
        if (!tree.IsFlushed) SystemCallException.Check(tree.Calls.FSync(file.Number), "fsync", path);
        SystemCallException.Check(tree.Calls.FAdvise(file.Number, 0, 0, FileAdvice.DontNeed), "posix_fadvise", path);
    }
}
