using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Encrypted;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Adapters.Encryption;
using Holdfast.Tests.Adapters.Stores.GoogleDrive;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Adapters.Stores.Encrypted;

/// <summary>What every store promises, seen through encryption.</summary>
public abstract class SealedContract : StoreContract
{
    /// <summary>The abilities of the inner store that are lost if names are encrypted.</summary>
    public const Ability Lost =
        Ability.DirectoryStagingStore | Ability.DividedStore | Ability.MountStore
        | Ability.UnusedFileStore | Ability.StoresDeltas | Ability.WatchingStore | Ability.Headers
        | Ability.Xattrs | Ability.AccountStore | Ability.PrivilegeStore;

    /// <summary>What the store's marker says.</summary>
    protected static StoreEncryption ClientEncryption { get; } = new(Samples.Key.Id, true);

    private static readonly PathCipher Paths = new(new NameCipher(Samples.Key));

    private protected static EncryptedStore Seen(IStore inner) => new(inner, [Samples.Key]);

    /// <summary>A name as it stands in the store inside.</summary>
    protected static TreePath Inside(TreePath path) => Paths.Close(path);
}

[Trait("row", "N15")]
[Abilities(
    (StoreAbilities.Memory & ~Lost) | Ability.Encryption
    | Ability.EditInPlace | Ability.MakeUnlistable | Ability.PlantSpecial,
    LongestName = 143)]
public sealed class SealedMemoryTests : SealedContract
{
    private readonly MemoryDisk _disk = new("test", new TestTime(), capacity: 100 << 20);

    protected override ValueTask<IStore> OpenAsync() => ValueTask.FromResult<IStore>(Seen(new MemoryStore("test", _disk, encryption: ClientEncryption)));

    protected override void EditInPlace(TreePath path, byte[] content) =>
        _disk.EditInPlace(Inside(path), Samples.SealAsync(content).GetAwaiter().GetResult());

    protected override void MakeUnlistable(TreePath path) => _disk.Unlist(Inside(path), "closed");

    protected override void PlantSpecial(TreePath path) => _disk.Plant(Inside(path), Modes.O644);

    [Fact]
    public async Task A_system_file_keeps_its_name_and_hides_its_content()
    {
        await ((ISystemFileStore)Store).WriteSystemFileAsync("writers", "last.json", "secret"u8.ToArray(), Cancellation);
        var there = Assert.Single(_disk.SystemFiles);
        Assert.Equal(("writers", "last.json"), there.Key);
        Assert.Equal("secret"u8.ToArray(), await Samples.OpenAsync(there.Value));
        there.Value[^1] ^= 1;
        await Assert.ThrowsAsync<StoreException>(async () => await ((ISystemFileStore)Store).ReadSystemFileAsync("writers", "last.json", Cancellation));
    }
}

/// <summary>The same with names as they are, and with listings that do not fit into memory.</summary>
[Trait("row", "N15")]
[Abilities((StoreAbilities.Memory & ~Ability.Xattrs) | Ability.Encryption)]
public sealed class SealedContentAloneTests : StoreContract
{
    private readonly MemoryDisk _disk = new("test", new TestTime(), capacity: 100 << 20);

    protected override ValueTask<IStore> OpenAsync() =>
        ValueTask.FromResult<IStore>(new EncryptedStore(new MemoryStore("test", _disk, encryption: new StoreEncryption(Samples.Key.Id, false)), [Samples.Key], new EncryptedStoreOptions { Names = false }));
}

[Trait("row", "N15")]
[Abilities((StoreAbilities.Memory & ~Lost) | Ability.Encryption | Ability.MakeUnlistable, LongestName = 143)]
public sealed class SealedLargeListingTests : SealedContract
{
    private readonly MemoryDisk _disk = new("test", new TestTime(), capacity: 100 << 20);

    protected override ValueTask<IStore> OpenAsync() =>
        ValueTask.FromResult<IStore>(new EncryptedStore(new MemoryStore("test", _disk, encryption: ClientEncryption), [Samples.Key], new EncryptedStoreOptions { SortInMemory = 3 }));

    protected override void MakeUnlistable(TreePath path) => _disk.Unlist(Inside(path), "closed");
}

[Trait("row", "N15")]
[Trait("user", "any")]
[Abilities(
    (StoreAbilities.Local & ~Lost) | Ability.Encryption | Ability.PlantSpecial,
    AsRoot = StoreAbilities.LocalAsRoot)]
public sealed class SealedLocalTests : SealedContract
{
    private readonly TempDirectory _directory = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _directory.Dispose();
    }

    protected override ValueTask<IStore> OpenAsync() =>
        ValueTask.FromResult<IStore>(Seen(LocalStore.Open("lab", _directory.Path, new LocalStoreOptions { Writable = true, ClientEncryption = ClientEncryption })));

    protected override void PlantSpecial(TreePath path) =>
        Posix.Mkfifo(Posix.Join(_directory.Path, Inside(path).Bytes), Modes.O666);
}

[Trait("row", "N15")]
[Abilities((StoreAbilities.S3 & ~Lost) | Ability.Encryption, LongestName = 143)]
public sealed class SealedS3Tests : SealedContract
{
    private readonly S3Fixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _bench.OpenAsync(_bench.Options with { ClientEncryption = ClientEncryption }));
}

[Trait("row", "N15")]
[Abilities((StoreAbilities.Drive & ~Lost) | Ability.Encryption, LongestName = 143)]
public sealed class SealedDriveTests : SealedContract
{
    private readonly DriveFixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _bench.OpenAsync(_bench.Options with { ClientEncryption = ClientEncryption }));
}
