using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>Servers that refuse or ignore requests for metadata, or take only some of them.</summary>
[Trait("row", "C2")]
public sealed class SftpMetadataTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("sftp", true)]
    [InlineData("sftp-chroot", true)]
    [InlineData("sftp-by-name", true)]
    [InlineData("sftp-refusing", false)]
    [InlineData("sftp-ignoring", false)]
    public async Task What_a_server_keeps_is_set_and_the_rest_does_not_matter(string kind, bool keeps)
    {
        var bench = SftpFixture.Of(kind);
        await using var store = await bench.OpenAsync();
        await using var held = await store.TryLockAsync(Cancellation);
        Assert.NotNull(held);
        Assert.Equal((keeps, keeps ? SftpEntries.Grain : 0), (store.Facts.Fidelity.Mode, store.Facts.Fidelity.MtimeGrain));

        await store.MakeDirectoryAsync(new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Modes.O770, Mtime = 5 * SftpEntries.Grain }, Cancellation);
        // One that ends in a hole, and is sent in several pieces.
        var content = new BytesReader(new byte[50_000].Select((_, i) => (byte)(i + 1)).ToArray(), 70_000);
        var written = await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From("d/f"), Kind = EntryKind.File, Mode = Modes.O664, Mtime = 7 * SftpEntries.Grain }, Content = content }, Cancellation);
        var file = bench.Server.Disk.Find("/lab/d/f", follow: false);
        Assert.Equal((70_000L, 0x1B4u), (file.Size, file.Mode));
        Assert.Equal(keeps, file.Mtime == 7);
        Assert.Equal(0x1F8u, bench.Server.Disk.Find("/lab/d", follow: false).Mode);

        var changed = await store.SetMetadataAsync(written.Entry, new Metadata { Parts = MetadataParts.Mode | MetadataParts.Mtime, Mode = Modes.O600, Mtime = 9 * SftpEntries.Grain }, AclRule.Skip, Cancellation);
        Assert.Equal(keeps, (changed.Mode, changed.Mtime) == (Modes.O600, 9 * SftpEntries.Grain));
        await store.WriteAsync(new WriteRequest { Wanted = changed, Content = new BytesReader("x"u8.ToArray()), Replaces = changed, TrashRun = "run" }, Cancellation);
        Assert.DoesNotContain("probe", string.Join(' ', bench.Server.Disk.Find("/lab/.holdfast", follow: false).Names.Keys), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_that_refuses_to_tell_what_it_announces_is_used_without_that()
    {
        var bench = SftpFixture.Of("sftp");
        bench.Server.Denied = [SftpAct.StatVfs, SftpAct.Limits];
        await using var store = await bench.OpenAsync();
        await using var held = await store.TryLockAsync(Cancellation);
        Assert.NotNull(held);
        Assert.Null(store.GetCapability<ICapacityStore>());
    }

    [Fact]
    public async Task Links_are_followed_only_where_a_mode_cannot_be_set_otherwise()
    {
        foreach (var (kind, follows) in new[] { ("sftp", false), ("sftp-chroot", true) })
        {
            var bench = SftpFixture.Of(kind);
            var followed = new List<string>();
            await using var store = await bench.OpenAsync();
            await using var held = await store.TryLockAsync(Cancellation);
            bench.Server.Before = (_, request) => { if (request.Act == SftpAct.SetStat) followed.Add(request.About); };
            var written = await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From("link"), Kind = EntryKind.Symlink, Target = "/etc"u8.ToArray(), Mtime = 5 * SftpEntries.Grain } }, Cancellation);
            await store.SetMetadataAsync(written.Entry, new Metadata { Parts = MetadataParts.Mtime, Mtime = 6 * SftpEntries.Grain }, AclRule.Skip, Cancellation);
            Assert.Equal(6u, bench.Server.Disk.Find("/lab/link", follow: false).Mtime);
            await store.MakeDirectoryAsync(new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Modes.O755 }, Cancellation);
            Assert.Equal(follows ? ["/lab/d"] : [], followed);
        }
    }

    [Theory]
    [InlineData("sftp", Severity.Info)]
    [InlineData("sftp-refusing", Severity.Warning)]
    public async Task A_test_of_the_store_tells_what_is_not_kept(string kind, Severity severity)
    {
        var bench = SftpFixture.Of(kind);
        await using var store = await bench.OpenAsync();
        var found = await store.ProbeAsync(Cancellation).ToDictionaryAsync(one => one.Code, cancellationToken: Cancellation);
        Assert.Equal((severity, severity), (found["modes"].Severity, found["times"].Severity));
        Assert.Equal(["modes", "times", "links", "replace"], found.Keys);
        Assert.Equal([".holdfast"], bench.Server.Disk.Find("/lab", follow: false).Names.Keys);
        Assert.Empty(bench.Server.Disk.Find("/lab/.holdfast", follow: false).Names);
    }

    [Fact]
    public async Task A_directory_of_ours_that_others_can_read_is_refused_where_modes_are_kept()
    {
        var bench = SftpFixture.Of("sftp");
        bench.Server.Disk.Add("/lab/.holdfast", new SftpNode(SftpNode.Directory) { Mode = Modes.O777 });
        var refused = await Assert.ThrowsAsync<StoreException>(async () => await bench.OpenAsync());
        Assert.Contains("is accessible to other users", refused.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Text_of_a_shell_start_file_is_shown_with_the_remedy()
    {
        var bench = new SftpFixture();
        var refused = await Assert.ThrowsAsync<StoreException>(async () => await bench.OpenAsync(bench.Options with { Connect = () => new SftpLine(bench.Server, SftpGreeting.Chatty) }));
        Assert.Contains("Welcome. Everything is watched.", refused.Cause, StringComparison.Ordinal);
        Assert.Contains(".bashrc", refused.Cause, StringComparison.Ordinal);
        Assert.True(refused.IsPermanent);
    }
}
