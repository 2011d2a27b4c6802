using Holdfast.Contracts;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Adapters.Restic;

namespace Holdfast.Tests.Cli;

/// <summary>Deleted files stay within reach when the sources of their job change.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class ChangedSourcesTests : IDisposable
{
    private const string Repository = ", format: restic, password: \"file:password\"";
    private readonly RepositoryFixture _repository = new();

    public static MatrixTheoryData<string, string, int> Changes =>
        new(["", Repository], ["data > [data, two]", "[data] > [two, data]", "[data, two] > data"], [0, 4]);

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task A_file_that_was_deleted_before_is_listed_restored_and_purged(
        string format,
        string change,
        int days
    )
    {
        await SaveAndDeleteAsync(change.Split(" > ")[0], format, "d/offer", days);
        Configure(change.Split(" > ")[1], format);
        await DaysAsync(days + 1);

        Assert.Contains("offer", await _repository.RunAsync("ls", "data:d", "--deleted"), StringComparison.Ordinal);
        await _repository.RunAsync("restore", "data:d/offer", "--to", "./one-file");
        await _repository.RunAsync("restore", "data:.", "--to", "./all");
        Assert.Equal(["offer=deleted"], Stage.Tree("one-file"));
        Assert.Single(Stage.Tree("all"), entry => entry.EndsWith("d/offer=deleted", StringComparison.Ordinal));

        await PurgeAsync("data:d/offer");

        Assert.DoesNotContain(
            Directory.GetFiles(Stage.Place("one"), "offer", SearchOption.AllDirectories),
            File.Exists
        );
        if (format == Repository)
            Assert.DoesNotContain("/offer", await _repository.ResticAsync("find", "offer"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_earlier_snapshot_of_a_widened_source_is_listed_with_the_paths_of_today()
    {
        Stage.Write("data/user/doc/own", "own");
        Stage.Write("data/doc/other", "other");
        Configure("data", "", "data/user");
        await DaysAsync(1, "data/user");
        Configure("data", "");
        await DaysAsync(1, "data/user");

        Assert.Equal(["user"], await ListAsync("data:."));
        Assert.Equal(["user/doc/own"], await ListAsync("data:user/doc"));
        await Stage.RunAsync(ExitCode.Failed, "ls", "data:doc", "--at", "1");

        async Task<IEnumerable<string?>> ListAsync(string path) =>
            BackupFixture
                .Rows(await _repository.RunAsync("ls", path, "--at", "1", "--json"))
                .Select(row => row.GetProperty("path").GetString());
    }

    [Fact]
    public async Task A_file_that_a_later_job_replaced_by_one_of_its_size_and_time_is_restored()
    {
        Stage.Write("data/cover", "first");
        Stage.Write("two/cover", "other");
        File.SetLastWriteTimeUtc(Stage.Place("two/cover"), File.GetLastWriteTimeUtc(Stage.Place("data/cover")));
        Configure("data", "");
        await _repository.RunAsync("run");
        var then = Stage.Time.GetUtcNow().AddMinutes(1);
        Stage.Time.Advance(TimeSpan.FromHours(1));
        Configure("two, conflict: overwrite", "");
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("backup: {", "later: {", StringComparison.Ordinal)
        );
        await _repository.RunAsync("run");
        Assert.Equal("other", Stage.Read("one/cover"));

        await _repository.RunAsync("restore", "one:cover", "--at", $"{then:O}", "--to", "./back");

        Assert.Equal(["cover=first"], Stage.Tree("back"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Repository)]
    public async Task A_new_source_gets_nothing_of_a_directory_with_its_name(string format)
    {
        await SaveAndDeleteAsync("data", format, "two/private", 0);
        Configure("[data, two]", format);
        await DaysAsync(1);

        await Stage.RunAsync(ExitCode.Usage, "restore", "two:.", "--at", "1", "--exact");
        await _repository.RunAsync("restore", "two:.");
        await _repository.RunAsync("restore", "data:.");

        Assert.Equal(["own=own"], Stage.Tree("two"));
        Assert.Equal("deleted", Stage.Read("data/two/private"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Repository)]
    public async Task A_directory_that_was_moved_by_mistake_comes_back_with_its_files(string format)
    {
        Configure("data", format);
        Stage.Write("data/bridge/plan", "plan");
        await DaysAsync(1);
        Directory.Move(Stage.Place("data/bridge"), Stage.Place("data/misplaced"));
        await DaysAsync(1);

        await _repository.RunAsync("restore", "data:bridge");

        Assert.Equal(["plan=plan"], Stage.Tree("data/bridge"));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData(Repository, 0)]
    [InlineData(Repository, 4)]
    public async Task A_source_that_is_saved_from_above_keeps_its_past_apart_from_its_neighbors(string format, int days)
    {
        Stage.Write("data/anna/thesis", "thesis");
        Configure("data", format, "data/photos");
        Stage.Write("data/photos/kept", "kept");
        Stage.Write("data/photos/anna/old", "deleted");
        await DaysAsync(1);
        File.Delete(Stage.Place("data/photos/anna/old"));
        await DaysAsync(1);
        Configure("data", format);
        await DaysAsync(days + 1);

        if (days == 0)
        {
            await Stage.RunAsync(ExitCode.Usage, "restore", "data:anna", "--at", "1", "--exact");
            Assert.Contains(
                "stood for another directory",
                await Stage.RunAsync(ExitCode.Refused, "purge", "data:anna"),
                StringComparison.Ordinal
            );
        }
        await _repository.RunAsync("restore", "data:.");

        Assert.Equal(["thesis=thesis"], Stage.Tree("data/anna"));
        Assert.Equal(["anna/old=deleted", "kept=kept"], Stage.Tree("data/photos"));
    }

    [Fact]
    public async Task A_source_that_is_narrowed_gets_its_own_deleted_files_and_none_of_its_neighbors()
    {
        Stage.Write("data/anna/thesis", "thesis");
        Stage.Write("data/photos/kept", "kept");
        await SaveAndDeleteAsync("data", "", "photos/old", 0);
        Configure("data", "", "data/photos");
        await DaysAsync(1);

        await _repository.RunAsync("restore", "data:.");

        Assert.Equal(["kept=kept", "old=deleted"], Stage.Tree("data/photos"));
    }

    [Fact]
    public async Task A_job_that_another_has_replaced_keeps_its_last_snapshot_and_what_its_rules_keep()
    {
        Configure("data", "");
        var config = Stage.Read("holdfast.yaml");
        Stage.Write("holdfast.yaml", config.Replace("days: 2", "daily: 90", StringComparison.Ordinal));
        foreach (var text in new[] { "first", "last one" })
        {
            Stage.Write("data/tax", text);
            await DaysAsync(1);
        }
        Stage.Write("two/tax", "of another person");
        Stage.Write(
            "holdfast.yaml",
            config.Replace(
                "backup: { kind: backup, from: data",
                "other: { kind: backup, from: two",
                StringComparison.Ordinal
            )
        );
        await DaysAsync(6);

        var all = BackupFixture.Rows(await _repository.RunAsync("snapshots", "one", "--json"));
        foreach (
            var (snapshot, text) in all.Where(row => $"{row.GetProperty("job")}" == "backup").Zip(["last one", "first"])
        )
        {
            await _repository.RunAsync(
                "restore",
                "one:tax",
                "--at",
                $"{snapshot.GetProperty("run")}",
                "--to",
                $"./{text}"
            );
            Assert.Equal(text, Stage.Read($"{text}/tax"));
        }
        Assert.True(Directory.Exists(Stage.Place("first")));
    }

    [Theory]
    [InlineData("", "data/in", "data/in", "[data, two]", true)]
    [InlineData("", "data/in", "data", "[data]", true)]
    [InlineData("", "data", "data/in", "[data]", false)]
    [InlineData(Repository, "data/in", "data/in", "[data, two]", true)]
    [InlineData(Repository, "data/in", "data", "[data]", true)]
    [InlineData(Repository, "data", "data/in", "[data]", false)]
    public async Task A_purge_reaches_what_the_job_of_a_lost_machine_has_saved(
        string format,
        string before,
        string place,
        string from,
        bool isContinued
    )
    {
        Configure("data", format, before);
        Stage.Write("two/own", "own");
        Stage.Write("data/in/donors", "secret");
        await DaysAsync(1, "data/in");
        _repository.LoseState();
        Configure(from, format, place);
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("backup: {", "other: {", StringComparison.Ordinal)
        );
        File.Delete(Stage.Place("data/in/donors"));
        await _repository.RunAsync("stores", "take-over", "one");
        await DaysAsync(1, "data/in");

        await PurgeAsync(Stage.Place("data/in/donors"));

        var jobs = BackupFixture
            .Rows(await _repository.RunAsync("snapshots", "one", "--json"))
            .Select(row => $"{row.GetProperty("job")}");
        Assert.Equal(isContinued ? ["other", "other"] : ["other", "backup"], jobs);
        Assert.Empty(Directory.GetFiles(Stage.Place("one"), "donors", SearchOption.AllDirectories));
        if (format == Repository)
            Assert.DoesNotContain("/donors", await _repository.ResticAsync("find", "donors"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deleted_file_in_a_repository_keeps_the_users_of_its_access_control_list()
    {
        Stage.Write("data/offer", "");
        AclText.Set(Stage.Place("data/offer"), "u:daemon:r");
        var saved = AclText.Of(Stage.Place("data/offer"));
        await SaveAndDeleteAsync("data", Repository, "offer", 4);

        await _repository.RunAsync("restore", "data:offer");

        Assert.Equal(saved, AclText.Of(Stage.Place("data/offer")));
    }

    [Fact]
    public async Task A_purge_takes_a_deleted_file_that_had_the_name_of_a_deleted_directory()
    {
        await SaveAndDeleteAsync("data", Repository, "keys/old", 0);
        Directory.Delete(Stage.Place("data/keys"));
        await SaveAndDeleteAsync("data", Repository, "keys", 4);
        Assert.Contains("/keys~", await _repository.ResticAsync("find", "keys*"), StringComparison.Ordinal);

        await PurgeAsync("data:keys");

        Assert.DoesNotContain("/keys", await _repository.ResticAsync("find", "keys*"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_purge_names_what_was_deleted_from_a_directory_before_its_rename()
    {
        Stage.Write("data/client/plan", "plan");
        await SaveAndDeleteAsync("data", Repository, "client/passport", 0);
        Directory.Move(Stage.Place("data/client"), Stage.Place("data/archived"));
        await DaysAsync(5);

        var plan = await Stage.RunAsync(ExitCode.Refused, "purge", "data:archived");

        Assert.Contains("client/passport", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_repairs_an_earlier_version_in_a_repository_from_a_disk()
    {
        _repository.Configure("keep: { days: 30 }");
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("to: one", "to: [one, two]", StringComparison.Ordinal)
        );
        _repository.WriteNoise("file", 100_000);
        var first = File.ReadAllBytes(Stage.Place("data/file"));
        await Stage.DayAsync();
        var pack = _repository.Files("data").MaxBy(file => new FileInfo(file).Length)!;
        Stage.Write("data/file", "later");
        await Stage.DayAsync();
        RepositoryFixture.Damage(pack);

        Assert.Contains(
            "repaired from two:file",
            await Stage.RunAsync(null, "verify", "--read"),
            StringComparison.Ordinal
        );

        await _repository.RunAsync(
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--at",
            "1",
            "--to",
            "./back"
        );
        Assert.Equal(first, File.ReadAllBytes(Stage.Place("back/file")));
    }

    private async Task SaveAndDeleteAsync(string from, string format, string path, int days)
    {
        Configure(from, format);
        Stage.Write("two/own", "own");
        Stage.Write($"data/{path}", "deleted");
        await DaysAsync(1);
        File.Delete(Stage.Place("data", path));
        await DaysAsync(days + 1);
    }

    private async Task DaysAsync(int count, string place = "data")
    {
        for (var day = 0; day < count; day++)
        {
            Stage.Write($"{place}/diary", $"{Stage.Time.GetUtcNow()}");
            // A source that has left the job counts as missing until that is approved.
            var (code, told) = await Stage.TryAsync("run", "--json");
            if (code != ExitCode.Done)
                await _repository.RunAsync("approve", $"{BackupFixture.Rows(told)[0].GetProperty("id")}");
            Stage.Time.Advance(TimeSpan.FromDays(1));
        }
    }

    private async Task PurgeAsync(string path)
    {
        var plans = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "purge", path, "--json"));
        foreach (var run in plans.Where(row => row.GetProperty("type").GetString() == "run"))
            await _repository.RunAsync("approve", $"{run.GetProperty("id")}");
    }

    private void Configure(string from, string format, string place = "data") =>
        Stage.Write(
            "holdfast.yaml",
            $$"""
            timezone: UTC
            stores:
              data: { kind: local, path: {{place}} }
              two: { kind: local, path: two }
              one: { kind: local, path: one{{format}} }
            jobs:
              backup: { kind: backup, from: {{from}}, to: one, keep: { days: 2 } }
            """
        );
}
