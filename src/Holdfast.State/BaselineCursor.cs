using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// Reads a baseline in chunks, each in a read of its own: a long scan never holds an old snapshot, which would keep the
/// write-ahead log from being reused while the same run commits.
/// </summary>
internal sealed class BaselineCursor(long leg, IReadOnlyList<KeyRange> ranges, int chunk)
{
    // Two statements: an end that might be missing would be no bound for the index, and each single name would read all rows behind it.
    private const string ToTheEnd = BaselineRows.Select + "WHERE leg = ?1 AND key >= ?2 ORDER BY key LIMIT ?3";
    private const string ToAKey = BaselineRows.Select + "WHERE leg = ?1 AND key >= ?2 AND key < ?4 ORDER BY key LIMIT ?3";

    private const string Updates = $"SELECT key, {BaselineRows.Columns} FROM baseline_updates WHERE leg = ?1 AND key BETWEEN ?2 AND ?3 ORDER BY key";

    private readonly List<Listed<BaselineEntry>> _rows = new(chunk);
    private int _range;
    private byte[]? _after;

    /// <summary>Makes one item of settled files; null where each row is read.</summary>
    public Func<SettledFiles, SettledEntries>? Pack { get; init; }

    /// <summary>Whether everything has been read.</summary>
    public bool IsDone => _range == ranges.Count;

    /// <summary>The next rows; they are gone at the next call.</summary>
    public List<Listed<BaselineEntry>> Next(Connection connection)
    {
        _rows.Clear();
        // One read for rows, their newer versions and what is settled: all of these can change at any time.
        connection.Prepare("BEGIN").Run();
        try
        {
            while (!IsDone && _rows.Count < chunk) ReadRange(connection, ranges[_range]);
        }
        finally
        {
            if (connection.IsInTransaction) connection.Prepare("COMMIT").Run();
        }
        return _rows;
    }

    private void ReadRange(Connection connection, KeyRange range)
    {
        if (Pack is not null)
        {
            foreach (var settled in SettledRows.Read(connection, leg, _after ?? range.First, chunk - _rows.Count))
            {
                if (!ReadTo(connection, range.First, settled.First.Bytes.ToArray())) return;
                _rows.Add(new Listed<BaselineEntry>(null, Pack(settled)));
                _after = ScopeRanges.Behind(settled.Last.Bytes);
                if (_rows.Count >= chunk) return;
            }
        }
        if (!ReadTo(connection, range.First, range.End)) return;
        _range++;
        _after = null;
    }

    /// <summary>Reads the rows before a key.</summary>
    /// <returns>Whether there are no more of them.</returns>
    private bool ReadTo(Connection connection, byte[] first, byte[]? end)
    {
        var statement = connection.Prepare(end is null ? ToTheEnd : ToAKey);
        var wanted = chunk - _rows.Count;
        var before = _rows.Count;
        statement.Bind(1, leg).Bind(2, _after ?? first).Bind(3, wanted);
        if (end is not null) statement.Bind(4, end);
        while (statement.Step()) _rows.Add(new Listed<BaselineEntry>(BaselineRows.Read(statement)));
        if (_rows.Count > before) Update(connection, before);
        if (_rows.Count - before < wanted) return true;
        var last = _rows[^1].Entry!;
        _after = ScopeRanges.Behind(Values.Key(last.Path, last.IsDirectory));
        return false;
    }

    /// <summary>Puts newer versions in the places of the rows read last.</summary>
    private void Update(Connection connection, int index)
    {
        var (first, last) = (_rows[index].Entry!, _rows[^1].Entry!);
        var statement = connection.Prepare(Updates).Bind(1, leg).Bind(2, Values.Key(first.Path, first.IsDirectory)).Bind(3, Values.Key(last.Path, last.IsDirectory));
        while (statement.Step())
        {
            var newer = BaselineRows.Read(statement);
            while (_rows[index].Entry is var row && (row!.IsDirectory != newer.IsDirectory || row.Path != newer.Path)) index++;
            _rows[index] = new Listed<BaselineEntry>(newer);
        }
    }
}
