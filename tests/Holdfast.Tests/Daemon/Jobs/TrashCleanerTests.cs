using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;

namespace Holdfast.Tests.Daemon.Jobs;

/// <summary>What makes room, and what people must still be able to get back.</summary>
public sealed class TrashCleanerTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    [Trait("row", "L13")]
    public async Task Of_a_file_that_is_replaced_all_the_time_only_passing_states_make_room()
    {
        await WriteAsync("draft");
        _lab.Time.Advance(TimeSpan.FromHours(2));
        foreach (var content in new[] { "first state", "second state", "third state", "now" }) await WriteAsync(content);

        var plan = await RetentionPlan.ReadAsync(Config, _lab.State, Config.Jobs[0], _lab.Destination, _lab.Time, DaemonFixture.None);
        await plan.CleanTrashAsync(TimeSpan.FromDays(30), 0, DaemonFixture.None);

        var kept = await _lab.State.Versions.OfStoreAsync(_lab.Destination.Facts.Uuid, DaemonFixture.None).Select(version => version.Was!.Size).ToListAsync(DaemonFixture.None);
        Assert.Equal(["draft".Length, "third state".Length], kept);
        Assert.Equal(kept.Sum(), (await _lab.Destination.ListTrashAsync(DaemonFixture.None)).Sum(run => run.Bytes));
    }

    [Fact]
    public async Task The_trash_of_the_last_day_makes_room_only_when_it_is_asked_for_by_name()
    {
        await WriteAsync("old");
        await WriteAsync("newer");
        _lab.Time.Advance(TimeSpan.FromHours(25));
        await WriteAsync("newest");

        var offered = await new RoomMaker(Config, _lab.State, Config.Jobs[0], "", _lab.Destination, _lab.NextId, _lab.Time).ListAsync(false, DaemonFixture.None);
        Assert.Equal([("old".Length, false), ("newer".Length, true)], offered.Select(one => ((int)one.Frees.Bytes, one.NeedsApproval)));

        await offered[0].Delete(offered, DaemonFixture.None);
        Assert.Empty(await _lab.Destination.ListTrashAsync(DaemonFixture.None));
    }

    private HoldfastConfig Config => new LabConfig(_lab).Config;

    private async Task WriteAsync(string content)
    {
        await _lab.WriteAsync(_lab.Source, "f", content);
        await _lab.MirrorAsync();
    }
}
