using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// Listing and reading.
internal sealed partial class RcloneStore
{
    private RemoteChains? _chains;

    /// <inheritdoc/>
    public async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var listing = new RcloneListing(_name, _directories, request.Filters, Parallel, !Facts.MarkerIsNew
            && !Facts.Uuid.StartsWith(StoreFacts.UnmarkedPrefix, StringComparison.Ordinal), text => _options.Note?.Invoke(text));
        var isComplete = true;
        foreach (var (top, deep) in await TopsAsync(request, cancellation))
        {
            if (!deep || !top.IsDirectory)
            {
                yield return top;
                continue;
            }
            await foreach (var entry in listing.WalkAsync(top, cancellation))
            {
                isComplete &= entry.Unlisted is null;
                yield return entry;
            }
        }
        if (request.Scope.IsAll && isComplete && request.Filters.Rules.Count == 0) _directories.Complete();
    }

    /// <inheritdoc/>
    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        if (StoreChecks.IsReserved(path)) return null;
        if (path.IsRoot) return await _service.ListAsync("", path, cancellation) is null ? null : RcloneItem.Directory(path);
        return await FileAsync(path, cancellation) is { } file ? file.ToEntry(path)
            : await _directories.LookAsync(RclonePaths.Of(path), path, cancellation) ? RcloneItem.Directory(path) : null;
    }

    /// <inheritdoc/>
    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        var path = expected.Path;
        if (path.IsRoot || StoreChecks.IsReserved(path)) throw StoreErrors.NotReadable(_name, path);
        return Reader(RclonePaths.Of(path), await FileAsync(path, cancellation) ?? throw StoreErrors.NotFound(_name, path), path);
    }

    /// <inheritdoc/>
    public async ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        var name = RclonePaths.InTrash(trashPath);
        if (await _service.LookAsync(name, trashPath, cancellation) is { } item) return Reader(name, item, trashPath);
        _chains ??= new RemoteChains(_name, ListChainAsync, OpenChainFileAsync, _options.SpillDirectory);
        return await _chains.OpenAsync(trashPath, cancellation);
    }

    private async Task<IEnumerable<string>> ListChainAsync(
        string directory, TreePath version, CancellationToken cancellation) =>
        (await _service.ListAsync(RclonePaths.Below(RclonePaths.Own, directory), version, cancellation) ?? [])
        .Select(item => item.Name);

    private async Task<IContentReader> OpenChainFileAsync(string file, TreePath version, CancellationToken cancellation)
    {
        var name = RclonePaths.Below(RclonePaths.Own, file);
        var item = await _service.LookAsync(name, version, cancellation);
        return Reader(name, item ?? throw StoreErrors.NotInTrash(_name, version), version);
    }

    private RcloneReader Reader(string name, RcloneItem item, TreePath path) => new(_service, _name, name, item, item.ToEntry(path), _bandwidth, _options.Time);

    private Task<RcloneItem?> FileAsync(TreePath path, CancellationToken cancellation) => _service.LookAsync(RclonePaths.Of(path), path, cancellation);

    /// <summary>The entries of a scope in canonical order.</summary>
    private async ValueTask<List<(Entry Entry, bool Deep)>> TopsAsync(ListRequest request, CancellationToken cancellation) =>
        request.Scope.IsAll ? [(RcloneItem.Directory(TreePath.Root), true)] : await ScopeEntries.ExamineAsync(request, Parallel, StatAsync, cancellation);
}
