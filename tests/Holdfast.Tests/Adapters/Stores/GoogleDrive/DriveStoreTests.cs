using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.GoogleDrive;

[Trait("row", "D1")]
[Abilities(StoreAbilities.Drive | Ability.EditInPlace)]
public sealed class DriveStoreTests : StoreContract
{
    private readonly DriveFixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync() => await _bench.OpenAsync();

    protected override void EditInPlace(TreePath path, byte[] content) =>
        _bench.Server.Edit(_bench.Server.Find(path.ToString())!, Encoding.UTF8.GetString(content));
}
