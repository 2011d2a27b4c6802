using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.S3;

/// <summary>Errors name their cause and what to do. Those that need a correction are reported at once, others after further attempts.</summary>
[Trait("row", "D8")]
public sealed class S3ErrorTests
{
    private readonly S3Fixture _bench = new();
    private readonly List<string> _notes = [];
    private int _requests;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static TheoryData<string> Permissions { get; } =
    [
        "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts", "s3:GetObjectTagging",
        "s3:ListBucketMultipartUploads", "s3:PutObjectTagging", "s3:GetBucketVersioning",
    ];

    [Theory]
    [MemberData(nameof(Permissions))]
    public async Task A_test_of_the_store_names_each_missing_permission(string permission)
    {
        await using var store = await _bench.OpenAsync();
        _bench.Server.Denied.Add(permission);
        var found = await store.ProbeAsync(Cancellation).ToListAsync(Cancellation);
        Assert.Contains(found, one => one.Message.Contains(permission, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_run_without_the_permission_to_list_names_it()
    {
        _bench.Server.Denied.Add("s3:ListBucket");
        var denied = await Assert.ThrowsAsync<StoreException>(async () => await _bench.OpenAsync());
        Assert.Equal(StoreFault.Denied, denied.Fault);
        Assert.Contains("the account needs s3:GetObject and s3:ListBucket", denied.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_copy_of_a_large_file_without_the_permission_to_read_tags_names_it()
    {
        await using var store = await _bench.OpenAsync();
        var large = (await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File }, Content = new BytesReader(new byte[300_000]) }, Cancellation)).Entry;
        _bench.Server.Denied.Add("s3:GetObjectTagging");
        var denied = await Assert.ThrowsAsync<StoreException>(async () => await store.MoveAsync(large, TreePath.From("g"), Cancellation));
        Assert.Contains("s3:GetObjectTagging", denied.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("NoSuchBucket", HttpStatusCode.NotFound, "the bucket 'bucket' does not exist")]
    [InlineData("SignatureDoesNotMatch", HttpStatusCode.Forbidden, "check access-key and secret-key")]
    [InlineData("InvalidAccessKeyId", HttpStatusCode.Forbidden, "check access-key and secret-key")]
    [InlineData("AuthorizationHeaderMalformed", HttpStatusCode.BadRequest, "in another region")]
    public async Task What_the_server_rejects_for_good_is_asked_once(string code, HttpStatusCode status, string message) =>
        await FailsAtOnceAsync(() => FakeS3.Fault(status, code), message);

    [Fact]
    public async Task A_bucket_in_another_region_is_reported_with_its_region() => await FailsAtOnceAsync(() =>
    {
        var elsewhere = FakeS3.Fault(HttpStatusCode.MovedPermanently, "PermanentRedirect");
        elsewhere.Headers.Add("x-amz-bucket-region", "eu-central-1");
        return elsewhere;
    }, "the bucket is in region eu-central-1");

    [Fact]
    public async Task A_server_name_that_does_not_exist_is_asked_once() => await FailsAtOnceAsync(
        () => throw new HttpRequestException("Name or service not known (s3.example:443)", new SocketException((int)SocketError.HostNotFound)), "the name of the server does not exist");

    [Fact]
    public async Task A_certificate_that_is_not_trusted_is_reported_with_the_remedy() => await FailsAtOnceAsync(
        () => throw new HttpRequestException("The SSL connection could not be established, see inner exception.",
            new AuthenticationException("The remote certificate is invalid because of errors in the certificate chain: UntrustedRoot")), "SSL_CERT_FILE");

    [Fact]
    public async Task A_connection_that_is_refused_is_tried_again_and_each_attempt_is_noted()
    {
        var failure = await FailAsync(() => throw new HttpRequestException("Connection refused", new SocketException((int)SocketError.ConnectionRefused)));
        Assert.False(failure.IsPermanent);
        Assert.Equal(S3Fixture.Hasty.MaxAttempts, _requests);
        Assert.Equal(_requests - 1, _notes.Count(note => note.EndsWith("Connection refused; retrying", StringComparison.Ordinal)));
    }

    private async Task FailsAtOnceAsync(Func<HttpResponseMessage> answer, string message)
    {
        var failure = await FailAsync(answer);
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.Equal((StoreFault.Unavailable, true, 1), (failure.Fault, failure.IsPermanent, _requests));
        Assert.Empty(_notes);
    }

    private async Task<StoreException> FailAsync(Func<HttpResponseMessage> answer)
    {
        _bench.Between = server => new Answering(server, () =>
        {
            _requests++;
            return answer();
        });
        return await Assert.ThrowsAsync<StoreException>(async () => await _bench.OpenAsync(_bench.Options with { Note = _notes.Add }));
    }

    private sealed class Answering(HttpMessageHandler inner, Func<HttpResponseMessage> answer) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) => Task.FromResult(answer());
    }
}
