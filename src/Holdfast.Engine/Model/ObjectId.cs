using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Holdfast.Engine.Model;

/// <summary>The SHA-256 hash by which a repository names a file or a blob.</summary>
[StructLayout(LayoutKind.Sequential)]
public readonly record struct ObjectId
{
    /// <summary>Its length in bytes.</summary>
    public const int Size = 32;

    private readonly ulong _a;
    private readonly ulong _b;
    private readonly ulong _c;
    private readonly ulong _d;

    /// <summary>Its bytes.</summary>
    [UnscopedRef]
    public ReadOnlySpan<byte> Bytes => MemoryMarshal.AsBytes(new ReadOnlySpan<ObjectId>(in this));

    /// <summary>The first eight digits, as restic shows them.</summary>
    public string Abbreviated => Convert.ToHexStringLower(Bytes[..4]);

    /// <summary>The id of some content.</summary>
    public static ObjectId Of(ReadOnlySpan<byte> content)
    {
        Span<byte> hash = stackalloc byte[Size];
        SHA256.HashData(content, hash);
        return From(hash);
    }

    /// <summary>The id with these 32 bytes.</summary>
    public static ObjectId From(ReadOnlySpan<byte> bytes) => MemoryMarshal.Read<ObjectId>(bytes);

    /// <summary>Reads 64 hexadecimal digits; null for any other text.</summary>
    public static ObjectId? Parse(ReadOnlySpan<byte> text)
    {
        Span<byte> bytes = stackalloc byte[Size];
        return
            text.Length == 2 * Size
            && Convert.FromHexString(text, bytes, out _, out _) == System.Buffers.OperationStatus.Done
            ? From(bytes)
            : null;
    }

    /// <inheritdoc/>
    public override string ToString() => Convert.ToHexStringLower(Bytes);
}

/// <summary>A piece of a file, or the list of a directory.</summary>
/// <param name="Id">The hash of its plain text.</param>
/// <param name="IsTree">Whether it is a directory.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct Blob(ObjectId Id, bool IsTree);

/// <summary>A blob in a pack.</summary>
/// <param name="Blob">The blob.</param>
/// <param name="Offset">Where it begins in the pack.</param>
/// <param name="Length">Its length there.</param>
/// <param name="RawLength">Its length before it was compressed; 0 if it is not compressed.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct PackedBlob(Blob Blob, uint Offset, int Length, int RawLength);

/// <summary>A file of a repository that holds blobs.</summary>
/// <param name="Id">The hash of the file.</param>
/// <param name="Blobs">Its blobs.</param>
public sealed record Pack(ObjectId Id, IReadOnlyList<PackedBlob> Blobs);
