using Holdfast.Adapters.Chains;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores;

/// <summary>A file of a store as a stream that is read once, from start to end.</summary>
/// <param name="content">The file; not disposed.</param>
/// <param name="begin">What was already read of it.</param>
public sealed class ContentStream(IContentReader content, ReadOnlyMemory<byte> begin = default) : Stream
{
    private ReadOnlyMemory<byte> _begin = begin;
    private readonly BlockReader _content = new(content);

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_begin.Length > 0)
        {
            var length = Math.Min(_begin.Length, buffer.Length);
            _begin[..length].CopyTo(buffer);
            _begin = _begin[length..];
            return length;
        }
        return await _content.ReadAtLeastAsync(buffer, Math.Min(1, buffer.Length), cancellationToken);
    }

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Flush()
    {
    }

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
