using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A backup on a machine whose clock is wrong by years for several runs, and then right again.</summary>
[Trait("lane", "slow")]
public sealed class ClockTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 10, deleted: 10d }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(400)]
    [InlineData(-400)]
    [InlineData(-20_000)]
    public async Task Versions_outlive_it_and_go_when_their_time_has_come(int days)
    {
        foreach (var content in new[] { "one", "second", "the third" })
        {
            _stage.Write("data/f.txt", content);
            await _stage.DayAsync();
        }
        await WrongAsync(days, async run =>
        {
            _stage.Write("data/f.txt", $"wrong {new string('x', run)}");
            await _stage.RunAsync(ExitCode.Done, "run");
            Assert.Equal(["one", "second"], Kept().Where(content => content is "one" or "second"));
        });
        _stage.Write("data/f.txt", "right");
        await _stage.DayAsync();
        Assert.Equal(["one", "second", "the third", "wrong x", "wrong xx", "wrong xxx"], Kept());

        for (var day = 0; day < 5; day++) await _stage.DayAsync();
        Assert.Equal(["the third", "wrong x", "wrong xx", "wrong xxx"], Kept().Where(content => content is not ("one" or "second")));
        for (var day = 0; day < 14; day++) await _stage.DayAsync();
        Assert.Empty(Kept());
    }

    [Theory]
    [InlineData("kind: backup, keep: { daily: 7, deleted: 5d }", 3650)]
    [InlineData("kind: backup, keep: { days: 5, deleted: 5d }", 20)]
    [InlineData("kind: mirror, trash: { keep: 5d }", 3650)]
    public async Task Rules_of_less_than_a_week_lose_nothing_to_a_jump(string job, int days)
    {
        _stage.Write("holdfast.yaml", $$"""
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { from: data, to: one, {{job}} } }
            """);
        _stage.Write("data/deleted", "deleted");
        foreach (var content in new[] { "1", "2", "3" })
        {
            _stage.Write("data/f.txt", content);
            await _stage.DayAsync();
            File.Delete(_stage.Place("data", "deleted"));
        }
        var before = Kept();
        Assert.Equal(["1", "2"], before.Take(2));

        await WrongAsync(days, _ => _stage.RunAsync(ExitCode.Done, "run"));
        Assert.Equal(before, Kept());

        foreach (var years in new[] { 1, 70, 1 })
        {
            _stage.Time.SetClock(_stage.Time.GetUtcNow().AddYears(years));
            await _stage.RunAsync(ExitCode.Done, "run");
        }
        Assert.Equal(before, Kept());
    }

    [Theory]
    [InlineData(400)]
    [InlineData(-20_000)]
    public async Task What_the_source_lost_meanwhile_stays_for_its_time_and_no_longer(int days)
    {
        foreach (var name in new[] { "f", "g", "h" }) _stage.Write($"data/{name}.txt", name);
        await _stage.DayAsync();
        File.Delete(_stage.Place("data", "f.txt"));
        await _stage.DayAsync();
        await WrongAsync(days, async run =>
        {
            File.Delete(_stage.Place("data", "g.txt"));
            await _stage.RunAsync(ExitCode.Done, "run");
        });
        for (var day = 0; day < 6; day++) await _stage.DayAsync();
        Assert.Equal(["f.txt=f", "g.txt=g", "h.txt=h"], _stage.Tree("one"));
        for (var day = 0; day < 14; day++) await _stage.DayAsync();
        Assert.Equal(["h.txt=h"], _stage.Tree("one"));
    }

    [Theory]
    [InlineData(400)]
    [InlineData(-20_000)]
    public async Task A_restore_to_a_time_gives_what_stood_then(int days)
    {
        _stage.Write("data/f.txt", "before");
        _stage.Write("data/old.txt", "renamed");
        await _stage.DayAsync();
        await _stage.DayAsync();
        var before = _stage.Time.GetUtcNow().AddHours(-1);
        await WrongAsync(days, async run =>
        {
            _stage.Write("data/f.txt", $"meanwhile {run}");
            if (run == 2) File.Move(_stage.Place("data", "old.txt"), _stage.Place("data", "new.txt"));
            await _stage.RunAsync(ExitCode.Done, "run");
        });
        for (var day = 0; day < 3; day++) await _stage.DayAsync();
        var after = _stage.Time.GetUtcNow().AddDays(-1);
        _stage.Write("data/f.txt", "now");
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", before.ToString("o"), "--to", "./before");
        Assert.Equal(["f.txt=before", "old.txt=renamed"], _stage.Tree("before"));
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", after.ToString("o"), "--to", "./after");
        Assert.Equal(["f.txt=meanwhile 3", "new.txt=renamed"], _stage.Tree("after"));
        await _stage.RunAsync(ExitCode.Done, "restore", "one:f.txt", "--at", before.ToString("o"));
        Assert.Equal("before", _stage.Read("one/f.txt"));
    }

    [Fact]
    public async Task Many_runs_with_a_wrong_clock_do_not_hide_the_few_after_them()
    {
        _stage.Write("data/f.txt", "before");
        await _stage.DayAsync();
        await WrongAsync(400, async run =>
        {
            _stage.Write("data/f.txt", $"meanwhile {run}");
            await _stage.RunAsync(ExitCode.Done, "run");
        });
        _stage.Write("data/f.txt", "after");
        await _stage.DayAsync();

        var output = await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--at", "1h", "--to", "./back");

        Assert.Equal(["f.txt=after"], _stage.Tree("back"));
        Assert.Contains("you want snapshot 1", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_jump_is_told_once_with_what_to_do()
    {
        _stage.Write("data/f.txt", "one");
        await _stage.DayAsync();
        _stage.Time.SetClock(_stage.Time.GetUtcNow().AddDays(400));
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.Contains("the clock is 401 days ahead of the last run", await _stage.RunAsync(ExitCode.Done, "findings"), StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "run");
        Assert.DoesNotContain("clock", await _stage.RunAsync(ExitCode.Done, "findings"), StringComparison.Ordinal);
    }

    // Three runs within three hours, and then the clock is right again.
    private async Task WrongAsync(int days, Func<int, Task> run)
    {
        _stage.Time.SetClock(_stage.Time.GetUtcNow().AddDays(days));
        for (var i = 1; i <= 3; i++)
        {
            await run(i);
            _stage.Time.Advance(TimeSpan.FromHours(1));
        }
        _stage.Time.SetClock(_stage.Time.GetUtcNow().AddDays(-days));
    }

    private string[] Kept()
    {
        var trash = _stage.Place("one", ".holdfast", "trash");
        return Directory.Exists(trash) ? [.. Directory.GetFiles(trash, "*", SearchOption.AllDirectories).Select(File.ReadAllText).Order(StringComparer.Ordinal)] : [];
    }
}
