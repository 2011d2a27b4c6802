using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Jobs.Scheduling;

public sealed class ChangingFilesOnServersTests
{
    private static readonly DateTimeOffset Start = new(2026, 11, 21, 0, 0, 0, TimeSpan.Zero);
    private readonly ChangingFiles _files = ChangingFiles.OfJob(TimeSpan.FromMinutes(5), isRemote: true);

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(100)]
    public void A_small_log_goes_to_a_server_once_in_each_interval(int pause)
    {
        var copies = new List<int>();
        for (var at = 0; at < 3600; at++)
        {
            var isPrompt = at % pause == 0 && Change("log", at);
            if (isPrompt || _files.TakeDue(Start.AddSeconds(at)).Items!.Count > 0)
                copies.Add(at);
        }

        Assert.Equal(0, copies[0]);
        Assert.InRange(copies[1], pause, pause + 3);
        Assert.Equal(Enumerable.Repeat(300, 11), copies.Skip(1).Zip(copies.Skip(2), (one, next) => next - one));
    }

    [Fact]
    public void The_copy_of_a_file_stays_as_old_as_it_was_until_an_upload_succeeds()
    {
        Assert.Equal([true, true, false], new[] { Change("log", 0), Change("log", 10), Change("log", 20) });

        _files.Copied(Start.AddSeconds(320), failed: _files.TakeForRun(Start.AddSeconds(310)));
        Change("log", 330);

        Assert.Equal(Start.AddSeconds(20), Assert.Single(_files.Waiting).Since);
        _files.Copied(Start.AddSeconds(340));
        Assert.Equal(Start.AddSeconds(330), Assert.Single(_files.Waiting).Since);
    }

    [Fact]
    public void Files_that_wait_for_the_interval_go_together()
    {
        foreach (var (name, first) in new[] { ("dump.0", 0), ("dump.1", 60) })
            Assert.Equal(
                [true, true, false],
                new[] { Change(name, first), Change(name, first + 10), Change(name, first + 20) }
            );

        foreach (var at in Enumerable.Range(9, 22).Select(i => i * 10))
            Assert.False(Change("dump.0", at) | Change("dump.1", at));

        Assert.Empty(_files.TakeForRun(Start.AddSeconds(300)).Items!);
        Assert.Equal(
            ["dump.0", "dump.1"],
            _files.TakeForRun(Start.AddSeconds(310)).Items!.Select(item => $"{item.Path}")
        );
    }

    [Fact]
    public void A_new_file_is_prompt_and_its_run_does_not_take_the_log_along()
    {
        Assert.Equal([true, true, false], new[] { Change("log", 0), Change("log", 10), Change("log", 20) });

        Assert.True(Change("new", 30));
        Assert.Empty(_files.TakeForRun(Start.AddSeconds(30)).Items!);
        Assert.Equal(Start.AddSeconds(310), Assert.Single(_files.Waiting).Due);
    }

    [Fact]
    public void A_file_that_was_unchanged_for_an_interval_is_prompt_again()
    {
        int[] saves = [0, 10, 400, 410, 420];

        Assert.Equal([true, true, true, true, false], saves.Select(at => Change("document", at)).ToArray());
    }

    [Fact]
    public void Files_that_change_in_turns_do_not_take_a_log_along_more_often()
    {
        // Each minute another file is saved twice, and a third time after almost an interval.
        var runs = Simulate(at =>
            at % 60 is 0 or 10 ? [Changed($"f{at / 60}")]
            : at % 60 == 59 && at > 240 ? [Changed($"f{(at / 60) - 4}")]
            : [Changed("log")]
        );

        Assert.InRange(runs.Count(run => run.Contains("log")), 6, 8);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Short_lived_files_beside_a_log_start_no_runs(bool isSeen, bool isOneName)
    {
        var runs = Simulate(at =>
        {
            var name = isOneName ? "d/lock" : $"d/tmp{at}";
            return at % 5 != 4 ? [Changed("d/log")]
                : isSeen ? [Changed(name), Deleted(name)]
                : [Deleted(name)];
        });

        Assert.InRange(runs.Count(run => run.Contains("d/log")), 6, 8);
        Assert.InRange(runs.Count, 6, 10);
    }

    [Fact]
    public void New_files_stay_prompt_while_their_deletions_wait_for_the_log()
    {
        var runs = Simulate(at =>
            [
                Changed("log"),
                .. at % 10 == 0 ? new[] { Changed($"f{at}") }
                : at % 10 == 5 ? [Deleted($"f{at - 5}")]
                : [],
            ]
        );

        Assert.InRange(runs.Count(run => run.Contains("log")), 6, 8);
        Assert.All(Enumerable.Range(1, 140), i => Assert.Equal(2, runs.Count(run => run.Contains($"f{i * 10}"))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lock_file_that_comes_and_goes_is_limited_like_a_log(bool isSeen)
    {
        var runs = Simulate(at =>
            at % 10 == 5 ? [Deleted("lock")]
            : at % 10 == 0 && isSeen ? [Changed("lock")]
            : []
        );

        Assert.InRange(runs.Count, 6, 10);
    }

    [Theory]
    [InlineData("git/refs/topic", false)]
    [InlineData("git/refs/older", false)]
    [InlineData("git/refs/new/feature", false)]
    [InlineData("git/refs/feature", true)]
    public void A_deleted_branch_goes_together_with_the_packed_references(string name, bool isDirectory)
    {
        foreach (var at in new[] { 0, 10, 20 })
            Assert.Equal(at < 20, Change("git/packed-refs", at));
        Assert.True(Change("git/refs/topic", 30));

        Assert.Empty(_files.Add(Deleted(name, isDirectory), Start.AddSeconds(40)).Items!);

        Assert.Empty(_files.TakeForRun(Start.AddSeconds(45)).Items!);
        Assert.Equal(Start.AddSeconds(50), _files.NextDue);
        Assert.Equal(
            [new(TreePath.From("git/packed-refs"), false), new ScopeItem(TreePath.From(name), isDirectory)],
            _files.TakeForRun(Start.AddSeconds(50)).Items!
        );
        Assert.Equal((0, null), (_files.Count, _files.NextDue));
    }

    [Theory]
    [InlineData(10, 30)]
    [InlineData(60, 120)]
    [InlineData(1000, 300)]
    public void A_document_that_is_no_longer_edited_does_not_wait_for_the_hour(int pause, int rest)
    {
        var files = ChangingFiles.OfJob(TimeSpan.FromHours(1), isRemote: true);

        var prompt = Enumerable
            .Range(0, 3)
            .Count(i => files.Add(Changed("text"), Start.AddSeconds(i * pause)).Items!.Count > 0);

        Assert.Equal((2, Start.AddSeconds((2 * pause) + rest)), (prompt, files.NextDue));
        Assert.Equal(["text"], NamesOf(files.TakeForRun(files.NextDue!.Value)));
    }

    [Fact]
    public void A_file_that_stops_changing_leaves_a_busy_one_and_its_deletions_waiting()
    {
        foreach (var at in new[] { 0, 10, 20 })
            Assert.Equal((at < 20, at < 20), (Change("git/index", at), Change("git/packed-refs", at)));
        Change("git/packed-refs", 40);
        Assert.Empty(_files.Add(Deleted("git/refs/topic"), Start.AddSeconds(40)).Items!);

        Assert.Equal(["git/index"], NamesOf(_files.TakeForRun(Start.AddSeconds(50))));
        Assert.Equal(["git/packed-refs", "git/refs/topic"], NamesOf(_files.TakeForRun(Start.AddSeconds(80))));
    }

    [Fact]
    public void Renames_and_deletions_elsewhere_are_prompt()
    {
        Assert.Equal([true, true, false], new[] { Change("d/log", 0), Change("d/log", 10), Change("d/log", 20) });
        var (gone, made) = (Deleted("d/old"), Changed("d/new"));
        var rename = new StoreChanges(PendingChanges.Union(gone.Scope, made.Scope), made.Files) { Gone = gone.Gone };

        Assert.Equal(["d", "d/new", "d/old"], NamesOf(_files.Add(rename, Start.AddSeconds(30))));
        Assert.Equal(["e", "e/f"], NamesOf(_files.Add(Deleted("e/f"), Start.AddSeconds(30))));
        Assert.Equal(["d/cur", "d/cur/mail"], NamesOf(_files.Add(Deleted("d/cur/mail"), Start.AddSeconds(30))));
    }

    [Fact]
    public void A_file_in_the_place_of_a_deleted_directory_takes_that_deletion_along()
    {
        Assert.Equal([true, true, false], new[] { Change("log", 0), Change("log", 10), Change("log", 20) });
        Assert.Empty(_files.Add(Deleted("d", isDirectory: true), Start.AddSeconds(30)).Items!);

        Assert.Contains(new ScopeItem(TreePath.From("d"), true), _files.Add(Changed("d"), Start.AddSeconds(40)).Items!);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_directory_that_is_renamed_twice_goes_with_its_last_name(bool isAtOnce)
    {
        Assert.Equal([true, true, false], new[] { Change("log", 0), Change("log", 10), Change("log", 20) });
        Assert.Empty(_files.Add(Deleted("first", isDirectory: true), Start.AddSeconds(30)).Items!);
        if (!isAtOnce)
            Change("log", 31);
        var last = StoreChanges.Of(Scope.Of([new ScopeItem(TreePath.From("last"), true)]));

        Assert.Equal(isAtOnce ? ["first", "last"] : ["last"], NamesOf(_files.Add(last, Start.AddSeconds(32))));
    }

    private static string[] NamesOf(Scope scope) => [.. scope.Items!.Select(item => $"{item.Path}")];

    private static StoreChanges Changed(string name)
    {
        var path = TreePath.From(name);
        var activity = new Dictionary<TreePath, FileActivity> { [path] = new(20_000, IsOpen: false) };
        return new StoreChanges(Scope.Of([new ScopeItem(path, false)]), activity);
    }

    private static StoreChanges Deleted(string name, bool isDirectory = false) =>
        StoreChanges.Of(Scope.Of([new ScopeItem(TreePath.From(name), isDirectory)]).WithParents()) with
        {
            Gone = new HashSet<TreePath> { TreePath.From(name) },
        };

    // Returns the names of each run in half an hour with changes at each second.
    private static List<string[]> Simulate(Func<int, StoreChanges[]> changesAt)
    {
        var job = new ScheduledJob
        {
            Name = "backup",
            Watches = ["lab"],
            AtStart = false,
            Rescan = TimeSpan.FromDays(1),
            LongestWait = TimeSpan.FromMinutes(5),
            RemoteStores = ["cloud"],
        };
        var (slot, runs) = (new JobSlot(job, Start, default, "cloud"), new List<string[]>());
        using var cancel = new CancellationTokenSource();
        for (var at = 0; at < 1800; at++)
        {
            var now = Start.AddSeconds(at);
            if (slot.NextDue(now, isHeld: false) is { } due && due.At <= now)
            {
                runs.Add(NamesOf(slot.Begin(due, now, null, cancel).Start.Scope));
                slot.End(new JobEnd(Succeeded: true, NeedsApproval: false, ""), now);
            }
            foreach (var changes in changesAt(at))
                slot.Changed(changes, now);
        }
        return runs;
    }

    // Returns whether it is copied at once.
    private bool Change(string name, int at) => _files.Add(Changed(name), Start.AddSeconds(at)).Items!.Count > 0;
}
