using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Runs commands when no other run is changing the same stores.</summary>
internal interface IJobGate
{
    /// <summary>Facts about the running daemon; null when there is none.</summary>
    DaemonStatus? Daemon { get; }

    /// <summary>Replaces the configuration of the running daemon; null when there is none.</summary>
    ConfigReloader? Reloader { get; }

    /// <summary>Pauses, resumes, stops and starts jobs.</summary>
    IJobControl Control { get; }

    /// <summary>Runs an action as a run of a job, once its stores are free.</summary>
    /// <param name="job">Name of the job.</param>
    /// <param name="destination">The destination that the action changes; null for a job whose destinations have no turns of their own.</param>
    /// <param name="scope">The part of the stores that it scans; empty if it applies a stored plan.</param>
    /// <param name="body">The action.</param>
    /// <param name="cancellation">Withdraws the request, or cancels the action.</param>
    Task<T> RunAsync<T>(string job, string? destination, Scope scope, Func<CancellationToken, Task<T>> body, CancellationToken cancellation);

    /// <summary>Plans a job for one destination, or for all its stores, once they are free. The result does not change the state of the job.</summary>
    Task<IReadOnlyList<RunRecord>> LookAsync(string job, string? destination, Func<CancellationToken, Task<IReadOnlyList<RunRecord>>> body, CancellationToken cancellation);

    /// <summary>Runs an action that changes stores, once they are free.</summary>
    Task<T> ReserveAsync<T>(IReadOnlyList<string> stores, Func<CancellationToken, Task<T>> body, CancellationToken cancellation);
}

/// <summary>Used without a daemon: the lock on the state keeps other processes out, so only results are logged.</summary>
internal sealed class OpenGate(ILog log, IJobControl control) : IJobGate
{
    public DaemonStatus? Daemon => null;

    public ConfigReloader? Reloader => null;

    public IJobControl Control => control;

    public async Task<T> RunAsync<T>(string job, string? destination, Scope scope, Func<CancellationToken, Task<T>> body, CancellationToken cancellation)
    {
        var result = await body(cancellation);
        IReadOnlyList<RunRecord> runs = result switch { IReadOnlyList<RunRecord> several => several, RunRecord one => [one], _ => [] };
        foreach (var run in runs) RunLog.Write(log, run);
        return result;
    }

    public Task<IReadOnlyList<RunRecord>> LookAsync(string job, string? destination, Func<CancellationToken, Task<IReadOnlyList<RunRecord>>> body, CancellationToken cancellation) =>
        RunAsync(job, destination, Scope.All, body, cancellation);

    public Task<T> ReserveAsync<T>(IReadOnlyList<string> stores, Func<CancellationToken, Task<T>> body, CancellationToken cancellation) => body(cancellation);
}
