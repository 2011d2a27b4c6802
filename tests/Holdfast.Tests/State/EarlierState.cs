using Holdfast.State;
using Holdfast.State.Sqlite;

namespace Holdfast.Tests.State;

/// <summary>Writes a state with the schema of an earlier version.</summary>
internal static class EarlierState
{
    public static void Write(string directory, int version, Action<Connection> fill)
    {
        var path = Path.Combine(directory, "state.db");
        StateDirectory.Prepare(directory);
        StateDirectory.MakeFile(path);
        using var connection = Connection.Open(path, readOnly: false);
        using var transaction = connection.Begin();
        foreach (var migration in Migration.All.Take(version))
            connection.Execute(migration.Sql);
        fill(connection);
        connection.Execute($"PRAGMA application_id = {0x486f6c64}; PRAGMA user_version = {version}");
        transaction.Commit();
    }

    /// <summary>Adds a run of the job "mirror" from "lab" to "legacy", whose id is its number.</summary>
    public static void AddRun(Connection connection, int number, string state, string assignments)
    {
        var counts = connection.Column(
            "SELECT name FROM pragma_table_info('runs') WHERE \"notnull\" AND type = 'INTEGER' AND NOT pk"
        );
        connection.Execute(
            $"""
            INSERT INTO runs (number, id, job, kind, source, destination, trigger, state, started, {string.Join(
                ", ",
                counts
            )})
            VALUES ({number}, '{number}', 'mirror', 'mirror', 'lab', 'legacy', 'command', 'running',
              '2026-11-21T05:45:{number:00}.0000000Z', {string.Join(", ", counts.Select(_ => "0"))});
            UPDATE runs SET state = '{state}', {assignments} WHERE number = {number}
            """
        );
    }
}
