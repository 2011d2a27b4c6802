using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Opens the store of a job for reading, as its runs see it.</summary>
internal delegate ValueTask<IStore> JobStoreOpening(JobConfig job, CancellationToken cancellation);

/// <summary>Keeps findings open for programs that cannot be started and secrets that others can read, in the stores of permissions jobs.</summary>
/// <param name="config">The configuration.</param>
/// <param name="open">Opens stores.</param>
/// <param name="findings">Where the findings are kept.</param>
/// <param name="time">The clock.</param>
internal sealed class ModeMonitor(HoldfastConfig config, JobStoreOpening open, IFindings findings, TimeProvider time)
{
    private const int Maximum = 5000;
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan EveryStore = TimeSpan.FromDays(1);
    private DateTimeOffset? _looked;

    /// <summary>Looks at everything once a day, and at what was found every ten minutes, until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => LookAsync(cancellation), cancellation);

    /// <summary>Looks once.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        var isAll = _looked is not { } last || (now - last).Duration() >= EveryStore;
        if (isAll) _looked = now;
        foreach (var job in config.Jobs.Where(job => job.Kind == JobKind.Permissions))
        {
            var key = CheckFindings.KeyOf(job.Name);
            var known = isAll ? [] : await findings.OpenAsync(key, Maximum, cancellation);
            if (!isAll && known.Count == 0) continue;
            var scope = isAll ? Scope.All : Scope.Of(known.Select(one => new ScopeItem(one.Finding.Path, true)));
            try
            {
                await using var opened = await open(job, cancellation);
                var seen = await new ModeInspector(job, config.FindStore(job.Store!)!.Path!).FindAsync(opened, scope, cancellation);
                await findings.ReplaceAsync(key, job.Store!, scope, seen, now, cancellation);
            }
            catch (StoreException)
            {
                // The job and the store monitor report it.
            }
        }
    }
}
