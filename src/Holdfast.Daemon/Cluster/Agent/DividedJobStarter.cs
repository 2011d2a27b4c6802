using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Starts a job that nodes do in parts when another node has begun it: one command is enough for the whole cluster.</summary>
/// <param name="config">The configuration.</param>
/// <param name="parts">Asks the coordinator.</param>
/// <param name="runner">Makes the runs.</param>
/// <param name="gate">Waits for the turn of the job.</param>
/// <param name="jobs">What the jobs are doing.</param>
/// <param name="time">The clock.</param>
internal sealed class DividedJobStarter(HoldfastConfig config, ClusterParts parts, JobRunner runner, IJobGate gate, Func<IReadOnlyList<JobActivity>> jobs, TimeProvider time)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ReadEvery = TimeSpan.FromMinutes(1);

    /// <summary>Helps until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        // A job with time windows starts by its own schedule.
        var helping = config.Jobs.Where(job => job.Parts > 1 && job.Windows.Count == 0).SelectMany(job => job.To.Select(destination => HelpAsync(job, destination, cancellation)));
        await Task.WhenAll(helping);
    }

    private async Task HelpAsync(JobConfig job, string destination, CancellationToken cancellation)
    {
        var (count, read) = (0, 0L);
        await PeriodicTask.RunLaterAsync(LookEvery, time, async () =>
        {
            if (jobs().FirstOrDefault(activity => activity.Name == job.Name) is not { RunningSince: null, Hold.Switch: JobSwitch.On }) return;
            // Whoever begins the first run decides about the number of parts.
            if (count == 0 || time.GetElapsedTime(read) > ReadEvery) (count, read) = (await runner.FindDivisionAsync(job, destination, cancellation), time.GetTimestamp());
            if (count > 0 && await parts.HasWorkAsync(new DividedJob(job.Name, destination, count) { AtOnce = job.Parts }, cancellation))
                await gate.RunAsync(job.Name, destination, Scope.All, token => runner.HelpAsync(job, destination, token), cancellation);
        }, cancellation);
    }
}
