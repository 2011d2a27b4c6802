using System.Collections.Concurrent;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Daemon.Jobs.Running;

/// <summary>Requests of runs to a bucket. A lost object that is copied again shows that a run has listed it.</summary>
public sealed class BucketRunTests : IAsyncDisposable
{
    private const string Lost = "lab/d/kept";
    private readonly TempDirectory _place = TempDirectory.InMemory();
    private readonly TestTime _time = new(DateTimeOffset.UtcNow);
    private readonly S3Fixture _bucket = new();
    private readonly SqliteStateDb _state;
    private readonly RunIds _ids;
    private JobConfig _job = new()
    {
        Name = "out",
        Kind = JobKind.Mirror,
        From = "data",
        To = ["safe"],
    };
    private int _large = 1;

    public BucketRunTests()
    {
        (_state, _ids) = (SqliteStateDb.Open(In("state")), new RunIds(_time));
        Directory.CreateDirectory(In("data/d"));
        foreach (var name in new[] { "d/kept", "d/changed", "deleted", "excluded" })
            File.WriteAllText(In($"data/{name}"), name);
    }

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    [Theory]
    [InlineData(JobKind.Mirror)]
    [InlineData(JobKind.Backup)]
    public async Task Scheduled_runs_save_all_changes_and_find_a_lost_object_within_a_day(JobKind kind)
    {
        _job = _job with { Kind = kind };
        await SaveAndLoseAsync();
        await File.WriteAllTextAsync(In("data/d/changed"), "new content", TestContext.Current.CancellationToken);
        File.Move(In("data/deleted"), In("data/renamed"));

        Assert.Equal(RunState.Succeeded, (await RunAsync(RunTrigger.Schedule)).State);
        Assert.Equal("new content"u8.ToArray(), _bucket.Server.Contents["lab/d/changed"]);
        Assert.Contains("lab/renamed", _bucket.Server.Contents.Keys);
        for (var hour = 2; hour < 24; hour++)
            Assert.Equal(0, (await RunAsync(RunTrigger.Schedule)).Tally.Touching);
        Assert.DoesNotContain(Lost, _bucket.Server.Contents.Keys);

        await RunAsync(RunTrigger.Schedule);
        Assert.Contains(Lost, _bucket.Server.Contents.Keys);
    }

    [Theory]
    [InlineData(RunTrigger.Command, 1)]
    [InlineData(RunTrigger.Boot, 1)]
    [InlineData(RunTrigger.Schedule, 100)]
    public async Task Commands_restarts_and_small_buckets_always_list(RunTrigger trigger, int large)
    {
        _large = large;
        await SaveAndLoseAsync();

        await RunAsync(trigger);

        Assert.Contains(Lost, _bucket.Server.Contents.Keys);
    }

    [Fact]
    public async Task A_bucket_with_files_of_others_is_always_listed()
    {
        _bucket.Server.Plant("lab/foreign", [1]);
        await SaveAndLoseAsync();

        await RunAsync(RunTrigger.Schedule);

        Assert.Contains(Lost, _bucket.Server.Contents.Keys);
    }

    [Fact]
    public async Task A_run_that_meets_a_lost_object_has_the_next_one_list()
    {
        await SaveAndLoseAsync();
        await File.WriteAllTextAsync(In("data/d/kept"), "new content", TestContext.Current.CancellationToken);

        await RunAsync(RunTrigger.Schedule);
        await RunAsync(RunTrigger.Schedule);

        Assert.Equal("new content"u8.ToArray(), _bucket.Server.Contents[Lost]);
    }

    [Fact]
    public async Task A_file_that_is_excluded_later_is_not_taken_for_deleted()
    {
        await RunAsync(RunTrigger.Boot);
        _job = _job with { Filters = new FilterSet([FilterRule.Parse("- excluded", "test")]) };

        Assert.Equal(0, (await RunAsync(RunTrigger.Schedule)).Tally.Removes);
        Assert.Contains("lab/excluded", _bucket.Server.Contents.Keys);
    }

    [Fact]
    public async Task Expired_versions_are_deleted_several_at_once()
    {
        _job = _job with
        {
            Kind = JobKind.Backup,
            Keep = new KeepRules { For = TimeSpan.FromDays(1) },
        };
        await RunAsync(RunTrigger.Command);
        foreach (var name in new[] { "d/kept", "d/changed" })
            await File.WriteAllTextAsync(In($"data/{name}"), "new content", TestContext.Current.CancellationToken);
        await RunAsync(RunTrigger.Command);
        Assert.Equal(2, _bucket.Server.Contents.Keys.Count(IsVersion));
        var meeting = new S3LatencyTests.Meeting(2);
        _bucket.Between = server => new S3LatencyTests.Interceptor(server, MeetAsync);
        _time.Advance(TimeSpan.FromDays(3));

        await Eventually.SoonAsync(RunAsync(RunTrigger.Command), "two versions to be deleted at once");

        Assert.DoesNotContain(_bucket.Server.Contents.Keys, IsVersion);

        static bool IsVersion(string key) => key.Contains("/trash/", StringComparison.Ordinal);

        async Task<HttpResponseMessage?> MeetAsync(HttpRequestMessage request)
        {
            if (request.Method == HttpMethod.Delete && IsVersion(request.RequestUri!.AbsolutePath))
                await meeting.JoinAsync();
            return null;
        }
    }

    [Fact]
    public async Task A_first_run_locks_once_and_asks_nothing_twice_while_it_has_the_lock()
    {
        _job = _job with { Kind = JobKind.Backup };
        var requests = new ConcurrentQueue<string>();
        _bucket.Between = server => new S3LatencyTests.Interceptor(server, NoteAsync);

        Assert.Equal(RunState.Succeeded, (await RunAsync(RunTrigger.Command)).State);

        var locked = requests.SkipWhile(one => one != "PUT /bucket/lab/.holdfast/lock").ToList();
        Assert.Single(locked, "DELETE /bucket/lab/.holdfast/lock");
        // Once for the listing, and once when its metadata is set.
        Assert.Equal(2, locked.RemoveAll(one => one == "HEAD /bucket/lab/.holdfast/root"));
        Assert.Distinct(locked.Where(one => !one.StartsWith("PUT", StringComparison.Ordinal)));
        var objects = _bucket.Server.Contents;
        Assert.Equal(objects["lab/.holdfast/marker"], objects["lab/.holdfast/marker.copy"]);

        Task<HttpResponseMessage?> NoteAsync(HttpRequestMessage request)
        {
            requests.Enqueue($"{request.Method} {request.RequestUri!.PathAndQuery}");
            return Task.FromResult<HttpResponseMessage?>(null);
        }
    }

    private async Task SaveAndLoseAsync()
    {
        await RunAsync(RunTrigger.Boot);
        _bucket.Server.Lose(Lost);
    }

    private async Task<RunRecord> RunAsync(RunTrigger trigger)
    {
        _time.Advance(TimeSpan.FromHours(1));
        var config = new HoldfastConfig
        {
            File = In("holdfast.yaml"),
            StateDirectory = In("state"),
            Stores =
            [
                new StoreConfig
                {
                    Name = "data",
                    Kind = "local",
                    Path = In("data"),
                },
                new StoreConfig
                {
                    Name = "safe",
                    Kind = "s3",
                    Network = new S3StoreOptions { Bucket = "bucket" },
                },
            ],
            Jobs = [_job],
            TimeZone = TimeZoneInfo.Utc,
            LogKeep = TimeSpan.FromDays(30),
            Reports = new ReportsConfig(In("reports"), TimeSpan.FromDays(7)),
        };
        var stores = new StoreOpener(config, _time)
        {
            Adjust = settings => settings.Name == "safe" ? settings with { Network = _bucket.Options } : settings,
        };
        var requests = new JobRequests(config, new SystemAccounts(), _time);
        var options = new RunnerOptions { LargeBucket = _large };
        var runner = new JobRunner(config, _state, stores, requests, _ids, new LiveRuns(), _time, options);
        var cancellation = TestContext.Current.CancellationToken;
        return Assert.Single(await runner.RunAsync("out", trigger, Scope.All, planOnly: false, null, cancellation));
    }

    private string In(string name) => Path.Combine(_place.Path, name);
}
