using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Cli;

/// <summary>A private directory above a source goes on protecting what is restored.</summary>
[Trait("row", "L13")]
public sealed class OuterDirectoryTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public OuterDirectoryTests()
    {
        _stage.Write("home/letters/tax", "private");
        _stage.Write(
            "holdfast.yaml",
            _stage
                .Read("holdfast.yaml")
                .Replace(_stage.Place("data"), _stage.Place("home/letters"), StringComparison.Ordinal)
        );
        foreach (var (path, mode) in new[] { ("", Modes.O755), ("home", Modes.O700), ("home/letters", Modes.O755) })
            File.SetUnixFileMode(_stage.Place(path), (UnixFileMode)mode);
        if (Posix.IsRoot)
            Posix.Chown(Posix.Join(_stage.Place("home"), default), 5000, 5001);
    }

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("--backup", "one", "--in-place")]
    [InlineData("data:.", "--at", "last")]
    public async Task A_lost_one_is_created_with_its_owner_and_mode(string first, string second, string third)
    {
        await _stage.DayAsync();
        var home = Access("home");
        Directory.Delete(_stage.Place("home"), recursive: true);

        await _stage.RunAsync(ExitCode.Done, "restore", first, second, third);

        Assert.Equal(["tax=private"], _stage.Tree("home/letters"));
        Assert.Equal((home, Modes.O755), (Access("home"), Access("home/letters").Mode));
    }

    [Fact]
    public async Task A_lost_one_gets_its_access_control_list()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root can set the group that the list needs");
        AclText.Set(_stage.Place("home"), "u:5008:rx");
        var list = AclText.Of(_stage.Place("home"));
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("home"), recursive: true);

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--in-place");

        Assert.Equal(list, AclText.Of(_stage.Place("home")));
    }

    [Theory]
    [InlineData("back", Modes.O700)]
    [InlineData("home/back", Modes.O755)]
    public async Task A_restore_to_a_place_that_it_does_not_protect_is_closed(string place, int mode)
    {
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "last", "--to", $"./{place}");

        Assert.Equal(mode, Access(place).Mode);
    }

    private (int Uid, int Gid, int Mode) Access(string path)
    {
        var status = Posix.Lstat(Posix.Join(_stage.Place(path), default))!;
        return (status.Uid, status.Gid, status.Mode & Modes.O777);
    }
}
