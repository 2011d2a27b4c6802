using System.Diagnostics;
using Holdfast.Contracts.Api;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cli;

/// <summary>The data of an AI lab, from the import of its old settings on: uploads by the platform, and a script that owns everything anew.</summary>
[Trait("lane", "slow")]
public sealed class LabTests(ITestOutputHelper output)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("row", "L2")]
    [Trait("row", "L14")]
    [Trait("row", "L15")]
    [Trait("row", "L17")]
    public async Task Uploads_and_a_tree_that_was_owned_anew_are_corrected_by_the_rule_of_each_part()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root to change owners");
        using var lab = new CliFixture();
        var platform = Path.Combine(lab.Directory, "platform");
        var data = Path.Combine(platform, "ai-lab-data");
        foreach (var directory in new[] { "shared/datasets/weather", "users/ada_at_example_com/work", "admin/backups" }) Directory.CreateDirectory(Path.Combine(data, directory));
        await File.WriteAllTextAsync(Path.Combine(data, "shared/datasets/weather/may.csv"), "1,2\n", Cancellation);
        await File.WriteAllTextAsync(Path.Combine(data, "users/ada_at_example_com/work/tool"), "#!/bin/sh\n", Cancellation);
        await File.WriteAllTextAsync(Path.Combine(platform, "data-sync.conf"), "LEGACY_SYNC_ENABLED=false\n", Cancellation);
        File.Delete(lab.ConfigFile);
        await DoAsync(lab, "chmod", "755", Path.Combine(data, "users/ada_at_example_com/work/tool"));
        await DoAsync(lab, CliFixture.Executable, "import", Path.Combine(platform, "data-sync.conf"), "--owner", "1001:999", "--config", lab.ConfigFile, "--state", lab.StateDirectory);
        (await lab.RunAsync("resume", "--all")).Ended(0);
        var daemon = await lab.StartDaemonAsync();
        await CorrectedAsync("the first run");

        var upload = Path.Combine(data, "shared/datasets/weather/june.csv");
        await File.WriteAllTextAsync(upload, "3,4\n", Cancellation);
        await DoAsync(lab, "chmod", "600", upload);
        await CorrectedAsync("a watched upload");

        using var client = (await HoldfastClient.TryConnectAsync(Path.Combine(lab.StateDirectory, "control.sock"), Cancellation))!;
        var named = Path.Combine(data, "shared/datasets/new");
        Directory.CreateDirectory(named);
        await File.WriteAllTextAsync(Path.Combine(named, "july.csv"), "5,6\n", Cancellation);
        var watch = Stopwatch.StartNew();
        var result = await client.AddUploadAsync(named, Cancellation);
        output.WriteLine($"an upload told to the API: {watch.Elapsed.TotalSeconds:0.0} s");
        Assert.Equal(("shared", "datasets/new", null), (result.Store, result.Path, result.Message));
        Assert.Equal([], Wrong());

        await DoAsync(lab, "chown", "-R", "1001:999", data);
        await CorrectedAsync("a tree that was owned anew");

        async Task CorrectedAsync(string what)
        {
            var time = Stopwatch.StartNew();
            await daemon.UntilAsync(() => Wrong().Length == 0, $"{what} to be corrected; wrong: {string.Join(", ", Wrong())}");
            output.WriteLine($"{what}: {time.Elapsed.TotalSeconds:0.0} s");
        }

        // What every part should have, and what still differs.
        string[] Wrong() =>
        [
            .. Directory.EnumerateFileSystemEntries(data, "*", SearchOption.AllDirectories).Where(path => !path.Contains("/.holdfast", StringComparison.Ordinal)).Select(path => (Name: Path.GetRelativePath(data, path), Status: Posix.Lstat(Posix.Join(path, []))))
                .Where(one => one.Status is { } status && !one.Name.StartsWith("admin/", StringComparison.Ordinal) && (status.Uid, status.Gid, Mode(status)) != (one.Name.StartsWith("users", StringComparison.Ordinal) ? (1000, 100, Modes.O755) : (1001, 999, status.IsDirectory ? Modes.O775 : Modes.O664)))
                .Select(one => one.Name),
        ];
    }

    private static int Mode(Posix.Status status) => status.Mode & Modes.O777;

    private static async Task DoAsync(CliFixture lab, string program, params string[] arguments) => (await lab.StartAsync(program, arguments)).Ended(0);
}
