using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

public sealed class RepositoryDatabaseTests : IDisposable
{
    private const string Create =
        "pragma journal_mode = wal; create table games(id blob primary key, moves) without rowid";
    private const string KeepLog = ".dbconfig no_ckpt_on_close on";
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    private string Database => _repository.Place("data/games.db");

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task A_version_of_a_database_in_use_costs_little_more_than_its_changed_pages()
    {
        Sql(Create, Insert(1, 30_000));
        await Stage.DayAsync();
        var stored = _repository.DataBytes;
        Sql(KeepLog, Insert(30_001, 30_005));
        Assert.True(new FileInfo($"{Database}-wal").Length > 0);

        await Stage.DayAsync();

        Assert.InRange(_repository.DataBytes - stored, 1, stored / 25);
        await _repository.ResticAsync("restore", "latest", "--target", _repository.Place("judged"));
        Assert.Equal("30005", await Stage.AskAsync("select count(*) from games", $"judged{Database}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restic_restores_a_database_in_place_without_its_later_log(bool losesState)
    {
        Sql(KeepLog, Create, Insert(1, 100));
        await Stage.DayAsync();
        if (losesState)
            _repository.LoseState();
        Stage.Write("data/note", "the directory is saved again");
        await Stage.DayAsync();
        Sql(KeepLog, "pragma wal_checkpoint(truncate)", "delete from games");

        await _repository.CurrentResticAsync("restore", $"latest:{Stage.Place("data")}", "-t", Stage.Place("data"));

        Assert.Equal(
            "100\nok",
            await Stage.AskAsync("select count(*) from games; pragma integrity_check", "data/games.db")
        );
    }

    [Fact]
    public async Task The_empty_log_is_no_file_of_the_snapshot_and_goes_with_its_database()
    {
        Sql(KeepLog, Create, Insert(1, 100));
        Stage.Write("data/note", "stays");
        await Stage.DayAsync();
        Assert.Contains("games.db-wal", await _repository.ResticAsync("ls", "latest"), StringComparison.Ordinal);
        _repository.LoseState();

        Assert.Equal(["games.db", "note"], (await _repository.RestoreAsync()).Select(file => file.Split('=')[0]));

        await Stage.DayAsync();
        foreach (var file in Directory.GetFiles(Stage.Place("data"), "games.db*"))
            File.Delete(file);
        await Stage.DayAsync();
        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task A_closed_database_gets_no_log()
    {
        Sql(Create, Insert(1, 100));

        await Stage.DayAsync();

        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task A_damaged_database_is_saved_and_its_last_intact_snapshot_stays()
    {
        _repository.Configure("keep: { days: 2 }");
        Sql("create table games(id, moves); create table orders(id)", Insert(1, 200));
        await Stage.DayAsync();
        await using (var file = File.OpenWrite(Database))
        {
            file.Position = 10 * 4096;
            await file.WriteAsync(new byte[4096], TestContext.Current.CancellationToken);
        }
        foreach (var order in Enumerable.Range(1, 6))
        {
            Sql($"insert into orders values({order})");
            await Stage.TryAsync("run");
            Stage.Time.Advance(TimeSpan.FromDays(1));
        }

        await _repository.ResticAsync("restore", "latest", "--target", _repository.Place("judged"));
        await _repository.RunAsync("restore", "one:.", "--at", "1", "--to", "./intact");

        Assert.Equal("6", await Stage.AskAsync("select count(*) from orders", $"judged{Database}"));
        Assert.Equal("ok", await Stage.AskAsync("pragma integrity_check", "intact/games.db"));
        Assert.InRange((await _repository.ListByResticAsync()).Length, 2, 5);
    }

    [Fact]
    public async Task A_purge_takes_the_log_that_restic_saved_with_a_database_and_no_other_file()
    {
        Sql(KeepLog, Create, Insert(1, 100));
        Stage.Write("data/diary", "no database");
        Stage.Write("data/diary-journal", "no log");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2025-01-01 00:00:00", Stage.Place("data"));
        await Stage.DayAsync();

        foreach (var name in new[] { "games.db", "diary" })
        {
            var plan = BackupFixture.Rows(await Stage.RunAsync(null, "purge", $"data:{name}", "--json"))[0];
            await _repository.RunAsync("approve", plan.GetProperty("id").GetString()!);
        }

        var found = await _repository.ResticAsync("find", "*-wal", "*-journal");
        Assert.DoesNotContain("games.db-wal", found, StringComparison.Ordinal);
        Assert.Contains("diary-journal", found, StringComparison.Ordinal);
        await _repository.ResticAsync("check", "--read-data");
    }

    // The keys decide how many pages are split, so they are the same each time.
    private static string Insert(int first, int last) =>
        $"insert into games select substr(sha3(value), 1, 16), randomblob(400) from generate_series({first}, {last})";

    private void Sql(params string[] commands) =>
        Tools.Run("/usr/bin/sqlite3", [Database, ".output /dev/null", .. commands]);
}
