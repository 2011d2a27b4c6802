using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>The backup of a file server that has the backup of a laptop.</summary>
[Trait("row", "L13")]
public sealed class InnerBackupTests : IDisposable
{
    private readonly BackupFixture _server = new("");
    private readonly BackupFixture _laptop = new("");

    public InnerBackupTests()
    {
        Directory.CreateDirectory(_server.Place("data/laptop"));
        var config = _laptop.Read("holdfast.yaml");
        _laptop.Write(
            "holdfast.yaml",
            config.Replace(_laptop.Place("one"), _server.Place("data/laptop"), StringComparison.Ordinal)
        );
    }

    public void Dispose()
    {
        _server.Dispose();
        _laptop.Dispose();
    }

    [Fact]
    public async Task It_comes_back_with_its_snapshots_and_is_continued()
    {
        await SaveAsync("first");
        await SaveAsync("second");
        await _server.RunAsync(ExitCode.Done, "verify", "--read");
        Directory.Delete(_server.Place("data/laptop"), recursive: true);

        await _server.RunAsync(ExitCode.Done, "restore", "data:laptop", "--at", "last");

        await _server.RunAsync(ExitCode.Done, "restore", "--backup", "data/laptop", "--at", "1", "--to", "./back");
        Assert.Equal(["thesis=first"], _server.Tree("back"));
        await SaveAsync("third");
        await _laptop.RunAsync(ExitCode.Done, "verify", "--read");
    }

    [Fact]
    public async Task A_restore_leaves_the_catalog_that_is_in_use()
    {
        await SaveAsync("first");
        _laptop.Write("data/later", "later");
        await _laptop.DayAsync();

        var output = await _server.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--force");

        Assert.Contains("laptop/.holdfast: kept", output, StringComparison.Ordinal);
        await _server.RunAsync(ExitCode.Done, "restore", "--backup", "data/laptop", "--to", "./back");
        Assert.Equal(["later=later", "thesis=first"], _server.Tree("back"));
    }

    private async Task SaveAsync(string content)
    {
        _laptop.Write("data/thesis", content);
        await _laptop.DayAsync();
        await _server.DayAsync();
    }
}
