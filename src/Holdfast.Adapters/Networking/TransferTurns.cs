using System.Threading.Channels;

namespace Holdfast.Adapters.Networking;

/// <summary>
/// Lets uploads that cannot resume take turns while connections keep breaking. Together they would share the time
/// between two breaks, and none might finish.
/// </summary>
/// <param name="isBreak">Whether an error may be that of a broken connection.</param>
internal sealed class TransferTurns(Func<Exception, bool> isBreak)
{
    // The time of smaller uploads is mostly latency.
    private const long Negligible = 32 << 10;
    private const int MaxBreaks = 3;
    private const int SuccessesNeeded = 4;
    private readonly Channel<bool> _turn = Channel.CreateBounded<bool>(1);
    private int _breaks;
    private int _left;

    /// <summary>Makes an attempt: at once, or after the others if several in a row have broken lately.</summary>
    public async Task<T> RunAsync<T>(long bytes, Func<Task<T>> transfer, CancellationToken cancellation)
    {
        if (bytes <= Negligible)
            return await transfer();
        var isAlone = Volatile.Read(ref _left) > 0;
        if (isAlone)
        {
            using (StallTimer.Current?.Suspend())
                await _turn.Writer.WriteAsync(true, cancellation);
        }
        try
        {
            var result = await transfer();
            Volatile.Write(ref _breaks, 0);
            if (isAlone)
                Interlocked.Decrement(ref _left);
            return result;
        }
        catch (Exception e) when (isBreak(e))
        {
            if (isAlone || Interlocked.Increment(ref _breaks) >= MaxBreaks)
                Volatile.Write(ref _left, SuccessesNeeded);
            throw;
        }
        finally
        {
            if (isAlone)
                _turn.Reader.TryRead(out _);
        }
    }
}
