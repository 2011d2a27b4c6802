using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What a mass overwrite has replaced stays until somebody approves it.</summary>
[Trait("row", "N3")]
public sealed class HeldVersionsTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { daily: 1 }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public async Task However_soon_it_follows_the_run_before(int seconds)
    {
        _stage.Write("holdfast.yaml", _stage.Read("holdfast.yaml").Replace("overwrite: none", "overwrite: 2"));
        WriteAll("drawing");
        await _stage.RunAsync(ExitCode.Done, "run", "backup");
        var truth = _stage.Tree("data");
        _stage.Time.Advance(TimeSpan.FromSeconds(seconds));
        WriteAll("scrambled");

        for (var day = 0; day < 4; day++)
        {
            await _stage.RunAsync(ExitCode.Refused, "run", "backup");
            _stage.Time.Advance(TimeSpan.FromDays(1));
        }

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./back");
        Assert.Equal(truth, _stage.Tree("back"));
    }

    [Fact]
    public async Task The_last_version_stays_for_an_hour_without_a_question()
    {
        // The first snapshot stays for the rest of its day.
        WriteAll("sketch");
        await _stage.DayAsync();
        WriteAll("drawing");
        await _stage.RunAsync(ExitCode.Done, "run", "backup");
        var truth = _stage.Tree("data");
        _stage.Time.Advance(TimeSpan.FromHours(2));
        WriteAll("scrambled");
        await _stage.RunAsync(ExitCode.Done, "run", "backup");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "2", "--to", "./back");
        Assert.Equal(truth, _stage.Tree("back"));
        _stage.Time.Advance(TimeSpan.FromHours(2));
        Assert.Contains("retention deleted", await _stage.RunAsync(ExitCode.Done, "run"), StringComparison.Ordinal);
    }

    private void WriteAll(string content)
    {
        for (var i = 0; i < 10; i++)
            _stage.Write($"data/{i}", $"{content} {i}");
    }
}
