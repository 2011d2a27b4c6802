using System.Text.RegularExpressions;
using Holdfast.State.Sqlite;
using static System.FormattableString;
using static Holdfast.State.Merging.TableShape;

namespace Holdfast.State.Merging;

/// <summary>
/// Finds columns that seem to have the numbers of rows, without a foreign key. Their values stay as they are while
/// those rows get new numbers, which is wrong if they are references.
/// </summary>
internal static partial class UndeclaredReferences
{
    private const int Sample = 100;

    /// <summary>One entry for each table of a source that has such columns.</summary>
    public static IEnumerable<LeftOutRows> Find(Connection source, TableTree tree, Func<TableShape, bool> hasRows) =>
        from table in tree.Tables
        where hasRows(table.Shape)
        let doubts = (
            from column in table.Content.Where(at => table.Numbers[at] < 0).Select(at => table.Shape.Columns[at])
            where column.Affinity is Affinity.Numeric or Affinity.None
            let other = FindTable(source, tree, table, column.Name)
            where other is not null
            select $"{column.Name} keeps its values, while {other.Shape.Name} gets new numbers"
        ).ToList()
        where doubts.Count > 0
        select new LeftOutRows(
            table.Shape.Name,
            0,
            $"{string.Join("; ", doubts)}. If it refers to that, declare the foreign key in a source"
        );

    private static MergedTable? FindTable(Connection source, TableTree tree, MergedTable table, string column)
    {
        var numbered = Array.FindAll(tree.Tables, other => other.OwnNumber >= 0);
        if (Array.Find(numbered, other => other != table && IsNamedAfter(column, other.Shape.Name)) is { } named)
            return named;
        var isMapped = table.References.Any(link => link.Columns.Any(one => IsSame(one, column)));
        return isMapped || !IsLikeReference().IsMatch(column)
            ? null
            : numbered
                .OrderBy(other => (other != table, other.Link is not null))
                .FirstOrDefault(other => HasNumbersOf(source, table, column, other));
    }

    private static bool IsNamedAfter(string column, string table) =>
        column.EndsWith("_id", StringComparison.OrdinalIgnoreCase)
        && column[..^3] is var one
        && new[] { one, $"{one}s", $"{one}es", $"{one.TrimEnd('y')}ies" }.Any(name =>
            $"_{name}".EndsWith($"_{table}", StringComparison.OrdinalIgnoreCase)
        );

    // Whether each of its latest positive numbers is that of a row, of the same game if that row belongs to one.
    private static bool HasNumbersOf(Connection source, MergedTable table, string column, MergedTable other)
    {
        var (own, theirs) = other.Link switch
        {
            null => ([], []),
            var link when other.Parent == table.Parent => (table.Link!.Columns, link.Columns),
            var link when link.Table == table.Shape.Name => (link.Referenced, link.Columns),
            _ => ((IReadOnlyList<string>)[], (IReadOnlyList<string>)[]),
        };
        var isSameGame = own.Zip(theirs, (one, two) => $" AND o.{Quote(two)} = t.{Quote(one)} COLLATE BINARY");
        var values = own.Append(column).Select(name => $"{Quote(name)} COLLATE BINARY AS {Quote(name)}");
        var order = table.Shape.RowId is { } number ? $"ORDER BY {number} DESC" : "";
        return source.Scalar(
                Invariant(
                    $"""
                    SELECT min(EXISTS (SELECT 1 FROM {other.Shape.Quoted} o
                        WHERE o.{Quote(other.Shape.Numbered!)} = t.{Quote(column)}{string.Concat(isSameGame)})) IS 1
                    FROM (SELECT {string.Join(", ", values)} FROM {table.Shape.Quoted} {order} LIMIT {Sample}) t
                    WHERE t.{Quote(column)} > 0
                    """
                )
            ) != 0;
    }

    [GeneratedRegex("[a-z]Id$|(?i:_(id|ref|fk)$|^(parent|prev|previous|next)(_|$))", RegexOptions.CultureInvariant)]
    private static partial Regex IsLikeReference();
}
