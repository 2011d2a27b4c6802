using System.Collections.Concurrent;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>See <see cref="IPeerNetwork.FindCheckedAsync"/>.</summary>
internal delegate ValueTask<IReadOnlyList<string>?> FindChecked(
    string node,
    TreeId tree,
    TimeSpan within,
    CancellationToken cancellation
);

/// <summary>
/// Has holders check the copies that are to remain when a node goes. The registry knows only their last checks, which
/// can be minutes old.
/// </summary>
/// <param name="leaving">Id of the node that goes.</param>
/// <param name="ask">Asks a holder; null if this process has no connections.</param>
/// <param name="time">The clock.</param>
internal sealed class CopyConfirmation(string leaving, FindChecked? ask, TimeProvider time)
{
    private const int ParallelRequests = 16;
    private readonly ConcurrentDictionary<(TreeId Tree, string Node, string Store), long> _intact = [];
    private long? _began;

    /// <summary>The trees with too few copies that were found intact since the first call.</summary>
    /// <param name="registry">The registry.</param>
    /// <param name="needed">The trees, with the number of copies that must remain.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<IReadOnlyList<TreeId>> FindUnconfirmedAsync(
        IRegistry registry,
        IReadOnlyDictionary<TreeId, int> needed,
        CancellationToken cancellation
    )
    {
        _began ??= time.GetTimestamp();
        var left = new ConcurrentBag<TreeId>();
        await Parallel.ForEachAsync(
            (await registry.CopiesAsync(null, cancellation)).Where(one => needed.ContainsKey(one.Tree.Id)),
            new ParallelOptions { MaxDegreeOfParallelism = ParallelRequests, CancellationToken = cancellation },
            async (one, token) =>
            {
                var (tree, intact) = (one.Tree, new List<KnownCopy>());
                foreach (var copy in one.Copies.Where(copy => copy.Node != leaving && CopyRules.Exists(copy)))
                {
                    if (await IsIntactAsync(tree.Id, copy, token))
                        intact.Add(copy);
                }
                if (CopyRules.Count(tree, tree.Generation, intact, copy => copy.Missing > 0) < needed[tree.Id])
                    left.Add(tree.Id);
            }
        );
        return [.. left];
    }

    private async Task<bool> IsIntactAsync(TreeId tree, KnownCopy copy, CancellationToken cancellation)
    {
        var (key, waited) = ((tree, copy.Node, copy.Store), time.GetElapsedTime(_began!.Value));
        if (_intact.TryGetValue(key, out var found) && time.GetElapsedTime(found) < CopyRules.Fresh)
            return true;
        var within = waited < CopyRules.Fresh ? waited : CopyRules.Fresh;
        var isThere = copy.Holder!.Silence < Patience.Present;
        // Holders with an earlier version check at their own pace, and report it.
        if (ask is null || !isThere || await ask(copy.Node, tree, within, cancellation) is not { } stores)
            return isThere && copy.Age < within;
        if (!stores.Contains(copy.Store, StringComparer.Ordinal))
            return false;
        _intact[key] = time.GetTimestamp();
        return true;
    }
}
