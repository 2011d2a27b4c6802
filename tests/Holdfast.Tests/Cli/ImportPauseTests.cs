using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.TestKit;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Cli;

/// <summary>No daemon runs imported jobs before somebody resumes them.</summary>
[Trait("row", "L17")]
public sealed class ImportPauseTests : IDisposable
{
    private readonly TempDirectory _place = new();

    public ImportPauseTests()
    {
        _place.Make("ai-lab-data/shared");
        File.WriteAllText(Path.Combine(_place.Path, "data-sync.conf"), "LEGACY_SYNC_ENABLED=false\n");
    }

    // What the scheduler reads at each start and reload.
    private JobSwitch Switch => new JobSwitches(Path.Combine(_place.Path, "state")).Load("permissions").Switch;

    public void Dispose() => _place.Dispose();

    [Fact]
    public async Task Imported_jobs_are_paused_until_the_command_that_the_import_names()
    {
        var (exitCode, output, _) = await RunAsync("import", "data-sync.conf");
        Assert.Equal((0, JobSwitch.Paused), (exitCode, Switch));
        Assert.Contains("holdfast resume --all", output, StringComparison.Ordinal);

        Assert.Equal((0, JobSwitch.Paused), ((await RunAsync("plan", "permissions")).ExitCode, Switch));
        Assert.Equal((0, JobSwitch.On), ((await RunAsync("resume", "--all")).ExitCode, Switch));
    }

    [Fact]
    public async Task An_import_that_saves_nothing_pauses_nothing()
    {
        Assert.Equal((0, JobSwitch.On), ((await RunAsync("import", "data-sync.conf", "-n")).ExitCode, Switch));

        await RunAsync("import", "data-sync.conf");
        await RunAsync("resume", "--all");
        Assert.NotEqual(0, (await RunAsync("import", "data-sync.conf")).ExitCode);
        Assert.Equal(JobSwitch.On, Switch);
    }

    [Theory]
    [InlineData("backup", true)]
    [InlineData("permissions", false)]
    public async Task Beside_a_configuration_in_use_jobs_with_new_names_are_paused(string jobInUse, bool isPaused)
    {
        var locator = new ConfigLocator(new Dictionary<string, string> { ["HOME"] = _place.Path }, _place.Path, false);
        var inUse = locator.Files(null)[0];
        Directory.CreateDirectory(Path.GetDirectoryName(inUse)!);
        File.WriteAllText(
            inUse,
            $$"""
            stores:
              data: { kind: local, path: {{_place.Make("data")}} }
              copy: { kind: local, path: {{_place.Make("copy")}} }
            jobs:
              {{jobInUse}}: { kind: backup, from: data, to: copy }
            """
        );

        var (exitCode, output, _) = await CommandLine.RunAsync(
            _place.Path,
            null,
            ["--config", "new.yaml", "import", "data-sync.conf"],
            new FakeMachine()
        );

        var switches = new JobSwitches(locator.State(null));
        Assert.Equal((0, JobSwitch.On), (exitCode, switches.Load(jobInUse).Switch));
        Assert.Equal(isPaused, switches.Load("permissions").Switch == JobSwitch.Paused);
        Assert.Equal(!isPaused, output.Contains("configuration in use: permissions", StringComparison.Ordinal));
    }

    private Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments) =>
        CommandLine.RunAsync(
            _place.Path,
            null,
            ["--config", "holdfast.yaml", "--state", "state", .. arguments],
            new FakeMachine()
        );
}
