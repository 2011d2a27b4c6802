using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What a backup must still know after its state was lost on a bad day.</summary>
[Trait("row", "L13")]
public sealed class NewStateTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public NewStateTests() =>
        File.WriteAllText(
            _stage.Place("holdfast.yaml"),
            """
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { kind: backup, from: data, to: one, keep: { days: 2 } } }
            """
        );

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task The_versions_before_a_mass_change_stay_until_it_is_approved()
    {
        await OverwriteEverythingAsync();
        _stage.Write("data/more", "1");
        await AskAsync();
        LoseState();

        var question = "";
        for (var day = 0; day < 5; day++)
            question = await AskAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--at", "1", "--to", "./back");
        Assert.Equal("good", _stage.Read("back/f7"));
        await _stage.RunAsync(ExitCode.Done, "approve", question);
        await _stage.DayAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_approved_mass_change_is_not_asked_about_again(bool isApprovedByNewState)
    {
        var question = await OverwriteEverythingAsync();
        if (isApprovedByNewState)
        {
            LoseState();
            await AskAsync();
        }
        await _stage.RunAsync(ExitCode.Done, "approve", question);
        LoseState();

        Assert.Equal(ExitCode.Done, (await _stage.TryAsync("run")).Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_catalog_replaces_one_of_which_nothing_can_be_read(bool isVerified)
    {
        _stage.Write("data/deleted", "0");
        for (var i = 0; i < 3; i++)
        {
            _stage.Write("data/a", $"{i}");
            await _stage.DayAsync();
        }
        foreach (var file in Directory.GetFiles(_stage.Place("one/.holdfast"), "*.gz", SearchOption.AllDirectories))
            File.WriteAllText(file, "");
        LoseState();
        File.Delete(_stage.Place("data/deleted"));
        _stage.Write("data/a", "new");
        await _stage.TryAsync("run");
        if (isVerified)
            await _stage.TryAsync("verify", "--read");
        LoseState();

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./back");

        Assert.Equal(["a=new"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_file_that_is_moved_back_after_a_restore_is_no_older_state()
    {
        _stage.Write("data/inbox/first", "hello");
        _stage.Write("data/trash/second", "goodbye");
        await _stage.DayAsync();
        File.Move(_stage.Place("data/inbox/first"), _stage.Place("data/trash/first"));
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data"), recursive: true);
        LoseState();
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--in-place");
        File.Move(_stage.Place("data/trash/first"), _stage.Place("data/inbox/first"));

        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./back");
        Assert.Equal(["inbox/first=hello", "trash/second=goodbye"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_restore_names_the_mass_change_that_its_snapshot_has()
    {
        var run = await OverwriteEverythingAsync();
        LoseState();

        var after = await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "./one", "--to", "./after");
        var before = await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", "./before");

        Assert.Contains($"run {run} saved a mass change", after, StringComparison.Ordinal);
        Assert.DoesNotContain("mass change", before, StringComparison.Ordinal);
    }

    private void LoseState() => Directory.Delete(_stage.Place("state"), recursive: true);

    private async Task<string> OverwriteEverythingAsync()
    {
        for (var i = 0; i < 60; i++)
            _stage.Write($"data/f{i}", "good");
        await _stage.DayAsync();
        for (var i = 0; i < 60; i++)
            _stage.Write($"data/f{i}", "encrypted");
        return await AskAsync();
    }

    private async Task<string> AskAsync()
    {
        var output = await _stage.RunAsync(ExitCode.Refused, "run", "--json");
        _stage.Time.Advance(TimeSpan.FromDays(1));
        return BackupFixture.Rows(output)[0].GetProperty("id").GetString()!;
    }
}
