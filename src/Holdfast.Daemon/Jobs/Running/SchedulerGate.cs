using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Lets commands of clients in between the daemon's own runs, in their turn.</summary>
/// <param name="reloader">Replaces the configuration.</param>
/// <param name="since">When the daemon started.</param>
/// <param name="time">The clock.</param>
internal sealed class SchedulerGate(ConfigReloader reloader, DateTimeOffset since, TimeProvider time) : IJobGate
{
    private readonly long _configured = time.GetTimestamp();
    private Scheduler? _scheduler;
    private ScheduledRunner? _runner;

    /// <summary>Joins the gate to the scheduler, which is made after what commands work with.</summary>
    public void Join(Scheduler scheduler, ScheduledRunner runner) => (_scheduler, _runner) = (scheduler, runner);

    /// <summary>How the API is served; told by whoever serves it.</summary>
    public ServedApi? Api { get; set; }

    /// <inheritdoc/>
    public DaemonStatus? Daemon => _scheduler is null ? null : new DaemonStatus(Environment.ProcessId, since, _scheduler.Snapshot())
    {
        Api = Api,
        Configuration = reloader.Status,
        ConfiguredFor = time.GetElapsedTime(_configured),
    };

    /// <inheritdoc/>
    public ConfigReloader Reloader => reloader;

    /// <inheritdoc/>
    public IJobControl Control => Scheduler;

    /// <inheritdoc/>
    public async Task<T> RunAsync<T>(string job, string? destination, Scope scope, Func<CancellationToken, Task<T>> body, CancellationToken cancellation)
    {
        T? result = default;
        await Scheduler.RunNowAsync(job, destination, scope, async (_, token) =>
        {
            result = await body(token);
            return result switch
            {
                IReadOnlyList<RunRecord> runs => _runner!.End(runs),
                RunRecord run => _runner!.End([run]),
                _ => new JobEnd(true, false, "done by command"),
            };
        }, cancellation);
        return result!;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<RunRecord>> LookAsync(string job, string? destination, Func<CancellationToken, Task<IReadOnlyList<RunRecord>>> body, CancellationToken cancellation)
    {
        IReadOnlyList<RunRecord> plans = [];
        await Scheduler.PlanNowAsync(job, destination, async token => _runner!.Log(plans = await body(token)), cancellation);
        return plans;
    }

    /// <inheritdoc/>
    public async Task<T> ReserveAsync<T>(IReadOnlyList<string> stores, Func<CancellationToken, Task<T>> body, CancellationToken cancellation)
    {
        using var held = await Scheduler.ReserveAsync(stores, cancellation);
        return await body(cancellation);
    }

    private Scheduler Scheduler => _scheduler ?? throw new InvalidOperationException("the gate was used before the scheduler was made");
}
