using System.Buffers;

namespace Holdfast.Adapters.Stores;

/// <summary>
/// Fetches the ranges of a large file that its reader needs next, in parallel. It never waits for memory: what it has
/// not fetched, the reader reads from its own connection.
/// </summary>
/// <param name="size">The size of the file.</param>
/// <param name="rangeSize">The size of a range.</param>
/// <param name="buffers">Counts the ranges that all readers of the store may still keep in memory.</param>
/// <param name="fetch">Fills a buffer from an offset on. Returns the number of bytes, which is less after an error.</param>
internal sealed class RangeReadAhead(
    long size,
    int rangeSize,
    SemaphoreSlim buffers,
    Func<long, Memory<byte>, CancellationToken, Task<int>> fetch
) : IAsyncDisposable
{
    /// <summary>For files with no more ranges than this, further connections are not worth opening.</summary>
    public const int FewRanges = 4;

    private readonly Queue<Range> _ranges = new();
    private readonly CancellationTokenSource _stop = new();
    private long _next;

    /// <summary>Where the next range begins. The reader's own connection must not go beyond it.</summary>
    public long Start => _ranges.TryPeek(out var first) ? first.Offset : size;

    /// <summary>Copies the bytes at an offset, and requests further ranges.</summary>
    /// <returns>Their number; 0 if the reader has to read them itself.</returns>
    public async ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        Request(offset);
        if (!_ranges.TryPeek(out var range) || offset < range.Offset)
            return 0;
        var filled = await range.Filled.WaitAsync(cancellation);
        var from = (int)(offset - range.Offset);
        var length = Math.Min(buffer.Length, filled - from);
        range.Buffer.AsMemory(from, length).CopyTo(buffer);
        if (from + length < filled)
            return length;
        Release(_ranges.Dequeue());
        if (filled < range.Length)
            await StopAsync();
        return length;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private void Request(long offset)
    {
        // Some callers only look at the start of a file.
        if (offset < rangeSize / 4)
            return;
        if (_ranges.Count == 0 && _next <= offset)
            _next = ((offset / rangeSize) + 1) * rangeSize;
        while (_next < size && buffers.Wait(0))
        {
            var (buffer, length) = (ArrayPool<byte>.Shared.Rent(rangeSize), (int)Math.Min(rangeSize, size - _next));
            _ranges.Enqueue(new Range(_next, length, buffer, fetch(_next, buffer.AsMemory(0, length), _stop.Token)));
            _next += length;
        }
    }

    private async ValueTask StopAsync()
    {
        _next = size;
        if (_ranges.Count == 0)
            return;
        await _stop.CancelAsync();
        while (_ranges.TryDequeue(out var range))
        {
            // The buffer is written to until then.
            await ((Task)range.Filled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Release(range);
        }
    }

    private void Release(Range range)
    {
        ArrayPool<byte>.Shared.Return(range.Buffer);
        buffers.Release();
    }

    private sealed record Range(long Offset, int Length, byte[] Buffer, Task<int> Filled);
}
