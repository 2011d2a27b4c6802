using System.Runtime.InteropServices;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Stands for the content of a file: the first 128 bits of the id of its only blob, or of the hash of the ids of several.
/// A row has it as the inode and the status time of its destination, so it changes whenever the content does.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct ContentKey(ulong Inode, long Ctime)
{
    public byte[] ToBytes() => MemoryMarshal.AsBytes([this]).ToArray();

    public static ContentKey From(ReadOnlySpan<byte> bytes) => MemoryMarshal.Read<ContentKey>(bytes);

    public static ContentKey Of(in Stamp copy) => new(copy.Inode, copy.Ctime);
}

/// <summary>Translates between the keys of contents and their blobs.</summary>
internal sealed class Contents(Repository repository)
{
    /// <summary>The key of a content.</summary>
    public static ContentKey KeyOf(IReadOnlyList<ObjectId> blobs)
    {
        var id = blobs switch
        {
            [] => default,
            [var only] => only,
            _ => ObjectId.Of(MemoryMarshal.AsBytes<ObjectId>(blobs.ToArray())),
        };
        return ContentKey.From(id.Bytes);
    }

    /// <summary>The hash of a content; null if it has several blobs, whose ids do not tell it.</summary>
    public static ContentHash? HashOf(IReadOnlyList<ObjectId> blobs) =>
        blobs switch
        {
            [] => ContentHash.Empty,
            [var only] => new ContentHash(HashKind.Sha256, only.Bytes.ToArray()),
            _ => null,
        };

    /// <summary>The key of a content, by which it is found from now on.</summary>
    public ContentKey Add(IReadOnlyList<ObjectId> blobs)
    {
        var key = KeyOf(blobs);
        if (blobs.Count > 1)
            repository.Index.Put(CachedKind.Content, key.ToBytes(), MemoryMarshal.AsBytes<ObjectId>(blobs.ToArray()));
        return key;
    }

    /// <summary>The blobs of a content; null if the index does not know it.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="size">Its size.</param>
    /// <param name="copies">The copies of its blob if it has only one; otherwise null.</param>
    public ObjectId[]? Find(ContentKey key, long size, out IReadOnlyList<BlobCopy>? copies)
    {
        copies = null;
        if (size == 0)
            return [];
        var bytes = key.ToBytes();
        if (repository.Index.Find(bytes, isTree: false) is [var first, ..] found && first.Packed.PlainLength() == size)
        {
            copies = found;
            return [first.Packed.Blob.Id];
        }
        return repository.Index.Get(CachedKind.Content, bytes) is { } ids
            ? MemoryMarshal.Cast<byte, ObjectId>(ids).ToArray()
            : null;
    }

    /// <summary>The blobs of the content of a row; null unless each of them has a copy that is not known to be damaged.</summary>
    public ObjectId[]? FindIntact(BaselineEntry row) =>
        Find(ContentKey.Of(row.Destination), row.Size, out var copies) is { } blobs
        && (
            copies is [var best, ..]
                ? !best.IsDamaged
                : blobs.Distinct().All(id => repository.Index.Has(new Blob(id, false)))
        )
            ? blobs
            : null;
}
