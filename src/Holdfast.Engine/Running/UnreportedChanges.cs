using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Looks for changes that no watcher reports: through memory maps, and through hard links outside the source. The next
/// full scan saves them, and snapshots until then are not exact.
/// </summary>
internal static class UnreportedChanges
{
    private const int MaxExamined = 2000;

    /// <summary>Whether a run for reported changes leaves any.</summary>
    public static async Task<bool> ExistAsync(
        IStateDb state,
        RunRequest request,
        SyncPair pair,
        CancellationToken cancellation
    )
    {
        if (request is not { ListMapped: { } mapped, Source: { } source })
            return false;
        // Nothing tells which files of a larger source have got a link since the last full scan.
        var isSmall = pair.Entries <= MaxExamined;
        var scope = isSmall ? Scope.All : Scope.Of(mapped().Select(path => new ScopeItem(path, false)));
        var rows = await state.Baselines.ReadAsync(pair, scope, cancellation).ToListAsync(cancellation);
        if (!isSmall)
            rows.AddRange(await state.Baselines.ListLinkedAsync(pair, MaxExamined, cancellation));
        foreach (var row in rows.Where(row => row is { Kind: EntryKind.File, GoneAt: 0, Source.Ctime: not 0 }))
        {
            try
            {
                if (await source.StatAsync(row.Path, cancellation) is { IsFile: true } now && HasChanged(row, now))
                    return true;
            }
            // What cannot be examined may have changed.
            catch (StoreException)
            {
                return true;
            }
        }
        return false;
    }

    // Only the status time shows a change of attributes. A link that is made or removed sets it too, and changes nothing.
    private static bool HasChanged(BaselineEntry row, Entry now)
    {
        var known = row.SourceFor(now);
        var seen = Stamp.Of(now) with { Inode = known.Inode, Ctime = now.Links == row.Links ? now.Ctime : known.Ctime };
        return seen != known;
    }
}
