using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds.Sftp;
using Holdfast.Tests.Engine;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>A first copy to a server fills new directories before they get their names.</summary>
[Trait("row", "C2")]
public sealed class SftpDirectoryTests : IAsyncDisposable
{
    private const string Tree = """
        top = 1
        a/one = 1
        a/below/two = 2
        a/below/three mode=600 = 3
        a/empty/
        a/link -> below/two
        a/zero
        a.b/four random=20K:1
        b/large random=150K:2
        b/more = 5
        c/d/e/f = 6
        """;

    private readonly EngineFixture _lab = new();
    private SftpFixture _bench = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static TheoryData<string> Kinds => [.. SftpFaults.Kinds];

    private FakeSftp Server => _bench.Server;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(7)]
    [InlineData(1000)]
    public async Task Wherever_a_batch_ends_the_copy_is_whole(int batch)
    {
        await _lab.BuildAsync(_lab.Source, Tree);
        Assert.Equal(RunState.Succeeded, (await RunAsync(batch)).State);
        await AssertWholeAsync();
        var again = await RunAsync();
        Assert.Equal((RunState.Succeeded, 0), (again.State, again.Tally.Touching));
    }

    [Fact]
    public async Task A_directory_is_renamed_once_for_all_its_files()
    {
        var acts = new Dictionary<SftpAct, int>();
        Watch((_, request) => acts[request.Act] = acts.GetValueOrDefault(request.Act) + 1);
        await _lab.BuildAsync(_lab.Source, string.Join('\n', Enumerable.Range(0, 300).Select(number => $"d{number / 100}/f{number} = {number}")));
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        await AssertWholeAsync();
        Assert.Equal(3, acts[SftpAct.Rename]);
        Assert.InRange(acts.Values.Sum(), 300 * 6, 300 * 6 + 150);
    }

    [Fact]
    [Trait("row", "L3")]
    public async Task A_directory_that_appears_meanwhile_keeps_what_it_has_and_gets_the_rest()
    {
        await _lab.BuildAsync(_lab.Source, Tree);
        Server.Before = (_, request) =>
        {
            // After the name was found free.
            if (request.Act != SftpAct.Rename || Server.Disk.Find("/lab", follow: false).Names.ContainsKey("a")) return;
            Server.Disk.Add("/lab/a", new SftpNode(SftpNode.Directory) { Mode = Modes.O755 });
            foreach (var name in new[] { "one", "own" }) Server.Disk.Add($"/lab/a/{name}", Theirs());
        };
        await RunAsync();

        Assert.Equal(["below", "empty", "link", "one", "own", "zero"], Server.Disk.Find("/lab/a", follow: false).Names.Keys);
        Assert.Equal(["theirs", "theirs", "2"], new[] { "one", "own", "below/two" }.Select(name => Content($"/lab/a/{name}")));
        Assert.Empty(Temporaries());
    }

    [Fact]
    public async Task A_server_that_renames_no_directories_gets_the_files_one_by_one()
    {
        Server.RenamesDirectories = false;
        await _lab.BuildAsync(_lab.Source, Tree);
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        await AssertWholeAsync();
    }

    [Fact]
    public async Task A_file_whose_name_is_that_of_another_to_the_server_touches_neither_it_nor_its_directory()
    {
        await _lab.BuildAsync(_lab.Source, Tree);
        var isTaken = false;
        Server.Before = (_, request) =>
        {
            if (isTaken || request.Act != SftpAct.Open || !request.About.EndsWith("/two", StringComparison.Ordinal)) return;
            isTaken = true;
            Server.Disk.Add(request.About, Theirs());
        };
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        Assert.True(isTaken);
        await AssertWholeAsync();
    }

    [Fact]
    public async Task A_new_directory_inherits_the_group_where_the_account_is_not_the_superuser()
    {
        Server.Disk.Add("/lab/.holdfast", new SftpNode(SftpNode.Directory) { Mode = Modes.O700, Uid = 1000 });
        var root = Server.Disk.Find("/lab", follow: false);
        (root.Mode, root.Gid) = (Modes.O2770, 77);
        await _lab.BuildAsync(_lab.Source, Tree);
        var groups = new List<uint>();
        Watch((_, request) => { if (request.Act == SftpAct.Rename) groups.Add(Server.Disk.Find(request.About, follow: false).Gid); });
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        await AssertWholeAsync();
        // Those below the root, which inherits none.
        Assert.Equal(4, groups.Count(group => group == 77));
    }

    [Fact]
    public async Task A_server_without_room_ends_the_run_and_keeps_what_was_complete()
    {
        await _lab.BuildAsync(_lab.Source, string.Join('\n', Enumerable.Range(0, 200).Select(number => $"d{number / 20}/f{number} = {number}")));
        var writes = 0;
        Watch((_, request) => { if (request.Act == SftpAct.Write && ++writes > 150) Server.IsFull = true; });
        Assert.Equal(StoreFault.Full, (await Assert.ThrowsAsync<StoreException>(() => RunAsync())).Fault);
        Assert.NotEmpty(Torn(await SourceAsync()).Missing);
        Assert.Empty(Torn(await SourceAsync()).Torn);

        (Server.Before, Server.IsFull) = (null, false);
        Assert.Equal(RunState.Succeeded, (await RunAsync()).State);
        await AssertWholeAsync();
    }

    [Fact]
    [Trait("row", "N7")]
    [Trait("lane", "slow")]
    public async Task Wherever_a_run_is_cut_off_no_file_is_torn_and_the_next_run_completes_the_copy()
    {
        await _lab.BuildAsync(_lab.Source, Tree);
        var source = await SourceAsync();
        for (var (cut, isOver) = (1, false); !isOver; cut += 9)
        {
            await using var lab = new EngineFixture();
            await lab.BuildAsync(lab.Source, Tree);
            _bench = new SftpFixture();
            var count = 0;
            await using (var store = await _bench.OpenAsync())
            {
                Watch((line, _) => { if (++count >= cut) line.Break(); });
                try { await lab.Engine.RunAsync(lab.Request() with { Destination = store }, Cancellation); }
                catch (StoreException) { /* as it must */ }
            }
            isOver = count < cut;
            Server.Before = null;
            Server.CutPower();
            LetLockExpire();
            Assert.Empty(Torn(source).Torn);

            await using var after = await _bench.OpenAsync();
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            Assert.Equal(RunState.Succeeded, (await lab.Engine.RunAsync(lab.Request() with { Destination = after }, Cancellation)).State);
            AssertWhole(source);
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("row", "D8")]
    [Trait("lane", "slow")]
    public async Task No_file_of_a_first_copy_is_torn_by_a_server_that_misbehaves(string kind)
    {
        await _lab.BuildAsync(_lab.Source, Tree);
        var source = await SourceAsync();
        for (var seed = 0; seed < Lanes.Cases(1, inLongTests: 4); seed++)
        {
            await using var lab = new EngineFixture();
            await lab.BuildAsync(lab.Source, Tree);
            _bench = new SftpFixture();
            var offers = Server.Offers;
            if (seed % 4 == 3 && !kind.StartsWith("power-cut", StringComparison.Ordinal)) Server.Offers = offers = [];
            var faults = Server.Faults = new SftpFaults(kind, new Random(seed), new[] { 0.01, 0.04, 0.15 }[seed % 3], _bench.Time);
            await using (var store = await _bench.OpenAsync())
            {
                // Once the store is locked.
                Server.Before = (_, request) => faults.IsOn |= request.Act == SftpAct.MakeDirectory && request.About.Contains("/tmp/", StringComparison.Ordinal);
                try { await lab.Engine.RunAsync(lab.Request() with { Destination = store, Batch = seed % 2 == 0 ? 5 : 1000 }, Cancellation); }
                catch (StoreException) { /* it may */ }
                (Server.Before, faults.IsOn) = (null, false);
            }
            LetLockExpire();
            Server.Offers = offers;
            if (offers.Count > 0 && kind != "offers-gone") Server.CutPower();
            Assert.True(Torn(source).Torn.Count == 0, $"{kind}, seed {seed}: {string.Join(", ", Torn(source).Torn)}");

            await using var after = await _bench.OpenAsync();
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            var run = await lab.Engine.RunAsync(lab.Request() with { Destination = after }, Cancellation);
            Assert.True(run.State == RunState.Succeeded, $"{kind}, seed {seed}: {run.State}, {run.Message}");
            AssertWhole(source);
        }
    }

    // Several connections send requests at the same time.
    private void Watch(Action<SftpLine, SftpRequest> watch)
    {
        var gate = new Lock();
        Server.Before = (line, request) => { lock (gate) watch(line, request); };
    }

    private void LetLockExpire() => _bench.Time.Advance(_bench.Options.Lease + TimeSpan.FromDays(1));

    private async Task<RunRecord> RunAsync(int batch = 1000)
    {
        _lab.Time.Advance(TimeSpan.FromSeconds(10));
        await using var store = await _bench.OpenAsync();
        return await _lab.Engine.RunAsync(_lab.Request() with { Destination = store, Batch = batch }, Cancellation);
    }

    private async Task AssertWholeAsync() => AssertWhole(await SourceAsync());

    private void AssertWhole(Dictionary<string, string> source)
    {
        var (torn, missing) = Torn(source);
        Assert.Empty(torn);
        Assert.Empty(missing);
        Assert.Empty(Temporaries());
    }

    private async Task<Dictionary<string, string>> SourceAsync()
    {
        var content = new Dictionary<string, string>(StringComparer.Ordinal);
        await foreach (var entry in _lab.Source.ListAsync(ListRequest.Everything, Cancellation))
        {
            if (entry.Path.IsRoot) continue;
            content[entry.Path.ToString()] = entry.Kind switch
            {
                EntryKind.File => await ReadAsync(entry),
                EntryKind.Symlink => "-> " + Encoding.UTF8.GetString(entry.Target.Span),
                _ => "/",
            };
        }
        return content;
    }

    private async Task<string> ReadAsync(Entry entry)
    {
        await using var reader = await _lab.Source.OpenReadAsync(entry, Cancellation);
        var content = new StringBuilder();
        var buffer = new byte[10_000];
        for (var block = await reader.ReadAsync(buffer, Cancellation); !block.IsEnd; block = await reader.ReadAsync(buffer, Cancellation)) content.Append(Encoding.Latin1.GetString(buffer, 0, block.Length));
        return content.ToString();
    }

    /// <summary>What stands under the final names and is not what the source has, and what is missing.</summary>
    private (List<string> Torn, List<string> Missing) Torn(Dictionary<string, string> source)
    {
        var there = new Dictionary<string, string>(StringComparer.Ordinal);
        Walk("", Server.Disk.Find("/lab", follow: false));
        return ([.. there.Where(pair => source.GetValueOrDefault(pair.Key) != pair.Value).Select(pair => pair.Key)], [.. source.Keys.Except(there.Keys)]);

        void Walk(string above, SftpNode directory)
        {
            foreach (var (name, node) in directory.Names.Where(pair => above.Length > 0 || pair.Key != ".holdfast"))
            {
                there[above + name] = node.Kind switch { SftpNode.File => Shown(node), SftpNode.Link => "-> " + node.Target, _ => "/" };
                Walk($"{above}{name}/", node);
            }
        }
    }

    private static SftpNode Theirs()
    {
        var node = new SftpNode(SftpNode.File) { Mode = Modes.O644 };
        node.Write(0, "theirs"u8);
        return node;
    }

    private static string Shown(SftpNode node) => Encoding.Latin1.GetString(node.Data.ToArray());

    private string Content(string path) => Shown(Server.Disk.Find(path, follow: false));

    private List<string> Temporaries() => [.. Server.Disk.Find("/lab/.holdfast/tmp", follow: false).Names.Keys];
}
