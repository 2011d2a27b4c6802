using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Writes what a run has saved so far as a snapshot. A first backup can take weeks, and a repository shows files only
/// through snapshots.
/// </summary>
internal sealed class Checkpoints(IStateDb state, RunRequest request, SyncPair? pair, TimeProvider time)
{
    // Each checkpoint reads all rows. The run works at least so many times as long as the last one took.
    private const int WorkPerCheckpoint = 20;
    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(1);
    private readonly long _began = time.GetTimestamp();
    private TimeSpan _next = TimeSpan.FromSeconds(30);

    /// <summary>Writes one if its time has come, or the run is about to stop.</summary>
    public async ValueTask WriteIfDueAsync(RunRecord run, bool isLast, CancellationToken cancellation)
    {
        var elapsed = time.GetElapsedTime(_began);
        if (
            (elapsed < _next && !isLast)
            || pair is null
            || request is not { HasCatalog: true, IsReadOnly: false, EmptiesSource: false }
            || request.Destination.GetCapability<IRepository>() is not { } repository
        )
            return;
        await repository.CheckpointAsync(state, pair, run with { State = RunState.Running }, cancellation);
        var ended = time.GetElapsedTime(_began);
        var pause = new[] { elapsed / 4, (ended - elapsed) * WorkPerCheckpoint }.Max();
        _next = ended + (pause < LongestPause ? pause : LongestPause);
    }
}
