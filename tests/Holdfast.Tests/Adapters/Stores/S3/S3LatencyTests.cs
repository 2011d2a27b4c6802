using System.Collections.Concurrent;
using System.Net;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds;
using Holdfast.TestKit.Trees;

namespace Holdfast.Tests.Adapters.Stores.S3;

/// <summary>Requests to a distant bucket overlap.</summary>
public sealed class S3LatencyTests
{
    private const int Range = 1000;
    private readonly S3Fixture _bucket = new();
    private readonly byte[] _content = [.. Enumerable.Range(0, 20_500).Select(i => (byte)(i % 251))];
    private readonly ConcurrentQueue<long> _ranges = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Directories_are_created_parents_first_and_removed_children_first_several_at_once()
    {
        var time = new TestTime();
        var source = new MemoryStore("source", new MemoryDisk("source", time));
        var files = Enumerable.Range(0, 4).Select(i => $"d{i}/\nd{i}/inner/\nd{i}/inner/f random=1K:{i}");
        await TreeBuilder.BuildAsync(source, string.Join('\n', files));
        var (creations, removals) = (new Meeting(4), new Meeting(4));
        Intercept(async request =>
        {
            if (request.RequestUri!.AbsolutePath.EndsWith("/inner/", StringComparison.Ordinal))
            {
                if (request.Method == HttpMethod.Put)
                    await creations.JoinAsync();
                if (request.Method == HttpMethod.Delete)
                    await removals.JoinAsync();
            }
            return null;
        });
        await using var store = await _bucket.OpenAsync();

        var create = (await ListAsync(source)).Select(entry => new Operation
        {
            Seq = 1,
            Kind = entry.IsDirectory ? OperationKind.MakeDirectory : OperationKind.Create,
            Path = entry.Path,
            Source = entry,
            Reason = "new",
        });
        Assert.Equal(12, await CountDoneAsync(create));

        var there = await ListAsync(store);
        var remove = there
            .Where(entry => entry.IsFile)
            .Concat(there.Where(entry => entry.IsDirectory).Reverse())
            .Select(entry => new Operation
            {
                Seq = 1,
                Kind = entry.IsDirectory ? OperationKind.RemoveDirectory : OperationKind.Remove,
                Path = entry.Path,
                Destination = entry,
                Reason = "deleted",
            });
        Assert.Equal(12, await CountDoneAsync(remove));
        Assert.Empty(await ListAsync(store));

        async Task<int> CountDoneAsync(IEnumerable<Operation> operations)
        {
            var done = 0;
            var job = new TransferJob
            {
                Run = "r",
                Source = source,
                Destination = store,
                Progress = new RunProgress(),
                Time = time,
                Record = (commit, _) =>
                {
                    done += commit.Outcomes.Count(outcome => outcome.Kind == OutcomeKind.Done);
                    return ValueTask.CompletedTask;
                },
            };
            var run = new Transfer(job).RunAsync(operations.ToAsyncEnumerable(), Cancellation);
            await Eventually.SoonAsync(run, "four directories to be changed at once");
            return done;
        }
    }

    [Theory]
    [InlineData(1, null, 32)]
    [InlineData(50, null, 100)]
    [InlineData(400, null, 256)]
    [InlineData(400, 16, 16)]
    public async Task Parallelism_follows_the_latency_unless_it_is_configured(int latency, int? set, int expected)
    {
        var time = new TestTime();
        Intercept(_ =>
        {
            time.Advance(TimeSpan.FromMilliseconds(latency));
            return Task.FromResult<HttpResponseMessage?>(null);
        });
        var options = _bucket.Options with { Time = time };

        await using var store = await _bucket.OpenAsync(set is { } count ? options with { Parallel = count } : options);

        Assert.Equal(expected, store.Facts.Server!.Parallel);
    }

    [Theory]
    [InlineData("/marker", "/marker.copy", "uploads")]
    [InlineData("/root", "max-keys=1000&prefix=lab%2F")]
    public async Task Independent_requests_of_a_new_lock_and_a_listing_share_a_round_trip(params string[] endings)
    {
        Meeting? meeting = null;
        Intercept(async request =>
        {
            var target = request.RequestUri!.PathAndQuery.Replace("uploads%2F", "uploads", StringComparison.Ordinal);
            if (meeting is not null && endings.Any(ending => target.EndsWith(ending, StringComparison.Ordinal)))
                await meeting.JoinAsync();
            return null;
        });
        await using var store = await _bucket.OpenAsync();
        meeting = new Meeting(endings.Length);

        await Eventually.SoonAsync(LockAndListAsync(), "the requests to be sent at once");

        async Task LockAndListAsync()
        {
            await using var held = await store.TryLockAsync(Cancellation);
            Assert.Empty(await ListAsync(store));
        }
    }

    [Fact]
    public async Task A_distant_server_is_sent_eight_parts_at_once()
    {
        var (time, meeting) = (new TestTime(), new Meeting(8));
        Intercept(async request =>
        {
            time.Advance(TimeSpan.FromMilliseconds(50));
            if (request.RequestUri!.Query.Contains("partNumber", StringComparison.Ordinal))
                await meeting.JoinAsync();
            return null;
        });
        await using var store = await _bucket.OpenAsync(_bucket.Options with { Time = time, Memory = 4 * (64 << 10) });

        await Eventually.SoonAsync(WriteAsync(), "eight parts to be sent at once");

        Assert.Equal(640 << 10, _bucket.Server.Contents["lab/f"].Length);

        async Task WriteAsync() => await TreeBuilder.BuildAsync(store, "f random=640K:1");
    }

    [Fact]
    public async Task A_large_object_is_read_in_several_ranges_at_once()
    {
        var meeting = new Meeting(8);
        OnRange(async _ =>
        {
            await meeting.JoinAsync();
            return null;
        });

        var read = ReadAsync();
        await Eventually.SoonAsync(read, "eight ranges to be requested at once");

        Assert.Equal(_content, await read);
        Assert.Equal(Enumerable.Range(1, 20).Select(i => (long)i * Range), _ranges.Order());
    }

    [Theory]
    [InlineData(1000, false)]
    [InlineData(5000, false)]
    [InlineData(1000, true)]
    [InlineData(5000, true)]
    public async Task A_range_that_is_refused_or_ignored_is_read_in_one_stream(long offset, bool isIgnored)
    {
        OnRange(request =>
        {
            var isHit = request.Headers.Range!.Ranges.Single().From == offset;
            if (isHit && isIgnored)
                request.Headers.Range = null;
            return Task.FromResult(isHit && !isIgnored ? FakeS3.Fault(HttpStatusCode.BadRequest, "Invalid") : null);
        });

        Assert.Equal(_content, await ReadAsync());
    }

    [Fact]
    public async Task An_object_that_is_replaced_between_two_ranges_is_not_mixed_with_its_successor()
    {
        OnRange(request =>
        {
            if (request.Headers.Range!.Ranges.Single().From == 12 * Range)
                _bucket.Server.Plant("lab/f", new byte[_content.Length]);
            return Task.FromResult<HttpResponseMessage?>(null);
        });

        await Assert.ThrowsAsync<PreconditionFailedException>(ReadAsync);
    }

    [Fact]
    public async Task Damage_in_a_range_is_found_by_the_hash()
    {
        OnRange(request =>
        {
            if (request.Headers.Range!.Ranges.Single().From != 3 * Range)
                return Task.FromResult<HttpResponseMessage?>(null);
            var damaged = new HttpResponseMessage(HttpStatusCode.PartialContent)
            {
                Content = new ByteArrayContent(new byte[Range]),
            };
            damaged.Headers.TryAddWithoutValidation("ETag", $"\"{_bucket.Server.ETags["lab/f"].Trim('"')}\"");
            return Task.FromResult<HttpResponseMessage?>(damaged);
        });

        Assert.Equal(StoreFault.Transient, (await Assert.ThrowsAsync<StoreException>(ReadAsync)).Fault);
    }

    private static async Task<List<Entry>> ListAsync(IStore store) =>
        await store
            .ListAsync(ListRequest.Everything, Cancellation)
            .Where(entry => !entry.Path.IsRoot)
            .ToListAsync(Cancellation);

    private async Task<byte[]> ReadAsync()
    {
        _bucket.Server.Plant("lab/f", _content);
        await using var store = await _bucket.OpenAsync(_bucket.Options with { RangeSize = Range });
        var entry = await store.StatAsync(TreePath.From("f"), Cancellation);
        await using var reader = await store.OpenReadAsync(entry!, Cancellation);
        var (read, buffer) = (new List<byte>(), new byte[300]);
        while (await reader.ReadAsync(buffer, Cancellation) is { IsEnd: false } block)
            read.AddRange(buffer.AsSpan(0, block.Length));
        return [.. read];
    }

    private void OnRange(Func<HttpRequestMessage, Task<HttpResponseMessage?>> answer) =>
        Intercept(async request =>
        {
            if (request.Headers.Range?.Ranges.Single() is not { From: { } from, To: not null })
                return null;
            _ranges.Enqueue(from);
            return await answer(request);
        });

    private void Intercept(Func<HttpRequestMessage, Task<HttpResponseMessage?>> answer) =>
        _bucket.Between = server => new Interceptor(server, answer);

    /// <summary>Lets nobody continue until enough have arrived.</summary>
    internal sealed class Meeting(int count)
    {
        private readonly TaskCompletionSource _met = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _arrived;

        public Task JoinAsync()
        {
            if (Interlocked.Increment(ref _arrived) == count)
                _met.SetResult();
            return _met.Task;
        }
    }

    internal sealed class Interceptor(
        HttpMessageHandler server,
        Func<HttpRequestMessage, Task<HttpResponseMessage?>> answer
    ) : DelegatingHandler(server)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        ) => await answer(request) ?? await base.SendAsync(request, cancellationToken);
    }
}
