using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// Deletes what a backup no longer has to keep: versions that none of its rules keeps, and files that were deleted from the source longer ago
/// than <c>keep.deleted</c> if that is set. It is checked once an hour; deletions are recorded as a run of their own.
/// </summary>
internal sealed class Retention(HoldfastConfig config, IStateDb state, Func<string> nextId, TimeProvider time)
{
    /// <summary>The name and kind of its runs in the history.</summary>
    public const string Kind = "retention";

    private const int Chunk = 500;
    private const string Expired = "no longer kept by any rule";
    private static readonly TimeSpan Every = TimeSpan.FromHours(1);

    /// <summary>Whether the trash of a store contains versions of a backup.</summary>
    public static bool Governs(HoldfastConfig config, string store) => config.Jobs.Any(job => job.KindInfo.KeepsVersions && job.To.Contains(store));

    /// <summary>Whether the store has files that were removed from their source, so that all of their versions are kept.</summary>
    public static bool IsArchive(HoldfastConfig config, string store) => config.Jobs.Any(job => job.KindInfo.RemovesSource && job.To.Contains(store));

    private static string KeyOf(JobConfig job) => job.Part is null ? Kind : $"{Kind}/{job.Name}";

    /// <summary>Checks after a run whether anything can be deleted, at most once an hour.</summary>
    public async Task AfterAsync(JobConfig job, IStore store, CancellationToken cancellation)
    {
        if (!job.KindInfo.KeepsVersions || store.GetCapability<IVersionStore>() is not { } versions || store.GetCapability<ITrashStore>() is not { } trash) return;
        var now = time.GetUtcNow();
        if (await state.Stores.FindTrashAsync(store.Facts.Uuid, KeyOf(job), cancellation) is { } known && now - known.SweptAt is var age && age >= TimeSpan.Zero && age < Every) return;
        await using var held = store.GetCapability<ILockingStore>() is { } locking ? await locking.TryLockAsync(cancellation) : null;
        if (held is null && store.GetCapability<ILockingStore>() is not null) return;
        var pair = await state.Baselines.FindPairAsync(job.Name, store.Facts.Uuid, cancellation);
        // Records restored from the store's catalog are not used before a complete run has compared them with the store.
        if (pair is not null && await state.Catalogs.FindAsync(pair, cancellation) is { IsUnconfirmed: true }) return;
        var passed = await state.Runs.TimeAsync(now, cancellation);
        var run = new RetentionRun(state, store.Facts, nextId, time);
        if (pair is not null) await RemoveStaleLogsAsync(run, pair, store, trash, cancellation);
        if (pair is not null && job.Keep.Deleted is { } longest
            && (await Questions.FindLatestAsync(state, job.Name, store.Facts, cancellation))?.First.Reasons.HasFlag(RunReasons.MaxDelete) != true) await RemoveGoneAsync(run, pair, store, trash, passed.Seconds - (long)longest.TotalSeconds, cancellation);
        await DropAsync(run, versions, ExpiredAsync(job, pair, store.Facts, versions, passed, cancellation), Expired, cancellation);
        await run.EndAsync(cancellation);
        await state.Stores.SaveTrashAsync(store.Facts.Uuid, KeyOf(job), new KnownTrash(now, 0), cancellation);
    }

    /// <summary>Lists the versions that can make room: first those that no rule keeps.</summary>
    /// <param name="job">The job.</param>
    /// <param name="store">Its destination.</param>
    /// <param name="withKept">Whether somebody asked that the others make room too.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<IReadOnlyList<Reclaimable>> OfferAsync(
        JobConfig job, IStore store, bool withKept, CancellationToken cancellation)
    {
        if (store.GetCapability<IVersionStore>() is not { } versions || IsArchive(config, store.Facts.Name)) return [];
        var pair = await state.Baselines.FindPairAsync(job.Name, store.Facts.Uuid, cancellation);
        var isUnconfirmed = pair is not null && await state.Catalogs.FindAsync(pair, cancellation) is { IsUnconfirmed: true };
        var now = await state.Runs.TimeAsync(time.GetUtcNow(), cancellation);
        var expired = !job.KindInfo.KeepsVersions || isUnconfirmed ? [] : await ExpiredAsync(job, pair, store.Facts, versions, now, cancellation)
            .Select(version => version.Place).ToHashSetAsync(cancellationToken: cancellation);
        var offered = expired.Count == 0 ? [] : await ListAsync(IsExpired, Expired);
        if (!withKept) return offered;
        var doubted = await DoubtedAsync(pair, store.Facts, cancellation);
        // The last version of a deleted file is all that is left of it.
        var all = await ListAsync(
            version => IsExpired(version) || (version is { WasDeleted: false, Was.IsFile: true } && !IsDoubted(doubted, version.Span)),
            "deleted to make room");
        return [.. offered, .. all.Where(one => !IsExpired(one.Version!))];

        bool IsExpired(TrashedVersion version) => expired.Contains(version.Place);

        ValueTask<IReadOnlyList<Reclaimable>> ListAsync(Func<TrashedVersion, bool> mayGo, string reason) =>
            versions.OfferAsync(VersionsOf(job, store.Facts, cancellation), mayGo, async (chosen, token) =>
            {
                var run = new RetentionRun(state, store.Facts, nextId, time);
                await DropAsync(run, versions, chosen.Select(one => one.Version!).ToAsyncEnumerable(), reason, token);
                await run.EndAsync(token);
            }, cancellation);
    }

    // Files that the source no longer has keep their places, except these: SQLite would apply the log of an earlier moment to the current copy of its database.
    private async Task RemoveStaleLogsAsync(RetentionRun run, SyncPair pair, IStore store, ITrashStore trash, CancellationToken cancellation)
    {
        foreach (var ending in new byte[][] { [.. DatabaseFiles.Log], [.. DatabaseFiles.Journal], [.. DatabaseFiles.Shared] })
        {
            foreach (var row in await state.Versions.GoneAsync(pair, ending, cancellation))
            {
                if (DatabaseFiles.OwnerOf(row.Path) is not { } database || await FindAsync(pair, database, cancellation) is not { GoneAt: 0 } || !await IsDatabaseAsync(store, database, cancellation)) continue;
                var outcome = await RemoveAsync(run, row, store, trash, "belongs to an earlier state of the database beside it", cancellation);
                await run.CommitAsync(pair, [outcome], [new BaselineChange(row.Path, false, outcome.Kind is OutcomeKind.Failed ? row : null)], cancellation);
            }
        }
    }

    private static async ValueTask<bool> IsDatabaseAsync(IStore store, TreePath path, CancellationToken cancellation) =>
        await store.StatAsync(path, cancellation) is { IsFile: true } file
        && (await FileStart.ReadAsync(store.OpenReadAsync(file, cancellation), DatabaseFiles.Magic.Length, cancellation)).AsSpan().SequenceEqual(DatabaseFiles.Magic);

    // Files that the source no longer has are moved to the trash as versions, to which the rules then apply.
    private async Task RemoveGoneAsync(RetentionRun run, SyncPair pair, IStore store, ITrashStore trash, long before, CancellationToken cancellation)
    {
        while (await state.Versions.GoneAsync(pair, before, Chunk, cancellation) is { Count: > 0 } gone)
        {
            var (outcomes, changes) = (new List<Outcome>(), new List<BaselineChange>());
            // Directories after what is in them.
            foreach (var row in gone.Where(row => !row.IsDirectory).Concat(gone.Where(row => row.IsDirectory).Reverse()))
            {
                var outcome = await RemoveAsync(run, row, store, trash, "not in the source for longer than keep.deleted", cancellation);
                outcomes.Add(outcome);
                // A file that failed is tried again later; one that was changed in the destination is no longer ours.
                changes.Add(new BaselineChange(row.Path, row.IsDirectory, outcome.Kind is OutcomeKind.Failed or OutcomeKind.Skipped ? row with { GoneAt = time.GetUtcNow().ToUnixTimeSeconds() } : null));
            }
            await run.CommitAsync(pair, outcomes, changes, cancellation);
        }
    }

    private static async Task<Outcome> RemoveAsync(RetentionRun run, BaselineEntry row, IStore store, ITrashStore trash, string reason, CancellationToken cancellation)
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
        try
        {
            var there = await store.StatAsync(row.Path, cancellation);
            if (row.IsDirectory && there is { IsDirectory: true })
            {
                await run.IdAsync(cancellation);
                await store.DeleteAsync(there, cancellation);
                return new Outcome(operation with { Destination = there }, OutcomeKind.Done) { Before = there };
            }
            if (there is null || there.Kind != row.Kind || there.Size != row.Size || !store.Facts.Fidelity.SameMtime(there.Mtime, row.Destination.Mtime))
                return new Outcome(operation, OutcomeKind.Changed, "it was changed since it was backed up");
            var trashed = await trash.DiscardAsync(there, await run.IdAsync(cancellation), cancellation);
            return new Outcome(operation with { Destination = there }, OutcomeKind.Done, TrashPath: trashed) { Before = there };
        }
        // Others have files in it, or it has some that are kept for longer.
        catch (PreconditionFailedException e) when (row.IsDirectory) { return new Outcome(operation, OutcomeKind.Skipped, e.Message); }
        catch (PreconditionFailedException e) { return new Outcome(operation, OutcomeKind.Changed, e.Message); }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return new Outcome(operation, OutcomeKind.Failed, e.Message); }
    }

    private async Task DropAsync(
        RetentionRun run, IVersionStore store, IAsyncEnumerable<TrashedVersion> versions, string reason, CancellationToken cancellation)
    {
        await foreach (var old in versions.Chunk(Chunk).WithCancellation(cancellation))
        {
            foreach (var one in old) await store.DropKeptAsync(one.Place, cancellation);
            await state.Versions.ForgetAsync(old, cancellation);
            await run.DroppedAsync(old, reason, cancellation);
        }
    }

    // What is recorded here of other parts may be outdated.
    private IAsyncEnumerable<TrashedVersion> VersionsOf(JobConfig job, StoreFacts store, CancellationToken cancellation) =>
        state.Versions.OfStoreAsync(store.Uuid, cancellation).Where(version =>
            job.Part is not { } part || DirectoryParts.Of(version.Path.Bytes, isDirectory: false, part.Count) == part.Number);

    private async IAsyncEnumerable<TrashedVersion> ExpiredAsync(
        JobConfig job, SyncPair? pair, StoreFacts store, IVersionStore versions, SteadyTime now, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var rules = config.KeepOf(job, store.Name);
        if (!rules.HasRules) yield break;
        var since = await VersionThinning.SinceAsync(state, store, now, cancellation);
        var planner = new RetentionPlanner(rules, now, config.TimeZone);
        var doubted = await DoubtedAsync(pair, store, cancellation);
        var name = new List<TrashedVersion>();
        await foreach (var version in VersionsOf(job, store, cancellation))
        {
            if (name.Count > 0 && name[0].Path != version.Path)
                foreach (var one in await SelectExpiredAsync()) yield return one;
            name.Add(version);
        }
        foreach (var one in await SelectExpiredAsync()) yield return one;

        async Task<List<TrashedVersion>> SelectExpiredAsync()
        {
            var old = new List<TrashedVersion>();
            if (name.Count == 0) return old;
            var keeps = planner.Keeps([.. name.Select(one => one.Span)], rules.Last is not null && await StandsAsync(pair, name[0].Path, cancellation));
            for (var i = 0; i < name.Count; i++) if (!keeps[i] && !IsDoubted(doubted, name[i].Span) && name[i].Was is { IsDirectory: false }) old.Add(name[i]);
            if (rules.MayThin) old.AddRange(await VersionThinning.FindSurplusAsync(versions, name.Where((one, i) => keeps[i] && !IsDoubted(doubted, one.Span)), since, now, cancellation));
            name.Clear();
            return old;
        }
    }

    // Whatever the rules say: while somebody is asked about a mass change, the state from before it stays.
    private async ValueTask<long[]> DoubtedAsync(SyncPair? pair, StoreFacts store, CancellationToken cancellation)
    {
        var questions = pair is null ? [] : await Questions.OpenAsync(state, pair.Job, store.Name, cancellation);
        return [.. questions.Select(question => question.First).Where(first => first.Tally.Done > 0 && first.IsTo(store)).Select(first => first.Started.ToUnixTimeSeconds())];
    }

    private static bool IsDoubted(long[] doubted, VersionSpan span) => Array.Exists(doubted, began => span.From < began && span.Until >= began);

    private async ValueTask<bool> StandsAsync(SyncPair? pair, TreePath path, CancellationToken cancellation) => pair is not null && await FindAsync(pair, path, cancellation) is not null;

    private async ValueTask<BaselineEntry?> FindAsync(SyncPair pair, TreePath path, CancellationToken cancellation)
    {
        await foreach (var row in state.Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(path, false)]), cancellation)) if (!row.IsDirectory) return row;
        return null;
    }
}
