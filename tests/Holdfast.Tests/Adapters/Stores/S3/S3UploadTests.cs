using System.Net;
using System.Text;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Clouds;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.S3;

/// <summary>What becomes of uploads in parts that were not finished: ours are resumed for as long as they make progress, those of other programs are theirs.</summary>
[Trait("row", "C5")]
public sealed class S3UploadTests
{
    private static readonly TimeSpan Long = TimeSpan.FromDays(16);
    private readonly TestTime _time = new(TimeProvider.System.GetUtcNow());
    private readonly S3Fixture _bench;
    private int _partsUntilCut = int.MaxValue;
    private int _parts;

    public S3UploadTests() => _bench = new S3Fixture
    {
        Server = new FakeS3(_time) { SmallestPart = 1 },
        Between = server => new Cutting(server, this),
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_upload_that_takes_several_nights_is_finished_however_long_ago_it_began()
    {
        var content = Content(640_000);
        for (var night = 0; night < 4; night++)
        {
            await RunAsync(store => Assert.ThrowsAsync<StoreException>(() => Write(store, "f", content)), partsUntilCut: 2);
            _time.Advance(TimeSpan.FromDays(10));
        }
        await RunAsync(store => Write(store, "f", content));
        Assert.Equal(content, Encoding.ASCII.GetString(_bench.Server.Contents["lab/f"]));
        Assert.Equal(10, _parts);
        Assert.Equal(0, _bench.Server.Uploads);
        Assert.DoesNotContain(_bench.Server.Contents, pair => pair.Key.Contains("uploads", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_upload_of_ours_that_nobody_resumed_is_aborted()
    {
        await RunAsync(store => Assert.ThrowsAsync<StoreException>(() => Write(store, "f", Content(640_000))), partsUntilCut: 2);
        Assert.Equal(1, _bench.Server.Uploads);
        _time.Advance(Long);
        await RunAsync(_ => Task.CompletedTask);
        Assert.Equal(0, _bench.Server.Uploads);
        Assert.DoesNotContain(_bench.Server.Contents, pair => pair.Key.Contains("uploads", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_interrupted_upload_can_be_dropped_at_once()
    {
        await RunAsync(store => Assert.ThrowsAsync<StoreException>(() => Write(store, "f", Content(640_000))), partsUntilCut: 2);
        await RunAsync(async store =>
        {
            Assert.True(await store.HasPartialFilesAsync(Cancellation));
            await store.DropPartialFilesAsync(Cancellation);
            Assert.False(await store.HasPartialFilesAsync(Cancellation));
        });
        Assert.Equal(0, _bench.Server.Uploads);
    }

    [Fact]
    public async Task A_clock_of_ours_that_is_years_ahead_aborts_nothing()
    {
        await RunAsync(store => Assert.ThrowsAsync<StoreException>(() => Write(store, "f", Content(640_000))), partsUntilCut: 2);
        await RunAsync(_ => Task.CompletedTask, ours: new TestTime(_time.GetUtcNow().AddYears(3)));
        Assert.Equal(1, _bench.Server.Uploads);
    }

    [Theory]
    [InlineData("lab/archive/film")]
    [InlineData("lab/f")]
    [InlineData("elsewhere/film")]
    public async Task Another_programs_upload_is_neither_aborted_nor_resumed(string key)
    {
        var content = Content(640_000);
        using var http = new HttpMessageInvoker(_bench.Server, disposeHandler: false);
        await SendAsync(http, HttpMethod.Post, $"{key}?uploads", "");
        await SendAsync(http, HttpMethod.Put, $"{key}?partNumber=1&uploadId=upload-1", content[..(64 << 10)]);
        _time.Advance(Long * 10);
        await RunAsync(store => Write(store, "f", content));
        Assert.Equal(1, _bench.Server.Uploads);
        Assert.Equal(10, _parts);
        await SendAsync(http, HttpMethod.Put, $"{key}?partNumber=2&uploadId=upload-1", "the end");
    }

    [Fact]
    public async Task A_file_that_became_shorter_since_its_upload_was_cut_off_arrives()
    {
        await RunAsync(store => Assert.ThrowsAsync<StoreException>(() => Write(store, "f", Content(640_000))), partsUntilCut: 6);
        await RunAsync(store => Write(store, "f", Content(200_000)));
        Assert.Equal(200_000, _bench.Server.Contents["lab/f"].Length);
        Assert.Equal(0, _bench.Server.Uploads);
    }

    [Fact]
    public async Task A_record_nobody_understands_stops_nothing()
    {
        _bench.Server.Plant("lab/.holdfast/uploads/later", """{"version":2}"""u8.ToArray());
        _bench.Server.Plant("lab/.holdfast/uploads/torn", [1, 2, 3]);
        await RunAsync(store => Write(store, "f", Content(640_000)));
        Assert.Contains("lab/.holdfast/uploads/later", _bench.Server.Contents.Keys);
    }

    [Fact]
    public async Task A_probe_tells_of_unfinished_uploads_that_are_not_ours()
    {
        using var http = new HttpMessageInvoker(_bench.Server, disposeHandler: false);
        await SendAsync(http, HttpMethod.Post, "lab/film?uploads", "");
        await RunAsync(store => Assert.ThrowsAsync<StoreException>(() => Write(store, "f", Content(640_000))), partsUntilCut: 2);
        await using var store = await _bench.OpenAsync(Options(_time));
        var found = Assert.Single(await store.ProbeAsync(Cancellation).ToListAsync(Cancellation), one => one.Code == "unfinished-uploads");
        Assert.Contains("1 unfinished upload is not recorded", found.Message, StringComparison.Ordinal);
        Assert.Equal(2, _bench.Server.Uploads);
    }

    private S3StoreOptions Options(TimeProvider ours) => _bench.Options with { Time = ours };

    private async Task RunAsync(Func<S3Store, Task> work, int partsUntilCut = int.MaxValue, TimeProvider? ours = null)
    {
        _partsUntilCut = partsUntilCut == int.MaxValue ? int.MaxValue : _parts + partsUntilCut;
        await using var store = await _bench.OpenAsync(Options(ours ?? _time));
        await using var held = await store.TryLockAsync(Cancellation);
        Assert.NotNull(held);
        await work(store);
    }

    private static async Task SendAsync(HttpMessageInvoker http, HttpMethod method, string address, string content)
    {
        using var request = new HttpRequestMessage(method, new Uri($"http://127.0.0.1/bucket/{address}")) { Content = new StringContent(content) };
        using var response = await http.SendAsync(request, Cancellation);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    private static async Task Write(S3Store store, string name, string content) => await store.WriteAsync(new WriteRequest
    {
        Wanted = new Entry { Path = TreePath.From(name), Kind = EntryKind.File, Mode = Modes.O644, Mtime = 5 },
        Content = new BytesReader(Encoding.ASCII.GetBytes(content)),
    }, Cancellation);

    private static string Content(int length) => string.Concat(Enumerable.Range(0, length / 10 + 1).Select(i => $"{i:d9}-"))[..length];

    /// <summary>Takes so many parts, and then none any more.</summary>
    private sealed class Cutting(HttpMessageHandler inner, S3UploadTests test) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (!request.RequestUri!.Query.Contains("partNumber", StringComparison.Ordinal)) return base.SendAsync(request, cancellationToken);
            if (Interlocked.Increment(ref test._parts) <= test._partsUntilCut) return base.SendAsync(request, cancellationToken);
            Interlocked.Decrement(ref test._parts);
            throw new HttpRequestException("the line is cut");
        }
    }
}
