using System.Collections.Concurrent;
using Holdfast.Adapters.Notifications;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Calls the secret URLs of external monitors. One that keeps failing is logged once.</summary>
internal sealed class MonitorCaller(ISecretReader secrets, Func<WebCall, CancellationToken, Task> send, ILog log)
{
    private readonly ConcurrentDictionary<string, bool> _failing = new(StringComparer.Ordinal);

    /// <summary>Makes one request.</summary>
    /// <param name="owner">Whose monitor it is, for the log.</param>
    /// <param name="place">Where its URL is kept.</param>
    /// <param name="address">The address to call for that URL; null for none.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>False if it failed.</returns>
    public async Task<bool> CallAsync(
        string owner,
        Secret place,
        Func<Uri, Uri?> address,
        CancellationToken cancellation
    )
    {
        try
        {
            var text = await secrets.ReadAsync(place, cancellation);
            if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("https" or "http"))
                throw new SecretException($"{place}: not an http or https URL");
            if (address(url) is not { } called)
                return true;
            await send(new WebCall(called, null, "text/plain", new Dictionary<string, string>(), null), cancellation);
        }
        catch (Exception e) when (e is SecretException or NotifyException)
        {
            if (_failing.TryAdd(owner, true))
                log.Warn(owner, "could not reach the monitoring URL", ("error", e.Message));
            return false;
        }
        _failing.TryRemove(owner, out _);
        return true;
    }
}
