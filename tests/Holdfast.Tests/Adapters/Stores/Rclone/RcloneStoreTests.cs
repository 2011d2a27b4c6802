using Holdfast.Engine.Abstractions;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Rclone;

/// <summary>What every store promises, on the rclone that the faults are scripted for.</summary>
/// <param name="isBucket">Whether its remote is one of objects, not of directories.</param>
[Abilities(StoreAbilities.Rclone, MtimeGrain = AbilitiesAttribute.Second)]
public abstract class RcloneStoreTests(bool isBucket) : StoreContract
{
    private readonly RcloneFixture _bench = new(isBucket);

    protected override async ValueTask<IStore> OpenAsync() => await _bench.OpenAsync();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _bench.Dispose();
    }
}

/// <summary>With a remote of directories.</summary>
[Trait("row", "D12")]
public sealed class RcloneDirectoryStoreTests() : RcloneStoreTests(isBucket: false);

/// <summary>With one of objects.</summary>
[Trait("row", "D12")]
public sealed class RcloneObjectStoreTests() : RcloneStoreTests(isBucket: true);
