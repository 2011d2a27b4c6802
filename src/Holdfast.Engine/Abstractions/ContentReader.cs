using Holdfast.Engine.Model;

#pragma warning disable CA1816 // No reader has a finalizer.

namespace Holdfast.Engine.Abstractions;

/// <summary>A reader of content that does not change while it is read.</summary>
public abstract class ContentReader(Entry entry) : IContentReader
{
    /// <inheritdoc/>
    public Entry Entry { get; protected set; } = entry;

    /// <inheritdoc/>
    public virtual ContentHash? CheckedHash => null;

    /// <inheritdoc/>
    public abstract ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation);

    /// <inheritdoc/>
    public virtual ValueTask<Entry> StatAsync(CancellationToken cancellation) => ValueTask.FromResult(Entry);

    /// <inheritdoc/>
    public virtual void Salvage(DamagedRanges damage) { }

    /// <inheritdoc/>
    public virtual ValueTask CheckPartsAsync(CancellationToken cancellation) => ValueTask.CompletedTask;

    /// <inheritdoc/>
    public virtual bool TryResume(EarlierDownload earlier) => false;

    /// <inheritdoc/>
    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;
}

/// <summary>A reader in front of another one. It passes on each call that it does not override.</summary>
/// <param name="inner">The other reader.</param>
/// <param name="ownsInner">Whether that is disposed with this one.</param>
public abstract class ReaderWrapper(IContentReader inner, bool ownsInner) : IContentReader
{
    /// <inheritdoc/>
    public virtual Entry Entry => inner.Entry;

    /// <inheritdoc/>
    public virtual IContentReader Origin => this;

    /// <summary>The other reader.</summary>
    protected IContentReader Inner => inner;

    /// <inheritdoc/>
    public virtual ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        inner.ReadAsync(buffer, cancellation);

    /// <inheritdoc/>
    public virtual ValueTask<Entry> StatAsync(CancellationToken cancellation) => inner.StatAsync(cancellation);

    /// <inheritdoc/>
    public void Salvage(DamagedRanges damage) => inner.Salvage(damage);

    /// <inheritdoc/>
    public ValueTask CheckPartsAsync(CancellationToken cancellation) => inner.CheckPartsAsync(cancellation);

    /// <inheritdoc/>
    public virtual bool TryResume(EarlierDownload earlier) => inner.TryResume(earlier);

    /// <inheritdoc/>
    public virtual ValueTask DisposeAsync() => ownsInner ? inner.DisposeAsync() : ValueTask.CompletedTask;
}

/// <summary>Shows all content to an observer, with zeros for holes. The caller disposes the inner reader.</summary>
public sealed class ObservedReader(IContentReader inner, Action<ReadOnlySpan<byte>> observe)
    : ReaderWrapper(inner, ownsInner: false)
{
    private static readonly byte[] Zeros = new byte[64 << 10];

    /// <inheritdoc/>
    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var block = await Inner.ReadAsync(buffer, cancellation);
        observe(buffer.Span[..block.Length]);
        for (var left = block.Hole; left > 0; left -= Zeros.Length)
            observe(Zeros.AsSpan(0, (int)Math.Min(left, Zeros.Length)));
        return block;
    }
}
