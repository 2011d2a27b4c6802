using System.Globalization;
using System.Runtime.CompilerServices;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// Deletes what a trash no longer has to keep. What was put there within the last day is not deleted to make room, unless somebody approves it: people must have the
/// time to notice a mistake.
/// </summary>
/// <param name="state">Has the times of runs.</param>
/// <param name="store">The store.</param>
/// <param name="trash">Its trash.</param>
/// <param name="now">The time.</param>
/// <param name="part">The part whose trash is cleaned, because only its records here are current; null for all of the store.</param>
internal sealed class TrashCleaner(IStateDb state, IStore store, ITrashStore trash, DateTimeOffset now, SharePart? part = null)
{
    private const int Chunk = 500;
    private static readonly TimeSpan Protected = TimeSpan.FromDays(1);

    // A file that is written to all the time leaves a copy with each run. Nobody has worked with those that were replaced so soon.
    private static readonly TimeSpan Passing = TimeSpan.FromHours(1);

    /// <summary>Deletes expired runs, then the oldest ones until the rest is within a limit.</summary>
    /// <param name="keep">How long a run is kept.</param>
    /// <param name="most">Bytes that the trash may take.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>Bytes that are left.</returns>
    public async Task<long> CleanAsync(TimeSpan keep, long most, CancellationToken cancellation)
    {
        var (runs, held) = await ReadAsync(cancellation);
        var left = runs.Sum(run => run.Bytes);
        return left - await DeleteAsync(runs, held, keep, left - most, cancellation);
    }

    /// <summary>
    /// Lists what can make room: older runs, then short-lived versions of the last day, then the runs of the last day.
    /// </summary>
    public async Task<IReadOnlyList<Reclaimable>> OfferAsync(CancellationToken cancellation)
    {
        var (runs, held) = await ReadAsync(cancellation);
        var recent = runs.Where(IsRecent).Select(run => run.Run).ToHashSet(StringComparer.Ordinal);
        var places = await PassingAsync(held, cancellation).Where(version => recent.Contains(version.Run))
            .Select(version => version.Place).ToHashSetAsync(cancellationToken: cancellation);
        var all = state.Versions.OfStoreAsync(store.Facts.Uuid, cancellation);
        var passing = places.Count == 0 || store.GetCapability<IVersionStore>() is not { } versions ? [] : await versions.OfferAsync(
            all,
            version => places.Contains(version.Place),
            async (chosen, token) => await DropAsync(versions, [.. chosen.Select(one => one.Version!)], token),
            cancellation);
        var counted = passing.ToLookup(one => one.Run, one => one.Frees, StringComparer.Ordinal);
        var files = await all.CountBy(version => version.Run, StringComparer.Ordinal).ToDictionaryAsync(StringComparer.Ordinal, cancellation);
        var chains = await all.Where(VersionDropping.MayBeChained).ToLookupAsync(version => version.Run, version => version.Path, StringComparer.Ordinal, cancellation);
        Reclaim empty = (chosen, token) => EmptyAsync([.. chosen.Select(one => one.Run)], token);
        return [.. runs.Where(run => !IsRecent(run)).Select(Offer), .. passing, .. runs.Where(IsRecent).Select(Offer)];

        Reclaimable Offer(AgedRun run)
        {
            var bytes = Math.Max(0, run.Bytes - counted[run.Run].Sum(room => room.Bytes));
            var inodes = files.GetValueOrDefault(run.Run) - counted[run.Run].Count();
            return new Reclaimable(run.Run, new Room(bytes, inodes), empty) { NeedsApproval = IsRecent(run), Chains = [.. chains[run.Run]] };
        }
    }

    private async ValueTask EmptyAsync(List<string> runs, CancellationToken cancellation)
    {
        foreach (var run in runs) await trash.EmptyTrashAsync(run, cancellation);
        if (runs.Count > 0) await state.Runs.ForgetTrashAsync(runs, cancellation);
    }

    private bool IsRecent(AgedRun run) => run.Since >= now - Protected;

    private async Task<long> DeleteAsync(IReadOnlyList<AgedRun> runs, IReadOnlySet<string> held, TimeSpan keep, long excess, CancellationToken cancellation)
    {
        var freed = 0L;
        var gone = new List<string>();
        foreach (var run in runs)
        {
            var isExpired = run.Since < now - keep;
            var makesRoom = freed < excess && !IsRecent(run);
            if (!isExpired && !makesRoom) break;
            freed += run.Bytes;
            gone.Add(run.Run);
        }
        await EmptyAsync(gone, cancellation);
        return freed < excess ? freed + await DropPassingAsync(held, excess - freed, cancellation) : freed;
    }

    private async Task<long> DropPassingAsync(IReadOnlySet<string> held, long excess, CancellationToken cancellation)
    {
        if (store.GetCapability<IVersionStore>() is not { } versions) return 0;
        var dropped = 0L;
        await foreach (var old in PassingAsync(held, cancellation).Chunk(Chunk).WithCancellation(cancellation))
        {
            dropped += await DropAsync(versions, old, cancellation);
            if (dropped >= excess) break;
        }
        return dropped;
    }

    private async ValueTask<long> DropAsync(IVersionStore versions, TrashedVersion[] old, CancellationToken cancellation)
    {
        var dropped = await versions.DropAsync(old, cancellation);
        await state.Versions.ForgetAsync(old, cancellation);
        return dropped;
    }

    // Of a name that was replaced again and again the last version stays, and those that stood for longer.
    private async IAsyncEnumerable<TrashedVersion> PassingAsync(IReadOnlySet<string> held, [EnumeratorCancellation] CancellationToken cancellation)
    {
        TrashedVersion? before = null;
        await foreach (var version in state.Versions.OfStoreAsync(store.Facts.Uuid, cancellation))
        {
            // The one before is followed by another: it was replaced, and not deleted.
            if (part is { } own && DirectoryParts.Of(version.Path.Bytes, isDirectory: false, own.Count) != own.Number) continue;
            if (before is { Was.IsFile: true } passing && version.Path == passing.Path && !held.Contains(passing.Run) && IsPassing(passing.Span)) yield return passing;
            before = version;
        }
    }

    private static bool IsPassing(VersionSpan span) => span.From > 0 && span.Until - span.From is >= 0 and var stood && stood < (long)Passing.TotalSeconds;

    // The oldest first. A directory that is not backed up yet is only there: no limit applies to it.
    private async Task<(IReadOnlyList<AgedRun> Runs, IReadOnlySet<string> Held)> ReadAsync(CancellationToken cancellation)
    {
        var held = await RemovedDirectories.HeldRunsAsync(store, cancellation);
        TrashedRun[] runs = [.. (await trash.ListTrashAsync(cancellation)).Where(run => !held.Contains(run.Run) && IsOfPart(run.Run))];
        var since = await state.Runs.TrashedAsync(runs, now, cancellation);
        return ([.. runs.Zip(since, (run, moment) => new AgedRun(run.Run, moment, run.Bytes)).OrderBy(run => run.Since).ThenBy(run => run.Run, StringComparer.Ordinal)], held);
    }

    // Ids of runs of parts end with the number of the part. The first part has what is of no part, such as files that an interrupted run left.
    private bool IsOfPart(string run) => part is not { } own
        || (run.Length > 3 && run[^3] == '-' && int.TryParse(run.AsSpan(run.Length - 2), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number == own.Number : own.Number == 1);

    private sealed record AgedRun(string Run, DateTimeOffset Since, long Bytes);
}
