using System.Text.Json;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Databases;

/// <summary>Databases that no program has open.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
public sealed class ClosedDatabaseTests : IDisposable
{
    private const string Rows = """
        CREATE TABLE games (moves);
        WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200)
        INSERT INTO games SELECT hex(zeroblob(100)) FROM n;
        """;

    private const int PageSize = 4096;
    private readonly CliFixture _lab = new();

    public void Dispose() => _lab.Dispose();

    [Fact]
    public async Task A_damaged_database_is_copied_only_if_it_replaces_no_copy()
    {
        Execute("zeroed.db", Rows);
        Execute("cut.db", $"PRAGMA journal_mode = WAL; {Rows}");
        // Only SQLite can tell that a database with a map of its pages is intact.
        Execute("intact.db", $"PRAGMA auto_vacuum = FULL; {Rows}");
        Shell.Run("ln \"$1\" \"$2\"", _lab.Source("cut.db"), Path.Combine(_lab.Directory, "other name"));
        (await _lab.RunAsync("run", "mirror")).Ended(0);
        var (zeroed, cut) = (File.ReadAllBytes(_lab.Copy("zeroed.db")), File.ReadAllBytes(_lab.Copy("cut.db")));
        byte[] damaged = [.. zeroed[..^PageSize], .. new byte[PageSize]];
        File.WriteAllBytes(_lab.Source("zeroed.db"), damaged);
        File.WriteAllBytes(_lab.Source("new.db"), damaged);
        File.WriteAllBytes(_lab.Source("cut.db"), cut[..^PageSize]);
        Execute("intact.db", "INSERT INTO games VALUES ('one more')");

        (await _lab.RunAsync("run", "mirror")).Ended(1);

        Assert.Equal(zeroed, File.ReadAllBytes(_lab.Copy("zeroed.db")));
        Assert.Equal(cut, File.ReadAllBytes(_lab.Copy("cut.db")));
        Assert.Equal(damaged, File.ReadAllBytes(_lab.Copy("new.db")));
        Assert.Equal(File.ReadAllBytes(_lab.Source("intact.db")), File.ReadAllBytes(_lab.Copy("intact.db")));
        var findings = (await _lab.RunAsync("findings", "--json")).Output;
        Assert.Contains("zeroed.db: damaged database was not copied", findings, StringComparison.Ordinal);
        Assert.Contains("cut.db: damaged database was not copied", findings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    [InlineData((2 * PageSize) - 20)]
    public async Task A_database_that_is_cut_short_replaces_no_copy(int size)
    {
        Execute("cut.db", "CREATE TABLE games (moves); INSERT INTO games VALUES (hex(zeroblob(100)))");
        Execute("signed.db", Rows);
        (await _lab.RunAsync("run", "mirror")).Ended(0);
        var intact = File.ReadAllBytes(_lab.Copy("cut.db"));
        File.WriteAllBytes(_lab.Source("cut.db"), intact[..size]);
        File.AppendAllText(_lab.Source("signed.db"), "what follows the pages is no damage");

        (await _lab.RunAsync("run", "mirror")).Ended(1);

        Assert.Equal(intact, File.ReadAllBytes(_lab.Copy("cut.db")));
        Assert.Equal(File.ReadAllBytes(_lab.Source("signed.db")), File.ReadAllBytes(_lab.Copy("signed.db")));
        Assert.Contains("cut short", (await _lab.RunAsync("findings", "--json")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_that_is_saved_with_damage_is_reported_until_it_is_repaired()
    {
        Execute("first.db", Rows);
        var intact = File.ReadAllBytes(_lab.Source("first.db"));
        File.WriteAllBytes(_lab.Source("first.db"), intact[..^1000]);
        await ExpectAsync("first.db");
        await ExpectAsync("first.db");

        File.Move(_lab.Source("first.db"), _lab.Source("second.db"));
        await ExpectAsync("second.db");
        File.WriteAllBytes(_lab.Source("second.db"), intact[..^PageSize]);
        await ExpectAsync("second.db");
        Assert.Equal(intact[..^PageSize], File.ReadAllBytes(_lab.Copy("second.db")));
        var back = Path.Combine(_lab.Directory, "back");
        (await _lab.RunAsync("restore", _lab.Copy("second.db"), "--to", back)).Ended(1);
        Assert.Equal(intact[..^PageSize], File.ReadAllBytes(Path.Combine(back, "second.db")));

        File.WriteAllBytes(_lab.Source("second.db"), intact);
        await ExpectAsync();

        async Task ExpectAsync(params string[] damaged)
        {
            (await _lab.RunAsync("run", "mirror")).Ended(0);
            var findings = (await _lab.RunAsync("findings", "--json")).Output.Split(
                '\n',
                StringSplitOptions.RemoveEmptyEntries
            );
            var paths = findings
                .Select(line => JsonSerializer.Deserialize<JsonElement>(line))
                .Where(finding =>
                    finding.TryGetProperty("code", out var code) && code.GetString() == "damaged-database"
                )
                .Select(finding => finding.GetProperty("path").GetString());
            Assert.Equal(damaged, paths);
        }
    }

    [Fact]
    public async Task A_backup_saves_the_new_rows_of_a_damaged_database_and_keeps_its_last_intact_version()
    {
        const string Configuration = """
            stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }
            jobs: { backup: { kind: backup, from: lab, to: copy, keep: { last: 1 } } }
            """;
        await File.WriteAllTextAsync(_lab.ConfigFile, Configuration, TestContext.Current.CancellationToken);
        Execute("a.db", $"CREATE TABLE notes (text); {Rows}");
        (await _lab.RunAsync("run")).Ended(0);
        var intact = File.ReadAllBytes(_lab.Source("a.db"));
        File.WriteAllBytes(_lab.Source("a.db"), [.. intact[..^PageSize], .. new byte[PageSize]]);

        foreach (var note in new[] { "first", "second", "third" })
        {
            Execute("a.db", $"INSERT INTO notes VALUES ('{note}')");
            (await _lab.RunAsync("run")).Ended(0);
        }

        Assert.Equal(File.ReadAllBytes(_lab.Source("a.db")), File.ReadAllBytes(_lab.Copy("a.db")));
        Assert.Contains(
            "damaged-database",
            (await _lab.RunAsync("findings", "--json")).Output,
            StringComparison.Ordinal
        );
        // Of three versions, the rule keeps the last one.
        Assert.Contains(
            "would delete 1 expired version",
            (await _lab.RunAsync("plan", "backup")).Output,
            StringComparison.Ordinal
        );

        // A new, empty database is no repair.
        File.Move(_lab.Source("a.db"), _lab.Source("a.broken"));
        Execute("a.db", "CREATE TABLE notes (text)");
        (await _lab.RunAsync("run")).Ended(0);
        Assert.Contains(
            "would delete 2 expired versions",
            (await _lab.RunAsync("plan", "backup")).Output,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_damaged_database_in_one_of_several_sources_is_saved_with_its_log(bool hasLog)
    {
        const string Configuration = """
            stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }
            jobs: { backup: { kind: backup, from: [lab], to: copy } }
            """;
        await File.WriteAllTextAsync(_lab.ConfigFile, Configuration, TestContext.Current.CancellationToken);
        Execute("a.db", $"PRAGMA journal_mode = WAL; CREATE TABLE notes (text); {Rows}");
        File.WriteAllBytes(
            _lab.Source("a.db"),
            [.. File.ReadAllBytes(_lab.Source("a.db"))[..^PageSize], .. new byte[PageSize]]
        );
        var closing = $".dbconfig no_ckpt_on_close {(hasLog ? "on" : "off")}";
        Shell.Run("sqlite3 \"$1\" \"$2\" \"INSERT INTO notes VALUES ('new')\"", _lab.Source("a.db"), closing);
        Assert.Equal(hasLog, File.Exists(_lab.Source("a.db-wal")));

        (await _lab.RunAsync("run")).Ended(0);

        var (_, notes) = Shell.Try("sqlite3 \"file:$1?immutable=1\" 'SELECT text FROM notes'", _lab.Copy("lab/a.db"));
        Assert.Equal("new", notes.Trim());
        Assert.Contains(
            "damaged-database",
            (await _lab.RunAsync("findings", "--json")).Output,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("CREATE INDEX by_moves ON games (moves)")]
    [InlineData("CREATE INDEX by_moves ON games (json_quote(moves))")]
    public async Task A_database_that_lost_a_write_to_an_index_replaces_no_copy(string index)
    {
        const int IndexPage = 2 * PageSize;
        Execute("stale.db", $"CREATE TABLE games (moves); {index}; INSERT INTO games VALUES ('e4')");
        Execute("partial.db", $"CREATE TABLE games (moves); {index} WHERE moves > 'e'");
        (await _lab.RunAsync("run", "mirror")).Ended(0);
        var good = File.ReadAllBytes(_lab.Copy("stale.db"));
        Execute("stale.db", "INSERT INTO games VALUES ('d4')");
        Execute("partial.db", "INSERT INTO games VALUES ('d4'), ('e4')");
        byte[] stale = [.. File.ReadAllBytes(_lab.Source("stale.db"))[..IndexPage], .. good[IndexPage..]];
        File.WriteAllBytes(_lab.Source("stale.db"), stale);

        (await _lab.RunAsync("run", "mirror")).Ended(1);

        Assert.Equal(good, File.ReadAllBytes(_lab.Copy("stale.db")));
        Assert.Equal(File.ReadAllBytes(_lab.Source("partial.db")), File.ReadAllBytes(_lab.Copy("partial.db")));
        var findings = (await _lab.RunAsync("findings", "--json")).Output;
        Assert.Contains("stale.db: damaged database was not copied", findings, StringComparison.Ordinal);
        Assert.Contains("by_moves", findings, StringComparison.Ordinal);
    }

    private void Execute(string name, string sql) => Shell.Run("sqlite3 \"$1\" \"$2\"", _lab.Source(name), sql);
}
