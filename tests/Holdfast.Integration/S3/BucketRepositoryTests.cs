using Holdfast.Integration.Cli;
using Holdfast.Integration.Drive;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Integration.S3;

/// <summary>A repository in a bucket that deletes objects by itself.</summary>
public sealed class BucketRepositoryTests : IDisposable
{
    private readonly CliFixture _lab = new();

    private readonly FakeS3 _bucket = new(TimeProvider.System)
    {
        KeepsVersions = true,
        Lifecycle = "<Rule><Status>Enabled</Status><Expiration><Days>3</Days></Expiration></Rule>",
    };

    public void Dispose()
    {
        _lab.Dispose();
        _bucket.Dispose();
    }

    [Fact]
    public async Task The_next_run_saves_again_what_a_lost_pack_had()
    {
        await using var server = await StartAsync();
        _lab.Write("report", Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(50_000)));
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write("second", "a run that lists the bucket");
        (await _lab.RunAsync("run")).Ended(0);
        var pack = _bucket.Contents.MaxBy(one => one.Value.Length).Key;
        _bucket.Lose(pack);

        var run = (await _lab.RunAsync("run")).Ended(0);

        Assert.Contains("had lost the content of 1 of the files", run.Output, StringComparison.Ordinal);
        (await _lab.RunAsync("restore", "far:.", "--to", "./back")).Ended(0);
        Assert.Equal(
            File.ReadAllText(_lab.Source("report")),
            File.ReadAllText(Path.Combine(_lab.Directory, "back", "report"))
        );
    }

    [Fact]
    public async Task Its_test_names_the_rule_that_deletes_and_whether_the_key_can_destroy_it()
    {
        await using var server = await StartAsync();
        _lab.Write("report", "saved");
        (await _lab.RunAsync("run")).Ended(0);
        var before = _bucket.Contents.Keys.Order(StringComparer.Ordinal).ToList();

        var output = (await _lab.RunAsync("stores", "test", "far")).Output;

        Assert.Contains("a lifecycle rule deletes all objects", output, StringComparison.Ordinal);
        Assert.Contains("can delete all files for good", output, StringComparison.Ordinal);
        Assert.Equal(before, _bucket.Contents.Keys.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData]
    [InlineData("--make-room")]
    public async Task A_file_beyond_the_quota_keeps_no_others_out_and_costs_no_snapshot(params string[] options)
    {
        await using var server = await StartAsync();
        for (var run = 0; run < 3; run++)
        {
            WriteNoise("report", 200_000);
            (await _lab.RunAsync("run")).Ended(0);
        }
        var snapshots = Keys("snapshots/");
        _bucket.Quota = 4_000_000;
        WriteNoise("image", 6_000_000);
        WriteNoise("invoice", 300_000);

        var full = (await _lab.RunAsync(["run", "job", .. options])).Ended(1);

        Assert.Contains("image: does not fit", full.Output, StringComparison.Ordinal);
        Assert.Empty(snapshots.Except(Keys("snapshots/")));
        await AssertSavedAsync("invoice");
        _bucket.Quota = 20_000_000;
        (await _lab.RunAsync("run")).Ended(0);
        await AssertSavedAsync("image");
    }

    [Fact]
    public async Task A_run_without_room_says_why_nothing_is_pruned()
    {
        await using var server = await StartAsync();
        WriteNoise("report", 200_000);
        (await _lab.RunAsync("run")).Ended(0);
        _bucket.Lose(Keys("snapshots/").Single());
        (await _lab.RunAsync("run")).Ended(0);
        _bucket.Quota = 1_000_000;
        WriteNoise("image", 2_000_000);

        var run = (await _lab.RunAsync("run")).Ended(1);

        Assert.Contains(
            "No room can be made: snapshots of this machine were deleted",
            run.Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_quota_without_room_for_a_lock_is_not_answered_with_deleting_versions()
    {
        await using var server = await StartAsync();
        _lab.Write("report", "saved");
        (await _lab.RunAsync("run")).Ended(0);
        _bucket.Quota = 1;

        var run = await _lab.RunAsync("run");

        Assert.NotEqual(0, run.Code);
        Assert.Contains("no room even for a lock", run.Output + run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("--make-room", run.Output + run.Error, StringComparison.Ordinal);
    }

    private List<string> Keys(string folder) =>
        [.. _bucket.Contents.Keys.Where(key => key.StartsWith(folder, StringComparison.Ordinal))];

    private void WriteNoise(string name, int size) =>
        File.WriteAllBytes(_lab.Source(name), System.Security.Cryptography.RandomNumberGenerator.GetBytes(size));

    private async Task AssertSavedAsync(string name)
    {
        (await _lab.RunAsync("restore", $"far:{name}", "--to", "./back")).Ended(0);
        Assert.Equal(File.ReadAllBytes(_lab.Source(name)), File.ReadAllBytes($"{_lab.Directory}/back/{name}"));
    }

    private async Task<HandlerServer> StartAsync()
    {
        var server = await HandlerServer.StartAsync(_bucket);
        var password = Path.Combine(_lab.Directory, "password");
        File.WriteAllText(password, new string('p', 32));
        File.SetUnixFileMode(password, UnixFileMode.UserRead);
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              far:
                { kind: s3, endpoint: "{{server.Address}}", bucket: b, path-style: true, access-key: key, secret-key: secret,
                  format: restic, password: "file:password" }
            jobs:
              job: { kind: backup, from: lab, to: far }
            """
        );
        return server;
    }
}
