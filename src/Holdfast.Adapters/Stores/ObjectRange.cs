using Holdfast.Adapters.Networking;

namespace Holdfast.Adapters.Stores;

/// <summary>Downloads a range of an object over HTTP, and continues at the same position after a broken connection.</summary>
/// <param name="bandwidth">The limit of the store.</param>
/// <param name="options">Has the timeout of one read.</param>
/// <param name="translate">The error of the store for one of a connection; null for any other error.</param>
internal sealed class ObjectRange(
    Bandwidth bandwidth,
    NetworkStoreOptions options,
    Func<Exception, Exception?> translate
)
{
    /// <summary>Fills a buffer, as far as the object reaches.</summary>
    /// <param name="buffer">The buffer.</param>
    /// <param name="open">Opens the range after some bytes, and tells how many follow if that is known.</param>
    /// <param name="cancellation">Cancels the download.</param>
    public async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        Func<int, Task<(Stream Content, long? Length)>> open,
        CancellationToken cancellation
    )
    {
        var (filled, breaks) = (0, 0);
        while (filled < buffer.Length)
        {
            var (opened, length) = await open(filled);
            await using var content = opened;
            var end = (int)Math.Min(filled + length ?? int.MaxValue, buffer.Length);
            try
            {
                while (filled < end)
                {
                    var read = await content.ReadAsync(
                        buffer[filled..end],
                        options.Rules.TryLimit,
                        options.Time,
                        cancellation
                    );
                    if (read == 0)
                        return length is null ? filled : throw new EndOfStreamException();
                    (filled, breaks) = (filled + read, 0);
                    await bandwidth.TakeAsync(read, cancellation);
                }
                break;
            }
            catch (Exception e) when (translate(e) is { } broken)
            {
                if (++breaks > ResumingReader.Attempts)
                    throw broken;
            }
        }
        return filled;
    }
}
