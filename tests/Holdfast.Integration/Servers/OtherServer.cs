using System.Diagnostics;
using System.Globalization;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Rclone;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Abstractions;
using Holdfast.TestKit;

namespace Holdfast.Integration.Servers;

/// <summary>A server of <c>tests/servers/serve.sh</c>. It ends when this is disposed, or with the tests.</summary>
public sealed class OtherServer : IAsyncDisposable
{
    public const string Password = "a password of the tests";
    public const string AccessKey = "GK0123456789abcdef01234567";
    public const string SecretKey = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    private const string Bucket = "holdfast-tests";
    private readonly TempDirectory _directory = new();
    private Process? _process;
    private string _name = "";
    private string _program = "";
    private int _port;
    private int _places;

    /// <summary>The <c>ssh_config</c> in which an SFTP server is the host <c>server</c>.</summary>
    public string SshConfig => Path.Combine(_directory.Path, "ssh_config");

    /// <summary>The variables with which restic reaches a REST server, each as NAME=VALUE.</summary>
    public string[] ResticVariables =>
        ["RESTIC_REST_USERNAME=tests", $"RESTIC_REST_PASSWORD={Password}", $"RESTIC_CACERT={Certificate}"];

    /// <summary>The directory that it serves.</summary>
    public string Files => Path.Combine(_directory.Path, "files");

    private string Certificate => Path.Combine(_directory.Path, "server.pem");

    private string RcloneConfig => Path.Combine(_directory.Path, "rclone.conf");

    private string Endpoint =>
        string.Create(CultureInfo.InvariantCulture, $"{(Kind == "rest" ? "https" : "http")}://127.0.0.1:{_port}");

    private string Kind =>
        _name switch
        {
            "rclone-webdav" or "rclone-anycase" => "rclone",
            "rclone-rest" or "rclone-appending" => "rest",
            "rclone-sftp" or "dropbear" or "proftpd" => "sftp",
            _ => "s3",
        };

    /// <summary>Starts it, unless it runs. Skips the test if it cannot be had.</summary>
    /// <param name="name">A name that the script knows.</param>
    /// <param name="isOfDebian">Whether Debian's rclone is used, as server and as client.</param>
    public async Task StartAsync(string name, bool isOfDebian = false)
    {
        if (_process is not null)
            return;
        _name = name;
        var isSystemServer = name is "dropbear" or "proftpd";
        Assert.SkipWhen(isSystemServer && !Environment.IsPrivilegedProcess, $"{name} needs root");
        var program = name == "seaweedfs" ? "weed" : name.Split('-')[0];
        _program = isSystemServer || isOfDebian ? Programs.Debian(program) : await Programs.CurrentAsync(program);
        var start = new ProcessStartInfo("bash", [Programs.Script("serve.sh"), name, _program, _directory.Path])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(start)!;
        var errors = _process.StandardError.ReadToEndAsync();
        if (!int.TryParse(await _process.StandardOutput.ReadLineAsync(), CultureInfo.InvariantCulture, out _port))
            Assert.Fail($"{name} did not start: {await errors}");
    }

    /// <summary>Makes an empty place for a store.</summary>
    /// <returns>Its prefix or path.</returns>
    public string MakePlace()
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"place-{++_places}");
        if (Kind == "s3")
            return name;
        var path = _directory.Make($"files/{name}");
        return _name.StartsWith("rclone", StringComparison.Ordinal) ? $"/{name}" : path;
    }

    /// <summary>The fields of a store in a configuration.</summary>
    public string FieldsOf(string place) =>
        Kind switch
        {
            "s3" => $"kind: s3, endpoint: \"{Endpoint}\", bucket: {Bucket}, prefix: {place}, part-size: 5M, "
                + $"access-key: {AccessKey}, secret-key: \"{SecretKey}\"",
            "rest" =>
                $"kind: rest, endpoint: \"{Endpoint}{place}\", user: tests, http-password: {Password}, ca-file: {Certificate}",
            "sftp" => $"kind: sftp, host: server, path: {place}, ssh-config: {SshConfig}",
            _ =>
                $"kind: rclone, remote: \"server:{place}\", rclone-config: {RcloneConfig}, rclone-program: {_program}, flush-wait: 0s",
        };

    /// <summary>What restic calls a place in the bucket, or on a REST server.</summary>
    public string RepositoryOf(string place) =>
        Kind == "rest" ? $"rest:{Endpoint}{place}/" : $"s3:{Endpoint}/{Bucket}/{place}";

    /// <summary>Opens a store for writing.</summary>
    public ValueTask<IStore> OpenAsync(string place)
    {
        NetworkStoreOptions options = Kind switch
        {
            "s3" => new S3StoreOptions
            {
                Bucket = Bucket,
                Prefix = place,
                Endpoint = Endpoint,
                Credentials = new S3Credentials(AccessKey, SecretKey, null),
            },
            "sftp" => new SftpStoreOptions
            {
                Host = "server",
                Path = place,
                ConfigFile = SshConfig,
            },
            _ => new RcloneStoreOptions
            {
                Remote = $"server:{place}",
                Program = _program,
                ConfigFile = RcloneConfig,
            },
        };
        var settings = new StoreSettings
        {
            Name = _name,
            Kind = Kind,
            Writable = true,
            Secrets = new TextSecrets(),
            Network = options with { Rules = NetworkRules.Default with { FirstDelay = TimeSpan.FromMilliseconds(1) } },
        };
        return Adapters.StoreCatalog.OpenAsync(settings, TimeProvider.System, TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }
        _directory.Dispose();
    }
}
