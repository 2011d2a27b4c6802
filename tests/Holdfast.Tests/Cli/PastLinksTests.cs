using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

public sealed class PastLinksTests : IDisposable
{
    private readonly BackupFixture _backup = new("");

    public void Dispose() => _backup.Dispose();

    [Theory]
    [InlineData("blue", "blue")]
    [InlineData("../site/previous", "blue")]
    [InlineData(null, "current")]
    public async Task A_path_at_an_earlier_time_leads_where_it_led_then(string? target, string content)
    {
        var current = _backup.Place("data/site/current");
        foreach (var name in new[] { "blue", "green", target is null ? "current" : "other" })
            _backup.Write($"data/site/{name}/index", name);
        File.CreateSymbolicLink(_backup.Place("data/site/previous"), _backup.Place("data/site/blue"));
        if (target is not null)
            File.CreateSymbolicLink(current, target);
        await _backup.DayAsync();
        if (target is null)
            Directory.Delete(current, recursive: true);
        File.Delete(current);
        File.CreateSymbolicLink(current, "green");
        await _backup.DayAsync();

        await _backup.RunAsync(
            ExitCode.Done,
            "restore",
            $"{current}/index",
            "--at",
            "2026-11-01T18:00Z",
            "--to",
            "./then"
        );
        await _backup.RunAsync(ExitCode.Done, "restore", "data/site/current/index", "--at", "last", "--to", "./now");

        Assert.Equal([$"index={content}", "index=green"], [.. _backup.Tree("then"), .. _backup.Tree("now")]);
    }
}
