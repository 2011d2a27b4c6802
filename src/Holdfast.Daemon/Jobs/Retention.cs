using Holdfast.Adapters.Captures;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs;

/// <summary>Deletes what has expired in a destination: thins what a run has just replaced, and checks everything once an hour.</summary>
internal sealed class Retention(HoldfastConfig config, IStateDb state, Func<string> nextId, TimeProvider time)
{
    /// <summary>The name and kind of its runs in the history.</summary>
    public const string Kind = RunRecord.RetentionKind;

    /// <summary>Why files that the source no longer has are removed.</summary>
    public const string Gone = "not in the source for longer than keep.deleted";

    // In runs that replace more, most files have changed once.
    private const int MaxOperations = 10_000;
    private const long ManyBytes = 50_000_000;
    private static readonly TimeSpan Every = TimeSpan.FromHours(1);
    private static readonly TimeSpan LeastPause = TimeSpan.FromMinutes(1);

    /// <summary>Says what <see cref="AfterAsync"/> has deleted; null for nothing.</summary>
    public string? Deleted { get; private set; }

    /// <summary>Whether the trash of a store contains versions of a backup.</summary>
    public static bool Governs(HoldfastConfig config, string store) =>
        config.Jobs.Any(job => job.KindInfo.KeepsVersions && job.To.Contains(store));

    /// <summary>Whether the store has files that were removed from their source, so that all of their versions are kept.</summary>
    public static bool IsArchive(HoldfastConfig config, string store) =>
        config.Jobs.Any(job => job.KindInfo.RemovesSource && job.To.Contains(store));

    /// <summary>Whether the limits of a trash apply to a store, and not the rules of a backup.</summary>
    public static bool HasTrash(HoldfastConfig config, IStore store) =>
        !IsArchive(config, store.Facts.Name)
        && !(Governs(config, store.Facts.Name) && store.GetCapability<IVersionStore>() is not null);

    /// <summary>Deletes unfinished copies and versions that are too close together, after a run that no command started.</summary>
    /// <returns>Bytes that were freed.</returns>
    public async Task<long> ThinAsync(JobConfig job, RunRecord run, IStore store, CancellationToken cancellation)
    {
        if (
            !job.CopiesFiles
            || run.Trigger is RunTrigger.Command or RunTrigger.Plan
            || run.Tally is { Replaces: 0 } or { Done: > MaxOperations }
        )
            return 0;
        var (plan, expired, freed) = (default(RetentionPlan), new List<Verdict>(), 0L);
        await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
        {
            if (
                outcome
                is not {
                    Operation: { Kind: OperationKind.Replace, Destination.Size: >= VersionSpacing.SmallSize },
                    TrashPath: not null,
                    Written: { IsFile: true } file
                }
            )
                continue;
            plan ??= await RetentionPlan.ReadAsync(config, state, job, store, time, snapshots: 1000, cancellation);
            if (!plan.Rules.MayThin)
                return 0;
            // Its last intact version must stay.
            if (await plan.FindAsync(file.Path, cancellation) is { IsInconsistent: true })
                continue;
            var versions = await plan
                .Deleter.ListAsync(Scope.Of([new ScopeItem(file.Path, false)]), cancellation)
                .TakeLast(4)
                .ToListAsync(cancellation);
            var isUnfinished =
                versions is [var only] && await IsUnfinishedAsync(plan, file, only.Version, cancellation);
            if (
                plan.Planner.PlanChange(await plan.MeasureAsync(versions, cancellation), isUnfinished) is { } verdict
                && (isUnfinished || !await HasLostRowsAsync(store, verdict.Version, versions[^1].Version, cancellation))
            )
                expired.Add(verdict);
        }
        if (expired.Count > 0)
            await plan!.Deleter.WithLockAsync(
                async () => freed = await plan.Deleter.DropAsync(expired.ToAsyncEnumerable(), null, cancellation),
                time,
                cancellation
            );
        return freed;
    }

    /// <summary>Makes versions of the <see cref="MisleadingCopies"/> that a run has left, without waiting for the hour.</summary>
    public async Task ClearAsync(JobConfig job, RunRecord run, IStore store, CancellationToken cancellation)
    {
        if (run.Tally.Gone == 0 || !job.KindInfo.KeepsVersions || !Applies(job, store))
            return;
        var paths = await state
            .Runs.OutcomesAsync(run.Id, cancellation)
            .Where(one => one.Operation is { Kind: OperationKind.Vacate, IsOfDirectory: false })
            .Select(one => one.Operation.Path)
            .Where(MisleadingCopies.MayHave)
            .ToListAsync(cancellation);
        if (paths.Count == 0)
            return;
        var plan = await RetentionPlan.ReadAsync(config, state, job, store, time, snapshots: 1000, cancellation);
        var rows = paths.ToAsyncEnumerable().Select(plan.FindAsync).OfType<BaselineEntry>();
        if (
            plan.Deleter.Own is null
            || await FindMisleadingAsync(plan, rows, cancellation) is not { Count: > 0 } misleading
        )
            return;
        await plan.Deleter.WithLockAsync(
            async () =>
            {
                await using var own = new RetentionRun(state, store.Facts, nextId, time);
                await plan.Deleter.RemoveAsync(misleading, MisleadingCopies.Reason, own, cancellation);
                await own.EndAsync();
            },
            time,
            cancellation
        );
    }

    /// <summary>Says what has expired in a backup, and goes after its next runs; null for nothing.</summary>
    public async Task<string?> PreviewAsync(JobConfig job, IStore store, CancellationToken cancellation)
    {
        if (!job.KindInfo.KeepsVersions || !Applies(job, store))
            return null;
        var plan = await RetentionPlan.ReadAsync(config, state, job, store, time, cancellation);
        if (plan.Deleter.IsUnconfirmed)
            return null;
        var age = await plan.FindDeletedAgeAsync(job.Keep.Deleted, cancellation);
        var count =
            await plan.ListAsync(Scope.All, cancellation)
                .LongCountAsync(one => one is { IsExpired: true, Version.Was: not { IsDirectory: true } }, cancellation)
            + (await plan.ListExpiredGoneAsync(age, "", cancellation)).Count(row => !row.IsDirectory);
        return count == 0 ? null : $"retention would delete {HumanFormat.Of(count, "expired version")}";
    }

    /// <summary>Deletes what has expired, once an hour. A backup records that as a run of its own.</summary>
    /// <param name="job">The job.</param>
    /// <param name="store">Its destination.</param>
    /// <param name="added">Bytes of versions that the last run added. It does not wait once runs have added many.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task AfterAsync(JobConfig job, IStore store, long added, CancellationToken cancellation)
    {
        if (!Applies(job, store))
            return;
        var (now, key) = (time.GetUtcNow(), $"{Kind}/{job.Name}");
        var last = await state.Stores.FindTrashAsync(store.Facts.Uuid, key, cancellation);
        if (last is not null && last.SweptAt <= now)
        {
            // Only these rules let a version expire because newer ones were added.
            var grown = job.Keep is { MayThin: true } or { Last: not null } or { For: null } ? Math.Max(added, 0) : 0;
            var pause =
                grown > ManyBytes && job.Keep.MayThin ? TimeSpan.Zero
                : last.Bytes + grown > ManyBytes ? LeastPause
                : Every;
            if (now - last.SweptAt < pause)
            {
                if (grown > 0)
                    await state.Stores.SaveTrashAsync(
                        store.Facts.Uuid,
                        key,
                        last with
                        {
                            Bytes = last.Bytes + grown,
                        },
                        cancellation
                    );
                return;
            }
        }
        var plan = await RetentionPlan.ReadAsync(config, state, job, store, time, cancellation);
        // Nothing would expire, and the hour should not begin before something can.
        if (plan.Deleter.IsUnconfirmed)
            return;
        // The run that made the store has left nothing to delete, and a second lock takes several round trips.
        var isNew = last is null && store.Facts.MarkerIsNew;
        if (isNew && !await plan.ListAsync(Scope.All, cancellation).AnyAsync(cancellation))
        {
            await state.Stores.SaveTrashAsync(store.Facts.Uuid, key, new KnownTrash(now, 0), cancellation);
            return;
        }
        await plan.Deleter.WithLockAsync(
            async () =>
            {
                await RemoveGoneAsync(job, plan, cancellation);
                await using var run = new RetentionRun(state, store.Facts, nextId, time);
                await plan.Deleter.DropAsync(
                    plan.ListAsync(Scope.All, cancellation).Where(one => one.IsExpired),
                    plan.Planner.IsTrash ? null : run,
                    cancellation
                );
                await run.EndAsync();
                Deleted = run.Summary;
                await plan.Collapses.ReportAsync(job.Name, now, cancellation);
                if (plan.Deleter.Own is { } pair)
                {
                    // A burst is recognized by the two snapshots that follow the pause.
                    var bursts = plan.Planner.Bursts.SelectMany(burst => new[] { burst.Number + 1, burst.Number + 2 });
                    var unneeded = await state.Snapshots.FindUnneededAsync(pair, now.AddDays(-1), cancellation);
                    // Its time holds deleted files, also when it has lost some content.
                    var complete = (await plan.FindLastCompleteAsync(cancellation))?.Number;
                    foreach (var some in unneeded.Except(bursts).Where(number => number != complete).Chunk(1000))
                        await state.Snapshots.ForgetAsync(pair, some, cancellation);
                }
                await state.Stores.SaveTrashAsync(store.Facts.Uuid, key, new KnownTrash(now, 0), cancellation);
            },
            time,
            cancellation
        );
    }

    private static bool Applies(JobConfig job, IStore store) =>
        job.CopiesFiles
        && store.GetCapability<IVersionStore>() is not null
        && store.GetCapability<ITrashStore>() is not null;

    // The catalog learns that they are versions before any is deleted. A new machine would take it for a lost copy.
    private async Task RemoveGoneAsync(JobConfig job, RetentionPlan plan, CancellationToken cancellation)
    {
        await using var run = new RetentionRun(state, plan.Store.Facts, nextId, time);
        if (job.KindInfo.KeepsVersions && plan.Deleter.Own is { } pair)
        {
            var rows = MisleadingCopies
                .Signs.ToAsyncEnumerable()
                .SelectMany(
                    async (sign, token) => (IEnumerable<BaselineEntry>)await state.Versions.GoneAsync(pair, sign, token)
                );
            if (await FindMisleadingAsync(plan, rows, cancellation) is { Count: > 0 } misleading)
                await plan.Deleter.RemoveAsync(misleading, MisleadingCopies.Reason, run, cancellation);
        }
        var age = await plan.FindDeletedAgeAsync(job.Keep.Deleted, cancellation);
        // What could not be removed may be due again at once.
        for (
            IReadOnlyList<BaselineEntry> tried = [];
            await plan.ListGoneAsync(age, 500, cancellation) is var gone
                && gone.ExceptBy(tried.Select(row => row.Path), row => row.Path).Any();
            tried = gone
        )
        {
            if (!await plan.Deleter.RemoveAsync(gone, Gone, run, cancellation))
                break;
        }
        await run.EndAsync();
        await plan.Deleter.WriteCatalogsAsync(time, cancellation);
    }

    private static async Task<List<BaselineEntry>> FindMisleadingAsync(
        RetentionPlan plan,
        IAsyncEnumerable<BaselineEntry> rows,
        CancellationToken cancellation
    ) => await rows.DistinctBy(row => row.Path).Where(new MisleadingCopies(plan).HasAsync).ToListAsync(cancellation);

    // A database keeps its size when rows are deleted.
    private static async Task<bool> HasLostRowsAsync(
        IStore store,
        TrashedVersion version,
        TrashedVersion next,
        CancellationToken cancellation
    )
    {
        try
        {
            return await MeasureAsync(version) is { } before
                && VersionSpacing.IsMassDeletion(before, await MeasureAsync(next) ?? 0);
        }
        // The store is away: the version stays.
        catch (StoreException)
        {
            return true;
        }

        async Task<long?> MeasureAsync(TrashedVersion one)
        {
            await using var reader = await store.GetCapability<IVersionStore>()!.OpenKeptAsync(one.Place, cancellation);
            return DatabaseFiles.UsedBytes(
                await reader.ReadStartAsync(DatabaseFiles.HeaderSize, cancellation),
                one.Was!.Size
            );
        }
    }

    // All of the version must be in the file: dumps and images begin alike, and differ further on.
    private static async Task<bool> IsUnfinishedAsync(
        RetentionPlan plan,
        Entry file,
        TrashedVersion version,
        CancellationToken cancellation
    )
    {
        if (
            version is not { Hash: { } hash, Was: { } was }
            || await plan.FindAsync(file.Path, cancellation) is not { } row
        )
            return false;
        // Only new files are read: a log would be read again after each change.
        var isNew =
            plan.Now.Clock.ToUnixTimeSeconds() - (row.Btime / 1_000_000_000)
            < VersionSpacing.DistanceOf(row.Size).TotalSeconds;
        var current = new FileState(new VersionSpan(row.PlacedAt, 0), row.Size, row.Destination.Mtime);
        if (!isNew || !VersionSpacing.MayBeUnfinished(new FileState(version.Span, was.Size, was.Mtime), current))
            return false;
        try
        {
            await using var reader = await plan.Store.OpenReadAsync(file, cancellation);
            using var hasher = new ContentHasher(hash.Kind);
            var buffer = new byte[256 << 10];
            for (var left = was.Size; left > 0; )
            {
                var block = await reader.ReadAsync(
                    buffer.AsMemory(0, (int)Math.Min(left, buffer.Length)),
                    cancellation
                );
                if (block.IsEnd)
                    return false;
                hasher.Append(buffer.AsSpan(0, block.Length));
                var hole = Math.Min(block.Hole, left - block.Length);
                hasher.AppendHole(hole);
                left -= block.Length + hole;
            }
            return hasher.Finish().Equals(hash);
        }
        // It was changed again, or the store is away: the version stays.
        catch (StoreException)
        {
            return false;
        }
    }
}
