using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>Reports the changes of a store under the paths that they have in a <see cref="SourceList"/>.</summary>
internal sealed class ListedWatcher(IStoreWatcher inner, TreePath directory) : IStoreWatcher
{
    public bool IsHealthy => inner.IsHealthy;

    public string? Trouble => inner.Trouble;

    public Task WaitAsync(CancellationToken cancellation) => inner.WaitAsync(cancellation);

    public Scope Take() =>
        inner.Take().Items is { } items
            ? Scope.Of(items.Select(item => item with { Path = SourceList.Join(directory, item.Path) }))
            : Scope.All;

    public FileActivity? Examine(TreePath path) => inner.Examine(SourceList.Within(path));

    public bool IsGone(TreePath path) => inner.IsGone(SourceList.Within(path));

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
