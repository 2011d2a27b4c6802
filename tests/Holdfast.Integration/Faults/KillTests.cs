using System.Diagnostics;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.TestKit;
using Posix = Holdfast.TestKit.Posix;

namespace Holdfast.Integration.Faults;

/// <summary>A process is killed at any moment while it carries data: nothing is lost or torn, and the next one goes on from there.</summary>
public sealed class KillTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("row", "N7")]
    [Trait("row", "L12")]
    public Task Ten_kills_lose_nothing() => KillAsync(10, isLong: false);

    [Fact]
    [Trait("lane", "long")]
    [Trait("row", "N7")]
    public Task Three_hundred_kills_lose_nothing() => KillAsync(300, isLong: true);

    [Fact]
    [Trait("lane", "slow")]
    [Trait("row", "N7")]
    public Task Ten_kills_of_first_copies_lose_nothing() => KillFirstAsync(10, isLong: false);

    [Fact]
    [Trait("lane", "long")]
    [Trait("row", "N7")]
    public Task Four_hundred_kills_of_first_copies_lose_nothing() => KillFirstAsync(400, isLong: true);

    // Each in a new destination, at any call from the first to the last. Then the users remove a part, which must not be taken for somebody else's in the copy.
    private async Task KillFirstAsync(int kills, bool isLong)
    {
        var seed = FaultCases.Seed(isLong);
        var chance = new Random(seed);
        var (died, most) = (0, 600);
        for (var round = 1; round <= kills; round++)
        {
            using var place = TempDirectory.InMemory();
            var world = World.In(place.Path);
            FaultFixture.Build(world.Source);
            new Workload(world, seed + round).Work();
            var witness = new Witness(world);
            await witness.LookAsync();
            var atCall = chance.Next(1, most);
            using var worker = Worker.Start(world, Death.Kill, atCall);
            if (End(worker, Eventually.Patience)) died++;
            else most = Math.Max(100, atCall);
            var wrong = await witness.CheckAsync();
            if (round % 2 == 0) Posix.RemoveTree(Posix.Join(world.Source, "old/gone"u8));
            var healed = await world.RunAsync();
            if (healed.State != RunState.Succeeded) wrong.Add($"does not heal: {healed.State} {healed.Message}");
            wrong.AddRange(witness.Differences().Concat(witness.Leftovers()).Select(line => "does not heal: " + line));
            if (await world.KeptAsync() is { Count: > 0 } kept) wrong.Add($"does not heal: {string.Join(' ', kept)} are taken for somebody else's");
            Assert.True(wrong.Count == 0, $"HOLDFAST_SEED={seed}, round {round}, call {atCall}:\n{string.Join('\n', wrong)}");
        }
        output.WriteLine($"{kills} rounds, {died} killed at work (HOLDFAST_SEED={seed})");
        Assert.True(died >= kills / 2, $"only {died} of {kills} were killed at work: let them live shorter");
    }

    private async Task KillAsync(int kills, bool isLong)
    {
        var seed = FaultCases.Seed(isLong);
        var chance = new Random(seed);
        using var place = TempDirectory.InMemory();
        var world = World.In(place.Path);
        var users = new Workload(world, seed);
        users.Work();
        Assert.Equal(RunState.Succeeded, (await world.RunAsync()).State);
        var (witness, died) = (new Witness(world), 0);
        for (var round = 1; round <= kills; round++)
        {
            users.Work();
            await witness.LookAsync();
            // Half die at a call and a quarter after a time; every fourth may finish, and must have made good what the dead left.
            var (atCall, milliseconds, lives) = (round % 2 == 0 ? chance.Next(1, 2500) : 0, chance.Next(1, 400), round % 4 == 3);
            using var worker = Worker.Start(world, atCall > 0 ? Death.Kill : Death.None, atCall);
            if (End(worker, atCall > 0 || lives ? Eventually.Patience : TimeSpan.FromMilliseconds(milliseconds))) died++;
            else if (worker.ExitCode == 0)
            {
                var differences = string.Join('\n', witness.Differences());
                Assert.True(differences.Length == 0, $"HOLDFAST_SEED={seed}, round {round}:\n{differences}");
            }
            else Assert.DoesNotContain("Failed", worker.StandardError.ReadToEnd(), StringComparison.Ordinal);
            using (var free = StateLock.TryAcquire(world.StatePlace)) Assert.NotNull(free);
            var wrong = await witness.CheckAsync();
            Assert.True(wrong.Count == 0, $"HOLDFAST_SEED={seed}, round {round}, {(atCall > 0 ? $"call {atCall}" : $"{milliseconds} ms")}:\n{string.Join('\n', wrong)}");
        }
        var last = await world.RunAsync();
        output.WriteLine($"{kills} rounds, {died} killed at work (HOLDFAST_SEED={seed})");
        Assert.True(last.State == RunState.Succeeded, $"HOLDFAST_SEED={seed}: {last.State} {last.Message}\n{string.Join('\n', await world.ShortfallsAsync(last))}");
        Assert.Empty(await world.KeptAsync());
        Assert.Equal("", string.Join('\n', witness.Differences().Concat(witness.Leftovers()).Concat(await witness.CheckAsync())));
        Assert.True(died >= kills / 2, $"only {died} of {kills} were killed at work: let them live shorter");
    }

    [Fact]
    [Trait("lane", "slow")]
    [Trait("row", "L12")]
    public void A_lock_ends_with_its_process_however_that_ends()
    {
        using var place = TempDirectory.InMemory();
        var world = World.In(place.Path);
        new Workload(world, 1).Work();
        using var worker = Worker.Start(world, Death.None, 0);
        worker.Kill();
        worker.WaitForExit();
        using var free = StateLock.TryAcquire(world.StatePlace);
        Assert.NotNull(free);
    }

    // Whether it was ended; false when it had finished.
    private static bool End(Process worker, TimeSpan patience)
    {
        if (!worker.WaitForExit(patience)) worker.Kill();
        worker.WaitForExit();
        return worker.ExitCode is 128 + 9;
    }
}
