using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.SigningIn;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// Sends requests with the access token, and only to servers that may see it. All connections of an account share one rate limit.
/// Retries temporary errors, and renews an expired token once.
/// </summary>
internal sealed class DriveHttp : IDisposable
{
    private const HttpStatusCode Resume = (HttpStatusCode)308;
    private const int MaxSteps = 4;
    private readonly string _store;
    private readonly DriveStoreOptions _options;
    private readonly HttpMessageInvoker _http;
    private readonly Bandwidth _rate;
    private readonly GoogleTokens _tokens;
    private volatile bool _isService;

    public DriveHttp(string store, DriveStoreOptions options)
    {
        (_store, _options) = (store, options);
        _http = new HttpMessageInvoker(options.Transport?.Invoke() ?? HttpConnections.Create(options.Parallel));
        Calls = new NetworkCalls(store, options.Rules, DriveErrors.Classify, options.Time, options.Random, options.Note);
        _rate = new Bandwidth(options.Rate, options.Time);
        _tokens = new GoogleTokens(TokenAsync, options.Time);
        Bandwidth = new Bandwidth(options.Bandwidth, options.Time);
    }

    /// <summary>Name of the store, for messages.</summary>
    public string Store => _store;

    /// <summary>Rate limit and retries of all calls.</summary>
    public NetworkCalls Calls { get; }

    /// <summary>The resource keys that answers have had.</summary>
    public ResourceKeys Keys { get; } = new();

    /// <summary>Limits the speed of transfers.</summary>
    public Bandwidth Bandwidth { get; }

    /// <summary>Sends a request and reads the JSON answer. The function that creates the request is called for each attempt.</summary>
    public async Task<T> RequestAsync<T>(string what, TreePath path, Func<HttpRequestMessage> make, Func<JsonElement, T> read, CancellationToken cancellation, long bytes = 0)
    {
        return await CallAsync(what, path, bytes, async (_, token) =>
        {
            using var response = await SendAsync(make, token);
            return await ReadAsync(response, json =>
            {
                Keys.Learn(json);
                return read(json);
            }, token);
        }, cancellation);
    }

    /// <summary>Runs a call of one or more requests. Errors are converted to those of the store.</summary>
    public async Task<T> CallAsync<T>(string what, TreePath path, long bytes, Func<Try, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        try { return await Calls.CallAsync(what, path, bytes, call, cancellation); }
        catch (Exception e) when (DriveErrors.Translate(_store, path, e, _isService) is var translated && !ReferenceEquals(translated, e)) { throw translated; }
    }

    /// <summary>Sends a request with the access token. Throws if the answer is an error.</summary>
    public async Task<HttpResponseMessage> SendAsync(Func<HttpRequestMessage> make, CancellationToken cancellation)
    {
        string? refused = null;
        while (true)
        {
            await _rate.TakeAsync(1, cancellation);
            var token = await _tokens.TakeAsync(refused, cancellation);
            using var request = make();
            if (!_options.Endpoints.MayKnowToken(request.RequestUri!)) throw Elsewhere(request.RequestUri!.Host);
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
            Keys.AddTo(request);
            var response = await _http.SendAsync(request, cancellation);
            if (response.IsSuccessStatusCode || response.StatusCode == Resume) return response;
            using (response)
            {
                if (response.StatusCode == HttpStatusCode.Unauthorized && refused is null)
                {
                    refused = token;
                    continue;
                }
                throw (int)response.StatusCode is >= 300 and < 400
                    ? Elsewhere(response.Headers.Location?.Host ?? "another place")
                    : await DriveErrors.ReadAsync(response, cancellation);
            }
        }
    }

    /// <summary>
    /// Downloads from a link. Links of large documents lead to other hosts, with addresses that are secrets themselves.
    /// These get no access token, and must use TLS unless they are the configured server.
    /// </summary>
    public async Task<HttpResponseMessage> FollowAsync(Uri link, CancellationToken cancellation)
    {
        await _rate.TakeAsync(1, cancellation);
        var token = _options.Endpoints.MayKnowToken(link) ? await _tokens.TakeAsync(null, cancellation) : null;
        for (var (address, steps) = (link, 0); ; steps++)
        {
            if (steps > MaxSteps || !(address.Scheme == "https" || _options.Endpoints.MayKnowToken(address))) throw Elsewhere(address.Host);
            using var request = new HttpRequestMessage(HttpMethod.Get, address);
            if (steps == 0 && token is not null) request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
            if (steps == 0 && token is not null) Keys.AddTo(request);
            var response = await _http.SendAsync(request, cancellation);
            if (response.IsSuccessStatusCode) return response;
            using (response)
            {
                if ((int)response.StatusCode is not (>= 300 and < 400) || response.Headers.Location is not { } location) throw await DriveErrors.ReadAsync(response, cancellation);
                address = new Uri(address, location);
            }
        }
    }

    /// <summary>Reads a JSON answer.</summary>
    public static async Task<T> ReadAsync<T>(HttpResponseMessage response, Func<JsonElement, T> read, CancellationToken cancellation)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        using var json = await JsonDocument.ParseAsync(body, cancellationToken: cancellation);
        try { return read(json.RootElement); }
        catch (Exception e) when (e is KeyNotFoundException or InvalidOperationException or FormatException) { throw new JsonException("an unexpected response", e); }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _tokens.Dispose();
        _http.Dispose();
    }

    private static DriveException Elsewhere(string host) => new(HttpStatusCode.Forbidden, "elsewhere", $"the server redirects to {host}, which does not get the access token", null);

    private async Task<GoogleToken> TokenAsync(CancellationToken cancellation)
    {
        var client = GoogleClient.Parse(await _options.ReadClientAsync(_store, cancellation));
        _isService = client.IsService;
        var oauth = new GoogleOAuth(_http, _options.Endpoints, _options.Time);
        if (client.IsService) return await oauth.ServiceAsync(client, _options.Account, cancellation);
        var grant = await _options.Grant(cancellation) ?? throw new SignInException("not signed in yet", true);
        return await oauth.RefreshAsync(client, grant, cancellation);
    }
}
