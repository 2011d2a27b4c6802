using System.Diagnostics;
using Holdfast.Adapters.Files;
using Holdfast.Integration.Cli;
using Holdfast.TestKit;

namespace Holdfast.Integration.Platform;

/// <summary><c>holdfast migrate</c> on the data of a lab that lies in two places, killed at any moment.</summary>
[Trait("row", "L16")]
public sealed class MigrateTests : IDisposable
{
    private const int Kills = 6;
    private static readonly DateTime Written = new(2025, 6, 10, 23, 35, 0, DateTimeKind.Utc);

    // Directories and files with mode, owner and content. Both trees have files that the other one lacks, and two that differ.
    private static readonly (string Path, string Mode, int Uid, int Gid, string? Content)[] Tree =
    [
        ("data", "775", 1000, 1000, null),
        ("data/resource_tracking.json", "664", 1000, 1000, "{}"),
        ("data/shared", "775", 1001, 999, null),
        ("data/shared/GUIDE.md", "664", 1001, 999, "guide"),
        ("data/shared/datasets", "775", 1001, 999, null),
        ("data/shared/datasets/table.csv", "664", 1001, 999, "table"),
        ("data/users", "775", 1000, 100, null),
        ("data/users/ada_at_example_org", "775", 1000, 100, null),
        ("data/users/ada_at_example_org/my notes (1).ipynb", "664", 1000, 100, "notes"),
        ("data/users/ada_at_example_org/pip", "755", 1000, 100, "program"),
        ("opt", "755", 1000, 1000, null),
        ("opt/artifacts", "755", 1000, 1000, null),
        ("opt/artifacts/model.pkl", "644", 1000, 1000, "model"),
        ("opt/shared", "775", 1001, 999, null),
        ("opt/shared/GUIDE.md", "644", 0, 0, "guide"),
        ("opt/shared/datasets", "775", 1001, 999, null),
        ("opt/shared/datasets/table.csv", "664", 1001, 999, "older"),
        ("opt/users", "755", 1000, 1000, null),
        ("opt/users/ada_at_example_org", "755", 1000, 1000, null),
        ("opt/users/ada_at_example_org/my notes (1).ipynb", "644", 1000, 100, "earlier notes"),
        ("opt/users/bob_at_example_org", "755", 1000, 1000, null),
        ("opt/users/bob_at_example_org/.ssh", "700", 1000, 100, null),
        ("opt/users/bob_at_example_org/.ssh/id", "600", 1000, 100, "key"),
        ("opt/users/bob_at_example_org/empty", "700", 1000, 100, null),
        ("opt/users/bob_at_example_org/results.ipynb", "644", 1000, 100, "results"),
    ];

    private readonly TempDirectory _directory = TempDirectory.InMemory();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("lane", "slow")]
    public async Task Killed_at_any_moment_and_run_again_it_ends_the_same()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root, to give files to several users");
        string[] lines = [.. Tree.Select(Line)];
        string[] expected =
        [
            .. lines,
            "data/shared/datasets/table.conflict-20250610-233500.csv 664 1001:999 older",
            "data/users/ada_at_example_org/my notes (1).conflict-20250610-233500.ipynb 644 1000:100 earlier notes",
            .. lines.Where(line => line.StartsWith("opt/users/bob", StringComparison.Ordinal)).Select(line => $"data{line[3..]}"),
        ];
        var random = new Random(1);
        for (var round = 0; round < 4; round++)
        {
            var root = Make($"{round}");
            for (var kill = 0; kill < Kills * Math.Min(1, round); kill++)
            {
                using var killed = Start(root);
                // Real time: what is under way when it ends cannot be chosen from outside.
                await Task.WhenAny(killed.WaitForExitAsync(Cancellation), Task.Delay(random.Next(150, 1500), Cancellation));
                killed.Kill();
                await killed.WaitForExitAsync(Cancellation);
                Assert.Contains(await File.ReadAllTextAsync(Path.Combine(root, "production.env"), Cancellation), new[] { Variables(root, "opt"), Variables(root, "data") });
            }
            using var last = Start(root);
            var (output, errors) = (last.StandardOutput.ReadToEndAsync(Cancellation), last.StandardError.ReadToEndAsync(Cancellation));
            await last.WaitForExitAsync(Cancellation);
            Assert.True(last.ExitCode == 0, await output + await errors);
            Assert.Equal(Variables(root, "data"), await File.ReadAllTextAsync(Path.Combine(root, "production.env"), Cancellation));
            Assert.Equal(expected.Order(StringComparer.Ordinal), Lines(root));
        }
    }

    private static string Variables(string root, string data) => $"SECRET=1\nHOST_DATA_PATH={root}/{data}\n";

    private static string Line((string Path, string Mode, int Uid, int Gid, string? Content) item) => $"{item.Path} {item.Mode} {item.Uid}:{item.Gid} {item.Content}".TrimEnd();

    private static string[] Lines(string root) =>
    [
        .. new[] { "data", "opt" }.SelectMany(name => Directory.EnumerateFileSystemEntries(Path.Combine(root, name), "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 }).Append(Path.Combine(root, name)))
            .Where(path => !path.Contains("/.holdfast", StringComparison.Ordinal)).Select(path => (Path: path, Status: new SystemPathResolver().Resolve(path).End!))
            .Select(one => Line((Path.GetRelativePath(root, one.Path), Convert.ToString(one.Status.Mode, 8), one.Status.Uid, one.Status.Gid, one.Status.Kind == PathStepKind.File ? File.ReadAllText(one.Path) : null))).Order(StringComparer.Ordinal),
    ];

    private static Process Start(string root) =>
        Process.Start(new ProcessStartInfo(CliFixture.Executable, ["migrate", "--config", "holdfast.yaml", "--state", "state"]) { RedirectStandardOutput = true, RedirectStandardError = true, WorkingDirectory = root })!;

    private string Make(string name)
    {
        var root = _directory.Make(name);
        foreach (var (path, mode, uid, gid, content) in Tree)
        {
            var full = Path.Combine(root, path);
            if (content is null) Directory.CreateDirectory(full);
            else File.WriteAllText(full, content);
            Ownership.Give(full, uid, gid);
            File.SetUnixFileMode(full, (UnixFileMode)Convert.ToInt32(mode, 8));
            if (content is not null) File.SetLastWriteTimeUtc(full, Written);
        }
        File.WriteAllText(Path.Combine(root, "production.env"), Variables(root, "opt"));
        File.WriteAllText(Path.Combine(root, "compose.yml"), "services: { backend: { container_name: ai-lab-backend, environment: [HOST_DATA_PATH], volumes: [\"./data:/app/ai-lab-data\"] } }\n");
        File.WriteAllText(Path.Combine(root, "holdfast.yaml"), "stores: { users: { kind: local, path: data/users } }\nplatform: { env-file: production.env, compose: compose.yml }\nserver: { listen: off }\n");
        return root;
    }
}
