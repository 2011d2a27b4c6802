using System.Text;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.Tests.Adapters.Stores.S3;
using Holdfast.Tests.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Adapters.Stores;

[Trait("row", "N7")]
public sealed class RemoteMarkerTests
{
    private static readonly string[] Names = ["marker", "marker.copy"];
    private readonly S3Fixture _bucket = new();
    private readonly SftpFixture _server = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("s3")]
    [InlineData("sftp")]
    public async Task A_damaged_or_lost_marker_is_read_from_its_copy_and_both_are_rebuilt(string kind)
    {
        var uuid = await LockAsync(kind, MarkerText.IncrementalVersion);
        var intact = Read(kind, "marker");
        byte[]?[] damages = [null, intact[..40], [.. intact[..40], .. new byte[intact.Length - 40]], intact.ToArray()];
        damages[^1]![40] ^= 1;
        foreach (var (name, damaged) in Names.SelectMany(name => damages.Select(damaged => (name, damaged))))
        {
            Write(kind, name, damaged);

            await using (var store = await OpenAsync(kind))
                Assert.Equal((uuid, true), (store.Facts.Uuid, store.Facts.HasChanges));
            await LockAsync(kind);

            Assert.All(Names, one => Assert.Equal(intact, Read(kind, one)));
        }
    }

    [Theory]
    [InlineData("s3")]
    [InlineData("sftp")]
    public async Task The_first_version_of_a_marker_is_raised_when_the_store_is_locked(string kind)
    {
        var uuid = await LockAsync(kind);
        Write(kind, "marker", Encoding.UTF8.GetBytes($$"""{"version": 1, "uuid": "{{uuid}}"}"""));
        Write(kind, "marker.copy", null);

        Assert.Equal(uuid, await LockAsync(kind));

        foreach (var name in Names)
            Assert.Contains("\"version\": 3", Encoding.UTF8.GetString(Read(kind, name)), StringComparison.Ordinal);
    }

    private async Task<IStore> OpenAsync(string kind) =>
        kind == "s3" ? await _bucket.OpenAsync() : await _server.OpenAsync();

    private async Task<string> LockAsync(string kind, int? version = null)
    {
        await using var store = await OpenAsync(kind);
        await using var held = await store.GetCapability<ILockingStore>()!.TryLockAsync(Cancellation);
        if (version is { } raised)
            await store.GetCapability<ILockingStore>()!.MarkAsync(raised, Cancellation);
        return store.Facts.Uuid;
    }

    private byte[] Read(string kind, string name) =>
        kind == "s3"
            ? _bucket.Server.Contents[$"lab/.holdfast/{name}"]
            : _server.Server.Disk.Find($"/lab/.holdfast/{name}", false).Data.ToArray();

    private void Write(string kind, string name, byte[]? content)
    {
        var path = $"lab/.holdfast/{name}";
        if (kind == "s3")
        {
            _bucket.Server.Lose(path);
            if (content is not null)
                _bucket.Server.Plant(path, content);
            return;
        }
        _server.Server.Disk.Remove($"/{path}", isDirectory: false);
        if (content is null)
            return;
        var file = new SftpNode(SftpNode.File);
        file.Write(0, content);
        _server.Server.Disk.Add($"/{path}", file);
    }
}
