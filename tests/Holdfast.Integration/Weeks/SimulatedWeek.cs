using System.Diagnostics;
using System.Globalization;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Integration.Weeks;

/// <summary>What there is in a simulated week.</summary>
internal sealed record WeekPlan
{
    /// <summary>How many days it has.</summary>
    public int Days { get; init; } = 7;

    /// <summary>How many destinations there are.</summary>
    public int Destinations { get; init; } = 2;

    /// <summary>Whether the last destination is a place for removable disks.</summary>
    public bool IsLastRemovable { get; init; }

    /// <summary>Whether a second job copies a database that is written all the time.</summary>
    public bool HasDatabase { get; init; }

    /// <summary>The kind of the job.</summary>
    public string Kind { get; init; } = "backup";

    /// <summary>Further settings of the job, each after a comma.</summary>
    public string Settings { get; init; } = "";

    /// <summary>How many moments can be restored afterwards.</summary>
    public int Moments { get; init; }
}

/// <summary>People and programs work for a week beside a daemon that copies a source to several destinations. The seed decides what happens.</summary>
internal sealed class SimulatedWeek : IAsyncDisposable
{
    private const int LastEvents = 20, LastLines = 20, EntriesPerRun = 10;
    private static readonly string[] Names = ["disk", "server", "cloud"];
    private static readonly DateTimeOffset Monday = new(2026, 1, 5, 0, 0, 0, TimeSpan.Zero);
    private readonly WeekPlan _plan;
    private readonly int _seed;
    private readonly Random _chance;
    private readonly TempDirectory _directory = TempDirectory.InMemory();
    private readonly TestTime _time = new(Monday);
    private readonly RingSink _log = new();
    private readonly DaemonSetup _setup;
    private readonly Checks _checks;
    private readonly List<Actor> _actors = [];
    private readonly List<string> _events = [];
    private readonly SimulatedDisk[] _restored;
    private readonly LiveDatabase? _database;
    private SimulatedDaemon? _daemon;
    private string _state;
    private int _starts;

    /// <param name="seed">Decides what happens.</param>
    /// <param name="plan">What there is.</param>
    public SimulatedWeek(int seed, WeekPlan? plan = null)
    {
        _plan = plan ??= new WeekPlan();
        (_seed, _chance) = (seed, new Random(seed));
        Source = new SimulatedDisk("source", _time);
        Destinations = [.. Names.Take(plan.Destinations).Select((name, i) => new SimulatedDisk(name, _time) { Settings = plan.IsLastRemovable && i == plan.Destinations - 1 ? ", removable: true" : "" })];
        _restored = [.. Enumerable.Range(1, plan.Moments).Select(number => new SimulatedDisk($"restored-{number}", _time))];
        World = new World(Source, _time);
        World.Save("readme", new SavedFile("welcome", 0b110_100_100, 0, 0));
        _checks = new Checks(World, Source, Destinations, _time) { IsMirror = plan.Kind == "mirror" };
        var job = $"  work: {{ kind: {plan.Kind}, from: source, to: [{string.Join(", ", Destinations.Select(disk => disk.Name))}], watch: true{plan.Settings} }}\n";
        if (plan.HasDatabase) _database = new LiveDatabase(_directory.Path, _time);
        SimulatedDisk[] more = _database is null ? _restored : [.. _restored, _database.Destination];
        _setup = new DaemonSetup(_database?.Store ?? "", job + _database?.Job, [Source, .. Destinations, .. more], () => World.Changes.Count, _log, _time);
        _state = $"{_directory.Path}/state";
        Start();
        _actors.AddRange([new Author(World, 1000, _chance, Monday), new Author(World, 1001, _chance, Monday)]);
    }

    public World World { get; }

    public SimulatedDisk Source { get; }

    public IReadOnlyList<SimulatedDisk> Destinations { get; }

    /// <summary>The daemon.</summary>
    /// <exception cref="InvalidOperationException">It is off.</exception>
    public SimulatedDaemon Daemon => _daemon ?? throw new InvalidOperationException("the daemon is off");

    /// <summary>Whether the daemon is off, or will be killed.</summary>
    public bool IsEnding { get; private set; }

    /// <summary>Lets something more happen in this week.</summary>
    public SimulatedWeek With(Func<World, Random, DateTimeOffset, Actor> actor)
    {
        _actors.Add(actor(World, _chance, Monday));
        return this;
    }

    /// <summary>Lets the week pass, and compares everything with what is true after each event.</summary>
    /// <returns>What happened, in a line.</returns>
    public async Task<string> RunAsync()
    {
        var clock = Stopwatch.StartNew();
        while (_actors.MinBy(actor => actor.Next) is { } actor && actor.Next < Monday.AddDays(_plan.Days))
        {
            await AdvanceAsync(actor.Next);
            Note(await actor.ActAsync(actor.Next));
            if (_actors.Min(next => next.Next) < _time.GetUtcNow() + Checks.Delay) continue;
            await AdvanceAsync(_time.GetUtcNow() + Checks.Delay);
            if (_daemon is null || await _daemon.StatusAsync() is not { } status) continue;
            Report([.. _checks.Run(status), .. _database?.Check() ?? []], [.. status.Findings.Select(finding => $"{finding.Severity} {finding.Code} {finding.Store}:{finding.Path}: {finding.Message}")]);
        }
        if (IsEnding) await RestartAsync();
        Assert.True(_database is null || _database.Copies >= _plan.Days, $"only {_database?.Copies} copies of the database were made");
        return $"{_events.Count} events, {await Daemon.CountRunsAsync()} runs in {clock.Elapsed.TotalSeconds:f1} s (HOLDFAST_SEED={_seed})";
    }

    /// <summary>Stops the daemon.</summary>
    public async Task StopAsync()
    {
        IsEnding = true;
        await Daemon.DisposeAsync();
        _daemon = null;
    }

    /// <summary>Lets the daemon be killed when it has used the disks a few more times.</summary>
    public void KillAfter(int calls)
    {
        IsEnding = true;
        Daemon.KillAfter(calls);
    }

    /// <summary>Starts the daemon again. One that was to be killed, and has done too little for that, is killed now.</summary>
    public async Task RestartAsync()
    {
        if (_daemon is not null) await KillAsync();
        IsEnding = false;
        Start();
    }

    /// <summary>Moments by chance. Just before a change everything older was saved, unless one change followed the other.</summary>
    public IEnumerable<DateTimeOffset> SomeMoments()
    {
        var quiet = World.Changes.Zip(World.Changes.Skip(1)).Where(pair => pair.Second - pair.First > 2 * Checks.Delay).Select(pair => pair.Second - Checks.Delay).ToArray();
        return _restored.Select(_ => quiet[_chance.Next(quiet.Length)]);
    }

    /// <summary>The last moments of the days, as far as nothing changed shortly before.</summary>
    public IEnumerable<DateTimeOffset> EndsOfDays() =>
        Enumerable.Range(1, _plan.Days).Select(day => Monday.AddDays(day).AddSeconds(-1)).Where(end => !World.Changes.Exists(change => change <= end && change > end - Checks.Delay));

    /// <summary>Restores moments of the week from the first destination.</summary>
    public async Task RestoreAsync(IEnumerable<DateTimeOffset> moments)
    {
        var restores = new Restores(World, Daemon);
        foreach (var (moment, restored) in moments.Zip(_restored)) Report(await restores.CompareAsync(Destinations[0], moment, restored));
    }

    /// <summary>Checks that work and space are in proportion to what changed.</summary>
    public async Task CheckEffortAsync()
    {
        // Each hour has a full scan, one removal of old versions and further attempts after errors.
        var (hours, changes, runs) = (_plan.Days * 24, World.Changes.Count, await Daemon.CountRunsAsync());
        if (runs > Destinations.Count * (changes + (3 * hours))) Report([$"{runs} runs for {changes} changes"]);
        var (reads, entries) = (Source.Faults.Count(StoreCall.OpenRead), Source.Faults.Count(StoreCall.ListEntry));
        // Destinations that are served at the same time read a file once, or twice if they compare it first.
        if (!Destinations.Append(Source).Any(disk => disk.HadTrouble) && reads > 2 * changes) Report([$"{reads} files were read in the source for {changes} changes"]);
        var most = Destinations.Count * ((hours * World.Paths.Count) + (runs * EntriesPerRun));
        if (entries > most) Report([$"{entries} entries of the source were listed by {runs} runs, instead of {most} at most"]);
        foreach (var disk in Destinations)
        {
            var writes = disk.Faults.Count(StoreCall.Stage);
            if (!disk.HadTrouble && writes > changes) Report([$"{writes} files were written to {disk.Name} for {changes} changes"]);
            if (disk.Disk.Used > World.Bytes) Report([$"{disk.Name} holds {disk.Disk.Used} bytes, but only {World.Bytes} were ever saved"]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_daemon is not null) await _daemon.DisposeAsync();
        _database?.Dispose();
        _directory.Dispose();
    }

    private void Start() => _daemon = new SimulatedDaemon(_state, _setup, _seed + _starts++);

    private async Task KillAsync()
    {
        var killed = Daemon;
        _daemon = null;
        _state = $"{_directory.Path}/state-{_starts}";
        await killed.KillAsync(_state);
        Note("the daemon is killed");
    }

    private async Task AdvanceAsync(DateTimeOffset to)
    {
        try { if (_daemon is not null && await _daemon.AdvanceAsync(to)) return; }
        catch (TimeoutException e) { Report([e.Message]); }
        if (_daemon is not null) await KillAsync();
        _time.Advance(to - _time.GetUtcNow());
    }

    private void Note(string text) => _events.Add(string.Create(CultureInfo.InvariantCulture, $"{_time.GetUtcNow():ddd HH:mm:ss} {text}"));

    private void Report(IReadOnlyList<string> wrong, IReadOnlyList<string>? findings = null)
    {
        if (wrong.Count == 0) return;
        Assert.Fail($"""
            HOLDFAST_SEED={_seed}, {_time.GetUtcNow():ddd HH:mm:ss}:
            {string.Join('\n', wrong)}

            What happened last:
            {string.Join('\n', _events.TakeLast(LastEvents))}

            What the status reports:
            {string.Join('\n', findings ?? [])}

            What the daemon logged last:
            {string.Join('\n', _log.Last(LastLines).Select(new TextLogFormat().Line))}
            """);
    }
}
