using System.Text.Json;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Contracts;
using Holdfast.TestKit;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Daemon.Environments.Platform;

/// <summary><c>holdfast migrate</c> as people use it, on a platform whose environment file names an old directory.</summary>
[Trait("row", "L16")]
public sealed class MigrateTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    public MigrateTests()
    {
        Write("lab/data/shared/datasets/cohort/t.txt", "the data");
        Write("lab/data/users/ada_at_example_org/notes.txt", "notes");
        Write("opt/shared/datasets/cohort/t.txt", "the data");
        Write("opt/shared/README", "read me");
        Write("opt/users/bob_at_example_org/results.txt", "results");
        Write("opt/artifacts/1/model", "model");
        Write("lab/production.env", $"SECRET=\"a # b\"\nDATA_PATH={In("opt")}\nHOST_DATA_PATH={In("opt")} # where users' files are\nLAST=1");
        Write("lab/compose.yml", """
            services:
              backend:
                container_name: ai-lab-backend
                environment: [ HOST_DATA_PATH ]
                volumes: [ "./data:/app/ai-lab-data" ]
            volumes:
              artifacts: { driver_opts: { type: none, o: bind, device: "${DATA_PATH}/artifacts" } }
            """);
        Write("holdfast.yaml", "stores: { users: { kind: local, path: lab/data/users } }\nplatform: { env-file: lab/production.env, compose: lab/compose.yml }\ntimezone: UTC\nserver: { listen: off }\n");
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Everything_ends_in_one_place_and_nothing_is_removed()
    {
        var (before, old) = (Read("lab/production.env"), Files("opt"));
        Assert.Contains($"{In("lab/data")}: would be set", await RunAsync(ExitCode.Done, "migrate", "-n"), StringComparison.Ordinal);
        Assert.Equal(before, Read("lab/production.env"));
        Assert.False(File.Exists(In("lab/data/shared/README")));

        var output = await RunAsync(ExitCode.Done, "migrate");
        Assert.Equal(("read me", "results", "notes"), (Read("lab/data/shared/README"), Read("lab/data/users/bob_at_example_org/results.txt"), Read("lab/data/users/ada_at_example_org/notes.txt")));
        Assert.Equal(before.Replace($"HOST_DATA_PATH={In("opt")} #", $"HOST_DATA_PATH={In("lab/data")} #", StringComparison.Ordinal), Read("lab/production.env"));
        Assert.Equal(before, File.ReadAllText(Assert.Single(Directory.GetFiles(In("lab"), "production.env.backup.*"))));
        Assert.Equal(old, Files("opt"));
        Assert.Contains($"{In("opt")}/artifacts: used by the volume lab_artifacts", output, StringComparison.Ordinal);
        Assert.Contains("up -d backend", output, StringComparison.Ordinal);

        Assert.Contains("unchanged", await RunAsync(ExitCode.Done, "migrate"), StringComparison.Ordinal);
        Assert.Single(Directory.GetFiles(In("lab"), "production.env.backup.*"));
        Assert.DoesNotContain(await ChecksAsync(), check => check.Result == "error");
    }

    [Fact]
    public async Task The_doctor_names_the_place_that_disagrees_and_the_change()
    {
        var wrong = Assert.Single(await ChecksAsync(), check => check.Result == "error");
        Assert.Equal("production.env:3 HOST_DATA_PATH", wrong.Subject);
        Assert.Contains($"sets HOST_DATA_PATH={In("lab/data")}", wrong.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_whose_marker_was_written_again_is_merged_again()
    {
        var settings = Read("lab/production.env");
        await MarkAsync("opt/shared");
        await RunAsync(ExitCode.Done, "migrate");
        Directory.Delete(In("opt/shared/.holdfast"), recursive: true);
        await MarkAsync("opt/shared");
        Write("opt/shared/later.txt", "later");
        Write("lab/production.env", settings);

        await RunAsync(ExitCode.Done, "migrate");
        Assert.Equal("later", Read("lab/data/shared/later.txt"));
        Assert.Contains("accepts", await RunAsync(ExitCode.Done, "stores", "forget", In("opt/shared")), StringComparison.Ordinal);
        Assert.Contains("Nothing to do", await RunAsync(ExitCode.Done, "stores", "forget", In("elsewhere")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Late_files_are_merged_although_nothing_names_their_directory_any_more()
    {
        Write("lab/production.env", $"HOST_DATA_PATH={In("opt")}\n");
        Write("lab/compose.yml", Read("lab/compose.yml").Split("\nvolumes:")[0]);
        await RunAsync(ExitCode.Done, "migrate");
        Write("opt/users/bob_at_example_org/late.txt", "late");

        await RunAsync(ExitCode.Done, "migrate");
        Directory.Delete(In("opt"), recursive: true);

        Assert.Equal("late", Read("lab/data/users/bob_at_example_org/late.txt"));
        Assert.DoesNotContain(In("opt"), await RunAsync(ExitCode.Done, "migrate"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_place_can_be_chosen()
    {
        _directory.Make("new");
        var output = await RunAsync(ExitCode.Done, "migrate", "--to", "new");
        Assert.Equal(("read me", "results", "notes"), (Read("new/shared/README"), Read("new/users/bob_at_example_org/results.txt"), Read("new/users/ada_at_example_org/notes.txt")));
        Assert.Contains($"HOST_DATA_PATH={In("new")} #", Read("lab/production.env"), StringComparison.Ordinal);
        Assert.Contains($"{In("new")}:/app/ai-lab-data", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_place_that_is_not_there_or_inside_another_one_is_refused()
    {
        Assert.Contains("is not a directory", await RunAsync(ExitCode.Usage, "migrate", "--to", "missing"), StringComparison.Ordinal);
        Assert.Contains("lie inside each other", await RunAsync(ExitCode.Usage, "migrate", "--to", _directory.Make("opt/users/new/users/x")[..^"/users/x".Length]), StringComparison.Ordinal);
        Write("lab/compose.yml", "services: [");
        Assert.Contains("nothing was changed", await RunAsync(ExitCode.Failed, "migrate"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(In("lab"), "production.env.backup.*"));
    }

    private async Task<string> RunAsync(ExitCode expected, params string[] arguments)
    {
        var (exitCode, output, error) = await CommandLine.RunAsync(_directory.Path, [.. arguments, "--config", In("holdfast.yaml"), "--state", In("state")]);
        Assert.True((int)expected == exitCode, $"{exitCode}: {output}{error}");
        return output + error;
    }

    // As the first job does that writes to a store.
    private async Task MarkAsync(string name)
    {
        await using var store = LocalStore.Open(name, In(name), new LocalStoreOptions { Writable = true });
        await using var held = await store.TryLockAsync(TestContext.Current.CancellationToken);
    }

    private async Task<(string? Subject, string? Result, string? Advice)[]> ChecksAsync()
    {
        var (_, output, _) = await CommandLine.RunAsync(_directory.Path, "doctor", "--json", "--config", In("holdfast.yaml"), "--state", In("state"));
        return [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonSerializer.Deserialize<JsonElement>(line)).Where(row => row.GetProperty("check").GetString() == "data-path")
            .Select(row => (row.GetProperty("subject").GetString(), row.GetProperty("result").GetString(), row.TryGetProperty("advice", out var advice) ? advice.GetString() : null))];
    }

    private string[] Files(string name) => [.. Directory.EnumerateFiles(In(name), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(path => $"{path} {File.ReadAllText(path)} {File.GetLastWriteTimeUtc(path):O}")];

    private void Write(string name, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In(name))!);
        File.WriteAllText(In(name), content);
    }

    private string Read(string name) => File.ReadAllText(In(name));

    private string In(string name) => Path.Combine(_directory.Path, name);
}
