using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Kinds.Tracking;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.TestKit.Environments;
using Holdfast.Tests.Daemon.Configuration;
using Holdfast.Tests.Daemon.Jobs.Running;

namespace Holdfast.Tests.Daemon.Environments.Platform;

/// <summary>A job of kind <c>tracking</c> beside the platform and its container runtime.</summary>
[Trait("row", "L6")]
public sealed class TrackingJobTests : IAsyncDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new(new DateTimeOffset(2026, 1, 2, 4, 0, 0, TimeSpan.Zero));
    private readonly SqliteStateDb _state;
    private readonly FakeRuntime _runtime = new();
    private readonly FakeAiLab _platform;
    private KindFixture? _runs;

    public TrackingJobTests()
    {
        _state = SqliteStateDb.Open(Path.Combine(_directory.Path, "state"));
        _platform = new FakeAiLab { TrackingFile = Tracking };
        File.WriteAllText(Tracking, """{"user_environments": {}, "allocated_ports": []}""");
        _platform.Restart();
        Add("ai-lab-backend", "running", $"{_directory.Path}:/app/ai-lab-data");
    }

    private string Tracking => Path.Combine(_directory.Path, "resource_tracking.json");

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task Findings_say_what_does_not_agree_and_go_when_it_does()
    {
        _platform.Track("ada@example.org", "ai-lab-vscode-1");
        _platform.Track("ada@example.org", "ai-lab-vscode-2");
        Add("ai-lab-vscode-2", "exited", $"{_directory.Path}/users/ada_at_example_org:/home/jovyan/data");
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        Assert.Equal(["tracked-gone portal ai-lab-vscode-1"], await FindingsAsync());
        Add("ai-lab-vscode-1", "running");
        await RunAsync();
        Assert.Empty(await FindingsAsync());
    }

    [Fact]
    public async Task The_platform_is_asked_to_clean_up_only_when_no_container_is_just_starting()
    {
        _platform.Environments.Add(new LabEnvironment("ai-lab-vscode-1", "created") { Created = "2026-01-02T03:49:00Z" });
        _platform.Environments.Add(new LabEnvironment("ai-lab-vscode-2", "created") { Created = "2026-01-02T03:55:00Z" });
        await RunAsync();
        Assert.Equal(2, _platform.Environments.Count);
        _time.Advance(TimeSpan.FromMinutes(6));
        Assert.Equal("removed 2 containers that had never been started: ai-lab-vscode-1, ai-lab-vscode-2", (await RunAsync()).Message);
        Assert.Empty(_platform.Environments);
    }

    [Theory]
    [InlineData(ServerFault.Down)]
    [InlineData(ServerFault.Half)]
    [InlineData(ServerFault.Empty)]
    [InlineData(ServerFault.Error)]
    public async Task Without_a_complete_answer_nothing_is_concluded(ServerFault fault)
    {
        _platform.Track("ada@example.org", "ai-lab-vscode-1");
        await RunAsync();
        foreach (FakeServer server in new FakeServer[] { _runtime, _platform })
        {
            server.Fault = fault;
            Assert.Equal(RunState.Failed, (await RunAsync()).State);
            server.Fault = ServerFault.None;
            Assert.Single(await FindingsAsync());
        }
        _runtime.Containers.Clear();
        Assert.Contains("does not list the backend", (await RunAsync()).Message, StringComparison.Ordinal);
        Assert.Single(await FindingsAsync());
    }

    [Fact]
    [Trait("row", "L19")]
    public async Task Old_backups_are_removed_and_the_newest_kept()
    {
        var old = Enumerable.Range(1, 9).Select(day => $"{Tracking}.backup.2025060{day}_120000").ToArray();
        foreach (var path in old) await File.WriteAllTextAsync(path, "{}", TestContext.Current.CancellationToken);
        var other = Path.Combine(_directory.Path, "precious");
        await File.WriteAllTextAsync(other, "", TestContext.Current.CancellationToken);
        File.CreateSymbolicLink($"{Tracking}.backup.20250101_000000", other);
        Assert.Equal("removed 4 old backups of the tracking file", (await RunAsync()).Message);
        Assert.True(File.Exists(other));
        File.Delete($"{Tracking}.backup.20250101_000000");
        Assert.Equal(old[4..], Directory.GetFiles(_directory.Path, "*.backup.*").Order(StringComparer.Ordinal));
    }

    private async Task<RunRecord> RunAsync()
    {
        var config = Reading.Good($$"""
            stores: { lab: { kind: memory } }
            environments:
              docker: { kind: docker }
              portal: { kind: ai-lab, url: "http://platform", tracking: {{Tracking}} }
            jobs: { tracking: { kind: tracking, platform: portal } }
            timezone: UTC
            """) with { StateDirectory = Path.Combine(_directory.Path, "state") };
        var sources = new EnvironmentSources(config, new TextSecrets(), _time) { Handler = source => source.Kind == EnvironmentKind.Docker ? _runtime.Open() : _platform.Open() };
        return await (_runs ??= new(_state, _time)).RunAsync(new TrackingJob(config, _state, sources, _time), config.Jobs[0]);
    }

    private async Task<string[]> FindingsAsync() => [.. (await _state.Findings.OpenAsync("tracking", 10, None)).Select(open => $"{open.Finding.Code} {open.Finding.Store} {open.Finding.Path}")];

    private void Add(string name, string state, params string[] mounts) => _runtime.Containers.Add(new FakeContainer(name, state, mounts));
}
