using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>The two lists of what a pack has: the header at its end, and index files.</summary>
internal static class PackFormat
{
    /// <summary>The bytes after the header, which have its length.</summary>
    public const int Trailer = 4;

    /// <summary>Index files and packs with more blobs are not written.</summary>
    public const int MaxBlobs = 50_000;

    private const int MaxHeader = 16 << 20;
    private const int PlainEntry = 1 + 4 + ObjectId.Size;
    private const int TreeBit = 1;
    private const int CompressedBit = 2;

    /// <summary>The length of a blob's plain text.</summary>
    public static int PlainLength(this PackedBlob blob) =>
        blob.RawLength > 0 ? blob.RawLength : blob.Length - RepositoryKey.Overhead;

    /// <summary>The size of a pack's file.</summary>
    public static long Size(this Pack pack) =>
        pack.Blobs.Sum(blob => (long)blob.Length + EntrySize(blob)) + RepositoryKey.Overhead + Trailer;

    /// <summary>What follows the blobs of a pack.</summary>
    public static byte[] WriteHeader(RepositoryKey key, IReadOnlyList<PackedBlob> blobs)
    {
        var plain = new byte[blobs.Sum(EntrySize)];
        var entry = plain.AsSpan();
        foreach (var blob in blobs)
        {
            var id = blob.Blob.Id;
            entry[0] = (byte)((blob.Blob.IsTree ? TreeBit : 0) | (blob.RawLength > 0 ? CompressedBit : 0));
            BinaryPrimitives.WriteInt32LittleEndian(entry[1..], blob.Length);
            BinaryPrimitives.WriteInt32LittleEndian(entry[5..], blob.RawLength);
            id.Bytes.CopyTo(entry[(EntrySize(blob) - ObjectId.Size)..]);
            entry = entry[EntrySize(blob)..];
        }
        byte[] header = [.. key.Seal(plain), 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(^Trailer), header.Length - Trailer);
        return header;
    }

    /// <summary>The length of a header with its trailer, from the last bytes of a pack of some size.</summary>
    /// <exception cref="DamageException">It cannot be one.</exception>
    public static int HeaderLength(ReadOnlySpan<byte> end, long size) =>
        end.Length >= Trailer
        && BinaryPrimitives.ReadUInt32LittleEndian(end[^Trailer..])
            is >= RepositoryKey.Overhead
                and <= MaxHeader
                and var length
        && length + Trailer <= size
            ? (int)length + Trailer
            : throw new DamageException("it has no header");

    /// <summary>Reads a header with its trailer.</summary>
    /// <exception cref="DamageException">It is damaged, or not that of a pack of this size.</exception>
    public static List<PackedBlob> ReadHeader(RepositoryKey key, ReadOnlySpan<byte> header, long size)
    {
        var (blobs, offset) = (new List<PackedBlob>(), 0L);
        for (ReadOnlySpan<byte> entry = key.Open(header[..^Trailer]); !entry.IsEmpty; )
        {
            var isCompressed = (entry[0] & CompressedBit) != 0;
            var length = PlainEntry + (isCompressed ? 4 : 0);
            if (entry[0] > (TreeBit | CompressedBit) || entry.Length < length)
                throw new DamageException("its header is invalid");
            blobs.Add(
                Checked(
                    new Blob(ObjectId.From(entry[(length - ObjectId.Size)..]), (entry[0] & TreeBit) != 0),
                    offset,
                    BinaryPrimitives.ReadUInt32LittleEndian(entry[1..]),
                    isCompressed ? BinaryPrimitives.ReadUInt32LittleEndian(entry[5..]) : 0
                )
            );
            offset += blobs[^1].Length;
            entry = entry[length..];
        }
        return offset + header.Length == size ? blobs : throw new DamageException("its header does not fit its size");
    }

    /// <summary>The text of an index file, in a buffer that the next one can use again.</summary>
    public static ReadOnlyMemory<byte> WriteIndex(IEnumerable<Pack> packs, ArrayBufferWriter<byte>? text = null) =>
        Json.Write(
            json =>
            {
                json.WriteStartArray("packs"u8);
                foreach (var pack in packs)
                {
                    json.WriteStartObject();
                    json.WriteString("id"u8, pack.Id.ToString());
                    json.WriteStartArray("blobs"u8);
                    foreach (var blob in pack.Blobs)
                        Write(json, blob);
                    json.WriteEndArray();
                    json.WriteEndObject();
                }
                json.WriteEndArray();
            },
            text
        );

    /// <summary>Reads an index file.</summary>
    /// <exception cref="DamageException">It is none.</exception>
    public static List<Pack> ReadIndex(ReadOnlyMemory<byte> text) =>
        Json.Parse(() =>
        {
            var packs = new List<Pack>();
            var reader = new Utf8JsonReader(text.Span);
            // The first versions of restic wrote only the array.
            if (reader.Read() && reader.TokenType == JsonTokenType.StartArray)
                ReadPacks(ref reader, packs);
            else if (reader.TokenType != JsonTokenType.StartObject)
                throw new FormatException("an object was expected");
            while (reader.NextField(out var name))
            {
                if (name.SequenceEqual("packs"u8) && reader.IsArray())
                    ReadPacks(ref reader, packs);
                else
                    reader.Skip();
            }
            return packs;
        });

    private static int EntrySize(PackedBlob blob) => PlainEntry + (blob.RawLength > 0 ? 4 : 0);

    private static PackedBlob Checked(Blob blob, long offset, long length, long rawLength) =>
        offset is >= 0 and <= uint.MaxValue
        && length is >= RepositoryKey.Overhead and <= RepositoryKey.MaxLength
        && rawLength is >= 0 and <= RepositoryKey.MaxLength
            ? new PackedBlob(blob, (uint)offset, (int)length, (int)rawLength)
            : throw new DamageException("it lists a blob of an invalid length, or of more than 1 GiB");

    private static void Write(Utf8JsonWriter json, PackedBlob blob)
    {
        var id = blob.Blob.Id;
        Span<byte> digits = stackalloc byte[2 * ObjectId.Size];
        Convert.TryToHexStringLower(id.Bytes, digits, out _);
        json.WriteStartObject();
        json.WriteString("id"u8, digits);
        json.WriteString("type"u8, blob.Blob.IsTree ? "tree"u8 : "data"u8);
        json.WriteNumber("offset"u8, blob.Offset);
        json.WriteNumber("length"u8, blob.Length);
        if (blob.RawLength > 0)
            json.WriteNumber("uncompressed_length"u8, blob.RawLength);
        json.WriteEndObject();
    }

    private static void ReadPacks(ref Utf8JsonReader json, List<Pack> packs)
    {
        while (json.NextObject())
        {
            var (id, blobs) = (default(ObjectId?), new List<PackedBlob>());
            while (json.NextField(out var name))
            {
                if (name.SequenceEqual("id"u8))
                    id = json.GetId();
                else if (!name.SequenceEqual("blobs"u8) || !json.IsArray())
                    json.Skip();
                else
                {
                    while (json.NextObject())
                        blobs.Add(ReadBlob(ref json));
                }
            }
            blobs.Sort(static (left, right) => left.Offset.CompareTo(right.Offset));
            packs.Add(new Pack(id ?? throw new FormatException("a pack has no id"), blobs));
        }
    }

    private static PackedBlob ReadBlob(ref Utf8JsonReader json)
    {
        var (id, isTree, offset, length, rawLength) = (default(ObjectId?), false, -1L, 0L, 0L);
        while (json.NextField(out var name))
        {
            if (name.SequenceEqual("id"u8))
                id = json.GetId();
            else if (name.SequenceEqual("type"u8))
                isTree = json.ValueTextEquals("tree"u8);
            else if (name.SequenceEqual("offset"u8))
                offset = json.GetInt64();
            else if (name.SequenceEqual("length"u8))
                length = json.GetInt64();
            else if (name.SequenceEqual("uncompressed_length"u8))
                rawLength = json.GetInt64();
            else
                json.Skip();
        }
        return Checked(
            new Blob(id ?? throw new FormatException("a blob has no id"), isTree),
            offset,
            length,
            rawLength
        );
    }
}
