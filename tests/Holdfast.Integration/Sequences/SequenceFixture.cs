using System.Text.Json;
using Holdfast.Adapters.Files;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;
using Holdfast.Daemon;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Files;

namespace Holdfast.Integration.Sequences;

/// <summary>A source, a destination for each job, a disk that can be mounted in the source, a state and a clock: all fresh.</summary>
internal sealed class SequenceFixture : IDisposable
{
    private readonly string _place;
    private readonly string _state;
    private readonly string? _disk;
    private readonly HashSet<string> _mounts = new(StringComparer.Ordinal);
    private readonly HoldfastConfig _config;
    private readonly IReadOnlyList<JobRules> _jobs;
    private readonly FaultySystemCalls _calls;
    private CancellationTokenSource? _stop;
    private int _callsLeft;

    /// <summary>Makes everything.</summary>
    /// <param name="place">A directory for the stores, which is made.</param>
    /// <param name="state">A directory for the state, which is made.</param>
    /// <param name="disk">A directory on another file system, which is made; null when nothing can be mounted here.</param>
    /// <param name="jobs">The jobs.</param>
    public SequenceFixture(string place, string state, string? disk, IReadOnlyList<JobRules> jobs)
    {
        (_place, _state, _disk, _jobs) = (place, state, disk, jobs);
        foreach (var directory in new[] { place, state, disk, place + "/source" }.OfType<string>().Concat(jobs.Select(job => $"{place}/{job.Name}"))) Posix.Mkdir(Posix.Join(directory, default), Modes.O755);
        Clock = new Clock(place);
        _calls = new FaultySystemCalls { Clock = Clock.Shown, Each = _ => Called() };
        Source = new Tree(place + "/source", Clock);
        _config = ConfigLoader.Load(new ConfigSources
        {
            File = "/etc/holdfast/holdfast.yaml",
            Text = $$"""
                stores:
                  source: { kind: local, path: {{place}}/source, watch: false, mounts: include }
                {{string.Join('\n', jobs.Select(job => $"  {job.Name}: {{ kind: local, path: {place}/{job.Name}, watch: false }}"))}}
                jobs:
                {{string.Join('\n', jobs.Select(job => $"  {job.Name}: {{ {job.Words}, from: source, to: [{job.Name}], max-overwrite: none }}"))}}
                """,
            StateDirectory = state,
            Paths = new SystemPathResolver(),
        }).Required;
    }

    public Tree Source { get; }

    public Clock Clock { get; }

    public bool IsRoot => _disk is not null;

    /// <summary>Where the disk is mounted in the source; null when it is not.</summary>
    public string? Mounted { get; private set; }

    /// <summary>Whether a run may be interrupted: one that might or might not have seen the disk for the first time leaves open what is right.</summary>
    public bool MayInterrupt => Mounted is null || _mounts.Contains(Mounted);

    /// <summary>Where it was mounted at a run, and is not now.</summary>
    public IReadOnlySet<string> Away => _mounts.Where(path => path != Mounted).ToHashSet(StringComparer.Ordinal);

    /// <summary>What others saved in each destination, by its name, and that no job may touch.</summary>
    public Dictionary<string, string> Theirs { get; } = new(StringComparer.Ordinal);

    /// <summary>What others overwrote in a destination: no job can bring that back.</summary>
    public HashSet<string> Overwritten { get; } = new(StringComparer.Ordinal);

    public Tree Trash(JobRules job) => new($"{_place}/{job.Name}/.holdfast/trash", Clock);

    /// <summary>Others save a file in every destination.</summary>
    public void SaveThere(string path, string text)
    {
        foreach (var destination in _jobs.Select(Destination))
        {
            if (destination.Look(Tree.Parent(path)) is not { IsDirectory: true } || destination.Look(path) is { IsFile: false }) throw new IOException($"nothing can be saved at {path}");
        }
        // When a job first meets two files of equal size and date, it takes them for equal: nothing else is written at that time.
        Clock.Advance(TimeSpan.FromSeconds(1));
        foreach (var job in _jobs)
        {
            if (Destination(job).Look(path) is not null) Overwritten.Add(Destination(job).Read(path));
            Posix.RemoveTree(Destination(job).At(path));
            Destination(job).Write(path, text);
        }
        Clock.Advance(TimeSpan.FromSeconds(1));
        Theirs[path] = text;
    }

    public IEnumerable<Tree> Destinations => _jobs.Select(Destination);

    public Tree Destination(JobRules job) => new($"{_place}/{job.Name}", Clock);

    public void Mount(string path)
    {
        if (Mounted is not null || Source.Look(path) is not { IsDirectory: true }) throw new IOException($"nothing can be mounted at {path}");
        Posix.BindMount(Posix.Join(_disk!, default), Source.At(path));
        Mounted = path;
    }

    public void Unmount()
    {
        if (Mounted is not { } path) throw new IOException("nothing is mounted");
        Posix.Unmount(Source.At(path));
        Mounted = null;
    }

    /// <summary>Runs a job as a process of its own would, and approves what it asks, as a user would who knows what he did.</summary>
    /// <returns>How it ended, and what it did not do, a line each.</returns>
    public async Task<(RunRecord Run, IReadOnlyList<Outcome> NotDone)> RunAsync(JobRules job, CancellationToken cancellation)
    {
        Clock.Advance(TimeSpan.FromMinutes(1));
        // Below a disk that is away nothing is looked at.
        if (Mounted is not null && !Away.Any(disk => Tree.IsBelow(Mounted, disk))) _mounts.Add(Mounted);
        await using var process = HoldfastProcess.Open(_config, writes: true, null, Log.Silent, Clock, new Random(0), adjust: settings => settings with { Calls = _calls });
        var runner = process.Services.Runner;
        var run = Assert.Single(await runner.RunAsync(job.Name, RunTrigger.Command, Scope.All, planOnly: false, null, cancellation));
        if (run.State == RunState.Refused) run = await runner.ApproveAsync(null, await runner.WaitingAsync(run.Id, null, cancellation), null, cancellation);
        var notDone = new List<Outcome>();
        await foreach (var outcome in process.Services.State.Runs.OutcomesAsync(run.Id, cancellation))
            if (outcome.Kind != OutcomeKind.Done) notDone.Add(outcome);
        return (run, notDone);
    }

    /// <summary>Runs a job, and cancels it after so many calls into the kernel, unless it is done by then.</summary>
    public async Task InterruptAsync(JobRules job, int calls, CancellationToken cancellation)
    {
        if (!MayInterrupt) throw new InvalidOperationException("the disk was not seen before");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        (_stop, _callsLeft) = (stop, calls);
        try { await RunAsync(job, stop.Token); }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // That is what was asked for.
        }
        finally { _stop = null; }
    }

    private void Called()
    {
        if (_stop is { } stop && Interlocked.Decrement(ref _callsLeft) == 0) stop.Cancel();
    }

    /// <summary>Brings a destination back as it stood at a time.</summary>
    /// <returns>The directory it was brought back to, and what was said about it.</returns>
    public async Task<(Tree Tree, string Answer)> RestoreAsync(JobRules job, DateTimeOffset at, CancellationToken cancellation)
    {
        var (place, sink) = ($"{_place}/restored", new Sink());
        Posix.RemoveTree(Posix.Join(place, default));
        await using var process = HoldfastProcess.Open(_config, writes: true, null, Log.Silent, Clock, new Random(0), adjust: settings => settings with { Calls = _calls });
        var options = new Dictionary<string, string> { ["at"] = at.ToString("O"), ["to"] = place };
        var code = await process.Handler().HandleAsync(new ControlRequest { Command = CommandNames.Restore, Args = [$"{job.Name}:."], Options = options }, sink, cancellation);
        return (new Tree(place, Clock), $"(exit {code} {string.Join(' ', sink.Lines)})");
    }

    private sealed class Sink : IControlSink
    {
        public List<string> Lines { get; } = [];

        public ValueTask SendAsync(ControlEvent controlEvent, CancellationToken cancellation)
        {
            if (controlEvent.Text is { } text) Lines.Add(text);
            return ValueTask.CompletedTask;
        }

        public void Progress(JsonElement data)
        {
        }
    }

    public void Dispose()
    {
        if (Mounted is not null) Unmount();
        foreach (var directory in new[] { _place, _state, _disk }.OfType<string>()) Posix.RemoveTree(Posix.Join(directory, default));
    }
}
