using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>The work of a kind of job. One instance makes all runs of its kind, several at the same time.</summary>
internal interface IJobKind
{
    /// <summary>
    /// Does the work of a run, or only plans it. Before its work it calls <see cref="JobRun.BeginAsync"/> or
    /// <see cref="JobRun.LockDestinationAsync"/>. Errors and cancellations are left to the caller, which records them.
    /// </summary>
    /// <returns><see cref="JobRun.Record"/> with its state, counts and message.</returns>
    Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation);
}
