using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>What every store promises, on the server that the faults are scripted for.</summary>
[Trait("row", "C2")]
[Abilities(StoreAbilities.Sftp | Ability.Owner | Ability.EditInPlace, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class SftpStoreTests : StoreContract
{
    private readonly SftpFixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync() => await _bench.OpenAsync();

    [Fact]
    public async Task A_directory_that_another_transfer_creates_at_the_same_moment_is_used()
    {
        const string Folder = "/lab/.holdfast/notes";
        var cancellation = TestContext.Current.CancellationToken;
        // A second attempt would find the directory.
        var once = _bench.Options with { Rules = SftpFixture.Hasty with { MaxAttempts = 1 } };
        await using var store = await _bench.OpenAsync(once);
        await using var held = await store.TryLockAsync(cancellation);
        _bench.Server.Before = (_, request) =>
        {
            if (request is { Act: SftpAct.MakeDirectory, About: Folder })
                _bench.Server.Disk.Add(Folder, new SftpNode(SftpNode.Directory) { Mode = Modes.O700 });
        };

        await store.WriteSystemFileAsync("notes", "one", "1"u8.ToArray(), cancellation);

        Assert.Equal("one", Assert.Single(await store.ListSystemFilesAsync("notes", cancellation)).Name);
    }

    protected override void EditInPlace(TreePath path, byte[] content)
    {
        var node = _bench.Server.Disk.Find("/lab/" + Encoding.Latin1.GetString(path.Bytes), follow: false);
        node.Data.SetLength(0);
        node.Write(0, content);
        node.Mtime++;
    }
}

/// <summary>The same on a server that has none of OpenSSH's own requests.</summary>
[Trait("row", "C2")]
[Abilities(StoreAbilities.PlainSftp | Ability.Owner, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class PlainSftpStoreTests : StoreContract
{
    private readonly SftpFixture _bench = new();

    protected override async ValueTask<IStore> OpenAsync()
    {
        _bench.Server.Offers = [];
        return await _bench.OpenAsync();
    }
}
