using Holdfast.Adapters.Networking;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>The connections to one server, opened when needed and reopened after an error.</summary>
/// <param name="connect">Opens a connection.</param>
/// <param name="most">The maximum number of connections.</param>
/// <param name="time">The clock.</param>
/// <param name="account">Keeps connections for the next pool.</param>
internal sealed class SftpPool(Func<SftpTransport> connect, int most, TimeProvider time, SshAccount account = default) : IAsyncDisposable
{
    // Sending more than this takes longer than opening a connection.
    private const long WorthWaiting = 16 << 20;
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _opening = new(1);
    private readonly List<SftpSession> _sessions = [];
    private readonly SftpMetadata _metadata = new();
    private int? _letIn;
    private bool _isClosed;

    /// <summary>Selects a connection for a call: the preferred one while it is open, otherwise the least busy one or a new one.</summary>
    /// <param name="wished">The preferred connection; null for any.</param>
    /// <param name="content">Number of bytes that the call transfers; null for a call without content. Such calls share an existing connection, because opening one takes longer
    /// than waiting for it.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="SftpConnectionException">The server cannot be reached.</exception>
    public async ValueTask<Lease> EnterAsync(SftpSession? wished, long? content, CancellationToken cancellation)
    {
        if (wished is { IsAlive: true }) return new Lease(wished);
        foreach (var dead in TakeDead()) await dead.DisposeAsync();
        if (Choose(mayShare: content is null) is { } free) return free;
        // While a new connection is opened, short calls use the existing ones.
        if (_opening.CurrentCount == 0 && content is not >= WorthWaiting && Choose(mayShare: true) is { } shared) return shared;
        await _opening.WaitAsync(cancellation);
        try { return Choose(mayShare: content is null) ?? await OpenAsync(cancellation); }
        // The server may allow fewer connections than configured; then the existing ones are used.
        catch (SftpConnectionException)
        {
            if (Choose(mayShare: true) is not { } other) throw;
            lock (_gate) _letIn = Math.Max(1, _sessions.Count);
            return other;
        }
        finally { _opening.Release(); }
    }

    /// <summary>Whether a connection cannot hold this many more open files.</summary>
    public bool IsCrowded(int files)
    {
        lock (_gate) return _sessions.Exists(session => session.IsAlive && !session.HasRoomFor(files));
    }

    /// <summary>Closes a connection that does not respond.</summary>
    public async ValueTask EndAsync(SftpSession session)
    {
        lock (_gate) _sessions.Remove(session);
        await session.DisposeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        SftpSession[] all;
        lock (_gate)
        {
            _isClosed = true;
            all = [.. _sessions];
            _sessions.Clear();
        }
        foreach (var session in all) await (session.TryDetach() is { } connection ? account.ReturnAsync(connection) : session.DisposeAsync());
        _opening.Dispose();
    }

    private async ValueTask<Lease> OpenAsync(CancellationToken cancellation)
    {
        var session = new SftpSession(await account.TakeAsync(token => SftpConnection.OpenAsync(connect(), time, token), cancellation), _metadata);
        try { await session.LearnAsync(cancellation); }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
        return await AddAsync(session);
    }

    private List<SftpSession> TakeDead()
    {
        lock (_gate)
        {
            var dead = _sessions.FindAll(session => !session.IsAlive);
            _sessions.RemoveAll(dead.Contains);
            if (_sessions.Count == 0) _letIn = null;
            return dead;
        }
    }

    private Lease? Choose(bool mayShare)
    {
        lock (_gate)
        {
            var best = _sessions.Where(session => session.IsAlive).MinBy(session => session.Busy);
            return best is not null && (mayShare || best.Busy == 0 || _sessions.Count >= (_letIn ?? most)) ? new Lease(best) : null;
        }
    }

    private async ValueTask<Lease> AddAsync(SftpSession session)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                _sessions.Add(session);
                return new Lease(session);
            }
        }
        await session.DisposeAsync();
        throw new SftpConnectionException("the connection was closed");
    }

    /// <summary>The use of a connection for a while.</summary>
    internal sealed class Lease : IDisposable
    {
        public Lease(SftpSession session)
        {
            Session = session;
            session.Enter();
        }

        public SftpSession Session { get; }

        public void Dispose() => Session.Leave();
    }
}
