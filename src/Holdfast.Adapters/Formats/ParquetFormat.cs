using System.IO.Hashing;
using Thrift = System.Collections.Generic.Dictionary<long, object>;

namespace Holdfast.Adapters.Formats;

/// <summary>
/// A table in Parquet: pages, and a footer that says where the pages of each column are. Footer and page headers are
/// structures in Thrift's compact protocol, whose fields have numbers.
/// </summary>
internal static class ParquetFormat
{
    private const int RowGroups = 4;
    private const int Encryption = 8;
    private const int Columns = 1;
    private const int OtherFile = 1;
    private const int ColumnMetadata = 3;
    private const int Values = 5;
    private const int ColumnSize = 7;
    private const int FirstDataPage = 9;
    private const int DictionaryPage = 11;
    private const int PageSize = 3;
    private const int PageChecksum = 4;

    private const int TailLength = 8;
    private const int MaxDepth = 32;
    private const int BufferSize = 1 << 20;

    public static void Check(FormatReader file)
    {
        var isEncrypted = file.Peek(4).AsSpan().SequenceEqual("PARE"u8);
        var magic = isEncrypted ? "PARE"u8 : "PAR1"u8;
        file.RequireMagic(magic, "Parquet");
        file.Position = file.Length - TailLength;
        var length = file.ReadNumber(4);
        if (!file.Read(4).AsSpan().SequenceEqual(magic))
            throw new InvalidDataException("it is truncated: its footer is missing");
        file.Position = file.Length - TailLength - length;
        if (isEncrypted)
            return;
        var footer = ReadStruct(file, 0);
        if (footer.GetValueOrDefault(RowGroups) is not List<object> groups)
            throw FormatReader.Invalid("footer");
        if (footer.ContainsKey(Encryption))
            return;
        var columns = groups
            .OfType<Thrift>()
            .SelectMany(group => group.GetValueOrDefault(Columns) as List<object> ?? []);
        foreach (var column in columns.OfType<Thrift>().Where(column => !column.ContainsKey(OtherFile)))
        {
            if (column.GetValueOrDefault(ColumnMetadata) is Thrift metadata && Number(metadata, Values) > 0)
                CheckPages(file, metadata);
        }
    }

    private static void CheckPages(FormatReader file, Thrift column)
    {
        var (data, dictionary) = (Number(column, FirstDataPage), Number(column, DictionaryPage));
        file.Position = dictionary > 0 && dictionary < data ? dictionary : data;
        for (var end = checked(file.Position + Number(column, ColumnSize)); file.Position < end; )
        {
            var page = ReadStruct(file, 0);
            if (page.GetValueOrDefault(PageSize) is not long size || size < 0)
                throw new InvalidDataException("a page of it is missing");
            if (page.GetValueOrDefault(PageChecksum) is not long checksum)
                file.Skip(size);
            else if (Hash(file, size) != unchecked((uint)checksum))
                throw new InvalidDataException("a page of it does not match its checksum");
        }
    }

    private static uint Hash(FormatReader file, long size)
    {
        var hash = new Crc32();
        for (; size > 0; size -= BufferSize)
            hash.Append(file.Read(Math.Min(size, BufferSize)));
        return hash.GetCurrentHashAsUInt32();
    }

    private static long Number(Thrift fields, int id) => fields.GetValueOrDefault(id) as long? ?? 0;

    private static Thrift ReadStruct(FormatReader file, int depth)
    {
        var fields = new Thrift();
        for (long head, id = 0; (head = file.ReadByte()) != 0; )
        {
            id = head >> 4 == 0 ? ReadSigned(file) : id + (head >> 4);
            // The value of a boolean field is its type.
            fields[id] = (head & 15) is 1 or 2 ? head & 15 : ReadValue(file, head & 15, depth + 1);
        }
        return fields;
    }

    // Only numbers, lists and structures are needed. Other values are skipped.
    private static object ReadValue(FormatReader file, long type, int depth)
    {
        if (depth > MaxDepth)
            throw FormatReader.Invalid("metadata");
        switch (type)
        {
            case 4 or 5 or 6:
                return ReadSigned(file);
            case 12:
                return ReadStruct(file, depth);
            case 9 or 10:
                var (head, items) = (file.ReadByte(), new List<object>());
                for (var left = head >> 4 == 15 ? ReadVarint(file) : (ulong)head >> 4; left > 0; left--)
                    items.Add(ReadValue(file, head & 15, depth + 1));
                return items;
            default:
                file.Skip(
                    type switch
                    {
                        1 or 2 or 3 => 1,
                        7 => 8,
                        8 => checked((long)ReadVarint(file)),
                        13 => 16,
                        _ => throw FormatReader.Invalid("metadata"),
                    }
                );
                return "";
        }
    }

    private static long ReadSigned(FormatReader file) =>
        ReadVarint(file) is var zigzag && (zigzag & 1) == 0 ? (long)(zigzag >> 1) : ~(long)(zigzag >> 1);

    private static ulong ReadVarint(FormatReader file)
    {
        var number = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = file.ReadByte();
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return number;
        }
        throw FormatReader.Invalid("metadata");
    }
}
