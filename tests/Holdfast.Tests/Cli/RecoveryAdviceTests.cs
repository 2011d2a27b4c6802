using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Messages on a new machine name the next step.</summary>
[Trait("row", "L13")]
public sealed class RecoveryAdviceTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task An_update_that_keeps_stricter_access_is_not_advised_without_a_way_on()
    {
        _stage.Write("data/plan", "text");
        File.SetUnixFileMode(_stage.Place("data/plan"), UnixFileMode.UserRead);
        await _stage.DayAsync();
        File.SetUnixFileMode(_stage.Place("data/plan"), UnixFileMode.UserRead | UnixFileMode.GroupRead);
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("state"), recursive: true);
        Directory.Move(_stage.Place("data"), _stage.Place("burnt"));
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "./one", "--at", "1", "--in-place");

        var told = await _stage.RunAsync(ExitCode.Refused, "run", "backup");

        Assert.Contains("approve the run if only that is left", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_place_above_the_backup_gets_a_hint()
    {
        _stage.Write("data/plan", "text");
        await _stage.DayAsync();

        var told = await _stage.RunAsync(ExitCode.Failed, "snapshots", "--backup", "./");

        Assert.Contains("in a directory or prefix below", told, StringComparison.Ordinal);
    }
}
