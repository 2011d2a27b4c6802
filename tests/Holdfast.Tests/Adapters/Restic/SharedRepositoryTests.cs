using System.Globalization;
using System.Text.RegularExpressions;
using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>A repository in which restic and other machines work too.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class SharedRepositoryTests : IDisposable
{
    private readonly RepositoryFixture _repository = new("keep: { last: 1 }");

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData("1")]
    [InlineData("2")]
    public async Task Snapshots_of_restic_are_restored_and_their_data_is_not_stored_again(string version)
    {
        _repository.WriteNoise("large", 12 << 20);
        Stage.Write("data/sub/\"quoted\" <ü>\\", "first");
        await _repository.ResticAsync("init", "--repository-version", version);
        await _repository.ResticAsync("backup", _repository.Place("data"));
        var (first, stored) = (Stage.Tree("data"), _repository.DataBytes);
        var id = (await _repository.ListByResticAsync())[0].GetProperty("short_id").GetString()!;
        Stage.Write("data/sub/new", "second");

        Assert.Equal(first, await _repository.RestoreAsync());
        await Stage.DayAsync();

        Assert.InRange(_repository.DataBytes - stored, 1, 20_000);
        Assert.Equal(first, await _repository.RestoreAsync("--at", id));
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData("two data", 1, "snapshots of restic:")]
    [InlineData("two run", 0, "snapshots of restic:")]
    [InlineData("run data", 1, "a newer snapshot of restic:")]
    public async Task A_restore_in_place_names_what_restic_has_besides(string steps, int code, string told)
    {
        Stage.Write("data/file", "first");
        Stage.Write("two/file", "second");
        _repository.Create();
        foreach (var step in steps.Split(' '))
        {
            Stage.Time.Advance(TimeSpan.FromHours(1));
            var time = Stage
                .Time.GetUtcNow()
                .LocalDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
            await (
                step == "run"
                    ? _repository.RunAsync("run")
                    : _repository.ResticAsync("backup", "--time", time, _repository.Place(step))
            );
        }
        Directory.Delete(_repository.Place("data"), recursive: true);

        var answer = await RestoreInPlaceAsync();

        Assert.Contains(told, answer.Output, StringComparison.Ordinal);
        Assert.Equal((code, "first"), (answer.ExitCode, Stage.Read("data/file")));
    }

    [Theory]
    [InlineData("data", true)]
    [InlineData("holdfast.yaml", false)]
    public async Task A_restore_names_a_newer_snapshot_that_restic_made_of_several_paths(string path, bool isNamed)
    {
        Stage.Write("data/file", "first");
        Stage.Write("two/file", "second");
        await Stage.DayAsync();
        Stage.Time.Advance(TimeSpan.FromHours(2));
        var time = Stage
            .Time.GetUtcNow()
            .AddHours(-1)
            .LocalDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        await _repository.ResticAsync("backup", "--time", time, _repository.Place(path), _repository.Place("two"));

        var told = await _repository.RunAsync("restore", "data:.", "--at", "last", "--to", "./back");

        Assert.Equal(isNamed, told.Contains("has a newer snapshot", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("above/data")]
    [InlineData("above/data/sub")]
    public async Task A_restore_names_a_newer_snapshot_that_restic_made_through_a_link(string path)
    {
        Stage.Write("data/sub/file", "first");
        await _repository.RunAsync("run");
        Directory.CreateSymbolicLink(_repository.Place("above"), _repository.Place(""));
        File.WriteAllText(_repository.Place("data/sub/file"), "changed since");
        await _repository.ResticAsync("backup", _repository.Place(path));

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--to", "./back");

        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_directories_above_a_snapshot_of_restic_come_back_as_closed_as_they_were()
    {
        Stage.Write("data/anna/letters/file", "private");
        Tools.Run("chmod", "750", _repository.Place("data/anna"));
        _repository.Create();
        await _repository.ResticAsync("backup", _repository.Place("data/anna/letters"));
        Directory.Delete(_repository.Place("data"), recursive: true);

        Assert.Equal(0, (await RestoreInPlaceAsync()).ExitCode);

        Assert.Equal(Modes.O750, (int)new DirectoryInfo(_repository.Place("data/anna")).UnixFileMode);
    }

    private async Task<(int ExitCode, string Output)> RestoreInPlaceAsync()
    {
        var answer = await CommandLine.RunAsync(
            _repository.Place(""),
            ["restore", "--backup", _repository.Place("one"), "--password-file", "password", "--in-place"]
        );
        return (answer.ExitCode, answer.Output + answer.Error);
    }

    [Fact]
    public async Task Retention_removes_only_snapshots_of_its_job_and_the_data_that_only_they_had()
    {
        _repository.WriteNoise("file", 1 << 20);
        await Stage.DayAsync();
        await _repository.ResticAsync("backup", _repository.Place("data"));
        for (var day = 0; day < 6; day++)
        {
            _repository.WriteNoise("file", 1 << 20);
            await Stage.DayAsync();
        }
        await Stage.DayAsync();
        await Stage.DayAsync();

        // That of restic, the last one, and one earlier version.
        var left = await _repository.ListByResticAsync();
        Assert.Equal([false, true, true], left.Select(one => one.TryGetProperty("tags", out _)));
        Assert.InRange(_repository.DataBytes, 3 << 20, (3 << 20) + 50_000);
        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task What_restic_has_forgotten_and_pruned_is_saved_again()
    {
        Stage.Write("data/stays", "stays");
        await Stage.DayAsync();
        var id = (await _repository.ListByResticAsync())[0].GetProperty("id").GetString()!;
        await _repository.ResticAsync("forget", "--prune", id);
        Assert.Equal(0, _repository.DataBytes);

        await Stage.DayAsync();

        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task A_snapshot_that_restic_has_tagged_stays_that_of_its_job()
    {
        Stage.Write("data/file", "first");
        await Stage.DayAsync();
        await _repository.ResticAsync("tag", "--add", "important");
        Stage.Write("data/file", "second");

        await Stage.DayAsync();

        var rows = BackupFixture.Rows(await _repository.RunAsync("snapshots", "one", "--json"));
        Assert.Equal(["backup", "backup"], rows.Select(row => row.GetProperty("job").GetString()));
        Assert.Equal(["file=first"], await _repository.RestoreAsync("--at", rows[1].GetProperty("run").GetString()!));
        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task Snapshots_that_vanish_are_reported_and_their_data_stays()
    {
        _repository.WriteNoise("file", 100_000);
        await Stage.DayAsync();
        var packs = _repository.Files("data");
        File.Delete(_repository.Files("snapshots")[0]);

        await Stage.TryAsync("verify");
        var (_, told) = await Stage.TryAsync("findings");
        _repository.WriteNoise("file", 1000);
        await Stage.DayAsync();
        await Stage.DayAsync();

        Assert.Contains("deleted or rewritten by something else", told, StringComparison.Ordinal);
        Assert.All(packs, pack => Assert.True(File.Exists(pack)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_job_continues_its_snapshots_after_restic_has_rewritten_them(bool isStateLost)
    {
        _repository.Configure("keep: { days: 30 }");
        Stage.Write("data/thesis", "old");
        await Stage.DayAsync();
        Stage.Write("data/thesis", "newest");
        Stage.Write("data/secret", "secret");
        await Stage.DayAsync();
        await _repository.CurrentResticAsync("rewrite", "--forget", "--exclude", "secret");
        await _repository.CurrentResticAsync("prune");
        if (isStateLost)
            _repository.LoseState();

        Assert.Equal(["thesis=newest"], await _repository.RestoreAsync("--at", "last"));
        var rows = BackupFixture.Rows(await _repository.RunAsync("snapshots", "one:.", "--json"));
        Assert.Equal(["backup", "backup"], rows.Select(row => row.GetProperty("job").GetString()));
        await Stage.TryAsync("stores", "take-over", "one");
        await Stage.DayAsync();
        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task A_working_directory_with_an_entry_of_its_own_name_is_restored_to_its_place()
    {
        Stage.Write("data/manage.py", "outer");
        Stage.Write("data/data/settings.py", "inner");
        _repository.Create();
        _repository.ResticDirectory = "data";
        await _repository.ResticAsync("backup", ".");
        var saved = Stage.Tree("data");
        Directory.Delete(_repository.Place("data"), true);

        var restore = await CommandLine.RunAsync(
            Stage.Place(""),
            ["restore", "--backup", "./one", "--password-file", "password", "--in-place"]
        );

        Assert.Equal(0, restore.ExitCode);
        Assert.Equal(saved, Stage.Tree("data"));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("data two")]
    [InlineData("")]
    public async Task The_first_run_asks_if_the_source_lacks_most_files_that_restic_has_saved(string paths)
    {
        for (var i = 0; i < 200; i++)
            Stage.Write($"data/files/{i}", $"{i}");
        _repository.Create();
        Stage.Write("two/g", "of two");
        await _repository.ResticAsync(["backup", .. paths.Split(' ').Select(_repository.Place)]);
        Directory.Delete(_repository.Place("data/files"), true);
        Stage.Write("data/.bashrc", "new");

        var (code, told) = await Stage.TryAsync("run");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("the last snapshot of restic had 200", told, StringComparison.Ordinal);
        Assert.Single(await _repository.ListByResticAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_source_gets_no_file_from_the_snapshot_of_another_directory(bool hasRun)
    {
        Stage.Write("data/own", "own");
        Stage.Write("two/config", "other");
        _repository.Create();
        await _repository.ResticAsync("backup", _repository.Place("two"));
        if (hasRun)
            await Stage.DayAsync();

        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("restore", "data:config")).Code);
        Assert.NotEqual(ExitCode.Done, (await Stage.TryAsync("restore", "data:config", "--from", "one")).Code);
        Assert.Equal(["own=own"], Stage.Tree("data"));
    }

    [Fact]
    public async Task A_file_is_restored_as_restic_saved_it_after_the_last_run()
    {
        Stage.Write("data/file", "by holdfast");
        await _repository.RunAsync("run", "backup");
        Stage.Write("data/file", "by restic");
        Stage.Time.Advance(TimeSpan.FromHours(1));
        var time = (Stage.Time.GetUtcNow() - TimeSpan.FromMinutes(1)).ToLocalTime();
        await _repository.ResticAsync("backup", "--time", $"{time:yyyy-MM-dd HH:mm:ss}", _repository.Place("data"));
        File.Delete(_repository.Place("data/file"));

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--to", "./back");
        await _repository.RunAsync("restore", "data:file");

        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
        Assert.Equal("by restic", Stage.Read("data/file"));
    }

    [Fact]
    public async Task Machines_share_data_and_keep_their_own_snapshots()
    {
        _repository.WriteNoise("both", 1 << 20);
        Stage.Write("data/name", "first");
        _repository.Configure("keep: { last: 1 }", "snapshot-host: first");
        await Stage.DayAsync();
        _repository.LoseState();
        _repository.Configure("keep: { last: 1 }", "snapshot-host: second");
        await Stage.DayAsync();
        Assert.Contains("'snapshot-host: first'", await Stage.RunAsync(null, "findings"), StringComparison.Ordinal);

        for (var day = 0; day < 5; day++)
        {
            Stage.Write("data/name", $"second {day}");
            await Stage.DayAsync();
        }

        Assert.InRange(_repository.DataBytes, 1 << 20, (1 << 20) + 50_000);
        var name = _repository.Place("data/name");
        Assert.Equal("first", await _repository.ResticAsync("dump", "--host", "first", "latest", name));
        await _repository.AssertSavedAsync();
        var plan = await Stage.RunAsync(ExitCode.Refused, "purge", "data:name");
        var without = await Stage.RunAsync(null, "purge", "data:earlier");
        Assert.All([plan, without], told => Assert.Contains("snapshot-host: first", told, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restore_in_place_does_not_guess_among_other_machines()
    {
        foreach (var host in new[] { "real", "rehearsal" })
        {
            Stage.Write("data/plan", host);
            _repository.Configure("", $"snapshot-host: {host}");
            await Stage.DayAsync();
            _repository.LoseState();
        }
        File.Delete(_repository.Place("data/plan"));
        string[] restore = ["restore", "--backup", "one", "--password-file", "password", "--in-place"];

        var (code, told) = await Stage.TryAsync(restore);

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Empty(Stage.Tree("data"));
        var run = Regex.Match(told, @"--at (\S+) \(backup@real").Groups[1].Value;
        await Stage.RunAsync(ExitCode.Done, [.. restore, "--at", run]);
        Assert.Equal("real", Stage.Read("data/plan"));
    }

    [Fact]
    public async Task A_new_machine_asks_before_it_hides_the_history_of_one_with_far_more_files()
    {
        for (var i = 0; i < 20; i++)
            Stage.Write($"data/f{i}", "old");
        _repository.Configure("", "snapshot-host: old");
        await Stage.DayAsync();
        _repository.LoseState();
        Directory.Delete(_repository.Place("data"), recursive: true);
        Stage.Write("data/default", "new");
        _repository.Configure("", "snapshot-host: new");

        var asked = await Stage.RunAsync(ExitCode.Refused, "run");
        _repository.Configure("", "snapshot-host: old");
        await _repository.RunAsync("restore", "data:.", "--at", "last");
        await Stage.DayAsync();

        Assert.Contains("'snapshot-host: old'", asked, StringComparison.Ordinal);
        Assert.Equal(21, Stage.Tree("data").Length);
        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task A_new_machine_is_told_that_the_repository_is_ahead_of_the_disk_that_it_restores()
    {
        Directory.CreateDirectory(_repository.Place("two"));
        Stage.Write("data/f", "old");
        Configure("old", "[one, two]");
        await Stage.DayAsync();
        Stage.Write("data/f", "newer");
        Configure("old", "one");
        await Stage.DayAsync();
        _repository.LoseState();
        File.Delete(_repository.Place("data/f"));
        Configure("new", "[one, two]");

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--at", "last");

        Assert.Contains("'snapshot-host: old'", told, StringComparison.Ordinal);

        void Configure(string host, string to)
        {
            _repository.Configure("", $"snapshot-host: {host}");
            Stage.Write("holdfast.yaml", Stage.Read("holdfast.yaml").Replace("to: one", $"to: {to}"));
        }
    }

    [Fact]
    public async Task A_recovered_state_continues_its_history_under_another_host_name()
    {
        const string Own = "own: { kind: self-backup, to: [two], passphrase: \"file:password\" }";
        Stage.Write("data/file", "first");
        _repository.Configure("", "snapshot-host: old", Own);
        await _repository.RunAsync("run");
        Stage.Time.Advance(TimeSpan.FromDays(1));
        Stage.Write("data/file", "second");
        await Stage.DayAsync();
        _repository.LoseState();
        File.Delete(_repository.Place("data/file"));
        await _repository.RunAsync("recover", "--from", "two", "--passphrase-file", "password");
        _repository.Configure("", "snapshot-host: new", Own);

        await _repository.RunAsync("restore", "data:.", "--at", "last");
        Stage.Write("data/more", "third");
        await Stage.DayAsync();

        Assert.Equal(["file=second", "more=third"], Stage.Tree("data"));
        var snapshots = BackupFixture.Rows(await _repository.RunAsync("snapshots", "one", "--json"));
        Assert.Equal([3, 2, 1], snapshots.Select(row => row.GetProperty("number").GetInt32()));
    }

    [Fact]
    public async Task A_recovered_state_learns_of_later_pins_and_purges()
    {
        Stage.Write("data/file", "kept");
        Stage.Write("data/payroll", "secret");
        _repository.Configure("", "", "own: { kind: self-backup, to: [two], passphrase: \"file:password\" }");
        await _repository.RunAsync("run");
        File.Delete(_repository.Place("data/payroll"));
        await Stage.DayAsync();
        await _repository.RunAsync("pin", "one", "1");
        var plan = await Stage.RunAsync(ExitCode.Refused, "purge", "data:payroll");
        await _repository.RunAsync("approve", plan.Split("holdfast approve ")[1].Split()[0]);
        _repository.LoseState();
        await _repository.RunAsync("recover", "--from", "two", "--passphrase-file", "password");

        await _repository.RunAsync("restore", "one:.", "--at", "1", "--to", "./back");
        await Stage.DayAsync();

        Assert.Equal(["file=kept"], Stage.Tree("back"));
        Assert.Contains("pinned", await _repository.ResticAsync("snapshots"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_does_not_write_while_another_program_prunes()
    {
        _repository.Configure("retries: 1");
        Stage.Write("data/file", "first");
        await Stage.DayAsync();
        _repository.AddLock(TimeSpan.FromMinutes(1), host: "pruner");
        Stage.Write("data/file", "second");

        var (code, told) = await Stage.TryAsync("run", "backup");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("pruner", told, StringComparison.Ordinal);
        Assert.Single(_repository.Files("snapshots"));
        Assert.Equal(["file=first"], await _repository.RestoreAsync());
    }

    [Fact]
    public async Task The_lock_of_a_machine_with_a_late_clock_stays_until_it_was_not_renewed_for_half_an_hour()
    {
        _repository.Configure("retries: 1");
        Stage.Write("data/file", "first");
        await Stage.DayAsync();
        _repository.AddLock(TimeSpan.FromHours(1), host: "pruner", behind: TimeSpan.FromHours(1));

        var (code, told) = await Stage.TryAsync("run", "backup");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("pruner", told, StringComparison.Ordinal);
        Assert.Single(_repository.Files("locks"));
        Stage.Time.Advance(TimeSpan.FromMinutes(31));
        await Stage.DayAsync();
        Assert.Empty(_repository.Files("locks"));
    }

    [Fact]
    public async Task A_fresh_lock_stays_if_its_process_may_be_in_a_container()
    {
        _repository.Configure("retries: 1");
        Stage.Write("data/file", "first");
        await Stage.DayAsync();
        _repository.AddLock(TimeSpan.FromMinutes(1), process: int.MaxValue, isOfRestic: true);

        var (code, told) = await Stage.TryAsync("run", "backup");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("restic unlock", told, StringComparison.Ordinal);
        Assert.Single(_repository.Files("locks"));
    }

    [Theory]
    [InlineData(int.MaxValue, true)]
    [InlineData(1, false)]
    public async Task A_lock_of_restic_goes_early_if_its_process_has_ended_and_a_renewal_is_overdue(
        int process,
        bool goes
    )
    {
        _repository.Configure("retries: 1");
        Stage.Write("data/file", "first");
        await Stage.DayAsync();
        _repository.AddLock(TimeSpan.FromMinutes(9), process: process, isOfRestic: true);

        var (code, _) = await Stage.TryAsync("run", "backup");

        Assert.Equal(goes, code == ExitCode.Done);
        Assert.Equal(goes, _repository.Files("locks").Length == 0);
    }

    [Fact]
    public async Task A_run_whose_lock_was_removed_writes_no_snapshot()
    {
        Stage.Write("remove", $"rm -f {Stage.Place("one/locks")}/*; echo removed");
        Stage.Write(
            "holdfast.yaml",
            $$"""
            stores:
              data: { kind: command, command: [/bin/sh, "{{Stage.Place("remove")}}"], file: out }
              one: { kind: local, path: one, format: restic, password: "file:password" }
            jobs:
              backup: { kind: backup, from: data, to: one, retries: 1 }
            """
        );

        var (code, told) = await Stage.TryAsync("run");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("was removed by another program", told, StringComparison.Ordinal);
        Assert.Empty(await _repository.ListByResticAsync());
    }

    [Fact]
    public async Task A_first_run_does_not_rely_on_a_pack_that_is_cut_short()
    {
        _repository.WriteNoise("file", 300_000);
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data"));
        var pack = _repository.Files("data")[0];
        var start = File.ReadAllBytes(pack)[..1000];
        File.Delete(pack);
        File.WriteAllBytes(pack, start);

        await _repository.RunAsync("run");

        Assert.Equal(Stage.Tree("data"), await _repository.RestoreAsync("--at", "latest"));
    }

    [Theory]
    [InlineData("--in-place")]
    [InlineData("--to=./back")]
    public async Task A_newer_snapshot_of_restic_is_named_whatever_its_machine_is_called(string target)
    {
        Stage.Write("data/thesis", "old");
        await _repository.RunAsync("run");
        Stage.Write("data/notes", "later work");
        var later = Stage.Time.GetUtcNow().AddHours(1).ToLocalTime();
        var time = later.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        await _repository.ResticAsync("backup", "--host", "renamed", "--time", time, Stage.Place("data"));
        Stage.Time.Advance(TimeSpan.FromHours(2));

        var told = await Stage.RunAsync(
            ExitCode.Failed,
            ["restore", "--backup", "./one", "--password-file", "password", target]
        );

        Assert.Contains("restic@renamed:", told, StringComparison.Ordinal);
        Assert.Contains("a newer snapshot", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-9)]
    public async Task Snapshots_that_restic_copied_from_another_repository_are_not_mixed_with_later_ones(int days)
    {
        var other = "other: { kind: local, path: two, format: restic, password: \"file:password\" }";
        var configuration = Stage.Read("holdfast.yaml").Replace("two: { kind: local, path: two }", other);
        Stage.Write("data/doc", "first");
        await Stage.DayAsync();
        Stage.Write("holdfast.yaml", configuration.Replace("to: one", "to: other"));
        Stage.Write("data/temporary", "deleted later");
        await Stage.DayAsync();
        await _repository.ResticAsync("copy", "--from-repo", "two", "--from-password-file", "password");
        Stage.Write("holdfast.yaml", configuration);
        File.Delete(Stage.Place("data/temporary"));
        Stage.Write("data/doc", "the second");
        await Stage.DayAsync();
        _repository.LoseState();
        Stage.Time.SetClock(Stage.Time.GetUtcNow().AddDays(days));

        Assert.Equal(["doc=the second"], await _repository.RestoreAsync("--at", "last"));
    }

    [Fact]
    public async Task A_restore_in_place_fails_if_the_machine_went_on_under_another_name()
    {
        Stage.Write("data/ledger", "old");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2025-01-01 02:00:00", Stage.Place("data"));
        _repository.Configure("", "snapshot-host: office");
        Stage.Write("data/ledger", "current");
        await _repository.RunAsync("run");
        Directory.Delete(Stage.Place("data"), recursive: true);
        File.Delete(Stage.Place("holdfast.yaml"));
        _repository.LoseState();
        string[] restore = ["restore", "--backup", "./one", "--password-file", "password", "--in-place", "--force"];

        var told = await Stage.RunAsync(ExitCode.Failed, restore);
        var newer = Regex.Match(told, @"newer snapshots of backup@office.*--at (\S+)").Groups[1].Value;
        await _repository.RunAsync([.. restore, "--at", newer]);

        Assert.Equal("current", Stage.Read("data/ledger"));
    }

    [Fact]
    public async Task A_question_hides_no_failure_of_another_job()
    {
        _repository.Configure("", jobs: "other: { kind: backup, from: data, to: two }");
        Stage.Write("data/private", "secret");
        Stage.Write("data/public", "content");
        _repository.Create();
        await _repository.ResticAsync("backup", "--exclude", "private", Stage.Place("data"));
        await _repository.RunAsync("run", "other");
        await Stage.RunAsync(ExitCode.Refused, "run");
        Directory.Move(Stage.Place("two"), Stage.Place("away"));
        Directory.CreateDirectory(Stage.Place("two"));

        Assert.Contains(
            "needs approval",
            await Stage.RunAsync(ExitCode.StoreUnavailable, "run"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_option_of_restic_is_not_taken_for_a_path() =>
        Assert.Contains(
            "unknown option '--insecure-tls'",
            (await Stage.TryAsync("snapshots", "--insecure-tls")).Told,
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_password_that_is_no_text_makes_no_repository()
    {
        File.WriteAllBytes(Stage.Place("password"), [(byte)'k', 0x81, 0x92]);

        Assert.Contains("is not UTF-8", (await Stage.TryAsync("run")).Told, StringComparison.Ordinal);

        Assert.False(File.Exists(Stage.Place("one/config")));
    }

    [Fact]
    public async Task A_run_warns_if_the_snapshot_of_deleted_files_is_gone()
    {
        await KeepDeletedLetterAsync();
        Assert.DoesNotContain("lost-snapshots", await _repository.RunAsync("run"), StringComparison.Ordinal);
        var kept = (await _repository.ListByResticAsync()).Single(one =>
            one.GetProperty("tags").EnumerateArray().Any(tag => tag.GetString() == "deleted")
        );

        await _repository.ResticAsync("forget", kept.GetProperty("id").GetString()!);

        Assert.Contains("lost-snapshots", await _repository.RunAsync("run"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_loss_of_snapshots_is_reported_although_an_earlier_one_was_acknowledged()
    {
        _repository.Configure("keep: { days: 30 }");
        foreach (var content in (string[])["a", "bb", "ccc"])
        {
            Stage.Write("data/file", content);
            await Stage.DayAsync();
        }
        await ForgetOldestAsync();
        var id = Regex.Match(await _repository.RunAsync("findings"), @"(\d+) +warning").Groups[1].Value;
        await _repository.RunAsync("findings", "ack", id);
        await Stage.DayAsync();
        Assert.Contains("1 acknowledged", (await Stage.TryAsync("status")).Told, StringComparison.Ordinal);

        await ForgetOldestAsync();

        Assert.DoesNotContain("acknowledged", (await Stage.TryAsync("status")).Told, StringComparison.Ordinal);
        Assert.Contains("by something else", await _repository.RunAsync("findings"), StringComparison.Ordinal);

        async Task ForgetOldestAsync()
        {
            var oldest = (await _repository.ListByResticAsync())[0].GetProperty("id").GetString()!;
            await _repository.ResticAsync("forget", oldest);
            await Stage.DayAsync();
        }
    }

    [Fact]
    public async Task A_later_revision_of_a_snapshot_hides_no_file_while_the_earlier_one_exists()
    {
        Stage.Write("data/accounts", "books");
        Stage.Write("data/report", "stays");
        await _repository.RunAsync("run");
        var original = _repository.Files("snapshots")[0];
        var content = File.ReadAllBytes(original);
        var packs = _repository
            .Files("data")
            .Concat(_repository.Files("index"))
            .ToDictionary(file => file, File.ReadAllBytes);
        var plan = (await Stage.TryAsync("purge", "data:accounts")).Told;
        await _repository.RunAsync("approve", Regex.Match(plan, @"approve (\d[-\w]+)").Groups[1].Value);
        // As on a server that only appends.
        foreach (var (file, bytes) in packs.Append(new(original, content)).Where(one => !File.Exists(one.Key)))
            File.WriteAllBytes(file, bytes);
        _repository.LoseState();

        Assert.Equal(["accounts=books", "report=stays"], await _repository.RestoreAsync("--everything"));
    }

    [Fact]
    public async Task Deleted_files_outlast_the_rules_and_tags_of_restic()
    {
        await KeepDeletedLetterAsync();

        await _repository.CurrentResticAsync("forget", "--keep-last", "1", "--prune");
        await _repository.CurrentResticAsync("tag", "--set", "server");
        _repository.LoseState();

        Assert.Equal(["diary=3", "letter=deleted later"], await _repository.RestoreAsync());
    }

    [Fact]
    public async Task A_repair_leaves_no_damaged_copy_for_restic_to_choose()
    {
        _repository.WriteNoise("file", 200_000);
        _repository.WriteNoise("other", 200_000);
        await _repository.RunAsync("run");
        RepositoryFixture.Damage(_repository.Files("data")[0]);

        Assert.Contains("repaired", (await Stage.TryAsync("verify", "--read")).Told, StringComparison.Ordinal);

        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task An_exact_restore_leaves_what_restic_excluded_by_a_file()
    {
        Stage.Write("data/doc", "saved");
        Stage.Write("data/videos/film", "excluded");
        Stage.Write("data/videos/cut", "excluded");
        Stage.Write("rules", "videos");
        _repository.Create();
        await _repository.ResticAsync("backup", "--exclude-file", "rules", Stage.Place("data"));
        Stage.Write("data/planted", "later");
        Stage.Write("data/videos/cut", "changed since");
        Stage.Write("data/videos/new", "added since");
        File.Move(Stage.Place("data/doc"), Stage.Place("data/doc.locked"));
        Stage.Time.Advance(TimeSpan.FromHours(1));

        await _repository.RunAsync("restore", "data:.", "--exact");

        Assert.Equal(
            ["doc=saved", "videos/cut=changed since", "videos/film=excluded", "videos/new=added since"],
            Stage.Tree("data")
        );
    }

    [Fact]
    public async Task A_repository_without_a_password_is_read_but_never_made()
    {
        Stage.Write("data/file", "first");
        File.WriteAllText(Stage.Place("password"), "");
        Assert.Contains("is empty", (await Stage.TryAsync("run")).Told, StringComparison.Ordinal);
        await _repository.CurrentResticAsync("init", "--insecure-no-password");

        await _repository.RunAsync("run");

        Assert.Equal(["file=first"], await _repository.RestoreAsync());
    }

    [Theory]
    [InlineData(31, "pruner", 1)]
    [InlineData(1, null, int.MaxValue)]
    public async Task A_stale_lock_is_removed(int minutes, string? host, int process)
    {
        Stage.Write("data/file", "first");
        await Stage.DayAsync();
        _repository.AddLock(TimeSpan.FromMinutes(minutes), host, process);
        Stage.Write("data/file", "second");

        await Stage.DayAsync();

        Assert.Empty(_repository.Files("locks"));
        Assert.Equal(["file=second"], await _repository.RestoreAsync());
    }

    private async Task KeepDeletedLetterAsync()
    {
        Stage.Write("data/letter", "deleted later");
        await Stage.DayAsync();
        File.Delete(Stage.Place("data/letter"));
        for (var day = 0; day < 4; day++)
        {
            Stage.Write("data/diary", $"{day}");
            await Stage.DayAsync();
        }
    }
}
