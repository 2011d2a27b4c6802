using System.Collections.Concurrent;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds what git deleted in a repository that went on. Beside the newer files it would damage the repository: an old
/// loose reference hides the packed one, and a lock or <c>MERGE_HEAD</c> resumes an operation that has ended.
/// </summary>
/// <param name="tree">What the store has now.</param>
/// <param name="wanted">The path that is restored. One inside a git directory gets all that was deleted there.</param>
internal sealed class GitLeftovers(SavedTree tree, TreePath wanted)
{
    private readonly ConcurrentDictionary<TreePath, bool> _isAlive = new();

    /// <summary>Whether any was found.</summary>
    public bool HasFound { get; private set; }

    /// <summary>Whether an entry is such a leftover. Objects never are: they do no harm, and may be needed.</summary>
    public async ValueTask<bool> HasAsync(BaselineEntry row, CancellationToken cancellation)
    {
        if (row.GoneAt == 0 || row.Path.IsRoot)
            return false;
        foreach (var git in row.Path.Parent.AndAbove().Where(directory => directory.Bytes.EndsWith(".git"u8)))
        {
            if (wanted.IsBelow(git) || row.Path.AndAbove().Contains(git.Child("objects"u8)))
                return false;
            if (await IsAliveAsync(git, cancellation))
                return HasFound = true;
        }
        return false;
    }

    private async ValueTask<bool> IsAliveAsync(TreePath git, CancellationToken cancellation)
    {
        if (_isAlive.TryGetValue(git, out var known))
            return known;
        return _isAlive[git] =
            await tree.FindAsync(git.Child("HEAD"u8), cancellation) is { Row.GoneAt: 0 }
            && await tree.FindAsync(git.Child("refs"u8), cancellation) is { Row.GoneAt: 0 };
    }
}
