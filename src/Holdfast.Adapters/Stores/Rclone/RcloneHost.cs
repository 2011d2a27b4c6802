using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// An rclone process for all stores with the same configuration. Started when it is first needed, and again if it has ended, with increasing
/// delays if it ends soon after the start.
/// </summary>
internal sealed class RcloneHost : IAsyncDisposable
{
    private const int Harmless = 2;
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);
    private static readonly Backoff Restart = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1));
    private readonly RcloneLaunch _launch;
    private readonly SemaphoreSlim _one = new(1, 1);
    private RcloneProcess? _process;
    private bool _knowsSockets = true;
    private int _endings;
    private long _endedAt;
    private string _why = "";
    private bool _isClosed;

    /// <summary>Creates the host without starting the process.</summary>
    public RcloneHost(RcloneLaunch launch) => _launch = launch;

    /// <summary>The version of rclone; null before the first start.</summary>
    public Version? Version { get; private set; }

    /// <summary>The running process; null if there is none.</summary>
    public RcloneProcess? Current => _process;

    /// <summary>Returns the running process, or starts one.</summary>
    /// <exception cref="RcloneGoneException">It cannot be started, or has failed too often recently.</exception>
    public async ValueTask<RcloneProcess> EnterAsync(CancellationToken cancellation)
    {
        if (_process is { IsAlive: true } running) return running;
        await _one.WaitAsync(cancellation);
        try
        {
            if (_isClosed) throw new RcloneGoneException("the store was closed", isFinal: true);
            if (_process is { IsAlive: true } meanwhile) return meanwhile;
            if (_process is { } dead) await BuryAsync(dead);
            if (_endings > 0 && _launch.Time.GetElapsedTime(_endedAt) < Restart.After(_endings - Harmless))
                throw new RcloneGoneException($"rclone ended {_endings} times; it is started again later ({_why})");
            Version ??= await RcloneVersion.ReadAsync(_launch.Program, _launch.Time, cancellation);
            return _process = await StartAsync(cancellation);
        }
        finally { _one.Release(); }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _one.WaitAsync();
        _isClosed = true;
        if (_process is { } process) await process.DisposeAsync();
        _one.Release();
    }

    private async Task<RcloneProcess> StartAsync(CancellationToken cancellation)
    {
        try
        {
            if (_knowsSockets && await RcloneProcess.StartAsync(_launch, true, cancellation) is { } onSocket) return onSocket;
            var onPort = await RcloneProcess.StartAsync(_launch, false, cancellation);
            // Only now is it known that the socket was the cause: versions before 1.61 interpret its path as a port.
            _knowsSockets = false;
            return onPort!;
        }
        catch (RcloneGoneException e)
        {
            Note(e.Message);
            throw;
        }
    }

    private async ValueTask BuryAsync(RcloneProcess dead)
    {
        var why = await dead.WhyAsync();
        _process = null;
        if (_launch.Time.GetElapsedTime(dead.Since) > Soon) _endings = 0;
        Note(why);
        await dead.DisposeAsync();
    }

    private void Note(string why)
    {
        _endings++;
        (_why, _endedAt) = (why, _launch.Time.GetTimestamp());
    }
}

/// <summary>The rclone hosts of this process. While a store is open, stores with the same configuration get the same host.</summary>
internal static class RcloneHosts
{
    private static readonly Lock Gate = new();
    private static readonly Dictionary<string, Shared> All = new(StringComparer.Ordinal);

    /// <summary>Returns a host, which the caller disposes.</summary>
    public static Held Take(RcloneLaunch launch)
    {
        var key = $"{launch.Program}|{launch.ConfigFile}";
        lock (Gate)
        {
            if (!All.TryGetValue(key, out var shared)) All[key] = shared = new Shared(key, new RcloneHost(launch));
            shared.Users++;
            return new Held(shared);
        }
    }

    /// <summary>A reference to a host.</summary>
    internal sealed class Held(Shared shared) : IRcloneLine
    {
        private int _isGiven;

        /// <inheritdoc/>
        public string Shown => $"rclone {Host.Version} answers on {(Host.Current is { IsOnSocket: true } ? "a Unix socket of ours" : "the loopback interface, with a password and TLS")}";

        public RcloneHost Host => shared.Host;

        /// <inheritdoc/>
        public async ValueTask<HttpClient> EnterAsync(CancellationToken cancellation) => (await Host.EnterAsync(cancellation)).Client;

        /// <inheritdoc/>
        public async ValueTask DisposeAsync()
        {
            if (Interlocked.Exchange(ref _isGiven, 1) != 0) return;
            lock (Gate)
            {
                if (--shared.Users > 0) return;
                All.Remove(shared.Key);
            }
            await shared.Host.DisposeAsync();
        }
    }

    /// <summary>A host with the number of its references.</summary>
    internal sealed class Shared(string key, RcloneHost host)
    {
        public string Key => key;

        public RcloneHost Host => host;

        public int Users { get; set; }
    }
}
