using System.Security.Cryptography;
using Holdfast.Adapters.Chains;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Reads a file into buffers piece by piece, with zeros for holes, and calculates its hash.</summary>
/// <param name="content">The file; null for an empty one.</param>
/// <param name="also">A further hash of the same bytes, of the type that a server reports. Not disposed here.</param>
internal sealed class ContentParts(IContentReader? content, IncrementalHash? also = null) : IDisposable
{
    private readonly ContentHasher _hasher = new(content is null ? HashKind.Sha256 : ContentHasher.KindFor(content.Entry));
    private BlockReader? _blocks;

    /// <summary>Whether the whole file was read.</summary>
    public bool HasEnded => _blocks?.HasEnded ?? content is null;

    /// <summary>Fills a buffer from an offset on, up to the end of the file.</summary>
    /// <returns>End of the data in the buffer.</returns>
    public async ValueTask<int> FillAsync(byte[] buffer, int from, int to, CancellationToken cancellation)
    {
        _blocks ??= new BlockReader(content, _hasher);
        var length = await _blocks.FillAsync(buffer.AsMemory(from..Math.Max(from, to)), cancellation);
        also?.AppendData(buffer.AsSpan(from, length));
        return from + length;
    }

    /// <summary>Hash of the file, after all of it was read.</summary>
    public ContentHash Finish() => _hasher.Finish();

    /// <inheritdoc/>
    public void Dispose() => _hasher.Dispose();

    /// <summary>SHA-256 of a piece.</summary>
    public static byte[] Sha256(ArraySegment<byte> piece) => SHA256.HashData(piece);
}
