using System.Buffers;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// The folded names of all keys of a leg, in blocks of neighbouring keys. A search reads the blocks, which are a small
/// part of the record, and looks up only the keys of those that match. Names of keys that are gone do no harm.
/// </summary>
internal sealed class NameIndex(Connection connection, long leg)
{
    /// <summary>The keys of the leg ?1 from ?2 until before ?3 that are in the baseline or in a snapshot.</summary>
    public const string Keys =
        "SELECT key FROM baseline WHERE leg = ?1 AND key >= ?2 AND key < ?3 "
        + "UNION SELECT key FROM states WHERE leg = ?1 AND key >= ?2 AND key < ?3 ORDER BY 1";

    // A block is split when it has twice as many.
    private const int BlockKeys = 256;

    private readonly List<byte[]> _added = [];

    /// <summary>Notes a new key.</summary>
    public void Add(byte[] key) => _added.Add(key);

    /// <summary>Adds the noted keys to their blocks, after their rows were written.</summary>
    public void Save()
    {
        _added.Sort(static (left, right) => left.AsSpan().SequenceCompareTo(right));
        for (var next = 0; next < _added.Count; )
        {
            var first = StartOf(_added[next]);
            var (end, names) = (EndOf(first), new BlockWriter());
            do names.Add(_added[next++]);
            while (next < _added.Count && _added[next].AsSpan().SequenceCompareTo(end) < 0);
            var append = connection.Prepare(
                "UPDATE name_blocks SET keys = keys + ?3, names = CAST(names || ?4 AS BLOB) "
                    + "WHERE leg = ?1 AND first = ?2 AND keys + ?3 < ?5"
            );
            append.Bind(1, leg).Bind(2, first).Bind(3, names.Count).Bind(4, names.Text).Bind(5, 2 * BlockKeys);
            if (append.Run() == 0)
                Build(first, end);
        }
        _added.Clear();
    }

    /// <summary>Makes all blocks anew.</summary>
    public void Rebuild() => Build([], ScopeRanges.Last);

    /// <summary>Finds the first part of a range whose block has a path that matches.</summary>
    /// <param name="terms">The search.</param>
    /// <param name="first">The first key of the range.</param>
    /// <param name="end">The key behind the range.</param>
    /// <param name="limit">After so many blocks the result is an empty range, at which the search goes on.</param>
    /// <returns>Null if there is none.</returns>
    public KeyRange? Find(SearchTerms terms, byte[] first, byte[] end, int limit)
    {
        var start = StartOf(first);
        var row = connection.Prepare(
            "SELECT first, names FROM name_blocks WHERE leg = ?1 AND first >= ?2 AND first < ?3 ORDER BY first"
        );
        var path = new ArrayBufferWriter<byte>();
        for (row.Bind(1, leg).Bind(2, start).Bind(3, end); row.Step(); limit--)
        {
            if (limit > 0 && !Matches(terms, row.Bytes(1), path))
                continue;
            var block = row.Bytes(0).ToArray();
            row.Reset();
            if (limit == 0)
                return new KeyRange(block, block);
            var next = EndOf(block);
            return new KeyRange(
                block.AsSpan().SequenceCompareTo(first) > 0 ? block : first,
                next.AsSpan().SequenceCompareTo(end) < 0 ? next : end
            );
        }
        return null;
    }

    private static bool Matches(SearchTerms terms, ReadOnlySpan<byte> names, ArrayBufferWriter<byte> path)
    {
        if (!terms.MayMatchIn(names))
            return false;
        ReadOnlySpan<byte> directory = [];
        foreach (var range in names.Split((byte)0))
        {
            var name = names[range];
            if (name is [(byte)'/', .. var whole])
            {
                directory = DirectoryOf(whole);
                name = whole[directory.Length..];
            }
            path.ResetWrittenCount();
            path.Write(directory);
            path.Write(name);
            if (terms.MatchesFolded(path.WrittenSpan))
                return true;
        }
        return false;
    }

    // The key of a directory is its own.
    private static ReadOnlySpan<byte> DirectoryOf(ReadOnlySpan<byte> key) => key[..(key.LastIndexOf((byte)'/') + 1)];

    private byte[] StartOf(byte[] key) =>
        Seek("SELECT first FROM name_blocks WHERE leg = ?1 AND first <= ?2 ORDER BY first DESC LIMIT 1", key) ?? [];

    private byte[] EndOf(byte[] first) =>
        Seek("SELECT first FROM name_blocks WHERE leg = ?1 AND first > ?2 ORDER BY first LIMIT 1", first)
        ?? ScopeRanges.Last;

    private byte[]? Seek(string sql, byte[] key) =>
        connection.Prepare(sql).Bind(1, leg).Bind(2, key).FirstOrDefault(row => row.Bytes(0).ToArray());

    private void Build(byte[] first, byte[] end)
    {
        var delete = connection.Prepare("DELETE FROM name_blocks WHERE leg = ?1 AND first >= ?2 AND first < ?3");
        delete.Bind(1, leg).Bind(2, first).Bind(3, end).Run();
        var names = new BlockWriter();
        for (var row = connection.Prepare(Keys).Bind(1, leg).Bind(2, first).Bind(3, end); row.Step(); )
        {
            if (names.Count == BlockKeys)
            {
                Insert();
                first = row.Bytes(0).ToArray();
            }
            names.Add(row.Bytes(0));
        }
        Insert();

        void Insert()
        {
            var insert = connection.Prepare(
                "INSERT INTO name_blocks (leg, first, keys, names) VALUES (?1, ?2, ?3, ?4)"
            );
            insert.Bind(1, leg).Bind(2, first).Bind(3, names.Count).Bind(4, names.Text).Run();
            names.Clear();
        }
    }

    // The format is described with the table.
    private sealed class BlockWriter
    {
        private readonly ArrayBufferWriter<byte> _text = new();
        private byte[]? _directory;

        public int Count { get; private set; }

        public ReadOnlySpan<byte> Text => _text.WrittenSpan;

        public void Add(ReadOnlySpan<byte> key)
        {
            var directory = DirectoryOf(key);
            if (_directory is not null && directory.SequenceEqual(_directory))
                key = key[directory.Length..];
            else
            {
                _directory = directory.ToArray();
                _text.Write("/"u8);
            }
            NameFolding.Append(key, _text);
            _text.Write("\0"u8);
            Count++;
        }

        public void Clear()
        {
            _text.ResetWrittenCount();
            (_directory, Count) = (null, 0);
        }
    }
}
