using System.Runtime.InteropServices;

namespace Holdfast.State.Merging;

/// <summary>What merging did with a game.</summary>
internal enum GameOutcome
{
    Unchanged,
    Added,
    Updated,

    /// <summary>It can leave this merged database for the one that it belongs into now.</summary>
    Leaving,

    /// <summary>The condition of the job does not hold.</summary>
    Excluded,

    /// <summary>It cannot be kept exactly.</summary>
    Refused,

    /// <summary>It refers to a game that is not merged yet.</summary>
    Deferred,
}

/// <summary>How complete a recording of a game is.</summary>
/// <param name="Longest">Rows in the table with the most rows.</param>
/// <param name="Rows">Rows in all tables.</param>
/// <param name="Values">Values other than NULL, in all rows.</param>
internal readonly record struct GameSize(long Longest, long Rows, long Values)
{
    public int CompareRows(GameSize other) => (Longest, Rows).CompareTo((other.Longest, other.Rows));

    public int Compare(GameSize other) =>
        CompareRows(other) is not 0 and var order ? order : Values.CompareTo(other.Values);
}

/// <summary>The rows that a batch of games has in one table, in memory that the next batch uses again.</summary>
internal sealed class TableRows
{
    private const int ChunkCells = 8192;
    private readonly List<SqlValue[]> _chunks = [];
    private readonly List<Entry> _rows = [];
    private readonly int _width;
    private readonly int _perChunk;
    private int[] _starts = [];
    private bool _isSorted = true;

    public TableRows(TableShape shape)
    {
        _width = shape.Columns.Count;
        _perChunk = Math.Max(1, ChunkCells / _width);
    }

    public int Count => _rows.Count;

    public long RowBytes => (_width + 1L) * System.Runtime.CompilerServices.Unsafe.SizeOf<SqlValue>();

    public Span<SqlValue> this[int row] => _chunks[_rows[row].Chunk].AsSpan(_rows[row].Offset, _width);

    public long RowId(int row) => _rows[row].RowId;

    /// <summary>The first row of a game, which follows the last one of the game before.</summary>
    public int Start(int game) => _starts[game];

    public void Clear()
    {
        _rows.Clear();
        _isSorted = true;
    }

    /// <summary>Adds a row, whose cells the caller fills.</summary>
    public Span<SqlValue> Add(int game, long rowId)
    {
        var (chunk, place) = Math.DivRem(Count, _perChunk);
        if (chunk == _chunks.Count)
            _chunks.Add(GC.AllocateUninitializedArray<SqlValue>(_perChunk * _width));
        var entry = new Entry(game, rowId, chunk, place * _width);
        _isSorted &= Count == 0 || Compare(_rows[^1], entry) < 0;
        _rows.Add(entry);
        return _chunks[chunk].AsSpan(entry.Offset, _width);
    }

    /// <summary>Sorts the rows by game, and then in the order in which they were inserted.</summary>
    public void Group(int games)
    {
        if (!_isSorted)
            _rows.Sort(Compare);
        _starts = new int[games + 1];
        foreach (ref var row in CollectionsMarshal.AsSpan(_rows))
            _starts[row.Game + 1]++;
        for (var game = 0; game < games; game++)
            _starts[game + 1] += _starts[game];
    }

    private static int Compare(Entry one, Entry other) =>
        one.Game != other.Game ? one.Game.CompareTo(other.Game)
        : one.RowId != other.RowId ? one.RowId.CompareTo(other.RowId)
        : (one.Chunk, one.Offset).CompareTo((other.Chunk, other.Offset));

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Entry(int Game, long RowId, int Chunk, int Offset);
}

/// <summary>
/// A row of the key table with all rows that belong to it; valid until its reader reads the next batch. No value
/// depends on how its database numbers rows: a reference to a game is the key of that game, one to a row of this game
/// is the position of that row, and one to a shared row is the number of that row in the merged database.
/// </summary>
internal sealed class Game(TableRows[] tables, int index, SqlValue key)
{
    public SqlValue Key => key;

    /// <summary>Whether the condition of the job holds.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>
    /// Hash of its content. Neither the order of columns matters, nor whether a column without values exists.
    /// </summary>
    public long Hash { get; set; }

    public GameSize Size { get; set; }

    /// <summary>Why it cannot be written; null if nothing is known.</summary>
    public string? Obstacle { get; set; }

    /// <summary>Shared rows that it refers to and the merged database lacks; null for none.</summary>
    public List<AbsentRow>? Needed { get; set; }

    /// <summary>The keys of other games whose numbers it has.</summary>
    public List<SqlValue>? Referenced { get; set; }

    public GameOutcome Outcome { get; private set; }

    /// <summary>Why it was refused or deferred.</summary>
    public string? Reason { get; private set; }

    /// <summary>Whether another database had it first.</summary>
    public bool IsDuplicate { get; set; }

    /// <summary>Whether an earlier state of it is merged and counted, whatever becomes of this one.</summary>
    public bool IsMerged { get; set; }

    /// <summary>Whether the merged database that it is compared with is not the one that it belongs into.</summary>
    public bool IsMisplaced { get; set; }

    /// <summary>Its entry in the merged database that it leaves; null if it does not move.</summary>
    public LedgerEntry? Former { get; set; }

    public int Count(int table) => tables[table].Start(index + 1) - tables[table].Start(index);

    public Span<SqlValue> Row(int table, int row) => tables[table][tables[table].Start(index) + row];

    public long RowId(int table, int row) => tables[table].RowId(tables[table].Start(index) + row);

    /// <summary>The position of the row with a number; -1 if the game has none.</summary>
    public int PositionOf(int table, long number)
    {
        for (var (low, high) = (0, Count(table) - 1); low <= high; )
        {
            var middle = (low + high) / 2;
            var order = RowId(table, middle).CompareTo(number);
            if (order == 0)
                return middle;
            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }
        return -1;
    }

    /// <summary>Does something that maps its references to a merged database, and undoes that.</summary>
    public static void Borrow(List<Game> games, Action work)
    {
        var saved = games.ConvertAll(game => (game.Obstacle, Rows: game.Rows.Select(game.Copy).ToList()));
        work();
        foreach (var (game, (obstacle, rows)) in games.Zip(saved))
        {
            game.Obstacle = obstacle;
            foreach (var ((table, row), cells) in game.Rows.Zip(rows))
                cells.CopyTo(game.Row(table, row));
        }
    }

    public void End(GameOutcome outcome, string? reason = null) => (Outcome, Reason) = (outcome, reason);

    public IEnumerable<(int Table, int Row)> Rows =>
        Enumerable.Range(0, tables.Length).SelectMany(at => Enumerable.Range(0, Count(at)).Select(row => (at, row)));

    private SqlValue[] Copy((int Table, int Row) place) => Row(place.Table, place.Row).ToArray();
}
