using System.Buffers.Binary;
using System.IO.Hashing;

namespace Holdfast.Adapters.Captures.Checking;

/// <summary>Reads a page of a database again.</summary>
internal delegate void ReadPage(uint number, Span<byte> content);

/// <summary>
/// Checks the structure of a database while its content is read from start to end: that each page is valid, belongs to one tree, list or chain, and has its rows in order.
/// These are the checks of PRAGMA quick_check, for a tenth of its time, because the pages are in the cache of the processor anyway. <see cref="DatabaseProfile"/>
/// has the others.
/// </summary>
internal sealed class DatabaseCheck
{
    /// <summary>Larger databases are not checked: what is remembered of so many pages takes 200 MB.</summary>
    public const int MaxPages = 1 << 23;

    private const int MaxDepth = 20;
    private const int HeaderSize = DatabaseFiles.HeaderSize;
    private const int ReservedAt = 20;
    private const int CounterAt = 24;
    private const int PagesAt = 28;
    private const int FreeListAt = 32;
    private const int FreePagesAt = 36;
    private const int SchemaFrom = 40;
    private const int LargestRootAt = 52;
    private const int ValidAt = 92;
    private const int MinUsable = 480;
    private const uint LockedByte = 0x4000_0000;
    private readonly int _pageSize;
    private readonly PageNotes _pages;
    private readonly byte[] _partial;
    private readonly byte[] _header = new byte[HeaderSize];
    private readonly List<PageLink> _below = [];
    private readonly List<PageLink> _chains = [];
    private readonly List<OverflowLink> _overflows = [];
    private readonly List<RowShape> _shapeList = [];
    private readonly Dictionary<RowShape, ushort> _shapeNumbers = [];
    private PageParser? _parser;
    private int _usable;
    private long _offset;
    private uint _read;
    private ushort _shape;

    private DatabaseCheck(int pageSize, uint count) => (_pageSize, _pages, _partial) = (pageSize, new PageNotes(count), new byte[pageSize]);

    /// <summary>Begins a check.</summary>
    /// <param name="pageSize">Bytes of a page.</param>
    /// <param name="size">Bytes of the database.</param>
    /// <returns>Null if it has too many pages.</returns>
    public static DatabaseCheck? Begin(int pageSize, long size) => size / pageSize is > 0 and <= MaxPages and var count ? new DatabaseCheck(pageSize, (uint)count) : null;

    /// <summary>Takes the next part of the content. What is read again is not checked again.</summary>
    public void Add(ReadOnlySpan<byte> content, long offset)
    {
        if (offset > _offset || offset + content.Length <= _offset) return;
        content = content[(int)(_offset - offset)..];
        _offset += content.Length;
        var begun = (int)((_offset - content.Length) % _pageSize);
        if (begun > 0)
        {
            var rest = content[..Math.Min(content.Length, _pageSize - begun)];
            rest.CopyTo(_partial.AsSpan(begun));
            if (begun + rest.Length == _pageSize) AddPage(_partial);
            content = content[rest.Length..];
        }
        for (; content.Length >= _pageSize; content = content[_pageSize..]) AddPage(content[.._pageSize]);
        content.CopyTo(_partial);
    }

    /// <summary>Combines the pages, after all were read.</summary>
    /// <param name="read">Reads some pages again.</param>
    /// <returns>Null if not everything is known to be valid. SQLite may still find it intact.</returns>
    public FoundDatabase? Complete(ReadPage read)
    {
        if (_read != _pages.Count || _parser is null || !IsHeaderValid()) return null;
        // Nothing is ever written to this page.
        _pages.Use((uint)(LockedByte / _pageSize) + 1);
        var trees = new List<FoundTree>();
        if (FindTree(new TreeName(1, 0), read) is not { IsTable: true } schema) return null;
        trees.Add(schema);
        var (hash, roots) = (new XxHash128(), new List<TreeName>());
        // All but the counters.
        hash.Append(_header.AsSpan(0, CounterAt));
        hash.Append(_header.AsSpan(SchemaFrom, ValidAt - SchemaFrom));
        if (!ReadSchema(1, read, hash, roots)) return null;
        foreach (var root in roots)
        {
            if (FindTree(root, read) is not { } tree) return null;
            trees.Add(tree);
        }
        return IsFreeListValid(read) && _pages.AreAllUsed() ? new FoundDatabase(hash.GetCurrentHashAsUInt128(), trees) : null;
    }

    private void AddPage(ReadOnlySpan<byte> page)
    {
        if (_read == _pages.Count) return;
        if (_read == 0)
        {
            page[..HeaderSize].CopyTo(_header);
            _usable = _pageSize - page[ReservedAt];
            if (_usable >= MinUsable) _parser = new PageParser(_usable);
        }
        _read++;
        var found = Parse(_read, page);
        if (found.IsValid && !TryNumberShape(_parser!.Shape)) found = default;
        // Pages with others below them are read again.
        if (found is { IsValid: true, IsLeaf: true })
        {
            foreach (var chain in _chains) _overflows.Add(new OverflowLink(_read, chain.Page, (uint)chain.Value));
        }
        _pages.Add(_read, found, _shape, BinaryPrimitives.ReadUInt32BigEndian(page));
    }

    private TreePage Parse(uint number, ReadOnlySpan<byte> page)
    {
        _below.Clear();
        _chains.Clear();
        return _parser?.Read(page, HeaderOf(number), _below, _chains) ?? default;
    }

    private static int HeaderOf(uint number) => number == 1 ? HeaderSize : 0;

    // Most pages have one of a few, and often that of the page before.
    private bool TryNumberShape(in RowShape shape)
    {
        if (_shape < _shapeList.Count && _shapeList[_shape] == shape) return true;
        if (_shapeNumbers.TryGetValue(shape, out _shape)) return true;
        if (_shapeList.Count == ushort.MaxValue) return false;
        _shapeNumbers.Add(shape, _shape = (ushort)_shapeList.Count);
        _shapeList.Add(shape);
        return true;
    }

    // Databases with a map of their pages have more to be checked.
    private bool IsHeaderValid()
    {
        if (PageParser.U32(_header, LargestRootAt) != 0) return false;
        var hasCount = PageParser.U32(_header, CounterAt) == PageParser.U32(_header, ValidAt) && PageParser.U32(_header, PagesAt) != 0;
        return !hasCount || PageParser.U32(_header, PagesAt) == _pages.Count;
    }

    private FoundTree? FindTree(TreeName name, ReadPage read)
    {
        var root = name.Root;
        if (root > _pages.Count || _pages.Find(root) is not { IsValid: true } page) return null;
        var tree = new TreeWalk(page.IsTable, read);
        return Follow(root, tree, MaxDepth, null, long.MaxValue) is null ? null : new FoundTree(root, name.Table, page.IsTable, tree.Rows, tree.Shape);
    }

    // The number of levels below a page; null if something is wrong. Rows are above the first number, and not above the second one.
    private int? Follow(uint number, TreeWalk tree, int levels, long? above, long upTo)
    {
        if (levels == 0 || !_pages.Use(number) || _pages.Find(number) is not { IsValid: true } page || page.IsTable != tree.IsTable) return null;
        var isEmpty = page is { IsLeaf: true, Rows: 0 };
        if (isEmpty && levels != MaxDepth) return null;
        if (tree.IsTable && !isEmpty && (page.First <= above || page.Last > upTo)) return null;
        tree.Rows += page.Rows;
        tree.Shape |= _shapeList[_pages.ShapeOf(number)];
        if (page.IsLeaf) return AreOverflowsValid(number) ? 0 : null;
        if (ReadAgain(number, page, tree.Read) is not { } below) return null;
        foreach (var chain in _chains)
        {
            if (!IsChainValid(chain.Page, chain.Value)) return null;
        }
        int? height = null;
        foreach (var link in below)
        {
            var most = tree.IsTable ? Math.Min(link.Value, upTo) : upTo;
            if (Follow(link.Page, tree, levels - 1, above, most) is not { } found || (height is not null && height != found)) return null;
            height = found;
            if (tree.IsTable) above = link.Value;
        }
        return height + 1;
    }

    // The pages below another one; null if it is not what it was.
    private PageLink[]? ReadAgain(uint number, in TreePage before, ReadPage read)
    {
        read(number, _partial);
        return Parse(number, _partial) == before ? [.. _below] : null;
    }

    private bool AreOverflowsValid(uint number)
    {
        var (at, end) = (0, _overflows.Count);
        while (at < end)
        {
            var middle = (at + end) / 2;
            if (_overflows[middle].Owner < number) at = middle + 1;
            else end = middle;
        }
        for (; at < _overflows.Count && _overflows[at].Owner == number; at++)
        {
            if (!IsChainValid(_overflows[at].Page, _overflows[at].Length)) return false;
        }
        return true;
    }

    private bool IsChainValid(uint page, long length)
    {
        for (; length > 0; length--)
        {
            if (!_pages.Use(page)) return false;
            page = _pages.NextOf(page);
        }
        return page == 0;
    }

    // Its pages are known to be valid.
    private bool ReadSchema(uint number, ReadPage read, XxHash128 hash, List<TreeName> roots)
    {
        var content = new byte[_pageSize];
        read(number, content);
        hash.Append(content.AsSpan(HeaderOf(number)));
        var page = Parse(number, content);
        if (page != _pages.Find(number) || (page.IsLeaf && !_parser!.ReadRoots(content, HeaderOf(number), roots))) return false;
        PageLink[] below = [.. _below], chains = [.. _chains];
        foreach (var link in below)
        {
            if (!ReadSchema(link.Page, read, hash, roots)) return false;
        }
        foreach (var chain in chains)
        {
            for (var next = chain.Page; next != 0; next = _pages.NextOf(next))
            {
                read(next, content);
                hash.Append(content);
            }
        }
        return true;
    }

    // Pages without content: each page of the list names the next one, and further ones.
    private bool IsFreeListValid(ReadPage read)
    {
        var (page, left, content) = (PageParser.U32(_header, FreeListAt), (long)PageParser.U32(_header, FreePagesAt), new byte[_pageSize]);
        for (; page != 0; page = _pages.NextOf(page))
        {
            if (!_pages.Use(page)) return false;
            read(page, content);
            var named = PageParser.U32(content, 4);
            if (named > (_usable / 4) - 2) return false;
            for (var i = 0; i < named; i++)
            {
                if (!_pages.Use(PageParser.U32(content, 8 + (4 * i)))) return false;
            }
            left -= 1 + named;
        }
        return left == 0;
    }

    /// <summary>What is found in a tree while its pages are followed.</summary>
    private sealed class TreeWalk(bool isTable, ReadPage read)
    {
        private RowShape _shape;

        public bool IsTable => isTable;

        public ReadPage Read => read;

        public long Rows { get; set; }

        public ref RowShape Shape => ref _shape;
    }
}
