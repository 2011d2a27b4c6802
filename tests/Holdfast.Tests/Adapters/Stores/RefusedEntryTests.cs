using System.Net;
using System.Text;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds;
using Holdfast.TestKit.Stores;
using Holdfast.TestKit.Trees;
using Holdfast.Tests.Adapters.Stores.Rclone;
using Holdfast.Tests.Adapters.Stores.S3;
using Holdfast.Tests.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Adapters.Stores;

/// <summary>A server that refuses some entries: each costs itself, in a source as in a destination, and is not tried again and again.</summary>
[Trait("row", "N2")]
public sealed class RefusedEntryTests : IAsyncDisposable
{
    private static int _made;
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();
    private readonly MemoryStore _memory;
    private readonly SqliteStateDb _state;
    private readonly List<IDisposable> _benches = [];
    private readonly HashSet<string> _closedKeys = new(StringComparer.Ordinal);
    private int _runs;

    public RefusedEntryTests()
    {
        _memory = new MemoryStore("here", new MemoryDisk($"refused-{Interlocked.Increment(ref _made)}", _time));
        _state = SqliteStateDb.Open(_directory.Make("state"));
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("s3")]
    [InlineData("sftp")]
    [InlineData("rclone-bucket")]
    [InlineData("rclone-folders")]
    public async Task Files_and_directories_of_the_source_that_cannot_be_read_cost_only_themselves(string kind)
    {
        var (open, closed) = Opener(kind);
        await ChangeAsync(open, store => TreeBuilder.BuildAsync(store, "bad = 1\nd/bad = 2\nd/y = 3\nshut/x = 4\ngone = 5\n", Cancellation));
        Assert.Equal(RunState.Succeeded, (await RunAsync(open, fromServer: true)).State);
        await ChangeAsync(open, async store =>
        {
            foreach (var name in new[] { "bad", "d/bad", "gone" }) await store.DeleteAsync((await store.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);
            foreach (var (name, content) in new[] { ("bad", "changed"), ("d/bad", "changed too"), ("d/new", "6"), ("last", "7") })
                await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From(name), Kind = EntryKind.File, Mode = Modes.O644, Mtime = 7_000_000_000 }, Content = new BytesReader(Encoding.UTF8.GetBytes(content)) }, Cancellation);
        });
        closed.UnionWith(["bad", "shut"]);

        for (var run = 0; run < 2; run++)
        {
            var ended = await RunAsync(open, fromServer: true);

            Assert.True((ended.State, ended.Tally.Failed, ended.MayPass) == (RunState.Partial, 2, false), $"{ended.State}, {ended.Tally}, {ended.MayPass}: {await FindingsAsync()}");
            Assert.Equal(["bad = 1", "d/bad = 2", "d/new = 6", "d/y = 3", "last = 7", "shut/x = 4"], await FilesAsync(_memory));
        }

        closed.Clear();
        Assert.Equal(RunState.Succeeded, (await RunAsync(open, fromServer: true)).State);
        Assert.Equal(["bad = changed", "d/bad = changed too", "d/new = 6", "d/y = 3", "last = 7", "shut/x = 4"], await FilesAsync(_memory));
    }

    [Theory]
    [InlineData("s3")]
    [InlineData("sftp")]
    [InlineData("rclone-bucket")]
    [InlineData("rclone-folders")]
    public async Task Files_that_the_destination_refuses_cost_only_themselves(string kind)
    {
        var (open, closed) = Opener(kind);
        await TreeBuilder.BuildAsync(_memory, "bad = 1\nd/bad = 2\nd/y = 3\nz = 4\n", Cancellation);
        closed.Add("bad");

        for (var run = 0; run < 2; run++)
        {
            var ended = await RunAsync(open, fromServer: false);

            Assert.True((ended.State, ended.Tally.Failed, ended.MayPass) == (RunState.Partial, 2, false), $"{ended.State}, {ended.Tally}, {ended.MayPass}: {await FindingsAsync()}");
            await using var store = await open();
            Assert.Equal(["d/y = 3", "z = 4"], await FilesAsync(store));
        }

        closed.Clear();
        Assert.Equal(RunState.Succeeded, (await RunAsync(open, fromServer: false)).State);
    }

    [Theory]
    [InlineData("sftp", true)]
    [InlineData("sftp", false)]
    [InlineData("rclone-folders", true)]
    public async Task The_lost_and_found_of_a_disk_on_a_server_is_left_out(string kind, bool isClosed)
    {
        var (open, closed) = Opener(kind);
        await ChangeAsync(open, store => TreeBuilder.BuildAsync(store, "a = 1\nlost+found/ mode=700\nd/lost+found/x = 2\n", Cancellation));
        if (isClosed) closed.Add("lost+found");

        var ended = await RunAsync(open, fromServer: true);

        // Only the one at the top is the file system's.
        Assert.Equal(isClosed ? RunState.Partial : RunState.Succeeded, ended.State);
        Assert.Null(await _memory.StatAsync(TreePath.From("lost+found"), Cancellation));
        Assert.DoesNotContain(await _state.Findings.OpenAsync("job", 10, Cancellation), open => open.Finding.Path == TreePath.From("lost+found"));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var bench in _benches) bench.Dispose();
        await _memory.DisposeAsync();
        await _state.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>Opens a store on a server, and has the names that the server refuses.</summary>
    private (Func<ValueTask<IStore>> Open, ISet<string> Closed) Opener(string kind)
    {
        if (kind == "s3")
        {
            var bench = new S3Fixture { Between = server => new ClosedKeys(server, _closedKeys) };
            return (async () => await bench.OpenAsync(), _closedKeys);
        }
        if (kind == "sftp")
        {
            var bench = new SftpFixture();
            return (async () => await bench.OpenAsync(), bench.Server.Closed);
        }
        var rclone = new RcloneFixture(kind == "rclone-bucket");
        _benches.Add(rclone);
        return (async () => await rclone.OpenAsync(), rclone.Server.Closed);
    }

    private static async Task ChangeAsync(Func<ValueTask<IStore>> open, Func<IStore, ValueTask> change)
    {
        await using var store = await open();
        await using var held = await store.GetCapability<ILockingStore>()!.TryLockAsync(Cancellation);
        await change(store);
    }

    private async Task<RunRecord> RunAsync(Func<ValueTask<IStore>> open, bool fromServer)
    {
        _time.Advance(TimeSpan.FromMinutes(10));
        await using var server = await open();
        var (source, destination) = fromServer ? (server, (IStore)_memory) : (_memory, server);
        return await new SyncEngine(_state, _time).RunAsync(new RunRequest
        {
            Run = new RunRecord { Id = $"run-{++_runs}", Job = "job", Kind = "mirror", Source = source.Facts.Name, Destination = destination.Facts.Name, Started = _time.GetUtcNow() },
            Source = source,
            Destination = destination,
            Before = await StoresBefore.ReadAsync(_state.Stores, Cancellation),
            Planner = new MirrorPlanner(new MirrorRules { Extraneous = ExtraneousRule.Delete }, Fidelity.Common(source.Facts.Fidelity, destination.Facts.Fidelity)),
            Guards = new GuardRules { MaxDelete = new MassLimit(null, null), MaxOverwrite = new MassLimit(null, null) },
            DetectsRenames = true,
            MayStream = true,
        }, Cancellation);
    }

    private static async Task<string[]> FilesAsync(IStore store)
    {
        var files = new List<string>();
        await foreach (var entry in store.ListAsync(ListRequest.Everything, Cancellation))
        {
            if (!entry.IsFile) continue;
            await using var reader = await store.OpenReadAsync(entry, Cancellation);
            var (buffer, length) = (new byte[1000], 0);
            while (await reader.ReadAsync(buffer.AsMemory(length), Cancellation) is { IsEnd: false } block) length += block.Length;
            files.Add($"{entry.Path} = {Encoding.UTF8.GetString(buffer, 0, length)}");
        }
        return [.. files];
    }

    private async Task<string> FindingsAsync() => string.Join("; ", (await _state.Findings.OpenAsync("job", 20, Cancellation)).Select(open => $"{open.Finding.Path}: {open.Finding.Message}"));

    /// <summary>Refuses to hand out or take some objects, as a bucket's policy or a lost encryption key does.</summary>
    private sealed class ClosedKeys(HttpMessageHandler inner, HashSet<string> closed) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            closed.Contains(request.RequestUri!.AbsolutePath.Split('/')[^1]) && request.Method != HttpMethod.Head
                ? Task.FromResult(FakeS3.Fault(HttpStatusCode.Forbidden, "AccessDenied")) : base.SendAsync(request, cancellationToken);
    }
}
