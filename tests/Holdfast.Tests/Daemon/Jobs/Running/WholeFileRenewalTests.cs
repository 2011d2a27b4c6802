using System.Security.Cryptography;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Daemon.Jobs.Running;

/// <summary>A file whose changes are stored beside it on a server is there as a whole again when the job says so.</summary>
[Trait("row", "C5")]
[Trait("lane", "slow")]
public sealed class WholeFileRenewalTests : IAsyncDisposable
{
    private const int Size = 2_000_000;
    private readonly TempDirectory _place = TempDirectory.InMemory();
    private readonly TestTime _time = new(DateTimeOffset.UtcNow);
    private readonly S3Fixture _fixture = new();
    private readonly SqliteStateDb _state;
    private readonly RunIds _ids;
    private readonly HoldfastConfig _config;
    private readonly byte[] _content = new byte[Size];

    public WholeFileRenewalTests()
    {
        _state = SqliteStateDb.Open(In("state"));
        _ids = new RunIds(_time);
        new Random(1).NextBytes(_content);
        _config = new HoldfastConfig
        {
            File = In("holdfast.yaml"),
            StateDirectory = In("state"),
            Stores = [new StoreConfig { Name = "data", Kind = "local", Path = _place.Make("data") }, new StoreConfig { Name = "safe", Kind = "s3", Network = new S3StoreOptions { Bucket = "bucket" } }],
            Jobs =
            [
                new JobConfig { Name = "out", Kind = JobKind.Backup, From = "data", To = ["safe"], WholeEvery = TimeSpan.FromDays(1), Guards = new GuardRules { MaxOverwrite = new MassLimit(null, null) } },
                new JobConfig { Name = "check", Kind = JobKind.Verify, From = "data", To = ["safe"], ReadPercent = 100 },
            ],
            TimeZone = TimeZoneInfo.Utc,
            LogKeep = TimeSpan.FromDays(30),
            Reports = new ReportsConfig(In("reports"), TimeSpan.FromDays(7)),
        };
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private byte[] Object => _fixture.Server.Contents["lab/games.db"];

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_file_that_no_longer_changes_is_sent_as_a_whole_once_and_is_still_the_recorded_copy(bool isInSource)
    {
        await SaveAsync();
        var first = _content.ToArray();
        await ChangeAsync(100_000);
        await ChangeAsync(900_000);
        Assert.Equal(first, Object);
        Assert.Contains("sent as a whole", Assert.Single(await CheckAsync()).Message, StringComparison.Ordinal);

        await File.WriteAllTextAsync(In("data/other"), "another file", Cancellation);
        if (!isInSource) File.Delete(In("data/games.db"));
        _time.Advance(TimeSpan.FromHours(25));
        await RunAsync("out");
        Assert.Equal(_content, Object);
        Assert.Empty(await CheckAsync());

        var again = await RunAsync("out");
        Assert.Equal(0, again.Tally.Touching);
        if (isInSource) await ChangeAsync(500_000);
        Assert.Equal(isInSource, !Object.AsSpan().SequenceEqual(_content));
        await ReadsAsync(first, isInSource ? 3 : 2);
    }

    [Fact]
    public async Task A_damaged_change_is_found_by_a_check_and_the_next_run_sends_the_whole_file()
    {
        await SaveAsync();
        var first = _content.ToArray();
        await ChangeAsync(100_000);
        var second = _content.ToArray();
        await ChangeAsync(900_000);
        var part = _fixture.Server.Contents.Keys.Where(key => key.Contains("/changes/", StringComparison.Ordinal)).Order(StringComparer.Ordinal).Last();
        var damaged = _fixture.Server.Contents[part].ToArray();
        damaged[^20] ^= 1;
        _fixture.Server.Plant(part, damaged, new Dictionary<string, string>());

        await RunAsync("check");
        Assert.Contains(await _state.Findings.OpenAsync(CheckFindings.KeyOf("out"), 10, Cancellation), open => open.Finding.Severity > Severity.Info);
        await RunAsync("out");
        Assert.Equal(_content, Object);

        await using var store = await Opener().OpenAsync("safe", null, writable: false, Cancellation);
        var kept = await _state.Versions.OfStoreAsync(store.Facts.Uuid, Cancellation).Take(2).ToListAsync(Cancellation);
        foreach (var (version, content) in kept.Zip([first, second]))
            Assert.Equal(content, await S3Fixture.ReadAsync(await store.GetCapability<IVersionStore>()!.OpenKeptAsync(version.Place, Cancellation)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Changes_that_something_else_deleted_are_missed_by_the_next_run_which_sends_the_whole_file(bool hasChanged)
    {
        await SaveAsync();
        var first = _content.ToArray();
        await ChangeAsync(100_000);
        await ChangeAsync(500_000);
        await ChangeAsync(900_000);
        _fixture.Server.Lose(_fixture.Server.Contents.Keys.Where(key => key.Contains("/changes/", StringComparison.Ordinal)).Order(StringComparer.Ordinal).First());

        if (hasChanged) await ChangeAsync(1_500_000);
        else await RunAsync("out");

        Assert.Equal(_content, Object);
        var finding = Assert.Single(await _state.Findings.OpenAsync(CheckFindings.KeyOf("out"), 10, Cancellation)).Finding;
        Assert.Equal((Severity.Warning, "games.db"), (finding.Severity, finding.Path.ToString()));
        await ReadsAsync(first, hasChanged ? 4 : 3);
        await RunAsync("out");
        Assert.Empty(await _state.Findings.OpenAsync(CheckFindings.KeyOf("out"), 10, Cancellation));
    }

    [Fact]
    public async Task A_bucket_that_was_copied_to_another_server_has_the_newest_and_all_earlier_contents()
    {
        await SaveAsync();
        var first = _content.ToArray();
        await ChangeAsync(100_000);
        // The copy was uploaded in parts of another size.
        foreach (var (key, content) in _fixture.Server.Contents) _fixture.Server.Plant(key, content, _fixture.Server.HeadersOf(key), $"{Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 16))}-2");

        await ReadsAsync(first, 1);
        Assert.Equal(0, (await RunAsync("out")).Tally.Touching);
        await ChangeAsync(900_000);
        Assert.Equal(first, Object);
        await ReadsAsync(first, 2);
    }

    [Fact]
    public async Task Without_the_setting_files_are_whole_after_the_next_run()
    {
        await SaveAsync();
        await ChangeAsync(100_000);
        Assert.NotEqual(_content, Object);
        await RunAsync("out", _config with { Jobs = [.. _config.Jobs.Select(job => job with { WholeEvery = null })] });
        Assert.Equal(_content, Object);
    }

    [Fact]
    public async Task Each_day_the_first_change_sends_the_whole_file()
    {
        await SaveAsync();
        for (var hour = 0; hour < 60; hour += 6)
        {
            _time.Advance(TimeSpan.FromHours(6));
            await ChangeAsync(hour * 20_000);
        }
        Assert.Equal(2, Whole);
    }

    private int Whole { get; set; }

    private async Task<IReadOnlyList<Finding>> CheckAsync()
    {
        Assert.Equal(RunState.Succeeded, (await RunAsync("check")).State);
        return [.. (await _state.Findings.OpenAsync(CheckFindings.KeyOf("out"), 10, Cancellation)).Select(open => open.Finding).Where(finding => finding.Code == "whole-file")];
    }

    // The newest content, and the first one, which is the oldest version.
    private async Task ReadsAsync(byte[] first, int versions)
    {
        await using var store = await Opener().OpenAsync("safe", null, writable: false, Cancellation);
        var entry = await store.StatAsync(TreePath.From("games.db"), Cancellation);
        Assert.Equal(_content, await S3Fixture.ReadAsync(await store.OpenReadAsync(entry!, Cancellation)));
        var kept = await _state.Versions.OfStoreAsync(store.Facts.Uuid, Cancellation).ToListAsync(Cancellation);
        Assert.Equal(versions, kept.Count);
        Assert.Equal(first, await S3Fixture.ReadAsync(await store.GetCapability<IVersionStore>()!.OpenKeptAsync(kept[0].Place, Cancellation)));
    }

    private async Task ChangeAsync(int at)
    {
        _content[at] ^= 1;
        var before = Object;
        await SaveAsync();
        if (!ReferenceEquals(before, Object)) Whole++;
    }

    private async Task SaveAsync()
    {
        _time.Advance(TimeSpan.FromMinutes(10));
        await File.WriteAllBytesAsync(In("data/games.db"), _content, Cancellation);
        File.SetLastWriteTimeUtc(In("data/games.db"), _time.GetUtcNow().UtcDateTime);
        await RunAsync("out");
    }

    private async Task<RunRecord> RunAsync(string job, HoldfastConfig? changed = null)
    {
        var config = changed ?? _config;
        var runner = new JobRunner(config, _state, Opener(), new JobRequests(config, new SystemAccounts(), _time), _ids, new LiveRuns(), _time);
        var run = Assert.Single(await runner.RunAsync(job, RunTrigger.Command, Scope.All, planOnly: false, null, Cancellation));
        Assert.True(run.State == RunState.Succeeded || job == "check", run.Message);
        return run;
    }

    private StoreOpener Opener() => new(_config, _time)
    {
        BlockLists = In("state/blocks"),
        Adjust = settings => settings.Name == "safe" ? settings with { Network = _fixture.Options } : settings,
    };

    private string In(string name) => Path.Combine(_place.Path, name);
}
