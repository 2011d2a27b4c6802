using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Daemon.Jobs;

/// <summary>A backup whose destination of 5 MiB runs full.</summary>
[Trait("row", "N2")]
public sealed class RoomMakerTests : IAsyncDisposable
{
    private const int Mebi = 1 << 20;
    private readonly DaemonFixture _lab = new();
    private readonly Faults _faults = new();
    private readonly MemoryStore _disk;
    private readonly RunIds _ids;
    private bool _sharesBlocks;
    private KeepRules _keep = KeepRules.Default;

    public RoomMakerTests()
    {
        _disk = new MemoryStore("legacy", new MemoryDisk("small", _lab.Time, 5 * Mebi));
        _ids = new RunIds(_lab.Time);
    }

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Theory]
    [InlineData(false, RunState.Succeeded, 'c')]
    [InlineData(true, RunState.Partial, 'b')]
    public async Task The_only_version_of_a_large_file_makes_room_for_its_update_unless_a_rule_keeps_it(
        bool hasRule,
        RunState state,
        char saved
    )
    {
        if (hasRule)
            _keep = new KeepRules { For = TimeSpan.FromDays(30) };
        foreach (var night in "ab")
            await SaveAsync("image", night, 2 * Mebi);

        Assert.Equal(state, (await SaveAsync("image", 'c', 2 * Mebi)).State);

        Assert.Equal(saved, (await _lab.ReadAsync(_disk, "image"))![0]);
        Assert.Equal(1, await CountVersionsAsync());
    }

    [Theory]
    [InlineData("other", 2)]
    [InlineData("image", 4)]
    public async Task The_only_version_of_a_large_file_makes_no_room_for_other_files_or_in_vain(string name, int mebi)
    {
        foreach (var night in "ab")
            await SaveAsync("image", night, 2 * Mebi);
        Assert.Equal(RunState.Partial, (await SaveAsync(name, 'c', mebi * Mebi)).State);
        Assert.Equal(1, await CountVersionsAsync());
    }

    [Fact]
    public async Task The_only_version_of_a_large_file_stays_where_it_may_share_its_blocks()
    {
        _sharesBlocks = true;
        foreach (var night in "ab")
            await SaveAsync("image", night, 2 * Mebi);
        Assert.Equal(RunState.Partial, (await SaveAsync("image", 'c', 2 * Mebi)).State);
    }

    [Fact]
    public async Task The_last_dump_neither_expires_nor_makes_room_for_a_small_file_while_no_later_one_fits()
    {
        _keep = new KeepRules { For = TimeSpan.FromHours(1), Deleted = TimeSpan.FromHours(1) };
        await _lab.WriteAsync(_lab.Source, "log", "first");
        await SaveAsync("dump-1", '1', 4 * Mebi);
        await _lab.RemoveAsync(_lab.Source, "dump-1");
        await _lab.WriteAsync(_lab.Source, "dump-2", new string('2', 6 * Mebi));

        // The complete snapshot expires with the first version of the log.
        foreach (var night in "abcde")
            Assert.Equal(RunState.Partial, (await SaveAsync("log", night, 100)).State);
        await SaveAsync("small", 's', 3 * Mebi / 2);

        Assert.NotNull(await _lab.ReadAsync(_disk, "dump-1"));
    }

    [Fact]
    public async Task A_disk_full_of_deleted_files_names_the_rule_with_which_they_make_room_at_once()
    {
        _keep = new KeepRules { For = TimeSpan.FromHours(1) };
        await SaveAsync("dump-1", '1', 2 * Mebi);
        await _lab.RemoveAsync(_lab.Source, "dump-1");
        await SaveAsync("dump-2", '2', 2 * Mebi);
        await _lab.RemoveAsync(_lab.Source, "dump-2");
        var full = await SaveAsync("dump-3", '3', 2 * Mebi);
        Assert.EndsWith(
            "the backup keeps 1 deleted file with 2.1 MB until keep.deleted is set",
            full.Message,
            StringComparison.Ordinal
        );

        _keep = _keep with { Deleted = TimeSpan.FromHours(1) };
        var plan = await RunAsync(planOnly: true);
        Assert.NotNull(await _lab.ReadAsync(_disk, "dump-1"));
        var run = await RunAsync();

        Assert.Equal((RunState.Succeeded, "deleted 1 earlier version (2.1 MB) to make room"), (run.State, run.Message));
        Assert.Equal("would delete 1 earlier version (2.1 MB) to make room", plan.Message);
        Assert.Null(await _lab.ReadAsync(_disk, "dump-1"));
        Assert.NotNull(await _lab.ReadAsync(_disk, "dump-2"));
    }

    [Fact]
    public async Task Versions_expire_in_a_store_that_is_too_full_for_the_record_of_its_writer()
    {
        _keep = new KeepRules { For = TimeSpan.FromHours(1) };
        foreach (var night in "ab")
            await SaveAsync("f", night, 10);
        _faults.Fail(StoreCall.WriteSystemFile, fault: StoreFault.Full, forEver: true);

        Assert.Equal(RunState.Failed, (await SaveAsync("f", 'c', 10)).State);

        Assert.Equal(0, await CountVersionsAsync());
    }

    [Fact]
    public async Task The_catalog_of_a_job_learns_that_its_versions_made_room_for_another_job()
    {
        _keep = new KeepRules { For = TimeSpan.FromHours(1) };
        await SaveAsync("image", 'a', 2 * Mebi);
        var last = await SaveAsync("image", 'b', 2 * Mebi);
        var source = new MemoryStore("second", new MemoryDisk("second", _lab.Time));
        await _lab.WriteAsync(source, "other", new string('c', 2 * Mebi));
        _lab.Time.Advance(TimeSpan.FromDays(1));

        Assert.Equal(RunState.Succeeded, (await RunAsync(second: source)).State);

        Assert.Equal(0, await CountVersionsAsync());
        var pair = await _lab.State.Baselines.FindPairAsync("backup", _disk.Facts.Uuid, DaemonFixture.None);
        Assert.Null(await _lab.State.Catalogs.BeginAsync(pair!, last, DaemonFixture.None));
    }

    private ValueTask<int> CountVersionsAsync() =>
        _lab.State.Versions.OfStoreAsync(_disk.Facts.Uuid, DaemonFixture.None).CountAsync(DaemonFixture.None);

    private async Task<RunRecord> SaveAsync(string name, char content, int size)
    {
        await _lab.WriteAsync(_lab.Source, name, new string(content, size));
        _lab.Time.Advance(TimeSpan.FromDays(1));
        return await RunAsync();
    }

    private async Task<RunRecord> RunAsync(bool planOnly = false, IStore? second = null)
    {
        var job = new JobConfig
        {
            Name = "backup",
            Kind = JobKind.Backup,
            From = "lab",
            To = ["legacy"],
            Keep = _keep,
            MaxAttempts = 1,
        };
        JobConfig[] jobs = second is null ? [job] : [job, job with { Name = "second", From = "second" }];
        var config = new LabConfig(_lab).Config with { Jobs = jobs };
        var stores = new StoreOpener(config, _lab.Time).For(
            config,
            new Dictionary<string, Func<CancellationToken, ValueTask<IStore>>>
            {
                ["lab"] = _ => ValueTask.FromResult<IStore>(_lab.Source),
                ["second"] = _ => ValueTask.FromResult(second!),
                ["legacy"] = _ =>
                    ValueTask.FromResult<IStore>(new FaultyStore(_disk, _faults) { SharesBlocks = _sharesBlocks }),
            }
        );
        var requests = new JobRequests(config, new SystemAccounts(), _lab.Time, new Installation("m1", "one"));
        var runner = new JobRunner(config, _lab.State, stores, requests, _ids, new LiveRuns(), _lab.Time);
        return Assert.Single(
            await runner.RunAsync(jobs[^1], RunTrigger.Command, Scope.All, planOnly, null, DaemonFixture.None)
        );
    }
}
