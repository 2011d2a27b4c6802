namespace Holdfast.State.Sqlite;

/// <summary>Reads the rows of a statement, and resets it: a statement that is left in a row keeps its read transaction.</summary>
internal static class StatementRows
{
    public static List<T> All<T>(this Statement statement, Func<Statement, T> read)
    {
        var rows = new List<T>();
        while (statement.Step())
            rows.Add(read(statement));
        return rows;
    }

    public static T? FirstOrDefault<T>(this Statement statement, Func<Statement, T> read)
        where T : class
    {
        if (!statement.Step())
            return null;
        try
        {
            return read(statement);
        }
        finally
        {
            statement.Reset();
        }
    }

    public static bool Any(this Statement statement)
    {
        var hasRow = statement.Step();
        statement.Reset();
        return hasRow;
    }
}
