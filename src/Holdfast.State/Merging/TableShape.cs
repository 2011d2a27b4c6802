using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>What SQLite converts the values of a column to, where it can.</summary>
internal enum Affinity
{
    None,
    Text,
    Numeric,
    Real,
}

/// <summary>A column as its database declares it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">The declared type, which may be empty.</param>
/// <param name="KeyPart">Its place in the primary key, from 1; 0 when it is not part of it.</param>
/// <param name="Affinity">What its type means.</param>
internal sealed record ColumnShape(string Name, string Type, int KeyPart, Affinity Affinity)
{
    /// <summary>The expression of its default; null for none.</summary>
    public string? Default { get; init; }

    /// <summary>Whether no row can be inserted without a value for it.</summary>
    public bool IsRequired { get; init; }

    public bool IsGenerated { get; init; }

    public static Affinity AffinityOf(string type, bool isStrict)
    {
        return Has("INT") ? Affinity.Numeric
            : Has("CHAR") || Has("CLOB") || Has("TEXT") ? Affinity.Text
            : type.Length == 0 || Has("BLOB") || (isStrict && Has("ANY")) ? Affinity.None
            : Has("REAL") || Has("FLOA") || Has("DOUB") ? Affinity.Real
            : Affinity.Numeric;

        bool Has(string word) => type.Contains(word, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>A type with an affinity.</summary>
    public static string TypeOf(Affinity affinity) =>
        affinity == Affinity.None ? "" : affinity.ToString().ToUpperInvariant();
}

/// <summary>Columns that refer to another table.</summary>
/// <param name="From">The table that refers.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="Table">The other table.</param>
/// <param name="Referenced">The columns they refer to.</param>
internal sealed record Reference(
    string From,
    IReadOnlyList<string> Columns,
    string Table,
    IReadOnlyList<string> Referenced
);

/// <summary>An index of all rows on plain columns.</summary>
internal sealed record IndexShape(bool IsUnique, bool IsPrimary, IReadOnlyList<string> Columns);

/// <summary>A table of some database. Names are compared as SQLite does, without regard to case.</summary>
internal sealed class TableShape
{
    private static readonly string[] RowIds = ["rowid", "_rowid_", "oid"];

    public required string Name { get; init; }

    /// <summary>The statement that created it.</summary>
    public required string Sql { get; init; }

    /// <summary>The first page of its B-tree; 0 for a virtual table.</summary>
    public required long RootPage { get; init; }

    public bool IsStrict { get; private init; }

    public bool HasTriggers { get; private init; }

    public IReadOnlyList<ColumnShape> Columns { get; private set; } = [];

    /// <summary>Its foreign keys. Those that mean the primary key of the other table name no columns of it.</summary>
    public IReadOnlyList<Reference> References { get; private init; } = [];

    /// <summary>Its indexes, that of the primary key first.</summary>
    public IReadOnlyList<IndexShape> Indexes { get; private init; } = [];

    /// <summary>The name by which the number of a row is read; null for tables without such numbers.</summary>
    public string? RowId { get; private init; }

    /// <summary>The column with numbers that the database assigns itself; null when there is none.</summary>
    public string? Numbered { get; private init; }

    public IReadOnlyList<string> PrimaryKey =>
        [
            .. Columns
                .Where(column => column.KeyPart > 0)
                .OrderBy(column => column.KeyPart)
                .Select(column => column.Name),
        ];

    /// <summary>The table as it is written in SQL.</summary>
    public string Quoted => $"main.{Quote(Name)}";

    /// <summary>The application's tables in a database, in the order in which they were created.</summary>
    public static IReadOnlyList<TableShape> ReadAll(Connection connection)
    {
        var tables = new List<TableShape>();
        var rows = connection.Prepare(
            """
            SELECT s.name, s.sql, s.rootpage, l.wr, l.strict,
                EXISTS (SELECT 1 FROM main.sqlite_schema t WHERE t.type = 'trigger' AND t.tbl_name = s.name COLLATE NOCASE)
            FROM main.sqlite_schema s JOIN pragma_table_list l ON l.schema = 'main' AND l.name = s.name
            WHERE s.type = 'table' AND l.type != 'shadow' AND s.name NOT LIKE 'sqlite\_%' ESCAPE '\' ORDER BY s.rowid
            """
        );
        while (rows.Step())
            if (!Ledger.Tables.Contains(rows.Text(0)))
                tables.Add(Read(connection, rows));
        return tables;
    }

    /// <summary>A name as it is written in SQL.</summary>
    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Names as they are written in SQL, as a list.</summary>
    public static string Quote(IEnumerable<string> names) => string.Join(", ", names.Select(Quote));

    /// <summary>Whether two names mean the same thing in a database.</summary>
    public static bool IsSame(string? one, string? other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    /// <summary>The place of a column; -1 when there is none of that name.</summary>
    public int IndexOf(string? column)
    {
        for (var i = 0; i < Columns.Count; i++)
            if (IsSame(Columns[i].Name, column))
                return i;
        return -1;
    }

    /// <summary>The table with one more column, for text.</summary>
    public TableShape WithText(string column)
    {
        var wider = (TableShape)MemberwiseClone();
        wider.Columns = [.. Columns, new ColumnShape(column, "TEXT", 0, Affinity.Text)];
        return wider;
    }

    /// <summary>Whether rows are found by columns without reading the whole table.</summary>
    public bool IsIndexed(IReadOnlyList<string> columns) =>
        IsNumber(columns) || Indexes.Any(index => Begins(index, columns));

    /// <summary>Whether no two rows have the same values in columns.</summary>
    public bool IsUnique(IReadOnlyList<string> columns) =>
        IsNumber(columns)
        || Indexes.Any(index => index.IsUnique && index.Columns.Count == columns.Count && Begins(index, columns));

    private bool IsNumber(IReadOnlyList<string> columns) => columns is [var only] && IsSame(only, Numbered);

    private static bool Begins(IndexShape index, IReadOnlyList<string> columns) =>
        index.Columns.Count >= columns.Count
        && index.Columns.Take(columns.Count).All(column => columns.Any(one => IsSame(one, column)));

    private static TableShape Read(Connection connection, Statement table)
    {
        var (name, hasRowId, isStrict) = (table.Text(0), table.Int64(3) == 0, table.Int64(4) != 0);
        if (table.Int64(2) == 0)
            return new TableShape
            {
                Name = name,
                Sql = table.Text(1),
                RootPage = 0,
            };
        var columns = ReadColumns(connection, name, isStrict);
        var indexes = ReadIndexes(connection, name, out var hasKeyIndex);
        var numbered = hasRowId && !hasKeyIndex ? columns.Find(column => column.KeyPart > 0)?.Name : null;
        return new TableShape
        {
            Name = name,
            Sql = table.Text(1),
            RootPage = table.Int64(2),
            IsStrict = isStrict,
            HasTriggers = table.Int64(5) != 0,
            Columns = columns.ConvertAll(column =>
                column.Name == numbered ? column with { IsRequired = false } : column
            ),
            References = ReadReferences(connection, name),
            Indexes = indexes.FindAll(index => index.Columns.All(Exists)),
            RowId = hasRowId ? RowIds.FirstOrDefault(one => !Exists(one)) : null,
            Numbered = numbered,
        };

        bool Exists(string one) => columns.Exists(column => IsSame(column.Name, one));
    }

    private static List<ColumnShape> ReadColumns(Connection connection, string name, bool isStrict)
    {
        const int computed = 2;
        var columns = new List<ColumnShape>();
        var info = connection.Prepare($"PRAGMA main.table_xinfo({Quote(name)})");
        while (info.Step())
        {
            var (type, isGenerated) = (info.Text(2), info.Int64(6) >= computed);
            if (info.Int64(6) == computed && !CanCompute(connection, name, info.Text(1)))
                continue;
            columns.Add(
                new ColumnShape(info.Text(1), type, info.Int32(5), ColumnShape.AffinityOf(type, isStrict))
                {
                    Default = info.TextOrNull(4),
                    IsRequired = info.Int64(3) != 0 && info.IsNull(4) && !isGenerated,
                    IsGenerated = isGenerated,
                }
            );
        }
        return columns;
    }

    // A generated column that is not stored has no values without the functions of its application.
    private static bool CanCompute(Connection connection, string table, string column)
    {
        try
        {
            connection.Execute($"SELECT {Quote(column)} FROM main.{Quote(table)} LIMIT 0");
            return true;
        }
        catch (StateException failure) when ((failure.Code & 0xff) == SQLitePCL.raw.SQLITE_ERROR)
        {
            return false;
        }
    }

    private static List<Reference> ReadReferences(Connection connection, string name)
    {
        var rows = new List<(long Id, string Table, string From, string? To)>();
        var list = connection.Prepare($"PRAGMA main.foreign_key_list({Quote(name)})");
        while (list.Step())
            rows.Add((list.Int64(0), list.Text(2), list.Text(3), list.TextOrNull(4)));
        // SQLite lists the last one first.
        return
        [
            .. rows.GroupBy(row => row.Id)
                .Reverse()
                .Select(key => new Reference(
                    name,
                    [.. key.Select(row => row.From)],
                    key.First().Table,
                    [.. key.Select(row => row.To).OfType<string>()]
                )),
        ];
    }

    private static List<IndexShape> ReadIndexes(Connection connection, string name, out bool hasKeyIndex)
    {
        var indexes = new List<IndexShape>();
        hasKeyIndex = false;
        var list = connection.Prepare($"PRAGMA main.index_list({Quote(name)})");
        while (list.Step())
        {
            var (columns, isPlain, isPrimary) = (new List<string>(), list.Int64(4) == 0, list.Text(3) == "pk");
            hasKeyIndex |= isPrimary;
            var info = connection.Prepare($"PRAGMA main.index_xinfo({Quote(list.Text(1))})");
            while (info.Step())
            {
                if (info.Int64(5) == 0)
                    continue;
                isPlain &= info.Int64(1) >= 0 && IsSame(info.Text(4), "BINARY");
                columns.Add(info.Text(2));
            }
            if (isPlain)
                indexes.Add(new IndexShape(list.Int64(2) != 0, isPrimary, columns));
        }
        indexes.Reverse();
        return [.. indexes.OrderBy(index => !index.IsPrimary)];
    }
}
