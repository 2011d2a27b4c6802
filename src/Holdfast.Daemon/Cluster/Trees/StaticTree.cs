using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>A tree that is copied once, and not followed.</summary>
internal sealed class StaticTree(Func<CancellationToken, ValueTask<IStore>> open) : ISharedTree
{
    public ValueTask<IStore> OpenAsync(CancellationToken cancellation) => open(cancellation);

    public ValueTask<TreeChanges> ChangesAsync(
        TreePosition? after,
        TimeSpan patience,
        CancellationToken cancellation
    ) => throw new StoreException("tree", TreePath.Root, StoreFault.Refused, "its changes cannot be followed");
}
