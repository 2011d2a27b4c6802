using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.State.Sqlite;

namespace Holdfast.Tests.State;

[System.Runtime.Versioning.SupportedOSPlatform("linux")]
public sealed class MigrationTests : IDisposable
{
    private const string ColumnSql = "ALTER TABLE stores ADD COLUMN note TEXT NOT NULL DEFAULT 'none'";

    private static readonly Migration Column = new(Latest + 1, "note", ColumnSql);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("holdfast-migration-");

    private static int Latest => Migration.All[^1].Version;

    private string Database => Path.Combine(_directory.FullName, "state.db");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void Migrations_are_numbered_without_a_gap() => Assert.Equal(Enumerable.Range(1, Migration.All.Count), Migration.All.Select(migration => migration.Version));

    [Fact]
    public void The_schema_is_what_the_migrations_lead_to()
    {
        var made = SchemaOf("made.db", connection => connection.Execute(Migration.Schema));
        var migrated = SchemaOf("migrated.db", connection =>
        {
            foreach (var migration in Migration.All) connection.Execute(migration.Sql);
        });

        Assert.NotEmpty(made);
        Assert.Equal(made, migrated);
    }

    [Fact]
    public async Task An_empty_file_becomes_a_state()
    {
        StateDirectoryOf();
        await File.WriteAllBytesAsync(Database, [], Cancellation);
        await SqliteStateDb.Open(_directory.FullName).DisposeAsync();

        Assert.Equal(Latest, Query("PRAGMA user_version"));
        Assert.Equal(["state.db"], Files());
    }

    [Fact]
    public async Task An_older_state_is_copied_and_then_migrated_and_keeps_what_it_holds()
    {
        await MakeAsync();

        await using (var db = SqliteStateDb.Open(_directory.FullName, Migration.Schema, [.. Migration.All, Column]))
            Assert.Equal(("lab", "/srv/lab", "uuid"), (await db.Stores.ListAsync(Cancellation)).Select(store => (store.Name, store.Location, store.Uuid)).Single());

        Assert.Equal(Latest + 1, Query("PRAGMA user_version"));
        Assert.Equal(1, Query("SELECT count(*) FROM stores WHERE note = 'none'"));
        Assert.Equal(["state.db", $"state.db.v{Latest}"], Files());
        Assert.Equal((UnixFileMode)Modes.O600, File.GetUnixFileMode(Path.Combine(_directory.FullName, $"state.db.v{Latest}")));
        File.Move($"{Database}.v{Latest}", Database, overwrite: true);
        Assert.Equal(Latest, Query("PRAGMA user_version"));
        await using var former = SqliteStateDb.Open(_directory.FullName);
        Assert.Single(await former.Stores.ListAsync(Cancellation), store => (store.Name, store.Location) == ("lab", "/srv/lab"));
    }

    [Fact]
    public async Task What_a_wrong_clock_recorded_before_the_time_between_runs_was_kept_is_neither_dropped_at_once_nor_kept_for_ever()
    {
        const int Day = 86400, First = 20_000 * Day;
        StateDirectoryOf();
        StateDirectory.MakeFile(Database);
        using (var connection = Connection.Open(Database, readOnly: false))
        {
            foreach (var migration in Migration.All.Where(migration => migration.Version < 8)) connection.Execute(migration.Sql);
            // The third run thought it was 1970, the fifth that a year had passed.
            foreach (var (number, at) in new[] { First, First + Day, 40, First + (2 * Day), First + (400 * Day), First + (3 * Day), First + (4 * Day) }.Index())
            {
                var columns = connection.Column("SELECT name FROM pragma_table_info('runs') WHERE \"notnull\" AND type = 'INTEGER' AND NOT pk");
                connection.Execute($"INSERT INTO runs (number, id, job, kind, destination, trigger, state, started, {string.Join(", ", columns)}) VALUES "
                    + $"({number + 1}, 'r{number + 1}', 'b', 'backup', 'one', 'command', 'succeeded', strftime('%Y-%m-%dT%H:%M:%S.1234567Z', {at}, 'unixepoch'), {string.Join(", ", columns.Select(_ => "0"))})");
            }
            connection.Execute("INSERT INTO legs (id, job, destination_uuid) VALUES (1, 'b', 'uuid')");
            foreach (var (name, gone) in new[] { ("a", 40), ("b", First + (400 * Day)), ("c", 0) })
                connection.Execute($"INSERT INTO baseline (leg, key, kind, size, mtime_ns, ctime_ns, inode, mode, uid, gid, links, flags, verified_unix, gone_unix) VALUES (1, CAST('{name}' AS BLOB), 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, {gone})");
            connection.Execute($"PRAGMA application_id = {0x486f6c64}");
            connection.Execute("PRAGMA user_version = 7");
        }

        await using var db = SqliteStateDb.Open(_directory.FullName);
        var now = DateTimeOffset.FromUnixTimeSeconds(First + (4 * Day));
        var passed = (await db.Runs.TimeAsync(now, Cancellation)).Seconds;
        Assert.Equal(9 * Day, passed - First);
        var pair = (await db.Baselines.FindPairAsync("b", "uuid", Cancellation))!;
        Assert.Equal(["a", "b"], await GoneAsync(passed));
        Assert.Equal(["a"], await GoneAsync(passed - Day));
        Assert.Empty(await GoneAsync(passed - (9 * Day)));

        async Task<string[]> GoneAsync(long before) => [.. (await db.Versions.GoneAsync(pair, before, long.MaxValue, 10, Cancellation)).Select(row => row.Path.ToString())];
    }

    [Fact]
    public async Task A_state_from_before_newer_versions_stood_beside_the_baseline_keeps_its_rows_and_its_history()
    {
        StateDirectoryOf();
        StateDirectory.MakeFile(Database);
        using (var connection = Connection.Open(Database, readOnly: false))
        {
            foreach (var migration in Migration.All.Where(migration => migration.Version < 11)) connection.Execute(migration.Sql);
            var columns = connection.Column("SELECT name FROM pragma_table_info('runs') WHERE \"notnull\" AND type = 'INTEGER' AND NOT pk");
            connection.Execute($"INSERT INTO runs (number, id, job, kind, destination, trigger, state, started, {string.Join(", ", columns)}) VALUES "
                + $"(5, 'r5', 'm', 'mirror', 'one', 'command', 'succeeded', '2026-11-21T05:45:00.0000000Z', {string.Join(", ", columns.Select(_ => "0"))})");
            connection.Execute("INSERT INTO operations (run, seq, kind, key, compare, bytes, reason, outcome) VALUES (5, 1, 5, CAST('a' AS BLOB), 0, 3, 'new', 1), (5, 2, 5, CAST('b' AS BLOB), 0, 3, 'new', 1)");
            connection.Execute("INSERT INTO legs (id, job, destination_uuid, entries) VALUES (1, 'm', 'uuid', 2)");
            foreach (var name in new[] { "a", "b" })
                connection.Execute($"INSERT INTO baseline (leg, key, kind, size, mtime_ns, ctime_ns, inode, mode, uid, gid, links, flags, verified_unix) VALUES (1, CAST('{name}' AS BLOB), 1, 3, 0, 0, 0, 0, 0, 0, 1, 0, 0)");
            connection.Execute($"PRAGMA application_id = {0x486f6c64}");
            connection.Execute("PRAGMA user_version = 10");
        }

        await using var db = SqliteStateDb.Open(_directory.FullName);
        var pair = (await db.Baselines.FindPairAsync("m", "uuid", Cancellation))!;
        var rows = new List<(string, long)>();
        await foreach (var row in db.Baselines.ReadAsync(pair, Holdfast.Engine.Model.Scope.All, Cancellation)) rows.Add((row.Path.ToString(), row.Size));

        Assert.Equal([("a", 3), ("b", 3)], rows);
        Assert.Equal(["r5"], (await db.Runs.HistoryAsync(Holdfast.Engine.Model.TreePath.From("b"), 10, Cancellation)).Select(found => found.Run.Id));
        Assert.Empty(await db.CheckAsync(Cancellation));
    }

    [Fact]
    public async Task A_state_of_each_earlier_version_can_be_read_and_stays_as_it_is()
    {
        foreach (var version in Migration.All.Select(migration => migration.Version).Where(version => version < Latest))
        {
            StateDirectoryOf();
            File.Delete(Database);
            StateDirectory.MakeFile(Database);
            using (var connection = Connection.Open(Database, readOnly: false))
            {
                foreach (var migration in Migration.All.Where(migration => migration.Version <= version)) connection.Execute(migration.Sql);
                connection.Execute("INSERT INTO stores (name, location, uuid, file_system_id, seen) VALUES ('lab', '/srv/lab', 'uuid', 'fs', '2026-11-21T05:45:00.0000000Z')");
                connection.Execute($"PRAGMA application_id = {0x486f6c64}; PRAGMA user_version = {version}");
            }
            var before = await File.ReadAllBytesAsync(Database, Cancellation);

            await using (var db = SqliteStateDb.OpenForReading(_directory.FullName))
            {
                Assert.Equal("lab", Assert.Single(await db.Stores.ListAsync(Cancellation)).Name);
                Assert.Empty(await db.Runs.ListAsync(null, 10, Cancellation));
                await Assert.ThrowsAsync<StateException>(async () => await db.Stores.ForgetAsync("lab", Cancellation));
            }

            Assert.Equal(before, await File.ReadAllBytesAsync(Database, Cancellation));
            Assert.Equal(["state.db"], Files());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_state_from_before_an_update_that_is_used_again_goes_on_where_this_machine_ended(bool isFromThisProgram)
    {
        await MakeAsync();
        await using (var db = SqliteStateDb.Open(_directory.FullName)) await db.Baselines.OpenPairAsync("backup", "uuid", Cancellation);
        if (!isFromThisProgram) File.Copy(Database, $"{Database}.v{Latest}");
        else await SqliteStateDb.Open(_directory.FullName, Migration.Schema, [.. Migration.All, Column]).DisposeAsync();
        Assert.False((await WriterAsync([.. Migration.All, Column with { Version = Latest + 1 }], reopens: false)).IsResumed);

        // As the manual says.
        File.Move($"{Database}.v{Latest}", Database, overwrite: true);
        File.Delete(Database + "-wal");
        File.Delete(Database + "-shm");
        if (!isFromThisProgram) File.Copy(Database, $"{Database}.v{Latest}");
        var known = await WriterAsync([.. Migration.All, Column], reopens: true);

        Assert.Equal((true, false, false), (known.IsResumed, known.TakesOver, known.Run));

        async Task<Holdfast.Engine.Model.KnownWriter> WriterAsync(IReadOnlyList<Migration> migrations, bool reopens)
        {
            if (!reopens && !isFromThisProgram) return default;
            await using var db = SqliteStateDb.Open(_directory.FullName, Migration.Schema, migrations);
            return await db.Stores.FindWriterAsync(new Holdfast.Engine.Model.StoreFacts("lab", "local", "uuid", "fs", Holdfast.Engine.Model.Fidelity.Full, false, "/srv/lab"), "unknown", Cancellation);
        }
    }

    [Fact]
    public async Task A_copy_that_a_killed_process_left_is_removed_when_the_next_one_is_made()
    {
        await MakeAsync();
        Query($"PRAGMA user_version = {Latest - 1}");
        var (abandoned, used) = ($"{Database}.reading-{int.MaxValue}-a", $"{Database}.reading-{Environment.ProcessId}-b");
        foreach (var file in new[] { abandoned, used }) await File.WriteAllTextAsync(file, "", Cancellation);

        // The last migration cannot be applied twice.
        Assert.Throws<StateException>(() => SqliteStateDb.OpenForReading(_directory.FullName));

        Assert.Equal([Path.GetFileName(used)], Files().Where(name => name.Contains(".reading-", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_migration_that_fails_changes_nothing()
    {
        await MakeAsync();
        var broken = new Migration(Latest + 1, "broken", ColumnSql + "; CREATE TABLE nonsense (a NOTYPE) STRICT");

        Assert.Throws<StateException>(() => SqliteStateDb.Open(_directory.FullName, Migration.Schema, [.. Migration.All, broken]));

        Assert.Equal(Latest, Query("PRAGMA user_version"));
        Assert.Equal(0, Query("SELECT count(*) FROM pragma_table_info('stores') WHERE name = 'note'"));
        await SqliteStateDb.Open(_directory.FullName, Migration.Schema, [.. Migration.All, Column]).DisposeAsync();
        Assert.Equal(Latest + 1, Query("PRAGMA user_version"));
    }

    [Fact]
    public async Task A_newer_state_is_refused_and_left_as_it_is()
    {
        await MakeAsync();
        Query($"PRAGMA user_version = {Latest + 1}");

        var refusal = Assert.Throws<StateException>(() => SqliteStateDb.Open(_directory.FullName));

        Assert.Contains("newer Holdfast", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("newer Holdfast", Assert.Throws<StateException>(() => SqliteStateDb.OpenForReading(_directory.FullName)).Message, StringComparison.Ordinal);
        Assert.Equal(Latest + 1, Query("PRAGMA user_version"));
        Assert.Equal(["state.db"], Files());
    }

    [Fact]
    public void A_database_of_another_program_is_refused_and_left_as_it_is()
    {
        StateDirectoryOf();
        Query("CREATE TABLE theirs (a)");
        Query("PRAGMA user_version = 1");

        Assert.Contains("another program", Assert.Throws<StateException>(() => SqliteStateDb.Open(_directory.FullName)).Message, StringComparison.Ordinal);
        Assert.Equal("delete", Text("PRAGMA journal_mode"));
    }

    [Fact]
    public async Task What_is_no_database_is_refused()
    {
        StateDirectoryOf();
        await File.WriteAllTextAsync(Database, new string('x', 5000), Cancellation);

        Assert.Contains("damaged", Assert.Throws<StateException>(() => SqliteStateDb.Open(_directory.FullName)).Message, StringComparison.Ordinal);
    }

    private static string[] SchemaOf(Connection connection) => [.. connection.Column("SELECT type || ' ' || name || ' ' || tbl_name || coalesce(sql, '') FROM sqlite_schema ORDER BY type, name")];

    private string[] SchemaOf(string name, Action<Connection> make)
    {
        var path = Path.Combine(_directory.FullName, name);
        StateDirectory.MakeFile(path);
        using var connection = Connection.Open(path, readOnly: false);
        make(connection);
        return SchemaOf(connection);
    }

    private void StateDirectoryOf() => StateDirectory.Prepare(_directory.FullName);

    private async Task MakeAsync()
    {
        await using var db = SqliteStateDb.Open(_directory.FullName);
        await db.Stores.SaveAsync(new Holdfast.Engine.Abstractions.KnownStore("lab", "/srv/lab", "uuid", "fs", DateTimeOffset.UnixEpoch), Cancellation);
    }

    private string[] Files() => [.. _directory.GetFiles().Select(file => file.Name).Order()];

    private long Query(string sql)
    {
        StateDirectory.MakeFile(Database);
        using var connection = Connection.Open(Database, readOnly: false);
        return connection.Scalar(sql);
    }

    private string Text(string sql)
    {
        using var connection = Connection.Open(Database, readOnly: false);
        return connection.Column(sql)[0];
    }
}
