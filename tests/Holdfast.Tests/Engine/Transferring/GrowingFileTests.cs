using System.Text;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Engine.Transferring;

public sealed class GrowingFileTests : IAsyncDisposable
{
    private static readonly TreePath Log = TreePath.From("log");
    private readonly EngineFixture _lab = new();
    private readonly Faults _faults = new();
    private string _content = "first line\n";

    private MemoryDisk Disk => ((MemoryStore)_lab.Source).Disk;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_that_only_grows_while_it_is_read_is_carried_as_long_as_it_was_and_again_by_the_next_run(bool writesAtOnce)
    {
        await _lab.BuildAsync(_lab.Source, "log = first line");
        Change("first line\n");
        WhileItIsRead(() => _content + "more\n");

        var run = await RunAsync(writesAtOnce);
        Assert.Equal((RunState.Succeeded, null, 0L, 0L), (run.State, run.Message, run.Tally.Failed, run.Tally.Changed));
        Assert.Equal("first line\n", await ReadAsync(_lab.Destination));
        Assert.Empty(await FindingsAsync("mirror"));

        _faults.Heal();
        Assert.Contains("Replace:log=Done", await _lab.OperationsAsync((await RunAsync(writesAtOnce)).Id));
        Assert.Equal(_content, await ReadAsync(_lab.Destination));
        Assert.Empty(await _lab.OperationsAsync((await RunAsync(writesAtOnce)).Id));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_that_grew_and_was_edited_is_read_again(bool writesAtOnce)
    {
        await _lab.BuildAsync(_lab.Source, "log = first line");
        Change("first line\n");
        _faults.ReadAtMost(4).WhileReading(Log, () => Change("other text, and longer\n"));

        Assert.Equal(RunState.Succeeded, (await RunAsync(writesAtOnce)).State);
        Assert.Equal("other text, and longer\n", await ReadAsync(_lab.Destination));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task What_changes_otherwise_at_each_reading_fails_with_what_can_be_done_and_leaves_the_copy_as_it_was(bool writesAtOnce, bool shrinks)
    {
        await _lab.BuildAsync(_lab.Source, "log = before");
        await RunAsync(writesAtOnce);
        var before = await ReadAsync(_lab.Destination);
        Change("0: text in a file of constant length");
        var edits = 0;
        WhileItIsRead(() => shrinks ? _content[..^1] : $"{++edits % 10}{_content[1..]}");

        var run = await RunAsync(writesAtOnce);

        Assert.Equal((RunState.Partial, 1L), (run.State, run.Tally.Failed));
        Assert.Equal(before, await ReadAsync(_lab.Destination));
        var finding = Assert.Single(await FindingsAsync("mirror"));
        Assert.Contains("kept changing", finding.Message, StringComparison.Ordinal);
        Assert.Contains("exclude", finding.Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 1, "before")]
    [InlineData(true, 1, "before")]
    [InlineData(false, 13, "image")]
    [InlineData(true, 13, "image")]
    public async Task A_backup_takes_a_torn_copy_in_place_of_an_old_one(bool writesAtOnce, int hours, string kept)
    {
        await _lab.BuildAsync(_lab.Source, "log = before");
        await RunAsync(writesAtOnce, keepsVersions: true);
        _lab.Time.Advance(TimeSpan.FromHours(hours));
        Change("0: image");
        var edits = 0;
        WhileItIsRead(() => $"{++edits}: image");

        var run = await RunAsync(writesAtOnce, keepsVersions: true);

        Assert.Equal((RunState.Partial, 1L), (run.State, run.Tally.Failed));
        Assert.EndsWith(kept, await ReadAsync(_lab.Destination), StringComparison.Ordinal);
        Assert.Contains("kept changing", Assert.Single(await FindingsAsync("mirror")).Message, StringComparison.Ordinal);
        _faults.Heal();
        Assert.Equal(RunState.Succeeded, (await RunAsync(writesAtOnce, keepsVersions: true)).State);
        Assert.Equal(_content, await ReadAsync(_lab.Destination));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_upload_that_is_completed_during_a_run_is_copied_whole_by_it(bool isFirst)
    {
        await _lab.BuildAsync(_lab.Source, "log = first line\nx = other");
        if (!isFirst) await RunAsync(false);
        Change(new string('a', 1_000_000));
        var other = TreePath.From("x");
        Disk.EditInPlace(other, "changed"u8.ToArray());
        _faults.WhileReading(other, () => Change(new string('a', 2_000_000)));

        var run = await _lab.Engine.RunAsync(_lab.Request() with { Source = new FaultyStore(_lab.Source, _faults) }, TestContext.Current.CancellationToken);
        Assert.Equal(RunState.Succeeded, run.State);
        Assert.Equal(2_000_000, (await _lab.Destination.StatAsync(Log, TestContext.Current.CancellationToken))!.Size);
    }

    [Fact]
    public async Task Verifying_a_file_that_has_grown_since_compares_what_was_copied_of_it()
    {
        await _lab.BuildAsync(_lab.Source, "log = first line");
        WhileItIsRead(() => _content + "more\n");
        Change("first line\n");
        await RunAsync(false);

        Assert.Equal((RunState.Succeeded, 1L), await VerifyAsync());
        Assert.Empty(await FindingsAsync("check"));

        _faults.Heal();
        Change("other text, and longer\n");
        Assert.Equal((RunState.Succeeded, 0L), await VerifyAsync());
        Assert.Equal(["differs Info"], (await FindingsAsync("check")).Select(finding => $"{finding.Code} {finding.Severity}"));
    }

    [Fact]
    public async Task Verifying_a_file_that_its_application_keeps_busy_finds_no_damage()
    {
        await _lab.BuildAsync(_lab.Source, "log = first line");
        await RunAsync(false);
        _faults.Fail(StoreCall.OpenRead, fault: StoreFault.Transient, forEver: true, path: Log);

        Assert.Equal((RunState.Succeeded, 0L), await VerifyAsync());
        Assert.Empty(await FindingsAsync("check"));
    }

    [Theory]
    [InlineData(true, RunState.Succeeded)]
    [InlineData(false, RunState.Partial)]
    public async Task A_copy_may_be_replaced_during_its_check_if_its_file_has_changed(bool grows, RunState expected)
    {
        await _lab.BuildAsync(_lab.Source, "log = first line");
        await RunAsync(false);
        if (grows) WhileItIsRead(() => "first line\nand more");

        var (state, _) = await VerifyAsync(new Faults().Fail(StoreCall.OpenRead, fault: StoreFault.NotFound, forEver: true, path: Log));

        Assert.Equal(expected, state);
    }

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    private async Task<(RunState State, long Done)> VerifyAsync(Faults? ofCopy = null)
    {
        var request = _lab.Request();
        var run = await _lab.Engine.RunAsync(request with
        {
            Run = request.Run with { Job = "check", Kind = "verify" }, BaselineJob = "mirror", Source = new FaultyStore(_lab.Source, _faults),
            Destination = ofCopy is null ? request.Destination : new FaultyStore(request.Destination, ofCopy),
            Planner = new VerifyPlanner(ofCopy is null ? 0 : 1, 0, [], new MirrorRules()), IncludesSettled = true, IsReadOnly = true, DetectsRenames = false, MayStream = false,
        }, TestContext.Current.CancellationToken);
        return (run.State, run.Tally.Done);
    }

    private Task<RunRecord> RunAsync(bool writesAtOnce, bool keepsVersions = false)
    {
        _lab.Time.Advance(TimeSpan.FromSeconds(10));
        return _lab.Engine.RunAsync(_lab.Request() with { KeepsVersions = keepsVersions, Source = new FaultyStore(_lab.Source, _faults), Destination = writesAtOnce ? new LimitedStore(_lab.Destination, typeof(IStagingStore)) : _lab.Destination }, TestContext.Current.CancellationToken);
    }

    // Each reading meets the next change, the second one of a file that grew too.
    private void WhileItIsRead(Func<string> next) => _faults.WhileReading(Log, () =>
    {
        Change(next());
        WhileItIsRead(next);
    });

    private void Change(string content)
    {
        _lab.Time.Advance(TimeSpan.FromMilliseconds(100));
        Disk.EditInPlace(Log, Encoding.UTF8.GetBytes(_content = content));
    }

    private static async Task<string> ReadAsync(IStore store)
    {
        var entry = await store.StatAsync(Log, TestContext.Current.CancellationToken);
        await using var reader = await store.OpenReadAsync(entry!, TestContext.Current.CancellationToken);
        var (buffer, length) = (new byte[4096], 0);
        while (await reader.ReadAsync(buffer.AsMemory(length), TestContext.Current.CancellationToken) is { IsEnd: false } block) length += block.Length;
        return Encoding.UTF8.GetString(buffer, 0, length);
    }

    private async Task<IReadOnlyList<Finding>> FindingsAsync(string job) =>
        [.. (await _lab.State.Findings.OpenAsync(job, 100, TestContext.Current.CancellationToken)).Select(known => known.Finding)];
}
