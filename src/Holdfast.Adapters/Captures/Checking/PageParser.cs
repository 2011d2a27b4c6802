using System.Buffers.Binary;
using System.IO.Hashing;

namespace Holdfast.Adapters.Captures.Checking;

/// <summary>
/// Reads pages of SQLite databases, as https://sqlite.org/fileformat2.html describes them. A page is valid only if each of its bytes has one purpose, and each row is as long as
/// its header says.
/// </summary>
/// <param name="usable">Bytes of a page without those that are reserved for extensions.</param>
internal sealed class PageParser(int usable)
{
    private const int IndexInterior = 2;
    private const int TableInterior = 5;
    private const int IndexLeaf = 10;
    private const int TableLeaf = 13;
    private const int LeafHeader = 8;
    private const int InteriorHeader = 12;
    private const int SmallestCell = 4;
    private const int BitsInWord = 64;
    private readonly ulong[] _used = new ulong[(usable / BitsInWord) + 1];
    private readonly int _minIndex = ((usable - 12) * 32 / 255) - 23;
    private readonly int _maxIndex = ((usable - 12) * 64 / 255) - 23;
    private readonly int _maxTable = usable - 35;
    private ulong _nulls;
    private ulong _integers;
    private ulong _reals;
    private ulong _texts;
    private ulong _blobs;
    private ulong _lengths;

    /// <summary>Types of the values in the page that was read last.</summary>
    public RowShape Shape => new(_nulls, _integers, _reals, _texts, _blobs, _lengths);

    /// <summary>Reads a page.</summary>
    /// <param name="page">Its bytes.</param>
    /// <param name="header">Where its header begins.</param>
    /// <param name="below">Gets the pages below it.</param>
    /// <param name="chains">Gets the beginnings of content that did not fit into it.</param>
    /// <returns>The default value if it is not a valid page of a tree.</returns>
    public TreePage Read(ReadOnlySpan<byte> page, int header, List<PageLink> below, List<PageLink> chains)
    {
        int flags = page[header];
        if (flags is not (IndexInterior or TableInterior or IndexLeaf or TableLeaf)) return default;
        var (isTable, isLeaf) = (flags is TableInterior or TableLeaf, flags is IndexLeaf or TableLeaf);
        var (count, content) = (U16(page, header + 3), U16(page, header + 5));
        var pointers = header + (isLeaf ? LeafHeader : InteriorHeader);
        if (content == 0) content = 1 << 16;
        if (pointers + (2 * count) > content || content > usable || (count == 0 && !isLeaf)) return default;
        Array.Clear(_used);
        if (!TakeFree(page, U16(page, header + 1), content, out var taken)) return default;
        (_nulls, _integers, _reals, _texts, _blobs, _lengths) = (0, 0, 0, 0, 0, 0);
        var (first, last) = (0L, 0L);
        for (var i = 0; i < count; i++)
        {
            var start = U16(page, pointers + (2 * i));
            if (start < content || start > usable - SmallestCell) return default;
            var at = start;
            if (!isLeaf) at += sizeof(uint);
            long row = 0;
            if (isLeaf || !isTable)
            {
                if (!TryNumber(page, ref at, out var length) || length is < 2 or > int.MaxValue) return default;
                if (isTable && !TryNumber(page, ref at, out row)) return default;
                var inside = InsideOf((int)length, isTable);
                if (at + inside > usable || !ReadRow(page.Slice(at, inside), length)) return default;
                at += inside;
                if (inside < length)
                {
                    if (at + sizeof(uint) > usable) return default;
                    chains.Add(new PageLink(U32(page, at), (length - inside + usable - 5) / (usable - 4)));
                    at += sizeof(uint);
                }
            }
            else if (!TryNumber(page, ref at, out row)) return default;
            if (at > usable) return default;
            var size = Math.Max(at - start, SmallestCell);
            if (!Take(start, size)) return default;
            taken += size;
            if (isTable && i > 0 && row <= last) return default;
            if (i == 0) first = row;
            last = row;
            if (!isLeaf) below.Add(new PageLink(U32(page, start), row));
        }
        if (!isLeaf) below.Add(new PageLink(U32(page, header + LeafHeader), long.MaxValue));
        if (usable - content - taken != page[header + 7]) return default;
        return new TreePage(true, isTable, isLeaf, isLeaf || !isTable ? count : 0, first, last);
    }

    /// <summary>Reads from the page of a table with the schema which pages its rows name as roots of other trees.</summary>
    /// <param name="page">A valid page of that table without pages below it.</param>
    /// <param name="header">Where its header begins.</param>
    /// <param name="roots">Gets their numbers.</param>
    /// <returns>False if one cannot be read, or if there are virtual tables: only their extensions can check them.</returns>
    public bool ReadRoots(ReadOnlySpan<byte> page, int header, List<TreeName> roots)
    {
        const int FieldsBefore = 3;
        for (var i = 0; i < U16(page, header + 3); i++)
        {
            var at = U16(page, header + LeafHeader + (2 * i));
            if (!TryNumber(page, ref at, out var length) || !TryNumber(page, ref at, out _)) return false;
            var row = page.Slice(at, InsideOf((int)length, isTable: true));
            var (field, isTable, last) = (0, false, 0L);
            if (!TryNumber(row, ref field, out var value)) return false;
            for (var before = 0; before < FieldsBefore; before++)
            {
                if (!TryNumber(row, ref field, out var type)) return false;
                // "table" or "index", in one or two bytes for each letter. Views and triggers have other lengths.
                if (before == 0) isTable = LengthOf(type) is 5 or 10;
                value += last = LengthOf(type);
            }
            if (!TryNumber(row, ref field, out var kind) || kind is < 0 or > 9 or 5 or 6 or 7 || value + LengthOf(kind) > row.Length) return false;
            var root = kind == 9 ? 1L : 0;
            foreach (var part in row.Slice((int)value, (int)LengthOf(kind))) root = (root << 8) | part;
            if (root is < 0 or > uint.MaxValue || (root == 0 && isTable)) return false;
            if (root > 0) roots.Add(new TreeName((uint)root, XxHash3.HashToUInt64(row.Slice((int)(value - last), (int)last))));
        }
        return true;
    }

    /// <summary>Reads a number of four bytes.</summary>
    public static uint U32(ReadOnlySpan<byte> page, int at) => BinaryPrimitives.ReadUInt32BigEndian(page[at..]);

    private static int U16(ReadOnlySpan<byte> page, int at) => BinaryPrimitives.ReadUInt16BigEndian(page[at..]);

    // A number of one to nine bytes.
    private static bool TryNumber(ReadOnlySpan<byte> bytes, ref int at, out long number)
    {
        number = 0;
        for (var i = 0; i < 9; i++)
        {
            if (at >= bytes.Length) return false;
            var next = bytes[at++];
            if (i == 8)
            {
                number = (number << 8) | next;
                return true;
            }
            number = (number << 7) | (next & 0x7FL);
            if (next < 0x80) return true;
        }
        return true;
    }

    private static long LengthOf(long type) => type switch
    {
        0 or 8 or 9 => 0,
        < 5 => type,
        5 => 6,
        6 or 7 => 8,
        _ => (type - 12) / 2,
    };

    // How much of a row is in its page.
    private int InsideOf(int length, bool isTable)
    {
        var most = isTable ? _maxTable : _maxIndex;
        if (length <= most) return length;
        var rest = _minIndex + ((length - _minIndex) % (usable - 4));
        return rest <= most ? rest : _minIndex;
    }

    // The parts of the page that are free, in ascending order.
    private bool TakeFree(ReadOnlySpan<byte> page, int at, int content, out int taken)
    {
        taken = 0;
        while (at != 0)
        {
            if (at < content || at > usable - SmallestCell) return false;
            var (next, size) = (U16(page, at), U16(page, at + 2));
            if (size < SmallestCell || at + size > usable || !Take(at, size)) return false;
            if (next != 0 && next <= at + size + 3) return false;
            (at, taken) = (next, taken + size);
        }
        return true;
    }

    // False if some of it is taken already.
    private bool Take(int start, int size)
    {
        var end = start + size;
        while (start < end)
        {
            var (word, bit) = (start / BitsInWord, start % BitsInWord);
            var length = Math.Min(BitsInWord - bit, end - start);
            var bits = (length == BitsInWord ? ulong.MaxValue : (1UL << length) - 1) << bit;
            if ((_used[word] & bits) != 0) return false;
            _used[word] |= bits;
            start += length;
        }
        return true;
    }

    private bool ReadRow(ReadOnlySpan<byte> row, long length)
    {
        var at = 0;
        if (!TryNumber(row, ref at, out var header) || header < at || header > row.Length) return false;
        var (value, field) = (header, 0);
        for (; at < header; field++)
        {
            if (field == RowShape.MaxFields || !TryNumber(row, ref at, out var type) || type is < 0 or 10 or 11) return false;
            var bit = 1UL << field;
            if (type == 0) _nulls |= bit;
            else if (type == 7)
            {
                // What is not a number counts as NULL.
                if (value + sizeof(double) > row.Length || double.IsNaN(BinaryPrimitives.ReadDoubleBigEndian(row[(int)value..]))) return false;
                _reals |= bit;
            }
            else if (type < 12) _integers |= bit;
            else if ((type & 1) != 0) _texts |= bit;
            else _blobs |= bit;
            value += LengthOf(type);
            if (value > length) return false;
        }
        _lengths |= 1UL << field;
        return at == header && value == length;
    }
}
