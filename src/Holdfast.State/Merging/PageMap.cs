using System.Buffers.Binary;
using System.IO.Hashing;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>A page with rows. It is valid while its handler runs.</summary>
internal readonly ref struct RowPage(ReadOnlySpan<byte> bytes, long hash, bool isCommitted, int maxLocal)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>Hash of the page and of its overflow pages.</summary>
    public long Hash => hash;

    /// <summary>False for a page of the newest transaction in the log, which readers may not see yet.</summary>
    public bool IsCommitted => isCommitted;

    public int Rows => BinaryPrimitives.ReadUInt16BigEndian(_bytes[3..]);

    /// <summary>Whether its rows have numbers, unlike those of a WITHOUT ROWID table.</summary>
    public bool HasRowIds => _bytes[0] == PageMap.TableLeaf;

    public long RowId(int row)
    {
        var cell = PageMap.Payload(_bytes, row);
        PageMap.ReadVarint(ref cell);
        return PageMap.ReadVarint(ref cell);
    }

    /// <summary>Hash of a numbered row. One with overflow pages changes with its page.</summary>
    public long HashOf(int row)
    {
        var cell = PageMap.Payload(_bytes, row);
        var (size, number) = (PageMap.ReadVarint(ref cell), PageMap.ReadVarint(ref cell));
        return (long)
            SqlValue.Mix((ulong)number + (size > maxLocal ? (ulong)hash : XxHash3.HashToUInt64(cell[..(int)size])));
    }

    /// <summary>
    /// The first column of a row in a WITHOUT ROWID table; null unless it is text or a blob on this page.
    /// </summary>
    public SqlValue? FirstColumn(int row, Arena arena)
    {
        const int firstBlob = 12;
        var record = PageMap.Payload(_bytes, row);
        var size = PageMap.ReadVarint(ref record);
        var header = record;
        var (start, type) = (PageMap.ReadVarint(ref header), PageMap.ReadVarint(ref header));
        var length = (type - firstBlob) / 2;
        if (type < firstBlob || start + length > PageMap.LocalSize(size, maxLocal, _bytes.Length))
            return null;
        return SqlValue.Of(type % 2 == 0 ? SqlType.Blob : SqlType.Text, record.Slice((int)start, (int)length), arena);
    }
}

internal delegate void RowPageHandler(RowPage page);

/// <summary>
/// Reads the pages of a table by SQLite's documented file format, many times faster than its rows can be read. Pages
/// with new hashes tell which rows may have changed. No value is ever taken from here. It takes no lock, so a writer
/// can make a walk fail.
/// </summary>
internal sealed class PageMap
{
    public const byte TableLeaf = 13;
    private const byte IndexLeaf = 10;
    private const byte TableInterior = 5;
    private const byte IndexInterior = 2;
    private const int MaxDepth = 24;
    private const int Window = 128 << 10;
    private readonly Connection _connection;
    private readonly int _pageSize;
    private readonly int _usable;
    private readonly byte[][] _buffers = new byte[MaxDepth + 1][];
    private readonly byte[] _window = new byte[Window];
    private readonly Dictionary<uint, long> _logged = [];
    private long _newestCommit = long.MaxValue;
    private (uint First, int Count) _inWindow;
    private uint _previous;
    private long _allowed;
    private long _lastRowId;
    private int _table;

    /// <summary>Prepares to read. For a database with a log, the caller holds a read transaction.</summary>
    public PageMap(Connection connection, bool hasLog)
    {
        const int reservedBytes = 20;
        _connection = connection;
        _pageSize = (int)connection.Scalar("PRAGMA main.page_size");
        // Each page belongs to one tree, so reading many more means a circle.
        _allowed = (2 * connection.Scalar("PRAGMA main.page_count")) + 10_000;
        if (hasLog)
            ReadLog();
        _usable = _pageSize;
        if (Read(1, 0) is { IsEmpty: false } first)
            _usable -= first[reservedBytes];
    }

    /// <summary>Pages that are left out if they are unchanged. Those that are read are entered.</summary>
    public KnownPages? Known { get; init; }

    /// <summary>Rows on the pages that the last walk has left out so far.</summary>
    public long KeptRows { get; private set; }

    /// <summary>Passes the pages with rows of a table or index to a handler.</summary>
    /// <param name="root">Its first page.</param>
    /// <param name="table">Its number for <see cref="Known"/>.</param>
    /// <param name="handle">The handler.</param>
    /// <returns>False if they do not form a B-tree.</returns>
    public bool Walk(long root, int table, RowPageHandler handle)
    {
        (_lastRowId, _table, KeptRows) = (long.MinValue, table, 0);
        try
        {
            return Descend((uint)root, 0, handle);
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or IndexOutOfRangeException)
        {
            // A number on a page leads out of it.
            return false;
        }
    }

    /// <summary>A cell from the size of its payload on.</summary>
    public static ReadOnlySpan<byte> Payload(ReadOnlySpan<byte> page, int cell) =>
        page[(OffsetOf(page, cell) + (page[0] == IndexInterior ? sizeof(uint) : 0))..];

    /// <summary>Bytes of a payload that are on the page of its cell.</summary>
    public static int LocalSize(long size, int maxLocal, int usable)
    {
        if (size <= maxLocal)
            return (int)size;
        var least = ((usable - 12) * 32 / 255) - 23;
        var fitting = least + ((size - least) % (usable - 4));
        return fitting <= maxLocal ? (int)fitting : least;
    }

    public static long ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        var (value, length) = (0L, 0);
        while (length < 8 && bytes[length] >= 0x80)
            value = (value << 7) | (bytes[length++] & 0x7fL);
        value = (value << (length == 8 ? 8 : 7)) | bytes[length];
        bytes = bytes[(length + 1)..];
        return value;
    }

    private static int OffsetOf(ReadOnlySpan<byte> page, int cell) =>
        BinaryPrimitives.ReadUInt16BigEndian(page[((page[0] is TableLeaf or IndexLeaf ? 8 : 12) + (2 * cell))..]);

    private bool Descend(uint number, int depth, RowPageHandler handle)
    {
        var kept = Known?.TryKeep(number, _table);
        KeptRows += kept?.Rows ?? 0;
        if (kept is { IsLeaf: true })
            return true;
        var page = depth < MaxDepth ? Read(number, depth) : default;
        if (page is not [TableLeaf or IndexLeaf or TableInterior or IndexInterior, ..])
            return false;
        if (kept is null && page[0] != TableInterior && !Handle(number, page, handle))
            return false;
        if (page[0] is TableLeaf or IndexLeaf)
            return true;
        for (var cell = 0; cell < BinaryPrimitives.ReadUInt16BigEndian(page[3..]); cell++)
            if (!Descend(BinaryPrimitives.ReadUInt32BigEndian(page[OffsetOf(page, cell)..]), depth + 1, handle))
                return false;
        return Descend(BinaryPrimitives.ReadUInt32BigEndian(page[8..]), depth + 1, handle);
    }

    private bool Handle(uint number, ReadOnlySpan<byte> page, RowPageHandler handle)
    {
        var isTable = page[0] == TableLeaf;
        var maxLocal = isTable ? _usable - 35 : ((_usable - 12) * 64 / 255) - 23;
        var (hash, isCommitted) = (XxHash3.HashToUInt64(page), IsCommitted(number));
        int cells = BinaryPrimitives.ReadUInt16BigEndian(page[3..]);
        for (var cell = 0; cell < cells; cell++)
        {
            var payload = Payload(page, cell);
            var size = ReadVarint(ref payload);
            if (isTable)
            {
                var rowId = ReadVarint(ref payload);
                if (rowId < _lastRowId)
                    return false;
                _lastRowId = rowId;
            }
            var local = LocalSize(size, maxLocal, _usable);
            payload = payload[local..];
            // SQLite overwrites a value of the same size in place, which may change an overflow page alone.
            for (var left = size - local; left > 0; left -= _usable - sizeof(uint))
            {
                var next = BinaryPrimitives.ReadUInt32BigEndian(payload);
                payload = Read(next, MaxDepth);
                if (payload.IsEmpty)
                    return false;
                hash = SqlValue.Mix(hash) + XxHash3.HashToUInt64(payload);
                isCommitted &= IsCommitted(next);
                Known?.AddOverflow(next, number);
            }
        }
        Known?.Add(number, _table, cells, isLeaf: page[0] != IndexInterior);
        handle(new RowPage(page, (long)hash, isCommitted, maxLocal));
        return true;
    }

    private bool IsCommitted(uint number) => _logged.GetValueOrDefault(number) < _newestCommit;

    // Empty if the page does not exist.
    private ReadOnlySpan<byte> Read(uint number, int depth)
    {
        var page = _buffers[depth] ??= new byte[_pageSize];
        if (number == 0 || --_allowed < 0)
            return default;
        var isRead = _logged.TryGetValue(number, out var offset)
            ? _connection.TryReadFile(isLog: true, offset, page)
            : ReadFile(number, page);
        return isRead ? page.AsSpan(0, _usable) : default;
    }

    // Pages that follow each other closely are read together.
    private bool ReadFile(uint number, Span<byte> page)
    {
        var (offset, isNear) = ((number - 1L) * _pageSize, number - _previous <= 4);
        _previous = number;
        if (number - _inWindow.First >= _inWindow.Count && isNear)
            _inWindow = (number, _connection.TryReadFile(isLog: false, offset, _window) ? Window / _pageSize : 0);
        if (number - _inWindow.First >= _inWindow.Count)
            return _connection.TryReadFile(isLog: false, offset, page);
        _window.AsSpan((int)(number - _inWindow.First) * _pageSize, _pageSize).CopyTo(page);
        return true;
    }

    private void ReadLog()
    {
        const int headerSize = 32,
            frameHeaderSize = 24;
        var (header, frame) = (new byte[headerSize], new byte[frameHeaderSize]);
        if (!_connection.TryReadFile(isLog: true, 0, header))
            return;
        var pending = new List<(uint Page, long Offset)>();
        for (
            long offset = headerSize;
            _connection.TryReadFile(isLog: true, offset, frame);
            offset += frameHeaderSize + _pageSize
        )
        {
            // Frames with other salts are from before the log began again.
            if (!frame.AsSpan(8, 8).SequenceEqual(header.AsSpan(16, 8)))
                return;
            pending.Add((BinaryPrimitives.ReadUInt32BigEndian(frame), offset + frameHeaderSize));
            if (BinaryPrimitives.ReadUInt32BigEndian(frame.AsSpan(4)) == 0)
                continue;
            _newestCommit = pending[0].Offset;
            foreach (var (page, at) in pending)
                _logged[page] = at;
            pending.Clear();
        }
    }
}
