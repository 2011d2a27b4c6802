using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Reads the ignore files and cache tags that apply to a restore. Those of the snapshot tell what its job left out.
/// Those at the place of the restore count too, because such a file can exclude itself.
/// </summary>
internal static class RestoredRules
{
    /// <summary>The rules of the snapshot and those of the place, both by paths of the snapshot.</summary>
    /// <param name="files">The kinds of files that have rules.</param>
    /// <param name="request">What is restored.</param>
    /// <param name="past">The snapshot.</param>
    /// <param name="to">The place.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<RuleTree[]> ReadAsync(
        IEnumerable<RuleFile> files,
        RestoreRequest request,
        SnapshotStore past,
        IStore to,
        CancellationToken cancellation
    )
    {
        var names = files.Select(file => TreePath.From(file.Name)).Distinct().ToList();
        var saved = past.ListAsync(Around(request.Path), willOpen: false, cancellation);
        var present = to.ListAsync(new(Around(request.Outside(request.Path)), FilterSet.Empty), cancellation);
        return
        [
            await CollectAsync(saved, TreePath.Root, file => past.OpenReadAsync(file.Path, cancellation)),
            await CollectAsync(present, request.Base, file => to.OpenReadAsync(file, cancellation)),
        ];

        Scope Around(TreePath top) =>
            top.IsRoot
                ? Scope.All
                : Scope.Of([
                    new ScopeItem(top, true),
                    .. from directory in top.Parent.AndAbove().Append(TreePath.Root).Distinct()
                    from name in names
                    select new ScopeItem(directory.Child(name.Bytes), false),
                ]);

        async Task<RuleTree> CollectAsync(
            IAsyncEnumerable<Entry> entries,
            TreePath top,
            Func<Entry, ValueTask<IContentReader>> open
        )
        {
            var contents = new Dictionary<TreePath, byte[]?>();
            await foreach (var entry in entries)
            {
                if (
                    entry is { IsFile: true, Size: <= RuleTree.MaxSize } or { IsDirectory: true, Path.IsRoot: false }
                    && names.Exists(name => entry.Path.Name.SequenceEqual(name.Bytes))
                )
                    contents[top.Child(entry.Path.Bytes)] = entry.IsDirectory
                        ? []
                        : await TryReadAsync(entry, open, cancellation);
            }
            // A file that cannot be read may have excluded anything.
            return new RuleTree(
                (file, path) =>
                    !contents.TryGetValue(path, out var content) ? []
                    : content is null ? [FilterRule.Parse("- *", $"{path}")]
                    : file.Read(content, $"{path}", _ => { })
            );
        }
    }

    private static async Task<byte[]?> TryReadAsync(
        Entry file,
        Func<Entry, ValueTask<IContentReader>> open,
        CancellationToken cancellation
    )
    {
        try
        {
            await using var content = await open(file);
            using var text = new MemoryStream();
            var buffer = new byte[4096];
            while (await content.ReadAsync(buffer, cancellation) is { IsEnd: false } block)
                text.Write(buffer, 0, block.Length);
            return text.ToArray();
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return null;
        }
    }
}
