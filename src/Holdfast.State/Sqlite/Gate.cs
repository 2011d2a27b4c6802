namespace Holdfast.State.Sqlite;

/// <summary>A connection that many may ask for and one at a time has. The work itself is short and synchronous.</summary>
internal sealed class Gate(Connection connection) : IAsyncDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>Does some reading, or a single statement.</summary>
    public async ValueTask<T> RunAsync<T>(Func<Connection, T> work, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            return work(connection);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Reads all rows of a query.</summary>
    public ValueTask<IReadOnlyList<T>> ListAsync<T>(
        Func<Connection, Statement> query, Func<Statement, T> read, CancellationToken cancellation) =>
        RunAsync<IReadOnlyList<T>>(one => query(one).All(read), cancellation);

    /// <summary>Does some reading, all of which sees the database at one moment.</summary>
    public ValueTask<T> ReadAsync<T>(Func<Connection, T> work, CancellationToken cancellation) =>
        RunAsync(
            one =>
            {
                one.Prepare("BEGIN").Run();
                try { return work(one); }
                // SQLite ends the transaction itself after some errors, which another one must not hide.
                finally { if (one.IsInTransaction) one.Prepare("COMMIT").Run(); }
            },
            cancellation);

    /// <summary>Does some writing in one transaction, durable on return; nothing of it stands when it throws.</summary>
    public ValueTask<T> WriteAsync<T>(Func<Connection, T> work, CancellationToken cancellation) => RunAsync(one => InTransaction(one, work), cancellation);

    /// <inheritdoc cref="WriteAsync{T}(Func{Connection, T}, CancellationToken)"/>
    public async ValueTask ChangeAsync(Action<Connection> work, CancellationToken cancellation) => _ = await WriteAsync(one => Do(one, work), cancellation);

    /// <summary>
    /// Like <see cref="ChangeAsync"/>, but on the medium only with the next durable change: for what may be lost in a power cut as long as nothing that came later is kept.
    /// </summary>
    public async ValueTask ChangeLazilyAsync(Action<Connection> work, CancellationToken cancellation) =>
        _ = await RunAsync(
            one =>
            {
                one.Execute("PRAGMA synchronous = NORMAL");
                try
                {
                    return InTransaction(one, inside => Do(inside, work));
                }
                finally
                {
                    one.Execute("PRAGMA synchronous = FULL");
                }
            },
            cancellation);

    public async ValueTask DisposeAsync()
    {
        await _turn.WaitAsync();
        connection.Dispose();
        _turn.Dispose();
    }

    private static T InTransaction<T>(Connection connection, Func<Connection, T> work)
    {
        using var transaction = connection.Begin();
        var result = work(connection);
        transaction.Commit();
        return result;
    }

    private static bool Do(Connection connection, Action<Connection> work)
    {
        work(connection);
        return true;
    }
}
