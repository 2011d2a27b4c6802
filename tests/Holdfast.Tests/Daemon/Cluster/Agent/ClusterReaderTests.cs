using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Kinds.Replicate;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.State.Registry;
using Holdfast.TestKit;
using Holdfast.TestKit.Cluster;
using Holdfast.Tests.Daemon.Jobs.Running;

namespace Holdfast.Tests.Daemon.Cluster.Agent;

/// <summary>How safe data is said to be that a node reads over SSH from hosts without Holdfast.</summary>
[Trait("row", "C2")]
public sealed class ClusterReaderTests : IAsyncDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();
    private readonly SqliteStateDb _state;
    private readonly Registry _registry;
    private readonly ClusterReader _reader;
    private RunRecord? _lastRun;
    private readonly FakeNode _hub = new("hub", NodeRole.Coordinator);
    private KindFixture? _runs;
    private readonly FakeNode _other = new("other", NodeRole.Storage);

    public ClusterReaderTests()
    {
        var directory = _directory.Make("state");
        _state = SqliteStateDb.Open(directory);
        ClusterIdentity.Create(directory, "hub", _time);
        _registry = Registry.OpenEmbedded(directory, _time);
        _reader = new ClusterReader(directory, _ => ValueTask.FromResult<IRegistry>(_registry), _time);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _registry.DisposeAsync();
        await _state.DisposeAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task What_a_silent_node_read_elsewhere_is_not_lost_and_what_cannot_be_read_is_at_risk_at_once()
    {
        await JoinAsync(_other);
        Read(_other, "games.vast-1", problem: null);
        Read(_other, "games.vast-2", problem: "connection refused");
        await _other.ReportAsync(_registry, _time, Cancellation);
        Assert.Equal([("games.vast-1", "copying"), ("games.vast-2", "at_risk")], await StatesAsync());

        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal([("games.vast-1", "at_risk"), ("games.vast-2", "at_risk")], await StatesAsync());
    }

    [Theory]
    [InlineData(100_000_000, 6)]
    [InlineData(11_000_000_000, 27)]
    public async Task A_file_that_keeps_changing_is_at_risk_only_when_its_next_copy_is_late(long size, int minutes)
    {
        await JoinAsync(_other);
        _hub.Share(files: 1);
        _other.WithStore().Copy(_hub);
        _hub.Set(_hub.Tree() with { Changes = [new ChangedFile(TreePath.From("games.db"), size, 1, TimeSpan.Zero)] });
        await ReportAsync();

        _time.Advance(TimeSpan.FromMinutes(minutes - 1));
        await ReportAsync();
        Assert.Equal([("games", "copying")], await StatesAsync());
        await CheckAsync();
        Assert.StartsWith("not safe yet: 1 share still being copied", _lastRun!.Message, StringComparison.Ordinal);
        _time.Advance(TimeSpan.FromMinutes(1));
        await ReportAsync();
        Assert.Equal([("games", "at_risk")], await StatesAsync());

        async Task ReportAsync()
        {
            foreach (var node in new[] { _hub, _other }) await node.ReportAsync(_registry, _time, Cancellation);
        }
    }

    [Fact]
    public async Task A_host_that_runs_Holdfast_by_now_has_its_files_at_risk_once_only()
    {
        var (named, found, holder) = (new FakeNode("vast-1", NodeRole.Ephemeral), new FakeNode("box", NodeRole.Source), new FakeNode("holder", NodeRole.Storage).WithStore());
        await JoinAsync(_other, named, found, holder);
        Read(_other, "games.vast-1", problem: null);
        Read(_other, "games.host-2", problem: null, machine: "box");
        Read(_other, "models.vast-1", problem: null);
        await _other.ReportAsync(_registry, _time, Cancellation);
        foreach (var share in new[] { "games.vast-1", "games.host-2", "models.vast-1" })
        {
            holder.Hold(new CopyReport { Tree = new TreeId(_other.Id, share), Store = "copies", Files = 1 });
            _other.Unshare(share);
        }
        foreach (var node in new[] { named, found }) node.Share();
        foreach (var node in new[] { holder, _other, named, found }) await node.ReportAsync(_registry, _time, Cancellation);

        // Nobody shares its models any more.
        Assert.Equal([("games", "copying"), ("games", "copying"), ("games.host-2", "safe"), ("games.vast-1", "safe"), ("models.vast-1", "copying")], await StatesAsync());
        Assert.Equal(300_000, await _reader.SumAtRiskAsync(Cancellation));
    }

    [Fact]
    public async Task A_host_that_runs_Holdfast_and_does_not_share_what_was_read_before_is_named()
    {
        var node = new FakeNode("vast-1", NodeRole.Ephemeral);
        await JoinAsync(node);
        node.Share();
        await node.ReportAsync(_registry, _time, Cancellation);
        var file = Path.Combine(_directory.Path, "hosts.yaml");
        await File.WriteAllTextAsync(file, "hosts:\n  vast-1: { ssh_host: 192.0.2.1, ringrift_path: /srv/game, role: gpu_training_selfplay, status: ready }\n", Cancellation);
        var finding = Assert.Single(await CheckAsync(file), finding => finding.Code == "not-shared");
        Assert.Equal(("vast-1/models", "vast-1 runs Holdfast, but does not share models: /srv/game/models has no copies"), (finding.Path.ToString(), finding.Message));
    }

    [Fact]
    public async Task A_store_that_is_too_full_is_reported_until_copies_have_left_it()
    {
        await JoinAsync(_other);
        _other.With(Store("copies", free: 25));
        _hub.With(Store("copies", free: 50));
        Assert.Equal(
            [("other/copies", Severity.Warning, "copies of other is 75 % full, and may be 70 % (max-full): new copies go to other stores, and its largest ones move there until it is 60 % full")],
            await FullAsync());
        _other.With(Store("copies", free: 35));
        Assert.Equal("other/copies", Assert.Single(await FullAsync()).Path);
        _other.With(Store("copies", free: 41));
        Assert.Empty(await FullAsync());
        _other.With(Store("copies", free: 35));
        Assert.Empty(await FullAsync());

        _other.With(Store("copies", free: 25));
        _hub.With(Store("copies", free: 20));
        Assert.All(await FullAsync(), finding => Assert.Equal((Severity.Error, true), (finding.Severity, finding.Message.EndsWith("no other store for copies has room, so its copies are still updated, but new shares are copied only from ephemeral nodes", StringComparison.Ordinal))));

        static StoreReport Store(string name, long free) => new() { Name = name, Place = $"{free}", Total = 100, Free = free, MaxFull = 70, TargetFull = 60 };

        async Task<(string Path, Severity Severity, string Message)[]> FullAsync()
        {
            foreach (var node in new[] { _other, _hub }) await node.ReportAsync(_registry, _time, Cancellation);
            return [.. (await CheckAsync()).Where(finding => finding.Code == "store-full").Select(finding => (finding.Path.ToString(), finding.Severity, finding.Message))];
        }
    }

    [Theory]
    [InlineData(250_000, Severity.Info)]
    [InlineData(150_000, Severity.Warning)]
    public async Task A_full_store_needs_nobody_while_enough_of_its_copies_move_away(long free, Severity severity)
    {
        var origin = new FakeNode("origin", NodeRole.Source);
        await JoinAsync(_other);
        await JoinAsync(origin);
        origin.Share(files: 100);
        var store = new StoreReport { Name = "copies", Place = "disk", Total = 1_000_000, Free = 500_000, MaxFull = 70, TargetFull = 60 };
        _other.With(store).Copy(origin);
        foreach (var node in new[] { origin, _other, _hub.WithStore() }) await node.ReportAsync(_registry, _time, Cancellation);

        await _other.With(store with { Free = free }).ReportAsync(_registry, _time, Cancellation);

        Assert.Equal(severity, Assert.Single(await CheckAsync(), finding => finding.Code == "store-full").Severity);
    }

    [Fact]
    public async Task A_mass_deletion_is_reported_while_a_copy_has_the_files()
    {
        await JoinAsync(_other);
        var tree = _hub.Share();
        _other.WithStore().Hold(new CopyReport { Tree = tree, Store = "copies", Session = "s1", Files = 12, Deleted = new DeletedFiles(12, 3_000_000, 0) });
        foreach (var node in new[] { _hub, _other }) await node.ReportAsync(_registry, _time, Cancellation);
        var finding = Assert.Single(await CheckAsync(), finding => finding.Code == "files-deleted");
        Assert.Equal(("hub/games", "all 12 files (3.0 MB) of games on hub were deleted; the copies still have them"), (finding.Path.ToString(), finding.Message));

        _other.Hold(new CopyReport { Tree = tree, Store = "copies", Session = "s1", Files = 12 });
        await _other.ReportAsync(_registry, _time, Cancellation);
        Assert.DoesNotContain(await CheckAsync(), finding => finding.Code == "files-deleted");
    }

    [Fact]
    public async Task A_node_tells_of_others_what_a_coordinator_last_answered_whatever_its_clock_says()
    {
        var directory = _directory.Make("state");
        var theirs = _time.GetUtcNow().AddHours(3);
        var view = new ClusterState { Registry = new RegistryVersion(1, "r", 1), Nodes = [Seen(ClusterIdentity.Load(directory, _time)!.Id, "hub", 0), Seen("a", "busy", 10), Seen("b", "gone", 180)] };
        var reader = new ClusterReader(directory, null, _time) { LastAnswer = new CoordinatorAnswer(view, _time.GetUtcNow()) };
        _time.Advance(TimeSpan.FromSeconds(40));
        var row = await reader.ReadAsync(Cancellation);
        Assert.Equal([("busy", "online", 50), ("gone", "silent", 220), ("hub", "online", 40)], row.Nodes.Select(node => (node.Name, node.State, (int)(_time.GetUtcNow() - node.Seen!.Value).TotalSeconds)));
        Assert.Null(row.Problem);

        _time.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal("no coordinator has answered for 3 min 40 s; this is what the last one answered", (await reader.ReadAsync(Cancellation)).Problem);

        ClusterNode Seen(string id, string name, int seconds) => new() { Id = id, Name = name, Role = NodeRole.Storage, Seen = theirs.AddSeconds(-seconds) };
    }

    [Fact]
    public async Task Why_the_last_changes_of_a_host_that_is_no_longer_read_are_at_risk_is_told()
    {
        await JoinAsync(_other);
        Read(_other, "games.vast-1", problem: "connection refused");
        _hub.WithStore().Hold(new CopyReport { Tree = new TreeId(_other.Id, "games.vast-1"), Store = "copies", Session = "s1", Files = 1 });
        foreach (var node in new[] { _other, _hub }) await node.ReportAsync(_registry, _time, Cancellation);
        Assert.Equal("its node cannot read it: connection refused", Assert.Single((await _reader.ReadAsync(Cancellation)).Trees).Reason);

        _other.Unshare("games.vast-1");
        await _other.ReportAsync(_registry, _time, Cancellation);
        Assert.Equal("its node no longer shares it, and its last changes were not copied", Assert.Single((await _reader.ReadAsync(Cancellation)).Trees).Reason);
    }

    [Theory]
    [InlineData(0, "", "vanished", "machine-vanished", Severity.Info)]
    [InlineData(2, "", "vanished", "machine-vanished", Severity.Info)]
    [InlineData(5, "", "lost", "data-lost", Severity.Error)]
    [InlineData(20, "", "lost", "data-lost", Severity.Error)]
    [InlineData(0, KnownCopy.Incomplete, "lost", "data-lost", Severity.Error)]
    public async Task A_machine_that_vanishes_is_an_event_unless_its_copies_were_late_or_incomplete(int halfMinutes, string suffix, string state, string code, Severity severity)
    {
        var spot = new FakeNode("spot", NodeRole.Ephemeral);
        await JoinAsync(spot);
        spot.Share("games", isEphemeral: true);
        _hub.WithStore().Hold(new CopyReport { Tree = new TreeId(spot.Id, "games"), Store = "copies", Session = spot.Tree("games").Session + suffix, Files = 1 });
        await PassAsync(1, spot, _hub);
        spot.Change("games", "selfplay.db");
        await PassAsync(1 + halfMinutes, spot, _hub);
        await PassAsync(20, _hub);

        var finding = Assert.Single(await CheckAsync());

        var cluster = await _reader.ReadAsync(Cancellation);
        Assert.Equal((state, code, severity), (Assert.Single(cluster.Trees).State, finding.Code, finding.Severity));
        Assert.Equal(state == "lost", cluster.FilesAtRisk > 0);
        Assert.Contains("selfplay.db", finding.Message, StringComparison.Ordinal);
        Assert.Equal(state == "lost" ? RunState.Partial : RunState.Succeeded, _lastRun!.State);

        var known = Assert.Single(await _state.Findings.ListAsync(FindingFilter.Open, 10, Cancellation));
        await _state.Findings.MarkAsync([known.Id], new FindingMark(null, null, null, _time.GetUtcNow()), Cancellation);
        await CheckAsync();
        Assert.Equal(RunState.Succeeded, _lastRun.State);
    }

    [Fact]
    public async Task The_copy_of_a_vanished_machine_counts_while_another_cannot_be_read()
    {
        var spot = new FakeNode("spot", NodeRole.Ephemeral);
        await JoinAsync(spot);
        await JoinAsync(_other);
        spot.Share("games", isEphemeral: true);
        var copy = new CopyReport { Tree = new TreeId(spot.Id, "games"), Store = "copies", Session = spot.Tree("games").Session, Files = 1 };
        _hub.WithStore().Hold(copy);
        _other.WithStore().Hold(copy with { Session = null, Missing = [TreePath.Root] });
        await PassAsync(1, spot, _hub, _other);
        spot.Change("games", "selfplay.db");
        await PassAsync(1, spot, _hub, _other);
        await PassAsync(4, _hub, _other);

        var tree = Assert.Single((await _reader.ReadAsync(Cancellation)).Trees);

        Assert.Equal(("at_risk", 1), (tree.State, tree.Current));
    }

    [Theory]
    [InlineData(true, "not-replicated")]
    [InlineData(false, null)]
    public async Task A_share_that_no_job_copies_is_a_warning_if_it_can_vanish(bool isEphemeral, string? code)
    {
        await JoinAsync(_other);
        _other.Share("selfplay", isEphemeral: isEphemeral);
        await PassAsync(1, _other, _hub);

        Assert.Equal(code, (await CheckAsync()).SingleOrDefault()?.Code);
    }

    [Fact]
    public async Task Another_coordinator_that_is_silent_is_a_warning()
    {
        var former = new FakeNode("former", NodeRole.Coordinator);
        await JoinAsync(former);
        await PassAsync(1, former, _hub);
        Assert.Empty(await CheckAsync());

        await PassAsync(3, _hub);

        Assert.Equal([("coordinator-silent", "former")], (await CheckAsync()).Select(finding => (finding.Code, finding.Path.ToString())));
    }

    [Fact]
    public async Task A_permanent_node_that_stays_silent_is_a_warning_until_it_reports_again()
    {
        await JoinAsync(_other);
        _other.Share("games");
        _hub.WithStore().Hold(new CopyReport { Tree = new TreeId(_other.Id, "games"), Store = "copies", Session = _other.Tree("games").Session, Files = 1 });
        await PassAsync(1, _other, _hub);

        await PassAsync(28, _hub);
        Assert.Empty(await CheckAsync());
        await PassAsync(4, _hub);
        Assert.Equal([("node-silent", Severity.Warning)], (await CheckAsync()).Select(finding => (finding.Code, finding.Severity)));

        await PassAsync(1, _other, _hub);
        Assert.Empty(await CheckAsync());
    }

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(1, 0, true)]
    [InlineData(1, 20, true)]
    public async Task A_merge_looks_elsewhere_if_the_copy_on_this_machine_had_no_room_for_a_file(int missing, int silence, bool isFetched)
    {
        var spot = new FakeNode("spot", NodeRole.Ephemeral);
        var directory = _directory.Make("merger");
        var own = ClusterIdentity.Create(directory, "merger", _time);
        var merger = new FakeNode("merger", NodeRole.Coordinator) { Id = own.Id }.WithStore().WithStore("bucket");
        await JoinAsync(spot, merger);
        spot.Share("games", isEphemeral: true);
        spot.Change("games", "selfplay.db");
        merger.Copy(spot, store: "bucket");
        merger.Copy(spot, missing: missing == 0 ? [] : ["selfplay.db"]);
        await PassAsync(1, spot, merger);
        await PassAsync(silence, merger);

        var absent = new AbsentCopies(directory, _ => ValueTask.FromResult<IRegistry>(_registry), new ClusterParts(directory, isDaemon: true), _time);

        Assert.Equal(isFetched, await absent.FindAsync("games", ["copies"], Cancellation) is [{ Open: not null }]);
    }

    [Theory]
    [InlineData(true, "vanished")]
    [InlineData(false, "at_risk")]
    public async Task A_rented_host_has_vanished_if_it_does_not_answer_and_not_if_it_refuses(bool isUnreachable, string state)
    {
        await JoinAsync(_other);
        Read(_other, "games.vast-1", problem: "no connection");
        _other.Set(_other.Tree("games.vast-1") with { IsUnreachable = isUnreachable });
        _hub.WithStore().Hold(new CopyReport { Tree = new TreeId(_other.Id, "games.vast-1"), Store = "copies", Session = "s1", Files = 1 });

        await PassAsync(20, _other, _hub);

        Assert.Equal([("games.vast-1", state)], await StatesAsync());
    }

    private async Task PassAsync(int halfMinutes, params FakeNode[] nodes)
    {
        for (var i = 0; i < halfMinutes; i++)
        {
            foreach (var node in nodes) await node.ReportAsync(_registry, _time, Cancellation);
            _time.Advance(TimeSpan.FromSeconds(30));
        }
    }

    private async Task<IReadOnlyList<Finding>> CheckAsync(string? hosts = null)
    {
        var job = new JobConfig { Name = "keep", Kind = JobKind.Replicate, To = ["copies"], Options = new ReplicateOptions { Shares = ["games", "models"] } };
        var config = new HoldfastConfig { File = "/holdfast.yaml", StateDirectory = _directory.Path, Stores = [], Jobs = [job], Cluster = new ClusterConfig { HostsFile = hosts } };
        _lastRun = await (_runs ??= new(_state, _time)).RunAsync(new ReplicationJob(_state, _reader, config, _time), job);
        return [.. (await _state.Findings.ListAsync(FindingFilter.Open, 10, Cancellation)).Select(finding => finding.Finding)];
    }

    private static void Read(FakeNode node, string share, string? problem, string? machine = null)
    {
        node.Share(share, isEphemeral: true);
        node.Set(node.Tree(share) with { IsRemote = true, Machine = machine, Problem = problem });
        node.Change(share, "game");
    }

    private async Task JoinAsync(params FakeNode[] nodes)
    {
        foreach (var node in nodes.Append(_hub)) await _registry.AddNodeAsync(node.Node, Cancellation);
        await _registry.SetRulesAsync(_hub.Id, [new ReplicationRule("keep", ["games", "models"], ["copies"], 1)], Cancellation);
    }

    private async Task<(string Share, string State)[]> StatesAsync() => [.. (await _reader.ReadAsync(Cancellation)).Trees.Select(tree => (tree.Share, tree.State)).Order()];
}
