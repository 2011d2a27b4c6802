using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Starts jobs that distribute sets as soon as a new set is complete, has arrived or cannot arrive, or files are getting too old. Their own turns come once a minute.</summary>
/// <param name="config">The configuration.</param>
/// <param name="open">Opens the registry.</param>
/// <param name="start">Starts a job soon.</param>
/// <param name="time">The clock.</param>
internal sealed class SetMonitor(HoldfastConfig config, Func<CancellationToken, ValueTask<IRegistry>> open, Action<JobConfig> start, TimeProvider time)
{
    private const string NotTold = "";
    private const string TooOld = "too old: ";
    private const string ExportDue = "export due: ";
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);
    private readonly Dictionary<string, string> _started = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (bool IsLacking, bool HasFailed)> _progress = new(StringComparer.Ordinal);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var jobs = config.Jobs.Where(job => job.Kind == JobKind.Distribute).ToArray();
        await PeriodicTask.RunAsync(time, async () =>
        {
            try
            {
                var known = await (await open(cancellation)).SetsAsync(cancellation);
                foreach (var job in jobs) Look(job, known);
            }
            // The runs of the jobs report why.
            catch (RegistryException) { return Pause; }
            return LookEvery;
        }, cancellation);
    }

    private void Look(JobConfig job, SetOverview known)
    {
        var (options, delivery) = (job.OptionsOf<DistributeOptions>(), SetRules.DeliveryOf(known, job.Name, job.From!));
        if (HasProgressed(job, known, delivery)) start(job);
        // Nodes look for sets only after a run has told them what is distributed.
        var isTold = options.IsTold(job, delivery);
        var occasion = isTold ? SetRules.Propose(known, delivery, options.DemandsOf(job))?.Set.Id : NotTold;
        if (options.FreshWithin is { } limit && new SetAges(known, delivery, options.AgeFilters).OlderThan(limit).Count > 0) occasion += TooOld + delivery.Set?.Id;
        if (SetExports.FindDue(delivery, known, options).Count > 0) occasion += ExportDue + delivery.Set?.Id;
        // A set that waits for approval stays the newest one. It is no reason to start again.
        if (occasion is null || _started.GetValueOrDefault(job.Name) == occasion) return;
        _started[job.Name] = occasion;
        start(job);
    }

    // The result of the last run is what people see.
    private bool HasProgressed(JobConfig job, SetOverview known, SetDelivery delivery)
    {
        var lacking = SetRules.ReceiversOf(known, delivery).Where(one => delivery.Set is { } set && one.Report.Set?.Id != set.Id).ToList();
        var now = (IsLacking: lacking.Count > 0, HasFailed: lacking.Exists(one => one.Report.Problem is not null));
        var before = _progress.GetValueOrDefault(job.Name);
        _progress[job.Name] = now;
        return (before.IsLacking && !now.IsLacking) || before.HasFailed != now.HasFailed;
    }
}
