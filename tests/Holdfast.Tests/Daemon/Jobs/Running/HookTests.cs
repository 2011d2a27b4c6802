using Holdfast.Adapters.Files;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Jobs.Running;

/// <summary>Hooks with real programs: what they get, what becomes of a run when they fail, and whose programs are not called.</summary>
public sealed class HookTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly LabConfig _config;
    private readonly EventLog _events;
    private readonly RingSink _lines = new();
    private readonly TempDirectory _place = new();

    public HookTests()
    {
        _config = new LabConfig(_lab);
        _events = new EventLog(_lab.State.Events, Log.Silent);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _events.DisposeAsync();
        await _lab.DisposeAsync();
        _place.Dispose();
    }

    [Fact]
    [Trait("row", "N12")]
    public async Task A_run_whose_required_hook_fails_is_not_made()
    {
        var hooks = Hooks(Hook("before", "echo cannot freeze >&2; exit 7") with { Required = true });
        var made = false;
        var ended = await RunAsync(hooks, run =>
        {
            made = true;
            return run;
        });

        Assert.False(made);
        Assert.Equal((RunState.Failed, "required hook h failed: ended with exit code 7: cannot freeze"), (ended.State, ended.Message));
        Assert.Equal([EventNames.HookFailed, EventNames.SyncFailed], (await EventsAsync()).Select(one => one.Name));
    }

    [Fact]
    public async Task A_hook_that_is_not_required_fails_by_itself()
    {
        var run = await RunAsync(Hooks(Hook("before", "exit 7")), run => run with { State = RunState.Succeeded, Ended = _lab.Time.GetUtcNow(), Tally = new Tally { Creates = 1 } });
        Assert.Equal((RunState.Succeeded, "hook h (before) failed: ended with exit code 7"), (run.State, run.Message));
        var happened = Assert.Single(await EventsAsync(), one => one.Name == EventNames.HookFailed);
        Assert.Equal((EventNames.HookFailed, "warning", 7), (happened.Name, happened.Severity, happened.Data.GetProperty("exit_code").GetInt32()));
    }

    [Fact]
    public async Task What_a_hook_after_a_run_meets_is_part_of_how_the_run_ended()
    {
        var run = await RunAsync(Hooks(Hook("after", "exit 1")), run => run with { State = RunState.Succeeded, Ended = _lab.Time.GetUtcNow(), Tally = new Tally { Creates = 1 } });
        Assert.Equal("hook h (after) failed: ended with exit code 1", run.Message);
        Assert.Equal("hook h (after) failed: ended with exit code 1", (await _lab.State.Runs.FindAsync(run.Id, Cancellation))?.Message);
    }

    [Fact]
    public async Task After_an_unexpected_error_the_hooks_are_called_and_the_run_is_published_as_failed()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync(Hooks(Hook("after", "echo $HOLDFAST_STATE")), _ => throw new InvalidOperationException("a bug")));
        Assert.Equal("failed", ((string)_lines.Last(1)[0].Fields.Single(field => field.Key == "said").Value!).Trim());
        Assert.StartsWith("mirror failed: internal error: a bug (InvalidOperationException in ", Assert.Single(await EventsAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_hook_did_before_a_killed_run_is_undone()
    {
        var after = Hook("after", "echo $HOLDFAST_STATE");
        RunRecord[] killed = [Run() with { State = RunState.Failed }];

        await Hooks(after).AfterInterruptedAsync(killed);
        Assert.Empty(_lines.Last(1));
        await Hooks(after with { Name = "first", On = ["before"] }, after).AfterInterruptedAsync(killed);

        Assert.Equal("failed", ((string)Assert.Single(_lines.Last(5)).Fields.Single(field => field.Key == "said").Value!).Trim());
    }

    [Fact]
    public async Task A_hook_that_goes_on_failing_is_told_once_and_once_when_it_works_again()
    {
        var flag = Path.Combine(_place.Path, "flag");
        var hooks = Hooks(Hook("before", $"test -e {flag}"));
        for (var i = 0; i < 5; i++) await hooks.BeforeAsync(_config.Job, Run(), Cancellation);
        await File.WriteAllTextAsync(flag, "", Cancellation);
        File.SetUnixFileMode(flag, (UnixFileMode)Modes.O644);
        for (var i = 0; i < 5; i++) await hooks.BeforeAsync(_config.Job, Run(), Cancellation);
        Assert.Equal([EventNames.HookFailed, EventNames.HookCompleted], (await EventsAsync()).Select(one => one.Name));
    }

    [Fact]
    public async Task A_hook_learns_of_its_run_by_its_environment_and_its_input()
    {
        await Hooks(Hook("after", "echo $HOLDFAST_ON $HOLDFAST_JOB $HOLDFAST_RUN $HOLDFAST_SOURCE $HOLDFAST_TARGET $HOLDFAST_STATE; cat")).AfterAsync(_config.Job, Run() with { State = RunState.Partial, Message = "1 failed" });
        var said = (string)_lines.Last(1)[0].Fields.Single(field => field.Key == "said").Value!;
        Assert.StartsWith("after mirror r1 lab legacy partial\n{\"version\":1,\"on\":\"after\",\"job\":\"mirror\",\"run\":\"r1\"", said, StringComparison.Ordinal);
        Assert.Contains("\"message\":\"1 failed\"", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hook_is_called_for_its_events_and_jobs_alone_and_never_for_hooks()
    {
        var hooks = Hooks(Hook("SYNC_FAILED", "echo called") with { Jobs = ["mirror"] });
        EventRecord Happened(string name, string? job) => new() { Name = name, Severity = "info", Time = _lab.Time.GetUtcNow(), Message = "m", Job = job };
        await hooks.OnAsync(Happened("SYNC_COMPLETED", "mirror"), Cancellation);
        await hooks.OnAsync(Happened("SYNC_FAILED", "other"), Cancellation);
        await hooks.OnAsync(Happened("SYNC_FAILED", null), Cancellation);
        await hooks.OnAsync(Happened("HOOK_FAILED", "mirror"), Cancellation);
        Assert.Empty(_lines.Last(10));
        await hooks.OnAsync(Happened("SYNC_FAILED", "mirror"), Cancellation);
        Assert.Single(_lines.Last(10));
    }

    [Fact]
    public async Task What_others_could_have_put_there_is_not_called()
    {
        var program = Program("echo never");
        File.SetUnixFileMode(program, (UnixFileMode)Modes.O777);
        await Hooks(new HookConfig { Name = "h", On = ["before"], Command = [program] }).BeforeAsync(_config.Job, Run(), Cancellation);
        Assert.Contains("not run: other users can write", (await EventsAsync())[0].Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, Modes.O755, null)]
    [InlineData(1001, Modes.O755, null)]
    [InlineData(1002, Modes.O755, "belongs to user 1002")]
    [InlineData(0, Modes.O775, "other users can write")]
    [InlineData(0, 0x1ef, "other users can write")]
    public void A_program_belongs_to_root_or_to_us_and_nobody_else_may_write_it(int owner, int mode, string? problem)
    {
        var program = new ResolvedPath("/opt/h", true, [new PathStep("/opt", PathStepKind.Directory, 1, 1, 0, 0, Modes.O1777), new PathStep("/opt/h", PathStepKind.File, 1, 2, owner, 0, mode)]);
        if (problem is null) Assert.Null(ProgramTrust.Problem(program, 1001));
        else Assert.Contains(problem, ProgramTrust.Problem(program, 1001), StringComparison.Ordinal);
    }

    private async Task<RunRecord> RunAsync(HookRunner hooks, Func<RunRecord, RunRecord> body)
    {
        var options = new RunnerOptions
        {
            Hooks = hooks,
            Reporter = new RunReporter(_lab.State, _events, _lab.Time),
            Kinds = _ => new TestKind(async (run, token) =>
            {
                await run.BeginAsync(token);
                return body(run.Record);
            }),
        };
        var runner = new JobRunner(_config.Config, _lab.State, new StoreOpener(_config.Config, _lab.Time), _config.Requests, new RunIds(_lab.Time), new LiveRuns(), _lab.Time, options);
        return Assert.Single(await runner.RunAsync("mirror", RunTrigger.Schedule, Scope.All, planOnly: false, null, Cancellation));
    }

    private static RunRecord Run() => new() { Id = "r1", Job = "mirror", Kind = "mirror", Source = "lab", Destination = "legacy", Started = new DateTimeOffset(2026, 11, 21, 12, 0, 0, TimeSpan.Zero) };

    private HookConfig Hook(string on, string script) => new() { Name = "h", On = [on], Command = [Program(script)], Timeout = TimeSpan.FromSeconds(20) };

    private string Program(string script)
    {
        var program = Path.Combine(_place.Path, $"program-{_place.GetHashCode():x}-{script.GetHashCode(StringComparison.Ordinal):x}");
        File.WriteAllText(program, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(program, (UnixFileMode)Modes.O755);
        return program;
    }

    // As root a program runs as nobody, who must be able to reach it.
    private HookRunner Hooks(params HookConfig[] hooks)
    {
        File.SetUnixFileMode(_place.Path, (UnixFileMode)Modes.O755);
        var accounts = new SystemAccounts();
        var paths = new SystemPathResolver();
        var secrets = new SecretReader(paths, _ => null, false, TimeProvider.System);
        var self = new HookIdentity(accounts.UserId(Environment.UserName) ?? 0, Environment.IsPrivilegedProcess);
        return new HookRunner(_config.Config with { Hooks = hooks }, new HookCaller(paths, accounts, secrets, self, TimeProvider.System), _events, _lab.State.Findings, new Log(_lab.Time, LogLevel.Info, _lines), TimeProvider.System);
    }

    private async Task<IReadOnlyList<EventRecord>> EventsAsync()
    {
        await _events.FlushAsync();
        return [.. (await _lab.State.Events.ReadAfterAsync(0, EventFilter.All, 100, Cancellation)).Select(EventRecords.Of)];
    }
}
