using System.Text.RegularExpressions;
using Holdfast.State.Sqlite;
using static Holdfast.State.Merging.TableShape;

namespace Holdfast.State.Merging;

/// <summary>
/// Gives a merged database the tables and columns of a source. A new one gets the source's whole schema except its
/// triggers, which would count rows twice. Nothing that exists is changed.
/// </summary>
internal sealed partial class MergedSchema(Connection connection, SourceDatabase source)
{
    private const string Metadata = "metadata";
    private readonly IReadOnlyList<TableShape> _existing = ReadAll(connection);

    /// <summary>The tables and columns into which values were merged.</summary>
    public required List<(string Table, string[] Columns)> Merged { get; init; }

    /// <summary>Why games of the source and those that are here cannot share their tables; null if they can.</summary>
    public string? FindConflict() =>
        source
            .Tree.Tables.Where(table => source.HasRows(table.Shape))
            .Select(table => FindConflict(table.Shape))
            .FirstOrDefault(one => one is not null);

    /// <summary>Whether tables or columns of the source are missing, or a unique index of the key.</summary>
    public bool IsIncomplete => Lacking.Any() || Find(source.Tree.Root)?.IsUnique([Key]) == false;

    /// <summary>The tables that rows of the source must stay out of.</summary>
    public IEnumerable<string> Conflicting =>
        source
            .Tree.Tables.Select(table => table.Shape)
            .Where(table => FindConflict(table) is not null)
            .Select(table => table.Name);

    private string Key => source.Tree.KeyColumn.Name;

    private IEnumerable<MergedTable> Lacking =>
        source.Tree.Tables.Where(table =>
            FindConflict(table.Shape) is null
            && (Find(table.Shape) is not { } known || table.Shape.Columns.Any(column => known.IndexOf(column.Name) < 0))
        );

    /// <summary>Creates what is missing, in the caller's transaction.</summary>
    public void Extend()
    {
        var lacking = Lacking.ToList();
        var isNew = Find(source.Tree.Root) is null;
        var isNewer = lacking.Exists(table => Find(table.Shape) is not null);
        foreach (var table in lacking)
            Extend(table);
        IndexKey(ReadAll(connection).First(one => IsSame(one.Name, source.Tree.Root.Name)));
        if (isNew)
        {
            foreach (var table in source.Tree.LeftOut.Where(table => table.RootPage > 0 && Find(table) is null))
                Create(table);
            foreach (var view in source.Views)
                TryExecute(view);
        }
        // The metadata names the version of the schema, so it follows the source that brings the columns.
        if (isNew || (isNewer && Ledger.ReadValue(connection, Metadata) == HashMetadata()))
            CopyMetadata();
    }

    // A table that the application has renamed may still have the index.
    private void IndexKey(TableShape root)
    {
        if (root.IsUnique([Key]))
            return;
        if (root.IndexOf(Key) < 0)
            connection.ExecuteFirst($"ALTER TABLE {root.Quoted} ADD COLUMN {Quote(Key)} TEXT");
        var name = $"main.{Quote($"{MergeMarker.Table}_{root.Name}")}";
        connection.ExecuteFirst($"DROP INDEX IF EXISTS {name}");
        if (!TryExecute($"CREATE UNIQUE INDEX {name} ON {Quote(root.Name)} ({Quote(Key)})"))
            throw new MergeException(
                $"has several rows with the same {Key} in {root.Name}; delete all but one of each"
            );
    }

    private TableShape? Find(TableShape table) => _existing.FirstOrDefault(one => IsSame(one.Name, table.Name));

    private string? FindConflict(TableShape table)
    {
        if (Find(table) is not { } known)
            return null;
        // The games here may have other numbers than in their sources, so their keys cannot be computed.
        if (table == source.Tree.Root && known.IndexOf(Key) < 0 && HasRows(known))
            return $"the merged database has games, but no column {Key} with their keys; put it back, or name a new database in 'into'";
        const string layout = "its database has another layout than the merged one";
        if (known.Columns.FirstOrDefault(column => column.IsRequired && table.IndexOf(column.Name) < 0) is { } missing)
            return $"{layout}: it lacks {known.Name}.{missing.Name}, which must have a value";
        if (
            table.Columns.FirstOrDefault(column => column.IsRequired && known.IndexOf(column.Name) < 0) is { } added
            && HasRows(known)
        )
            return $"{layout}: {table.Name}.{added.Name} must have a value, which the merged rows lack";
        // If it was renamed, adding it again would leave new games without a value under the new name.
        if (table.Columns.FirstOrDefault(column => IsLost(known, column.Name)) is { } lost)
            return $"{layout}, which has lost its column {known.Name}.{lost.Name}; migrate the source too, or add it again";
        return null;
    }

    private bool HasRows(TableShape table) => connection.Scalar($"SELECT EXISTS (SELECT 1 FROM {table.Quoted})") != 0;

    private bool IsLost(TableShape known, string column) =>
        known.IndexOf(column) < 0
        && Merged.Exists(one => IsSame(one.Table, known.Name) && one.Columns.Any(name => IsSame(name, column)));

    private void Extend(MergedTable table)
    {
        var shape = table.Shape;
        if (Find(shape) is not { } known)
        {
            Create(shape);
            if (
                table.Link is { } link
                && !ReadAll(connection).First(one => IsSame(one.Name, shape.Name)).IsIndexed(link.Columns)
            )
                TryExecute(
                    $"CREATE INDEX main.{Quote($"{MergeMarker.Table}_{shape.Name}")} ON {Quote(shape.Name)} ({Quote(link.Columns)})"
                );
            return;
        }
        foreach (var column in shape.Columns.Where(column => known.IndexOf(column.Name) < 0))
        {
            var add = $"ALTER TABLE {known.Quoted} ADD COLUMN {Declare(column, known.IsStrict)}";
            // Existing rows get the default, as in the application's own migration. SQLite accepts only a constant.
            if (column.Default is null || !TryExecute($"{add} DEFAULT {column.Default}"))
                connection.ExecuteFirst(add);
        }
        foreach (var index in source.IndexesOf(shape))
            TryExecute(index);
    }

    private void Create(TableShape table)
    {
        if (!TryExecute(table.Sql))
        {
            // Its definition needs a function or collation of the application.
            var parts = table.Columns.Select(column => Declare(column, isStrict: false)).ToList();
            if (table.PrimaryKey.Count > 0)
                parts.Add($"PRIMARY KEY ({Quote(table.PrimaryKey)})");
            parts.AddRange(
                table
                    .Indexes.Where(index => index is { IsUnique: true, IsPrimary: false })
                    .Select(index => $"UNIQUE ({Quote(index.Columns)})")
            );
            parts.AddRange(
                table.References.Select(link =>
                    $"FOREIGN KEY ({Quote(link.Columns)}) REFERENCES {Quote(link.Table)}{(link.Referenced.Count > 0 ? $" ({Quote(link.Referenced)})" : "")}"
                )
            );
            var withoutRowId = table is { RowId: null, Numbered: null, PrimaryKey.Count: > 0 } ? " WITHOUT ROWID" : "";
            connection.ExecuteFirst($"CREATE TABLE {table.Quoted} ({string.Join(", ", parts)}){withoutRowId}");
        }
        foreach (var index in source.IndexesOf(table))
            TryExecute(index);
    }

    private void CopyMetadata()
    {
        foreach (var (table, rows) in source.Metadata)
        {
            if (ReadAll(connection).FirstOrDefault(one => IsSame(one.Name, table.Name)) is null)
                Create(table);
            int[] columns = [.. table.Columns.Index().Where(one => !one.Item.IsGenerated).Select(one => one.Index)];
            connection.Execute("SAVEPOINT metadata");
            try
            {
                connection.Execute($"DELETE FROM {table.Quoted}");
                var insert = new BulkInsert(
                    connection,
                    $"INSERT OR ABORT INTO {table.Quoted} ({Quote(columns.Select(at => table.Columns[at].Name))})",
                    columns.Length,
                    rows.Count
                );
                foreach (var row in rows)
                foreach (var column in columns)
                    insert.Add(row[column]);
            }
            catch (StateException failure) when (IsUnsupported(failure))
            {
                // The table has another layout here, and keeps its rows.
                connection.Execute("ROLLBACK TO metadata");
            }
            connection.Execute("RELEASE metadata");
        }
        connection.Execute(
            FormattableString.Invariant(
                $"PRAGMA main.user_version = {source.UserVersion}; PRAGMA main.application_id = {source.ApplicationId}"
            )
        );
        Ledger.WriteValue(connection, Metadata, HashMetadata());
    }

    // Tells whether the application has changed the metadata since it was copied.
    private long HashMetadata()
    {
        var (hash, arena) = ((ulong)connection.Scalar("PRAGMA main.user_version"), new Arena());
        foreach (
            var table in ReadAll(connection)
                .Where(table => TableTree.IsMetadata(table) && source.Tree.IndexOf(table.Name) < 0)
        )
        foreach (var row in SourceDatabase.ReadRows(connection, table, arena))
            hash += row.Aggregate(0UL, (all, cell) => SqlValue.Mix(all + cell.Hash));
        return (long)hash;
    }

    // What cannot be created without the application, or exists under that name, is left out.
    private bool TryExecute(string sql)
    {
        try
        {
            connection.ExecuteFirst(sql);
            return true;
        }
        catch (StateException failure) when (IsUnsupported(failure))
        {
            return false;
        }
    }

    private static bool IsUnsupported(StateException failure) =>
        (failure.Code & 0xff) is SQLitePCL.raw.SQLITE_ERROR or SQLitePCL.raw.SQLITE_CONSTRAINT;

    // The declared type is kept if it is harmless and means the same here.
    private static string Declare(ColumnShape column, bool isStrict)
    {
        var isKept =
            (isStrict ? StrictType() : PlainType()).IsMatch(column.Type)
            && ColumnShape.AffinityOf(column.Type, isStrict) == column.Affinity;
        var type =
            isKept ? column.Type
            : isStrict && column.Affinity != Affinity.Text ? "ANY"
            : ColumnShape.TypeOf(column.Affinity);
        return $"{Quote(column.Name)} {type}".TrimEnd();
    }

    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9_]*( [A-Za-z0-9_]+)*( ?\([0-9]+(, ?[0-9]+)?\))?$")]
    private static partial Regex PlainType();

    [GeneratedRegex("^(INT|INTEGER|REAL|TEXT|BLOB|ANY)$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex StrictType();
}
