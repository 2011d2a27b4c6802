using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Monitoring.Status;

/// <summary>What is acknowledged makes nothing unsafe, and is still told.</summary>
public sealed class AcknowledgedTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private readonly LabConfig _config;
    private readonly EventLog _events;
    private readonly FindingMarks _marks;

    public AcknowledgedTests()
    {
        _config = new LabConfig(_lab);
        _events = new EventLog(_lab.State.Events, Log.Silent);
        _marks = new FindingMarks(_lab.State, _events, _lab.Time);
    }

    public async ValueTask DisposeAsync()
    {
        await _events.DisposeAsync();
        await _lab.DisposeAsync();
    }

    [Fact]
    [Trait("row", "N17")]
    public async Task An_acknowledged_failure_is_listed_and_no_longer_makes_the_data_unsafe()
    {
        await PartialAsync("a");
        Assert.StartsWith("Job mirror is failing", (await StatusAsync()).Summary, StringComparison.Ordinal);
        Assert.Contains("error", await DoctorAsync());

        await _marks.AcknowledgeAsync(new FindingChoice(await IdAsync("a")), "broken for good", "ada", DaemonFixture.None);

        var status = await StatusAsync();
        Assert.Equal(("healthy", 0, 1, "idle"), (status.Health, status.Errors, status.Acknowledged, status.Jobs[0].State));
        Assert.EndsWith("1 finding acknowledged", status.Summary, StringComparison.Ordinal);
        var row = Assert.Single(status.Findings);
        Assert.Equal(("a", "acknowledged", "broken for good", "ada"), (row.Path, row.State, row.Note, row.By));
        Assert.All(await DoctorAsync(), result => Assert.Equal("ok", result));
    }

    [Fact]
    public async Task A_failure_more_than_was_acknowledged_is_news()
    {
        await PartialAsync("a");
        await _marks.AcknowledgeAsync(new FindingChoice(await IdAsync("a")), null, null, DaemonFixture.None);
        await PartialAsync("a", "b");

        var status = await StatusAsync();
        Assert.Equal(("errors", 1, "failing"), (status.Health, status.Errors, status.Jobs[0].State));
        Assert.Equal(["b", "a"], status.Findings.Select(finding => finding.Path));
    }

    [Theory]
    [InlineData("failed")]
    [InlineData("changed")]
    [InlineData("unlisted")]
    public async Task A_copy_without_a_file_is_not_complete_because_another_file_was_copied(string code)
    {
        await RunAsync(RunState.Succeeded, new Tally { Done = 2 });
        var complete = _lab.Time.GetUtcNow();
        _lab.Time.Advance(TimeSpan.FromMinutes(10));
        await PartialWithAsync(code, "a");
        await RunAsync(RunState.Succeeded, new Tally { Done = 1 }, isFull: false);

        var copy = Assert.Single((await StatusAsync()).Jobs[0].Copies);
        Assert.Equal(("partial", 1L, complete), (copy.State, copy.Pending, copy.UpToDate));
    }

    [Fact]
    public async Task A_run_that_failed_as_a_whole_is_not_made_safe_by_a_mark()
    {
        await PartialAsync("a");
        await _marks.AcknowledgeAsync(new FindingChoice(await IdAsync("a")), null, null, DaemonFixture.None);
        await RunAsync(RunState.Failed, new Tally());
        Assert.Equal("failing", (await StatusAsync()).Jobs[0].State);
    }

    [Fact]
    public async Task What_is_snoozed_makes_the_data_unsafe_again_when_its_time_has_come()
    {
        await PartialAsync("a");
        await _marks.SnoozeAsync(new FindingChoice(await IdAsync("a")), _lab.Time.GetUtcNow().AddMinutes(3), null, null, DaemonFixture.None);
        Assert.Equal("healthy", (await StatusAsync()).Health);
        _lab.Time.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal("errors", (await StatusAsync()).Health);
    }

    [Fact]
    public async Task What_is_said_of_a_finding_is_an_event_and_what_makes_no_sense_is_refused()
    {
        await PartialAsync("a");
        var id = await IdAsync("a");
        await _marks.AcknowledgeAsync(new FindingChoice(id), "known", "ada", DaemonFixture.None);
        await _marks.ReopenAsync(new FindingChoice(id), "bob", DaemonFixture.None);
        await Assert.ThrowsAsync<JobException>(() => _marks.AcknowledgeAsync(new FindingChoice(999), null, null, DaemonFixture.None));
        await Assert.ThrowsAsync<JobException>(() => _marks.AcknowledgeAsync(new FindingChoice(id), new string('x', 2000), null, DaemonFixture.None));
        await Assert.ThrowsAsync<JobException>(() => _marks.SnoozeAsync(new FindingChoice(id), _lab.Time.GetUtcNow(), null, null, DaemonFixture.None));
        await _lab.State.Findings.ReplaceAsync("mirror", "legacy", Scope.All, [], _lab.Time.GetUtcNow(), DaemonFixture.None);
        await Assert.ThrowsAsync<JobException>(() => _marks.ReopenAsync(new FindingChoice(id), null, DaemonFixture.None));

        await _events.FlushAsync();
        var told = (await _lab.State.Events.ReadAfterAsync(0, EventFilter.All, 10, DaemonFixture.None)).Select(EventRecords.Of).ToArray();
        Assert.All(told, one => Assert.Equal(EventNames.FindingMarked, one.Name));
        Assert.Equal(["acknowledged ada", "open bob"], told.Select(one => $"{one.Data.GetProperty("mark")} {one.Data.GetProperty("by")}"));
    }

    private async Task<Holdfast.Contracts.Commands.StatusRow> StatusAsync() => (await _config.Status.ReadAsync(null, false, DaemonFixture.None)).Row;

    private async Task<string[]> DoctorAsync() => [.. (await Doctor.LookAsync(Doctor.Checks.Where(check => check.Name is "runs" or "consistency"), _config.Health(), DaemonFixture.None)).Select(row => row.Result)];

    private async Task<long> IdAsync(string path) => (await _lab.State.Findings.ListAsync(FindingFilter.Open, 10, DaemonFixture.None)).Single(one => one.Finding.Path.ToString() == path).Id;

    private Task PartialAsync(params string[] paths) => PartialWithAsync("failed", paths);

    private async Task PartialWithAsync(string code, params string[] paths)
    {
        await RunAsync(RunState.Partial, new Tally { Creates = 5, Done = 3, Failed = paths.Length });
        await _lab.State.Findings.ReplaceAsync("mirror", "legacy", Scope.All, [.. paths.Select(path => new Finding(code, Severity.Error, TreePath.From(path), "cannot be read") { Store = "legacy" })], _lab.Time.GetUtcNow(), DaemonFixture.None);
    }

    private async Task RunAsync(RunState state, Tally tally, bool isFull = true)
    {
        _lab.Time.Advance(TimeSpan.FromSeconds(5));
        var run = new RunRecord { Id = _lab.NextId(), Job = "mirror", Kind = "mirror", Source = "lab", Destination = "legacy", Started = _lab.Time.GetUtcNow(), Message = "failed", WasFull = isFull };
        await _lab.State.Runs.BeginAsync(run, DaemonFixture.None);
        await _lab.State.Runs.UpdateAsync(run with { State = state, Ended = _lab.Time.GetUtcNow(), Tally = tally }, DaemonFixture.None);
    }
}
