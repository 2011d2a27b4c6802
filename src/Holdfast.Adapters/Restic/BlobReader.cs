using System.Buffers;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>The plain text of a blob, in a buffer of the shared pool.</summary>
internal readonly record struct PlainBlob(byte[] Buffer, int Length) : IDisposable
{
    public ReadOnlyMemory<byte> Bytes => Buffer.AsMemory(0, Length);

    public void Dispose() => ArrayPool<byte>.Shared.Return(Buffer);
}

/// <summary>Reads blobs from the first intact copy, and checks them. It needs no lock: it follows a prune. Thread-safe.</summary>
internal sealed class BlobReader(Repository repository) : IAsyncDisposable
{
    private readonly PackPages _pages = new(repository);
    private readonly TreeCache _trees = new(repository.Index);

    /// <summary>Reads a blob.</summary>
    /// <param name="blob">The blob.</param>
    /// <param name="copies">Its copies, if the caller has looked them up.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="DamageException">It has no intact copy.</exception>
    public async ValueTask<PlainBlob> ReadAsync(
        Blob blob,
        IReadOnlyList<BlobCopy>? copies,
        CancellationToken cancellation
    )
    {
        await repository.LoadAsync(cancellation);
        var problem = $"the repository lacks its blob {blob.Id.Abbreviated}";
        for (var attempt = 1; attempt <= 2; attempt++)
        {
            var isMissing = true;
            foreach (var copy in (attempt == 1 ? copies : null) ?? Find(blob))
            {
                try
                {
                    return await ReadAsync(copy, isRepeated: attempt > 1, cancellation);
                }
                catch (Exception e) when (RepositoryFiles.IsDamage(e))
                {
                    isMissing &= e is StoreException { Fault: StoreFault.NotFound };
                    var pack = RepositoryFiles.PathOf(RepositoryFiles.Data, copy.Pack);
                    problem = $"the pack {pack} is damaged: {RepositoryFiles.CauseOf(e)}";
                    // No backup may rely on it any more.
                    if (attempt > 1 && !copy.IsDamaged)
                        repository.Index.AddDamage(copy.Pack, new HashSet<Blob> { blob });
                }
            }
            if (attempt == 1 && isMissing)
            {
                await repository.RefreshAsync(cancellation);
                if (!repository.Index.Has(blob))
                    await repository.SearchAsync(cancellation);
            }
        }
        throw new DamageException(problem);
    }

    /// <summary>Reads a tree.</summary>
    /// <exception cref="DamageException">It has no intact copy, or is no tree.</exception>
    public async ValueTask<List<Node>> ReadTreeAsync(ObjectId id, CancellationToken cancellation)
    {
        using var plain = await ReadAsync(new Blob(id, IsTree: true), null, cancellation);
        var nodes = TreeFormat.Read(plain.Bytes.ToArray());
        nodes.RemoveAll(NodeRows.IsEmptyLog);
        return nodes;
    }

    /// <summary>The length of a piece of a file; null if the index does not have it.</summary>
    public int? LengthOf(ObjectId id) =>
        Find(new Blob(id, IsTree: false)) is [var copy, ..] ? copy.Packed.PlainLength() : null;

    public bool IsRemote => repository.Files.IsRemote;

    public async ValueTask DisposeAsync()
    {
        await _pages.DisposeAsync();
        _trees.Save();
    }

    private IReadOnlyList<BlobCopy> Find(Blob blob)
    {
        var id = blob.Id;
        return repository.Index.Find(id.Bytes, blob.IsTree);
    }

    private async ValueTask<PlainBlob> ReadAsync(BlobCopy copy, bool isRepeated, CancellationToken cancellation)
    {
        var (blob, pack) = (copy.Packed, copy.Pack);
        var isCached = blob.Blob.IsTree && repository.Files.IsRemote;
        var cached = !isCached || isRepeated || copy.IsDamaged ? null : _trees.Find(copy);
        var stored = cached ?? ArrayPool<byte>.Shared.Rent(blob.Length);
        var plain = new PlainBlob(ArrayPool<byte>.Shared.Rent(blob.PlainLength()), blob.PlainLength());
        try
        {
            var length = cached?.Length
                ?? await (
                    isRepeated
                        ? _pages.ReadDirectlyAsync(copy, stored.AsMemory(0, blob.Length), cancellation)
                        : _pages.ReadAsync(copy, stored.AsMemory(0, blob.Length), cancellation)
                );
            repository.Key.OpenBlob(blob, stored.AsSpan(0, length), plain.Buffer.AsSpan(0, plain.Length));
            // Its pack was only away, or was put back from a copy of the repository.
            if (copy.IsDamaged)
                repository.Index.RemoveDamage(pack, blob.Blob);
            if (isCached && cached is null)
                _trees.Add(copy, stored[..length]);
            return plain;
        }
        finally
        {
            if (cached is null)
                ArrayPool<byte>.Shared.Return(stored);
        }
    }
}
