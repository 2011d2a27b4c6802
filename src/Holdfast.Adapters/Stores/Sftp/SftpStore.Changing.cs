using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>Creates directories, sets metadata, renames, deletes, and moves to and from the trash.</content>
internal sealed partial class SftpStore
{
    public async ValueTask<Entry> MakeDirectoryAsync(Entry wanted, CancellationToken cancellation)
    {
        if (!Options.KeepsOwnAccess || !Facts.Fidelity.Mode)
            return await MakeInPlaceAsync(wanted, cancellation);
        // A copy that is made in its place would inherit the default access control list of its parent.
        await using var staged = await StageDirectoryAsync(wanted, cancellation);
        return await staged.PublishAsync(cancellation);
    }

    internal async ValueTask<Entry> MakeInPlaceAsync(Entry wanted, CancellationToken cancellation)
    {
        var path = wanted.Path;
        CheckChange(path);
        return await ExplainAsync(
            path,
            _service.CallAsync(
                "make",
                path,
                0,
                async (session, number, token) =>
                {
                    var (there, isInside) = await SeeAsync(session, path, token);
                    if (!isInside)
                        throw NoParent(path);
                    if (there is not null && !(number.MayHaveBeenDone && there.IsDirectory))
                        throw StoreErrors.Exists(Name, path);
                    if (there is null)
                        await session.MakeDirectoryAsync(_places.Of(path), NewMode(session, wanted), token);
                    await session.SetAsync(_places.Of(path), WritableAtFirst(wanted), token);
                    return await LookAsync(session, path, token) ?? throw StoreErrors.Disappeared(Name, path);
                },
                cancellation
            )
        );
    }

    public async ValueTask<Entry> SetMetadataAsync(
        Entry expected,
        Metadata metadata,
        AclRule acl,
        CancellationToken cancellation
    )
    {
        var path = expected.Path;
        CheckMetadataChange(expected);
        return await _service.CallAsync(
            "set the metadata of",
            path,
            0,
            async (session, number, token) =>
            {
                var there = await LookAsync(session, path, token);
                // An earlier attempt may have set the time although its response was lost.
                if (
                    !number.MayHaveBeenDone
                    || there is null
                    || there.Kind != expected.Kind
                    || there.Size != expected.Size
                )
                    CheckStill(expected, there);
                if (there!.Kind == EntryKind.Symlink)
                    await session.SetLinkAsync(_places.Of(path), SftpEntries.Wanted(there, metadata), token);
                else
                    await session.SetAsync(_places.Of(path), SftpEntries.Wanted(there, metadata), token);
                return await LookAsync(session, path, token) ?? throw Changed(path, "it is gone");
            },
            cancellation
        );
    }

    public bool SetsAclsLater => _acls is not null && Facts.Fidelity.Mode;

    public async ValueTask<IReadOnlyList<Entry>> SetAclsAsync(
        IReadOnlyList<Entry> wanted,
        CancellationToken cancellation
    )
    {
        CheckWritable(TreePath.Root);
        return await _acls!.WriteAsync(wanted, cancellation);
    }

    public async ValueTask<Entry> ReadAclsAsync(Entry entry, CancellationToken cancellation) =>
        entry with
        {
            Xattrs =
                _acls is null || entry.Kind == EntryKind.Symlink
                    ? Xattrs.None
                    : await _acls.ReadAsync(entry.Path, cancellation),
        };

    public async ValueTask<IReadOnlyList<Entry>> ExamineAsync(
        IReadOnlyList<Entry> directories,
        CancellationToken cancellation
    ) => _acls is null ? directories : await _acls.ExamineAsync(directories, cancellation);

    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        SourceAcls is null ? entry with { Xattrs = Xattrs.None } : await ReadAclsAsync(entry, cancellation);

    public async ValueTask<Entry> MoveAsync(Entry expected, TreePath to, CancellationToken cancellation)
    {
        CheckChange(expected.Path);
        CheckName(to);
        return await _service.CallAsync(
            "rename",
            expected.Path,
            0,
            async (session, number, token) =>
            {
                var there = await LookAsync(session, expected.Path, token);
                if (
                    number.MayHaveBeenDone
                    && there is null
                    && await LookAsync(session, to, token) is { } moved
                    && SftpEntries.IsStill(expected, moved)
                )
                    return moved;
                CheckStill(expected, there);
                await CheckFreeAsync(session, to, token);
                await RenameAsync(session, _places.Of(expected.Path), to, token);
                return await LookAsync(session, to, token) ?? throw StoreErrors.Disappeared(Name, to);
            },
            cancellation
        );
    }

    public ValueTask<TreePath> DiscardAsync(Entry expected, string run, CancellationToken cancellation) =>
        DiscardAsync(expected, run, isWhole: !expected.IsDirectory, cancellation);

    public ValueTask<TreePath> DiscardWholeAsync(Entry expected, string run, CancellationToken cancellation) =>
        DiscardAsync(expected, run, isWhole: true, cancellation);

    private async ValueTask<TreePath> DiscardAsync(
        Entry expected,
        string run,
        bool isWhole,
        CancellationToken cancellation
    )
    {
        CheckChange(expected.Path);
        return await _service.CallAsync(
            "discard",
            expected.Path,
            0,
            async (session, number, token) =>
            {
                if (
                    number.MayHaveBeenDone
                    && await LookAsync(session, expected.Path, token) is null
                    && await FindAsync(session, run, expected, token) is { } done
                )
                    return done;
                await ExpectAsync(session, expected, token);
                if (isWhole)
                    return await _trash.TakeAsync(session, expected.Path, run, token);
                if ((await session.ListAsync(_places.Of(expected.Path), token)).Count > 0)
                    throw StoreErrors.NotEmpty(Name, expected.Path);
                var kept = await _trash.KeepDirectoryAsync(session, expected, run, token);
                await RemoveAsync(session, expected, token);
                return kept;
            },
            cancellation
        );
    }

    public async ValueTask<Entry> RecoverWholeAsync(TreePath trashPath, TreePath to, CancellationToken cancellation)
    {
        CheckChange(to);
        return await _service.CallAsync(
            "recover",
            to,
            0,
            async (session, number, token) =>
            {
                if (await session.LStatAsync(_places.InTrash(trashPath), token) is null)
                    return number.MayHaveBeenDone && await LookAsync(session, to, token) is { } back
                        ? back
                        : throw StoreErrors.NotInTrash(Name, to, trashPath);
                await CheckFreeAsync(session, to, token);
                await RenameAsync(session, _places.InTrash(trashPath), to, token);
                return await LookAsync(session, to, token) ?? throw StoreErrors.Disappeared(Name, to);
            },
            cancellation
        );
    }

    public async ValueTask<TreePath?> FindAsync(string run, Entry was, CancellationToken cancellation) =>
        await _service.CallAsync(
            "look for",
            was.Path,
            0,
            (session, _, token) => FindAsync(session, run, was, token),
            cancellation
        );

    public async ValueTask<Entry> RecoverAsync(TreePath trashPath, TreePath to, CancellationToken cancellation)
    {
        CheckChange(to);
        return await _service.CallAsync(
            "recover",
            to,
            0,
            async (session, number, token) =>
            {
                if (await session.LStatAsync(_places.InTrash(trashPath), token) is not { } kept)
                    return number.MayHaveBeenDone && await LookAsync(session, to, token) is { } back
                        ? back
                        : throw StoreErrors.NotInTrash(Name, to, trashPath);
                try
                {
                    await CheckFreeAsync(session, to, token);
                    if (kept.Kind != EntryKind.Directory)
                        await RenameAsync(session, _places.InTrash(trashPath), to, token);
                    else
                        await RecoverDirectoryAsync(session, kept, trashPath, to, token);
                }
                catch (PreconditionFailedException) when (number.MayHaveBeenDone)
                {
                    // The server can execute the request of a lost connection after this try has begun.
                    if (await session.LStatAsync(_places.InTrash(trashPath), token) is not null)
                        throw;
                }
                return await LookAsync(session, to, token) ?? throw StoreErrors.Disappeared(Name, to);
            },
            cancellation
        );
    }

    public async ValueTask DropKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        CheckWritable(trashPath);
        await _service.CallAsync(
            "let go of",
            trashPath,
            async (session, _, token) => await _trash.DropAsync(session, trashPath, token),
            cancellation
        );
        await Chains.DropAsync(trashPath, cancellation);
    }

    public async ValueTask<long> MeasureAsync(string run, CancellationToken cancellation) =>
        await _service.CallAsync(
            "measure",
            TreePath.Root,
            0,
            async (session, _, token) =>
                await SftpTrash.MeasureAsync(session, _places.InTrash(TreePath.From(run)), token),
            cancellation
        );

    public async ValueTask<IReadOnlyList<TrashedRun>> ListTrashAsync(CancellationToken cancellation)
    {
        var runs = new List<TrashedRun>();
        foreach (
            var (run, since) in await _service.CallAsync(
                "list the trash of",
                TreePath.Root,
                0,
                async (session, _, token) => await _trash.RunsAsync(session, token),
                cancellation
            )
        )
            runs.Add(new TrashedRun(run, since, await MeasureAsync(run, cancellation)));
        return runs;
    }

    public async ValueTask EmptyTrashAsync(string run, CancellationToken cancellation) =>
        await _service.CallAsync(
            "empty the trash of",
            TreePath.Root,
            async (session, _, token) =>
                await SftpTrash.RemoveAsync(session, _places.InTrash(TreePath.From(run)), token),
            cancellation
        );

    private async Task<TreePath?> FindAsync(SftpSession session, string run, Entry was, CancellationToken cancellation)
    {
        foreach (var place in TrashPlaces.InTree(was.Path, run))
        {
            if (await session.LStatAsync(_places.InTrash(place), cancellation) is not { } kept)
                return null;
            var target =
                kept.Kind == EntryKind.Symlink
                    ? await session.ReadLinkAsync(_places.InTrash(place), cancellation)
                    : null;
            if (SftpEntries.IsStill(was, SftpEntries.Of(was.Path, kept, target)))
                return place;
        }
        return null;
    }

    private async ValueTask RecoverDirectoryAsync(
        SftpSession session,
        SftpAttributes kept,
        TreePath trashPath,
        TreePath to,
        CancellationToken cancellation
    )
    {
        await session.MakeDirectoryAsync(_places.Of(to), Private, cancellation);
        await session.SetAsync(
            _places.Of(to),
            new SftpAttributes { Mode = kept.Mode & Modes.O7777, Times = kept.Times },
            cancellation
        );
        // The directory stays while it has other files.
        try
        {
            await session.RemoveDirectoryAsync(_places.InTrash(trashPath), cancellation);
        }
        catch (SftpStatusException e) when (e.Code == StatusCode.Failure)
        { /* it is not empty */
        }
    }

    private async ValueTask RemoveAsync(SftpSession session, Entry expected, CancellationToken cancellation)
    {
        if (!expected.IsDirectory)
        {
            await session.RemoveAsync(_places.Of(expected.Path), cancellation);
            return;
        }
        try
        {
            await session.RemoveDirectoryAsync(_places.Of(expected.Path), cancellation);
        }
        catch (SftpStatusException e) when (e.Code == StatusCode.Failure)
        {
            if ((await session.ListAsync(_places.Of(expected.Path), cancellation)).Count > 0)
                throw StoreErrors.NotEmpty(Name, expected.Path);
            throw;
        }
    }

    private async ValueTask ExpectAsync(SftpSession session, Entry expected, CancellationToken cancellation)
    {
        if (expected.Kind == EntryKind.Special)
            throw StoreErrors.SpecialFile(Name, expected.Path);
        CheckStill(expected, await LookAsync(session, expected.Path, cancellation));
    }

    private async ValueTask CheckFreeAsync(SftpSession session, TreePath to, CancellationToken cancellation)
    {
        var (there, isInside) = await SeeAsync(session, to, cancellation);
        if (!isInside)
            throw NoParent(to);
        if (there is not null)
            throw StoreErrors.Exists(Name, to);
    }

    private void CheckStill(Entry expected, Entry? there)
    {
        if (there is null)
            throw StoreErrors.Gone(Name, expected.Path);
        if (!SftpEntries.IsStill(expected, there))
            throw StoreErrors.Changed(Name, expected.Path);
    }
}
