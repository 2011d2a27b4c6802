using System.Globalization;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <content>Writing.</content>
internal sealed partial class RcloneStore
{
    public async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        var wanted = request.Wanted;
        var path = wanted.Path;
        CheckChange(path);
        if (wanted.Kind != EntryKind.File)
            throw Fail(path, StoreFault.Refused, "only files can be written");
        await EnsureParentAsync(path, cancellation);
        // Objects become visible only when they are complete. Content of unknown size could end early without being noticed.
        return _features.HasObjects && request.Content is not { Entry.IsSizeUnknown: true }
            ? await WriteAtOnceAsync(request, cancellation)
            : await WriteAsideAsync(request, cancellation);
    }

    private async ValueTask<Written> WriteAtOnceAsync(WriteRequest request, CancellationToken cancellation)
    {
        var path = request.Wanted.Path;
        using var name = await _names.LockAsync(path, cancellation);
        var old = await ExpectAsync(request, cancellation);
        var trash =
            old is not null && request.TrashRun is { } run
                ? await _trash.CopyAsync(old, run, cancellation)
                : (TreePath?)null;
        try
        {
            CheckWritable(path);
            var (made, hash) = await SendAsync(request, _tree.Of(path), cancellation);
            return new Written(made.ToEntry(path), hash, trash);
        }
        catch when (old is not null && trash is not null)
        {
            await UntrashAsync(old, trash.Value);
            throw;
        }
    }

    private async ValueTask<Written> WriteAsideAsync(WriteRequest request, CancellationToken cancellation)
    {
        var path = request.Wanted.Path;
        var temporary = NewTemporary();
        try
        {
            var (sent, hash) = await SendAsync(request, temporary, cancellation);
            using var name = await _names.LockAsync(path, cancellation);
            CheckWritable(path);
            var old = await ExpectAsync(request, cancellation);
            var trash = await PublishAsync(
                temporary,
                Math.Max(0, sent.Size),
                path,
                old,
                request.TrashRun,
                cancellation
            );
            var made = await FileAsync(path, cancellation) ?? throw StoreErrors.Disappeared(Name, path);
            return new Written(made.ToEntry(path), hash, trash);
        }
        catch
        {
            await AbandonAsync(temporary, path);
            throw;
        }
    }

    /// <summary>Renames the uploaded file. Remotes of this kind cannot replace a file atomically: the existing one is moved away first, and moved back if renaming fails.</summary>
    private async ValueTask<TreePath?> PublishAsync(
        string temporary,
        long size,
        TreePath path,
        Entry? old,
        string? run,
        CancellationToken cancellation
    )
    {
        if (old is null || run is null)
        {
            await _service.MoveAsync(temporary, _tree.Of(path), size, path, cancellation);
            return null;
        }
        var trash = await _trash.TakeAsync(old, run, cancellation);
        try
        {
            await _service.MoveAsync(temporary, _tree.Of(path), size, path, CancellationToken.None);
        }
        catch (StoreException)
        {
            if (await FileAsync(path, CancellationToken.None) is null)
                await _service.MoveAsync(
                    RclonePaths.InTrash(trash),
                    _tree.Of(path),
                    old.Size,
                    path,
                    CancellationToken.None
                );
            throw;
        }
        return trash;
    }

    private string NewTemporary() =>
        RclonePaths.Below(
            RclonePaths.Temporary,
            string.Create(CultureInfo.InvariantCulture, $"{_instance}-{Interlocked.Increment(ref _temporaries):x}")
        );

    private async ValueTask<(RcloneItem Made, ContentHash Hash)> SendAsync(
        WriteRequest request,
        string name,
        CancellationToken cancellation
    )
    {
        using var upload = new RcloneUpload(_service, _server, _bandwidth, Name, request.Wanted.Path, name);
        var size = request.Content is { } content
            ? content.Entry.IsSizeUnknown
                ? (long?)null
                : content.Entry.Size
            : 0;
        try
        {
            return await upload.RunAsync(request.Content, size, request.Wanted.Mtime, cancellation);
        }
        catch (StoreException e) when (RcloneErrors.IsFailedWrite(e))
        {
            throw Fail(
                request.Wanted.Path,
                StoreFault.Full,
                $"the server could not write it, probably for lack of space ({e.Cause})"
            );
        }
    }

    /// <summary>Returns the existing entry to replace; null if there is none.</summary>
    /// <exception cref="PreconditionFailedException">The existing entry is not the expected one.</exception>
    private async ValueTask<Entry?> ExpectAsync(WriteRequest request, CancellationToken cancellation)
    {
        if (request.Replaces is not { } expected)
        {
            await CheckFreeAsync(request.Wanted.Path, cancellation);
            return null;
        }
        return await ExpectFileAsync(expected with { Path = request.Wanted.Path }, cancellation);
    }

    private async ValueTask<Entry> ExpectFileAsync(Entry expected, CancellationToken cancellation)
    {
        if (!expected.IsFile)
            throw Changed(expected.Path, "it is not a file and cannot be replaced");
        var there = await FileAsync(expected.Path, cancellation) ?? throw StoreErrors.Gone(Name, expected.Path);
        var entry = there.ToEntry(expected.Path);
        return RcloneItem.IsStill(expected, entry, _features.Grain)
            ? entry
            : throw StoreErrors.Changed(Name, expected.Path);
    }

    // Remotes cannot refuse an existing name themselves, so this check is the only protection.
    private async ValueTask CheckFreeAsync(TreePath path, CancellationToken cancellation)
    {
        if (
            await FileAsync(path, cancellation) is not null
            || await _directories.IsThereAsync(_tree.Of(path), path, cancellation)
        )
            throw StoreErrors.Exists(Name, path);
    }

    /// <summary>Refuses names without a parent directory. Rclone would create it.</summary>
    private async ValueTask EnsureParentAsync(TreePath path, CancellationToken cancellation)
    {
        var parent = await _tree.ResolveAsync(path.Parent, cancellation);
        if (!await _directories.IsThereAsync(parent, path.Parent, cancellation))
            throw StoreErrors.NoParent(Name, path);
    }

    // If the file was not replaced, its copy in the trash is deleted. In case of doubt it stays.
    private async ValueTask UntrashAsync(Entry old, TreePath trash)
    {
        try
        {
            if (
                await FileAsync(old.Path, CancellationToken.None) is { } there
                && RcloneItem.IsStill(old, there.ToEntry(old.Path), _features.Grain)
            )
                await _trash.DropAsync(trash, CancellationToken.None);
        }
        catch (StoreException e)
        {
            Options.Note?.Invoke($"a copy in the trash stays: {e.Cause}");
        }
    }

    private async ValueTask AbandonAsync(string temporary, TreePath path)
    {
        try
        {
            await _service.RemoveAsync(temporary, path, CancellationToken.None);
        }
        catch (StoreException e)
        {
            Options.Note?.Invoke($"a temporary file stays until the next run: {e.Cause}");
        }
    }
}
