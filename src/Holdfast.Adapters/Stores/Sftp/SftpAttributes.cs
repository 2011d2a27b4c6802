using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Attributes of a file in SFTP packets (section 5); null for those that are missing, or not to be changed.</summary>
internal readonly record struct SftpAttributes
{
    private const uint HasSize = 1;
    private const uint HasOwner = 2;
    private const uint HasMode = 4;
    private const uint HasTimes = 8;
    private const uint HasMore = 0x8000_0000;

    public ulong? Size { get; init; }

    public (uint Uid, uint Gid)? Owner { get; init; }

    public uint? Mode { get; init; }

    /// <summary>Times in seconds since 1970. The protocol has no fractions.</summary>
    public (uint Access, uint Modification)? Times { get; init; }

    /// <summary>Whether there are no attributes.</summary>
    public bool IsEmpty => Size is null && Owner is null && Mode is null && Times is null;

    /// <summary>The kind of the entry; null if the server does not report it.</summary>
    public EntryKind? Kind => (Mode & FileType.Mask) switch
    {
        null or 0 => null,
        FileType.Regular => EntryKind.File,
        FileType.Directory => EntryKind.Directory,
        FileType.Symlink => EntryKind.Symlink,
        _ => EntryKind.Special,
    };

    /// <summary>Reads attributes from a packet.</summary>
    public static SftpAttributes Read(ref PacketReader packet)
    {
        var flags = packet.UInt32();
        var attributes = new SftpAttributes
        {
            Size = (flags & HasSize) != 0 ? packet.UInt64() : null,
            Owner = (flags & HasOwner) != 0 ? (packet.UInt32(), packet.UInt32()) : null,
            Mode = (flags & HasMode) != 0 ? packet.UInt32() : null,
            Times = (flags & HasTimes) != 0 ? (packet.UInt32(), packet.UInt32()) : null,
        };
        if ((flags & HasMore) == 0) return attributes;
        for (var more = packet.UInt32(); more > 0; more--)
        {
            packet.Text();
            packet.Text();
        }
        return attributes;
    }

    /// <summary>Writes attributes to a packet.</summary>
    public void Write(PacketWriter packet)
    {
        packet.UInt32((Size is null ? 0 : HasSize) | (Owner is null ? 0 : HasOwner) | (Mode is null ? 0 : HasMode) | (Times is null ? 0 : HasTimes));
        if (Size is { } size) packet.UInt64(size);
        if (Owner is { } owner) packet.UInt32(owner.Uid).UInt32(owner.Gid);
        if (Mode is { } mode) packet.UInt32(mode);
        if (Times is { } times) packet.UInt32(times.Access).UInt32(times.Modification);
    }
}

/// <summary>Converts between entries and attributes.</summary>
internal static class SftpEntries
{
    /// <summary>The resolution of times: a second.</summary>
    public const long Grain = 1_000_000_000;

    // Set-id bits of files are never set.
    private const int FileModes = Modes.O1777;
    private const int DirectoryModes = Modes.O7777;

    /// <summary>Converts attributes to an entry. The target of a link needs a request of its own.</summary>
    public static Entry Of(TreePath path, in SftpAttributes attributes, byte[]? target = null)
    {
        var kind = attributes.Kind ?? throw new SftpProtocolException("the server did not send the type of a file");
        return new Entry
        {
            Path = path,
            Kind = kind,
            Size = kind == EntryKind.File ? (long)(attributes.Size ?? throw new SftpProtocolException("the server did not send the size of a file")) : 0,
            Mtime = (attributes.Times?.Modification ?? 0) * Grain,
            Mode = (int)(attributes.Mode ?? 0) & DirectoryModes,
            Uid = (int)(attributes.Owner?.Uid ?? 0),
            Gid = (int)(attributes.Owner?.Gid ?? 0),
            Target = (attributes.Mode & FileType.Mask) == FileType.Fifo ? SpecialFile.Fifo.ToTarget() : target,
        };
    }

    /// <summary>Whether an entry is still the expected one. For a directory, only the kind is compared, because size and time change with its content.</summary>
    public static bool IsStill(Entry expected, Entry found) =>
        expected.Kind == found.Kind
        && (expected.IsDirectory || ((expected.Size == found.Size || expected.IsSizeUnknown) && expected.Mtime / Grain == found.Mtime / Grain && expected.Target.Span.SequenceEqual(found.Target.Span)));

    /// <summary>The attributes for a new entry.</summary>
    public static SftpAttributes Wanted(Entry entry, bool owner) => new()
    {
        Owner = owner ? ((uint)entry.Uid, (uint)entry.Gid) : null,
        Mode = entry.Kind == EntryKind.Symlink ? null : (uint)Masked(entry.Kind, entry.Mode),
        Times = Times(entry.Mtime),
    };

    /// <summary>The attributes for a change of metadata.</summary>
    public static SftpAttributes Wanted(Entry now, Metadata metadata)
    {
        var owner = metadata.Parts.HasFlag(MetadataParts.Owner) && (metadata.Uid >= 0 || metadata.Gid >= 0);
        return new SftpAttributes
        {
            Owner = owner ? ((uint)(metadata.Uid >= 0 ? metadata.Uid : now.Uid), (uint)(metadata.Gid >= 0 ? metadata.Gid : now.Gid))
                : metadata.Parts.HasFlag(MetadataParts.Group) ? ((uint)now.Uid, (uint)metadata.Gid) : null,
            Mode = metadata.Parts.HasFlag(MetadataParts.Mode) && now.Kind != EntryKind.Symlink ? (uint)Masked(now.Kind, metadata.Mode) : null,
            Times = metadata.Parts.HasFlag(MetadataParts.Mtime) ? Times(metadata.Mtime) : null,
        };
    }

    /// <summary>The part of a mode that may be set.</summary>
    public static int Masked(EntryKind kind, int mode) => mode & (kind == EntryKind.Directory ? DirectoryModes : FileModes);

    // Times outside the range of the protocol become the nearest possible one.
    private static (uint Access, uint Modification) Times(long mtime)
    {
        var seconds = (uint)Math.Clamp(mtime / Grain, 0, uint.MaxValue);
        return (seconds, seconds);
    }
}
