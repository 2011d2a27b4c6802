using Holdfast.Daemon.Jobs.StoreAccess;

namespace Holdfast.Tests.Daemon.Jobs.StoreAccess;

public sealed class MachineIdTests
{
    private const string Raw = "0123456789abcdef0123456789abcdef";

    // What `systemd-id128 machine-id --app-specific=9d1f7c1be3c24b0c8f0e5a3d62b7a419` says on a machine of this id.
    private const string Made = "61f182b0a74d40f3a482e0f89b917251";

    [Theory]
    [InlineData("/etc/machine-id")]
    [InlineData("/var/lib/dbus/machine-id")]
    public void The_systems_id_is_never_told(string file) =>
        Assert.Equal((Made, "nas"), Of(path => path == file ? Raw + "\n" : null));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("uninitialized\n")]
    [InlineData("00000000000000000000000000000000\n")]
    public void Where_there_is_none_the_name_stands_for_it(string? content)
    {
        var (machine, _) = Of(_ => content);
        Assert.Equal(machine, Of(_ => content).Machine);
        Assert.NotEqual(machine, Of(_ => content, "other").Machine);
        Assert.NotEqual(machine, Of(_ => Raw).Machine);
    }

    private static (string Machine, string Host) Of(Func<string, string?> read, string host = "nas")
    {
        var found = new MachineId(path => (read(path), 1), host).Find();
        return (found.Machine, found.Host);
    }
}
