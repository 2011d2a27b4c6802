using System.Buffers.Binary;
using System.Collections.Immutable;
using System.IO.Hashing;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>
/// The beginning of a changes file, which stores a version of a file as the bytes in which it differs from the next version. It consists of a fixed part, the
/// metadata of the version, and the body: runs of bytes in order of their offsets. A run is the distance from the end of the one before, its length times two, plus
/// one if all its bytes are zero, both as LEB128 numbers, and its bytes unless they are zero. All numbers are little-endian.
/// </summary>
/// <param name="Entry">The version's metadata. Its path is that of the changes file.</param>
/// <param name="Hash">XXH128 of its whole content.</param>
/// <param name="BodyLength">Bytes of the body.</param>
/// <param name="BodyHash">XXH3 of the body.</param>
internal sealed record ChangesHeader(Entry Entry, ReadOnlyMemory<byte> Hash, long BodyLength, ulong BodyHash)
{
    /// <summary>The version of the format. Newer ones are refused.</summary>
    public const int Version = 1;

    /// <summary>Bytes of the fixed part.</summary>
    public const int FixedLength = 64;

    /// <summary>Bytes of <see cref="Hash"/>.</summary>
    public const int HashLength = 16;

    // Linux allows 64 KB of attribute names and 64 KB for each value; real files have a few bytes.
    private const int MaxMetadata = 16 << 20;
    private const int HashOffset = 32;
    private const int BodyHashOffset = 48;
    private const int CheckOffset = 56;

    private static ReadOnlySpan<byte> Magic => "HFCHANGE"u8;

    /// <summary>Encodes the metadata of a version.</summary>
    public static byte[] WriteMetadata(Entry entry)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(entry.Mode);
        writer.Write(entry.Uid);
        writer.Write(entry.Gid);
        writer.Write(entry.Mtime);
        writer.Write(entry.Allocated);
        var attributes = entry.Xattrs?.Values ?? Xattrs.None.Values;
        writer.Write(attributes.Count);
        foreach (var (name, value) in attributes)
        {
            writer.Write(name);
            writer.Write(value.Length);
            writer.Write(value.AsSpan());
        }
        writer.Flush();
        return bytes.ToArray();
    }

    /// <summary>Encodes the fixed part.</summary>
    public byte[] Write(ReadOnlySpan<byte> metadata)
    {
        var head = new byte[FixedLength];
        Magic.CopyTo(head);
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(8), Version);
        BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(12), metadata.Length);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(16), Entry.Size);
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(24), BodyLength);
        Hash.Span.CopyTo(head.AsSpan(HashOffset));
        BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(BodyHashOffset), BodyHash);
        BinaryPrimitives.WriteUInt64LittleEndian(head.AsSpan(CheckOffset), Check(head, metadata));
        return head;
    }

    /// <summary>Bytes of metadata that follow a fixed part.</summary>
    /// <exception cref="InvalidDataException">It is no changes file, or one of a newer program.</exception>
    public static int MetadataLength(ReadOnlySpan<byte> head)
    {
        if (head.Length < FixedLength || !head.StartsWith(Magic))
            throw new InvalidDataException("it is not a changes file");
        var version = BinaryPrimitives.ReadInt32LittleEndian(head[8..]);
        if (version != Version)
            throw new InvalidDataException(
                $"it has format {version}, this program knows {Version}: use a newer Holdfast"
            );
        var length = BinaryPrimitives.ReadInt32LittleEndian(head[12..]);
        return length is >= 0 and <= MaxMetadata ? length : throw Damaged();
    }

    /// <summary>Decodes a fixed part and the metadata.</summary>
    /// <param name="head">The fixed part.</param>
    /// <param name="metadata">The metadata.</param>
    /// <param name="path">The path that the entry gets.</param>
    /// <exception cref="InvalidDataException">They are damaged.</exception>
    public static ChangesHeader Read(ReadOnlySpan<byte> head, byte[] metadata, TreePath path)
    {
        if (BinaryPrimitives.ReadUInt64LittleEndian(head[CheckOffset..]) != Check(head, metadata))
            throw Damaged();
        using var reader = new BinaryReader(new MemoryStream(metadata));
        var entry = new Entry
        {
            Path = path,
            Kind = EntryKind.File,
            Size = BinaryPrimitives.ReadInt64LittleEndian(head[16..]),
            Mode = reader.ReadInt32(),
            Uid = reader.ReadInt32(),
            Gid = reader.ReadInt32(),
            Mtime = reader.ReadInt64(),
            Allocated = reader.ReadInt64(),
            Links = 1,
        };
        var attributes = Xattrs.None.Values.ToBuilder();
        for (var left = reader.ReadInt32(); left > 0; left--)
        {
            var name = reader.ReadString();
            attributes[name] = ImmutableArray.Create(reader.ReadBytes(reader.ReadInt32()));
        }
        return new ChangesHeader(
            entry with
            {
                Xattrs =
                    attributes.Count == 0
                        ? Xattrs.None
                        : new Xattrs(attributes.ToImmutable(), attributes.Keys.Any(Acl.IsName)),
            },
            head.Slice(HashOffset, HashLength).ToArray(),
            BinaryPrimitives.ReadInt64LittleEndian(head[24..]),
            BinaryPrimitives.ReadUInt64LittleEndian(head[BodyHashOffset..])
        );
    }

    /// <summary>The error for content that cannot be what was written.</summary>
    public static InvalidDataException Damaged() => new("the changes file is damaged");

    private static ulong Check(ReadOnlySpan<byte> head, ReadOnlySpan<byte> metadata)
    {
        var hash = new XxHash3();
        hash.Append(head[..CheckOffset]);
        hash.Append(metadata);
        return hash.GetCurrentHashAsUInt64();
    }
}
