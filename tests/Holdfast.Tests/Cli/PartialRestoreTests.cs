using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>Set-id bits are not restored from records that others can write. The restore names what had them.</summary>
[Trait("row", "L13")]
public sealed class PartialRestoreTests : IDisposable
{
    private const int Tool = Modes.O4755;
    private readonly BackupFixture _stage = new("keep: { last: 5, days: 10, deleted: 30d }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_restored_program_is_named_with_the_command_until_it_has_its_bits_again()
    {
        Write("first");
        await _stage.DayAsync();
        File.Delete(Program);

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:bin");

        Assert.Equal(Modes.O755, (int)File.GetUnixFileMode(Program));
        Assert.Contains($"run: chmod 4755 {Program}", told, StringComparison.Ordinal);
        Assert.Contains("chmod 4755", await _stage.RunAsync(ExitCode.Failed, "restore", "data:bin"), StringComparison.Ordinal);
        File.SetUnixFileMode(Program, (UnixFileMode)Tool);
        Assert.DoesNotContain("chmod", await _stage.RunAsync(ExitCode.Done, "restore", "data:bin"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_earlier_version_is_named_too_but_not_a_copy_that_others_changed()
    {
        Write("first");
        await _stage.DayAsync();
        Write("second one");
        await _stage.DayAsync();

        Assert.Contains($"chmod 4755 {_stage.Place("then", "bin", "tool")}", await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--at", "36h", "--to", "./then"), StringComparison.Ordinal);
        Assert.Equal("first", _stage.Read("then/bin/tool"));
        _stage.Write("one/bin/tool", "something else");

        Assert.DoesNotContain("chmod", await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--to", "./now"), StringComparison.Ordinal);
        Assert.Equal("something else", _stage.Read("now/bin/tool"));
    }

    private string Program => _stage.Place("data", "bin", "tool");

    private void Write(string content)
    {
        _stage.Write("data/bin/tool", content);
        File.SetUnixFileMode(Program, (UnixFileMode)Tool);
        // Root would set the bits, if the state were its own.
        var state = Directory.CreateDirectory(_stage.Place("state")).FullName;
        if (Posix.IsRoot) Posix.Chown(Posix.Join(state, []), 1000, 1000);
    }
}
