using Holdfast.Adapters.Files;
using Holdfast.Daemon;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Jobs;

/// <summary>Versions of files that change while the daemon copies them.</summary>
[Trait("row", "D2")]
[Trait("lane", "slow")]
public sealed class VersionThinningTests : IAsyncDisposable
{
    private const int Size = 100_000;
    private readonly TempDirectory _place = new();
    // Files have the real time of their creation, which must not be long before. The last state of an hour stays.
    private readonly TestTime _time = new(DateTimeOffset.FromUnixTimeSeconds((DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 3600 * 3600) - 3000));
    private readonly SqliteStateDb _state;
    private readonly RunIds _ids;
    private HoldfastConfig _config;

    public VersionThinningTests()
    {
        _state = SqliteStateDb.Open(In("state"));
        _ids = new RunIds(_time);
        _config = new HoldfastConfig
        {
            File = In("holdfast.yaml"),
            StateDirectory = In("state"),
            Stores = [.. new[] { "data", "copy" }.Select(name => new StoreConfig { Name = name, Kind = "local", Path = _place.Make(name) })],
            Jobs = [new JobConfig { Name = "out", Kind = JobKind.Backup, From = "data", To = ["copy"], Guards = new GuardRules { MaxOverwrite = new MassLimit(null, null) } }],
            TimeZone = TimeZoneInfo.Utc,
            LogKeep = TimeSpan.FromDays(30),
            Reports = new ReportsConfig(In("reports"), TimeSpan.FromDays(7)),
        };
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string[] Versions => Directory.Exists(In("copy/.holdfast/trash")) ? Directory.GetFiles(In("copy/.holdfast/trash"), "file", SearchOption.AllDirectories) : [];

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    public static TheoryData<JobKind> Kinds =>
        Lanes.IsLong ? [JobKind.Backup, JobKind.Mirror, JobKind.Copy] : [JobKind.Backup];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_file_that_changes_each_second_has_versions_at_a_distance_and_the_one_before_the_last_change(JobKind kind)
    {
        Configure(job => job with { Kind = kind });
        for (var i = 0; i < 100; i++) await ChangeAsync((char)('A' + (i % 50)), Size, TimeSpan.FromSeconds(1));
        Assert.InRange(Versions.Length, 3, 5);
        Assert.Contains(Versions, version => File.ReadAllText(version)[0] == (char)('A' + (98 % 50)));
        Assert.Equal(Versions.Length, await _state.Versions.OfStoreAsync(await UuidAsync(), Cancellation).CountAsync(Cancellation));
    }

    [Fact]
    public async Task An_upload_that_arrives_slowly_leaves_no_versions_of_its_parts()
    {
        for (var i = 1; i <= 10; i++) await ChangeAsync('u', Size * i, TimeSpan.FromSeconds(1));
        Assert.Empty(Versions);
        Assert.Equal(Size * 10, new FileInfo(In("copy/file")).Length);
    }

    [Theory]
    [InlineData(JobKind.Backup)]
    [InlineData(JobKind.Mirror)]
    public async Task A_keep_rule_keeps_each_state_of_a_growing_file(JobKind kind)
    {
        Configure(job => kind == JobKind.Backup
            ? job with { Keep = new KeepRules { For = TimeSpan.FromDays(30) } }
            : job with { Kind = kind, TrashKeep = TimeSpan.FromDays(30) });
        for (var i = 1; i <= 4; i++) await ChangeAsync('u', Size * i, TimeSpan.FromSeconds(1));
        Assert.Equal(3, Versions.Length);
    }

    [Fact]
    public async Task A_dump_that_only_begins_like_the_next_one_is_no_unfinished_copy()
    {
        await ChangeAsync('s', Size, TimeSpan.FromSeconds(1), last: '1');
        await ChangeAsync('s', Size + 1, TimeSpan.FromSeconds(1), last: '2');
        Assert.EndsWith("1", await File.ReadAllTextAsync(Assert.Single(Versions), Cancellation), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(7, 30)]
    [InlineData(365, 365)]
    public void A_backup_without_rules_keeps_versions_at_least_as_long_as_the_trash_is_told_to(int trash, int kept)
    {
        Configure(job => job with { TrashKeep = TimeSpan.FromDays(trash) });
        Assert.Equal(TimeSpan.FromDays(kept), _config.KeepOf(_config.Jobs[0], "copy").For);
    }

    [Fact]
    public async Task Rules_of_the_configuration_keep_each_version()
    {
        Configure(job => job with { Keep = new KeepRules { Last = 100 } });
        for (var i = 0; i < 10; i++) await ChangeAsync((char)('a' + i), Size, TimeSpan.FromSeconds(1));
        Assert.Equal(9, Versions.Length);
    }

    [Fact]
    public async Task Each_state_of_a_document_that_is_saved_every_few_minutes_stays()
    {
        for (var i = 0; i < 30; i++) await ChangeAsync((char)('A' + i), Size * 10, TimeSpan.FromMinutes(3));
        Assert.Equal(29, Versions.Length);
    }

    [Fact]
    public async Task A_large_file_with_small_changes_keeps_a_version_for_each_half_minute()
    {
        // Whole versions of this size would be a minute apart.
        for (var i = 0; i < 14; i++) await ChangeAsync('d', 10_000_000, TimeSpan.FromSeconds(15), (char)('a' + i));
        Assert.Equal(7, await _state.Versions.OfStoreAsync(await UuidAsync(), Cancellation).CountAsync(Cancellation));
    }

    [Fact]
    public async Task Versions_that_are_stored_as_deltas_make_room_together()
    {
        const int Large = 2 << 20;
        Configure(job => job with { Keep = new KeepRules { Last = 100 } });
        foreach (var last in "1234") await ChangeAsync('d', Large, TimeSpan.FromHours(1), last);
        await using var store = await new StoreOpener(_config, _time).OpenAsync("copy", _config.Jobs[0], writable: true, Cancellation);
        var offered = await new RoomMaker(_config, _state, _config.Jobs[0], "", store, _ids.Next, _time).ListAsync(withVersions: true, Cancellation);

        Assert.InRange(offered.Sum(one => one.Frees.Bytes), Large, Large * 1.1);
        Assert.Equal(3, Reclaimable.Choose(offered, new Room(Large / 2, 0)).Count);
        Assert.Empty(Reclaimable.Choose(offered, new Room(Large * 2, 0)));
    }

    [Fact]
    public async Task Versions_from_before_this_rule_stay()
    {
        await ChangeAsync('a', Size, TimeSpan.FromSeconds(1));
        await _state.Stores.SaveTrashAsync(await UuidAsync(), "thinning since", new KnownTrash(_time.GetUtcNow(), _time.GetUtcNow().AddHours(1).ToUnixTimeSeconds()), Cancellation);
        for (var i = 0; i < 10; i++) await ChangeAsync((char)('b' + i), Size, TimeSpan.FromSeconds(1));
        Assert.Equal(10, Versions.Length);
    }

    [Fact]
    public void Many_versions_of_a_large_file_stay_where_only_changes_are_stored()
    {
        var now = _time.GetUtcNow().ToUnixTimeSeconds();
        var versions = Enumerable.Range(0, 100).Select(i => new TrashedVersion($"run-{i}", 1, TreePath.From("file"), TreePath.From($"run-{i}/file"),
            new Entry { Path = TreePath.From("file"), Kind = EntryKind.File, Size = 500_000_000 }, new VersionSpan(now + (i * 10), now + ((i + 1) * 10)))).ToArray();
        var passed = new SteadyTime(_time.GetUtcNow(), now + 2000);
        var planner = new RetentionPlanner(KeepRules.Default, passed, TimeZoneInfo.Utc);
        int Expired(long? stored) => planner.Plan([.. versions.Select(version => new Verdict(version, RetentionReason.None) { Stored = stored })], true).Count(one => one.IsExpired);
        Assert.Equal(0, Expired(100_000));
        Assert.Equal(65, Expired(null));
    }

    private async Task<string> UuidAsync() => (await _state.Stores.ListAsync(Cancellation)).Single(store => store.Name == "copy").Uuid;

    private void Configure(Func<JobConfig, JobConfig> change) => _config = _config with { Jobs = [change(_config.Jobs[0])] };

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, ".holdfast/catalog lacks segment 2")]
    public async Task A_segment_of_the_catalog_is_missing_only_once_its_run_has_ended(bool isRunning, string? damage)
    {
        await ChangeAsync('a', Size, TimeSpan.FromHours(1));
        var pair = (await _state.Baselines.FindPairAsync("out", await UuidAsync(), Cancellation))!;
        var run = new RunRecord { Id = "later", Job = "out", Kind = "backup", Destination = "copy", Started = _time.GetUtcNow() };
        if (isRunning) await new RunLifecycle(_state, run, _time).BeginAsync(Cancellation);
        await _state.Snapshots.PinAsync(pair, 1, true, Cancellation);
        Assert.NotNull(await _state.Catalogs.BeginAsync(pair, run, Cancellation));
        await using var store = await new StoreOpener(_config, _time).OpenAsync("copy", null, writable: false, Cancellation);

        Assert.Equal(damage, await new CatalogKeeper(_state, _time).FindDamageAsync(pair, store, isRead: true, Cancellation));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_copy_that_a_run_is_replacing_beside_a_check_is_not_damaged(bool isPlanned)
    {
        var config = _config with { StateDirectory = In("own"), Jobs = [_config.Jobs[0], _config.Jobs[0] with { Name = "check", Kind = JobKind.Verify }] };
        await using var process = HoldfastProcess.Open(config, writes: true, null, Log.Silent, _time, new Random(1));
        var (state, runner) = (process.Services.State, process.Services.Runner);
        await File.WriteAllTextAsync(In("data/file"), "saved", Cancellation);
        await runner.RunAsync("out", RunTrigger.Command, Scope.All, planOnly: false, null, Cancellation);
        var run = new RunRecord { Id = "beside", Job = "out", Kind = "backup", Destination = "copy", Started = _time.GetUtcNow() };
        await new RunLifecycle(state, run, _time).BeginAsync(Cancellation);
        var replacement = new Operation { Seq = 1, Kind = OperationKind.Replace, Path = TreePath.From(isPlanned ? "file" : "other"), Reason = "changed" };
        await state.Runs.AddOperationsAsync(run.Id, [replacement], Cancellation);
        foreach (var place in new[] { "data/file", "copy/file" }) await File.WriteAllTextAsync(In(place), "changed", Cancellation);

        await runner.RunAsync("check", RunTrigger.Command, Scope.All, planOnly: false, null, Cancellation);

        Assert.Equal(isPlanned, await new CheckFindings(state).DamagedAsync("out", "copy", Cancellation) is []);
    }

    [Fact]
    public async Task A_run_over_changed_paths_also_replaces_a_copy_that_a_check_found_damaged()
    {
        _config = _config with { Jobs = [_config.Jobs[0], _config.Jobs[0] with { Name = "check", Kind = JobKind.Verify, ReadPercent = 100 }] };
        await ChangeAsync('a', Size, TimeSpan.FromHours(1));
        await File.WriteAllTextAsync(In("copy/file"), new string('z', Size), Cancellation);
        File.SetLastWriteTimeUtc(In("copy/file"), File.GetLastWriteTimeUtc(In("data/file")));
        await Runner().RunAsync("check", RunTrigger.Command, Scope.All, planOnly: false, null, Cancellation);
        await File.WriteAllTextAsync(In("data/new"), "new", Cancellation);

        await Runner().RunAsync("out", RunTrigger.Watch, Scope.Of([new(TreePath.From("new"), false)]), planOnly: false, null, Cancellation);

        Assert.Equal(new string('a', Size), await File.ReadAllTextAsync(In("copy/file"), Cancellation));
        Assert.Empty(await new CheckFindings(_state).DamagedAsync("out", "copy", Cancellation));
    }

    [Theory]
    [InlineData('a', true)]
    [InlineData('z', false)]
    public async Task The_copy_of_a_deleted_file_with_another_time_becomes_a_version_if_it_has_its_content(char content, bool isVersion)
    {
        Configure(job => job with { Keep = job.Keep with { For = TimeSpan.FromDays(30), Deleted = TimeSpan.FromDays(1) } });
        await File.WriteAllTextAsync(In("data/other"), "other", Cancellation);
        await ChangeAsync('a', Size, TimeSpan.FromHours(1));
        File.Delete(In("data/file"));
        await Runner().RunAsync("out", RunTrigger.Watch, Scope.All, planOnly: false, null, Cancellation);
        await File.WriteAllTextAsync(In("copy/file"), new string(content, Size), Cancellation);

        for (var day = 0; day < 4; day++)
        {
            _time.Advance(TimeSpan.FromDays(1));
            await Runner().RunAsync("out", RunTrigger.Watch, Scope.Of([new(TreePath.From("other"), false)]), planOnly: false, null, Cancellation);
        }

        Assert.Equal((isVersion, !isVersion), (Versions.Length == 1, File.Exists(In("copy/file"))));
    }

    private JobRunner Runner() => new(_config, _state, new StoreOpener(_config, _time), new JobRequests(_config, new SystemAccounts(), _time), _ids, new LiveRuns(), _time);

    // Written in place, as databases and logs are.
    private async Task ChangeAsync(char content, int size, TimeSpan pause, char? last = null)
    {
        await using (var file = new FileStream(In("data/file"), FileMode.OpenOrCreate)) await file.WriteAsync(Enumerable.Repeat((byte)content, size - 1).Append((byte)(last ?? content)).ToArray(), Cancellation);
        File.SetLastWriteTimeUtc(In("data/file"), _time.GetUtcNow().UtcDateTime);
        var run = Assert.Single(await Runner().RunAsync("out", RunTrigger.Watch, Scope.All, planOnly: false, null, Cancellation));
        Assert.True(run.State == RunState.Succeeded, run.Message);
        _time.Advance(pause);
    }

    private string In(string name) => Path.Combine(_place.Path, name);
}
