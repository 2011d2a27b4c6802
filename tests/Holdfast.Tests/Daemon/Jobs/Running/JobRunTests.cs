using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Jobs.Running;

/// <summary>What holds for the runs of every kind of job.</summary>
public sealed class JobRunTests : IAsyncDisposable
{
    private static readonly Tally SomeDone = new() { Done = 3 };
    private readonly TempDirectory _place = new();
    private readonly TestTime _time = new();
    private readonly SqliteStateDb _state;
    private readonly HoldfastConfig _config;
    private readonly StoreOpener _stores;
    private readonly JobRunner _runner;
    private Func<JobRun, CancellationToken, Task<RunRecord>> _work = (run, _) => Task.FromResult(run.Record);

    public JobRunTests()
    {
        _state = SqliteStateDb.Open(In("state"));
        _config = new HoldfastConfig
        {
            File = In("holdfast.yaml"),
            StateDirectory = In("state"),
            Stores =
            [
                new StoreConfig
                {
                    Name = "usb",
                    Kind = "local",
                    Path = _place.Make("usb"),
                    Removable = true,
                },
            ],
            Jobs =
            [
                new JobConfig
                {
                    Name = "job",
                    Kind = JobKind.Orphans,
                    Store = "usb",
                },
            ],
        };
        _stores = new StoreOpener(_config, _time);
        var requests = new JobRequests(_config, new SystemAccounts(), _time);
        var options = new RunnerOptions { Kinds = _ => new TestKind((run, token) => _work(run, token)) };
        _runner = new JobRunner(_config, _state, _stores, requests, new RunIds(_time), new LiveRuns(), _time, options);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    [Fact]
    public async Task A_cancelled_run_is_recorded_with_its_counts_and_is_no_failure_of_its_job()
    {
        using var cancel = new CancellationTokenSource();
        Work(run =>
        {
            run.Lifecycle.Run = run.Record with { Tally = SomeDone };
            cancel.Cancel();
            throw new OperationCanceledException(cancel.Token);
        });

        var runs = await _runner.RunAsync("job", RunTrigger.Schedule, Scope.All, planOnly: false, null, cancel.Token);

        Assert.True(
            Assert.Single(await RecordedAsync()) is { State: RunState.Cancelled, Tally.Done: 3, Ended: not null }
        );
        Assert.True(new ScheduledRunner(_runner, _config, Log.Silent, _time).End(runs).WasCancelled);
    }

    [Fact]
    public async Task A_failed_run_keeps_its_counts_and_gives_up_its_lock()
    {
        Work(run =>
        {
            run.Lifecycle.Run = run.Record with { Tally = SomeDone };
            throw new StoreException("usb", TreePath.Root, StoreFault.Other, "broken");
        });
        await RunAsync();
        Assert.True(Assert.Single(await RecordedAsync()) is { State: RunState.Failed, Tally.Done: 3 });

        Work(run => run.Record with { State = RunState.Succeeded });
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unexpected_error_is_recorded_and_thrown(bool hasBegun)
    {
        if (hasBegun)
            Work(_ => throw new IOException("no space"));
        else
            _work = (_, _) => throw new IOException("no space");
        await Assert.ThrowsAsync<IOException>(RunAsync);
        var recorded = Assert.Single(await RecordedAsync());
        Assert.Equal((RunState.Failed, "no space"), (recorded.State, recorded.Message));
    }

    [Fact]
    public async Task A_run_to_an_absent_removable_store_waits_and_is_not_recorded()
    {
        Work(run => run.Record with { State = RunState.Succeeded });
        Directory.Delete(In("usb"));
        Assert.Equal(RunState.Waiting, (await RunAsync()).State);
        Assert.Empty(await RecordedAsync());
    }

    [Fact]
    public async Task An_approval_that_cannot_begin_leaves_the_question_open()
    {
        var asked = await AskAsync();
        Directory.Move(In("usb"), In("drawer"));
        await Assert.ThrowsAsync<StoreException>(() => _runner.ApproveAsync(null, asked, null, Cancellation));
        Assert.Equal(RunState.Refused, Assert.Single(await RecordedAsync()).State);
    }

    [Fact]
    public async Task An_approval_gets_the_plan_of_a_repeated_question_and_answers_all_of_its_runs()
    {
        var (first, _) = (await AskAsync(), await AskAsync());
        Assert.Empty(await _state.Runs.PendingAsync(first.Id, Cancellation).ToListAsync(Cancellation));

        Work(run => run.Record with { State = RunState.Succeeded });
        await _runner.ApproveAsync(null, first, null, Cancellation);

        Assert.Single(await _state.Runs.PendingAsync(first.Id, Cancellation).ToListAsync(Cancellation));
        Assert.All(await RecordedAsync(), run => Assert.Equal(RunState.Succeeded, run.State));
    }

    [Fact]
    public async Task An_approved_run_is_interrupted_when_its_store_is_released()
    {
        var asked = await AskAsync();
        var released = Task.CompletedTask;
        _work = async (run, token) =>
        {
            await run.LockDestinationAsync(token);
            released = _stores.Releases.ReleaseAsync("usb", () => true, Cancellation);
            token.ThrowIfCancellationRequested();
            return run.Record with { State = RunState.Succeeded };
        };
        Assert.True((await _runner.ApproveAsync(null, asked, null, Cancellation)).Awaits);
        await released;
    }

    [Theory]
    [InlineData(0, 0, 0, RunState.Succeeded)]
    [InlineData(0, 1, 0, RunState.Partial)]
    [InlineData(0, 0, 1, RunState.Partial)]
    [InlineData(1, 0, 1, RunState.Succeeded)]
    public async Task A_run_that_could_do_none_of_its_work_has_not_succeeded(
        int done,
        int failed,
        int blocked,
        RunState state
    )
    {
        var tally = new Tally
        {
            Creates = done,
            Done = done,
            Failed = failed,
        };
        Work(run => run.Record with { State = RunState.Succeeded, Tally = tally, Blocked = blocked });
        Assert.Equal((state, state), ((await RunAsync()).State, Assert.Single(await RecordedAsync()).State));
    }

    [Fact]
    public async Task A_long_run_that_was_interrupted_is_ended_however_many_runs_followed_it()
    {
        var run = new RunRecord
        {
            Id = "long",
            Job = "job",
            Kind = "copy",
            Destination = "usb",
            Started = _time.GetUtcNow(),
        };
        await new RunLifecycle(_state, run, _time).BeginAsync(Cancellation);
        var later = Enumerable
            .Range(0, 101)
            .Select(i => run with { Id = $"{i}", State = RunState.Succeeded, Ended = run.Started });
        await Task.WhenAll(later.Select(one => RunLifecycle.RecordAsync(_state.Runs, one, Cancellation).AsTask()));

        await using var events = new EventLog(_state.Events, Log.Silent);
        await InterruptedRuns.EndAsync(_state, events, Log.Silent, _time, Cancellation);

        Assert.Equal(RunReasons.Interrupted, (await _state.Runs.FindAsync("long", Cancellation))!.Reasons);
    }

    private void Work(Func<JobRun, RunRecord> work) =>
        _work = async (run, token) =>
        {
            await run.LockDestinationAsync(token);
            return work(run);
        };

    private Task<RunRecord> AskAsync()
    {
        _work = async (run, token) =>
        {
            await run.LockDestinationAsync(token);
            var operation = new Operation
            {
                Seq = 1,
                Kind = OperationKind.Check,
                Path = TreePath.From("a"),
                Reason = "",
            };
            await _state.Runs.AddOperationsAsync(run.Record.Id, [operation], token);
            return run.Record with { State = RunState.Refused, PlanDigest = "abc" };
        };
        return RunAsync();
    }

    private async Task<RunRecord> RunAsync() =>
        Assert.Single(
            await _runner.RunAsync("job", RunTrigger.Schedule, Scope.All, planOnly: false, null, Cancellation)
        );

    private ValueTask<IReadOnlyList<RunRecord>> RecordedAsync() => _state.Runs.ListAsync(null, 10, Cancellation);

    private string In(string name) => Path.Combine(_place.Path, name);
}
