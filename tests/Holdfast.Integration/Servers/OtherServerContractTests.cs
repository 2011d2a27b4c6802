using Holdfast.Engine.Abstractions;
using Holdfast.TestKit.Stores;
using static Holdfast.TestKit.Stores.AbilitiesAttribute;

namespace Holdfast.Integration.Servers;

/// <summary>What every store promises, on servers of other makers.</summary>
[Trait("lane", "long")]
public abstract class OtherServerContractTests(OtherServer server, string name, bool isOfDebian = false)
    : StoreContract,
        IClassFixture<OtherServer>
{
    private string? _place;

    protected override async ValueTask<IStore> OpenAsync()
    {
        await server.StartAsync(name, isOfDebian);
        return await server.OpenAsync(_place ??= server.MakePlace());
    }
}

[Abilities(StoreAbilities.S3)]
public sealed class MinioContractTests(OtherServer server) : OtherServerContractTests(server, "minio");

[Abilities(StoreAbilities.S3, HasKeysAsFiles = true, SetsDirectoryTimes = true)]
public sealed class SeaweedContractTests(OtherServer server) : OtherServerContractTests(server, "seaweedfs");

[Abilities(StoreAbilities.S3)]
public sealed class GarageContractTests(OtherServer server) : OtherServerContractTests(server, "garage");

[Abilities(StoreAbilities.S3, NormalizesNames = true, HasKeysAsFiles = true)]
public sealed class ServedS3ContractTests(OtherServer server) : OtherServerContractTests(server, "rclone-s3");

[Abilities(
    StoreAbilities.PlainSftp & ~(Ability.Mode | Ability.WritesSymlinks),
    MtimeGrain = Second,
    NormalizesNames = true
)]
public sealed class ServedSftpContractTests(OtherServer server) : OtherServerContractTests(server, "rclone-sftp");

[Abilities(StoreAbilities.Sftp, AsRoot = Ability.Owner, MtimeGrain = Second)]
public sealed class DropbearContractTests(OtherServer server) : OtherServerContractTests(server, "dropbear");

[Abilities(StoreAbilities.PlainSftp | Ability.CapacityStore, AsRoot = Ability.Owner, MtimeGrain = Second)]
public sealed class ProftpdContractTests(OtherServer server) : OtherServerContractTests(server, "proftpd");

// rclone's WebDAV server reports no free space.
[Abilities(StoreAbilities.Rclone, MtimeGrain = 0)]
public sealed class WebDavContractTests(OtherServer server) : OtherServerContractTests(server, "rclone-webdav");

[Abilities(StoreAbilities.Rclone, MtimeGrain = 0)]
public sealed class DebianWebDavContractTests(OtherServer server)
    : OtherServerContractTests(server, "rclone-webdav", isOfDebian: true);
