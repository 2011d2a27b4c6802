using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api;

/// <summary>The results of the latest restores, for clients that did not wait for their end.</summary>
internal sealed class RestoreReports
{
    private const int Capacity = 100;
    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, (RestoreReport Report, string? Account)> _reports = [];

    /// <summary>Finds a result. A limited account, which is named, finds only its own.</summary>
    public RestoreReport? Find(string id, string? account = null)
    {
        lock (_lock)
            return _reports.TryGetValue(id, out var one) && (account ?? one.Account) == one.Account ? one.Report : null;
    }

    /// <summary>Notes that a limited account begins a restore; false if another one of it is running.</summary>
    public bool TryBegin(string id, string account)
    {
        var running = new RestoreReport { State = Rows.Word(RunState.Running) };
        lock (_lock)
        {
            if (_reports.Values.Any(one => one.Account == account && one.Report.State == running.State))
                return false;
            Set(id, running, account);
            return true;
        }
    }

    public void Set(string id, RestoreReport report, string? account = null)
    {
        lock (_lock)
        {
            _reports.Remove(id);
            _reports.Add(id, (report, account));
            if (_reports.Count > Capacity)
                _reports.RemoveAt(0);
        }
    }
}
