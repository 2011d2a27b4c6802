using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>What expires is in the catalog when the command ends.</summary>
[Trait("row", "N13")]
[Trait("lane", "slow")]
public sealed class ExpiredCatalogTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("kind: backup, keep: { days: 2 }")]
    [InlineData("kind: mirror, trash: { keep: 2d }")]
    public async Task A_backup_does_not_offer_snapshots_that_the_last_run_let_expire(string job)
    {
        _stage.Write(
            "holdfast.yaml",
            $$"""
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { backup: { from: data, to: one, {{job}} } }
            """
        );
        foreach (var days in new[] { 0, 0, 5 })
        {
            _stage.Time.Advance(TimeSpan.FromDays(days));
            _stage.Write("data/doc", $"{_stage.Time.GetUtcNow():O}");
            await _stage.DayAsync();
        }

        var rows = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "--backup", "one", "--json"));

        var exact = rows.Where(row => row.GetProperty("state").GetString() == "exact");
        Assert.Equal([3, 2], exact.Select(row => row.GetProperty("number").GetInt32()));
        await _stage.RunAsync(ExitCode.Done, "verify", "--backup", "one");
    }
}
