using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>A source whose content is read no faster than a job may.</summary>
internal sealed class ThrottledStore(IStore inner, BandwidthLimiter limiter) : StoreWrapper(inner)
{
    /// <inheritdoc/>
    public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) => new ThrottledReader(await Inner.OpenReadAsync(expected, cancellation), limiter);

    private sealed class ThrottledReader(IContentReader reader, BandwidthLimiter limiter)
        : ReaderWrapper(reader, ownsInner: true)
    {
        private long _downloaded;

        public override bool TryResume(EarlierDownload earlier)
        {
            var resumes = Inner.TryResume(earlier);
            _downloaded = resumes ? earlier.Length : 0;
            return resumes;
        }

        public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            var block = await Inner.ReadAsync(buffer, cancellation);
            _downloaded -= block.Length;
            if (block.Length > 0 && _downloaded < 0) await limiter.TakeAsync(block.Length, cancellation);
            return block;
        }
    }
}
