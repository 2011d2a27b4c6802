using System.Text.Json;
using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>The first commands of somebody who brings a repository along.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class MovingFromResticTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task An_approved_first_run_can_be_restored_at_once()
    {
        await _repository.RunAsync("approve", await AskAboutCacheAsync());

        Assert.Contains("changing", await _repository.RunAsync("snapshots"), StringComparison.Ordinal);
        await _repository.RunAsync("restore", "data:.", "--to", "./back");
        Assert.Equal("content", Stage.Read("back/file"));
    }

    [Fact]
    public async Task An_approved_first_run_is_incomplete_if_its_scan_has_missed_a_source()
    {
        Change("from: data", "from: [data, two]");
        Directory.Delete(Stage.Place("two"));

        var (code, told) = await Stage.TryAsync("approve", await AskAboutCacheAsync());

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("before the approval", told, StringComparison.Ordinal);
        Assert.Contains("incomplete", await _repository.RunAsync("snapshots"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_source_that_joins_a_job_is_compared_with_restic_once()
    {
        Stage.Write("data/file", "content");
        Stage.Write("two/file", "content");
        Stage.Write("two/secret/key", "content");
        await SaveWithoutAsync("secret", Stage.Place("data"), Stage.Place("two"));
        await Stage.DayAsync();
        Change("from: data", "from: [data, two]");

        var asked = await AskAsync("two/secret");
        await _repository.RunAsync("approve", asked);
        await Stage.DayAsync();

        Assert.Contains("two/secret/key=content", await _repository.RestoreAsync());
    }

    [Theory]
    [InlineData("data", "link")]
    [InlineData("link/inner", "data/inner")]
    public async Task A_source_is_compared_with_restic_under_each_of_its_names(string ofRestic, string ofJob)
    {
        Stage.Write("data/inner/file", "content");
        Stage.Write("data/inner/secret/key", "content");
        File.CreateSymbolicLink(Stage.Place("link"), Stage.Place("data"));
        await SaveWithoutAsync("secret", Stage.Place(ofRestic));
        Change("path: data", $"path: {ofJob}");

        await AskAsync("secret");
    }

    [Fact]
    public async Task A_pattern_can_name_the_directory_that_a_source_leads_to()
    {
        Stage.Write("data/file", "content");
        Stage.Write("data/secret/key", "content");
        File.CreateSymbolicLink(Stage.Place("link"), Stage.Place("data"));
        Stage.Write("patterns", Stage.Place("data/secret"));
        _repository.Configure("exclude-file: patterns");
        Change("path: data", "path: link");

        await Stage.DayAsync();

        Assert.Equal(["file=content"], await _repository.RestoreAsync());
    }

    [Fact]
    public async Task A_new_file_needs_approval_if_a_recorded_pattern_matches_it()
    {
        Stage.Write("data/file", "content");
        _repository.Create();
        await _repository.ResticAsync("backup", "--exclude", "*.key", Stage.Place("data"));
        Stage.Write("data/new/own.key", "content");
        Stage.Write("data/new/notes", "content");

        await AskAsync("new/own.key");
    }

    [Fact]
    public async Task A_marker_with_a_text_excludes_what_it_does_for_restic()
    {
        Stage.Write("data/private/.no", "a/b: and more");
        Stage.Write("data/private/file", "1");
        Stage.Write("data/public/.no", "other");
        Stage.Write("data/public/file", "2");
        Change("path: data", "path: data, exclude-if-present: ['.no:a/b:']");

        await Stage.DayAsync();
        var own = await _repository.RestoreAsync();
        await _repository.ResticAsync("backup", "--exclude-if-present", ".no:a/b:", Stage.Place("data"));
        var id = (await _repository.ListByResticAsync())
            .Single(one => !one.TryGetProperty("tags", out _))
            .GetProperty("id");

        Assert.Equal(["private/.no=a/b: and more", "public/.no=other", "public/file=2"], own);
        Assert.Equal(own, await _repository.RestoreAsync("--at", $"{id}"[..8]));
    }

    [Fact]
    public async Task The_variable_of_restic_opens_a_repository_and_does_not_affect_plain_files()
    {
        Stage.Write("data/file", "content");
        await _repository.RunAsync("run");
        using var plain = new BackupFixture("");
        plain.Write("data/file", "plain");
        await plain.DayAsync();
        Stage.Variables["RESTIC_PASSWORD_FILE"] = "password";

        await _repository.RunAsync("restore", "--backup", "./one", "--to", "./back");
        await _repository.RunAsync("restore", "--backup", plain.Place("one"), "--to", "./other");

        Assert.Equal(("content", "plain"), (Stage.Read("back/file"), Stage.Read("other/file")));
    }

    [Theory]
    [InlineData("forget", 1, true)]
    [InlineData("forget", 0, false)]
    [InlineData("tag --add mine", 1, false)]
    public async Task The_status_warns_if_restic_has_removed_the_newest_snapshot(
        string command,
        int snapshot,
        bool warns
    )
    {
        const string Warning = "its newest snapshot in one was removed";
        foreach (var content in new[] { "first", "second one" })
        {
            Stage.Write("data/file", content);
            await Stage.DayAsync();
        }
        var id = (await _repository.ListByResticAsync())[snapshot].GetProperty("id").GetString()!;
        await _repository.ResticAsync([.. command.Split(' '), id]);

        Assert.Equal(
            warns,
            (await Stage.TryAsync("status", "--json")).Told.Contains(Warning, StringComparison.Ordinal)
        );
        await Stage.DayAsync();
        Assert.DoesNotContain(Warning, (await Stage.TryAsync("status", "--json")).Told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_target_without_a_slash_gets_its_remedy()
    {
        Stage.Write("data/file", "content");
        await _repository.RunAsync("run");

        var told = await Stage.RunAsync(ExitCode.Usage, "restore", "data:.", "--to", "back");

        Assert.Contains("--to ./back", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data")]
    [InlineData(".")]
    public async Task A_first_run_asks_if_restic_has_saved_its_very_files_under_another_host_name(string saved)
    {
        Stage.Write("data/inner/file", "content");
        Stage.Write("data/secret", "content");
        _repository.Create();
        await _repository.ResticAsync("backup", "--host", "box", "-e", "secret", "-e", "one", Stage.Place(saved));

        var told = await Stage.RunAsync(ExitCode.Refused, "run");
        _repository.Configure("", "snapshot-host: box");

        Assert.Contains("Add 'snapshot-host: box'", told, StringComparison.Ordinal);
        await AskAsync("secret");
        Assert.Single(await _repository.ListByResticAsync());
    }

    [Fact]
    public async Task A_first_run_does_not_ask_if_another_machine_has_saved_equal_files()
    {
        Stage.Write("data/file", "content");
        _repository.Create();
        await _repository.ResticAsync("backup", "--host", "box", Stage.Place("data"));
        Stage.Write("copy", "content");
        File.Move(Stage.Place("copy"), Stage.Place("data/file"), overwrite: true);

        Assert.Contains("(new-history)", await _repository.RunAsync("run"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data")]
    [InlineData("[data, two]")]
    public async Task The_history_of_restic_follows_a_source_that_has_moved(string sources)
    {
        Change("from: data", $"from: {sources}");
        Stage.Write("two/file", "other");
        Stage.Write("data/file", "early");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2025-01-01 00:00:00", Stage.Place("data"));
        Stage.Write("data/file", "later!");
        await Stage.DayAsync();
        Directory.Move(Stage.Place("data"), Stage.Place("moved"));
        Change("path: data", "path: moved");
        await Stage.DayAsync();

        var listed = await _repository.RunAsync("versions", "data:file");
        await _repository.RunAsync("restore", "data:file", "--at", "2025-06-01", "--to", "./back");
        var purged = await Stage.RunAsync(ExitCode.Refused, "purge", "data:file");

        Assert.Equal(["file=early"], Stage.Tree("back"));
        Assert.All([listed, purged], told => Assert.Contains("restic:", told, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_snapshot_tells_restic_how_much_it_has_added()
    {
        Stage.Write("data/same", "content");
        await Stage.DayAsync();
        _repository.WriteNoise("new", 50_000);
        await Stage.DayAsync();

        var listed = JsonElement.Parse(await _repository.CurrentResticAsync("snapshots", "--json"));
        var summary = listed[1].GetProperty("summary");

        Assert.Equal(1, summary.GetProperty("files_unmodified").GetInt64());
        Assert.Equal(50_000, summary.GetProperty("data_added").GetInt64());
        Assert.InRange(summary.GetProperty("data_added_packed").GetInt64(), 50_000, 50_100);
    }

    [Fact]
    public async Task Snapshots_are_listed_with_the_tags_that_people_gave_them()
    {
        Stage.Write("data/file", "content");
        _repository.Create();
        await _repository.ResticAsync(
            "backup",
            "--tag",
            "shop,before\e[2J",
            "--time",
            "2025-01-01 00:00:00",
            Stage.Place("data")
        );
        await Stage.DayAsync();
        await _repository.ResticAsync("tag", "--add", "release", "--tag", "holdfast");

        var rows = BackupFixture.Rows(await _repository.RunAsync("snapshots", "--json"));
        var shown = await _repository.RunAsync("snapshots");

        Assert.Equal(["release", "shop"], rows.Select(row => row.GetProperty("tags")[0].GetString()));
        Assert.Equal([1, 2], rows.Select(row => row.GetProperty("tags").GetArrayLength()));
        Assert.Contains("tags: shop, before", shown, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', shown);
    }

    [Fact]
    public async Task A_directory_is_a_marker_as_it_is_for_restic()
    {
        Change("path: data", "path: data, exclude-if-present: [.git]");
        string[] files = ["notes", "code/main.c", "code/.git/HEAD", "code/.git/refs/main", "code/inner/more.c"];
        foreach (var file in files)
            Stage.Write($"data/{file}", "content");
        _repository.Create();
        await _repository.ResticAsync("backup", "--exclude-if-present", ".git", Stage.Place("data"));
        await _repository.RunAsync("run");

        await _repository.RunAsync("restore", "data:.", "--exact");

        await _repository.ResticAsync("restore", "latest", "--tag", "", "--target", "./theirs");
        await _repository.RunAsync("restore", "data:.", "--to", "./ours");
        Assert.Equal(Stage.Tree($"theirs{Stage.Place("data")}"), Stage.Tree("ours"));
        Assert.Equal(3, Stage.Tree("ours").Length);
        Assert.All(files, file => Assert.Equal("content", Stage.Read($"data/{file}")));
    }

    [Fact]
    public async Task A_first_run_asks_about_a_new_file_beside_a_marker()
    {
        Stage.Write("data/file", "content");
        Stage.Write("data/private/.nobackup", "");
        Stage.Write("data/other/.keep", "");
        _repository.Create();
        await _repository.ResticAsync(
            "backup",
            "--exclude-if-present",
            ".nobackup",
            "--time",
            "2025-01-01 00:00:00",
            Stage.Place("data")
        );
        Stage.Write("data/private/keys", "secret");
        Stage.Write("data/other/new", "content");

        await AskAsync("private/keys");
    }

    [Fact]
    public async Task Snapshots_from_before_a_change_of_the_host_name_do_not_pass_for_the_last()
    {
        Stage.Write("data/file", "old");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2024-01-01 00:00:00", Stage.Place("data"));
        Stage.Write("data/file", "newer");
        await _repository.ResticAsync("backup", "--time", "2025-01-01 00:00:00", "--host", "box", Stage.Place("data"));

        var restored = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--at", "last", "--to", "./last");
        await _repository.RunAsync("restore", "data:.", "--at", "2024-06-01", "--to", "./early");
        var saved = await Stage.RunAsync(ExitCode.Refused, "run");

        Assert.All([restored, saved], told => Assert.Contains("'snapshot-host: box'", told, StringComparison.Ordinal));
        Assert.Equal(["file=old"], Stage.Tree("early"));
    }

    [Fact]
    public async Task A_restore_says_whose_number_an_access_control_list_of_restic_has_here()
    {
        const int Nobody = 65534;
        Stage.Write("data/file", "content");
        AccessListEntry[] list =
        [
            new(AccessSubject.Owner, AccessKinds.Read, -1),
            new(AccessSubject.User, AccessKinds.Read, Nobody),
            new(AccessSubject.OwningGroup, AccessKinds.None, -1),
            new(AccessSubject.Mask, AccessKinds.Read, -1),
            new(AccessSubject.Others, AccessKinds.None, -1),
        ];
        Posix.SetAttribute(Posix.Join(Stage.Place("data/file"), default), Acl.Access, Acl.Encode(list));
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data"));

        var told = await _repository.RunAsync(
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--to",
            "./back"
        );

        Assert.Contains($"user {Nobody} is kept, which is nobody here", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("two", "data/file")]
    [InlineData("two", "data")]
    [InlineData("data/inner", "data")]
    public async Task A_named_snapshot_of_another_directory_does_not_stand_in_for_a_path(string saved, string wanted)
    {
        foreach (var directory in new[] { "data", "data/inner", "two" })
            Stage.Write($"{directory}/file", directory);
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2025-01-01 00:00:00", Stage.Place("data"));
        await _repository.ResticAsync("backup", "--time", "2025-02-01 00:00:00", Stage.Place(saved));
        var id = (await _repository.ListByResticAsync())[1].GetProperty("short_id").GetString()!;
        Stage.Variables["RESTIC_PASSWORD_FILE"] = "password";

        var told = await Stage.RunAsync(
            ExitCode.Usage,
            "restore",
            "--backup",
            "./one",
            Stage.Place(wanted),
            "--at",
            id,
            "--to",
            "./back"
        );

        Assert.Contains($"that is of 'restic:{Stage.Place(saved)}'", told, StringComparison.Ordinal);
        Assert.Empty(Stage.Tree("back"));
    }

    [Fact]
    public async Task A_snapshot_of_the_future_does_not_hide_newer_files_of_restic()
    {
        Stage.Write("data/file", "oldest");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2099-01-01 00:00:00", Stage.Place("data"));
        // The change time of the first file must be before the run.
        Stage.Time.Advance(TimeSpan.FromHours(1));
        await Stage.DayAsync();
        Stage.Write("data/file", "the newest");
        await _repository.ResticAsync(
            "backup",
            "--time",
            $"{Stage.Time.GetUtcNow().AddHours(-1).LocalDateTime:yyyy-MM-dd HH:mm:ss}",
            Stage.Place("data")
        );
        Stage.Variables["RESTIC_PASSWORD_FILE"] = "password";

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "--backup", "./one", "--to", "./back");

        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
        Assert.DoesNotContain("--at 2099", told, StringComparison.Ordinal);
    }

    private async Task<string> AskAboutCacheAsync()
    {
        Stage.Write("data/file", "content");
        Stage.Write("data/cache/small", "content");
        _repository.WriteNoise("cache/large", 3_000_000);
        _repository.Create();
        await _repository.ResticAsync("backup", "--exclude", "cache", Stage.Place("data"));
        return await AskAsync("cache");
    }

    // restic records no patterns that it has read from a file.
    private async Task SaveWithoutAsync(string pattern, params string[] paths)
    {
        Stage.Write("patterns", pattern);
        _repository.Create();
        await _repository.ResticAsync(["backup", "--exclude-file", "patterns", .. paths]);
    }

    private async Task<string> AskAsync(string leftOut)
    {
        var run = BackupFixture.Rows((await Stage.TryAsync("run", "--json")).Told)[0];
        Assert.Matches(
            $"what restic has left out: [a-z/]*{leftOut} \\([^)]*\\)\\. ",
            run.GetProperty("message").GetString()
        );
        return run.GetProperty("id").GetString()!;
    }

    private void Change(string setting, string wanted) =>
        Stage.Write("holdfast.yaml", Stage.Read("holdfast.yaml").Replace(setting, wanted, StringComparison.Ordinal));
}
