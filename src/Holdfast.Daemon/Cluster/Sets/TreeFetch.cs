using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>The result of a <see cref="TreeFetch"/>.</summary>
/// <param name="Run">The run.</param>
/// <param name="Kept">The files that the store has with another content.</param>
/// <param name="Unprivileged">The files that lack their privileges.</param>
internal sealed record FetchedTree(RunRecord Run, IReadOnlyList<TreePath> Kept, IReadOnlyList<TreePath> Unprivileged);

/// <summary>Copies the files that a store lacks from the copy of a lost tree.</summary>
internal sealed class TreeFetch(HoldfastConfig config, StoreOpener stores, Func<string> newRun, TimeProvider time)
{
    private const string Name = "fetch";

    /// <exception cref="StoreException">The copy cannot be read, or the store cannot be written.</exception>
    public async Task<FetchedTree> RunAsync(
        IStore source,
        StoreConfig place,
        Action<RunRecord, RunProgress>? begun,
        CancellationToken cancellation
    )
    {
        await using var store = await stores.OpenAsync(place.Name, null, writable: true, cancellation);
        // With the records of an earlier attempt, files that this machine has deleted or changed since would be replaced.
        var above = Path.Combine(config.StateDirectory, "cluster");
        PrivateTree.RemoveIfThere(above, Name);
        var doubts = new DoubtfulFiles(config.StateDirectory, place.Share!);
        doubts.Begin("they were fetched from a copy");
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
                DetectsRenames = true,
                Before = await StoresBefore.ReadAsync(scratch.Stores, cancellation),
                Planner = new MirrorPlanner(
                    new MirrorRules { IsCopy = true, Conflict = ConflictRule.Keep },
                    Fidelity.Common(source.Facts.Fidelity, store.Facts.Fidelity)
                ),
                Guards = new GuardRules { AllowsEmptySource = true, MinFreePercent = place.MinFree },
            };
            begun?.Invoke(request.Run, request.Progress);
            var run = await new SyncEngine(scratch, time).RunAsync(request, cancellation);
            cancellation.ThrowIfCancellationRequested();
            var findings = await scratch.Findings.OpenAsync(Name, int.MaxValue, cancellation);
            return new(
                run,
                [.. findings.Where(one => one.Finding.Code == Finding.Conflict).Select(one => one.Finding.Path)],
                await FindUnprivilegedAsync(scratch, store, cancellation)
            );
        }
        finally
        {
            doubts.End(isComplete: false);
            PrivateTree.RemoveIfThere(above, Name);
        }
    }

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
}
