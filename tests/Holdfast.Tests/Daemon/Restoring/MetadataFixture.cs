using System.Diagnostics;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Restoring;

/// <summary>A directory <c>data</c>, its backup in a store that keeps no metadata but times, and restores from it.</summary>
internal sealed class MetadataFixture : IAsyncDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();
    private IStore _backup;
    private int _runs;

    /// <param name="isLocal">Whether the backup is the directory <c>backup</c> instead.</param>
    /// <param name="backup">Another store for the backup.</param>
    public MetadataFixture(bool isLocal = false, IStore? backup = null)
    {
        _directory.Make("data");
        var poor = new Fidelity { MtimeGrain = 1, CaseSensitive = true };
        _backup = backup
            ?? (isLocal ? Open("backup") : new MemoryStore("backup", new MemoryDisk(_directory.Path, _time), poor));
        State = SqliteStateDb.Open(_directory.Make("state"));
    }

    public SqliteStateDb State { get; private set; }

    /// <summary>The kind of job that runs are recorded with.</summary>
    public string Kind { get; init; } = "backup";

    /// <summary>The names of users and groups on the machine that runs next.</summary>
    public Dictionary<int, string> Accounts { get; } = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public string Place(string path) => Path.Combine(_directory.Path, path);

    /// <summary>Runs shell commands in a directory, and returns their output.</summary>
    public string Shell(string directory, string commands)
    {
        var start = new ProcessStartInfo("sh", ["-ec", commands])
        {
            WorkingDirectory = Place(directory),
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output.TrimEnd('\n');
    }

    /// <summary>What rsync would change to make a directory like <c>data</c>.</summary>
    public string Differences(string directory) =>
        Shell(".", $"rsync -aHAXni --checksum --delete --exclude .holdfast data/ {directory}/");

    public async Task<RunRecord> BackUpAsync(RunState expected = RunState.Succeeded)
    {
        await using var source = Open("data", isWritable: false);
        _time.Advance(TimeSpan.FromMinutes(1));
        var common = Fidelity.Common(source.Facts.Fidelity, _backup.Facts.Fidelity);
        var request = new RunRequest
        {
            Run = new RunRecord
            {
                Id = NextId(),
                Job = "job",
                Kind = Kind,
                Source = "data",
                Destination = "backup",
                Started = _time.GetUtcNow(),
            },
            Source = source,
            Destination = _backup,
            Before = await StoresBefore.ReadAsync(State.Stores, Cancellation),
            Planner = new MirrorPlanner(new MirrorRules { IsBackup = true }, common),
            Guards = new GuardRules { MaxDelete = MassLimit.None, MaxOverwrite = MassLimit.None },
            DetectsRenames = true,
            KeepsVersions = true,
            HasCatalog = true,
            Installation = _backup is LocalStore or MemoryStore ? null : new Installation("id", "machine"),
        };
        var run = await new SyncEngine(State, _time).RunAsync(request, Cancellation);
        Assert.Equal(expected, run.State);
        return run;
    }

    /// <summary>Restores into a directory.</summary>
    /// <returns>The findings that make the exit code 1, as <c>CODE:PATH</c>.</returns>
    public async Task<string[]> RestoreAsync(string directory, RestoreRequest? request = null)
    {
        await using var target = Open(directory);
        _time.Advance(TimeSpan.FromMinutes(1));
        var before = await StoresBefore.ReadAsync(State.Stores, Cancellation);
        request = (request ?? new RestoreRequest()) with { Store = "backup", IsNewPlace = true };
        var restore = new SnapshotRestore(State, State, NextId, _time);
        var result = await restore.RunAsync(request, _backup, target, before, planOnly: false, null, Cancellation);
        Assert.Equal(0, result.Run.Tally.Failed);
        var warnings = result.Left.Where(finding => finding.Severity > Severity.Info);
        return [.. warnings.Select(finding => $"{finding.Code}:{finding.Path}").Order(StringComparer.Ordinal)];
    }

    /// <summary>Leaves the mark of a restore that began before anything in a directory was created.</summary>
    public async Task MarkAsync(string directory)
    {
        await using var target = Open(directory);
        await new RestoreMark(TreePath.Root, "restore", DateTimeOffset.UnixEpoch.AddDays(1)).WriteAsync(
            target,
            Cancellation
        );
    }

    /// <summary>Replaces the state by what the catalog of the backup tells.</summary>
    public async Task LoseStateAsync()
    {
        await State.DisposeAsync();
        State = SqliteStateDb.Open(_directory.Make($"state-{NextId()}"));
        await using var opened = _backup is LocalStore ? Open("backup") : null;
        Assert.Empty(await new CatalogKeeper(State, _time).ReadAllAsync(opened ?? _backup, Cancellation));
    }

    /// <summary>Goes on with an empty store.</summary>
    public async Task ReplaceBackupAsync()
    {
        await _backup.DisposeAsync();
        await State.Stores.ForgetAsync("backup", Cancellation);
        _backup = new MemoryStore("backup", new MemoryDisk(Place("second"), _time), _backup.Facts.Fidelity);
    }

    /// <summary>Changes the current records.</summary>
    public async Task RewriteAsync(RunRecord run, Func<BaselineEntry, BaselineEntry> change)
    {
        var pair = (await State.Baselines.FindPairAsync("job", _backup.Facts.Uuid, Cancellation))!;
        var changes = await State
            .Baselines.ReadAsync(pair, Scope.All, Cancellation)
            .Select(row => new BaselineChange(row.Path, row.IsDirectory, change(row)))
            .ToListAsync(Cancellation);
        await State.Runs.CommitAsync(run.Id, pair, [], changes, Cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await State.DisposeAsync();
        await _backup.DisposeAsync();
        if (Ownership.CurrentUser == 0)
            Shell(".", @"find . \( -type f -o -type d \) -exec chattr -ia {} +");
        _directory.Dispose();
    }

    private string NextId() => $"run-{++_runs:d4}";

    private LocalStore Open(string name, bool isWritable = true) =>
        LocalStore.Open(
            name,
            Directory.CreateDirectory(Place(name)).FullName,
            new LocalStoreOptions { Writable = isWritable, Accounts = new Names(Accounts) }
        );

    private sealed class Names(Dictionary<int, string> names) : IAccounts
    {
        public int? UserId(string name) =>
            names.Where(one => one.Value == name).Select(one => (int?)one.Key).FirstOrDefault();

        public int? GroupId(string name) => UserId(name);

        public int? GroupOfUser(string name) => UserId(name);

        public string? UserName(int id) => names.GetValueOrDefault(id);

        public string? GroupName(int id) => UserName(id);
    }
}
