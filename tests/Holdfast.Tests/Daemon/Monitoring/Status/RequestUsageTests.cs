using Holdfast.Adapters.Networking;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Daemon.Monitoring.Status;

public sealed class RequestUsageTests
{
    private readonly TestTime _time = new();
    private readonly StoreConfig _store = new()
    {
        Name = "aws",
        Kind = "s3",
        Prices = new PricesConfig { Puts = 0.005m, Gets = 0.0004m },
    };

    [Fact]
    public void Requests_to_copies_of_other_nodes_count_for_their_store()
    {
        var meter = new RequestMeter(_time);

        meter.Add("aws", new RequestCount(Puts: 1));
        meter.Add("aws/spot.0123456789ab/games", new RequestCount(Puts: 2));

        Assert.Equal(3, meter.Read("aws")!.Value.Requests.Puts);
    }

    [Fact]
    public void The_cost_of_a_month_follows_from_the_last_day_and_forgets_the_first_upload()
    {
        var meter = new RequestMeter(_time);
        Assert.Null(RequestUsage.Of(_store, meter));
        meter.Add("aws", new RequestCount(Puts: 1_000_000));
        Assert.Null(RequestUsage.Of(_store, meter)!.MonthlyCost);

        for (var hour = 0; hour < 60; hour++)
        {
            meter.Add("aws", new RequestCount(Puts: 100, Gets: 1000, Deletes: 1));
            _time.Advance(TimeSpan.FromHours(1));
        }

        var usage = RequestUsage.Of(_store, meter)!;
        Assert.Equal((86_400, 2400, 24_000, 24), (usage.Seconds, usage.Puts, usage.Gets, usage.Deletes));
        Assert.Equal(0.648m, usage.MonthlyCost);
        Assert.Null(RequestUsage.Of(_store with { Prices = null }, meter)!.MonthlyCost);
    }

    [Fact]
    public async Task Requests_for_the_lock_and_the_marker_are_counted_too()
    {
        var (bucket, sum) = (new S3Fixture(), default(RequestCount));
        await using var store = await bucket.OpenAsync(bucket.Options with { CountRequest = one => sum += one });

        await (await store.TryLockAsync(TestContext.Current.CancellationToken))!.DisposeAsync();

        Assert.Equal(bucket.Server.Requests, sum.Puts + sum.Gets + sum.Deletes);
        Assert.Equal(1, sum.Deletes);
    }
}
