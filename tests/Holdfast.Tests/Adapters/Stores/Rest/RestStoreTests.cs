using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Stores;
using Holdfast.Adapters.Stores.Rest;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Adapters.Stores.Rest;

/// <summary>Answers that <c>rest-server</c> and proxies give, and the server of rclone does not.</summary>
public sealed class RestStoreTests
{
    private static readonly byte[] Content = [.. "0123456789"u8];
    private static readonly ObjectId Id = ObjectId.Of(Content);
    private static readonly NewObject Pack = new(TreePath.From($"data/{Id.Abbreviated[..2]}/{Id}"), Content, Id);
    private static readonly TreePath Data = TreePath.From("data");
    private readonly List<string> _requests = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_upload_whose_answer_was_lost_succeeds_although_its_repetition_is_refused()
    {
        await using var store = Open(
            Status(HttpStatusCode.BadGateway),
            Status(HttpStatusCode.Forbidden),
            Body(Content)
        );

        await store.WriteObjectAsync(Pack, Cancellation);

        Assert.Equal([$"POST /lab/data/{Id}", $"POST /lab/data/{Id}", $"HEAD /lab/data/{Id}"], _requests);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_refused_upload_fails_unless_the_whole_file_is_there(bool isCutShort)
    {
        await using var store = Open(
            Status(HttpStatusCode.Forbidden),
            isCutShort ? Body(Content[..4]) : Status(HttpStatusCode.NotFound)
        );

        var error = await Assert.ThrowsAsync<StoreException>(() => store.WriteObjectAsync(Pack, Cancellation).AsTask());

        Assert.Equal(StoreFault.Denied, error.Fault);
    }

    [Theory]
    [InlineData(507, StoreFault.Full, "quota")]
    [InlineData(401, StoreFault.Unavailable, "http-password")]
    [InlineData(413, StoreFault.Unavailable, "proxy")]
    [InlineData(302, StoreFault.Unavailable, "not followed")]
    public async Task A_refusal_is_explained_and_not_repeated(int status, StoreFault fault, string word)
    {
        await using var store = Open(Status((HttpStatusCode)status));

        var error = await Assert.ThrowsAsync<StoreException>(() => store.WriteObjectAsync(Pack, Cancellation).AsTask());

        Assert.Equal(fault, error.Fault);
        Assert.Contains(word, error.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "3456")]
    [InlineData(8, "89")]
    [InlineData(12, "")]
    public async Task A_range_is_taken_from_a_whole_file(int offset, string expected)
    {
        await using var store = Open(Body(Content));
        var buffer = new byte[4];

        var length = await store.ReadObjectAsync(Pack.Path, offset, buffer, Cancellation);

        Assert.Equal(expected, Encoding.ASCII.GetString(buffer, 0, length));
    }

    [Theory]
    [InlineData("[{\"name\":\"a\",\"size\":1}")]
    [InlineData("[{\"name\":\"a\"}]")]
    [InlineData("{}")]
    [InlineData("")]
    public async Task A_broken_listing_is_fetched_again_and_temporary_files_are_left_out(string broken)
    {
        await using var store = Open(
            Listing(broken),
            Listing($$"""[{"name":"{{Id}}","size":10},{"name":"{{Id}}.rest-server-temp1","size":3}]""")
        );

        var listed = await store.ListObjectsAsync(Data, Cancellation);

        Assert.Equal([new StoredObject($"{Id.Abbreviated[..2]}/{Id}", 10, null)], listed);
    }

    [Fact]
    public async Task The_listing_of_another_server_is_not_taken_for_an_empty_one()
    {
        await using var store = Open(Body([.. "[]"u8], "application/json"));

        var error = await Assert.ThrowsAsync<StoreException>(() => store.ListObjectsAsync(Data, Cancellation).AsTask());

        Assert.Contains("version 2", error.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_sign_in_page_of_a_network_does_not_confirm_an_upload()
    {
        await using var store = Open(Body([.. "<html>"u8], "text/html"), Status(HttpStatusCode.OK));

        await store.WriteObjectAsync(Pack, Cancellation);

        Assert.Equal(2, _requests.Count);
    }

    private static HttpResponseMessage Status(HttpStatusCode status) => new(status);

    private static HttpResponseMessage Listing(string json) =>
        Body(Encoding.UTF8.GetBytes(json), "application/vnd.x.restic.rest.v2");

    private static HttpResponseMessage Body(byte[] bytes, string type = "application/octet-stream") =>
        new() { Content = new ByteArrayContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue(type) } } };

    private RestStore Open(params HttpResponseMessage[] answers)
    {
        var options = new RestStoreOptions
        {
            Endpoint = "https://nas.example/lab",
            Transport = () => new Script(new(answers), _requests),
            Rules = NetworkRules.Default with { FirstDelay = TimeSpan.Zero },
        };
        return new RestStore("nas", options, new RestClient("nas", options, login: null));
    }

    private sealed class Script(Queue<HttpResponseMessage> answers, List<string> requests) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            requests.Add($"{request.Method} {request.RequestUri!.PathAndQuery}");
            return Task.FromResult(answers.Dequeue());
        }
    }
}
