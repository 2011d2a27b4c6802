using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Kinds.Verify;

/// <summary>
/// Checks the current files of a store, its versions and catalogs, and its copies of other nodes' data.
/// </summary>
internal sealed class VerifyJob(CopyChecks copies, PeerCopies peers) : IJobKind
{
    /// <inheritdoc/>
    public Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        var own = new SyncJob(request => WithVersions(run, request));
        return copies.AddToAsync(run, () => own.RunAsync(run, cancellation), cancellation);
    }

    private RunRequest WithVersions(JobRun run, RunRequest request)
    {
        var (services, store) = (run.Services, run.Order.Destination);
        var writer = services.Requests.WriterOf(run.Job, store);
        var check = new CheckedRun(
            request,
            writer,
            services.Stores,
            services.Requests.OtherDestinations(writer, store)
        );
        return request with
        {
            CheckKept = (pair, findings, token) =>
                new KeptCheck(
                    services.State,
                    check,
                    pair,
                    new RepairAccess(services.PartLocks, peers.OpenAsync),
                    services.Time
                ).RunAsync(findings, token),
        };
    }
}
