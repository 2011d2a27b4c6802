using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// Removes versions right after the daemon made them, when files change all the time: unfinished copies, and versions that are too close together. Versions that
/// runs started by a command made are only thinned by <see cref="Retention"/>.
/// </summary>
internal sealed class VersionThinning(HoldfastConfig config, IStateDb state, TimeProvider time)
{
    // In runs that replace more, most files have changed once.
    private const int MaxOperations = 10_000;
    private const int BufferLength = 256 << 10;
    private const long NanosecondsPerSecond = 1_000_000_000;

    // No job can have this name.
    private const string SinceKey = "thinning since";

    /// <summary>
    /// Since when versions in a store may be thinned, as <see cref="SteadyTime.Seconds"/>. Earlier releases promised to keep all versions for 30 days, which holds
    /// for those they made.
    /// </summary>
    public static async ValueTask<long> SinceAsync(IStateDb state, StoreFacts store, SteadyTime now, CancellationToken cancellation)
    {
        if (await state.Stores.FindTrashAsync(store.Uuid, SinceKey, cancellation) is { } known) return known.Bytes;
        await state.Stores.SaveTrashAsync(store.Uuid, SinceKey, new KnownTrash(now.Clock, now.Seconds), cancellation);
        return now.Seconds;
    }

    /// <summary>Versions of one file that are too many.</summary>
    /// <param name="store">The store that has them.</param>
    /// <param name="versions">Its versions, the oldest first.</param>
    /// <param name="since">Since when versions may be thinned.</param>
    /// <param name="now">The present moment.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async ValueTask<IEnumerable<TrashedVersion>> FindSurplusAsync(IVersionStore store, IEnumerable<TrashedVersion> versions, long since, SteadyTime now, CancellationToken cancellation)
    {
        TrashedVersion[] thinnable = [.. versions.Where(version => MayThin(version, since))];
        FileState[] states = [.. thinnable.Select(StateOf)];
        if (!VersionSpacing.AreTooMany(states)) return [];
        for (var i = 0; i < states.Length; i++) states[i] = states[i] with { Stored = await store.MeasureKeptAsync(thinnable[i].Place, cancellation) };
        var keeps = VersionSpacing.Thin(states, now.Seconds);
        return thinnable.Where((_, i) => !keeps[i]);
    }

    private static bool MayThin(TrashedVersion version, long since) => version.Span.Steady >= since && version.Was is { IsFile: true };

    private static FileState StateOf(TrashedVersion version) => new(version.Span, version.Was?.Size ?? 0, version.Was?.Mtime ?? 0) { WasDeleted = version.WasDeleted };

    /// <summary>Removes what is dispensable after a run.</summary>
    /// <returns>Bytes that were freed.</returns>
    public async Task<long> AfterAsync(JobConfig job, RunRecord run, IStore store, CancellationToken cancellation)
    {
        if (!job.WritesDestinations || store.GetCapability<IVersionStore>() is not { } kept) return 0;
        var now = await state.Runs.TimeAsync(time.GetUtcNow(), cancellation);
        var since = await SinceAsync(state, store.Facts, now, cancellation);
        if (!config.KeepOf(job, store.Facts.Name).MayThin) return 0;
        if (run.Trigger is RunTrigger.Command or RunTrigger.Plan || run.Tally.Replaces == 0 || run.Tally.Done > MaxOperations) return 0;
        if (await state.Baselines.FindPairAsync(job.Name, store.Facts.Uuid, cancellation) is not { } pair) return 0;
        // While somebody is asked about a mass change, the states from before it stay.
        if (await Questions.FindLatestAsync(state, job.Name, store.Facts, cancellation) is not null) return 0;
        var dispensable = new List<TrashedVersion>();
        await foreach (var outcome in state.Runs.OutcomesAsync(run.Id, cancellation))
        {
            if (outcome is { Operation.Kind: OperationKind.Replace, TrashPath: not null, Written: { IsFile: true } written } && outcome.Operation.Destination is { IsFile: true, Size: >= VersionSpacing.SmallSize })
                dispensable.AddRange(await FindAsync(pair, store, kept, written, since, now, cancellation));
        }
        if (dispensable.Count == 0) return 0;
        await using var held = store.GetCapability<ILockingStore>() is { } locking ? await locking.TryLockAsync(cancellation) : null;
        if (held is null && store.GetCapability<ILockingStore>() is not null) return 0;
        var freed = await kept.DropAsync(dispensable, cancellation);
        await state.Versions.ForgetAsync(dispensable, cancellation);
        return freed;
    }

    private async Task<IEnumerable<TrashedVersion>> FindAsync(SyncPair pair, IStore store, IVersionStore kept, Entry written, long since, SteadyTime now, CancellationToken cancellation)
    {
        var scope = Scope.Of([new ScopeItem(written.Path, false)]);
        var row = await state.Baselines.ReadAsync(pair, scope, cancellation).FirstOrDefaultAsync(row => row.Kind == EntryKind.File, cancellation);
        var versions = await state.Versions.OfStoreAsync(store.Facts.Uuid, scope, cancellation).Where(version => MayThin(version, since)).ToListAsync(cancellation);
        if (row is null || versions.Count == 0) return [];
        var newest = StateOf(versions[^1]);
        var current = new FileState(new VersionSpan(row.PlacedAt, 0), row.Size, row.Destination.Mtime);
        // The check reads the file, so it is limited to new ones: a log would be read again after each change.
        var isNew = now.Clock.ToUnixTimeSeconds() - (row.Btime / NanosecondsPerSecond)
            < VersionSpacing.DistanceOf(row.Size).TotalSeconds;
        if (isNew && versions.Count == 1 && VersionSpacing.MayBeUnfinished(newest, current)
            && await BeginsWithAsync(store, written, versions[0], cancellation)) return versions;
        // The newest version stays until the next change: it is the way back from the last one.
        if (versions.Count > 1 && VersionSpacing.IsBetweenQuickChanges(StateOf(versions[^2]), newest)) return [versions[^2]];
        return await FindSurplusAsync(kept, versions, since, now, cancellation);
    }

    // All of the version must be in the file: dumps and images begin alike, and differ further on.
    private static async ValueTask<bool> BeginsWithAsync(
        IStore store, Entry current, TrashedVersion version, CancellationToken cancellation)
    {
        if (version.Hash is not { } hash) return false;
        try
        {
            await using var reader = await store.OpenReadAsync(current, cancellation);
            using var hasher = new ContentHasher(hash.Kind);
            var buffer = new byte[BufferLength];
            for (var left = version.Was!.Size; left > 0;)
            {
                var block = await reader.ReadAsync(buffer.AsMemory(0, (int)Math.Min(left, BufferLength)), cancellation);
                if (block.IsEnd) return false;
                hasher.Append(buffer.AsSpan(0, block.Length));
                var hole = Math.Min(block.Hole, left - block.Length);
                hasher.AppendHole(hole);
                left -= block.Length + hole;
            }
            return hasher.Finish().Equals(hash);
        }
        // It was changed again, or the store is away: the version stays.
        catch (StoreException) { return false; }
    }
}
