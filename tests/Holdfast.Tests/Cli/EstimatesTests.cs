using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;

namespace Holdfast.Tests.Cli;

[Trait("row", "N14")]
public sealed class EstimatesTests
{
    [Fact]
    public void An_estimate_is_told_in_words()
    {
        var estimate = new EstimateRow
        {
            Run = "r", SecondsLeast = 125, SecondsMost = 240, EarlierRuns = 7,
            Stores =
            [
                new StoreEstimate { Store = "lab", Kind = "local", BytesDown = 1_200_000_000 },
                new StoreEstimate { Store = "aws", Kind = "s3", BytesUp = 1_200_000_000, Requests = new RequestEstimate { Puts = 1240, Gets = 14, Deletes = 1 }, Cost = 0.0062m, MonthlyCost = 1.5m, Currency = "EUR" },
            ],
        };
        Assert.Equal(["time: about 2 min 5 s to 4 min, based on 7 earlier runs", "aws: 1.2 GB upload, 1,240 PUT, COPY, POST or LIST, 14 GET or HEAD, 1 DELETE, costs less than 0.01 EUR, plus 1.50 EUR per month for added storage"], Estimates.Lines(estimate));
    }

    [Fact]
    public async Task The_wait_for_an_approval_does_not_count_as_the_time_of_a_run()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/first", "1");
        foreach (var plan in BackupFixture.Rows(await stage.RunAsync(ExitCode.Done, "plan", "backup", "--json")).Where(row => row.TryGetProperty("trigger", out _)).ToList())
        {
            stage.Time.Advance(TimeSpan.FromMinutes(20));
            await stage.RunAsync(ExitCode.Done, "approve", plan.GetProperty("id").GetString()!);
        }
        Assert.Equal(["first=1"], stage.Tree("one"));
        stage.Write("data/second", "2");

        Assert.DoesNotContain(" min", await stage.RunAsync(ExitCode.Done, "plan", "backup"), StringComparison.Ordinal);
    }

    [Fact]
    public void What_nobody_knows_is_said_so() =>
        Assert.Equal(["time: unknown, no comparable earlier run", "box: 5 B download"], Estimates.Lines(new EstimateRow { Run = "r", Stores = [new StoreEstimate { Store = "box", Kind = "rclone", BytesDown = 5 }] }));

    [Fact]
    public void A_moment_is_not_measured() =>
        Assert.Equal(["time: less than 1 s, based on 2 earlier runs"], Estimates.Lines(new EstimateRow { Run = "r", SecondsLeast = 0, SecondsMost = 0.9, EarlierRuns = 2, Stores = [] }));

    [Fact]
    public void One_time_is_told_once() =>
        Assert.Equal(["time: about 3 s, based on 1 earlier run"], Estimates.Lines(new EstimateRow { Run = "r", SecondsLeast = 2.99, SecondsMost = 3.01, EarlierRuns = 1, Stores = [] }));
}
