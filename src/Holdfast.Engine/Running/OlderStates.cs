using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Engine.Running;

/// <summary>How an entry of a source relates to a snapshot.</summary>
public enum EntryAge
{
    /// <summary>It is as the snapshot has it.</summary>
    Same,

    /// <summary>It is as an earlier snapshot has it.</summary>
    Older,

    /// <summary>
    /// It is not known as an earlier state, but has an earlier time than the saved one. Edits give a later time, and
    /// a history lacks the states that have expired or that only another disk has.
    /// </summary>
    EarlierTime,

    /// <summary>It is newer work.</summary>
    Newer,
}

/// <summary>An entry of a source, and what a snapshot has in its place.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="Path">Its path in the history.</param>
/// <param name="Wanted">Its state in the snapshot; null if that has none.</param>
public sealed record ComparedEntry(Entry Entry, TreePath Path, BaselineEntry? Wanted);

/// <summary>
/// Compares the entries of a source with the history of their paths. The first run asks about those that are older
/// than a snapshot, and <c>restore --update</c> makes them as the snapshot has them.
/// </summary>
/// <param name="state">The history.</param>
/// <param name="source">The store that has the entries.</param>
/// <param name="snapshots">The snapshot of each job that has saved them.</param>
public sealed class OlderStates(IStateDb state, IStore source, IReadOnlyList<(SyncPair Pair, Snapshot At)> snapshots)
{
    private const int Identical = 4;

    private readonly Fidelity _kept = source.Facts.Fidelity;
    private readonly RunProgress _progress = new();

    /// <summary>The age of each of some entries.</summary>
    public async Task<List<(ComparedEntry Compared, EntryAge Age)>> CompareAsync(
        IReadOnlyList<ComparedEntry> entries,
        CancellationToken cancellation
    )
    {
        var paths = Scope.Of(entries.Select(one => new ScopeItem(one.Path, false)));
        var top = Scope.Of([new ScopeItem(TreePath.Root, false)]);
        var history = new List<(BaselineEntry Row, bool IsSelected)>();
        foreach (var (pair, at) in snapshots)
        {
            var root = await state
                .Snapshots.ReadAsync(pair, at.Number, top, cancellation)
                .FirstOrDefaultAsync(cancellation);
            var selection = root?.Row.Extra?.Selection ?? Selection.All;
            await foreach (var (row, since, _) in state.Snapshots.ReadAllAsync(pair, paths, cancellation))
            {
                if (since <= at.Number)
                    history.Add(
                        (row, row.Path.IsRoot || selection.Includes(row.Path, row.AsSeen(row.Source), at.Time))
                    );
            }
        }
        // What a job no longer selects has left the snapshots, and not the source.
        var states = history.Where(one => one.IsSelected).ToLookup(one => one.Row.Path, one => one.Row);
        var ages = new List<(ComparedEntry, EntryAge)>(entries.Count);
        // What a damaged catalog lacks need not have been deleted, and an interrupted run leaves half of a rename.
        var isDoubtful = false;
        foreach (var (_, at) in snapshots)
            isDoubtful |=
                at.IsDoubtful
                || (
                    !at.IsComplete
                    && await state.Runs.FindAsync(at.Run, cancellation)
                        is { State: RunState.Failed or RunState.Cancelled }
                );
        foreach (var one in entries)
        {
            var earlier = isDoubtful && one.Wanted is null ? [] : states[one.Path];
            ages.Add((one, await CompareAsync(one.Entry, one.Wanted, earlier, cancellation)));
        }
        return ages;
    }

    /// <summary>Whether an entry has the kind, size and time of a saved state.</summary>
    internal static bool IsAsSaved(Entry entry, BaselineEntry row, Fidelity common) =>
        entry.Kind == row.Kind && entry.Size == row.Size && common.SameMtime(entry.Mtime, row.Source.Mtime);

    /// <summary>Whether an entry was modified before a saved state.</summary>
    internal static bool HasEarlierTime(Entry entry, BaselineEntry row, Fidelity common) =>
        entry.Mtime < row.Source.Mtime && !common.SameMtime(entry.Mtime, row.Source.Mtime);

    private async ValueTask<EntryAge> CompareAsync(
        Entry entry,
        BaselineEntry? wanted,
        IEnumerable<BaselineEntry> history,
        CancellationToken cancellation
    )
    {
        // The time of a directory changes with its entries, so it matters only if the directory was deleted.
        bool LooksLike(BaselineEntry row) =>
            entry.IsDirectory && wanted is not null
                ? row.IsDirectory
                : IsAsSaved(entry, row, _kept) && entry.Target.Span.SequenceEqual(row.Target.Span);

        var similar = history.Where(LooksLike).ToList();
        var likeWanted = 0;
        try
        {
            var mayBeWanted = wanted is not null && LooksLike(wanted);
            if (
                (mayBeWanted || similar.Count > 0)
                && _kept.Xattrs
                && source.GetCapability<IMetadataStore>() is { } store
            )
                entry = entry with { Xattrs = (await store.ReadXattrsAsync(entry, cancellation)).Xattrs };
            likeWanted = mayBeWanted ? Likeness(entry, wanted!) : 0;
            foreach (var row in similar)
            {
                var isOtherContent =
                    row.Hash is { } hash && wanted?.Hash is { } other && hash.Kind == other.Kind && !hash.Equals(other);
                if (
                    Likeness(entry, row) > (isOtherContent ? 0 : likeWanted)
                    && await HasContentAsync(entry, row, cancellation)
                )
                    return mayBeWanted && !isOtherContent && WasClosed(entry, wanted!)
                        ? EntryAge.Newer
                        : EntryAge.Older;
            }
        }
        // What cannot be read, or has changed since it was listed, is not known to be older.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return EntryAge.Newer;
        }
        var isComparable = entry.IsDirectory ? likeWanted == Identical : entry.IsFile && wanted?.Kind == EntryKind.File;
        return isComparable && HasEarlierTime(entry, wanted!, _kept) ? EntryAge.EarlierTime
            : likeWanted > 0 ? EntryAge.Same
            : EntryAge.Newer;
    }

    // A file whose access was revoked can match an earlier state. An update must not grant that access again.
    private bool WasClosed(Entry entry, BaselineEntry wanted) =>
        _kept.Mode && AccessLimit.GivesMore(wanted.AsSaved().ForStore(_kept.KeepsAcls()), entry);

    private async ValueTask<bool> HasContentAsync(Entry entry, BaselineEntry row, CancellationToken cancellation) =>
        !entry.IsFile
        || row.Hash is not { } hash
        || hash.Equals((await ContentComparer.HashAsync(source, entry, hash.Kind, _progress, cancellation)).Hash);

    /// <summary>
    /// 0 if an entry has other metadata than a state, otherwise up to <see cref="Identical"/>. On a new machine,
    /// accounts can have other numbers, and files other labels. These only decide between otherwise equal states.
    /// </summary>
    private int Likeness(Entry entry, BaselineEntry row)
    {
        var saved = row.AsSaved().ForStore(_kept.KeepsAcls());
        var setIds = entry.IsDirectory ? 0 : Entry.SetIds;
        var (own, recorded) =
            entry.Xattrs is null || saved.Xattrs is null ? (Xattrs.None, Xattrs.None) : (entry.Xattrs, saved.Xattrs);
        var hasMode =
            !_kept.Mode
            || entry.Kind == EntryKind.Symlink
            || HasModeOf(saved)
            || HasModeOf(_kept.LimitForGroup(saved, entry));
        if (
            !hasMode
            || !own.WithoutAcl().Digest().Span.SequenceEqual(recorded.WithoutAcl().Digest().Span)
            || !Rights(own, Acl.Access).SequenceEqual(Rights(recorded, Acl.Access))
            || !Rights(own, Acl.Default).SequenceEqual(Rights(recorded, Acl.Default))
        )
            return 0;
        // A restore may have withheld privileges, so only those count that the state does not have.
        bool[] differences =
        [
            !own.HasSameAcl(recorded) || (_kept.Owner && (entry.Uid, entry.Gid) != (saved.Uid, saved.Gid)),
            (entry.Mode & setIds & ~saved.Mode) != 0 || (own.HasCapabilities && !recorded.HasCapabilities),
            own.Withheld.Keys.Except(recorded.Withheld.Keys).Any() || (own.Flags & ~recorded.Flags) != FileFlags.None,
        ];
        return Identical - differences.Count(differs => differs);

        bool HasModeOf(Entry other) => (entry.Mode | setIds) == (other.Mode | setIds);
    }

    private static IEnumerable<(AccessSubject, AccessKinds)> Rights(Xattrs attributes, string name) =>
        attributes.Values.TryGetValue(name, out var list)
            ? FilePermissions.ParseAccessList(list.AsSpan()).Select(one => (one.Subject, one.Allowed)).Order()
            : [];
}
