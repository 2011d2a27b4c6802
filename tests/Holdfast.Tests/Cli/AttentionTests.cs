using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What runs and plans say of files that they leave alone.</summary>
[Trait("row", "N1")]
public sealed class AttentionTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_run_that_skips_files_does_not_look_like_one_with_nothing_to_do()
    {
        Configure("kind: mirror");
        _stage.Write("one/a", "first");
        Assert.DoesNotContain("attention", await _stage.RunAsync(ExitCode.Done, "run", "job"), StringComparison.Ordinal);
        _stage.Write("two/a", "edited there");
        _stage.Write("one/a", "new here");

        var planned = await _stage.RunAsync(ExitCode.Done, "plan", "job");
        Assert.Contains("warning  two:a: skipped: the copy was changed since this job wrote it (conflict)", planned, StringComparison.Ordinal);
        Assert.Contains("the copy was changed since this job wrote it", await _stage.RunAsync(ExitCode.Done, "run", "job"), StringComparison.Ordinal);
        _stage.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Contains("1 finding needs attention: holdfast findings", await _stage.RunAsync(ExitCode.Done, "run", "job"), StringComparison.Ordinal);
        var row = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "run", "job", "--json"))[0];
        Assert.Equal(("succeeded", 1), (row.GetProperty("state").GetString(), row.GetProperty("warnings").GetInt32()));

        await _stage.RunAsync(ExitCode.Done, "findings", "ack", "1");
        foreach (var command in new[] { "plan", "run" })
        {
            var told = await _stage.RunAsync(ExitCode.Done, command, "job");
            Assert.DoesNotContain("attention", told, StringComparison.Ordinal);
            Assert.DoesNotContain("warning", told, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_plan_names_the_first_of_many_files_that_it_skips()
    {
        Configure("kind: mirror");
        for (var i = 0; i < 12; i++)
        {
            _stage.Write($"one/{i}/a", "mine");
            _stage.Write($"two/{i}/a", "of others");
        }
        Assert.Contains("2 more findings need attention", await _stage.RunAsync(ExitCode.Done, "plan", "job"), StringComparison.Ordinal);
        Assert.Contains("7 more findings need attention", await _stage.RunAsync(ExitCode.Done, "run", "job"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kind: copy", "a copy job deletes nothing: delete it there yourself, or use 'kind: mirror' with 'extraneous: delete'")]
    [InlineData("kind: mirror", "set 'extraneous: delete' to delete it there too")]
    public async Task A_job_is_advised_to_use_a_setting_that_it_has(string kind, string advice)
    {
        Configure(kind);
        _stage.Write("one/a", "first");
        _stage.Write("one/b", "second");
        await _stage.RunAsync(ExitCode.Done, "run", "job");
        File.Delete(_stage.Place("one", "b"));
        await _stage.RunAsync(ExitCode.Done, "run", "job");

        Assert.Contains($"({advice}", await _stage.RunAsync(ExitCode.Done, "findings"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_is_excluded_now_is_not_called_deleted()
    {
        Configure("kind: mirror");
        _stage.Write("one/a", "first");
        _stage.Write("one/b", "second");
        await _stage.RunAsync(ExitCode.Done, "run", "job");
        Configure("kind: mirror, exclude: b");

        Assert.Contains("gone from both sides, or excluded", await _stage.RunAsync(ExitCode.Done, "plan", "job"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_plan_that_was_applied_is_called_applied()
    {
        Configure("kind: mirror");
        _stage.Write("one/a", "first");
        await _stage.RunAsync(ExitCode.Done, "plan", "job", "-o", "plan.jsonl");
        await _stage.RunAsync(ExitCode.Done, "apply", "plan.jsonl");

        var told = await _stage.RunAsync(ExitCode.PlanOutdated, "apply", "plan.jsonl");
        Assert.Matches("this plan was already applied: run [0-9a-f-]+, succeeded", told);
        Assert.DoesNotContain("operations", told, StringComparison.Ordinal);
    }

    private void Configure(string job) =>
        _stage.Write("holdfast.yaml", $"stores: {{ one: {{ kind: local, path: one }}, two: {{ kind: local, path: two }} }}\njobs: {{ job: {{ {job}, from: one, to: two }} }}\n");
}
