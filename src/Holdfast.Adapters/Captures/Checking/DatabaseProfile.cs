namespace Holdfast.Adapters.Captures.Checking;

/// <summary>A table or index as the schema names it.</summary>
/// <param name="Root">Number of its first page.</param>
/// <param name="Table">A hash of the name of its table.</param>
internal readonly record struct TreeName(uint Root, ulong Table);

/// <summary>A tree of a database as it was found.</summary>
/// <param name="Root">Number of its first page.</param>
/// <param name="Table">A hash of the name of its table.</param>
/// <param name="IsTable">Whether it has row numbers.</param>
/// <param name="Rows">Number of its rows.</param>
/// <param name="Shape">Types of the values in it.</param>
internal readonly record struct FoundTree(uint Root, ulong Table, bool IsTable, long Rows, RowShape Shape);

/// <summary>A database whose pages are all valid.</summary>
/// <param name="Schema">A hash of its schema.</param>
/// <param name="Trees">Its tables and indexes.</param>
internal sealed record FoundDatabase(UInt128 Schema, IReadOnlyList<FoundTree> Trees)
{
    /// <summary>Whether each index has as many rows as its table. A partial index need not have.</summary>
    public bool HasFullIndexes => Trees.GroupBy(tree => tree.Table).All(trees => trees.All(tree => tree.Rows == trees.First().Rows));
}

/// <summary>
/// What all states of a database had in common that SQLite found intact. A later state with valid pages that has this in common with them is intact as well: its rows have
/// no types that the schema forbids, such as NULL in a column that is NOT NULL, and its indexes have as many rows as their tables.
/// </summary>
internal sealed class DatabaseProfile
{
    private readonly UInt128 _schema;
    private readonly Dictionary<uint, (bool IsTable, int Group, RowShape Shape)> _trees;

    private DatabaseProfile(UInt128 schema, Dictionary<uint, (bool IsTable, int Group, RowShape Shape)> trees) => (_schema, _trees) = (schema, trees);

    /// <summary>Adds a state that SQLite found intact.</summary>
    /// <param name="known">What earlier ones had in common; null if there were none.</param>
    /// <param name="found">The state.</param>
    public static DatabaseProfile With(DatabaseProfile? known, FoundDatabase found)
    {
        if (known?._schema != found.Schema) known = null;
        // Trees that always had the same number of rows are in one group.
        var groups = new Dictionary<(int Before, long Rows), int>();
        var trees = new Dictionary<uint, (bool, int, RowShape)>();
        foreach (var tree in found.Trees)
        {
            var before = known?._trees[tree.Root];
            var key = (before?.Group ?? 0, tree.Rows);
            if (!groups.TryGetValue(key, out var group)) groups.Add(key, group = groups.Count);
            trees.Add(tree.Root, (tree.IsTable, group, tree.Shape | (before?.Shape ?? default)));
        }
        return new DatabaseProfile(found.Schema, trees);
    }

    /// <summary>Whether a state has in common with the earlier ones what these had in common.</summary>
    public bool Includes(FoundDatabase found)
    {
        if (found.Schema != _schema) return false;
        var rows = new Dictionary<int, long>();
        foreach (var tree in found.Trees)
        {
            var known = _trees[tree.Root];
            if (known.IsTable != tree.IsTable || !known.Shape.Includes(tree.Shape)) return false;
            if (!rows.TryAdd(known.Group, tree.Rows) && rows[known.Group] != tree.Rows) return false;
        }
        return true;
    }
}
