using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rest;

/// <summary>The server has refused a request.</summary>
/// <param name="status">The status of its answer.</param>
/// <param name="retryAfter">How long it asks to wait; null if it does not say.</param>
internal sealed class RestRefusedException(HttpStatusCode status, TimeSpan? retryAfter)
    : Exception($"the server answers with HTTP {(int)status}")
{
    public HttpStatusCode Status => status;

    public TimeSpan? RetryAfter => retryAfter;
}

/// <summary>Interprets errors of a REST server and of the network.</summary>
internal static class RestErrors
{
    /// <summary>Classifies an error for retries.</summary>
    public static Failure Classify(Exception error) =>
        error switch
        {
            RestRefusedException { Status: HttpStatusCode.TooManyRequests } e => new(
                FailureKind.Throttled,
                e.RetryAfter
            ),
            // 400 is the answer to an upload that was damaged on its way.
            RestRefusedException e => (int)e.Status is 400 or 408 or (>= 500 and not 501 and not 507)
                ? new(FailureKind.Passing, e.RetryAfter)
                : Failure.Permanent,
            StoreException => Failure.Permanent,
            _ when ConnectionErrors.Explain(error) is not null => Failure.Permanent,
            JsonException or TimeoutException or HttpRequestException or SocketException or IOException =>
                Failure.Passing,
            _ => Failure.Permanent,
        };

    /// <summary>The error of the store for it; null if it is one already, or has another cause.</summary>
    public static StoreException? Translate(string store, TreePath path, Exception error)
    {
        if (Classify(error).Kind != FailureKind.Permanent)
            return new(store, path, StoreFault.Transient, error.Message, error);
        if (error is not RestRefusedException refused)
            return
                error is not StoreException
                && ConnectionErrors.Explain(error, "ca-file, or in RESTIC_CACERT for a location") is { } cause
                ? Unusable(cause)
                : null;
        return (int)refused.Status switch
        {
            401 => Unusable(
                "the server rejected the login: check user and http-password. With --private-repos, the path must begin with the user name"
            ),
            403 => new(store, path, StoreFault.Denied, "the server does not allow this change", error),
            404 => StoreErrors.NotFound(store, path, error),
            413 => Unusable(
                "the server refuses an upload as too large: it is over its quota, or a proxy must accept bodies of 64 MiB"
            ),
            507 => new(store, path, StoreFault.Full, "the server's disk is full, or its quota is reached", error),
            >= 300 and < 400 => Unusable(
                "the server redirects to another address, which is not followed: check endpoint"
            ),
            _ => Unusable($"{error.Message}: check that endpoint is the URL of a repository"),
        };

        StoreException Unusable(string cause) =>
            new(store, TreePath.Root, StoreFault.Unavailable, cause, error) { IsPermanent = true };
    }
}
