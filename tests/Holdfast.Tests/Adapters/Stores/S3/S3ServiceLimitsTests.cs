using System.Text;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.S3;

/// <summary>Services that require or reject what others do not.</summary>
[Trait("row", "C5")]
public sealed class S3ServiceLimitsTests
{
    private static readonly Dictionary<string, Func<FakeS3>> Services = new(StringComparer.Ordinal)
    {
        ["plain"] = () => new FakeS3(TimeProvider.System) { SmallestPart = 1 },
        ["locked"] = () => new FakeS3(TimeProvider.System) { SmallestPart = 1, IsLocked = true, KeepsVersions = true },
        ["locked, without checksums"] = () => new FakeS3(TimeProvider.System) { SmallestPart = 1, IsLocked = true, HasChecksums = false },
        ["backblaze"] = () => new FakeS3(TimeProvider.System) { SmallestPart = 1, HasConditions = false, HasChecksums = false, KeepsTags = false, KeepsVersions = true },
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("plain", null, true)]
    [InlineData("locked", null, true)]
    [InlineData("locked", null, false)]
    [InlineData("locked, without checksums", null, true)]
    [InlineData("backblaze", "backblaze", true)]
    [InlineData("backblaze", null, true)]
    public async Task All_operations_work_with_small_and_large_files(string service, string? provider, bool checksums)
    {
        var bench = new S3Fixture { Server = Services[service]() };
        // The largest object that is copied at once is small, so that copies are made in parts.
        await using var store = await bench.OpenAsync(bench.Options with { Provider = provider, SendsChecksums = checksums, LargestCopy = 100_000 });
        await using var held = await store.TryLockAsync(Cancellation);
        Assert.NotNull(held);
        await store.MakeDirectoryAsync(new Entry { Path = TreePath.From("d"), Kind = EntryKind.Directory, Mode = Modes.O755 }, Cancellation);
        await store.WriteSystemFileAsync("catalog", "1", "catalog"u8.ToArray(), Cancellation);
        foreach (var size in new[] { 0, 10, 300_000 })
        {
            var (first, second) = (Content(size, 'a'), Content(size, 'b'));
            var written = await WriteAsync(store, $"d/{size}", first);
            await Assert.ThrowsAsync<PreconditionFailedException>(() => WriteAsync(store, $"d/{size}", second));
            var replaced = await WriteAsync(store, $"d/{size}", second, written.Entry);
            Assert.Equal(first, await S3Fixture.ReadAsync(await store.OpenKeptAsync(replaced.TrashPath!.Value, Cancellation)));
            var changed = await store.SetMetadataAsync(replaced.Entry, new Metadata { Parts = MetadataParts.Mode, Mode = Modes.O600 }, AclRule.Skip, Cancellation);
            var moved = await store.MoveAsync(changed, TreePath.From($"moved-{size}"), Cancellation);
            var trash = await store.DiscardAsync(moved, "run", Cancellation);
            var back = await store.RecoverAsync(trash, TreePath.From($"back-{size}"), Cancellation);
            Assert.Equal((Modes.O600, (long)size), (back.Mode, back.Size));
            Assert.Equal(second, await S3Fixture.ReadAsync(await store.OpenReadAsync(back, Cancellation)));
        }
        await store.EmptyTrashAsync("run", Cancellation);
        Assert.DoesNotContain(bench.Server.Contents.Keys, key => key.Contains("trash", StringComparison.Ordinal));
        Assert.Equal(0, bench.Server.Uploads);
        Assert.Equal(service != "backblaze", store.Service.HonoursConditions);
    }

    [Fact]
    public async Task Without_conditional_writes_a_lock_that_another_run_took_is_noticed_at_the_next_renewal()
    {
        var bench = new S3Fixture { Server = Services["backblaze"]() };
        var options = bench.Options with { Provider = "backblaze" };
        using var service = new S3Service("bucket", options);
        S3Lock? ours = null;
        await using var lease = await RemoteLease.TryTakeAsync("bucket", nameof(S3ServiceLimitsTests), TimeProvider.System, bench.Options.Lease,
            lease => ours = new S3Lock(service, options, lease, "lab/.holdfast/lock", _ => { }), Cancellation);
        Assert.True(await ours!.RenewAsync(Cancellation));
        bench.Server.Plant("lab/.holdfast/lock", "another run"u8.ToArray());
        Assert.False(await ours.RenewAsync(Cancellation));
    }

    [Fact]
    public async Task The_hash_of_a_large_file_survives_a_copy_in_parts()
    {
        var bench = new S3Fixture();
        await using var store = await bench.OpenAsync(bench.Options with { LargestCopy = 100_000 });
        var moved = await store.MoveAsync((await WriteAsync(store, "f", Content(300_000, 'a'))).Entry, TreePath.From("g"), Cancellation);
        bench.Server.Rot("lab/g", 200_000);
        var damage = await Assert.ThrowsAsync<StoreException>(async () => await S3Fixture.ReadAsync(await store.OpenReadAsync(moved, Cancellation)));
        Assert.Contains("damaged on the server", damage.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 1L << 30)]
    [InlineData(10L << 40, 1L << 30)]
    [InlineData(10_000L * (5L << 30), 1L << 30)]
    [InlineData(10L << 40, 8L << 20)]
    [InlineData(80_000L << 20, 8L << 20)]
    [InlineData((80_000L << 20) + 1, 8L << 20)]
    public void An_object_of_any_size_has_at_most_10000_parts_of_at_most_5_GiB(long size, long usual)
    {
        var part = S3Service.PartSize(size, usual);
        Assert.InRange(part, usual, 5L << 30);
        Assert.InRange((size + part - 1) / part, 1, 10_000);
    }

    [Fact]
    public async Task A_file_that_is_too_large_for_the_service_is_refused_before_it_is_read()
    {
        var bench = new S3Fixture();
        await using var store = await bench.OpenAsync();
        var huge = new BytesReader(new byte[] { 1 }, 60L << 40);
        var refusal = await Assert.ThrowsAsync<StoreException>(async () => await store.WriteAsync(new WriteRequest { Wanted = huge.Entry with { Path = TreePath.From("f") }, Content = huge }, Cancellation));
        Assert.Contains("the file is larger than", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(0, bench.Server.Uploads);
    }

    [Fact]
    public async Task Names_that_XML_cannot_represent_leave_the_trash()
    {
        var bench = new S3Fixture();
        await using var store = await bench.OpenAsync();
        foreach (var name in new[] { "cr\r", "crlf\r\n", "one\u0001", "escape\u001b[0m", "<&>\"'", "\uFFFE", "\U0001F600", "plain" })
            await store.DiscardAsync((await WriteAsync(store, name, [1])).Entry, "run", Cancellation);
        await store.EmptyTrashAsync("run", Cancellation);
        Assert.Empty(bench.Server.Contents);
    }

    [Fact]
    public async Task A_listing_goes_on_behind_empty_pages()
    {
        var bench = new S3Fixture { Server = new FakeS3(TimeProvider.System) { EmptyPages = 3 } };
        for (var i = 0; i < 1500; i++) bench.Server.Plant($"lab/f{i:d4}", []);
        await using var store = await bench.OpenAsync();
        Assert.Equal(1500, await store.ListAsync(ListRequest.Everything, Cancellation).CountAsync(entry => entry.IsFile, Cancellation));
    }

    [Fact]
    public async Task A_listing_that_is_continued_by_itself_ends_with_an_error()
    {
        var bench = new S3Fixture { Server = new FakeS3(TimeProvider.System) { EmptyPages = 1, RepeatsToken = true } };
        bench.Server.Plant("lab/f", []);
        var error = await Assert.ThrowsAsync<StoreException>(async () => await bench.OpenAsync());
        Assert.Contains("empty page", error.Message, StringComparison.Ordinal);
    }

    private static byte[] Content(int size, char letter) => Encoding.ASCII.GetBytes(new string(letter, size));

    private static async Task<Written> WriteAsync(S3Store store, string name, byte[] content, Entry? replaces = null) => await store.WriteAsync(new WriteRequest
    {
        Wanted = new Entry { Path = TreePath.From(name), Kind = EntryKind.File, Mode = Modes.O644, Mtime = 5 },
        Content = new BytesReader(content),
        Replaces = replaces,
        TrashRun = "run",
    }, Cancellation);
}
