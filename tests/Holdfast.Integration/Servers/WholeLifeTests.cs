using System.Text.Json;
using Holdfast.Integration.Cli;

namespace Holdfast.Integration.Servers;

/// <summary>The life of a backup on servers of other makers, plain and encrypted, with the program itself.</summary>
public sealed class WholeLifeTests : IAsyncDisposable
{
    private static readonly string LongName = new('n', 200);
    private static readonly string[] Stores = ["plain", "sealed"];
    private readonly CliFixture _lab = new();
    private readonly OtherServer _server = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _lab.Dispose();
    }

    [Theory]
    [InlineData("minio")]
    [InlineData("dropbear")]
    [InlineData("rclone-webdav")]
    public async Task A_test_backup_is_saved_changed_and_restored(string server)
    {
        await _server.StartAsync(server);
        await PrepareAsync();

        await TestAsync("sealed");
    }

    [Theory]
    [Trait("lane", "long")]
    [InlineData("minio", false)]
    [InlineData("dropbear", false)]
    [InlineData("rclone-webdav", false)]
    [InlineData("seaweedfs", false)]
    [InlineData("garage", false)]
    [InlineData("rclone-s3", false)]
    [InlineData("rclone-sftp", false)]
    [InlineData("proftpd", false)]
    [InlineData("rclone-sftp", true)]
    [InlineData("rclone-webdav", true)]
    public async Task Files_are_saved_changed_purged_archived_and_restored_on_a_new_machine(
        string server,
        bool isOfDebian
    )
    {
        await _server.StartAsync(server, isOfDebian);
        await PrepareAsync();
        await TestAsync("plain");

        await BackUpAsync();
        File.Move(_lab.Source("large"), _lab.Source("docs/renamed"));
        _lab.Write("docs.txt", "the second version");
        _lab.Write("docs/new", "new");
        await BackUpAsync();
        (await _lab.RunAsync("verify", "backup", "--read")).Ended(0);

        // Versions expire only after days, but a purge deletes them in the same way.
        File.Delete(_lab.Source("docs.txt"));
        foreach (var plan in (await _lab.RunAsync("purge", "lab:docs.txt", "--json")).Ended(3).Rows("run"))
            (await _lab.RunAsync("approve", plan.GetProperty("id").GetString()!)).Ended(0);
        Assert.All(await BackUpAsync(), run => Assert.Equal(0, Count(run, "creates") + Count(run, "replaces")));

        (await _lab.RunAsync("run", "archive")).Ended(0);
        Assert.False(File.Exists(_lab.Copy("logs/old.log")));

        Directory.Delete(_lab.StateDirectory, recursive: true);
        foreach (var store in Stores)
            Assert.Equal(Describe(_lab.Source("")), Describe(await RestoreAsync(store)));
        var archived = Path.Combine(await RestoreAsync("attic"), "logs/old.log");
        Assert.Equal(new string('x', 10_000), await File.ReadAllTextAsync(archived, Cancellation));
    }

    [Theory]
    [InlineData("rclone-webdav", "caf\u00e9", "cafe\u0301")]
    [InlineData("rclone-anycase", "Photo", "photo")]
    [Trait("lane", "slow")]
    public async Task Names_that_a_server_takes_for_the_same_are_kept_apart(string server, string one, string other)
    {
        await _server.StartAsync(server);
        var configuration = $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              far: { {{_server.FieldsOf(_server.MakePlace())}} }
            jobs:
              backup: { kind: backup, from: lab, to: far, retries: 1 }
            """;
        await File.WriteAllTextAsync(_lab.ConfigFile, configuration, Cancellation);
        foreach (var name in new[] { one, $"{one}s/file", $"both/{one}" })
            _lab.Write(name, name);
        (await _lab.RunAsync("run")).Ended(0);

        File.Move(_lab.Source(one), _lab.Source(other));
        Directory.Move(_lab.Source($"{one}s"), _lab.Source($"{other}s"));
        _lab.Write($"both/{other}", "another file");
        (await _lab.RunAsync("run")).Ended(0);
        _lab.Write($"both/{other}", "its second version");
        (await _lab.RunAsync("run")).Ended(0);

        Directory.Delete(_lab.StateDirectory, recursive: true);
        var back = Path.Combine(_lab.Directory, "back");
        (await _lab.RunAsync("restore", "far:.", "--at", "last", "--to", back)).Ended(0);
        Assert.Equal(Describe(_lab.Source("")), Describe(back));
    }

    [Theory]
    [InlineData("dropbear")]
    [InlineData("proftpd", Traits = ["lane", "long"])]
    [InlineData("rclone-sftp", Traits = ["lane", "long"])]
    public async Task A_password_from_a_file_logs_in_and_a_wrong_one_is_named(string server)
    {
        await _server.StartAsync(server);
        var password = Path.Combine(_lab.Directory, "password");
        var configuration = $$"""
            stores:
              nas: { {{_server.FieldsOf(_server.MakePlace())}}, ssh-password: "file:{{password}}" }
            """;
        await File.WriteAllTextAsync(_lab.ConfigFile, configuration, Cancellation);

        await File.WriteAllTextAsync(password, $"{OtherServer.Password}\n", Cancellation);
        File.SetUnixFileMode(password, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        (await _lab.RunAsync("stores", "test", "nas")).Ended(0);

        await File.WriteAllTextAsync(password, "wrong", Cancellation);
        var refused = (await _lab.RunAsync("stores", "test", "nas")).Ended(2);
        Assert.Contains("refused the login", refused.Output, StringComparison.Ordinal);
    }

    // Each of these servers lacks something, which is a warning.
    private async Task TestAsync(string store)
    {
        var tested = await _lab.RunAsync("stores", "test", store);
        Assert.True(tested.Code <= 1, tested.Output + tested.Error);
        Assert.Contains("the test backup was restored", tested.Output, StringComparison.Ordinal);
    }

    private async Task PrepareAsync()
    {
        var key = Path.Combine(_lab.Directory, "key");
        (await _lab.RunAsync("key", "create", key)).Ended(0);
        var configuration = $$"""
            stores:
              lab:    { kind: local, path: {{_lab.Source("")}} }
              logs:   { kind: local, path: {{_lab.Copy("")}} }
              plain:  { {{_server.FieldsOf(_server.MakePlace())}} }
              sealed: { {{_server.FieldsOf(_server.MakePlace())}}, encrypt: { key: "file:{{key}}" } }
              attic:  { {{_server.FieldsOf(_server.MakePlace())}} }
            jobs:
              backup:  { kind: backup, from: lab, to: [plain, sealed], retries: 1, settle: 1ms }
              archive: { kind: archive, from: logs, to: attic, min-age: 1ms, retries: 1 }
            """;
        await File.WriteAllTextAsync(_lab.ConfigFile, configuration, Cancellation);
        File.SetUnixFileMode(_lab.ConfigFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);

        // Servers that keep a tree list 'docs/' before 'docs.txt'.
        foreach (var name in new[] { "docs.txt", "docs/inner", "docs/a b+ä%20#?&\\x", "deep/er/file", LongName })
            _lab.Write(name, name);
        _lab.Write("nothing", "");
        Directory.CreateDirectory(_lab.Source("empty"));
        var large = new byte[(5 << 20) + 1000];
        new Random(1).NextBytes(large);
        await File.WriteAllBytesAsync(_lab.Source("large"), large, Cancellation);

        Directory.CreateDirectory(_lab.Copy("logs"));
        await File.WriteAllTextAsync(_lab.Copy("logs/old.log"), new string('x', 10_000), Cancellation);
    }

    private async Task<IReadOnlyList<JsonElement>> BackUpAsync()
    {
        var runs = (await _lab.RunAsync("run", "backup", "--json")).Ended(0).Rows("run");
        Assert.Equal(Stores.Length, runs.Count);
        return runs;
    }

    private async Task<string> RestoreAsync(string store)
    {
        var target = Path.Combine(_lab.Directory, $"from-{store}");
        (await _lab.RunAsync("restore", $"{store}:.", "--to", target)).Ended(0);
        return target;
    }

    private static long Count(JsonElement run, string name) => run.GetProperty("tally").GetProperty(name).GetInt64();

    private static string[] Describe(string root) =>
        [
            .. Directory
                .EnumerateFileSystemEntries(root, "*", SearchOption.AllDirectories)
                .Select(path => (Name: Path.GetRelativePath(root, path), Path: path))
                .Where(entry => !entry.Name.StartsWith(".holdfast", StringComparison.Ordinal))
                .Select(entry =>
                    File.Exists(entry.Path) ? $"{entry.Name} {Describe(new FileInfo(entry.Path))}" : entry.Name
                )
                .Order(StringComparer.Ordinal),
        ];

    private static string Describe(FileInfo file) =>
        $"{file.UnixFileMode} {file.LastWriteTimeUtc:s} "
        + Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(file.FullName)));
}
