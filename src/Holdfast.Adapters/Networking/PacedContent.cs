using System.Net;

namespace Holdfast.Adapters.Networking;

/// <summary>The body of a request that is sent evenly, at the rate of a bandwidth limit.</summary>
internal sealed class PacedContent(ReadOnlyMemory<byte> body, Bandwidth bandwidth) : HttpContent
{
    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    /// <inheritdoc/>
    protected override async Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    )
    {
        for (var rest = body; !rest.IsEmpty; )
        {
            var length = Math.Min(rest.Length, bandwidth.SliceSize);
            await bandwidth.TakeAsync(length, cancellationToken);
            await stream.WriteAsync(rest[..length], cancellationToken);
            await stream.FlushAsync(cancellationToken);
            rest = rest[length..];
        }
    }

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        length = body.Length;
        return true;
    }
}
