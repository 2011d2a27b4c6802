using Holdfast.Contracts;
using Holdfast.TestKit.Trees;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>The commands and jobs of a history, on a repository.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class RepositoryHistoryTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task A_new_machine_is_told_of_a_dump_that_was_saved_while_it_was_written()
    {
        Stage.Write("data/other", "1");
        await using var dump = File.Create(_repository.Place("data/db.sql"));
        RandomAccess.Write(dump.SafeFileHandle, new byte[100_000], 0);
        await _repository.RunAsync("run");
        string[] restore = ["restore", "--backup", "one", "--password-file", "password", "--to"];

        var told = await Stage.RunAsync(ExitCode.Failed, [.. restore, "./back"]);

        Assert.Contains("db.sql: it was still being written", told, StringComparison.Ordinal);
        await dump.DisposeAsync();
        _repository.LoseState();
        await _repository.RunAsync("run");
        await _repository.RunAsync([.. restore, "./whole"]);
        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task A_name_that_changes_its_kind_twice_among_many_files_is_restored_without_the_state()
    {
        using var lab = new RepositoryFixture();
        for (var i = 0; i < 50; i++)
            lab.Stage.Write($"data/many/{i}", "same");
        foreach (var (file, directory) in new[] { ("p", "q"), ("q", "p"), ("p", "q") })
        {
            Tools.Run("rm", "-rf", lab.Place("data/p"), lab.Place("data/q"));
            lab.Stage.Write($"data/{file}", "file");
            lab.Stage.Write($"data/{directory}/in", "inside");
            await lab.Stage.DayAsync();
        }
        lab.LoseState();

        await lab.RunAsync("restore", "one:.", "--at", "last", "--to", "./back");

        Assert.Equal(lab.Stage.Tree("data"), lab.Stage.Tree("back"));
    }

    [Fact]
    public async Task Deleted_files_stay_when_their_names_are_used_for_other_kinds_of_entries()
    {
        _repository.Configure("keep: { days: 1 }");
        Stage.Write("data/kept", "kept");
        Stage.Write("data/notes/a", "in the directory");
        await Stage.DayAsync();
        Directory.Delete(Stage.Place("data/notes"), recursive: true);
        Stage.Write("data/notes", "the file");
        for (var day = 0; day < 7; day++)
        {
            if (day == 3)
                File.Delete(Stage.Place("data/notes"));
            Stage.Write("data/kept", $"day {day}");
            await Stage.DayAsync();
        }

        await Stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "./all");

        Assert.Equal(["kept=day 6", "notes=the file", "notes~/a=in the directory"], Stage.Tree("all"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pinned_snapshot_outlives_the_rules(bool losesState)
    {
        _repository.Configure("keep: { last: 1 }");
        Stage.Write("data/file", "pinned");
        await Stage.DayAsync();
        await _repository.RunAsync("pin", "one", "1");
        if (losesState)
            _repository.LoseState();

        for (var day = 0; day < 5; day++)
        {
            Stage.Write("data/file", $"day {day}");
            await Stage.DayAsync();
        }

        Assert.Equal(["file=pinned"], await _repository.RestoreAsync("--at", "1"));
        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("restore", "one:.", "--at", "2", "--to", "./2")).Code);
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData("--add", "pinned")]
    [InlineData("--set", "keep")]
    public async Task A_snapshot_that_is_pinned_with_restic_stays_until_the_pin_is_removed(string option, string tag)
    {
        _repository.Configure("keep: { last: 1 }");
        Stage.Write("data/file", "pinned");
        await Stage.DayAsync();
        await _repository.ResticAsync("tag", option, tag);

        await ChangeForDaysAsync("first");
        Assert.Equal(["file=pinned"], await _repository.RestoreAsync("--at", "1"));
        await _repository.RunAsync("pin", "one", "1", "--remove");
        await ChangeForDaysAsync("second");

        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("restore", "one:.", "--at", "1", "--to", "./1")).Code);

        async Task ChangeForDaysAsync(string text)
        {
            for (var day = 0; day < 4; day++)
            {
                Stage.Write("data/file", $"{text} {day}");
                await Stage.DayAsync();
            }
        }
    }

    [Fact]
    public async Task A_snapshot_with_letters_that_restic_does_not_know_can_be_rewritten()
    {
        _repository.Configure("");
        Stage.Write("data/\U0001FAE9 \u1C89 \U0001F600", "stays");
        Stage.Write("data/other", "goes");
        await Stage.DayAsync();

        await _repository.CurrentResticAsync("rewrite", "--exclude", "other");

        Assert.Equal(2, (await _repository.ListByResticAsync()).Length);
    }

    [Fact]
    public async Task A_purge_leaves_no_blob_of_the_file()
    {
        _repository.WriteNoise("secret", 300_000);
        Stage.Write("data/other", "other");
        await Stage.DayAsync();
        File.Delete(_repository.Place("data/secret"));
        await Stage.DayAsync();

        var plans = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "purge", "data:secret", "--json"));
        var plan = Assert.Single(plans, row => row.GetProperty("type").GetString() == "run");
        await _repository.RunAsync("approve", plan.GetProperty("id").GetString()!);

        Assert.InRange(_repository.DataBytes, 1, 20_000);
        Assert.DoesNotContain("/secret", await _repository.ResticAsync("find", "*"), StringComparison.Ordinal);
        Assert.Equal(["other=other"], await _repository.RestoreAsync("--at", "1"));
        await Stage.DayAsync();
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_mass_change_pushes_no_snapshot_out_until_it_is_approved(bool losesState)
    {
        _repository.Configure("keep: { last: 1 }, max-overwrite: 5");
        WriteAll("good");
        await Stage.DayAsync();
        var good = Stage.Tree("data");
        WriteAll("ransom");
        await Stage.RunAsync(ExitCode.Refused, "run", "backup");
        if (losesState)
            _repository.LoseState();
        for (var day = 0; day < 4; day++)
        {
            Stage.Time.Advance(TimeSpan.FromDays(1));
            Stage.Write("data/note", $"day {day}");
            await Stage.RunAsync(ExitCode.Refused, "run", "backup");
        }

        var asked = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "run", "backup", "--json"));

        Assert.Equal(good, await _repository.RestoreAsync("--at", "1"));
        var run = Assert.Single(asked, row => row.GetProperty("type").GetString() == "run");
        await _repository.RunAsync("approve", run.GetProperty("id").GetString()!);
        for (var day = 0; day < 3; day++)
            await Stage.DayAsync();
        // The last snapshot of a lost state stays for a month.
        Assert.Equal(losesState ? 3 : 2, (await _repository.ListByResticAsync()).Length);
        await _repository.AssertSavedAsync();

        void WriteAll(string text)
        {
            for (var i = 0; i < 20; i++)
                Stage.Write($"data/{i}", $"{text} {i}");
        }
    }

    [Fact]
    public async Task A_purge_leaves_files_of_the_same_name_in_other_sources()
    {
        _repository.Configure("", jobs: "other: { kind: backup, from: two, to: one }");
        foreach (var place in new[] { "data", "two", "third" })
        {
            Stage.Write($"{place}/config", $"of {place}");
            Stage.Write($"{place}/stays", "stays");
        }
        await _repository.RunAsync("run");
        await _repository.ResticAsync("backup", _repository.Place("third"));
        await _repository.ResticAsync("backup", _repository.Place("data"));
        await _repository.RunAsync("run");

        var refusal = await Stage.TryAsync("purge", "one:config");
        var plan = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "purge", "data:config", "--json"))[0];
        await _repository.RunAsync("approve", plan.GetProperty("id").GetString()!);

        Assert.Contains("several sources have config", refusal.Told, StringComparison.Ordinal);
        var left = (await _repository.ResticAsync("find", "config")).Split('\n').Where(line => line.StartsWith('/'));
        var paths = left.Select(line => Path.GetRelativePath(_repository.Place(""), line));
        Assert.Equal(["third/config", "two/config"], paths.Order(StringComparer.Ordinal));
        await _repository.RunAsync("restore", "two:config", "--to", "./back");
        Assert.Equal("of two", Stage.Read("back/config"));
    }

    [Fact]
    public async Task A_purge_finds_the_file_in_snapshots_that_restic_made_of_other_directories()
    {
        foreach (var file in new[] { "data/sub/secret", "data/sub/stays", "two/sub/secret" })
            Stage.Write(file, $"first of {file}");
        await _repository.RunAsync("run");
        await _repository.ResticAsync("backup", _repository.Place("data"), _repository.Place("two"));
        await _repository.ResticAsync("backup", _repository.Place("data/sub"));
        await _repository.ResticAsync("backup", _repository.Place("data/sub/secret"));
        await _repository.ResticAsync("backup", _repository.Place("two"));
        Stage.Write("data/sub/secret", "second");
        await _repository.RunAsync("run");

        var plans = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "purge", "data:sub/secret", "--json"));
        foreach (var plan in plans.Where(row => row.GetProperty("type").GetString() == "run"))
            await _repository.RunAsync("approve", plan.GetProperty("id").GetString()!);

        var left = (await _repository.ResticAsync("find", "secret", "stays"))
            .Split('\n')
            .Where(line => line.StartsWith('/'));
        var paths = left.Select(line => Path.GetRelativePath(_repository.Place(""), line)).Distinct();
        Assert.Equal(["data/sub/stays", "two/sub/secret"], paths.Order(StringComparer.Ordinal));
        await _repository.ResticAsync("check", "--read-data");
    }

    [Theory]
    [InlineData("keep: { last: 1 }", true)]
    [InlineData("keep: { last: 1, deleted: 2d }", false)]
    public async Task Deleted_files_outlive_their_snapshots_unless_a_rule_limits_that(string rules, bool stay)
    {
        _repository.Configure(rules);
        Stage.Write("data/renamed", "renamed");
        for (var day = 0; day < 9; day++)
        {
            if (day < 2)
                Stage.Write($"data/sub/gone {day}", $"last version {day}");
            else if (day == 2)
                File.Move(_repository.Place("data/renamed"), _repository.Place("data/new name"));
            File.Delete(_repository.Place($"data/sub/gone {day - 2}"));
            Stage.Write("data/busy", $"day {day}");
            await Stage.DayAsync();
        }
        await _repository.AssertSavedAsync();

        Assert.Equal(stay ? 3 : 2, (await _repository.ListByResticAsync()).Length);
        Assert.DoesNotContain("/renamed", await _repository.ResticAsync("find", "*"), StringComparison.Ordinal);
        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("restore", "one:.", "--at", "1", "--to", "./1")).Code);
        Assert.Equal(stay, (await Stage.TryAsync("find", "gone")).Code == ExitCode.Done);
        Assert.Equal(
            stay,
            (await Stage.TryAsync("ls", "data:sub", "--deleted")).Told.Contains("gone 0", StringComparison.Ordinal)
        );
        Assert.Equal(stay ? 4 : 2, (await _repository.RestoreAsync()).Length);
        await Stage.TryAsync("restore", "data:sub/gone 0");
        _repository.LoseState();
        await Stage.TryAsync("restore", "data:sub/gone 1");
        Assert.Equal(stay ? ["gone 0=last version 0", "gone 1=last version 1"] : [], Stage.Tree("data/sub"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("keep: { deleted: 90d }")]
    public async Task Deleted_files_stay_when_several_snapshots_expire_at_once_and_again_later(string rules)
    {
        _repository.Configure(rules);
        var now = Stage.Time.GetUtcNow();
        Stage.Time.Advance(TimeSpan.FromMinutes(65 - now.Minute));
        foreach (var (run, minutes) in new[] { 10, 10, 10, 10, 75, 65, 65, 65 }.Index())
        {
            if (run == 1)
                Stage.Write("data/sub/gone", "last version");
            else if (run == 2)
                File.Delete(_repository.Place("data/sub/gone"));
            Stage.Write("data/sub/busy", $"run {run}");
            await _repository.RunAsync("run");
            Stage.Time.Advance(TimeSpan.FromMinutes(minutes));
        }

        await _repository.RunAsync("restore", "data:sub/gone");

        Assert.Equal("last version", Stage.Read("data/sub/gone"));
        Assert.DoesNotContain("damaged", (await Stage.TryAsync("findings")).Told, StringComparison.Ordinal);
        Assert.InRange((await _repository.ListByResticAsync()).Length, 1, 7);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deleted_file_comes_back_as_it_was_last_although_an_older_snapshot_stays(bool losesState)
    {
        _repository.Configure("keep: { last: 1 }");
        Stage.Write("data/sub/gone", "first version");
        await Stage.DayAsync();
        await _repository.RunAsync("pin", "one", "1");
        Stage.Write("data/sub/gone", "last version");
        File.SetUnixFileMode(_repository.Place("data/sub/gone"), UnixFileMode.UserRead);
        await Stage.DayAsync();
        File.Delete(_repository.Place("data/sub/gone"));
        for (var day = 0; day < 3; day++)
        {
            Stage.Write("data/busy", $"day {day}");
            await Stage.DayAsync();
        }
        if (losesState)
            _repository.LoseState();

        var all = await _repository.RunAsync("restore", "one:.", "--to", "./all");
        await _repository.RunAsync("restore", "data:sub/gone");

        Assert.Contains("1 file had been deleted", all, StringComparison.Ordinal);
        Assert.Equal(["busy=day 2", "sub/gone=last version"], Stage.Tree("all"));
        Assert.Equal("last version", Stage.Read("data/sub/gone"));
        Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(_repository.Place("data/sub/gone")));
    }

    [Theory]
    [InlineData("keep: { days: 30 }", false)]
    [InlineData("keep: { days: 30 }", true)]
    [InlineData("keep: { last: 1 }", false)]
    [InlineData("keep: { last: 1 }", true)]
    public async Task A_file_that_was_deleted_before_its_directory_was_opened_comes_back_closed(
        string rules,
        bool losesState
    )
    {
        _repository.Configure(rules);
        TreeBuilder.Build(
            _repository.Place("data"),
            "hr/sub/pay mode=644 = 1\nhr/sub/menu mode=644 = 2\nhr/sub/stays = 3"
        );
        string[] days = ["chmod 700 hr", "rm hr/sub/pay", "chmod 755 hr", "rm hr/sub/menu", ":", ":", ":"];
        foreach (var (day, change) in days.Index())
        {
            Tools.Run("sh", "-c", $"cd \"$0\"; {change}; echo {day} > busy", _repository.Place("data"));
            await Stage.DayAsync();
        }
        if (losesState)
            _repository.LoseState();

        var told = await _repository.RunAsync("restore", "data:hr");

        Assert.Equal(0, (int)File.GetUnixFileMode(_repository.Place("data/hr/sub/pay")) & 0b111_111);
        Assert.Equal(0b110_100_100, (int)File.GetUnixFileMode(_repository.Place("data/hr/sub/menu")));
        Assert.Contains("had been deleted", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleted_files_that_were_kept_without_a_rule_go_when_a_new_one_has_run_out()
    {
        _repository.Configure("keep: { days: 1 }");
        Stage.Write("data/gone", "last version");
        await DaysAsync(1);
        File.Delete(_repository.Place("data/gone"));
        await DaysAsync(3);

        _repository.Configure("keep: { days: 1, deleted: 3d }");
        await DaysAsync(2);
        Assert.Contains("/gone", await _repository.ResticAsync("find", "*"), StringComparison.Ordinal);
        await DaysAsync(2);

        Assert.DoesNotContain("/gone", await _repository.ResticAsync("find", "*"), StringComparison.Ordinal);
        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("find", "gone")).Code);
        await _repository.AssertSavedAsync();

        async Task DaysAsync(int days)
        {
            for (var day = 0; day < days; day++)
            {
                Stage.Write("data/busy", $"{Stage.Time.GetUtcNow()}");
                await Stage.DayAsync();
            }
        }
    }

    [Fact]
    public async Task A_source_is_restored_elsewhere_from_its_only_copy_after_the_state_was_lost()
    {
        Stage.Write("data/file", "saved");
        await Stage.DayAsync();
        _repository.LoseState();
        Stage.Write("data/file", "garbage");

        await _repository.RunAsync("restore", "data:.", "--to", "./back");

        Assert.Equal(["file=saved"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_new_machine_without_the_format_writes_no_readable_file_into_the_repository()
    {
        Stage.Write("data/secret", "readable");
        await Stage.DayAsync();
        _repository.LoseState();
        Stage.Write(
            "holdfast.yaml",
            """
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { kind: backup, from: data, to: one } }
            """
        );
        var before = Directory.GetFileSystemEntries(Stage.Place("one"));

        for (var run = 0; run < 2; run++)
            Assert.Contains("add 'format: restic'", (await Stage.TryAsync("run")).Told, StringComparison.Ordinal);

        Assert.Equal(before, Directory.GetFileSystemEntries(Stage.Place("one")));
    }

    [Fact]
    public async Task Earlier_and_deleted_versions_are_listed_and_restored()
    {
        Stage.Write("data/stays", "stays");
        foreach (var text in new[] { "1", "22" })
        {
            Stage.Write("data/file", text);
            await Stage.DayAsync();
        }
        File.Delete(_repository.Place("data/file"));
        await Stage.DayAsync();

        var versions = BackupFixture.Rows(await _repository.RunAsync("versions", "one:file", "--json"));
        var shown = await _repository.RunAsync("versions", "one:file");
        await _repository.RunAsync("restore", "data:file");

        Assert.Equal([2, 1], versions.Select(row => row.GetProperty("bytes").GetInt32()));
        Assert.Equal(1, versions[1].GetProperty("snapshot").GetInt32());
        Assert.Contains("earlier  one:file", shown, StringComparison.Ordinal);
        Assert.Equal("22", Stage.Read("data/file"));
    }

    [Fact]
    public async Task A_backup_is_restored_with_only_its_place_and_password()
    {
        Stage.Write("data/file", "content");
        await Stage.DayAsync();
        _repository.LoseState();
        string[] restore = ["restore", "--backup", _repository.Place("one"), "--to", "./back"];

        var (code, _, told) = await CommandLine.RunAsync(_repository.Place(""), restore);
        Assert.NotEqual(0, code);
        Assert.Contains("--password-file", told, StringComparison.Ordinal);
        (code, _, told) = await CommandLine.RunAsync(
            _repository.Place(""),
            [.. restore, "--password-file", "password"]
        );

        Assert.True(code == 0, told);
        Assert.Equal(["file=content"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_new_machine_gets_the_sources_of_all_jobs_or_is_told_what_it_lacks()
    {
        _repository.Configure("", "snapshot-host: lost", "other: { kind: backup, from: two, to: one }");
        Stage.Write("data/file", "first");
        Stage.Write("two/file", "second");
        await _repository.RunAsync("run");
        foreach (var lost in new[] { "data", "two", "state" })
            Directory.Delete(_repository.Place(lost), true);
        string[] restore = ["restore", "--backup", _repository.Place("one"), "--password-file", "password"];

        var one = await CommandLine.RunAsync(_repository.Place(""), [.. restore, "--to", "./back"]);
        var all = await CommandLine.RunAsync(_repository.Place(""), [.. restore, "--in-place"]);

        Assert.Equal(1, one.ExitCode);
        Assert.Contains("also has those of", one.Output, StringComparison.Ordinal);
        Assert.True(all.ExitCode == 0, all.Output + all.Error);
        Assert.Equal(["file=first", "file=second"], [.. Stage.Tree("data"), .. Stage.Tree("two")]);
    }

    [Theory]
    [InlineData("trees")]
    [InlineData("snapshot")]
    [InlineData("forgotten")]
    public async Task A_drill_fails_if_only_this_machine_could_restore(string damage)
    {
        _repository.Configure("", jobs: "drill: { kind: restore-drill, store: one }");
        _repository.WriteNoise("file", 100_000);
        await Stage.DayAsync();
        await _repository.RunAsync("run", "drill");

        var file = _repository.Files(damage == "trees" ? "data" : "snapshots").MinBy(one => new FileInfo(one).Length)!;
        if (damage == "forgotten")
            File.Delete(file);
        else
            RepositoryFixture.Damage(file);

        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("run", "drill")).Code);
    }

    [Fact]
    public async Task A_drill_fails_once_the_data_is_damaged()
    {
        _repository.Configure("", jobs: "drill: { kind: restore-drill, store: one }");
        _repository.WriteNoise("file", 100_000);
        await Stage.DayAsync();
        await _repository.RunAsync("run", "drill");

        RepositoryFixture.Damage(_repository.Files("data")[0]);

        await Stage.RunAsync(ExitCode.Failed, "run", "drill");
        Assert.Contains("is damaged", (await Stage.TryAsync("findings")).Told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Archived_files_stay_in_the_repository_when_their_source_has_none()
    {
        _repository.Configure("min-age: 1d", kind: "archive");
        for (var round = 0; round < 3; round++)
        {
            Stage.Write($"data/{round}", $"old {round}");
            Stage.Time.Advance(TimeSpan.FromDays(2));
            await Stage.DayAsync();
            Assert.Empty(Stage.Tree("data"));
        }
        await Stage.DayAsync();
        _repository.LoseState();

        Assert.Equal(["0=old 0", "1=old 1", "2=old 2"], await _repository.RestoreAsync());
        await _repository.ResticAsync("check", "--read-data");
    }

    [Fact]
    public async Task A_version_with_the_size_and_time_of_the_present_one_is_listed()
    {
        var file = _repository.Place("data/file");
        Stage.Write("data/file", "first");
        var modified = File.GetLastWriteTimeUtc(file);
        await Stage.DayAsync();
        Stage.Write("data/file", "other");
        File.SetLastWriteTimeUtc(file, modified);
        await Stage.DayAsync();

        Assert.Contains("in snapshot 1", await _repository.RunAsync("versions", file), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("other: { kind: mirror, from: two, to: one }", "", "only be the destination of backup and archive")]
    [InlineData("other: { kind: backup, from: one, to: two }", "", "only be the destination of backup and archive")]
    [InlineData("", "encrypt: { key: \"file:password\" }", "always encrypted")]
    public async Task What_a_repository_cannot_be_is_refused_in_the_configuration(
        string job,
        string store,
        string cause
    )
    {
        _repository.Configure("", store, job);

        var (code, told) = await Stage.TryAsync("run", "backup");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains(cause, told, StringComparison.Ordinal);
        Assert.Empty(Stage.Tree("one"));
    }
}
