using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Networking;

/// <summary>Counts the requests that this process has sent to each store in the last day, by the hour.</summary>
/// <param name="time">The clock.</param>
public sealed class RequestMeter(TimeProvider time)
{
    private const int Hours = 24;
    private readonly long _start = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long Hour, RequestCount Count)[]> _stores = new(StringComparer.Ordinal);

    /// <summary>Counts requests that are sent now. Those to a copy, <c>STORE/NODE.ID/SHARE</c>, count for its store.</summary>
    public void Add(string store, RequestCount requests)
    {
        ArgumentNullException.ThrowIfNull(store);
        store = store.Split('/')[0];
        lock (_gate)
        {
            if (!_stores.TryGetValue(store, out var hours))
                _stores[store] = hours = new (long, RequestCount)[Hours + 1];
            var hour = (long)time.GetElapsedTime(_start).TotalHours;
            ref var slot = ref hours[hour % hours.Length];
            slot = (hour, slot.Hour == hour ? slot.Count + requests : requests);
        }
    }

    /// <summary>The recent requests to a store, and the time in which they were sent; null if none ever was.</summary>
    public (RequestCount Requests, TimeSpan Period)? Read(string store)
    {
        lock (_gate)
        {
            if (!_stores.TryGetValue(store, out var hours))
                return null;
            var elapsed = time.GetElapsedTime(_start);
            var first = Math.Max(0, (long)elapsed.TotalHours - Hours);
            var recent = hours.Where(slot => slot.Hour >= first);
            return (
                recent.Aggregate(default(RequestCount), (sum, slot) => sum + slot.Count),
                elapsed - TimeSpan.FromHours(first)
            );
        }
    }
}
