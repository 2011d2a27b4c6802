using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Encrypted;
using Holdfast.Adapters.Stores.Incremental;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Adapters.Encryption;
using Holdfast.Tests.Adapters.Stores.Encrypted;
using Holdfast.Tests.Adapters.Stores.GoogleDrive;
using Holdfast.Tests.Adapters.Stores.Rclone;
using Holdfast.Tests.Adapters.Stores.S3;
using Holdfast.Tests.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Adapters.Stores.Incremental;

/// <summary>What every store promises, where each new content is saved as changes.</summary>
[Trait("row", "C5")]
public abstract class IncrementalContract : StoreContract
{
    /// <summary>The abilities of the inner store that this layer does not have.</summary>
    protected const Ability Lost =
        Ability.DirectoryStagingStore | Ability.DividedStore | Ability.LinkingStore
        | Ability.HardLinks | Ability.Xattrs;

    private readonly TempDirectory _lists = new();

    private protected static IncrementalOptions Options { get; } = new() { WholeEvery = TimeSpan.FromDays(1), MinSize = 1, SmallestBlock = 4 };

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _lists.Dispose();
    }

    private protected IncrementalStore Seen(IStore inner) => new(inner, new BlockLists(LinuxSystemCalls.Instance, $"{_lists.Path}/blocks", null), new TestTime(), Options);
}

[Abilities(
    (StoreAbilities.Memory & ~Lost) | Ability.IncrementalStore
    | Ability.EditInPlace | Ability.MakeUnlistable | Ability.PlantSpecial)]
public sealed class IncrementalMemoryTests : IncrementalContract
{
    private readonly MemoryDisk _disk = new("test", new TestTime(), capacity: 100 << 20);

    protected override ValueTask<IStore> OpenAsync() => ValueTask.FromResult<IStore>(Seen(new MemoryStore("test", _disk)));

    protected override void EditInPlace(TreePath path, byte[] content) => _disk.EditInPlace(path, content);

    protected override void MakeUnlistable(TreePath path) => _disk.Unlist(path, "closed");

    protected override void PlantSpecial(TreePath path) => _disk.Plant(path, Modes.O644);
}

[Abilities((StoreAbilities.S3 & ~Lost) | Ability.IncrementalStore)]
public sealed class IncrementalS3Tests : IncrementalContract
{
    private readonly S3Fixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());
}

/// <summary>Changes are encrypted like content.</summary>
[Abilities(
    (StoreAbilities.S3 & ~SealedContract.Lost & ~Lost) | Ability.Encryption | Ability.IncrementalStore,
    LongestName = 143)]
[Trait("lane", "slow")]
public sealed class IncrementalEncryptedTests : IncrementalContract
{
    private readonly S3Fixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() =>
        Seen(new EncryptedStore(await _fixture.OpenAsync(_fixture.Options with { ClientEncryption = new StoreEncryption(Samples.Key.Id, true) }), [Samples.Key]));
}

[Abilities(
    (StoreAbilities.Sftp & ~Lost) | Ability.IncrementalStore | Ability.Owner,
    MtimeGrain = AbilitiesAttribute.Second)]
[Trait("lane", "slow")]
public sealed class IncrementalSftpTests : IncrementalContract
{
    private readonly SftpFixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());
}

[Abilities((StoreAbilities.Rclone & ~Lost) | Ability.IncrementalStore, MtimeGrain = AbilitiesAttribute.Second)]
public abstract class IncrementalRcloneTests(bool isBucket) : IncrementalContract
{
    private readonly RcloneFixture _fixture = new(isBucket);

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _fixture.Dispose();
    }
}

[Trait("lane", "slow")]
public sealed class IncrementalRcloneDirectoryTests() : IncrementalRcloneTests(isBucket: false);

[Trait("lane", "slow")]
public sealed class IncrementalRcloneObjectTests() : IncrementalRcloneTests(isBucket: true);

[Abilities((StoreAbilities.Drive & ~Lost) | Ability.IncrementalStore)]
[Trait("lane", "slow")]
public sealed class IncrementalDriveTests : IncrementalContract
{
    private readonly DriveFixture _fixture = new();

    protected override async ValueTask<IStore> OpenAsync() => Seen(await _fixture.OpenAsync());

    [Fact]
    public async Task An_earlier_content_comes_back_after_the_whole_file_was_replaced()
    {
        var trash = Need<ITrashStore>();
        var first = (await Write("f", "the first words")).Entry;
        var second = await Write("f", "the first sword", first, Run);
        Assert.NotNull(FileChain.Parse(second.TrashPath!.Value));
        var deleted = await trash.DiscardAsync(second.Entry, Run, Cancellation);
        await trash.RecoverAsync(second.TrashPath.Value, P("f"), Cancellation);
        await trash.RecoverAsync(deleted, P("g"), Cancellation);
        Assert.Equal(("the first words", "the first sword"), (await Read("f"), await Read("g")));
    }
}
