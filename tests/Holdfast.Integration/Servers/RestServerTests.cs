using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Holdfast.Integration.Cli;
using Holdfast.TestKit;

namespace Holdfast.Integration.Servers;

/// <summary>Repositories on rclone's server for restic's REST protocol, with TLS and a login.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class RestServerTests : IAsyncDisposable
{
    private readonly CliFixture _lab = new();
    private readonly OtherServer _server = new();

    private string PasswordFile => Path.Combine(_lab.Directory, "password");

    private string Location => _server.RepositoryOf("/lab");

    private string[] Snapshots => Directory.GetFiles(Path.Combine(_server.Files, "lab", "snapshots"));

    public async ValueTask DisposeAsync()
    {
        _lab.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task The_location_and_variables_of_restic_set_up_a_backup_that_runs_without_them()
    {
        await StartAsync("rclone-rest");
        File.Delete(_lab.ConfigFile);
        _lab.Write("report", "saved by restic");
        await ResticAsync("init");
        await ResticAsync("backup", _lab.Source(""));
        string[] backup = ["--backup", Location, "--password-file", PasswordFile];

        (await WithLoginAsync(CliFixture.Executable, ["restore", .. backup, "--to", "./first"])).Ended(0);
        string[] own = ["--config", _lab.ConfigFile, "--state", _lab.StateDirectory];
        (await WithLoginAsync(CliFixture.Executable, ["backup", _lab.Source(""), .. backup[1..], .. own])).Ended(0);
        _lab.Write("report", "saved by the job");
        (await _lab.RunAsync("run")).Ended(0);

        Assert.Equal("saved by restic", File.ReadAllText(Path.Combine(_lab.Directory, "first", "report")));
        Assert.Equal("saved by the job", (await ResticAsync("dump", "latest", _lab.Source("report"))).Output);
        Assert.DoesNotContain(OtherServer.Password, File.ReadAllText(_lab.ConfigFile), StringComparison.Ordinal);
        await ResticAsync("check", "--read-data");
    }

    [Theory]
    [InlineData("rclone-rest", "can delete all backups")]
    [InlineData("rclone-appending", "append-only")]
    public async Task Its_test_tells_whether_backups_can_be_deleted_and_leaves_nothing(string server, string told)
    {
        await StartAsync(server);
        Assert.Contains(
            "no repository yet",
            (await _lab.RunAsync("stores", "test", "far")).Output,
            StringComparison.Ordinal
        );
        Assert.Empty(Directory.GetFileSystemEntries(_server.Files));
        _lab.Write("report", "saved");
        (await _lab.RunAsync("run")).Ended(0);
        var before = Directory.GetFiles(_server.Files, "*", SearchOption.AllDirectories);

        var test = (await _lab.RunAsync("stores", "test", "far")).Ended(0);

        Assert.Contains(told, test.Output, StringComparison.Ordinal);
        Assert.Equal(before.Order(), Directory.GetFiles(_server.Files, "*", SearchOption.AllDirectories).Order());
    }

    [Fact]
    public async Task Backups_to_a_server_that_only_appends_go_on_beyond_their_retention()
    {
        await StartAsync("rclone-appending");

        for (var run = 0; run < 4; run++)
        {
            _lab.Write("report", RandomNumberGenerator.GetHexString(300_000));
            (await _lab.RunAsync("run")).Ended(0);
        }

        Assert.Equal(4, Snapshots.Length);
        await ResticAsync("check", "--read-data");
        Assert.Equal(
            File.ReadAllText(_lab.Source("report")),
            (await ResticAsync("dump", "latest", _lab.Source("report"))).Output
        );
    }

    [Theory]
    [InlineData("rclone-rest", 1)]
    [InlineData("rclone-appending", 2)]
    public async Task A_run_writes_its_last_snapshot_once_more_if_the_server_has_lost_its_content(
        string server,
        int files
    )
    {
        await StartAsync(server);
        _lab.Write("report", "saved");
        File.SetLastWriteTimeUtc(_lab.Source("report"), DateTime.UtcNow.AddHours(-1));
        (await _lab.RunAsync("run")).Ended(0);
        File.WriteAllBytes(Snapshots.Single(), []);

        var run = (await _lab.RunAsync("run")).Ended(0);
        (await _lab.RunAsync("run")).Ended(0);

        Assert.Contains("this snapshot is damaged", run.Output, StringComparison.Ordinal);
        Assert.Equal(files, Snapshots.Length);
        var intact = Path.GetFileName(Snapshots.Single(file => new FileInfo(file).Length > 0));
        Assert.Equal("saved", (await ResticAsync("dump", intact, _lab.Source("report"))).Output);
    }

    [Fact]
    public async Task A_purge_on_a_server_that_only_appends_is_refused_before_it_writes()
    {
        await StartAsync("rclone-appending");
        _lab.Write("accounts", "books");
        _lab.Write("report", "stays");
        (await _lab.RunAsync("run")).Ended(0);
        var before = Snapshots;
        var plan = await _lab.RunAsync("purge", "lab:accounts");

        var purge = await _lab.RunAsync(
            "approve",
            Regex.Match(plan.Output + plan.Error, @"approve (\d[-\w]+)").Groups[1].Value
        );

        Assert.Contains("nothing was purged", purge.Output + purge.Error, StringComparison.Ordinal);
        Assert.Equal(before, Snapshots);
    }

    [Theory]
    [InlineData("http-password: a password", "http-password: another", "rejected the login")]
    [InlineData("ca-file:", "} #", "no secure connection")]
    [InlineData("https://", "https://tests:hunter2@", "a URL with a login")]
    [InlineData("kind: rest", "kind: rest, format: files", "holds only repositories")]
    public async Task A_wrong_setting_is_named_without_a_secret(string right, string wrong, string told)
    {
        await StartAsync("rclone-rest");
        File.WriteAllText(
            _lab.ConfigFile,
            File.ReadAllText(_lab.ConfigFile).Replace(right, wrong, StringComparison.Ordinal)
        );

        var run = await _lab.RunAsync("run");

        Assert.NotEqual(0, run.Code);
        Assert.Contains(told, run.Output + run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", run.Output + run.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_server.Files));
    }

    private async Task StartAsync(string server)
    {
        await _server.StartAsync(server);
        File.WriteAllText(PasswordFile, new string('p', 32));
        File.SetUnixFileMode(PasswordFile, UnixFileMode.UserRead);
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              far: { password: "file:password", {{_server.FieldsOf("/lab")}} }
            jobs:
              job: { kind: backup, from: lab, to: far, keep: { last: 1 } }
            """
        );
        File.SetUnixFileMode(_lab.ConfigFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private async Task<Answer> ResticAsync(params string[] arguments) =>
        (
            await WithLoginAsync(
                await Programs.CurrentAsync("restic"),
                ["--repo", Location, "--password-file", PasswordFile, "--no-cache", .. arguments]
            )
        ).Ended(0);

    private Task<Answer> WithLoginAsync(string program, string[] arguments) =>
        _lab.StartAsync("env", [.. _server.ResticVariables, program, .. arguments]);
}
