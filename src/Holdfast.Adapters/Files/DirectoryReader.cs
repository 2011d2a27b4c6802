using System.Buffers.Binary;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Reads the names in an open directory, through one buffer that is used again and again.</summary>
internal sealed class DirectoryReader(ISystemCalls calls)
{
    private const byte UnknownKind = 0;
    private const byte DirectoryKind = 4;
    // Most directories are small, and a run opens many readers.
    private const int SmallBuffer = 8 << 10;
    private const int LargeBuffer = 128 << 10;
    private const int LongestRecord = 280;
    private byte[] _buffer = new byte[SmallBuffer];
    private int _end;
    private int _next;
    private int _descriptor = -1;

    /// <summary>Whether the name that was read last may be a directory's: where the file system does not tell, it may.</summary>
    public bool MayBeDirectory { get; private set; }

    /// <summary>Whether the name that was read last is a directory's, or the place where one is mounted.</summary>
    public bool IsDirectory { get; private set; }

    /// <summary>
    /// The names that an open directory has now. It is opened again for that: sshfs lists nothing after a rewind, and
    /// then caches the empty listing.
    /// </summary>
    /// <exception cref="SystemCallException">It cannot be read.</exception>
    public static List<byte[]> Names(ISystemCalls calls, Descriptor directory, TreePath path)
    {
        var how = new OpenHow { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec };
        var number = calls.OpenAt2(directory.Number, "."u8, how);
        if (number == -Errno.ENOENT) return [];
        using var opened = new Descriptor(calls, SystemCallException.Check(number, "openat2", path));
        var (reader, names) = (new DirectoryReader(calls), new List<byte[]>());
        reader.Begin(number);
        for (var name = reader.Next(path); !name.IsEmpty; name = reader.Next(path)) names.Add(name.ToArray());
        return names;
    }

    /// <summary>Begins with a directory opened for reading.</summary>
    public void Begin(int descriptor) => (_descriptor, _next, _end) = (descriptor, 0, 0);

    /// <summary>The next name, without <c>.</c> and <c>..</c>; empty at the end. Valid until the next call.</summary>
    /// <exception cref="SystemCallException">The directory cannot be read to its end.</exception>
    public ReadOnlySpan<byte> Next(TreePath path)
    {
        var name = TryNext(out var error);
        return error == 0 ? name : throw new SystemCallException("getdents64", path, error);
    }

    /// <summary>The same, with an error number in place of an exception; 0 for none.</summary>
    public ReadOnlySpan<byte> TryNext(out int error)
    {
        error = 0;
        while (true)
        {
            if (_next >= _end)
            {
                var wasFull = _end > _buffer.Length - LongestRecord;
                if (wasFull && _buffer.Length < LargeBuffer) _buffer = new byte[LargeBuffer];
                (_next, _end) = (0, calls.GetDents64(_descriptor, _buffer));
                if (_end < 0) (error, _end) = (-_end, 0);
                if (_end == 0) return [];
            }
            // struct linux_dirent64: inode 8, offset 8, record length 2, type 1, name ended by NUL.
            var record = _buffer.AsSpan(_next, _end - _next);
            var length = BinaryPrimitives.ReadUInt16LittleEndian(record[16..]);
            var name = record[19..length];
            name = name[..name.IndexOf((byte)0)];
            _next += length;
            IsDirectory = record[18] == DirectoryKind;
            MayBeDirectory = IsDirectory || record[18] == UnknownKind;
            if (!name.SequenceEqual("."u8) && !name.SequenceEqual(".."u8)) return name;
        }
    }
}
