using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Holdfast.Bench;

/// <summary>A TCP proxy on loopback that behaves like a distant, and possibly slow, network connection.</summary>
internal sealed class DelayingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Lock _gate = new();
    private readonly TimeSpan[] _busyUntil = new TimeSpan[2];
    private readonly int _target;
    private readonly TimeSpan _roundTrip;
    private readonly int? _rate;

    /// <param name="target">The port of the server.</param>
    /// <param name="milliseconds">The time of a round trip.</param>
    /// <param name="rate">Bytes per second in each direction, for all connections together; null for no limit.</param>
    public DelayingProxy(int target, int milliseconds, int? rate = null)
    {
        (_target, _roundTrip, _rate) = (target, TimeSpan.FromMilliseconds(milliseconds), rate);
        if (rate is not null)
            _listener.Server.ReceiveBufferSize = 32 << 10;
        _listener.Start(512);
        _ = AcceptAsync();
    }

    public string Endpoint => $"http://{_listener.LocalEndpoint}";

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptSocketAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The proxy was closed.
        }
    }

    private async Task ServeAsync(Socket accepted)
    {
        using var client = accepted;
        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.NoDelay = true;
        // The handshake of TCP.
        await Task.Delay(_roundTrip);
        await server.ConnectAsync(IPAddress.Loopback, _target);
        await Task.WhenAny(ForwardAsync(client, server, 0), ForwardAsync(server, client, 1));
    }

    // A connection has at most 1 MiB in transit, which stands for the window of TCP.
    private async Task ForwardAsync(Socket from, Socket to, int direction)
    {
        var size = _rate is null ? 64 << 10 : 8 << 10;
        var transit = Channel.CreateBounded<(byte[] Data, TimeSpan Due)>((1 << 20) / size);
        var receiving = ReceiveAsync();
        try
        {
            await foreach (var (data, due) in transit.Reader.ReadAllAsync())
            {
                await WaitAsync(due);
                await to.SendAsync(data);
            }
            await receiving;
        }
        finally
        {
            transit.Writer.TryComplete();
        }

        async Task ReceiveAsync()
        {
            try
            {
                var buffer = new byte[size];
                while (await from.ReceiveAsync(buffer) is > 0 and var length)
                {
                    await WaitAsync(Reserve(direction, length));
                    await transit.Writer.WriteAsync((buffer[..length], _clock.Elapsed + (_roundTrip / 2)));
                }
            }
            finally
            {
                transit.Writer.TryComplete();
            }
        }
    }

    private TimeSpan Reserve(int direction, int bytes)
    {
        if (_rate is not { } rate)
            return TimeSpan.Zero;
        lock (_gate)
        {
            var start = _busyUntil[direction] > _clock.Elapsed ? _busyUntil[direction] : _clock.Elapsed;
            return _busyUntil[direction] = start + TimeSpan.FromSeconds((double)bytes / rate);
        }
    }

    private Task WaitAsync(TimeSpan until) =>
        until - _clock.Elapsed is { Ticks: > 0 } left ? Task.Delay(left) : Task.CompletedTask;
}
