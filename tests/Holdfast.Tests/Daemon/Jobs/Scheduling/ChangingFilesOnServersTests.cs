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
    public void Files_that_wait_for_the_interval_go_together()
    {
        foreach (var (name, first) in new[] { ("dump.0", 0), ("dump.1", 60) })
            Assert.Equal(
                [true, true, false],
                new[] { Change(name, first), Change(name, first + 10), Change(name, first + 20) }
            );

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
    public void A_deletion_takes_along_the_waiting_files_above_it()
    {
        foreach (var at in new[] { 0, 10, 20 })
            Assert.Equal([at < 20, at < 20], new[] { Change("git/packed-refs", at), Change("logs/log", at) });
        Assert.True(Change("git/refs/topic", 30));
        var deletion = StoreChanges.Of(Scope.Of([new ScopeItem(TreePath.From("git/refs/topic"), false)]));

        var ready = _files.Add(deletion, Start.AddSeconds(40));

        Assert.Equal(["git/packed-refs", "git/refs/topic"], ready.Items!.Select(item => item.Path.ToString()));
    }

    // Returns whether it is copied at once.
    private bool Change(string name, int at)
    {
        var path = TreePath.From(name);
        var activity = new Dictionary<TreePath, FileActivity> { [path] = new(20_000, IsOpen: false) };
        var changes = new StoreChanges(Scope.Of([new ScopeItem(path, false)]), activity);
        return _files.Add(changes, Start.AddSeconds(at)).Items!.Count > 0;
    }
}
