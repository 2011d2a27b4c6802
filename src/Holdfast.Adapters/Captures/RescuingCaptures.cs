namespace Holdfast.Adapters.Captures;

/// <summary>Copies the databases of a machine that may vanish: see <see cref="DatabasePlace.IsRescue"/>.</summary>
public sealed class RescuingCaptures(IDatabaseCapture inner) : IDatabaseCapture
{
    /// <inheritdoc/>
    public ValueTask<CapturedDatabase> CaptureAsync(DatabasePlace place, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(place);
        return inner.CaptureAsync(place with { IsRescue = true }, cancellation);
    }

    /// <inheritdoc/>
    public ValueTask CheckAsync(DatabasePlace place, CancellationToken cancellation) =>
        inner.CheckAsync(place, cancellation);

    /// <inheritdoc/>
    public ValueTask<CapturedDatabase?> ReceiveAsync(
        long size,
        Func<Action<ReadOnlyMemory<byte>>, CancellationToken, Task<bool>> receive,
        CancellationToken cancellation
    ) => inner.ReceiveAsync(size, receive, cancellation);
}
