using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Decides whether an entry that the successor of a snapshot lacks was deleted. A file was, unless something shows that
/// it is back or was renamed: its row is lost when its name, or that of a directory above it, gets another kind of entry.
/// </summary>
internal sealed class DeletedNames(BlobReader reader, IStateDb state, SyncPair pair)
{
    private IReadOnlyList<Renamed>? _renames;
    private HashSet<TreePath>? _renamed;
    private HashSet<(ulong Inode, ContentKey Key)>? _added;
    private (long Time, Node Old, Node? Next, IReadOnlyList<SourceMove> Moves) _step;

    /// <summary>Sets the snapshot that the next calls are about.</summary>
    /// <param name="time">Its time.</param>
    /// <param name="old">Its top.</param>
    /// <param name="next">That of its successor; null if all its entries were deleted.</param>
    /// <param name="moves">The moves of sources after it. Both trees have the layout after them.</param>
    public void Begin(DateTimeOffset time, Node old, Node? next, IReadOnlyList<SourceMove> moves) =>
        (_step, _renamed, _added) = ((time.ToUnixTimeSeconds(), old, next, moves), null, null);

    /// <summary>Whether two entries are of different kinds: directory, regular file, or anything else.</summary>
    public static bool DifferInKind(Node left, Node right) =>
        left.IsDirectory != right.IsDirectory || (left.Type == NodeTypes.File) != (right.Type == NodeTypes.File);

    /// <summary>Whether the entry that the snapshot has at a path of the job was deleted.</summary>
    public async Task<bool> IsDeletedAsync(TreePath path, Node node, CancellationToken cancellation)
    {
        if (_step.Next is null)
            return true;
        var (former, rows) = (SourceMove.Retrace(path, _step.Moves), await ReadRowsAsync(path, cancellation));
        if (rows.Exists(row => ShowsDeletion(row, path, node)))
            return true;
        var isPresent = rows.Exists(row => row.Path == path);
        // Its row stayed behind, where another source may have replaced it.
        if (
            former != path
            && !former.IsRoot
            && await ReadRowsAsync(former, cancellation) is var left
            && left.Exists(row =>
                ShowsDeletion(row, former, node) || (row is { Path.Depth: 1, GoneAt: 0 } && !isPresent)
            )
        )
            return true;
        return !isPresent && !node.IsDirectory && !await IsRenamedAsync(path, former, node, cancellation);
    }

    private static bool ShowsDeletion(BaselineEntry row, TreePath path, Node node) =>
        row.Path == path
            ? row.GoneAt > 0
                || row.IsDirectory != node.IsDirectory
                || (node.Type == NodeTypes.File && row.Kind != EntryKind.File)
            : !row.IsDirectory && path.IsBelow(row.Path);

    // Those of a path, and of the names above it.
    private ValueTask<List<BaselineEntry>> ReadRowsAsync(TreePath path, CancellationToken cancellation) =>
        state
            .Baselines.ReadAsync(
                pair,
                Scope.Of([.. path.AndAbove().Select(name => new ScopeItem(name, false))]),
                cancellation
            )
            .ToListAsync(cancellation);

    // Runs record their renames. A state that was lost has only the trees.
    private async Task<bool> IsRenamedAsync(TreePath path, TreePath former, Node node, CancellationToken cancellation)
    {
        _renames ??= await state.Versions.RenamedAsync(pair.DestinationUuid, 0, cancellation);
        _renamed ??= [.. _renames.Where(one => one.At >= _step.Time).Select(one => one.From)];
        if (_renamed.Contains(path) || _renamed.Contains(former))
            return true;
        if (_added is null)
        {
            _added = [];
            try
            {
                await new TreeDiff(reader, Take).CompareAsync(_step.Old, _step.Next, cancellation);
            }
            catch (DamageException)
            {
                // The caller meets that tree too. Renames behind it count as deletions, which loses nothing.
            }
        }
        return _added.Contains((node.Inode, Contents.KeyOf(node.Content)));

        ValueTask Take(NodeChange change)
        {
            if (change.New is { IsDirectory: false } added)
                _added!.Add((added.Inode, Contents.KeyOf(added.Content)));
            return default;
        }
    }
}
