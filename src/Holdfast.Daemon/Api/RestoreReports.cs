using Holdfast.Contracts.Api;

namespace Holdfast.Daemon.Api;

/// <summary>The results of the latest restores, for clients that did not wait for their end.</summary>
internal sealed class RestoreReports
{
    private const int Capacity = 100;
    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, RestoreReport> _reports = new(StringComparer.Ordinal);

    public RestoreReport? Find(string id)
    {
        lock (_lock)
            return _reports.GetValueOrDefault(id);
    }

    public void Set(string id, RestoreReport report)
    {
        lock (_lock)
        {
            _reports.Remove(id);
            _reports.Add(id, report);
            if (_reports.Count > Capacity)
                _reports.RemoveAt(0);
        }
    }
}
