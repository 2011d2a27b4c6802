using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Xml.Linq;
using Holdfast.Adapters.Networking;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// Signs requests for a bucket and sends them. Does not follow redirects, because another server could misuse
/// a signed request.
/// </summary>
internal sealed class S3HttpClient : IDisposable
{
    // Asking the server before sending a body costs a round trip, which is only useful for large bodies.
    private const int WorthAsking = 1 << 20;
    private const string Backslash = "%5C";
    private const string CopySource = "x-amz-copy-source";

    /// <summary>A backslash in the form that keys have for bytes which are not text.</summary>
    public const string EscapedBackslash = "\u007f5C";

    private readonly HttpMessageInvoker _http;
    private readonly S3Signature _signature;
    private readonly S3StoreOptions _options;
    private readonly AwsToolCredentials _tools;
    private readonly Bandwidth _bandwidth;
    private volatile S3Address _address;
    private volatile bool _isPublic;
    private StrongBox<bool>? _escapesBackslashes;
    private long _serverTime;

    public S3HttpClient(S3StoreOptions options, Bandwidth bandwidth)
    {
        _bandwidth = bandwidth;
        _address = S3Address.Of(options.Server, options.Bucket);
        _signature = new S3Signature(options.Server.Region);
        (_options, _tools) = (options, new AwsToolCredentials(options.Profile));
        _http = new HttpMessageInvoker(options.Transport?.Invoke() ?? Connect(options));
    }

    /// <summary>The time in the last answer; null if the server sends none.</summary>
    public DateTimeOffset? ServerTime => Interlocked.Read(ref _serverTime) is > 0 and var ticks ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    /// <summary>Sends a request.</summary>
    /// <returns>The answer. Its body is not read yet.</returns>
    /// <exception cref="S3RefusedException">The server refused the request.</exception>
    /// <exception cref="S3RedirectException">The bucket is on another server.</exception>
    /// <exception cref="HttpRequestException">A network error.</exception>
    public async Task<HttpResponseMessage> SendAsync(S3Request request, CancellationToken cancellation)
    {
        if (_options.BeforeChange is { } check && request.Method != HttpMethod.Get && request.Method != HttpMethod.Head) check();
        var keys = _options.IsAnonymous ? null : _options.Credentials ?? await _tools.GetAsync();
        if ($"{request.Key} {request.Query} {request.Headers.GetValueOrDefault(CopySource)}" is var names
            && (names.Contains('\\', StringComparison.Ordinal) || names.Contains(Backslash, StringComparison.Ordinal)))
            await EscapesBackslashesAsync(cancellation);
        var response = await SendAsync(request, keys, cancellation);
        _options.CountRequest?.Invoke(request.Count);
        if (IsUnpacked(request, response))
        {
            response.Dispose();
            response = await SendAsync(request, keys, cancellation, acceptsGzip: true);
            _options.CountRequest?.Invoke(request.Count);
        }
        if (response.Headers.Date is { } date) Interlocked.Exchange(ref _serverTime, date.UtcTicks);
        if (IsWebPage(request, response))
        {
            response.Dispose();
            throw new IOException("a web page answered instead of the server, as the sign-in page of a network does");
        }
        if (response.IsSuccessStatusCode)
        {
            if (keys is null) _isPublic = true;
            return response;
        }
        using (response)
        {
            if ((int)response.StatusCode is 301 or 302 or 303 or 307 or 308)
                throw new S3RedirectException(response.Headers.Location?.Host, S3Responses.Header(response, "x-amz-bucket-region"));
            var refusal = (await S3RefusedException.OfAsync(response, cancellation)).To(request, _options.Bucket);
            if (request.Method == HttpMethod.Head && refusal.StatusCode == HttpStatusCode.Forbidden)
                refusal.IsOnlyOfHead = await AllowsGetAsync(request, keys, cancellation);
            if (refusal.RejectsCredentials) _tools.Forget();
            // Without credentials only public buckets answer.
            if (keys is null && !_options.IsAnonymous && !_isPublic && refusal.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized) throw _tools.Nowhere!;
            throw refusal;
        }
    }

    /// <summary>Sends a request with an XML answer.</summary>
    /// <exception cref="S3RefusedException">The server refused the request, possibly with a successful status.</exception>
    /// <exception cref="System.Xml.XmlException">The answer is not valid XML.</exception>
    public async Task<XElement> SendForXmlAsync(S3Request request, CancellationToken cancellation)
    {
        using var response = await SendAsync(request, cancellation);
        var answer = S3Responses.Read(await response.Content.ReadAsStringAsync(cancellation));
        return S3RefusedException.In(answer, response.StatusCode) is { } refusal ? throw refusal.To(request, _options.Bucket) : answer;
    }

    /// <summary>
    /// Whether the server takes a backslash for a slash, as SeaweedFS does. It then finds the marker with one, and they
    /// are sent as <see cref="EscapedBackslash"/>. Asked when a key has one.
    /// </summary>
    public async ValueTask<bool> EscapesBackslashesAsync(CancellationToken cancellation)
    {
        if (_escapesBackslashes is { } known) return known.Value;
        if (_options.Endpoint is null) return false;
        var request = new S3Request(HttpMethod.Head, $"{new ObjectKeys(_options.Prefix).OwnPrefix[..^1]}\\{RemoteMarker.Name}");
        var keys = _options.IsAnonymous ? null : _options.Credentials ?? await _tools.GetAsync();
        using var response = await SendAsync(request, keys, cancellation);
        _options.CountRequest?.Invoke(request.Count);
        if (!response.IsSuccessStatusCode && await S3RefusedException.OfAsync(response, cancellation) is var refusal
            && S3Errors.Classify(refusal).Kind != FailureKind.Permanent)
            throw refusal;
        // A later probe may have been escaped itself, but then the answer was known before it was sent.
        Interlocked.CompareExchange(ref _escapesBackslashes, new StrongBox<bool>(response.IsSuccessStatusCode), null);
        return _escapesBackslashes.Value;
    }

    public void Dispose() => _http.Dispose();

    private static SocketsHttpHandler Connect(S3StoreOptions options)
    {
        var handler = HttpConnections.Create(options.MaxParallel);
        if (options.CaBundle is { Length: > 0 } file)
            handler.SslOptions.RemoteCertificateValidationCallback = new CertificateBundle(S3StoreOptions.CaBundleVariable, file).Validate;
        return handler;
    }

    // Some servers unpack objects with Content-Encoding: gzip for clients that do not accept it, and then tell no size.
    // It is not accepted at first, because proxies would compress other objects.
    private static bool IsUnpacked(S3Request request, HttpResponseMessage response) =>
        request.ReadsObject && response.IsSuccessStatusCode && response.Content.Headers.ContentLength is null;

    // Objects can have this type, and some servers give it to empty answers and to XML.
    private static bool IsWebPage(S3Request request, HttpResponseMessage response) =>
        response.IsSuccessStatusCode && response.Content.Headers is { ContentType.MediaType: "text/html", ContentLength: not 0 }
        && S3Responses.Header(response, "x-amz-request-id") is null
        && (request.Method == HttpMethod.Head || request.ReadsObject
            ? request.Key.Length > 0 && S3Responses.ETag(response) is ""
            : request.Method == HttpMethod.Delete || (request.Method == HttpMethod.Put && request.Body is not null));

    // HEAD and GET need the same permission, and the answer to HEAD has no text that tells why it was refused.
    private async Task<bool> AllowsGetAsync(S3Request head, S3Credentials? keys, CancellationToken cancellation)
    {
        if (head.Query.Length > 0) return false;
        var request = new S3Request(HttpMethod.Get, head.Key).WithHeader("range", "bytes=0-0");
        using var response = await SendAsync(request, keys, cancellation);
        _options.CountRequest?.Invoke(request.Count);
        return response.IsSuccessStatusCode
            || response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.RequestedRangeNotSatisfiable;
    }

    private async Task<HttpResponseMessage> SendAsync(
        S3Request request, S3Credentials? keys, CancellationToken cancellation, bool acceptsGzip = false)
    {
        var address = _address;
        try
        {
            using var message = Message(request, keys, address, acceptsGzip);
            return await _http.SendAsync(message, cancellation);
        }
        // Servers of one's own rarely have names and certificates for each bucket.
        catch (HttpRequestException e) when (IsNameMissing(e) && address.InPath is { } inPath)
        {
            using var message = Message(request, keys, inPath, acceptsGzip);
            try
            {
                var response = await _http.SendAsync(message, cancellation);
                _address = inPath;
                return response;
            }
            catch (HttpRequestException) { /* the first error names what is configured */ }
            throw;
        }
    }

    private static bool IsNameMissing(HttpRequestException error) =>
        error.HttpRequestError == HttpRequestError.NameResolutionError || error.InnerException is AuthenticationException;

    private HttpRequestMessage Message(S3Request request, S3Credentials? keys, S3Address address, bool acceptsGzip)
    {
        var (path, query, headers) = (address.PathOf(request.Key), request.Query, request.Headers);
        if (_escapesBackslashes is { Value: true })
        {
            static string Escape(string text) => text.Replace(Backslash, S3Signature.Escaped(EscapedBackslash), StringComparison.Ordinal);
            (path, query) = (Escape(path), Escape(query));
            if (headers.TryGetValue(CopySource, out var source)) headers[CopySource] = Escape(source);
        }
        headers["host"] = address.Host;
        headers["x-amz-date"] = S3Signature.Stamp(_options.Time.GetUtcNow());
        headers["x-amz-content-sha256"] = Convert.ToHexStringLower(request.BodyHash);
        if (_options.RequesterPays) headers["x-amz-request-payer"] = "requester";
        if (keys?.SessionToken is { } token) headers["x-amz-security-token"] = token;
        var message = new HttpRequestMessage(request.Method, address.Of(path, query)) { Content = Content(request) };
        if (keys is not null) message.Headers.TryAddWithoutValidation("Authorization", _signature.Sign(request.Method.Method, path, query, headers, keys));
        foreach (var (name, value) in headers)
        {
            if (name.StartsWith("content-", StringComparison.Ordinal) || name == "expires") message.Content!.Headers.TryAddWithoutValidation(name, value);
            else if (name != "host") message.Headers.TryAddWithoutValidation(name, value);
        }
        // Not signed: proxies change this header.
        if (acceptsGzip) message.Headers.TryAddWithoutValidation("Accept-Encoding", "gzip");
        if (request.ClosesConnection) message.Headers.ConnectionClose = true;
        // For parts, the server has agreed when the upload began.
        if (request.Body is { Count: > WorthAsking } && !query.Contains("uploadId=", StringComparison.Ordinal)) message.Headers.ExpectContinue = true;
        return message;
    }

    private HttpContent? Content(S3Request request) => request.Body is { } body ? new PacedContent(body, _bandwidth)
        : request.Method == HttpMethod.Put || request.Method == HttpMethod.Post ? new ByteArrayContent([]) : null;
}
