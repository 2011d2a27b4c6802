using System.Text.RegularExpressions;
using Holdfast.Adapters.Files;
using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>A repository with several jobs is all that is left of a machine.</summary>
[Trait("row", "L13")]
public sealed class SeveralSeriesTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task An_absolute_path_is_read_from_the_job_that_saved_it()
    {
        _repository.Configure("", jobs: "second: { kind: backup, from: two, to: one }");
        Stage.Write("data/f", "of data");
        Stage.Write("two/f", "of two");
        await RunAsync("backup", "second");
        Stage.Write("data/f", "spoilt");
        Stage.Write("two/new", "later work");

        await WithBackupAsync("restore", Stage.Place("data"), "--in-place", "--exact");

        Assert.Equal(["f=of data"], Stage.Tree("data"));
        Assert.Equal(["f=of two", "new=later work"], Stage.Tree("two"));
        Assert.Contains("7 B", await WithBackupAsync("ls", Stage.Place("data")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_snapshot_of_a_job_is_found_by_the_id_that_restic_shows()
    {
        Stage.Write("data/f", "first");
        await RunAsync("backup");
        var id = Path.GetFileName(Directory.GetFiles(Stage.Place("one/snapshots")).Single());
        Stage.Write("data/f", "second version");
        await RunAsync("backup");

        Assert.Contains($"(restic {id[..8]})", await _repository.RunAsync("snapshots"), StringComparison.Ordinal);
        await _repository.RunAsync("restore", "data:.", "--at", id[..8], "--to", Stage.Place("back"));
        await WithBackupAsync("restore", "--at", id, "--to", Stage.Place("bare"));

        Assert.Equal(["f=first"], Stage.Tree("back"));
        Assert.Equal(["f=first"], Stage.Tree("bare"));
    }

    [Fact]
    public async Task A_job_that_another_has_replaced_is_not_restored()
    {
        Stage.Write("data/f", "old");
        Stage.Write("data/gone", "deleted later");
        Stage.Write("two/g", "other");
        await RunAsync("backup");
        _repository.Configure("", jobs: "all: { kind: backup, from: [data, two], to: one }");
        Stage.Write("data/f", "current");
        File.Delete(Stage.Place("data/gone"));
        await RunAsync("all");
        Directory.Delete(Stage.Place("data"), recursive: true);

        await WithBackupAsync("restore", "--in-place", "--force");

        Assert.Equal(["f=current"], Stage.Tree("data"));
    }

    [Theory]
    [InlineData("--exact")]
    [InlineData("--verbose")]
    public async Task A_later_job_inside_of_another_one_counts(string option)
    {
        _repository.Configure("", jobs: "hourly: { kind: backup, from: two, to: one }");
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("path: two", "path: data/in", StringComparison.Ordinal)
        );
        Stage.Write("data/f", "outer");
        Stage.Write("data/in/f", "old");
        Stage.Write("data/in/gone", "deleted later");
        await RunAsync("backup");
        Stage.Write("data/in/f", "current");
        File.Delete(Stage.Place("data/in/gone"));
        await RunAsync("hourly");
        Directory.Delete(Stage.Place("data"), recursive: true);

        await WithBackupAsync("restore", "--in-place", option);

        Assert.Equal(["f=outer", "in/f=current"], Stage.Tree("data"));
    }

    [Fact]
    public async Task Renamed_jobs_of_one_source_each_keep_their_history()
    {
        for (var day = 0; day < 5; day++)
        {
            var prefix = day < 3 ? "" : "new-";
            _repository.Configure(
                "",
                jobs: $"{prefix}slow: {{ kind: backup, from: data, to: one, keep: {{ daily: 90 }} }}"
            );
            Stage.Write(
                "holdfast.yaml",
                Stage
                    .Read("holdfast.yaml")
                    .Replace("backup: {", $"{prefix}fast: {{ keep: {{ days: 1 }},", StringComparison.Ordinal)
            );
            Stage.Write("data/f", $"day {day}");
            await RunAsync($"{prefix}fast", $"{prefix}slow");
            Stage.Time.Advance(TimeSpan.FromDays(1));
        }

        var rows = BackupFixture.Rows(await _repository.RunAsync("snapshots", "one", "--json"));

        Assert.Equal(5, rows.Count(row => row.GetProperty("job").GetString() == "new-slow"));
    }

    [Fact]
    public async Task A_drill_restores_files_of_each_job()
    {
        _repository.Configure(
            "",
            jobs: "second: { kind: backup, from: two, to: one }\n  drill: { kind: restore-drill, store: one }"
        );
        Stage.Write("data/f", "of data");
        Stage.Write("two/g", "of two");
        await RunAsync("backup");
        await RunAsync("drill");
        var first = _repository.Files("data");
        await RunAsync("second");
        foreach (var pack in _repository.Files("data").Except(first))
            RepositoryFixture.Damage(pack, offset: 20);

        await Stage.RunAsync(ExitCode.Failed, "run", "drill");
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_snapshot_whose_file_restic_has_emptied_passes_no_check_and_no_restore()
    {
        _repository.WriteNoise("file", 300_000);
        await RunAsync("backup");
        var pack = _repository.Files("data").MaxBy(file => new FileInfo(file).Length)!;
        Stage.Write("data/file", "later");
        await RunAsync("backup");
        File.Delete(pack);
        await _repository.CurrentResticAsync("repair", "index");
        await _repository.CurrentResticAsync("repair", "snapshots", "--forget");
        string[] backup = ["--backup", "./one", "--password-file", "password"];
        var cut = BackupFixture.Rows(await WithBackupAsync("snapshots", "--json"))[^1];

        var check = await CommandLine.RunAsync(Stage.Place(""), ["verify", .. backup]);
        var restore = await CommandLine.RunAsync(
            Stage.Place(""),
            ["restore", .. backup, "--at", $"{cut.GetProperty("run")}", "--to", "./back"]
        );

        Assert.Equal(("doubtful", 1, 1), ($"{cut.GetProperty("state")}", check.ExitCode, restore.ExitCode));
        await WithBackupAsync("restore", "--at", "last", "--to", "./last");
    }

    [Fact]
    public async Task A_check_names_an_index_that_restic_could_not_restore_from()
    {
        Stage.Write("data/f", "content");
        await RunAsync("backup");
        Array.ForEach(_repository.Files("index"), File.Delete);

        Assert.Contains("restic cannot", await Stage.RunAsync(ExitCode.Failed, "verify"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Several_paths_that_restic_saved_return_to_their_places()
    {
        Stage.Write("data/f", "of data");
        Stage.Write("two/in/g", "of two");
        Posix.Link(Bytes("data/f"), Bytes("two/link"));
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data"), Stage.Place("two"), Stage.Place("two/in"));
        Directory.Delete(Stage.Place("data"), recursive: true);
        Directory.Delete(Stage.Place("two"), recursive: true);

        await WithBackupAsync("restore", "--in-place");

        Assert.Equal(["f=of data"], Stage.Tree("data"));
        Assert.Equal(["in/g=of two", "link=of data"], Stage.Tree("two"));
        Assert.Equal(Posix.Lstat(Bytes("data/f"))!.Inode, Posix.Lstat(Bytes("two/link"))!.Inode);

        byte[] Bytes(string path) => Posix.Join(Stage.Place(path), default);
    }

    [Theory]
    [InlineData("data", "0")]
    [InlineData("data/daemon", "1")]
    public async Task The_working_directory_of_restic_belongs_to_a_user_only_in_a_home(string directory, string owner)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        Stage.Write($"{directory}/docs/f", "private");
        Tools.Run("chown", "-R", "daemon", Stage.Place($"{directory}/docs"));
        _repository.Create();
        _repository.ResticDirectory = directory;
        await _repository.ResticAsync("backup", "docs");
        Directory.Delete(Stage.Place("data"), recursive: true);

        await WithBackupAsync("restore", "--in-place");

        Assert.Equal(owner, $"{Posix.Lstat(Posix.Join(Stage.Place(directory), default))!.Uid}");
    }

    [Theory]
    [InlineData("docs")]
    [InlineData("docs/in")]
    [InlineData("docs", "note")]
    public async Task The_working_directory_of_restic_comes_back_closed(params string[] paths)
    {
        Stage.Write("data/docs/in/f", "private");
        Stage.Write("data/note", "private");
        _repository.Create();
        _repository.ResticDirectory = "data";
        await _repository.ResticAsync(["backup", .. paths]);
        var mode = File.GetUnixFileMode(Stage.Place("data/docs"));
        Directory.Delete(Stage.Place("data"), recursive: true);

        Assert.Contains("gets mode 700", await WithBackupAsync("restore", "--in-place"), StringComparison.Ordinal);

        Assert.Equal((UnixFileMode)Modes.O700, File.GetUnixFileMode(Stage.Place("data")));
        Assert.Equal(mode, File.GetUnixFileMode(Stage.Place("data/docs")));
    }

    [Theory]
    [InlineData("data", "--in-place")]
    [InlineData("data", "f", "--in-place")]
    [InlineData("back", "--to=./back")]
    public async Task A_directory_whose_mode_restic_has_not_saved_comes_back_closed(
        string place,
        params string[] target
    )
    {
        Stage.Write("data/f", "private");
        _repository.Create();
        _repository.ResticDirectory = "data";
        await _repository.ResticAsync("backup", ".");
        Directory.Delete(Stage.Place("data"), recursive: true);

        await WithBackupAsync(["restore", .. target]);

        Assert.Equal((UnixFileMode)Modes.O700, File.GetUnixFileMode(Stage.Place(place)));
    }

    [Fact]
    public async Task A_restore_of_several_paths_stays_in_their_directory_and_leaves_what_is_beside_them()
    {
        Stage.Write("data/nginx/site", "saved");
        Stage.Write("two/g", "of two");
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data/nginx"), Stage.Place("two"));
        Stage.Write("data/nginx/planted", "later");
        Stage.Write("data/passwd", "never saved");

        await WithBackupAsync("restore", Stage.Place("data"), "--in-place", "--exact");

        Assert.Equal(["nginx/site=saved", "passwd=never saved"], Stage.Tree("data"));
        Assert.Single(Directory.GetFiles(Stage.Place("data/nginx/.holdfast"), "planted", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData("data", ".")]
    [InlineData("data", "etc/hosts")]
    [InlineData("", "data/etc two")]
    public async Task Relative_paths_that_restic_saved_return_to_their_places(string directory, string paths)
    {
        Stage.Write("data/etc/hosts", "of data");
        Stage.Write("two/g", "of two");
        _repository.Create();
        _repository.ResticDirectory = directory;
        await _repository.ResticAsync(["backup", .. paths.Split(' ')]);
        Directory.Delete(Stage.Place("data/etc"), recursive: true);

        await WithBackupAsync("restore", "--in-place");

        Assert.Equal(["etc/hosts=of data"], Stage.Tree("data"));
    }

    [Fact]
    public async Task A_file_that_only_restic_saved_with_other_paths_is_found()
    {
        Stage.Write("data/thesis", "old");
        Stage.Write("two/g", "of two");
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data"), Stage.Place("two"));
        File.Move(Stage.Place("data/thesis"), Stage.Place("data/other"));
        await RunAsync("backup");

        var command = (await _repository.RunAsync("versions", "data:thesis")).Split("holdfast ")[1].Split(" --to ")[0];
        await _repository.RunAsync([.. command.Split(' '), "--to", "./back"]);

        Assert.Contains("data/thesis", await _repository.RunAsync("find", "thesis"), StringComparison.Ordinal);
        Assert.Equal(["thesis=old"], Stage.Tree("back"));
    }

    [Theory]
    [InlineData("2023-01-01", "data:d/f", "f=alone")]
    [InlineData("2024-06-01", "data:d/f", "f=with two")]
    [InlineData("2024-06-01", "data:d", "d/f=with two")]
    [InlineData("2024-06-01", "data:.", "d/f=with two")]
    [InlineData("2025-06-01", "data:d/f", "f=with all")]
    public async Task A_time_before_the_first_run_gives_the_last_snapshot_of_restic_that_has_the_path(
        string time,
        string path,
        string expected
    )
    {
        Stage.Write("two/g", "of two");
        Stage.Write("data/d/f", "alone");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2022-01-01 10:00:00", Stage.Place("data"));
        Stage.Write("data/d/f", "with two");
        await _repository.ResticAsync("backup", "--time", "2024-01-01 10:00:00", "data", "two");
        Stage.Write("data/d/f", "with all");
        await _repository.ResticAsync("backup", "--time", "2025-01-01 10:00:00", Stage.Place("data"), "/etc/passwd");
        Stage.Write("data/d/f", "of today");
        await RunAsync("backup");

        await _repository.RunAsync("restore", path, "--at", time, "--to", "./back");
        await _repository.RunAsync("restore", path, "--at", time, "--force");
        var listed = await _repository.RunAsync("ls", "data:d", "--at", time);

        Assert.Equal([expected], Stage.Tree("back"));
        Assert.Contains($"{expected.Split('=')[1].Length} B", listed, StringComparison.Ordinal);
        Assert.Equal(expected.Split('=')[1], File.ReadAllText(Stage.Place("data/d/f")));
    }

    [Fact]
    public async Task A_later_snapshot_under_another_host_name_is_named()
    {
        Stage.Write("data/f", "old");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2022-01-01 10:00:00", Stage.Place("data"));
        await _repository.ResticAsync(
            "backup",
            "--time",
            "2024-01-01 10:00:00",
            "--host",
            "renamed",
            Stage.Place("data")
        );

        await WithBackupAsync("restore", "--at", "2023-01-01", "--to", "./before");
        var told = await Stage.RunAsync(
            ExitCode.Failed,
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--at",
            "2025-01-01",
            "--to",
            "./back"
        );

        Assert.Equal(["f=old"], Stage.Tree("before"));
        Assert.Contains("restic@renamed", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data:.", true)]
    [InlineData("data:.", false)]
    [InlineData("one:.", true)]
    [InlineData("one:.", false)]
    public async Task A_restore_of_a_time_fails_if_restic_had_saved_later_work(string path, bool hasWork)
    {
        var start = Stage.Time.GetUtcNow();
        Stage.Write("data/f", "old");
        File.SetLastWriteTimeUtc(Stage.Place("data/f"), start.UtcDateTime.AddDays(-1));
        await RunAsync("backup");
        if (hasWork)
        {
            Stage.Write("data/g", "only restic has it");
            File.SetLastWriteTimeUtc(Stage.Place("data/g"), start.UtcDateTime.AddHours(1));
        }
        await _repository.ResticAsync(
            "backup",
            "--time",
            FormattableString.Invariant($"{start.AddHours(2).ToLocalTime():yyyy-MM-dd HH:mm:ss}"),
            Stage.Place("data")
        );
        Stage.Time.Advance(TimeSpan.FromHours(4));
        await RunAsync("backup");

        var told = await Stage.RunAsync(
            hasWork ? ExitCode.Failed : ExitCode.Done,
            "restore",
            path,
            "--at",
            $"{start.AddHours(3):O}",
            "--to",
            "./back"
        );

        Assert.Contains("has a newer snapshot of this directory", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data")]
    [InlineData("")]
    public async Task A_deleted_file_that_restic_saved_later_is_named(string saved)
    {
        Stage.Write("data/kept", "kept");
        Stage.Write("data/report", "of monday");
        await RunAsync("backup");
        Stage.Write("data/report", "the work of tuesday");
        await _repository.ResticAsync("backup", Stage.Place(saved), "--exclude", Stage.Place("one"));
        File.Delete(Stage.Place("data/report"));
        await RunAsync("backup");

        var (code, told) = await Stage.TryAsync("restore", "data:report");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("newer version of the deleted file report", told, StringComparison.Ordinal);
        await _repository.RunAsync("restore", "data:.", "--at", "last", "--to", "./back");
    }

    [Fact]
    public async Task A_newer_snapshot_of_the_directory_that_a_source_leads_to_is_named()
    {
        Stage.Write("real/f", "old");
        Directory.Delete(Stage.Place("data"), recursive: true);
        Directory.CreateSymbolicLink(Stage.Place("data"), Stage.Place("real"));
        await RunAsync("backup");
        Stage.Write("real/f", "newer");
        await _repository.ResticAsync("backup", Stage.Place("real"));

        var (code, told) = await Stage.TryAsync("restore", "data:.", "--at", "last", "--to", "./back");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "data")]
    [InlineData("data", ".")]
    [InlineData("", "link/data")]
    [Trait("lane", "slow")]
    public async Task A_source_is_found_among_relative_and_absolute_paths_of_restic(string directory, string path)
    {
        Stage.Write("data/f", "old");
        Stage.Write("two/g", "other");
        Directory.CreateSymbolicLink(Stage.Place("link"), Stage.Place(""));
        await RunAsync("backup");
        Stage.Write("data/f", "newer");
        _repository.ResticDirectory = directory;
        await _repository.ResticAsync("backup", path, Stage.Place("two"));

        var (code, told) = await Stage.TryAsync("restore", "data:.", "--at", "last", "--to", "./back");
        var versions = await _repository.RunAsync("versions", "data:f");
        var (_, plans) = await Stage.TryAsync("purge", "data:f", "-n");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
        Assert.Contains("snapshots of: restic:", plans, StringComparison.Ordinal);
        Assert.Contains("5 B", versions, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_directory_goes_into_the_target_also_if_restic_saved_just_that_one(bool hasOnlyRepository)
    {
        Stage.Write("data/mail/m", "of restic");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2024-01-01 10:00:00", Stage.Place("data/mail"));
        Stage.Write("data/mail/m", "later");
        await RunAsync("backup");
        Stage.Write("back/beside", "stays");

        string[] restore = ["restore", Stage.Place("data/mail"), "--at", "2024-02-01", "--to", "./back", "--exact"];
        await (hasOnlyRepository ? WithBackupAsync(restore) : _repository.RunAsync(restore));

        Assert.Equal(("of restic", "stays"), (Stage.Read("back/mail/m"), Stage.Read("back/beside")));
    }

    [Theory]
    [InlineData("data/*/private", true)]
    [InlineData("other", true)]
    [InlineData("ann/private", false)]
    [InlineData("private/*", false)]
    public async Task The_first_run_asks_before_it_saves_what_restic_has_left_out(string pattern, bool asks)
    {
        _repository.Configure($"exclude: [\"{pattern}\"]");
        Stage.Write("data/ann/private/f", "secret");
        Stage.Write("data/bob/old/g", "saved");
        Stage.Write("patterns", "private\n");
        _repository.Create();
        await SaveWithResticAsync("--exclude-file", Stage.Place("patterns"), Stage.Place("data"));
        Stage.Write("data/bob/new", "written since");
        Directory.Move(Stage.Place("data/bob/old"), Stage.Place("data/bob/renamed"));

        var (code, told) = await Stage.TryAsync("run");

        Assert.Equal(asks ? ExitCode.Refused : ExitCode.Done, code);
        Assert.Equal(asks, told.Contains("restic has left out: ann/private (6 B). ", StringComparison.Ordinal));
        Assert.Equal(asks ? 1 : 2, _repository.Files("snapshots").Length);
    }

    [Theory]
    [InlineData("--exclude=photos")]
    [InlineData("--exclude-file=patterns")]
    public async Task What_restic_left_out_of_the_newest_repository_comes_from_the_other(string option)
    {
        Stage.Write("patterns", "photos\n");
        Stage.Write("data/mail/deleted", "deleted since");
        Stage.Write("data/doc", "older");
        Stage.Write("data/photos/p", "photo");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2024-01-01 10:00:00", Stage.Place("data"));
        Directory.Move(Stage.Place("one"), Stage.Place("plain"));
        File.WriteAllText(Stage.Place("data/doc"), "newer");
        File.Delete(Stage.Place("data/mail/deleted"));
        _repository.Create();
        await _repository.ResticAsync("backup", "--time=2024-01-02 10:00:00", option, Stage.Place("data"));
        ConfigureJob("data", "[plain, one]");
        const string Repository = "path: plain, format: restic, password: \"file:password\"";
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("path: plain", Repository, StringComparison.Ordinal)
        );
        var asked = await Stage.RunAsync(ExitCode.Refused, "run");
        await _repository.RunAsync("approve", Regex.Match(asked, @"approve (\d[-\w]+)").Groups[1].Value);

        await _repository.RunAsync("restore", "data:.", "--at", "2024-02-01", "--to", "./back");

        Assert.Equal(["doc=newer", "photos/p=photo"], Stage.Tree("back"));
    }

    [Fact]
    public async Task The_many_paths_of_a_snapshot_of_restic_widen_no_table()
    {
        string[] directories = ["data", "three", "two"];
        foreach (var directory in directories)
            Stage.Write($"{directory}/f", "content");
        _repository.Create();
        await SaveWithResticAsync([.. directories.Select(directory => Stage.Place(directory))]);
        await RunAsync("backup");

        var snapshots = await _repository.RunAsync("snapshots", "one");
        var (_, status) = await Stage.TryAsync("status");

        Assert.Contains($"restic:{Stage.Place("data")} and 2 more", snapshots, StringComparison.Ordinal);
        Assert.Contains("backup: data → one", status, StringComparison.Ordinal);
        Assert.DoesNotContain($",{Stage.Place("three")}", status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_only_the_repository_a_file_has_its_versions_of_restic_and_of_the_job()
    {
        Stage.Write("data/f", "first");
        _repository.Create();
        await SaveWithResticAsync(Stage.Place("data"));
        Stage.Write("data/f", "the second");
        await RunAsync("backup");

        var versions = BackupFixture.Rows(await WithBackupAsync("versions", Stage.Place("data/f"), "--json"));

        Assert.Equal([10, 5], versions.Select(row => row.GetProperty("bytes").GetInt32()));
    }

    [Fact]
    public async Task restic_counts_under_the_name_of_the_machine_and_under_that_of_the_store()
    {
        _repository.Configure("", store: "snapshot-host: former");
        Stage.Write("data/f", "first");
        _repository.Create();
        await SaveWithResticAsync("--host", "former", Stage.Place("data"));
        await RunAsync("backup");
        Stage.Write("data/f", "the newest");
        await SaveWithResticAsync(Stage.Place("data"));

        var (code, told) = await Stage.TryAsync("restore", "data:.", "--at", "last", "--to", "./back");
        await RunAsync("backup");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
        Assert.Equal(4, BackupFixture.Rows(await _repository.RunAsync("snapshots", "--json")).Length);
    }

    [Fact]
    public async Task A_source_of_a_list_is_restored_from_the_time_of_restic()
    {
        Stage.Write("data/f", "old");
        Stage.Write("two/g", "other");
        _repository.Create();
        await SaveWithResticAsync(Stage.Place("data"), Stage.Place("two"));
        var then = $"{Stage.Time.GetUtcNow().AddSeconds(-30):O}";
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("from: data", "from: [data, two]", StringComparison.Ordinal)
        );
        Stage.Write("data/f", "newer");
        await RunAsync("backup");

        await _repository.RunAsync("restore", "data:f", "--at", then, "--to", "./back");

        Assert.Equal(["f=old"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_restore_of_the_whole_backup_names_what_only_restic_goes_on_saving()
    {
        Stage.Write("data/f", "of the job");
        Stage.Write("two/g", "of restic");
        await RunAsync("backup");
        await SaveWithResticAsync(Stage.Place("two"));

        var (code, told, _) = await CommandLine.RunAsync(
            Stage.Place(""),
            ["restore", "--backup", "./one", "--password-file", "password", "--to", "./back"]
        );

        Assert.Equal((int)ExitCode.Failed, code);
        Assert.Contains($"restic:{Stage.Place("two")}", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replaced_and_deleted_contents_count_once_as_versions()
    {
        Stage.Write("data/gone", new string('g', 1000));
        Stage.Write("data/same", new string('s', 10_000));
        foreach (var size in new[] { 1, 20, 300 })
        {
            Stage.Write("data/changed", new string('c', size));
            await RunAsync("backup");
            File.Delete(Stage.Place("data/gone"));
            File.SetUnixFileMode(Stage.Place("data/same"), (UnixFileMode)Modes.O700);
        }

        var usage = BackupFixture.Rows(await _repository.RunAsync("du", "data:.", "--json"))[0];

        Assert.Equal(1021, usage.GetProperty("total").GetProperty("version_bytes").GetInt64());
    }

    [Theory]
    [InlineData("", "data/other=whole", "data/one=part")]
    [InlineData("data/other", "data/one=part")]
    public async Task A_snapshot_with_one_file_of_a_directory_does_not_pass_for_that_directory(
        string first,
        params string[] files
    )
    {
        Stage.Write("data/one", "part");
        Stage.Write("data/other", "whole");
        Stage.Write("two/g", "other");
        _repository.Create();
        await SaveWithResticAsync(Stage.Place(first.Length > 0 ? first : "data"));
        await SaveWithResticAsync(Stage.Place("two"), Stage.Place("data/one"));

        var (code, told, _) = await CommandLine.RunAsync(
            Stage.Place(""),
            ["restore", "--backup", "./one", "--password-file", "password", Stage.Place("data"), "--to", "./back"]
        );

        Assert.Equal(
            files.Select(file => file.Split('/')[^1]).Order(),
            Stage.Tree("back").Select(file => file.Split('/')[^1])
        );
        Assert.True(code == (int)ExitCode.Failed, told);
    }

    [Fact]
    public async Task A_later_snapshot_of_a_job_inside_of_restics_directory_is_restored_and_the_rest_is_named()
    {
        Stage.Write("data/f", "old");
        _repository.Create();
        await SaveWithResticAsync(Stage.Place(""), "--exclude", Stage.Place("one"));
        Stage.Write("data/f", "newer");
        await RunAsync("backup");

        var (code, told, _) = await CommandLine.RunAsync(
            Stage.Place(""),
            ["restore", "--backup", "./one", "--password-file", "password", Stage.Place(""), "--to", "./back"]
        );

        Assert.True(code == (int)ExitCode.Failed, told);
        Assert.Contains("has further parts of", told, StringComparison.Ordinal);
        Assert.EndsWith("/data/f=newer", Assert.Single(Stage.Tree("back")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data")]
    [InlineData("[data, two]")]
    public async Task A_snapshot_around_a_source_that_has_left_it_out_does_not_stand_for_it(string from)
    {
        Stage.Write(
            "holdfast.yaml",
            Stage.Read("holdfast.yaml").Replace("from: data", $"from: {from}", StringComparison.Ordinal)
        );
        Stage.Write("data/f", "saved");
        _repository.Create();
        await SaveWithResticAsync(Stage.Place("data"));
        await SaveWithResticAsync(Stage.Place(""), "--exclude", Stage.Place("one"), "--exclude", Stage.Place("data/*"));

        await _repository.RunAsync("restore", "data:.", "--at", "last", "--to", "./back");

        Assert.Equal(["f=saved"], Stage.Tree("back"));
    }

    [Fact]
    public async Task The_root_above_absolute_paths_of_restic_closes_nothing()
    {
        Stage.Write("data/f", "open");
        Stage.Write("two/g", "other");
        File.SetUnixFileMode(Stage.Place(""), (UnixFileMode)Modes.O755);
        _repository.Create();
        await SaveWithResticAsync(Stage.Place("data"), Stage.Place("two"));

        await WithBackupAsync("restore", Stage.Place("data"), "--to", "./back");

        Assert.Equal(File.GetUnixFileMode(Stage.Place("data")), File.GetUnixFileMode(Stage.Place("back/data")));
    }

    [Fact]
    public async Task A_snapshot_of_restic_is_not_pinned_in_vain()
    {
        Stage.Write("data/f", "precious");
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data"));
        var id = Path.GetFileName(Directory.GetFiles(Stage.Place("one/snapshots")).Single())[..8];

        var (code, told) = await Stage.TryAsync("pin", "one", id);

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains($"restic tag --add pinned {id}", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_snapshot_may_be_the_last_one()
    {
        Stage.Write("data/f", "old");
        await RunAsync("backup");
        var first = _repository.Files("snapshots");
        await _repository.ResticAsync("backup", Stage.Place("data"));
        RepositoryFixture.Damage(_repository.Files("snapshots").Except(first).Single());

        var (code, told) = await Stage.TryAsync("restore", "data:.", "--at", "last", "--to", "./back");

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("may be a later snapshot", told, StringComparison.Ordinal);
        await _repository.RunAsync("restore", "data:.", "--at", "1", "--to", "./named");
    }

    [Fact]
    public async Task The_id_of_a_snapshot_of_restic_serves_only_for_paths_that_it_has_whole()
    {
        Stage.Write("data/f", "of the top");
        Stage.Write("data/sub/f", "saved by restic");
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data/sub"));
        var id = Path.GetFileName(Directory.GetFiles(Stage.Place("one/snapshots")).Single())[..8];
        Stage.Write("data/sub/f", "spoilt");
        await RunAsync("backup");

        var (code, told) = await Stage.TryAsync("restore", "data:.", "--at", id, "--exact");
        var (_, inPlace) = await Stage.TryAsync("restore", "data:sub/f", "--at", id, "--force");
        await _repository.RunAsync("restore", "data:sub/f", "--at", id, "--to", "./back");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("only a part", told, StringComparison.Ordinal);
        Assert.Contains("add --to and the directory above", inPlace, StringComparison.Ordinal);
        Assert.Equal(["f=of the top", "sub/f=spoilt"], Stage.Tree("data"));
        Assert.Equal(["f=saved by restic"], Stage.Tree("back"));
    }

    [Fact]
    public async Task A_purge_reaches_what_restic_saved_by_relative_paths()
    {
        Stage.Write("data/secret", "old");
        Stage.Write("two/g", "of two");
        _repository.Create();
        await _repository.ResticAsync("backup", Stage.Place("data"), Stage.Place("two"));
        await _repository.ResticAsync("backup", "data", "two");
        Stage.Write("data/secret", "a later one");
        await RunAsync("backup");

        var plans = BackupFixture.Rows(await Stage.RunAsync(ExitCode.Refused, "purge", "data:secret", "--json"));
        foreach (var run in plans.Where(row => row.GetProperty("type").GetString() == "run"))
            await _repository.RunAsync("approve", $"{run.GetProperty("id")}");

        Assert.DoesNotContain("/secret", await _repository.ResticAsync("find", "secret"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[data, two]", "one")]
    [InlineData("[data, two]", "[plain, one]")]
    [InlineData("data", "[plain, one]")]
    public async Task Later_work_in_a_snapshot_of_restic_is_named_whichever_copy_is_read(string from, string to)
    {
        ConfigureJob(from, to);
        Stage.Write("data/f", "old");
        Stage.Write("two/g", "of two");
        await RunAsync("backup");
        await SaveWithResticAsync(Stage.Place("data"), Stage.Place("two"));
        await _repository.RunAsync("restore", Stage.Place("data"), "--at", "last", "--to", "./same");
        // It keeps its modification time.
        File.Move(Stage.Place("two/g"), Stage.Place("data/g"));
        await SaveWithResticAsync(Stage.Place("data"), Stage.Place("two"));

        var told = await Stage.RunAsync(
            ExitCode.Failed,
            "restore",
            Stage.Place("data"),
            "--at",
            "last",
            "--to",
            "./back"
        );
        var run = told.Split("--at ")[^1].Split()[0];
        await _repository.RunAsync("restore", Stage.Place("data"), "--at", run, "--to", "./later");

        Assert.Equal(["f=old", "g=of two"], Stage.Tree("later"));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("[data, two]")]
    public async Task Before_the_first_run_the_last_snapshot_is_one_of_restic(string from)
    {
        ConfigureJob(from, "one");
        Stage.Write("data/f", "saved");
        Stage.Write("two/g", "of two");
        _repository.Create();
        await SaveWithResticAsync(Stage.Place("data"), Stage.Place("two"));
        File.Delete(Stage.Place("data/f"));

        await _repository.RunAsync("restore", Stage.Place("data"), "--at", "last");

        Assert.Equal(["f=saved"], Stage.Tree("data"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restore_without_configuration_names_a_newer_snapshot_of_restic(bool hasWork)
    {
        Stage.Write("data/f", "old");
        await RunAsync("backup");
        if (hasWork)
            Stage.Write("data/f", "later work");
        await SaveWithResticAsync(Stage.Place("data"));

        var told = await Stage.RunAsync(
            hasWork ? ExitCode.Failed : ExitCode.Done,
            ["restore", "--backup", "./one", "--password-file", "password", "--to", "./back"]
        );

        Assert.Contains("has a newer snapshot", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("doubtful", "repair", "snapshots", "--forget")]
    [InlineData("doubtful", "repair", "snapshots")]
    [InlineData("unknown", "tag", "--add", "mine")]
    [Trait("lane", "slow")]
    public async Task A_snapshot_of_restic_is_doubtful_once_a_repair_has_cut_it(string state, params string[] command)
    {
        _repository.WriteNoise("file", 300_000);
        await _repository.CurrentResticAsync("init");
        await _repository.CurrentResticAsync("backup", Stage.Place("data"));
        if (command[0] == "repair")
            File.Delete(_repository.Files("data")[0]);
        await _repository.CurrentResticAsync("repair", "index");
        await _repository.CurrentResticAsync(command);

        var listed = BackupFixture.Rows(await WithBackupAsync("snapshots", "--json"));

        Assert.Contains(state, listed.Select(row => $"{row.GetProperty("state")}"));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("[data, two]")]
    public async Task What_restic_restores_is_protected_as_by_the_directory_above_the_source(string from)
    {
        ConfigureJob(from, "one");
        Stage.Write("data/f", "private");
        Stage.Write("two/g", "of two");
        var above = Stage.Place("").TrimEnd('/');
        AccessListEntry[] list =
        [
            new(AccessSubject.Owner, (AccessKinds)7, -1),
            new(AccessSubject.User, (AccessKinds)7, 1234),
            new(AccessSubject.OwningGroup, AccessKinds.None, -1),
            new(AccessSubject.Mask, (AccessKinds)7, -1),
            new(AccessSubject.Others, AccessKinds.None, -1),
        ];
        Posix.SetAttribute(Posix.Join(above, default), Acl.Access, Acl.Encode(list));
        Posix.SetAttribute(Posix.Join(above, default), Acl.Default, Acl.Encode(list));
        await RunAsync("backup");

        await _repository.ResticAsync("restore", "latest", "--target", "back");

        var restored = PermissionReader.Read(Stage.Place("back") + above, most: 1, levels: 0)[0];
        Assert.False(
            restored.Permissions.Allows(new ProcessIdentity(4242, restored.Permissions.Group, []), AccessKinds.Enter)
        );
        Assert.True(PermissionReader.HasDefaultList(Stage.Place("back") + above));
    }

    [Fact]
    public async Task A_later_snapshot_of_another_path_is_none_of_this_directory()
    {
        Stage.Write("data/f", "a file by itself");
        Stage.Write("two/g", "of two");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2022-01-01 10:00:00", Stage.Place("data/f"));
        await _repository.ResticAsync("backup", "--host", "other", Stage.Place("two"));

        var (_, told) = await Stage.TryAsync(
            "restore",
            "--backup",
            "./one",
            "--password-file",
            "password",
            "--to",
            "./back"
        );

        Assert.Contains("also has those of restic@other", told, StringComparison.Ordinal);
        Assert.DoesNotContain("a newer snapshot of this directory", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_source_makes_only_its_own_restore_fail()
    {
        ConfigureJob("[data, two]", "one");
        Stage.Write("data/f", "old");
        Stage.Write("two/g", "of two");
        await RunAsync("backup");
        Directory.Delete(Stage.Place("two"), recursive: true);
        Stage.Write("data/f", "current");
        await Stage.RunAsync(ExitCode.Failed, "run", "backup");
        string[] restore = ["restore", "--backup", "./one", "--password-file", "password"];

        await Stage.RunAsync(ExitCode.Done, [.. restore, "data/.", "--to", "./back"]);
        var told = await Stage.RunAsync(ExitCode.Failed, [.. restore, "two/.", "--to", "./other"]);

        Assert.Equal(["f=current"], Stage.Tree("back"));
        Assert.Contains("did not save two", told, StringComparison.Ordinal);
    }

    private void ConfigureJob(string from, string to)
    {
        Directory.CreateDirectory(Stage.Place("plain"));
        var config = Stage
            .Read("holdfast.yaml")
            .Replace("from: data, to: one", $"from: {from}, to: {to}", StringComparison.Ordinal)
            .Replace("jobs:", "  plain: { kind: local, path: plain }\njobs:", StringComparison.Ordinal);
        Stage.Write("holdfast.yaml", config);
    }

    private async Task SaveWithResticAsync(params string[] paths)
    {
        var now = FormattableString.Invariant($"{Stage.Time.GetUtcNow().ToLocalTime():yyyy-MM-dd HH:mm:ss}");
        await _repository.ResticAsync(["backup", "--time", now, .. paths]);
        Stage.Time.Advance(TimeSpan.FromMinutes(1));
    }

    private async Task RunAsync(params string[] jobs)
    {
        foreach (var job in jobs)
        {
            await _repository.RunAsync("run", job);
            Stage.Time.Advance(TimeSpan.FromMinutes(5));
        }
    }

    private async Task<string> WithBackupAsync(params string[] arguments)
    {
        var (code, output, error) = await CommandLine.RunAsync(
            Stage.Place(""),
            [.. arguments, "--backup", "./one", "--password-file", "password"]
        );
        Assert.True(code == (int)ExitCode.Done, output + error);
        return output;
    }
}
