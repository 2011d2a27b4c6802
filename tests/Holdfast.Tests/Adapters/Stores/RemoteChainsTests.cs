using Holdfast.Adapters.Chains;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.Tests.Adapters.Stores.Rclone;
using Holdfast.Tests.Adapters.Stores.S3;
using Holdfast.Tests.Adapters.Stores.Sftp;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Stores;

/// <summary>Versions that a local backup stores as changes, after its directory was copied to a server.</summary>
public sealed class RemoteChainsTests : IDisposable
{
    private readonly BackupFixture _stage = new("keep: { days: 300 }");
    private readonly RcloneFixture _rclone = new(isBucket: false);
    private Func<IEnumerable<byte[]>> _contents = () => [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _stage.Dispose();
        _rclone.Dispose();
    }

    [Theory]
    [InlineData("sftp")]
    [InlineData("s3")]
    [InlineData("rclone")]
    public async Task Each_version_is_read_from_the_server(string kind)
    {
        var contents = await BackUpAsync();
        var chain = Chain();
        Assert.Equal(2, chain.Count(file => file.EndsWith(".changes", StringComparison.Ordinal)));

        await using var store = await CopyAsync(kind);

        var missing = await Assert.ThrowsAsync<StoreException>(async () =>
            await store.GetCapability<IVersionStore>()!.OpenKeptAsync(TreePath.From("run/other"), Cancellation)
        );
        Assert.Equal(StoreFault.NotFound, missing.Fault);
        foreach (var (content, file) in contents.Zip(chain))
            Assert.Equal(content, await ReadAsync(store, file));
    }

    [Theory]
    [InlineData("sftp")]
    [InlineData("s3")]
    [InlineData("rclone")]
    public async Task Versions_are_deleted_on_the_server_and_leave_nothing_when_the_oldest_goes(string kind)
    {
        var contents = await BackUpAsync();
        var chain = Chain();
        await using var store = await CopyAsync(kind);
        var stored = chain.Select(File.ReadAllBytes).ToList();
        var versions = store.GetCapability<IVersionStore>()!;

        foreach (var file in chain[1..])
        {
            await versions.DropKeptAsync(PlaceOf(file), Cancellation);
            await Assert.ThrowsAsync<StoreException>(() => ReadAsync(store, file));
            Assert.Equal(contents[0], await ReadAsync(store, chain[0]));
        }
        Assert.All(stored, content => Assert.Contains(content, _contents()));
        await versions.DropKeptAsync(PlaceOf(chain[0]), Cancellation);

        Assert.All(stored, content => Assert.DoesNotContain(content, _contents()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Damage_to_a_file_that_a_version_is_made_from_is_an_error(int damaged)
    {
        await BackUpAsync();
        var chain = Chain();
        var bytes = File.ReadAllBytes(chain[damaged]);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(chain[damaged], bytes);

        await using var store = await CopyAsync("sftp");

        var error = await Assert.ThrowsAsync<StoreException>(() => ReadAsync(store, chain[0]));
        Assert.Contains("damaged", error.Message, StringComparison.Ordinal);
    }

    private static TreePath PlaceOf(string file) =>
        TreePath.From($"{ChainLink.Parse(System.Text.Encoding.UTF8.GetBytes(Path.GetFileName(file)))!.Value.Run}/f");

    private static async Task<string> ReadAsync(IStore store, string file)
    {
        var reader = await store.GetCapability<IVersionStore>()!.OpenKeptAsync(PlaceOf(file), Cancellation);
        return System.Text.Encoding.UTF8.GetString(await S3Fixture.ReadAsync(reader));
    }

    // The file shrinks and grows.
    private async Task<string[]> BackUpAsync()
    {
        var same = new string('a', 1 << 20);
        string[] contents = [$"1{same}the longest", $"2{same}", $"3{same}longer", $"4{same}"];
        foreach (var content in contents)
        {
            _stage.Write("data/f", content);
            await _stage.DayAsync();
        }
        return contents;
    }

    private string[] Chain() =>
        [
            .. Directory
                .GetFiles(_stage.Place("one/.holdfast/versions"), "*", SearchOption.AllDirectories)
                .Order(StringComparer.Ordinal),
        ];

    private async Task<IStore> CopyAsync(string kind)
    {
        var (bucket, server) = (new S3Fixture(), new SftpFixture());
        var chain = $"lab/{Path.GetRelativePath(_stage.Place("one"), Path.GetDirectoryName(Chain()[0])!)}";
        foreach (var directory in new[] { "lab/.holdfast", "lab/.holdfast/versions", chain })
            server.Server.Disk.Add($"/{directory}", new SftpNode(SftpNode.Directory) { Mode = Modes.O700 });
        foreach (var file in Chain())
        {
            var (name, content) = ($"{chain}/{Path.GetFileName(file)}", File.ReadAllBytes(file));
            var node = new SftpNode(SftpNode.File) { Mode = Modes.O600 };
            node.Write(0, content);
            server.Server.Disk.Add($"/{name}", node);
            bucket.Server.Plant(name, content);
            _rclone.Server.Plant(name["lab/".Length..], content);
        }
        _contents = kind switch
        {
            "sftp" => () => server.Server.Disk.Files.Select(node => node.Data.ToArray()),
            "s3" => () => bucket.Server.Contents.Values,
            _ => () => _rclone.Server.Contents,
        };
        return kind switch
        {
            "sftp" => await server.OpenAsync(),
            "s3" => await bucket.OpenAsync(),
            _ => await _rclone.OpenAsync(),
        };
    }
}
