using System.Collections.Concurrent;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>
/// Checks whether another coordinator, or a removed job, has merged the same share. The check runs when a job has no
/// merged databases yet, and after this machine was promoted.
/// </summary>
internal sealed class TermCheck(HoldfastConfig config, TimeProvider time)
{
    // A new registry knows the copies only when their holders have reported.
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1);
    private readonly ConcurrentDictionary<(string Job, long Epoch), DateTimeOffset> _noticed = new();

    /// <returns>
    /// The term to record. If another has merged, also the modification time from which games may be missing here.
    /// </returns>
    public async Task<(MergeTerm? Term, long? Missed)> CheckAsync(
        IAbsentCopies cluster,
        JobConfig job,
        MergeRecord? last,
        MergedRecovery recovery,
        CancellationToken cancellation
    )
    {
        var (now, never) = (time.GetUtcNow(), new MergeTerm(0, DateTimeOffset.UnixEpoch));
        var before = recovery.BeginsAnew ? never : last?.Term;
        try
        {
            if (await cluster.FindEpochAsync(cancellation) is not { } epoch)
                return (before ?? never, null);
            var term = new MergeTerm(epoch, now);
            if (before is null || before.Epoch == epoch)
                return (term, null);
            // Servers are listed once.
            var share = _noticed.TryAdd((job.Name, epoch), now) ? SharedData.CopiesOf(config, job)?.Share : null;
            var holders = await cluster.FindOtherHoldersAsync(
                share,
                (tree, isOwn) => IsOther(job, tree, isOwn),
                cancellation
            );
            var after = CopySearch.Before(before.Ran);
            if (await recovery.KeepOthersAsync(holders, after, cancellation))
                return (term, Math.Max(after, 0));
            return (now - _noticed[(job.Name, epoch)] > Patience ? term : before, null);
        }
        // Merging does not depend on the registry. The next run asks again.
        catch (RegistryException)
        {
            return (before, null);
        }
    }

    private bool IsOther(JobConfig job, string tree, bool isOwn)
    {
        if (tree == SharedData.MergedTreeOf(config, job))
            return !isOwn;
        var isOfShare =
            SharedData.CopiesOf(config, job) is var (share, _)
            && tree.StartsWith(HostTree.MergedNameOf(share, ""), StringComparison.Ordinal);
        return isOfShare
            && !config.Jobs.Any(one => one.Kind == JobKind.Consolidate && SharedData.MergedTreeOf(config, one) == tree);
    }
}
