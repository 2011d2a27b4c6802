namespace Holdfast.Adapters.Networking;

/// <summary>
/// Lets transfers take turns while a connection keeps breaking. Together they would share the time between two breaks,
/// and none might finish.
/// </summary>
internal sealed class TransferTurns : IDisposable
{
    private const int FirstAttemptAlone = 3;
    private const int SuccessesNeeded = 4;
    private readonly SemaphoreSlim _turn = new(1);
    private int _left;

    /// <summary>Makes an attempt: at once, or after the others if attempts have failed lately.</summary>
    public async Task<T> RunAsync<T>(Try attempt, Func<Task<T>> transfer, CancellationToken cancellation)
    {
        if (attempt.Number >= FirstAttemptAlone || (attempt.MayHaveBeenDone && Volatile.Read(ref _left) > 0))
            Volatile.Write(ref _left, SuccessesNeeded);
        if (Volatile.Read(ref _left) <= 0)
            return await transfer();
        using (StallTimer.Current?.Suspend())
            await _turn.WaitAsync(cancellation);
        try
        {
            var result = await transfer();
            Interlocked.Decrement(ref _left);
            return result;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}
