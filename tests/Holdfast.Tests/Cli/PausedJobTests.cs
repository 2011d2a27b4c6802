using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>The crontab of an old system does not run imported jobs before their plans were seen.</summary>
[Trait("row", "L13")]
public sealed class PausedJobTests
{
    [Fact]
    public async Task A_paused_job_that_has_never_run_is_left_out_by_the_old_flag()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/f", "content");
        await stage.RunAsync(ExitCode.Done, "pause", "backup");

        Assert.Contains("it is paused", await stage.RunAsync(ExitCode.Failed, "--once"), StringComparison.Ordinal);
        Assert.Empty(stage.Tree("one"));

        await stage.RunAsync(ExitCode.Done, "run");
        await stage.RunAsync(ExitCode.Done, "--once");
    }
}
