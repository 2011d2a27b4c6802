using Holdfast.Engine.Abstractions;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.S3;

[Trait("row", "D4")]
[Abilities(StoreAbilities.S3)]
public sealed class S3StoreTests : StoreContract
{
    private readonly S3Fixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync() => await _bench.OpenAsync();
}
