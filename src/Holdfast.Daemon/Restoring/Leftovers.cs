using System.Collections.Concurrent;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds files that would damage others, where a restore brings back deleted files and so mixes several times.
/// In a git repository, an old loose reference hides the packed one, and a lock resumes an operation that has ended.
/// SQLite applies a log to any database beside it.
/// </summary>
/// <param name="tree">What the store has now.</param>
/// <param name="contents">Its contents.</param>
/// <param name="wanted">The path that is restored. One inside a git directory gets all that was deleted there.</param>
internal sealed class Leftovers(SavedTree tree, SavedContent contents, TreePath wanted)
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
                "to get it, restore it by its name"
            );
    }

    /// <summary>Whether an entry is the log or journal of a database that was saved at another time.</summary>
    /// <param name="saved">The entry.</param>
    /// <param name="added">Deleted files that are added to the tree.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<bool> IsStrayLogAsync(
        SavedEntry saved,
        IReadOnlyDictionary<TreePath, SavedEntry> added,
        CancellationToken cancellation
    )
    {
        var path = saved.Row.Path;
        if (saved.Row.Kind != EntryKind.File || StaleLogs.DatabaseOf(path) is not { } owner || path == wanted)
            return false;
        if (_logs.TryGetValue(path, out var known))
            return known;
        var database = added.GetValueOrDefault(owner) ?? await tree.FindAsync(owner, cancellation);
        return _logs[path] =
            database is { Row.Kind: EntryKind.File }
            && EndOf(database) != EndOf(saved)
            && await StaleLogs.IsLogAsync(
                path,
                async () => await contents.OpenAsync(saved, cancellation),
                cancellation
            );

        (SavedPart, long, long) EndOf(SavedEntry one) =>
            (one.Part, one.Row.GoneAt, added.ContainsKey(one.Row.Path) ? one.State.Until : 0);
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
