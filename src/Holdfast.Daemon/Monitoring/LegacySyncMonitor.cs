using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Keeps a finding open for as long as an older system keeps the same data: while it deletes from a copy, that copy is not safe.</summary>
/// <param name="config">The configuration.</param>
/// <param name="finder">Finds the older system.</param>
/// <param name="findings">Where the finding is kept.</param>
/// <param name="time">The clock.</param>
internal sealed class LegacySyncMonitor(HoldfastConfig config, LegacySyncFinder finder, IFindings findings, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(10);

    /// <summary>Looks every ten minutes until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => LookAsync(cancellation), cancellation);

    /// <summary>Looks once.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        var active = finder.Find(BackupDirectories.Of(config));
        // The findings of a store replace those that name none.
        Finding[] seen = active.Count == 0 ? [] :
            [new Finding("legacy-sync", Severity.Error, TreePath.Root, $"another sync program works on the same data and deletes files that exist only in the copy: {string.Join("; ", active.Select(one => one.State))}", string.Join("; ", active.Select(one => one.Disable))) { Store = MachineFindings.Store }];
        await findings.ReplaceAsync(MachineFindings.Job, MachineFindings.Store, Scope.All, seen, time.GetUtcNow(), cancellation);
    }
}
