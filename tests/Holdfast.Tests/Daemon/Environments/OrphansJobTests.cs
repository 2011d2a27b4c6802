using System.Globalization;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Events;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Files;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Daemon.Environments;

[Trait("row", "L4")]
[Trait("lane", "slow")]
public sealed class OrphansJobTests
{
    private const string Ada = "ada_at_example_com";
    private const int Grace = 15;

    [Fact]
    public async Task A_directory_without_a_user_is_announced_backed_up_whole_and_removed()
    {
        using var bench = new OrphanFixture();
        foreach (var name in new[] { Ada, "zoe_at_example_com", "default" }) bench.MakeHome(name);
        var home = bench.Snapshot(Path.Combine(bench.Users, Ada));

        await bench.RunAsync();
        var found = Assert.Single(await bench.FindingsAsync());
        Assert.Equal(("orphan", Severity.Info, Ada), (found.Code, found.Severity, found.Path.ToString()));
        Assert.Contains($"will be backed up and removed on {bench.Time.GetUtcNow().AddDays(14):yyyy-MM-dd}", found.Message, StringComparison.Ordinal);
        await bench.DaysAsync(Grace - 1);
        Assert.Equal(("orphan-due", Severity.Warning), Assert.Single((await bench.FindingsAsync()).Select(one => (one.Code, one.Severity))));
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));

        var run = await bench.RunAsync();
        Assert.Equal((RunState.Succeeded, null, 1L, 1L), (run.State, run.Message, run.Tally.Removes, run.Tally.Done));
        Assert.False(Directory.Exists(Path.Combine(bench.Users, Ada)));
        Assert.Equal(home, bench.Snapshot(Assert.Single(bench.Copies(Ada))));
        Assert.Matches(@"orphaned_\d{8}_\d{6}/", Assert.Single(bench.Copies(Ada)));
        Assert.True(Directory.Exists(Path.Combine(bench.Users, "zoe_at_example_com")) && Directory.Exists(Path.Combine(bench.Users, "default")));
        Assert.Empty(await bench.FindingsAsync());
        Assert.Equal((RunState.Succeeded, 0L), (await bench.RunAsync()) is var next ? (next.State, next.Tally.Removes) : default);
    }

    [Theory]
    [InlineData("zoe@exam", true)]
    [InlineData("zoe@example.com", false)]
    public async Task Nothing_is_removed_by_a_list_that_ends_within_a_name(string last, bool isKept)
    {
        using var bench = new OrphanFixture { Unended = last };
        foreach (var name in new[] { Ada, "zoe_at_example_com" }) bench.MakeHome(name);

        await bench.DaysAsync(Grace + 1);

        Assert.Equal(isKept, Directory.Exists(Path.Combine(bench.Users, Ada)));
    }

    [Theory]
    [InlineData("kim_at_example_com", "orphan-unclear")]
    [InlineData("zoe_at_example_com", "orphan")]
    public async Task A_directory_with_the_only_home_of_a_user_is_kept(string inner, string finding)
    {
        using var bench = new OrphanFixture();
        bench.Known.Add("kim@example.com");
        bench.MakeHome($"{Ada}/2026/{inner}");

        await bench.RunAsync();

        Assert.Equal(finding, Assert.Single(await bench.FindingsAsync()).Code);
    }

    [Fact]
    public async Task The_home_of_a_user_who_has_not_worked_for_a_year_is_named()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome("zoe_at_example_com");
        bench.Time.Advance(TimeSpan.FromDays(300));

        await bench.RunAsync();
        Assert.Equal("directory-unused", Assert.Single(await bench.FindingsAsync()).Code);
    }

    [Theory]
    [InlineData("auto-clean: on", 0, 14)]
    [InlineData("auto-clean: on", 12, 2)]
    [InlineData("auto-clean: on, notify-before: 10d", 5, 9)]
    [InlineData("auto-clean: off", 3, 11)]
    [InlineData("auto-clean: off", 40, 0)]
    public async Task The_day_of_a_removal_is_known_before_it(string words, int passed, int left)
    {
        using var bench = new OrphanFixture(words);
        bench.MakeHome(Ada);
        await bench.DaysAsync(passed + 1);
        var (place, removal) = Assert.Single(await bench.RemovalsAsync());
        Assert.Equal((("users", Ada), bench.Time.GetUtcNow().AddDays(Math.Max(0, left - 1)).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture), words.Contains(": on", StringComparison.Ordinal)), (place, removal.Day, removal.Automatic));
        Assert.Matches("^no user or environment uses it .* days ago\\)$", removal.Reason);
        Assert.Contains(left == 0 ? "could be removed now" : removal.Day, Assert.Single(await bench.FindingsAsync()).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bob_at_example_com", Ada, true)]
    [InlineData("bob_at_example_com", $"../users/{Ada}/notebooks", true)]
    [InlineData("bob_at_example_com", $"{Ada}/elsewhere", true)]
    [InlineData("default", Ada, true)]
    [InlineData("gone_at_example_com", Ada, false)]
    public async Task A_directory_belongs_to_the_user_of_a_link_that_leads_to_it(string link, string target, bool stays)
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d");
        bench.Known.Add("bob@example.com");
        bench.MakeHome(Ada);
        File.CreateSymbolicLink(Path.Combine(bench.Users, Ada, "elsewhere"), bench.Attic);
        File.CreateSymbolicLink(Path.Combine(bench.Users, link), target);

        var run = await bench.DaysAsync(3);

        Assert.Equal((RunState.Succeeded, stays), (run.State, Directory.Exists(Path.Combine(bench.Users, Ada))));
    }

    [Fact]
    public async Task If_no_user_matches_any_directory_a_removal_needs_approval()
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d");
        Directory.Delete(Path.Combine(bench.Users, "zoe_at_example_com"));
        bench.MakeHome("1001");
        await bench.DaysAsync(1);
        Assert.Contains(await bench.FindingsAsync(), finding => finding is { Code: "directory-names", Severity: Severity.Warning });

        var asked = await bench.DaysAsync(3);
        Assert.Equal((RunState.Refused, asked.Message), (asked.State, (await bench.RunAsync(planOnly: true)).Message));
        Assert.True(Directory.Exists(Path.Combine(bench.Users, "1001")));

        Assert.Equal(RunState.Succeeded, (await bench.ApproveAsync(asked.Id)).State);
        Assert.Single(bench.Copies("1001"));
    }

    [Fact]
    public async Task Without_auto_clean_nothing_is_touched_however_long_it_is_orphaned()
    {
        using var bench = new OrphanFixture("auto-clean: off");
        bench.MakeHome(Ada);
        await bench.DaysAsync(60);
        var found = Assert.Single(await bench.FindingsAsync());
        Assert.Equal("orphan-due", found.Code);
        Assert.Contains("it could be removed now", found.Message, StringComparison.Ordinal);
        Assert.Contains(" kB, last changed ", found.Message, StringComparison.Ordinal);
        Assert.True(File.Exists(Path.Combine(bench.Users, Ada, "notes.txt")));
        Assert.Empty(bench.Copies(Ada));
    }

    /// <summary>Each question is a moment before a step; from there on the user exists again.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_user_who_returns_at_any_step_before_the_removal_finds_everything(int step)
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        var home = bench.Snapshot(Path.Combine(bench.Users, Ada));
        await bench.DaysAsync(Grace - 1);
        var first = 0;
        bench.Asked = question =>
        {
            if (first == 0) first = question;
            if (question == first + step - 1) bench.Environments.Add(new UserEnvironment { Name = "lab-1", State = EnvironmentState.Created, Mounts = [new EnvironmentMount(Path.Combine(bench.Users, Ada), "/home/jovyan/data", true)] });
        };
        var run = await bench.RunAsync();
        Assert.Equal((RunState.Succeeded, 0L), (run.State, run.Tally.Done));
        Assert.Equal(home, bench.Snapshot(Path.Combine(bench.Users, Ada)));

        // Should the environment go again, the days are counted from the beginning.
        bench.Asked = null;
        bench.Environments.RemoveAll(environment => environment.Name == "lab-1");
        await bench.DaysAsync(Grace - 1);
        Assert.Equal(home, bench.Snapshot(Path.Combine(bench.Users, Ada)));
    }

    [Fact]
    public async Task A_new_directory_made_for_a_user_who_returns_meanwhile_stays_and_the_old_one_is_backed_up()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        var home = bench.Snapshot(Path.Combine(bench.Users, Ada));
        await bench.DaysAsync(Grace - 1);
        var first = 0;
        bench.Asked = question =>
        {
            if (first == 0) first = question;
            if (question != first + 2) return;
            // As a container runtime does for a mount whose directory is gone.
            Directory.CreateDirectory(Path.Combine(bench.Users, Ada));
            bench.Environments.Add(new UserEnvironment { Name = "lab-1", State = EnvironmentState.Running, Mounts = [new EnvironmentMount(Path.Combine(bench.Users, Ada), "/home/jovyan/data", true)] });
        };
        Assert.Equal(RunState.Succeeded, (await bench.RunAsync()).State);
        Assert.Equal(home, bench.Snapshot(Assert.Single(bench.Copies(Ada))));
        Assert.Equal("user-returned", Assert.Single(await bench.FindingsAsync()).Code);
        Assert.Single(await bench.EventsAsync(EventNames.UserReturned));

        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"])).Code);
        Assert.Equal("remember", await File.ReadAllTextAsync(Path.Combine(bench.Users, Ada, "notes.txt"), CancellationToken.None));
        await bench.RunAsync();
        Assert.Empty(await bench.FindingsAsync());
        Assert.Single(await bench.EventsAsync(EventNames.UserReturned));
    }

    /// <summary>The run is cancelled at any call into the kernel: whatever it was doing, the next runs complete it.</summary>
    [Fact]
    public async Task A_run_that_is_cancelled_at_any_moment_loses_nothing_and_the_next_one_goes_on()
    {
        var chance = new Random(TestRandom.Seed);
        var most = 0;
        for (var round = 0; round < Lanes.Cases(8, inLongTests: 25); round++)
        {
            using var bench = new OrphanFixture();
            bench.MakeHome(Ada);
            var home = bench.Snapshot(Path.Combine(bench.Users, Ada));
            await bench.DaysAsync(Grace - 1);
            using var stop = new CancellationTokenSource();
            var (calls, last) = (0, round == 0 ? int.MaxValue : chance.Next(1, most));
            bench.Adjust = settings => settings with { Calls = new FaultySystemCalls { Each = _ => { if (Interlocked.Increment(ref calls) == last) stop.Cancel(); } } };
            try { await bench.RunAsync(cancellation: stop.Token); }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // It had not begun.
            }
            if (round == 0) most = calls;
            bench.Adjust = null;
            var isInPlace = Directory.Exists(Path.Combine(bench.Users, Ada));
            var kept = isInPlace ? Path.Combine(bench.Users, Ada) : Assert.Single(Directory.GetDirectories(Path.Combine(bench.Users, ".holdfast/trash"), Ada, SearchOption.AllDirectories));
            Assert.True(home == bench.Snapshot(kept), $"after call {last}");
            bench.Time.Advance(TimeSpan.FromDays(1));
            // What was taken out of the trash again is counted anew.
            var end = await bench.DaysAsync(isInPlace ? Grace + 1 : 1);
            Assert.True((end.State, end.Message) == (RunState.Succeeded, null), $"after call {last}: {end.Message}");
            Assert.False(Directory.Exists(Path.Combine(bench.Users, Ada)));
            Assert.True(home == bench.Snapshot(Assert.Single(bench.Copies(Ada))), $"after call {last}");
        }
    }

    public static TheoryData<string> Doubts => ["problem", "empty", "hidden"];

    [Theory]
    [MemberData(nameof(Doubts))]
    public async Task Whatever_leaves_it_open_who_exists_pauses_the_countdown(string doubt)
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        await bench.DaysAsync(10);
        if (doubt == "problem") bench.Problem = "HTTP 503";
        else if (doubt == "empty") bench.Known.Clear();
        else bench.Environments.Clear();
        var run = await bench.DaysAsync(30);
        Assert.Equal(RunState.Partial, run.State);
        Assert.Equal(["environments-unknown", "orphan"], (await bench.FindingsAsync()).Select(found => found.Code).Order(StringComparer.Ordinal));
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));

        bench.Problem = null;
        if (doubt == "empty") bench.Known.Add("zoe@example.com");
        if (doubt == "hidden") bench.Environments.Add(new UserEnvironment { Name = "proxy", State = EnvironmentState.Running });
        await bench.DaysAsync(4);
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));
        await bench.DaysAsync(1);
        Assert.False(Directory.Exists(Path.Combine(bench.Users, Ada)));
    }

    [Fact]
    public async Task A_clock_that_jumps_ahead_removes_nothing()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        await bench.DaysAsync(2);
        bench.Time.SetClock(bench.Time.GetUtcNow().AddYears(2));
        for (var i = 0; i < 50; i++) await bench.RunAsync();
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));
        Assert.Equal("orphan", Assert.Single(await bench.FindingsAsync()).Code);
    }

    /// <summary>The files of these directories bear a date long ago, and were made 100 days before.</summary>
    [Theory]
    [InlineData("idle: 90d", true)]
    [InlineData("idle: 110d", false)]
    public async Task Files_with_old_dates_count_from_when_they_were_made(string idle, bool isOrphaned)
    {
        using var bench = new OrphanFixture($"auto-clean: on, {idle}");
        bench.MakeHome(Ada);
        await bench.RunAsync();
        Assert.Equal(isOrphaned, (await bench.FindingsAsync()).Count == 1);
    }

    [Fact]
    public async Task A_date_in_the_future_does_not_keep_a_directory_for_ever_and_a_new_file_starts_the_count_again()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        File.SetLastWriteTimeUtc(Path.Combine(bench.Users, Ada, "notes.txt"), new DateTime(2099, 1, 1, 0, 0, 0, DateTimeKind.Utc));
        await bench.DaysAsync(10);
        Assert.Equal("orphan", Assert.Single(await bench.FindingsAsync()).Code);
        File.SetLastWriteTimeUtc(Path.Combine(bench.Users, Ada, "notes.txt"), bench.Time.GetUtcNow().UtcDateTime.AddDays(-1));
        await bench.DaysAsync(20);
        Assert.Empty(await bench.FindingsAsync());
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));
    }

    [Fact]
    public async Task Many_orphans_at_once_wait_for_approval_and_only_what_is_still_orphaned_goes()
    {
        using var bench = new OrphanFixture();
        foreach (var name in new[] { "a", "b", "c", "d", "e" }) bench.MakeHome(name);
        var run = await bench.DaysAsync(Grace);
        Assert.Equal((RunState.Refused, "many-orphans: would remove 5 of 6 directories (limit 3)"), (run.State, run.Message));
        Assert.Equal(5, Directory.GetDirectories(bench.Users, "?").Length);
        bench.Known.Add("b");
        var approved = await bench.ApproveAsync(run.Id);
        Assert.Equal((4L, 1L), (approved.Tally.Done, approved.Tally.Changed));
        Assert.Equal(["b"], Directory.GetDirectories(bench.Users, "?").Select(Path.GetFileName));
    }

    [Fact]
    public async Task A_plan_tells_what_would_go_and_when_and_counts_nothing()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        for (var i = 0; i < 20; i++)
        {
            var plan = await bench.RunAsync(planOnly: true);
            Assert.Equal((RunState.Planned, 0L), (plan.State, plan.Tally.Removes));
            bench.Time.Advance(TimeSpan.FromDays(1));
        }
        await bench.DaysAsync(Grace - 1);
        var due = await bench.RunAsync(planOnly: true);
        var operation = Assert.Single(await bench.OutcomesAsync(due.Id)).Operation;
        Assert.Equal((OperationKind.Remove, Ada, 1L), (operation.Kind, operation.Path.ToString(), due.Tally.Removes));
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removed_directory_comes_back_whole_also_without_the_state(bool isStateLost)
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        var home = bench.Snapshot(Path.Combine(bench.Users, Ada));
        await bench.DaysAsync(Grace);
        Assert.False(Directory.Exists(Path.Combine(bench.Users, Ada)));
        if (isStateLost) Directory.Delete(bench.State, recursive: true);
        var (planned, steps) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"], ("dry-run", "true"));
        Assert.True(planned == 0, steps);
        Assert.False(Directory.Exists(Path.Combine(bench.Users, Ada)));
        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"]);
        Assert.True(code == 0, text);
        Assert.Equal(home, bench.Snapshot(Path.Combine(bench.Users, Ada)));
        // It does not go again at once.
        await bench.DaysAsync(2);
        Assert.Equal(home, bench.Snapshot(Path.Combine(bench.Users, Ada)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removed_directory_gets_its_recorded_metadata_in_any_place_whatever_its_copy_has(bool isElsewhere)
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        Adapters.Files.AclText.Set(Path.Combine(bench.Users, Ada, "notes.txt"), "u:1001:rw");
        var home = bench.Snapshot(Path.Combine(bench.Users, Ada));
        var list = Adapters.Files.AclText.Of(Path.Combine(bench.Users, Ada, "notes.txt"));
        await bench.DaysAsync(Grace);
        // As a server leaves it, and without the store's own record of the removal.
        Tools.Run("setfacl", "-b", Path.Combine(Assert.Single(bench.Copies(Ada)), "notes.txt"));
        Directory.Delete(Path.Combine(bench.Users, ".holdfast/trash"), recursive: true);
        Directory.Delete(Path.Combine(bench.Users, ".holdfast/removed"), recursive: true);
        var place = isElsewhere ? $"{bench.Users}-back" : bench.Users;

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"], isElsewhere ? [("to", place)] : []);

        Assert.True(code == 0, text);
        Assert.Equal(home, bench.Snapshot(Path.Combine(place, Ada)));
        Assert.DoesNotContain("incomplete", text, StringComparison.Ordinal);
        Assert.Equal(list, Adapters.Files.AclText.Of(Path.Combine(place, Ada, "notes.txt")));
    }

    [Fact]
    public async Task The_copy_of_a_removed_directory_is_restored_without_the_configuration()
    {
        using var bench = new OrphanFixture();
        using var machine = new Cli.BackupFixture("");
        bench.MakeHome(Ada);
        var home = bench.Snapshot(Path.Combine(bench.Users, Ada));
        await bench.DaysAsync(Grace);
        var copy = Path.GetRelativePath(bench.Attic, Assert.Single(bench.Copies(Ada)));

        var all = await machine.RunAsync(Holdfast.Contracts.ExitCode.Usage, "restore", "--backup", bench.Attic, "--to", "./back");
        var text = await machine.RunAsync(Holdfast.Contracts.ExitCode.Done, "restore", "--backup", bench.Attic, copy, "--to", "./back");

        Assert.Contains($"add one of these paths: {copy}", all, StringComparison.Ordinal);
        Assert.DoesNotContain("unchecked", text, StringComparison.Ordinal);
        Assert.Equal(home, bench.Snapshot(machine.Place($"back/{Ada}")));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task The_copy_of_a_removed_directory_is_verified_with_and_without_the_configuration(bool isDamaged, int code)
    {
        using var bench = new OrphanFixture();
        using var machine = new Cli.BackupFixture("");
        bench.MakeHome(Ada);
        await bench.DaysAsync(Grace);
        var file = new FileInfo(Path.Combine(Assert.Single(bench.Copies(Ada)), "notes.txt"));
        Assert.Equal(Modes.O700, (int)file.Directory!.Parent!.UnixFileMode);
        var time = file.LastWriteTimeUtc;
        if (isDamaged) File.WriteAllBytes(file.FullName, new byte[file.Length]);
        file.LastWriteTimeUtc = time;

        var configured = await bench.CommandAsync("verify", [], ("read", "true"));
        var alone = await machine.TryAsync("verify", "--backup", bench.Attic, "--read");

        Assert.Equal((code, code), (configured.Code, (int)alone.Code));
        Assert.All([configured.Text, alone.Told], text => Assert.Contains(isDamaged ? "notes.txt" : "each has its recorded hash", text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("users")]
    [InlineData("[users, shared]")]
    public async Task A_directory_that_was_saved_again_after_its_removal_comes_from_that_backup(string from)
    {
        using var bench = new OrphanFixture(otherJob: $"backup: {{ kind: backup, from: {from}, to: disk }}");
        bench.MakeHome(Ada);
        await bench.DaysAsync(Grace);
        bench.Time.Advance(TimeSpan.FromDays(1));
        var thesis = Path.Combine(Directory.CreateDirectory(Path.Combine(bench.Users, Ada)).FullName, "thesis");
        await File.WriteAllTextAsync(thesis, "later work", CancellationToken.None);
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Run, ["backup"])).Code);
        Directory.Delete(Path.Combine(bench.Users, Ada), recursive: true);

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"]);

        Assert.True(code == 0, text);
        Assert.Equal([thesis], Directory.GetFileSystemEntries(Path.Combine(bench.Users, Ada)));
    }

    [Theory]
    [InlineData("users")]
    [InlineData("[users, shared]")]
    public async Task A_file_that_was_deleted_before_its_directory_was_removed_comes_from_the_backup(string from)
    {
        using var bench = new OrphanFixture(otherJob: $"backup: {{ kind: backup, from: {from}, to: disk }}");
        bench.MakeHome(Ada);
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Run, ["backup"])).Code);
        var file = Path.Combine(bench.Users, Ada, "notebooks/one.ipynb");
        File.Delete(file);
        await bench.DaysAsync(Grace);
        Assert.Single(bench.Copies(Ada));

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}/notebooks/one.ipynb"]);

        Assert.True(code == 0, text);
        Assert.Equal("{}", await File.ReadAllTextAsync(file, CancellationToken.None));
    }

    [Fact]
    public async Task A_removed_directory_comes_back_whole_although_a_backup_of_several_sources_has_a_part_of_it()
    {
        using var bench = new OrphanFixture(otherJob: "backup: { kind: backup, from: [users, shared], to: disk, exclude: [noise] }");
        bench.MakeHome(Ada);
        var before = bench.Snapshot(Path.Combine(bench.Users, Ada));
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Run, ["backup"])).Code);
        await bench.DaysAsync(Grace);
        Directory.Delete(Path.Combine(bench.Users, ".holdfast/trash"), recursive: true);

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"]);

        Assert.True(code == 0, text);
        Assert.Equal(before, bench.Snapshot(Path.Combine(bench.Users, Ada)));
    }

    [Fact]
    public async Task A_user_who_returns_later_is_told_how_to_get_the_directory_back_and_keeps_what_is_new()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        await bench.DaysAsync(Grace);
        Directory.Delete(Path.Combine(bench.Users, ".holdfast/trash"), recursive: true);
        bench.Known.Add("ada@example.com");
        Directory.CreateDirectory(Path.Combine(bench.Users, Ada, "workspace"));
        await File.WriteAllTextAsync(Path.Combine(bench.Users, Ada, "notes.txt"), "new ones", CancellationToken.None);
        await bench.DaysAsync(2);
        var told = Assert.Single(await bench.EventsAsync(EventNames.UserReturned));
        Assert.Contains($"holdfast restore users:{Ada}", told.Message, StringComparison.Ordinal);
        Assert.Equal("user-returned", Assert.Single(await bench.FindingsAsync()).Code);

        var (_, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"]);
        Assert.Contains("notes.txt", text, StringComparison.Ordinal);
        Assert.Equal("new ones", await File.ReadAllTextAsync(Path.Combine(bench.Users, Ada, "notes.txt"), CancellationToken.None));
        Assert.Equal("{}", await File.ReadAllTextAsync(Path.Combine(bench.Users, Ada, "notebooks/one.ipynb"), CancellationToken.None));
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada, "notebooks/empty")) && Directory.Exists(Path.Combine(bench.Users, Ada, "workspace")));
    }

    [Theory]
    [InlineData("trash")]
    [InlineData("backup")]
    [InlineData("missing")]
    public async Task A_damaged_file_of_a_removed_directory_comes_from_its_backup_or_is_named(string damage)
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        await bench.DaysAsync(Grace);
        var trash = Path.Combine(bench.Users, ".holdfast/trash");
        var file = Directory.GetFiles(damage == "trash" ? trash : bench.Attic, "one.ipynb", SearchOption.AllDirectories).Single();
        await File.WriteAllTextAsync(file, "{]", CancellationToken.None);
        if (damage == "missing") File.Delete(file);
        if (damage != "trash") Directory.Delete(trash, recursive: true);

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"]);

        var restored = Path.Combine(bench.Users, Ada, "notebooks/one.ipynb");
        Assert.True(code == (damage == "trash" ? 0 : 1), text);
        Assert.True(File.Exists(Path.Combine(bench.Users, Ada, "notes.txt")));
        if (damage == "trash") Assert.Equal("{}", await File.ReadAllTextAsync(restored, CancellationToken.None));
        else Assert.True(!File.Exists(restored) && text.Contains("one.ipynb", StringComparison.Ordinal), text);
    }

    [Fact]
    public async Task The_restore_of_a_directory_that_was_removed_twice_names_the_other_copy()
    {
        using var bench = new OrphanFixture();
        for (var i = 0; i < 2; i++)
        {
            bench.MakeHome(Ada);
            await bench.DaysAsync(Grace + 1);
        }

        var (_, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"]);

        Assert.Contains($"{Ada} was also removed on", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_copy_is_reported_until_it_is_made_again_from_the_trash()
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d");
        bench.MakeHome(Ada);
        var home = bench.Snapshot(Path.Combine(bench.Users, Ada));
        await bench.DaysAsync(3);
        File.WriteAllText(Path.Combine(Assert.Single(bench.Copies(Ada)), "noise"), "");

        Assert.Equal(1, (await bench.CommandAsync(CommandNames.Verify, [])).Code);
        await bench.RunAsync();

        Assert.Equal(home, bench.Snapshot(Assert.Single(bench.Copies(Ada))));
        Assert.Equal(Severity.Error, Assert.Single(await bench.FindingsAsync()).Severity);
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Verify, [], ("read", "true"))).Code);
        Assert.Empty(await bench.FindingsAsync());
    }

    [Fact]
    public async Task A_copy_in_the_store_of_a_backup_job_is_restored_elsewhere_and_its_damage_leads_to_the_trash()
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d", "backup: { kind: backup, from: shared, to: attic }");
        using var target = new TempDirectory();
        bench.MakeHome(Ada);
        await bench.DaysAsync(3);
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Run, ["backup"])).Code);

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"], ("to", $"{target.Path}/first"));
        File.WriteAllText(Path.Combine(Assert.Single(bench.Copies(Ada)), "noise"), "");
        var (damagedCode, advice) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"], ("to", $"{target.Path}/second"));

        Assert.True(code == 0, text);
        Assert.True(damagedCode == 1 && advice.Contains("The trash of users still has", StringComparison.Ordinal), advice);
    }

    [Theory]
    [InlineData("users", "")]
    [InlineData("[users, shared]", "users/")]
    public async Task A_chosen_file_of_a_removed_directory_comes_from_its_copy_and_not_from_an_older_backup(string from, string top)
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d", $"backup: {{ kind: backup, from: {from}, to: disk }}");
        var (notes, other) = (Path.Combine(bench.Users, Ada, "notes.txt"), Path.Combine(bench.Users, "zoe_at_example_com/file"));
        Directory.CreateDirectory(Path.Combine(bench.Users, Ada));
        foreach (var file in new[] { notes, other }) File.WriteAllText(file, "saved");
        await bench.CommandAsync(CommandNames.Run, ["backup"]);
        File.WriteAllText(notes, "last work");
        File.Delete(other);
        await bench.DaysAsync(3);
        await bench.CommandAsync(CommandNames.Run, ["backup"]);
        TreePath[] chosen = [TreePath.From($"{top}{Ada}/notes.txt"), TreePath.From($"{top}zoe_at_example_com/file")];

        Assert.True(await bench.RestoreAsync(new() { Store = "disk", Chosen = chosen, KeepsPath = true, WithDeleted = true }, from));

        Assert.Equal(("last work", "saved"), (File.ReadAllText(notes), File.ReadAllText(other)));
    }

    [Fact]
    public async Task A_directory_with_a_backup_of_its_user_stays()
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d");
        bench.MakeHome($"{Ada}/backup/.holdfast/trash");

        await bench.DaysAsync(4);

        Assert.Contains("backup is another store", Assert.Single(await bench.FindingsAsync()).Message, StringComparison.Ordinal);
        Assert.Empty(bench.Copies(Ada));
    }

    [Fact]
    public async Task A_directory_stays_while_a_program_has_a_file_in_it_open_for_writing()
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d");
        bench.MakeHome(Ada);
        await using (File.OpenWrite(Path.Combine(bench.Users, Ada, "noise"))) await bench.DaysAsync(4);

        Assert.Contains("noise open for writing", Assert.Single(await bench.FindingsAsync()).Message, StringComparison.Ordinal);
        Assert.Empty(bench.Copies(Ada));
        await bench.DaysAsync(4);
        Assert.Single(bench.Copies(Ada));
    }

    [Fact]
    public async Task The_first_removal_does_not_go_to_the_mount_point_of_a_disk_that_was_there_before()
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d");
        bench.MakeHome(Ada);
        await bench.DaysAsync(2);
        Directory.Move(bench.Attic, $"{bench.Attic}.unmounted");
        Directory.CreateDirectory(bench.Attic);

        Assert.Equal(RunState.Failed, (await bench.RunAsync()).State);

        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));
        Assert.Empty(bench.Copies(Ada));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_single_database_comes_back_with_its_log(bool isTrashEmptied)
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d");
        bench.MakeHome(Ada);
        var database = Path.Combine(bench.Users, Ada, "app.db");
        File.WriteAllText(database, "SQLite format 3\0");
        File.WriteAllBytes($"{database}-wal", [0x37, 0x7f, 0x06, 0x82]);
        await bench.DaysAsync(3);
        if (isTrashEmptied) Directory.Delete(Path.Combine(bench.Users, ".holdfast/trash"), recursive: true);

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}/app.db"]);

        Assert.True(code == 0, text);
        Assert.Equal([database, $"{database}-wal"], Directory.GetFiles(Path.Combine(bench.Users, Ada)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_single_file_comes_back_in_directories_as_they_were()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        string[] directories = [Path.Combine(bench.Users, Ada), Path.Combine(bench.Users, Ada, "notebooks")];
        foreach (var directory in directories) File.SetUnixFileMode(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await bench.DaysAsync(Grace);
        Assert.False(Directory.Exists(directories[0]));

        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}/notebooks/one.ipynb"]);

        Assert.True(code == 0, text);
        Assert.Equal("{}", await File.ReadAllTextAsync(Path.Combine(directories[1], "one.ipynb"), CancellationToken.None));
        Assert.All(directories, directory => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(directory)));
    }

    [Fact]
    [Trait("row", "L13")]
    public async Task A_run_that_removed_directories_is_undone_whole()
    {
        using var bench = new OrphanFixture();
        foreach (var name in new[] { "a", "b" }) bench.MakeHome(name);
        var homes = new[] { "a", "b" }.ToDictionary(name => name, name => bench.Snapshot(Path.Combine(bench.Users, name)));
        var run = await bench.DaysAsync(Grace);
        Assert.Equal(2, run.Tally.Done);
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Restore, [], ("run", run.Id))).Code);
        Assert.All(homes, home => Assert.Equal(home.Value, bench.Snapshot(Path.Combine(bench.Users, home.Key))));
        Assert.Equal(RunState.Succeeded, (await bench.RunAsync()).State);
        Assert.All(homes, home => Assert.Equal(home.Value, bench.Snapshot(Path.Combine(bench.Users, home.Key))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_single_file_of_a_removed_directory_comes_back_from_the_trash_or_the_backup(bool isTrashEmpty)
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        await bench.DaysAsync(Grace);
        if (isTrashEmpty) Directory.Delete(Path.Combine(bench.Users, ".holdfast/trash"), recursive: true);
        var (code, text) = await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}/notebooks/one.ipynb"], ("at", bench.Time.GetUtcNow().AddDays(-3).ToString("O")));
        Assert.True(code == 0, text);
        Assert.Equal([Path.Combine(bench.Users, Ada, "notebooks/one.ipynb")], Directory.GetFiles(Path.Combine(bench.Users, Ada), "*", SearchOption.AllDirectories));
        Assert.Equal(0, (await bench.CommandAsync(CommandNames.Restore, [$"users:{Ada}"])).Code);
        Assert.Equal("remember", await File.ReadAllTextAsync(Path.Combine(bench.Users, Ada, "notes.txt"), CancellationToken.None));
    }

    [Fact]
    public async Task Explaining_a_path_tells_what_becomes_of_its_directory()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        bench.MakeHome("zoe_at_example_com");
        await bench.RunAsync();
        Assert.Contains("will be backed up and removed on", (await bench.CommandAsync(CommandNames.Explain, [$"users:{Ada}/notes.txt"])).Text, StringComparison.Ordinal);
        Assert.Contains("did not find this to be one", (await bench.CommandAsync(CommandNames.Explain, ["users:zoe_at_example_com"])).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_copy_is_closed_to_those_whom_the_directory_of_all_users_kept_out()
    {
        using var bench = new OrphanFixture();
        bench.MakeHome(Ada);
        AclText.Set(bench.Users, "g:3000:rx,g::-,o::-");

        await bench.DaysAsync(Grace + 1);

        var holder = Path.GetDirectoryName(Assert.Single(bench.Copies(Ada)))!;
        Assert.Equal("user::rwx group::--- other::---", AclText.Of(holder));
    }

    [Fact]
    public async Task A_directory_that_is_backed_up_expires_from_the_trash()
    {
        using var bench = new OrphanFixture("auto-clean: on, grace: 2d, notify-before: 1d, trash: { keep: 2d }");
        bench.MakeHome(Ada);
        await bench.DaysAsync(8);
        Assert.Single(bench.Copies(Ada));
        Assert.Empty(Directory.GetDirectories(Path.Combine(bench.Users, ".holdfast/trash")));
    }

    [Fact]
    public async Task The_trash_keeps_a_directory_until_it_is_backed_up_whatever_its_limits()
    {
        using var bench = new OrphanFixture("auto-clean: on, trash: { keep: 1h, max: 1% }");
        bench.MakeHome(Ada);
        await bench.DaysAsync(Grace - 1);
        Directory.Move(bench.Attic, bench.Attic + ".away");
        var failed = await bench.RunAsync();
        Assert.Equal(RunState.Failed, failed.State);
        Assert.True(Directory.Exists(Path.Combine(bench.Users, Ada)));

        // It goes away after the directory is in the trash.
        Directory.Move(bench.Attic + ".away", bench.Attic);
        var first = 0;
        bench.Asked = question =>
        {
            if (first == 0) first = question;
            if (question == first + 2) Directory.Move(bench.Attic, bench.Attic + ".away");
        };
        Assert.NotEqual(RunState.Succeeded, (await bench.RunAsync()).State);
        Assert.False(Directory.Exists(Path.Combine(bench.Users, Ada)));
        await bench.DaysAsync(5);
        Assert.Single(Directory.GetDirectories(Path.Combine(bench.Users, ".holdfast/trash"), Ada, SearchOption.AllDirectories));
        Directory.Move(bench.Attic + ".away", bench.Attic);
        Assert.Equal(RunState.Succeeded, (await bench.RunAsync()).State);
        Assert.Single(bench.Copies(Ada));
    }
}
