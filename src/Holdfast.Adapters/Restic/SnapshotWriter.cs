using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Makes the tree of a snapshot from the baseline of a pair.</summary>
/// <param name="reader">Reads the directories that change.</param>
/// <param name="writer">Saves trees.</param>
/// <param name="findContent">Finds the blobs of a file; null if some are lost.</param>
/// <param name="state">The state.</param>
/// <param name="pair">The pair.</param>
internal sealed class SnapshotWriter(
    BlobReader reader,
    BlobWriter writer,
    Func<BaselineEntry, CancellationToken, ValueTask<ObjectId[]?>> findContent,
    IStateDb state,
    SyncPair pair
)
{
    private static readonly Scope Top = Scope.Of([new ScopeItem(TreePath.Root, false)]);
    private RecordedSource? _names;

    /// <summary>Whether files were left out because their content is lost.</summary>
    public bool LacksFiles { get; private set; }

    /// <summary>The path under which restic shows the source of a job. Sources that are no directory are under their name.</summary>
    public static string PathOf(RepositoryJob? job, string source) =>
        job?.Directory ?? $"/{string.Join('+', SourceList.StoresOf(source)).Replace('/', '-')}";

    /// <summary>Saves the tree.</summary>
    /// <param name="parent">An earlier snapshot, of whose tree only changed directories are saved again; null for none.</param>
    /// <param name="path">The path of the source.</param>
    /// <param name="isDirectory">Whether that is a directory of this machine.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The tree, and <see cref="OwnFields.Top"/>.</returns>
    public async Task<(ObjectId Tree, byte[] Top)> SaveAsync(
        SnapshotFile? parent,
        string path,
        bool isDirectory,
        CancellationToken cancellation
    )
    {
        var row = await state.Baselines.ReadAsync(pair, Top, cancellation).FirstOrDefaultAsync(cancellation);
        _names = row?.Extra?.Names;
        var node = row is null ? NodeRows.Directory([]) : NodeRows.ToNode(row, [], _names)!;
        // A list has no place for the directories above its sources, so its own one must protect as they did.
        if (_names is { } top && SourceList.Is(top.Location) && top.Above.Values.Any(IsClosed))
            node.Mode &= ~Modes.O77;
        if (parent is null || !await TryChangeAsync(node, parent, cancellation))
            await BuildAsync(node, cancellation);
        var (editor, names) = (
            new TreeEditor(reader, writer, node),
            path.Split('/', StringSplitOptions.RemoveEmptyEntries)
        );
        if (names.Length == 0)
            return (node.Subtree!.Value, TreeFormat.Write([TreeFormat.Write(node, new())]).ToArray());
        for (var depth = names.Length - 1; ; depth--)
        {
            node.Name = Encoding.UTF8.GetBytes(names[depth]);
            var tree = await editor.SaveAsync([node], cancellation);
            if (depth == 0)
                return (tree, []);
            node = DirectoryAbove(isDirectory ? $"/{string.Join('/', names[..depth])}" : null, node.Mtime);
            node.Subtree = tree;
        }
    }

    private static bool IsClosed(FilePermissions directory) =>
        (directory.Mode & Modes.O111) != Modes.O111 || directory.AccessList.Count > 0;

    // restic gives the directories above a source these owners and modes when it restores to their places.
    private static Node DirectoryAbove(string? path, long mtime)
    {
        var node = new Node
        {
            Type = NodeTypes.Directory,
            Mode = Modes.O755,
            Mtime = mtime,
            Ctime = mtime,
        };
        try
        {
            if (path is not null && PermissionReader.Read(path, most: 1, levels: 0)[0].Permissions is var own)
            {
                (node.Uid, node.Gid, node.Mode) = ((uint)own.Owner, (uint)own.Group, own.Mode);
                if (own.AccessList.Count > 0)
                    node.Attributes = [new(Acl.Access, [.. Acl.Encode(own.AccessList)])];
            }
        }
        catch (IOException)
        {
            // It may be entered, but not read. The usual mode lets its owner reach the source.
        }
        return node;
    }

    private async Task BuildAsync(Node top, CancellationToken cancellation)
    {
        (top.Subtree, LacksFiles) = (null, false);
        var editor = new TreeEditor(reader, writer, top);
        await foreach (var row in state.Baselines.ReadAsync(pair, Scope.All, cancellation))
        {
            if (row is { GoneAt: 0, Path.IsRoot: false } && await NodeOfAsync(row, cancellation) is { } node)
                await editor.SetAsync(row.Path, node, cancellation);
        }
        await editor.FinishAsync(cancellation);
    }

    private async Task<bool> TryChangeAsync(Node top, SnapshotFile parent, CancellationToken cancellation)
    {
        var changed = await state.Snapshots.FindChangesAsync(
            pair,
            parent.Own!.Number,
            long.MaxValue,
            TreePath.Root,
            cancellation
        );
        if (changed.Items is null)
            return false;
        // A directory that was removed before its last entry has stayed in the tree until now.
        changed = Scope.Of([
            .. changed.Items,
            .. changed
                .Items.SelectMany(item => item.Path.Parent.AndAbove())
                .Distinct()
                .Select(path => new ScopeItem(path, false)),
        ]);
        var rows = new Dictionary<TreePath, BaselineEntry>();
        await foreach (var row in state.Baselines.ReadAsync(pair, changed, cancellation).Where(row => row.GoneAt == 0))
            rows[row.Path] = row;
        try
        {
            top.Subtree = (await SnapshotTop.FindAsync(reader, parent, cancellation)).Node.Subtree;
            var editor = new TreeEditor(reader, writer, top);
            foreach (var path in changed.Items!.Select(item => item.Path).Where(path => !path.IsRoot))
            {
                if (rows.TryGetValue(path, out var row) && await NodeOfAsync(row, cancellation) is { } node)
                    await editor.SetAsync(path, node, cancellation);
                else
                    await editor.RemoveAsync(path, isDeep: false, cancellation);
            }
            await editor.FinishAsync(cancellation);
            return true;
        }
        // The reader has marked the damaged tree, so the whole one saves it again.
        catch (DamageException)
        {
            return false;
        }
    }

    private async ValueTask<Node?> NodeOfAsync(BaselineEntry row, CancellationToken cancellation)
    {
        var content = row.Kind == EntryKind.File ? await findContent(row, cancellation) : [];
        LacksFiles |= content is null;
        return content is null ? null : NodeRows.ToNode(row, content, _names);
    }
}
