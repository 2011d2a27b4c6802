using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Adapters.Files;
using Posix = Holdfast.TestKit.Posix;

namespace Holdfast.Tests.Adapters.Stores.Local;

/// <summary>Directories on file systems that lack something keep the contract of all stores as well. The kernel's answers are those of such a file system.</summary>
public abstract class PortableStoreContract : StoreContract
{
    /// <summary>The abilities that the simulated exFAT and SMB lack.</summary>
    protected const Ability Lost = Ability.LinkingStore | Ability.HardLinks | Ability.Mode;

    private readonly TempDirectory _directory = new();

    internal abstract ISystemCalls Calls { get; }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _directory.Dispose();
    }

    protected override ValueTask<IStore> OpenAsync() =>
        ValueTask.FromResult<IStore>(LocalStore.Open("disk", _directory.Path, new LocalStoreOptions { Writable = true, Calls = Calls }));

    protected override void EditInPlace(TreePath path, byte[] content) =>
        Posix.WriteFile(Posix.Join(_directory.Path, path.Bytes), content);
}

/// <summary>exFAT has neither links nor permissions.</summary>
[Abilities(
    (StoreAbilities.Local & ~Lost) | Ability.EditInPlace,
    AsRoot = Ability.MetadataOfOthers,
    MtimeGrain = 10_000_000)]
public sealed class ExFatStoreTests : PortableStoreContract
{
    internal override ISystemCalls Calls { get; } = new LimitedFileSystemCalls(LimitedFileSystem.ExFat);
}

/// <summary>NFS supports no flags of renames.</summary>
[Abilities(StoreAbilities.Local | Ability.EditInPlace, AsRoot = StoreAbilities.LocalAsRoot)]
public sealed class NfsStoreTests : PortableStoreContract
{
    internal override ISystemCalls Calls { get; } = new LimitedFileSystemCalls(LimitedFileSystem.Nfs);
}

/// <summary>SMB has hard links, but no symbolic ones.</summary>
[Abilities((StoreAbilities.Local & ~Lost) | Ability.EditInPlace, AsRoot = Ability.MetadataOfOthers, MtimeGrain = 100)]
public sealed class SmbStoreTests : PortableStoreContract
{
    internal override ISystemCalls Calls { get; } = new LimitedFileSystemCalls(LimitedFileSystem.Smb);
}
