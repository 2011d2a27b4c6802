using System.IO.Compression;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Kinds.Archive;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State.Registry;
using Holdfast.TestKit.Cluster;
using Holdfast.Tests.Daemon.Cluster.Copying;

namespace Holdfast.Tests.Daemon.Cluster.Archiving;

/// <summary>Copies of machines that are gone move to the archive, and none is given up that the archive could not bring back.</summary>
[Trait("row", "C10")]
[Trait("lane", "slow")]
public sealed class CopyArchiverTests : CopyFixture
{
    private const string Session = "s1";
    private const long Size = 100;
    private static readonly TimeSpan MinAge = TimeSpan.FromMinutes(5);
    private readonly FakeNode _hub = new("hub", NodeRole.Coordinator);
    private readonly FakeNode _nas = new("nas", NodeRole.Storage);
    private readonly FakeNode _box = new("box", NodeRole.Source);
    private readonly Registry _registry;
    private readonly RunIds _ids;
    private readonly string _node;
    private JobConfig _job = new() { Name = "old", Kind = JobKind.Archive, From = "games", To = ["cold"], MinAge = MinAge };
    private FindUnmerged _unmerged = (_, _, _, _) => Task.FromResult<string?>(null);
    private long _reports;

    public CopyArchiverTests()
    {
        _node = ClusterIdentity.Create(Config.StateDirectory, "hub", Time).Id;
        _registry = Registry.OpenEmbedded(Config.StateDirectory, Time);
        _ids = new RunIds(Time);
        foreach (var name in new[] { "cold", "second" }) Directory.CreateDirectory(In(name));
        Fill(_hub, 65);
        Fill(_nas, 10);
    }

    private HoldfastConfig Configured => Config with
    {
        Stores = [.. Config.Stores, .. new[] { "cold", "second" }.Select(name => new StoreConfig { Name = name, Kind = "local", Path = In(name) })],
        Jobs = [_job, new JobConfig { Name = "merge", Kind = JobKind.Consolidate, From = "games", Options = new ConsolidateOptions { Key = "games.game_id", Into = "all.db" } }],
    };

    public override async ValueTask DisposeAsync()
    {
        await _registry.DisposeAsync();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task A_copy_is_archived_with_its_links_and_deleted_files_and_then_given_up()
    {
        var copy = await HoldAsync("games.one");
        File.CreateSymbolicLink(In("games.one/latest"), "game");
        File.Move(In("games.one/game"), In("games.one/renamed"));
        await File.WriteAllTextAsync(In("games.one/deleted"), "words", Cancellation);
        await UpdateAsync(copy);
        File.Delete(In("games.one/deleted"));
        await UpdateAsync(copy);
        await EndAsync("games.one");

        var run = await RunAsync();
        Assert.Equal((RunState.Succeeded, "archived 1 share of machines that are gone, 100 B; removing the copies of 1 archived share, which frees 200 B"), (run.State, run.Message));
        Assert.Equal(("games.one", "words", "game"), (Unpack(copy, "renamed"), Unpack(copy, "deleted"), new FileInfo(Archived(copy, "latest")).LinkTarget));
        Assert.Equal(["games.one"], await GivenUpAsync());
        await ReportAsync();
        Assert.Equal(copy.Tree, Assert.Single(_nas.View.Surplus).Tree);
    }

    [Fact]
    public async Task Trees_that_are_there_or_not_gone_for_long_and_other_shares_are_left_alone()
    {
        foreach (var share in new[] { "games.there", "games.recent", "models.old" }) await HoldAsync(share);
        await EndAsync("models.old");
        _box.Unshare("games.recent");
        await PassAsync(MinAge - TimeSpan.FromMinutes(1));
        Assert.Equal("no machine with a copy of games here has been gone for 5 min, and at least 1 d (1 h if ephemeral)", (await RunAsync()).Message);
        Assert.False(Directory.Exists(In("cold/archived")));
    }

    [Fact]
    public async Task A_clock_that_jumps_makes_no_tree_old()
    {
        await HoldAsync("games.one");
        _box.Unshare("games.one");
        await ReportAsync();
        Time.JumpTo(Time.GetUtcNow().AddDays(400));
        await ReportAsync();
        await RunAsync();
        Assert.False(Directory.Exists(In("cold/archived")));
    }

    [Theory]
    [InlineData(55, 10, null, 0)]
    [InlineData(65, 10, null, 1)]
    [InlineData(55, 75, null, 2)]
    [InlineData(55, 10, 0.0, 3)]
    [InlineData(65, 75, 80.0, 0)]
    public async Task The_oldest_are_given_up_until_no_store_is_too_full(int hub, int nas, double? targetFull, int count)
    {
        string[] oldestFirst = ["games.c", "games.a", "games.b"];
        foreach (var share in oldestFirst) await HoldAsync(share);
        foreach (var share in oldestFirst) await EndAsync(share);
        _job = _job with { Options = new ArchiveOptions { TargetFull = targetFull } };
        Fill(_hub, hub);
        Fill(_nas, nas);
        await ReportAsync();

        Assert.StartsWith("archived 3 shares", (await RunAsync()).Message, StringComparison.Ordinal);
        Assert.Equal(oldestFirst.Take(count).Order(StringComparer.Ordinal), await GivenUpAsync());
        // Holders have not dropped anything yet, and that is no reason to give up more.
        await RunAsync();
        Assert.Equal(count, (await GivenUpAsync()).Length);
    }

    [Fact]
    public async Task What_is_archived_is_not_compared_again_until_its_space_is_needed()
    {
        var compared = 0;
        _job = _job with { Options = new ArchiveOptions { OnlyIf = "merge" } };
        _unmerged = (_, _, _, _) => Task.FromResult(++compared == 2 ? "a.db has 1 row that the merged databases lack" : null);
        await ArchiveOnlyAsync();
        Fill(_hub, 10);
        await ReportAsync();
        Assert.Equal("the copies of 1 archived share, 200 B, can be removed when a store is fuller than its 'target-full'", (await RunAsync()).Message);
        Assert.Equal(1, compared);

        // The merged database was restored from an earlier time since.
        Fill(_hub, 65);
        await ReportAsync();
        await ExpectStayAsync("a.db has 1 row that the merged databases lack");
        await RunAsync();
        Assert.Equal(["games.one"], await GivenUpAsync());
        Assert.Empty(await State.Findings.OpenAsync("old", 10, Cancellation));
    }

    [Fact]
    public async Task A_copy_that_is_not_merged_delays_no_other()
    {
        _job = _job with { Options = new ArchiveOptions { OnlyIf = "merge" } };
        var (first, _) = (await HoldAsync("games.one"), await HoldAsync("games.two"));
        _unmerged = (_, _, directory, _) => Task.FromResult(directory.ToString() == first.Directory ? "a.db is damaged" : null);
        await EndAsync("games.one");
        await EndAsync("games.two");
        Assert.Equal(RunState.Partial, (await RunAsync()).State);
        Assert.Equal(["games.two"], await GivenUpAsync());
        Assert.False(Directory.Exists(Archived(first, "")));
    }

    [Fact]
    public async Task A_plan_tells_what_would_go_and_changes_nothing()
    {
        var copy = await HoldAsync("games.one");
        await EndAsync("games.one");
        var plan = await RunAsync(planOnly: true);
        Assert.Equal("would archive 1 share of machines that are gone, 100 B; would remove the copies of 1 archived share, which frees 200 B", plan.Message);
        Assert.Equal([copy.Directory, copy.Directory], await State.Runs.PendingAsync(plan.Id, Cancellation).Select(step => step.Path.ToString()).ToArrayAsync(Cancellation));
        Assert.Empty(Directory.GetFileSystemEntries(In("cold")));
        Assert.Empty(await GivenUpAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_archive_that_was_deleted_is_written_again(bool keepsDirectory)
    {
        var copy = await ArchiveOnlyAsync();
        Directory.Delete(In("cold/archived"), recursive: true);
        if (keepsDirectory) Directory.CreateDirectory(Archived(copy, ""));
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        Assert.Equal("games.one", Unpack(copy, "game"));
    }

    [Fact]
    public async Task Nothing_is_archived_to_the_place_of_a_disk_that_is_not_mounted()
    {
        await ArchiveOnlyAsync();
        Directory.Move(In("cold"), In("unmounted"));
        Directory.CreateDirectory(In("cold"));
        Assert.Equal(RunState.Failed, (await RunAsync()).State);
        Assert.Empty(Directory.GetFileSystemEntries(In("cold")));
        Assert.Empty(await GivenUpAsync());
    }

    [Theory]
    [InlineData("decayed")]
    [InlineData("edited")]
    [InlineData("overwritten")]
    public async Task A_damaged_archive_is_written_again_before_anything_is_given_up(string how)
    {
        var copy = await ArchiveOnlyAsync();
        var file = Archived(copy, "game.archived.gz");
        Damage(file);
        if (how == "edited") File.SetLastWriteTimeUtc(file, Time.GetUtcNow().UtcDateTime);
        // The listing shows this, so the first run repairs it.
        if (how == "overwritten") await File.WriteAllTextAsync(file, "something else", Cancellation);
        else await ExpectStayAsync($"game is damaged in cold/archived/{copy.Directory}");
        await RunAsync();
        Assert.Equal("games.one", Unpack(copy, "game"));
        Assert.Equal(["games.one"], await GivenUpAsync());
        Assert.Empty(await State.Findings.OpenAsync("old", 10, Cancellation));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Good_copies_are_not_given_up_for_the_archive_of_a_damaged_one(bool isMissing)
    {
        var copy = await HoldAsync("games.one");
        await EndAsync("games.one");
        var file = In($"copies/{copy.Directory}/game");
        if (isMissing) File.Delete(file);
        else Damage(file);
        await ExpectStayAsync($"in the copy in copies, game {(isMissing ? "is missing" : "has changed since it was copied")}");

        File.Copy(In("games.one/game"), file, overwrite: true);
        await RunAsync();
        Assert.Equal("games.one", Unpack(copy, "game"));
        Assert.Equal(["games.one"], await GivenUpAsync());
    }

    [Theory]
    [InlineData("s1:1")]
    [InlineData("s2:0")]
    [InlineData("s1:0 s2:0")]
    public async Task A_copy_that_may_have_newer_files_is_not_given_up(string content)
    {
        var copy = await HoldAsync("games.one");
        _nas.Hold(_nas.Copies[(copy.Tree, "copies")] with { Content = content });
        await EndAsync("games.one");
        await ExpectStayAsync("the copy in copies of nas may have newer files than the archived one");
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData("game", -1)]
    [InlineData("game", 1)]
    [InlineData("last", -1)]
    public async Task An_interrupted_copy_on_this_node_is_compared_file_by_file(string? written, int days)
    {
        var copy = await HoldAsync("games.one");
        var directory = Directory.CreateDirectory(In($"second/{copy.Directory}")).FullName;
        File.Copy(In("games.one/game"), $"{directory}/game");
        if (written is not null)
        {
            await File.WriteAllTextAsync($"{directory}/{written}", "other words", Cancellation);
            File.SetLastWriteTimeUtc($"{directory}/{written}", File.GetLastWriteTimeUtc(In("games.one/game")).AddDays(days));
        }
        Copies.Save(copy with { Store = "second", Session = null, Content = "s1:1" });
        _hub.WithStore("second").Hold(new CopyReport { Tree = copy.Tree, Store = "second", HasMore = true, Content = "s1:1" });
        await EndAsync("games.one");

        if (written == "last" || days > 0) await ExpectStayAsync($"the copy in second of hub has a newer {written} than the archived one");
        else Assert.Equal((RunState.Succeeded, 1), ((await RunAsync()).State, (await GivenUpAsync()).Length));
    }

    [Fact]
    public async Task A_tree_that_comes_back_during_the_run_keeps_its_copies()
    {
        _job = _job with { Options = new ArchiveOptions { OnlyIf = "merge" } };
        await HoldAsync("games.one");
        await EndAsync("games.one");
        _unmerged = async (_, _, _, _) =>
        {
            _box.Share("games.one");
            await ReportAsync();
            return null;
        };
        await ExpectStayAsync("games.one cannot be given up: its node still shares it");
    }

    [Fact]
    public async Task A_copy_with_a_file_that_the_job_leaves_out_stays()
    {
        _job = _job with { Filters = new FilterSet([FilterRule.Parse("- game", "test")]) };
        await HoldAsync("games.one");
        await EndAsync("games.one");
        await ExpectStayAsync("the job leaves out game");
    }

    [Fact]
    public async Task Copies_stay_until_all_destinations_have_the_archive()
    {
        _job = _job with { To = ["cold", "second"] };
        var copy = await HoldAsync("games.one");
        await EndAsync("games.one");
        Directory.Delete(In("second"));
        Assert.EndsWith("the copies of 1 share stay until all of cold, second have the archive", (await RunAsync()).Message, StringComparison.Ordinal);
        Assert.Empty(await GivenUpAsync());

        Directory.CreateDirectory(In("second"));
        await RunAsync();
        Assert.Equal(["games.one"], await GivenUpAsync());
        Assert.True(File.Exists(In($"second/archived/{copy.Directory}/game.archived.gz")));
    }

    [Fact]
    public async Task Archives_are_found_again_after_their_list_was_lost()
    {
        var copy = await ArchiveOnlyAsync();
        Copies.Remove(copy.Tree, copy.Store);
        File.Delete(In("state/archived-copies.json"));
        Assert.Null(CopyArchives.AddTo(Configured).FindStore($"cold/archived/{copy.Directory}"));
        await RunAsync();
        Assert.Equal(Archived(copy, ""), CopyArchives.AddTo(Configured).FindStore($"cold/archived/{copy.Directory}")!.Path);
    }

    [Theory]
    [InlineData("{", "is damaged")]
    [InlineData("""{ "version": 2, "archives": [] }""", "has version 2")]
    public async Task A_list_that_cannot_be_read_stops_the_run(string text, string expected)
    {
        await ArchiveOnlyAsync();
        await File.WriteAllTextAsync(In("state/archived-copies.json"), text, Cancellation);
        var run = await RunAsync();
        Assert.Equal(RunState.Failed, run.State);
        Assert.Contains($"archived-copies.json {expected}", run.Message, StringComparison.Ordinal);
        Assert.Empty(await GivenUpAsync());
    }

    private static void Fill(FakeNode node, int percent) =>
        node.With(new StoreReport { Name = "copies", Place = node.Name, Total = 10 * Size, Free = (100 - percent) * Size / 10, MaxFull = 99, TargetFull = 60 });

    // As a disk does it: size and time stay.
    private static void Damage(string file)
    {
        var (bytes, time) = (File.ReadAllBytes(file), File.GetLastWriteTimeUtc(file));
        bytes[^5] ^= 1;
        File.WriteAllBytes(file, bytes);
        File.SetLastWriteTimeUtc(file, time);
    }

    private string Archived(HeldCopy copy, string name) => Path.Combine(In("cold/archived"), copy.Directory, name);

    private string Unpack(HeldCopy copy, string name)
    {
        using var reader = new StreamReader(new GZipStream(File.OpenRead(Archived(copy, name + ".archived.gz")), CompressionMode.Decompress));
        return reader.ReadToEnd();
    }

    /// <summary>A tree with one file, and copies of it here and on another node.</summary>
    private async Task<HeldCopy> HoldAsync(string share)
    {
        if (_reports == 0)
        {
            foreach (var node in new[] { _hub.Node with { Id = _node }, _nas.Node, _box.Node }) await _registry.AddNodeAsync(node, Cancellation);
            await _registry.SetRulesAsync(_node, [new ReplicationRule("keep", ["games", "models"], ["copies"], 2)], Cancellation);
        }
        var tree = _box.Share(share, Session, files: 0);
        var content = CopyContent.Of(Session, 0);
        var copy = new HeldCopy { Node = tree.Node, Share = share, Store = "copies", Directory = CopyRuns.DirectoryOf(_box.Node.Name, tree), Rule = "keep", Session = Session, Content = content, Bytes = Size };
        Copies.Save(await Runs.PrepareAsync(copy, Cancellation));
        Directory.CreateDirectory(In(share));
        await File.WriteAllTextAsync(In($"{share}/game"), share, Cancellation);
        File.SetLastWriteTimeUtc(In($"{share}/game"), DateTime.UnixEpoch.AddYears(50));
        await UpdateAsync(copy);
        foreach (var holder in new[] { _hub, _nas }) holder.Hold(new CopyReport { Tree = tree, Store = "copies", Session = Session, Content = content, Files = 1, Bytes = Size });
        await ReportAsync();
        return copy;
    }

    private async Task EndAsync(string share)
    {
        _box.Unshare(share);
        await PassAsync(MinAge + TimeSpan.FromMinutes(1));
    }

    private async Task PassAsync(TimeSpan duration)
    {
        for (var end = Time.GetUtcNow() + duration; Time.GetUtcNow() < end; Time.Advance(TimeSpan.FromSeconds(30))) await ReportAsync();
        await ReportAsync();
    }

    private async Task ReportAsync()
    {
        _reports++;
        await _box.ReportAsync(_registry, Time, Cancellation);
        _hub.Accept(await _registry.ReportAsync(_hub.Next() with { Node = _node }, Time.GetUtcNow(), Cancellation));
        await _nas.ReportAsync(_registry, Time, Cancellation);
    }

    /// <summary>Archives a copy while its stores have space, and fills one of them afterwards.</summary>
    private async Task<HeldCopy> ArchiveOnlyAsync()
    {
        Fill(_hub, 10);
        var copy = await HoldAsync("games.one");
        await EndAsync("games.one");
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        Fill(_hub, 65);
        await ReportAsync();
        return copy;
    }

    private async Task ExpectStayAsync(string cause)
    {
        Assert.Equal(RunState.Partial, (await RunAsync()).State);
        Assert.Equal($"its copies stay: {cause}", Assert.Single(await State.Findings.OpenAsync("old", 10, Cancellation), open => open.Finding.Code == "not-archived").Finding.Message);
        Assert.Empty(await GivenUpAsync());
    }

    private async Task<string[]> GivenUpAsync() =>
        [.. (await _registry.CopiesAsync(null, Cancellation)).Where(one => one.Tree.IsForgotten).Select(one => one.Tree.Id.Share).Order(StringComparer.Ordinal)];

    private async Task<RunRecord> RunAsync(bool planOnly = false)
    {
        var config = Configured;
        var stores = new StoreOpener(config, Time);
        using var archiver = new CopyArchiver
        {
            Config = config,
            State = State,
            Stores = stores,
            Archives = new CopyArchives(config),
            Runs = new ArchiveRuns(config, State, stores, (own, opener, _) => Runner(own, opener, null), Time),
            OpenRegistry = _ => ValueTask.FromResult<IRegistry>(_registry),
            FindUnmerged = _unmerged,
            Time = Time,
        };
        Time.Advance(TimeSpan.FromSeconds(1));
        return (await Runner(config, stores, new RunnerOptions { Kinds = _ => new ArchiveJob(null, archiver, new SystemPathResolver()) }).RunAsync(_job with { MaxAttempts = 1 }, RunTrigger.Command, Scope.All, planOnly, null, Cancellation))[0];
    }

    private JobRunner Runner(HoldfastConfig config, StoreOpener stores, RunnerOptions? options) =>
        new(config, State, stores, new JobRequests(config, new SystemAccounts(), Time), _ids, new LiveRuns(), Time, options);
}
