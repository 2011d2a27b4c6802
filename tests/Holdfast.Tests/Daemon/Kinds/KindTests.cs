using Holdfast.Adapters.Files;
using Holdfast.Daemon;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Kinds;

/// <summary>The kinds of job as a process has them.</summary>
public sealed class KindTests : IAsyncDisposable
{
    private readonly TempDirectory _place = new();
    private HoldfastProcess? _process;

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        _place.Dispose();
    }

    [Theory]
    [InlineData("kind: mirror, from: data, to: other")]
    [InlineData("kind: verify, store: vault")]
    [InlineData("kind: restore-drill, store: vault")]
    [InlineData("kind: archive, from: data, to: other, min-age: 30d")]
    [InlineData("kind: replicate, shares: games, to: other")]
    [InlineData("kind: distribute, from: games, to: other")]
    public async Task A_run_shows_its_progress_and_ends(string job)
    {
        await OpenAsync(job);
        var shown = new List<string>();
        var run = await RunAsync("job", (begun, _) => shown.Add(begun.Id));
        Assert.Equal([run.Id], shown);
        Assert.NotNull((await _process!.Services.State.Runs.FindAsync(run.Id, Cancellation))!.Ended);
        Assert.Empty(_process.Services.Live.All);
    }

    [Fact]
    public async Task A_drill_in_the_empty_mount_point_of_a_disk_reports_the_store_and_no_damage()
    {
        await OpenAsync("kind: restore-drill, store: vault");
        Directory.Move(_place.Make("vault"), Path.Combine(_place.Path, "drawer"));
        _place.Make("vault");
        Assert.True(await RunAsync("job") is { State: RunState.Failed, StoreAbsent: true });
        Assert.Empty(await _process!.Services.State.Findings.OpenAsync("job", 10, Cancellation));
    }

    [Fact]
    public async Task A_command_without_a_daemon_ends_the_runs_of_a_killed_one()
    {
        await OpenAsync("kind: verify, store: vault");
        var state = _process!.Services.State;
        var killed = await RunAsync("job") with { Id = "killed", State = RunState.Running, Ended = null };
        await state.Runs.BeginAsync(killed, Cancellation);

        await _process.BeginCommandAsync(Cancellation);

        Assert.Equal(RunReasons.Interrupted, (await state.Runs.FindAsync("killed", Cancellation))!.Reasons);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private async Task OpenAsync(string job)
    {
        await File.WriteAllTextAsync(Path.Combine(_place.Make("data"), "file"), "content", Cancellation);
        var sources = new ConfigSources
        {
            File = "/etc/holdfast/holdfast.yaml",
            Text = $$"""
                stores:
                  data: { kind: local, path: {{_place.Make("data")}} }
                  vault: { kind: local, path: {{_place.Make("vault")}} }
                  other: { kind: local, path: {{_place.Make("other")}} }
                jobs:
                  backup: { kind: backup, from: data, to: vault }
                  job: { {{job}} }
                """,
            StateDirectory = Path.Combine(_place.Path, "state"),
            Paths = new SystemPathResolver(),
        };
        var config = ConfigLoader.Load(sources).Required;
        _process = HoldfastProcess.Open(config, writes: true, null, Log.Silent, TimeProvider.System, new Random(0));
        Assert.Equal(RunState.Succeeded, (await RunAsync("backup")).State);
    }

    private async Task<RunRecord> RunAsync(string job, Holdfast.Daemon.Jobs.Running.RunBegun? begun = null) =>
        Assert.Single(
            await _process!.Services.Runner.RunAsync(job, RunTrigger.Command, Scope.All, false, begun, Cancellation)
        );
}
