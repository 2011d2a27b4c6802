using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A backup whose state directory was lost: the places it carries to tell what they hold.</summary>
public sealed class LostStateTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 10 }");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task What_stood_at_a_moment_comes_back_before_any_other_run()
    {
        _stage.Write("data/f.txt", "good");
        await _stage.DayAsync();
        var then = _stage.Time.GetUtcNow().AddHours(-1);
        _stage.Write("data/f.txt", "spoilt since");
        await _stage.DayAsync();
        LoseState();

        await _stage.RunAsync(ExitCode.Done, "restore", "one:f.txt", "--at", then.ToString("o"), "--to", "./back");
        Assert.Equal(["f.txt=good"], _stage.Tree("back"));
        // The state that the first command made knows nothing of the store, and is only read by the next one.
        await _stage.RunAsync(ExitCode.Done, "restore", "two:f.txt", "--at", then.ToString("o"), "--to", "./again");
        Assert.Equal(["f.txt=good"], _stage.Tree("again"));
        await _stage.RunAsync(ExitCode.Done, "restore", "one:f.txt", "--at", then.ToString("o"));
        Assert.Equal("good", _stage.Read("one/f.txt"));
    }

    [Fact]
    public async Task A_moment_before_the_records_begin_is_refused()
    {
        _stage.Write("data/f.txt", "good");
        await _stage.DayAsync();
        var then = _stage.Time.GetUtcNow().AddHours(-1);
        _stage.Write("data/f.txt", "spoilt since");
        await _stage.DayAsync();
        LoseState();
        foreach (var store in new[] { "one", "two" })
        {
            foreach (var folder in Directory.GetDirectories(_stage.Place(store, ".holdfast"), "catalog*"))
                Directory.Delete(folder, recursive: true);
        }

        Assert.Contains("it has no records", await _stage.RunAsync(ExitCode.Usage, "restore", "one:f.txt", "--at", then.ToString("o"), "--to", "./back"), StringComparison.Ordinal);
        await _stage.DayAsync();
        Assert.Contains("its records start at", await _stage.RunAsync(ExitCode.Usage, "restore", "one:f.txt", "--at", then.ToString("o"), "--to", "./back"), StringComparison.Ordinal);
        Assert.Empty(_stage.Tree("back"));
    }

    [Fact]
    public async Task Versions_are_kept_and_let_go_as_if_nothing_had_been_lost()
    {
        foreach (var text in new[] { "first", "second one", "third, longest" })
        {
            _stage.Write("data/f.txt", text);
            await _stage.DayAsync();
        }
        LoseState();

        await _stage.DayAsync();
        Assert.Equal(2, Kept());
        for (var day = 0; day < 10; day++) await _stage.DayAsync();
        Assert.Equal(0, Kept());
        Assert.Equal("third, longest", _stage.Read("one/f.txt"));
    }

    [Fact]
    public async Task What_a_store_holds_is_known_before_the_next_run()
    {
        _stage.Write("data/f.txt", "good");
        await _stage.DayAsync();
        _stage.Write("data/f.txt", "better, and longer");
        await _stage.DayAsync();
        LoseState();

        for (var isStateThere = 0; isStateThere < 2; isStateThere++)
        {
            Assert.Contains("f.txt", await _stage.RunAsync(ExitCode.Done, "ls", "one:"), StringComparison.Ordinal);
            Assert.Contains("f.txt", await _stage.RunAsync(ExitCode.Done, "ls", "data:"), StringComparison.Ordinal);
            Assert.Single(BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "versions", "one:f.txt", "--json")), row => row.GetProperty("state").GetString() == "trash" && row.GetProperty("store").GetString() == "one");
            Assert.Equal(4, BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "history", "--json")).Length);
        }
    }

    [Fact]
    public async Task After_an_older_state_was_restored_the_versions_made_since_are_known()
    {
        _stage.Write("data/f.txt", "good");
        await _stage.DayAsync();
        CopyState("state", "older");
        _stage.Write("data/f.txt", "better, and longer");
        await _stage.DayAsync();
        var then = _stage.Time.GetUtcNow().AddHours(-1);
        _stage.Write("data/f.txt", "spoilt since, and longer still");
        await _stage.DayAsync();
        LoseState();
        CopyState("older", "state");

        await _stage.RunAsync(ExitCode.Done, "restore", "one:f.txt", "--at", then.ToString("o"), "--to", "./back");
        Assert.Equal(["f.txt=better, and longer"], _stage.Tree("back"));
        foreach (var store in new[] { "one", "two" }) await _stage.RunAsync(ExitCode.Done, "stores", "take-over", store);
        Assert.Equal(2, await VersionsAsync());
        await _stage.DayAsync();
        Assert.Equal(2, await VersionsAsync());

        async Task<int> VersionsAsync() => BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "versions", "one:f.txt", "--json")).Count(row => row.GetProperty("state").GetString() == "trash" && row.GetProperty("store").GetString() == "one");
    }

    private int Kept() => Directory.GetFiles(_stage.Place("one", ".holdfast", "trash"), "f.txt", SearchOption.AllDirectories).Length;

    private void LoseState() => Directory.Delete(_stage.Place("state"), recursive: true);

    private void CopyState(string from, string to)
    {
        Directory.CreateDirectory(_stage.Place(to), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        foreach (var file in Directory.GetFiles(_stage.Place(from), "*.db*")) File.WriteAllBytes(_stage.Place(to, Path.GetFileName(file)), File.ReadAllBytes(file));
    }
}
