using System.Collections.Concurrent;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds files that would damage others, where a restore brings back deleted files and so mixes several times.
/// In a git repository, an old loose reference hides the packed one, and a lock resumes an operation that has ended.
/// SQLite applies a log to any database beside it.
/// </summary>
/// <param name="state">The records.</param>
/// <param name="tree">What the store has now.</param>
/// <param name="contents">Its contents.</param>
/// <param name="wanted">The path that is restored. One inside a git directory gets all that was deleted there.</param>
internal sealed class Leftovers(IStateDb state, SavedTree tree, SavedContent contents, TreePath wanted)
{
    private readonly ConcurrentDictionary<(SavedPart, TreePath), long> _lastWrites = new();
    private readonly ConcurrentDictionary<TreePath, bool> _logs = new();
    private bool _hasGit;

    /// <summary>Says what was left out.</summary>
    public IEnumerable<Finding> Findings()
    {
        if (_hasGit)
            yield return new Finding(
                SnapshotFindings.Note,
                Severity.Info,
                wanted,
                "files that git had deleted in its own directory are left out, because they can set branches back",
                "for an earlier state of a repository, add: --at TIME"
            );
        foreach (var (log, _) in _logs.Where(one => one.Value))
            yield return new Finding(
                SnapshotFindings.Note,
                Severity.Info,
                log,
                "it is left out, because it is of another time than the saved database and would damage it",
                "to get it, restore it by its name with --to"
            );
    }

    /// <summary>Whether an entry is the log of a database of another time, or the database of such a log that is wanted.</summary>
    /// <param name="saved">The entry.</param>
    /// <param name="added">Deleted files that are added to the tree.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<bool> IsStrayAsync(
        SavedEntry saved,
        IReadOnlyDictionary<TreePath, SavedEntry> added,
        CancellationToken cancellation
    )
    {
        var path = saved.Row.Path;
        if (path == StaleLogs.DatabaseOf(wanted))
            return (added.GetValueOrDefault(wanted) ?? await tree.FindAsync(wanted, cancellation)) is { } log
                && await EndOfAsync(log) != await EndOfAsync(saved);
        if (saved.Row.Kind != EntryKind.File || StaleLogs.DatabaseOf(path) is not { } owner || path == wanted)
            return false;
        if (_logs.TryGetValue(path, out var known))
            return known;
        var database = added.GetValueOrDefault(owner) ?? await tree.FindAsync(owner, cancellation);
        return _logs[path] =
            database is { Row.Kind: EntryKind.File }
            && await EndOfAsync(database) != await EndOfAsync(saved)
            && await StaleLogs.IsLogAsync(
                path,
                async () => await contents.OpenAsync(saved, cancellation),
                cancellation
            );

        // Several runs can begin in one second, so the snapshot counts that first lacked it.
        async ValueTask<(SavedPart, long, long)> EndOfAsync(SavedEntry one)
        {
            var states = state.Snapshots.StatesOfAsync(one.Part.Copy.Pair, one.Row.Path, cancellation);
            var last =
                added.ContainsKey(one.Row.Path) ? one.State
                : one.Row.GoneAt > 0 ? await states.LastOrDefaultAsync(cancellation)
                : null;
            return (one.Part, one.Row.GoneAt, last?.Until ?? 0);
        }
    }

    /// <summary>Whether git had deleted an entry in a repository that went on. Objects do no harm, and may be needed.</summary>
    public async ValueTask<bool> IsOfGitAsync(SavedEntry saved, CancellationToken cancellation)
    {
        var (row, pair) = (saved.Row, saved.Part.Copy.Pair);
        var isKeptApart = saved.Part.Copy.HasDeletedFiles;
        if ((saved.State is { Row.GoneAt: 0, Until: 0 } && !isKeptApart) || row.Path.IsRoot)
            return false;
        foreach (var git in row.Path.Parent.AndAbove().Append(TreePath.Root))
        {
            if (!_lastWrites.TryGetValue((saved.Part, git), out var last))
                _lastWrites[(saved.Part, git)] = last = await FindLastWriteAsync(pair, git, cancellation);
            if (last == 0)
                continue;
            if (wanted.IsBelow(git) || row.Path.AndAbove().Contains(git.Child("objects"u8)))
                return false;
            // What vanished after that went with the repository, which several runs may have seen in parts.
            var isEarlier =
                last == long.MaxValue
                || (await FindLastAsync(pair, row.Path, cancellation))?.Until is > 0 and var end && end <= last;
            _hasGit |= isEarlier;
            return isEarlier;
        }
        return false;
    }

    // The last snapshot in which git wrote to a directory: the highest number while it exists, and 0 if it is not git's.
    private async ValueTask<long> FindLastWriteAsync(SyncPair pair, TreePath git, CancellationToken cancellation)
    {
        var (head, refs, objects) = (git.Child("HEAD"u8), git.Child("refs"u8), git.Child("objects"u8));
        var isNamed = git.Bytes.EndsWith(".git"u8);
        if (
            await tree.FindAsync(head, cancellation) is { Row.GoneAt: 0, Part.Copy.HasDeletedFiles: false }
            && await tree.FindAsync(refs, cancellation) is { Row.GoneAt: 0 }
            && (isNamed || await tree.FindAsync(objects, cancellation) is { Row.IsDirectory: true })
        )
            return long.MaxValue;
        if (
            await FindLastAsync(pair, head, cancellation) is null
            || await FindLastAsync(pair, refs, cancellation) is null
            || !(isNamed || await FindLastAsync(pair, objects, cancellation) is { Row.IsDirectory: true })
        )
            return 0;
        return await state
            .Snapshots.ReadAllAsync(pair, Scope.Of([new ScopeItem(git, true)]), cancellation)
            // Objects can have hard links in clones, and their state changes when those are deleted.
            .Where(one => !one.Row.IsDirectory && !one.Row.Path.IsBelow(objects))
            .AggregateAsync(0L, (last, one) => Math.Max(last, one.Since), cancellation);
    }

    private ValueTask<SavedState?> FindLastAsync(SyncPair pair, TreePath path, CancellationToken cancellation) =>
        state.Snapshots.StatesOfAsync(pair, path, cancellation).LastOrDefaultAsync(cancellation);
}
