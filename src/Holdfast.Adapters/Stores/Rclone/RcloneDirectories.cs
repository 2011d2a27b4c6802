using System.Collections.Concurrent;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// The directories of a remote. If a remote has no empty directories, a placeholder file keeps them. Known directories are
/// cached while the store is open, because checking one means listing it.
/// </summary>
internal sealed class RcloneDirectories(RcloneService service, RcloneFeatures features, Func<string, byte[], CancellationToken, ValueTask> write)
{
    private static readonly byte[] Kept = Encoding.ASCII.GetBytes("This keeps an empty directory of Holdfast's.\n");
    private readonly ConcurrentDictionary<string, bool> _known = new(StringComparer.Ordinal);
    private volatile bool _isComplete;

    /// <summary>Whether the remote has directories of its own, and not only names with slashes.</summary>
    public bool AreReal => features.HasDirectories;

    /// <summary>Records that a directory exists.</summary>
    public void Add(string name) => _known[name] = true;

    /// <summary>Records that all directories of the tree are known, except those of the store itself.</summary>
    public void Complete() => _isComplete = true;

    /// <summary>Records that a directory was deleted with its content.</summary>
    public void Forget(string name)
    {
        foreach (var known in _known.Keys.Where(known => known == name || known.StartsWith(name + "/", StringComparison.Ordinal))) _known.TryRemove(known, out _);
    }

    /// <summary>Whether a directory exists, from the cache if possible.</summary>
    public async ValueTask<bool> IsThereAsync(string name, TreePath path, CancellationToken cancellation) =>
        name.Length == 0 || _known.ContainsKey(name) || ((!_isComplete || IsOwn(name)) && await LookAsync(name, path, cancellation));

    /// <summary>Whether a directory exists now.</summary>
    public async ValueTask<bool> LookAsync(string name, TreePath path, CancellationToken cancellation)
    {
        // On WebDAV a file can be listed too, and looks like an empty directory.
        var isThere = await service.ListAsync(name, path, cancellation) is { } found
            && (found.Count > 0 || (features.HasDirectories && (name.Length == 0 || await service.LookAsync(name, path, cancellation) is null)));
        if (isThere) Add(name);
        else _known.TryRemove(name, out _);
        return isThere;
    }

    /// <summary>Creates a directory.</summary>
    public async ValueTask MakeAsync(string name, TreePath path, CancellationToken cancellation)
    {
        if (features.HasDirectories) await service.MakeDirectoryAsync(name, path, cancellation);
        else await write(RclonePaths.Below(name, RclonePaths.Placeholder), Kept, cancellation);
        Add(name);
    }

    /// <summary>Lists a directory without the placeholder; null if it does not exist.</summary>
    public async ValueTask<List<RcloneItem>?> ListAsync(string name, TreePath path, CancellationToken cancellation)
    {
        var found = await service.ListAsync(name, path, cancellation);
        if (found is null || (found.Count == 0 && !features.HasDirectories && name.Length > 0)) return null;
        found.RemoveAll(IsPlaceholder);
        return found;
    }

    /// <summary>Deletes an empty directory.</summary>
    public async ValueTask RemoveAsync(string name, TreePath path, CancellationToken cancellation)
    {
        _known.TryRemove(name, out _);
        if (features.HasDirectories) await service.RemoveDirectoryAsync(name, path, cancellation);
        else await service.RemoveAsync(RclonePaths.Below(name, RclonePaths.Placeholder), path, cancellation);
    }

    private static bool IsOwn(string name) => name == RclonePaths.Own || name.StartsWith(RclonePaths.Own + "/", StringComparison.Ordinal);

    private bool IsPlaceholder(RcloneItem item) => !features.HasDirectories && !item.IsDirectory && item.Name == RclonePaths.Placeholder;
}
