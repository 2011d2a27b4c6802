using Holdfast.Contracts;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>The sources of a list are at their own paths for restic, and in directories of their names for the job.</summary>
public sealed class ListLayoutTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData("two", "")]
    [InlineData("data/a/inner", "")]
    [InlineData("data/a/inner", "filters: ['- /data/a/']")]
    public async Task Both_programs_restore_each_source_after_changes(string second, string settings)
    {
        Configure(second, settings);
        Stage.Write("data/f", "first");
        Stage.Write($"{second}/g", "first");
        await Stage.DayAsync();
        Stage.Write($"{second}/deep/h", "added");
        await Stage.DayAsync();
        Stage.Write("data/f", "changed");
        await Stage.DayAsync();
        var recorded = await RestoreEntriesAsync("before");

        await _repository.ResticAsync("check", "--read-data", "--check-unused");
        await _repository.ResticAsync("restore", "latest", "--path", Stage.Place(second), "--target", "judged");
        _repository.LoseState();
        await _repository.RunAsync("restore", "two:.", "--to", "./back");

        Assert.Equal(Stage.Tree("data"), Stage.Tree($"judged{Stage.Place("data")}"));
        Assert.Equal(Stage.Tree(second), Stage.Tree($"judged{Stage.Place(second)}"));
        Assert.Equal(Stage.Tree(second), Stage.Tree("back"));
        Assert.Equal(recorded, await RestoreEntriesAsync("after"));

        async Task<string[]> RestoreEntriesAsync(string target)
        {
            await _repository.RunAsync("restore", "one:.", "--to", $"./{target}");
            var entries = Directory.GetFileSystemEntries(Stage.Place(target), "*", SearchOption.AllDirectories);
            return
            [
                .. entries.Select(one => Path.GetRelativePath(Stage.Place(target), one)).Order(StringComparer.Ordinal),
            ];
        }
    }

    [Fact]
    public async Task A_source_behind_a_link_in_another_one_is_saved_where_that_leads()
    {
        Configure("data/link");
        Stage.Write("data/f", "of data");
        Stage.Write("two/g", "of two");
        File.CreateSymbolicLink(Stage.Place("data/link"), "../two");

        await Stage.DayAsync();

        await _repository.ResticAsync("restore", "latest", "--target", "judged");
        Assert.Equal("../two", new FileInfo(Stage.Place($"judged{Stage.Place("data/link")}")).LinkTarget);
        Assert.Equal("of two", Stage.Read($"judged{Stage.Place("two/g")}"));
    }

    [Fact]
    public async Task A_dump_is_saved_under_the_name_of_its_store()
    {
        Configure("two", from: "[data, dump]");
        Stage.Write("data/f", "of data");

        await Stage.DayAsync();

        Assert.Equal("rows\n", await _repository.ResticAsync("dump", "latest", "/dump/out"));
        _repository.LoseState();
        await _repository.RunAsync("restore", "one:dump/out", "--to", "./back");
        Assert.Equal("rows\n", Stage.Read("back/out"));
    }

    [Fact]
    public async Task A_purge_in_the_outer_source_leaves_the_inner_one()
    {
        Configure("data/a/inner");
        Stage.Write("data/f", "stays");
        Stage.Write("data/a/secret", "goes");
        Stage.Write("data/a/inner/g", "of two");
        await Stage.DayAsync();
        File.Delete(Stage.Place("data/a/secret"));

        var plans = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "purge", "data:a/secret", "--json"));
        var plan = Assert.Single(plans, row => row.GetProperty("type").GetString() == "run");
        await _repository.RunAsync("approve", plan.GetProperty("id").GetString()!);

        await _repository.ResticAsync("check", "--read-data");
        await _repository.ResticAsync("restore", "latest", "--target", "judged");
        Assert.Equal(Stage.Tree("data"), Stage.Tree($"judged{Stage.Place("data")}"));
        _repository.LoseState();
        Assert.Equal(["data/f=stays", "two/g=of two"], await _repository.RestoreAsync("--everything"));
    }

    [Fact]
    public async Task Deleted_files_of_each_source_outlast_their_snapshots()
    {
        Configure("data/a/inner", "keep: { last: 1 }");
        foreach (var file in new[] { "data/f", "data/a/gone", "data/a/inner/g", "data/a/inner/gone" })
            Stage.Write(file, "1");
        await Stage.DayAsync();
        File.Delete(Stage.Place("data/a/gone"));
        File.Delete(Stage.Place("data/a/inner/gone"));
        await ExpireAsync();

        _repository.LoseState();

        Assert.Equal(
            ["data/a/gone=1", "data/f=5", "two/g=1", "two/gone=1"],
            await _repository.RestoreAsync("--everything")
        );
        Assert.Contains("deleted", await _repository.ResticAsync("snapshots"), StringComparison.Ordinal);
        await _repository.ResticAsync("check", "--read-data");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3600)]
    public async Task Deleted_files_stay_with_their_source_when_one_with_their_names_joins(int seconds)
    {
        _repository.Configure("keep: { last: 1 }");
        Stage.Write("data/f", "1");
        Stage.Write("data/two/same", "of data");
        Stage.Write("data/two/other", "of data");
        Stage.Write("two/same", "of two");
        Stage.Time.Advance(TimeSpan.FromMilliseconds(1000 - Stage.Time.GetUtcNow().Millisecond));
        await RunAsync();
        File.Delete(Stage.Place("data/two/same"));
        File.Delete(Stage.Place("data/two/other"));
        await RunAsync();
        Configure("two", "keep: { last: 1 }");
        await RunAsync();
        await ExpireAsync();

        _repository.LoseState();

        Assert.Equal(
            ["data/f=5", "data/two/other=of data", "data/two/same=of data", "two/same=of two"],
            await _repository.RestoreAsync("--everything")
        );

        Task RunAsync()
        {
            Stage.Time.Advance(TimeSpan.FromSeconds(seconds));
            return _repository.RunAsync("run");
        }
    }

    [Fact]
    public async Task A_deleted_file_comes_back_as_the_job_had_it_and_not_as_restic_had_before()
    {
        Configure("two", "keep: { last: 1 }");
        Stage.Write("data/thesis", "early");
        Stage.Write("data/f", "1");
        Stage.Write("two/g", "1");
        await SaveByResticAsync();
        Stage.Write("data/thesis", "finished");
        await Stage.DayAsync();
        File.Delete(Stage.Place("data/thesis"));
        await ExpireAsync();
        string[] restore = ["restore", Stage.Place("data/thesis")];

        await _repository.RunAsync([.. restore, "--backup", "./one", "--password-file", "password", "--to", "./back"]);
        await _repository.RunAsync(restore);

        Assert.Equal(("finished", "finished"), (Stage.Read("back/thesis"), Stage.Read("data/thesis")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_source_that_has_left_the_job_leads_to_its_kept_copies(bool hasExpired)
    {
        Configure("two", "keep: { last: 1 }");
        Stage.Write("data/f", "1");
        Stage.Write("two/g", "saved");
        await Stage.DayAsync();
        await DropSecondAsync();
        if (hasExpired)
            await ExpireAsync();
        Stage.Write("two/g", "damaged");

        await _repository.RunAsync("restore", "two:g", "--to", "./back");
        File.Delete(Stage.Place("two/g"));
        var listed = await _repository.RunAsync("versions", "two:g");
        await _repository.RunAsync("restore", Stage.Place("two/g"));
        var purged = (await Stage.TryAsync("purge", "two:g")).Told;

        Assert.Equal(["g=saved"], Stage.Tree("back"));
        Assert.Contains("one:two/g", listed, StringComparison.Ordinal);
        Assert.Equal("saved", Stage.Read("two/g"));
        Assert.Contains("removes two/g", purged, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_list_that_becomes_a_single_source_waits_until_that_is_approved()
    {
        Configure("two");
        Stage.Write("data/f", "1");
        Stage.Write("two/g", "saved");
        await Stage.DayAsync();
        Configure("two", from: "data");

        var told = await Stage.RunAsync(ExitCode.Refused, "run");
        var again = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "run", "--json"))[0];

        Assert.Contains("write 'from: [data]' with brackets", told, StringComparison.Ordinal);
        Assert.Equal(["data/f=1", "two/g=saved"], await _repository.RestoreAsync("--at", "last"));
        await _repository.RunAsync("approve", again.GetProperty("id").GetString()!);
        var next = await Stage.RunAsync(ExitCode.Failed, "run");
        Assert.Contains("two: mount missing", next, StringComparison.Ordinal);
        Assert.DoesNotContain("data: mount missing", next, StringComparison.Ordinal);
        Assert.Equal(["f=1", "two/g=saved"], await _repository.RestoreAsync());
    }

    [Fact]
    public async Task An_early_snapshot_of_restic_does_not_pass_for_a_source_that_has_left_the_job()
    {
        Configure("two", "keep: { last: 1 }");
        Stage.Write("data/f", "1");
        Stage.Write("two/g", "early");
        await SaveByResticAsync();
        Stage.Write("two/h", "late");
        await Stage.DayAsync();
        await DropSecondAsync();
        await ExpireAsync();

        await _repository.RunAsync(
            "restore",
            Stage.Place("two"),
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--to",
            "./back"
        );

        Assert.Equal(["two/g=early", "two/h=late"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_source_that_restic_has_removed_costs_no_other_one()
    {
        Configure("two");
        Stage.Write("data/f", "of data");
        Stage.Write("two/g", "of two");
        await Stage.DayAsync();

        await _repository.CurrentResticAsync("rewrite", "--forget", "--exclude", Stage.Place("two"));
        _repository.LoseState();

        await Stage.TryAsync("restore", "one:.", "--to", "./rest");
        Assert.Equal(["data/f=of data"], Stage.Tree("rest"));
        await Stage.RunAsync(ExitCode.Done, "run");
        Assert.Equal(["data/f=of data", "two/g=of two"], await _repository.RestoreAsync("--at", "last"));
    }

    private async Task SaveByResticAsync()
    {
        _repository.Create();
        await _repository.ResticAsync(
            "backup",
            "--time",
            "2025-01-01 00:00:00",
            Stage.Place("data"),
            Stage.Place("two")
        );
    }

    private async Task DropSecondAsync()
    {
        Configure("two", "keep: { last: 1 }", from: "[data]");
        var run = BackupFixture.Rows((await Stage.TryAsync("run", "--json")).Told)[0];
        await _repository.RunAsync("approve", run.GetProperty("id").GetString()!);
    }

    private async Task ExpireAsync()
    {
        for (var day = 2; day <= 5; day++)
        {
            Stage.Write("data/f", $"{day}");
            await Stage.DayAsync();
        }
    }

    private void Configure(string second, string settings = "", string from = "[data, two]") =>
        Stage.Write(
            "holdfast.yaml",
            $$"""
            timezone: UTC
            stores:
              data: { kind: local, path: data }
              two: { kind: local, path: {{second}} }
              dump: { kind: command, command: [/bin/echo, rows], file: out }
              one: { kind: local, path: one, format: restic, password: "file:password" }
            jobs:
              backup: { kind: backup, from: {{from}}, to: one, {{settings}} }
            """
        );
}
