using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Which files of a baseline are settled. Triggers of the schema remove a row when one of the baseline in its range changes.</summary>
internal static class SettledRows
{
    /// <summary>Rows from a key on, in order. They do not overlap.</summary>
    public static List<SettledFiles> Read(Connection connection, long leg, ReadOnlySpan<byte> from, int limit) =>
        connection.Prepare("SELECT first, last, files, source_digest, destination_digest FROM settled_files WHERE leg = ?1 AND first >= ?2 ORDER BY first LIMIT ?3")
            .Bind(1, leg).Bind(2, from).Bind(3, limit)
            .All(row => new SettledFiles(Values.Path(row.Bytes(0)), Values.Path(row.Bytes(1)), row.Int32(2), row.Memory(3), row.Memory(4)));

    /// <summary>Adds rows in place of those that they overlap.</summary>
    public static void Add(Connection connection, long leg, IReadOnlyList<SettledFiles> files)
    {
        var deleteAround = connection.Prepare("DELETE FROM settled_files WHERE leg = ?1 AND first = (SELECT max(first) FROM settled_files WHERE leg = ?1 AND first <= ?2) AND last >= ?2");
        var deleteWithin = connection.Prepare("DELETE FROM settled_files WHERE leg = ?1 AND first BETWEEN ?2 AND ?3");
        var insert = connection.Prepare("INSERT INTO settled_files (leg, first, last, files, source_digest, destination_digest) VALUES (?1, ?2, ?3, ?4, ?5, ?6)");
        foreach (var settled in files)
        {
            deleteAround.Bind(1, leg).Bind(2, settled.First.Bytes).Run();
            deleteWithin.Bind(1, leg).Bind(2, settled.First.Bytes).Bind(3, settled.Last.Bytes).Run();
            insert.Bind(1, leg).Bind(2, settled.First.Bytes).Bind(3, settled.Last.Bytes).Bind(4, settled.Count).Bind(5, settled.SourceDigest.Span).Bind(6, settled.DestinationDigest.Span).Run();
        }
    }
}
