using System.Net.Sockets;

namespace Holdfast.Adapters.Networking;

/// <summary>
/// A connection that acknowledges at once what it hears. Some servers send the head of an answer by itself and hold its body back until the head
/// was acknowledged (Nagle's algorithm, RFC 896), which a client that has just asked otherwise puts off for 40 ms: Ceph's gateway is one.
/// It also shows its progress to the <see cref="StallTimer"/> of the call that uses it.
/// </summary>
/// <param name="socket">The connection; owned.</param>
internal sealed class QuickAckStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    // tcp(7): IPPROTO_TCP, TCP_QUICKACK. The kernel takes it back by and by, so that it is said before each reading.
    private const int Tcp = 6;
    private const int QuickAck = 12;

    // TCP_INFO, and the offsets of tcpi_bytes_acked and tcpi_bytes_received in its result.
    private const int Info = 11;
    private const int BytesAcked = 120;
    private const int BytesReceived = 128;
    private volatile StallTimer? _user;

    /// <summary>Connects to a server.</summary>
    public static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellation);
            return OperatingSystem.IsLinux() ? new QuickAckStream(socket) : new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try { Socket.SetRawSocketOption(Tcp, QuickAck, [1, 0, 0, 0]); }
        catch (SocketException e) { throw new IOException(e.Message, e); }
        return base.ReadAsync(buffer, cancellationToken);
    }

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A connection serves one request at a time, which begins by writing.
        if (StallTimer.Current is var timer && timer != _user)
        {
            _user = timer;
            timer?.Watch(() => _user == timer ? CountTransferred() : 0);
        }
        return base.WriteAsync(buffer, cancellationToken);
    }

    // A completed write shows no progress: the socket's buffer can hold minutes of a slow connection.
    private long CountTransferred()
    {
        Span<byte> info = stackalloc byte[BytesReceived + sizeof(long)];
        try { Socket.GetRawSocketOption(Tcp, Info, info); }
        catch (Exception e) when (e is SocketException or ObjectDisposedException) { return 0; /* it is closed */ }
        return BitConverter.ToInt64(info[BytesAcked..]) + BitConverter.ToInt64(info[BytesReceived..]);
    }
}
