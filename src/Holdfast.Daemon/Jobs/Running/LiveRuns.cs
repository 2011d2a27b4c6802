using System.Collections.Concurrent;
using System.Diagnostics;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>The running runs of this process, with their progress.</summary>
public sealed class LiveRuns
{
    /// <summary>The name of the source of traces.</summary>
    public const string TraceName = "Holdfast.Runs";

    private static readonly ActivitySource Traces = new(TraceName);
    private readonly ConcurrentDictionary<string, (RunRecord Run, RunProgress Progress)> _runs = new(StringComparer.Ordinal);

    /// <summary>All running runs.</summary>
    public IEnumerable<(RunRecord Run, RunProgress Progress)> All => _runs.Values;

    /// <summary>The progress of a run; null when it is not running in this process.</summary>
    public RunProgress? Find(string run) => _runs.TryGetValue(run, out var found) ? found.Progress : null;

    /// <summary>Adds a run, until the returned object is disposed.</summary>
    public IDisposable Begin(RunRecord run, RunProgress progress)
    {
        _runs[run.Id] = (run, progress);
        // Null without a listener.
        var trace = Traces.StartActivity($"run {run.Job}")?.SetTag("holdfast.run", run.Id).SetTag("holdfast.job", run.Job).SetTag("holdfast.destination", run.Destination);
        return new Ending(_runs, run.Id, progress, trace);
    }

    private sealed class Ending(ConcurrentDictionary<string, (RunRecord Run, RunProgress Progress)> runs, string run, RunProgress progress, Activity? trace) : IDisposable
    {
        public void Dispose()
        {
            runs.TryRemove(run, out _);
            trace?.SetTag("holdfast.operations", progress.Done).SetTag("holdfast.bytes", progress.Bytes).Dispose();
        }
    }
}
