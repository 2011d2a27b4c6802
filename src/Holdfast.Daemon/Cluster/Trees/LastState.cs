using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>
/// A tree as its copy last saw it, by the records of that copy. The copy itself also has the files that were deleted,
/// and its store may not keep exact times and modes.
/// </summary>
internal sealed class LastState(IStore copy, IBaselines baselines, SyncPair pair, IAsyncDisposable? records = null)
    : MappedStore
{
    public override StoreFacts Facts { get; } = FactsOf(copy, isRecorded: true);

    public override async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        if (request.Scope.Items?.Any(item => item.Path.IsRoot) != false)
            yield return await RootAsync(cancellation);
        await foreach (var record in baselines.ReadAsync(pair, request.Scope, cancellation))
        {
            if (
                IsThere(record)
                && !record.Path.IsRoot
                && request.Filters.DecideFromRoot(record.Path, record.Kind == EntryKind.Directory).Included
            )
                yield return EntryOf(record);
        }
    }

    public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        path.IsRoot ? await RootAsync(cancellation)
        : await FindAsync(path, cancellation) is { } record ? EntryOf(record)
        : null;

    public override async ValueTask DisposeAsync()
    {
        await (records?.DisposeAsync() ?? default);
        await copy.DisposeAsync();
    }

    protected override async ValueTask<(IStore Store, Entry Entry)?> LocateAsync(
        TreePath path,
        CancellationToken cancellation
    ) =>
        await FindAsync(path, cancellation) is { } record
        && await copy.StatAsync(path, cancellation) is { } entry
        && entry.Kind == record.Kind
        && (
            !entry.IsFile
            || (entry.Size == record.Size && copy.Facts.Fidelity.SameMtime(entry.Mtime, record.Destination.Mtime))
        )
            ? (copy, entry)
            : null;

    private static Entry EntryOf(BaselineEntry record) =>
        record.IsDirectory ? record.AsSaved() : record.WithLinkGroup(record.AsSaved(), record.Btime);

    private static bool IsThere(BaselineEntry record) => record is { GoneAt: 0, Kind: not EntryKind.Special };

    private ValueTask<BaselineEntry?> FindAsync(TreePath path, CancellationToken cancellation) =>
        baselines
            .ReadAsync(pair, Scope.Of([new ScopeItem(path, false)]), cancellation)
            .FirstOrDefaultAsync(IsThere, cancellation);

    private async ValueTask<Entry> RootAsync(CancellationToken cancellation) =>
        await FindAsync(TreePath.Root, cancellation) is { } record
            ? EntryOf(record)
            : new Entry
            {
                Path = TreePath.Root,
                Kind = EntryKind.Directory,
                Mode = Modes.O755,
            };
}
