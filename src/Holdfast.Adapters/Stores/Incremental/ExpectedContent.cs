using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Incremental;

/// <summary>Passes a content on, and fails before its end if the hash differs from the expected one. The caller disposes the content.</summary>
/// <param name="store">Name of the store, for errors.</param>
/// <param name="content">The content.</param>
/// <param name="expected">The version that it should be.</param>
internal sealed class ExpectedContent(string store, IContentReader content, ChainState expected)
    : ReaderWrapper(content, ownsInner: false)
{
    private readonly ContentHasher _hasher = new(expected.Hash.Kind);
    private long _offset;
    private bool _isProven;

    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var block = await Inner.ReadAsync(buffer, cancellation);
        _hasher.Append(buffer.Span[..block.Length]);
        _hasher.AppendHole(block.Hole);
        _offset += block.Length + block.Hole;
        if (_isProven || (_offset < expected.Entry.Size && !block.IsEnd)) return block;
        _isProven = _offset == expected.Entry.Size && expected.Hash.Equals(_hasher.Finish());
        return _isProven ? block : throw new PreconditionFailedException(store, expected.Entry.Path, "what was read is not its newest content");
    }

    public override ValueTask DisposeAsync()
    {
        _hasher.Dispose();
        return base.DisposeAsync();
    }
}
