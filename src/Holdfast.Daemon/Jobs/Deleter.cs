using System.Runtime.CompilerServices;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.Engine.Transferring;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// The only place that deletes versions, trash and the copies of deleted files. It checks what holds them whatever the
/// rules say: pins, archives, open questions, unconfirmed catalogs, inherited rules, and the parts of other nodes.
/// Deleting needs the store's lock.
/// </summary>
internal sealed class Deleter(IStateDb state, IStore store, JobConfig job)
{
    private const int Chunk = 500;
    private const int MaxFindings = 10_000;
    private readonly List<(RunRecord Run, RetentionReason Reason)> _questions = [];

    // What was in place until then may belong to a snapshot whose pin was lost with a damaged catalog,
    // or was kept under rules that the configuration no longer has.
    private long _heldUntil = long.MinValue;

    /// <summary>Whether it has deleted something, which the catalogs of the store must learn.</summary>
    public bool HasDeleted { get; private set; }

    /// <summary>Whether records are from a catalog, and no complete run has compared them with the store.</summary>
    public bool IsUnconfirmed { get; private set; }

    /// <summary>Whether a catalog had rules that no configured ones have replaced yet.</summary>
    public bool HasInheritedRules { get; private set; }

    /// <summary>The records of all jobs that write to the store.</summary>
    public List<SyncPair> Pairs { get; } = [];

    /// <summary>The pairs of backups that no longer write to the store.</summary>
    public List<SyncPair> Former { get; } = [];

    /// <summary>The records of the job, if the files that its source no longer has may be removed now.</summary>
    public SyncPair? Own { get; private set; }

    /// <summary>Reads what holds the versions of a store. The first of the jobs that write to it deletes.</summary>
    public static async Task<Deleter> OpenAsync(
        IStateDb state,
        IStore store,
        IReadOnlyList<JobConfig> jobs,
        CancellationToken cancellation
    )
    {
        var deleter = new Deleter(state, store, jobs[0]);
        foreach (var writer in jobs)
        {
            if (await state.Baselines.FindPairAsync(writer.Name, store.Facts.Uuid, cancellation) is not { } pair)
                continue;
            deleter.Pairs.Add(pair);
            var catalog = await state.Catalogs.FindAsync(pair, cancellation);
            deleter.IsUnconfirmed |= catalog is { IsUnconfirmed: true };
            if (writer.RecordsRules && catalog?.InheritedAt is { } inherited)
                (deleter.HasInheritedRules, deleter._heldUntil) = (true, Math.Max(deleter._heldUntil, inherited));
            if (writer.HasPins && await state.Snapshots.FindUnknownPinsAsync(pair, cancellation) is { } until)
                deleter._heldUntil = Math.Max(deleter._heldUntil, until.ToUnixTimeSeconds());
            var open = await Questions.OpenAsync(state, writer.Name, store.Facts.Name, cancellation);
            var asked = open.Where(one => one.HasSaved && one.First.IsTo(store.Facts))
                .Select(one => one.First)
                .ToList();
            // Other jobs hold back what they ask about, and the answer may need the room of their trash.
            var reason = writer.KindInfo.KeepsVersions ? RetentionReason.Question : RetentionReason.Kept;
            deleter._questions.AddRange(asked.Select(run => (run, reason)));
            if (
                writer == jobs[0]
                && !deleter.IsUnconfirmed
                && !asked.Exists(run => run.Reasons.HasFlag(RunReasons.MaxDelete))
                && !await HasDamagedDatabaseAsync(state, writer, store, cancellation)
            )
                deleter.Own = pair;
        }
        var copies = store.Facts is { Division: null, IsRepository: false }
            ? await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation)
            : [];
        foreach (
            var copy in copies
                .Where(one => one.Kind == "backup")
                .ExceptBy(deleter.Pairs.Select(pair => pair.Id), one => one.Pair.Id)
        )
        {
            deleter.Former.Add(copy.Pair);
            if (await Questions.FindMassChangeAsync(state, copy.Pair.Job, store.Facts, cancellation) is { } asked)
                deleter._questions.Add((asked, RetentionReason.Question));
        }
        return deleter;
    }

    // After a rename, its last intact copy counts as a deleted file.
    private static async Task<bool> HasDamagedDatabaseAsync(
        IStateDb state,
        JobConfig writer,
        IStore store,
        CancellationToken cancellation
    )
    {
        var warnings = new FindingFilter { Job = writer.Name, MinSeverity = Severity.Warning };
        return (await state.Findings.ListAsync(warnings, MaxFindings, cancellation)).Any(known =>
            known is { Finding.Code: Finding.DamagedDatabase, Mark: null } && known.Finding.Store == store.Facts.Name
        );
    }

    /// <summary>Does something with the store's lock; nothing if the store is in use, or is another installation's.</summary>
    /// <remarks>What was deleted is written to the catalogs, or a new machine would offer snapshots that are gone.</remarks>
    public async Task WithLockAsync(Func<Task> work, TimeProvider time, CancellationToken cancellation)
    {
        // Runs that copy files have checked that the store is ours.
        if (!job.CopiesFiles && await StoreWriter.IsOthersAsync(state, store, cancellation))
            return;
        await using var held = await StoreLocking.TryLockAsync(store, cancellation);
        if (held is null)
            return;
        await work();
        await WriteCatalogsAsync(time, cancellation);
    }

    /// <summary>Writes what was deleted so far to the catalogs. It needs the store's lock.</summary>
    public async Task WriteCatalogsAsync(TimeProvider time, CancellationToken cancellation)
    {
        // The catalogs of other parts belong to the nodes that have their leases.
        if (!HasDeleted || store.Facts.Division is not null)
            return;
        try
        {
            await new CatalogKeeper(state, time).WriteAllAsync(store, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.Full)
        {
            // Deleting must go on in a full store. The next run writes the catalog, or reports that it cannot.
        }
    }

    /// <summary>Versions with what holds them, by path and the oldest first. Records of other parts may be outdated.</summary>
    public IAsyncEnumerable<Verdict> ListAsync(Scope scope, CancellationToken cancellation) =>
        CheckAsync(
            state
                .Versions.OfStoreAsync(store.Facts.Uuid, scope, cancellation)
                .Where(one =>
                    job.Part is not { } part || DirectoryParts.Of(one.Path.Bytes, false, part.Count) == part.Number
                )
                .Select(version => new Verdict(version, RetentionReason.None)),
            cancellation
        );

    /// <summary>Adds to versions what holds them.</summary>
    public async IAsyncEnumerable<Verdict> CheckAsync(
        IAsyncEnumerable<Verdict> versions,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await foreach (var chunk in versions.Chunk(Chunk).WithCancellation(cancellation))
        {
            var pinned = await state.Snapshots.FindPinnedAsync(
                store.Facts.Uuid,
                [.. chunk.Select(one => one.Version)],
                cancellation
            );
            foreach (var one in chunk)
            {
                var span = one.Version.Span;
                var held =
                    pinned.Contains(one.Version) ? RetentionReason.Pinned
                    : one.Version is { WasArchived: true, WasDamaged: false } ? RetentionReason.Archived
                    : job.AwaitsMerging?.Invoke(one.Version) == true ? RetentionReason.Unmerged
                    : span.From <= _heldUntil ? RetentionReason.Question
                    : IsUnconfirmed ? RetentionReason.Unconfirmed
                    : RetentionReason.None;
                yield return _questions
                    .Where(asked => Questions.Holds(asked.Run, span))
                    .Aggregate(one.With(held), (all, asked) => all.With(asked.Reason));
            }
        }
    }

    /// <summary>Whether something holds a snapshot of a repository, which was the newest for some time.</summary>
    public bool IsHeld(Snapshot snapshot, VersionSpan span) =>
        snapshot.IsPinned || span.From <= _heldUntil || _questions.Exists(asked => Questions.Holds(asked.Run, span));

    /// <summary>Deletes snapshots of a repository, unless something holds them.</summary>
    public async Task ForgetAsync(
        SyncPair pair,
        IEnumerable<(Snapshot Snapshot, VersionSpan Span)> expired,
        CancellationToken cancellation
    )
    {
        var free = expired.Where(one => !IsHeld(one.Snapshot, one.Span));
        await store
            .GetCapability<IRepository>()!
            .ForgetAsync(
                state,
                pair,
                [.. free.Select(one => one.Snapshot.Number)],
                job.Keep.Deleted is null,
                cancellation
            );
    }

    /// <summary>Deletes the snapshot in which a repository has kept deleted files, unless something holds them.</summary>
    public async Task ForgetDeletedFilesAsync(CancellationToken cancellation)
    {
        if (Own is { } pair && _heldUntil == long.MinValue)
            await store.GetCapability<IRepository>()!.ForgetDeletedFilesAsync(state, pair, cancellation);
    }

    /// <summary>The runs in the trash, the oldest first. Directories of users that are not backed up yet are left out.</summary>
    public async Task<IReadOnlyList<TrashedRun>> ListTrashAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        var held = await RemovedDirectories.HeldRunsAsync(store, cancellation);
        var all = await store.GetCapability<ITrashStore>()!.ListTrashAsync(cancellation);
        TrashedRun[] runs = [.. all.Where(run => !held.Contains(run.Run) && IsOfPart(run.Run))];
        var since = await state.Runs.TrashedAsync(runs, now, cancellation);
        return
        [
            .. runs.Select((run, i) => run with { Since = since[i] })
                // Their versions may have no records.
                .Where(run => run.Since.ToUnixTimeSeconds() > _heldUntil)
                .OrderBy(run => run.Since)
                .ThenBy(run => run.Run, StringComparer.Ordinal),
        ];
    }

    /// <summary>Deletes versions, unless they are protected by now, and records that in a run if there is one.</summary>
    /// <returns>Bytes that were freed.</returns>
    public async Task<long> DropAsync(
        IAsyncEnumerable<Verdict> versions,
        RetentionRun? run,
        CancellationToken cancellation
    )
    {
        if (store.GetCapability<IVersionStore>() is not { } kept)
            return 0;
        var freed = 0L;
        await foreach (var chunk in CheckAsync(versions, cancellation).Where(one => !one.IsProtected).Chunk(Chunk))
        {
            TrashedVersion[] old = [.. chunk.Select(one => one.Version)];
            await Parallel.ForEachAsync(
                old,
                new ParallelOptions { MaxDegreeOfParallelism = kept.ParallelDrops, CancellationToken = cancellation },
                async (version, token) =>
                {
                    var size = await kept.MeasureKeptAsync(version.Place, token) ?? version.Was?.Size ?? 0;
                    await kept.DropKeptAsync(version.Place, token);
                    Interlocked.Add(ref freed, size);
                }
            );
            await state.Versions.ForgetAsync(old, cancellation);
            HasDeleted = true;
            if (run is not null)
                await run.DroppedAsync(chunk, cancellation);
        }
        return freed;
    }

    /// <summary>Deletes the trash of runs, except for protected versions.</summary>
    public async Task EmptyAsync(IReadOnlyList<string> runs, CancellationToken cancellation)
    {
        if (runs.Count == 0)
            return;
        var all = ListAsync(Scope.All, cancellation);
        var partly = await all.Where(one => one.IsProtected)
            .Select(one => one.Version.Run)
            .ToHashSetAsync(null, cancellation);
        partly.IntersectWith(runs);
        if (partly.Count > 0)
            await DropAsync(
                all.Where(one => partly.Contains(one.Version.Run) && one.Version.Was is { IsDirectory: false }),
                null,
                cancellation
            );
        string[] whole = [.. runs.Except(partly)];
        foreach (var run in whole)
            await store.GetCapability<ITrashStore>()!.EmptyTrashAsync(run, cancellation);
        await state.Runs.ForgetTrashAsync(whole, cancellation);
        HasDeleted |= whole.Length > 0;
    }

    /// <summary>Moves files that the source no longer has to the trash, where they are versions like others.</summary>
    /// <returns>False if the store is too full for that.</returns>
    public async Task<bool> RemoveAsync(
        IReadOnlyList<BaselineEntry> gone,
        string reason,
        RetentionRun run,
        CancellationToken cancellation
    )
    {
        var planned = new List<Outcome>();
        // Directories after what is in them.
        foreach (var row in gone.Where(row => !row.IsDirectory).Concat(gone.Where(row => row.IsDirectory).Reverse()))
        {
            var operation = new Operation
            {
                Seq = run.Next(),
                Kind = row.IsDirectory ? OperationKind.RemoveDirectory : OperationKind.Remove,
                Path = row.Path,
                Baseline = row,
                Destination = row.AsSeen(row.Destination),
                Reason = reason,
            };
            planned.Add(await TryAsync(operation, ExamineAsync, cancellation));
        }
        var id = await run.OpenAsync(Own!, [.. planned.Where(IsPlanned).Select(one => one.Operation)], cancellation);
        var (outcomes, changes) = (new List<Outcome>(), new List<BaselineChange>());
        foreach (var one in planned)
        {
            outcomes.Add(IsPlanned(one) ? await TryAsync(one.Operation, DiscardAsync, cancellation) : one);
            if (outcomes[^1].IsLacking)
                break;
            // What failed is tried again later. What was changed in the destination is no longer ours.
            var (row, stays) = (
                one.Operation.Baseline!,
                outcomes[^1].Kind is OutcomeKind.Failed or OutcomeKind.Skipped
            );
            changes.Add(
                new(row.Path, row.IsDirectory, stays ? row with { GoneAt = run.Now.ToUnixTimeSeconds() } : null)
            );
        }
        await run.CloseAsync(Own!, outcomes, changes);
        HasDeleted = true;
        return !outcomes[^1].IsLacking;

        static bool IsPlanned(Outcome outcome) => outcome.Kind == OutcomeKind.Planned;

        async Task<Outcome> DiscardAsync(Operation operation, CancellationToken token)
        {
            var there = operation.Destination!;
            var done = new Outcome(operation, OutcomeKind.Done) { Before = there };
            if (!there.IsDirectory)
                return done with
                {
                    TrashPath = await store.GetCapability<ITrashStore>()!.DiscardAsync(there, id, token),
                };
            await store.DeleteAsync(there, token);
            return done;
        }
    }

    /// <summary>Deletes what the plan of a purge lists, whatever holds it. Somebody has approved that.</summary>
    public async Task PurgeAsync(PurgePlan plan, TimeProvider time, CancellationToken cancellation)
    {
        if (store.GetCapability<IInterruptedStore>() is { } interrupted)
            await interrupted.DropPartialFilesAsync(cancellation);
        if (store.GetCapability<IRepository>() is { } repository)
            await repository.PurgeAsync(state, plan.Saved, cancellation);
        // First, because an interrupted purge is planned again from the files of such a copy.
        if (plan.IsOfRemoved)
            await RemovedRecords.PurgeAsync(store, plan.Path, time, cancellation);
        foreach (var place in plan.Places)
            await store.GetCapability<IVersionStore>()!.DropKeptAsync(place, cancellation);
        // Directories after what is in them. One that has files of others stays.
        foreach (var (path, kind) in Enumerable.Reverse(plan.Copies))
        {
            if (await store.StatAsync(path, cancellation) is not { } there || there.Kind != kind)
                continue;
            try
            {
                await store.DeleteAsync(there, cancellation);
            }
            catch (PreconditionFailedException) when (there.IsDirectory)
            {
                continue;
            }
        }
        foreach (var removal in plan.Removals)
            await RemovedDirectories.DeleteAsync(store, removal, cancellation);
        if (store.GetCapability<ICapacityStore>() is { } room)
            await room.ReleaseSpareAsync(cancellation);
        // Last, so that a purge that was interrupted can be planned again.
        await state.Snapshots.PurgeAsync(store.Facts.Uuid, plan.Path, cancellation, plan.Only);
    }

    // A removal is planned only for the recorded copy.
    private async Task<Outcome> ExamineAsync(Operation operation, CancellationToken cancellation)
    {
        var row = operation.Baseline!;
        var there = await store.StatAsync(row.Path, cancellation);
        const string Changed = "it was changed since it was backed up";
        if (there?.Kind != row.Kind || (!row.IsDirectory && there.Size != row.Size))
            return new Outcome(operation, OutcomeKind.Changed, Changed);
        // Snapshots may need it, and only its content tells whether it is still the recorded copy.
        var isRetimed = !row.IsDirectory && !store.Facts.Fidelity.SameMtime(there.Mtime, row.Destination.Mtime);
        if (isRetimed && (row.IsDamaged || !await HasContentAsync(there, row, cancellation)))
            return new Outcome(operation, OutcomeKind.Changed, Changed);
        // In a backup that was copied to another disk it has another inode, and must keep its hash as a version.
        return new Outcome(
            operation with
            {
                Destination = there,
                Baseline = row with { Destination = Stamp.Of(there) },
            },
            OutcomeKind.Planned
        );
    }

    private static async Task<Outcome> TryAsync(
        Operation operation,
        Func<Operation, CancellationToken, Task<Outcome>> step,
        CancellationToken cancellation
    )
    {
        try
        {
            return await step(operation, cancellation);
        }
        catch (PreconditionFailedException e)
        {
            // A directory has files of others, or some that are kept for longer.
            return new Outcome(
                operation,
                operation.IsOfDirectory ? OutcomeKind.Skipped : OutcomeKind.Changed,
                e.Message
            );
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return new Outcome(operation, OutcomeKind.Failed, e.Message) { IsLacking = e.Fault == StoreFault.Full };
        }
    }

    private async Task<bool> HasContentAsync(Entry there, BaselineEntry row, CancellationToken cancellation) =>
        there.IsFile
            ? row.Hash is { } hash
                && hash.Equals(
                    (await ContentComparer.HashAsync(store, there, hash.Kind, new RunProgress(), cancellation)).Hash
                )
            : there.Target.Span.SequenceEqual(row.Target.Span);

    // Ids of runs of parts end with the number of the part. The first part has what is of no part.
    private bool IsOfPart(string run) =>
        job.Part is not { } own
        || own.Number
            == (run is [_, .., '-', >= '0' and <= '9', >= '0' and <= '9'] ? ((run[^2] - '0') * 10) + run[^1] - '0' : 1);
}
