using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Keeps deleted entries from those whom their directories kept out, where a directory was opened after the deletion.
/// Runs do that to the copies in a store of files. The snapshots of a repository never change, so it is done here.
/// </summary>
/// <param name="past">What is restored.</param>
/// <param name="owners">Translates owners and groups; null to keep their numbers.</param>
internal sealed class DeletedAccess(SnapshotStore past, OwnerMap? owners)
{
    // For each directory, its earlier states that were more restrictive than the restored one.
    private readonly Dictionary<(SavedPart, TreePath), List<(SavedState State, Entry Directory)>> _stricter = [];

    /// <summary>The first entry that has a stricter mode than it had, with a snapshot that has its own; null for none.</summary>
    public (TreePath Path, long? Snapshot)? FirstClosed { get; private set; }

    /// <summary>A listed entry with the access that it may give.</summary>
    public async ValueTask<Entry> LimitAsync(Entry entry, CancellationToken cancellation)
    {
        if (!past.WasDeleted(entry.Path) || await past.FindOwnerAsync(entry, cancellation) is not { } saved)
            return entry;
        var stricter = await entry
            .Path.Parent.AndAbove()
            .Append(TreePath.Root)
            .Where(_ => past.Store.Facts.IsRepository)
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
            await foreach (
                var one in past
                    .State.Snapshots.StatesOfAsync(part.Copy.Pair, path, cancellation)
                    .Where(one => one.Row.IsDirectory)
            )
            {
                var was = await DescribeAsync(new SavedEntry(part, one), cancellation);
                if (AccessLimit.IsOpened(was, now))
                    stricter.Add((one, was));
            }
        }
        return _stricter[(part, path)] = stricter;
    }

    private async ValueTask<Entry> DescribeAsync(SavedEntry saved, CancellationToken cancellation) =>
        owners is null ? saved.Row.AsSaved() : await owners.ApplyAsync(saved.Row.AsSaved(), saved, cancellation);
}
