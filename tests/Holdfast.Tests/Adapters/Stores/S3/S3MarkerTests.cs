using Holdfast.Adapters.Stores;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Tests.Adapters.Stores.S3;

[Trait("row", "C5")]
public sealed class S3MarkerTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Locking_a_new_store_again_keeps_what_its_marker_says(bool hasConditions)
    {
        var bucket = new S3Fixture { Server = new FakeS3(TimeProvider.System) { HasConditions = hasConditions } };
        await using var store = await bucket.OpenAsync();
        await using (await store.TryLockAsync(Cancellation))
        {
            await store.MarkAsync(MarkerText.IncrementalVersion, Cancellation);
            await store.MarkAsync(MarkerText.CompressedVersion, Cancellation);
        }

        await (await store.TryLockAsync(Cancellation))!.DisposeAsync();

        await using var later = await bucket.OpenAsync();
        Assert.Equal(store.Facts.Uuid, later.Facts.Uuid);
        Assert.True(later.Facts is { HasChanges: true, HasCompressed: true });
    }
}
