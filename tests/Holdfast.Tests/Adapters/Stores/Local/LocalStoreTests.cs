using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Local;

/// <summary>A directory of this machine keeps the contract of all stores.</summary>
[Trait("user", "any")]
[Abilities(
    StoreAbilities.Local | Ability.EditInPlace | Ability.PlantSpecial,
    AsRoot = StoreAbilities.LocalAsRoot,
    AsOrdinaryUser = Ability.MakeUnlistable)]
public sealed class LocalStoreTests : StoreContract
{
    private readonly TempDirectory _directory = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _directory.Dispose();
    }

    protected override ValueTask<IStore> OpenAsync() =>
        ValueTask.FromResult<IStore>(LocalStore.Open("lab", _directory.Path, new LocalStoreOptions { Writable = true }));

    protected override void EditInPlace(TreePath path, byte[] content) =>
        Posix.WriteFile(Posix.Join(_directory.Path, path.Bytes), content);

    protected override void MakeUnlistable(TreePath path) => Posix.Chmod(Posix.Join(_directory.Path, path.Bytes), 0);

    protected override void PlantSpecial(TreePath path) =>
        Posix.Mkfifo(Posix.Join(_directory.Path, path.Bytes), Modes.O666);
}
