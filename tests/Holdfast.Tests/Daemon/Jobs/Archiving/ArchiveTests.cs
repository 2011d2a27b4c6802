using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Kinds.Archive;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Jobs.Archiving;

/// <summary>Old files move to another store, and nothing is removed whose copy cannot be read.</summary>
[Trait("row", "C10")]
public sealed class ArchiveTests : IAsyncDisposable
{
    private readonly TempDirectory _place = TempDirectory.InMemory();

    // Files are created by the real clock: 32 days ago, for the job.
    private readonly TestTime _time = new(DateTimeOffset.UtcNow.AddDays(32));
    private readonly SqliteStateDb _state;
    private readonly RunIds _ids;
    private HoldfastConfig _config;

    public ArchiveTests()
    {
        _state = SqliteStateDb.Open(In("state"));
        _ids = new RunIds(_time);
        _config = new HoldfastConfig
        {
            File = In("holdfast.yaml"),
            StateDirectory = In("state"),
            Stores = [.. new[] { "games", "cold", "second" }.Select(name => new StoreConfig { Name = name, Kind = "local", Path = _place.Make(name) })],
            Jobs = [new JobConfig { Name = "old", Kind = JobKind.Archive, From = "games", To = ["cold"], MinAge = TimeSpan.FromDays(30) }],
            TimeZone = TimeZoneInfo.Utc,
            LogKeep = TimeSpan.FromDays(30),
            Reports = new ReportsConfig(In("reports"), TimeSpan.FromDays(7)),
        };
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private JobConfig Job
    {
        get => _config.Jobs[0];
        set => _config = _config with { Jobs = [value, .. _config.Jobs.Skip(1)] };
    }

    private string[] Games => [.. Directory.EnumerateFiles(In("games")).Select(path => Path.GetFileName(path)!).Order(StringComparer.Ordinal)];

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    [Fact]
    public async Task Old_files_are_archived_and_removed_and_others_stay()
    {
        Write("old", "the first words", days: 31);
        Write("new", "other words", days: 29);
        var run = await RunAsync();
        Assert.Equal(RunState.Succeeded, run.State);
        Assert.Equal(["new"], Games);
        Assert.Equal("the first words", await ReadAsync("cold", "old"));
        Assert.Null(await FindAsync("cold", "new"));
    }

    [Fact]
    public async Task What_was_archived_lately_is_known()
    {
        Write("old", "the first words", days: 31);
        var before = _time.GetUtcNow();
        await RunAsync();
        Assert.Equal([(TreePath.From("old"), 15L)], await RemovalRuns.ListAsync(_state, "games", before, Cancellation).ToArrayAsync(Cancellation));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Empty(await RemovalRuns.ListAsync(_state, "games", _time.GetUtcNow(), Cancellation).ToArrayAsync(Cancellation));
    }

    [Fact]
    public async Task A_plan_tells_what_would_go_and_changes_nothing()
    {
        Write("old", new string('x', 1000), days: 31);
        var planned = Assert.Single(await Runner().RunAsync("old", RunTrigger.Command, Scope.All, planOnly: true, null, Cancellation));
        Assert.Contains("would remove 1 archived file from games, which frees", planned.Message, StringComparison.Ordinal);
        Assert.Equal(["old"], Games);
        Assert.Null(await FindAsync("cold", "old"));
    }

    [Fact]
    public async Task A_plan_is_not_applied_without_its_checks()
    {
        Write("old", "words", days: 31);
        await CopyOnlyAsync();
        var planned = Assert.Single(await Runner().RunAsync("old", RunTrigger.Command, Scope.All, planOnly: true, null, Cancellation));
        var refusal = await Assert.ThrowsAsync<JobException>(() => Runner().ApproveAsync(null, planned, null, Cancellation));
        Assert.EndsWith("run: holdfast run old", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_reads_archived_files_although_their_originals_are_gone()
    {
        Write("good", "the first words", days: 31);
        Write("bad", "other words", days: 31);
        await RunAsync();
        Assert.Empty(Games);
        await File.WriteAllTextAsync(In("cold/other"), "of another job", Cancellation);
        var file = In("cold/bad.archived.gz");
        var (bytes, time) = (await File.ReadAllBytesAsync(file, Cancellation), File.GetLastWriteTimeUtc(file));
        bytes[^12] ^= 1;
        await File.WriteAllBytesAsync(file, bytes, Cancellation);
        File.SetLastWriteTimeUtc(file, time);

        var check = Assert.Single(await Runner().RunAsync(JobRequests.CheckOf(Job, read: true), RunTrigger.Command, Scope.All, planOnly: false, null, Cancellation));
        Assert.Equal((2, 1), (check.Tally.Checks, check.Tally.Failed));
        var finding = Assert.Single(await _state.Findings.OpenAsync(null, 10, Cancellation)).Finding;
        Assert.Equal(("content", "bad"), (finding.Code, finding.Path.ToString()));
    }

    [Fact]
    public async Task A_file_that_a_program_has_open_for_writing_stays()
    {
        Write("old", "words", days: 31);
        await using (new FileStream(In("games/old"), FileMode.Open, FileAccess.Write, FileShare.ReadWrite)) await RunAsync();
        Assert.Equal(["old"], Games);
        await RunAsync();
        Assert.Empty(Games);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_file_whose_copy_is_missing_or_damaged_stays_until_it_is_copied_again(bool isMissing)
    {
        Write("old", "the first words", days: 31);
        await CopyOnlyAsync();
        var copy = In("cold/old.archived.gz");
        var written = File.GetLastWriteTimeUtc(copy);
        if (isMissing) File.Delete(copy);
        else
        {
            var content = await File.ReadAllBytesAsync(copy, Cancellation);
            content[^12] ^= 0xff;
            await File.WriteAllBytesAsync(copy, content, Cancellation);
            File.SetLastWriteTimeUtc(copy, written);
        }
        for (var i = 0; i < 3 && Games.Length > 0; i++) await RunAsync();
        Assert.Empty(Games);
        Assert.Equal("the first words", await ReadAsync("cold", "old"));
    }

    [Fact]
    public async Task A_copy_that_was_emptied_is_made_again()
    {
        Write("old", "the first words", days: 31);
        await CopyOnlyAsync();
        await File.WriteAllTextAsync(In("cold/old.archived.gz"), "", Cancellation);
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        Assert.Equal("the first words", await ReadAsync("cold", "old"));
    }

    [Fact]
    public async Task An_only_copy_that_was_cut_short_stays_an_error()
    {
        Write("old", "the first words", days: 31);
        await RunAsync();
        var copy = In("cold/old.archived.gz");
        await File.WriteAllBytesAsync(copy, (await File.ReadAllBytesAsync(copy, Cancellation))[..^12], Cancellation);
        // The clock of the job is ahead of the one that sets the times of files.
        File.SetLastWriteTimeUtc(copy, _time.GetUtcNow().UtcDateTime);
        Assert.Equal(RunState.Partial, (await RunAsync()).State);
        await RunAsync();
        Assert.Contains(await _state.Findings.OpenAsync("old", 10, Cancellation), open => open.Finding.Code == Finding.LostCopy);
    }

    [Fact]
    public async Task A_file_that_changed_since_it_was_copied_is_not_removed_with_its_old_copy()
    {
        Write("old", "the first words", days: 31);
        await CopyOnlyAsync();
        Write("old", "the second one.", days: 31);
        await RunAsync();
        Assert.Empty(Games);
        Assert.Equal("the second one.", await ReadAsync("cold", "old"));
    }

    [Fact]
    public async Task Removing_unusually_many_files_needs_approval()
    {
        for (var i = 0; i < 60; i++) Write($"old-{i}", $"words {i}", days: 31);
        var run = await RunAsync();
        Assert.Equal((RunState.Refused, "games"), (run.State, run.Destination));
        Assert.Equal(60, Games.Length);
        Assert.Equal("words 59", await ReadAsync("cold", "old-59"));
        var repeated = await RunAsync();
        Assert.Equal(run.PlanDigest, repeated.PlanDigest);
        Write("old-3", "newer words", days: 1);
        var approved = await Runner().ApproveAsync(null, await Runner().WaitingAsync(run.Id, null, Cancellation), null, Cancellation);
        Assert.Equal(59, approved.Tally.Done);
        Assert.Equal(["old-3"], Games);
    }

    [Fact]
    public async Task A_file_that_was_brought_back_stays_as_long_as_a_new_one()
    {
        Write("old", "words", days: 90);
        Job = Job with { MinAge = TimeSpan.FromDays(60) };
        await RunAsync();
        Assert.Equal(["old"], Games);
        _time.Advance(TimeSpan.FromDays(30));
        await RunAsync();
        Assert.Empty(Games);
    }

    [Fact]
    public async Task What_had_the_same_name_earlier_is_kept_for_ever()
    {
        Write("log.1", "the log of January", days: 31);
        await RunAsync();
        Write("log.1", "that of February", days: 31);
        await RunAsync();
        for (var i = 0; i < 30; i++)
        {
            _time.Advance(TimeSpan.FromDays(6));
            await RunAsync();
        }
        await using var store = await Opener().OpenAsync("cold", Job, writable: true, Cancellation);
        var version = Assert.Single(await _state.Versions.OfStoreAsync(store.Facts.Uuid, Cancellation).ToListAsync(Cancellation));
        await using var content = await store.GetCapability<IVersionStore>()!.OpenKeptAsync(version.Place, Cancellation);
        Assert.Equal("the log of January", await TextOfAsync(content));
        Assert.Equal("that of February", await ReadAsync("cold", "log.1"));
    }

    [Fact]
    public async Task A_source_that_was_archived_completely_is_no_reason_to_ask()
    {
        Write("old", "words", days: 31);
        await RunAsync();
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        Assert.Equal("words", await ReadAsync("cold", "old"));
    }

    [Fact]
    public async Task A_file_is_removed_when_all_destinations_have_it()
    {
        Write("old", "words", days: 31);
        Job = Job with { To = ["cold", "second"] };
        Directory.Move(In("second"), In("away"));
        await RunAsync(count: 2);
        Assert.Equal(["old"], Games);
        Directory.Move(In("away"), In("second"));
        for (var i = 0; i < 2 && Games.Length > 0; i++) await RunAsync(count: 2);
        Assert.Empty(Games);
        Assert.Equal(("words", "words"), (await ReadAsync("cold", "old"), await ReadAsync("second", "old")));
    }

    [Fact]
    public async Task A_merged_database_is_never_archived()
    {
        _config = _config with { Jobs = [.. _config.Jobs, new JobConfig { Name = "merge", Kind = JobKind.Consolidate, From = "games", Options = new ConsolidateOptions { Key = "games.game_id", Into = "all_{players}.db" } }] };
        Write("all_2.db", "rows of everybody", days: 60);
        Write("own.db", "rows", days: 60);
        await RunAsync();
        Assert.Equal(["all_2.db"], Games);
    }

    [Fact]
    public async Task With_a_condition_only_merged_databases_are_archived()
    {
        _config = _config with { Jobs = [.. _config.Jobs, new JobConfig { Name = "merge", Kind = JobKind.Consolidate, From = "games", Options = new ConsolidateOptions { Key = "games.game_id", Into = "all.db" } }] };
        Job = Job with { Options = new ArchiveOptions { OnlyIf = "merge" } };
        Write("merged.db", "rows", days: 60);
        Write("waiting.db", "rows", days: 60);
        Write("notes.txt", "words", days: 60);
        var run = await RunAsync(merged: (job, includes, _) =>
        {
            Assert.Equal("merge", job.Name);
            Assert.False(includes(new Entry { Path = TreePath.From("young.db"), Kind = EntryKind.File, Mtime = long.MaxValue }));
            return Task.FromResult<IReadOnlyDictionary<TreePath, string?>>(new Dictionary<TreePath, string?> { [TreePath.From("merged.db")] = null, [TreePath.From("waiting.db")] = "has 2 more rows" });
        });
        Assert.Contains("'only-if' keeps 1 database: waiting.db has 2 more rows", run.Message, StringComparison.Ordinal);
        Assert.Equal(["notes.txt", "waiting.db"], Games);
        Assert.Null(await FindAsync("cold", "waiting.db"));
    }

    [Fact]
    public async Task After_the_clock_jumped_nothing_is_removed_without_approval()
    {
        Write("first", "words", days: 31);
        await RunAsync();
        Write("new", "words", days: 0);
        _time.JumpTo(_time.GetUtcNow().AddDays(900));
        var asked = await RunAsync();
        Assert.Equal(RunState.Refused, asked.State);
        Assert.Equal(["new"], Games);

        // The question stays open, also when a hook after the run has added its error to the message.
        await _state.Runs.UpdateAsync(asked with { Message = $"{asked.Message}; hook h (after) failed" }, Cancellation);
        Assert.Equal(RunReasons.MinAge, (await RunAsync()).Reasons);
        Assert.Equal(["new"], Games);
    }

    private StoreOpener Opener() => new(_config, _time);

    private JobRunner Runner(CompareMerged? merged = null) => new(_config, _state, Opener(), new JobRequests(_config, new SystemAccounts(), _time), _ids, new LiveRuns(), _time, new RunnerOptions { Kinds = kind => kind == JobKind.Archive ? new ArchiveJob(merged, null, new SystemPathResolver()) : new SyncJob() });

    private async Task<RunRecord> RunAsync(int count = 1, CompareMerged? merged = null)
    {
        var runs = await Runner(merged).RunAsync("old", RunTrigger.Command, Scope.All, planOnly: false, null, Cancellation);
        Assert.Equal(count, runs.Count);
        _time.Advance(TimeSpan.FromSeconds(1));
        return runs[0];
    }

    /// <summary>Leaves what a run leaves that ends before it has removed anything.</summary>
    private async Task CopyOnlyAsync()
    {
        var options = Job.Options;
        Job = Job with { Options = new ArchiveOptions { TargetFull = 100 } };
        await RunAsync();
        Assert.NotEmpty(Games);
        Job = Job with { Options = options };
    }

    private void Write(string name, string text, int days)
    {
        File.WriteAllText(In($"games/{name}"), text);
        File.SetLastWriteTimeUtc(In($"games/{name}"), _time.GetUtcNow().UtcDateTime.AddDays(-days));
    }

    private async Task<Entry?> FindAsync(string store, string name)
    {
        await using var opened = await Opener().OpenAsync(store, null, writable: false, Cancellation);
        return await opened.StatAsync(TreePath.From(name), Cancellation);
    }

    private async Task<string> ReadAsync(string store, string name)
    {
        await using var opened = await Opener().OpenAsync(store, null, writable: false, Cancellation);
        await using var content = await opened.OpenReadAsync((await opened.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);
        return await TextOfAsync(content);
    }

    private static async Task<string> TextOfAsync(IContentReader content)
    {
        var (buffer, length) = (new byte[1000], 0);
        for (ContentBlock block; !(block = await content.ReadAsync(buffer.AsMemory(length), Cancellation)).IsEnd;) length += block.Length;
        return System.Text.Encoding.UTF8.GetString(buffer, 0, length);
    }

    private string In(string name) => Path.Combine(_place.Path, name);
}
