using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Keeps deleted entries from those whom their directories kept out, where a directory was opened after the deletion.
/// Runs do that to the copies in a store of files. The snapshots of a repository never change, so it is done here.
/// Deleted entries do not move with their directory, so they also keep out those whom it keeps out in its new place.
/// </summary>
/// <param name="past">What is restored.</param>
/// <param name="owners">Translates owners and groups; null to keep their numbers.</param>
internal sealed class DeletedAccess(SnapshotStore past, OwnerMap? owners)
{
    // For each directory, its earlier states with the directories that protect what was deleted in them.
    private readonly Dictionary<(SavedPart, TreePath), List<(SavedState State, Entry Directory)>> _stricter = [];
    private readonly Dictionary<SavedPart, ILookup<ulong, (long Btime, TreePath Path)>> _lastPaths = [];

    /// <summary>The first entry that has a stricter mode than it had, with a snapshot that has its own; null for none.</summary>
    public (TreePath Path, long? Snapshot)? FirstClosed { get; private set; }

    /// <summary>A listed entry with the access that it may give.</summary>
    public async ValueTask<Entry> LimitAsync(Entry entry, CancellationToken cancellation)
    {
        if (!past.WasDeleted(entry.Path) || await past.FindOwnerAsync(entry, cancellation) is not { } saved)
            return entry;
        var stricter = await (entry.IsDirectory ? entry.Path : entry.Path.Parent)
            .AndAbove()
            .Append(TreePath.Root)
            .ToAsyncEnumerable()
            .SelectMany(async (path, token) => (await FindStricterAsync(saved.Part, path, token)).AsEnumerable())
            .ToListAsync(cancellation);
        var mayBeClosed = FirstClosed is null && (((entry.Mode >> 3) & 7) == 0 || (entry.Mode & 7) == 0);
        if (
            (stricter.Count == 0 && !mayBeClosed)
            || await past
                .State.Snapshots.StatesOfAsync(saved.Part.Copy.Pair, saved.Row.Path, cancellation)
                .LastOrDefaultAsync(one => one.Row.Kind == entry.Kind, cancellation)
                is not { } last
        )
            return entry;
        var limited = stricter
            .Where(one => last.Until == 0 ? one.State.Until == 0 : one.State.Spans(last.Until - 1))
            .Select(one => one.Directory)
            .Aggregate(entry, AccessLimit.Below);
        if (limited.Mode != entry.Mode || (last.Row.Source.Mode & ~saved.Row.Source.Mode) != 0)
            FirstClosed ??= (entry.Path, last.Until > 0 ? last.Until - 1 : null);
        return limited;
    }

    private async ValueTask<List<(SavedState State, Entry Directory)>> FindStricterAsync(
        SavedPart part,
        TreePath path,
        CancellationToken cancellation
    )
    {
        if (_stricter.TryGetValue((part, path), out var stricter))
            return stricter;
        stricter = [];
        if (await past.Tree.FindAsync(path, cancellation) is { Row.IsDirectory: true } restored)
        {
            var now = await DescribeAsync(restored, cancellation);
            var states = past.State.Snapshots.StatesOfAsync(part.Copy.Pair, path, cancellation);
            foreach (var one in await states.Where(one => one.Row.IsDirectory).ToListAsync(cancellation))
            {
                // A mode that was only assumed, as for restic's working directory, has kept nobody out.
                var was =
                    past.Store.Facts.IsRepository && one.Row.KnowsOwner
                        ? await DescribeAsync(new SavedEntry(part, one), cancellation)
                        : now;
                if (AccessLimit.IsOpened(was, now))
                    stricter.Add((one, was));
                if (
                    restored is { Row.GoneAt: > 0 } or { Part.Copy.HasDeletedFiles: true }
                    || restored.Row.Source.Inode != one.Row.Source.Inode
                )
                    stricter.AddRange(
                        (await FindMovedAsync(part, one.Row, cancellation)).Select(above => (one, above))
                    );
            }
        }
        return _stricter[(part, path)] = stricter;
    }

    // A directory in the place that it was moved to, and those above it that its former path lacks.
    private async ValueTask<List<Entry>> FindMovedAsync(
        SavedPart part,
        BaselineEntry was,
        CancellationToken cancellation
    )
    {
        // The deleted files of a repository outlast their history, and are kept without birth times.
        var isKeptApart = part.Copy.HasDeletedFiles;
        if (
            (isKeptApart ? past.Tree.Parts.FirstOrDefault(one => one.Copy.IsOfJob) : part) is not { } job
            || (was.Btime == 0 && !isKeptApart)
        )
            return [];
        if (!_lastPaths.TryGetValue(job, out var paths))
            _lastPaths[job] = paths = (
                await past.State.Snapshots.FindLastPathsAsync(job.Copy.Pair, cancellation)
            ).ToLookup(one => one.Key.Inode, one => (one.Key.Btime, one.Value));
        // A directory that has got the number of a deleted one was made after its last change.
        return await paths[was.Source.Inode]
            .Where(one => isKeptApart ? one.Btime > 0 && one.Btime <= was.Source.Ctime : one.Btime == was.Btime)
            .SelectMany(one => one.Path.AndAbove())
            .Except(was.Path.AndAbove())
            .ToAsyncEnumerable()
            .Select(past.Tree.FindAsync)
            .Where(saved => saved is { Row.IsDirectory: true })
            .Select((SavedEntry? saved, CancellationToken token) => DescribeAsync(saved!, token))
            .ToListAsync(cancellation);
    }

    private async ValueTask<Entry> DescribeAsync(SavedEntry saved, CancellationToken cancellation) =>
        owners is null ? saved.Row.AsSaved() : await owners.ApplyAsync(saved.Row.AsSaved(), saved, cancellation);
}
