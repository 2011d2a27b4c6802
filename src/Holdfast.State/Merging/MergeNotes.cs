using System.Runtime.InteropServices;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;
using SQLitePCL;

namespace Holdfast.State.Merging;

/// <summary>A source as it was when it was last merged.</summary>
/// <param name="Stamp">What its files looked like; empty when that could not be told.</param>
internal sealed record SourceNote(string Stamp)
{
    /// <summary>Whether it had nothing to merge.</summary>
    public bool IsOther { get; init; }

    /// <summary>When all of its games were last compared.</summary>
    public DateTimeOffset Compared { get; init; }

    /// <summary>Whether it has not changed since then.</summary>
    public bool IsCompared { get; init; }

    /// <summary>Its newest game. A database that has it is still the same one.</summary>
    public GameKey? Newest { get; init; }

    /// <summary>Its oldest game. A database that has neither of the two has replaced it.</summary>
    public GameKey? Oldest { get; init; }

    /// <summary>Saved with the note, and read by <see cref="MergeNotes.FindProgress"/>.</summary>
    public SourceProgress? Progress { get; init; }

    /// <summary>The merged databases with its games.</summary>
    public IReadOnlyList<string> Targets { get; init; } = [];

    public long Duplicates { get; init; }

    /// <summary>See <see cref="MergeResult.IsExcluded"/>.</summary>
    public bool IsExcluded { get; init; }

    public IReadOnlyDictionary<GameKey, Rejection> Rejected { get; init; } = new Dictionary<GameKey, Rejection>();

    public IReadOnlyList<LeftOutRows> LeftOut { get; init; } = [];
}

/// <summary>The large part of the notes about a source.</summary>
/// <param name="Pages">The hashes of its pages; null if they could not be read.</param>
/// <param name="Shared">The hashes of its shared rows.</param>
/// <param name="Duplicates">See <see cref="SourceHistory.Duplicates"/>.</param>
internal sealed record SourceHashes(PageHashes? Pages, long[] Shared, Dictionary<ulong, long> Duplicates);

/// <summary>A merged database as it was after the last run.</summary>
/// <param name="Marker">Its marker.</param>
internal sealed record TargetNote(MergeMarker Marker)
{
    /// <summary>What its files looked like when its games were counted.</summary>
    public string Stamp { get; init; } = "";

    public long Rows { get; init; }

    public long Removed { get; init; }

    /// <summary>When it was last checked for damage.</summary>
    public DateTimeOffset Checked { get; init; }

    /// <summary>The number of the last entry of its ledger at the end of a run.</summary>
    public long LastEntry { get; init; }
}

/// <summary>
/// Remembers the sources as they were, so that only what changed is read. It can be deleted at any time: the ledgers
/// know what was merged, and all games are compared with them again. It also has the keys of all games that were seen
/// in a source or a ledger, to count those that the merged databases lack, and of those that the application deleted.
/// </summary>
internal sealed class MergeNotes : IDisposable
{
    /// <summary>The name of the file.</summary>
    public const string Name = "notes.db";

    /// <summary>Stands for the merged database of a deleted game that is in no ledger any more.</summary>
    public const string NoTarget = "";

    private const long Version = 7;
    private const int MaxPendingKeys = 1 << 18;

    private const string Schema = """
        CREATE TABLE rule (text TEXT NOT NULL, id TEXT NOT NULL) STRICT;
        CREATE TABLE source (path BLOB PRIMARY KEY, store TEXT NOT NULL, stamp TEXT NOT NULL, is_other INTEGER NOT NULL, compared INTEGER NOT NULL,
            is_compared INTEGER NOT NULL, since INTEGER NOT NULL, newest TEXT, targets TEXT NOT NULL, duplicates INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        CREATE TABLE hashes (path BLOB PRIMARY KEY, pages BLOB, games BLOB, shared BLOB NOT NULL, duplicates BLOB NOT NULL) STRICT;
        CREATE TABLE rejected (path BLOB NOT NULL, key TEXT NOT NULL, stored TEXT NOT NULL, by_rule INTEGER NOT NULL, reason TEXT NOT NULL,
            PRIMARY KEY (path, key, stored)) STRICT, WITHOUT ROWID;
        CREATE TABLE left_out (path BLOB NOT NULL, name TEXT NOT NULL, rows INTEGER NOT NULL, reason TEXT NOT NULL, PRIMARY KEY (path, name)) STRICT, WITHOUT ROWID;
        CREATE TABLE target (name TEXT PRIMARY KEY, id TEXT NOT NULL, changes INTEGER NOT NULL, stamp TEXT NOT NULL, rows INTEGER NOT NULL,
            removed INTEGER NOT NULL, checked INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        """;

    private const string Version2 = """
        ALTER TABLE target ADD last_entry INTEGER NOT NULL DEFAULT 0;
        CREATE TABLE game (hash INTEGER PRIMARY KEY) STRICT;
        """;

    // Sources are opened once more, for their metadata.
    private const string Version3 = """
        ALTER TABLE source DROP COLUMN since;
        UPDATE source SET stamp = '';
        """;

    // Its rows outlast their sources, which may be away for a while before an older copy takes their place.
    private const string Version4 = """
        CREATE TABLE progress (path BLOB PRIMARY KEY, modified INTEGER NOT NULL, commits INTEGER NOT NULL, schema INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        """;

    private const string Version5 = """
        CREATE TABLE removed (hash INTEGER PRIMARY KEY, target TEXT NOT NULL) STRICT;
        CREATE INDEX removed_from ON removed (target);
        UPDATE target SET stamp = '';
        """;

    private const string Version6 = """
        ALTER TABLE source ADD oldest TEXT;
        ALTER TABLE source ADD is_excluded INTEGER NOT NULL DEFAULT 0;
        UPDATE source SET stamp = '';
        CREATE TABLE replaced (origin INTEGER PRIMARY KEY, times INTEGER NOT NULL) STRICT;
        """;

    private const string Version7 = """
        CREATE TABLE link (name TEXT NOT NULL, columns TEXT NOT NULL, other TEXT NOT NULL, referenced TEXT NOT NULL) STRICT;
        UPDATE source SET stamp = '';
        """;

    // Between the columns of a link.
    private const char Separator = '\u001f';

    private static readonly string[] Migrations = [Schema, Version2, Version3, Version4, Version5, Version6, Version7];
    private static readonly string[] OfSources = ["source", "hashes", "rejected", "left_out"];
    private readonly Connection _connection;
    private readonly List<long> _keys = [];

    private MergeNotes(Connection connection) => _connection = connection;

    /// <summary>Changes whenever the sources are forgotten.</summary>
    public string Id => _connection.Column("SELECT id FROM rule") is [var id] ? id : "";

    /// <summary>Opens the notes, or begins new ones if there are none or they are damaged.</summary>
    public static MergeNotes Open(MergePlaces places)
    {
        try
        {
            return Open(MergePlaces.Uri(places.Notes, Name, "rwc"), places.FileSystem);
        }
        catch (StateException failure) when ((failure.Code & 0xff) is raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB)
        {
            File.Delete($"{places.Notes}/{Name}");
            return Open(MergePlaces.Uri(places.Notes, Name, "rwc"), places.FileSystem);
        }
    }

    public bool IsFor(MergeRule rule) => _connection.Column("SELECT text FROM rule") is [var text] && text == rule.Text;

    /// <summary>Whether the keys here are those of a rule.</summary>
    public bool HasKeyOf(MergeRule rule) =>
        _connection.Column("SELECT text FROM rule") is [var text]
        && text.StartsWith($"{rule.Table}\n{rule.Key}\n", StringComparison.Ordinal);

    /// <summary>The hashes of the keys of the games that the application has deleted from a merged database.</summary>
    public List<long> ListRemoved(string target)
    {
        var keys = new List<long>();
        for (
            var rows = _connection.Prepare("SELECT hash FROM removed WHERE target = ?1").Bind(1, target);
            rows.Step();

        )
            keys.Add(rows.Int64(0));
        return keys;
    }

    /// <summary>Replaces them.</summary>
    public void SaveRemoved(string target, IEnumerable<long> keys)
    {
        using var transaction = _connection.Begin();
        _connection.Prepare("DELETE FROM removed WHERE target = ?1").Bind(1, target).Run();
        AddRemoved(target, keys);
        transaction.Commit();
    }

    /// <summary>For each of the <see cref="SourceOrigins"/> whose database was replaced, the number of its incarnation.</summary>
    public Dictionary<long, int> ReadReplacements()
    {
        var times = new Dictionary<long, int>();
        for (var rows = _connection.Prepare("SELECT origin, times FROM replaced"); rows.Step(); )
            times[rows.Int64(0)] = (int)rows.Int64(1);
        return times;
    }

    public void SaveReplacements(long origin, int times) =>
        _connection.Prepare("REPLACE INTO replaced VALUES (?1, ?2)").Bind(1, origin).Bind(2, (long)times).Run();

    /// <summary>The references that sources have declared.</summary>
    public List<Reference> ReadLinks()
    {
        var links = new List<Reference>();
        for (var rows = _connection.Prepare("SELECT * FROM link ORDER BY rowid"); rows.Step(); )
            links.Add(new(rows.Text(0), rows.Text(1).Split(Separator), rows.Text(2), rows.Text(3).Split(Separator)));
        return links;
    }

    /// <summary>Adds one. All sources are opened again, because it may give their values another meaning.</summary>
    public void AddLink(Reference link)
    {
        using var transaction = _connection.Begin();
        _connection
            .Prepare("INSERT INTO link VALUES (?1, ?2, ?3, ?4)")
            .Bind(1, link.From)
            .Bind(2, string.Join(Separator, link.Columns))
            .Bind(3, link.Table)
            .Bind(4, string.Join(Separator, link.Referenced))
            .Run();
        _connection.Execute("UPDATE source SET stamp = ''");
        transaction.Commit();
    }

    public long CountGames() => _connection.Scalar("SELECT count(*) FROM game");

    /// <summary>Begins anew, with some deleted games. The keys of merged games stay unless the rule has changed.</summary>
    public void Forget(MergeRule rule, string id, IEnumerable<long> removed)
    {
        using var transaction = _connection.Begin();
        if (!IsFor(rule))
            _connection.Execute("DELETE FROM game; DELETE FROM link");
        _connection.Execute(
            string.Concat(OfSources.Concat(["rule", "target", "removed"]).Select(table => $"DELETE FROM {table};"))
        );
        _connection.Prepare("INSERT INTO rule VALUES (?1, ?2)").Bind(1, rule.Text).Bind(2, id).Run();
        AddRemoved(NoTarget, removed);
        transaction.Commit();
    }

    /// <summary>The databases that were merged, with their stores.</summary>
    public List<(TreePath Path, string Store)> ListSources()
    {
        var sources = new List<(TreePath, string)>();
        for (var rows = _connection.Prepare("SELECT path, store FROM source"); rows.Step(); )
            sources.Add((TreePath.FromBytes(rows.Bytes(0).ToArray()), rows.Text(1)));
        return sources;
    }

    public void Remove(IReadOnlyList<TreePath> paths)
    {
        using var transaction = _connection.Begin();
        foreach (var path in paths)
            Delete(path);
        transaction.Commit();
    }

    public SourceNote? Find(TreePath path)
    {
        var row = Of(
            path,
            "SELECT stamp, is_other, compared, is_compared, newest, targets, duplicates, oldest, is_excluded FROM source WHERE path = ?1"
        );
        if (!row.Step())
            return null;
        var (rejected, leftOut) = (new Dictionary<GameKey, Rejection>(), new List<LeftOutRows>());
        for (var rows = Of(path, "SELECT key, stored, reason, by_rule FROM rejected WHERE path = ?1"); rows.Step(); )
            rejected[new GameKey(rows.Text(0), rows.Text(1))] = new Rejection(
                rows.Text(0),
                rows.Text(2),
                rows.Int64(3) != 0
            );
        for (var rows = Of(path, "SELECT name, rows, reason FROM left_out WHERE path = ?1"); rows.Step(); )
            leftOut.Add(new LeftOutRows(rows.Text(0), rows.Int64(1), rows.Text(2)));
        var note = new SourceNote(row.Text(0))
        {
            IsOther = row.Int64(1) != 0,
            Compared = DateTimeOffset.FromUnixTimeSeconds(row.Int64(2)),
            IsCompared = row.Int64(3) != 0,
            Newest = row.TextOrNull(4) is { } newest ? new GameKey("", newest) : null,
            Oldest = row.TextOrNull(7) is { } oldest ? new GameKey("", oldest) : null,
            Targets = row.Text(5).Split('/', StringSplitOptions.RemoveEmptyEntries),
            Duplicates = row.Int64(6),
            IsExcluded = row.Int64(8) != 0,
            Rejected = rejected,
            LeftOut = leftOut,
        };
        row.Reset();
        return note;
    }

    public SourceProgress? FindProgress(TreePath path)
    {
        var row = Of(path, "SELECT modified, commits, schema FROM progress WHERE path = ?1");
        var progress = row.Step() ? new SourceProgress(row.Int64(0), row.Int64(1), row.Int64(2)) : null;
        row.Reset();
        return progress;
    }

    public SourceHashes? FindHashes(TreePath path)
    {
        var row = Of(path, "SELECT pages, games, shared, duplicates FROM hashes WHERE path = ?1");
        if (!row.Step())
            return null;
        var hashes = new SourceHashes(
            row.IsNull(0) ? null : new PageHashes(Longs(0), Longs(1)),
            Longs(2),
            Longs(3).Chunk(2).ToDictionary(pair => (ulong)pair[0], pair => pair[1])
        );
        row.Reset();
        return hashes;

        long[] Longs(int column) => MemoryMarshal.Cast<byte, long>(row.Bytes(column)).ToArray();
    }

    /// <summary>Records that a source is merged, and what the merged databases were like then.</summary>
    public void Save(
        TreePath path,
        string store,
        SourceNote note,
        SourceHashes? hashes,
        IReadOnlyDictionary<string, TargetNote> targets
    )
    {
        using var transaction = _connection.Begin();
        Delete(path);
        Of(path, "INSERT INTO source VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)")
            .Bind(2, store)
            .Bind(3, note.Stamp)
            .Bind(4, note.IsOther ? 1L : 0L)
            .Bind(5, note.Compared.ToUnixTimeSeconds())
            .Bind(6, note.IsCompared ? 1L : 0L)
            .Bind(7, note.Newest?.Stored)
            .Bind(8, string.Join('/', note.Targets))
            .Bind(9, note.Duplicates)
            .Bind(10, note.Oldest?.Stored)
            .Bind(11, note.IsExcluded ? 1L : 0L)
            .Run();
        if (note.Progress is { } progress)
            Of(path, "REPLACE INTO progress VALUES (?1, ?2, ?3, ?4)")
                .Bind(2, progress.Modified)
                .Bind(3, progress.Commits)
                .Bind(4, progress.Schema)
                .Run();
        foreach (var (key, rejection) in note.Rejected)
            Of(path, "REPLACE INTO rejected VALUES (?1, ?2, ?3, ?4, ?5)")
                .Bind(2, key.Text)
                .Bind(3, key.Stored)
                .Bind(4, rejection.IsByRule ? 1L : 0L)
                .Bind(5, rejection.Reason)
                .Run();
        foreach (var rows in note.LeftOut)
            Of(path, "REPLACE INTO left_out VALUES (?1, ?2, ?3, ?4)")
                .Bind(2, rows.Table)
                .Bind(3, rows.Rows)
                .Bind(4, rows.Reason)
                .Run();
        if (hashes is not null)
        {
            var insert = Of(path, "INSERT INTO hashes VALUES (?1, ?2, ?3, ?4, ?5)").BindNull(2).BindNull(3);
            if (hashes.Pages is { } pages)
                insert.Bind(2, Bytes(pages.Pages)).Bind(3, Bytes(pages.Games));
            insert
                .Bind(4, Bytes(hashes.Shared))
                .Bind(5, Bytes([.. hashes.Duplicates.SelectMany(pair => (long[])[(long)pair.Key, pair.Value])]))
                .Run();
        }
        Write(targets);
        transaction.Commit();

        static ReadOnlySpan<byte> Bytes(long[] numbers) => MemoryMarshal.AsBytes(numbers.AsSpan());
    }

    public Dictionary<string, TargetNote> ReadTargets()
    {
        var targets = new Dictionary<string, TargetNote>(StringComparer.Ordinal);
        for (var rows = _connection.Prepare("SELECT * FROM target"); rows.Step(); )
        {
            targets[rows.Text(0)] = new TargetNote(new MergeMarker(rows.Text(1), rows.Int64(2)))
            {
                Stamp = rows.Text(3),
                Rows = rows.Int64(4),
                Removed = rows.Int64(5),
                Checked = DateTimeOffset.FromUnixTimeSeconds(rows.Int64(6)),
                LastEntry = rows.Int64(7),
            };
        }
        return targets;
    }

    /// <summary>Enters the hash of the key of a game that is or should be merged, at the latest with the merged databases.</summary>
    public void AddKey(long key)
    {
        _keys.Add(key);
        if (_keys.Count == MaxPendingKeys)
            Save(new Dictionary<string, TargetNote>());
    }

    public void Save(IReadOnlyDictionary<string, TargetNote> targets)
    {
        using var transaction = _connection.Begin();
        _keys.Sort();
        var insert = _connection.Prepare("INSERT OR IGNORE INTO game VALUES (?1)");
        for (var i = 0; i < _keys.Count; i++)
            if (i == 0 || _keys[i] != _keys[i - 1])
                insert.Bind(1, _keys[i]).Run();
        _keys.Clear();
        Write(targets);
        transaction.Commit();
    }

    public void Dispose() => _connection.Dispose();

    private static MergeNotes Open(string uri, string? fileSystem)
    {
        var connection = Connection.OpenForeign(uri, fileSystem);
        try
        {
            var version = connection.Scalar("PRAGMA user_version");
            if (version > Version)
                throw new MergeException("a newer version of Holdfast has merged here. Upgrade this one");
            connection.Execute(
                version < Version
                    ? $"BEGIN; {string.Concat(Migrations.Skip((int)version))} PRAGMA user_version = {Version}; COMMIT"
                    : "SELECT count(*) FROM source, rule"
            );
            connection.Execute("PRAGMA secure_delete = OFF");
            return new MergeNotes(connection);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private void AddRemoved(string target, IEnumerable<long> keys)
    {
        foreach (var key in keys)
            _connection.Prepare("REPLACE INTO removed VALUES (?1, ?2)").Bind(1, key).Bind(2, target).Run();
    }

    private void Write(IReadOnlyDictionary<string, TargetNote> targets)
    {
        foreach (var (name, note) in targets)
            _connection
                .Prepare("REPLACE INTO target VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)")
                .Bind(1, name)
                .Bind(2, note.Marker.Id)
                .Bind(3, note.Marker.Changes)
                .Bind(4, note.Stamp)
                .Bind(5, note.Rows)
                .Bind(6, note.Removed)
                .Bind(7, note.Checked.ToUnixTimeSeconds())
                .Bind(8, note.LastEntry)
                .Run();
    }

    private void Delete(TreePath path)
    {
        foreach (var table in OfSources)
            Of(path, $"DELETE FROM {table} WHERE path = ?1").Run();
    }

    private Statement Of(TreePath path, string sql) => _connection.Prepare(sql).Bind(1, path.Bytes);
}
