using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>Lists and reads files.</content>
internal sealed partial class SftpStore
{
    private SftpAcls? SourceAcls => Facts.Fidelity.Xattrs ? _acls : null;

    public IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) =>
        SourceAcls is { } acls && !request.IsForTotals
            ? acls.AddToAsync(WalkAsync(request, cancellation), cancellation)
            : WalkAsync(request, cancellation);

    private async IAsyncEnumerable<Entry> WalkAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var listing = new SftpListing(_service, _places, request.Filters, Options.Parallel, _databases)
        {
            SavesInnerStore = Options.SavesInnerStore,
        };
        await using var known = new KnownEntries(request.Known, cancellation);
        foreach (var (top, deep) in await TopsAsync(request, cancellation))
        {
            if (!deep || !top.IsDirectory)
            {
                yield return await known.CompleteAsync(top);
                continue;
            }
            await foreach (var entry in listing.WalkAsync(top, request.IncludesLostAndFound, cancellation))
                yield return await known.CompleteAsync(entry);
        }
    }

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        StoreChecks.IsReserved(path)
            ? null
            : await _service.CallAsync(
                "look at",
                path,
                0,
                async (session, _, token) =>
                {
                    var entry = await LookAsync(session, path, token);
                    return _databases is null ? entry : await _databases.PairAsync(session, entry, token);
                },
                cancellation
            );

    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        var path = expected.Path;
        if (path.IsRoot || StoreChecks.IsReserved(path))
            throw StoreErrors.NotReadable(Name, path);
        if (_places.Variants?.MayVary(path.Bytes) == true)
            await _service.CallAsync(
                "look at",
                path,
                (session, _, token) => ResolveAsync(session, path, token),
                cancellation
            );
        var attributes = SourceAcls is null ? null : await SourceAcls.ReadAsync(path, cancellation);
        var reader = new SftpReader(_service, _places.Of(path), path, _bandwidth) { Xattrs = attributes };
        if (
            !await _service.CallAsync(
                "look at",
                path,
                0,
                (session, _, token) => IsInsideAsync(session, path, token),
                cancellation
            )
        )
            throw StoreErrors.NotFound(Name, path);
        await reader.OpenAsync(cancellation);
        return _databases is null ? reader : await _databases.OpenAsync(reader, cancellation);
    }

    public TreePath? OwnerOf(TreePath path) => DatabaseFiles.OwnerOf(path);

    public ValueTask CheckFormatAsync(
        Entry file,
        Func<int, ValueTask<byte[]>> readCopy,
        CancellationToken cancellation
    ) => _databases!.CheckAsync(file, readCopy, cancellation);

    /// <summary>The entries a scope names, in canonical order.</summary>
    private async ValueTask<List<(Entry Entry, bool Deep)>> TopsAsync(
        ListRequest request,
        CancellationToken cancellation
    )
    {
        var tops = await ScopeEntries.ExamineAsync(request, Options.Parallel, ListedAsync, cancellation);
        if (request.Scope.IsAll && tops.Count == 0)
            throw Fail(TreePath.Root, StoreFault.Unavailable, "the root directory of the store no longer exists");
        return tops;
    }

    // Files that belong to a database are not listed by themselves, even if a caller asks for them.
    private async ValueTask<Entry?> ListedAsync(TreePath path, CancellationToken cancellation)
    {
        var entry = await StatAsync(path, cancellation);
        if (_databases is null || entry is not { IsFile: true })
            return entry;
        var isPart = await _service.CallAsync(
            "look at",
            path,
            0,
            (session, _, token) => _databases.IsPartAsync(session, path, token),
            cancellation
        );
        return isPart ? null : entry;
    }

    private async Task<Entry?> LookAsync(SftpSession session, TreePath path, CancellationToken cancellation) =>
        (await SeeAsync(session, path, cancellation)).Entry;

    /// <summary>
    /// The entry of a path, and whether all its parents are directories of the store: the server follows links in a path, and their targets are not part of
    /// the store. Both are requested in one round trip.
    /// </summary>
    private async Task<(Entry? Entry, bool IsInside)> SeeAsync(
        SftpSession session,
        TreePath path,
        CancellationToken cancellation
    )
    {
        await ResolveAsync(session, path, cancellation);
        var (way, place) = (IsInsideAsync(session, path, cancellation), _places.Of(path));
        SftpAttributes? attributes = null;
        SftpStatusException? failure = null;
        try
        {
            attributes = await session.LStatAsync(place, cancellation);
        }
        catch (SftpStatusException e)
        {
            failure = e;
        }
        if (!await way)
            return (null, false);
        if (failure is not null)
            throw failure;
        if (attributes is not { } known)
            return (null, true);
        return (
            SftpEntries.Of(
                path,
                known,
                known.Kind == EntryKind.Symlink ? await session.ReadLinkAsync(place, cancellation) : null
            ),
            true
        );
    }

    private async Task ResolveAsync(SftpSession session, TreePath path, CancellationToken cancellation)
    {
        if (_places.Variants is { } variants)
            await variants.ResolveAsync(path, ListAsync, FindsAsync);

        async Task<bool> FindsAsync(TreePath name) =>
            await session.LStatAsync(_places.Of(name), cancellation) is not null;

        async Task<IEnumerable<byte[]>?> ListAsync(TreePath directory) =>
            await session.LStatAsync(_places.Of(directory), cancellation) is { Kind: EntryKind.Directory }
                ? (await SftpTrash.ListAsync(session, _places.Of(directory), cancellation))?.Select(entry => entry.Name)
                : null;
    }

    private async Task<bool> IsInsideAsync(SftpSession session, TreePath path, CancellationToken cancellation)
    {
        if (path.IsRoot || path.Parent.IsRoot)
            return true;
        var above = _places.Of(path.Parent);
        // Servers resolve links, and return no path for anything but an existing directory.
        var (way, there) = (
            session.RealPathAsync(above, cancellation).AsTask(),
            session.LStatAsync(above, cancellation).AsTask()
        );
        try
        {
            return (await way).AsSpan().SequenceEqual(above) && await there is { Kind: EntryKind.Directory };
        }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile)
        {
            return false;
        }
        // Some servers return this status for anything but a directory, but a failing disk returns it too.
        catch (SftpStatusException e) when (e.Code == StatusCode.Failure)
        {
            if (await there is { Kind: EntryKind.Directory })
                throw;
            return false;
        }
    }

    private StoreException NoParent(TreePath path) => StoreErrors.NoParent(Name, path);
}
