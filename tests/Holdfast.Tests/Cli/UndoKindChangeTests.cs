using Holdfast.Contracts;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Cli;

/// <summary>Undoing a run that replaced a file by a directory, and a directory by a file.</summary>
[Trait("row", "L13")]
public sealed class UndoKindChangeTests : IDisposable
{
    private static readonly string[] Unsaved = ["a/deep/x=unsaved work", "b=unsaved too"];
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task What_the_run_put_in_their_places_makes_way()
    {
        var run = await RestoreAsync();

        await _stage.RunAsync(ExitCode.Done, "undo", run);
        Assert.Equal(Unsaved, _stage.Tree("data"));

        await _stage.RunAsync(ExitCode.Done, "undo", run);
        Assert.Equal(Unsaved, _stage.Tree("data"));
    }

    [Fact]
    public async Task Later_work_in_their_places_makes_way_only_by_force()
    {
        var run = await RestoreAsync();
        _stage.Write("data/a", "edited since");
        _stage.Write("data/b/added", "since");

        await _stage.RunAsync(ExitCode.Failed, "undo", run);
        Assert.Equal(["a=edited since", "b/added=since"], _stage.Tree("data"));

        await _stage.RunAsync(ExitCode.Done, "undo", run, "--force");
        Assert.Equal(Unsaved, _stage.Tree("data"));
    }

    [Fact]
    public async Task An_exact_restore_is_undone_with_the_earlier_names_that_it_brought_back()
    {
        _stage.Write("data/new/mail", "unread");
        _stage.Write("data/edited", "saved");
        Tools.Run("/usr/bin/mkfifo", _stage.Place("data/pipe"), _stage.Place("data/deleted pipe"));
        await _stage.DayAsync();
        Directory.Move(_stage.Place("data/new"), _stage.Place("data/cur"));
        File.Delete(_stage.Place("data/edited"));
        File.Delete(_stage.Place("data/pipe"));
        File.Delete(_stage.Place("data/deleted pipe"));
        _stage.Write("data/pipe", "a file");
        var output = await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--exact", "--json");
        _stage.Write("data/edited", "since the restore");

        await _stage.RunAsync(ExitCode.Failed, "undo", BackupFixture.Rows(output)[0].GetProperty("id").GetString()!);

        Assert.False(Path.Exists(_stage.Place("data/deleted pipe")));
        Assert.NotEqual(0, new FileInfo(_stage.Place("data/pipe")).Length);
        Assert.Equal(["cur/mail=unread", "edited=since the restore", "pipe=a file"], _stage.Tree("data"));
        Assert.False(Directory.Exists(_stage.Place("data/new")));
    }

    [Fact]
    public async Task The_snapshot_of_an_undone_backup_is_restored_without_the_state()
    {
        _stage.Write("data/file", "monday");
        await _stage.DayAsync();
        _stage.Write("data/file", "tuesday");
        var run = BackupFixture
            .Rows(await _stage.RunAsync(ExitCode.Done, "run", "--json"))
            .First(row => row.GetProperty("destination").GetString() == "one");

        await _stage.RunAsync(ExitCode.Done, "undo", run.GetProperty("id").GetString()!);

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./back");
        Assert.Equal(["file=monday", "file=tuesday"], [.. _stage.Tree("one"), .. _stage.Tree("back")]);
    }

    [Fact]
    public async Task An_exact_restore_of_an_append_only_file_is_undone()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root can set the flag");
        _stage.Write("data/log", "saved");
        Tools.Run("chattr", "+a", _stage.Place("data/log"));
        try
        {
            await _stage.DayAsync();
            Tools.Run("sh", "-c", "printf ' and unsaved' >> \"$0\"", _stage.Place("data/log"));
            var output = await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--exact", "--json");

            await _stage.RunAsync(ExitCode.Done, "undo", BackupFixture.Rows(output)[0].GetProperty("id").GetString()!);

            Assert.Equal(["log=saved and unsaved"], _stage.Tree("data"));
        }
        finally
        {
            Tools.Run("chattr", "-a", _stage.Place("data/log"));
        }
    }

    private async Task<string> RestoreAsync()
    {
        _stage.Write("data/a", "saved");
        _stage.Write("data/b/deep/y", "saved");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/a"));
        Directory.Delete(_stage.Place("data/b"), recursive: true);
        _stage.Write("data/a/deep/x", "unsaved work");
        _stage.Write("data/b", "unsaved too");
        var output = await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--exact");
        Assert.Equal(["a=saved", "b/deep/y=saved"], _stage.Tree("data"));
        return output.Split('\n').First(line => line.StartsWith("restore:", StringComparison.Ordinal)).Split(' ')[^1];
    }
}
