using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Jobs.Running;

public sealed class FailingSourceTests
{
    [Fact]
    public async Task A_source_of_a_list_that_fails_in_the_middle_of_its_listing_loses_nothing_and_stops_no_other()
    {
        using var place = TempDirectory.InMemory();
        var (time, faults) = (new TestTime(DateTimeOffset.UtcNow), new Faults());
        string[] files = ["a/d/1", "a/d/2", "a/e/3", "a/f", "b/f"];
        foreach (var file in files)
            Write(file, "old");
        Directory.CreateDirectory(In("one"));
        var config = Reading.Good(
            $$"""
            stores:
              a: { kind: local, path: {{In("a")}} }
              b: { kind: local, path: {{In("b")}} }
              one: { kind: local, path: {{In("one")}} }
            jobs:
              out: { kind: mirror, from: [a, b], to: one, extraneous: delete }
            """
        ) with
        {
            StateDirectory = In("state"),
        };
        await using var state = SqliteStateDb.Open(In("state"));
        var stores = new StoreOpener(config, time)
        {
            Adjust = settings =>
                settings.Name == "a"
                    ? settings with
                    {
                        Open = _ => new FaultyStore(LocalStore.Open("a", In("a"), new()), faults),
                    }
                    : settings,
        };
        var requests = new JobRequests(config, new SystemAccounts(), time);
        var runner = new JobRunner(config, state, stores, requests, new RunIds(time), new LiveRuns(), time, new());
        Assert.Equal(RunState.Succeeded, await RunAsync());

        Write("b/f", "newer");
        faults.Fail(StoreCall.ListEntry, fault: StoreFault.Unavailable, forEver: true, path: TreePath.From("e"));

        Assert.Equal(RunState.Partial, await RunAsync());
        Assert.Equal(["old", "old", "old", "old", "newer"], files.Select(file => File.ReadAllText(In($"one/{file}"))));
        faults.Heal();
        Assert.Equal(RunState.Succeeded, await RunAsync());

        string In(string name) => Path.Combine(place.Path, name);

        void Write(string file, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(In(file))!);
            File.WriteAllText(In(file), text);
        }

        async Task<RunState> RunAsync()
        {
            var cancellation = TestContext.Current.CancellationToken;
            var runs = await runner.RunAsync("out", RunTrigger.Command, Scope.All, planOnly: false, null, cancellation);
            return Assert.Single(runs).State;
        }
    }
}
