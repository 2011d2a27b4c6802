using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Amazon.Runtime;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>Interprets errors of the server, the network and the search for credentials.</summary>
internal static class S3Errors
{
    private static readonly HashSet<string> Throttles = new(StringComparer.Ordinal) { "SlowDown",
        "Throttling", "ThrottlingException", "RequestLimitExceeded", "TooManyRequests", "BandwidthLimitExceeded" };
    private static readonly HashSet<string> Passing = new(StringComparer.Ordinal) { "RequestTimeout", "InternalError",
        "OperationAborted", "ConditionalRequestConflict", "BadDigest", "XAmzContentChecksumMismatch", "IncompleteBody", "ServiceUnavailable" };
    private static readonly HashSet<string> Unusable = new(StringComparer.Ordinal)
    {
        "NoSuchBucket", "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken", "RequestTimeTooSkewed",
            "AccountProblem", "PermanentRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException",
    };

    /// <summary>Classifies an error for retries.</summary>
    public static Failure Classify(Exception error) => error switch
    {
        StoreException => Failure.Permanent,
        S3RefusedException e when Throttles.Contains(e.ErrorCode) || e.StatusCode == HttpStatusCode.TooManyRequests => new Failure(FailureKind.Throttled, e.RetryAfter),
        S3RefusedException e when e.StatusCode == HttpStatusCode.ServiceUnavailable && e.RetryAfter is { } asked => new Failure(FailureKind.Throttled, asked),
        S3RefusedException e when Passing.Contains(e.ErrorCode) || (int)e.StatusCode is >= 500 and not 501 and not 507 || e.StatusCode == HttpStatusCode.RequestTimeout =>
            new Failure(FailureKind.Passing, e.RetryAfter),
        S3RefusedException => Failure.Permanent,
        _ when ConnectionErrors.Explain(error) is not null => Failure.Permanent,
        XmlException or FormatException or TimeoutException or HttpRequestException or HttpIOException or SocketException or IOException => Failure.Passing,
        AmazonClientException e when e.InnerException is { } inner => Classify(inner),
        _ => Failure.Permanent,
    };

    /// <summary>Converts an error to one of the store.</summary>
    public static Exception Translate(string store, TreePath path, Exception error) => error switch
    {
        StoreException or OperationCanceledException => error,
        S3RefusedException { IsOnlyOfHead: true } e => Unavailable(store, path,
            "the server refuses HEAD requests but answers GET requests, so the key is right; "
            + "a caching proxy probably turns HEAD into GET, which breaks the signature: "
            + "turn off its cache for this server", e, isPermanent: true),
        S3RefusedException e when Unusable.Contains(e.ErrorCode) => Unavailable(store, path, e.ErrorCode switch
        {
            "PermanentRedirect" or "AuthorizationHeaderMalformed" or "IllegalLocationConstraintException" =>
                $"the bucket '{e.Bucket}' is in another region than the one configured ({e.Message})",
            "RequestTimeTooSkewed" => "the clocks of this machine and the server differ by more than 15 minutes: synchronize them",
            "NoSuchBucket" => $"the bucket '{e.Bucket}' does not exist: correct its name in the configuration, or create it",
            _ => $"the server rejected the access key ({e.ErrorCode}): check access-key and secret-key",
        }, e, isPermanent: e.ErrorCode is not "ExpiredToken"),
        S3RefusedException { StatusCode: HttpStatusCode.NotFound } e => StoreErrors.NotFound(store, path, e),
        S3RefusedException { StatusCode: HttpStatusCode.PreconditionFailed } => StoreErrors.Changed(store, path),
        S3RefusedException { ErrorCode: "InvalidObjectState" } e =>
            new StoreException(store, path, StoreFault.Denied, "is in an archive storage class and cannot be read before it is retrieved (InvalidObjectState)",
                e) { IsCold = true, Advice = "request its retrieval with 'holdfast restore --retrieve', or exclude it" },
        S3RefusedException { ErrorCode: "KeyTooLongError" } e =>
            new StoreException(store, path, StoreFault.Other, "the name is too long for the bucket (KeyTooLongError)",
                e) { Advice = "shorten the name or that of a parent directory, or exclude it" },
        S3RefusedException e when IsOverQuota(e) => Fail(store, path, StoreFault.Full, $"the quota is exceeded ({e.Message})", e),
        S3RefusedException { StatusCode: HttpStatusCode.Forbidden, ErrorCode: "" or "AccessDenied", Permission: { } permission } e =>
            Fail(store, path, StoreFault.Denied, $"the server denied access ({Text(e)}): the account needs {permission}", e),
        S3RefusedException { StatusCode: HttpStatusCode.Forbidden } e => Fail(store, path, StoreFault.Denied, $"the server denied access ({Text(e)})", e),
        S3RefusedException { ErrorCode: "InvalidStorageClass" or "InvalidArgument", StorageClass: { } storageClass } e =>
            new StoreException(store, path, StoreFault.Other, $"the server refused a file with the storage class {storageClass} ({Text(e)})", e)
            { Advice = "set storage-class to one that the server supports, or remove it to use the default of the bucket" },
        S3RefusedException { StatusCode: HttpStatusCode.InsufficientStorage } e => Fail(store, path, StoreFault.Full, $"no space left ({Text(e)})", e),
        S3RefusedException e => Fail(store, path, Classify(e).Kind == FailureKind.Permanent ? StoreFault.Other : StoreFault.Transient, Text(e), e),
        _ when ConnectionErrors.Explain(error) is { } cause => Unavailable(store, path, cause, error, isPermanent: true),
        AmazonClientException or S3RedirectException => Unavailable(store, path, error.Message, error, isPermanent: Classify(error).Kind == FailureKind.Permanent),
        _ when Classify(error).Kind != FailureKind.Permanent => Fail(store, path, StoreFault.Transient, error.Message, error),
        _ => error,
    };

    // Ceph and MinIO have codes for it. Garage only denies access.
    private static bool IsOverQuota(S3RefusedException e) =>
        e.ErrorCode is "QuotaExceeded" or "XMinioAdminBucketQuotaExceeded"
        || (e.StatusCode == HttpStatusCode.Forbidden && e.Message.Contains("quota is reached", StringComparison.Ordinal));

    private static StoreException Unavailable(string store, TreePath path, string cause, Exception inner, bool isPermanent) =>
        new(store, path, StoreFault.Unavailable, cause, inner) { IsPermanent = isPermanent };

    private static StoreException Fail(string store, TreePath path, StoreFault fault, string cause, Exception inner) => new(store, path, fault, cause, inner);

    private static string Text(S3RefusedException e) =>
        string.IsNullOrEmpty(e.ErrorCode) ? $"HTTP {(int)e.StatusCode}" : string.IsNullOrEmpty(e.Message) || e.Message == e.ErrorCode ? e.ErrorCode : $"{e.ErrorCode}: {e.Message}";
}

/// <summary>The server refused a request.</summary>
internal sealed class S3RefusedException : Exception
{
    private const int LongestText = 16 << 10;

    private S3RefusedException(HttpStatusCode status, string code, string message, TimeSpan? retryAfter) : base(message) =>
        (StatusCode, ErrorCode, RetryAfter) = (status, code, retryAfter);

    /// <summary>The HTTP status; 200 if the error came after the beginning of the answer.</summary>
    public HttpStatusCode StatusCode { get; }

    /// <summary>Error code of the server; empty if there is none.</summary>
    public string ErrorCode { get; }

    /// <summary>How long the server asks to wait; null if it does not say.</summary>
    public TimeSpan? RetryAfter { get; }

    /// <summary>The permission that the request needs; null if the request is unknown.</summary>
    public string? Permission { get; private set; }

    /// <summary>Whether a HEAD request was refused, and a GET request for the same object was not.</summary>
    public bool IsOnlyOfHead { get; set; }

    /// <summary>The requested bucket.</summary>
    public string Bucket { get; private set; } = "";

    /// <summary>Whether the server rejects a header because it does not support the feature.</summary>
    /// <param name="name">The name of the header, or its beginning.</param>
    public bool Rejects(string name) => ErrorCode is "InvalidArgument" or "NotImplemented" && Message.Contains(name, StringComparison.OrdinalIgnoreCase)
        && StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.NotImplemented;

    /// <summary>Whether the credentials are unknown or have expired.</summary>
    public bool RejectsCredentials => ErrorCode is "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "ExpiredToken" or "InvalidToken";

    /// <summary>The storage class that was requested for an object; null for that of the bucket.</summary>
    public string? StorageClass { get; private set; }

    /// <summary>Adds the refused request.</summary>
    public S3RefusedException To(S3Request request, string bucket)
    {
        (Permission, Bucket, StorageClass) = (request.Permission, bucket, request.Headers.GetValueOrDefault("x-amz-storage-class"));
        return this;
    }

    /// <summary>Creates the exception from an answer.</summary>
    public static async Task<S3RefusedException> OfAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        var (code, message) = Read(await TextAsync(response, cancellation));
        return new S3RefusedException(response.StatusCode, code, message,
            Networking.RetryAfter.Read(S3Responses.Header(response, "Retry-After"), S3Responses.Header(response, "Date")));
    }

    /// <summary>The error in the body of an answer with a successful status; null if there is none.</summary>
    public static S3RefusedException? In(XElement answer, HttpStatusCode status) =>
        answer.Name.LocalName == "Error" ? new S3RefusedException(status, answer.ChildText("Code"), answer.ChildText("Message"), null) : null;

    private static async Task<string> TextAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        var buffer = new byte[LongestText];
        return Encoding.UTF8.GetString(buffer, 0, await body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation));
    }

    // A gateway in front of the server may answer in another format. The status is then sufficient.
    private static (string Code, string Message) Read(string text)
    {
        if (!text.Contains("<Error", StringComparison.Ordinal)) return ("", "");
        try
        {
            var error = S3Responses.Read(text);
            return (error.ChildText("Code"), error.ChildText("Message"));
        }
        catch (XmlException) { return ("", ""); }
    }
}

/// <summary>The bucket is on another server.</summary>
/// <param name="host">The other server; null if the answer does not name it.</param>
/// <param name="region">The region of the bucket; null if the answer does not name it.</param>
internal sealed class S3RedirectException(string? host, string? region) : Exception(region is null
    ? $"the server redirects to {host ?? "another one"}, which is not followed: check region and endpoint"
    : $"the bucket is in region {region}: set region to it in the configuration");
