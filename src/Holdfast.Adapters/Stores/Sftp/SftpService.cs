using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Runs calls on the connections of a store, retries them after a lost connection, and translates errors.</summary>
internal sealed class SftpService(string store, SftpPool pool, NetworkCalls calls, TimeProvider time) : IAsyncDisposable
{
    /// <summary>The time a cancelled call gets to finish, because other calls share its connection.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>Retries and limits.</summary>
    public NetworkCalls Calls => calls;

    /// <summary>Name of the store, for errors.</summary>
    public string Store => store;

    /// <summary>Whether a failed call is worth another attempt.</summary>
    public static Failure Classify(Exception error) => error switch
    {
        SftpConnectionException { IsFinal: true } => Failure.Permanent,
        SftpConnectionException or TimeoutException or SftpStatusException { Code: StatusCode.ConnectionLost or StatusCode.NoConnection } => Failure.Passing,
        _ => Failure.Permanent,
    };

    /// <inheritdoc cref="SftpPool.IsCrowded"/>
    public bool IsCrowded(int files) => pool.IsCrowded(files);

    /// <summary>Runs a call.</summary>
    /// <param name="what">What the call does, for the log.</param>
    /// <param name="path">The file or directory.</param>
    /// <param name="bytes">The bytes to send, which extend the time limit.</param>
    /// <param name="call">One attempt.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="StoreException">It failed.</exception>
    public Task<T> CallAsync<T>(string what, TreePath path, long bytes, Func<SftpSession, Try, CancellationToken, Task<T>> call, CancellationToken cancellation) =>
        MakeAsync(() => null, false, what, path, bytes, call, cancellation);

    /// <summary>Runs a call that transfers content, on its own connection where possible.</summary>
    /// <exception cref="StoreException">It failed.</exception>
    public Task<T> TransferAsync<T>(string what, TreePath path, long bytes, Func<SftpSession, Try, CancellationToken, Task<T>> call, CancellationToken cancellation,
        Func<long>? progress = null) => MakeAsync(() => null, true, what, path, bytes, call, cancellation, progress);

    /// <summary>Runs a call on a preferred connection while it is open, otherwise on another one.</summary>
    /// <exception cref="StoreException">It failed.</exception>
    public Task<T> CallOnAsync<T>(Func<SftpSession?> wished, string what, TreePath path, long bytes, Func<SftpSession, Try, CancellationToken, Task<T>> call,
        CancellationToken cancellation) => MakeAsync(wished, true, what, path, bytes, call, cancellation);

    /// <summary>Runs a call without a result.</summary>
    public Task CallAsync(string what, TreePath path, Func<SftpSession, Try, CancellationToken, Task> call, CancellationToken cancellation) =>
        CallAsync(what, path, 0, async (session, number, token) =>
    {
        await call(session, number, token);
        return true;
    }, cancellation);

    /// <summary>The error for files that Holdfast does not change.</summary>
    public StoreException Refused(TreePath path, string cause) => new(store, path, StoreFault.Refused, cause);

    /// <summary>The error for data the server lost, which must be sent again.</summary>
    public StoreException Lost(TreePath path, string cause) => new(store, path, StoreFault.Transient, cause);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => pool.DisposeAsync();

    private async Task<T> MakeAsync<T>(Func<SftpSession?> wished, bool carries, string what, TreePath path, long bytes, Func<SftpSession, Try, CancellationToken, Task<T>> call,
        CancellationToken cancellation, Func<long>? progress = null)
    {
        try { return await calls.CallAsync(what, path, bytes, (number, token) => TryAsync(wished(), carries ? bytes : null, number, call, token, cancellation), cancellation, progress); }
        catch (Exception e) when (e is IOException and not StoreException or TimeoutException) { throw Translate(path, e); }
        // The caller must not continue on the thread that receives responses.
        finally { await Task.Yield(); }
    }

    private async Task<T> TryAsync<T>(SftpSession? wished, long? content, Try number, Func<SftpSession, Try, CancellationToken, Task<T>> call,
        CancellationToken limit, CancellationToken cancellation)
    {
        using var lease = await pool.EnterAsync(wished, content, limit);
        // Requests of all calls queue on the connection, so any response brings this call closer to its own.
        StallTimer.Current?.Watch(() => lease.Session.Received);
        using var over = new CancellationTokenSource();
        var stuck = Task.CompletedTask;
        var watch = limit.UnsafeRegister(_ => stuck = EndAfterGraceAsync(lease.Session, over.Token), null);
        try { return await call(lease.Session, number, limit); }
        catch (Exception e) when (e is SftpProtocolException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            // The connection is unusable after a protocol error or a timeout.
            await pool.EndAsync(lease.Session);
            throw;
        }
        finally
        {
            await watch.DisposeAsync();
            await over.CancelAsync();
            await stuck;
        }
    }

    // A server that is connected but sends no responses would block the calls that wait for one.
    private async Task EndAfterGraceAsync(SftpSession session, CancellationToken over)
    {
        try { await Task.Delay(Grace, time, over); }
        catch (OperationCanceledException) { return; }
        await pool.EndAsync(session);
    }

    /// <summary>The error of a store for one of a connection.</summary>
    public Exception Translate(TreePath path, Exception error) => error switch
    {
        SftpStatusException { Code: StatusCode.NoSuchFile } e => StoreErrors.NotFound(store, path, e),
        SftpStatusException { Code: StatusCode.PermissionDenied } e => new StoreException(store, path, StoreFault.Denied, "permission denied by the server", e),
        // OpenSSH has no other status for a name that is too long.
        SftpStatusException e => new StoreException(store, path, StoreFault.Other, $"the server reported an error ({e.Message})", e)
        {
            Advice = e.Code == StatusCode.BadMessage ? "the name may be too long for the server, and encryption makes it longer: shorten it, or use a store with 'format: restic'" : null,
        },
        SftpConnectionException { IsRefusal: true } e => new StoreException(store, path, StoreFault.Refused, e.Message, e),
        SftpConnectionException { IsDenial: true } e => new StoreException(store, path, StoreFault.Denied, e.Message, e),
        SftpConnectionException { IsFinal: true } e => new StoreException(store, path, StoreFault.Unavailable, e.Message, e) { IsPermanent = true },
        SftpConnectionException or TimeoutException => new StoreException(store, path, StoreFault.Transient, error.Message, error),
        SftpProtocolException e => new StoreException(store, path, StoreFault.Unavailable, e.Message, e) { IsPermanent = e is SftpTextException },
        _ => error,
    };
}
