using System.Diagnostics;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Docs;

/// <summary>What the guides tell people to type works as it stands there, from the first block to the last, in an empty directory.</summary>
public sealed class GuideTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    public static TheoryData<string, int> Guides => new()
    {
        { "docs/start/first-steps.md", 20 },
        { "docs/guides/permissions.md", 10 },
        { "docs/guides/mirror.md", 20 },
        { "docs/guides/verification.md", 10 },
        { "docs/guides/snapshots.md", 15 },
        { "docs/guides/backup.md", 15 },
        { "docs/stores/encryption.md", 15 },
        { "docs/stores/restic.md", 10 },
        { "docs/operate/recover.md", 20 },
        { "docs/reference/api.md", 40 },
        { "docs/migrate/lab.md", 20 },
        { "docs/migrate/import.md", 4 },
        { "docs/cluster/cluster.md", 12 },
    };

    [Theory]
    [MemberData(nameof(Guides))]
    [Trait("lane", "slow")]
    public async Task The_commands_of_a_guide_do_what_it_says(string guide, int least)
    {
        var script = ShellBlocks.Script(await File.ReadAllTextAsync(Path.Combine(Root(), guide), TestContext.Current.CancellationToken));
        Assert.True(ShellBlocks.Count(script) >= least, $"only {ShellBlocks.Count(script)} lines of {guide} are run");
        var (code, told) = await RunAsync(script);
        output.WriteLine(told);
        Assert.True(code == 0, $"{guide}: {told}");
    }

    [Fact]
    public async Task The_backup_and_the_restore_of_the_readme_print_what_it_shows()
    {
        var readme = await File.ReadAllTextAsync(Path.Combine(Root(), "README.md"), TestContext.Current.CancellationToken);
        var block = readme.Split("```").Single(text => text.Contains("# holdfast backup", StringComparison.Ordinal));
        var lines = block.Trim().Split('\n').Skip(1).ToLookup(line => line.StartsWith("# ", StringComparison.Ordinal));
        var commands = lines[true].Select(line => line[2..].Replace(" /", " ./", StringComparison.Ordinal)).ToArray();
        Assert.Equal(3, commands.Length);

        var (code, printed) = await RunAsync($$"""
            set -eo pipefail
            export HOLDFAST_CONFIG=$PWD/etc/holdfast/holdfast.yaml HOLDFAST_STATE=$PWD/state
            mkdir -p -m 755 etc etc/holdfast mnt/disk srv/photos/{2025,2026}
            for file in srv/photos/{2025,2026}/{1..12}.jpg; do head -c 1000000 /dev/zero > $file; done
            { {{string.Join("; ", commands)}}; } 2>&1 | sed -E "s|$PWD||g; s/ --(config|state) [^ ]+//g"
            cmp srv/photos/2025/1.jpg srv/photos/2026/1.jpg
            """);

        Assert.True(code == 0, printed);
        // The duration and the id of a run follow its size, and differ each time.
        // Only root is told to install the service.
        var shown = lines[false].Where(line => Environment.IsPrivilegedProcess || !line.StartsWith("Schedule", StringComparison.Ordinal));
        Assert.All(shown, line => Assert.Contains(line.Split(" MB  ")[0], printed, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_guide_that_tells_something_else_is_found()
    {
        Assert.Equal(0, (await RunAsync(ShellBlocks.Script("```sh\nholdfast version\nholdfast bogus   # exit 2\ncat <<END\nfalse\nEND\n```\n\n```console\nfalse\n```\n"))).Code);
        Assert.Contains("line 3: ended with 1", (await RunAsync(ShellBlocks.Script("```sh\ntrue\nfalse\n```\n"))).Output, StringComparison.Ordinal);
        Assert.Contains("line 2: ended with 0 instead of 3", (await RunAsync(ShellBlocks.Script("```sh\nholdfast version   # exit 3\n```\n"))).Output, StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Output)> RunAsync(string script)
    {
        using var place = new TempDirectory();
        var start = Shell.Info("bash", ["-c", script]);
        start.WorkingDirectory = place.Make("guide");
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("HOLDFAST", StringComparison.Ordinal) || name.StartsWith("XDG_", StringComparison.Ordinal)).ToList()) start.Environment.Remove(name);
        start.Environment["HOME"] = place.Make("home");
        start.Environment["PATH"] = $"{Path.GetDirectoryName(CliFixture.Executable)}:{start.Environment["PATH"]}";
        start.Environment["NO_COLOR"] = "1";
        // Another program may use the default port.
        if (!script.Contains("server:", StringComparison.Ordinal)) start.Environment["HOLDFAST_SERVER_LISTEN"] = "127.0.0.1:0";
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            var (told, errors) = (process.StandardOutput.ReadToEndAsync(limit.Token), process.StandardError.ReadToEndAsync(limit.Token));
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, await told + await errors);
        }
        catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
        {
            return (124, $"was not done after {Limit.TotalSeconds} s");
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }

    private static string Root()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "Holdfast.slnx"))) return folder.FullName;
        }
        throw new InvalidOperationException($"no Holdfast.slnx above {AppContext.BaseDirectory}");
    }
}
