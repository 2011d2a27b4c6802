using System.Runtime.CompilerServices;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Archiving;

/// <summary>
/// Compares archives with what a copy had when its files came from their origin. The copy has been on its disk for weeks since: if it was damaged there, so are the
/// archives, and only other copies are still good.
/// </summary>
/// <param name="state">The records.</param>
/// <param name="held">The copy.</param>
/// <param name="copy">Its files.</param>
/// <param name="archives">The archives.</param>
internal sealed class CopyComparison(IStateDb state, HeldCopy held, IStore copy, IReadOnlyList<ArchiveReadback> archives)
{
    private const string Again = "the next run archives it again";

    /// <summary>Reads everything back.</summary>
    /// <returns>What is wrong with some of the files; null when all archives have all of them.</returns>
    /// <exception cref="StoreException">A store cannot be read.</exception>
    public async Task<CopyObstacle?> RunAsync(RunRecord run, CancellationToken cancellation)
    {
        if (await state.Baselines.FindPairAsync(held.Rule, copy.Facts.Uuid, cancellation) is not { } pair) return Damaged("nothing is recorded of its files");
        CopyObstacle? found = null;
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = archives.Max(archive => archive.Readers), CancellationToken = cancellation };
        // All are read, so that one more run repairs all of them.
        await Parallel.ForEachAsync(ListAsync(pair, cancellation), parallel, async (one, token) =>
        {
            if (await CompareAsync(run, one.Entry, one.Row, token) is { } obstacle) Interlocked.CompareExchange(ref found, obstacle, null);
        });
        return found;
    }

    private async ValueTask<CopyObstacle?> CompareAsync(RunRecord run, Entry? entry, BaselineEntry? row, CancellationToken cancellation)
    {
        if (entry is null) return row is { IsDirectory: false, GoneAt: 0 } ? Damaged($"{row.Path} is missing") : null;
        if (entry.Unlisted is { } trouble) return Damaged($"{entry.Path} cannot be listed: {trouble}");
        if (entry.Kind == EntryKind.Symlink) return await CompareLinkAsync(entry, cancellation);
        if (!entry.IsFile) return null;
        if ((row?.Hash ?? await ArchiveReadback.HashAsync(copy, entry, HashKind.Sha256)) is not { } hash) return Damaged($"{entry.Path} cannot be read");
        CopyObstacle? found = null;
        foreach (var archive in archives)
        {
            if (await archive.CheckAsync(run, entry.Path, hash, cancellation) is not { } difference) continue;
            if (!hash.Equals(await ArchiveReadback.HashAsync(copy, entry, hash.Kind))) return Damaged($"{entry.Path} has changed since it was copied");
            found ??= new CopyObstacle($"{entry.Path} {difference} in {archive.Store.Facts.Name}", Again);
        }
        return found;
    }

    private async ValueTask<CopyObstacle?> CompareLinkAsync(Entry link, CancellationToken cancellation)
    {
        foreach (var archive in archives)
        {
            if (await archive.Store.StatAsync(link.Path, cancellation) is not { Kind: EntryKind.Symlink } there || !there.Target.Span.SequenceEqual(link.Target.Span))
                return new CopyObstacle($"the link {link.Path} is missing in {archive.Store.Facts.Name}", "archive to a store that keeps links");
        }
        return null;
    }

    private CopyObstacle Damaged(string what) =>
        new($"in the copy in {held.Store}, {what}", $"restore it from another copy into {held.Directory} of {held.Store}; see: holdfast cluster nodes");

    // Both come in canonical order.
    private async IAsyncEnumerable<(Entry? Entry, BaselineEntry? Row)> ListAsync(SyncPair pair, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var rows = state.Baselines.ReadAsync(pair, Scope.All, cancellation)
            .Where(row => row.Kind != EntryKind.Special).GetAsyncEnumerator(cancellation);
        var hasRow = await rows.MoveNextAsync();
        await foreach (var entry in copy.ListAsync(new ListRequest(Scope.All, FilterSet.Empty), cancellation))
        {
            for (; hasRow && Compare(rows.Current, entry) < 0; hasRow = await rows.MoveNextAsync()) yield return (null, rows.Current);
            var row = hasRow && Compare(rows.Current, entry) == 0 ? rows.Current : null;
            yield return (entry, row);
            if (row is not null) hasRow = await rows.MoveNextAsync();
        }
        for (; hasRow; hasRow = await rows.MoveNextAsync()) yield return (null, rows.Current);
    }

    private static int Compare(BaselineEntry row, Entry entry) => CanonicalOrder.Compare(row.Path.Bytes, row.IsDirectory, entry.Path.Bytes, entry.IsDirectory);
}

/// <summary>Why a copy is not archived, or not removed.</summary>
/// <param name="Cause">What is wrong.</param>
/// <param name="Remedy">What helps.</param>
internal sealed record CopyObstacle(string Cause, string Remedy);
