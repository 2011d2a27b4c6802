using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Cluster;

namespace Holdfast.Tests.Daemon.Cluster.Copying;

/// <summary>Earlier versions in the copies of a store make way for new data.</summary>
[Trait("row", "C7")]
public sealed class VersionRoomTests : CopyFixture
{
    private const int Size = 10_000;

    [Fact]
    public async Task The_oldest_go_first_whichever_copy_they_are_in()
    {
        var (games, models) = (await CopyAsync("games"), await CopyAsync("models"));
        for (var i = 0; i < 3; i++)
        {
            await ChangeAsync(games, $"g{i}");
            await ChangeAsync(models, $"m{i}");
        }
        var room = new VersionRoom(State, Copies, Runs, Log.Silent);
        Assert.Equal(4 * Size, await room.MeasureAsync("copies", Cancellation));

        Assert.Equal(["g0", "g1", "m0", "m1"], Versions());
        await using (var opened = await new StoreOpener(Config, Time).OpenDirectoryAsync(In($"copies/{games.Directory}"), Cancellation))
        {
            foreach (var one in (await room.OfferAsync(games, opened, Cancellation)).Take(2)) await one.Delete([one], Cancellation);
        }

        Assert.Equal(["g1", "m1"], Versions());
        Assert.Equal(2 * Size, await room.MeasureAsync("copies", Cancellation));
        Assert.Equal("g2", Start(In($"copies/{games.Directory}/file")));
    }

    [Fact]
    public async Task A_version_makes_room_only_after_the_node_that_merges_has_run_often_enough()
    {
        var rule = new ReplicationRule("keep", ["games"], ["copies"], 2) { Merging = new MergePlace("hub", ["games"], []) { Hold = TimeSpan.FromHours(1) } };
        var view = new ClusterState { Registry = new RegistryVersion(1, "instance", 1), Rules = [rule], LastMerge = 0 };
        var (games, room) = (await CopyAsync("games"), new VersionRoom(State, Copies, Runs, Log.Silent));
        Runs.Merging!.Note(view);
        for (var i = 0; i < 3; i++) await ChangeAsync(games, $"g{i}");

        Answer(TimeSpan.FromDays(1), run => 0);
        Assert.Equal(0, await room.MeasureAsync("copies", Cancellation));
        Answer(TimeSpan.FromSeconds(10), run => run);
        Assert.Equal(0, await room.MeasureAsync("copies", Cancellation));
        Answer(TimeSpan.FromMinutes(1), run => 100 + run);
        Assert.Equal(2 * Size, await room.MeasureAsync("copies", Cancellation));

        void Answer(TimeSpan pause, Func<int, long> lastMerge)
        {
            for (var run = 1; run <= 12; run++)
            {
                Time.Advance(pause);
                Runs.Merging.Note(view with { LastMerge = lastMerge(run) });
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Versions_stay_while_there_is_room_and_rows_wait_to_be_merged(bool isWaiting)
    {
        var rule = new ReplicationRule("keep", ["games"], ["copies"], 2) { Merging = new MergePlace("hub", ["games"], []) { Hold = TimeSpan.FromHours(1) } };
        var view = new ClusterState { Registry = new RegistryVersion(1, "instance", 1), Rules = [rule], UnmergedSince = isWaiting ? Time.GetUtcNow() : null };
        var games = await CopyAsync("games");
        for (var i = 0; i < 2; i++) await ChangeAsync(games, $"g{i}");
        for (var run = 0; run < 12; run++)
        {
            Time.Advance(TimeSpan.FromHours(1));
            Runs.Merging!.Note(view with { LastMerge = run });
        }

        var store = (await State.Stores.ListAsync(Cancellation)).Single(store => store.Name == CopyRuns.NameOf(games));
        var version = await State.Versions.OfStoreAsync(store.Uuid, Cancellation).SingleAsync(Cancellation);
        Assert.Equal((isWaiting, false), (Runs.Merging!.FindHold(games, needsRoom: false)!(version), Runs.Merging.FindHold(games, needsRoom: true)!(version)));
    }

    [Theory]
    [InlineData(59, true)]
    [InlineData(61, false)]
    public async Task Versions_of_merged_databases_stay_for_an_hour_while_there_is_room(int minutes, bool isHeld)
    {
        var rule = new ReplicationRule("keep", ["games"], ["copies"], 2) { Merging = new MergePlace("hub", ["games"], []) };
        Runs.Merging!.Note(new ClusterState { Registry = new RegistryVersion(1, "instance", 1), Rules = [rule] });
        var merged = await CopyAsync(HostTree.MergedNameOf("games", "merge"));
        for (var i = 0; i < 2; i++) await ChangeAsync(merged, $"g{i}");
        Time.Advance(TimeSpan.FromMinutes(minutes));

        var store = (await State.Stores.ListAsync(Cancellation)).Single(store => store.Name == CopyRuns.NameOf(merged));
        var version = await State.Versions.OfStoreAsync(store.Uuid, Cancellation).SingleAsync(Cancellation);
        Assert.Equal(isHeld, Runs.Merging.FindHold(merged, needsRoom: false)!(version));
        Assert.Null(Runs.Merging.FindHold(merged, needsRoom: true));
    }

    [Fact]
    public async Task Versions_of_a_small_database_take_little_more_than_one_of_them()
    {
        const int size = 200_000;
        var games = await CopyAsync("games");
        for (var i = 0; i < 10; i++) await ChangeAsync(games, $"g{i}", size);

        Assert.Equal(9, await State.Versions.OfStoreAsync((await State.Stores.ListAsync(Cancellation)).Single(store => store.Name == CopyRuns.NameOf(games)).Uuid, Cancellation).CountAsync(Cancellation));
        Assert.InRange(await Runs.MeasureAsync(games, Cancellation), 2 * size, 3 * size);
    }

    private async Task ChangeAsync(HeldCopy copy, string content, int size = Size)
    {
        await File.WriteAllTextAsync(In($"{copy.Share}/file"), content.PadRight(size), Cancellation);
        Time.Advance(TimeSpan.FromMinutes(1));
        File.SetLastWriteTimeUtc(In($"{copy.Share}/file"), Time.GetUtcNow().UtcDateTime);
        await UpdateAsync(copy);
    }

    private string[] Versions() => [.. Directory.GetFiles(In("copies"), "file", SearchOption.AllDirectories).Where(file => file.Contains("/trash/", StringComparison.Ordinal)).Select(Start).Order(StringComparer.Ordinal)];

    private static string Start(string file) => File.ReadAllText(file)[..2];
}
