using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A restore takes the newest copy, also if its runs did not succeed. The disk "one" is away at times.</summary>
[Trait("row", "L13")]
public sealed class NewestCopyTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 30, deleted: 90d }");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("data:docs", true, ExitCode.Failed)]
    [InlineData("data:docs/thesis", true, ExitCode.Done)]
    [InlineData("data:docs/thesis", false, ExitCode.Done)]
    [InlineData("data:.", false, ExitCode.Failed)]
    public async Task A_run_that_failed_for_another_file_counts(string path, bool isLast, ExitCode exit)
    {
        await SaveDraftAsync();
        _stage.Write("data/docs/thesis", "final");
        Block("two", "image");
        await RunWithoutAsync("one", "partial");
        File.Delete(_stage.Place("data/docs/thesis"));

        await _stage.RunAsync(exit, ["restore", path, .. isLast ? ["--at", "last"] : Array.Empty<string>()]);

        Assert.Equal("final", _stage.Read("data/docs/thesis"));
    }

    [Fact]
    public async Task A_run_that_waits_for_approval_counts()
    {
        _stage.Write("data/film", new string('x', 30_000_000));
        await SaveDraftAsync();
        File.Delete(_stage.Place("data/film"));
        _stage.Write("data/docs/thesis", "final");
        await RunWithoutAsync("one", "needs approval");
        File.Delete(_stage.Place("data/docs/thesis"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:docs/thesis");

        Assert.Equal("final", _stage.Read("data/docs/thesis"));
    }

    [Fact]
    public async Task A_file_that_the_newest_copy_lacks_is_an_error()
    {
        await SaveDraftAsync();
        Block("two", "docs/figure");
        _stage.Write("data/docs/thesis", "final");
        await RunWithoutAsync("one", "partial");
        Directory.Delete(_stage.Place("data/docs"), recursive: true);

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:docs");

        Assert.Equal("final", _stage.Read("data/docs/thesis"));
        Assert.Contains("did not save docs/figure", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_older_copy_with_a_later_state_of_a_file_is_named()
    {
        await SaveDraftAsync();
        _stage.Write("data/docs/thesis", "final");
        await RunWithoutAsync("two", "succeeded");
        File.Delete(_stage.Place("two/docs/thesis"));
        _stage.Write("two/docs/thesis/in-the-way", "of another program");
        await RunWithoutAsync("one", "partial");
        Directory.Delete(_stage.Place("data/docs"), recursive: true);

        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "data:docs");

        Assert.Contains("add '--from one'", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_old_disk_does_not_pass_for_a_time_whose_snapshot_has_expired()
    {
        _stage.Configure("keep: { last: 1 }");
        await SaveDraftAsync();
        foreach (var day in new[] { "tuesday", "wednesday", "thursday", "friday" })
        {
            _stage.Write("data/docs/thesis", day);
            await RunWithoutAsync("one", "succeeded");
        }

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "data:docs", "--at", "3d", "--to", "./back");

        Assert.Contains("this is snapshot 2 of 2026-11-02", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task References_are_packed_while_a_deletion_waits_for_approval()
    {
        _stage.Write("data/film", new string('x', 30_000_000));
        _stage.Write("data/site.git/refs/heads/main", "old");
        await SaveDraftAsync();
        File.Delete(_stage.Place("data/film"));
        await _stage.RunAsync(ExitCode.Refused, "run", "backup");
        File.Delete(_stage.Place("data/site.git/refs/heads/main"));
        _stage.Write("data/site.git/packed-refs", "# pack-refs with: peeled\nnew refs/heads/main\n");

        await _stage.RunAsync(ExitCode.Refused, "run", "backup");

        Assert.True(File.Exists(_stage.Place("two/site.git/packed-refs")));
    }

    // The last complete run is that to "one".
    private async Task SaveDraftAsync()
    {
        foreach (var name in new[] { "thesis", "notes", "sources" })
            _stage.Write($"data/docs/{name}", "draft");
        await _stage.DayAsync();
        _stage.Write("data/list", "new");
        await RunWithoutAsync("two", "succeeded");
    }

    private void Block(string store, string path)
    {
        _stage.Write($"data/{path}", "cannot be saved");
        _stage.Write($"{store}/{path}/in-the-way", "of another program");
    }

    private async Task RunWithoutAsync(string store, string result)
    {
        Directory.Move(_stage.Place(store), _stage.Place("away"));
        var told = await _stage.RunAsync(null, "run", "backup");
        Directory.Move(_stage.Place("away"), _stage.Place(store));
        _stage.Time.Advance(TimeSpan.FromDays(1));
        Assert.Contains(result, told, StringComparison.Ordinal);
    }
}
