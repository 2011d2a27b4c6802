using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Tests.Engine;

namespace Holdfast.Tests.Daemon.Restoring;

public sealed class StoreRecordsTests : IAsyncDisposable
{
    private readonly CatalogFixture _lab = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task A_catalog_whose_segments_are_merged_while_it_is_read_is_not_taken_for_damaged()
    {
        await SaveAsync(3);
        var uuid = _lab.Destination.Facts.Uuid;
        await using var other = _lab.NewState();
        await using var busy = new BusyStore(_lab.Destination, _lab.Files, () => SaveAsync(12));

        Assert.Empty(await StoreRecords.ReadSteadyAsync(other, _lab.Time, busy, Cancellation));

        Assert.Equal(await CatalogFixture.KnownAsync(_lab.State, uuid), await CatalogFixture.KnownAsync(other, uuid));
    }

    private async Task SaveAsync(int runs)
    {
        for (var i = 0; i < runs; i++)
        {
            await _lab.PutAsync($"{runs}-{i}", "new");
            await _lab.RunAsync();
        }
    }

    /// <summary>A store in which something happens between the listing of its catalog and the first read.</summary>
    private sealed class BusyStore(IStore inner, ISystemFileStore files, Func<Task> meanwhile)
        : IStore,
            ISystemFileStore
    {
        private readonly Lazy<Task> _meanwhile = new(meanwhile);

        public StoreFacts Facts => inner.Facts;

        public T? GetCapability<T>()
            where T : class => this as T;

        public async ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(
            string folder,
            string name,
            CancellationToken cancellation
        )
        {
            await _meanwhile.Value;
            return await files.ReadSystemFileAsync(folder, name, cancellation);
        }

        public ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(
            string folder,
            CancellationToken cancellation
        ) => files.ListSystemFilesAsync(folder, cancellation);

        public ValueTask WriteSystemFileAsync(
            string folder,
            string name,
            ReadOnlyMemory<byte> content,
            CancellationToken cancellation
        ) => throw new NotSupportedException();

        public ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
