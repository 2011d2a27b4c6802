using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Engine;

/// <summary>A copy that cannot get the group of its original gives its own group no more than everybody had.</summary>
[Trait("row", "N6")]
public sealed class OtherGroupTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("640", "600")]
    [InlineData("664", "644")]
    [InlineData("604", "600")]
    [InlineData("755", "755")]
    public async Task An_ordinary_account_on_a_server_gets_a_limited_mode(string mode, string expected)
    {
        await using var lab = new EngineFixture();
        await using var server = await OpenAsOrdinaryUserAsync();
        var own = Assert.Single(server.Facts.Fidelity.Groups!);
        await lab.BuildAsync(
            lab.Source,
            $"d/ mode=750 owner=5:77\nd/f mode={mode} owner=5:77 = x\nours mode=640 owner=5:{own} = y"
        );

        await RunAsync(lab, server);

        Assert.Equal(["700", expected, "640"], await ModesAsync(server, "d", "d/f", "ours"));
        Assert.Equal(0, (await RunAsync(lab, server)).Tally.Touching);
    }

    [Fact]
    public async Task A_copy_is_closed_when_its_original_gets_another_group()
    {
        await using var lab = new EngineFixture();
        await using var server = await OpenAsOrdinaryUserAsync();
        await lab.BuildAsync(lab.Source, $"f mode=660 owner=5:{server.Facts.Fidelity.Groups!.Single()} = x");
        await RunAsync(lab, server);

        var group = new Metadata { Parts = MetadataParts.Owner, Gid = 77 };
        var file = await lab.Source.StatAsync(TreePath.From("f"), Cancellation);
        await ((MemoryStore)lab.Source).SetMetadataAsync(file!, group, AclRule.Skip, Cancellation);
        await RunAsync(lab, server);

        Assert.Equal(["600"], await ModesAsync(server, "f"));
    }

    [Fact]
    public async Task The_mask_of_an_access_control_list_is_limited()
    {
        await using var lab = new EngineFixture(local: true);
        var fidelity = Fidelity.Full with { Owner = false, Groups = new HashSet<int>() };
        await using var store = new MemoryStore("destination", new MemoryDisk("no-groups", lab.Time), fidelity);
        await lab.BuildAsync(lab.Source, "f mode=664 = x");
        AclText.Set($"{lab.Root}/source/f", "u:1001:rw");

        await RunAsync(lab, store);

        Assert.Equal(["644"], await ModesAsync(store, "f"));
    }

    private static async Task<IStore> OpenAsOrdinaryUserAsync()
    {
        var fixture = new SftpFixture();
        fixture.Server.Disk.Add("/lab/.holdfast", new SftpNode(SftpNode.Directory) { Mode = Modes.O700, Uid = 1000 });
        return await fixture.OpenAsync();
    }

    private static Task<RunRecord> RunAsync(EngineFixture lab, IStore destination)
    {
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var common = Fidelity.Common(lab.Source.Facts.Fidelity, destination.Facts.Fidelity);
        var request = lab.Request() with { Destination = destination, Planner = new MirrorPlanner(new(), common) };
        return lab.Engine.RunAsync(request, Cancellation);
    }

    private static async Task<List<string>> ModesAsync(IStore store, params string[] paths)
    {
        var modes = new List<string>();
        foreach (var path in paths)
        {
            modes.Add(Convert.ToString((await store.StatAsync(TreePath.From(path), Cancellation))!.Mode, 8));
        }

        return modes;
    }
}
