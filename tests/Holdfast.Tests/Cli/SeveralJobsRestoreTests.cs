using Holdfast.Contracts;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Cli;

/// <summary>A source comes back whole although no single copy has all of it.</summary>
[Trait("row", "L13")]
public sealed class SeveralJobsRestoreTests : IDisposable
{
    // Files are created by the real clock: long ago, for an archive.
    private readonly BackupFixture _stage = new("", DateTimeOffset.UtcNow.AddDays(32));

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task Jobs_with_other_rules_each_add_their_part()
    {
        Configure(
            "nightly: { kind: backup, from: data, to: one, exclude: [/dumps/] }",
            "hourly: { kind: backup, from: data, to: two, filters: ['+ /dumps/***', '- *'] }"
        );
        _stage.Write("data/d/live", "live");
        _stage.Write("data/dumps/sql", "dump");
        await RunAsync("nightly", "hourly");
        Directory.Delete(_stage.Place("data/d"), recursive: true);
        Directory.Delete(_stage.Place("data/dumps"), recursive: true);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last");

        Assert.Equal(["d/live=live", "dumps/sql=dump"], _stage.Tree("data"));
    }

    [Fact]
    public async Task An_exact_restore_removes_what_was_planted_in_the_part_of_any_job()
    {
        Configure(
            "all: { kind: backup, from: data, to: one }",
            "small: { kind: backup, from: data, to: two, exclude: [video] }"
        );
        _stage.Write("data/video/film", "film");
        await RunAsync("all");
        _stage.Write("data/later", "only in two");
        await RunAsync("small");
        _stage.Write("data/video/new/planted", "planted");
        _stage.Write("data/planted", "planted");
        var mode = File.GetUnixFileMode(_stage.Place("data/video"));
        File.SetUnixFileMode(_stage.Place("data/video"), mode | UnixFileMode.OtherWrite);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--exact");

        Assert.Equal(["later=only in two", "video/film=film"], _stage.Tree("data"));
        Assert.Equal(mode, File.GetUnixFileMode(_stage.Place("data/video")));
    }

    [Fact]
    public async Task A_time_at_which_one_destination_was_away_is_listed_from_the_other()
    {
        Configure("backup: { kind: backup, from: data, to: [one, two] }");
        _stage.Write("data/monday", "1");
        await _stage.DayAsync();
        var monday = $"{_stage.Time.GetUtcNow().AddHours(-1):o}";
        Directory.Move(_stage.Place("two"), _stage.Place("away"));
        _stage.Write("data/tuesday", "2");
        await _stage.RunAsync(null, "run", "backup");
        _stage.Time.Advance(TimeSpan.FromDays(1));
        var tuesday = $"{_stage.Time.GetUtcNow().AddHours(-1):o}";
        Directory.Move(_stage.Place("away"), _stage.Place("two"));
        File.Delete(_stage.Place("data/tuesday"));
        await _stage.DayAsync();

        string[][] commands =
        [
            ["ls", "data:.", "--at", tuesday],
            ["diff", "data:.", "--from", monday, "--to", tuesday],
            ["diff", "data:.", "--from", tuesday],
        ];
        foreach (var command in commands)
            Assert.Contains("tuesday", await _stage.RunAsync(ExitCode.Done, command), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_purge_names_the_store_that_has_missed_a_rename()
    {
        Configure("hourly: { kind: backup, from: data, to: one }", "nightly: { kind: backup, from: data, to: two }");
        _stage.Write("data/stays", "stays");
        _stage.Write("data/export", "secret");
        await RunAsync("hourly", "nightly");
        File.Move(_stage.Place("data/export"), _stage.Place("data/passwords"));
        await RunAsync("hourly");

        var plan = await _stage.RunAsync(ExitCode.Refused, "purge", "data:passwords");

        Assert.Contains("keep it until you purge: two:export", plan, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "d/result=second")]
    [InlineData(false, "d/other=archived", "d/result=second")]
    public async Task A_backup_comes_before_an_archive_that_ran_later(bool isOfMoment, params string[] expected)
    {
        Configure(
            "backup: { kind: backup, from: data, to: one }",
            "old: { kind: archive, from: data, to: two, min-age: 30d, max-delete: none }"
        );
        WriteOld("data/d/result", "first");
        WriteOld("data/d/other", "archived");
        await RunAsync("old");
        _stage.Write("data/d/result", "second");
        WriteOld("data/later", "makes a snapshot");
        await RunAsync("backup", "old");
        Directory.Delete(_stage.Place("data/d"), recursive: true);

        await _stage.RunAsync(ExitCode.Done, ["restore", "data:d", .. isOfMoment ? new[] { "--at", "last" } : []]);

        Assert.Equal(expected, _stage.Tree("data"));
    }

    [Theory]
    [InlineData("data:d")]
    [InlineData("data:d/result")]
    public async Task A_file_that_changed_after_its_backup_comes_from_the_archive(string path)
    {
        Configure(
            "backup: { kind: backup, from: data, to: one }",
            "old: { kind: archive, from: data, to: two, min-age: 30d, max-delete: none }"
        );
        _stage.Write("data/d/result", "draft");
        _stage.Write("data/d/live", "live");
        await RunAsync("backup");
        WriteOld("data/d/result", "the final one");
        await RunAsync("old", "backup");

        await _stage.RunAsync(ExitCode.Done, "restore", path);

        Assert.Equal(["d/live=live", "d/result=the final one"], _stage.Tree("data"));
    }

    [Theory]
    [InlineData("data:.", "data:. --from two")]
    [InlineData("data:d/old", null)]
    public async Task Archived_files_are_restored_with_the_last_snapshot_or_named(string path, string? advice)
    {
        Configure(
            "backup: { kind: backup, from: data, to: one }",
            "old: { kind: archive, from: data, to: two, min-age: 30d, max-delete: none }"
        );
        WriteOld("data/d/old", "archived");
        await RunAsync("backup", "old");
        _stage.Write("data/live", "live");
        await RunAsync("backup");

        var said = await _stage.RunAsync(ExitCode.Done, "restore", path, "--at", "last");
        if (advice is not null)
        {
            Assert.Contains(
                $"stay in two; to add them, run: holdfast restore {advice}",
                said,
                StringComparison.Ordinal
            );
            await _stage.RunAsync(ExitCode.Done, ["restore", .. advice.Split(' ')]);
        }

        Assert.Equal(["d/old=archived", "live=live"], _stage.Tree("data"));
    }

    [Theory]
    [InlineData("one", "data:d/thesis")]
    [InlineData("two", "data:d/thesis")]
    [InlineData("one", "data:d")]
    [InlineData("two", "data:d")]
    public async Task A_deleted_file_comes_from_the_destination_that_saw_its_last_change(string absent, string path)
    {
        _stage.Write("data/d/thesis", "draft");
        _stage.Write("data/d/live", "live");
        await RunAsync("backup");
        Directory.Move(_stage.Place(absent), _stage.Place("away"));
        _stage.Write("data/d/thesis", "the final one");
        await _stage.RunAsync(null, "run", "backup");
        File.Delete(_stage.Place("data/d/thesis"));
        Directory.Move(_stage.Place("away"), _stage.Place(absent));
        _stage.Time.Advance(TimeSpan.FromMinutes(5));
        await RunAsync("backup");

        await _stage.RunAsync(ExitCode.Done, "restore", path);

        Assert.Equal(["d/live=live", "d/thesis=the final one"], _stage.Tree("data"));
    }

    [Fact]
    public async Task An_archived_file_gives_way_to_a_later_one_of_its_name_that_was_lost()
    {
        Configure(
            "backup: { kind: backup, from: data, to: one }",
            "old: { kind: archive, from: data, to: two, min-age: 30d, max-delete: none }"
        );
        WriteOld("data/d/result", "first");
        await RunAsync("old");
        _stage.Write("data/d/result", "the second");
        _stage.Write("data/live", "live");
        await RunAsync("backup");
        Directory.Delete(_stage.Place("data/d"), recursive: true);
        await RunAsync("backup");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--to", "./back");

        Assert.Equal(["d/result=the second", "live=live"], _stage.Tree("back"));
    }

    [Fact]
    public async Task An_archive_refuses_an_exact_restore()
    {
        Configure("old: { kind: archive, from: data, to: two, min-age: 30d, max-delete: none }");
        WriteOld("data/old", "old");
        await RunAsync("old");
        WriteOld("data/thesis", "live");

        var said = await _stage.RunAsync(ExitCode.Usage, "restore", "two:.", "--exact", "--to", "data");

        Assert.Contains("is an archive", said, StringComparison.Ordinal);
        Assert.Equal(["thesis=live"], _stage.Tree("data"));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("back", "--to", "./back")]
    [InlineData("back", "--to", "./back", "--at", "last")]
    public async Task An_archive_that_was_added_later_does_not_hide_the_earlier_files(
        string place,
        params string[] options
    )
    {
        Configure("old: { kind: archive, from: data, to: one, min-age: 30d }");
        WriteOld("data/d/early", "1");
        await RunAsync("old");
        Configure("old: { kind: archive, from: data, to: [two, one], min-age: 30d }");
        WriteOld("data/d/late", "2");
        await RunAsync("old");

        await _stage.RunAsync(ExitCode.Done, ["restore", "data:d", .. options]);

        Assert.Equal(["d/early=1", "d/late=2"], _stage.Tree(place));
        Assert.Contains(
            "early",
            await _stage.RunAsync(ExitCode.Done, "ls", "data:d", "--deleted"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_archive_that_was_added_later_says_what_it_lacks_until_its_advice_is_followed()
    {
        Configure("old: { kind: archive, from: data, to: one, min-age: 30d, max-delete: none }");
        WriteOld("data/d/early", "1");
        await RunAsync("old");
        Configure("old: { kind: archive, from: data, to: [one, two], min-age: 30d, max-delete: none }");
        WriteOld("data/d/late", "2");
        await RunAsync("old");
        var before = await _stage.RunAsync(null, "findings");

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "data");
        await RunAsync("old", "old");

        Assert.Contains("it lacks 1 file that only one has", before, StringComparison.Ordinal);
        Assert.DoesNotContain("it lacks", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
        Assert.Empty(_stage.Tree("data"));
        await _stage.RunAsync(ExitCode.Done, "restore", "two:d", "--to", "./back");
        Assert.Equal(["d/early=1", "d/late=2"], _stage.Tree("back"));
    }

    [Theory]
    [InlineData("--update")]
    [InlineData("--at", "last")]
    public async Task An_empty_directory_of_a_new_system_is_closed_as_the_original_was(params string[] options)
    {
        _stage.Write("data/ann/mail", "private");
        File.SetUnixFileMode(_stage.Place("data/ann"), (UnixFileMode)Modes.O700);
        await RunAsync("backup");
        File.Delete(_stage.Place("data/ann/mail"));
        File.SetUnixFileMode(_stage.Place("data/ann"), (UnixFileMode)Modes.O755);

        await _stage.RunAsync(ExitCode.Done, ["restore", "data:.", .. options]);

        Assert.Equal(["ann/mail=private"], _stage.Tree("data"));
        Assert.Equal(Modes.O700, (int)File.GetUnixFileMode(_stage.Place("data/ann")));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("data/ann")]
    public async Task A_home_that_was_created_again_is_closed_as_the_original_was(string home)
    {
        _stage.Write($"{home}/mail", "private");
        File.SetUnixFileMode(_stage.Place(home), (UnixFileMode)Modes.O700);
        await RunAsync("backup");
        Directory.Delete(_stage.Place(home), recursive: true);
        _stage.Write($"{home}/.profile", "new");
        File.SetUnixFileMode(_stage.Place(home), (UnixFileMode)Modes.O755);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last");

        Assert.Equal([".profile=new", "mail=private"], _stage.Tree(home));
        Assert.Equal(Modes.O700, (int)File.GetUnixFileMode(_stage.Place(home)));
    }

    [Fact]
    public async Task A_run_says_that_it_leaves_out_the_versions_of_a_backup_in_its_source()
    {
        _stage.Write("data/old/file", "current");
        _stage.Write("data/old/.holdfast/marker", """{"uuid":"other"}""");

        var first = await _stage.RunAsync(ExitCode.Done, "run", "backup");
        var second = await _stage.RunAsync(ExitCode.Done, "run", "backup");

        Assert.Contains("old/.holdfast: not saved: the catalog, versions and trash", first, StringComparison.Ordinal);
        Assert.DoesNotContain(".holdfast", second, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_archive_leaves_the_log_of_an_encrypted_database_and_a_backup_inside_its_source()
    {
        Configure("old: { kind: archive, from: data, to: two, min-age: 30d, max-delete: none }");
        Directory.CreateDirectory(_stage.Place("data/backup/.holdfast/catalog"));
        string[] kept = ["backup/d/saved", "secret.db", "secret.db-wal"];
        foreach (var name in kept.Append("other"))
            WriteOld($"data/{name}", "x");

        await RunAsync("old", "old");

        Assert.Equal(kept.Select(name => $"{name}=x"), _stage.Tree("data"));
    }

    [Theory]
    [InlineData("two:.")]
    [InlineData("data:.")]
    public async Task A_restore_names_archived_files_whose_names_were_used_again(string path)
    {
        Configure("old: { kind: archive, from: data, to: two, min-age: 30d, max-delete: none }");
        WriteOld("data/q/result", "first");
        await RunAsync("old");
        Directory.Delete(_stage.Place("data/q"));
        WriteOld("data/q", "a note");
        await RunAsync("old");

        var said = await _stage.RunAsync(ExitCode.Done, "restore", path, "--to", "./back");

        Assert.Contains("whose names were used again: q/result", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_was_damaged_in_its_source_comes_from_the_backup()
    {
        _stage.Write("data/thesis", "all chapters");
        await RunAsync("backup");
        _stage.Write("data/thesis", "all");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:thesis", "--to", "./back");

        Assert.Equal(["thesis=all chapters"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_copy_whose_name_has_another_encoding_is_found_by_its_hash()
    {
        Configure("backup: { kind: backup, from: data, to: one }");
        _stage.Write("data/M\u00fcller", "letter");
        await RunAsync("backup");
        File.Move(_stage.Place("one/M\u00fcller"), _stage.Place("one/Mu\u0308ller"));

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "last", "--to", "./back");

        Assert.Equal(["M\u00fcller=letter"], _stage.Tree("back"));
    }

    [Theory]
    [InlineData("755", "2770")]
    [InlineData("700", "700")]
    public async Task An_empty_target_gets_the_saved_mode_unless_it_was_closed(string before, string after)
    {
        _stage.Write("data/share/plan", "x");
        File.SetUnixFileMode(_stage.Place("data/share"), (UnixFileMode)Convert.ToInt32("2770", 8));
        await RunAsync("backup");
        Directory.CreateDirectory(_stage.Place("back/lost+found"));
        File.SetUnixFileMode(_stage.Place("back"), (UnixFileMode)Convert.ToInt32(before, 8));

        await _stage.RunAsync(ExitCode.Done, "restore", "one:share/.", "--to", "./back");

        Assert.Equal(after, Convert.ToString((int)File.GetUnixFileMode(_stage.Place("back")), 8));
    }

    [Fact]
    public async Task A_deleted_file_has_its_last_content_although_only_the_older_copy_knows_of_the_deletion()
    {
        Configure("weekly: { kind: backup, from: data, to: one }", "nightly: { kind: backup, from: data, to: two }");
        _stage.Write("data/other", "other");
        _stage.Write("data/thesis", "first");
        await RunAsync("weekly");
        _stage.Write("data/thesis", "second one");
        await RunAsync("nightly");
        File.Delete(_stage.Place("data/thesis"));
        await RunAsync("weekly");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:thesis");

        Assert.Equal("second one", _stage.Read("data/thesis"));
    }

    [Fact]
    public async Task An_archive_leaves_its_own_password_in_the_source()
    {
        WriteOld("data/password", "a long password, so that the key is quickly opened");
        File.SetUnixFileMode(_stage.Place("data/password"), UnixFileMode.UserRead);
        WriteOld("data/old", "old");
        _stage.Configure("", "format: restic, password: 'file:data/password'");
        Configure("archive: { kind: archive, from: data, to: one, min-age: 30d }");

        await RunAsync("archive");

        Assert.StartsWith("password=", Assert.Single(_stage.Tree("data")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_exact_restore_leaves_the_archive_of_another_job_in_its_source()
    {
        Directory.CreateDirectory(_stage.Place("data/archive"));
        _stage.Write("data/notes", "notes");
        WriteOld("two/old", "only copy");
        _stage.Write(
            "holdfast.yaml",
            """
            stores:
              { data: { kind: local, path: data }, one: { kind: local, path: one }, two: { kind: local, path: two },
                inner: { kind: local, path: data/archive } }
            jobs:
              backup: { kind: backup, from: data, to: one }
              archive: { kind: archive, from: two, to: inner, min-age: 30d }
            """
        );
        await RunAsync("backup", "archive");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "1", "--exact");

        await _stage.RunAsync(ExitCode.Done, "restore", "two:old");
        Assert.Equal("only copy", _stage.Read("two/old"));
    }

    [Fact]
    public async Task A_purge_finds_a_store_that_has_left_its_job_without_the_state()
    {
        Configure("backup: { kind: backup, from: data, to: [one, two] }");
        _stage.Write("data/secret", "secret");
        await RunAsync("backup");
        Directory.Delete(_stage.Place("state"), recursive: true);
        Configure("backup: { kind: backup, from: data, to: one }");
        await RunAsync("backup");
        File.Delete(_stage.Place("data/secret"));

        var (_, told) = await _stage.TryAsync("purge", "data:secret", "--json");

        var plans = BackupFixture.Rows(told).Where(row => row.TryGetProperty("destination", out _));
        Assert.Contains("two", plans.Select(row => row.GetProperty("destination").GetString()));
    }

    [Theory]
    [InlineData("data/d", Modes.O700)]
    [InlineData("data/d/f", Modes.O600)]
    public async Task What_was_closed_after_the_older_copy_comes_back_closed(string path, int mode)
    {
        Configure("weekly: { kind: backup, from: data, to: one }", "hourly: { kind: backup, from: data, to: two }");
        _stage.Write("data/other", "other");
        _stage.Write("data/d/f", "public");
        await RunAsync("weekly");
        File.SetUnixFileMode(_stage.Place(path), (UnixFileMode)mode);
        if (path == "data/d")
            _stage.Write("data/d/f", "now a secret");
        await RunAsync("hourly");
        Directory.Delete(_stage.Place("data/d"), recursive: true);
        await RunAsync("hourly", "weekly");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:d");

        Assert.Equal(mode, (int)File.GetUnixFileMode(_stage.Place(path)));
    }

    private void Configure(params string[] jobs) =>
        _stage.Write(
            "holdfast.yaml",
            $"{_stage.Read("holdfast.yaml").Split("jobs:")[0]}jobs:\n  {string.Join("\n  ", jobs)}\n"
        );

    private void WriteOld(string path, string content)
    {
        _stage.Write(path, content);
        File.SetLastWriteTimeUtc(_stage.Place(path), _stage.Time.GetUtcNow().UtcDateTime.AddDays(-31));
    }

    private async Task RunAsync(params string[] jobs)
    {
        foreach (var job in jobs)
        {
            await _stage.RunAsync(ExitCode.Done, "run", job);
            _stage.Time.Advance(TimeSpan.FromMinutes(5));
        }
    }
}
