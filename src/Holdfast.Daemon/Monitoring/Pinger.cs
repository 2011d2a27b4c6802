using Holdfast.Adapters.Notifications;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring;

/// <summary>
/// Calls the address of an external monitor as long as everything is well. If something is not, or this machine is down, the calls stop, and the monitor sends an alert.
/// </summary>
/// <param name="config">Where and how often.</param>
/// <param name="isWell">Whether all is well.</param>
/// <param name="secrets">Reads the address.</param>
/// <param name="web">Calls it.</param>
/// <param name="log">Gets a line if the address cannot be called.</param>
/// <param name="time">The clock.</param>
internal sealed class Pinger(WatchdogConfig config, Func<CancellationToken, Task<bool>> isWell, SecretReader secrets, WebCaller web, ILog log, TimeProvider time)
{
    private readonly MonitorCaller _caller = new(secrets, web.PostAsync, log);

    /// <summary>Calls until cancelled; returns at once when no address is configured.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (config.Ping is null) return;
        await PeriodicTask.RunAsync(config.Every, time, () => PingAsync(cancellation), cancellation);
    }

    /// <summary>Calls once, if all is well.</summary>
    /// <returns>Whether the monitor heard of us.</returns>
    public async Task<bool> PingAsync(CancellationToken cancellation) =>
        await isWell(cancellation) && await _caller.CallAsync("watchdog", config.Ping!, url => url, cancellation);
}
