using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>
/// What the notes of a version without a ledger say about a source. A game that was merged then and is missing now was
/// deleted by the application. They are read until the source has notes of its own, and never written.
/// </summary>
internal sealed class EarlierNotes
{
    private const int LongsPerRow = 3;
    private readonly List<MergeMarker> _targets = [];
    private readonly HashSet<ulong> _rejected = [];
    private readonly HashSet<long> _recent = [];
    private long _upTo = long.MinValue;

    /// <summary>Whether the source has not changed since all of it was merged.</summary>
    public bool IsUnchanged { get; private set; }

    /// <summary>Whether the source is still the database that was merged.</summary>
    public bool IsContinued { get; private set; }

    /// <summary>Reads them; null if there are none, or none that can be trusted.</summary>
    public static EarlierNotes? Read(MergePlaces places, MergeRule rule, MergeSource file, SourceDatabase source)
    {
        var name = places.Store.Length == 0 ? "merged.db" : $"merged.{places.Store}.db";
        if (!File.Exists($"{places.Notes}/{name}"))
            return null;
        var notes = new EarlierNotes();
        long[] recent;
        long after;
        try
        {
            using var connection = Connection.OpenForeign(MergePlaces.Uri(places.Notes, name, "ro"), places.FileSystem);
            var row = connection
                .Prepare("SELECT stamp, after, recent FROM source, rule WHERE path = ?1 AND text = ?2")
                .Bind(1, file.Path.Bytes)
                .Bind(2, rule.Text);
            if (!row.Step())
                return null;
            (notes.IsUnchanged, after, recent) = (
                file.Stamp.Length > 0 && row.Text(0) == file.Stamp,
                row.Int64(1),
                MemoryMarshal.Cast<byte, long>(row.Bytes(2)).ToArray()
            );
            notes.ReadTables(connection, file);
        }
        catch (StateException)
        {
            // Without them, games that the application has deleted come back once. None is lost.
            return null;
        }
        // The last rows are there as the hash of their key, their number, and the hash of their content.
        notes._recent.UnionWith(recent.Where((_, i) => i % LongsPerRow == 0));
        notes.IsContinued =
            recent.Length > 0
            && source.Tree.Root.RowId is not null
            && source.FindKey(recent[1]) is { } key
            && HashOf(key.ToValue(new Arena())) == recent[0];
        // An application that numbers rows itself may have inserted some before these.
        if (notes.IsContinued && source.Tree.Root.Numbered is null)
            notes._upTo = after;
        return notes;
    }

    /// <summary>Whether a merged database has everything that these notes call merged.</summary>
    public bool WroteTo(MergeMarker marker) => _targets.Exists(marker.Continues);

    public bool HasMerged(Game game) =>
        !_rejected.Contains(game.Key.Hash) && (game.RowId(0, 0) <= _upTo || _recent.Contains(HashOf(game.Key)));

    private void ReadTables(Connection connection, MergeSource file)
    {
        var arena = new Arena();
        for (
            var keys = connection.Prepare("SELECT key FROM rejected WHERE path = ?1").Bind(1, file.Path.Bytes);
            keys.Step();

        )
            _rejected.Add(SqlValue.Read(keys, 0, arena, null).Hash);
        for (var targets = connection.Prepare("SELECT id, changes FROM target"); targets.Step(); )
            _targets.Add(new MergeMarker(targets.Text(0), targets.Int64(1)));
    }

    // Two empty names, the kind of value, and an integer or the length of the bytes that follow.
    private static long HashOf(SqlValue key)
    {
        var isNumber = key.Type is SqlType.Integer or SqlType.Real;
        byte[] bytes =
        [
            0,
            0,
            isNumber ? (byte)key.Type : (byte)3,
            .. new byte[sizeof(long)],
            .. isNumber ? [] : key.Bytes,
        ];
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(3), isNumber ? key.Number : key.Bytes.Length);
        return BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(bytes));
    }
}
