using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Adapters.Stores;

[Trait("row", "N7")]
public sealed class StaleLockTests
{
    [Fact]
    public async Task A_writer_is_told_whose_lock_it_meets_and_when_that_expires()
    {
        var bucket = new S3Fixture();
        var until = new DateTimeOffset(2126, 1, 2, 3, 4, 5, TimeSpan.Zero);
        bucket.Server.Plant("lab/.holdfast/lock", new LeaseText("1234@burnt", until).Write());
        await using var store = await bucket.OpenAsync();

        Assert.Null(await store.TryLockAsync(TestContext.Current.CancellationToken));

        var message = StoreException.Locked(store).Message;
        Assert.Contains("from burnt", message, StringComparison.Ordinal);
        Assert.Contains("expires by itself at 2126-01-02 03:04:05Z", message, StringComparison.Ordinal);
    }
}
