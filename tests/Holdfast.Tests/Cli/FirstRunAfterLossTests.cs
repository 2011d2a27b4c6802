using System.Text.RegularExpressions;
using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A machine is lost. The new one has another state, and its source and configuration may be wrong.</summary>
[Trait("row", "N13")]
public sealed partial class FirstRunAfterLossTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public FirstRunAfterLossTests() => Configure("kind: backup");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task The_advised_restore_leaves_out_files_that_had_been_deleted()
    {
        _stage.Write("data/kept", "stays");
        _stage.Write("data/deleted", "goes");
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/deleted"));
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/kept"));
        LoseState();

        await FollowAsync(await _stage.RunAsync(ExitCode.Refused, "run"));

        Assert.Equal(["kept=stays"], _stage.Tree("data"));
    }

    private void LoseState() => Directory.Delete(_stage.Place("state"), true);

    private void Configure(string job, string name = "backup") =>
        File.WriteAllText(
            _stage.Place("holdfast.yaml"),
            $$"""
            stores: { data: { kind: local, path: data }, one: { kind: local, path: one } }
            jobs: { {{name}}: { from: data, to: one, {{job}} } }
            """
        );

    private Task<string> FollowAsync(string advice) =>
        _stage.RunAsync(ExitCode.Done, Command().Match(advice).Groups[1].Value.Split(' '));

    [GeneratedRegex("run: holdfast ((?:restore|pin) [a-z:. -]*[a-z])")]
    private static partial Regex Command();
}
