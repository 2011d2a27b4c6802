using Holdfast.Contracts;
using Holdfast.TestKit;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Cli;

/// <summary><c>import --disable-old</c>, when the import was made before.</summary>
public sealed class DisableOldTests : IDisposable
{
    // No process has this number: the command that ends it changes nothing.
    private const string Process = "/proc/2000000000/cmdline";
    private readonly TempDirectory _place = new();
    private readonly FakeMachine _machine = new() { Files = { [Process] = "/bin/bash\0/srv/automated-data-sync.sh\0--daemon\0" } };

    public DisableOldTests()
    {
        _place.Make("ai-lab-data/shared");
        File.WriteAllText(Path.Combine(_place.Path, "data-sync.conf"), "SYNC_INTERVAL=300\nLEGACY_SYNC_ENABLED=false\n");
    }

    private string ConfigFile => Path.Combine(_place.Path, "holdfast.yaml");

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task What_an_earlier_import_left_active_can_be_disabled_later()
    {
        Assert.Equal(0, (await ImportAsync()).ExitCode);
        var text = await File.ReadAllTextAsync(ConfigFile, TestContext.Current.CancellationToken);

        var (exitCode, error) = await ImportAsync("--disable-old");
        Assert.Equal((int)ExitCode.Failed, exitCode);
        Assert.Contains("not disabled: /srv/automated-data-sync.sh is running", error, StringComparison.Ordinal);

        _machine.Files.Remove(Process);
        Assert.Equal(0, (await ImportAsync("--disable-old")).ExitCode);
        Assert.Equal(text, await File.ReadAllTextAsync(ConfigFile, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Nothing_is_disabled_when_the_configuration_keeps_other_data()
    {
        await File.WriteAllTextAsync(ConfigFile, $"stores: {{ other: {{ kind: local, path: {_place.Make("other")} }} }}\njobs: {{ modes: {{ kind: permissions, store: other, files: 664 }} }}\n", TestContext.Current.CancellationToken);

        var (exitCode, error) = await ImportAsync("--disable-old");
        Assert.Equal((int)ExitCode.Usage, exitCode);
        Assert.DoesNotContain("disabled:", error, StringComparison.Ordinal);
    }

    private async Task<(int ExitCode, string Error)> ImportAsync(params string[] options)
    {
        var (exitCode, _, error) = await CommandLine.RunAsync(_place.Path, null, ["--config", ConfigFile, "--state", "state", "import", "data-sync.conf", "--owner", "0:0", .. options], _machine);
        return (exitCode, error);
    }
}
