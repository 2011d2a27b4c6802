using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Maps paths of a store to paths on the server.</summary>
/// <param name="root">The store's root: an absolute path without a slash at its end.</param>
internal sealed class SftpPaths(byte[] root)
{
    /// <summary>The store's root.</summary>
    public byte[] Root { get; } = root.AsSpan().TrimEnd((byte)'/') is { IsEmpty: false } trimmed ? trimmed.ToArray() : "/"u8.ToArray();

    /// <summary>The directory <c>.holdfast</c>.</summary>
    public byte[] Own => Below(Root, ".holdfast"u8);

    /// <summary>The directory of temporary files.</summary>
    public byte[] Temporary => Below(Own, "tmp"u8);

    /// <summary>The trash.</summary>
    public byte[] Trash => Below(Own, "trash"u8);

    /// <summary>Names that differ only in case; null if the server tells them apart.</summary>
    public NameVariants? Variants { get; set; }

    /// <summary>The path of a file or directory.</summary>
    public byte[] Of(TreePath path) => path.IsRoot ? Root : Below(Root, (Variants?.Stored(path) ?? path).Bytes);

    /// <summary>A path in <c>.holdfast</c>.</summary>
    public byte[] InOwn(ReadOnlySpan<byte> name) => Below(Own, name);

    /// <summary>A path in the trash.</summary>
    public byte[] InTrash(TreePath place) => Below(Trash, place.Bytes);

    /// <summary>Joins a directory and a name.</summary>
    public static byte[] Below(ReadOnlySpan<byte> directory, ReadOnlySpan<byte> name) => directory is [(byte)'/'] ? [(byte)'/', .. name] : [.. directory, (byte)'/', .. name];
}
