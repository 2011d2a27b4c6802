using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Downloads a file, and continues at the same position after a broken connection.</summary>
/// <param name="store">Name of the store.</param>
/// <param name="entry">The file.</param>
/// <param name="size">Bytes of its content; null if that is not known.</param>
/// <param name="bandwidth">The limit of the store.</param>
/// <param name="rules">Has the timeout of one read.</param>
/// <param name="time">The clock.</param>
/// <param name="content">The content from the start, if it is open already.</param>
internal abstract class ResumingReader(
    string store,
    Entry entry,
    long? size,
    Bandwidth bandwidth,
    NetworkRules rules,
    TimeProvider time,
    Stream? content = null
) : ContentReader(entry)
{
    /// <summary>How often in a row a connection may break without delivering anything.</summary>
    public const int Attempts = 8;
    private long _offset;
    private int _attempts;
    private bool _skipsHash;
    private EarlierDownload _earlier = EarlierDownload.None;

    protected string Store => store;

    /// <summary>The response that the open content belongs to; disposed with it.</summary>
    protected HttpResponseMessage? Response { get; set; }

    /// <summary>Fetches later parts of the file on further connections; null for none. Disposed with this.</summary>
    public RangeReadAhead? Ahead { private get; init; }

    public sealed override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        if (_earlier.Read(buffer.Span, _offset) is > 0 and var had)
        {
            await CloseAsync();
            Hash(buffer.Span[..had]);
            _offset += had;
            return new ContentBlock(had, 0);
        }
        while (!buffer.IsEmpty && _offset != size)
        {
            if (Ahead is not null && await Ahead.ReadAsync(_offset, buffer, cancellation) is > 0 and var fetched)
            {
                await CloseAsync();
                return await AcceptAsync(buffer[..fetched], cancellation);
            }
            content ??= await OpenAsync(_offset, cancellation);
            int read;
            try
            {
                read = await content.ReadAsync(
                    buffer[..(int)Math.Min(buffer.Length, (Ahead?.Start ?? size) - _offset ?? int.MaxValue)],
                    rules.TryLimit,
                    time,
                    cancellation
                );
            }
            catch (Exception e) when (IsTransient(e))
            {
                // Without a size, it is not known whether the file is still the same.
                if (++_attempts > Attempts || size is null)
                    throw Translate(e);
                await CloseAsync();
                continue;
            }
            if (read > 0)
                return await AcceptAsync(buffer[..read], cancellation);
            if (size is null)
                size = _offset;
            // Content that ends early without an error is a broken connection too.
            else if (++_attempts > Attempts)
                throw StoreErrors.EndsEarly(store, Entry.Path, _offset, size.Value);
            else
                await CloseAsync();
        }
        return default;
    }

    public override void Salvage(DamagedRanges damage) => _skipsHash = true;

    public override bool TryResume(EarlierDownload earlier)
    {
        _earlier = earlier;
        return true;
    }

    public override async ValueTask DisposeAsync()
    {
        if (Ahead is not null)
            await Ahead.DisposeAsync();
        await CloseAsync();
        await base.DisposeAsync();
    }

    /// <summary>Opens the content at an offset, or throws if it is no longer the same.</summary>
    protected abstract ValueTask<Stream> OpenAsync(long offset, CancellationToken cancellation);

    protected abstract bool IsTransient(Exception error);

    protected abstract Exception Translate(Exception error);

    protected abstract void Hash(ReadOnlySpan<byte> bytes);

    /// <summary>Compares the hash of the complete content with that of the server.</summary>
    protected abstract ValueTask VerifyAsync(CancellationToken cancellation);

    private async ValueTask<ContentBlock> AcceptAsync(Memory<byte> read, CancellationToken cancellation)
    {
        (_offset, _attempts) = (_offset + read.Length, 0);
        Hash(read.Span);
        if (_offset == size && !_skipsHash)
            await VerifyAsync(cancellation);
        await bandwidth.TakeAsync(read.Length, cancellation);
        return new ContentBlock(read.Length, 0);
    }

    private async ValueTask CloseAsync()
    {
        if (content is not null)
            await content.DisposeAsync();
        Response?.Dispose();
        (content, Response) = (null, null);
    }
}
