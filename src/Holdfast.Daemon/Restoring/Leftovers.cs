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
    private readonly ConcurrentDictionary<TreePath, bool> _isAlive = new();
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
            var states = state.Snapshots.ReadAllAsync(
                one.Part.Copy.Pair,
                Scope.Of([new(one.Row.Path, false)]),
                cancellation
            );
            var last =
                added.ContainsKey(one.Row.Path) ? one.State
                : one.Row.GoneAt > 0 ? await states.LastOrDefaultAsync(cancellation)
                : null;
            return (one.Part, one.Row.GoneAt, last?.Until ?? 0);
        }
    }

    /// <summary>Whether git had deleted an entry in a repository that went on. Objects do no harm, and may be needed.</summary>
    public async ValueTask<bool> IsOfGitAsync(BaselineEntry row, CancellationToken cancellation)
    {
        if (row.GoneAt == 0 || row.Path.IsRoot)
            return false;
        foreach (var git in row.Path.Parent.AndAbove().Append(TreePath.Root))
        {
            if (!await IsAliveAsync(git, cancellation))
                continue;
            if (wanted.IsBelow(git) || row.Path.AndAbove().Contains(git.Child("objects"u8)))
                return false;
            return _hasGit = true;
        }
        return false;
    }

    private async ValueTask<bool> IsAliveAsync(TreePath git, CancellationToken cancellation)
    {
        if (_isAlive.TryGetValue(git, out var known))
            return known;
        return _isAlive[git] =
            await tree.FindAsync(git.Child("HEAD"u8), cancellation) is { Row.GoneAt: 0 }
            && await tree.FindAsync(git.Child("refs"u8), cancellation) is { Row.GoneAt: 0 }
            && (
                git.Bytes.EndsWith(".git"u8)
                || await tree.FindAsync(git.Child("objects"u8), cancellation) is { Row.IsDirectory: true }
            );
    }
}
