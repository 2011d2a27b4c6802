using System.Globalization;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Brings a database to the latest schema: a new one at once, an older one step by step after a copy of it was made.</summary>
internal sealed class Migrator(string path, string schema, IReadOnlyList<Migration> migrations)
{
    // Only copies made before a migration have this table: somebody went back to an earlier program with one, and it has been in use since.
    private const string Mark = "copy_before_migration";

    // Runs since the migration are known to the stores alone. Their catalogs tell what was done, and this machine may go on there.
    private const string Resumption =
        "DELETE FROM catalogs; "
        + "INSERT INTO takeovers (store, same_machine) SELECT DISTINCT name, 1 FROM stores WHERE uuid IN (SELECT destination_uuid FROM legs) ON CONFLICT DO NOTHING";

    // "Hold": tells our database from any other that lies under its name.
    private const int ApplicationId = 0x486f6c64;

    private int Latest => migrations[^1].Version;

    /// <summary>Does what is to be done.</summary>
    /// <exception cref="StateException">The database is newer than this program, or is not ours.</exception>
    public void Migrate(Connection connection)
    {
        if (Check(connection) == 0)
        {
            Make(connection);
            return;
        }
        var version = Version(connection);
        // Copies of earlier programs have no mark.
        var isResumed = IsMarked(connection) || (version < Latest && File.Exists(CopyOf(version)));
        if (version < Latest)
        {
            Backup(connection, version);
            Upgrade(connection);
        }
        if (isResumed) Resume(connection);
    }

    /// <summary>Applies the migrations that a database lacks, without a copy of it.</summary>
    public void Upgrade(Connection connection)
    {
        foreach (var migration in migrations) Apply(connection, migration);
    }

    /// <summary>The version of a database this program can work with or migrate.</summary>
    /// <exception cref="StateException">It cannot.</exception>
    public int Check(Connection connection)
    {
        var (version, application) = (Version(connection), connection.Scalar("PRAGMA application_id"));
        if (application != ApplicationId && (application != 0 || version != 0 || connection.Scalar("SELECT count(*) FROM sqlite_schema") != 0))
            throw new StateException($"{path} is the database of another program; it was not changed");
        return version <= Latest
            ? version
            : throw new StateException($"{path} has schema version {version}, but this release supports versions up to {Latest}. Use the newer Holdfast that wrote it, or restore the copy made before its migration.");
    }

    private static bool IsMarked(Connection connection) => connection.Scalar($"SELECT count(*) FROM sqlite_schema WHERE name = '{Mark}'") > 0;

    private static void Resume(Connection connection)
    {
        using var transaction = connection.Begin();
        connection.Execute($"DROP TABLE IF EXISTS {Mark}");
        // A registry has no records of stores.
        if (connection.Scalar("SELECT count(*) FROM sqlite_schema WHERE name = 'catalogs'") > 0) connection.Execute(Resumption);
        transaction.Commit();
    }

    private string CopyOf(int version) => string.Create(CultureInfo.InvariantCulture, $"{path}.v{version}");

    private static int Version(Connection connection) => (int)connection.Scalar("PRAGMA user_version");

    private static void SetVersion(Connection connection, int version) => connection.Execute(string.Create(CultureInfo.InvariantCulture, $"PRAGMA user_version = {version}"));

    private void Make(Connection connection)
    {
        using var transaction = connection.Begin();
        // Another process may have made it while this one waited for its turn.
        if (Version(connection) != 0) return;
        connection.Execute(schema);
        connection.Execute(string.Create(CultureInfo.InvariantCulture, $"PRAGMA application_id = {ApplicationId}"));
        SetVersion(connection, Latest);
        transaction.Commit();
    }

    private static void Apply(Connection connection, Migration migration)
    {
        using var transaction = connection.Begin();
        if (Version(connection) >= migration.Version) return;
        connection.Execute(migration.Sql);
        migration.Convert?.Invoke(connection);
        SetVersion(connection, migration.Version);
        transaction.Commit();
    }

    /// <summary>Copies the database beside itself, whole and durable before anything is changed.</summary>
    private void Backup(Connection connection, int version)
    {
        var target = CopyOf(version);
        var half = target + ".part";
        File.Delete(half);
        connection.SnapshotInto(half);
        using (var copy = Connection.Open(half, readOnly: false)) copy.Execute($"CREATE TABLE IF NOT EXISTS {Mark} (version INTEGER) STRICT");
        File.Move(half, target, overwrite: true);
        Posix.Sync(Path.GetDirectoryName(target)!);
    }
}
