using System.Collections.Immutable;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>An entry of a tree. Times are nanoseconds since 1970-01-01 UTC.</summary>
internal sealed class Node
{
    /// <summary>The name, which may be one that no file can have.</summary>
    public byte[] Name { get; set; } = [];

    /// <summary>One of <see cref="NodeTypes"/>, or something that cannot be restored.</summary>
    public string Type { get; set; } = "";

    /// <summary>The low 12 bits of a POSIX mode.</summary>
    public int Mode { get; set; }

    public long Mtime { get; set; }

    /// <summary>0 if there is none.</summary>
    public long Ctime { get; set; }

    public uint Uid { get; set; }

    public uint Gid { get; set; }

    public string User { get; set; } = "";

    public string Group { get; set; } = "";

    public ulong Inode { get; set; }

    /// <summary>Hard links have the same inode and the same number here.</summary>
    public ulong DeviceId { get; set; }

    public long Size { get; set; }

    public long Links { get; set; }

    /// <summary>The target of a symbolic link. Of other entries restic keeps it, and does not look at it.</summary>
    public byte[] Target { get; set; } = [];

    public IReadOnlyList<KeyValuePair<string, ImmutableArray<byte>>> Attributes { get; set; } = [];

    /// <summary>The number of a device, as Linux encodes it.</summary>
    public ulong Device { get; set; }

    /// <summary>The blobs of a file.</summary>
    public IReadOnlyList<ObjectId> Content { get; set; } = [];

    /// <summary>The tree of a directory.</summary>
    public ObjectId? Subtree { get; set; }

    /// <summary>Its entries, if they are in memory. They count instead of <see cref="Subtree"/> until they are saved.</summary>
    public List<Node>? Draft { get; set; }

    /// <summary>The JSON that it was read from, with fields that are not known here.</summary>
    public ReadOnlyMemory<byte> Text { get; set; }

    /// <summary>Where the digits of <see cref="Subtree"/> begin in that text.</summary>
    public int SubtreeAt { get; set; }

    /// <summary>Whether the name is that of one entry, and leads nowhere else.</summary>
    public bool HasValidName => Name.Length > 0 && !Name.AsSpan().Contains((byte)'/') && TreePath.IsValid(Name);

    public bool IsDirectory => Type == NodeTypes.Directory;

    /// <summary>A node with the same fields.</summary>
    public Node Copy() => (Node)MemberwiseClone();
}

/// <summary>The types of nodes.</summary>
internal static class NodeTypes
{
    public const string File = "file";
    public const string Directory = "dir";
    public const string Symlink = "symlink";
    public const string BlockDevice = "dev";
    public const string CharacterDevice = "chardev";
    public const string Fifo = "fifo";
}
