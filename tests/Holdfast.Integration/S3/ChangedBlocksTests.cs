using System.Globalization;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Drive;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Integration.S3;

/// <summary>A large file that changes a little is sent as changes, and everything that people do with a backup works with them.</summary>
[Trait("lane", "slow")]
[Trait("row", "C5")]
[Trait("row", "N19")]
public sealed class ChangedBlocksTests : IDisposable
{
    private readonly CliFixture _lab = new();

    public void Dispose() => _lab.Dispose();

    [Theory]
    [InlineData("backup", "")]
    [InlineData("backup", ", encrypt: { key: \"file:key\" }")]
    [InlineData("copy", "", Traits = ["lane", "long"])]
    public async Task Newest_and_earlier_contents_are_restored_with_and_without_the_state(string kind, string encryption)
    {
        var bucket = new FakeS3(TimeProvider.System);
        await using var server = await HandlerServer.StartAsync(bucket);
        (await _lab.RunAsync("key", "create", Path.Combine(_lab.Directory, "key"))).Ended(0);
        await File.WriteAllTextAsync(_lab.ConfigFile, $$"""
            stores:
              lab: { kind: local, path: lab }
              safe: { kind: s3, endpoint: "{{server.Address}}", bucket: b, prefix: safe, path-style: true, access-key: key, secret-key: secret{{encryption}} }
            jobs:
              save: { kind: {{kind}}, from: lab, to: [safe], whole-every: 1d }
              check: { kind: verify, from: lab, to: [safe], read: 100% }
              drill: { kind: restore-drill, store: safe }
            """, TestContext.Current.CancellationToken);
        var file = _lab.Source("games.db");
        var contents = new List<(byte[] Content, string At)>();
        var content = new byte[3_000_000];
        new Random(1).NextBytes(content);
        for (var save = 0; save < 4; save++)
        {
            content = [.. content, .. new byte[save]];
            for (var i = 0; i < 5 * save; i++) content[i * 500_000 % content.Length] ^= (byte)(i + save);
            await File.WriteAllBytesAsync(file, content, TestContext.Current.CancellationToken);
            (await _lab.RunAsync("run", "save")).Ended(0);
            // Versions are told apart by whole seconds.
            contents.Add((content.ToArray(), DateTimeOffset.UtcNow.AddSeconds(1).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)));
            await Task.Delay(TimeSpan.FromSeconds(2.1), TimeProvider.System, TestContext.Current.CancellationToken);
        }
        Assert.InRange(bucket.Contents.Where(one => one.Key.Contains("/changes/", StringComparison.Ordinal)).Sum(one => one.Value.Length), 1, 200_000);
        (await _lab.RunAsync("run", "save")).Ended(0);
        (await _lab.RunAsync("run", "check")).Ended(0);
        (await _lab.RunAsync("run", "drill")).Ended(0);
        // The source has one, the destination four.
        Assert.Equal(5, (await _lab.RunAsync("versions", "safe:games.db", "--json")).Ended(0).Output.Split("\"bytes\"").Length - 1);
        await RestoresAllAsync(contents);
        Directory.Delete(_lab.StateDirectory, true);
        await RestoresAllAsync(contents);

        // A download has none of the times and numbers of the objects.
        foreach (var (key, bytes) in bucket.Contents.Where(one => !one.Key.EndsWith('/')))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(_lab.Copy(key))!);
            await File.WriteAllBytesAsync(_lab.Copy(key), bytes, TestContext.Current.CancellationToken);
        }
        string[] keys = encryption.Length > 0 ? ["--key", Path.Combine(_lab.Directory, "key")] : [];
        foreach (var (i, (saved, at)) in contents.Index())
        {
            var back = Path.Combine(_lab.Directory, $"downloaded-{i}");
            (await _lab.RunAsync(["restore", "--backup", _lab.Copy("safe"), .. keys, "--at", at, "--to", back])).Ended(0);
            Assert.Equal(saved, await File.ReadAllBytesAsync(Path.Combine(back, "games.db"), TestContext.Current.CancellationToken));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData(", whole-every: 1d", Traits = ["lane", "long"])]
    public async Task Earlier_contents_in_Google_Drive_are_restored(string setting)
    {
        await using var lab = await DriveFixture.MakeAsync(config: lab => $$"""
            stores:
              data: { kind: local, path: {{lab.Copy("")}} }
              drive: { kind: google-drive, client: file:client.json, account: ada@example.com, endpoint: "{{lab.Server.Address}}", rate: 1000 }
            jobs:
              save: { kind: backup, from: data, to: [drive]{{setting}} }
            """);
        (await lab.SignInAsync()).Ended(0);
        var contents = new List<byte[]>();
        for (var save = 0; save < 3; save++)
        {
            var content = new byte[1_200_000];
            new Random(1).NextBytes(content);
            content[500_000] = (byte)save;
            await File.WriteAllBytesAsync(lab.Copy("games.db"), content, TestContext.Current.CancellationToken);
            (await lab.RunAsync("run", "save")).Ended(0);
            contents.Add(content);
            // Versions are told apart by whole seconds.
            await Task.Delay(TimeSpan.FromSeconds(2.1), TimeProvider.System, TestContext.Current.CancellationToken);
        }
        // The newest first; the command that is shown restores that version.
        var commands = (await lab.RunAsync("versions", "drive:games.db")).Ended(0).Output.Split('\n').Where(line => line.Contains("restore it with: holdfast ", StringComparison.Ordinal))
            .Select(line => line[(line.IndexOf("holdfast ", StringComparison.Ordinal) + "holdfast ".Length)..].Trim().Split(' ')).ToArray();
        Assert.Equal(2, commands.Length);
        foreach (var (command, content) in commands.Zip([contents[1], contents[0]]))
        {
            (await lab.RunAsync(command)).Ended(0);
            Assert.Equal(content, await File.ReadAllBytesAsync(Path.Combine(lab.Directory, command[^1], "games.db"), TestContext.Current.CancellationToken));
        }
    }

    private async Task RestoresAllAsync(IReadOnlyList<(byte[] Content, string At)> contents)
    {
        var back = Path.Combine(_lab.Directory, "back", "games.db");
        (await _lab.RunAsync("restore", "safe:games.db", "--to", "./back", "--force")).Ended(0);
        Assert.Equal(contents[^1].Content, await File.ReadAllBytesAsync(back, TestContext.Current.CancellationToken));
        foreach (var (content, at) in contents)
        {
            (await _lab.RunAsync("restore", "safe:games.db", "--to", "./back", "--force", "--at", at)).Ended(0);
            Assert.Equal(content, await File.ReadAllBytesAsync(back, TestContext.Current.CancellationToken));
        }
    }
}
