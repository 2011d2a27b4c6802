using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Stores.S3;

namespace Holdfast.Tests.Daemon.Jobs.Running;

/// <summary>Two machines do one job in turn. Each has a state of its own; all they share is the destination.</summary>
[Trait("row", "C1")]
[Trait("lane", "slow")]
public sealed class DividedRunTests : IAsyncDisposable
{
    private const int Parts = 3;
    private readonly TempDirectory _place = TempDirectory.InMemory();
    private readonly TestTime _time = new(DateTimeOffset.UtcNow);
    private readonly S3Fixture _server = new();
    private readonly List<SqliteStateDb> _states = [];
    private readonly Machine _first;
    private readonly Machine _second;
    private long _number;
    private int _given;

    public DividedRunTests()
    {
        foreach (var name in new[] { "data", "copy" }) _place.Make(name);
        (_first, _second) = (Add("first"), Add("second"));
        for (var i = 0; i < 60; i++) Write(i, "1");
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var state in _states) await state.DisposeAsync();
        _place.Dispose();
    }

    [Theory]
    [InlineData("copy")]
    [InlineData("cloud")]
    public async Task Either_machine_continues_with_the_files_of_the_other(string destination)
    {
        Assert.Equal(60, (await RunAsync(_first, destination)).Tally.Creates);
        // With 15 directories; the four above them are in each part.
        Assert.Equal(60 + 15 + (4 * Parts), await CountEntriesAsync(_first, destination));
        Assert.Equal(0, (await RunAsync(_second, destination)).Tally.Touching);

        // Files that it did not copy itself are replaced and deleted, because the other machine copied them.
        Write(7, "2");
        Delete(8);
        var changed = await RunAsync(_second, destination);
        Assert.Equal((1, destination == "cloud" ? 0 : 1), (changed.Tally.Replaces, changed.Tally.Removes));
        Write(7, "3");
        Delete(9);
        changed = await RunAsync(_first, destination);
        Assert.Equal((1, destination == "cloud" ? 0 : 1), (changed.Tally.Replaces, changed.Tally.Removes));
        AssertCopied(destination);
    }

    [Theory]
    [InlineData("copy", 40)]
    [InlineData("copy", 150)]
    [InlineData("copy", 400)]
    [InlineData("cloud", 10)]
    [InlineData("cloud", 40)]
    public async Task What_a_machine_had_copied_when_it_lost_its_part_is_kept_current_by_the_next(string destination, int changes)
    {
        _first.ChangesLeft = changes;
        Assert.NotEqual(RunState.Succeeded, (await RunAsync(_first, destination)).State);
        var lost = Assert.Single(await _first.State.Views.RunsAsync(new RunQuery(null, RunState.Cancelled, null, 10), Cancellation));
        Assert.StartsWith("the lease of the part ended", lost.Message, StringComparison.Ordinal);
        for (var i = 0; i < 60; i += 2) Write(i, "2");
        for (var i = 1; i < 60; i += 8) Delete(i);

        Assert.Equal(RunState.Succeeded, (await RunAsync(_second, destination)).State);
        AssertCopied(destination);
        _first.ChangesLeft = int.MaxValue;
        Assert.Equal(0, (await RunAsync(_first, destination)).Tally.Touching);
    }

    [Theory]
    [InlineData("copy")]
    [InlineData("cloud")]
    public async Task A_destination_keeps_its_parts_when_another_number_is_configured(string destination)
    {
        await RunAsync(_first, destination);
        // Machines get their new configurations at different times.
        foreach (var (machine, parts, number) in new[] { (_second, 1, 11), (_first, Parts + 5, 12), (_first, 1, 13), (_second, 2, 14) })
        {
            Write(number, "2");
            Delete(number + 10);
            var run = await RunAsync(machine, destination, job => job with { Parts = parts });
            Assert.Equal((RunState.Succeeded, 0, 1, destination == "cloud" ? 0 : 1), (run.State, run.Tally.Creates, run.Tally.Replaces, run.Tally.Removes));
            AssertCopied(destination);
        }
        // Versions from before the changes are still found.
        await using var store = await OpenerOf(_first, _first.Config).OpenAsync(destination, null, writable: false, Cancellation);
        await new CatalogKeeper(_first.State, _time).ReadAllAsync(store, Cancellation);
        var versions = await _first.State.Versions.OfStoreAsync(store.Facts.Uuid, Cancellation).Select(version => version.Path.ToString()).ToListAsync(Cancellation);
        Assert.All([11, 12, 13, 14], number => Assert.Contains(Path.GetRelativePath(In("data"), PathOf(number)), versions));
    }

    [Fact]
    public async Task A_destination_that_was_written_as_a_whole_is_not_divided()
    {
        var whole = await RunAsync(_first, "copy", job => job with { Parts = 1 });
        Assert.True(whole.State == RunState.Succeeded, whole.Message);
        var refused = await RunAsync(_first, "copy");
        Assert.Equal(RunState.Failed, refused.State);
        Assert.Contains("rename its directory .holdfast", refused.Message, StringComparison.Ordinal);
        Directory.Delete(In("copy/.holdfast"), recursive: true);
        // Equal files are not copied again.
        var divided = await RunAsync(_first, "copy");
        Assert.Equal((RunState.Succeeded, null, 0, 0), (divided.State, divided.State == RunState.Succeeded ? null : divided.Message, divided.Tally.Creates, divided.Tally.Replaces));
    }

    [Fact]
    public async Task Changes_that_parts_ask_about_are_one_question_of_the_job()
    {
        await RunAsync(_first, "copy");
        Write(1, "2");
        for (var i = 20; i < 60; i++) Delete(i);
        var asking = await RunAsync(_first, "copy", Guarded);
        Assert.Equal(RunState.Refused, asking.State);
        Assert.StartsWith("max-delete: ", asking.Message, StringComparison.Ordinal);
        Assert.Equal("1: 2", await File.ReadAllTextAsync(PathOf(1).Replace("/data/", "/copy/", StringComparison.Ordinal), Cancellation));
        // The next run repeats the question instead of asking another one.
        var repeated = await RunAsync(_first, "copy", Guarded);
        Assert.Equal((asking.PlanDigest, asking.Message), (repeated.PlanDigest, repeated.Message));
        var waiting = await Questions.OfPartsAsync(_first.State, repeated, Cancellation);
        Assert.Equal(Parts, waiting.Count);

        var runner = RunnerOf(_first, "copy", Guarded);
        Assert.Equal(RunState.Succeeded, (await runner.ApproveAsync(null, await runner.WaitingAsync(waiting[0].Id, null, Cancellation), null, Cancellation)).State);
        Assert.Equal(Parts - 1, (await Questions.OfPartsAsync(_first.State, repeated, Cancellation)).Count);
        Assert.Equal(RunState.Succeeded, (await runner.ApproveAsync(null, await runner.WaitingAsync(repeated.Id, repeated.PlanDigest, Cancellation), null, Cancellation)).State);
        AssertCopied("copy");
        Assert.Empty(await Questions.OpenAsync(_first.State, "nightly", "copy", Cancellation));

        static JobConfig Guarded(JobConfig job) => job with { Guards = new GuardRules { MaxDelete = new MassLimit(5, null) } };
    }

    [Fact]
    public async Task A_source_without_files_is_reported_until_it_has_some()
    {
        Directory.Delete(In("data"), recursive: true);
        Directory.CreateDirectory(In("data/d1/e1"));
        await RunAsync(_first, "copy");
        var (job, finding, _) = Assert.Single(await _first.State.Findings.OpenAsync(null, 10, Cancellation));
        Assert.Equal(("nightly", "empty-source", Severity.Warning), (job, finding.Code, finding.Severity));
        // Most parts have no files then either.
        Write(1, "1");
        await RunAsync(_first, "copy");
        Assert.Empty(await _first.State.Findings.OpenAsync(null, 10, Cancellation));
    }

    [Fact]
    public async Task What_a_machine_found_in_a_part_is_over_when_another_one_has_done_it()
    {
        await RunAsync(_first, "copy");
        var finding = new Finding("failed", Severity.Error, TreePath.From("d1/e1/f1"), "cannot be read") { Store = "copy" };
        await _first.State.Findings.ReplaceAsync($"nightly.2-of-{Parts}", "copy", Scope.All, [finding], _time.GetUtcNow(), Cancellation);
        _given = Parts;
        await RunAsync(_first, "copy");
        Assert.Single(await _first.State.Findings.OpenAsync(null, 10, Cancellation));

        _given = 0;
        await RunAsync(_second, "copy");
        _given = Parts;
        await RunAsync(_first, "copy");
        Assert.Empty(await _first.State.Findings.OpenAsync(null, 10, Cancellation));
    }

    private async Task<RunRecord> RunAsync(Machine machine, string destination, Func<JobConfig, JobConfig>? change = null)
    {
        _time.Advance(TimeSpan.FromMinutes(1));
        return Assert.Single(await RunnerOf(machine, destination, change).RunAsync("nightly", RunTrigger.Command, Scope.All, planOnly: false, null, Cancellation));
    }

    private JobRunner RunnerOf(Machine machine, string destination, Func<JobConfig, JobConfig>? change)
    {
        var job = new JobConfig
        {
            Name = "nightly",
            Kind = destination == "cloud" ? JobKind.Backup : JobKind.Mirror,
            From = "data",
            To = [destination],
            Parts = Parts,
            Extraneous = ExtraneousRule.Delete,
            Batch = 4,
            Guards = new GuardRules { MaxOverwrite = new MassLimit(null, null), MaxDelete = new MassLimit(null, null) },
        };
        var config = machine.Config with { Jobs = [change is null ? job : change(job)] };
        var options = new RunnerOptions { OpenLeases = divided => new Leases(this, divided), Clock = machine };
        return new JobRunner(config, machine.State, OpenerOf(machine, config), new JobRequests(config, new SystemAccounts(), _time, new Installation(machine.Name, machine.Name)), new RunIds(_time), new LiveRuns(), _time, options);
    }

    private async Task<long> CountEntriesAsync(Machine machine, string destination)
    {
        var job = new JobConfig { Name = "nightly", Kind = JobKind.Backup, From = "data", To = [destination], Parts = Parts };
        var health = await new JobHealthReader(machine.Config with { Jobs = [job] }, machine.State, new(_time, isLasting: false)).ReadAsync(job, [], wasLate: false, _time.GetUtcNow(), Cancellation);
        return Assert.Single(health.Destinations).Entries;
    }

    private StoreOpener OpenerOf(Machine machine, HoldfastConfig config) => new(config, _time, machine.Name)
    {
        Adjust = settings => settings.Kind == "s3" ? settings with { Network = _server.Options } : settings,
    };

    private void AssertCopied(string destination)
    {
        var expected = Directory.GetFiles(In("data"), "*", SearchOption.AllDirectories).ToDictionary(path => Path.GetRelativePath(In("data"), path), File.ReadAllText);
        var copied = destination == "cloud"
            ? _server.Server.Contents.Where(one => one.Key.StartsWith("lab/", StringComparison.Ordinal) && !one.Key.Contains(".holdfast/", StringComparison.Ordinal) && !one.Key.EndsWith('/')).ToDictionary(one => one.Key["lab/".Length..], one => Encoding.UTF8.GetString(one.Value))
            : Directory.GetFiles(In("copy"), "*", SearchOption.AllDirectories).Where(path => !path.Contains("/.holdfast/", StringComparison.Ordinal)).ToDictionary(path => Path.GetRelativePath(In("copy"), path), File.ReadAllText);
        // A backup keeps what was deleted.
        Assert.Equal(expected.OrderBy(one => one.Key, StringComparer.Ordinal), copied.Where(one => destination == "copy" || expected.ContainsKey(one.Key)).OrderBy(one => one.Key, StringComparer.Ordinal));
    }

    private void Write(int number, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(number))!);
        File.WriteAllText(PathOf(number), $"{number}: {content}");
        File.SetLastWriteTimeUtc(PathOf(number), _time.GetUtcNow().UtcDateTime);
    }

    private void Delete(int number) => File.Delete(PathOf(number));

    private string PathOf(int number) => In($"data/d{number % 3}/e{number % 5}/f{number}");

    private string In(string name) => Path.Combine(_place.Path, name);

    private Machine Add(string name)
    {
        var state = SqliteStateDb.Open(In(name));
        _states.Add(state);
        return new Machine(name, state, _time, new HoldfastConfig
        {
            File = In("holdfast.yaml"),
            StateDirectory = In(name),
            Stores = [.. new[] { "data", "copy" }.Select(store => new StoreConfig { Name = store, Kind = "local", Path = In(store) }), new StoreConfig { Name = "cloud", Kind = "s3", Network = new S3StoreOptions { Bucket = "bucket" } }],
            Jobs = [],
            TimeZone = TimeZoneInfo.Utc,
            LogKeep = TimeSpan.FromDays(30),
            Reports = new ReportsConfig(In("reports"), TimeSpan.FromDays(7)),
        });
    }

    /// <summary>A machine whose clock jumps after a number of changes, as if it had been stopped.</summary>
    private sealed class Machine(string name, SqliteStateDb state, TestTime time, HoldfastConfig config) : TimeProvider
    {
        private int _left = int.MaxValue;

        public string Name => name;

        public SqliteStateDb State => state;

        public HoldfastConfig Config => config;

        public int ChangesLeft
        {
            get => _left;
            set => _left = value;
        }

        public override long TimestampFrequency => time.TimestampFrequency;

        // It is looked at before each change.
        public override long GetTimestamp() => time.GetTimestamp() + (Interlocked.Decrement(ref _left) < 0 ? TimeSpan.FromHours(1).Ticks : 0);
    }

    /// <summary>Gives each part once, after those that were given already. A part that was lost is left to the other machine.</summary>
    private sealed class Leases(DividedRunTests test, DividedJob job) : IPartLeases
    {
        private int _next = test._given + 1;
        private int _done;

        public string Cluster => "lab";

        public ValueTask<PartAnswer> TakeAsync(TimeSpan? due, int? only, CancellationToken cancellation) => ValueTask.FromResult(
            only is null && _next > job.Parts ? new PartAnswer(null, 0, job.Parts - test._given - _done) : new PartAnswer(new PartLease(only ?? _next++, ++test._number, PartLease.Use), 0, 0));

        public ValueTask<PartLease?> ReportAsync(PartReport report, CancellationToken cancellation)
        {
            if (report.IsDone) _done++;
            return ValueTask.FromResult<PartLease?>(new PartLease(report.Part, report.Number, PartLease.Use));
        }
    }
}
