using System.Collections.Concurrent;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Publishes events about runs. Most runs of a daemon have nothing to do: they are not published, unless they took long enough to be
/// reported as running, or the run before failed.
/// </summary>
internal sealed class RunReporter(IStateDb state, EventLog events, TimeProvider time)
{
    private const int RunsRead = 20;
    private const int FindingsRead = 1000;
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(10);
    private readonly TimeProvider _time = time;
    private readonly EventLog _events = events;
    private readonly ConcurrentDictionary<RunReport, RunRecord> _running = [];

    /// <summary>Told of each run that begins.</summary>
    public Action<RunRecord>? Began { get; init; }

    /// <summary>Told of each run as it began, with its result.</summary>
    public Action<RunRecord, RunRecord>? Ended { get; init; }

    /// <summary>Names of the jobs with a run whose result is not published yet.</summary>
    public IReadOnlyCollection<string> RunningJobs() => [.. _running.Values.Select(run => run.Job)];

    /// <summary>Called when a run begins. After ten seconds it is published as running.</summary>
    public RunReport Begin(RunRecord run)
    {
        var report = new RunReport(this, run);
        _running[report] = run;
        Began?.Invoke(run);
        return report;
    }

    /// <summary>Called when a waiting run was approved.</summary>
    public void Approved(RunRecord run) => _events.Publish(RunEvents.Approved(run, _time.GetUtcNow()));

    private async ValueTask EndedAsync(RunRecord run, bool isPublished)
    {
        if (run.State == RunState.Refused && await IsAskedAsync(run)) return;
        // A run over a few names answers no question.
        var isWaiting = run.State == RunState.Succeeded && await Questions.AreOpenAsync(state, run, isOther: false, CancellationToken.None);
        // Nor does it copy files that failed before, unless it was about those.
        var lacksFiles = run is { State: RunState.Succeeded, WasFull: false } && await LacksFilesAsync(run);
        var recovered = run.State == RunState.Succeeded && !isWaiting && !lacksFiles && await FailedBeforeAsync(run);
        if (RunEvents.IsQuiet(run) && !recovered && !isPublished) return;
        if (RunEvents.Ended(run, recovered, isWaiting, lacksFiles) is { } happened) _events.Publish(happened);
    }

    private async ValueTask<bool> LacksFilesAsync(RunRecord run) =>
        (await state.Findings.OpenAsync(run.Job, FindingsRead, CancellationToken.None)).Any(open => open.Finding.Severity == Severity.Error && open.Finding.Store == run.Destination);

    // Further parts of a mass change are asked about with the next complete run.
    private async ValueTask<bool> IsAskedAsync(RunRecord run)
    {
        if (await Questions.IsRepeatedAsync(state, run, CancellationToken.None)) return true;
        return !run.WasFull && await Questions.AreOpenAsync(state, run, isOther: true, CancellationToken.None);
    }

    private async ValueTask<bool> FailedBeforeAsync(RunRecord run)
    {
        var before = (await state.Runs.ListAsync(run.Job, RunsRead, CancellationToken.None))
            .FirstOrDefault(old => old.Id != run.Id && old.Destination == run.Destination && old.Started <= run.Started && !old.IsPlanOnly && old.State is not (RunState.Running or RunState.Cancelled));
        return before?.State is RunState.Failed or RunState.Partial or RunState.Refused;
    }

    /// <summary>The events of one run.</summary>
    internal sealed class RunReport
    {
        private readonly RunReporter _reporter;
        private readonly ITimer _timer;
        private bool _isPublished;

        internal RunReport(RunReporter reporter, RunRecord run)
        {
            _reporter = reporter;
            _timer = reporter._time.CreateTimer(_ =>
            {
                _isPublished = true;
                reporter._events.Publish(RunEvents.Started(run, reporter._time.GetUtcNow()));
            }, null, Long, Timeout.InfiniteTimeSpan);
        }

        /// <summary>Called once, when the run has ended.</summary>
        public async ValueTask EndAsync(RunRecord ended)
        {
            await _timer.DisposeAsync();
            try { await _reporter.EndedAsync(ended, _isPublished); }
            finally
            {
                if (_reporter._running.TryRemove(this, out var begun)) _reporter.Ended?.Invoke(begun, ended);
            }
        }
    }
}
