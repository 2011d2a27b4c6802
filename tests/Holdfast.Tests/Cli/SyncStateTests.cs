using Holdfast.Contracts;
using Holdfast.TestKit.Legacy;

namespace Holdfast.Tests.Cli;

/// <summary>What people do with <c>sync_state.db</c> and the sqlite3 program, word for word.</summary>
[Trait("row", "D9")]
public sealed class SyncStateTests : IDisposable
{
    private const string Failed = "SELECT * FROM files WHERE sync_status='failed';";

    private const string Statistics = """
        SELECT
          COUNT(*) as total_files,
          SUM(CASE WHEN sync_status='synced' THEN 1 ELSE 0 END) as synced,
          SUM(CASE WHEN sync_status='failed' THEN 1 ELSE 0 END) as failed
        FROM files;
        """;

    private const string Clean = """
        DELETE FROM sync_logs
        WHERE timestamp < datetime('now', '-30 days');
        """;

    // The statements ask SQLite for the time, which is that of this machine.
    private readonly BackupFixture _stage = new("retries: 1", DateTimeOffset.UtcNow);

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task The_four_statements_of_its_users_work_as_they_are_written()
    {
        for (var file = 0; file < 20; file++) _stage.Write($"data/d/f{file:D2}.txt", $"file {file}");
        await _stage.RunAsync(ExitCode.Done, "run");

        Assert.Equal("20|20|0", await _stage.AskAsync(Statistics));
        Assert.Equal("", await _stage.AskAsync(Failed));
        Assert.Equal("42", await _stage.AskAsync("SELECT count(*) FROM sync_logs"));
        await _stage.AskAsync("UPDATE sync_logs SET timestamp = datetime('now', '-31 days') WHERE id <= 30");
        await _stage.AskAsync(Clean);
        Assert.Equal("12", await _stage.AskAsync("SELECT count(*) FROM sync_logs"));
        await _stage.AskAsync("VACUUM;");
        Assert.Equal("1", await _stage.AskAsync("SELECT count(DISTINCT length(timestamp)) FROM sync_logs WHERE timestamp GLOB '[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9] [0-9][0-9]:[0-9][0-9]:[0-9][0-9]'"));
        Assert.Equal("stopped", await _stage.AskAsync("SELECT value FROM daemon_state WHERE key = 'status'"));
    }

    [Fact]
    public async Task A_file_counts_as_synced_when_every_destination_has_it_as_it_is()
    {
        _stage.Write("data/f.txt", "one");
        _stage.Write("data/g.txt", "one");
        await _stage.RunAsync(ExitCode.Done, "run");
        _stage.Time.Advance(TimeSpan.FromHours(1));
        Directory.Move(_stage.Place("two"), _stage.Place("away"));
        _stage.Write("data/f.txt", "longer");
        await _stage.RunAsync(null, "run");
        Assert.Equal("f.txt|pending|one\ng.txt|synced|one,two", await _stage.AskAsync("SELECT file_path, sync_status, destinations FROM files ORDER BY file_path"));

        Directory.Move(_stage.Place("away"), _stage.Place("two"));
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("2", await _stage.AskAsync("SELECT count(*) FROM files WHERE sync_status='synced'"));
        File.Delete(_stage.Place("data", "g.txt"));
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("f.txt", await _stage.AskAsync("SELECT file_path FROM files"));
    }

    [Fact]
    public async Task A_file_that_several_jobs_copy_is_one_file()
    {
        _stage.Write("data/f.txt", "one");
        _stage.Write("data/g.txt", "one");
        _stage.Configure("", jobs: "  other: { kind: backup, from: data, to: [two] }");
        var text = _stage.Read("holdfast.yaml").Replace("to: [one, two]", "to: [one]", StringComparison.Ordinal);
        _stage.Write("holdfast.yaml", text);
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("f.txt|synced|one,two", await _stage.AskAsync("SELECT file_path, sync_status, destinations FROM files WHERE file_path = 'f.txt'"));

        // A file of an earlier version has one table with the files of all jobs.
        await _stage.AskAsync("DROP TABLE job_files; DROP TABLE job_sources; INSERT INTO files SELECT 'other', file_path, file_name, file_size, modified_time, sync_status, 'two', last_synced, last_error, updated_at FROM files");
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("2|2|0", await _stage.AskAsync(Statistics));
        File.Delete(_stage.Place("data", "f.txt"));
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("g.txt", await _stage.AskAsync("SELECT file_path FROM files"));
    }

    [Fact]
    public async Task A_file_is_listed_under_a_job_that_copies_it()
    {
        _stage.Write("data/f.txt", "one");
        _stage.Write("data/g.txt", "one");
        _stage.Configure("", jobs: "  another: { kind: backup, from: data, to: [two], exclude: [g.txt] }");
        _stage.Write("holdfast.yaml", _stage.Read("holdfast.yaml").Replace("to: [one, two]", "to: [one]", StringComparison.Ordinal));
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("f.txt|1\ng.txt|0", await _stage.AskAsync("SELECT file_path, job = 'another' FROM files ORDER BY file_path"));
    }

    [Fact]
    [Trait("row", "D14")]
    public async Task An_import_without_the_old_records_can_be_repeated_with_them()
    {
        _stage.Write("old/config.yaml", OldBackup.Config);
        _stage.Write("old/.env", OldBackup.Environment);
        File.Delete(_stage.Place("holdfast.yaml"));
        await _stage.RunAsync(ExitCode.Done, "import", _stage.Place("old", "config.yaml"));
        OldBackup.WriteRecords(_stage.Place("old"));
        await _stage.RunAsync(ExitCode.Done, "import", _stage.Place("old", "config.yaml"));
        Assert.Contains("+ /Private/***", _stage.Read("holdfast.yaml"), StringComparison.Ordinal);
        Assert.Contains("is not changed", await _stage.RunAsync(ExitCode.Done, "import", _stage.Place("old", "config.yaml")), StringComparison.Ordinal);

        var changed = _stage.Read("holdfast.yaml") + "# mine\n";
        _stage.Write("holdfast.yaml", changed);
        Assert.Contains("rename it", await _stage.RunAsync(ExitCode.Usage, "import", _stage.Place("old", "config.yaml")), StringComparison.Ordinal);
        Assert.Equal(changed, _stage.Read("holdfast.yaml"));
    }

    [Fact]
    public async Task Whatever_is_deleted_there_harms_no_baseline_and_is_written_again()
    {
        _stage.Write("data/f.txt", "one");
        _stage.Write("data/g.txt", "two");
        // What was written a moment before a run is read again by the next.
        _stage.Time.Advance(TimeSpan.FromMinutes(1));
        await _stage.RunAsync(ExitCode.Done, "run");
        await _stage.AskAsync("DELETE FROM files; DELETE FROM sync_logs; DELETE FROM daemon_state; VACUUM;");
        var again = await _stage.RunAsync(ExitCode.Done, "run", "--json");
        Assert.All(BackupFixture.Rows(again), row => Assert.Equal(0, row.GetProperty("tally").GetProperty("done").GetInt32()));
        Assert.Equal("2|2|0", await _stage.AskAsync(Statistics));

        File.Delete(_stage.Place("state", "sync_state.db"));
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal("2|2|0", await _stage.AskAsync(Statistics));
        await File.WriteAllTextAsync(_stage.Place("state", "sync_state.db"), new string('x', 5000), TestContext.Current.CancellationToken);
        await _stage.RunAsync(ExitCode.Done, "run");
    }

    [Fact]
    public async Task What_cannot_be_carried_is_told_with_its_reason()
    {
        _stage.Write("data/f.txt", "one");
        _stage.Write("data/locked/g.txt", "two");
        await _stage.RunAsync(ExitCode.Done, "run");
        _stage.Time.Advance(TimeSpan.FromHours(1));
        // A directory has taken the name in one of the places.
        File.Delete(_stage.Place("two", "f.txt"));
        Directory.CreateDirectory(_stage.Place("two", "f.txt"));
        _stage.Write("data/f.txt", "other words");
        await _stage.RunAsync(null, "run");
        Assert.StartsWith("f.txt|", await _stage.AskAsync("SELECT file_path, sync_status FROM files WHERE sync_status <> 'synced'"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "D14")]
    public async Task What_an_older_program_noted_is_taken_over()
    {
        _stage.Write("old/config.yaml", "sync: { interval_seconds: 300 }\ndestinations: { aws_s3: { enabled: true, bucket: b, region: eu-west-1 } }\n");
        _stage.Write("old/.env", "AWS_ACCESS_KEY_ID=key\nAWS_SECRET_ACCESS_KEY=secret\n");
        Assert.SkipUnless(File.Exists("/usr/bin/sqlite3"), "sqlite3 is not installed");
        Adapters.Files.Tools.Run("/usr/bin/sqlite3", _stage.Place("old", "sync_state.db"), """
            CREATE TABLE files (id INTEGER PRIMARY KEY, file_id TEXT, name TEXT, size INTEGER, modified_time TEXT, sync_status TEXT, last_error TEXT);
            CREATE TABLE sync_logs (id INTEGER PRIMARY KEY, timestamp TEXT, level TEXT, message TEXT);
            INSERT INTO files VALUES (1, 'x1', 'a.pdf', 10, '2026-10-01T08:00:00Z', 'synced', NULL), (2, 'x2', 'b.pdf', 20, '2026-10-02 08:00:00', 'failed', 'quota');
            INSERT INTO sync_logs VALUES (1, '2026-10-02 08:00:01', 'ERROR', 'quota');
            """);
        File.Delete(_stage.Place("holdfast.yaml"));
        await _stage.RunAsync(ExitCode.Done, "import", _stage.Place("old", "config.yaml"), "--account", "me@example.com");
        Assert.Equal("a.pdf|synced|2026-10-01 08:00:00\nb.pdf|failed|2026-10-02 08:00:00", await _stage.AskAsync("SELECT file_path, sync_status, modified_time FROM files ORDER BY file_path"));
        Assert.Equal("2026-10-02 08:00:01|quota", await _stage.AskAsync("SELECT timestamp, message FROM sync_logs"));
        Assert.Equal("secret", _stage.Read("secrets/aws.secret-key"));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_stage.Place("secrets", "aws.secret-key")));
        await _stage.RunAsync(ExitCode.Done, "config", "validate");
    }

    [Fact]
    public async Task The_old_file_becomes_a_link_to_the_current_one_only_on_request()
    {
        _stage.Write("old/config.yaml", OldBackup.Config);
        OldBackup.WriteRecords(_stage.Place("old"));
        File.Delete(_stage.Place("holdfast.yaml"));
        var (config, old) = (_stage.Place("old", "config.yaml"), _stage.Place("old", "sync_state.db"));
        Assert.Contains("--disable-old", await _stage.RunAsync(ExitCode.Done, "import", config), StringComparison.Ordinal);
        Assert.Null(new FileInfo(old).LinkTarget);
        var before = await File.ReadAllBytesAsync(old, TestContext.Current.CancellationToken);

        await _stage.RunAsync(ExitCode.Done, "import", config, "--disable-old");
        await _stage.RunAsync(ExitCode.Done, "import", config, "--disable-old");

        Assert.Equal(_stage.Place("state", "sync_state.db"), new FileInfo(old).LinkTarget);
        Assert.Equal(before, await File.ReadAllBytesAsync($"{old}.imported", TestContext.Current.CancellationToken));
    }

    [Fact]
    [Trait("row", "D14")]
    public async Task Each_job_goes_on_with_the_records_of_its_destination()
    {
        _stage.Write("old/config.yaml", OldBackup.Config);
        OldBackup.WriteRecords(_stage.Place("old"));
        File.Delete(_stage.Place("holdfast.yaml"));
        await _stage.RunAsync(ExitCode.Done, "import", _stage.Place("old", "config.yaml"));
        Assert.Equal("""
            backup-aws|Private/Taxes/taxes.pdf|synced
            backup-aws|Private/notes.txt|synced
            backup-backblaze|Business/plan.pdf|pending
            backup-backblaze|Business/scan.pdf|synced
            backup-backblaze|Private/notes.txt|synced
            """, await _stage.AskAsync("SELECT job, file_path, sync_status FROM job_files ORDER BY job, file_path"));
        Assert.Equal("4", await _stage.AskAsync("SELECT count(*) FROM files"));
    }

    [Fact]
    [Trait("row", "D14")]
    public async Task After_the_first_run_each_file_is_counted_once_whatever_an_older_program_noted()
    {
        _stage.Write("old/config.yaml", OldBackup.Config);
        OldBackup.WriteRecords(_stage.Place("old"), hasPolicies: false, more: """
            INSERT INTO files (id, file_id, name, path, size, sync_status) VALUES (8, 'd', 'Plan', 'google-drive/My Drive/Private/Plan', 9, 'synced'), (9, 'n', 'notes.txt', 'google-drive/My Drive/Private/notes.txt', 5, 'failed');
            """);
        foreach (var file in new[] { "Private/notes.txt", "Business/plan.pdf", "Business/scan.pdf" }) _stage.Write($"data/{file}", OldBackup.Drive[file]);
        File.Delete(_stage.Place("holdfast.yaml"));
        await _stage.RunAsync(ExitCode.Done, "import", _stage.Place("old", "config.yaml"));
        Assert.Equal("Business/plan.pdf|pending\nPrivate/Plan|synced\nPrivate/notes.txt|failed", await _stage.AskAsync("SELECT file_path, sync_status FROM files ORDER BY file_path"));

        _stage.Configure("retries: 1");
        // A first run that cannot read the source knows nothing better.
        Directory.Move(_stage.Place("data"), _stage.Place("away"));
        await _stage.RunAsync(null, "run");
        Assert.Equal("3|1|1", await _stage.AskAsync(Statistics));
        Directory.Move(_stage.Place("away"), _stage.Place("data"));
        await _stage.RunAsync(ExitCode.Done, "run");

        Assert.Equal("3|3|0", await _stage.AskAsync(Statistics));
        Assert.Equal("13", await _stage.AskAsync("SELECT sum(file_size) FROM files"));
    }
}
