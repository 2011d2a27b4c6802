using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine.Running;

/// <summary>Two machines were given one place. Neither may take the other's files for its own.</summary>
public sealed class StoreWriterTests : IAsyncLifetime
{
    private static readonly Installation First = new("m1", "one");
    private static readonly Installation Second = new("m2", "two");
    private readonly EngineFixture _one = new();
    private readonly EngineFixture _two = new();
    private readonly FaultyStore _place;
    private int _runs;

    public StoreWriterTests() => _place = new FaultyStore(new MemoryStore("place", new MemoryDisk("place", _one.Time)));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _one.BuildAsync(_one.Source, "report = of one");
        await _two.BuildAsync(_two.Source, "report = of two");
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    [Fact]
    public async Task The_second_machine_is_refused_before_anything_is_written()
    {
        await DoneAsync(_one, First);
        var before = await _one.SnapshotAsync(_place);

        var refused = await RunAsync(_two, Second);
        Assert.Equal((RunState.Failed, true), (refused.State, refused.StoreAbsent));
        Assert.StartsWith("other-writer: place: ", refused.Message, StringComparison.Ordinal);
        Assert.Contains("another machine, one, also writes to it", refused.Message, StringComparison.Ordinal);
        Assert.Equal(before, await _one.SnapshotAsync(_place));
        await DoneAsync(_one, First);
    }

    [Fact]
    public async Task The_second_machine_is_refused_without_waiting_for_the_lock_of_the_first()
    {
        await DoneAsync(_one, First);
        await using var held = await StoreLocking.LockAsync(_place, Cancellation);

        Assert.StartsWith("other-writer: place: ", (await RunAsync(_two, Second)).Message, StringComparison.Ordinal);
        await _two.State.Stores.TakeOverAsync("place", true, Cancellation);
        var locked = await Assert.ThrowsAsync<StoreException>(() => RunAsync(_two, Second));

        Assert.Equal("another run is changing this store", locked.Cause);
        Assert.Equal("one", (await StoreWriter.ReadAsync(_place, Cancellation)).Record!.Installation.Host);
    }

    [Fact]
    public async Task Taking_over_turns_it_round()
    {
        await DoneAsync(_one, First);
        await _two.State.Stores.TakeOverAsync("place", true, Cancellation);
        await DoneAsync(_two, Second);
        Assert.Equal([_two.Source.Facts.Location], (await StoreWriter.ReadAsync(_place, Cancellation)).Record!.Sources);
        await DoneAsync(_two, Second);
        Assert.Equal(RunState.Failed, (await RunAsync(_one, First)).State);

        // It was for once.
        await _one.State.Stores.TakeOverAsync("place", true, Cancellation);
        await DoneAsync(_one, First);
        Assert.Equal(RunState.Failed, (await RunAsync(_two, Second)).State);
    }

    [Fact]
    public async Task A_run_with_nothing_to_do_leaves_the_record_as_it_is()
    {
        await DoneAsync(_one, First);
        var written = _place.Faults.Count(StoreCall.WriteSystemFile);
        var read = _place.Faults.Count(StoreCall.ReadSystemFile);
        await DoneAsync(_one, First);
        Assert.Equal((written, read + 1), (_place.Faults.Count(StoreCall.WriteSystemFile), _place.Faults.Count(StoreCall.ReadSystemFile)));

        await _one.BuildAsync(_one.Source, "another = file");
        await DoneAsync(_one, First);
        Assert.Equal(written + 1, _place.Faults.Count(StoreCall.WriteSystemFile));
    }

    [Fact]
    public async Task A_store_without_a_record_gets_one_from_the_first_run_though_there_is_nothing_to_do()
    {
        // As a version of Holdfast did that knew of no record.
        await DoneAsync(_one, null);
        Assert.Equal((false, null), await StoreWriter.ReadAsync(_place, Cancellation));
        await DoneAsync(_one, First);
        Assert.Equal("one", (await StoreWriter.ReadAsync(_place, Cancellation)).Record!.Installation.Host);
        Assert.Equal(RunState.Failed, (await RunAsync(_two, Second)).State);
    }

    [Fact]
    public async Task Whoever_only_looks_is_told_and_leaves_no_record()
    {
        await DoneAsync(_two, Second, planOnly: true);
        Assert.Equal((false, null), await StoreWriter.ReadAsync(_place, Cancellation));
        await DoneAsync(_one, First);
        Assert.StartsWith("other-writer: ", (await RunAsync(_two, Second, planOnly: true)).Message, StringComparison.Ordinal);
        Assert.Equal("one", (await StoreWriter.ReadAsync(_place, Cancellation)).Record!.Installation.Host);
    }

    [Fact]
    public async Task Jobs_that_place_nothing_neither_ask_nor_sign()
    {
        await DoneAsync(_one, First);
        await DoneAsync(_two, null);
        Assert.Equal("one", (await StoreWriter.ReadAsync(_place, Cancellation)).Record!.Installation.Host);
        await DoneAsync(_one, First);
    }

    [Fact]
    public async Task A_machine_that_lost_its_state_goes_on()
    {
        await DoneAsync(_one, First);
        await using var anew = new EngineFixture();
        // A look at the plan must not spoil it.
        await DoneAsync(anew, First, planOnly: true, source: _one.Source);
        await DoneAsync(anew, First, source: _one.Source);
        Assert.Equal(RunState.Failed, (await RunAsync(_one, First)).State);
    }

    [Fact]
    public async Task Each_job_of_a_machine_that_lost_its_state_goes_on_whichever_ran_last()
    {
        await DoneAsync(_one, First);
        await DoneAsync(_one, First, source: _two.Source, job: "second");
        await using var anew = new EngineFixture();
        await DoneAsync(anew, First, source: _one.Source);
        await DoneAsync(anew, First, source: _two.Source, job: "second");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_run_that_was_cut_off_at_the_record_is_known_to_the_next(bool afterwards)
    {
        await DoneAsync(_one, First);
        await _one.BuildAsync(_one.Source, "another = file");
        _place.Faults.Fail(StoreCall.WriteSystemFile, fault: StoreFault.Unavailable, afterTheFact: afterwards);
        await Assert.ThrowsAsync<StoreException>(async () => await RunAsync(_one, First));
        Assert.Null(await _place.StatAsync(TreePath.From("another"), Cancellation));
        await DoneAsync(_one, First);
        Assert.NotNull(await _place.StatAsync(TreePath.From("another"), Cancellation));
    }

    [Fact]
    public async Task A_clone_with_the_same_machine_id_and_state_is_told_apart_by_its_runs()
    {
        await DoneAsync(_one, First);
        await using var clone = new EngineFixture();
        await CopyRunsAsync(_one, clone);
        await _one.BuildAsync(_one.Source, "another = file");
        await DoneAsync(_one, First);
        Assert.Contains("this state is an old copy", (await RunAsync(clone, First, source: _one.Source)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_another_installation_changes_is_told_from_what_this_one_does()
    {
        Assert.False(await StoreWriter.IsOthersAsync(_two.State, _place, Cancellation));
        await DoneAsync(_one, First);
        Assert.True(await StoreWriter.IsOthersAsync(_two.State, _place, Cancellation));
        Assert.False(await StoreWriter.IsOthersAsync(_one.State, _place, Cancellation));
    }

    [Fact]
    public async Task A_run_that_could_save_nothing_is_no_longer_named_once_nothing_is_left_to_save()
    {
        var disk = new MemoryDisk("place", _one.Time);
        await SaveAsync(new MemoryStore("place", disk));
        var place = new MemoryStore("place", disk);
        var faults = new Faults().Fail(StoreCall.Stage, fault: StoreFault.Denied, forEver: true).Fail(StoreCall.Write, fault: StoreFault.Denied, forEver: true);
        await _one.BuildAsync(_one.Source, "late = never saved");
        Assert.Equal(RunState.Partial, (await SaveAsync(new FaultyStore(place, faults))).State);
        Assert.True((await StoreWriter.ReadAsync(place, Cancellation)).Record!.IsSaving);

        var run = await SaveAsync(place, new FilterSet([FilterRule.Parse("- late", "test")]));

        Assert.Equal((RunState.Succeeded, 0), (run.State, run.Tally.Done));
        Assert.False((await StoreWriter.ReadAsync(place, Cancellation)).Record!.IsSaving);

        Task<RunRecord> SaveAsync(IStore to, FilterSet? filters = null)
        {
            _one.Time.Advance(TimeSpan.FromSeconds(10));
            var request = _one.Request() with { Destination = to, Installation = First, HasCatalog = true, Filters = filters ?? FilterSet.Empty };
            return _one.Engine.RunAsync(request with { Run = request.Run with { Destination = "place" } }, Cancellation);
        }
    }

    // What a copied state knows: its job has placed something there.
    private async Task CopyRunsAsync(EngineFixture from, EngineFixture to)
    {
        foreach (var run in await from.State.Runs.ListAsync(null, 100, Cancellation)) await to.State.Runs.BeginAsync(run, Cancellation);
        var pair = await from.State.Baselines.OpenPairAsync("mirror", _place.Facts.Uuid, Cancellation);
        var copied = await to.State.Baselines.OpenPairAsync("mirror", _place.Facts.Uuid, Cancellation);
        var run0 = (await to.State.Runs.ListAsync(null, 1, Cancellation))[0];
        await foreach (var row in from.State.Baselines.ReadAsync(pair, Scope.All, Cancellation)) await to.State.Runs.CommitAsync(run0.Id, copied, [], [new BaselineChange(row.Path, row.IsDirectory, row)], Cancellation);
    }

    private async Task DoneAsync(EngineFixture lab, Installation? self, bool planOnly = false, IStore? source = null, string job = "mirror")
    {
        var run = await RunAsync(lab, self, planOnly, source, job);
        Assert.True(run.State == (planOnly ? RunState.Planned : RunState.Succeeded), run.Message);
    }

    private async Task<RunRecord> RunAsync(EngineFixture lab, Installation? self, bool planOnly = false, IStore? source = null, string job = "mirror")
    {
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var request = lab.Request();
        var run = request.Run with { Id = $"{self?.Host}-{++_runs:d4}", Job = job, Destination = "place" };
        return await lab.Engine.RunAsync(request with { Run = run, Source = source ?? lab.Source, Destination = _place, Installation = self, PlanOnly = planOnly }, Cancellation);
    }
}
