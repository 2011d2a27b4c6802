using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Cli;

/// <summary>The copy of a deleted home is not open to the next account with its id.</summary>
[Trait("row", "L13")]
public sealed class RemovedHomeTests : IDisposable
{
    private const int User = 5005;
    private static readonly (int, int) Open = (User, Modes.O755);
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_is_closed_until_it_is_restored_as_it_was(bool isStateLost)
    {
        await SaveAsync();
        Directory.Delete(_stage.Place("data/kim"), recursive: true);
        await _stage.DayAsync();
        await _stage.DayAsync();
        Assert.Equal((0, Modes.O700), Access("one/kim"));
        if (isStateLost)
            Directory.Delete(_stage.Place("state"), recursive: true);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:kim");
        // A new state asks before it saves a deleted file to the other destination.
        await _stage.RunAsync(isStateLost ? ExitCode.Refused : ExitCode.Done, "run");

        Assert.Equal(["notes/todo=call"], _stage.Tree("data/kim"));
        Assert.Equal([Open, Open, Open], [Access("data/kim"), Access("data/kim/notes"), Access("one/kim")]);
    }

    [Fact]
    public async Task What_its_owner_has_deleted_stays_open()
    {
        await SaveAsync();
        Directory.Delete(_stage.Place("data/kim/notes"), recursive: true);

        await _stage.DayAsync();

        Assert.Equal([Open, Open], [Access("one/kim"), Access("one/kim/notes")]);
    }

    [Fact]
    public async Task It_is_closed_in_an_archive_too()
    {
        _stage.Time.Advance(DateTimeOffset.UtcNow.AddDays(2) - _stage.Time.GetUtcNow());
        _stage.Write(
            "holdfast.yaml",
            """
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { kind: archive, from: data, to: one, min-age: 1s } }
            """
        );
        await SaveAsync();
        Assert.Equal(Open, Access("one/kim"));
        Directory.Delete(_stage.Place("data/kim"), recursive: true);

        await _stage.DayAsync();
        await _stage.DayAsync();

        Assert.Equal((0, Modes.O700), Access("one/kim"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:kim");
        Assert.Equal(Open, Access("data/kim"));
        Assert.Equal("call", _stage.Read("data/kim/notes/todo"));
    }

    private async Task SaveAsync()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root can give a directory away");
        _stage.Write("data/ada/notes", "stays");
        _stage.Write("data/kim/notes/todo", "call");
        Tools.Run("chmod", "-R", "755", _stage.Place("data"));
        Tools.Run("chown", "-R", $"{User}:{User}", _stage.Place("data/kim"));
        await _stage.DayAsync();
    }

    private (int Uid, int Mode) Access(string path)
    {
        var status = Posix.Lstat(Posix.Join(_stage.Place(path), default))!;
        return (status.Uid, status.Mode & Modes.O777);
    }
}
