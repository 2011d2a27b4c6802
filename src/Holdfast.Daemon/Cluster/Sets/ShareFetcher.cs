using Holdfast.Adapters;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Peer;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Cluster.Peers;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>
/// Copies the share of a lost machine from a holder into a share of this one. It only opens connections, so it works
/// with and without a daemon.
/// </summary>
internal sealed class ShareFetcher(
    ClusterIdentity identity,
    HoldfastConfig config,
    StoreOpener stores,
    Func<string> newRun,
    ILog log,
    TimeProvider time
) : IDisposable
{
    private const string Name = "fetch";

    // Holders learn of a new node with their next report.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly PeerConnections _connections = new(
        new PeerDirectory(identity, time),
        new PeerDialer(identity, time),
        log,
        time
    );

    /// <summary>Copies the files that the store lacks.</summary>
    /// <returns>The run, the files that the store has with another content, and those that lack their privileges.</returns>
    /// <exception cref="StoreException">No holder serves the tree, or the store cannot be written.</exception>
    public async Task<(RunRecord Run, IReadOnlyList<TreePath> Kept, IReadOnlyList<TreePath> Unprivileged)> FetchAsync(
        InheritedTree tree,
        StoreConfig place,
        Action<RunRecord, RunProgress> begun,
        CancellationToken cancellation
    )
    {
        await using var source = await OpenAsync(tree, cancellation);
        await using var store = await stores.OpenAsync(place.Name, null, writable: true, cancellation);
        // With the records of an earlier attempt, files that this machine has deleted or changed since would be replaced.
        var above = Path.Combine(config.StateDirectory, "cluster");
        PrivateTree.RemoveIfThere(above, Name);
        try
        {
            await using var scratch = SqliteStateDb.Open(Path.Combine(above, Name));
            var request = new RunRequest
            {
                Run = new RunRecord
                {
                    Id = newRun(),
                    Job = Name,
                    Kind = "copy",
                    Source = source.Facts.Name,
                    Destination = place.Name,
                    Started = time.GetUtcNow(),
                    WasFull = true,
                },
                Source = source,
                Destination = store,
                Pairs = true,
                Before = await StoresBefore.ReadAsync(scratch.Stores, cancellation),
                Planner = new MirrorPlanner(
                    new MirrorRules { IsCopy = true, Conflict = ConflictRule.Keep },
                    Fidelity.Common(source.Facts.Fidelity, store.Facts.Fidelity)
                ),
                Guards = new GuardRules { AllowsEmptySource = true, MinFreePercent = place.MinFree },
            };
            begun(request.Run, request.Progress);
            var run = await new SyncEngine(scratch, time).RunAsync(request, cancellation);
            cancellation.ThrowIfCancellationRequested();
            var findings = await scratch.Findings.OpenAsync(Name, int.MaxValue, cancellation);
            return (
                run,
                [.. findings.Where(one => one.Finding.Code == Finding.Conflict).Select(one => one.Finding.Path)],
                await FindUnprivilegedAsync(scratch, store, cancellation)
            );
        }
        finally
        {
            PrivateTree.RemoveIfThere(above, Name);
        }
    }

    public void Dispose() => _connections.Dispose();

    // Another node must not be able to give this one a program that runs as root.
    private static async Task<List<TreePath>> FindUnprivilegedAsync(
        SqliteStateDb records,
        IStore store,
        CancellationToken cancellation
    )
    {
        if (await records.Baselines.FindPairAsync(Name, store.Facts.Uuid, cancellation) is not { } pair)
            return [];
        return await records
            .Baselines.ReadAsync(pair, Scope.All, cancellation)
            .Where(row => row.HasPrivileges && (row.Destination.Mode & Entry.SetIds) == 0)
            .Select(row => row.Path)
            .ToListAsync(cancellation);
    }

    private async Task<IStore> OpenAsync(InheritedTree tree, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        for (var attempt = 0; ; attempt++)
        {
            var holder = tree.From[attempt % tree.From.Count];
            try
            {
                return await StoreCatalog.OpenPeerAsync(
                    new PeerStoreOptions
                    {
                        Name = $"the copy of {tree.Tree.Share}",
                        Address = PeerNetwork.AddressOf(tree.Name),
                        Send = (request, token) => _connections.SendAsync(holder, request, token),
                        Time = time,
                    },
                    cancellation
                );
            }
            catch (StoreException) when (attempt < tree.From.Count || time.GetElapsedTime(began) < Patience)
            {
                await Task.Delay(Pause, time, cancellation);
            }
        }
    }
}
