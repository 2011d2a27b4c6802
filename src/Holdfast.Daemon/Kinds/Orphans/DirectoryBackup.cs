using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Kinds.Orphans;

/// <summary>
/// Copies a removed directory from the trash to a store and proves that the copy is complete: what is written is read back, and runs are
/// repeated until one finds nothing more to do.
/// </summary>
internal sealed class DirectoryBackup(HoldfastConfig config, IStateDb state, StoreOpener stores, Func<string> nextId, TimeProvider time)
{
    private const int MaxRuns = 5;
    private const int MaxFindings = 1000;
    private static readonly string[] Incomplete =
        ["conflict", "unlisted", "mount-skipped", "symlink-skipped", "special", "failed", "refused", "catalog", "not-copied"];

    /// <summary>Records the stores that are new. The first removal is weeks later, when their disk may not be mounted.</summary>
    /// <returns>Why one could not be opened; null if all are known.</returns>
    /// <exception cref="JobException">One cannot keep all that the directories have.</exception>
    public async Task<string?> IdentifyAsync(JobConfig job, IStore users, CancellationToken cancellation)
    {
        string? problem = null;
        foreach (var destination in job.To.Except((await state.Stores.ListAsync(cancellation)).Select(known => known.Name)))
        {
            try
            {
                await using var store = await stores.OpenAsync(destination, job, writable: true, cancellation);
                await using var held = await StoreLocking.TryLockAsync(store, cancellation);
                CheckFidelity(job, users, store);
                await state.Stores.SaveAsync(KnownStore.Of(store.Facts, time.GetUtcNow()), cancellation);
            }
            catch (StoreException e) { problem ??= $"nothing can be removed while a store for the copies is missing: {e.Message}"; }
        }
        return problem;
    }

    /// <summary>Checks, before a directory is removed, that the stores for its copies are there, can keep everything and have room.</summary>
    /// <returns>What one lacks of room; null if it fits into all.</returns>
    /// <exception cref="StoreException">One is not there.</exception>
    /// <exception cref="JobException">One cannot keep all that the directories have.</exception>
    public async Task<string?> CheckAsync(JobConfig job, IStore users, long bytes, long entries, CancellationToken cancellation)
    {
        var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
        foreach (var destination in job.To)
        {
            await using var store = await stores.OpenAsync(destination, job, writable: true, cancellation);
            StorePresence.Check(before, store.Facts);
            CheckFidelity(job, users, store);
            var room = store.GetCapability<ICapacityStore>() is { } capacity ? await capacity.CapacityAsync(cancellation) : null;
            if (room is not null && PlanGuard.CheckSpace(bytes, entries, room, job.Guards) is [var refusal, ..]) return $"{destination}: {refusal.Message}";
        }
        return null;
    }

    /// <summary>Copies it.</summary>
    /// <param name="job">The job.</param>
    /// <param name="users">The store that the directory was removed from.</param>
    /// <param name="trash">The trash that has the directory.</param>
    /// <param name="removed">The directory.</param>
    /// <param name="destination">Name of the store.</param>
    /// <param name="progress">Updated meanwhile.</param>
    /// <param name="cancellation">Ends it between two files; the next attempt goes on.</param>
    /// <returns>Why the copy is not complete; null when it is.</returns>
    public async Task<string?> CopyAsync(
        JobConfig job, IStore users, IStore trash, RemovedDirectory removed, string destination, RunProgress progress,
        CancellationToken cancellation)
    {
        var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
        await using var store = await stores.OpenAsync(destination, job, writable: true, cancellation);
        StorePresence.Check(before, store.Facts);
        // The records of the copy are needed until it is complete. After a crash the next attempt finds them here.
        using var place = ScratchDirectory.Make(TemporaryDirectory.Of(config), $"orphans-{removed.Run}-{removed.Inode}-{destination}");
        await using var records = SqliteStateDb.Open(place.Place("state"));
        // A restore of the copy keeps out those whom the directory of all users kept out.
        var top = (await TopAsync(store, cancellation)).ForStore(keepsAcls: false);
        var above = AccessLimit.Below(top, await TopAsync(users, cancellation)) with { Xattrs = null };
        var source = new RelocatedStore(trash, removed.Kept, removed.Copy, above);
        for (var i = 0; i < MaxRuns; i++)
        {
            var run = await new SyncEngine(records, time).RunAsync(Request(job, source, store, removed, top, await StoresBefore.ReadAsync(records.Stores, cancellation), progress), cancellation);
            await state.Stores.SaveAsync(KnownStore.Of(store.Facts, time.GetUtcNow()), cancellation);
            var findings = (await records.Findings.OpenAsync(job.Name, MaxFindings, cancellation)).Select(open => open.Finding);
            if (findings.FirstOrDefault(finding => finding.Severity > Severity.Info && Incomplete.Contains(finding.Code)) is { } missing) return $"{missing.Path}: {missing.Message}";
            if (run.State == RunState.Cancelled) throw new OperationCanceledException(cancellation);
            if (run.State is not (RunState.Succeeded or RunState.Partial)) return run.Message ?? "the copy failed";
            if (run is not { State: RunState.Succeeded, Tally.Touching: 0 }) continue;
            await RecordAsync(records, run, users, store, above with { Path = removed.Copy.Parent }, cancellation);
            await RemovedRecords.WriteAsync(records, run, store, removed.Copy, time, cancellation);
            return null;
        }
        return "files in it keep changing";
    }

    // The directory around the copy is closed in the store, but not for a restore. The top has the names of the owners.
    private static async Task RecordAsync(SqliteStateDb records, RunRecord run, IStore users, IStore store, Entry directory, CancellationToken cancellation)
    {
        var pair = await records.Baselines.OpenPairAsync(run.Job, store.Facts.Uuid, cancellation);
        var row = await records.Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(directory.Path, false)]), cancellation).FirstAsync(cancellation);
        row = row with { Source = row.Source with { Mode = directory.Mode }, Uncopied = row.Uncopied | UncopiedAttributes.OwnerListed };
        List<BaselineChange> changes = [new(TreePath.Root, true, row with { Path = TreePath.Root }), new(row.Path, true, row)];
        await TopRecorder.For(records, pair, users, Selection.All, isFull: true)!.AddAsync(changes, [], cancellation);
        await records.Runs.CommitAsync(run.Id, pair, [], changes, cancellation);
    }

    private static async ValueTask<Entry> TopAsync(IStore store, CancellationToken cancellation)
    {
        if (await store.StatAsync(TreePath.Root, cancellation) is not { } top)
            return new Entry { Path = TreePath.Root, Kind = EntryKind.Directory, Mode = Modes.O700 };
        return store.Facts.Fidelity.Xattrs && store.GetCapability<IMetadataStore>() is { } metadata
            ? await metadata.ReadXattrsAsync(top, cancellation) : top;
    }

    private RunRequest Request(JobConfig job, RelocatedStore source, IStore destination, RemovedDirectory removed, Entry top, StoresBefore before, RunProgress progress) => new()
    {
        Run = new RunRecord { Id = nextId(), Job = job.Name, Kind = job.KindInfo.RecordedName, Source = source.Facts.Name, Destination = destination.Facts.Name, Started = time.GetUtcNow(), WasFull = false },
        Source = source,
        Destination = destination,
        Before = before,
        // The place is this job's own: whatever an interrupted attempt left there is compared by content.
        Planner = new MirrorPlanner(
            new MirrorRules
            {
                IsCopy = true, Conflict = ConflictRule.Overwrite, Check = CheckRule.Strict, Verify = VerifyRule.Readback, Acl = AclRule.Overwrite,
                // The next new account may get the number of the former owner.
                Protecting = new[] { top with { Mode = Modes.O700, Xattrs = null } }.ToLookup(_ => removed.Copy.Parent),
            },
            Fidelity.Common(source.Facts.Fidelity, destination.Facts.Fidelity)),
        Scope = Scope.Of([new ScopeItem(removed.Copy, true)]).WithParents(),
        Guards = new GuardRules { MaxDelete = MassLimit.None, MaxOverwrite = MassLimit.None },
        Verify = VerifyRule.Readback,
        Acl = AclRule.Overwrite,
        DetectsRenames = true,
        Progress = progress,
    };

    private static void CheckFidelity(JobConfig job, IStore users, IStore store)
    {
        if (Lost(users.Facts.Fidelity, store.Facts.Fidelity) is { } lost)
            throw new JobException($"job '{job.Name}': {store.Facts.Name} cannot keep {lost}; choose another store for 'to'");
    }

    private static string? Lost(Fidelity source, Fidelity destination) =>
        source.Owner && !destination.Owner ? "owners" : source.Mode && !destination.Mode ? "modes" : source.Symlinks && !destination.Symlinks ? "symbolic links"
        : source.CaseSensitive && !destination.CaseSensitive ? "names that differ only in case" : null;
}
