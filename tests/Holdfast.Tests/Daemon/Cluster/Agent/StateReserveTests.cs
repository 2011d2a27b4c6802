using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Agent;

/// <summary>The space that a holder keeps for its state.</summary>
[Trait("row", "C13")]
public sealed class StateReserveTests
{
    [Fact]
    public void It_is_freed_on_a_full_disk_and_comes_back_only_with_much_room()
    {
        using var directory = new TempDirectory();
        var (free, exists) = (0L, new List<bool>());
        var reserve = new StateReserve(directory.Path, () => (free, 100 << 20), Log.Silent);

        foreach (var megabytes in (long[])[50, 1, 0, 2, 50])
        {
            free = megabytes << 20;
            reserve.Adjust();
            exists.Add(Directory.GetFiles(directory.Path).Length == 1);
        }

        Assert.Equal([true, true, false, false, true], exists);
    }
}
