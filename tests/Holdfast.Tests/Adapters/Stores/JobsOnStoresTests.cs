using System.Globalization;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Encrypted;
using Holdfast.Adapters.Stores.Incremental;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;
using Holdfast.TestKit.Trees;
using Holdfast.Tests.Adapters.Encryption;
using Holdfast.Tests.Adapters.Stores.GoogleDrive;
using Holdfast.Tests.Adapters.Stores.Rclone;
using Holdfast.Tests.Adapters.Stores.S3;
using Holdfast.Tests.Adapters.Stores.Sftp;

namespace Holdfast.Tests.Adapters.Stores;

/// <summary>What every kind of job must do on every kind of store: what changed arrives, and the run after it has nothing to do.</summary>
public sealed class JobsOnStoresTests : IAsyncDisposable
{
    private const string Neighbour = "-1";
    private static readonly string[] Forms = ["none", "file", "link", "empty", "full", "pipe"];
    private static readonly string[] Jobs = Lanes.IsLong ? ["mirror", "copy", "backup"] : ["mirror", "backup"];
    private static int _made;
    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();
    private readonly MemoryStore _source;
    private readonly SqliteStateDb _state;
    private readonly List<IDisposable> _benches = [];
    private int _runs;

    public JobsOnStoresTests()
    {
        _source = new MemoryStore("source", new MemoryDisk($"jobs-source-{Interlocked.Increment(ref _made)}", _time));
        _state = SqliteStateDb.Open(_directory.Make("state"));
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static MatrixTheoryData<string, string> Kinds { get; } = new(["memory", "s3", "sftp", "sftp-chroot", "sftp-by-name", "sftp-refusing", "sftp-ignoring", "rclone-bucket", "rclone-folders", "google-drive", "encrypted-s3", "encrypted-sftp", "incremental-s3"], Jobs);

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("lane", "slow")]
    public async Task Whatever_takes_the_place_of_something_of_another_kind_arrives(string kind, string job)
    {
        var open = Opener(kind);
        var changes = Forms.SelectMany(_ => Forms, (from, to) => (Name: $"top/{from}-{to}", From: from, To: to)).Where(change => change.From != change.To).ToList();
        await TreeBuilder.BuildAsync(_source, "top/stays = here\n" + string.Concat(changes.Select(change => Line(change.Name, change.From, "old") + $"{change.Name}{Neighbour} = beside\n")), Cancellation);
        Assert.Equal(RunState.Succeeded, (await RunAsync(open, job)).State);

        foreach (var (name, from, to) in changes)
        {
            await RemoveAsync(name, from);
            await MakeAsync(name, to);
        }
        var changed = await RunAsync(open, job);
        Assert.True(changed.State == RunState.Succeeded, $"{changed.State}: {changed.Message}; {await FindingsAsync()}");

        await using (var store = await open())
        {
            foreach (var (name, from, to) in changes)
            {
                var there = await store.StatAsync(TreePath.From(name), Cancellation);
                var wanted = to switch { "file" => EntryKind.File, "link" => EntryKind.Symlink, "empty" or "full" => EntryKind.Directory, _ => (EntryKind?)null };
                if (to == "link" && !store.Facts.Fidelity.Symlinks) wanted = null;
                if (wanted is null) Assert.True(job != "mirror" || there is null, $"{name}: {there?.Kind} is still there");
                else Assert.True(there?.Kind == wanted, $"{name}: there is {there?.Kind.ToString() ?? "nothing"}; {await FindingsAsync()}");
                if (to == "file") Assert.Equal("new", await ReadAsync(store, name));
                if (to == "full") Assert.Equal("new", await ReadAsync(store, $"{name}/in"));
                Assert.Equal("beside", await ReadAsync(store, name + Neighbour));
            }
        }
        var again = await RunAsync(open, job);
        Assert.True((again.State, again.Tally.Touching) == (RunState.Succeeded, 0), $"{again.State}, {again.Tally}: {await FindingsAsync()}");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Dates_a_store_cannot_keep_are_sent_once(string kind, string job)
    {
        var open = Opener(kind);
        long[] seconds = [-8_000_000_000, -2_147_483_649, -86_400, -1, 0, 1, 2_147_483_648, 4_294_967_296, 9_000_000_000];
        var tree = string.Concat(seconds.Select((second, i) => string.Create(CultureInfo.InvariantCulture, $"f{i} mtime={second} = content {i}\ng{i} mtime={second}.123456789 = content {i}\nd{i}/ mtime={second}\n")));
        await TreeBuilder.BuildAsync(_source, tree, Cancellation);
        var first = await RunAsync(open, job);
        Assert.True(first.State == RunState.Succeeded, $"{first.State}: {first.Message}; {await FindingsAsync()}");
        var again = await RunAsync(open, job);
        Assert.True((again.State, again.Tally.Touching) == (RunState.Succeeded, 0), $"{again.State}, {again.Tally}: {string.Join(", ", await OperationsAsync())}");
    }

    [Theory]
    [InlineData("s3")]
    [InlineData("sftp")]
    [InlineData("google-drive")]
    [InlineData("rclone-bucket")]
    [InlineData("encrypted-s3")]
    public async Task A_source_that_shows_no_files_is_reported_whatever_it_is(string kind)
    {
        await using var source = await Opener(kind)();
        var destination = new MemoryStore("copies", new MemoryDisk($"jobs-destination-{Interlocked.Increment(ref _made)}", _time));
        var run = await new SyncEngine(_state, _time).RunAsync(new RunRequest
        {
            Run = new RunRecord { Id = "run", Job = "job", Kind = "backup", Source = source.Facts.Name, Destination = "copies", Started = _time.GetUtcNow() },
            Source = source,
            Destination = destination,
            Before = await StoresBefore.ReadAsync(_state.Stores, Cancellation),
            Planner = new MirrorPlanner(new MirrorRules { IsBackup = true }, Fidelity.Common(source.Facts.Fidelity, destination.Facts.Fidelity)),
            DetectsRenames = true,
        }, Cancellation);
        var finding = Assert.Single(await _state.Findings.OpenAsync("job", 10, Cancellation)).Finding;
        Assert.Equal((RunState.Succeeded, "empty-source", Severity.Warning), (run.State, finding.Code, finding.Severity));
        Assert.Contains($"source {source.Facts.Name} has no files", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_of_a_Drive_that_takes_nothing_more_is_one_finding_and_the_rest_is_carried()
    {
        var bench = new DriveFixture();
        bench.Between = server => new FullFolder(server);
        await TreeBuilder.BuildAsync(_source, string.Concat(Enumerable.Range(0, 40).Select(i => $"full/refused-{i} = {i}\n")) + "other/a = 1\nlast = 2\n", Cancellation);
        for (var run = 0; run < 2; run++)
        {
            var partial = await RunAsync(async () => await bench.OpenAsync(), "backup");
            Assert.Equal((RunState.Partial, 40), (partial.State, partial.Tally.Failed));
            var finding = Assert.Single(await _state.Findings.OpenAsync("job", 20, Cancellation)).Finding;
            Assert.Contains("numChildrenInNonRootLimitExceeded", finding.Message, StringComparison.Ordinal);
            Assert.Contains("several folders", finding.Advice, StringComparison.Ordinal);
        }
        await using var store = await bench.OpenAsync();
        Assert.Equal(("1", "2"), (await ReadAsync(store, "other/a"), await ReadAsync(store, "last")));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var bench in _benches) bench.Dispose();
        await _source.DisposeAsync();
        await _state.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>Opens the destination as each run does: nothing a store learnt in one is there in the next.</summary>
    private Func<ValueTask<IStore>> Opener(string kind)
    {
        if (kind == "s3")
        {
            var bench = new S3Fixture();
            return async () => await bench.OpenAsync();
        }
        if (kind.StartsWith("sftp", StringComparison.Ordinal))
        {
            var bench = SftpFixture.Of(kind);
            return async () => await bench.OpenAsync();
        }
        if (kind == "google-drive")
        {
            var bench = new DriveFixture();
            return async () => await bench.OpenAsync();
        }
        if (kind.StartsWith("rclone", StringComparison.Ordinal))
        {
            var bench = new RcloneFixture(kind == "rclone-bucket");
            _benches.Add(bench);
            return async () => await bench.OpenAsync();
        }
        var encryption = new StoreEncryption(Samples.Key.Id, true);
        if (kind == "encrypted-s3")
        {
            var bench = new S3Fixture();
            return async () => new EncryptedStore(await bench.OpenAsync(bench.Options with { ClientEncryption = encryption }), [Samples.Key]);
        }
        if (kind == "encrypted-sftp")
        {
            var bench = new SftpFixture();
            return async () => new EncryptedStore(await bench.OpenAsync(bench.Options with { ClientEncryption = encryption }), [Samples.Key]);
        }
        if (kind == "incremental-s3")
        {
            var bench = new S3Fixture();
            var lists = new BlockLists(LinuxSystemCalls.Instance, $"{_directory.Path}/blocks", null);
            return async () => new IncrementalStore(await bench.OpenAsync(), lists, _time, new IncrementalOptions { WholeEvery = TimeSpan.FromDays(1), MinSize = 1, SmallestBlock = 2 });
        }
        var disk = new MemoryDisk($"jobs-destination-{Interlocked.Increment(ref _made)}", _time);
        return () => ValueTask.FromResult<IStore>(new MemoryStore("destination", disk));
    }

    private async Task<RunRecord> RunAsync(Func<ValueTask<IStore>> open, string job)
    {
        _time.Advance(TimeSpan.FromMinutes(10));
        await using var destination = await open();
        var rules = new MirrorRules { IsCopy = job == "copy", IsBackup = job == "backup", Extraneous = job == "mirror" ? ExtraneousRule.Delete : ExtraneousRule.Keep };
        return await new SyncEngine(_state, _time).RunAsync(new RunRequest
        {
            Run = new RunRecord { Id = $"run-{++_runs}", Job = "job", Kind = job, Source = "source", Destination = destination.Facts.Name, Started = _time.GetUtcNow() },
            Source = _source,
            Destination = destination,
            Before = await StoresBefore.ReadAsync(_state.Stores, Cancellation),
            Planner = new MirrorPlanner(rules, Fidelity.Common(_source.Facts.Fidelity, destination.Facts.Fidelity)),
            Guards = new GuardRules { MaxDelete = new MassLimit(null, null), MaxOverwrite = new MassLimit(null, null) },
            DetectsRenames = job == "mirror",
            MayStream = true,
        }, Cancellation);
    }

    private static string Line(string name, string form, string content) => form switch
    {
        "file" => $"{name} = {content}\n",
        "link" => $"{name} -> {content}\n",
        "empty" => $"{name}/\n",
        "full" => $"{name}/in = {content}\n",
        "pipe" => $"{name} |\n",
        _ => "",
    };

    private async Task RemoveAsync(string name, string form)
    {
        if (form == "none") return;
        if (form == "pipe")
        {
            lock (_source.Disk.Gate) _source.Disk.Detach(_source.Disk.Find(TreePath.From(name).Parent)!, TreePath.From(name));
            return;
        }
        if (form == "full") await _source.DeleteAsync((await _source.StatAsync(TreePath.From($"{name}/in"), Cancellation))!, Cancellation);
        await _source.DeleteAsync((await _source.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);
    }

    private async Task MakeAsync(string name, string form)
    {
        var path = TreePath.From(name);
        if (form == "pipe") _source.Disk.Plant(path, Modes.O644);
        if (form is "empty" or "full") await _source.MakeDirectoryAsync(new Entry { Path = path, Kind = EntryKind.Directory, Mode = Modes.O755 }, Cancellation);
        var wanted = new Entry { Path = form == "full" ? path.Child("in"u8) : path, Kind = form == "link" ? EntryKind.Symlink : EntryKind.File, Mode = Modes.O644, Mtime = 5, Target = form == "link" ? "new"u8.ToArray() : default };
        if (form is "file" or "full" or "link") await _source.WriteAsync(new WriteRequest { Wanted = wanted, Content = form == "link" ? null : new BytesReader("new"u8.ToArray()) }, Cancellation);
    }

    private static async Task<string> ReadAsync(IStore store, string name)
    {
        await using var reader = await store.OpenReadAsync((await store.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);
        var (buffer, length) = (new byte[1000], 0);
        while (await reader.ReadAsync(buffer.AsMemory(length), Cancellation) is { IsEnd: false } block) length += block.Length;
        return Encoding.UTF8.GetString(buffer, 0, length);
    }

    private async Task<string> FindingsAsync() => string.Join("; ", (await _state.Findings.OpenAsync("job", 20, Cancellation)).Select(open => $"{open.Finding.Path}: {open.Finding.Message}"));

    private async Task<List<string>> OperationsAsync() => await _state.Runs.OutcomesAsync($"run-{_runs}", Cancellation).Select(outcome => $"{outcome.Operation.Kind}:{outcome.Operation.Path} ({outcome.Operation.Reason})").Take(20).ToListAsync(Cancellation);

    /// <summary>Refuses files as Google does when a folder has as many entries as it may.</summary>
    private sealed class FullFolder(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var isRefused = request.Method == HttpMethod.Post && request.Content is { } content && (await content.ReadAsStringAsync(cancellationToken)).Contains("refused-", StringComparison.Ordinal);
            return !isRefused ? await base.SendAsync(request, cancellationToken) : new HttpResponseMessage(System.Net.HttpStatusCode.Forbidden)
            {
                Content = new StringContent("""{"error":{"code":403,"message":"The limit for this folder's number of children has been exceeded.","errors":[{"domain":"global","reason":"numChildrenInNonRootLimitExceeded"}]}}"""),
            };
        }
    }
}
