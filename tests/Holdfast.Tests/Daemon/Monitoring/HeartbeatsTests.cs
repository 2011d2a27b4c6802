using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Monitoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Monitoring;

public sealed class HeartbeatsTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly List<string> _calls = [];
    private readonly Heartbeats _heartbeats;
    private bool _isDown;

    public HeartbeatsTests()
    {
        var config = new LabConfig(_lab);
        config.Change(job => job with { Heartbeat = new Secret(SecretPlace.Text, "https://monitor.example.org/id") });
        var caller = new MonitorCaller(
            new TextSecrets(),
            (call, _) =>
            {
                _calls.Add(call.Url.PathAndQuery);
                return _isDown ? throw new NotifyException("down", isPermanent: false) : Task.CompletedTask;
            },
            Log.Silent
        );
        _heartbeats = new Heartbeats(config.Config, config.ReadHealthAsync, caller, Log.Silent, _lab.Time);
    }

    public async ValueTask DisposeAsync()
    {
        await _heartbeats.DisposeAsync();
        await _lab.DisposeAsync();
    }

    [Theory]
    [InlineData(RunState.Succeeded, "/id/start /id")]
    [InlineData(RunState.Failed, "/id/start /id/fail")]
    [InlineData(RunState.Cancelled, "/id/start")]
    public async Task A_run_reports_its_start_and_its_result_also_after_a_request_failed(RunState state, string calls)
    {
        _isDown = true;
        await ReportAsync(await RunAsync() with { State = state });
        Assert.Equal(calls, string.Join(' ', _calls));
    }

    [Fact]
    public async Task A_run_whose_hook_failed_is_no_success()
    {
        await ReportAsync(await RunAsync() with { Reasons = RunReasons.HookError });
        Assert.Equal(["/id/start", "/id/fail"], _calls);
    }

    [Fact]
    public async Task The_success_of_one_destination_waits_for_the_other()
    {
        var run = await RunAsync();
        _heartbeats.Began(run);
        await ReportAsync(run);
        Assert.Equal(["/id/start"], _calls);

        _heartbeats.Ended(run, run with { State = RunState.Waiting });
        await _heartbeats.Sent;
        Assert.Equal(["/id/start", "/id"], _calls);
    }

    [Fact]
    public async Task A_success_does_not_hide_a_file_that_failed_before()
    {
        var run = await RunAsync();
        Finding[] failed =
        [
            new("failed", Severity.Error, TreePath.From("b"), "unreadable") { Store = run.Destination },
        ];
        await _lab.State.Findings.ReplaceAsync(
            run.Job,
            run.Destination,
            Scope.All,
            failed,
            run.Started,
            DaemonFixture.None
        );
        await ReportAsync(run with { WasFull = false });
        Assert.Equal(["/id/fail"], _calls);
    }

    [Fact]
    public async Task Runs_of_a_watcher_repeat_a_result_once_a_minute()
    {
        var run = await RunAsync() with { WasFull = false };
        for (var second = 0; second < 100; second++)
        {
            await ReportAsync(run);
            _lab.Time.Advance(TimeSpan.FromSeconds(1));
        }
        await ReportAsync(run with { State = RunState.Failed });
        Assert.Equal(["/id", "/id", "/id/fail"], _calls);
    }

    [Theory]
    [InlineData("/key/slug/?create=1", "/key/slug/start?create=1 /key/slug/?create=1 /key/slug/fail?create=1")]
    [InlineData(
        "/api/push/t?status=up&msg=OK&ping=",
        " /api/push/t?status=up&msg=OK /api/push/t?status=down&msg=failed"
    )]
    public void Each_kind_of_monitor_gets_the_addresses_that_it_expects(string path, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                Enum.GetValues<HeartbeatSignal>()
                    .Select(signal => Heartbeats.UrlOf(new Uri($"https://example.org{path}"), signal)?.PathAndQuery)
            )
        );

    private async Task<RunRecord> RunAsync()
    {
        await _lab.WriteAsync(_lab.Source, "a", "a");
        return await _lab.MirrorAsync();
    }

    private Task ReportAsync(RunRecord run)
    {
        _heartbeats.Began(run);
        _heartbeats.Ended(run, run);
        return _heartbeats.Sent;
    }
}
