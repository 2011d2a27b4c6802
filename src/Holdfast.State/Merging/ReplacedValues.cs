using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>Why a value is not, or no longer, in its table.</summary>
internal enum Displacement
{
    /// <summary>Its source has changed it.</summary>
    Corrected,

    /// <summary>Its source has deleted it or its row.</summary>
    Deleted,

    /// <summary>Another recording of the game has taken its place.</summary>
    Replaced,

    /// <summary>It was not merged, because the merged game has another value that stays.</summary>
    Contradicted,
}

/// <summary>
/// The table in which a merged database keeps each value that merging overwrites. Nothing tells for sure whether a
/// change is a correction, an older copy or another game, so a wrong guess must not destroy anything.
/// </summary>
internal sealed class ReplacedValues(Connection connection)
{
    public const string Table = "holdfast_replaced";

    private const string IsDoubtful = "kind != 'corrected'";
    private static readonly string[] Causes = ["corrected", "deleted", "replaced", "contradicted"];

    public static void Create(Connection connection) =>
        connection.Execute(
            $"""
            CREATE TABLE IF NOT EXISTS main.{Table} (
                subject, name TEXT, position INTEGER, column TEXT, value, kind TEXT, time TEXT);
            CREATE INDEX IF NOT EXISTS main.{Table}_doubtful ON {Table} (kind) WHERE {IsDoubtful};
            """
        );

    /// <summary>Counts all values, and those that were not simply corrected.</summary>
    public static (long All, long Doubtful) Count(Connection connection) =>
        connection.Scalar($"SELECT count(*) FROM main.sqlite_schema WHERE name = '{Table}'") == 0
            ? default
            : (
                connection.Scalar($"SELECT count(*) FROM main.{Table}"),
                connection.Scalar($"SELECT count(*) FROM main.{Table} WHERE {IsDoubtful}")
            );

    /// <summary>Keeps a value of the row at a position in a game, in the caller's transaction.</summary>
    public void Add(SqlValue subject, TableShape table, int position, int column, SqlValue value, Displacement cause)
    {
        if (value.IsNull)
            return;
        var insert = connection.Prepare($"INSERT INTO main.{Table} VALUES (?1, ?2, ?3, ?4, ?5, ?6, datetime())");
        subject.Bind(insert, 1);
        value.Bind(insert, 5);
        insert.Bind(2, table.Name).Bind(3, (long)position).Bind(4, table.Columns[column].Name);
        insert.Bind(6, Causes[(int)cause]).Run();
    }
}
