namespace Holdfast.Engine.Running;

/// <summary>Knows what can be deleted from the destination of a run when new files do not fit.</summary>
public interface IRoomMaker
{
    /// <summary>Lists what can be deleted, the most dispensable first. Deletes nothing.</summary>
    /// <param name="withVersions">Whether somebody asked that the versions which a backup keeps make room.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<IReadOnlyList<Reclaimable>> ListAsync(bool withVersions, CancellationToken cancellation);
}
