using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Trees;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Adapters.Stores;

public sealed class SalvagingReaderTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_bad_sector_costs_its_block()
    {
        using var directory = new TempDirectory();
        var content = Enumerable.Repeat((byte)7, 20_000).ToArray();
        await File.WriteAllBytesAsync(Path.Combine(directory.Path, "f"), content, Cancellation);
        await using var store = LocalStore.Open("disk", directory.Path, new() { Calls = new BadSector(9000) });

        var (read, damage) = await SalvageAsync(store);

        Array.Clear(content, 8192, 4096);
        Assert.Equal(content, read);
        Assert.Equal([(8192L, 12_288L)], damage.Ranges);
    }

    [Fact]
    public async Task An_object_that_differs_from_its_hash_is_read_to_its_end()
    {
        var bucket = new S3Fixture();
        await using var store = await bucket.OpenAsync();
        await TreeBuilder.BuildAsync(store, "f = content", Cancellation);
        bucket.Server.Rot("lab/f", 0);

        Assert.Equal(bucket.Server.Contents["lab/f"], (await SalvageAsync(store)).Content);
    }

    private static async Task<(byte[] Content, DamagedRanges Damage)> SalvageAsync(IStore store)
    {
        var reader = await store.OpenReadAsync(
            (await store.StatAsync(TreePath.From("f"), Cancellation))!,
            Cancellation
        );
        var damage = new DamagedRanges();
        reader.Salvage(damage);
        return (await S3Fixture.ReadAsync(reader), damage);
    }

    private sealed class BadSector(long position) : ForwardingCalls(LinuxSystemCalls.Instance)
    {
        public override int PRead(int descriptor, Span<byte> buffer, long offset) =>
            offset <= position && position < offset + buffer.Length
                ? -Errno.EIO
                : base.PRead(descriptor, buffer, offset);
    }
}
