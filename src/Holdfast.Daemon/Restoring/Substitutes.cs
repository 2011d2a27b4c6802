using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Finds states that a restore takes although its snapshot does not have them under that name.</summary>
internal sealed class Substitutes(IStore store, IStateDb state, SavedTree tree, SavedContent contents)
{
    /// <summary>The state of a file that is nearest to its snapshot and whose content is kept; null if there is none.</summary>
    public async ValueTask<SavedEntry?> NearestAsync(
        SavedEntry expired,
        DateTimeOffset at,
        CancellationToken cancellation
    )
    {
        var pair = expired.Part.Copy.Pair;
        var states = await state
            .Snapshots.StatesOfAsync(pair, expired.Row.Path, cancellation)
            .Where(one => one.Row.Kind == EntryKind.File)
            .Select(one => expired with { State = one })
            .ToListAsync(cancellation);
        var before = await FirstKeptAsync(states.Where(one => one.State.Since < expired.State.Since).Reverse());
        var after = await FirstKeptAsync(states.Where(one => one.State.Since > expired.State.Since));
        if (before is null || after is null)
            return before ?? after;
        return at - await TimeAsync(before.State.Until) <= await TimeAsync(after.State.Since) - at ? before : after;

        ValueTask<SavedEntry?> FirstKeptAsync(IEnumerable<SavedEntry> candidates) =>
            candidates.ToAsyncEnumerable().FirstOrDefaultAsync(contents.IsKeptAsync, cancellation);

        async ValueTask<DateTimeOffset> TimeAsync(long number) =>
            await state.Snapshots.ListAsync(pair, number + 1, 1, cancellation) is [Snapshot found] ? found.Time : at;
    }

    /// <summary>What had other names in the snapshot, by the names that it has now in a directory.</summary>
    public async ValueTask<Dictionary<TreePath, SavedEntry>> RenamedAsync(
        TreePath top,
        DateTimeOffset at,
        CancellationToken cancellation
    )
    {
        var former = new Dictionary<TreePath, TreePath>();
        foreach (
            var (from, to, _) in (
                await state.Versions.RenamedAsync(store.Facts.Uuid, at.ToUnixTimeSeconds(), cancellation)
            ).Reverse()
        )
            former[to] = former.Remove(from, out var first) ? first : from;
        var found = new Dictionary<TreePath, SavedEntry>();
        foreach (var (name, then) in former.Where(one => one.Key.IsIn(top)))
        {
            if (await tree.FindAsync(then, cancellation) is { Row.IsDirectory: false } saved)
                found[name] = saved;
        }
        if (await tree.FindFormerAsync(top, cancellation) is { Row.Path: var before })
            found = await tree.ReadAsync(Scope.Of([new ScopeItem(before, true)]), cancellation)
                .ToDictionaryAsync(one => one.Row.Path.Rebase(before, top), null, cancellation);
        // Directories that did not exist then are as they were last saved.
        foreach (var name in found.Keys.SelectMany(path => path.Parent.AndAbove()).Distinct().ToList())
        {
            if (
                !found.ContainsKey(name)
                && await tree.FindAsync(name, cancellation) is null
                && (
                    await tree.FindFormerAsync(name, cancellation)
                    ?? await LastAsync(name, isDirectory: true, cancellation)
                )
                    is { } last
            )
                found[name] = last;
        }
        return found;
    }

    /// <summary>The last states of deleted files that the tree lacks, and of their directories, where their names are free.</summary>
    /// <param name="scope">Where they are looked for in the trash.</param>
    /// <param name="displaced">Further ones, which only snapshots have.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<Dictionary<TreePath, SavedEntry>> DeletedAsync(
        Scope scope,
        IEnumerable<TreePath> displaced,
        CancellationToken cancellation
    )
    {
        var deleted = displaced.ToHashSet();
        await foreach (var version in state.Versions.OfStoreAsync(store.Facts.Uuid, scope, cancellation))
            _ = version is { WasDeleted: true, Was.IsDirectory: false }
                ? deleted.Add(version.Path)
                : deleted.Remove(version.Path);
        var found = new Dictionary<TreePath, SavedEntry>();
        foreach (var path in deleted)
        {
            if (path.Parent.AndAbove().Any(deleted.Contains) || await IsTakenAsync(path, cancellation))
                continue;
            foreach (var name in path.AndAbove().Where(name => !found.ContainsKey(name)))
            {
                if (
                    await tree.FindAsync(name, cancellation) is not null
                    || await LastAsync(name, name != path, cancellation) is not { } last
                )
                    break;
                found[name] = last;
            }
        }
        return found;
    }

    /// <summary>What was deleted before its source moved within the tree, by the paths that it would have now.</summary>
    public async ValueTask<Dictionary<TreePath, SavedEntry>> LeftBehindAsync(
        TreePath top,
        IReadOnlyList<SourceMove> moves,
        CancellationToken cancellation
    )
    {
        var found = new Dictionary<TreePath, SavedEntry>();
        var former = SourceMove.FormerPaths(top, moves).Select(one => one.Path).Append(top).ToList();
        var scope = former.Contains(TreePath.Root)
            ? Scope.All
            : Scope.Of(former.Select(path => new ScopeItem(path, true))).WithParents();
        await foreach (var saved in tree.ReadAsync(scope, cancellation))
        {
            var path = SourceMove.PathNow(saved.Row.Path, saved.Row.GoneAt, moves);
            if (
                path != saved.Row.Path
                && path.Overlaps(top)
                && !path.IsRoot
                && !await path.AndAbove().ToAsyncEnumerable().AnyAsync(IsInTheWayAsync, cancellation)
                && found.GetValueOrDefault(path)?.Row.GoneAt > saved.Row.GoneAt is false
            )
                found[path] = saved;

            async ValueTask<bool> IsInTheWayAsync(TreePath name, CancellationToken token) =>
                await tree.FindAsync(name, token) is { Row: var row }
                && SourceMove.PathNow(name, row.GoneAt, moves) == name
                && !SourceMove.IsDisplaced(name, row.GoneAt, moves)
                && (name == path || !row.IsDirectory);
        }
        return found;
    }

    /// <summary>The files that a directory which is gone had at last, and that the store has only under later names.</summary>
    public async ValueTask<Dictionary<TreePath, SavedEntry>> MovedAwayAsync(
        TreePath top,
        CancellationToken cancellation
    )
    {
        if (
            await tree.FindAsync(top, cancellation) is not { Row: { IsDirectory: true, GoneAt: > 0 } }
            || await LastAsync(top, isDirectory: true, cancellation) is not { State.Until: > 0 and var until } last
            || await state.Snapshots.ListAsync(last.Part.Copy.Pair, until, 1, cancellation) is not [var snapshot]
        )
            return [];
        return await state
            .Snapshots.ReadAsync(
                last.Part.Copy.Pair,
                snapshot.Number,
                Scope.Of([new ScopeItem(top, true)]),
                cancellation
            )
            .Select(one => last with { State = one })
            .Where(
                async (one, token) =>
                    await tree.FindAsync(one.Row.Path, token) is null
                    && (one.Row.Kind != EntryKind.File || await contents.IsKeptAsync(one, token))
            )
            .ToDictionaryAsync(one => one.Row.Path, null, cancellation);
    }

    // The log of an earlier state of a database would damage the database that is there now.
    private async ValueTask<bool> IsTakenAsync(TreePath path, CancellationToken cancellation)
    {
        foreach (var name in path.AndAbove().Append(DatabaseFiles.OwnerOf(path) ?? path))
        {
            if (await tree.FindAsync(name, cancellation) is { Row.IsDirectory: false })
                return true;
        }
        return await store.StatAsync(path, cancellation) is not null;
    }

    private async ValueTask<SavedEntry?> LastAsync(TreePath path, bool isDirectory, CancellationToken cancellation)
    {
        foreach (var part in tree.Parts)
        {
            var states = state.Snapshots.StatesOfAsync(part.Copy.Pair, path, cancellation);
            if (await states.LastOrDefaultAsync(one => one.Row.IsDirectory == isDirectory, cancellation) is { } last)
                return new SavedEntry(part, last);
        }
        return null;
    }
}
