using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

public sealed class ExpiredTimeTests : IDisposable
{
    private readonly BackupFixture _backup = new("keep: { last: 1, weekly: 4 }");

    public void Dispose() => _backup.Dispose();

    [Fact]
    public async Task A_restore_that_gives_a_later_version_names_the_whole_snapshot_before_that_time()
    {
        for (var day = 1; day <= 13; day++)
        {
            _backup.Write("data/diary", $"day {day}");
            if (day is 1 or 4 or 7)
                _backup.Write("data/rare", $"day {day}");
            await _backup.DayAsync();
        }

        var told = await _backup.RunAsync(
            ExitCode.Failed,
            "restore",
            "one:diary",
            "--at",
            "2026-11-06T18:00Z",
            "--to",
            "./back"
        );

        Assert.Matches("snapshot 1 of 2026-11-01.* is the last whole one", told);
        Assert.Equal(["diary=day 8"], _backup.Tree("back"));
    }
}
