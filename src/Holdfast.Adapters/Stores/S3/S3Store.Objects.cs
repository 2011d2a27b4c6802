using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <content>Files in the format of another program.</content>
internal sealed partial class S3Store : IObjectStore
{
    private const int MaxBreaks = 8;

    public async ValueTask<IReadOnlyList<StoredObject>> ListObjectsAsync(
        TreePath folder,
        CancellationToken cancellation
    )
    {
        var prefix = _keys.Below(folder);
        return await _service
            .ListAllAsync(prefix, cancellation)
            .Select(one => new StoredObject(one.Key[prefix.Length..], one.Size, one.Modified.ToUnixTimeSeconds())
            {
                IsCold = one.IsArchived,
            })
            .ToListAsync(cancellation);
    }

    public async ValueTask<int> ReadObjectAsync(
        TreePath path,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    )
    {
        var (filled, breaks) = (0, 0);
        while (filled < buffer.Length)
        {
            var (head, opened) =
                await _service.OpenAsync(
                    _keys.Of(path),
                    path,
                    offset + filled,
                    null,
                    cancellation,
                    end: offset + buffer.Length
                ) ?? throw StoreErrors.NotFound(Name, path);
            await using var content = opened;
            var end = (int)Math.Min(head.Size - offset, buffer.Length);
            try
            {
                for (int read; filled < end; filled += read)
                {
                    read = await content.ReadAsync(
                        buffer[filled..end],
                        Options.Rules.TryLimit,
                        Options.Time,
                        cancellation
                    );
                    await _service.Bandwidth.TakeAsync(
                        read > 0 ? read : throw new EndOfStreamException(),
                        cancellation
                    );
                }
                break;
            }
            catch (Exception e) when (S3Errors.Classify(e).Kind != FailureKind.Permanent)
            {
                if (++breaks > MaxBreaks)
                    throw S3Errors.Translate(Name, path, e);
            }
        }
        return filled;
    }

    public async ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation)
    {
        var (key, hash) = (_keys.Of(file.Path), file.Hash);
        var sha256 = hash.Bytes.ToArray();
        Dictionary<string, string> words = file.IsBulk ? [] : new() { [ObjectMetadata.Structure] = "1" };
        if (file.IsExclusive)
        {
            try
            {
                await _service.PutAsync(
                    key,
                    file.Path,
                    file.Content,
                    sha256,
                    words,
                    WriteCondition.Absent,
                    cancellation
                );
                return;
            }
            // The server may not know conditions.
            catch (StoreException e) when (e is not PreconditionFailedException && e.Fault == StoreFault.Other)
            {
                if (await _service.HeadAsync(key, file.Path, cancellation) is not null)
                    throw StoreErrors.Exists(Name, file.Path);
            }
        }
        await _service.PutAsync(key, file.Path, file.Content, sha256, words, null, cancellation);
    }

    public async ValueTask DeleteObjectAsync(TreePath path, CancellationToken cancellation) =>
        await _service.DeleteAsync(_keys.Of(path), path, null, cancellation);
}
