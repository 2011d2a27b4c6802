using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Daemon.Jobs;

/// <summary>What a backup deletes while somebody is asked about a mass change.</summary>
public sealed class RetentionTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();
    private JobConfig _job = new() { Name = "backup", Kind = JobKind.Backup, From = "lab", To = ["legacy"], Keep = new KeepRules { Last = 1 } };
    private JobConfig[] _others = [];

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    [Trait("row", "N2")]
    public async Task The_state_from_before_a_doubtful_change_stays_until_the_question_is_answered()
    {
        await SaveAsync("first");
        await SaveAsync("good, and before the change");
        var asked = await SaveAsync("encrypted");
        Assert.Equal(RunState.Refused, asked.State);
        foreach (var content in new[] { "encrypted again", "encrypted once more" }) await SaveAsync(content);

        Assert.Equal(["good, and before the change".Length, "encrypted".Length, "encrypted again".Length], await KeptAsync());

        var approved = asked with { State = RunState.Succeeded };
        await _lab.State.Runs.UpdateAsync(approved, DaemonFixture.None);
        await Questions.AnswerAsync(_lab.State, approved, DaemonFixture.None);
        Assert.Equal(["encrypted again".Length], await KeptAsync());
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Overwrites_that_a_watching_job_sees_one_by_one_add_up_and_keep_their_versions()
    {
        _job = _job with { Keep = new KeepRules { Daily = 1 } };
        string[] names = ["a", "b", "c", "d"];
        foreach (var name in names) await _lab.WriteAsync(_lab.Source, name, "good");
        await SaveAsync(null);
        var states = new List<RunState>();

        foreach (var name in names[..3]) states.Add((await SaveAsync("scrambled", name)).State);

        Assert.Equal([RunState.Succeeded, RunState.Succeeded, RunState.Refused], states);
        _lab.Time.Advance(TimeSpan.FromDays(3));
        Assert.Equal([4, 4, 4], await KeptAsync());
    }

    [Fact]
    [Trait("row", "N2")]
    public async Task Files_that_change_all_the_time_are_no_mass_change()
    {
        await SaveAsync("first");

        for (var round = 0; round < 12; round++)
            foreach (var name in new[] { "a", "b", "c" }) Assert.Equal(RunState.Succeeded, (await SaveAsync(new string('x', round + 1), name)).State);
    }

    [Theory]
    [Trait("row", "N2")]
    [InlineData(false, "third encrypted")]
    [InlineData(true, "third encrypted")]
    public async Task Kept_versions_make_room_on_request_but_not_those_from_before_a_doubtful_change(bool isAsked, string kept)
    {
        foreach (var content in new[] { "first", "second", "third", "encrypted", "encrypted again" }) await SaveAsync(content);
        var offered = await new RoomMaker(Config, _lab.State, _job, "", _lab.Destination, _lab.NextId, _lab.Time).ListAsync(isAsked, DaemonFixture.None);
        Assert.Equal(["first".Length, "second".Length], offered.Take(2).Select(one => one.Frees.Bytes));
        foreach (var one in offered) await one.Delete([one], DaemonFixture.None);
        Assert.Equal(kept.Split(' ').Select(content => (long)content.Length), await VersionsAsync());
    }

    [Theory]
    [InlineData(StoreFault.Unavailable, false, new long[] { 1 })]
    [InlineData(StoreFault.Unavailable, true, new long[] { 1, 2 })]
    [InlineData(StoreFault.Transient, true, new long[] { 1, 2, 3 })]
    public async Task The_next_run_records_what_an_interrupted_retention_moved_to_the_trash(StoreFault fault, bool tookEffect, long[] versions)
    {
        _job = _job with { Keep = new KeepRules { For = TimeSpan.FromDays(30), Deleted = TimeSpan.FromHours(1) } };
        string[] names = ["a", "bb", "ccc"];
        foreach (var name in names) await _lab.WriteAsync(_lab.Source, name, name);
        await SaveAsync("stays");
        Assert.Empty(await KeptAsync());
        foreach (var name in names) await _lab.RemoveAsync(_lab.Source, name);
        await SaveAsync(null);
        _lab.Time.Advance(TimeSpan.FromHours(2));
        var faulty = new FaultyStore(_lab.Destination, new Faults().Fail(StoreCall.Discard, nth: 2, fault, afterTheFact: tookEffect));

        var error = await Record.ExceptionAsync(() => Retention().AfterAsync(_job, faulty, 0, DaemonFixture.None));
        var next = await SaveAsync(null);

        Assert.Equal(fault == StoreFault.Unavailable, error is StoreException);
        Assert.Equal(RunState.Succeeded, next.State);
        Assert.Equal(versions, await VersionsAsync());
    }

    [Fact]
    public async Task The_shorter_rule_of_one_job_deletes_nothing_that_another_job_keeps_in_the_same_store()
    {
        _others = [_job with { Name = "other", Keep = new KeepRules { Last = 2 } }];
        foreach (var content in new[] { "1", "22", "333", "4444" }) await SaveAsync(content);
        Assert.Equal([2, 3], await KeptAsync());
    }

    [Fact]
    public async Task Expired_snapshots_are_forgotten_after_a_day_unless_one_is_the_only_way_to_a_version()
    {
        await _lab.WriteAsync(_lab.Source, "other", "kept as a version");
        foreach (var content in new[] { "1", "22" }) await SaveAsync(content);
        await _lab.WriteAsync(_lab.Source, "other", "current");
        foreach (var content in new[] { "333", "4444", "55555" }) await SaveAsync(content);

        await KeptAsync();
        Assert.Equal([5, 4, 3, 2, 1], await NumbersAsync());
        _lab.Time.Advance(TimeSpan.FromDays(1));
        await KeptAsync();
        Assert.Equal([5, 4, 2], await NumbersAsync());
    }

    [Theory]
    [InlineData(true, new long[] { 2 })]
    [InlineData(false, new long[0])]
    public async Task The_newest_version_outlasts_the_rules_while_the_copy_is_damaged(bool isDamaged, long[] kept)
    {
        _job = _job with { Keep = new KeepRules { For = TimeSpan.FromHours(1) } };
        foreach (var content in new[] { "1", "22" }) await SaveAsync(content);
        var (run, pair) = (await SaveAsync("333"), await PairAsync());
        var row = await _lab.State.Baselines.ReadAsync(pair, Scope.All, DaemonFixture.None).SingleAsync(one => !one.IsDirectory, DaemonFixture.None);
        var checkedRow = new BaselineChange(row.Path, false, row with { VerifiedAt = isDamaged ? -1 : 1 });
        await _lab.State.Runs.CommitAsync(run.Id, pair, [], [checkedRow], DaemonFixture.None);

        Assert.Equal(kept, await KeptAsync());
    }

    [Fact]
    public async Task A_pinned_content_that_comes_back_again_and_again_is_kept_once()
    {
        await SaveAsync("1");
        await _lab.State.Snapshots.PinAsync(await PairAsync(), 1, true, DaemonFixture.None);
        foreach (var content in new[] { "22", "1", "22", "1", "22", "333" }) await SaveAsync(content);

        Assert.Equal([1, 2], await KeptAsync());
        var offered = await new RoomMaker(Config, _lab.State, _job, "", _lab.Destination, _lab.NextId, _lab.Time).ListAsync(true, DaemonFixture.None);
        Assert.Equal(2, Assert.Single(offered).Frees.Bytes);
    }

    [Fact]
    public async Task Versions_do_not_wait_for_the_hour_once_many_small_runs_have_added_much()
    {
        await SaveAsync("1");
        await KeptAsync();
        var counts = new List<int>();
        foreach (var content in new[] { "22", "333", "4444", "55555" })
        {
            await SaveAsync(content);
            await Retention().AfterAsync(_job, _lab.Destination, 20_000_000, DaemonFixture.None);
            counts.Add((await VersionsAsync()).Count);
        }

        Assert.Equal([1, 2, 1, 2], counts);
    }

    private async Task<SyncPair> PairAsync() => (await _lab.State.Baselines.FindPairAsync("backup", _lab.Destination.Facts.Uuid, DaemonFixture.None))!;

    private async Task<IEnumerable<long>> NumbersAsync() =>
        (await _lab.State.Snapshots.ListAsync(await PairAsync(), long.MaxValue, 10, DaemonFixture.None)).Select(snapshot => snapshot.Number);

    private async Task<IReadOnlyList<long>> KeptAsync()
    {
        _lab.Time.Advance(TimeSpan.FromHours(2));
        await Retention().AfterAsync(_job, _lab.Destination, 0, DaemonFixture.None);
        return await VersionsAsync();
    }

    private HoldfastConfig Config => new LabConfig(_lab).Config with { Jobs = [_job, .. _others] };

    private Retention Retention() => new(Config, _lab.State, _lab.NextId, _lab.Time);

    private async Task<IReadOnlyList<long>> VersionsAsync()
    {
        return await _lab.State.Versions.OfStoreAsync(_lab.Destination.Facts.Uuid, DaemonFixture.None).Select(version => version.Was!.Size).ToListAsync(DaemonFixture.None);
    }

    // One file of one is a mass change here from the third state on.
    private async Task<RunRecord> SaveAsync(string? content, string? watched = null)
    {
        if (content is not null) await _lab.WriteAsync(_lab.Source, watched ?? "f", content);
        _lab.Time.Advance(TimeSpan.FromMinutes(5));
        var questions = await Questions.OpenAsync(_lab.State, "backup", "legacy", DaemonFixture.None);
        var question = questions.Count > 0 ? questions[0] : null;
        return await new SyncEngine(_lab.State, _lab.Time).RunAsync(new RunRequest
        {
            Run = new RunRecord { Id = _lab.NextId(), Job = "backup", Kind = "backup", Source = "lab", Destination = "legacy", Started = _lab.Time.GetUtcNow(), WasFull = watched is null },
            Scope = watched is null ? Scope.All : Scope.Of([new ScopeItem(TreePath.From(watched), false)]).WithParents(),
            Source = _lab.Source,
            Destination = _lab.Destination,
            Before = await StoresBefore.ReadAsync(_lab.State.Stores, DaemonFixture.None),
            Planner = new MirrorPlanner(new MirrorRules { IsBackup = true }, Fidelity.Common(_lab.Source.Facts.Fidelity, _lab.Destination.Facts.Fidelity)),
            Guards = new GuardRules { MaxOverwrite = new MassLimit(null, content == "encrypted" ? 0 : watched is null ? 10 : 2) },
            DetectsRenames = true,
            KeepsVersions = true,
            Question = question,
        }, DaemonFixture.None);
    }
}
