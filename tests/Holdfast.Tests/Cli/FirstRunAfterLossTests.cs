using System.Text.RegularExpressions;
using Holdfast.Contracts;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Cli;

/// <summary>A machine is lost. The new one has another state, and its source and configuration may be wrong.</summary>
[Trait("row", "N13")]
public sealed partial class FirstRunAfterLossTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public FirstRunAfterLossTests() => Configure("kind: backup");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task The_advised_restore_leaves_out_files_that_had_been_deleted()
    {
        _stage.Write("data/kept", "stays");
        _stage.Write("data/deleted", "goes");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/deleted"));
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/kept"));
        LoseState();

        await FollowAsync(await _stage.RunAsync(ExitCode.Refused, "run"));

        Assert.Equal(["kept=stays"], _stage.Tree("data"));
    }

    [Theory]
    [InlineData("an ended state")]
    [InlineData("a state that only another disk has")]
    [InlineData("a missing file")]
    [Trait("lane", "slow")]
    public async Task A_source_from_an_older_copy_changes_nothing_until_it_is_restored(string sign)
    {
        var then = _stage.Time.GetUtcNow().UtcDateTime;
        WriteFiles(20);
        Directory.SetLastWriteTimeUtc(_stage.Place("data"), then);
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "last", "--to", "./older");
        if (sign == "a state that only another disk has")
            _stage.Write("older/f0", "between");
        _stage.Time.Advance(TimeSpan.FromDays(1));
        var path = sign == "a missing file" ? "data/new" : "data/f0";
        _stage.Write(path, "newer work");
        // Unpacking an archive gives a file an earlier time than it had.
        if (sign == "an ended state")
            File.SetLastWriteTimeUtc(_stage.Place(path), then.AddYears(-1));
        Directory.SetLastWriteTimeUtc(_stage.Place("data"), sign == "a missing file" ? then.AddDays(2) : then);
        await _stage.DayAsync();
        var newest = _stage.Tree("data");
        Directory.Delete(_stage.Place("data"), true);
        Directory.Move(_stage.Place("older"), _stage.Place("data"));
        LoseState();

        var asked = await _stage.RunAsync(ExitCode.Refused, "run");

        Assert.Equal(newest, _stage.Tree("one"));
        await FollowAsync(asked);
        Assert.Equal(newest, _stage.Tree("data"));
        await _stage.DayAsync();
    }

    [Theory]
    [InlineData("1", true)]
    [InlineData("2", false)]
    public async Task An_edited_file_is_named_unless_the_source_is_known_to_have_had_its_saved_state(
        string restored,
        bool isNamed
    )
    {
        WriteFiles(20);
        await _stage.DayAsync();
        _stage.Write("data/f0", "what only the later snapshot has");
        if (!isNamed)
            _stage.Write("data/f1", "saved with it");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", restored, "--to", "./back");
        Directory.Delete(_stage.Place("data"), true);
        Directory.Move(_stage.Place("back"), _stage.Place("data"));
        LoseState();
        _stage.Time.Advance(TimeSpan.FromDays(1));
        _stage.Write("data/f0", "what was written after the restore, at some length");

        var output = await _stage.RunAsync(ExitCode.Done, "run");

        Assert.Equal(isNamed, output.Contains("holdfast pin one 2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_update_does_not_end_the_question_about_a_file_that_was_edited_in_an_older_copy()
    {
        WriteFiles(20);
        await _stage.DayAsync();
        _stage.Write("data/f0", "what only the later snapshot has");
        _stage.Write("data/f1", "saved with it");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back");
        Directory.Delete(_stage.Place("data"), true);
        Directory.Move(_stage.Place("back"), _stage.Place("data"));
        LoseState();
        _stage.Time.Advance(TimeSpan.FromDays(1));
        _stage.Write("data/f0", "what was written after the restore, at some length");
        await _stage.RunAsync(ExitCode.Refused, "run");

        var update = await _stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--at", "last", "--update");

        Assert.Contains("f0: kept: it was edited, but may lack work", update, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Refused, "run");
        Assert.Equal("what only the later snapshot has", _stage.Read("one/f0"));
    }

    [Fact]
    public async Task Files_that_a_lost_run_has_saved_come_back_from_a_copy_of_the_disk()
    {
        _stage.Write("data/first", "best");
        _stage.Write("data/shoot/1", "one");
        await _stage.DayAsync();
        var written = Directory.GetFiles(_stage.Place("one/.holdfast/catalog"));
        _stage.Write("data/first", "another");
        _stage.Write("data/shoot/2", "imported");
        File.SetLastWriteTimeUtc(_stage.Place("data/shoot/2"), DateTime.UnixEpoch.AddYears(30));
        await _stage.DayAsync();
        var newest = _stage.Tree("data");
        File.Delete(Directory.GetFiles(_stage.Place("one/.holdfast/catalog")).Except(written).Single());
        const string Copy =
            "cd \"$0\"; rm -r one/.holdfast/catalog-copy one/.holdfast/writers/*.newest data/*; cp -a one copy; rm -r one; mv copy one";
        Tools.Run("sh", "-ec", Copy, _stage.Place(""));
        LoseState();
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--from", "one", "--at", "1");
        await _stage.RunAsync(ExitCode.Refused, "run");

        await _stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--from", "one", "--at", "last", "--update");

        Assert.Equal(newest, _stage.Tree("data"));
    }

    [Fact]
    public async Task The_question_about_a_deleted_file_that_is_back_says_what_an_update_does_to_it()
    {
        WriteFiles(20);
        await _stage.DayAsync();
        File.Move(_stage.Place("data/f0"), _stage.Place("rescued"));
        await _stage.DayAsync();
        LoseState();
        File.Move(_stage.Place("rescued"), _stage.Place("data/f0"));

        var asked = await _stage.RunAsync(ExitCode.Refused, "run");

        Assert.Contains("1 file that had been deleted", Regex.Replace(asked, @"\s+", " "), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_approval_ends_the_question()
    {
        WriteFiles(20);
        await _stage.DayAsync();
        LoseState();
        MakeOlder("data/f0");
        var asked = Assert.Single(BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "run", "--json")));

        await _stage.RunAsync(ExitCode.Done, "approve", asked.GetProperty("id").GetString()!);

        MakeOlder("data/f1");
        await _stage.RunAsync(ExitCode.Done, "run");

        void MakeOlder(string file)
        {
            _stage.Write(file, "unpacked from an archive");
            File.SetLastWriteTimeUtc(_stage.Place(file), DateTime.UnixEpoch.AddYears(30));
        }
    }

    [Theory]
    [InlineData("f0")]
    [InlineData("new")]
    public async Task Work_in_a_source_from_an_older_copy_does_not_end_the_question(string later)
    {
        var then = _stage.Time.GetUtcNow().UtcDateTime;
        WriteFiles(20);
        Directory.SetLastWriteTimeUtc(_stage.Place("data"), then);
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "last", "--to", "./older");
        _stage.Write($"data/{later}", "newer work");
        Directory.SetLastWriteTimeUtc(_stage.Place("data"), then.AddDays(1));
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data"), true);
        Directory.Move(_stage.Place("older"), _stage.Place("data"));
        LoseState();
        await _stage.RunAsync(ExitCode.Refused, "run");

        _stage.Write(later == "f0" ? "data/f0" : "data/another", "since the start");
        Directory.SetLastWriteTimeUtc(_stage.Place("data"), then.AddDays(3));

        await _stage.RunAsync(ExitCode.Refused, "run");
        await _stage.RunAsync(ExitCode.Refused, "run");
        await _stage.RunAsync(ExitCode.Done, "restore", $"data:{later}", "--force");
        await _stage.DayAsync();
        Assert.Equal("newer work", _stage.Read($"one/{later}"));
    }

    [Theory]
    [InlineData(3, ExitCode.Done)]
    [InlineData(11, ExitCode.Refused)]
    public async Task Ordinary_changes_need_no_approval_unless_many_files_are_missing(int deleted, ExitCode expected)
    {
        WriteFiles(30);
        Directory.SetLastWriteTimeUtc(_stage.Place("data"), DateTime.UnixEpoch.AddYears(30));
        await _stage.DayAsync();
        LoseState();
        for (var i = 0; i < deleted; i++)
            File.Delete(_stage.Place($"data/f{i}"));
        _stage.Write("data/f29", "edited");

        await _stage.RunAsync(expected, "run");
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [Trait("lane", "slow")]
    public async Task What_happens_to_restored_files_needs_no_approval(bool isInPlace, bool renames)
    {
        WriteFiles(30);
        await _stage.DayAsync();
        LoseState();
        Directory.Delete(_stage.Place("data"), true);
        Directory.CreateDirectory(_stage.Place("data"));
        string[] restore = isInPlace ? ["data:.", "--at", "last"] : ["--backup", "one", "--to", "./data"];
        await _stage.RunAsync(ExitCode.Done, ["restore", .. restore]);
        for (var i = 0; i < 20; i++)
            File.Move(_stage.Place($"data/f{i}"), _stage.Place(renames ? $"data/read{i}" : $"deleted{i}"));
        _stage.Write("data/fresh", "new mail");

        await _stage.DayAsync();

        Assert.Equal("new mail", _stage.Read("one/fresh"));
    }

    [Fact]
    public async Task The_advised_restore_brings_what_an_older_snapshot_lacks_and_keeps_newer_edits()
    {
        WriteFiles(3);
        await _stage.DayAsync();
        _stage.Write("data/f0", "saved");
        _stage.Write("data/new", "saved");
        await _stage.DayAsync();
        LoseState();
        Directory.Delete(_stage.Place("data"), true);
        Directory.CreateDirectory(_stage.Place("data"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "1");
        _stage.Write("data/f1", "edited");
        var asked = await _stage.RunAsync(ExitCode.Refused, "run");
        _stage.Write("data/f2", "edited");

        await FollowAsync(asked);

        Assert.Equal(["f0=saved", "f1=edited", "f2=edited", "new=saved"], _stage.Tree("data"));
        await _stage.DayAsync();
    }

    [Theory]
    [InlineData("rm f")]
    [InlineData("rm -r d")]
    [InlineData("mv f moved")]
    [InlineData("chmod 600 f")]
    [InlineData("chmod 600 d/linked")]
    [InlineData("chmod 700 d")]
    [InlineData("chmod 700 .")]
    [InlineData("setfacl -b shared")]
    [InlineData("setfacl -x u:1234 -m u:1235:r shared")]
    [InlineData("setfacl -k d")]
    [InlineData("setfattr -n user.a -v 1 f")]
    [InlineData("ln -sfn shared link")]
    [InlineData("rm f; mkdir f; echo 1 > f/in")]
    [InlineData("rm -r d; echo 1 > d")]
    [InlineData("chmod 600 f; ln shared second")]
    [Trait("lane", "slow")]
    public async Task Any_earlier_state_stops_the_first_run_and_the_advised_restore_ends_it(string change)
    {
        await RestoreOlderCopyAsync(change);

        await FollowAsync(await _stage.RunAsync(ExitCode.Refused, "run"));

        Assert.Equal(_stage.Read("newest"), Describe("updated"));
        await _stage.DayAsync();
    }

    [Fact]
    public async Task An_update_keeps_and_names_what_matches_no_recorded_state()
    {
        await RestoreOlderCopyAsync("rm -r d f; chmod 600 shared; echo 1 > d");
        Shell("touch -r f ../time; echo F > f; touch -r ../time f; chmod 604 shared; echo 1 > d/fresh");

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:.", "--from", "one", "--update");

        Assert.Equal(["d/fresh=1\n", "f=F\n", "link=F\n", "other=o\n", "shared=s\n"], _stage.Tree("data"));
        Assert.Contains("shared f 604", Describe("updated"), StringComparison.Ordinal);
        foreach (var name in new[] { "d/fresh", "f", "shared" })
            Assert.Contains($"Note: {name}: kept", told, StringComparison.Ordinal);
        Assert.Contains("Skipped: d:", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_content_with_the_saved_size_and_time_is_named_by_an_update_and_stops_the_first_run()
    {
        Shell("echo new > vault; touch -d 2020-01-01 vault");
        await _stage.DayAsync();
        Shell("echo old > other; touch -r vault other; mv other vault");
        LoseState();

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--from", "one", "--update");
        var asked = await _stage.RunAsync(ExitCode.Refused, "run");

        Assert.Contains("vault: kept: it has the saved size and time", told, StringComparison.Ordinal);
        Assert.Contains("need --force", asked, StringComparison.Ordinal);
        Assert.Equal(("old\n", "new\n"), (_stage.Read("data/vault"), _stage.Read("one/vault")));
    }

    [Fact]
    public async Task Files_that_are_not_restored_yet_do_not_expire_until_they_are_back()
    {
        Configure("kind: backup, keep: { days: 2, deleted: 2d }");
        Shell("mkdir docs videos; for n in 1 2 3 4; do echo $n > docs/$n; done; echo film > videos/film");
        await _stage.DayAsync();
        Shell("echo 5 > docs/5");
        await _stage.DayAsync();
        Shell("mv ../data ../burnt; mkdir ../data; cp -a ../burnt/docs ../data");
        LoseState();

        for (var day = 0; day < 6; day++)
        {
            _stage.Write("data/work", $"day {day}");
            Assert.Contains("not-restored", await _stage.RunAsync(ExitCode.Refused, "run"), StringComparison.Ordinal);
            _stage.Time.Advance(TimeSpan.FromDays(1));
        }

        Assert.Equal("day 5", _stage.Read("one/work"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:videos");
        await _stage.DayAsync();
        Assert.Equal("film\n", _stage.Read("data/videos/film"));
    }

    [Theory]
    [InlineData(1, 20)]
    [InlineData(2, 0)]
    public async Task Saving_a_partly_restored_source_and_letting_the_rest_expire_are_two_approvals(
        int approvals,
        int kept
    )
    {
        Configure("kind: backup, keep: { days: 2, deleted: 2d }");
        Shell("mkdir docs videos; echo 1 > docs/1; for n in $(seq 20); do echo $n > videos/$n; done");
        await _stage.DayAsync();
        Shell("mv ../data ../burnt; mkdir ../data; cp -a ../burnt/docs ../data");
        LoseState();
        var rows = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "run", "--json"));
        var run = rows.First(row => row.TryGetProperty("id", out _)).GetProperty("id").GetString()!;

        Assert.Contains(
            "not-restored",
            await _stage.RunAsync(ExitCode.Refused, "approve", run),
            StringComparison.Ordinal
        );
        if (approvals == 2)
            await _stage.RunAsync(ExitCode.Done, "approve", run);
        for (var day = 0; day < 6; day++)
        {
            _stage.Write("data/work", $"day {day}");
            await _stage.RunAsync(approvals == 2 ? ExitCode.Done : ExitCode.Refused, "run");
            _stage.Time.Advance(TimeSpan.FromDays(1));
        }

        Assert.Equal(("day 5", kept), (_stage.Read("one/work"), _stage.Tree("one/videos").Length));
    }

    [Fact]
    public async Task A_file_that_was_only_excluded_is_not_taken_for_a_deleted_one()
    {
        WriteFiles(3);
        await _stage.DayAsync();
        Configure("kind: backup, exclude: [f0]");
        await _stage.DayAsync();
        Configure("kind: backup");
        LoseState();

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--from", "one", "--update");
        await _stage.DayAsync();

        Assert.Equal("file 0", _stage.Read("data/f0"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_source_with_a_history_needs_no_approval_if_it_is_current(bool isRestored)
    {
        Shell("echo 1 > f; echo 1 > gone; echo 1 > again; mkdir d; chmod 644 f; touch -d 2020-01-01 again");
        await _stage.DayAsync();
        Shell("chmod 600 f; chmod 700 d; rm gone again");
        await _stage.DayAsync();
        LoseState();
        if (isRestored)
        {
            Shell("rm -r f d");
            await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--from", "one");
        }
        Shell("echo 1 > again; chmod 640 f");

        await _stage.DayAsync();
    }

    [Theory]
    [InlineData("[two, one]")]
    [InlineData("[one, two]")]
    public async Task A_backup_that_lags_asks_nothing_about_a_current_source(string to)
    {
        await SaveWithLagAsync(to);

        await _stage.DayAsync();

        Assert.Equal("newer", _stage.Read("one/f0"));
    }

    [Fact]
    public async Task An_update_from_a_backup_that_lags_does_not_take_a_current_source_back()
    {
        await SaveWithLagAsync("two");
        await _stage.DayAsync();
        Configure("kind: backup", to: "[one, two]");

        var (code, told) = await _stage.TryAsync("restore", "data:.", "--from", "one", "--update");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains("one is behind two", told, StringComparison.Ordinal);
        Assert.Equal(["f0=newer"], _stage.Tree("data"));
    }

    [Fact]
    public async Task The_advised_restore_is_from_the_latest_backup()
    {
        await SaveWithLagAsync("[two, one]");
        File.Delete(_stage.Place("data/f0"));
        await _stage.RunAsync(ExitCode.Refused, "run");

        var asked = await _stage.RunAsync(ExitCode.Refused, "run");

        Assert.DoesNotContain("--from one", asked, StringComparison.Ordinal);
        await FollowAsync(asked);
        Assert.Equal(["f0=newer"], _stage.Tree("data"));
        await _stage.DayAsync();
    }

    [Fact]
    public async Task A_source_from_the_backup_that_lags_does_not_reach_the_later_one()
    {
        await SaveWithLagAsync("[one, two]");
        File.Delete(_stage.Place("data/f0"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--from", "one");
        _stage.Write("data/fresh", "work");

        var asked = await _stage.RunAsync(ExitCode.Refused, "run");

        Assert.Equal("newer", _stage.Read("two/f0"));
        await FollowAsync(asked);
        Assert.Equal(["f0=newer", "fresh=work"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_new_machine_whose_clock_is_behind_keeps_what_it_replaces()
    {
        Configure("kind: backup, keep: { days: 30 }");
        WriteFiles(2);
        var before = _stage.Time.GetUtcNow();
        _stage.Time.Advance(TimeSpan.FromDays(400));
        await _stage.DayAsync();
        LoseState();
        _stage.Write("data/f0", "oops");
        _stage.Time.SetClock(before);

        await _stage.DayAsync();
        await _stage.DayAsync();

        Assert.Equal(["file 0"], Versions());
    }

    [Fact]
    public async Task A_first_run_with_a_clock_that_is_behind_leaves_inherited_versions_protected()
    {
        await SaveVersionsAsync("kind: backup, keep: { days: 400 }");
        Configure("kind: backup, keep: { days: 2 }");
        LoseState();
        var right = _stage.Time.GetUtcNow();
        _stage.Write("data/new", "new");
        _stage.Time.SetClock(right.AddDays(-700));
        await _stage.DayAsync();
        _stage.Time.SetClock(right);

        await RunWeeksAsync(2);

        Assert.Contains("first", Versions());
    }

    [Fact]
    public async Task A_version_that_is_replaced_while_the_clock_shows_its_beginning_has_lasted()
    {
        Configure("kind: backup, keep: { daily: 7 }");
        _stage.Write("data/photo", "original");
        var began = _stage.Time.GetUtcNow();
        await _stage.DayAsync();
        await RunWeeksAsync(3);
        var right = _stage.Time.GetUtcNow();
        _stage.Write("data/photo", "ruined");
        _stage.Time.SetClock(began.AddMinutes(1));
        await _stage.RunAsync(ExitCode.Done, "run");
        _stage.Time.SetClock(right.AddHours(2));

        await _stage.DayAsync();

        Assert.Equal(["original"], Versions());
    }

    [Fact]
    public async Task A_clock_that_goes_back_to_an_earlier_run_does_not_expire_later_versions()
    {
        Configure("kind: backup, keep: { daily: 7 }");
        foreach (var content in new[] { "first", "second" })
        {
            _stage.Write("data/file", content);
            await _stage.DayAsync();
            _stage.Time.Advance(TimeSpan.FromDays(2));
        }
        _stage.Time.SetClock(_stage.Time.GetUtcNow().AddDays(-11));

        await _stage.DayAsync();

        Assert.Equal(["first"], Versions());
    }

    // The store 'one' misses the last changes, and the state is lost.
    private async Task SaveWithLagAsync(string to)
    {
        WriteFiles(4);
        Configure("kind: backup", to: "[one, two]");
        await _stage.DayAsync();
        Shell("rm f1 f2 f3");
        _stage.Write("data/f0", "newer");
        Configure("kind: backup", to: "two");
        await _stage.DayAsync();
        Configure("kind: backup", to: to);
        LoseState();
    }

    // Saves a source before and after a change, and returns to the first on a new machine.
    private async Task RestoreOlderCopyAsync(string change)
    {
        Shell(
            """
            mkdir d; echo f > f; echo o > other; echo s > shared; echo l > d/linked; ln d/linked d/too; ln -s f link
            chmod 755 . d; chmod 644 f shared d/linked; setfacl -m u:1234:r shared; setfacl -m d:u:1234:r d
            find . -exec touch -h -d 2020-01-01 {} +
            """
        );
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "last", "--to", "./older");
        Shell(change);
        await _stage.DayAsync();
        Describe("newest");
        Directory.Delete(_stage.Place("data"), true);
        Directory.Move(_stage.Place("older"), _stage.Place("data"));
        LoseState();
    }

    // Writes the entries of the source with their metadata to a file.
    private string Describe(string name)
    {
        Shell(
            $$"""
            for one in $(find . -name .holdfast -prune -o -print | sort); do
              if [ -d $one ]; then stat -c '%n %a' $one; else find $one -printf '%p %y %m %n %s %T@ %l\n'; fi
              getfattr -h -d -m - -e hex $one
            done > ../{{name}}
            """
        );
        return _stage.Read(name);
    }

    private void Shell(string script) => Tools.Run("sh", "-ec", $"cd \"$0\"; {script}", _stage.Place("data"));

    private void WriteFiles(int count)
    {
        for (var i = 0; i < count; i++)
            _stage.Write($"data/f{i}", $"file {i}");
    }

    [Theory]
    [InlineData("kind: backup", "backup")]
    [InlineData("kind: backup, keep: { days: 2 }", "renamed")]
    [InlineData("kind: backup, keep: { last: 1 }", "backup")]
    [InlineData("kind: mirror", "backup")]
    [Trait("lane", "slow")]
    public async Task Rules_that_keep_less_delete_no_inherited_version_until_that_is_confirmed(string job, string name)
    {
        await SaveVersionsAsync("kind: backup, keep: { days: 400 }");
        Configure(job, name);
        for (var losses = 0; losses < 2; losses++)
        {
            LoseState();
            await RunWeeksAsync(1);
        }

        Assert.Contains("first", Versions());
        var told = await _stage.RunAsync(null, "findings");
        Assert.Contains("keep: { days: 400 }", told, StringComparison.Ordinal);

        await FollowAsync(told);
        LoseState();
        await RunWeeksAsync(1);
        Assert.DoesNotContain("first", Versions());
        Assert.DoesNotContain("keep-reduced", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kind: backup", "kind: backup")]
    [InlineData("kind: mirror", "kind: mirror")]
    [InlineData("kind: backup, keep: { daily: 2 }", "kind: backup, keep: { days: 5 }")]
    [Trait("lane", "slow")]
    public async Task Rules_that_keep_as_much_apply_at_once(string before, string after)
    {
        await SaveVersionsAsync(before);
        Configure(after);
        LoseState();

        await RunWeeksAsync(2);

        Assert.Empty(Versions());
        Assert.DoesNotContain("keep-reduced", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rules_are_recorded_by_a_run_that_changes_no_file()
    {
        await SaveVersionsAsync("kind: backup");
        Configure("kind: backup, keep: { days: 400 }");
        await _stage.DayAsync();
        Configure("kind: backup");
        LoseState();

        await RunWeeksAsync(2);

        Assert.Contains("first", Versions());
    }

    [Fact]
    public async Task A_deleted_file_keeps_its_place_if_only_the_new_rules_remove_such_files()
    {
        WriteFiles(3);
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/f0"));
        await _stage.DayAsync();
        Configure("kind: backup, keep: { days: 30, deleted: 1d }");
        LoseState();

        await RunWeeksAsync(1);

        Assert.Equal("file 0", _stage.Read("one/f0"));
    }

    // The first version is then four weeks old.
    private async Task SaveVersionsAsync(string job)
    {
        Configure(job);
        foreach (var content in new[] { "first", "second", "third" })
        {
            _stage.Write("data/file", content);
            await _stage.DayAsync();
        }
        // A catalog knows only of runs that changed something, and a longer pause counts as one week.
        for (var week = 0; week < 4; week++)
        {
            _stage.Write($"data/week{week}", "new");
            await RunWeeksAsync(1);
        }
    }

    // Longer pauses would be taken for jumps of the clock.
    private async Task RunWeeksAsync(int weeks)
    {
        for (var i = 0; i < weeks; i++)
        {
            _stage.Time.Advance(TimeSpan.FromDays(6.5));
            await _stage.RunAsync(ExitCode.Done, "run");
        }
    }

    private string[] Versions() =>
        [
            .. Directory
                .GetFiles(_stage.Place("one/.holdfast/trash"), "*", SearchOption.AllDirectories)
                .Select(File.ReadAllText),
        ];

    [Theory]
    [InlineData("catalog", false, "")]
    [InlineData("catalog", true, "")]
    [InlineData("catalog-copy", false, "")]
    [InlineData("catalog", false, "encrypt: { key: \"file:key\" }")]
    [Trait("lane", "slow")]
    public async Task One_damaged_file_of_a_catalog_costs_no_snapshot(string folder, bool isMissing, string store)
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure("", store);
        WriteFiles(20);
        await _stage.DayAsync();
        var first = _stage.Tree("data");
        _stage.Write("data/f0", "edited");
        await _stage.DayAsync();
        DamageCatalog(folder, isMissing);
        LoseState();

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back");
        Assert.Equal(first, _stage.Tree("back"));

        // The next run writes both anew, so the other one can be lost then.
        await _stage.DayAsync();
        DamageCatalog(folder == "catalog" ? "catalog-copy" : "catalog", isMissing);
        LoseState();
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./again");
        Assert.Equal(first, _stage.Tree("again"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_check_repairs_the_copy_of_a_catalog(bool isMissing)
    {
        WriteFiles(3);
        await _stage.DayAsync();
        DamageCatalog("catalog-copy", isMissing);

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        Assert.Contains("repaired from the state", told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
    }

    private void DamageCatalog(string folder, bool isMissing)
    {
        var file = Directory.GetFiles(_stage.Place("one/.holdfast", folder)).Min()!;
        if (isMissing)
            File.Delete(file);
        else
            Rot(file);
    }

    private static void Rot(string file)
    {
        var (content, time) = (File.ReadAllBytes(file), File.GetLastWriteTimeUtc(file));
        content[content.Length / 2] ^= 0xff;
        // A new file has another inode, so that it is read however coarse the status times are.
        File.WriteAllBytes(file + ".new", content);
        File.SetLastWriteTimeUtc(file + ".new", time);
        File.Move(file + ".new", file, overwrite: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_run_copies_a_file_again_whose_copy_has_rotted(bool isRestored)
    {
        WriteFiles(2);
        await _stage.DayAsync();
        if (isRestored)
        {
            Directory.Delete(_stage.Place("data"), true);
            await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "last", "--to", "./data");
        }
        Rot(_stage.Place("one/f0"));
        LoseState();

        await _stage.DayAsync();

        Assert.Equal(_stage.Tree("data"), _stage.Tree("one"));
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back");
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
    }

    private void LoseState() => Directory.Delete(_stage.Place("state"), true);

    private void Configure(string job, string name = "backup", string to = "one") =>
        File.WriteAllText(
            _stage.Place("holdfast.yaml"),
            $$"""
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one }, two: { kind: local, path: two } }
            jobs: { {{name}}: { from: data, to: {{to}}, {{job}} } }
            """
        );

    private Task<string> FollowAsync(string advice) =>
        _stage.RunAsync(ExitCode.Done, Command().Match(advice).Groups[1].Value.Split(' '));

    [GeneratedRegex("run: holdfast ((?:restore|pin) [a-z:. -]*[a-z])")]
    private static partial Regex Command();
}
