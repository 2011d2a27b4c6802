using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>A recovery is tried in a directory of its own, beside the installation.</summary>
[Trait("row", "N13")]
public sealed class RecoverElsewhereTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("lane", "slow")]
    public async Task What_the_configuration_names_by_relative_paths_is_restored_beside_it()
    {
        foreach (var store in new[] { "lab", "disk" }) _directory.Make(store);
        foreach (var name in new[] { "relative.secret", "absolute.secret", "paper" })
        {
            await File.WriteAllTextAsync(Place(name), "nine words that nobody else would put together\n", TestContext.Current.CancellationToken);
            File.SetUnixFileMode(Place(name), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
        await File.WriteAllTextAsync(Place("holdfast.yaml"), $$"""
            stores:
              lab: { kind: local, path: lab }
              disk: { kind: local, path: {{Place("disk")}} }
            jobs:
              one: { kind: self-backup, to: [disk], passphrase: "file:relative.secret" }
              two: { kind: self-backup, to: [disk], passphrase: "file:{{Place("absolute.secret")}}" }
            """, TestContext.Current.CancellationToken);
        await RunAsync("run", "one", "--config", "holdfast.yaml", "--state", "state");
        File.Delete(Place("relative.secret"));
        File.Delete(Place("absolute.secret"));
        string[] recover = ["recover", "--from", "disk", "--passphrase-file", "paper", "--config", "test/c.yaml", "--state", "test/state"];

        var planned = await RunAsync([.. recover, "-n"]);

        foreach (var file in new[] { "test/c.yaml", "test/relative.secret", "absolute.secret" }) Assert.Contains($"would write: {Place(file)}\n", planned, StringComparison.Ordinal);
        Assert.Contains($"relative path: stores.lab.path is {Place("test/lab")} now, and was {Place("lab")}\n", planned, StringComparison.Ordinal);
        Assert.DoesNotContain("stores.disk.path", planned, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Place("test")));

        await RunAsync(recover);

        Assert.True(File.Exists(Place("test/relative.secret")) && File.Exists(Place("absolute.secret")));
        Assert.False(File.Exists(Place("relative.secret")));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task An_archive_in_an_encrypted_store_is_read_with_its_key()
    {
        _directory.Make("disk");
        await File.WriteAllTextAsync(Place("paper"), "nine words that nobody else would put together\n", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(Place("paper"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        await RunAsync("key", "create", "disk.key");
        await File.WriteAllTextAsync(Place("holdfast.yaml"), """
            stores:
              disk: { kind: local, path: disk, encrypt: { key: "file:disk.key" } }
            jobs:
              own: { kind: self-backup, to: [disk], passphrase: "file:paper" }
            """, TestContext.Current.CancellationToken);
        await RunAsync("run", "own", "--config", "holdfast.yaml", "--state", "state");

        await RunAsync("recover", "--from", "disk", "--key", "disk.key", "--passphrase-file", "paper", "--config", "test/c.yaml", "--state", "test/state");

        Assert.Equal(File.ReadAllText(Place("disk.key")), File.ReadAllText(Place("test/disk.key")));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task A_replaced_installation_writes_no_self_backup_until_it_takes_the_store_over()
    {
        _directory.Make("disk");
        await File.WriteAllTextAsync(Place("paper"), "nine words that nobody else would put together\n", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(Place("paper"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        await File.WriteAllTextAsync(Place("holdfast.yaml"), """
            stores:
              disk: { kind: local, path: disk }
            jobs:
              own: { kind: self-backup, to: [disk], passphrase: "file:paper" }
            """, TestContext.Current.CancellationToken);
        await RunAsync(On("old", "run", "own"));
        await RunAsync(On("new", "recover", "--from", "disk", "--passphrase-file", "paper"));
        await RunAsync(On("new", "run", "own"));

        await RefusedAsync("old");

        await RunAsync(On("unrelated", "run", "own"));
        await RunAsync(On("new", "run", "own"));
        await RunAsync(On("old", "stores", "take-over", "disk"));
        await RunAsync(On("old", "run", "own"));
        await RefusedAsync("new");

        static string[] On(string state, params string[] command) => [.. command, "--config", "holdfast.yaml", "--state", state];

        async Task RefusedAsync(string state)
        {
            var before = Directory.GetFiles(Place("disk/holdfast-own-state"));
            var (exitCode, output, error) = await CommandLine.RunAsync(_directory.Path, On(state, "run", "own"));
            Assert.Contains("holdfast stores take-over disk", output + error, StringComparison.Ordinal);
            Assert.Equal(1, exitCode);
            Assert.Equal(before, Directory.GetFiles(Place("disk/holdfast-own-state")));
        }
    }

    private string Place(string name) => Path.Combine(_directory.Path, name);

    private async Task<string> RunAsync(params string[] arguments)
    {
        var (exitCode, output, error) = await CommandLine.RunAsync(_directory.Path, arguments);
        Assert.True(exitCode == 0, output + error);
        return error;
    }
}
