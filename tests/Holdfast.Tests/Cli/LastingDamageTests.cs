using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Checks reach all damage in time, and do not forget it.</summary>
[Trait("row", "N3")]
public sealed class LastingDamageTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_drill_tries_again_what_failed_before()
    {
        _stage.Configure("", jobs: "  drill: { kind: restore-drill, store: one, sample: 100 }");
        _stage.Write("data/rotten", "content");
        foreach (var name in Enumerable.Range(0, 40))
            _stage.Write($"data/{name}", "intact");
        await _stage.DayAsync();
        Rot("one/rotten");
        await _stage.RunAsync(ExitCode.Failed, "run", "drill");
        _stage.Configure("", jobs: "  drill: { kind: restore-drill, store: one, sample: 1 }");

        await _stage.RunAsync(ExitCode.Failed, "run", "drill");
        await _stage.RunAsync(ExitCode.Failed, "run", "drill");
    }

    [Fact]
    public async Task A_check_that_runs_every_other_day_reads_both_halves()
    {
        _stage.Configure("", jobs: "  check: { kind: verify, from: data, to: one, read: 50% }");
        var names = Enumerable.Range(0, 10).Select(number => $"file-{number}").ToList();
        names.ForEach(name => _stage.Write($"data/{name}", "content"));
        await _stage.DayAsync();
        names.ForEach(name => Rot($"one/{name}"));

        for (var check = 0; check < 2; check++)
        {
            await _stage.TryAsync("run", "check");
            _stage.Time.Advance(TimeSpan.FromDays(2));
        }

        var (_, findings) = await _stage.TryAsync("findings", "--json");
        Assert.All(names, name => Assert.Contains(name, findings, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_copy_that_was_lost_before_its_file_changed_is_reported_and_fails_a_pinned_snapshot()
    {
        _stage.Write("data/thesis", "first");
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "pin", "one", "1");
        File.Delete(_stage.Place("one/thesis"));
        _stage.Write("data/thesis", "second one");

        await _stage.TryAsync("run");
        await _stage.TryAsync("run");

        Assert.Contains("earlier snapshots", (await _stage.TryAsync("findings")).Told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Failed, "verify", "--backup", "./one");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_check_repairs_such_a_version_from_another_store(bool becomesLink)
    {
        _stage.Write("data/thesis", "first");
        await _stage.DayAsync();
        File.Delete(_stage.Place("one/thesis"));
        File.Delete(_stage.Place("data/thesis"));
        if (becomesLink)
            File.CreateSymbolicLink(_stage.Place("data/thesis"), "elsewhere");
        else
            _stage.Write("data/thesis", "second one");
        await _stage.TryAsync("run");

        Assert.Contains("repaired from two", (await _stage.TryAsync("verify")).Told, StringComparison.Ordinal);

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "./one", "--at", "1", "--to", "./back");
        Assert.Equal(["thesis=first"], _stage.Tree("back"));
    }

    // With the same size and time.
    private void Rot(string path)
    {
        var time = File.GetLastWriteTimeUtc(_stage.Place(path));
        File.WriteAllText(_stage.Place(path), "CONTENT");
        File.SetLastWriteTimeUtc(_stage.Place(path), time);
    }
}
