using System.Globalization;
using System.Net;
using System.Web;
using System.Xml.Linq;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.S3;

/// <summary>Servers and proxies that answer differently from AWS.</summary>
public sealed class OtherServersTests
{
    private readonly S3Fixture _bench = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(2100)]
    public async Task A_server_that_lists_directory_by_directory_is_listed_in_order(int files)
    {
        string[] inner = [.. Enumerable.Range(10_000, files).Select(number => $"docs/{number}")];
        foreach (var name in (string[])[".holdfast/other", "docs.txt", "z", .. inner])
            _bench.Server.Plant($"lab/{name}", [1]);
        Answer((request, pass) => IsListing(request) ? Task.FromResult(ListAsTree(request)) : pass());
        await using var store = await _bench.OpenAsync();

        var listed = await store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation);

        Assert.Equal(["./", "docs.txt", "docs/", .. inner, "z"], listed.Select(entry => entry.ToString()));
    }

    [Fact]
    public void The_path_of_an_endpoint_comes_before_the_bucket()
    {
        var endpoint = S3Endpoint.Of(null, "https://example.com/storage/v1/s3/", null, null);
        Assert.Equal("/storage/v1/s3/bucket/key", S3Address.Of(endpoint, "bucket").PathOf("key"));
    }

    [Fact]
    public async Task An_object_that_the_server_would_unpack_is_read_as_it_is_stored()
    {
        _bench.Server.Plant("lab/page", [1, 2, 3]);
        Answer(
            async (request, pass) =>
            {
                var response = await pass();
                if (request.RequestUri!.AbsolutePath == "/bucket/lab/page" && request.Headers.AcceptEncoding.Count == 0)
                    response.Content = new StringContent("unpacked") { Headers = { ContentLength = null } };
                return response;
            }
        );
        await using var store = await _bench.OpenAsync();

        var entry = await store.StatAsync(TreePath.From("page"), Cancellation);

        Assert.Equal([1, 2, 3], await S3Fixture.ReadAsync(await store.OpenReadAsync(entry!, Cancellation)));
    }

    [Fact]
    public async Task A_proxy_that_breaks_only_head_requests_is_named_as_the_cause()
    {
        Answer(
            (request, pass) =>
                request.Method == HttpMethod.Head
                    ? Task.FromResult(FakeS3.Fault(HttpStatusCode.Forbidden, null))
                    : pass()
        );
        await using var store = await _bench.OpenAsync();

        var error = await Assert.ThrowsAsync<StoreException>(() =>
            store.StatAsync(TreePath.From("f"), Cancellation).AsTask()
        );

        Assert.Contains("proxy", error.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_upload_that_cannot_be_aborted_does_not_stop_later_runs()
    {
        _bench.Server.Denied.UnionWith(["s3:ListMultipartUploadParts", "s3:AbortMultipartUpload"]);
        await using (var first = await _bench.OpenAsync())
            await first.Service.BeginAsync("lab/large", TreePath.Root, new Dictionary<string, string>(), Cancellation);
        var notes = new List<string>();
        await using var store = await _bench.OpenAsync(_bench.Options with { Note = notes.Add });

        await using var held = await store.TryLockAsync(Cancellation);

        var wanted = new Entry { Path = TreePath.From("small"), Kind = EntryKind.File };
        await store.WriteAsync(
            new WriteRequest { Wanted = wanted, Content = new BytesReader(new byte[] { 1 }) },
            Cancellation
        );
        Assert.Equal([1], _bench.Server.Contents["lab/small"]);
        Assert.Contains(notes, note => note.Contains("s3:ListMultipartUploadParts", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_connection_that_ends_after_a_refusal_does_not_change_the_result_of_a_test()
    {
        var wasRefused = false;
        Answer(
            async (request, pass) =>
            {
                if (Interlocked.Exchange(ref wasRefused, false))
                    throw new HttpRequestException("the connection was closed");
                var response = await pass();
                wasRefused =
                    response.StatusCode == HttpStatusCode.PreconditionFailed
                    && request.Content?.Headers.ContentLength > 0
                    && request.Headers.ConnectionClose != true;
                return response;
            }
        );
        await using var store = await _bench.OpenAsync();

        var found = await store.ProbeAsync(Cancellation).ToListAsync(Cancellation);

        Assert.All(found, one => Assert.Equal(Severity.Info, one.Severity));
    }

    [Fact]
    public async Task A_gateway_that_drops_the_slash_of_a_directory_gets_a_file_in_it()
    {
        Answer(
            (request, pass) =>
            {
                if (!IsListing(request))
                    request.RequestUri = new Uri(request.RequestUri!.AbsoluteUri.TrimEnd('/'));
                return pass();
            }
        );
        var directory = new Entry
        {
            Path = TreePath.From("docs"),
            Kind = EntryKind.Directory,
            Mode = Modes.O750,
        };
        await using (var writer = await _bench.OpenAsync())
        {
            await using var held = await writer.TryLockAsync(Cancellation);
            await writer.MakeDirectoryAsync(directory, Cancellation);
        }
        _bench.Server.Plant("lab/docs/.a", [1]);
        await using var store = await _bench.OpenAsync();

        var listed = await store.ListAsync(ListRequest.Everything, Cancellation).ToListAsync(Cancellation);

        Assert.Equal(["./", "docs/", "docs/.a"], listed.Select(entry => entry.ToString()));
        Assert.Equal(Modes.O750, listed[1].Mode);
        Assert.DoesNotContain("lab/docs", _bench.Server.Contents.Keys);
    }

    [Fact]
    public async Task A_server_that_would_take_tags_for_content_gets_none()
    {
        Answer(
            (request, pass) =>
            {
                if (request.RequestUri!.Query.StartsWith("?tagging", StringComparison.Ordinal))
                    request.RequestUri = new Uri(request.RequestUri.GetLeftPart(UriPartial.Path));
                return pass();
            }
        );
        await using var store = await _bench.OpenAsync();
        var (wanted, content) = (new Entry { Path = TreePath.From("large"), Kind = EntryKind.File }, new byte[200_000]);

        await store.WriteAsync(new WriteRequest { Wanted = wanted, Content = new BytesReader(content) }, Cancellation);

        Assert.Equal(content, _bench.Server.Contents["lab/large"]);
    }

    [Fact]
    public async Task The_sign_in_page_of_a_network_is_not_taken_for_a_stored_object()
    {
        Answer(
            (request, send) =>
                request.RequestUri!.AbsolutePath.EndsWith("/pack", StringComparison.Ordinal)
                    ? Task.FromResult(
                        new HttpResponseMessage { Content = new StringContent("<p>Sign in", null, "text/html") }
                    )
                    : send()
        );
        await using var store = await _bench.OpenAsync();
        var wanted = new Entry
        {
            Path = TreePath.From("pack"),
            Kind = EntryKind.File,
            Size = 3,
        };

        var error = await Assert.ThrowsAsync<StoreException>(async () =>
            await store.WriteAsync(
                new WriteRequest { Wanted = wanted, Content = new BytesReader(new byte[3]) },
                Cancellation
            )
        );

        Assert.Contains("web page", error.Message, StringComparison.Ordinal);
    }

    private void Answer(Func<HttpRequestMessage, Func<Task<HttpResponseMessage>>, Task<HttpResponseMessage>> answer) =>
        _bench.Between = server => new Front(server, answer);

    private static bool IsListing(HttpRequestMessage request) =>
        request.RequestUri!.Query.Contains("list-type", StringComparison.Ordinal);

    private HttpResponseMessage ListAsTree(HttpRequestMessage request)
    {
        static string InTree(string key) => key.Replace('/', '\0');
        var query = HttpUtility.ParseQueryString(request.RequestUri!.Query);
        var limit = int.Parse(query["max-keys"]!, CultureInfo.InvariantCulture);
        var keys = _bench
            .Server.Contents.Keys.Where(key => key.StartsWith(query["prefix"]!, StringComparison.Ordinal))
            .Where(key => string.CompareOrdinal(InTree(key), InTree(query["start-after"] ?? "")) > 0)
            .OrderBy(InTree, StringComparer.Ordinal)
            .ToList();
        var page = new XElement(
            "ListBucketResult",
            new XElement("IsTruncated", keys.Count > limit),
            keys.Take(limit).Select(key => new XElement("Contents", new XElement("Key", key), new XElement("Size", 1)))
        );
        return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(page.ToString()) };
    }
}
