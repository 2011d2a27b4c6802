namespace Holdfast.Adapters.Networking;

/// <summary>A connection to an SSH server that can serve one user after the other.</summary>
internal abstract class ReusableConnection : IAsyncDisposable
{
    /// <summary>Timestamp of the login.</summary>
    public long LoggedIn { get; set; }

    /// <summary>Whether it is open, and its user has left nothing unfinished.</summary>
    public abstract bool IsReusable { get; }

    /// <summary>Waits for an answer of the server.</summary>
    /// <exception cref="IOException">The connection has ended.</exception>
    public abstract Task PingAsync(CancellationToken cancellation);

    /// <inheritdoc/>
    public abstract ValueTask DisposeAsync();
}

/// <summary>Where a store gets its connections, and returns them.</summary>
/// <param name="Kept">The connections of the process; null to close each one after its use.</param>
/// <param name="Name">Equal for stores that log in to the same server in the same way.</param>
internal readonly record struct SshAccount(SshConnections? Kept, string Name)
{
    /// <inheritdoc cref="SshConnections.TakeAsync"/>
    public Task<T> TakeAsync<T>(Func<CancellationToken, Task<T>> logIn, CancellationToken cancellation) where T : ReusableConnection =>
        Kept?.TakeAsync(Name, logIn, cancellation) ?? logIn(cancellation);

    /// <inheritdoc cref="SshConnections.ReturnAsync"/>
    public ValueTask ReturnAsync(ReusableConnection connection) => Kept?.ReturnAsync(Name, connection) ?? connection.DisposeAsync();
}

/// <summary>
/// Keeps connections to SSH servers for their next use, and spaces out logins. A login costs more processor time than a small update,
/// and servers refuse clients that log in too often. A connection has one user at a time.
/// </summary>
public sealed class SshConnections : IAsyncDisposable
{
    /// <summary>Concurrent logins to all servers. OpenSSH refuses more than 10, and many servers may be behind one jump host.</summary>
    internal const int MaxLogins = 8;

    /// <summary>Unused connections of one kind to one account.</summary>
    internal const int MaxIdle = 4;

    /// <summary>How long others wait for a login. A server that is away takes much longer to fail.</summary>
    internal static readonly TimeSpan LoginTurn = TimeSpan.FromSeconds(1);

    /// <summary>How long an unused connection is kept: longer than between two listings of a share.</summary>
    internal static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(90);

    /// <summary>How long a login is reused. Only a new one notices that the keys or groups of the account have changed.</summary>
    internal static readonly TimeSpan AgeLimit = TimeSpan.FromMinutes(10);

    /// <summary>How long a kept connection may take to answer.</summary>
    internal static readonly TimeSpan PingLimit = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(10);
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;

    // The one that was used last is at the end, so that surplus ones expire.
    private readonly List<Idle> _idle = [];
    private readonly HashSet<string> _loggingIn = new(StringComparer.Ordinal);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITimer? _sweep;
    private Task _closing = Task.CompletedTask;
    private bool _isClosed;

    /// <summary>Creates it without connections.</summary>
    /// <param name="time">The clock.</param>
    public SshConnections(TimeProvider time) => (_time, Settings) = (time, new RecentAnswers(time));

    /// <summary>What <c>ssh_config</c> says about servers.</summary>
    internal RecentAnswers Settings { get; }

    /// <summary>Returns a kept connection that still answers, or a new one.</summary>
    /// <exception cref="IOException">The login failed.</exception>
    internal async Task<T> TakeAsync<T>(string account, Func<CancellationToken, Task<T>> logIn, CancellationToken cancellation) where T : ReusableConnection
    {
        while (true)
        {
            var (kept, changed) = Choose<T>(account);
            if (changed is not null) await changed.WaitAsync(cancellation);
            else if (kept is null) return await LogInAsync(account, logIn, cancellation);
            else if (await AnswersAsync(account, kept, cancellation)) return kept;
        }
    }

    /// <summary>Keeps a connection after its use, or closes it.</summary>
    internal ValueTask ReturnAsync(string account, ReusableConnection connection)
    {
        lock (_gate)
        {
            var isNeeded = !_isClosed && _idle.Count(idle => idle.Account == account && idle.Connection.GetType() == connection.GetType()) < MaxIdle;
            if (isNeeded && connection.IsReusable && _time.GetElapsedTime(connection.LoggedIn) < AgeLimit)
            {
                _idle.Add(new Idle(account, connection, _time.GetTimestamp()));
                _sweep ??= _time.CreateTimer(_ => CloseAsync(IsExpired), null, SweepEvery, SweepEvery);
                Notify();
                return ValueTask.CompletedTask;
            }
        }
        return connection.DisposeAsync();
    }

    /// <summary>Closes the unused connections. Those in use are closed when they are returned.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate) _isClosed = true;
        await CloseAsync(_ => true);
        await _closing;
    }

    // With neither a connection nor something to wait for, it is the caller's turn to log in.
    private (T? Kept, Task? Changed) Choose<T>(string account) where T : ReusableConnection
    {
        lock (_gate)
        {
            var last = _idle.FindLastIndex(idle => idle.Account == account && idle.Connection is T && !IsExpired(idle));
            if (last < 0) return (null, _loggingIn.Count < MaxLogins && _loggingIn.Add(account) ? null : _changed.Task);
            var kept = (T)_idle[last].Connection;
            _idle.RemoveAt(last);
            return (kept, null);
        }
    }

    private async Task<T> LogInAsync<T>(string account, Func<CancellationToken, Task<T>> logIn, CancellationToken cancellation) where T : ReusableConnection
    {
        Task<T> login;
        try
        {
            login = logIn(cancellation);
            await ((Task)login).WaitAsync(LoginTurn, _time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            lock (_gate)
            {
                _loggingIn.Remove(account);
                Notify();
            }
        }
        T connection;
        try { connection = await login; }
        // The server may allow only as many connections as are kept.
        catch (IOException) when (HasIdle(account))
        {
            await CloseAsync(idle => idle.Account == account);
            connection = await logIn(cancellation);
        }
        connection.LoggedIn = _time.GetTimestamp();
        return connection;
    }

    private bool HasIdle(string account)
    {
        lock (_gate) return _idle.Exists(idle => idle.Account == account);
    }

    private async Task<bool> AnswersAsync(string account, ReusableConnection kept, CancellationToken cancellation)
    {
        try
        {
            await kept.PingAsync(CancellationToken.None).WaitAsync(PingLimit, _time, cancellation);
            return true;
        }
        catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException)
        {
            await kept.DisposeAsync();
            cancellation.ThrowIfCancellationRequested();
            // The others would keep the caller waiting as long.
            if (e is TimeoutException) await CloseAsync(idle => idle.Account == account);
            return false;
        }
    }

    private bool IsExpired(Idle idle) =>
        !idle.Connection.IsReusable || _time.GetElapsedTime(idle.Since) >= IdleLimit || _time.GetElapsedTime(idle.Connection.LoggedIn) >= AgeLimit;

    private Task CloseAsync(Predicate<Idle> isSurplus)
    {
        lock (_gate)
        {
            var surplus = _idle.FindAll(isSurplus);
            _idle.RemoveAll(surplus.Contains);
            if (_idle.Count == 0) Interlocked.Exchange(ref _sweep, null)?.Dispose();
            var closing = Task.WhenAll(surplus.Select(idle => Task.Run(() => idle.Connection.DisposeAsync().AsTask())));
            _closing = Task.WhenAll(_closing, closing);
            return closing;
        }
    }

    private void Notify()
    {
        _changed.SetResult();
        _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed record Idle(string Account, ReusableConnection Connection, long Since);
}
