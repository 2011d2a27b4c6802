using System.Globalization;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>Uploads files: to a temporary name first (<see cref="SftpUpload"/>, small ones <see cref="SftpUploadQueue"/>), then to the final name.</content>
internal sealed partial class SftpStore
{
    // Null until the store is locked.
    private SftpCheckpoints? _checkpoints;

    public async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        Check(request.Wanted);
        await using var staged = await UploadAsync(request, mayWait: false, cancellation);
        return await staged.PublishAsync(cancellation);
    }

    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation) =>
        await StageAsync(request, null, cancellation);

    public long SizeGathered => _setsOpenFiles ? SftpUploadQueue.LargestFile : -1;

    public ValueTask FlushAsync(CancellationToken cancellation) => _unsynced.FlushAsync(cancellation);

    /// <summary>Uploads a file, to be published later.</summary>
    /// <param name="request">The request.</param>
    /// <param name="directory">The new directory of the file, in which it gets its final name if it is small; null if its directory has its name.</param>
    /// <param name="cancellation">Cancels the upload.</param>
    internal async ValueTask<SftpStage> StageAsync(
        WriteRequest request,
        SftpStagedDirectory? directory,
        CancellationToken cancellation
    )
    {
        var wanted = request.Wanted;
        Check(wanted);
        var isSmall =
            wanted.Kind == EntryKind.File
            && request.Content?.Entry is not ({ IsSizeUnknown: true } or { Size: > SftpUploadQueue.LargestFile });
        var staged =
            isSmall && _setsOpenFiles
                ? await _uploads.AddAsync(request, directory, _bandwidth, cancellation)
                : await UploadAsync(request, mayWait: true, cancellation);
        if (staged.Made is null)
            _unsynced.Add(staged);
        return staged;
    }

    /// <inheritdoc cref="SftpPendingSync.FlushSentAsync"/>
    internal ValueTask FlushSentAsync(CancellationToken cancellation) => _unsynced.FlushSentAsync(cancellation);

    /// <summary>Uploads the small files that wait for others.</summary>
    internal void SendGathered() => _uploads.SendGathered();

    private void Check(Entry wanted)
    {
        CheckChange(wanted.Path);
        StoreChecks.CheckKind(Name, wanted);
    }

    private async ValueTask<SftpStage> UploadAsync(WriteRequest request, bool mayWait, CancellationToken cancellation)
    {
        var wanted = request.Wanted;
        var temporary = NewTemporary();
        using var upload = wanted.IsFile ? await CreateUploadAsync(request, temporary, mayWait, cancellation) : null;
        try
        {
            (SftpWriteResult sent, ContentHash? hash) = upload is not null
                ? await upload.RunAsync(_checkpoints, cancellation)
                : (new SftpWriteResult(await LinkAsync(wanted, temporary, cancellation), null), (ContentHash?)null);
            if (upload is { HasCheckpoint: true })
                await AbandonAsync(SftpCheckpoints.PlaceOf(temporary), wanted.Path);
            return new SftpStage(this, request, temporary, Task.FromResult(sent), hash);
        }
        catch (Exception e)
            when (e is not StoreException { Fault: StoreFault.Unavailable } && upload?.CanResumeAfter(e) != true)
        {
            await AbandonAsync(temporary, wanted.Path);
            if (e is StoreException { Fault: StoreFault.Other } && await IsFullAsync(request.Content?.Entry.Size ?? 0))
                throw Fail(wanted.Path, StoreFault.Full, "no space left on the server");
            throw;
        }
    }

    /// <summary>A temporary path that was never used.</summary>
    internal byte[] NewTemporary() =>
        SftpPaths.Below(
            _places.Temporary,
            Encoding.ASCII.GetBytes(
                string.Create(CultureInfo.InvariantCulture, $"{_instance}-{Interlocked.Increment(ref _temporaries):x}")
            )
        );

    public async ValueTask DeleteAsync(Entry expected, CancellationToken cancellation)
    {
        CheckChange(expected.Path);
        await _service.CallAsync(
            "delete",
            expected.Path,
            async (session, number, token) =>
            {
                if (number.MayHaveBeenDone && await LookAsync(session, expected.Path, token) is null)
                    return;
                await ExpectAsync(session, expected, token);
                await RemoveAsync(session, expected, token);
            },
            cancellation
        );
    }

    private async ValueTask<SftpUpload> CreateUploadAsync(
        WriteRequest request,
        byte[] temporary,
        bool mayWait,
        CancellationToken cancellation
    )
    {
        if (request.Content is { Entry.IsSparse: true } sparse && !await TakesHolesAsync(cancellation))
            request = request with { Content = new FilledReader(sparse) };
        return new SftpUpload(_service, temporary, request, Facts.Fidelity.Owner, Options, mayWait, _bandwidth);
    }

    // Servers that pass files on to object storage take their bytes only in order.
    private async ValueTask<bool> TakesHolesAsync(CancellationToken cancellation)
    {
        if (_takesHoles is { } known)
            return known;
        var place = NewTemporary();
        _takesHoles = await _service.CallAsync(
            "write",
            TreePath.Root,
            0,
            async (session, _, token) =>
            {
                var handle = await session.OpenAsync(place, OpenMode.Write | OpenMode.Create, Modes.O600, token);
                try
                {
                    await session.WriteAsync(handle, 1, [0], token);
                    return true;
                }
                catch (SftpStatusException)
                {
                    return false;
                }
                finally
                {
                    session.Close(handle);
                }
            },
            cancellation
        );
        await AbandonAsync(place, TreePath.Root);
        return _takesHoles.Value;
    }

    private sealed class FilledReader(IContentReader inner) : ReaderWrapper(inner, ownsInner: false)
    {
        private long _hole;

        public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            var block = _hole > 0 ? new ContentBlock(0, _hole) : await Inner.ReadAsync(buffer, cancellation);
            var zeros = (int)Math.Min(block.Hole, buffer.Length);
            buffer.Span[..zeros].Clear();
            _hole = block.Hole - zeros;
            return new ContentBlock(block.Length + zeros, 0);
        }
    }

    /// <summary>
    /// Syncs and closes open files of one connection. Each file reports its own error. After a lost connection it is unknown what the server has on disk, so the
    /// files are sent again.
    /// </summary>
    internal async Task EndAsync(IReadOnlyList<SftpOpenFile> files)
    {
        var session = files[0].Session;
        StoreException? unavailable = null;
        try
        {
            var refused = await _service.CallOnAsync(
                () => session,
                "make durable",
                files[0].Path,
                files.Count * _service.Calls.Rules.SlowestLine,
                async (there, number, token) =>
                    there == session && !number.MayHaveBeenDone ? await SftpOpenFile.EndAsync(files, token) : [],
                CancellationToken.None
            );
            foreach (var (file, error) in refused)
                file.Fail(await ExplainAsync(file.Path, 0, error));
        }
        catch (StoreException e) when (e.Fault == StoreFault.Unavailable)
        {
            unavailable = e;
        }
        catch (StoreException)
        { /* as after a lost connection */
        }
        foreach (var file in files)
        {
            if (!file.Ended.IsCompleted)
                file.Fail(
                    unavailable
                        ?? Fail(
                            file.Path,
                            StoreFault.Transient,
                            "the connection was lost before the server confirmed that the file is on disk"
                        )
                );
        }
    }

    /// <summary>The error of a store for one of a connection. Servers have no status for a full disk.</summary>
    internal async ValueTask<Exception> ExplainAsync(TreePath path, long size, Exception error)
    {
        var explained = _service.Translate(path, error);
        return
            explained is StoreException { Fault: StoreFault.Other } and not PreconditionFailedException
            && await IsFullAsync(size)
            ? Fail(path, StoreFault.Full, "no space left on the server")
            : explained;
    }

    /// <summary>The result of a call that needs room on the server.</summary>
    private async Task<T> ExplainAsync<T>(TreePath path, Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (StoreException e) when (e.Fault == StoreFault.Other)
        {
            throw await ExplainAsync(path, 0, e);
        }
    }

    private async ValueTask<Entry> LinkAsync(Entry wanted, byte[] temporary, CancellationToken cancellation) =>
        await _service.CallAsync(
            "write",
            wanted.Path,
            0,
            async (session, number, token) =>
            {
                if (!number.MayHaveBeenDone || await session.LStatAsync(temporary, token) is null)
                    await session.LinkSymbolicallyAsync(wanted.Target, temporary, token);
                await session.SetLinkAsync(temporary, SftpEntries.Wanted(wanted, Facts.Fidelity.Owner), token);
                return SftpEntries.Of(
                    wanted.Path,
                    await session.LStatAsync(temporary, token)
                        ?? throw new SftpStatusException(StatusCode.NoSuchFile, ""),
                    wanted.Target.ToArray()
                );
            },
            cancellation
        );

    /// <summary>Gives a complete file its final name.</summary>
    internal Task<Written> PublishAsync(SftpStage staged, CancellationToken cancellation) =>
        _service.CallAsync(
            "publish",
            staged.Request.Wanted.Path,
            0,
            async (session, number, token) =>
            {
                var path = staged.Request.Wanted.Path;
                CheckWritable(path);
                using var claim = staged.Request.Replaces is null ? Claim(path) : null;
                var (there, isInside) = await SeeAsync(session, path, token);
                if (!isInside)
                    throw NoParent(path);
                if (
                    number.MayHaveBeenDone
                    && there is not null
                    && SftpEntries.IsStill(staged.Made!, there)
                    && await session.LStatAsync(staged.Temporary, token) is null
                )
                    return staged.Written(there);
                if (staged.Request.Replaces is not { } replaces)
                {
                    if (there is not null)
                        throw StoreErrors.Exists(Name, path);
                    await RenameAsync(session, staged.Temporary, path, token);
                }
                else if (
                    number.MayHaveBeenDone
                    && there is null
                    && await MadeWayAsync(session, staged, replaces, token)
                )
                    await RenameAsync(session, staged.Temporary, path, token);
                else
                {
                    CheckStill(replaces, there);
                    if (there!.Kind is not (EntryKind.File or EntryKind.Symlink))
                        throw StoreErrors.NotReplaceable(Name, path);
                    await ReplaceAsync(session, staged, token);
                }
                return staged.Written(staged.Made!);
            },
            cancellation
        );

    /// <summary>Replaces a file, in one step where the server supports it. The old file gets a hard link in the trash first.</summary>
    private async ValueTask ReplaceAsync(SftpSession session, SftpStage staged, CancellationToken cancellation)
    {
        var path = staged.Request.Wanted.Path;
        var isOneStep = session.Knows(Extensions.PosixRename);
        if (staged.Request.TrashRun is { } run)
        {
            if (
                isOneStep
                && (
                    await TryShelveAsync(session, staged, run, cancellation)
                    || await TryCopyAsync(session, staged, run, cancellation)
                )
            )
            {
                await session.ReplaceAsync(staged.Temporary, _places.Of(path), cancellation);
                return;
            }
            staged.Trash = await _trash.TakeAsync(session, path, run, cancellation);
            try
            {
                await session.RenameAsync(staged.Temporary, _places.Of(path), cancellation);
            }
            catch (SftpStatusException)
            {
                if (await session.LStatAsync(staged.Temporary, cancellation) is null)
                    return;
                await session.RenameAsync(
                    _places.InTrash(staged.Trash.Value),
                    _places.Of(path),
                    CancellationToken.None
                );
                staged.Trash = null;
                throw;
            }
            return;
        }
        await Renames.OverAsync(session, staged.Temporary, _places.Of(path), cancellation);
    }

    /// <summary>Whether an earlier attempt moved the old file to the trash and was interrupted before it renamed the new one.</summary>
    private async ValueTask<bool> MadeWayAsync(
        SftpSession session,
        SftpStage staged,
        Entry replaces,
        CancellationToken cancellation
    )
    {
        if (staged.Request.TrashRun is not { } run)
            return !session.Knows(Extensions.PosixRename);
        return (staged.Trash ??= await FindAsync(session, run, replaces, cancellation)) is not null;
    }

    private async ValueTask<bool> TryShelveAsync(
        SftpSession session,
        SftpStage staged,
        string run,
        CancellationToken cancellation
    )
    {
        // An earlier attempt may have succeeded although its response was lost.
        if (staged.Trash is not null)
            return true;
        if (!session.Knows(Extensions.HardLink))
            return false;
        try
        {
            staged.Trash = await _trash.LinkAsync(session, staged.Request.Wanted.Path, run, cancellation);
            return true;
        }
        // Some file systems have no hard links.
        catch (SftpStatusException e) when (e.Code is StatusCode.Failure or StatusCode.Unsupported)
        {
            return false;
        }
    }

    /// <summary>Without hard links the old file is copied to the trash, so that the name always exists.</summary>
    private async ValueTask<bool> TryCopyAsync(
        SftpSession session,
        SftpStage staged,
        string run,
        CancellationToken cancellation
    )
    {
        var path = staged.Request.Wanted.Path;
        if (
            !session.Knows(Extensions.CopyData)
            || await session.LStatAsync(_places.Of(path), cancellation)
                is not { Kind: EntryKind.File, Size: <= SftpCopy.Largest } was
        )
            return false;
        byte[] temporary = [.. staged.Temporary, .. ".old"u8];
        try
        {
            await SftpCopy.MakeAsync(
                session,
                _places.Of(path),
                was,
                temporary,
                Facts.Fidelity.Owner,
                Options.Syncs,
                cancellation
            );
        }
        catch (SftpStatusException e)
            when (e.Code is StatusCode.Failure or StatusCode.Unsupported or StatusCode.PermissionDenied)
        {
            await AbandonAsync(temporary, path);
            return false;
        }
        if (
            await session.LStatAsync(_places.Of(path), cancellation) is not { } now
            || now.Size != was.Size
            || now.Times?.Modification != was.Times?.Modification
        )
        {
            await AbandonAsync(temporary, path);
            throw Changed(path, "changed while it was copied to the trash");
        }
        staged.Trash = await _trash.PutAsync(session, temporary, path, run, cancellation);
        return true;
    }

    /// <summary>Renames to a name that must not exist. The protocol has no status code for an existing name.</summary>
    private async ValueTask RenameAsync(SftpSession session, byte[] from, TreePath to, CancellationToken cancellation)
    {
        try
        {
            _places.Variants?.Forget(to);
            await session.RenameAsync(from, _places.Of(to), cancellation);
        }
        catch (SftpStatusException e)
            when (e.Code is StatusCode.Failure or StatusCode.NoSuchFile or StatusCode.PermissionDenied)
        {
            if (await LookAsync(session, to, cancellation) is null)
                throw;
            // Servers on a network file system sometimes report an error although they succeeded.
            if (await session.LStatAsync(from, cancellation) is not null)
                throw StoreErrors.Exists(Name, to);
        }
    }

    /// <summary>Deletes a temporary file.</summary>
    /// <returns>Whether it is gone.</returns>
    internal async ValueTask<bool> AbandonAsync(byte[] temporary, TreePath path)
    {
        try
        {
            await _service.CallAsync(
                "clear away",
                path,
                async (session, _, token) =>
                {
                    if (await session.LStatAsync(temporary, token) is not null)
                        await session.RemoveAsync(temporary, token);
                },
                CancellationToken.None
            );
            return true;
        }
        catch (StoreException e)
        {
            Options.Note?.Invoke($"{Name}: a temporary file stays until the next run: {e.Cause}");
            return false;
        }
    }

    private async ValueTask<bool> IsFullAsync(long size)
    {
        try
        {
            return await CapacityAsync(CancellationToken.None) is { TotalBytes: > 0 } room
                && room.FreeBytes < Math.Max(1 << 20, size);
        }
        catch (StoreException)
        {
            return false;
        }
    }
}
