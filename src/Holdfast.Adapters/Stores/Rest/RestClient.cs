using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rest;

/// <summary>Sends the requests of restic's REST protocol, version 2, with retries. Errors are <see cref="StoreException"/>.</summary>
internal sealed class RestClient(string store, RestStoreOptions options, AuthenticationHeaderValue? login) : IDisposable
{
    private const string Version = "application/vnd.x.restic.rest.v2";

    // A server that refuses an upload closes the connection, and its answer is lost unless it is awaited first.
    private const int WorthAsking = 128 << 10;

    private readonly HttpMessageInvoker _http = new(options.Transport?.Invoke() ?? Connect(options));
    private readonly Bandwidth _bandwidth = new(options.Bandwidth, options.Time);
    private readonly NetworkCalls _calls = new(
        store,
        options.Rules,
        RestErrors.Classify,
        options.Time,
        options.Random,
        options.Note
    );

    /// <summary>Creates the folders of the repository, unless they exist.</summary>
    public Task CreateAsync(CancellationToken cancellation) =>
        AskAsync(HttpMethod.Post, "?create=true", TreePath.Root, cancellation);

    /// <summary>The names and sizes of the files of a folder.</summary>
    public Task<List<StoredObject>> ListAsync(TreePath folder, CancellationToken cancellation) =>
        CallAsync("list", folder, 0, token => ReadListAsync(folder, token), cancellation);

    /// <summary>The size of a file; null if it does not exist.</summary>
    public async Task<long?> FindSizeAsync(TreePath path, CancellationToken cancellation)
    {
        try
        {
            return await AskAsync(HttpMethod.Head, AddressOf(path), path, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            return null;
        }
    }

    /// <summary>Fills a buffer from an offset of a file, as far as that reaches.</summary>
    public ValueTask<int> ReadAsync(TreePath path, long offset, Memory<byte> buffer, CancellationToken cancellation) =>
        new ObjectRange(_bandwidth, options, error => RestErrors.Translate(store, path, error)).ReadAsync(
            buffer,
            filled =>
                CallAsync(
                    "read",
                    path,
                    0,
                    token => OpenAsync(path, offset + filled, offset + buffer.Length, token),
                    cancellation
                ),
            cancellation
        );

    /// <summary>Uploads a file.</summary>
    public Task WriteAsync(TreePath path, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        CallAsync(
            "write",
            path,
            content.Length,
            async token =>
            {
                using var request = RequestOf(HttpMethod.Post, AddressOf(path));
                request.Content = new PacedContent(content, _bandwidth);
                request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
                request.Headers.ExpectContinue = content.Length >= WorthAsking;
                using var response = await SendAsync(request, token);
                return response.StatusCode;
            },
            cancellation
        );

    /// <summary>Deletes a file.</summary>
    public Task DeleteAsync(TreePath path, CancellationToken cancellation) =>
        AskAsync(HttpMethod.Delete, AddressOf(path), path, cancellation);

    public void Dispose() => _http.Dispose();

    // The server itself sorts packs into directories.
    private static string AddressOf(TreePath path) =>
        path.Depth > 2 ? $"{TreePath.Show(path.Top)}/{TreePath.Show(path.Name)}" : $"{path}";

    private static SocketsHttpHandler Connect(RestStoreOptions options)
    {
        var handler = HttpConnections.Create(options.MaxParallel);
        if (options.CaFile is { } file)
            handler.SslOptions.RemoteCertificateValidationCallback = new CertificateBundle("ca-file", file).Validate;
        return handler;
    }

    private async Task<List<StoredObject>> ReadListAsync(TreePath folder, CancellationToken cancellation)
    {
        using var request = RequestOf(HttpMethod.Get, $"{folder}/");
        using var response = await SendAsync(request, cancellation);
        if (response.Content.Headers.ContentType?.MediaType != Version)
            throw new StoreException(
                store,
                TreePath.Root,
                StoreFault.Unavailable,
                "the server does not answer in version 2 of restic's REST protocol: check endpoint, or upgrade the server"
            )
            {
                IsPermanent = true,
            };
        using var json = await JsonDocument.ParseAsync(
            await response.Content.ReadAsStreamAsync(cancellation),
            cancellationToken: cancellation
        );
        return json.RootElement.ValueKind switch
        {
            JsonValueKind.Null => [],
            JsonValueKind.Array => [.. json.RootElement.EnumerateArray().Select(ObjectOf)],
            _ => throw new JsonException("the listing is no array"),
        };

        static StoredObject ObjectOf(JsonElement one) =>
            one.ValueKind == JsonValueKind.Object
            && one.TryGetProperty("name", out var name)
            && one.TryGetProperty("size", out var size)
            && (name.ValueKind, size.ValueKind) is (JsonValueKind.String, JsonValueKind.Number)
            && size.TryGetInt64(out var bytes)
                ? new StoredObject(name.GetString()!, bytes, Modified: null)
                : throw new JsonException("the listing has an entry without name or size");
    }

    private async Task<(Stream, long?)> OpenAsync(TreePath path, long start, long end, CancellationToken cancellation)
    {
        using var request = RequestOf(HttpMethod.Get, AddressOf(path));
        request.Headers.Range = new RangeHeaderValue(start, end - 1);
        try
        {
            var response = await SendAsync(request, cancellation);
            var (headers, content) = (response.Content.Headers, await response.Content.ReadAsStreamAsync(cancellation));
            // The configuration is always sent whole, and some proxies ignore ranges.
            var skipped = start - (headers.ContentRange?.From ?? 0);
            await SkipAsync(content, skipped, cancellation);
            return (content, headers.ContentLength is { } length ? Math.Max(length - skipped, 0) : null);
        }
        catch (RestRefusedException e) when (e.Status == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return (Stream.Null, 0);
        }
    }

    private static async Task SkipAsync(Stream content, long bytes, CancellationToken cancellation)
    {
        var buffer = new byte[Math.Clamp(bytes, 0, 64 << 10)];
        for (var read = 1; bytes > 0 && read > 0; bytes -= read)
            read = await content.ReadAsync(buffer.AsMemory(0, (int)Math.Min(bytes, buffer.Length)), cancellation);
    }

    // A request without content. Returns the length that its answer announces.
    private Task<long?> AskAsync(HttpMethod method, string address, TreePath path, CancellationToken cancellation) =>
        CallAsync(
            method.Method,
            path,
            0,
            async token =>
            {
                using var request = RequestOf(method, address);
                using var response = await SendAsync(request, token);
                return response.Content.Headers.ContentLength;
            },
            cancellation
        );

    private HttpRequestMessage RequestOf(HttpMethod method, string address) =>
        new(method, options.Top + address) { Headers = { Authorization = login, Accept = { new(Version) } } };

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        var response = await _http.SendAsync(request, cancellation);
        var isPage = response.Content.Headers.ContentType?.MediaType == "text/html";
        // The server may take a pack for a page, by its first bytes.
        if (response.IsSuccessStatusCode && !(isPage && response.StatusCode != HttpStatusCode.PartialContent))
            return response;
        using (response)
        {
            var wait = RetryAfter.Read(response.Headers.RetryAfter?.ToString(), response.Headers.Date?.ToString("R"));
            throw response.IsSuccessStatusCode
                ? new IOException("a web page answered instead of the server, as the sign-in page of a network does")
                : new RestRefusedException(response.StatusCode, wait);
        }
    }

    private async Task<T> CallAsync<T>(
        string what,
        TreePath path,
        long bytes,
        Func<CancellationToken, Task<T>> call,
        CancellationToken cancellation
    )
    {
        try
        {
            return await _calls.CallAsync(what, path, bytes, (_, token) => call(token), cancellation);
        }
        catch (Exception e) when (RestErrors.Translate(store, path, e) is { } failure)
        {
            throw failure;
        }
    }
}
