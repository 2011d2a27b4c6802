using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Tests.Engine;

/// <summary>Two disks are used in turn under one name and at one place.</summary>
[Trait("row", "C4")]
public sealed class DisksInTurnTests : IAsyncDisposable
{
    private readonly EngineFixture _lab = new();
    private readonly MemoryStore _first;
    private readonly MemoryStore _second;

    public DisksInTurnTests()
    {
        (_first, _second) = (Disk("first"), Disk("second"));

        // Disks of one place have the same location.
        MemoryStore Disk(string name)
        {
            var disk = new MemoryDisk($"{_lab.Destination.Facts.Uuid}-{name}", _lab.Time);
            return new MemoryStore("destination", disk) { Facts = new MemoryStore("destination", disk).Facts with { Location = "/mnt/usb" } };
        }
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_disk_that_was_accepted_once_catches_up_with_everything_in_its_turn()
    {
        await _lab.BuildAsync(_lab.Source, "a = one");
        Assert.Equal(RunState.Succeeded, (await RunAsync(_first)).State);
        Assert.Equal((RunState.Failed, true), (await RunAsync(_second)) is var refused ? (refused.State, refused.StoreAbsent) : default);
        Assert.True(await _lab.State.Stores.ForgetAsync("destination", Cancellation));
        Assert.Equal(RunState.Succeeded, (await RunAsync(_second)).State);

        await _lab.BuildAsync(_lab.Source, "b = two");
        Assert.Equal(RunState.Succeeded, (await RunAsync(_first)).State);
        await _lab.BuildAsync(_lab.Source, "c = three");
        // A watcher told of the last file alone. The disk has missed more.
        var run = await RunAsync(_second, Scope.Of([new ScopeItem(TreePath.From("c"), true)]));

        Assert.Equal((RunState.Succeeded, true, 2L), (run.State, run.WasFull, run.Tally.Creates));
        Assert.Equal(await _lab.SnapshotAsync(_lab.Source), await _lab.SnapshotAsync(_second));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_source_that_has_become_empty_makes_no_complete_copy_on_a_new_disk(bool keepsDirectory)
    {
        await _lab.BuildAsync(_lab.Source, keepsDirectory ? "d/a = one" : "a = one");
        await RunAsync(_first);
        await _lab.State.Stores.ForgetAsync("destination", Cancellation);
        await _lab.Source.DeleteAsync((await _lab.Source.StatAsync(TreePath.From(keepsDirectory ? "d/a" : "a"), Cancellation))!, Cancellation);

        foreach (var asked in new[] { await RunAsync(_second), await RunAsync(_second) })
            Assert.Equal((RunState.Refused, RunReasons.EmptySource), (asked.State, asked.Reasons));

        // A watcher reports only one of the files that are back.
        await _lab.BuildAsync(_lab.Source, "a = one\nb = two");
        var question = await Questions.FindLatestAsync(_lab.State, "mirror", _second.Facts, Cancellation);
        var run = await _lab.Engine.RunAsync(Request(_second) with { Scope = Scope.Of([new ScopeItem(TreePath.From("b"), true)]), Question = question }, Cancellation);
        Assert.Equal((RunState.Succeeded, 2L), (run.State, run.Tally.Creates));
    }

    [Fact]
    public async Task An_empty_source_is_approved_once_for_a_new_disk()
    {
        await _lab.BuildAsync(_lab.Source, "a = one");
        await RunAsync(_first);
        await _lab.State.Stores.ForgetAsync("destination", Cancellation);
        await _lab.Source.DeleteAsync((await _lab.Source.StatAsync(TreePath.From("a"), Cancellation))!, Cancellation);
        var asked = await RunAsync(_second);
        Assert.Equal(RunState.Refused, asked.State);

        Assert.Equal(RunState.Succeeded, (await _lab.Engine.ApplyPlanAsync(Request(_second) with { Run = asked }, Cancellation)).State);

        Assert.Equal(RunState.Succeeded, (await RunAsync(_second)).State);
    }

    [Fact]
    public async Task Versions_belong_to_the_disk_that_keeps_them()
    {
        await _lab.BuildAsync(_lab.Source, "a = one");
        await RunAsync(_first);
        await _lab.State.Stores.ForgetAsync("destination", Cancellation);
        await RunAsync(_second);
        await _lab.Source.DeleteAsync((await _lab.Source.StatAsync(TreePath.From("a"), Cancellation))!, Cancellation);
        await _lab.BuildAsync(_lab.Source, "z = other");

        var run = await RunAsync(_second);

        Assert.Equal(1, run.Tally.Removes);
        Assert.Single(await _lab.State.Versions.OfStoreAsync(_second.Facts.Uuid, Cancellation).ToListAsync(Cancellation));
        Assert.Empty(await _lab.State.Versions.OfStoreAsync(_first.Facts.Uuid, Cancellation).ToListAsync(Cancellation));
    }

    [Fact]
    public async Task A_complete_run_to_one_disk_answers_no_question_about_the_other()
    {
        await _lab.BuildAsync(_lab.Source, string.Concat(Enumerable.Range(0, 100).Select(i => $"f{i:D2} = {i}\n")));
        await RunAsync(_first);
        await _lab.State.Stores.ForgetAsync("destination", Cancellation);
        await RunAsync(_second);
        for (var i = 0; i < 80; i++) await _lab.Source.DeleteAsync((await _lab.Source.StatAsync(TreePath.From($"f{i:D2}"), Cancellation))!, Cancellation);
        var guards = new GuardRules();
        var asked = await _lab.Engine.RunAsync(Request(_first) with { Guards = guards }, Cancellation);
        Assert.Equal(RunState.Refused, asked.State);

        Assert.Equal(RunState.Succeeded, (await RunAsync(_second)).State);

        Assert.Equal(asked.Id, Assert.Single(await Questions.OpenAsync(_lab.State, "mirror", "destination", Cancellation)).First.Id);
        Assert.Equal(RunState.Succeeded, (await RunAsync(_first)).State);
        Assert.Empty(await Questions.OpenAsync(_lab.State, "mirror", "destination", Cancellation));
    }

    [Fact]
    public async Task A_plan_is_not_applied_to_the_other_disk()
    {
        await _lab.BuildAsync(_lab.Source, "a = one");
        await RunAsync(_first);
        await _lab.State.Stores.ForgetAsync("destination", Cancellation);
        await RunAsync(_second);
        await _lab.BuildAsync(_lab.Source, "b = two");
        var request = Request(_first) with { PlanOnly = true };
        await _lab.Engine.RunAsync(request, Cancellation);
        var planned = (await _lab.State.Runs.FindAsync(request.Run.Id, Cancellation))!;

        var run = await _lab.Engine.ApplyPlanAsync(Request(_second) with { Run = planned }, Cancellation);

        Assert.Equal(RunState.Failed, run.State);
        Assert.Contains("another disk", run.Message, StringComparison.Ordinal);
        Assert.Null(await _second.StatAsync(TreePath.From("b"), Cancellation));
        Assert.Equal(RunState.Succeeded, (await _lab.Engine.ApplyPlanAsync(Request(_first) with { Run = planned }, Cancellation)).State);
    }

    [Theory]
    [InlineData("backup", RunReasons.MaxDelete, true)]
    [InlineData("backup", RunReasons.EmptySource, false)]
    [InlineData("mirror", RunReasons.MaxDelete, false)]
    public async Task A_run_that_needs_approval_dates_the_copy_if_it_has_saved_everything(string kind, RunReasons reasons, bool counts)
    {
        await _lab.BuildAsync(_lab.Source, "a = one");
        var first = await RunAsync(_first);
        var asking = first with { Id = "later", Kind = kind, State = RunState.Refused, Reasons = reasons, Started = first.Started.AddDays(6) };
        await _lab.State.Runs.BeginAsync(asking, Cancellation);

        var disk = Assert.Single(await _lab.State.Stores.DisksAsync("destination", Cancellation));

        Assert.Equal((counts ? asking : first).Started, disk.CopiedAt);
    }

    [Fact]
    public async Task It_is_known_which_disk_is_connected_and_how_old_the_copy_on_each_is()
    {
        await _lab.BuildAsync(_lab.Source, "a = one");
        await RunAsync(_first);
        var first = _lab.Time.GetUtcNow();
        await _lab.State.Stores.ForgetAsync("destination", Cancellation);
        _lab.Time.Advance(TimeSpan.FromDays(6));
        await RunAsync(_second);
        var second = _lab.Time.GetUtcNow();

        var disks = await _lab.State.Stores.DisksAsync("destination", Cancellation);

        Assert.Equal([(_second.Facts.Uuid, second), (_first.Facts.Uuid, first)], disks.Select(disk => (disk.Store.Uuid, disk.CopiedAt!.Value)));
        Assert.Equal("disk OFFICE (connected): copied just now; disk HOME: copied 6 d ago", DiskText.Of([Named(disks[0], "OFFICE"), Named(disks[1], "HOME")], _second.Facts, second));
        Assert.StartsWith(
            "the connected disk: copied just now; the disk last used 20",
            DiskText.Of([Named(disks[0], ""), Named(disks[1], "")], _second.Facts, second),
            StringComparison.Ordinal);
        Assert.Equal("disk OFFICE: no complete copy yet", DiskText.Of([Named(disks[0], "OFFICE") with { CopiedAt = null }], null, second));

        static KnownDisk Named(KnownDisk disk, string label) => disk with { Store = disk.Store with { Label = label } };
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
        await _lab.DisposeAsync();
    }

    private RunRequest Request(IStore disk) => _lab.Request(new MirrorRules { Extraneous = ExtraneousRule.Delete }) with { Destination = disk };

    private Task<RunRecord> RunAsync(IStore disk, Scope? scope = null)
    {
        _lab.Time.Advance(TimeSpan.FromSeconds(10));
        return _lab.Engine.RunAsync(Request(disk) with { Scope = scope ?? Scope.All }, Cancellation);
    }
}
