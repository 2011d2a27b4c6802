using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Looks for changes that no watcher reports: through memory maps, through other hard links, and by other machines.
/// Small files are saved with the reported changes. The next full scan saves the others, and snapshots until then are not exact.
/// </summary>
internal static class UnreportedChanges
{
    // Examining a larger source would delay the next changes as much as a full scan does.
    private const int MaxExamined = 2000;

    // A larger file that is written through a memory map would be copied by each run.
    private const long MaxAddedSize = 1_000_000;

    /// <summary>Adds the small files among them to the scope of a run, unless other changes wait or have failed.</summary>
    public static async Task<Scope> WidenAsync(
        IStateDb state,
        RunRequest request,
        SyncPair? pair,
        CancellationToken cancellation
    )
    {
        if (
            request is not { Scope.Items: { } items, IsBehind: { } isBehind, Source: { } source, Claim: null }
            || pair is not { Entries: <= MaxExamined }
            || !MayHaveAny(source)
            || isBehind()
            || await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is not [{ IsComplete: true }]
        )
            return request.Scope;
        var small = await FindAsync(state, source, pair, cancellation)
            .OfType<Entry>()
            .Where(file => file.Size < MaxAddedSize)
            .Select(file => new ScopeItem(file.Path, false))
            .ToListAsync(cancellation);
        return small.Count == 0 ? request.Scope : Scope.Of(items.Concat(Scope.Of(small).WithParents().Items!));
    }

    /// <summary>What is known of the snapshot of a run that has saved the reported changes.</summary>
    public static async Task<Consistency> JudgeAsync(
        IStateDb state,
        RunRequest request,
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        if (request is not { IsBehind: { } isBehind, Source: { } source })
            return Consistency.Exact;
        if (isBehind())
            return Consistency.Changing;
        if (!MayHaveAny(source))
            return Consistency.Exact;
        if (pair.Entries > MaxExamined)
            return Consistency.Watched;
        return await FindAsync(state, source, pair, cancellation).AnyAsync(cancellation)
            ? Consistency.Changing
            : Consistency.Exact;
    }

    // The change feed of a service leaves nothing out.
    private static bool MayHaveAny(IStore source) => source.GetCapability<IAccountStore>() is not null;

    // The files that differ from their records. Null stands for one that cannot be examined, and so may have changed.
    private static async IAsyncEnumerable<Entry?> FindAsync(
        IStateDb state,
        IStore source,
        SyncPair pair,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var rows = await state.Baselines.ReadAsync(pair, Scope.All, cancellation).ToListAsync(cancellation);
        foreach (var row in rows.Where(row => row is { Kind: EntryKind.File, GoneAt: 0, Source.Ctime: not 0 }))
        {
            Entry? now;
            try
            {
                now = await source.StatAsync(row.Path, cancellation);
                if (now is not { IsFile: true } || !HasChanged(row, now))
                    continue;
            }
            catch (StoreException)
            {
                now = null;
            }
            yield return now;
        }
    }

    // Only the status time shows a change of attributes. A link that is made or removed sets it too, and changes nothing.
    private static bool HasChanged(BaselineEntry row, Entry now)
    {
        var known = row.SourceFor(now);
        var seen = Stamp.Of(now) with { Inode = known.Inode, Ctime = now.Links == row.Links ? now.Ctime : known.Ctime };
        return seen != known;
    }
}
