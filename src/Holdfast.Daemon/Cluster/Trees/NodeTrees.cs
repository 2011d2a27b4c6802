using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>The trees that this node has: its shares, and its complete copies of others.</summary>
/// <param name="node">Id of this node.</param>
/// <param name="shares">Its shares.</param>
/// <param name="copies">Its copies.</param>
/// <param name="inspector">Checks and opens them.</param>
/// <param name="state">What is recorded of their files.</param>
/// <param name="time">The clock.</param>
/// <param name="hosts">What it reads of other hosts; null for nothing.</param>
internal sealed class NodeTrees(string node, IReadOnlyList<ShareWatch> shares, TreeCopies copies, CopyInspector inspector, IStateDb state, TimeProvider time, HostShares? hosts = null) : ISharedTrees
{
    /// <summary>Its shares of now: those of other hosts come and go.</summary>
    public IReadOnlyList<ShareWatch> Shares => hosts is null ? shares : [.. shares, .. hosts.Shares];

    /// <summary>The trees that they consist of.</summary>
    public IReadOnlyList<SharedTree> Shared => [.. Shares.SelectMany(share => share.Trees)];

    /// <summary>Records changes until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => Task.WhenAll(shares.Select(share => share.RunAsync(cancellation)).Append(hosts?.RunAsync(cancellation) ?? Task.CompletedTask));

    /// <inheritdoc/>
    public ISharedTree? Find(TreeId tree)
    {
        if (InheritedTree.Parse(tree) is { } inherited) return FindLastState(inherited) is { } open ? new StaticTree(open) : null;
        if (FileStates.Parse(tree) is { } whole)
            return FindCopy(whole) is { } copy ? new StaticTree(async token => new FileStates(await inspector.OpenAsync(copy, token), state)) : null;
        // Of a host that it no longer reads, this node may have the only copy.
        if (tree.Node == node && Shared.FirstOrDefault(shared => shared.Name == tree.Share) is { } own) return own;
        return FindCopy(tree) is { } held ? new HeldTree(held, copies, inspector, state.Baselines, time) : null;
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> FindChecked(TreeId tree, TimeSpan within) => copies.FindChecked(tree, within);

    /// <summary>Opens a tree as the best copy of this node last saw it; null without a copy.</summary>
    public Func<CancellationToken, ValueTask<IStore>>? FindLastState(TreeId tree) => FindCopy(tree) is not { } copy ? null : async cancellation =>
    {
        var pair = await inspector.FindPairAsync(copy, cancellation)
            ?? throw new StoreException(CopyRuns.NameOf(copy), TreePath.Root, StoreFault.Unavailable, "nothing is recorded of this copy");
        return new LastState(await inspector.OpenAsync(copy, cancellation), state.Baselines, pair);
    };

    private HeldCopy? FindCopy(TreeId tree) => copies.All.Where(copy => copy.Tree == tree && copy.IsReadable)
        .MaxBy(copy => (IsWhole(copy), copy.Generation, !copy.IsInOtherStore));

    private static bool IsWhole(HeldCopy copy) => copy is { Missing.Count: 0, Lost.Count: 0 };

    /// <summary>A copy of another node's tree.</summary>
    private sealed class HeldTree(HeldCopy copy, TreeCopies copies, CopyInspector inspector, IBaselines baselines, TimeProvider time) : ISharedTree
    {
        // The reader would take what is left of a damaged copy for the whole tree.
        public async ValueTask<IStore> OpenAsync(CancellationToken cancellation)
        {
            var lost = await inspector.FindLostAsync(copy, cancellation);
            if (lost is null || lost.Except(copy.Lost).Any())
            {
                copies.Doubt(copy.Place.Name);
                throw new StoreException(copy.Place.Name, TreePath.Root, StoreFault.Unavailable, "files of this copy are missing or being replaced");
            }

            var intact = TreeStore.Without(await inspector.OpenAsync(copy, cancellation), lost.ToHashSet());
            return IsWhole(copy) ? intact : new GappedCopy(intact, lost.Concat(copy.Missing.Select(TreePath.FromBytes)));
        }

        public async ValueTask<IReadOnlyList<TreePath>> ListDeletedAsync(CancellationToken cancellation) =>
            await inspector.FindPairAsync(copy, cancellation) is not { } pair ? []
                : await baselines.ReadAsync(pair, Scope.All, cancellation).Where(row => row.GoneAt != 0).Select(row => row.Path).ToListAsync(cancellation);

        // What is copied from a copy that lacks files must not pass for the whole tree.
        private static TreePosition PositionOf(HeldCopy copy) => IsWhole(copy) ? copy.Position!
            : copy.Position! with { Session = copy.Session + (copy.Lost.Count > 0 ? HeldCopy.Damaged : HeldCopy.Incomplete) };

        public async ValueTask<TreeChanges> ChangesAsync(TreePosition? after, TimeSpan patience, CancellationToken cancellation)
        {
            var position = PositionOf(copy);
            if (after != position) return new TreeChanges(position, Scope.All) { IsOfCopy = true, HasMore = copy.HasMore };
            await Task.Delay(patience, time, cancellation);
            var now = copies.Find(copy.Tree, copy.Store) is { Position: not null } found ? PositionOf(found) : position;
            return new TreeChanges(now, now == position ? Scope.Of([]) : Scope.All) { IsOfCopy = true, HasMore = copy.HasMore };
        }
    }
}
