using System.Text.Json;
using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

/// <summary>Two installations were given one store: each is told before it does harm, with what to do.</summary>
public sealed class OtherWriterTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    public OtherWriterTests()
    {
        _directory.Make("share");
        foreach (var machine in new[] { "one", "two" })
        {
            Directory.CreateDirectory(Place(machine, "lab"));
            File.WriteAllText(Place(machine, "lab", "report"), $"of {machine}");
            File.SetLastWriteTimeUtc(Place(machine, "lab", "report"), DateTime.UnixEpoch.AddYears(machine == "one" ? 50 : 51));
            File.WriteAllText(Place(machine, "own.secret"), "a passphrase that is long enough\n");
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(Place(machine, "own.secret"), (UnixFileMode)Modes.O600);
            File.WriteAllText(Place(machine, "holdfast.yaml"), $$"""
                stores:
                  lab:   { kind: local, path: lab }
                  share: { kind: local, path: {{Place("share")}} }
                jobs:
                  backup: { kind: backup, from: lab, to: [share], max-overwrite: none }
                  modes:  { kind: permissions, store: share, files: 640, directories: 750 }
                  own:    { kind: own-state, to: [share], passphrase: "file:own.secret" }
                """);
        }
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_pin_is_refused_where_another_installation_has_written_since()
    {
        await RunAsync("one", ExitCode.Done, "run", "backup");
        await RunAsync("two", ExitCode.Done, "stores", "take-over", "share");
        await RunAsync("two", null, "run", "backup");

        await RunAsync("one", ExitCode.Usage, "pin", "share", "1");

        Assert.DoesNotContain("pinned", await RunAsync("one", ExitCode.Done, "snapshots", "share"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Running_in_turn_ends_at_the_second_with_the_remedy()
    {
        await RunAsync("one", ExitCode.Done, "run", "backup");
        foreach (var look in new[] { "plan", "run" })
        {
            var run = JsonSerializer.Deserialize<JsonElement>((await RunAsync("two", ExitCode.StoreUnavailable, look, "backup", "--json")).Split('\n')[0]);
            Assert.StartsWith("other-writer: share: ", run.GetProperty("message").GetString(), StringComparison.Ordinal);
        }
        Assert.Contains("holdfast stores take-over share", await RunAsync("two", null, "status"), StringComparison.Ordinal);
        Assert.Equal("of one", await File.ReadAllTextAsync(Place("share", "report"), TestContext.Current.CancellationToken));
        await RunAsync("one", ExitCode.Done, "run", "backup");
    }

    [Fact]
    public async Task Taking_over_says_from_whom_and_turns_it_round()
    {
        Assert.Contains("no run has changed it yet", await RunAsync("two", ExitCode.Done, "stores", "take-over", "share"), StringComparison.Ordinal);
        await RunAsync("one", ExitCode.Done, "run", "backup");
        Assert.Contains("there is nothing to take over", await RunAsync("one", ExitCode.Done, "stores", "take-over", "share"), StringComparison.Ordinal);
        Assert.Contains("would take it over", await RunAsync("two", ExitCode.Done, "stores", "take-over", "share", "-n"), StringComparison.Ordinal);
        await RunAsync("two", ExitCode.StoreUnavailable, "run", "backup");

        var row = JsonSerializer.Deserialize<JsonElement>(await RunAsync("two", ExitCode.Done, "stores", "take-over", "share", "--json"));
        Assert.Equal(("take_over", true, Place("one", "lab")), (row.GetProperty("type").GetString(), row.GetProperty("takes_over").GetBoolean(), row.GetProperty("sources")[0].GetString()));
        // Its report is no later state of the saved one.
        var asked = BackupFixture.Rows(await RunAsync("two", ExitCode.Refused, "run", "backup", "--json"))[0];
        await RunAsync("two", ExitCode.Done, "approve", $"{asked.GetProperty("id")}");
        await RunAsync("one", ExitCode.StoreUnavailable, "run", "backup");
        await RunAsync("two", ExitCode.Done, "run", "backup");
        await RunAsync("two", ExitCode.Usage, "stores", "take-over", "nowhere");
    }

    [Fact]
    public async Task A_lost_state_is_no_other_writer_and_an_older_copy_of_it_is()
    {
        await RunAsync("one", ExitCode.Done, "run", "backup");
        Copy(Place("one", "state"), Place("one", "older"));
        await File.WriteAllTextAsync(Place("one", "lab", "more"), "more", TestContext.Current.CancellationToken);
        await RunAsync("one", ExitCode.Done, "run", "backup");
        Directory.Delete(Place("one", "state"), recursive: true);
        await RunAsync("one", ExitCode.Done, "run", "backup");

        Directory.Delete(Place("one", "state"), recursive: true);
        Directory.Move(Place("one", "older"), Place("one", "state"));
        await RunAsync("one", ExitCode.StoreUnavailable, "run", "backup");
        await RunAsync("one", ExitCode.Done, "stores", "take-over", "share");
        await RunAsync("one", ExitCode.Done, "run", "backup");
    }

    [Fact]
    public async Task Whoever_recovers_goes_on_where_the_machine_ended()
    {
        await RunAsync("one", ExitCode.Done, "run", "backup");
        await RunAsync("one", ExitCode.Done, "run", "own");
        await File.WriteAllTextAsync(Place("one", "lab", "more"), "more", TestContext.Current.CancellationToken);
        await RunAsync("one", ExitCode.Done, "run", "backup");
        Directory.Delete(Place("one", "state"), recursive: true);

        await RunAsync("one", ExitCode.Done, "recover", "--from", Place("share"), "--passphrase-file", Place("one", "own.secret"));
        await RunAsync("one", ExitCode.Done, "run", "backup");
        await RunAsync("two", ExitCode.StoreUnavailable, "run", "backup");
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Jobs_that_place_no_files_of_a_source_go_on_beside_another_writer()
    {
        await RunAsync("one", ExitCode.Done, "run", "backup");
        foreach (var machine in new[] { "two", "one", "two", "one" })
        {
            await RunAsync(machine, ExitCode.Done, "run", "own");
            await RunAsync(machine, ExitCode.Done, "run", "modes");
        }
        await RunAsync("one", ExitCode.Done, "run", "backup");
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to, (UnixFileMode)Modes.O700);
        foreach (var file in Directory.GetFiles(from)) File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
    }

    private string Place(params string[] names) => Path.Combine([_directory.Path, .. names]);

    private async Task<string> RunAsync(string machine, ExitCode? expected, params string[] arguments)
    {
        var (exitCode, output, error) = await CommandLine.RunAsync(Place(machine), [.. arguments, "--state", Place(machine, "state")]);
        Assert.True(expected is null || exitCode == (int)expected, $"{machine} {string.Join(' ', arguments)}: {exitCode}\n{output}\n{error}");
        return output;
    }
}
