using Holdfast.Adapters.Files;
using Holdfast.Adapters.Merging;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Kinds.Archive;
using Holdfast.Daemon.Kinds.Consolidate;
using Holdfast.Daemon.Kinds.Distribute;
using Holdfast.Daemon.Kinds.Orphans;
using Holdfast.Daemon.Kinds.Replicate;
using Holdfast.Daemon.Kinds.RestoreDrill;
using Holdfast.Daemon.Kinds.SelfBackup;
using Holdfast.Daemon.Kinds.Tracking;
using Holdfast.Daemon.Kinds.Verify;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon;

/// <summary>What does the work of each kind of job. <see cref="JobKinds"/> has their settings.</summary>
internal sealed class JobKindRunners : IDisposable
{
    private readonly ConsolidationJob _consolidation;
    private readonly CopyArchiver _archiver;
    private readonly IJobKind[] _kinds;

    public JobKindRunners(Services services, CopyState copyState, EnvironmentQuery? environments, Random random)
    {
        var (config, state, stores, time) = (services.Config, services.State, services.Stores, services.Time);
        var registry = services.Registry!;
        var merger = new MergeProcess([.. CurrentProgram.Words(), MergeProgram.Word], TimeSpan.FromMinutes(2), time);
        _consolidation = new ConsolidationJob(config, state, stores, merger, time)
        {
            Cluster = AbsentCopiesOf(services),
            Damaged = place => services.Parts?.Copies?.NoteDamage(place),
        };
        _archiver = new CopyArchiver
        {
            Config = config,
            State = state,
            Stores = stores,
            Archives = new CopyArchives(config),
            Runs = new ArchiveRuns(config, state, stores, services.CreateRunner!, time),
            OpenRegistry = registry.OpenAsync,
            FindUnmerged = _consolidation.FindUnmergedAsync,
            Time = time,
        };
        var cluster = new ClusterReader(config.StateDirectory, registry.OpenAsync, time);
        environments ??= services.Environments.ListAsync;
        _kinds = [.. JobKinds.All.Select(info => Create(info.Kind))];

        // A kind without an entry is a compiler error (CS8509). This warning is about numbers that are no kind.
#pragma warning disable CS8524
        IJobKind Create(JobKind kind) =>
            kind switch
            {
                JobKind.Mirror or JobKind.Copy or JobKind.Backup or JobKind.Permissions => new SyncJob(),
                JobKind.Verify => new VerifyJob(
                    services.CopyChecks,
                    new PeerCopies(services.Config, services.Registry, services.Parts)
                ),
                JobKind.RestoreDrill => new RestoreDrillJob(state, services.CopyChecks, time, random),
                JobKind.SelfBackup => new SelfBackupJob(
                    config,
                    state,
                    services.Secrets,
                    services.SystemAccounts,
                    copyState,
                    time
                ),
                JobKind.Tracking => new TrackingJob(config, state, services.Environments, time),
                JobKind.Orphans => new OrphansJob(config, state, environments, services.Paths, services.Events, time),
                JobKind.Replicate => new ReplicationJob(state, cluster, config, time)
                {
                    UnknownCopies = new UnknownCopies(config, stores),
                },
                JobKind.Consolidate => _consolidation,
                JobKind.Distribute => new DistributionJob(config.StateDirectory, state, registry.OpenAsync, time)
                {
                    Finder = () => services.Parts?.Sets,
                },
                JobKind.Archive => new ArchiveJob(
                    _consolidation.CompareMergedAsync,
                    _archiver,
                    new SystemPathResolver()
                ),
            };
#pragma warning restore CS8524
    }

    /// <summary>Finds the copies of trees on other nodes, and in the stores of this one.</summary>
    public static AbsentCopies AbsentCopiesOf(Services services)
    {
        var (config, state, time) = (services.Config, services.State, services.Time);
        return new AbsentCopies(config.StateDirectory, services.Registry!.OpenAsync, services.Parts!, time)
        {
            Own = new OwnHolders(config, services.Stores, FindRecordsAsync, services.Parts!),
        };

        async Task<(IStateDb, IAsyncDisposable?)> FindRecordsAsync(IStore copy, CancellationToken cancellation) =>
            await CatalogRecords.ReadAsync(state, copy, time, cancellation) is { } records
                ? (records.State, records)
                : (state, null);
    }

    public IJobKind Of(JobKind kind) => _kinds[(int)kind];

    public void Dispose()
    {
        _consolidation.Dispose();
        _archiver.Dispose();
    }
}
