using System.Text;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>Relates the tables and columns of a source to those of a merged database, by name.</summary>
internal sealed class ColumnMap
{
    private readonly Connection _connection;
    private readonly Encoding? _encoding;
    private readonly Arena _defaultBytes = new();
    private readonly Arena _probed = new();
    private readonly Dictionary<ColumnShape, SqlValue> _defaults = [];
    private readonly int[][] _doubtful;
    private (int Table, int Column)[]? _withDefaults;

    public ColumnMap(Connection connection, TableTree source, TableTree target)
    {
        (_connection, _encoding, Source, Target) = (connection, GameReader.EncodingOf(connection), source, target);
        Tables = Relate(source, target);
        SourceTables = Relate(target, source);
        Columns =
        [
            .. source.Tables.Select((table, at) => Relate(table, Tables[at] < 0 ? null : target.Tables[Tables[at]])),
        ];
        SourceColumns =
        [
            .. target.Tables.Select(
                (table, at) => Relate(table, SourceTables[at] < 0 ? null : source.Tables[SourceTables[at]])
            ),
        ];
        _doubtful =
        [
            .. Columns.Select(
                (columns, table) =>
                    Enumerable.Range(0, columns.Length).Where(column => IsDoubtful(table, column)).ToArray()
            ),
        ];
        connection.Execute(
            "CREATE TABLE IF NOT EXISTS temp.holdfast_probe (id INTEGER PRIMARY KEY, is_None, is_Text TEXT, is_Numeric NUMERIC, is_Real REAL)"
        );
    }

    public TableTree Source { get; }

    public TableTree Target { get; }

    /// <summary>For each table of the source, its place in the target; -1 for none.</summary>
    public int[] Tables { get; }

    /// <summary>For each table and column of the source, the place of the column in the target; -1 for none.</summary>
    public int[][] Columns { get; }

    /// <summary>The inverse of <see cref="Tables"/>.</summary>
    public int[] SourceTables { get; }

    /// <summary>The inverse of <see cref="Columns"/>.</summary>
    public int[][] SourceColumns { get; }

    /// <summary>The columns of a table of the source that are inserted.</summary>
    public int[] Inserted(int table) =>
        [
            .. Enumerable
                .Range(0, Columns[table].Length)
                .Where(column => TargetColumn(table, column) is { IsGenerated: false }),
        ];

    /// <summary>The statement that inserts rows of a table of the source, up to its values.</summary>
    /// <param name="table">The table.</param>
    /// <param name="mayRollBack">
    /// Whether a refused row may end the transaction, which saves a journal for each statement.
    /// </param>
    public string InsertInto(int table, bool mayRollBack)
    {
        var shape = Target.Tables[Tables[table]].Shape;
        return $"INSERT {OnConflict(shape, mayRollBack)} INTO {shape.Quoted} ({TableShape.Quote(Inserted(table).Select(column => TargetColumn(table, column)!.Name))})";
    }

    /// <summary>
    /// Overrides a table's own ON CONFLICT, which could drop rows. It overrides that of its triggers too.
    /// </summary>
    public static string OnConflict(TableShape table, bool mayRollBack) =>
        table.HasTriggers && !table.Sql.Contains("CONFLICT", StringComparison.OrdinalIgnoreCase) ? ""
        : mayRollBack ? "OR ROLLBACK"
        : "OR ABORT";

    public ColumnShape? TargetColumn(int table, int column) =>
        Columns[table][column] < 0 ? null : Target.Tables[Tables[table]].Shape.Columns[Columns[table][column]];

    /// <summary>Why the merged database would not keep a game as it is; null if it would.</summary>
    public string? FindObstacle(Game game)
    {
        for (var table = 0; table < Source.Members; table++)
        for (var row = 0; _doubtful[table].Length > 0 && row < game.Count(table); row++)
            if (FindObstacle(table, game.Row(table, row)) is { } obstacle)
                return obstacle;
        return null;
    }

    /// <summary>Why the merged database would not keep a row as it is; null if it would.</summary>
    public string? FindObstacle(int table, ReadOnlySpan<SqlValue> row)
    {
        foreach (var column in _doubtful[table])
        {
            if (row[column].IsNull)
                continue;
            var name = $"{Source.Tables[table].Shape.Name}.{Source.Tables[table].Shape.Columns[column].Name}";
            if (TargetColumn(table, column) is not { } target)
                return $"the merged database has no column for {name}";
            if (!HasSameNumbers(table, column))
                return $"{name} has the numbers of rows in only one of its database and the merged one";
            if (!Keeps(target.Affinity, row[column]))
                return $"the merged database would change a value of {name}, which it declares as '{target.Type}'{(_encoding is null ? "" : " in UTF-16")}";
        }
        return null;
    }

    /// <summary>The columns in which a game has a NULL, and for which the target has a default.</summary>
    public IReadOnlyList<(string Table, string Column)> FindNullsWithDefaults(Game game)
    {
        _withDefaults ??=
        [
            .. from table in Enumerable.Range(0, Source.Members)
            from column in Source.Tables[table].Content
            where TargetColumn(table, column) is { Default: not null }
            select (table, column),
        ];
        List<(string, string)>? found = null;
        foreach (var (table, column) in _withDefaults)
            for (var row = 0; row < game.Count(table); row++)
            {
                if (!game.Row(table, row)[column].IsNull)
                    continue;
                (found ??= []).Add((Source.Tables[table].Shape.Name, Source.Tables[table].Shape.Columns[column].Name));
                break;
            }
        return found ?? (IReadOnlyList<(string, string)>)[];
    }

    /// <summary>The value of a column of the target in rows that are inserted without it.</summary>
    public SqlValue DefaultOf(int table, int column) => DefaultOf(Target.Tables[table].Shape.Columns[column]);

    /// <summary>The value that a column of the target has in the source until somebody sets it.</summary>
    public SqlValue SourceDefaultOf(int table, int column) =>
        DefaultOf(Source.Tables[SourceTables[table]].Shape.Columns[SourceColumns[table][column]]);

    private SqlValue DefaultOf(ColumnShape shape)
    {
        if (shape.Default is null)
            return default;
        if (_defaults.TryGetValue(shape, out var known))
            return known;
        try
        {
            _connection.ExecuteFirst(
                $"REPLACE INTO temp.holdfast_probe (id, is_{shape.Affinity}) VALUES (1, ({shape.Default}\n))"
            );
            return _defaults[shape] = ReadProbe(shape.Affinity, _defaultBytes);
        }
        catch (StateException failure) when ((failure.Code & 0xff) == SQLitePCL.raw.SQLITE_ERROR)
        {
            // A bare word as a default is text.
            return _defaults[shape] = SqlValue.Of(SqlType.Text, Encoding.UTF8.GetBytes(shape.Default), _defaultBytes);
        }
    }

    private static int[] Relate(TableTree one, TableTree other) =>
        [
            .. one.Tables.Select(
                (table, at) =>
                    other.IndexOf(table.Shape.Name) is var found && at < one.Members == found < other.Members
                        ? found
                        : -1
            ),
        ];

    private static int[] Relate(MergedTable one, MergedTable? other) =>
        [.. one.Shape.Columns.Select(column => other?.Shape.IndexOf(column.Name) ?? -1)];

    private bool HasSameNumbers(int table, int column)
    {
        var (theirs, ours) = (
            Source.Tables[table].Numbers[column],
            Target.Tables[Tables[table]].Numbers[Columns[table][column]]
        );
        return theirs < 0 ? ours < 0 : ours >= 0 && Tables[theirs] == ours;
    }

    private bool IsDoubtful(int table, int column) =>
        TargetColumn(table, column) is not { } target
        || !HasSameNumbers(table, column)
        || (
            Source.Tables[table].Numbers[column] < 0
            && !target.IsGenerated
            && (_encoding is not null || target.Affinity != Source.Tables[table].Shape.Columns[column].Affinity)
        );

    // SQLite itself tells what it makes of a value.
    private bool Keeps(Affinity affinity, SqlValue value)
    {
        var isNatural = value.Type switch
        {
            SqlType.Integer => affinity is Affinity.Numeric or Affinity.None,
            SqlType.Real => affinity is Affinity.Real or Affinity.None,
            SqlType.Text => affinity is Affinity.Text or Affinity.None && _encoding is null,
            _ => true,
        };
        if (isNatural)
            return true;
        var probe = _connection.Prepare($"REPLACE INTO temp.holdfast_probe (id, is_{affinity}) VALUES (1, ?1)");
        value.Bind(probe, 1);
        probe.Run();
        _probed.Clear();
        return ReadProbe(affinity, _probed) is var kept && (kept.Type, kept.Hash) == (value.Type, value.Hash);
    }

    private SqlValue ReadProbe(Affinity affinity, Arena arena)
    {
        var row = _connection.Prepare($"SELECT is_{affinity} FROM temp.holdfast_probe");
        row.Step();
        var value = SqlValue.Read(row, 0, arena, _encoding);
        row.Reset();
        return value;
    }
}
