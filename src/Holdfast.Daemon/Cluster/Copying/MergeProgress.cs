using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>
/// Tells which versions of this node's copies the node that merges may not have read. That is measured in its runs, so
/// no version goes while it is away.
/// </summary>
internal sealed class MergeProgress(TimeProvider time, ClusterState? known = null)
{
    // A run may have begun before a version was made, or before the copy on its own node was updated.
    private const int Runs = 3;
    private static readonly TimeSpan CatchingUp = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Undoable = TimeSpan.FromHours(1);

    private volatile ClusterState? _view = known;
    private long _readUntil;
    private long _candidate = time.GetUtcNow().ToUnixTimeSeconds();
    private long _firstRun;
    private int _runs;

    public DateTimeOffset Now => time.GetUtcNow();

    /// <summary>Takes an answer. One of a coordinator that does not merge counts as a run.</summary>
    public void Note(ClusterState view)
    {
        var hasRun = view.LastMerge is null || view.LastMerge != _view?.LastMerge;
        _view = view;
        if (!hasRun)
            return;
        if (_runs++ == 0)
            _firstRun = time.GetTimestamp();
        if (_runs < Runs || time.GetElapsedTime(_firstRun) < CatchingUp)
            return;
        Volatile.Write(ref _readUntil, _candidate);
        (_candidate, _runs) = (time.GetUtcNow().ToUnixTimeSeconds(), 0);
    }

    /// <summary>Returns a test for the versions of a copy that must be kept; null if none must.</summary>
    /// <param name="copy">The copy.</param>
    /// <param name="needsRoom">Whether the store is full. If it is not, <see cref="MergePlace.Hold"/> applies too.</param>
    public Func<TrashedVersion, bool>? FindHold(HeldCopy copy, bool needsRoom)
    {
        if (
            _view?.Rules.FirstOrDefault(rule => rule.Name == copy.Rule)?.Merging is not { } merging
            || !merging.Shares.Contains(HostTree.WholeShareOf(copy.Share), StringComparer.Ordinal)
        )
            return null;
        // Only its versions can undo a wrong edit of a merged database.
        if (HostTree.IsMerged(copy.Share))
        {
            var recent = (time.GetUtcNow() - Undoable).ToUnixTimeSeconds();
            return needsRoom ? null : version => version.Was is { IsFile: true } && version.Span.Until > recent;
        }
        var kept = needsRoom
            ? long.MaxValue
            : ((_view.UnmergedSince ?? time.GetUtcNow()) - merging.Hold).ToUnixTimeSeconds();
        var since = Math.Min(Volatile.Read(ref _readUntil), kept);
        return version => version is { Was.IsFile: true, WasDamaged: false } && version.Span.Until > since;
    }
}
