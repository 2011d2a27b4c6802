using System.Collections.Immutable;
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

    /// <summary>It is as an earlier snapshot has it, which gave less access. That may also have been revoked since.</summary>
    Stricter,

    /// <summary>
    /// It is not known as an earlier state, but has an earlier time than the saved one. Edits give a later time, and
    /// a history lacks the states that have expired or that only another disk has.
    /// </summary>
    EarlierTime,

    /// <summary>It is another file with the saved size and time, and an unknown content. That can be older or newer.</summary>
    Undated,

    /// <summary>An interrupted run has saved it under the new name of its directory, and others under the old one.</summary>
    HalfRenamed,

    /// <summary>It is newer work.</summary>
    Newer,
}

/// <summary>An entry of a source, and what a snapshot has in its place.</summary>
/// <param name="Entry">The entry.</param>
/// <param name="Path">Its path in the history.</param>
/// <param name="Wanted">Its state in the snapshot; null if that has none.</param>
/// <param name="IsInDoubt">Whether it is read although it looks like that state.</param>
public sealed record ComparedEntry(Entry Entry, TreePath Path, BaselineEntry? Wanted, bool IsInDoubt);

/// <summary>
/// Compares the entries of a source with the history of their paths. The first run asks about those that are older
/// than a snapshot, and <c>restore --update</c> makes them as the snapshot has them.
/// </summary>
/// <param name="state">The history.</param>
/// <param name="source">The store that has the entries.</param>
/// <param name="snapshots">The snapshot of each job that has saved them.</param>
public sealed class OlderStates(IStateDb state, IStore source, IReadOnlyList<(SyncPair Pair, Snapshot At)> snapshots)
{
    private const int Identical = 8;

    private readonly Fidelity _kept = source.Facts.Fidelity;
    private readonly RunProgress _progress = new();
    private readonly Dictionary<AccountId, AccountId> _present = [];
    private readonly Dictionary<(TreePath From, TreePath To), bool> _isHalfRenamed = [];
    private ImmutableDictionary<AccountId, string>? _names;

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
            _names ??= root?.Row.Extra?.Names?.Names;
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
            var age = await CompareAsync(one, states[one.Path], cancellation);
            if (isDoubtful && one.Wanted is null && age == EntryAge.Older)
                age = await AgeOfMissingAsync(
                    states[one.Path].Where(row => IsAsSaved(one.Entry, row, _kept)),
                    cancellation
                );
            ages.Add((one, age));
        }
        return ages;
    }

    /// <summary>Those of some files that differ from their saved states in more than their times.</summary>
    public ValueTask<List<ComparedEntry>> WithoutRewrittenAsync(
        IEnumerable<ComparedEntry> files,
        CancellationToken cancellation
    )
    {
        return files.ToAsyncEnumerable().Where(DiffersAsync).ToListAsync(cancellation);

        async ValueTask<bool> DiffersAsync(ComparedEntry file, CancellationToken token)
        {
            try
            {
                return file.Wanted is not { Hash: not null } saved
                    || (saved.Size, saved.Source.Mode) != (file.Entry.Size, file.Entry.Mode)
                    || !await HasContentAsync(file.Entry, saved, token);
            }
            // What cannot be read is not known to be the same.
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                return true;
            }
        }
    }

    /// <summary>Those of some edited files whose saved states an older backup can lack.</summary>
    public async ValueTask<List<ComparedEntry>> SavedLaterAsync(
        IEnumerable<ComparedEntry> files,
        CancellationToken cancellation
    )
    {
        var later = new List<ComparedEntry>();
        foreach (var file in files)
        {
            var scope = Scope.Of([new ScopeItem(file.Path, false)]);
            var saved = snapshots
                .ToAsyncEnumerable()
                .SelectMany(one => state.Snapshots.ReadAsync(one.Pair, one.At.Number, scope, cancellation));
            if (await saved.AnyAsync(one => one.Row.Path == file.Path && one.Since > 1, cancellation))
                later.Add(file);
        }
        return await WithoutRewrittenAsync(later, cancellation);
    }

    /// <summary>Whether an entry has the kind, size and time of a saved state.</summary>
    internal static bool IsAsSaved(Entry entry, BaselineEntry row, Fidelity common) =>
        entry.Kind == row.Kind && entry.Size == row.Size && common.SameMtime(entry.Mtime, row.Source.Mtime);

    /// <summary>Whether an entry was modified before a saved state.</summary>
    internal static bool HasEarlierTime(Entry entry, BaselineEntry row, Fidelity common) =>
        entry.Mtime < row.Source.Mtime && !common.SameMtime(entry.Mtime, row.Source.Mtime);

    // An entry that such a snapshot lacks is older only if its rename is complete there.
    private async ValueTask<EntryAge> AgeOfMissingAsync(IEnumerable<BaselineEntry> rows, CancellationToken cancellation)
    {
        if (snapshots is not [(var pair, { IsDoubtful: false } at)])
            return EntryAge.Newer;
        foreach (var row in rows.Where(row => row.Kind == EntryKind.File))
        {
            var places = await state.Snapshots.FindPlacesAsync(pair, row, cancellation);
            if (places.FirstOrDefault(place => place.Path != row.Path && place.Copy is { GoneAt: 0 }) is not { } later)
                continue;
            var (from, to) = (row.Path, later.Path);
            while (from.Depth > 1 && to.Depth > 1 && from.Name.SequenceEqual(to.Name))
                (from, to) = (from.Parent, to.Parent);
            if (!_isHalfRenamed.TryGetValue((from, to), out var isHalf))
                _isHalfRenamed[(from, to)] = isHalf = from != row.Path && await IsHalfRenamedAsync(from, to);
            return isHalf ? EntryAge.HalfRenamed : EntryAge.Older;
        }
        return EntryAge.Newer;

        async Task<bool> IsHalfRenamedAsync(TreePath from, TreePath to) =>
            !await Read(to, at.Number - 1, deep: false).AnyAsync(one => one.Row.Path == to, cancellation)
            && await Read(from, at.Number, deep: true).AnyAsync(one => !one.Row.IsDirectory, cancellation);

        IAsyncEnumerable<SavedState> Read(TreePath path, long snapshot, bool deep) =>
            state.Snapshots.ReadAsync(pair, snapshot, Scope.Of([new ScopeItem(path, deep)]), cancellation);
    }

    private async ValueTask<EntryAge> CompareAsync(
        ComparedEntry compared,
        IEnumerable<BaselineEntry> history,
        CancellationToken cancellation
    )
    {
        var (entry, wanted) = (compared.Entry, compared.Wanted);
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
            foreach (var row in similar.OrderByDescending(row => Likeness(entry, row)))
            {
                var isOtherContent =
                    row.Hash is { } hash && wanted?.Hash is { } other && hash.Kind == other.Kind && !hash.Equals(other);
                if (
                    Likeness(entry, row) > (isOtherContent ? 0 : likeWanted)
                    && await HasContentAsync(entry, row, cancellation)
                )
                    return mayBeWanted && !isOtherContent && IsStricter(row, wanted!)
                        ? EntryAge.Stricter
                        : EntryAge.Older;
            }
            // Containers of encrypted volumes keep their size and time when they are written.
            if (likeWanted > 0 && compared.IsInDoubt && !await HasContentAsync(entry, wanted!, cancellation))
                return (entry.Inode, entry.Btime) == (wanted!.Source.Inode, wanted.Btime)
                    ? EntryAge.Newer
                    : EntryAge.Undated;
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

    private bool IsStricter(BaselineEntry row, BaselineEntry wanted)
    {
        var (earlier, later) = (
            row.AsSaved().ForStore(_kept.KeepsAcls()),
            wanted.AsSaved().ForStore(_kept.KeepsAcls())
        );
        var lacksPrivileges = wanted.HasPrivileges && !row.HasPrivileges && !AccessLimit.GivesMore(earlier, later);
        return _kept.Mode && (lacksPrivileges || AccessLimit.IsStricter(earlier, later));
    }

    // The account that has the recorded name on this machine.
    private AccountId Present(AccountId saved)
    {
        if (_present.TryGetValue(saved, out var known))
            return known;
        try
        {
            var id = _names?.GetValueOrDefault(saved) is { Length: > 0 } name
                ? source.GetCapability<IAccountStore>()?.IdOf(name, saved.IsGroup)
                : null;
            return _present[saved] = saved with { Id = id ?? saved.Id };
        }
        // Without the name service, only numbers can be compared.
        catch (IOException)
        {
            return _present[saved] = saved;
        }
    }

    private async ValueTask<bool> HasContentAsync(Entry entry, BaselineEntry row, CancellationToken cancellation) =>
        !entry.IsFile
        || row.Hash is not { } hash
        || hash.Equals((await ContentComparer.HashAsync(source, entry, hash.Kind, _progress, cancellation)).Hash);

    /// <summary>
    /// 0 if an entry has other metadata than a state, otherwise up to <see cref="Identical"/>. On a new machine,
    /// accounts can have other numbers, and files other labels or no privileges. These only decide between otherwise equal states.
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
        bool[] differences =
        [
            _kept.Owner && IsOther(new AccountId(false, saved.Uid), entry.Uid),
            _kept.Owner && IsOther(new AccountId(true, saved.Gid), entry.Gid),
            !own.HasSameAcl(recorded) && !(HasSameAccounts(Acl.Access) && HasSameAccounts(Acl.Default)),
            ((entry.Mode ^ saved.Mode) & setIds) != 0,
            own.Flags != recorded.Flags,
            own.Withheld.Any(one => !Has(recorded, one)),
            recorded.Withheld.Any(one => !Has(own, one)),
        ];
        return Identical - differences.Count(differs => differs);

        bool HasModeOf(Entry other) => (entry.Mode | setIds) == (other.Mode | setIds);

        static bool Has(Xattrs attributes, KeyValuePair<string, ImmutableArray<byte>> one) =>
            attributes.Withheld.TryGetValue(one.Key, out var value) && value.SequenceEqual(one.Value);

        bool IsOther(AccountId account, int id) => id != account.Id && id != Present(account).Id;

        bool HasSameAccounts(string list) =>
            EntriesOf(own, list)
                .ToHashSet()
                .SetEquals(
                    EntriesOf(recorded, list)
                        .Select(one =>
                            one.Subject is AccessSubject.User or AccessSubject.Group
                                ? one with
                                {
                                    Id = Present(new AccountId(one.Subject == AccessSubject.Group, one.Id)).Id,
                                }
                                : one
                        )
                );
    }

    private static IEnumerable<(AccessSubject, AccessKinds)> Rights(Xattrs attributes, string name) =>
        EntriesOf(attributes, name).Select(one => (one.Subject, one.Allowed)).Order();

    private static IReadOnlyList<AccessListEntry> EntriesOf(Xattrs attributes, string name) =>
        attributes.Values.TryGetValue(name, out var list) ? FilePermissions.ParseAccessList(list.AsSpan()) : [];
}
