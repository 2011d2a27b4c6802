using Holdfast.Engine.Model;
using Holdfast.Integration.Environments;
using Holdfast.TestKit.Trees;

namespace Holdfast.Integration.Orphans;

/// <summary>Directories that real containers mount.</summary>
[Trait("row", "L4")]
[Trait("row", "L5")]
public sealed class OrphanContainerTests(Podman podman) : IClassFixture<Podman>
{
    // Files are as old as the machine's clock says; the job's clock is ahead of it.
    private static readonly DateTimeOffset Start = new(DateTimeOffset.UtcNow.UtcDateTime.Date.AddDays(100), TimeSpan.Zero);

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_directory_stays_while_a_container_in_any_state_mounts_it_and_goes_when_that_is_removed()
    {
        podman.Need();
        var place = Place();
        var scene = new OrphanFixture(place, podman.Socket);
        string[] names = ["created", "linked", "paused", "running", "stopped"];
        scene.Build([.. names, "gone"]);
        File.CreateSymbolicLink($"{place}/link", $"{place}/users");
        foreach (var name in new[] { "paused", "running", "stopped" }) await podman.RunAsync(name, "1000:100", $"{place}/users/{name}:/home/data");
        await podman.RunAsync("linked", "1000:100", $"{place}/link/linked:/home/data");
        await podman.CommandAsync("create", "--name", "created", "-v", $"{place}/users/created:/home/data", "lab:1", "/bin/sleep", "1");
        await podman.CommandAsync("pause", "paused");
        await podman.CommandAsync("stop", "-t", "0", "stopped");

        Assert.Equal(RunState.Succeeded, (await DaysAsync(scene, 0, 20)).State);
        Assert.Equal(names, scene.Names);
        foreach (var name in new[] { "created", "stopped" }) await podman.CommandAsync("rm", "-f", "-t", "0", name);
        Assert.Equal(RunState.Succeeded, (await DaysAsync(scene, 20, 15)).State);
        Assert.Equal(["linked", "paused", "running"], scene.Names);
        await podman.CommandAsync("unpause", "paused");
    }

    [Fact]
    public async Task A_container_that_starts_while_its_directory_is_removed_keeps_it()
    {
        podman.Need();
        var scene = new OrphanFixture(Place(), podman.Socket);
        scene.Build(["ada"]);
        var home = TreeSnapshot.Of(scene.InPlace!);
        // So that there is always somebody.
        await podman.RunAsync("other", "1000:100");
        await DaysAsync(scene, 0, 14);
        var isStarted = false;
        var run = await scene.RunAsync(Start.AddDays(14), _ =>
        {
            if (isStarted || !scene.IsRemoving) return;
            isStarted = true;
            podman.RunAsync("late", "1000:100", $"{scene.InPlace}:/home/data").GetAwaiter().GetResult();
        });
        Assert.True(isStarted);
        Assert.Equal((RunState.Succeeded, "ada: put back: environment 'late' mounts " + scene.InPlace), (run.State, run.Message));
        Assert.Equal(home, TreeSnapshot.Of(scene.InPlace!));
        using var api = podman.Open();
        Assert.Equal(0, await api.RunAsync("late", ["ls", "/home/data/notes"], TestContext.Current.CancellationToken));
    }

    private static async Task<RunRecord> DaysAsync(OrphanFixture scene, int from, int count)
    {
        RunRecord? run = null;
        for (var day = from; day < from + count; day++) run = await scene.RunAsync(Start.AddDays(day));
        return run!;
    }

    private string Place() => Directory.CreateDirectory(Path.Combine(podman.Files, $"lab{Guid.NewGuid():N}")).FullName;
}
