using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Adds the bytes that are read to the progress. The caller disposes the inner reader.</summary>
internal sealed class CountingReader(IContentReader inner, RunProgress progress)
    : ReaderWrapper(inner, ownsInner: false)
{
    public override IContentReader Origin => Inner.Origin;

    public override ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var read = Inner.ReadAsync(buffer, cancellation);
        if (!read.IsCompletedSuccessfully) return CountAsync(read);
        var block = read.Result;
        progress.MovedBytes(block.Length);
        return new ValueTask<ContentBlock>(block);
    }

    private async ValueTask<ContentBlock> CountAsync(ValueTask<ContentBlock> read)
    {
        var block = await read;
        progress.MovedBytes(block.Length);
        return block;
    }
}
