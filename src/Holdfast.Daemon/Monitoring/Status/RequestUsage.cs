using Holdfast.Adapters.Networking;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Restoring;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>The recent requests to a store, and what a month at that rate costs.</summary>
internal static class RequestUsage
{
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    // A shorter time shows little but the run at the start of the daemon.
    private static readonly TimeSpan MinPeriod = TimeSpan.FromHours(1);

    /// <summary>Null for a store whose requests are not counted.</summary>
    public static StoreRequests? Of(StoreConfig store, RequestMeter meter)
    {
        if (meter.Read(store.Name) is not var (requests, period))
            return null;
        var cost =
            period >= MinPeriod && store.Prices is { } prices && (prices.Puts ?? prices.Gets) is not null
                ? Costs.Of(new StoreLoad(requests, 0, 0, 0), prices).Once * (decimal)(Month / period)
                : null;
        return new StoreRequests
        {
            Seconds = (long)period.TotalSeconds,
            Puts = requests.Puts,
            Gets = requests.Gets,
            Deletes = requests.Deletes,
            MonthlyCost = cost is { } amount ? Math.Round(amount, 4) : null,
            Currency = store.Prices?.Currency,
        };
    }
}
