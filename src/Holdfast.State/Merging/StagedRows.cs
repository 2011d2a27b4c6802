using System.Globalization;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>
/// Temporary copies of some rows with everything that belongs to them. What is read from a database is copied first, so that no lock on it is held
/// while another one is written. Each merged row has a number, which its copies in all tables have as well.
/// </summary>
/// <param name="connection">The connection.</param>
/// <param name="tree">The tables.</param>
/// <param name="schema">The name of the database in the connection.</param>
/// <param name="prefix">Begins the names of the temporary tables.</param>
internal sealed class StagedRows(Connection connection, TableTree tree, string schema, string prefix)
{
    /// <summary>The tables that were copied.</summary>
    public TableTree Tree => tree;

    /// <summary>Creates the empty temporary tables.</summary>
    public void Create()
    {
        for (var i = 0; i < tree.Members.Count; i++)
        {
            connection.Execute($"DROP TABLE IF EXISTS temp.{Table(i)}");
            // Columns without a type keep values as they are.
            connection.Execute($"CREATE TEMP TABLE {Table(i)}(n INTEGER{(i == 0 ? " PRIMARY KEY" : "")}, {string.Join(", ", tree.Members[i].Shape.Columns.Select((_, column) => Column(column)))})");
            if (i > 0) connection.Execute($"CREATE INDEX temp.{Table(i)}_n ON {Table(i)}(n)");
        }
    }

    /// <summary>Name of the copy of a table.</summary>
    public string Table(int member) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{member}");

    /// <summary>Name of a column of a copy.</summary>
    public static string Column(int column) => string.Create(CultureInfo.InvariantCulture, $"c{column}");

    /// <summary>Copies rows.</summary>
    /// <param name="selection">What follows <c>SELECT number, columns</c> for the table with the key; in it, the table is called by its own name.</param>
    /// <param name="number">The number of a row.</param>
    /// <returns>Number of rows in the table with the key.</returns>
    public int Fill(string number, string selection)
    {
        for (var i = 0; i < tree.Members.Count; i++) connection.Prepare($"DELETE FROM temp.{Table(i)}").Run();
        var root = TableShape.Quote(tree.Root.Name);
        var count = connection.Prepare($"INSERT INTO temp.{Table(0)} SELECT {number}, {Columns(0, $"{schema}.{root}")} {selection}").Run();
        if (count == 0) return 0;
        for (var i = 1; i < tree.Members.Count; i++) connection.Prepare(FillSql(i)).Run();
        return count;
    }

    /// <summary>The ranks of the copied rows by their numbers.</summary>
    /// <param name="condition">Which of them, as a condition on <c>n</c>.</param>
    public Dictionary<long, ContentRank> Rank(string condition)
    {
        var ranks = new Dictionary<long, ContentRank>();
        for (var i = 0; i < tree.Members.Count; i++)
        {
            var (shape, numbers) = (tree.Members[i].Shape, tree.Members[i].Numbers);
            // Numbers that databases assign themselves are no content.
            var hasher = new RowHasher(shape.Name, shape.Columns.Select((column, at) => (column.Name, At: at)).Where(column => numbers[column.At] < 0).Select(column => (column.Name, column.At + 1)));
            var (rows, table) = (connection.Prepare($"SELECT * FROM temp.{Table(i)} WHERE {condition}"), new Dictionary<long, ContentRank>());
            while (rows.Step())
            {
                var (n, hash) = (rows.Int64(0), hasher.Hash(rows, out var values));
                var rank = table.GetValueOrDefault(n);
                table[n] = rank with { Rows = rank.Rows + 1, Values = rank.Values + values, Hash = unchecked(rank.Hash + hash) };
            }
            foreach (var (n, rank) in table) ranks[n] = ranks.GetValueOrDefault(n).With(rank);
        }
        return ranks;
    }

    // The smaller side is read first. Where the foreign key has no index, the other table is read once as a whole, and rows here are found by an index that SQLite
    // makes for the statement; it can only do so if the value that is looked for has no type of its own, hence the plus.
    private string FillSql(int member)
    {
        var (shape, parent, link) = (tree.Members[member].Shape, tree.Members[member].Parent, tree.Members[member].Link!);
        var other = tree.Members[parent].Shape;
        var isIndexed = shape.IsIndexed(link.Columns);
        var on = string.Join(" AND ", link.Columns.Select((column, i) => Refers(shape.Columns[shape.IndexOf(column)], other, other.IndexOf(link.Referenced[i]), isIndexed)));
        var (outer, inner) = ($"temp.{Table(parent)} p", $"{schema}.{TableShape.Quote(shape.Name)} d");
        if (!isIndexed) (outer, inner) = (inner, outer);
        return $"INSERT INTO temp.{Table(member)} SELECT p.n, {Columns(member, "d")} FROM {outer} CROSS JOIN {inner} ON {on}";
    }

    // As in a foreign key, the number 7 and the text '7' are the same if the two columns have different types.
    private static string Refers(ColumnShape column, TableShape parent, int referenced, bool isIndexed)
    {
        var (value, key, affinity) = ($"d.{TableShape.Quote(column.Name)}", $"p.{Column(referenced)}", parent.Columns[referenced].Affinity);
        if (affinity is null || affinity == column.Affinity) return $"{(isIndexed ? "" : "+")}{value} = {key}";
        var isConvertible = affinity == "TEXT" ? $"typeof({value}) IN ('integer', 'real')" : $"{value} = CAST({value} AS NUMERIC)";
        var converted = $"CASE WHEN {isConvertible} THEN CAST({value} AS {affinity}) ELSE {value} END = {key}";
        return isIndexed ? $"{value} IN (CAST({key} AS TEXT), CAST({key} AS NUMERIC), {key}) AND {converted}" : converted;
    }

    private string Columns(int member, string table) => string.Join(", ", tree.Members[member].Shape.Columns.Select(column => $"{table}.{TableShape.Quote(column.Name)}"));
}
