using System.Text.RegularExpressions;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Databases;

/// <summary>What an application that died left beside its database would be taken for a part of the restored one, by SQLite itself.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
public sealed class StaleLogTests
{
    private const string NewWork = "PRAGMA journal_mode = WAL; CREATE TABLE work AS SELECT 'new' AS text";

    private const string AsFiles = """
        stores:
          lab: { kind: local, path: lab, databases: as-files }
          copy: { kind: local, path: copy }
        jobs:
          backup: { kind: backup, from: lab, to: [copy] }
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("wal", "-wal")]
    [InlineData("persist", "-journal")]
    public async Task A_database_comes_back_as_it_was_once_what_lies_beside_it_is_away(string mode, string beside)
    {
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, """
            stores:
              lab: { kind: local, path: lab }
              copy: { kind: local, path: copy }
            jobs:
              backup: { kind: backup, from: lab, to: [copy] }
            """, Cancellation);
        var (there, log) = (lab.Source("bank.db"), lab.Source("bank.db" + beside));
        using var bank = Bank.Make(there, mode);
        (await lab.RunAsync("run", "backup")).Ended(0);
        var kept = Bank.Content(lab.Copy("bank.db"));
        bank.Work(1).Stop();
        if (mode != "wal") bank.Cut();
        File.Delete(there);
        Assert.True(new FileInfo(log).Length > 0, "the application left nothing behind");

        var refused = await lab.RunAsync("restore", "copy:bank.db", "--to", lab.Source(""));

        Assert.Contains($"bank.db{beside} belongs to the previous database", refused.Ended(1).Output + refused.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(there), "it was restored beside what would spoil it");
        Assert.NotEqual(kept, Spoilt(lab, beside));
        File.Move(log, log + ".old");
        (await lab.RunAsync("restore", "copy:bank.db", "--to", lab.Source(""))).Ended(0);
        Assert.Equal(kept, Bank.Content(there));
    }

    [Fact]
    public async Task An_open_database_without_a_log_is_replaced_only_after_it_was_closed()
    {
        using var lab = new CliFixture();
        Shell.Run("sqlite3 \"$1\" 'CREATE TABLE work (text)'", lab.Source("a.db"));
        (await lab.RunAsync("run")).Ended(0);
        Shell.Run("sqlite3 \"$1\" \"INSERT INTO work VALUES ('new')\"", lab.Source("a.db"));
        string Rows() => Shell.Run("sqlite3 \"$1\" 'SELECT count(*) FROM work'", lab.Source("a.db")).Trim();

        using (File.Open(lab.Source("a.db"), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            var refused = (await lab.RunAsync("restore", "lab:a.db", "--force")).Ended(1);
            Assert.Contains("has this database open", refused.Output, StringComparison.Ordinal);
            Assert.Equal("1", Rows());
        }

        (await lab.RunAsync("restore", "lab:a.db", "--force")).Ended(0);
        Assert.Equal("0", Rows());
    }

    [Theory]
    [InlineData("lab:.", "--force")]
    [InlineData("lab:.", "--exact")]
    [InlineData("lab:app.db", "--force")]
    [InlineData("lab:app.db-wal", "--force")]
    [InlineData("lab:app.db-shm", "--force")]
    public async Task No_file_of_an_open_database_is_replaced(string path, string option)
    {
        using var lab = new CliFixture();
        var database = await SaveSeparatelyAsync(lab);
        string Files() => Shell.Run("stat -c '%n %i' \"$1\"*", database);
        var before = Files();

        using (File.Open(database, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
            (await lab.RunAsync("restore", path, "--at", "1", option)).Ended(1);

        Assert.Equal(before, Files());
        Assert.Equal("new", Sql(database, "SELECT * FROM work"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(false, "--update")]
    [InlineData(true, "--force")]
    public async Task A_deleted_database_is_not_restored_beside_a_later_log_that_stays(bool isOpen, params string[] options)
    {
        using var lab = new CliFixture();
        var database = await SaveSeparatelyAsync(lab);
        File.Delete(database);

        using (isOpen ? File.Open($"{database}-wal", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite) : null)
            (await lab.RunAsync(["restore", "lab:.", "--at", "1", .. options])).Ended(1);

        Assert.False(File.Exists(database));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_database_that_was_saved_apart_from_its_log_is_checked_and_left_as_it_is(bool isTorn)
    {
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, AsFiles, Cancellation);
        var database = lab.Source("app.db");
        Sql(database, NewWork);
        var early = await File.ReadAllBytesAsync(database, Cancellation);
        Sql(database, "CREATE TABLE more AS SELECT randomblob(100000)");
        Crash(database, "INSERT INTO more VALUES (randomblob(10000))");
        if (isTorn) await File.WriteAllBytesAsync(database, early, Cancellation);
        (await lab.RunAsync("run")).Ended(0);

        var restored = (await lab.RunAsync("restore", "lab:.", "--at", "1", "--to", "./back")).Ended(isTorn ? 1 : 0);

        Assert.Equal(isTorn, restored.Output.Contains("Damaged: app.db:", StringComparison.Ordinal));
        Assert.DoesNotContain("not checked", restored.Output, StringComparison.Ordinal);
        const string Sums = "cd \"$1\"; cksum app.db*";
        Assert.Equal(Shell.Run(Sums, lab.Source("")), Shell.Run(Sums, Path.Combine(lab.Directory, "back")));
    }

    [Fact]
    public async Task A_restore_of_an_earlier_log_can_be_undone_after_the_database_was_opened()
    {
        using var lab = new CliFixture();
        var database = await SaveSeparatelyAsync(lab);
        var restore = (await lab.RunAsync("restore", "lab:app.db", "--at", "1", "--force")).Ended(0);
        Assert.Equal("old", Sql(database, "SELECT * FROM work"));

        (await lab.RunAsync("undo", RunOf(restore), "--force")).Ended(0);

        Assert.Equal("new", Sql(database, "SELECT * FROM work"));
    }

    [Fact]
    public async Task An_undo_removes_no_open_database()
    {
        using var lab = new CliFixture();
        lab.Write("other", "file");
        Sql(lab.Source("app.db"), NewWork);
        (await lab.RunAsync("run", "mirror")).Ended(0);
        File.Delete(lab.Source("app.db"));
        lab.Write("later", "file");
        var restore = (await lab.RunAsync("restore", "lab:.", "--at", "1", "--exact")).Ended(0);

        using (File.Open(lab.Source("app.db"), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
            (await lab.RunAsync("undo", RunOf(restore), "--force")).Ended(1);

        Assert.Equal("new", Sql(lab.Source("app.db"), "SELECT * FROM work"));
    }

    [Fact]
    public async Task A_log_is_restored_with_its_database_and_beside_no_other()
    {
        using var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, AsFiles, Cancellation);
        Crash(lab.Source("app.db"));
        (await lab.RunAsync("run")).Ended(0);
        Shell.Run("rm \"$1\"*", lab.Source("app.db"));
        Sql(lab.Source("app.db"), NewWork);

        (await lab.RunAsync("restore", "lab:app.db", "--at", "1", "--to", "./alone")).Ended(0);
        Assert.Equal("old", Sql(Path.Combine(lab.Directory, "alone/app.db"), "SELECT * FROM work"));
        foreach (var path in new[] { "lab:.", "lab:app.db", "lab:app.db-wal" })
        {
            var kept = (await lab.RunAsync("restore", path, "--at", "1")).Ended(1);
            Assert.Contains("of another time than app.db", kept.Output + kept.Error, StringComparison.Ordinal);
            Assert.Equal("new", Sql(lab.Source("app.db"), "SELECT * FROM work"));
        }
        (await lab.RunAsync("restore", "lab:app.db", "--at", "1", "--force")).Ended(0);
        Assert.Equal("old", Sql(lab.Source("app.db"), "SELECT * FROM work"));
    }

    [Theory]
    [InlineData(false, 0, "old")]
    [InlineData(true, 1, "new")]
    public async Task An_undo_brings_a_log_back_only_with_its_database(bool isReplaced, int code, string expected)
    {
        using var lab = new CliFixture();
        lab.Write("other", "file");
        (await lab.RunAsync("run", "mirror")).Ended(0);
        Crash(lab.Source("app.db"));
        var exact = (await lab.RunAsync("restore", "lab:.", "--at", "1", "--exact")).Ended(0);
        if (isReplaced) Sql(lab.Source("app.db"), NewWork);

        (await lab.RunAsync("undo", RunOf(exact))).Ended(code);

        Assert.Equal(expected, Sql(lab.Source("app.db"), "SELECT * FROM work"));
    }

    [Fact]
    public async Task Commits_that_are_only_in_a_log_count_as_changes_of_its_database()
    {
        using var lab = new CliFixture();
        lab.Write("other", "file");
        Sql(lab.Source("app.db"), NewWork);
        (await lab.RunAsync("run", "mirror")).Ended(0);
        File.Delete(lab.Source("app.db"));
        (await lab.RunAsync("restore", "lab:.", "--at", "1")).Ended(0);
        Crash(lab.Source("app.db"), "UPDATE work SET text = 'newer'");

        (await lab.RunAsync("restore", "lab:app.db", "--to", "./saved")).Ended(0);
        Assert.Equal("new", Sql(Path.Combine(lab.Directory, "saved/app.db"), "SELECT * FROM work"));

        // The next snapshot lacks the database.
        Shell.Run("mv \"$1\"* \"$2\"", lab.Source("app.db"), lab.Directory);
        (await lab.RunAsync("run", "mirror")).Ended(0);
        Shell.Run("mv \"$2\"/app.db* \"$1\"", lab.Source(""), lab.Directory);
        (await lab.RunAsync("restore", "lab:.", "--update")).Ended(0);
        Assert.Equal("newer", Sql(lab.Source("app.db"), "SELECT * FROM work"));
    }

    // Saves a database and its log as two files, and then adds a commit to the log.
    private static async Task<string> SaveSeparatelyAsync(CliFixture lab)
    {
        await File.WriteAllTextAsync(lab.ConfigFile, AsFiles, Cancellation);
        var database = lab.Source("app.db");
        Crash(database);
        (await lab.RunAsync("run")).Ended(0);
        Crash(database, "UPDATE work SET \"'old'\" = 'new'");
        return database;
    }

    // Leaves the last commit in the log. By default it creates the only table.
    private static void Crash(string file, string sql = "PRAGMA journal_mode = WAL; CREATE TABLE work AS SELECT 'old'") =>
        Shell.Run("sqlite3 \"$1\" '.dbconfig no_ckpt_on_close on' \"$2\"", file, sql);

    private static string RunOf(Answer answer) => Regex.Match(answer.Output, @"\d{8}-\d{6}-[0-9a-f]{4}").Value;

    private static string Sql(string file, string sql) => Shell.Run("sqlite3 \"$1\" \"$2\"", file, sql).Trim();

    // What the application would read, had it been restored all the same.
    private static string Spoilt(CliFixture lab, string beside)
    {
        var place = Directory.CreateDirectory(Path.Combine(lab.Directory, "spoilt")).FullName;
        Shell.Run("cp \"$1/bank.db\" \"$3\"; cp \"$2/bank.db$4\" \"$3\"", lab.Copy(""), lab.Source(""), place, beside);
        return Bank.Content(Path.Combine(place, "bank.db"));
    }
}
