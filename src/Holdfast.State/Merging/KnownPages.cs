using System.Collections;

namespace Holdfast.State.Merging;

/// <summary>
/// The pages with rows of the version of a database that was merged last. Those that the version before it has in the
/// same table, with the same bytes, are not read again. The bytes alone would not do: a page keeps them when its rows
/// are deleted.
/// </summary>
/// <param name="schemaHash">See <see cref="SourceDatabase.SchemaHash"/>.</param>
/// <param name="pageSize">Bytes of a page.</param>
internal sealed class KnownPages(ulong schemaHash, int pageSize)
{
    private const int Never = -1;
    private Page[] _pages = [];
    private int _version = 1;

    /// <summary>Goes on to another version.</summary>
    /// <param name="source">The version.</param>
    /// <param name="changed">See <see cref="MergeSource.Changed"/>.</param>
    /// <returns>False if the same pages can mean other games there.</returns>
    public bool TryContinue(SourceDatabase source, ReadOnlyMemory<byte> changed)
    {
        if (source.SchemaHash != schemaHash || source.PageSize != pageSize)
            return false;
        var blocks = new BitArray(changed.ToArray());
        for (var block = 0; block < blocks.Length; block++)
            if (blocks[block])
                Forget((long)block * MergeSource.BlockSize);
        _version++;
        return true;
    }

    /// <summary>Enters a page with rows that was read.</summary>
    public void Add(uint number, int table, int rows, bool isLeaf) =>
        At(number) = new Page(_version, 0, (short)table, (ushort)rows, isLeaf);

    /// <summary>Enters an overflow page, whose change is one of the page with its row.</summary>
    public void AddOverflow(uint number, uint owner) => At(number) = new Page(Never, owner, 0, 0, false);

    /// <summary>Takes over a page with rows if it is unchanged.</summary>
    /// <returns>Null if it has to be read.</returns>
    public (int Rows, bool IsLeaf)? TryKeep(uint number, int table)
    {
        if (number >= _pages.Length || _pages[number].Version != _version - 1 || _pages[number].Table != table)
            return null;
        ref var page = ref _pages[number];
        page = page with { Version = _version };
        return (page.Rows, page.IsLeaf);
    }

    private void Forget(long offset)
    {
        var last = Math.Min(((offset + MergeSource.BlockSize - 1) / pageSize) + 1, _pages.Length - 1);
        for (var number = (offset / pageSize) + 1; number <= last; number++)
        {
            var owner = _pages[number].Owner;
            _pages[number] = _pages[number] with { Version = Never };
            At(owner) = At(owner) with { Version = Never };
        }
    }

    private ref Page At(uint number)
    {
        if (number >= _pages.Length)
        {
            var known = _pages.Length;
            Array.Resize(ref _pages, (int)(number + 1 + (number / 4)));
            _pages.AsSpan(known).Fill(new Page(Never, 0, 0, 0, false));
        }
        return ref _pages[number];
    }

    private readonly record struct Page(int Version, uint Owner, short Table, ushort Rows, bool IsLeaf);
}
