using Holdfast.Contracts.Status;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Monitoring.Status;

public sealed class StatusReaderTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly LabConfig _config;

    public StatusReaderTests() => _config = new LabConfig(_lab);

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    private async Task<StatusSnapshot> ReadAsync(DaemonStatus? daemon = null) => await _config.Status.ReadAsync(daemon, false, DaemonFixture.None);

    [Fact]
    [Trait("row", "L9")]
    public async Task A_lab_in_order_is_told_to_be_safe()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        var row = (await ReadAsync()).Row;
        Assert.StartsWith("1 job healthy; oldest run just now", row.Summary, StringComparison.Ordinal);
        Assert.Equal("healthy", row.Health);
        Assert.Equal(["lab present", "legacy present"], row.Stores.Select(store => $"{store.Name} {store.State}"));
        var job = Assert.Single(row.Jobs);
        Assert.Equal(("idle", "succeeded", "1 created"), (job.State, job.LastResult, job.Summary?.Split(',')[0]));
    }

    [Fact]
    [Trait("row", "L9")]
    public async Task What_is_not_in_order_is_named_in_the_first_sentence()
    {
        Assert.Equal("Job mirror has never run", (await ReadAsync()).Row.Summary);

        await BeginAsync("r1", RunState.Running, null);
        Assert.Equal("Job mirror has never completed a run", (await _config.Status.ReadAsync(null, true, DaemonFixture.None)).Row.Summary);
        await BeginAsync("r2", RunState.Cancelled, null);
        Assert.Equal("Job mirror has never completed a run", (await ReadAsync()).Row.Summary);

        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        await BeginAsync("r3", RunState.Running, null);
        Assert.StartsWith("1 job healthy", (await _config.Status.ReadAsync(null, true, DaemonFixture.None)).Row.Summary, StringComparison.Ordinal);
        await _lab.MirrorAsync();
        _lab.Time.Advance(TimeSpan.FromMinutes(11));
        Assert.StartsWith("Job mirror is overdue: last succeeded 11 min ago", (await ReadAsync()).Row.Summary, StringComparison.Ordinal);

        await BeginAsync("r8", RunState.Refused, "max-delete: 900 of 1000");
        var refused = (await ReadAsync()).Row;
        Assert.Equal("needs-approval", refused.Jobs[0].State);
        Assert.Contains("needs approval: max-delete: 900 of 1000", refused.Summary, StringComparison.Ordinal);

        await BeginAsync("r9", RunState.Failed, "lab: went away");
        var failed = (await ReadAsync()).Row;
        Assert.Equal(("failing", "errors"), (failed.Jobs[0].State, failed.Health));
        Assert.Contains("Job mirror is failing: lab: went away", failed.Summary, StringComparison.Ordinal);

        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        var gone = (await ReadAsync()).Row;
        Assert.Equal("failing", gone.Stores[1].State);
        Assert.Contains("Store legacy is unavailable: is not mounted", gone.Summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-5, "healthy")]
    [InlineData(9, "healthy")]
    [InlineData(11, "errors")]
    public async Task The_copy_of_a_file_that_keeps_changing_may_be_old_but_not_older_than_promised(int minutesLate, string health)
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        var due = _lab.Time.GetUtcNow().AddMinutes(-minutesLate);
        var file = new WaitingFileStatus { Path = "app.log", Bytes = 5_000_000, CopiedUntil = due.AddMinutes(-5), Due = due };
        var row = (await ReadAsync(new DaemonStatus(42, _lab.Time.GetUtcNow(), [Activity(new TurnActivity { WaitingFiles = [file] })]))).Row;
        Assert.Equal((health, health), (row.Health, row.Jobs[0].Health));
        Assert.Equal(health == "errors", row.Summary.StartsWith("Job mirror is overdue: the copy of app.log is 16 min old", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(RunState.Failed)]
    [InlineData(RunState.Cancelled)]
    [InlineData(RunState.Planned)]
    public async Task A_plan_that_was_only_looked_at_says_nothing_of_its_job_however_it_ended(RunState state)
    {
        await BeginAsync("r1", state, "lab: went away", RunTrigger.Plan);
        Assert.Equal("Job mirror has never run", (await ReadAsync()).Row.Summary);

        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        var before = Assert.Single((await ReadAsync()).Row.Jobs);
        await BeginAsync("r9", state, "lab: went away", RunTrigger.Plan);

        var row = (await ReadAsync()).Row;
        var after = Assert.Single(row.Jobs);
        Assert.Equal(before with { Copies = [] }, after with { Copies = [] });
        Assert.Equal(before.Copies, after.Copies);
        Assert.Equal("healthy", row.Health);
    }

    [Fact]
    [Trait("row", "D4")]
    public async Task What_each_destination_holds_and_what_was_left_over_there_is_told()
    {
        async Task<CopyStatus> CopyAsync() => Assert.Single(Assert.Single((await ReadAsync()).Row.Jobs).Copies);
        Assert.Equal(new CopyStatus { Store = "legacy", State = "new" }, await CopyAsync());

        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.WriteAsync(_lab.Source, "g", "x");
        await _lab.MirrorAsync();
        var complete = await CopyAsync();
        Assert.Equal(("succeeded", 3, 0), (complete.State, complete.Entries, complete.Pending));
        Assert.NotNull(complete.UpToDate);
        var daemon = new DaemonStatus(42, _lab.Time.GetUtcNow(), [Activity(new TurnActivity())]);
        Assert.Equal(complete, Assert.Single(Assert.Single((await ReadAsync(daemon)).Row.Jobs).Copies));

        _lab.Time.Advance(TimeSpan.FromMinutes(1));
        await BeginAsync("r5", RunState.Partial, "2 failed", tally: new Tally { Creates = 9, Done = 6, Failed = 2, Changed = 1 });
        Assert.Equal(complete with { State = "partial", Pending = 3 }, await CopyAsync());
        await BeginAsync("r6", RunState.Refused, "max-delete", tally: new Tally { Removes = 900, Creates = 1 });
        Assert.Equal(complete with { State = "refused", Pending = 901 }, await CopyAsync());
        await BeginAsync("r7", RunState.Cancelled, null, tally: new Tally { Creates = 9, Done = 4 });
        Assert.Equal(complete with { State = "cancelled", Pending = 5 }, await CopyAsync());
        await BeginAsync("r8", RunState.Failed, "lab: went away");
        Assert.Equal(complete with { State = "failed", Pending = null }, await CopyAsync());
    }

    [Fact]
    public async Task A_removable_store_that_never_had_a_complete_copy_is_no_copy_wherever_it_is()
    {
        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Removable = true }] };
        await BeginAsync("r1", RunState.Failed, "no space left");
        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        var row = (await ReadAsync()).Row;
        Assert.Equal(("warnings", "warnings"), (row.Health, row.Jobs[0].Health));
        Assert.Contains("Job mirror has never completed a run to legacy, which is disconnected", (await ReadAsync()).Reasons);
    }

    [Fact]
    [Trait("row", "C4")]
    public async Task Of_disks_that_are_used_in_turn_the_copy_on_the_one_in_use_counts()
    {
        await BeginAsync("r1", RunState.Succeeded, null, disk: "home");
        var home = _lab.Time.GetUtcNow();
        await BeginAsync("r2", RunState.Succeeded, null, disk: "office");
        await BeginAsync("r3", RunState.Partial, "1 failed", tally: new Tally { Creates = 9, Done = 8, Failed = 1 }, disk: "home");
        Assert.Equal(home, Assert.Single((await ReadAsync()).Row.Jobs[0].Copies).UpToDate);
    }

    [Fact]
    public async Task Each_destination_needs_a_complete_copy_of_its_own()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        Assert.Equal("healthy", (await ReadAsync()).Row.Jobs[0].Health);

        _config.Change(job => job with { To = ["legacy", "second"] });
        var row = (await ReadAsync()).Row;
        Assert.Equal(("warnings", "warnings"), (row.Health, row.Jobs[0].Health));
        Assert.Equal("Job mirror has never completed a run to second", row.Jobs[0].Problem);

        await BeginAsync("r7", RunState.Succeeded, null, store: "second");
        Assert.Equal("healthy", (await ReadAsync()).Row.Health);
        _lab.Time.Advance(TimeSpan.FromMinutes(9));
        await BeginAsync("r8", RunState.Succeeded, null, store: "second");
        _lab.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.StartsWith("Job mirror is overdue on legacy: last succeeded 11 min ago", (await ReadAsync()).Row.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_that_failed_stays_failed_until_a_run_succeeds_and_not_only_until_one_begins()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        await BeginAsync("r8", RunState.Failed, "no space left");
        await BeginAsync("r9", RunState.Running, null);
        var running = (await _config.Status.ReadAsync(null, true, DaemonFixture.None)).Row;
        Assert.Equal(("running", "errors", "Job mirror is failing: no space left"), (running.Jobs[0].State, running.Health, running.Summary));

        await _lab.MirrorAsync();
        Assert.Equal("healthy", (await ReadAsync()).Row.Health);
    }

    [Fact]
    public async Task A_file_that_changed_while_it_was_copied_is_no_failure_unless_that_goes_on()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        await BeginAsync("r8", RunState.Partial, "1 skipped", tally: new Tally { Replaces = 1, Changed = 1 }, reasons: RunReasons.ChangedFiles);
        Assert.Equal("healthy", (await ReadAsync()).Row.Health);
        var turn = new TurnActivity { Destination = "legacy", State = TurnState.Failing, Failures = 1, Summary = "1 skipped" };
        Assert.Equal("healthy", (await ReadAsync(new DaemonStatus(42, _lab.Time.GetUtcNow(), [new JobActivity("mirror", default, [turn])]))).Row.Health);
        _lab.Time.Advance(TimeSpan.FromMinutes(11));
        Assert.StartsWith("Job mirror is overdue", (await ReadAsync()).Row.Summary, StringComparison.Ordinal);

        await BeginAsync("r9", RunState.Partial, "free-space: not enough space; 3 files added before that", tally: new Tally { Creates = 9, Done = 3, Changed = 1 },
            reasons: RunReasons.FreeSpace | RunReasons.ChangedFiles);
        Assert.Equal(["free-space", "changed-files"], (await ReadAsync()).Row.Jobs[0].Reasons);
        Assert.StartsWith("Job mirror is failing: free-space", (await ReadAsync()).Row.Summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, true)]
    public async Task A_copy_does_not_get_old_while_only_deletions_wait_for_approval(int overwritesHeld, bool isOverdue)
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        _lab.Time.Advance(TimeSpan.FromMinutes(9));
        await BeginAsync("r8", RunState.Refused, "max-delete: 900 of 1000", tally: new Tally { Creates = 5, Removes = 900, Replaces = overwritesHeld, Done = 5 });
        _lab.Time.Advance(TimeSpan.FromMinutes(3));
        var snapshot = await ReadAsync();
        Assert.StartsWith("Action needed: job mirror needs approval", snapshot.Row.Summary, StringComparison.Ordinal);
        Assert.Equal(isOverdue, snapshot.Reasons.Any(reason => reason.Contains("overdue", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_open_warning_is_a_reason_not_to_be_healthy_and_names_what_is_missing()
    {
        await _lab.WriteAsync(_lab.Source, "film", "long");
        await _lab.MirrorAsync(new MirrorRules { MaxSize = 1 });
        var snapshot = await ReadAsync();
        Assert.Equal(("warnings", "warnings", 1), (snapshot.Row.Health, snapshot.Row.Jobs[0].Health, snapshot.Reasons.Count));
        Assert.Equal("1 open warning: film: not copied: 4 B is more than 'max-size' (1 B)", snapshot.Row.Summary);
    }

    [Fact]
    public async Task A_source_without_files_is_not_healthy_until_somebody_says_that_it_is_meant_to_be_empty()
    {
        await _lab.MirrorAsync();
        Assert.Contains("source lab has no files", (await ReadAsync()).Row.Summary, StringComparison.Ordinal);
        var finding = Assert.Single(await _lab.State.Findings.ListAsync(FindingFilter.Open, 10, DaemonFixture.None));
        await _lab.State.Findings.MarkAsync([finding.Id], new FindingMark(null, null, "ada", _lab.Time.GetUtcNow()), DaemonFixture.None);
        await _lab.MirrorAsync();
        Assert.Equal("healthy", (await ReadAsync()).Row.Health);

        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        Assert.Empty(await _lab.State.Findings.ListAsync(FindingFilter.Open, 10, DaemonFixture.None));
    }

    [Fact]
    public async Task A_removable_store_may_be_away()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Removable = true }] };
        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        var row = (await ReadAsync()).Row;
        Assert.Equal("absent", row.Stores[1].State);
        Assert.StartsWith("1 job healthy", row.Summary, StringComparison.Ordinal);
        Assert.EndsWith("; disconnected: legacy", row.Summary, StringComparison.Ordinal);
        Assert.Equal(("waiting", "store legacy is away: is not mounted"), (row.Jobs[0].State, row.Jobs[0].Summary));
    }

    [Fact]
    [Trait("row", "C4")]
    public async Task An_interrupted_run_is_a_failure_until_its_disk_is_disconnected()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        await BeginAsync("r9", RunState.Running, null);
        await using var events = new EventLog(_lab.State.Events, Log.Silent);
        await InterruptedRuns.EndAsync(_lab.State, events, Log.Silent, _lab.Time, DaemonFixture.None);
        Assert.Equal("errors", (await ReadAsync()).Row.Health);

        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Removable = true }] };
        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        var job = (await ReadAsync()).Row.Jobs[0];
        Assert.Equal(("healthy", "waiting", null), (job.Health, job.State, job.Problem));
    }

    [Theory]
    [Trait("row", "C4")]
    [InlineData("no route to host", RunReasons.SourceError, "healthy")]
    [InlineData("killed", RunReasons.Interrupted, "healthy")]
    [InlineData("lab: f: input/output error", RunReasons.None, "warnings")]
    public async Task A_source_that_could_not_be_read_is_no_failure_of_a_disk_that_was_disconnected_since(string message, RunReasons reasons, string health)
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        await BeginAsync("r9", RunState.Failed, message, reasons: reasons);
        Assert.Equal("errors", (await ReadAsync()).Row.Health);

        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Removable = true }] };
        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        var row = (await ReadAsync()).Row;
        Assert.Equal((health, health, "waiting"), (row.Health, row.Jobs[0].Health, row.Jobs[0].State));
        Assert.Equal(health == "healthy" ? null : $"Job mirror is failing: {message}", row.Jobs[0].Problem);
    }

    [Fact]
    [Trait("row", "C4")]
    public async Task A_failure_that_is_over_does_not_remain_because_the_scheduler_has_not_tried_again()
    {
        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Removable = true }] };
        _config.Change(job => job with { To = ["legacy", "second"] });
        foreach (var store in new[] { "legacy", "second" }) await BeginAsync($"r1-{store}", RunState.Succeeded, null, store: store);
        await BeginAsync("r2", RunState.Failed, "lab: .: no route to host", reasons: RunReasons.SourceError);
        await BeginAsync("r3", RunState.Succeeded, null, store: "second");
        var failed = new TurnActivity { Destination = "legacy", State = TurnState.Failing, Failures = 1, Summary = "lab: .: no route to host" };
        var daemon = new DaemonStatus(42, _lab.Time.GetUtcNow(), [new JobActivity("mirror", default, [failed, new TurnActivity { Destination = "second", Summary = "1 created" }])]);
        Assert.Equal(("failing", "errors"), await StateAsync());

        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        Assert.Equal(("idle", "healthy"), await StateAsync());

        async Task<(string, string?)> StateAsync() => (await ReadAsync(daemon)).Row.Jobs[0] is { } job ? (job.State, job.Health) : default;
    }

    [Fact]
    [Trait("row", "C4")]
    public async Task A_removable_store_is_looked_for_when_it_is_away_for_longer_than_it_may_be()
    {
        await _lab.WriteAsync(_lab.Source, "f", "x");
        await _lab.MirrorAsync();
        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Removable = true, MaxAway = TimeSpan.FromDays(10) }] };
        _config.Open = LabConfig.Broken(_lab.OpenAsync, "legacy", StoreFault.Unavailable);
        var unavailableStores = new UnavailableStores(_lab.Time, isLasting: true);
        unavailableStores.Saw("legacy", "is not mounted");
        _lab.Time.Advance(TimeSpan.FromDays(9));
        Assert.Equal("healthy", (await StatusOf(unavailableStores)).Health);
        _lab.Time.Advance(TimeSpan.FromDays(2));
        var row = await StatusOf(unavailableStores);
        Assert.Equal(("warnings", "Store legacy has been disconnected for 11 d, longer than max-away allows"), (row.Health, row.Summary));

        async Task<Holdfast.Contracts.Commands.StatusRow> StatusOf(UnavailableStores known) => (await new StatusReader(_config.Config, _lab.State, _config.Open, _lab.Time, known).ReadAsync(null, false, DaemonFixture.None)).Row;
    }

    [Fact]
    public async Task A_server_that_did_not_answer_a_moment_ago_is_not_waited_for_again()
    {
        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Kind = "s3" }] };
        var (opened, answers) = (0, false);
        _config.Open = (name, writable, cancellation) =>
        {
            if (name != "legacy") return _lab.OpenAsync(name, writable, cancellation);
            opened++;
            return answers ? _lab.OpenAsync(name, writable, cancellation) : throw new StoreException(name, TreePath.Root, StoreFault.Unavailable, "no answer");
        };
        var known = new UnavailableStores(_lab.Time, isLasting: true);
        known.Missed("legacy", "no answer");

        Assert.Equal(("failing", "no answer"), await RowAsync());
        Assert.Equal(0, opened);

        answers = true;
        known.IsThere("legacy");
        Assert.Equal("present", (await RowAsync()).State);

        async Task<(string State, string? Message)> RowAsync()
        {
            var status = await new StatusReader(_config.Config, _lab.State, _config.Open, _lab.Time, known).ReadAsync(null, false, DaemonFixture.None);
            return (status.Row.Stores[1].State, status.Row.Stores[1].Message);
        }
    }

    [Fact]
    public async Task A_stalled_server_is_waited_for_half_a_minute()
    {
        _config.Config = _config.Config with { Stores = [_config.Config.Stores[0], _config.Config.Stores[1] with { Kind = "s3" }] };
        _config.Open = (name, writable, cancellation) =>
        {
            if (name != "legacy") return _lab.OpenAsync(name, writable, cancellation);
            _lab.Time.Advance(TimeSpan.FromSeconds(30));
            cancellation.ThrowIfCancellationRequested();
            return _lab.OpenAsync(name, writable, cancellation);
        };

        var status = await new StatusReader(_config.Config, _lab.State, _config.Open, _lab.Time).ReadAsync(null, false, DaemonFixture.None);

        Assert.Equal(("failing", "no response within 30 s"), (status.Row.Stores[1].State, status.Row.Stores[1].Message));
    }

    [Fact]
    public async Task A_run_whose_process_is_gone_was_cut_off_and_one_whose_process_lives_is_running()
    {
        await _lab.MirrorAsync();
        await BeginAsync("r9", RunState.Running, null);
        Assert.Contains("interrupted", (await ReadAsync()).Row.Jobs[0].Summary, StringComparison.Ordinal);
        Assert.Equal("running", (await _config.Status.ReadAsync(null, true, DaemonFixture.None)).Row.Jobs[0].State);
    }

    [Fact]
    [Trait("row", "L9")]
    public async Task What_the_daemon_knows_comes_first_and_what_is_recorded_fills_the_rest()
    {
        await _lab.MirrorAsync();
        var due = _lab.Time.GetUtcNow() + TimeSpan.FromMinutes(3);
        var daemon = new DaemonStatus(42, _lab.Time.GetUtcNow(), [Activity(new TurnActivity { NextDue = due, IsWatching = true }, JobSwitch.Paused)]);
        var row = (await ReadAsync(daemon)).Row;
        Assert.Equal((42, "paused", due, "succeeded"), (row.DaemonPid, row.Jobs[0].State, row.Jobs[0].NextDue, row.Jobs[0].LastResult));
        Assert.Contains("Job mirror is paused", row.Summary, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L9")]
    public async Task That_a_refused_run_waits_is_said_once_beside_a_daemon_too()
    {
        await BeginAsync("r8", RunState.Refused, "max-delete: 900 of 1000");
        var daemon = new DaemonStatus(42, _lab.Time.GetUtcNow(), [Activity(new TurnActivity { State = TurnState.NeedsApproval, Summary = "needs approval: max-delete: 900 of 1000" })]);
        Assert.Equal("Action needed: job mirror needs approval: max-delete: 900 of 1000", (await ReadAsync(daemon)).Row.Summary);
    }

    [Theory]
    [InlineData(30, null, 300)]
    [InlineData(600, null, 1200)]
    [InlineData(30, 45, 45)]
    public void A_job_is_late_after_twice_its_interval_and_at_least_five_minutes(int every, int? promised, int expected)
    {
        var job = _config.Job with { Every = TimeSpan.FromSeconds(every), LateAfter = promised * TimeSpan.FromSeconds(1) };

        Assert.Equal(DateTimeOffset.UnixEpoch.AddSeconds(expected), Deadlines.Due(_config.Config, job, DateTimeOffset.UnixEpoch));
    }

    [Fact]
    public void A_job_by_the_clock_is_late_ten_minutes_after_its_time()
    {
        var job = _config.Job with { Every = null, Cron = "0 3 * * *" };
        var last = new DateTimeOffset(2026, 11, 20, 3, 0, 0, TimeSpan.Zero);
        var due = new DateTimeOffset(2026, 11, 21, 3, 10, 0, TimeSpan.Zero);
        Assert.Null(Deadlines.Overdue(_config.Config, job, last, due));
        Assert.Equal(due, Deadlines.Overdue(_config.Config, job, last, due + TimeSpan.FromSeconds(1)));
    }

    private static JobActivity Activity(TurnActivity turn, JobSwitch state = JobSwitch.On) => new("mirror", new JobHold(state), [turn]);

    private ValueTask BeginAsync(string id, RunState state, string? message, RunTrigger trigger = RunTrigger.Command, Tally? tally = null, string store = "legacy", string? disk = null,
        RunReasons reasons = RunReasons.None)
    {
        _lab.Time.Advance(TimeSpan.FromSeconds(1));
        return _lab.State.Runs.BeginAsync(new RunRecord { Id = id, Job = "mirror", Kind = "mirror", Source = "lab", Destination = store, DestinationUuid = disk, Trigger = trigger, Started = _lab.Time.GetUtcNow(), Ended = state == RunState.Running ? null : _lab.Time.GetUtcNow(), State = state, Reasons = reasons, Message = message, Tally = tally ?? new Tally() }, DaemonFixture.None);
    }
}
