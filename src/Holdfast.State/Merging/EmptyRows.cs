using System.Globalization;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>Merged rows that have no rows in the largest table that refers to them, such as games without moves.</summary>
/// <param name="Table">That table.</param>
/// <param name="Count">Number of rows that have none.</param>
/// <param name="Checked">Number of rows that were looked at.</param>
public sealed record EmptyRows(string Table, long Count, long Checked)
{
    /// <summary>Looks for them among the rows that were merged last.</summary>
    /// <param name="merged">The merged database.</param>
    /// <param name="rule">What is merged.</param>
    /// <param name="latest">How many rows are looked at.</param>
    /// <returns>Null when there are none.</returns>
    internal static EmptyRows? Find(Connection merged, MergeRule rule, long latest)
    {
        if (TableTree.Build(TableShape.ReadAll(merged, "main"), rule, []) is not { Root.RowId: { } number } tree) return null;
        // The highest number stands for the number of rows, which takes long to count.
        var largest = tree.Members.Where(member => member is { Parent: 0, Shape.RowId: not null })
            .MaxBy(member => merged.Scalar($"SELECT coalesce(max({member.Shape.RowId}), 0) FROM {TableShape.Quote(member.Shape.Name)}"));
        if (largest is not { Link: { } link }) return null;
        var rows = string.Create(CultureInfo.InvariantCulture, $"(SELECT {TableShape.Quote(link.Referenced)} FROM {TableShape.Quote(tree.Root.Name)} ORDER BY {number} DESC LIMIT {latest})");
        var belongs = string.Join(" AND ", link.Columns.Select((column, i) => $"d.{TableShape.Quote(column)} = r.{TableShape.Quote(link.Referenced[i])}"));
        var count = merged.Scalar($"SELECT count(*) FROM {rows} r WHERE NOT EXISTS (SELECT 1 FROM {TableShape.Quote(largest.Shape.Name)} d WHERE {belongs})");
        return count == 0 ? null : new EmptyRows(largest.Shape.Name, count, merged.Scalar($"SELECT count(*) FROM {rows}"));
    }
}
