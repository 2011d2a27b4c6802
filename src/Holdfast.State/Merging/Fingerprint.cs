using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using System.Text.Json;

namespace Holdfast.State.Merging;

/// <summary>
/// A short hash of each value of a game as it was merged: the base of a three-way merge. For each table of its layout
/// it has the number of rows, and for each row a bit for each column and the hashes of the values that are not NULL.
/// </summary>
internal static class Fingerprint
{
    private const int More = 0x80;

    /// <summary>The names of the tables and columns in the fingerprints of a database, as JSON.</summary>
    public static string LayoutOf(TableTree tree)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            foreach (var table in tree.Tables[..tree.Members])
            {
                json.WriteStartArray(table.Shape.Name);
                foreach (var column in table.Content)
                    json.WriteStringValue(table.Shape.Columns[column].Name);
                json.WriteEndArray();
            }
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static (string Table, string[] Columns)[] ReadLayout(string layout)
    {
        using var json = JsonDocument.Parse(layout);
        return
        [
            .. json
                .RootElement.EnumerateObject()
                .Select(table =>
                    (table.Name, table.Value.EnumerateArray().Select(name => name.GetString()!).ToArray())
                ),
        ];
    }

    public static void Write(Game game, TableTree tree, ArrayBufferWriter<byte> buffer)
    {
        for (var table = 0; table < tree.Members; table++)
        {
            var (columns, count) = (tree.Tables[table].Content, game.Count(table));
            var flags = (columns.Length + 7) / 8;
            var bytes = buffer.GetSpan(5 + (count * (flags + (columns.Length * sizeof(uint)))));
            var (used, left) = (0, count);
            for (; left >= More; left >>= 7)
                bytes[used++] = (byte)(left | More);
            bytes[used++] = (byte)left;
            for (var i = 0; i < count; i++)
            {
                var row = game.Row(table, i);
                var present = bytes.Slice(used, flags);
                present.Clear();
                used += flags;
                for (var at = 0; at < columns.Length; at++)
                {
                    if (row[columns[at]].ShortHash is not (not 0 and var hash))
                        continue;
                    present[at / 8] |= (byte)(1 << (at % 8));
                    BinaryPrimitives.WriteUInt32LittleEndian(bytes[used..], hash);
                    used += sizeof(uint);
                }
            }
            buffer.Advance(used);
        }
    }

    /// <summary>Reads the rows of the next table, and advances <paramref name="bytes"/>.</summary>
    public static List<uint[]> ReadTable(ref ReadOnlySpan<byte> bytes, int columns)
    {
        var (count, used) = (0, 0);
        do count |= (bytes[used] & ~More) << (7 * used);
        while (bytes[used++] >= More);
        var rows = new List<uint[]>();
        for (var i = 0; i < count; i++)
        {
            var present = bytes.Slice(used, (columns + 7) / 8);
            used += present.Length;
            rows.Add(new uint[columns]);
            for (var at = 0; at < columns; at++)
            {
                if ((present[at / 8] & (1 << (at % 8))) == 0)
                    continue;
                rows[i][at] = BinaryPrimitives.ReadUInt32LittleEndian(bytes[used..]);
                used += sizeof(uint);
            }
        }
        bytes = bytes[used..];
        return rows;
    }
}
