using Holdfast.State.Sqlite;
using static System.FormattableString;
using static Holdfast.State.Merging.TableShape;

namespace Holdfast.State.Merging;

/// <summary>
/// Merged rows that have no rows in the largest table that refers to them, such as games without moves.
/// </summary>
/// <param name="Table">That table.</param>
/// <param name="Count">Number of rows that have none.</param>
/// <param name="Checked">Number of rows that were looked at.</param>
public sealed record EmptyRows(string Table, long Count, long Checked)
{
    /// <summary>
    /// Looks for them among the rows that were merged last. Those that the condition accepts are intended.
    /// </summary>
    /// <param name="merged">The merged database.</param>
    /// <param name="rule">What is merged.</param>
    /// <param name="latest">How many rows are looked at.</param>
    /// <returns>Null when there are none.</returns>
    internal static EmptyRows? Find(Connection merged, MergeRule rule, long latest)
    {
        if (TableTree.Build(ReadAll(merged), rule, []) is not { Root.RowId: { } number } tree)
            return null;
        // The highest number stands for the number of rows, which takes long to count.
        var names = MergeMarker.Read(merged) is { HasLedger: true }
            ? Ledger.ReadMembers(merged).ToHashSet(StringComparer.OrdinalIgnoreCase)
            : null;
        var largest = tree
            .Tables.Where(member =>
                member is { Parent: 0, Shape.RowId: not null }
                && member.Shape.IsIndexed(member.Link!.Columns)
                && names?.Contains(member.Shape.Name) != false
            )
            .MaxBy(member =>
                merged.Scalar($"SELECT coalesce(max({member.Shape.RowId}), 0) FROM {member.Shape.Quoted}")
            );
        if (largest is not { Link: { } link })
            return null;
        var root = tree.Root.Quoted;
        var recent = Invariant(
            $"FROM {root} WHERE {number} >= (SELECT min(n) FROM (SELECT {number} AS n FROM {root} ORDER BY 1 DESC LIMIT {latest}))"
        );
        var belongs = string.Join(
            " AND ",
            link.Columns.Select((column, i) => $"d.{Quote(column)} = {root}.{Quote(link.Referenced[i])}")
        );
        var isEmpty = $"NOT EXISTS (SELECT 1 FROM {largest.Shape.Quoted} d WHERE {belongs})";
        try
        {
            var count = merged.Scalar(
                $"SELECT count(*) {recent} AND CASE WHEN {isEmpty} THEN ({rule.Where ?? "0"}\n) IS NOT TRUE END"
            );
            return count == 0
                ? null
                : new EmptyRows(largest.Shape.Name, count, merged.Scalar($"SELECT count(*) {recent}"));
        }
        catch (StateException failure)
            when ((failure.Code & 0xff) == SQLitePCL.raw.SQLITE_ERROR && rule.Where is not null)
        {
            // The condition needs something that only the sources have.
            return null;
        }
    }
}
