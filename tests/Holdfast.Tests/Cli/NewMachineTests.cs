using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A backup goes on with a configuration that was written again.</summary>
[Trait("row", "L13")]
public sealed class NewMachineTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 300 }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(false, "data", "data")]
    [InlineData(true, "data", "data")]
    [InlineData(true, "files", "data")]
    [InlineData(true, "files", "moved")]
    [Trait("lane", "slow")]
    public async Task A_renamed_job_continues_its_history(bool isStateLost, string source, string place)
    {
        _stage.Write("data/d/file", "1");
        _stage.Write("data/kept", "2");
        _stage.Write("data/other", "3");
        await _stage.DayAsync();
        if (isStateLost)
            LoseState();
        Directory.Move(_stage.Place("data/d"), _stage.Place("data/e"));
        if (place != "data")
            Directory.Move(_stage.Place("data"), _stage.Place(place));
        Configure("save", source, place);
        if (place != "data")
            await _stage.RunAsync(ExitCode.Done, "stores", "take-over", "one");

        await _stage.RunAsync(ExitCode.Done, "run");

        Assert.Equal(["save 2", "save 1"], await SnapshotsAsync());
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./first");
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./last");
        Assert.Equal(["d/file=1", "kept=2", "other=3"], _stage.Tree("first"));
        Assert.Equal(["e/file=1", "kept=2", "other=3"], _stage.Tree("last"));
    }

    [Theory]
    [InlineData("one:.", "--force")]
    [InlineData("one:file", "--force")]
    [InlineData("one:.", "--at", "1", "--force")]
    public async Task A_restore_into_the_backup_of_another_installation_costs_no_snapshot(params string[] words)
    {
        foreach (var text in new[] { "old", "newest" })
        {
            _stage.Write("data/file", text);
            await _stage.DayAsync();
        }
        LoseState();

        await _stage.RunAsync(ExitCode.Done, ["restore", .. words]);
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./last");
        Assert.Equal(["file=old"], _stage.Tree("one"));
        Assert.Equal(["file=newest"], _stage.Tree("last"));
    }

    [Fact]
    public async Task A_backup_fails_as_long_as_another_file_of_the_same_size_is_in_the_place_of_a_copy()
    {
        foreach (var text in new[] { "old", "new" })
        {
            _stage.Write("data/file", text);
            await _stage.DayAsync();
        }
        await _stage.RunAsync(ExitCode.Done, "restore", "one:file");

        for (var run = 0; run < 2; run++)
            Assert.Contains("same size", await _stage.RunAsync(ExitCode.Failed, "run"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, ExitCode.Refused)]
    [InlineData(true, ExitCode.Done)]
    public async Task A_small_home_that_is_not_restored_yet_is_not_taken_for_deleted(bool isRenamed, ExitCode expected)
    {
        for (var i = 0; i < 150; i++)
            _stage.Write($"data/{(i < 11 ? "bob/mail" : "ann")}/{i}", $"{i}");
        await _stage.DayAsync();
        LoseState();
        Directory.Move(_stage.Place("data/bob"), _stage.Place(isRenamed ? "data/robert" : "burnt"));

        var output = await _stage.RunAsync(expected, "run");

        Assert.Equal(!isRenamed, output.Contains("has no directory bob;", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_source_from_a_copy_that_lacks_the_last_files_is_noticed_in_spite_of_a_new_file()
    {
        for (var i = 0; i < 5; i++)
            _stage.Write($"data/new/old {i}", "old");
        await _stage.DayAsync();
        _stage.Write("data/new/recent", "only in the last snapshot");
        await _stage.DayAsync();
        Directory.Move(_stage.Place("data/new"), _stage.Place("burnt"));
        LoseState();
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--in-place");
        _stage.Write("data/new/arrived", "since the restore");

        var refusal = await _stage.RunAsync(ExitCode.Refused, "run");

        Assert.Contains("as if it was restored from an older copy", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_of_a_list_that_was_brought_up_to_date_may_be_edited_before_the_next_run()
    {
        _stage.Write(
            "holdfast.yaml",
            _stage
                .Read("holdfast.yaml")
                .Replace("from: data", "from: [data]", StringComparison.Ordinal)
                .Replace("[one, two]", "one", StringComparison.Ordinal)
        );
        foreach (var text in new[] { "old", "newer" })
        {
            _stage.Write("data/file", text);
            await _stage.DayAsync();
        }
        Directory.Move(_stage.Place("data"), _stage.Place("burnt"));
        LoseState();
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--in-place");
        await _stage.RunAsync(ExitCode.Refused, "run");
        await _stage.RunAsync(ExitCode.Done, "restore", "[data]:.", "--at", "last", "--update");
        _stage.Write("data/file", "work of today");

        await _stage.RunAsync(ExitCode.Done, "run");

        Assert.Equal("work of today", _stage.Read("one/data/file"));
    }

    [Fact]
    public async Task After_a_rollback_the_first_run_warns_of_the_mass_change_in_the_last_snapshot()
    {
        _stage.Write(
            "holdfast.yaml",
            _stage.Read("holdfast.yaml").Replace("max-overwrite: none", "", StringComparison.Ordinal)
        );
        foreach (var (text, code) in new[] { ("work", ExitCode.Done), ("encrypted", ExitCode.Refused) })
        {
            for (var i = 0; i < 150; i++)
                _stage.Write($"data/{i}", text);
            await _stage.RunAsync(code, "run");
            _stage.Time.Advance(TimeSpan.FromDays(1));
        }
        Directory.Move(_stage.Place("data"), _stage.Place("attacked"));
        LoseState();
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--in-place");

        for (var run = 0; run < 2; run++)
        {
            var refusal = await _stage.RunAsync(ExitCode.Refused, "run");
            Assert.Contains("If you have gone back to before it, approve", refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_run_of_a_source_from_an_older_copy_does_not_make_that_copy_the_newest()
    {
        Configure("save", "data", "data", "[one, two]");
        _stage.Write("data/kept", "kept");
        await MissRunAsync("two");
        Directory.Move(_stage.Place("data"), _stage.Place("burnt"));
        LoseState();
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "two", "--in-place");
        _stage.Time.Advance(TimeSpan.FromDays(1));
        await _stage.RunAsync(ExitCode.Refused, "run");

        var warning = await _stage.RunAsync(ExitCode.Failed, "restore", "data:file", "--to", "./back");

        Assert.Contains("--from one", warning, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "restore", "data:kept", "--to", "./same");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:file", "--from", "one", "--to", "./newest");
        Assert.Equal(["file=newer"], _stage.Tree("newest"));
    }

    [Fact]
    public async Task A_job_of_another_source_begins_a_history_of_its_own()
    {
        _stage.Write("data/file", "1");
        await _stage.DayAsync();
        _stage.Write("photos/picture", "2");
        Configure("save", "photos", "photos");

        await _stage.RunAsync(ExitCode.Done, "run");

        Assert.Equal(["save 1", "backup 1"], await SnapshotsAsync());
    }

    [Fact]
    public async Task An_older_copy_of_the_state_follows_the_new_name()
    {
        _stage.Write("data/file", "1");
        await _stage.DayAsync();
        Directory.CreateDirectory(
            _stage.Place("older"),
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
        foreach (var file in Directory.GetFiles(_stage.Place("state")))
            File.Copy(file, _stage.Place("older", Path.GetFileName(file)));
        Configure("save", "data", "data");
        _stage.Write("data/second", "2");
        await _stage.RunAsync(ExitCode.Done, "run");
        _stage.Time.Advance(TimeSpan.FromDays(1));
        LoseState();
        Directory.Move(_stage.Place("older"), _stage.Place("state"));
        await _stage.RunAsync(ExitCode.Done, "stores", "take-over", "one");
        _stage.Write("data/third", "3");

        await _stage.RunAsync(ExitCode.Done, "run");

        Assert.Equal(["save 3", "save 2", "save 1"], await SnapshotsAsync());
    }

    [Fact]
    public async Task The_first_run_asks_when_only_a_part_of_the_source_was_restored()
    {
        for (var i = 0; i < 130; i++)
            _stage.Write($"data/{(i < 70 ? "urgent" : "later")}/{i}", "");
        await _stage.DayAsync();
        LoseState();
        Directory.Delete(_stage.Place("data/later"), recursive: true);
        Configure("save", "data", "data");

        var told = await _stage.RunAsync(ExitCode.Refused, "run");

        Assert.Contains("the source lacks 60 of its 130 files", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_of_the_last_snapshot_counts_the_deleted_files_that_it_leaves_out()
    {
        _stage.Write("data/kept", "1");
        _stage.Write("data/deleted", "2");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/deleted"));
        await _stage.DayAsync();

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./back");

        Assert.Contains("also has 1 file that had been deleted", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_takes_the_newest_copy_whatever_the_job_is_called_and_names_one_that_it_cannot_read()
    {
        await MissRunAsync("one");
        LoseState();
        Configure("save", "data", "data", "[one, two]");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--to", "./both");
        Directory.Move(_stage.Place("two"), _stage.Place("away"));
        var told = await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--to", "./first");

        Assert.Equal(["file=newer"], _stage.Tree("both"));
        Assert.Contains("two could not be read, and may have a newer copy", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--at", "last")]
    [InlineData("--exact")]
    public async Task The_last_snapshot_is_that_of_the_copy_that_missed_no_run(params string[] options)
    {
        await MissRunAsync("one");
        LoseState();

        await _stage.RunAsync(ExitCode.Done, ["restore", "data:.", .. options]);

        Assert.Equal(["file=newer"], _stage.Tree("data"));
    }

    [Theory]
    [InlineData("one", "two")]
    [InlineData("two", "one")]
    [Trait("lane", "slow")]
    public async Task A_state_that_has_read_one_copy_still_sees_the_snapshots_of_the_other(string behind, string ahead)
    {
        await MissRunAsync(behind);
        foreach (var read in new[] { behind, ahead })
        {
            LoseState();
            await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--from", read, "--force");

            var listed = await _stage.RunAsync(ExitCode.Done, "snapshots", "data", "--json");
            await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--exact");

            Assert.Equal(3, BackupFixture.Rows(listed).Length);
            Assert.Equal(["file=newer"], _stage.Tree("data"));
        }
    }

    [Theory]
    [InlineData("[one, two]")]
    [InlineData("[two, one]")]
    [Trait("lane", "slow")]
    public async Task The_last_snapshot_of_each_copy_is_found_after_the_clock_was_set_back(string to)
    {
        var began = _stage.Time.GetUtcNow();
        foreach (var day in new[] { 0, 3000, 20, 40, 10 })
        {
            _stage.Time.SetClock(began.AddDays(day));
            _stage.Write("data/file", $"{day}");
            await _stage.RunAsync(ExitCode.Done, "run");
        }
        Configure("backup", "data", "data", to);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--to", "./back");

        Assert.Equal(["file=10"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_restore_fails_if_it_has_to_take_a_copy_that_is_known_to_be_older()
    {
        await MissRunAsync("two");
        Directory.Move(_stage.Place("one"), _stage.Place("away"));

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:.");

        Assert.Contains("one has a newer one", told, StringComparison.Ordinal);
        Assert.Equal(["file=old"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_snapshot_that_a_check_could_not_repair_stays_damaged_until_it_is_repaired()
    {
        Configure("backup", "data", "data", "one");
        foreach (var content in new[] { "first", "second" })
        {
            _stage.Write("data/file", content);
            await _stage.DayAsync();
        }
        var version = Directory
            .GetFiles(_stage.Place("one/.holdfast/trash"), "file", SearchOption.AllDirectories)
            .Single();
        await File.WriteAllTextAsync(version, "fXrst", TestContext.Current.CancellationToken);
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        LoseState();

        Assert.Equal(["exact", "damaged"], await StatesAsync());
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Failed, "verify");
        Assert.Equal(["exact", "damaged"], await StatesAsync());

        await File.WriteAllTextAsync(version, "first", TestContext.Current.CancellationToken);
        await _stage.RunAsync(ExitCode.Done, "verify");
        LoseState();
        Assert.Equal(["exact", "exact"], await StatesAsync());

        async Task<IEnumerable<string?>> StatesAsync() =>
            BackupFixture
                .Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"))
                .Select(row => row.GetProperty("state").GetString());
    }

    [Fact]
    public async Task A_run_that_finds_the_copy_of_a_deleted_file_missing_marks_its_snapshots_as_damaged()
    {
        Configure("backup", "data", "data", "one");
        _stage.Write("data/file", "only here");
        _stage.Write("data/other", "stays");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/file"));
        await _stage.DayAsync();
        File.Delete(_stage.Place("one/file"));

        await _stage.RunAsync(ExitCode.Failed, "run");
        LoseState();

        var rows = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"));
        Assert.Equal(["exact", "damaged"], rows.Select(row => row.GetProperty("state").GetString()).TakeLast(2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_first_run_asks_if_the_source_lacks_set_id_bits_that_were_saved(bool isWithheld)
    {
        Configure("backup", "data", "data", "one");
        _stage.Write("data/program", "code");
        var mode = File.GetUnixFileMode(_stage.Place("data/program"));
        File.SetUnixFileMode(_stage.Place("data/program"), mode | UnixFileMode.SetUser);
        await _stage.DayAsync();
        LoseState();
        if (isWithheld)
            File.SetUnixFileMode(_stage.Place("data/program"), mode);

        var told = await _stage.RunAsync(isWithheld ? ExitCode.Refused : ExitCode.Done, "run");

        Assert.Equal(isWithheld, told.Contains("lacks the set-id bits", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restore_of_everything_fails_if_the_last_run_could_not_save_everything()
    {
        Configure("save", "data", "data");
        _stage.Write("data/file", "1");
        _stage.Write("data/unsaved", "2");
        _stage.Write("one/unsaved/theirs", "3");
        await _stage.RunAsync(ExitCode.Failed, "run");
        File.Delete(_stage.Place("data/file"));

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--to", "./back");

        Assert.Contains("the last snapshot is incomplete", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_catalog_stays_while_its_newest_key_is_missing()
    {
        const string Old = "encrypt: { key: \"file:old\" }";
        const string Both = "encrypt: { key: \"file:new\", old-keys: [\"file:old\"] }";
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("old"));
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("new"));
        foreach (var (encrypt, content) in new[] { (Old, "1"), (Both, "22") })
        {
            _stage.Configure("", encrypt);
            _stage.Write("data/file", content);
            await _stage.DayAsync();
        }
        LoseState();
        _stage.Configure("", Old);

        var (code, told) = await _stage.TryAsync("run");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("add that key", told, StringComparison.Ordinal);
        _stage.Configure("", Both);
        Assert.Equal(["backup 2", "backup 1"], await SnapshotsAsync());
    }

    [Fact]
    public async Task A_time_that_cannot_be_recorded_is_named()
    {
        _stage.Write("data/file", "1");
        File.SetLastWriteTimeUtc(_stage.Place("data/file"), new DateTime(2300, 1, 1, 0, 0, 0, DateTimeKind.Utc));
        await _stage.DayAsync();

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--to", "./back");

        Assert.Contains("file: its modification time was outside", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_restored_into_an_encrypted_store()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure("", "encrypt: { key: \"file:key\" }");
        _stage.Write("data/secret", "1");
        await _stage.DayAsync();

        await _stage.RunAsync(
            ExitCode.Usage,
            "restore",
            "--backup",
            "one",
            "--key",
            _stage.Place("key"),
            "--to",
            "./one/back"
        );

        Assert.False(Path.Exists(_stage.Place("one/back")));
    }

    // Within the same minute. Then the file is lost.
    private async Task MissRunAsync(string store)
    {
        _stage.Write("data/file", "old");
        await _stage.RunAsync(ExitCode.Done, "run");
        _stage.Time.Advance(TimeSpan.FromSeconds(5));
        _stage.Write("data/file", "newer");
        Directory.Move(_stage.Place(store), _stage.Place("away"));
        await _stage.TryAsync("run");
        Directory.Move(_stage.Place("away"), _stage.Place(store));
        File.Delete(_stage.Place("data/file"));
    }

    private void Configure(string job, string source, string place, string to = "one") =>
        File.WriteAllText(
            _stage.Place("holdfast.yaml"),
            $$"""
            stores:
              {{source}}: { kind: local, path: {{_stage.Place(place)}} }
              one: { kind: local, path: {{_stage.Place("one")}} }
              two: { kind: local, path: {{_stage.Place("two")}} }
            jobs:
              {{job}}: { kind: backup, from: {{source}}, to: {{to}}, keep: { days: 300 } }
            """
        );

    private void LoseState() => Directory.Delete(_stage.Place("state"), recursive: true);

    private async Task<IEnumerable<string>> SnapshotsAsync() =>
        BackupFixture
            .Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"))
            .Select(row => $"{row.GetProperty("job")} {row.GetProperty("number")}");
}
