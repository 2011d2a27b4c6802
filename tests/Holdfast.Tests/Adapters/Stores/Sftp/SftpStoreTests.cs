using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>What every store promises, on the server that the faults are scripted for.</summary>
[Trait("row", "C2")]
[Abilities(StoreAbilities.Sftp | Ability.Owner | Ability.EditInPlace, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class SftpStoreTests : StoreContract
{
    private readonly SftpFixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync() => await _bench.OpenAsync();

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
