using System.Buffers.Binary;
using System.Security.Cryptography;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Repositories;

/// <summary>
/// The index of a repository, as a database beside the state. Several processes can use it at the same time. One that is
/// damaged, or of another version, is deleted and begins empty.
/// </summary>
public sealed class RepositoryIndex : IRepositoryIndex
{
    /// <summary>The directory of the indexes in a state directory.</summary>
    public const string DirectoryName = "repositories";

    private const int Version = 1;
    private const int EntrySize = ObjectId.Size + 13;
    private const int LookupsPerTransaction = 256;

    // Each pack has its blobs once more as one value, which is cheaper to write than an index of blobs by pack.
    private const string Schema = """
        CREATE TABLE files (id BLOB PRIMARY KEY, blobs INTEGER NOT NULL) WITHOUT ROWID;
        CREATE TABLE packs (number INTEGER PRIMARY KEY, id BLOB NOT NULL UNIQUE,
            used INTEGER NOT NULL DEFAULT 0, damaged INTEGER NOT NULL DEFAULT 0);
        CREATE TABLE headers (pack INTEGER PRIMARY KEY, entries BLOB NOT NULL);
        CREATE TABLE listed (file BLOB, pack INTEGER, PRIMARY KEY (file, pack)) WITHOUT ROWID;
        CREATE INDEX listed_packs ON listed (pack);
        CREATE TABLE blobs (
            id BLOB, tree INTEGER, pack INTEGER, offset INTEGER NOT NULL, length INTEGER NOT NULL,
            raw INTEGER NOT NULL, damaged INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (id, tree, pack)) WITHOUT ROWID;
        CREATE TABLE cached (kind INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, UNIQUE (kind, key));
        CREATE TABLE generation (number INTEGER NOT NULL);
        """;

    private const string Unlisted = "NOT EXISTS (SELECT 1 FROM listed WHERE pack = number)";

    // If two connections switch a new database to WAL at once, SQLite fails one of them without waiting.
    private static readonly Lock Connecting = new();

    private readonly Lock _gate = new();
    private readonly Connection _connection;
    private readonly string _path;
    private readonly string? _temporary;
    private int _lookups;

    private RepositoryIndex(Connection connection, string path, string? temporary) =>
        (_connection, _path, _temporary) = (connection, path, temporary);

    /// <inheritdoc/>
    public long Generation => Read(() => _connection.Prepare("SELECT number FROM generation").First());

    /// <inheritdoc/>
    public bool HasDamage => Read(() => _connection.Prepare("SELECT 1 FROM packs WHERE damaged").Any());

    /// <summary>Opens the index of a repository.</summary>
    /// <param name="stateDirectory">The state directory.</param>
    /// <param name="repository">The id of the repository.</param>
    /// <param name="mayCreate">Whether this process owns the state. If not, a missing index is a temporary one.</param>
    /// <exception cref="StateException">It cannot be opened.</exception>
    public static RepositoryIndex Open(string stateDirectory, ObjectId repository, bool mayCreate)
    {
        var directory = Path.Combine(stateDirectory, DirectoryName);
        var path = Path.Combine(directory, $"{repository}.db");
        if (mayCreate)
            StateDirectory.Prepare(directory);
        if (mayCreate || File.Exists(path))
            return new RepositoryIndex(Connect(path), path, null);
        var temporary = Directory.CreateTempSubdirectory("holdfast-").FullName;
        path = Path.Combine(temporary, "index.db");
        return new RepositoryIndex(Connect(path), path, temporary);
    }

    /// <inheritdoc/>
    public IReadOnlyDictionary<ObjectId, long> ListFiles() =>
        Read(() =>
            _connection
                .Prepare("SELECT id, blobs FROM files")
                .All(row => (ObjectId.From(row.Bytes(0)), row.Int64(1)))
                .ToDictionary()
        );

    /// <inheritdoc/>
    public void Add(ObjectId? file, IEnumerable<Pack> packs) =>
        Change(() =>
        {
            var (blobs, added) = (0L, new List<(PackedBlob Blob, long Pack)>());
            foreach (var pack in packs)
            {
                var number = AddPack(pack, added);
                blobs += pack.Blobs.Count;
                if (file is { } lister)
                    _connection
                        .Prepare("INSERT OR IGNORE INTO listed VALUES (?1, ?2)")
                        .Bind(1, lister.Bytes)
                        .Bind(2, number)
                        .Run();
            }
            // In this order, neighbours share their pages.
            added.Sort(static (left, right) => Order(left.Blob.Blob.Id).CompareTo(Order(right.Blob.Blob.Id)));
            var insert = _connection.Prepare("INSERT OR IGNORE INTO blobs VALUES (?1, ?2, ?3, ?4, ?5, ?6, 0)");
            foreach (var (one, pack) in added)
                Bind(insert, one.Blob)
                    .Bind(3, pack)
                    .Bind(4, one.Offset)
                    .Bind(5, one.Length)
                    .Bind(6, one.RawLength)
                    .Run();
            if (file is { } id)
                _connection
                    .Prepare("INSERT OR REPLACE INTO files VALUES (?1, ?2)")
                    .Bind(1, id.Bytes)
                    .Bind(2, blobs)
                    .Run();
        });

    /// <inheritdoc/>
    public void RemoveFiles(IEnumerable<ObjectId> files) =>
        Change(() =>
        {
            var listed = new HashSet<long>();
            foreach (var file in files)
            {
                var removed = _connection.Prepare("DELETE FROM listed WHERE file = ?1 RETURNING pack");
                listed.UnionWith(removed.Bind(1, file.Bytes).All(row => row.Int64(0)));
                _connection.Prepare("DELETE FROM files WHERE id = ?1").Bind(1, file.Bytes).Run();
            }
            foreach (var pack in listed)
            {
                if (!_connection.Prepare("SELECT 1 FROM listed WHERE pack = ?1").Bind(1, pack).Any())
                    RemovePack(pack);
            }
        });

    /// <inheritdoc/>
    public void Unlist(ObjectId file) =>
        Change(() =>
        {
            _connection.Prepare("DELETE FROM listed WHERE file = ?1").Bind(1, file.Bytes).Run();
            _connection.Prepare("INSERT OR REPLACE INTO files VALUES (?1, 0)").Bind(1, file.Bytes).Run();
        });

    /// <inheritdoc/>
    public void RemovePacks(IEnumerable<ObjectId> packs) =>
        Change(() =>
        {
            foreach (var number in packs.Select(NumberOf).Where(number => number > 0))
                RemovePack(number);
        });

    /// <inheritdoc/>
    public IReadOnlyList<ObjectId> ListPacks(bool onlyUnlisted = false) =>
        Read(() =>
            _connection
                .Prepare($"SELECT id FROM packs WHERE NOT ?1 OR {Unlisted} ORDER BY number")
                .Bind(1, onlyUnlisted ? 1 : 0)
                .All(row => ObjectId.From(row.Bytes(0)))
        );

    /// <inheritdoc/>
    public IReadOnlyList<ObjectId> ListPacks(ObjectId file) =>
        Read(() =>
            _connection
                .Prepare("SELECT id FROM listed JOIN packs ON number = pack WHERE file = ?1")
                .Bind(1, file.Bytes)
                .All(row => ObjectId.From(row.Bytes(0)))
        );

    /// <inheritdoc/>
    public Pack? FindPack(ObjectId id) =>
        Read(() => NumberOf(id) is > 0 and var pack ? new Pack(id, BlobsOf(pack)) : null);

    /// <inheritdoc/>
    public IReadOnlyList<BlobCopy> Find(ReadOnlySpan<byte> prefix, bool isTree)
    {
        var (first, last) = (prefix.ToArray(), new byte[ObjectId.Size]);
        last.AsSpan().Fill(byte.MaxValue);
        prefix.CopyTo(last);
        var copies = LookUp(() =>
            _connection
                .Prepare(
                    "SELECT p.id, b.id, offset, length, raw, b.damaged FROM blobs b CROSS JOIN packs p "
                        + "WHERE b.id BETWEEN ?1 AND ?2 AND tree = ?3 AND p.number = pack"
                )
                .Bind(1, first)
                .Bind(2, last)
                .Bind(3, isTree ? 1 : 0)
                .All(row =>
                {
                    var blob = new Blob(ObjectId.From(row.Bytes(1)), isTree);
                    var packed = new PackedBlob(blob, (uint)row.Int64(2), row.Int32(3), row.Int32(4));
                    return new BlobCopy(ObjectId.From(row.Bytes(0)), packed, row.Int64(5) != 0);
                })
        );
        return copies.Count < 2 ? copies : [.. copies.OrderBy(copy => copy.IsDamaged)];
    }

    /// <inheritdoc/>
    public bool Has(Blob blob) =>
        LookUp(() =>
            Bind(_connection.Prepare("SELECT 1 FROM blobs WHERE id = ?1 AND tree = ?2 AND NOT damaged"), blob).Any()
        );

    /// <inheritdoc/>
    public IReadOnlyDictionary<ObjectId, long> ListEnds() =>
        Read(() =>
            _connection
                .Prepare("SELECT id, used FROM packs")
                .All(row => (ObjectId.From(row.Bytes(0)), row.Int64(1)))
                .ToDictionary()
        );

    /// <inheritdoc/>
    public IReadOnlySet<ObjectId> ListDamaged() =>
        Read(() =>
            _connection
                .Prepare("SELECT id FROM packs WHERE damaged")
                .All(row => ObjectId.From(row.Bytes(0)))
                .ToHashSet()
        );

    /// <inheritdoc/>
    public void AddDamage(ObjectId pack, IReadOnlySet<Blob> damaged) =>
        Change(() => Mark(NumberOf(pack), isSuspect: true, _ => damaged.Select(blob => (blob, true))));

    /// <inheritdoc/>
    public void RemoveDamage(ObjectId pack, Blob intact) =>
        Change(() => Mark(NumberOf(pack), isSuspect: true, _ => [(intact, false)]));

    /// <inheritdoc/>
    public void MarkDamaged(ObjectId pack, IReadOnlySet<Blob> damaged, bool isSuspect) =>
        Change(() =>
            Mark(NumberOf(pack), isSuspect, number =>
                BlobsOf(number).Select(one => (one.Blob, damaged.Contains(one.Blob)))
            )
        );

    /// <inheritdoc/>
    public IReadOnlyList<byte[]> ListKeys(CachedKind kind) =>
        Read(() =>
            _connection
                .Prepare("SELECT key FROM cached WHERE kind = ?1")
                .Bind(1, (long)kind)
                .All(row => row.Bytes(0).ToArray())
        );

    /// <inheritdoc/>
    public byte[]? Get(CachedKind kind, ReadOnlySpan<byte> key)
    {
        var wanted = key.ToArray();
        return LookUp(() =>
            _connection
                .Prepare("SELECT value FROM cached WHERE kind = ?1 AND key = ?2")
                .Bind(1, (long)kind)
                .Bind(2, wanted)
                .FirstOrDefault(row => row.Bytes(0).ToArray())
        );
    }

    /// <inheritdoc/>
    public void Put(CachedKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var (name, bytes) = (key.ToArray(), value.ToArray());
        Read(() => Insert(kind, name, bytes));
    }

    /// <inheritdoc/>
    public void Put(CachedKind kind, IEnumerable<KeyValuePair<byte[], byte[]>> values) =>
        Change(() =>
        {
            foreach (var (key, value) in values)
                Insert(kind, key, value);
        });

    /// <inheritdoc/>
    public void Clear(CachedKind kind, Func<byte[], bool> isWanted) =>
        Change(() =>
        {
            var unwanted = new List<long>();
            for (
                var row = _connection.Prepare("SELECT rowid, key FROM cached WHERE kind = ?1").Bind(1, (long)kind);
                row.Step();

            )
            {
                if (!isWanted(row.Bytes(1).ToArray()))
                    unwanted.Add(row.Int64(0));
            }
            foreach (var number in unwanted)
                _connection.Prepare("DELETE FROM cached WHERE rowid = ?1").Bind(1, number).Run();
        });

    /// <inheritdoc/>
    public IBlobSet CreateSet() =>
        Read(() =>
        {
            _connection.Execute(
                "CREATE TEMP TABLE IF NOT EXISTS marked (id BLOB, tree INTEGER, PRIMARY KEY (id, tree)) WITHOUT ROWID;"
                    + "PRAGMA temp.cache_size = -24000; PRAGMA temp.journal_mode = OFF; DELETE FROM marked"
            );
            return new BlobSet(this);
        });

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
            _connection.Dispose();
        if (_temporary is null)
            return;
        Delete(_path);
        Directory.Delete(_temporary);
    }

    private static Connection Connect(string path)
    {
        using var turn = Connecting.EnterScope();
        try
        {
            if (TryConnect(path) is { } connection)
                return connection;
        }
        catch (StateException e) when (e.IsDamage)
        {
            // It is read from the repository again.
        }
        Delete(path);
        return TryConnect(path) ?? throw new StateException($"{path}: another version of Holdfast is using this file");
    }

    // Null if it is of another version.
    private static Connection? TryConnect(string path)
    {
        StateDirectory.MakeFile(path);
        var connection = Connection.Open(path, readOnly: false);
        try
        {
            connection.ReserveBytes(PageChecksums.Reserved);
            connection.Execute(
                "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -24000;"
                    + "PRAGMA busy_timeout = 120000; PRAGMA wal_autocheckpoint = 8000; PRAGMA temp_store = FILE"
            );
            if (connection.Scalar("PRAGMA user_version") == 0)
                CreateTables(connection);
            if (connection.Scalar("PRAGMA user_version") == Version)
                return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
        connection.Dispose();
        return null;
    }

    private static void CreateTables(Connection connection)
    {
        using var transaction = connection.Begin();
        if (connection.Scalar("PRAGMA user_version") != 0)
            return;
        connection.Execute($"{Schema}PRAGMA user_version = {Version}");
        connection
            .Prepare("INSERT INTO generation VALUES (?1)")
            .Bind(1, RandomNumberGenerator.GetInt32(int.MaxValue))
            .Run();
        transaction.Commit();
    }

    private static void Delete(string path)
    {
        foreach (var suffix in new[] { "-wal", "-shm", "" })
            File.Delete(path + suffix);
    }

    private static ulong Order(ObjectId id) => BinaryPrimitives.ReadUInt64BigEndian(id.Bytes);

    private static Statement Bind(Statement statement, Blob blob)
    {
        var id = blob.Id;
        return statement.Bind(1, id.Bytes).Bind(2, blob.IsTree ? 1 : 0);
    }

    private long Insert(CachedKind kind, byte[] key, byte[] value) =>
        _connection
            .Prepare("INSERT INTO cached VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET value = ?3 WHERE value <> ?3")
            .Bind(1, (long)kind)
            .Bind(2, key)
            .Bind(3, value)
            .Run();

    private long NumberOf(ObjectId pack) =>
        _connection.Prepare("SELECT number FROM packs WHERE id = ?1").Bind(1, pack.Bytes).First();

    // Old index files can list a pack in several pieces.
    private long AddPack(Pack pack, List<(PackedBlob Blob, long Pack)> added)
    {
        var number = NumberOf(pack.Id);
        var known = number > 0 ? BlobsOf(number) : [];
        var blobs = known.Count == 0 || known.SequenceEqual(pack.Blobs) ? pack.Blobs : [.. known.Union(pack.Blobs)];
        if (number > 0 && blobs.Count == known.Count)
            return number;
        if (number == 0)
        {
            var insert = _connection.Prepare("INSERT INTO packs (id) VALUES (?1) RETURNING number");
            var id = pack.Id;
            number = insert.Bind(1, id.Bytes).All(row => row.Int64(0))[0];
        }
        var entries = new byte[blobs.Count * EntrySize];
        foreach (var (i, one) in blobs.Index())
        {
            var entry = entries.AsSpan(i * EntrySize);
            var id = one.Blob.Id;
            id.Bytes.CopyTo(entry);
            entry[ObjectId.Size] = one.Blob.IsTree ? (byte)1 : (byte)0;
            BinaryPrimitives.WriteUInt32LittleEndian(entry[(ObjectId.Size + 1)..], one.Offset);
            BinaryPrimitives.WriteInt32LittleEndian(entry[(ObjectId.Size + 5)..], one.Length);
            BinaryPrimitives.WriteInt32LittleEndian(entry[(ObjectId.Size + 9)..], one.RawLength);
            added.Add((one, number));
        }
        _connection.Prepare("INSERT OR REPLACE INTO headers VALUES (?1, ?2)").Bind(1, number).Bind(2, entries).Run();
        var end = blobs.Select(one => one.Offset + one.Length).DefaultIfEmpty().Max();
        _connection.Prepare("UPDATE packs SET used = ?2 WHERE number = ?1").Bind(1, number).Bind(2, end).Run();
        return number;
    }

    private List<PackedBlob> BlobsOf(long pack)
    {
        var row = _connection.Prepare("SELECT entries FROM headers WHERE pack = ?1");
        var rest = row.Bind(1, pack).Step() ? row.Bytes(0) : [];
        var blobs = new List<PackedBlob>(rest.Length / EntrySize);
        for (; rest.Length >= EntrySize; rest = rest[EntrySize..])
        {
            blobs.Add(
                new PackedBlob(
                    new Blob(ObjectId.From(rest), rest[ObjectId.Size] != 0),
                    BinaryPrimitives.ReadUInt32LittleEndian(rest[(ObjectId.Size + 1)..]),
                    BinaryPrimitives.ReadInt32LittleEndian(rest[(ObjectId.Size + 5)..]),
                    BinaryPrimitives.ReadInt32LittleEndian(rest[(ObjectId.Size + 9)..])
                )
            );
        }
        row.Reset();
        return blobs;
    }

    private void Mark(long pack, bool isSuspect, Func<long, IEnumerable<(Blob Blob, bool IsDamaged)>> marks)
    {
        var mark = _connection.Prepare("UPDATE packs SET damaged = ?2 WHERE number = ?1 AND (damaged OR ?2)");
        if (mark.Bind(1, pack).Bind(2, isSuspect ? 1 : 0).Run() == 0)
            return;
        var update = _connection.Prepare(
            "UPDATE blobs SET damaged = ?4 WHERE id = ?1 AND tree = ?2 AND pack = ?3 AND damaged <> ?4"
        );
        if (marks(pack).Sum(one => Bind(update, one.Blob).Bind(3, pack).Bind(4, one.IsDamaged ? 1 : 0).Run()) > 0)
            NextGeneration();
    }

    private void RemovePack(long pack)
    {
        var delete = _connection.Prepare("DELETE FROM blobs WHERE id = ?1 AND tree = ?2 AND pack = ?3");
        foreach (var one in BlobsOf(pack))
            Bind(delete, one.Blob).Bind(3, pack).Run();
        _connection.Prepare("DELETE FROM listed WHERE pack = ?1").Bind(1, pack).Run();
        _connection.Prepare("DELETE FROM headers WHERE pack = ?1").Bind(1, pack).Run();
        _connection.Prepare("DELETE FROM packs WHERE number = ?1").Bind(1, pack).Run();
        NextGeneration();
    }

    private void NextGeneration() => _connection.Prepare("UPDATE generation SET number = number + 1").Run();

    // Beginning and ending a transaction costs as much as a lookup, so consecutive lookups share one.
    // They see the changes of other processes after any other call, or after the last one that shares it.
    private T LookUp<T>(Func<T> work) => Read(work, isLookup: true);

    private T Read<T>(Func<T> work, bool isLookup = false)
    {
        lock (_gate)
        {
            try
            {
                if (_lookups > 0 && (!isLookup || _lookups == LookupsPerTransaction))
                    EndLookups();
                // A lookup inside a change is part of that transaction.
                if (isLookup && (_lookups > 0 || !_connection.IsInTransaction) && _lookups++ == 0)
                    _connection.Prepare("BEGIN").Run();
                return work();
            }
            catch (StateException e) when (e.IsDamage)
            {
                Delete(_path);
                throw new StateException($"{_path} was damaged, and is rebuilt from the repository: try again", e);
            }
        }
    }

    private void EndLookups()
    {
        _lookups = 0;
        if (_connection.IsInTransaction)
            _connection.Prepare("COMMIT").Run();
    }

    private void Change(Action work) =>
        Read(() =>
        {
            using var transaction = _connection.Begin();
            work();
            transaction.Commit();
            return true;
        });

    private sealed class BlobSet(RepositoryIndex index) : IBlobSet
    {
        public IReadOnlyList<Blob> Add(IEnumerable<Blob> blobs) =>
            Changed("INSERT OR IGNORE INTO marked VALUES (?1, ?2)", blobs);

        public IReadOnlySet<Blob> Remove(IEnumerable<Blob> blobs) =>
            Changed("DELETE FROM marked WHERE id = ?1 AND tree = ?2", blobs).ToHashSet();

        public IReadOnlyList<Blob> Take(int count) =>
            index.Read(() =>
                index
                    ._connection.Prepare("SELECT id, tree FROM marked LIMIT ?1")
                    .Bind(1, count)
                    .All(row => new Blob(ObjectId.From(row.Bytes(0)), row.Int64(1) != 0))
            );

        // A deferred transaction leaves the index itself unlocked.
        private List<Blob> Changed(string sql, IEnumerable<Blob> blobs) =>
            index.Read(() =>
            {
                var statement = index._connection.Prepare(sql);
                index._connection.Prepare("BEGIN").Run();
                try
                {
                    return blobs.Where(blob => Bind(statement, blob).Run() > 0).ToList();
                }
                finally
                {
                    if (index._connection.IsInTransaction)
                        index._connection.Prepare("COMMIT").Run();
                }
            });
    }
}
