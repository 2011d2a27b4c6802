using System.Collections.Concurrent;
using System.Text.Json;
using Holdfast.Contracts;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Runs hooks, logs their output, and publishes an event for those that fail.</summary>
internal sealed class HookRunner(HoldfastConfig config, HookCaller caller, EventLog events, IFindings findings, ILog log, TimeProvider time)
{
    private const int MaxLogged = 2000;
    private static readonly TimeSpan TurnLength = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan MaxHookTime = TimeSpan.FromDays(1);
    private readonly HookTurns _turns = new(time);
    private readonly ConcurrentDictionary<string, bool> _succeeded = new(StringComparer.Ordinal);

    /// <summary>Whether a job has hooks that are called before its runs.</summary>
    public bool HasBefore(JobConfig job) => Of("before", job.Name).Any();

    /// <summary>Whether a job has hooks that are called once for destinations that start together.</summary>
    public bool HasShared(JobConfig job) => Of("before", job.Name).Concat(Of("after", job.Name)).Any(hook => hook.Once);

    /// <summary>Makes a run with its hooks in its turn, see <see cref="HookTurns"/>.</summary>
    public Task<T> InTurnAsync<T>(JobConfig job, object owner, Func<Task<T>> run, CancellationToken cancellation)
    {
        var seconds = Math.Min(Of("before", job.Name).Sum(hook => hook.Timeout.TotalSeconds), MaxHookTime.TotalSeconds);
        return _turns.RunAsync(job.Name, owner, TurnLength + TimeSpan.FromSeconds(seconds), run, cancellation);
    }

    /// <summary>Calls the hooks before a run: all, or those with or without <see cref="HookConfig.Once"/>.</summary>
    /// <returns>The errors of hooks that are not required, for the message of the run; null when there were none.</returns>
    /// <exception cref="JobException">A required hook failed.</exception>
    public async Task<string?> BeforeAsync(JobConfig job, RunRecord run, CancellationToken cancellation, bool? once = null)
    {
        string? problems = null;
        foreach (var hook in Of("before", job.Name).Where(hook => once is null || hook.Once == once))
        {
            var result = await CallAsync(hook, OfRun("before", run), job.Name, run, cancellation);
            if (!result.Succeeded && hook.Required) throw new JobException($"required hook {hook.Name} failed: {result.Result}");
            if (!result.Succeeded) problems = RunResults.Join(problems, $"hook {hook.Name} (before) failed: {result.Result}");
        }
        return problems;
    }

    /// <summary>Calls the hooks after a run, even if it was cancelled.</summary>
    /// <returns>The errors of hooks, for the message of the run; null when there were none.</returns>
    public async Task<string?> AfterAsync(JobConfig job, RunRecord run, bool? once = null)
    {
        var problems = new List<string>();
        // It undoes what was done before the run: it is called whatever became of the run.
        foreach (var hook in Of("after", job.Name).Where(hook => once is null || hook.Once == once))
            if (await CallAsync(hook, OfRun("after", run), job.Name, run, CancellationToken.None) is { Succeeded: false } result) problems.Add($"hook {hook.Name} (after) failed: {result.Result}");
        return problems.Count == 0 ? null : string.Join("; ", problems);
    }

    /// <summary>Calls the hooks after runs whose process has ended. What their hooks did before them is not undone yet.</summary>
    public async Task AfterInterruptedAsync(IEnumerable<RunRecord> runs)
    {
        foreach (var ofJob in runs.Where(run => run.Trigger != RunTrigger.Plan).GroupBy(run => run.Job, StringComparer.Ordinal))
        {
            if (config.FindJob(ofJob.Key) is not { } job || !HasBefore(job)) continue;
            foreach (var run in ofJob) await AfterAsync(job, run, once: false);
            await AfterAsync(job, ofJob.First(), once: true);
        }
    }

    /// <summary>Calls the hooks of an event. Events about hooks call none: they would call each other for ever.</summary>
    public async Task OnAsync(EventRecord happened, CancellationToken cancellation)
    {
        if (happened.Name is EventNames.HookFailed or EventNames.HookCompleted) return;
        foreach (var hook in config.Hooks.Where(hook => hook.On.Contains(happened.Name) && (hook.Jobs.Count == 0 || (happened.Job is { } job && hook.Jobs.Contains(job)))))
            await CallAsync(hook, OfEvent(happened), happened.Job, null, cancellation);
    }

    /// <summary>Names of hooks that make a new set of files.</summary>
    public IReadOnlyList<string> Exporting => [.. config.Hooks.Where(hook => hook.On.Contains(HookConfig.Stale)).Select(hook => hook.Name)];

    /// <summary>Calls a hook that makes a new set of files.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="job">The job that distributes them.</param>
    /// <param name="share">Name of the share.</param>
    /// <param name="cancellation">Ends the hook.</param>
    /// <returns>Why it failed; null when it did not.</returns>
    public async Task<string?> ExportAsync(string name, string job, string share, CancellationToken cancellation)
    {
        if (config.Hooks.FirstOrDefault(hook => hook.Name == name && hook.On.Contains(HookConfig.Stale)) is not { } hook) return $"this node has no hook {name} with 'on: {HookConfig.Stale}'";
        var facts = new Dictionary<string, string>(StringComparer.Ordinal) { ["HOLDFAST_JOB"] = job, ["HOLDFAST_SHARE"] = share };
        var result = await CallAsync(hook, new HookCall(HookConfig.Stale, facts, PlainJson.Line(json =>
        {
            json.WriteStartObject();
            json.WriteNumber("version", 1);
            json.WriteString("on", HookConfig.Stale);
            json.WriteString("job", job);
            json.WriteString("share", share);
            json.WriteEndObject();
        })), job, null, cancellation);
        return result.Succeeded ? null : $"hook {name} failed: {result.Result}";
    }

    /// <summary>Whether any hook waits for events.</summary>
    public bool HasEvents => config.Hooks.Any(hook => hook.On.Any(on => on is not ("before" or "after" or HookConfig.Stale)));

    private IEnumerable<HookConfig> Of(string on, string job) => config.Hooks.Where(hook => hook.On.Contains(on) && (hook.Jobs.Count == 0 || hook.Jobs.Contains(job)));

    private async Task<HookResult> CallAsync(HookConfig hook, HookCall call, string? job, RunRecord? run, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        var result = await caller.CallAsync(hook, call, cancellation);
        var seconds = Math.Round(time.GetElapsedTime(began).TotalSeconds, 3);
        var output = result.Output.Length > MaxLogged ? result.Output[..MaxLogged] + "…" : result.Output;
        log.Write(result.Succeeded ? LogLevel.Info : LogLevel.Warning, "hooks", $"{hook.Name} {result.Result}", ("on", call.On), ("job", job), ("run", run?.Id), ("seconds", seconds), ("said", output));
        await ReportAsync(hook, call, job, run, result, seconds);
        return result;
    }

    // A hook that keeps failing causes one event, and another one when it works again.
    private async Task ReportAsync(HookConfig hook, HookCall call, string? job, RunRecord? run, HookResult result, double seconds)
    {
        var now = time.GetUtcNow();
        var data = new HookData(hook.Name, call.On, hook.Required, result.ExitCode, result.Result, seconds);
        var subject = $"{hook.Name}|{call.On}|{job}";
        var message = $"hook {hook.Name} ({call.On}) {(result.Succeeded ? "works again" : $"failed: {result.Result}")}";
        var problem = result.Succeeded
            ? HealthProblem.None(ProblemCodes.HookFailed, subject, now)
            : new(ProblemCodes.HookFailed, subject, hook.Required ? Severity.Error : Severity.Warning, message, "see its output in: holdfast logs");
        var name = result.Succeeded ? EventNames.HookCompleted : EventNames.HookFailed;
        events.Report(problem, _ => EventRecords.Of(name, now, problem.Severity, message, data, EventJson.Default.HookData) with { Job = job, Run = run?.Id });
        if (result.Succeeded && _succeeded.GetValueOrDefault(subject)) return;
        var path = TreePath.From($"{call.On} {job}".TrimEnd());
        Finding[] seen = result.Succeeded ? [] : [new(problem.Code, problem.Severity, path, message, problem.Remedy) { Store = hook.Name }];
        try
        {
            await findings.ReplaceAsync(FindingOwners.Hooks, hook.Name, Scope.Of([new(path, false)]), seen, now, CancellationToken.None);
            _succeeded[subject] = result.Succeeded;
        }
        catch (StateException e)
        {
            // The remaining hooks must still be called: they undo what was done before the run.
            log.Error("hooks", "could not record the result of a hook", ("hook", hook.Name), ("error", e.Message));
        }
    }

    private static HookCall OfRun(string on, RunRecord run)
    {
        var state = run.State.ToString().ToLowerInvariant();
        var facts = new Dictionary<string, string>(StringComparer.Ordinal) { ["HOLDFAST_JOB"] = run.Job, ["HOLDFAST_RUN"] = run.Id, ["HOLDFAST_TARGET"] = run.Destination, ["HOLDFAST_SOURCE"] = run.Source ?? "", ["HOLDFAST_STATE"] = on == "before" ? "" : state };
        return new HookCall(on, facts, PlainJson.Line(json =>
        {
            json.WriteStartObject();
            json.WriteNumber("version", 1);
            json.WriteString("on", on);
            json.WriteString("job", run.Job);
            json.WriteString("run", run.Id);
            json.WriteString("kind", run.Kind);
            json.WriteString("source", run.Source);
            json.WriteString("target", run.Destination);
            json.WriteString("trigger", run.Trigger.ToString().ToLowerInvariant());
            json.WriteString("started", run.Started);
            if (on != "before")
            {
                json.WriteString("state", state);
                json.WriteString("message", run.Message);
                json.WriteNumber("done", run.Tally.Done);
                json.WriteNumber("failed", run.Tally.Failed);
                json.WriteNumber("bytes", run.Tally.BytesDone);
            }
            json.WriteEndObject();
        }));
    }

    private static HookCall OfEvent(EventRecord happened)
    {
        var facts = new Dictionary<string, string>(StringComparer.Ordinal) { ["HOLDFAST_JOB"] = happened.Job ?? "", ["HOLDFAST_RUN"] = happened.Run ?? "", ["HOLDFAST_STORE"] = happened.Store ?? "", ["HOLDFAST_SEVERITY"] = happened.Severity };
        return new HookCall(happened.Name, facts, PlainJson.Line(JsonSerializer.SerializeToElement(happened, EventJson.Default.EventRecord)));
    }
}
