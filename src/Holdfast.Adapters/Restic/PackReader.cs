using System.Buffers;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Reads many blobs of a pack in few requests, and checks them.</summary>
internal sealed class PackReader(Repository repository, RepositoryFile file)
{
    private const int MaxRange = 8 << 20;
    private const int MaxGap = 256 << 10;

    /// <summary>The blobs that were found damaged.</summary>
    public HashSet<Blob> Damaged { get; } = [];

    /// <summary>The cause of the first damage; null if there was none.</summary>
    public string? Problem { get; private set; }

    /// <summary>Reads a whole pack, and checks its header too.</summary>
    public async Task CheckAsync(Pack pack, RunProgress progress, CancellationToken cancellation)
    {
        await ReadAsync(
            pack.Blobs,
            (blob, _) =>
            {
                progress.MovedBytes(blob.Length);
                return default;
            },
            cancellation
        );
        try
        {
            // Each byte is authenticated as part of a blob or of the header, so the hash of the file would add nothing.
            if (!(await repository.ReadHeaderAsync(file, cancellation)).Blobs.ToHashSet().IsSupersetOf(pack.Blobs))
                Problem ??= "its header differs from the index";
        }
        catch (Exception e) when (RepositoryFiles.IsDamage(e))
        {
            Problem ??= $"its header cannot be read: {RepositoryFiles.CauseOf(e)}";
        }
    }

    /// <summary>Passes on those of some blobs that are intact, as they are stored.</summary>
    public async Task ReadAsync(
        IEnumerable<PackedBlob> blobs,
        Func<PackedBlob, ReadOnlyMemory<byte>, ValueTask> take,
        CancellationToken cancellation
    )
    {
        var range = new List<PackedBlob>();
        foreach (var blob in blobs.OrderBy(blob => blob.Offset))
        {
            if (
                range.Count > 0
                && (EndOf(blob) - range[0].Offset > MaxRange || blob.Offset - EndOf(range[^1]) > MaxGap)
            )
            {
                await ReadRangeAsync(range, take, cancellation);
                range.Clear();
            }
            range.Add(blob);
        }
        if (range.Count > 0)
            await ReadRangeAsync(range, take, cancellation);
    }

    private static long EndOf(PackedBlob blob) => (long)blob.Offset + blob.Length;

    private async Task ReadRangeAsync(
        List<PackedBlob> blobs,
        Func<PackedBlob, ReadOnlyMemory<byte>, ValueTask> take,
        CancellationToken cancellation
    )
    {
        var (start, size) = (blobs[0].Offset, (int)(blobs.Max(EndOf) - blobs[0].Offset));
        var (stored, plain) = (
            ArrayPool<byte>.Shared.Rent(size),
            ArrayPool<byte>.Shared.Rent(blobs.Max(blob => blob.PlainLength()))
        );
        try
        {
            var read = stored.AsMemory(0, await FillAsync(start, stored.AsMemory(0, size), cancellation));
            foreach (var blob in blobs)
            {
                var rest = read[(int)Math.Min(blob.Offset - start, read.Length)..];
                var bytes = rest[..Math.Min(blob.Length, rest.Length)];
                if (IsIntact(blob, bytes.Span, plain))
                    await take(blob, bytes);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(stored);
            ArrayPool<byte>.Shared.Return(plain);
        }
    }

    private async ValueTask<int> FillAsync(long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            return offset < file.Stored.Size
                ? await repository.Files.Objects.ReadObjectAsync(file.Path, offset, buffer, cancellation)
                : 0;
        }
        catch (StoreException e) when (RepositoryFiles.IsDamage(e))
        {
            Problem ??= RepositoryFiles.CauseOf(e);
            return 0;
        }
    }

    private bool IsIntact(PackedBlob blob, ReadOnlySpan<byte> stored, byte[] plain)
    {
        try
        {
            repository.Key.OpenBlob(blob, stored, plain.AsSpan(0, blob.PlainLength()));
            return true;
        }
        catch (DamageException e)
        {
            Damaged.Add(blob.Blob);
            Problem ??= $"blob {blob.Blob.Id.Abbreviated}: {e.Message}";
            return false;
        }
    }
}
