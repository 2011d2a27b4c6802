using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Copies of our own databases.</summary>
internal static class DatabaseCopy
{
    /// <summary>Copies the database as it is at one moment into a file for the owner alone, durable on return.</summary>
    public static void SnapshotInto(this Connection connection, string file)
    {
        StateDirectory.MakeFile(file);
        connection.Prepare("VACUUM INTO ?1").Bind(1, file).Run();
        // SQLite writes a large copy before its first page, which says that there are checksums.
        PageChecksums.UpdateFile(file);
        Posix.Sync(file);
    }

    /// <summary>Gives checksums to the pages of a database that has none. Nobody else may write to it meanwhile.</summary>
    public static void AddChecksums(string path)
    {
        using var database = Connection.Open(path, readOnly: false);
        _ = database.Scalar("SELECT count(*) FROM sqlite_schema");
        if (database.ReserveBytes(PageChecksums.Reserved) >= PageChecksums.Reserved) return;
        var copy = path + ".part";
        File.Delete(copy);
        try
        {
            database.SnapshotInto(copy);
            using var source = Connection.Open(copy, readOnly: true);
            database.ReplaceWith(source);
        }
        finally
        {
            File.Delete(copy);
        }
    }
}
