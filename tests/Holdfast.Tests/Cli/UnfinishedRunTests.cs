using Holdfast.Adapters.Stores.Local;
using Holdfast.Contracts;
using Holdfast.Engine.Recording;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>The last run has changed a backup, and has not written its catalog.</summary>
[Trait("row", "N7")]
public sealed class UnfinishedRunTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task Files_that_runs_replace_after_the_catalog_was_read_are_those_of_the_snapshot()
    {
        // A deleted file makes the restore say something before it begins.
        await SaveAsync("mail", "gone");
        File.Delete(_stage.Place("data/gone"));
        await _stage.DayAsync();
        var saved = _stage.Tree("data");
        using var output = new ActingWriter(() => SaveAsync("mail", "later").GetAwaiter().GetResult());

        var restore = _stage.TryAsync(output, "restore", "--backup", _stage.Place("one"), "--to", "./back");
        await Eventually.PollAsync(
            () =>
            {
                if (output.ToString().Contains("trying them again", StringComparison.Ordinal))
                    _stage.Time.Advance(TimeSpan.FromSeconds(1));
                return Task.FromResult(restore.IsCompleted);
            },
            isDone => isDone,
            _ => "the end of the restore"
        );

        Assert.Equal(ExitCode.Done, (await restore).Code);
        Assert.Contains("trying them again", output.ToString(), StringComparison.Ordinal);
        Assert.Equal(saved, _stage.Tree("back"));
    }

    [Theory]
    [InlineData("file", "directory")]
    [InlineData("directory", "file")]
    [InlineData("link", "file")]
    [InlineData("file", "link")]
    [InlineData("link", "directory")]
    [Trait("lane", "slow")]
    public async Task What_a_lost_run_put_in_the_place_of_an_entry_is_no_conflict(string before, string after)
    {
        _stage.Write("data/a", "stays");
        _stage.Write("data/b", "stays");
        Make(before, "1");
        await _stage.DayAsync();
        Make(after, "22");
        await RunWithoutCatalogAsync();
        Directory.Delete(_stage.Place("state"), true);
        Directory.Delete(_stage.Place("data"), true);
        Directory.CreateDirectory(_stage.Place("data"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--from", "one", "--at", "1");
        // Without the target of the later link, the run to the other store would ask whether the source is outdated.
        _stage.Write("data/22", "22");
        Make(before, "333");

        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./last");
        Assert.Equal(_stage.Tree("data"), _stage.Tree("last"));
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./first");
        Assert.Equal("1", _stage.Read(before == "directory" ? "first/name/inner" : "first/name"));
    }

    [Fact]
    public async Task Deleted_files_that_a_lost_retention_moved_to_the_trash_come_back()
    {
        _stage.Configure("keep: { days: 30, deleted: 2d }");
        await SaveAsync("stays", "old");
        var saved = _stage.Tree("data");
        File.Delete(_stage.Place("data/old"));
        await _stage.DayAsync();
        _stage.Time.Advance(TimeSpan.FromDays(2));
        await RunWithoutCatalogAsync();
        Assert.False(File.Exists(_stage.Place("one/old")));
        Directory.Delete(_stage.Place("state"), true);

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--everything", "--to", "./all");
        await SaveAsync("old");
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "2", "--to", "./first");

        Assert.Equal(saved, _stage.Tree("all"));
        Assert.Equal(saved, _stage.Tree("first"));
    }

    [Fact]
    public async Task A_restore_gives_the_last_snapshot_while_a_run_has_the_lock()
    {
        _stage.Write("data/file", "first");
        await _stage.DayAsync();
        _stage.Write("data/file", "second");
        await RunWithoutCatalogAsync();

        await using (var store = LocalStore.Open("one", _stage.Place("one"), new LocalStoreOptions { Writable = true }))
        await using (await store.TryLockAsync(TestContext.Current.CancellationToken))
            await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./back");

        Assert.Equal(["file=first"], _stage.Tree("back"));
        await _stage.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--to", "./later");
    }

    [Fact]
    public async Task A_restore_gives_the_snapshot_that_it_chose_although_the_catalog_grows_meanwhile()
    {
        _stage.Write("data/file", "first");
        _stage.Write("data/deleted", "");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/deleted"));
        await _stage.DayAsync();
        _stage.Write("data/file", "second");
        var hidden = await RunWithoutCatalogAsync();
        // The restore mentions deleted files after it has read the catalog, and before it reads the files.
        using var output = new ActingWriter(() => hidden.ForEach(file => File.WriteAllBytes(file.Path, file.Content)));

        var (code, told) = await _stage.TryAsync(output, "restore", "--backup", "one", "--to", "./back");

        Assert.True(code == ExitCode.Done, told);
        Assert.Contains("was saving changes meanwhile", told, StringComparison.Ordinal);
        Assert.Equal(["file=first"], _stage.Tree("back"));
    }

    private void Make(string kind, string content)
    {
        var path = _stage.Place("data/name");
        if (Directory.Exists(path))
            Directory.Delete(path, true);
        File.Delete(path);
        _stage.Write(
            kind switch
            {
                "file" => "data/name",
                "link" => $"data/{content}",
                _ => "data/name/inner",
            },
            content
        );
        if (kind == "link")
            File.CreateSymbolicLink(path, content).LastWriteTimeUtc = _stage.Time.GetUtcNow().UtcDateTime;
    }

    // Returns the files of the catalog that it takes away.
    private async Task<List<(string Path, byte[] Content)>> RunWithoutCatalogAsync()
    {
        var written = CatalogFiles();
        await _stage.DayAsync();
        var heads = Directory.GetFiles(_stage.Place("one/.holdfast/writers"), "*" + CatalogHead.Suffix);
        var added = CatalogFiles()
            .Except(written)
            .Concat(heads)
            .Select(path => (path, File.ReadAllBytes(path)))
            .ToList();
        added.ForEach(file => File.Delete(file.path));
        return added;
    }

    private string[] CatalogFiles() =>
        Directory.GetFiles(_stage.Place("one/.holdfast"), "*.gz", SearchOption.AllDirectories);

    private async Task SaveAsync(params string[] files)
    {
        foreach (var file in files)
        {
            _stage.Write($"data/{file}", $"saved at {_stage.Time.GetUtcNow():O}");
            await _stage.DayAsync();
        }
    }

    private sealed class ActingWriter(Action onFirstLine) : StringWriter
    {
        private Action? _action = onFirstLine;

        public override void Write(string? value)
        {
            Interlocked.Exchange(ref _action, null)?.Invoke();
            base.Write(value);
        }
    }
}
