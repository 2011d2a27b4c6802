using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>The names of a store's entries on its remote, which may take two different names for the same.</summary>
internal sealed class RcloneTree(RcloneService service, RcloneDirectories directories)
{
    /// <summary>Null for a source, whose names are as they are listed.</summary>
    public NameVariants? Variants { get; set; }

    /// <summary>The path of an entry that was listed or resolved.</summary>
    public string Of(TreePath path) => RclonePaths.Of(Variants?.Stored(path) ?? path);

    /// <summary>The path of any entry.</summary>
    public async ValueTask<string> ResolveAsync(TreePath path, CancellationToken cancellation)
    {
        if (Variants is { } variants)
            await variants.ResolveAsync(path, ListAsync, FindsAsync);
        return Of(path);

        async Task<IEnumerable<byte[]>?> ListAsync(TreePath directory) =>
            (await service.ListAsync(Of(directory), directory, cancellation))
                ?.Select(item => RcloneNames.Bytes(item.Name))
                .OfType<byte[]>();

        async Task<bool> FindsAsync(TreePath name) =>
            await service.LookAsync(Of(name), name, cancellation) is not null
            || await directories.LookAsync(Of(name), name, cancellation);
    }
}
