using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <content>Lists and reads files.</content>
internal sealed partial class S3Store
{
    private const int MaxFailedLooks = 10;

    // Number of successive objects for which the server returned an error.
    private int _failedLooks;

    private const int PagesAtOnce = 8;

    public async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await DetectGatewayAsync(cancellation);
        var completer = new EntryCompleter(request.OmitsMetadata ? NameAsync : LookAsync, Server.Parallel);
        var known = request.Known?.Invoke(cancellation);
        if (request.Scope.IsAll)
        {
            await using var entries = completer
                .CompleteAsync(Names(request, TreePath.Root, cancellation), known, cancellation)
                .GetAsyncEnumerator(cancellation);
            // The root and the first page share a round trip.
            var (root, first) = (RootAsync(cancellation).AsTask(), entries.MoveNextAsync().AsTask());
            await Task.WhenAll(root, first);
            yield return await root;
            for (var hasOne = await first; hasOne; hasOne = await entries.MoveNextAsync())
                yield return Checked(entries.Current, cancellation);
            yield break;
        }
        foreach (var (entry, deep) in await TopsAsync(request, cancellation))
        {
            yield return entry;
            if (!deep || !entry.IsDirectory)
                continue;
            // The known entries are read from the start for each name; a scope has few names.
            await foreach (
                var below in completer.CompleteAsync(
                    Names(request, entry.Path, cancellation),
                    request.Known?.Invoke(cancellation),
                    cancellation
                )
            )
                yield return Checked(below, cancellation);
        }
    }

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        if (path.IsRoot)
            return await RootAsync(cancellation);
        if (StoreChecks.IsReserved(path))
            return null;
        if (_directories.Find(path) == true && await StatDirectoryAsync(path, cancellation) is { } directory)
            return directory;
        return await StatFileAsync(path, cancellation) ?? await StatDirectoryAsync(path, cancellation);
    }

    public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        OpenAsync(expected, new ObjectHashRecord(_service, _keys), cancellation);

    // A damaged object is read completely: only the caller can tell where the damage is.
    public ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation) =>
        OpenAsync(expected, null, cancellation);

    private async ValueTask<IContentReader> OpenAsync(
        Entry expected,
        ObjectHashRecord? side,
        CancellationToken cancellation
    )
    {
        var path = expected.Path;
        if (path.IsRoot || StoreChecks.IsReserved(path))
            throw StoreErrors.NotReadable(Name, path);
        var (head, content) = await _service.OpenAsync(_keys.Of(path), path, 0, null, cancellation)
            ?? throw StoreErrors.NotFound(Name, path);
        var entry = ObjectMetadata.ToEntry(path, false, head.Size, head.ETag, head.Modified, head.Metadata);
        // SeaweedFS also finds a directory without the slash.
        if (entry.IsFile && !(head.Size == 0 && _directories.Find(path) == true))
            return new S3Reader(_service, side, Name, head, entry, content, Options.Time)
            {
                Ahead = _service.ReadAhead(head, path),
            };
        await content.DisposeAsync();
        throw StoreErrors.NotReadable(Name, path);
    }

    private async ValueTask<Entry> RootAsync(CancellationToken cancellation) =>
        await _service.HeadAsync(_keys.OfDirectory(TreePath.Root), TreePath.Root, cancellation) is { } head
            ? ObjectMetadata.ToEntry(TreePath.Root, true, 0, head.ETag, head.Modified, head.Metadata)
            : ObjectMetadata.Implied(TreePath.Root);

    private async ValueTask<Entry?> StatFileAsync(TreePath path, CancellationToken cancellation) =>
        await HeadFileAsync(path, cancellation) is { } head ? await FileAsync(path, head, cancellation) : null;

    /// <summary>The object of a file or link; null if there is none. An empty object whose key ends in a slash is a directory.</summary>
    private async ValueTask<ObjectHead?> HeadFileAsync(TreePath path, CancellationToken cancellation) =>
        _keys.CanBeFile(path)
        && await _service.HeadAsync(_keys.Of(path), path, cancellation) is { } head
        && (head.Size > 0 || !head.Key.EndsWith('/'))
            ? head
            : null;

    /// <summary>A directory, by its object or by its content; null when there is neither.</summary>
    private async ValueTask<Entry?> StatDirectoryAsync(TreePath path, CancellationToken cancellation)
    {
        await DetectGatewayAsync(cancellation);
        if (await _service.HeadAsync(_keys.OfDirectory(path), path, cancellation) is { } head)
        {
            _directories.Add(path);
            return DirectoryAs(path, head);
        }
        if ((await _service.ListAsync(_keys.Below(path), "", 1, cancellation)).Objects.Count == 0)
            return null;
        _directories.Add(path);
        return ObjectMetadata.Implied(path);
    }

    private async ValueTask<Entry> FileAsync(TreePath path, ObjectHead head, CancellationToken cancellation)
    {
        var entry = ObjectMetadata.ToEntry(path, false, head.Size, head.ETag, head.Modified, head.Metadata);
        if (entry.Kind != EntryKind.Symlink)
            return entry;
        var opened = await _service.OpenAsync(head.Key, path, 0, head.ETag, cancellation)
            ?? throw Changed(path, "changed while it was checked");
        await using var content = opened.Content;
        using var target = new MemoryStream();
        await content.CopyToAsync(target, cancellation);
        return entry with { Target = target.ToArray() };
    }

    // Only names with an object get here.
    private static Task<Entry?> NameAsync(S3Entry name, CancellationToken cancellation)
    {
        var found = name.Object!.Value;
        var inode = ObjectMetadata.NumberOf(found.ETag);
        return Task.FromResult<Entry?>(
            name.IsDirectory
                ? ObjectMetadata.Implied(name.Path) with
                {
                    Inode = inode,
                }
                : new Entry
                {
                    Path = name.Path,
                    Kind = EntryKind.File,
                    Size = found.Size,
                    Inode = inode,
                }
        );
    }

    // Null when it no longer exists. An object that may be listed but not read is returned with what the listing says.
    private async Task<Entry?> LookAsync(S3Entry name, CancellationToken cancellation)
    {
        try
        {
            var entry = await LookCloserAsync(name, cancellation);
            _failedLooks = 0;
            return entry;
        }
        // A server may have lost one object and still have the others. When it answers nothing, the listing ends.
        catch (StoreException e)
            when (e.Fault == StoreFault.Transient && Interlocked.Increment(ref _failedLooks) <= MaxFailedLooks)
        {
            return Entry.Unexamined(name.Path, e.Cause).First(entry => entry.IsDirectory == name.IsDirectory);
        }
        catch (StoreException e) when (e.Fault is StoreFault.Denied or StoreFault.Other && name.Object is { } found)
        {
            return name.IsDirectory
                ? ObjectMetadata.Implied(name.Path)
                : ObjectMetadata.ToEntry(
                    name.Path,
                    false,
                    found.Size,
                    found.ETag,
                    found.Modified,
                    new Dictionary<string, string>()
                );
        }
    }

    private async Task<Entry?> LookCloserAsync(S3Entry name, CancellationToken cancellation)
    {
        if (!name.IsDirectory)
            return await StatFileAsync(name.Path, cancellation);
        return await _service.HeadAsync(_keys.OfDirectory(name.Path), name.Path, cancellation) is { } head
            ? DirectoryAs(name.Path, head)
            : ObjectMetadata.Implied(name.Path);
    }

    // An object with content was written by another program and has no metadata of the directory.
    private static Entry DirectoryAs(TreePath path, ObjectHead head) =>
        head.Size > 0
            ? ObjectMetadata.Implied(path)
            : ObjectMetadata.ToEntry(path, true, 0, head.ETag, head.Modified, head.Metadata);

    /// <summary>The entries a scope names, in canonical order.</summary>
    private ValueTask<List<(Entry Entry, bool Deep)>> TopsAsync(ListRequest request, CancellationToken cancellation) =>
        ScopeEntries.ExamineAsync(
            request,
            Server.Parallel,
            async (path, token) =>
            {
                if (path.IsRoot)
                    return await RootAsync(token);
                if (StoreChecks.IsReserved(path))
                    return null;
                // A file next to a directory with the same key has a different name.
                return await StatDirectoryAsync(path, token) ?? await StatFileAsync(path, token);
            },
            cancellation
        );

    private IAsyncEnumerable<S3Entry> Names(ListRequest request, TreePath top, CancellationToken cancellation)
    {
        // Many small subtrees do not fill a page each, and the known entries would be read for each of them.
        var isOne = request.Scope.IsAll || request.Scope.Items!.Count == 1;
        var listing = new S3Listing(
            _service,
            _keys,
            request.Filters,
            _directories,
            Math.Clamp(Options.Parallel / 4, 1, PagesAtOnce)
        );
        return listing.WalkAsync(top, isOne ? request.Known?.Invoke(cancellation) : null, cancellation);
    }

    private static Entry Checked(Entry entry, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return entry;
    }
}
