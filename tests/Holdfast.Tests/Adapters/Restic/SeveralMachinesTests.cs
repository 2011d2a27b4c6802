using System.Net;
using Holdfast.Contracts;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>Restores without a configuration from a repository in which several machines have saved the same path.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class SeveralMachinesTests : IDisposable
{
    private static readonly string[] Backup = ["--backup", "./one", "--password-file", "password"];
    private readonly RepositoryFixture _repository = new();

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Fact]
    public async Task The_snapshot_of_restic_for_this_machine_goes_before_the_job_of_another()
    {
        await LoseMachinesAsync(ofRestic: Dns.GetHostName());

        await Stage.TryAsync(["restore", Stage.Place("data"), .. Backup, "--in-place"]);

        Assert.Equal("of restic", Stage.Read("data/key"));
    }

    [Fact]
    public async Task So_it_does_for_the_directory_above_a_source()
    {
        await LoseMachinesAsync(ofRestic: Dns.GetHostName());

        var (code, told) = await Stage.TryAsync(["restore", Stage.Place(""), .. Backup, "--to", "./back"]);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("restic has saved these parts", told, StringComparison.Ordinal);
        Assert.Empty(Stage.Tree("back"));
    }

    [Theory]
    [InlineData("TOP/data")]
    [InlineData("TOP")]
    [InlineData("key")]
    public async Task A_third_machine_has_to_choose(string path)
    {
        await LoseMachinesAsync(ofRestic: "app");

        var told = await Stage.RunAsync(
            ExitCode.Usage,
            ["restore", path.Replace("TOP", Stage.Place("")), .. Backup, "--in-place"]
        );

        Assert.Contains("choose one with --host app or --host web", told, StringComparison.Ordinal);
        Assert.Empty(Stage.Tree("data"));
    }

    [Theory]
    [InlineData("app", "app", "of restic")]
    [InlineData("app", "web", "of web")]
    [InlineData(null, "web", "of web")]
    public async Task The_named_machine_is_restored_whatever_the_others_have(string? ofRestic, string host, string key)
    {
        await LoseMachinesAsync(ofRestic ?? Dns.GetHostName());

        await _repository.RunAsync(["restore", .. Backup, "--host", host, "--in-place"]);

        Assert.Equal(key, Stage.Read("data/key"));
    }

    [Fact]
    public async Task An_unknown_machine_is_answered_with_the_known_ones()
    {
        await LoseMachinesAsync(ofRestic: "app");

        var told = await Stage.RunAsync(ExitCode.Usage, ["restore", .. Backup, "--host", "wbe", "--to", "./back"]);

        Assert.Matches("no snapshots of the host 'wbe'.*(app, web|web, app)", told);
    }

    private async Task LoseMachinesAsync(string ofRestic)
    {
        _repository.Configure("", "snapshot-host: web");
        Stage.Write("data/key", "of web");
        await Stage.DayAsync();
        Stage.Write("data/key", "of restic");
        await _repository.ResticAsync("backup", "--host", ofRestic, Stage.Place("data"));
        _repository.LoseState();
        Directory.Delete(Stage.Place("data"), recursive: true);
    }
}
