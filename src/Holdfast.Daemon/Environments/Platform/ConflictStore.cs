using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>Entries of a store whose names another store uses for something else, under names of their own. Only read.</summary>
internal sealed class ConflictStore : IStore, IMetadataStore
{
    private readonly IStore _inner;
    private readonly SortedDictionary<Entry, Entry> _entries;
    private readonly Dictionary<TreePath, Entry> _originals;

    /// <summary>Shows entries.</summary>
    /// <param name="inner">The store that has them.</param>
    /// <param name="entries">Each as it is shown, with what it is in the store; directories above them included.</param>
    public ConflictStore(IStore inner, IEnumerable<(Entry Shown, Entry Original)> entries)
    {
        _inner = inner;
        _entries = new SortedDictionary<Entry, Entry>(Comparer<Entry>.Create(CanonicalOrder.Compare));
        foreach (var (shown, original) in entries) _entries[shown] = original;
        _originals = _entries.ToDictionary(entry => entry.Key.Path, entry => entry.Value);
    }

    public StoreFacts Facts => _inner.Facts;

    public T? GetCapability<T>() where T : class => this as T;

    public async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.CompletedTask;
        foreach (var entry in _entries.Keys)
        {
            cancellation.ThrowIfCancellationRequested();
            yield return entry;
        }
    }

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        _originals.TryGetValue(path, out var original) && await _inner.StatAsync(original.Path, cancellation) is { } now ? now with { Path = path, Links = 1 } : null;

    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        new Reader(await _inner.OpenReadAsync(_originals[expected.Path], cancellation), expected.Path);

    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        _inner.GetCapability<IMetadataStore>() is { } store
            ? entry with { Xattrs = (await store.ReadXattrsAsync(_originals[entry.Path], cancellation)).Xattrs }
            : entry;

    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation) =>
        throw ReadOnly(expected.Path);

    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) => throw ReadOnly(request.Wanted.Path);

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw ReadOnly(expected.Path);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private StoreException ReadOnly(TreePath path) => new(Facts.Name, path, StoreFault.Denied, "this store is only read");

    private sealed class Reader(IContentReader content, TreePath path) : IContentReader
    {
        public Entry Entry { get; } = content.Entry with { Path = path, Links = 1 };

        public ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) => content.ReadAsync(buffer, cancellation);

        public async ValueTask<Entry> StatAsync(CancellationToken cancellation) => await content.StatAsync(cancellation) with { Path = path, Links = 1 };

        public ValueTask DisposeAsync() => content.DisposeAsync();
    }
}
