using Holdfast.Contracts;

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
        Assert.Equal(["a=edited since", "b/added=since", "b/deep/y=saved"], _stage.Tree("data"));

        await _stage.RunAsync(ExitCode.Done, "undo", run, "--force");
        Assert.Equal(Unsaved, _stage.Tree("data"));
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
