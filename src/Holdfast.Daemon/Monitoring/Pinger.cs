using Holdfast.Adapters.Notifications;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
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
    private bool _isTold;

    /// <summary>Calls until cancelled; returns at once when no address is configured.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (config.Ping is null) return;
        await PeriodicTask.RunAsync(config.Every, time, () => PingAsync(cancellation), cancellation);
    }

    /// <summary>Calls once, if all is well.</summary>
    /// <returns>Whether the monitor heard of us.</returns>
    public async Task<bool> PingAsync(CancellationToken cancellation)
    {
        if (!await isWell(cancellation)) return false;
        try
        {
            var text = await secrets.ReadAsync(config.Ping!, cancellation);
            if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("https" or "http")) throw new SecretException($"{config.Ping}: not an http or https URL");
            await web.PostAsync(new WebCall(url, null, "text/plain", new Dictionary<string, string>(), null), cancellation);
        }
        catch (Exception e) when (e is SecretException or NotifyException)
        {
            if (!_isTold) log.Warn("watchdog", "could not reach the monitoring URL", ("error", e.Message));
            _isTold = true;
            return false;
        }
        _isTold = false;
        return true;
    }
}
