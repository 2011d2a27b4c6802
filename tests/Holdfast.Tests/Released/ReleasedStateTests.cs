using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Holdfast.Cli;
using Holdfast.Cli.Host;
using Holdfast.Contracts;
using Holdfast.TestKit;
using Holdfast.Tests.Architecture;

namespace Holdfast.Tests.Released;

/// <summary>What earlier programs left behind opens whole: <c>state-N.tar.gz</c> is what <c>make.sh</c> makes with the program of schema N.</summary>
[Trait("lane", "slow")]
public sealed class ReleasedStateTests : IDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new(new DateTimeOffset(2026, 11, 5, 12, 0, 0, TimeSpan.Zero));

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Everything_recorded_is_there_and_nothing_is_carried_again()
    {
        await UnpackAsync();
        Assert.Contains("anna", await RunAsync("user", "list"), StringComparison.Ordinal);
        Assert.Contains("stands in the destination with other content", await RunAsync("findings"), StringComparison.Ordinal);
        Assert.Equal(19, Rows(await RunAsync("history", "--json", "--limit", "100")).Length);
        Assert.True(File.Exists(Place("state", "state.db.v6")));

        // All inodes are others now: what they hold is read, found to be what it was, and left where it is.
        foreach (var job in new[] { "permissions", "mirror", "backup", "copy" })
        {
            foreach (var run in Rows(await RunAsync("run", job, "--json")))
                foreach (var count in new[] { "creates", "replaces", "removes", "moves", "links", "directories", "failed", "changed" }) Assert.True(Count(run, count) == 0, $"{count}: {run}");
            Assert.All(Rows(await RunAsync("run", job, "--json")), run => Assert.Equal(0, Count(run, "done")));
        }
        Assert.Contains("0 errors, 1 warning", await RunAsync("status"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backup")]
    [InlineData("encrypted")]
    public async Task Each_day_can_be_given_back_and_versions_go_when_their_time_has_come(string store)
    {
        await UnpackAsync();
        // Commands that only look leave an older state as it is.
        await RunAsync("run", "backup");
        foreach (var (day, expected) in new[] { (1, "first; lost.txt old-name.txt"), (2, "second, longer; lost.txt new-name.txt"), (3, "third, and longer still; new-name.txt") })
        {
            await RunAsync("restore", $"{store}:.", "--at", $"2026-11-0{day}T18:00:00Z", "--to", $"./day{day}");
            var names = Directory.GetFiles(Place($"day{day}"), "*-name.txt").Concat(Directory.GetFiles(Place($"day{day}"), "lost.txt")).Select(Path.GetFileName).Order(StringComparer.Ordinal);
            Assert.Equal(expected, $"{File.ReadAllText(Place($"day{day}", "report.txt")).TrimEnd()}; {string.Join(' ', names)}");
        }

        // On the 3rd lost.txt was missed: it keeps its place for 20 days, and is a version for the 10 that all are kept.
        Assert.Equal((4, 2), await AfterAsync(22));
        Assert.Equal((3, 2), await AfterAsync(24));

        async Task<(int Files, int Versions)> AfterAsync(int day)
        {
            for (; _time.GetUtcNow().Day < day; _time.Advance(TimeSpan.FromDays(1))) await RunAsync("run", "backup");
            return (Directory.GetFiles(Place(store)).Length, Directory.GetFiles(Place(store, ".holdfast", "trash"), "*", SearchOption.AllDirectories).Length);
        }
    }

    [Theory]
    [InlineData(6, "backup", false)]
    [InlineData(14, "backup", false)]
    [InlineData(14, "encrypted", true)]
    [InlineData(16, "encrypted", false)]
    [InlineData(16, "backup", true)]
    public async Task Snapshots_are_reconstructed_and_stay_so_in_the_new_catalog(int schema, string store, bool isStateLost)
    {
        await UnpackAsync(schema);
        if (isStateLost) Directory.Delete(Place("state"), recursive: true);
        await CheckAsync("converted");
        await RunAsync("stores", "take-over", "backup");
        await RunAsync("stores", "take-over", "encrypted");
        await RunAsync("run", "backup");
        Directory.Delete(Place("state"), recursive: true);
        await CheckAsync("read");

        async Task CheckAsync(string place)
        {
            var snapshots = Rows(await RunAsync("snapshots", store, "--json")).Reverse().Take(3);
            Assert.Equal(["reconstructed 7", "reconstructed 7", "reconstructed 6"], snapshots.Select(row => $"{row.GetProperty("state")} {row.GetProperty("files")}"));
            await RunAsync("restore", $"{store}:.", "--at", "1", "--to", $"./{place}");
            Assert.Equal(["link", "lost.txt", "old-name.txt", "report.txt", "results"], Directory.GetFileSystemEntries(Place(place)).Select(Path.GetFileName).Order(StringComparer.Ordinal));
            Assert.Equal("first\n", File.ReadAllText(Place(place, "report.txt")));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead, File.GetUnixFileMode(Place(place, "report.txt")));
        }
    }

    private async Task UnpackAsync(int schema = 6)
    {
        Assert.SkipUnless(Posix.IsRoot, "only root gives files back their owners");
        var archive = Path.Combine(SourceModel.Root, "tests", "Holdfast.Tests", "Released", $"state-{schema}.tar.gz");
        using var tar = Process.Start("tar", ["-xpzf", archive, "--numeric-owner", "-C", _directory.Path]);
        await tar.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, tar.ExitCode);
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        using var output = new StringWriter();
        _time.Advance(TimeSpan.FromSeconds(1));
        var context = new CommandContext
        {
            Out = output, Error = output, In = TextReader.Null, Environment = new Dictionary<string, string> { ["HOME"] = _directory.Path }, WorkingDirectory = _directory.Path, Time = _time,
        };
        var code = await Application.RunAsync(["--config", Place("holdfast.yaml"), "--state", Place("state"), .. arguments], context, TestContext.Current.CancellationToken);
        Assert.True((int)ExitCode.Done == code, string.Create(CultureInfo.InvariantCulture, $"{string.Join(' ', arguments)} ended with {code}: {output}"));
        return output.ToString();
    }

    private static JsonElement[] Rows(string output) => [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => line.StartsWith('{')).Select(line => JsonSerializer.Deserialize<JsonElement>(line))];

    private static long Count(JsonElement run, string name) => run.GetProperty("tally").GetProperty(name).GetInt64();

    private string Place(params string[] parts) => Path.Combine([_directory.Path, .. parts]);
}
