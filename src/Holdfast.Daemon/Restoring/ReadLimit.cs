using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// What one request of a limited account may see of the past: what was recorded in its directory, and its user could see
/// there. A backup also has what the user could not, such as a hard link to a file of root or the names in a private
/// directory of another user.
/// </summary>
/// <param name="directory">The directory of the account.</param>
/// <param name="saved">The name that the directory has in the record.</param>
/// <param name="hasOwners">Whether its source is a file system, so that an entry without an owner is in doubt.</param>
public sealed class ReadLimit(AllowedDirectory directory, StorePath saved, bool hasOwners)
{
    private readonly ConcurrentDictionary<(long Pair, TreePath Directory), long> _closedUntil = new();
    private readonly ConcurrentDictionary<string, ReadLimit> _others = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<long, long> _predecessors = new();
    private IReadOnlyList<RecordedCopy>? _copies;

    /// <summary>When the account was created. If its directory was deleted earlier, that content is hidden.</summary>
    public DateTimeOffset Created { get; init; }

    /// <summary>All names that jobs record the directory under.</summary>
    public IReadOnlyList<StorePath> Names { get; init; } = [saved];

    /// <summary>The directory of the account.</summary>
    public AllowedDirectory Directory => directory;

    /// <summary>The name that the directory has in the record.</summary>
    public StorePath Saved => saved;

    /// <summary>Whether a path of the record is the directory, or is in it.</summary>
    public bool Contains(TreePath path) => path.IsIn(saved.Path);

    /// <summary>The path in the store of a path of the record, which has a directory for each source of a list.</summary>
    public TreePath InStore(TreePath path) => saved.Store == directory.Store ? path : SourceList.Within(path);

    /// <summary>The same limit for the record of another of the <see cref="Names"/>; null if a source is none of them.</summary>
    internal ReadLimit? For(string source) =>
        source == saved.Store ? this
        : Names.FirstOrDefault(name => name.Store == source) is { Store: not null } other
            ? _others.GetOrAdd(source, _ => new ReadLimit(directory, other, hasOwners)
            {
                Created = Created,
                Names = Names,
            })
        : null;

    /// <summary>Whether the name of an entry may be shown.</summary>
    internal async ValueTask<bool> ShowsAsync(IStateDb state, TreePath path, CancellationToken cancellation)
    {
        foreach (var copy in _copies ??= await state.Versions.CopiesAsync(saved.Store, cancellation))
        {
            var closed = await ClosedUntilAsync(state, copy.Pair, path.Parent, cancellation);
            var former = await FindPredecessorAsync(state, copy.Pair, cancellation);
            if (closed == 0 && former == 0)
                continue;
            // A job that never had the entry, such as one that no longer runs, does not hide it.
            var states = await state.Snapshots.StatesOfAsync(copy.Pair, path, cancellation).ToListAsync(cancellation);
            if (states.Count > 0 && !states.Exists(one => Outlasts(one, closed) && Follows(one, former)))
                return false;
        }
        return Contains(path);
    }

    /// <summary>Whether a state of an entry may be shown.</summary>
    internal async ValueTask<bool> ShowsAsync(
        IStateDb state,
        SyncPair pair,
        SavedState one,
        CancellationToken cancellation
    ) =>
        Contains(one.Row.Path)
        && await FollowsAsync(state, pair, one, cancellation)
        && Outlasts(one, await ClosedUntilAsync(state, pair, one.Row.Path.Parent, cancellation));

    /// <summary>Whether an entry may be downloaded and restored.</summary>
    internal async ValueTask<bool> AllowsAsync(IStateDb state, SavedEntry entry, CancellationToken cancellation) =>
        For(entry.Part.Copy.Source) is { } own
        && (entry.Row.Kind != EntryKind.File || await own.IsReadableAsync(state, entry, cancellation))
        && await own.ShowsAsync(state, entry.Part.Copy.Pair, entry.State, cancellation);

    // Revoking access to a file also applies to its earlier versions.
    private async ValueTask<bool> IsReadableAsync(IStateDb state, SavedEntry file, CancellationToken cancellation) =>
        Allows(file.Row, AccessKinds.Read)
        && (
            file.Row.Source.Uid == directory.Uid
            || await FindLastAsync(state, file.State.Row.Path, EntryKind.File, cancellation) is not { } last
            || Allows(last, AccessKinds.Read)
        );

    // The last state of an entry that any job has seen.
    private async ValueTask<BaselineEntry?> FindLastAsync(
        IStateDb state,
        TreePath path,
        EntryKind kind,
        CancellationToken cancellation
    )
    {
        BaselineEntry? last = null;
        foreach (var other in Names.Select(name => For(name.Store)!))
        {
            foreach (var copy in other._copies ??= await state.Versions.CopiesAsync(other.Saved.Store, cancellation))
            {
                var own = await state
                    .Snapshots.StatesOfAsync(copy.Pair, path.Rebase(saved.Path, other.Saved.Path), cancellation)
                    .LastOrDefaultAsync(one => one.Row.Kind == kind, cancellation);
                if (own is not null && !(last?.Source.Ctime >= own.Row.Source.Ctime))
                    last = own.Row;
            }
        }
        return last;
    }

    // Rows of the present copies do not tell since when they are there.
    private async ValueTask<bool> FollowsAsync(
        IStateDb state,
        SyncPair pair,
        SavedState one,
        CancellationToken cancellation
    ) =>
        await FindPredecessorAsync(state, pair, cancellation) is not (> 0 and var former)
        || (
            one.Since > 0
                ? Follows(one, former)
                : await state
                    .Snapshots.StatesOfAsync(pair, one.Row.Path, cancellation)
                    .AnyAsync(other => Follows(other, former), cancellation)
        );

    // An archive keeps the directories, which the new user may have too.
    private static bool Follows(SavedState one, long former) =>
        former == 0 || one.Since > former || one is { Row.IsDirectory: true, Until: 0 };

    // The last snapshot that has only what a former user of the directory had; 0 for none.
    private async ValueTask<long> FindPredecessorAsync(IStateDb state, SyncPair pair, CancellationToken cancellation)
    {
        if (_predecessors.TryGetValue(pair.Id, out var known))
            return known;
        var deleted = await FindDeletionsAsync(state, cancellation)
            .Select(time => (DateTimeOffset?)time)
            .MaxAsync(null, cancellation);
        var last = deleted is { } time ? (await state.Snapshots.FindAsync(pair, time, cancellation))?.Snapshot : null;
        return _predecessors[pair.Id] = last?.Time <= deleted ? last!.Number : 0;
    }

    private async IAsyncEnumerable<DateTimeOffset> FindDeletionsAsync(
        IStateDb state,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (var name in Names.Where(name => !name.Path.IsRoot))
        {
            foreach (var copy in await state.Versions.CopiesAsync(name.Store, cancellation))
            {
                var states = await state
                    .Snapshots.StatesOfAsync(copy.Pair, name.Path, cancellation)
                    .ToListAsync(cancellation);
                foreach (
                    var ended in states.Where(one => one.Until > 0 && !states.Exists(next => next.Spans(one.Until)))
                )
                {
                    if (
                        await state.Snapshots.ListAsync(copy.Pair, ended.Until + 1, 1, cancellation) is [var lacking]
                        && lacking.Time < Created
                    )
                        yield return lacking.Time;
                }
            }
        }
    }

    // What a directory had only while it was closed stays hidden when it is opened, or another one gets its name.
    private static bool Outlasts(SavedState one, long closed) =>
        closed == 0 || (closed < long.MaxValue && (one.Until == 0 ? one.Row.GoneAt == 0 : one.Until > closed));

    // The snapshot since which the user can list a directory; 0 if always, and the greatest number if not yet.
    private async ValueTask<long> ClosedUntilAsync(
        IStateDb state,
        SyncPair pair,
        TreePath path,
        CancellationToken cancellation
    )
    {
        if (path.IsRoot && Contains(path))
            return 0;
        if (_closedUntil.TryGetValue((pair.Id, path), out var until))
            return until;
        if (!Contains(path))
            return _closedUntil[(pair.Id, path)] = await IsRevokedAsync(state, pair, path, cancellation)
                ? long.MaxValue
                : 0;
        until = await ClosedUntilAsync(state, pair, path.Parent, cancellation);
        await foreach (var one in state.Snapshots.StatesOfAsync(pair, path, cancellation))
        {
            if (one.Row.IsDirectory && !Allows(one.Row, AccessKinds.Read | AccessKinds.Enter))
                until = Math.Max(until, one.Until == 0 ? long.MaxValue : one.Until);
        }
        if (
            await FindLastAsync(state, path, EntryKind.Directory, cancellation) is { } last
            && !Allows(last, AccessKinds.Read | AccessKinds.Enter)
        )
            until = long.MaxValue;
        return _closedUntil[(pair.Id, path)] = until;
    }

    // Users often reach their directory through a mount or a further group, so a closed one above it says nothing.
    // It does if it let this user in, unlike others, and has stopped doing so since the account was created.
    private async ValueTask<bool> IsRevokedAsync(
        IStateDb state,
        SyncPair pair,
        TreePath above,
        CancellationToken cancellation
    )
    {
        const int OthersEnter = 0b001;
        foreach (var path in above.AndAbove().Append(TreePath.Root))
        {
            if (
                await FindLastAsync(state, path, EntryKind.Directory, cancellation) is not { } last
                || Allows(last, AccessKinds.Enter)
            )
                continue;
            var granted = await state
                .Snapshots.StatesOfAsync(pair, path, cancellation)
                .LastOrDefaultAsync(
                    one => (one.Row.Source.Mode & OthersEnter) == 0 && Allows(one.Row, AccessKinds.Enter),
                    cancellation
                );
            if (
                granted is not null
                && !(
                    granted.Until > 0
                    && await state.Snapshots.ListAsync(pair, granted.Until + 1, 1, cancellation) is [var ending]
                    && ending.Time < Created
                )
            )
                return true;
        }
        return false;
    }

    private bool Allows(BaselineEntry row, AccessKinds wanted)
    {
        if (!row.KnowsOwner)
            return !hasOwners;
        var entry = row.AsSaved();
        var access = new FilePermissions(entry.Uid, entry.Gid, entry.Mode)
        {
            AccessList = entry.Xattrs?.AccessList ?? [],
        };
        // Owners can change the mode. With an access control list that is not recorded, the mode does not tell.
        return entry.Uid == directory.Uid || (!entry.LacksAcl && access.Allows(directory.User, wanted));
    }
}
