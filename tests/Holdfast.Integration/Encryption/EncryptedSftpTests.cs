using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Encrypted;
using Holdfast.Engine.Abstractions;
using Holdfast.Integration.Sftp;
using Holdfast.TestKit.Stores;

namespace Holdfast.Integration.Encryption;

/// <summary>What every store promises, seen through encryption, on OpenSSH's server.</summary>
[Trait("row", "N15")]
[Abilities(
    (StoreAbilities.Sftp & ~Ability.DirectoryStagingStore) | Ability.Encryption,
    AsRoot = Ability.Owner,
    MtimeGrain = AbilitiesAttribute.Second)]
public sealed class EncryptedSftpTests : StoreContract
{
    private static readonly EncryptionKey Key = new(new byte[EncryptionKey.Size]);
    private readonly SftpPlace _place = new() { ClientEncryption = new StoreEncryption(Key.Id, true) };

    protected override async ValueTask<IStore> OpenAsync() => new EncryptedStore(await _place.OpenAsync(), [Key]);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _place.Dispose();
    }
}
