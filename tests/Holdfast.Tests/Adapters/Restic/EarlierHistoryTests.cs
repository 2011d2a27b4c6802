using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Holdfast.Contracts;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>restic has saved a source before its job did, alone and together with other directories.</summary>
public sealed class EarlierHistoryTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Each_end_of_a_comparison_is_the_last_snapshot_that_has_the_path(bool hasRun, bool isBare)
    {
        Begin();
        await BackUpAsync("2023-01-01", "data");
        await BackUpAsync("2024-01-01", "data", "two");
        File.Delete(Stage.Place("data/gone"));
        await BackUpAsync("2025-01-01", "data", "two");
        if (hasRun)
            await _repository.RunAsync("run", "backup");
        var ids = (await _repository.ListByResticAsync()).Select(one => one.GetProperty("id").GetString()!).ToList();
        string[] path = isBare ? [Stage.Place("data"), "--backup", "./one", "--password-file", "password"] : ["data:."];

        Assert.Matches(@"removed +(\S+/)?gone", await DiffAsync("2024-06-01", "2025-06-01"));
        Assert.Matches(@"removed +gone", await DiffAsync("2023-06-01", "last"));
        Assert.Matches(@"removed +(\S+/)?gone", await DiffAsync(ids[0], ids[2]));
        Assert.Empty((await DiffAsync("2023-06-01", "2024-06-01")).Trim());
        Assert.DoesNotContain("gone", await DiffAsync("2025-06-01", "last"), StringComparison.Ordinal);
        Assert.Contains("gone", await _repository.RunAsync(["ls", .. path, "--at", ids[1]]), StringComparison.Ordinal);
        Assert.DoesNotContain("gone", await _repository.RunAsync(["ls", .. path]), StringComparison.Ordinal);

        Task<string> DiffAsync(string from, string to) =>
            _repository.RunAsync(["diff", .. path, "--from", from, "--to", to]);
    }

    [Fact]
    public async Task The_first_run_asks_if_one_source_of_its_list_has_become_empty()
    {
        _repository.Configure("", jobs: "all: { kind: backup, from: [data, two], to: one }");
        Begin();
        await BackUpAsync("2025-01-01", "data", "two");
        File.Delete(Stage.Place("two/other"));

        var (code, told) = await Stage.TryAsync("run", "all");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("the source two has 0 files where restic has saved some", told, StringComparison.Ordinal);
        Stage.Write("two/other", "back");
        await _repository.RunAsync("run", "all");
        await _repository.ResticAsync("restore", "latest", "--path", Stage.Place("two"), "--target", "back");
        Assert.Equal(["other=back"], Stage.Tree($"back{Stage.Place("two")}"));
    }

    [Fact]
    public async Task A_run_without_changes_makes_a_snapshot_if_restic_has_made_a_later_one()
    {
        Stage.Write("data/f", "good");
        await _repository.RunAsync("run", "backup");
        Stage.Time.Advance(TimeSpan.FromSeconds(2));
        var time = Stage.Time.GetUtcNow().ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        await _repository.ResticAsync("backup", "--time", time, Stage.Place("data"));

        for (var run = 0; run < 2; run++)
        {
            Stage.Time.Advance(TimeSpan.FromSeconds(2));
            await _repository.RunAsync("run", "backup");
        }

        var snapshots = await _repository.ListByResticAsync();
        Assert.Equal([true, false, true], snapshots.Select(one => one.TryGetProperty("tags", out _)));
    }

    [Fact]
    public async Task A_restore_of_a_whole_backup_fails_if_restic_has_a_path_that_no_job_has()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data", "two");
        Assert.Contains(
            $"also saved {Stage.Place("two")};",
            await _repository.RunAsync("run", "backup"),
            StringComparison.Ordinal
        );

        var (code, told) = await Stage.TryAsync(
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--everything",
            "--to",
            "./all"
        );

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains(Stage.Place("two/other"), told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_snapshot_that_has_only_the_link_to_a_source_does_not_replace_its_files()
    {
        Stage.Write("real/f", "stays");
        Directory.Delete(Stage.Place("data"), recursive: true);
        File.CreateSymbolicLink(Stage.Place("data"), "real");
        _repository.Create();
        await BackUpAsync("2025-01-01", "data");
        await _repository.RunAsync("run", "backup");

        var (code, told) = await Stage.TryAsync("restore", "data:.", "--at", "2025-06-01", "--exact");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("a link to real", told, StringComparison.Ordinal);
        Assert.Equal(["f=stays"], Stage.Tree("real"));
    }

    [Fact]
    public async Task A_path_that_restic_could_not_record_is_not_restored_to_another_place()
    {
        _repository.Create();
        var script =
            "d=$(printf 'caf\\351'); mkdir $d; echo saved > $d/f; \"$0\" -q -r one -p password --no-cache backup \"$PWD/$d\"; rm -r $d";
        var start = new ProcessStartInfo("/bin/sh", ["-ec", script, Holdfast.TestKit.Programs.Debian("restic")])
        {
            WorkingDirectory = Stage.Place(""),
        };
        using (var shell = Process.Start(start)!)
            await shell.WaitForExitAsync(TestContext.Current.CancellationToken);

        var (code, told) = await Stage.TryAsync(
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--in-place"
        );

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("not UTF-8", told, StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(Stage.Place(""), "caf*"));
    }

    [Fact]
    public async Task A_restore_from_restic_says_that_it_has_not_searched_another_host_name()
    {
        _repository.Create();
        Stage.Write("data/f", "january");
        await BackUpAsync("2025-01-01", "data");
        Stage.Write("data/f", "october");
        await _repository.ResticAsync("backup", "--time", "2025-10-01 00:00:00", "--host", "old", Stage.Place("data"));
        var asked = BackupFixture.Rows((await Stage.TryAsync("run", "--json")).Told)[0];
        await _repository.RunAsync("approve", asked.GetProperty("id").GetString()!);

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--at", "2025-11-01", "--to", "./back");

        Assert.Equal(["f=january"], Stage.Tree("back"));
        Assert.Contains("not searched: old", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("find", "gone")]
    [InlineData("restore", "data:gone")]
    [InlineData("restore", "data:.", "--at", "2025-11-01", "--to", "./back")]
    [InlineData("restore", "data:.", "--everything", "--to", "./back")]
    public async Task What_only_another_host_name_has_is_not_missed_silently(params string[] command)
    {
        Begin();
        await _repository.ResticAsync("backup", "--time", "2025-10-01 00:00:00", "--host", "old", Stage.Place("data"));
        File.Delete(Stage.Place("data/gone"));
        var asked = BackupFixture.Rows((await Stage.TryAsync("run", "--json")).Told)[0];
        await _repository.RunAsync("approve", asked.GetProperty("id").GetString()!);

        Assert.Contains("not searched: old", await Stage.RunAsync(null, command), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_password_of_any_bytes_opens_what_restic_has_saved_with_it()
    {
        File.WriteAllBytes(Stage.Place("password"), [(byte)' ', 0, 0xff, 0x80, (byte)'\r', 0xc3, (byte)'\n']);
        Stage.Write("data/kept", "kept");
        Stage.Write("data/gone", "gone");
        await _repository.ResticAsync("init");
        await BackUpAsync("2025-01-01", "data");

        await _repository.RunAsync("restore", "--backup", "./one", "--password-file", "password", "--to", "./back");

        Assert.Equal(["gone=gone", "kept=kept"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_backup_to_a_place_with_other_files_adds_no_job()
    {
        Begin();
        var before = File.ReadAllText(Stage.Place("holdfast.yaml"));
        Stage.Write("taken/file", "of something else");

        var told = await Stage.RunAsync(
            null,
            "backup",
            Stage.Place("two"),
            Stage.Place("taken"),
            "--password-file",
            "password"
        );

        Assert.Contains("needs an empty place", told, StringComparison.Ordinal);
        Assert.Equal(before, File.ReadAllText(Stage.Place("holdfast.yaml")));
    }

    [Theory]
    [InlineData(false, "data:gone")]
    [InlineData(true, "data:gone")]
    [InlineData(false, "gone", "--backup", "./one", "--password-file", "password")]
    [InlineData(true, "gone", "--backup", "./one", "--password-file", "password")]
    [InlineData(false, "gone", "--at", "2099-01-01", "--backup", "./one", "--password-file", "password")]
    [InlineData(false, "{data}/gone", "--backup", "./one", "--password-file", "password")]
    [InlineData(true, "{data}/gone", "--backup", "./one", "--password-file", "password")]
    public async Task An_earlier_version_of_restic_never_passes_for_a_deleted_file(
        bool hasExpired,
        params string[] path
    )
    {
        _repository.Configure("keep: { days: 1 }");
        Begin();
        await BackUpAsync("2025-01-01", "data");
        Stage.Write("data/gone", "the final version");
        await Stage.DayAsync();
        File.Delete(Stage.Place("data/gone"));
        for (var day = 0; day < (hasExpired ? 4 : 1); day++)
        {
            Stage.Write("data/kept", $"day {day}");
            await Stage.DayAsync();
        }

        var (code, told) = await Stage.TryAsync([
            "restore",
            .. path.Select(word => word.Replace("{data}", Stage.Place("data"), StringComparison.Ordinal)),
            "--to",
            "./back",
        ]);

        if (code == ExitCode.Done || path.Length == 1)
            Assert.Equal(["gone=the final version"], Stage.Tree("back"));
        else
            Assert.Contains("holdfast versions", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_last_snapshot_of_restic_is_taken_for_a_missing_disk()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data");
        File.Delete(Stage.Place("data/kept"));
        File.Delete(Stage.Place("data/gone"));
        await BackUpAsync("2025-01-02", "data");

        var told = await Stage.RunAsync(
            ExitCode.Failed,
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--to",
            "./back"
        );

        Assert.Matches("has no files in .*data, unlike earlier ones", told);
        Assert.Contains("empty-source", await Stage.RunAsync(null, "run", "backup"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data", "--to", "./back")]
    [InlineData("", "--to", "./back")]
    [InlineData("", "--in-place", "--force")]
    public async Task A_restore_names_the_one_of_several_paths_that_restic_saved_empty(
        string path,
        string option,
        string value
    )
    {
        Begin();
        await BackUpAsync("2025-01-01", "data", "two");
        File.Delete(Stage.Place("data/kept"));
        File.Delete(Stage.Place("data/gone"));
        await BackUpAsync("2025-01-02", "data", "two");
        string[] paths = path.Length > 0 ? [Stage.Place(path)] : [];

        var told = await Stage.RunAsync(
            ExitCode.Failed,
            ["restore", "--backup", "./one", "--password-file", "password", .. paths, option, value]
        );

        Assert.Matches("has no files in .*data, unlike earlier ones", told);
    }

    [Theory]
    [InlineData(true, ExitCode.Failed)]
    [InlineData(false, ExitCode.Done)]
    public async Task An_empty_directory_inside_a_path_counts_if_another_took_its_place(bool isOther, ExitCode exit)
    {
        await EmptySavedDirectoryAsync(isOther);
        await BackUpAsync("2025-01-02", "data");
        await BackUpAsync("2025-01-03", "data");

        var told = await Stage.RunAsync(exit, "restore", "data:.", "--at", "2025-02-01", "--to", "./back");

        Assert.Equal(isOther, told.Contains("data/disk, unlike earlier ones", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restore_by_time_names_a_nearer_snapshot_of_the_entries_of_its_directory()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data");
        Stage.Write("data/kept", "changed in June");
        await BackUpAsync("2025-06-01", "data/kept", "data/gone");
        await BackUpAsync("2025-08-01", "data");
        await _repository.RunAsync("run", "backup");

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--at", "2025-07-01", "--to", "./back");

        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_run_names_what_restic_has_left_out_of_a_directory_above()
    {
        Begin();
        await _repository.ResticAsync("backup", "--exclude", "one", "--exclude", "keys", Stage.Place(""));

        Assert.Contains(
            "restic has left out one, keys",
            await _repository.RunAsync("run", "backup"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_first_run_names_what_restic_has_left_out()
    {
        Begin();
        await _repository.ResticAsync("backup", "--exclude", "keys", Stage.Place("data"));

        Assert.Contains(
            "restic has left out keys",
            await _repository.RunAsync("run", "backup"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("keys", await _repository.RunAsync("run", "backup"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_says_that_its_files_are_those_of_another_machine()
    {
        Begin();
        await _repository.ResticAsync("backup", "--host", "web", Stage.Place("data"));

        var told = await _repository.RunAsync("restore", "data:.", "--at", "last", "--to", "./back");

        Assert.Contains("another machine, 'restic@web:", told, StringComparison.Ordinal);
        Assert.Contains("snapshot-host: web", await Stage.RunAsync(ExitCode.Refused, "run"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data:.")]
    [InlineData(".", "--backup", "./one", "--password-file", "password")]
    public async Task A_restore_of_everything_has_what_was_deleted_before_the_first_run(params string[] path)
    {
        Begin();
        Stage.Write("data/name/inner", "in a former directory");
        Stage.Write("data/later", "deleted after the last snapshot of restic");
        await BackUpAsync("2024-01-01", "data");
        File.Delete(Stage.Place("data/gone"));
        await BackUpAsync("2025-01-01", "data");
        File.Delete(Stage.Place("data/later"));
        Directory.Delete(Stage.Place("data/name"), recursive: true);
        Stage.Write("data/name", "a file now");
        Stage.Write("data/kept", "changed");
        await _repository.RunAsync("run", "backup");

        await _repository.RunAsync(["restore", .. path, "--everything", "--to", "./all"]);
        await _repository.RunAsync(["restore", .. path, "--to", "./usual"]);

        Assert.Equal(
            ["gone=gone", "kept=changed", "later=deleted after the last snapshot of restic", "name=a file now"],
            Stage.Tree("all")
        );
        Assert.Equal(Stage.Tree("data"), Stage.Tree("usual"));
        Assert.Contains(
            "further deleted files",
            (await Stage.TryAsync("ls", "data:.", "--deleted")).Item2,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_restore_of_everything_fails_if_only_a_snapshot_of_other_paths_has_a_file()
    {
        Begin();
        Stage.Write(@"data/mnt-my\x2ddisk.mount", "a name that messages escape");
        await BackUpAsync("2025-01-01", "data", "two");
        await _repository.RunAsync("run", "backup");
        await _repository.RunAsync("restore", "data:.", "--everything", "--to", "./complete");
        Stage.Write("data/brief", "seen only by restic");
        await BackUpAsync("2025-02-01", "data", "two");

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--everything", "--to", "./back");

        Assert.Contains($"further files, such as {Stage.Place("data/brief")}", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Of_two_repositories_the_one_with_the_later_snapshot_is_read(bool hasRun)
    {
        Begin();
        await _repository.ResticAsync("init", "--repo", Stage.Place("second"));
        await BackUpAsync("2024-01-01", "data");
        Stage.Write("data/kept", "later");
        await _repository.ResticAsync(
            "backup",
            "--repo",
            Stage.Place("second"),
            "--time",
            "2025-01-01 00:00:00",
            Stage.Place("data")
        );
        Stage.Write(
            "holdfast.yaml",
            """
            stores:
              data: { kind: local, path: data }
              one: { kind: local, path: one, format: restic, password: "file:password" }
              second: { kind: local, path: second, format: restic, password: "file:password" }
            jobs:
              backup: { kind: backup, from: data, to: [one, second] }
            """
        );
        if (hasRun)
            await _repository.RunAsync("run", "backup");

        await _repository.RunAsync("restore", "data:.", "--at", hasRun ? "2025-06-01" : "last", "--to", "./back");

        Assert.Equal(Stage.Tree("data"), Stage.Tree("back"));
    }

    [Fact]
    public async Task The_command_backup_adds_a_job_for_a_directory_that_restic_has_saved()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data");
        Stage.Write("holdfast.yaml", "");
        string[] command = ["backup", Stage.Place("data"), Stage.Place("one")];

        Assert.Contains(
            "pass --password-file",
            await Stage.RunAsync(ExitCode.StoreUnavailable, command),
            StringComparison.Ordinal
        );
        await _repository.RunAsync([.. command, "--password-file", "password"]);
        await _repository.RunAsync([.. command, "--password-file", "password"]);

        Assert.Equal(
            [Stage.Place("data"), Stage.Place("data")],
            (await _repository.ListByResticAsync()).Select(one => one.GetProperty("paths")[0].GetString())
        );
        await _repository.RunAsync("backup", Stage.Place("two"), Stage.Place("one"));
        await _repository.RunAsync("restore", "--backup", "./one", "--password-file", "password", "--to", "./all");
        Assert.Equal(["data/gone=gone", "data/kept=kept", "two/other=other"], Stage.Tree("all"));
    }

    [Theory]
    [InlineData]
    [InlineData("--host", "former-name")]
    public async Task Before_the_first_run_a_file_comes_from_restic_and_not_from_its_source(params string[] options)
    {
        Begin();
        await _repository.ResticAsync(["backup", .. options, Stage.Place("data")]);
        Stage.Write("data/kept", "damaged");

        await _repository.RunAsync("restore", "data:kept", "--to", "./back");

        Assert.Equal(["kept=kept"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_file_that_only_restic_has_is_restored_without_an_error()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data");
        File.Delete(Stage.Place("data/gone"));
        await _repository.RunAsync("run", "backup");

        await _repository.RunAsync("restore", "data:gone");

        Assert.Equal(["gone=gone", "kept=kept"], Stage.Tree("data"));
    }

    [Fact]
    public async Task A_later_version_in_a_tree_with_another_top_is_found_by_the_bytes_of_its_name()
    {
        const string Name = @"data/mnt-my\x2ddisk.mount";
        _repository.Configure("", jobs: "all: { kind: backup, from: [data, two], to: one }");
        Begin();
        Stage.Write(Name, "old");
        await _repository.RunAsync("run", "all");
        Stage.Write(Name, "newer");
        await _repository.ResticAsync("backup", Stage.Place("data"), Stage.Place("two"));

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", Stage.Place(Name), "--to", "./back");

        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_name_that_is_no_text_is_found_in_a_snapshot_of_several_paths()
    {
        Begin();
        using (var shell = Process.Start("sh", ["-c", @"printf old > ""$0/$(printf 'caf\351')""", Stage.Place("data")]))
            await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        await BackUpAsync("2025-01-01", "data", "two");
        await _repository.RunAsync("run", "backup");
        var name = Convert.ToBase64String([.. "data:caf"u8, 0xe9]);

        await _repository.RunAsync("restore", "--path-b64", name, "--at", "2025-06-01", "--to", "./back");

        Assert.Single(Directory.GetFiles(Stage.Place("back")));
    }

    [Fact]
    public async Task A_later_content_with_the_same_size_and_time_is_not_passed_over()
    {
        Begin();
        var time = File.GetLastWriteTimeUtc(Stage.Place("data/kept")).Date;
        File.SetLastWriteTimeUtc(Stage.Place("data/kept"), time);
        await _repository.RunAsync("run", "backup");
        Stage.Write("data/kept", "KEPT");
        File.SetLastWriteTimeUtc(Stage.Place("data/kept"), time);
        await _repository.ResticAsync("backup", Stage.Place("data"));

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--to", "./back");

        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_working_directory_with_only_an_entry_of_its_own_name_is_known_by_later_snapshots()
    {
        Stage.Write("data/data/main.c", "first");
        _repository.Create();
        _repository.ResticDirectory = "data";
        await _repository.ResticAsync("backup", "--time", "2024-01-01 00:00:00", ".");
        Stage.Write("data/README", "later");
        await _repository.ResticAsync("backup", "--time", "2025-01-01 00:00:00", ".");

        await _repository.RunAsync("restore", "data:.", "--at", "2024-06-01", "--exact");

        Assert.Equal(["data/main.c=first"], Stage.Tree("data"));
    }

    [Theory]
    [InlineData(".")]
    [InlineData("home")]
    public async Task A_link_above_a_saved_path_is_followed_in_place(string path)
    {
        Begin();
        Stage.Write("disk/ada/notes", "good");
        File.CreateSymbolicLink(Stage.Place("home"), "disk");
        await BackUpAsync("2025-01-01", "home/ada", "two");
        Stage.Write("disk/ada/notes", "damaged");

        string[] backup = ["--backup", "./one", "--password-file", "password"];
        await _repository.RunAsync([
            "restore",
            path == "." ? path : Stage.Place(path),
            .. backup,
            "--in-place",
            "--force",
        ]);

        Assert.Equal("disk", new FileInfo(Stage.Place("home")).LinkTarget);
        Assert.Equal("good", File.ReadAllText(Stage.Place("disk/ada/notes")));
        // Only its owner may write to what is above a saved directory.
        Assert.True(Directory.Exists(Stage.Place("disk/ada/.holdfast/trash")));
        Assert.False(Directory.Exists(Stage.Place("disk/.holdfast")));
    }

    [Fact]
    public async Task A_saved_path_stays_closed_if_the_directory_above_it_is_open_now()
    {
        const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        const UnixFileMode Open = Own | UnixFileMode.OtherExecute | UnixFileMode.OtherRead;
        Begin();
        Stage.Write("home/ada/notes", "private");
        File.SetUnixFileMode(Stage.Place(""), Open);
        File.SetUnixFileMode(Stage.Place("home"), Own);
        await BackUpAsync("2025-01-01", "home/ada", "two");
        File.Delete(Stage.Place("home/ada/notes"));
        File.SetUnixFileMode(Stage.Place("home"), Open);

        await _repository.RunAsync("restore", "--backup", "./one", "--password-file", "password", "--in-place");

        Assert.True(File.Exists(Stage.Place("home/ada/notes")));
        Assert.Equal(Own, File.GetUnixFileMode(Stage.Place("home/ada")));
    }

    [Fact]
    public async Task A_later_version_of_a_deleted_file_is_named_if_the_same_paths_were_once_relative()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data", "two");
        Stage.Write("data/gone", "later work");
        await _repository.ResticAsync("backup", "--time", "2025-02-01 00:00:00", "data", "two");
        File.Delete(Stage.Place("data/gone"));
        await BackUpAsync("2025-03-01", "data", "two");
        await _repository.RunAsync("run", "backup");

        var (code, told) = await Stage.TryAsync("restore", "data:gone");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Matches("newer version of the deleted file .*--at 2025020", told);
    }

    [Fact]
    public async Task A_restore_in_place_says_how_it_reads_a_path_that_has_two_meanings()
    {
        Begin();
        await _repository.ResticAsync("backup", "data");
        string[] restore = ["restore", "--backup", "./one", "--password-file", "password", "--in-place"];

        Assert.Contains("read as 'restic backup data'", await _repository.RunAsync(restore), StringComparison.Ordinal);
        await _repository.ResticAsync("backup", Stage.Place("data"));
        Assert.DoesNotContain("read as", await _repository.RunAsync(restore), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_purge_leaves_another_file_that_has_the_same_name_in_a_later_snapshot()
    {
        _repository.Configure("", jobs: "other: { kind: backup, from: two, to: one }");
        Stage.Write("data/work/f", "secret");
        Stage.Write("two/work/f", "precious");
        _repository.Create();
        foreach (var (here, other, day) in new[] { ("data", "two", "2025-01-01"), ("two", "data", "2025-02-01") })
        {
            _repository.ResticDirectory = here;
            await _repository.ResticAsync("backup", "--time", $"{day} 00:00:00", "work", $"../{other}/work");
        }
        File.Delete(Stage.Place("data/work/f"));

        var (_, plans) = await Stage.TryAsync("purge", "data:work/f");
        foreach (var run in Regex.Matches(plans, @"approve (\d\S+)").Select(one => one.Groups[1].Value).Distinct())
            await _repository.RunAsync("approve", run);

        var left = new List<string>();
        foreach (var (index, snapshot) in (await _repository.ListByResticAsync()).Index())
        {
            var id = snapshot.GetProperty("id").GetString()!;
            await _repository.ResticAsync("restore", id, "--target", Stage.Place($"back{index}"));
            left.AddRange(Stage.Tree($"back{index}"));
        }
        Assert.Equal(["two/work/f=precious", "work/f=precious"], left);
    }

    [Fact]
    public async Task A_directory_whose_parts_were_saved_one_by_one_names_them()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data");
        await BackUpAsync("2025-01-02", "two");
        string[] restore = ["restore", "--backup", "./one", "--password-file", "password", "--to", "./back"];

        var told = await Stage.RunAsync(ExitCode.Usage, [.. restore, Stage.Place("")]);

        Assert.Contains($"one by one: {Stage.Place("data")}, {Stage.Place("two")}", told, StringComparison.Ordinal);
        await _repository.RunAsync([.. restore, Stage.Place("data")]);
        await _repository.RunAsync([.. restore[..^2], "--in-place", Stage.Place("data")]);
        Assert.Contains("--exclude-file", await _repository.RunAsync("run"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_first_run_asks_about_an_empty_directory_that_took_the_place_of_a_saved_one(bool isOther)
    {
        await EmptySavedDirectoryAsync(isOther);

        var (code, told) = await Stage.TryAsync("run");

        Assert.Equal(isOther, code != ExitCode.Done);
        Assert.Equal(isOther, told.Contains("disk is empty, as if its disk", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_first_run_names_what_restic_has_saved_and_the_job_excludes()
    {
        Begin();
        Stage.Write("data/media/upload", "saved by restic");
        await BackUpAsync("2025-01-01", "data");
        _repository.Configure("exclude: [/media, /proc]");

        var told = await _repository.RunAsync("run");

        Assert.Matches("media/upload: restic has saved this file, but the rule '.*/media'", told);
        Assert.DoesNotContain("/proc", told, StringComparison.Ordinal);
        Assert.Contains("--keep-tag holdfast", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_unknown_mode_of_a_working_directory_closes_no_deleted_file()
    {
        Begin();
        Stage.Write("data/team/notes", "shared");
        File.SetUnixFileMode(Stage.Place("data/team/notes"), (UnixFileMode)0b110_110_100);
        File.SetUnixFileMode(Stage.Place("data"), (UnixFileMode)0b111_101_101);
        _repository.ResticDirectory = "data";
        await _repository.ResticAsync("backup", "--time", "2024-01-01 00:00:00", ".");
        Directory.Delete(Stage.Place("data/team"), true);
        await BackUpAsync("2025-01-01", "data");
        await _repository.RunAsync("run");

        await _repository.RunAsync("restore", "data:team");

        Assert.Equal((UnixFileMode)0b110_110_100, File.GetUnixFileMode(Stage.Place("data/team/notes")));
    }

    [Fact]
    public async Task A_directory_that_only_restic_saves_is_named_by_the_first_run_and_by_a_restore_in_place()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data");
        await BackUpAsync("2025-01-01", "two");

        var first = await _repository.RunAsync("run");
        var restored = await _repository.RunAsync(
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--in-place"
        );

        Assert.Contains($"restic has also saved {Stage.Place("two")};", first, StringComparison.Ordinal);
        Assert.Equal(
            [Stage.Place("two")],
            Regex
                .Matches(restored, @"snapshots of restic:(\S+), which was not restored")
                .Select(one => one.Groups[1].Value)
        );
    }

    [Fact]
    public async Task The_first_run_names_only_the_patterns_of_restic_that_the_job_lacks()
    {
        Begin();
        await _repository.ResticAsync("backup", "--exclude", "cache", "--exclude", "*.tmp", Stage.Place("data"));
        _repository.Configure("exclude: [cache]");

        Assert.Contains("restic has left out *.tmp;", await _repository.RunAsync("run"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_time_whose_snapshot_has_expired_names_the_one_that_restic_made_before()
    {
        Begin();
        await BackUpAsync("2025-01-01", "data");
        _repository.Configure("keep: { last: 1 }");
        var wanted = Stage.Time.GetUtcNow().AddHours(1).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        for (var day = 0; day < 5; day++)
        {
            Stage.Write("data/kept", $"{day}");
            await Stage.DayAsync();
        }

        var told = await Stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--at", wanted, "--to", "./back");

        Assert.Matches("restic has a snapshot from before that time, of 2025-01-01.*--at 20250101", told);
    }

    private async Task EmptySavedDirectoryAsync(bool isOther)
    {
        Begin();
        Stage.Write("data/disk/photo", "on the disk");
        await BackUpAsync("2025-01-01", "data");
        if (isOther)
            Directory.Move(Stage.Place("data/disk"), Stage.Place("unmounted"));
        else
            File.Delete(Stage.Place("data/disk/photo"));
        Directory.CreateDirectory(Stage.Place("data/disk"));
    }

    private void Begin()
    {
        Stage.Write("data/kept", "kept");
        Stage.Write("data/gone", "gone");
        Stage.Write("two/other", "other");
        _repository.Create();
    }

    private Task<string> BackUpAsync(string day, params string[] paths) =>
        _repository.ResticAsync(["backup", "--time", $"{day} 00:00:00", .. paths.Select(_repository.Place)]);
}
