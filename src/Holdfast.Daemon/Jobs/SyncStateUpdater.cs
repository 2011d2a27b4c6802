using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Scheduling;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// Writes the status of the daemon to <c>sync_state.db</c>: <c>running</c>; <c>paused</c> or <c>stopped</c> when all backups are; and
/// <c>stopped</c> when the daemon exits.
/// </summary>
internal sealed class SyncStateUpdater(HoldfastConfig config, SyncStateExport? records, EventLog events, Func<string, JobSwitch> load)
{
    private readonly string[] _backups = [.. config.Jobs.Where(job => job.KindInfo.KeepsVersions).Select(job => job.Name)];

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (_backups.Length == 0 || records is null) return;
        records.Standing = Standing;
        try
        {
            var newest = await events.NewestAsync(cancellation);
            await records.StandAsync(cancellation);
            await foreach (var happened in events.FollowAsync(newest, cancellation))
                if (happened.Name == EventNames.JobStateChanged) await records.StandAsync(cancellation);
        }
        finally
        {
            records.Standing = SyncStateExport.Stopped;
            await records.StandAsync(CancellationToken.None);
        }
    }

    private string Standing()
    {
        var switches = _backups.Select(load).Distinct().ToArray();
        return switches is [not JobSwitch.On] ? switches[0].ToString().ToLowerInvariant() : "running";
    }
}
