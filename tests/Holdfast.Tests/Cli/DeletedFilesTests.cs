using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What a backup does with files that its source no longer has.</summary>
[Trait("row", "N2")]
public sealed class DeletedFilesTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 1, deleted: 2d }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_file_that_is_excluded_later_is_kept_and_checked_like_a_deleted_one_and_then_expires()
    {
        _stage.Write("data/cache/token", "stale");
        _stage.Write("data/doc", "text");
        await _stage.DayAsync();
        _stage.Write("holdfast.yaml", _stage.Read("holdfast.yaml").Replace("*.tmp", "cache/", StringComparison.Ordinal));
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1h", "--to", "./back");
        Assert.Equal(["doc=text"], _stage.Tree("back"));
        Assert.Equal(["cache/token=stale", "doc=text"], _stage.Tree("one"));

        await _stage.DayAsync();
        await _stage.DayAsync();
        Assert.Empty(Directory.GetFiles(_stage.Place("one"), "token", SearchOption.AllDirectories));
        Assert.False(Directory.Exists(_stage.Place("one", "cache")));
    }
}
