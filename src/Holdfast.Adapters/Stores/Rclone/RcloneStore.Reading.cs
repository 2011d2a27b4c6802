using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <content>Listing and reading.</content>
internal sealed partial class RcloneStore
{
    private RemoteChains? _chains;

    private RemoteChains Chains =>
        LazyInitializer.EnsureInitialized(ref _chains, () =>
            new RemoteChains(Name, ListChainAsync, OpenChainFileAsync, MoveChainFileAsync, Options.SpillDirectory)
        );

    public async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var listing = new RcloneListing(
            Name,
            _directories,
            _tree,
            request.Filters,
            Options.Parallel,
            !Facts.MarkerIsNew && !Facts.Uuid.StartsWith(StoreFacts.UnmarkedPrefix, StringComparison.Ordinal),
            text => Options.Note?.Invoke(text)
        );
        var isComplete = true;
        foreach (var (top, deep) in await TopsAsync(request, cancellation))
        {
            if (!deep || !top.IsDirectory)
            {
                yield return top;
                continue;
            }
            await foreach (var entry in listing.WalkAsync(top, request.IncludesLostAndFound, cancellation))
            {
                isComplete &= entry.Unlisted is null;
                yield return entry;
            }
        }
        if (request.Scope.IsAll && isComplete && request.Filters.Rules.Count == 0)
            _directories.Complete();
    }

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        if (StoreChecks.IsReserved(path))
            return null;
        if (path.IsRoot)
            return await _service.ListAsync("", path, cancellation) is null ? null : RcloneItem.Directory(path);
        return await FileAsync(path, cancellation) is { } file ? file.ToEntry(path)
            : await _directories.LookAsync(_tree.Of(path), path, cancellation) ? RcloneItem.Directory(path)
            : null;
    }

    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        var path = expected.Path;
        if (path.IsRoot || StoreChecks.IsReserved(path))
            throw StoreErrors.NotReadable(Name, path);
        var file = await FileAsync(path, cancellation) ?? throw StoreErrors.NotFound(Name, path);
        return Reader(_tree.Of(path), file, path);
    }

    public async ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        var name = RclonePaths.InTrash(trashPath);
        if (await _service.LookAsync(name, trashPath, cancellation) is { } item)
            return Reader(name, item, trashPath);
        return await Chains.OpenAsync(trashPath, cancellation);
    }

    private async Task MoveChainFileAsync(string file, string? to, TreePath version, CancellationToken cancellation)
    {
        var name = RclonePaths.Below(RclonePaths.Own, file);
        if (to is null)
            await _service.RemoveAsync(name, version, cancellation);
        else if (await _service.LookAsync(name, version, cancellation) is { } item)
            await _service.MoveAsync(name, RclonePaths.Below(RclonePaths.Own, to), item.Size, version, cancellation);
    }

    private async Task<IEnumerable<string>> ListChainAsync(
        string directory,
        TreePath version,
        CancellationToken cancellation
    ) =>
        (await _service.ListAsync(RclonePaths.Below(RclonePaths.Own, directory), version, cancellation) ?? []).Select(
            item => item.Name
        );

    private async Task<IContentReader> OpenChainFileAsync(string file, TreePath version, CancellationToken cancellation)
    {
        var name = RclonePaths.Below(RclonePaths.Own, file);
        var item = await _service.LookAsync(name, version, cancellation);
        return Reader(name, item ?? throw StoreErrors.NotInTrash(Name, version), version);
    }

    private RcloneReader Reader(string name, RcloneItem item, TreePath path) =>
        new(_service, Name, name, item, item.ToEntry(path), _bandwidth, Options.Time);

    private async Task<RcloneItem?> FileAsync(TreePath path, CancellationToken cancellation) =>
        await _service.LookAsync(await _tree.ResolveAsync(path, cancellation), path, cancellation);

    /// <summary>The entries of a scope in canonical order.</summary>
    private async ValueTask<List<(Entry Entry, bool Deep)>> TopsAsync(
        ListRequest request,
        CancellationToken cancellation
    ) =>
        request.Scope.IsAll
            ? [(RcloneItem.Directory(TreePath.Root), true)]
            : await ScopeEntries.ExamineAsync(request, Options.Parallel, StatAsync, cancellation);
}
