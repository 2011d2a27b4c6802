using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>The source <c>data</c>, the repository <c>one</c>, the command line, and Debian's restic as the judge.</summary>
internal sealed class RepositoryFixture : IDisposable
{
    // Of this length, a try takes the least time.
    private const string Password = "a password of at least 32 characters";
    private readonly Random _random = new(TestRandom.Seed);

    public RepositoryFixture(string job = "keep: { days: 30 }")
    {
        Stage.Write("password", Password + "\n");
        File.SetUnixFileMode(Place("password"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Configure(job);
    }

    // restic has the real clock, and takes older locks for stale.
    // Commands on the real clock date later snapshots to its last second, which must not precede the first one.
    public BackupFixture Stage { get; } = new("", DateTimeOffset.UtcNow.AddSeconds(-2));

    public string ResticDirectory { get; set; } = "";

    public RepositoryKey Key =>
        PasswordFile.Open(File.ReadAllBytes(Files("keys")[0]), Encoding.UTF8.GetBytes(Password))!;

    public long DataBytes => Files("data").Sum(file => new FileInfo(file).Length);

    public void Dispose() => Stage.Dispose();

    public string Place(string path) => Stage.Place(path);

    public void Configure(string job, string store = "", string jobs = "", string kind = "backup") =>
        Stage.Write(
            "holdfast.yaml",
            $$"""
            timezone: UTC
            stores:
              data: { kind: local, path: data }
              two: { kind: local, path: two }
              one: { kind: local, path: one, format: restic, password: "file:password", {{store}} }
            jobs:
              backup: { kind: {{kind}}, from: data, to: one, {{job}} }
              {{jobs}}
            """
        );

    /// <summary>Does what <c>restic init</c> does, with a key that does not take each command half a second to open.</summary>
    public void Create()
    {
        var key = new RepositoryKey(RandomNumberGenerator.GetBytes(RepositoryKey.Size));
        foreach (var folder in (string[])["data", "index", "locks", "snapshots"])
            Directory.CreateDirectory(Place($"one/{folder}"));
        Add("keys", PasswordFile.Write(key, Encoding.UTF8.GetBytes(Password), Stage.Time.GetUtcNow()).ToArray());
        File.WriteAllBytes(Place("one/config"), key.Seal(RepositoryConfig.Create(ObjectId.Of(key.Bytes)).Write().Span));
        File.SetUnixFileMode(Place("one/config"), UnixFileMode.UserRead);
    }

    public Task<string> RunAsync(params string[] arguments) => Stage.RunAsync(ExitCode.Done, arguments);

    /// <summary>Writes a file of the source that cannot be compressed.</summary>
    public void WriteNoise(string name, int size)
    {
        var bytes = new byte[size];
        _random.NextBytes(bytes);
        File.WriteAllBytes(Place($"data/{name}"), bytes);
    }

    /// <summary>The files of a folder of the repository, the largest first.</summary>
    public string[] Files(string folder) =>
        [
            .. new DirectoryInfo(Place($"one/{folder}"))
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .OrderByDescending(file => file.Length)
                .Select(file => file.FullName),
        ];

    /// <summary>Adds a file to a folder of the repository, and returns its id.</summary>
    public ObjectId Add(string folder, byte[] content)
    {
        var id = ObjectId.Of(content);
        var directory = Directory.CreateDirectory(
            Place($"one/{folder}/{(folder == "data" ? id.Abbreviated[..2] : "")}")
        );
        File.WriteAllBytes(Path.Combine(directory.FullName, id.ToString()), content);
        return id;
    }

    public void AddLock(
        TimeSpan age,
        string? host = null,
        int process = 1,
        bool isOfRestic = false,
        TimeSpan behind = default
    )
    {
        var time = (Stage.Time.GetUtcNow() - age).UtcDateTime;
        var own = isOfRestic ? "" : $",\"pid_namespace\":\"{new FileInfo("/proc/self/ns/pid").LinkTarget}\"";
        var text =
            $$"""{"time":"{{time:o}}","exclusive":true,"hostname":"{{host ?? Dns.GetHostName()}}","pid":{{process}}{{own}}}""";
        var id = Add("locks", Key.Seal(Encoding.UTF8.GetBytes(text)));
        File.SetLastWriteTimeUtc(Place($"one/locks/{id}"), DateTime.UtcNow - age + behind);
    }

    public static void Damage(string file, int offset = 100)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[offset] ^= 1;
        File.Delete(file);
        File.WriteAllBytes(file, bytes);
    }

    public void LoseState() => Directory.Delete(Place("state"), true);

    /// <summary>Runs restic, which must succeed, and returns what it printed.</summary>
    public Task<string> ResticAsync(params string[] arguments) =>
        RunResticAsync(Holdfast.TestKit.Programs.Debian("restic"), arguments);

    /// <summary>The same with a current restic.</summary>
    public async Task<string> CurrentResticAsync(params string[] arguments) =>
        await RunResticAsync(await Holdfast.TestKit.Programs.CurrentAsync("restic"), arguments);

    private async Task<string> RunResticAsync(string program, string[] arguments)
    {
        var cancellation = TestContext.Current.CancellationToken;
        string[] password = arguments.Contains("--insecure-no-password") ? [] : ["--password-file", Place("password")];
        var start = new ProcessStartInfo(program, ["--repo", Place("one"), "--no-cache", .. password, .. arguments])
        {
            WorkingDirectory = Place(ResticDirectory),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync(cancellation);
        var output = await process.StandardOutput.ReadToEndAsync(cancellation);
        await process.WaitForExitAsync(cancellation);
        Assert.True(process.ExitCode == 0, $"restic {string.Join(' ', arguments)}: {output}{await errors}");
        return output;
    }

    public async Task<JsonElement[]> ListByResticAsync() =>
        JsonSerializer.Deserialize<JsonElement[]>(await ResticAsync("snapshots", "--json")) ?? [];

    /// <summary>Asserts that restic finds the repository intact, and that both programs restore the source.</summary>
    public async Task AssertSavedAsync()
    {
        await ResticAsync("check", "--read-data");
        await ResticAsync("restore", "latest", "--tag", "holdfast", "--target", Place("judged"));
        Assert.Equal(Stage.Tree("data"), Stage.Tree($"judged{Place("data")}"));
        Directory.Delete(Place("judged"), true);
        Assert.Equal(Stage.Tree("data"), await RestoreAsync("--at", "last"));
    }

    public async Task<string[]> RestoreAsync(params string[] options)
    {
        await RunAsync(["restore", "one:.", "--to", "./back", .. options]);
        var tree = Stage.Tree("back");
        Directory.Delete(Place("back"), true);
        return tree;
    }
}
