using System.Diagnostics;
using Holdfast.Engine.Model;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Environments;
using Holdfast.TestKit;

namespace Holdfast.Integration.Platform;

/// <summary><c>holdfast tracking clean</c> beside a real container runtime.</summary>
[Trait("row", "L6")]
public sealed class TrackingTests(Podman podman) : IClassFixture<Podman>, IAsyncLifetime
{
    private const string Backend = "ai-lab-backend";
    private const string Before = "{\n  \"user_environments\": {\n    \"ada@example.org\": [\n      \"ai-lab-vscode-1\",\n      \"ai-lab-vscode-2\"\n    ],\n    \"j\\u00fcrgen@example.org\": [\n      \"ai-lab-vscode-3\"\n    ]\n  },\n  \"allocated_ports\": [\n    8896\n  ]\n}";
    private const string After = "{\n  \"user_environments\": {\n    \"ada@example.org\": [\n      \"ai-lab-vscode-2\"\n    ]\n  },\n  \"allocated_ports\": [\n    8896\n  ]\n}";
    private readonly TempDirectory _directory = new();

    private string Tracking => Path.Combine(_directory.Path, "data", "resource_tracking.json");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _directory.Make("data/users/ada_at_example_org");
        _directory.Make("data/shared");
        File.WriteAllText(Tracking, Before);
        File.WriteAllText(Path.Combine(_directory.Path, "holdfast.yaml"), $$"""
            stores: { users: { kind: local, path: data/users } }
            environments:
              docker: { kind: docker, socket: {{podman.Socket}}, timeout: 4s }
              portal: { kind: ai-lab, tracking: {{Tracking}} }
            server: { listen: off }
            """);
        if (!Environment.IsPrivilegedProcess || !File.Exists(podman.Socket)) return;
        await podman.RunAsync(Backend, "1000:1000", $"{_directory.Path}/data:/app/ai-lab-data");
        await podman.RunAsync("ai-lab-vscode-2", "1000:100", $"{_directory.Path}/data/users/ada_at_example_org:/home/jovyan/data", $"{_directory.Path}/data/shared:/home/jovyan/shared:ro");
    }

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(podman.Socket)) await podman.CommandAsync("rm", "-fa", "-t", "0");
        _directory.Dispose();
    }

    [Fact]
    public async Task The_backend_is_stopped_for_the_edit_and_runs_again()
    {
        podman.Need();
        using var api = podman.Open();
        var process = await api.FindProcessAsync(Backend, Cancellation);
        using var clean = Start();
        var output = await clean.StandardOutput.ReadToEndAsync(Cancellation);
        await clean.WaitForExitAsync(Cancellation);
        Assert.True(clean.ExitCode == 0, output);
        Assert.Equal(After, await File.ReadAllTextAsync(Tracking, Cancellation));
        Assert.Equal(Before, await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(Path.Combine(_directory.Path, "data"), "*.backup.*")), Cancellation));
        Assert.NotNull(await api.FindProcessAsync(Backend, Cancellation));
        Assert.NotEqual(process, await api.FindProcessAsync(Backend, Cancellation));
    }

    [Theory]
    [InlineData("Backed up", Traits = ["lane", "long"])]
    [InlineData("Stopping")]
    [InlineData("Started", Traits = ["lane", "long"])]
    [Trait("lane", "slow")]
    public async Task Killed_at_any_step_it_leaves_a_running_backend_and_a_whole_file(string step)
    {
        podman.Need();
        using var clean = Start();
        while (await clean.StandardOutput.ReadLineAsync(Cancellation) is { } line && !line.StartsWith(step, StringComparison.Ordinal))
        {
            // The next step.
        }
        clean.Kill();
        await clean.WaitForExitAsync(Cancellation);

        using var api = podman.Open();
        using var patience = new CancellationTokenSource(Eventually.Patience);
        while (File.Exists(Path.Combine(_directory.Path, "state", "stopped-container"))) await Task.Delay(50, patience.Token);
        Assert.Equal(EnvironmentState.Running, (await api.ListAsync(Cancellation)).Single(container => container.Name == Backend).State);
        Assert.Contains(await File.ReadAllTextAsync(Tracking, Cancellation), new[] { Before, After });

        using var again = Start();
        await again.StandardOutput.ReadToEndAsync(Cancellation);
        await again.WaitForExitAsync(Cancellation);
        Assert.Equal((0, After), (again.ExitCode, await File.ReadAllTextAsync(Tracking, Cancellation)));
    }

    private Process Start() => Process.Start(new ProcessStartInfo(CliFixture.Executable, ["tracking", "clean", "--config", "holdfast.yaml", "--state", "state"]) { RedirectStandardOutput = true, WorkingDirectory = _directory.Path })!;
}
