using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds directories that a snapshot of restic has without the files that earlier ones have. Unlike a job, restic has no
/// guard against saving a disk that is not mounted.
/// </summary>
/// <param name="state">The records.</param>
/// <param name="part">The snapshot.</param>
internal sealed class EmptiedPaths(IStateDb state, SavedPart part)
{
    private const int MaxFindings = 10;
    private readonly SavedTree _tree = new(state, [part]);
    private readonly long _number = part.Found!.Snapshot.Number;

    /// <summary>Reports those of a path: the path itself, the paths that restic was given, and mount points.</summary>
    public async Task<List<Finding>> FindAsync(TreePath path, CancellationToken cancellation)
    {
        var recorded = await RecordedNames.ReadAsync(state, _tree, cancellation);
        var given = recorded.Paths.Concat(recorded.Sources.Select(one => one.Top)).Where(top => top.IsBelow(path));
        var suspects = await given
            .Prepend(path)
            .Distinct()
            .ToAsyncEnumerable()
            .Where(async (top, token) => !await _tree.HasFilesAsync(top, token))
            .ToListAsync(cancellation);
        suspects.AddRange(await FindMountPointsAsync(path, cancellation));
        var findings = new List<Finding>();
        foreach (var directory in suspects)
        {
            if (
                findings.Count < MaxFindings
                && !findings.Exists(one => directory.IsIn(one.Path))
                && await FindLastWithFilesAsync(directory, cancellation) is { } full
            )
                findings.Add(
                    new Finding(
                        SnapshotFindings.Note,
                        Severity.Warning,
                        directory,
                        $"this snapshot has no files in {recorded.Absolute(directory)}, unlike earlier ones",
                        $"for the last one with files, use: --at {full.Run}"
                    )
                );
        }
        return findings;
    }

    // Other directories are emptied every day. A mount point has another inode while its disk is mounted.
    private async Task<List<TreePath>> FindMountPointsAsync(TreePath path, CancellationToken cancellation)
    {
        var empty = new List<BaselineEntry>();
        await foreach (var saved in _tree.ReadAsync(Below(path), cancellation))
        {
            if (empty is [.., var last] && saved.Row.Path.IsBelow(last.Path))
                empty.RemoveAt(empty.Count - 1);
            if (saved.Row.IsDirectory)
                empty.Add(saved.Row);
        }
        return await empty
            .ToAsyncEnumerable()
            .Where(HadOtherInodeAsync)
            .Select(row => row.Path)
            .ToListAsync(cancellation);
    }

    // A new disk or a restore gives all directories other inodes, so only the change that emptied it counts.
    private async ValueTask<bool> HadOtherInodeAsync(BaselineEntry directory, CancellationToken cancellation) =>
        await FindLastWithFilesAsync(directory.Path, cancellation) is { Number: var full }
        && await state
            .Snapshots.StatesOfAsync(part.Copy.Pair, directory.Path, cancellation)
            .Where(one => one.Row.Path == directory.Path && (one.Until == full + 1 || one.Since == full + 1))
            .Select(one => one.Row.Source.Inode)
            .Distinct()
            .CountAsync(cancellation) > 1;

    private async Task<Snapshot?> FindLastWithFilesAsync(TreePath directory, CancellationToken cancellation)
    {
        var until = await state
            .Snapshots.ReadAllAsync(part.Copy.Pair, Below(directory), cancellation)
            .Where(one => !one.Row.IsDirectory && one.Until > 0 && one.Until <= _number)
            .Select(one => one.Until)
            .DefaultIfEmpty()
            .MaxAsync(cancellationToken: cancellation);
        return until > 0 && await state.Snapshots.ListAsync(part.Copy.Pair, until, 1, cancellation) is [var last]
            ? last
            : null;
    }

    private static Scope Below(TreePath path) => Scope.Of([new ScopeItem(path, true)]);
}
