using System.Globalization;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Disks;
using Holdfast.Integration.Faults;
using Holdfast.Integration.Hostile;
using Holdfast.Integration.S3;
using Holdfast.Integration.Servers;
using Holdfast.Integration.Sftp;
using Holdfast.TestKit;

namespace Holdfast.Integration.History;

/// <summary>
/// Runs the model test of <c>tests/model</c> against each kind of destination. In the long lane, each gets
/// HOLDFAST_MODEL_SECONDS of new seeds.
/// </summary>
[Trait("row", "L13")]
[Trait("row", "N21")]
public sealed class ModelTests(NewCeph bucket) : IClassFixture<NewCeph>, IDisposable
{
    private readonly TempDirectory _directory = new();

    private string Bucket =>
        $"kind: s3, endpoint: \"{bucket.Endpoint}\", bucket: {S3Place.Bucket}, prefix: NAME, path-style: true, "
        + $"access-key: {S3Place.AccessKey}, secret-key: {S3Place.SecretKey}";

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false, Traits = ["lane", "long"])]
    [InlineData(true)]
    public void Snapshots_on_a_disk_are_restored_as_they_were(bool isEncrypted) =>
        Check($"kind: local, path: {_directory.Path}/NAME{(isEncrypted ? Encryption() : "")}", _directory.Path);

    [Fact]
    [Trait("lane", "slow")]
    public void Snapshots_of_a_list_of_sources_are_restored_as_they_were() =>
        Check($"kind: local, path: {_directory.Path}/NAME", _directory.Path, "--listed");

    [Fact]
    [Trait("lane", "slow")]
    public void Snapshots_that_the_rules_keep_outlast_months_of_killed_retention()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/faketime"), "needs the package faketime");
        Run("months.py", [$"kind: local, path: {_directory.Path}/NAME", "--files", $"{_directory.Path}/NAME"]);
    }

    // Histories that went wrong once. Other changes in tree.py give these seeds other histories.
    [Theory]
    [InlineData("12")]
    [InlineData("14")]
    [InlineData("1300")]
    [InlineData("698248803")]
    [InlineData("267814304")]
    [Trait("lane", "slow")]
    public void Histories_that_found_faults_are_restored_as_they_were(string seed) =>
        Check($"kind: local, path: {_directory.Path}/NAME", _directory.Path, "--seed", seed, "--seconds", "0");

    [Theory]
    [InlineData("exfat", "--untrusted")]
    [InlineData("btrfs", Traits = ["lane", "long"])]
    [Trait("lane", "slow")]
    public void Snapshots_on_other_file_systems_are_restored_as_they_were(string kind, params string[] options)
    {
        using var disk = new MountedDisk(kind);
        Check($"kind: local, path: {disk.Path}/NAME", disk.Path, options);
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Snapshots_on_an_SSH_server_are_restored_as_they_were()
    {
        await using var server = new SshServer();
        await server.StartAsync();
        Check(
            $"kind: sftp, host: direct, path: {server.Root}/NAME, ssh-config: {server.ConfigFile}",
            server.Root,
            "--untrusted"
        );
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Snapshots_in_a_bucket_are_restored_as_they_were()
    {
        await using var empty = await new S3Place(bucket).OpenAsync();
        Check(Bucket, null, "--untrusted");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [InlineData(true, "--listed")]
    [Trait("lane", "slow")]
    public async Task Snapshots_in_a_repository_are_restored_as_they_were_by_restic_too(
        bool isCurrent,
        params string[] options
    )
    {
        var (restic, place) = (
            isCurrent ? await Programs.CurrentAsync("restic") : Programs.Debian("restic"),
            $"{_directory.Path}/NAME"
        );
        Check($"kind: local, path: {place}", _directory.Path, ["--restic", restic, place, .. options]);
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Snapshots_in_a_repository_on_an_SSH_server_are_restored_as_they_were()
    {
        await using var server = new SshServer();
        await server.StartAsync();
        var place = $"{server.Root}/NAME";
        Check(
            $"kind: sftp, host: direct, path: {place}, ssh-config: {server.ConfigFile}",
            server.Root,
            "--restic",
            Programs.Debian("restic"),
            place
        );
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Snapshots_in_a_repository_in_a_bucket_are_restored_as_they_were()
    {
        // Ceph refuses restic's uploads.
        await using var server = new OtherServer();
        await server.StartAsync("minio");
        Check(server.FieldsOf("NAME"), null, "--restic", Programs.Debian("restic"), server.RepositoryOf("NAME"));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Snapshots_in_a_repository_on_a_REST_server_are_restored_as_they_were()
    {
        await using var server = new OtherServer();
        await server.StartAsync("rclone-rest");
        var restic = await Programs.CurrentAsync("restic");
        Run(
            "history.py",
            [server.FieldsOf("/NAME"), "--restic", restic, server.RepositoryOf("/NAME")],
            server.ResticVariables
        );
    }

    // The seeds are of histories that went wrong once.
    [Theory]
    [InlineData("100")]
    [InlineData("302")]
    [InlineData("13")]
    [InlineData("330591")]
    [InlineData(null, Traits = ["lane", "long"])]
    [Trait("lane", "slow")]
    public void A_source_is_restored_from_the_right_one_of_several_copies(string? seed) =>
        Run("copies.py", seed is null ? [] : ["--seed", seed, "--seconds", "0"]);

    // The seeds are of histories that went wrong once.
    [Theory]
    [InlineData("8")]
    [InlineData("37")]
    [InlineData("927001")]
    [InlineData(null, Traits = ["lane", "long"])]
    [Trait("lane", "slow")]
    public void A_restore_gives_nobody_access_that_they_did_not_have(string? seed) =>
        Run("access.py", seed is null ? [] : ["--seed", seed, "--seconds", "0"]);

    [Theory]
    [InlineData("1")]
    [InlineData(null, Traits = ["lane", "long"])]
    [Trait("lane", "slow")]
    public void Neither_does_a_restore_from_a_repository(string? seed) =>
        Run("access.py", seed is null ? ["--restic"] : ["--restic", "--seed", seed, "--seconds", "0"]);

    // The seeds are of histories that went wrong once.
    [Theory]
    [InlineData("3")]
    [InlineData("4")]
    [InlineData("15")]
    [InlineData("18")]
    [InlineData("122")]
    [InlineData("124")]
    [InlineData("465419")]
    [InlineData(null, Traits = ["lane", "long"])]
    [Trait("lane", "slow")]
    public void A_source_from_an_older_disk_is_brought_up_to_the_later_backup(string? seed) =>
        Run("older.py", seed is null ? [] : ["--seed", seed, "--seconds", "0"]);

    private static void Check(string store, string? files, params string[] options) =>
        Run("history.py", [store, .. files is null ? [] : new[] { "--files", $"{files}/NAME" }, .. options]);

    private static void Run(string model, string[] arguments, params string[] variables)
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to set owners and make devices");
        var seconds = Lanes.IsLong ? Environment.GetEnvironmentVariable("HOLDFAST_MODEL_SECONDS") ?? "600" : "0";
        var seed = FaultCases.Seed(Lanes.IsLong).ToString(CultureInfo.InvariantCulture);
        var script = Path.Combine(AppContext.BaseDirectory, "model", model);

        var (code, output) = Shell.Try(
            $"AWS_ACCESS_KEY_ID={OtherServer.AccessKey} AWS_SECRET_ACCESS_KEY={OtherServer.SecretKey} env \"$@\"",
            [
                .. variables,
                "python3",
                "-B",
                script,
                CliFixture.Executable,
                "--seed",
                seed,
                "--seconds",
                seconds,
                .. arguments,
            ]
        );

        Assert.True(code == 0, output);
    }

    private string Encryption()
    {
        var key = Path.Combine(_directory.Path, "key");
        Shell.Run("\"$1\" key create \"$2\"", CliFixture.Executable, key);
        return $", encrypt: {{ key: \"file:{key}\" }}";
    }
}
