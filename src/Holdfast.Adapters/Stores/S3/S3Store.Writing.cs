using System.Buffers;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <content>Uploads files: in one request, or in parts (<see cref="MultipartUpload"/>).</content>
internal sealed partial class S3Store
{
    // Smaller buffers do not count towards the memory limit: they use little memory, and waiting for them could deadlock.
    private const int Uncounted = 64 << 10;

    public async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        var wanted = request.Wanted;
        CheckWritable(wanted.Path);
        CheckFileName(wanted.Path);
        StoreChecks.CheckKind(Name, wanted);
        await EnsureParentAsync(wanted.Path, cancellation);
        using var claim = request.Replaces is null && !_service.HonoursConditions ? Claim(wanted.Path) : null;
        var place = await PlaceAsync(request, cancellation);
        if (wanted.Kind == EntryKind.Symlink)
            return await WriteLinkAsync(request, place, cancellation);
        using var parts = new ContentParts(request.Content);
        var size = request.Content?.Entry.Size ?? 0;
        // The size of such content is an estimate.
        if (size <= Options.PartSize && request.Content is { Entry.IsGenerated: true })
            size = 0;
        return size <= Options.PartSize
            ? await WriteSmallAsync(request, place, parts, (int)size, cancellation)
            : await WriteLargeAsync(request, place, parts, size, null, cancellation);
    }

    /// <summary>The key that is written, the condition of the write, and the object it replaces.</summary>
    private sealed record Place(string Key, WriteCondition Condition, ObjectHead? Replaced);

    /// <summary>Checks what exists under the name. Where the server honours conditions, new names need no check: the server refuses existing ones.</summary>
    private async ValueTask<Place> PlaceAsync(WriteRequest request, CancellationToken cancellation)
    {
        var (path, key) = (request.Wanted.Path, _keys.Of(request.Wanted.Path));
        if (request.Replaces is { } old)
        {
            var head = await ExpectedAsync(old with { Path = path }, cancellation);
            // Before the content is read: it may come from another server.
            if (request.TrashRun is not null)
                await _trash.CheckAsync(head, path, cancellation);
            return new Place(key, WriteCondition.Match(head.ETag), head);
        }
        if (await IsDirectoryAsync(path, cancellation))
            throw Changed(path, "a directory with this name already exists");
        if (!_service.HonoursConditions && await _service.HeadAsync(key, path, cancellation) is not null)
            throw StoreErrors.Exists(Name, path);
        return new Place(key, WriteCondition.Absent, null);
    }

    private async ValueTask<Written> WriteLinkAsync(WriteRequest request, Place place, CancellationToken cancellation)
    {
        var wanted = request.Wanted;
        var words = ObjectMetadata.Of(wanted);
        var (etag, trash) = await PutAsync(request, place, wanted.Target.ToArray(), words, cancellation);
        return new Written(Made(wanted, 0, etag), null, trash);
    }

    private async ValueTask<Written> WriteSmallAsync(
        WriteRequest request,
        Place place,
        ContentParts parts,
        int size,
        CancellationToken cancellation
    )
    {
        var path = request.Wanted.Path;
        var room = size < Uncounted ? Uncounted : size + 1;
        var taken = room > Uncounted ? await _memory.TakeAsync(room, cancellation) : 0;
        var buffer = ArrayPool<byte>.Shared.Rent(room);
        try
        {
            var length = await parts.FillAsync(buffer, 0, room, cancellation);
            if (length == room && !parts.HasEnded)
            {
                // The file is longer than its size said.
                if (taken > 0)
                    throw Changed(path, "the file grew while it was read");
                return await WriteLargeAsync(request, place, parts, size, buffer.AsMemory(0, length), cancellation);
            }
            var hash = parts.Finish();
            var words = ObjectMetadata.Of(request.Wanted);
            words[ObjectMetadata.Sha256] = Convert.ToHexStringLower(hash.Value.Span);
            var (etag, trash) = await PutAsync(
                request,
                place,
                new ArraySegment<byte>(buffer, 0, length),
                words,
                cancellation,
                hash.Value.ToArray()
            );
            return new Written(Made(request.Wanted, length, etag), hash, trash);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            if (taken > 0)
                _memory.Return(taken);
        }
    }

    private async ValueTask<Written> WriteLargeAsync(
        WriteRequest request,
        Place place,
        ContentParts parts,
        long size,
        ReadOnlyMemory<byte>? begun,
        CancellationToken cancellation
    )
    {
        var upload = new MultipartUpload(_service, _keys, Options, _memory, request.Wanted.Path, place.Key)
        {
            MayResume = request.Content is not { Entry.IsGenerated: true },
        };
        var words = ObjectMetadata.Of(request.Wanted);
        words[ObjectMetadata.Upload] = Options.NewId().ToString("N");
        var (sent, length) = await upload.SendAsync(parts, size, begun, words, cancellation);
        var hash = parts.Finish() with { Parts = upload.Hashes };
        var trash = await TrashReplacedAsync(request, place, cancellation);
        string etag;
        try
        {
            CheckWritable(request.Wanted.Path);
            // The upload took a while, and some servers honour conditions of all writes but this one.
            await Task.WhenAll(
                CheckPlaceAsync(request, place, cancellation).AsTask(),
                upload.CheckPartsAsync(sent, length, cancellation)
            );
            etag = await upload.CompleteAsync(sent, length, place.Condition, words, hash, cancellation);
        }
        catch (PreconditionFailedException)
        {
            await upload.AbortAsync();
            await UntrashAsync(trash);
            throw;
        }
        return new Written(Made(request.Wanted, length, etag), hash, trash);
    }

    private async ValueTask<(string ETag, TreePath? Trash)> PutAsync(
        WriteRequest request,
        Place place,
        ArraySegment<byte> content,
        Dictionary<string, string> words,
        CancellationToken cancellation,
        byte[]? sha256 = null
    )
    {
        var path = request.Wanted.Path;
        var trash = await TrashReplacedAsync(request, place, cancellation);
        CheckWritable(path);
        try
        {
            if (!_service.HonoursConditions && trash is not null)
                await CheckPlaceAsync(request, place, cancellation);
            return (
                await _service.PutAsync(
                    place.Key,
                    path,
                    content,
                    sha256 ?? ContentParts.Sha256(content),
                    words,
                    place.Condition,
                    cancellation
                ),
                trash
            );
        }
        catch (PreconditionFailedException)
        {
            await UntrashAsync(trash);
            throw;
        }
    }

    /// <summary>Checks again what exists under the name.</summary>
    private async ValueTask CheckPlaceAsync(WriteRequest request, Place place, CancellationToken cancellation)
    {
        if (request.Replaces is { } old)
            await ExpectedAsync(old with { Path = request.Wanted.Path }, cancellation);
        else if (await _service.HeadAsync(place.Key, request.Wanted.Path, cancellation) is not null)
            throw StoreErrors.Exists(Name, request.Wanted.Path);
    }

    private async ValueTask<TreePath?> TrashReplacedAsync(
        WriteRequest request,
        Place place,
        CancellationToken cancellation
    ) =>
        place.Replaced is { } old && request.TrashRun is { } run
            ? await _trash.KeepAsync(old, request.Wanted.Path, false, run, cancellation)
            : null;

    // The object was not replaced, so the trash does not need its copy.
    private async ValueTask UntrashAsync(TreePath? trash)
    {
        if (trash is { } kept)
            await _trash.DropAsync(kept, CancellationToken.None);
    }

    /// <summary>The entry of an object that was just written.</summary>
    private static Entry Made(Entry wanted, long size, string etag) =>
        wanted with
        {
            Size = size,
            Allocated = -1,
            Ctime = 0,
            Mode = RecordedMetadata.KeptMode(wanted.Kind, wanted.Mode),
            Headers = ObjectHeaders.Write(ObjectHeaders.Read(wanted.Headers)),
            Inode = ObjectMetadata.NumberOf(etag),
            Links = 1,
            Xattrs = null,
            IsMountPoint = false,
            Unlisted = null,
        };

    /// <summary>The object of an entry, if it has not changed since it was listed.</summary>
    private async ValueTask<ObjectHead> ExpectedAsync(Entry expected, CancellationToken cancellation)
    {
        var path = expected.Path;
        if (expected.IsDirectory)
            throw StoreErrors.NotReplaceable(Name, path);
        var head = await _service.HeadAsync(_keys.Of(path), path, cancellation) ?? throw StoreErrors.Gone(Name, path);
        var there = ObjectMetadata.ToEntry(path, false, head.Size, head.ETag, head.Modified, head.Metadata);
        if (there.Kind is not (EntryKind.File or EntryKind.Symlink))
            throw StoreErrors.SpecialFile(Name, path);
        // Listings take the time of an object from the record while its ETag is the same, so only that can be compared.
        var isSame = expected.Inode == 0 ? there.Mtime == expected.Mtime : there.Inode == expected.Inode;
        return isSame && there.Kind == expected.Kind && there.Size == expected.Size
            ? head
            : throw StoreErrors.Changed(Name, path);
    }

    private async ValueTask<bool> IsDirectoryAsync(TreePath path, CancellationToken cancellation) =>
        _directories.Find(path) ?? await StatDirectoryAsync(path, cancellation) is not null;

    /// <summary>Refuses names without a parent directory. Each directory is checked once.</summary>
    private async ValueTask EnsureParentAsync(TreePath path, CancellationToken cancellation)
    {
        if (!await IsDirectoryAsync(path.Parent, cancellation))
            throw StoreErrors.NoParent(Name, path);
    }
}
