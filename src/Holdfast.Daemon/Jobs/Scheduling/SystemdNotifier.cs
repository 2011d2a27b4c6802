using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Holdfast.Daemon.Jobs.Scheduling;

/// <summary>
/// Reports the status of this process to systemd by the protocol of sd_notify(3): a datagram to the socket named by
/// <c>NOTIFY_SOCKET</c>. Without that variable nothing is sent.
/// </summary>
internal sealed class SystemdNotifier : IDisposable
{
    private readonly Socket? _socket;
    private readonly UnixDomainSocketEndPoint? _supervisor;

    private SystemdNotifier(UnixDomainSocketEndPoint? supervisor, TimeSpan? interval)
    {
        (_supervisor, WatchdogInterval) = (supervisor, interval);
        if (supervisor is not null) _socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
    }

    /// <summary>How often the watchdog must be notified: half of its timeout; null when it is off.</summary>
    public TimeSpan? WatchdogInterval { get; }

    /// <summary>Creates a notifier from the environment.</summary>
    /// <param name="environment">The environment.</param>
    /// <param name="processId">Number of this process.</param>
    public static SystemdNotifier From(IReadOnlyDictionary<string, string> environment, int processId)
    {
        if (environment.GetValueOrDefault("NOTIFY_SOCKET") is not { Length: > 1 } path || path[0] is not ('/' or '@')) return new SystemdNotifier(null, null);
        // '@' stands for the NUL with which names outside the file system begin.
        var supervisor = new UnixDomainSocketEndPoint(path[0] == '@' ? "\0" + path[1..] : path);
        return new SystemdNotifier(supervisor, Interval(environment, processId));
    }

    /// <summary>Reports that the service is ready.</summary>
    public bool Ready(string status) => Send($"READY=1\nSTATUS={Line(status)}");

    /// <summary>Reports that the service is stopping.</summary>
    public bool Stopping() => Send("STOPPING=1");

    /// <summary>Notifies the watchdog.</summary>
    public bool Alive() => Send("WATCHDOG=1");

    /// <summary>Sends a status line for people.</summary>
    public bool Status(string status) => Send($"STATUS={Line(status)}");

    /// <summary>Notifies the watchdog regularly; returns at once when it is off.</summary>
    /// <param name="isAlive">Whether the parts that must move still do. When they do not, nothing is told, and the supervisor starts another process.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Ends it.</param>
    public async Task KeepTellingAsync(Func<bool> isAlive, TimeProvider time, CancellationToken cancellation)
    {
        if (WatchdogInterval is not { } interval) return;
        using var timer = new PeriodicTimer(interval, time);
        try
        {
            do
            {
                if (isAlive()) Alive();
            }
            while (await timer.WaitForNextTickAsync(cancellation));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The daemon is stopping, which Stopping reports.
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _socket?.Dispose();

    private static TimeSpan? Interval(IReadOnlyDictionary<string, string> environment, int processId)
    {
        // Child processes inherit the variables, which name the process they are meant for.
        if (environment.GetValueOrDefault("WATCHDOG_PID") is { } meant && meant != processId.ToString(CultureInfo.InvariantCulture)) return null;
        return long.TryParse(environment.GetValueOrDefault("WATCHDOG_USEC"), NumberStyles.None, CultureInfo.InvariantCulture, out var micros) && micros is > 1 and < 86_400_000_000
            ? TimeSpan.FromMicroseconds(micros / 2d) : null;
    }

    private static string Line(string text) => text.ReplaceLineEndings(" ");

    // False when sending failed, which must not stop the daemon.
    private bool Send(string message)
    {
        if (_socket is null) return false;
        try
        {
            return _socket.SendTo(Encoding.UTF8.GetBytes(message), _supervisor!) > 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
