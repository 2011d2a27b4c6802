using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Integration.Rclone;

/// <summary>What every store promises, on rclone's backend for directories.</summary>
[Trait("row", "D12")]
[Abilities(StoreAbilities.Rclone | Ability.CapacityStore | Ability.EditInPlace, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class RcloneDirectoryContractTests(SharedRclone rclone) : StoreContract, IClassFixture<SharedRclone>
{
    private readonly string _folder = rclone.MakeFolder();

    protected override async ValueTask<IStore> OpenAsync() => await rclone.OpenAsync($"box:{_folder}");

    protected override void EditInPlace(TreePath path, byte[] content) =>
        File.WriteAllBytes(rclone.Place.At(TreePath.From($"{_folder}/{path}")), content);
}

/// <summary>The same on one that keeps objects, as buckets do: no empty directories, no renames, hashes that cost nothing.</summary>
[Trait("row", "D12")]
[Abilities(StoreAbilities.Rclone, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class RcloneObjectContractTests(SharedRclone rclone) : StoreContract, IClassFixture<SharedRclone>
{
    private readonly string _bucket = rclone.MakeFolder();

    protected override async ValueTask<IStore> OpenAsync() => await rclone.OpenAsync($"cloud:{_bucket}");
}
