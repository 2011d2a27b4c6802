using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Entries as bytes, for temporary files and for other nodes: a head of fixed length, then the name, the target of a link or the reason why a directory
/// was not listed, and the extended attributes.
/// </summary>
internal static class EntryRecord
{
    /// <summary>Bytes of the head.</summary>
    public const int Head = 80;

    /// <summary>No record is longer: what claims to be is damaged.</summary>
    public const int Longest = 16 << 20;

    [Flags]
    private enum Marks : byte
    {
        None = 0,
        MountPoint = 1,
        Unlisted = 2,
        SizeUnknown = 4,
        Immutable = 8,
        HasXattrs = 16,
        Virtual = 32,
        Unexamined = 64,
        NoWriters = 128,
    }

    /// <summary>Adds an entry under a name, which may be its path or the end of it.</summary>
    public static void Write(IBufferWriter<byte> output, Entry entry, ReadOnlySpan<byte> name)
    {
        // Only directories have the one, only links the other.
        var rest = entry.Unlisted is { } why ? Encoding.UTF8.GetBytes(why) : entry.Target.Span;
        var xattrs = entry.Xattrs is { } attributes ? Encode(attributes) : [];
        Write(output, name, rest, xattrs, new Fields
        {
            Size = entry.Size,
            Allocated = entry.Allocated,
            Mtime = entry.Mtime,
            Ctime = entry.Ctime,
            Btime = entry.Btime,
            Inode = entry.Inode,
            Uid = entry.Uid,
            Gid = entry.Gid,
            Links = entry.Links,
            Mode = entry.Mode,
            Kind = entry.Kind,
            Marks = (entry.IsMountPoint ? Marks.MountPoint : 0) | (entry.Unlisted is null ? 0 : Marks.Unlisted) | (entry.IsSizeUnknown ? Marks.SizeUnknown : 0)
                | (entry.IsImmutable ? Marks.Immutable : 0) | (entry.Xattrs is null ? 0 : Marks.HasXattrs) | (entry.IsVirtual ? Marks.Virtual : 0)
                | (entry.IsUnexamined ? Marks.Unexamined : 0) | (entry.HasNoWriters ? Marks.NoWriters : 0),
        });
    }

    /// <summary>Adds a file or link as the kernel describes it, without creating an entry.</summary>
    public static void Write(IBufferWriter<byte> output, in StatX stat, ReadOnlySpan<byte> name, ReadOnlySpan<byte> target) => Write(output, name, target, [], new Fields
    {
        Size = EntryStat.SizeOf(stat),
        Allocated = EntryStat.AllocatedOf(stat),
        Mtime = stat.Modified.Total,
        Ctime = stat.Changed.Total,
        Btime = EntryStat.BtimeOf(stat),
        Inode = stat.Inode,
        Uid = (int)stat.Uid,
        Gid = (int)stat.Gid,
        Links = (int)stat.Links,
        Mode = EntryStat.ModeOf(stat),
        Kind = EntryStat.Kind(stat.Type),
        Marks = EntryStat.IsImmutable(stat) ? Marks.Immutable : 0,
    });

    /// <summary>Length of the record that begins with a head.</summary>
    /// <exception cref="InvalidDataException">It is no head.</exception>
    public static int Length(ReadOnlySpan<byte> head)
    {
        var fields = MemoryMarshal.Read<Fields>(head);
        var (name, rest, xattrs) = (fields.Name, fields.Rest, fields.Xattrs);
        return (name | rest | xattrs) >= 0 && (long)name + rest + xattrs <= Longest - Head ? Head + name + rest + xattrs : throw new InvalidDataException("a record of an entry has an invalid length");
    }

    /// <summary>The name in a record.</summary>
    public static ReadOnlySpan<byte> Name(ReadOnlySpan<byte> record) => record.Slice(Head, MemoryMarshal.Read<Fields>(record).Name);

    /// <summary>Whether a record is that of a symbolic link.</summary>
    public static bool IsLink(ReadOnlySpan<byte> record) => MemoryMarshal.Read<Fields>(record).Kind == EntryKind.Symlink;

    /// <summary>Reads a whole record.</summary>
    /// <param name="record">Its bytes.</param>
    /// <param name="path">The path that its name stands for.</param>
    /// <exception cref="InvalidDataException">It is none.</exception>
    public static Entry Read(ReadOnlySpan<byte> record, TreePath path)
    {
        var fields = MemoryMarshal.Read<Fields>(record);
        var rest = record.Slice(Head + fields.Name, fields.Rest);
        if (fields.Kind is < EntryKind.File or > EntryKind.Special) throw new InvalidDataException($"a record of an entry has the unknown kind {(int)fields.Kind}");
        var isUnlisted = fields.Marks.HasFlag(Marks.Unlisted);
        return new Entry
        {
            Path = path,
            Kind = fields.Kind,
            Size = fields.Size,
            Allocated = fields.Allocated,
            Mtime = fields.Mtime,
            Ctime = fields.Ctime,
            Btime = fields.Btime,
            Inode = fields.Inode,
            Uid = fields.Uid,
            Gid = fields.Gid,
            Links = fields.Links,
            Mode = fields.Mode,
            IsMountPoint = fields.Marks.HasFlag(Marks.MountPoint),
            IsVirtual = fields.Marks.HasFlag(Marks.Virtual),
            IsSizeUnknown = fields.Marks.HasFlag(Marks.SizeUnknown),
            IsImmutable = fields.Marks.HasFlag(Marks.Immutable),
            IsUnexamined = fields.Marks.HasFlag(Marks.Unexamined),
            HasNoWriters = fields.Marks.HasFlag(Marks.NoWriters),
            Unlisted = isUnlisted ? Encoding.UTF8.GetString(rest) : null,
            Target = isUnlisted || rest.IsEmpty ? default(ReadOnlyMemory<byte>) : rest.ToArray(),
            Xattrs = fields.Marks.HasFlag(Marks.HasXattrs) ? Decode(record.Slice(Head + fields.Name + fields.Rest, fields.Xattrs)) : null,
        };
    }

    private static void Write(IBufferWriter<byte> output, ReadOnlySpan<byte> name, ReadOnlySpan<byte> rest, ReadOnlySpan<byte> xattrs, Fields fields)
    {
        (fields.Name, fields.Rest, fields.Xattrs) = (name.Length, rest.Length, xattrs.Length);
        var length = Head + name.Length + rest.Length + xattrs.Length;
        var record = output.GetSpan(length);
        MemoryMarshal.Write(record, fields);
        name.CopyTo(record[Head..]);
        rest.CopyTo(record[(Head + name.Length)..]);
        xattrs.CopyTo(record[(Head + name.Length + rest.Length)..]);
        output.Advance(length);
    }

    /// <summary>The head as it lies in memory, little-endian like every machine this runs on.</summary>
    [StructLayout(LayoutKind.Sequential, Size = Head)]
    private struct Fields
    {
        public long Size;
        public long Allocated;
        public long Mtime;
        public long Ctime;
        public long Btime;
        public ulong Inode;
        public int Uid;
        public int Gid;
        public int Links;
        public int Mode;
        public EntryKind Kind;
        public Marks Marks;
        public short Reserved;
        public int Name;
        public int Rest;
        public int Xattrs;
    }

    // Most entries have none, which takes no bytes.
    private static byte[] Encode(Xattrs attributes)
    {
        if (attributes.IsEmpty) return [];
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write((byte)((int)attributes.Uncopied | (int)attributes.Flags));
        // Nodes of earlier versions copy no ACL, and warn if the copy's group gets more than this.
        writer.Write(attributes.AccessList is null ? -1 : (attributes.LimitMode(Modes.O777) >> 3) & 7);
        foreach (var (name, value) in attributes.All)
        {
            writer.Write(name);
            writer.Write(value.Length);
            writer.Write(value.AsSpan());
        }
        writer.Flush();
        return bytes.ToArray();
    }

    private static Xattrs Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return Xattrs.None;
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()));
        try
        {
            var (uncopied, _) = ((UncopiedAttributes)reader.ReadByte(), reader.ReadInt32());
            var values = Xattrs.None.Values.ToBuilder();
            while (reader.BaseStream.Position < bytes.Length)
            {
                var name = reader.ReadString();
                var length = reader.ReadInt32();
                if (length < 0 || length > bytes.Length - reader.BaseStream.Position) throw new InvalidDataException("an extended attribute has an invalid length");
                values[name] = ImmutableArray.Create(reader.ReadBytes(length));
            }
            return Xattrs.Of(values, uncopied.HasFlag(UncopiedAttributes.AccessList), (FileFlags)uncopied & FileFlags.All) with
            {
                HasCapabilities = uncopied.HasFlag(UncopiedAttributes.Capabilities),
            };
        }
        catch (Exception e) when (e is IOException or FormatException) { throw new InvalidDataException("the extended attributes of an entry are damaged", e); }
    }
}
