using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>The tables that are derived from baseline and states. Runs update them through <see cref="StateTracker"/>.</summary>
internal static class RecordIndexes
{
    /// <summary>Builds those of all legs.</summary>
    public static void Rebuild(Connection connection)
    {
        foreach (var leg in connection.Prepare("SELECT id FROM legs").All(row => row.Int64(0)))
            Rebuild(connection, leg);
    }

    /// <summary>Builds those of a leg whose rows were changed in another way.</summary>
    public static void Rebuild(Connection connection, long leg)
    {
        new NameIndex(connection, leg).Rebuild();
        new DirectorySizes(connection, leg).Rebuild();
    }
}
