using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>A column as its database declares it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">The declared type, which may be empty.</param>
/// <param name="KeyPart">Its place in the primary key, from 1; 0 when it is not part of it.</param>
internal sealed record ColumnShape(string Name, string Type, int KeyPart)
{
    /// <summary>What SQLite converts its values to where it can: <c>TEXT</c>, <c>NUMERIC</c>, or null for nothing.</summary>
    public string? Affinity => Has("INT") ? "NUMERIC" : Has("CHAR") || Has("CLOB") || Has("TEXT") ? "TEXT" : Type.Length == 0 || Has("BLOB") || Has("ANY") ? null : "NUMERIC";

    private bool Has(string word) => Type.Contains(word, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Columns that refer to another table.</summary>
/// <param name="Table">The other table.</param>
/// <param name="Columns">The columns that refer.</param>
/// <param name="Referenced">The columns they refer to.</param>
internal sealed record Reference(string Table, IReadOnlyList<string> Columns, IReadOnlyList<string> Referenced);

/// <summary>An index on plain columns.</summary>
internal sealed record IndexShape(string Name, bool IsUnique, bool IsPartial, IReadOnlyList<string> Columns);

/// <summary>A table of some database. Names are compared as SQLite does, without regard to case.</summary>
internal sealed class TableShape
{
    private static readonly string[] RowIds = ["rowid", "_rowid_", "oid"];

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Its columns, in their order.</summary>
    public required IReadOnlyList<ColumnShape> Columns { get; init; }

    /// <summary>Its foreign keys.</summary>
    public required IReadOnlyList<Reference> References { get; init; }

    /// <summary>Its indexes, that of the primary key among them.</summary>
    public required IReadOnlyList<IndexShape> Indexes { get; init; }

    /// <summary>The name by which the number of a row is read; null for tables without such numbers.</summary>
    public string? RowId { get; private init; }

    /// <summary>The column with numbers that the database assigns itself; null when there is none.</summary>
    public string? Numbered { get; private init; }

    /// <summary>All tables of a database, with the numbers of columns, keys and indexes.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="schema">The name of the database in it.</param>
    public static IReadOnlyList<TableShape> ReadAll(Connection connection, string schema)
    {
        var tables = new List<(string Name, bool HasRowId)>();
        var statement = connection.Prepare("SELECT name, wr FROM pragma_table_list WHERE schema = ?1 AND type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\'").Bind(1, schema);
        while (statement.Step()) tables.Add((statement.Text(0), statement.Int64(1) == 0));
        return tables.ConvertAll(table => Read(connection, schema, table.Name, table.HasRowId));
    }

    /// <summary>A name as it is written in SQL.</summary>
    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Names as they are written in SQL, as a list.</summary>
    public static string Quote(IEnumerable<string> names) => string.Join(", ", names.Select(Quote));

    /// <summary>The place of a column; -1 when there is none of that name.</summary>
    public int IndexOf(string column)
    {
        for (var i = 0; i < Columns.Count; i++)
            if (IsSame(Columns[i].Name, column)) return i;
        return -1;
    }

    /// <summary>Whether rows are found by columns without reading the whole table.</summary>
    public bool IsIndexed(IReadOnlyList<string> columns) =>
        (Numbered is not null && columns.Count == 1 && IsSame(columns[0], Numbered))
        || Indexes.Any(index => !index.IsPartial && index.Columns.Count >= columns.Count && index.Columns.Take(columns.Count).All(column => columns.Any(one => IsSame(one, column))));

    /// <summary>Whether no two rows have the same values in columns.</summary>
    public bool IsUnique(IReadOnlyList<string> columns) =>
        (Numbered is not null && columns.Count == 1 && IsSame(columns[0], Numbered))
        || Indexes.Any(index => index is { IsUnique: true, IsPartial: false } && index.Columns.Count == columns.Count && index.Columns.All(column => columns.Any(one => IsSame(one, column))));

    /// <summary>Whether two names mean the same thing in a database.</summary>
    public static bool IsSame(string one, string other) => string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    private static TableShape Read(Connection connection, string schema, string name, bool hasRowId)
    {
        var columns = new List<ColumnShape>();
        var info = connection.Prepare($"PRAGMA {schema}.table_xinfo({Quote(name)})");
        while (info.Step())
        {
            const int hidden = 1, computed = 2;
            if (info.Int64(6) == hidden) continue;
            if (info.Int64(6) == computed && !CanCompute(connection, $"{schema}.{Quote(name)}", info.Text(1))) continue;
            columns.Add(new ColumnShape(info.Text(1), info.Text(2), info.Int32(5)));
        }
        var key = columns.FindAll(column => column.KeyPart > 0);
        return new TableShape
        {
            Name = name,
            Columns = columns,
            References = ReadReferences(connection, schema, name),
            Indexes = ReadIndexes(connection, schema, name)
                .FindAll(index => index.Columns.All(one => columns.Exists(column => IsSame(column.Name, one)))),
            RowId = hasRowId ? RowIds.FirstOrDefault(one => !columns.Exists(column => IsSame(column.Name, one))) : null,
            Numbered = hasRowId && key is [var only] && IsSame(only.Type, "INTEGER") ? only.Name : null,
        };
    }

    // A generated column that is not stored has no values without the functions of its application.
    private static bool CanCompute(Connection connection, string table, string column)
    {
        try
        {
            connection.Execute($"SELECT {Quote(column)} FROM {table} LIMIT 0");
            return true;
        }
        catch (StateException failure) when ((failure.Code & 0xff) == SQLitePCL.raw.SQLITE_ERROR) { return false; }
    }

    private static List<Reference> ReadReferences(Connection connection, string schema, string name)
    {
        var rows = new List<(long Id, string Table, string From, string? To)>();
        var list = connection.Prepare($"PRAGMA {schema}.foreign_key_list({Quote(name)})");
        while (list.Step()) rows.Add((list.Int64(0), list.Text(2), list.Text(3), list.TextOrNull(4)));
        // Without names, the primary key is meant, which only the other table knows.
        return [.. rows.GroupBy(row => row.Id).Select(group => new Reference(group.First().Table, [.. group.Select(row => row.From)], [.. group.Select(row => row.To).OfType<string>()]))];
    }

    private static List<IndexShape> ReadIndexes(Connection connection, string schema, string name)
    {
        var found = new List<(string Name, bool IsUnique, bool IsPartial)>();
        var list = connection.Prepare($"PRAGMA {schema}.index_list({Quote(name)})");
        while (list.Step()) found.Add((list.Text(1), list.Int64(2) != 0, list.Int64(4) != 0));
        var indexes = new List<IndexShape>();
        foreach (var (index, isUnique, isPartial) in found)
        {
            var (columns, isPlain) = (new List<string>(), true);
            var info = connection.Prepare($"PRAGMA {schema}.index_xinfo({Quote(index)})");
            while (info.Step())
            {
                if (info.Int64(5) == 0) continue;
                isPlain &= info.Int64(1) >= 0 && IsSame(info.Text(4), "BINARY");
                columns.Add(info.Text(2));
            }
            if (isPlain) indexes.Add(new IndexShape(index, isUnique, isPartial, columns));
        }
        return indexes;
    }
}
