using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Stores;

namespace Holdfast.Integration.Sftp;

/// <summary>What every store promises, on OpenSSH's server.</summary>
[Trait("row", "C2")]
[Abilities(StoreAbilities.Sftp | Ability.EditInPlace, AsRoot = Ability.Owner, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class SftpContractTests : StoreContract
{
    private readonly SftpPlace _place = new();

    protected override async ValueTask<IStore> OpenAsync() => await _place.OpenAsync();

    [Fact]
    public async Task The_own_directory_of_a_store_that_lies_inside_is_not_listed()
    {
        await Build("in/.holdfast/marker = {\"uuid\":0}\nin/.holdfast/trash/f = x\nin/doc = y\nother/.holdfast/doc = z");
        Assert.Equal(["./", "in/", "in/doc", "other/", "other/.holdfast/", "other/.holdfast/doc"], await Names());
    }

    protected override void EditInPlace(TreePath path, byte[] content) => File.WriteAllBytes(_place.At(path), content);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _place.Dispose();
    }
}

/// <summary>The same on a server that has none of OpenSSH's own requests.</summary>
[Trait("row", "C2")]
[Abilities(StoreAbilities.PlainSftp, AsRoot = Ability.Owner, MtimeGrain = AbilitiesAttribute.Second)]
public sealed class PlainServerContractTests : StoreContract
{
    private readonly SftpPlace _place = new() { Denied = ["posix-rename", "hardlink", "fsync", "statvfs", "lsetstat", "limits", "copy-data"] };

    protected override async ValueTask<IStore> OpenAsync() => await _place.OpenAsync();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _place.Dispose();
    }
}
