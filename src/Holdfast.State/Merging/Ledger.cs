using System.Buffers;
using System.Runtime.InteropServices;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>What was merged under a key. Databases are named by <see cref="SourceOrigins"/>; 0 is none.</summary>
/// <param name="First">The incarnation that had the game first. In others it is a duplicate.</param>
/// <param name="Origin">The database that the merged recording came from.</param>
/// <param name="Hash">The hash of that recording; null for a game that was there before the ledger.</param>
/// <param name="Size">The size of that recording.</param>
internal sealed record LedgerEntry(long First, long Origin, long? Hash, GameSize Size)
{
    private const int MaxOthers = 32;

    /// <summary>Whether its database had other values for it when it looked like an older copy of itself.</summary>
    public bool IsDoubted { get; init; }

    /// <summary>Whether its database lacked its last rows when it may have been an older copy of itself.</summary>
    public bool WasShortened { get; init; }

    /// <summary>Hashes of other recordings, which were outdated or less complete.</summary>
    public long[] Others { get; init; } = [];

    public LedgerEntry WithOther(long? hash) =>
        hash is { } other && !Others.Contains(other)
            ? this with
            {
                Others = [.. Others.TakeLast(MaxOthers - 1), other],
            }
            : this;
}

/// <summary>
/// The tables in which a merged database remembers what was merged into it. They change in the transactions that change
/// the games, and are copied and restored with them. No column is named like a usual key, because applications delete
/// from all tables that have one.
/// </summary>
internal sealed class Ledger(Connection connection, TableTree tree, string keyTable)
{
    public static readonly HashSet<string> Tables = new(StringComparer.OrdinalIgnoreCase)
    {
        MergeMarker.Table,
        "holdfast_references",
        "holdfast_ledger",
        "holdfast_layouts",
        "holdfast_shared",
        "holdfast_values",
        ReplacedValues.Table,
        MetadataRows.Table,
    };

    /// <summary>The name of the value that tells how often the database was changed before it got its ledger.</summary>
    public const string Adopted = "changes before the ledger";

    // In the column "corrected". Other values have no effect.
    private const long Doubted = 2;
    private const long Shortened = 3;
    private const string LastEntry = "last entry";
    private const string SharedTable = "shared table ";
    private const string Columns = "first, origin, hash, longest, total, filled, corrected, others";
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly string _layout = Fingerprint.LayoutOf(tree);
    private readonly Dictionary<long, (string, string[])[]> _layouts = [];
    private readonly string _exists = $"SELECT 1 FROM {keyTable} = ?1";
    private long _layoutId;

    /// <summary>How often it was written. No game changes without its entry.</summary>
    public int Writes { get; private set; }

    private static void Create(Connection connection) =>
        connection.Execute(
            """
            CREATE TABLE IF NOT EXISTS main.holdfast_references (name TEXT, column TEXT, other TEXT, number TEXT, PRIMARY KEY (name, column));
            CREATE TABLE IF NOT EXISTS main.holdfast_ledger (
                subject NOT NULL UNIQUE, first INTEGER, origin INTEGER, hash INTEGER, longest INTEGER, total INTEGER, filled INTEGER,
                corrected INTEGER, others BLOB, layout INTEGER, fingerprint BLOB);
            CREATE TABLE IF NOT EXISTS main.holdfast_layouts (number INTEGER PRIMARY KEY, names TEXT NOT NULL);
            CREATE TABLE IF NOT EXISTS main.holdfast_shared (
                subject INTEGER PRIMARY KEY, number INTEGER, origin INTEGER, fingerprint BLOB);
            CREATE TABLE IF NOT EXISTS main.holdfast_values (subject TEXT PRIMARY KEY, value INTEGER) WITHOUT ROWID;
            """
        );

    /// <summary>Marks a database as a merged one, and enters the games that it has.</summary>
    public static void Adopt(Connection connection, MergeRule rule, string id, bool hasGames)
    {
        MergeMarker.Write(connection, id);
        Create(connection);
        WriteValue(connection, Adopted, MergeMarker.Read(connection)!.Changes);
        if (hasGames)
            connection.Execute(
                $"INSERT OR IGNORE INTO holdfast_ledger (subject) SELECT {TableShape.Quote(rule.Column)} FROM main.{TableShape.Quote(rule.Table)}"
            );
    }

    /// <summary>Whether a merged database has games that were not merged into it.</summary>
    public static bool LacksGames(Connection connection, MergeRule rule) =>
        TableShape
            .ReadAll(connection)
            .Any(table => TableShape.IsSame(table.Name, rule.Table) && table.IndexOf(rule.Column) >= 0)
        && connection.Scalar(
            $"SELECT EXISTS (SELECT 1 FROM main.{TableShape.Quote(rule.Table)} t WHERE NOT EXISTS "
                + $"(SELECT 1 FROM holdfast_ledger WHERE subject = t.{TableShape.Quote(rule.Column)}))"
        ) != 0;

    /// <summary>Columns with the numbers of rows. The schema may not declare them as foreign keys.</summary>
    public static List<Reference> ReadReferences(Connection connection)
    {
        var links = new List<Reference>();
        var rows = connection.Prepare("SELECT name, column, other, number FROM holdfast_references");
        while (rows.Step())
            links.Add(new Reference(rows.Text(0), [rows.Text(1)], rows.Text(2), [rows.Text(3)]));
        return links;
    }

    public static void AddReferences(Connection connection, TableTree source)
    {
        foreach (var table in source.Tables)
        foreach (
            var (column, numbers) in table.Numbers.Index().Where(one => one.Item >= 0 && one.Index != table.OwnNumber)
        )
            connection
                .Prepare("INSERT OR IGNORE INTO holdfast_references VALUES (?1, ?2, ?3, ?4)")
                .Bind(1, table.Shape.Name)
                .Bind(2, table.Shape.Columns[column].Name)
                .Bind(3, source.Tables[numbers].Shape.Name)
                .Bind(4, source.Tables[numbers].Shape.Numbered)
                .Run();
    }

    /// <summary>The tables into which rows of games were merged.</summary>
    public static IEnumerable<string> ReadMembers(Connection connection) =>
        ReadLayouts(connection).Select(one => one.Table);

    /// <summary>Those tables with their merged columns, once for each layout of the sources.</summary>
    public static List<(string Table, string[] Columns)> ReadLayouts(Connection connection) =>
        [.. connection.Column("SELECT names FROM holdfast_layouts").SelectMany(Fingerprint.ReadLayout)];

    /// <exception cref="MergeException">A table into which rows were merged is gone.</exception>
    public static void CheckTables(Connection connection)
    {
        var shared = connection.Column(
            $"SELECT substr(subject, {SharedTable.Length + 1}) FROM holdfast_values WHERE subject LIKE '{SharedTable}%'"
        );
        var present = connection.Column("SELECT name FROM main.sqlite_schema WHERE type = 'table'");
        var missing = ReadMembers(connection).Concat(shared).Except(present, StringComparer.OrdinalIgnoreCase);
        if (missing.FirstOrDefault() is { } table)
            throw new MergeException(
                $"has lost its table {table}, into which rows were merged. If that is intended, create it again, empty"
            );
    }

    /// <summary>Enters the layout of the fingerprints of a source, and its shared tables.</summary>
    public static void AddLayout(Connection connection, TableTree source)
    {
        foreach (var name in source.Tables[source.Members..].Select(table => SharedTable + table.Shape.Name))
            connection.Prepare("INSERT OR IGNORE INTO holdfast_values VALUES (?1, 1)").Bind(1, name).Run();
        connection
            .Prepare(
                "INSERT INTO holdfast_layouts (names) SELECT ?1 WHERE ?1 NOT IN (SELECT names FROM holdfast_layouts)"
            )
            .Bind(1, Fingerprint.LayoutOf(source))
            .Run();
    }

    public static long? ReadValue(Connection connection, string subject)
    {
        var row = connection.Prepare("SELECT value FROM holdfast_values WHERE subject = ?1").Bind(1, subject);
        long? value = row.Step() ? row.Int64(0) : null;
        row.Reset();
        return value;
    }

    public static void WriteValue(Connection connection, string subject, long value) =>
        connection.Prepare("REPLACE INTO holdfast_values VALUES (?1, ?2)").Bind(1, subject).Bind(2, value).Run();

    /// <summary>Passes on the hashes of the keys of all entries after a number.</summary>
    /// <returns>The number of the last entry.</returns>
    public static long ListKeys(Connection connection, long after, Action<long> add)
    {
        var (arena, encoding) = (new Arena(), GameReader.EncodingOf(connection));
        var rows = connection
            .Prepare("SELECT rowid, subject FROM holdfast_ledger WHERE rowid > ?1 ORDER BY rowid")
            .Bind(1, after);
        while (rows.Step())
        {
            after = rows.Int64(0);
            add((long)SqlValue.Read(rows, 1, arena, encoding).Hash);
            arena.Clear();
        }
        return after;
    }

    /// <summary>The hashes of the keys of the games that the application has deleted.</summary>
    public static List<long> ListRemoved(Connection connection, MergeRule rule)
    {
        var (arena, encoding, keys) = (new Arena(), GameReader.EncodingOf(connection), new List<long>());
        var rows = connection.Prepare(
            $"SELECT subject FROM holdfast_ledger WHERE NOT EXISTS (SELECT 1 FROM main.{TableShape.Quote(rule.Table)} t "
                + $"WHERE t.{TableShape.Quote(rule.Column)} = holdfast_ledger.subject)"
        );
        while (rows.Step())
        {
            keys.Add((long)SqlValue.Read(rows, 0, arena, encoding).Hash);
            arena.Clear();
        }
        return keys;
    }

    /// <summary>The number of an entry. Later ones have higher numbers.</summary>
    public long NumberOf(SqlValue key) => Find("SELECT rowid FROM holdfast_ledger WHERE subject = ?1", key).First();

    /// <summary>The number of the last game that came from a source and is no longer in it; 0 for none.</summary>
    public long FindLastLost(SourceDatabase source)
    {
        var (arena, encoding, lost) = (new Arena(), GameReader.EncodingOf(connection), 0L);
        var rows = connection
            .Prepare("SELECT rowid, subject FROM holdfast_ledger WHERE origin = ?1 ORDER BY rowid DESC")
            .Bind(1, source.Origin);
        while (lost == 0 && rows.Step())
        {
            if (source.Accepts(GameKey.Of(SqlValue.Read(rows, 1, arena, encoding))) is null)
                lost = rows.Int64(0);
            arena.Clear();
        }
        rows.Reset();
        return lost;
    }

    /// <summary>Whether the key table has a key.</summary>
    public bool IsPresent(SqlValue key) => Find(_exists, key).First() != 0;

    public LedgerEntry? Find(SqlValue key)
    {
        var row = Find($"SELECT {Columns} FROM holdfast_ledger WHERE subject = ?1", key);
        if (!row.Step())
            return null;
        var entry = new LedgerEntry(
            row.Int64(0),
            row.Int64(1),
            row.Int64OrNull(2),
            new GameSize(row.Int64(3), row.Int64(4), row.Int64(5))
        )
        {
            IsDoubted = row.Int64(6) == Doubted,
            WasShortened = row.Int64(6) == Shortened,
            Others = MemoryMarshal.Cast<byte, long>(row.Bytes(7)).ToArray(),
        };
        row.Reset();
        return entry;
    }

    /// <summary>The tables of a game as it was merged; null if that is not known.</summary>
    public List<(string Table, string[] Columns, List<uint[]> Rows)>? ReadFingerprint(SqlValue key)
    {
        var row = Find(
            "SELECT layout, fingerprint, names FROM holdfast_ledger JOIN holdfast_layouts ON number = layout WHERE subject = ?1",
            key
        );
        if (!row.Step())
            return null;
        try
        {
            if (!_layouts.TryGetValue(row.Int64(0), out var layout))
                _layouts[row.Int64(0)] = layout = Fingerprint.ReadLayout(row.Text(2));
            var tables = new List<(string, string[], List<uint[]>)>();
            var bytes = row.Bytes(1);
            foreach (var (table, columns) in layout)
                tables.Add((table, columns, Fingerprint.ReadTable(ref bytes, columns.Length)));
            return tables;
        }
        catch (Exception e) when (e is ArgumentOutOfRangeException or IndexOutOfRangeException)
        {
            throw new MergeException($"is damaged: the row of {key} in holdfast_ledger is incomplete");
        }
        finally
        {
            row.Reset();
        }
    }

    /// <summary>Enters new games of a source.</summary>
    public void Add(List<Game> games, long first, long origin, Arena arena)
    {
        Writes++;
        var last = LastNumber;
        var insert = new BulkInsert(
            connection,
            "INSERT OR ROLLBACK INTO holdfast_ledger (rowid, subject, first, origin, hash, longest, total, filled, layout, fingerprint)",
            10,
            games.Count
        );
        foreach (var game in games)
        {
            ReadOnlySpan<long> numbers =
            [
                first,
                origin,
                game.Hash,
                game.Size.Longest,
                game.Size.Rows,
                game.Size.Values,
                LayoutId,
            ];
            insert.Add(SqlValue.Of(++last));
            insert.Add(game.Key);
            foreach (var number in numbers)
                insert.Add(SqlValue.Of(number));
            insert.Add(SqlValue.Of(SqlType.Blob, FingerprintOf(game), arena));
        }
    }

    /// <summary>
    /// Writes an entry. With <paramref name="merged"/>, that recording becomes the base of later merges.
    /// </summary>
    public void Write(SqlValue key, LedgerEntry entry, Game? merged)
    {
        Writes++;
        Find(
                $"INSERT INTO holdfast_ledger (subject, {Columns}) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9) ON CONFLICT DO UPDATE SET ({Columns}) = (?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)",
                key
            )
            .Bind(2, entry.First)
            .Bind(3, entry.Origin)
            .Bind(4, entry.Hash)
            .Bind(5, entry.Size.Longest)
            .Bind(6, entry.Size.Rows)
            .Bind(7, entry.Size.Values)
            .Bind(
                8,
                entry.IsDoubted ? Doubted
                    : entry.WasShortened ? Shortened
                    : 0L
            )
            .Bind(9, MemoryMarshal.AsBytes(entry.Others.AsSpan()))
            .Run();
        if (merged is not null)
            Find("UPDATE holdfast_ledger SET layout = ?2, fingerprint = ?3 WHERE subject = ?1", key)
                .Bind(2, LayoutId)
                .Bind(3, FingerprintOf(merged))
                .Run();
    }

    public void Remove(SqlValue key)
    {
        WriteValue(connection, LastEntry, LastNumber);
        Writes += Find("DELETE FROM holdfast_ledger WHERE subject = ?1", key).Run();
    }

    // New entries are recognized by their numbers, so that of a removed one is not used again.
    private long LastNumber =>
        Math.Max(connection.Scalar("SELECT max(rowid) FROM holdfast_ledger"), ReadValue(connection, LastEntry) ?? 0);

    private long LayoutId =>
        _layoutId != 0
            ? _layoutId
            : _layoutId = connection
                .Prepare("SELECT number FROM holdfast_layouts WHERE names = ?1")
                .Bind(1, _layout)
                .First();

    private ReadOnlySpan<byte> FingerprintOf(Game game)
    {
        _buffer.ResetWrittenCount();
        Fingerprint.Write(game, tree, _buffer);
        return _buffer.WrittenSpan;
    }

    private Statement Find(string sql, SqlValue key)
    {
        var statement = connection.Prepare(sql);
        key.Bind(statement, 1);
        return statement;
    }
}
