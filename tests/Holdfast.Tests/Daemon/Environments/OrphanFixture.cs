using System.Text.Json;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;
using Holdfast.Daemon;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Trees;

namespace Holdfast.Tests.Daemon.Environments;

/// <summary>Directories of users, a store for their backups, a source that says who exists, and a clock that is moved by days.</summary>
internal sealed class OrphanFixture : IDisposable
{
    /// <summary>A directory that has one of everything.</summary>
    public const string Home = """
        notes.txt mode=640 = remember
        notebooks/one.ipynb mode=600 = {}
        notebooks/empty/
        venv/bin/python mode=755 = #!/bin/sh
        link -> notes.txt
        twin => notes.txt
        noise random=300K:7
        hole size=1M = head
        """;

    private static readonly CancellationToken None = CancellationToken.None;
    private readonly TempDirectory _place = TempDirectory.InMemory();
    private readonly HoldfastConfig _config;
    private int _questions;

    public OrphanFixture(string words = "auto-clean: on", string otherJob = "")
    {
        _place.Make("users/zoe_at_example_com");
        _place.Make("attic");
        _place.Make("disk");
        File.WriteAllText(Path.Combine(_place.Make("shared"), "data"), "shared");
        _config = ConfigLoader.Load(new ConfigSources
        {
            File = "/etc/holdfast/holdfast.yaml",
            Text = $$"""
                stores:
                  users: { kind: local, path: {{Users}}, watch: false }
                  attic: { kind: local, path: {{Attic}}, watch: false }
                  disk: { kind: local, path: {{_place.Path}}/disk, watch: false }
                  shared: { kind: local, path: {{_place.Path}}/shared, watch: false }
                environments: { docker: { kind: docker }, portal: { kind: ai-lab } }
                jobs:
                  orphans: { kind: orphans, store: users, alive: [docker, portal], directory-names: ai-lab, protect: [default], to: attic, {{words}} }
                  {{otherJob}}
                """,
            StateDirectory = State,
            Paths = new SystemPathResolver(),
        }).Required;
        // Files are as old as the machine's clock says they are; this one is ahead of it.
        Time = new TestTime(new DateTimeOffset(DateTimeOffset.UtcNow.UtcDateTime.Date.AddDays(100).AddHours(3), TimeSpan.Zero));
    }

    public TestTime Time { get; }

    public string Users => Path.Combine(_place.Path, "users");

    public string Attic => Path.Combine(_place.Path, "attic");

    public string State => Path.Combine(_place.Path, "state");

    /// <summary>What the container runtime lists.</summary>
    public List<UserEnvironment> Environments { get; } = [new UserEnvironment { Name = "proxy", State = EnvironmentState.Running }];

    /// <summary>Whom the platform knows.</summary>
    public List<string> Known { get; } = ["zoe@example.com"];

    /// <summary>Why the platform's answer is not complete; null when it is.</summary>
    public string? Problem { get; set; }

    /// <summary>See <see cref="EnvironmentListing.Unended"/>.</summary>
    public string? Unended { get; set; }

    /// <summary>Told the number of each question, from 1, before it is answered.</summary>
    public Action<int>? Asked { get; set; }

    /// <summary>Changes how stores are opened.</summary>
    public Func<StoreSettings, StoreSettings>? Adjust { get; set; }

    public void MakeHome(string name) => TreeBuilder.Build(Directory.CreateDirectory(Path.Combine(Users, name)).FullName, Home);

    public string Snapshot(string directory) => TreeSnapshot.Of(directory);

    /// <summary>The copies of a directory in the backup.</summary>
    public string[] Copies(string name) => [.. Directory.GetDirectories(Attic, "orphaned_*").Select(copy => Path.Combine(copy, name)).Where(Directory.Exists).Order(StringComparer.Ordinal)];

    /// <summary>Runs the job once, as a process of its own would.</summary>
    public async Task<RunRecord> RunAsync(bool planOnly = false, CancellationToken cancellation = default)
    {
        await using var process = Open();
        return Assert.Single(await process.Services.Runner.RunAsync("orphans", RunTrigger.Schedule, Scope.All, planOnly, null, cancellation));
    }

    /// <summary>Runs the job once a day.</summary>
    /// <returns>The last run.</returns>
    public async Task<RunRecord> DaysAsync(int days)
    {
        RunRecord? last = null;
        for (var day = 0; day < days; day++)
        {
            last = await RunAsync();
            Time.Advance(TimeSpan.FromDays(1));
        }
        return last!;
    }

    public async Task<RunRecord> ApproveAsync(string run)
    {
        await using var process = Open();
        var runner = process.Services.Runner;
        return await runner.ApproveAsync(null, await runner.WaitingAsync(run, null, None), null, None);
    }

    public async Task<IReadOnlyList<Finding>> FindingsAsync()
    {
        await using var process = Open();
        return [.. (await process.Services.State.Findings.OpenAsync("orphans", 100, None)).Select(open => open.Finding)];
    }

    /// <summary>What is told of the directories that are next.</summary>
    public async Task<IReadOnlyDictionary<(string Store, string Path), DirectoryRemovalRow>> RemovalsAsync()
    {
        await using var process = Open();
        return await new RemovalReader(_config, process.Services.State, Time).ReadAsync(None);
    }

    public async Task<IReadOnlyList<StoredEvent>> EventsAsync(string name)
    {
        await using var process = Open();
        return await process.Services.State.Events.ReadAfterAsync(0, new EventFilter { Names = [name] }, 100, None);
    }

    public async Task<IReadOnlyList<Outcome>> OutcomesAsync(string run)
    {
        await using var process = Open();
        return await process.Services.State.Runs.OutcomesAsync(run, None).ToListAsync(None);
    }

    /// <summary>Runs a command.</summary>
    /// <returns>Its exit code, and what it said.</returns>
    public async Task<(int Code, string Text)> CommandAsync(string command, string[] args, params (string Name, string Value)[] options)
    {
        var sink = new Sink();
        await using var process = Open();
        var request = new ControlRequest { Command = command, Args = args, Options = options.ToDictionary(option => option.Name, option => option.Value) };
        try { return ((int)await process.Handler().HandleAsync(request, sink, None), string.Join('\n', sink.Lines)); }
        catch (Exception e) when (e is Holdfast.Daemon.Restoring.RestoreException or StoreException) { return (-1, e.Message); }
    }

    /// <summary>Restores as the dashboard does.</summary>
    /// <returns>Whether nothing was left out.</returns>
    public async Task<bool> RestoreAsync(Holdfast.Daemon.Restoring.RestoreRequest request, string to)
    {
        await using var process = Open();
        return (await Holdfast.Daemon.Api.RestoresApi.CopyAsync(process.Services, request, to, (_, _) => { }, None)).Ended.IsComplete;
    }

    public void Dispose() => _place.Dispose();

    // Ids of runs are made of the time.
    private HoldfastProcess Open()
    {
        Time.Advance(TimeSpan.FromSeconds(1));
        return HoldfastProcess.Open(_config, writes: true, null, Log.Silent, Time, new Random(0), adjust: Adjust, environments: AnswerAsync);
    }

    private Task<IReadOnlyList<EnvironmentListing>> AnswerAsync(IReadOnlyList<string>? names, CancellationToken cancellation)
    {
        Asked?.Invoke(++_questions);
        cancellation.ThrowIfCancellationRequested();
        return Task.FromResult<IReadOnlyList<EnvironmentListing>>(
            [new EnvironmentListing { Source = "docker", Environments = [.. Environments] }, new EnvironmentListing { Source = "portal", Users = [.. Known], Unended = Unended, Problem = Problem }]);
    }

    private sealed class Sink : IControlSink
    {
        public List<string> Lines { get; } = [];

        public ValueTask SendAsync(ControlEvent controlEvent, CancellationToken cancellation)
        {
            if (controlEvent.Text is { } text) Lines.Add(text);
            if (controlEvent.Data is { } data) Lines.Add(data.GetRawText());
            return ValueTask.CompletedTask;
        }

        public void Progress(JsonElement data)
        {
            // Not looked at.
        }
    }
}
