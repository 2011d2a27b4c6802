using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>What every store promises, on the server that the faults are scripted for.</summary>
[Trait("row", "C2")]
[Abilities(StoreAbilities.Sftp | Ability.Owner | Ability.EditInPlace, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class SftpStoreTests : StoreContract
{
    private readonly SftpFixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync() => await _bench.OpenAsync();

    [Fact]
    public async Task A_version_that_only_the_server_itself_can_read_is_reported_as_such()
    {
        var place = TreePath.From("some-run/games.db");
        await using var store = await _bench.OpenAsync();

        var missing = await Assert.ThrowsAsync<StoreException>(async () => await store.OpenKeptAsync(place, TestContext.Current.CancellationToken));
        Assert.DoesNotContain(".holdfast/versions", missing.Message, StringComparison.Ordinal);

        _bench.Server.Disk.Add("/lab/.holdfast/versions", new SftpNode(SftpNode.Directory) { Mode = Modes.O700 });
        var reduced = await Assert.ThrowsAsync<StoreException>(async () => await store.OpenKeptAsync(place, TestContext.Current.CancellationToken));
        Assert.Equal(StoreFault.NotFound, reduced.Fault);
        Assert.Contains("restore it on the server", reduced.Message, StringComparison.Ordinal);
    }

    protected override void EditInPlace(TreePath path, byte[] content)
    {
        var node = _bench.Server.Disk.Find("/lab/" + Encoding.Latin1.GetString(path.Bytes), follow: false);
        node.Data.SetLength(0);
        node.Write(0, content);
        node.Mtime++;
    }
}

/// <summary>The same on a server that has none of OpenSSH's own requests.</summary>
[Trait("row", "C2")]
[Abilities(StoreAbilities.PlainSftp | Ability.Owner, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class PlainSftpStoreTests : StoreContract
{
    private readonly SftpFixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync()
    {
        _bench.Server.Offers = [];
        return await _bench.OpenAsync();
    }
}
