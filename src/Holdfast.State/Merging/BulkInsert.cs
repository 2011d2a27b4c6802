using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>Inserts a known number of rows, many with each statement: starting one costs as much as a row.</summary>
internal sealed class BulkInsert(Connection connection, string insert, int columns, int rows)
{
    private const int MaxRows = 64;
    private const int MaxValues = 999;
    private int _left = rows;
    private Statement? _statement;
    private int _rows;
    private int _bound;

    /// <summary>Adds the next value. Rows are inserted when a statement is full.</summary>
    /// <exception cref="RefusedException">A trigger left out a row.</exception>
    public void Add(in SqlValue value)
    {
        if (_bound == 0)
            Prepare();
        value.Bind(_statement!, ++_bound);
        if (_bound < _rows * columns)
            return;
        (_bound, _left) = (0, _left - _rows);
        if (_statement!.Run() != _rows)
            throw new RefusedException("a trigger of the merged database ignores one of its rows");
    }

    private void Prepare()
    {
        var most = Math.Clamp(MaxValues / columns, 1, MaxRows);
        var count = _left >= most ? most : 1;
        if (count == _rows)
            return;
        var row = $"({string.Join(", ", Enumerable.Repeat("?", columns))})";
        (_rows, _statement) = (
            count,
            connection.Prepare($"{insert} VALUES {string.Join(", ", Enumerable.Repeat(row, count))}")
        );
    }
}
