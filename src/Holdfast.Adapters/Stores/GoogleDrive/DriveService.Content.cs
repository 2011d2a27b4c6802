using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// Downloads and uploads.
internal sealed partial class DriveService
{
    private const HttpStatusCode Resume = (HttpStatusCode)308;

    // Calls get more time for larger uploads: this is as much as five minutes.
    private const long ConversionTime = 5 * 60 * (64L << 10);
    private static readonly Backoff Preparation = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    private static readonly TimeSpan LongestPreparation = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan UploadPatience = TimeSpan.FromMinutes(5);
    private readonly Lock _uploads = new();
    private long? _refusedSince;
    private long _refusedAt;

    /// <summary>Opens the content of a file at an offset. The caller disposes the answer.</summary>
    public Task<HttpResponseMessage> OpenAsync(string id, long from, TreePath path, CancellationToken cancellation) =>
        http.CallAsync("read", path, 0, async (_, token) =>
    {
        try { return await OpenOnceAsync(id, from, "", token); }
        // Some servers refuse this parameter for files that are not flagged.
        catch (DriveException e) when (options.AcknowledgesAbuse && e.Reason == DriveErrors.Abusive) { return await OpenOnceAsync(id, from, "&acknowledgeAbuse=true", token); }
    }, cancellation);

    private Task<HttpResponseMessage> OpenOnceAsync(string id, long from, string more, CancellationToken cancellation) => http.SendAsync(() =>
    {
        var request = NewRequest(HttpMethod.Get, $"files/{Escaped(id)}?{Everywhere}&alt=media{more}");
        if (from > 0) request.Headers.Range = new RangeHeaderValue(from, null);
        return request;
    }, cancellation);

    /// <summary>Reads the beginning of a file, or all of a small one.</summary>
    public Task<byte[]> ReadAsync(DriveFile file, int most, TreePath path, CancellationToken cancellation) => http.CallAsync("read", path, 0, async (_, token) =>
    {
        using var response = await http.SendAsync(() => NewRequest(HttpMethod.Get, $"files/{Escaped(file.Id)}?{Everywhere}&alt=media"), token);
        await using var body = await response.Content.ReadAsStreamAsync(token);
        var content = new byte[Math.Min(most, file.Size ?? 0)];
        // Content that ends early is a broken connection.
        return await body.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, token) == content.Length
            ? content : throw new IOException("the content ended early");
    }, cancellation);

    /// <summary>Exports a document in another format. Large documents are exported through a separate link.</summary>
    /// <exception cref="StoreException">It cannot be exported in this format.</exception>
    public async Task<HttpResponseMessage> ExportAsync(string id, string mime, TreePath path, CancellationToken cancellation)
    {
        if (mime != DriveFormats.Video) return await ExportOnceAsync(id, mime, path, cancellation);
        // Google's manual calls this the only way for videos; its table of export formats lists them too.
        try { return await PrepareAsync(id, mime, path, cancellation); }
        catch (StoreException e) when (e.InnerException is DriveException { Status: HttpStatusCode.NotFound or HttpStatusCode.BadRequest }) { return await ExportOnceAsync(id, mime, path, cancellation); }
    }

    // The server answers only when it has converted the document, which takes minutes for a large one.
    private Task<HttpResponseMessage> ExportOnceAsync(string id, string mime, TreePath path, CancellationToken cancellation) => http.CallAsync("export", path, ConversionTime, async (_, token) =>
    {
        try { return await http.SendAsync(() => NewRequest(HttpMethod.Get, $"files/{Escaped(id)}/export?mimeType={Escaped(mime)}"), token); }
        // Some exports that are too large fail with an error of the server instead.
        catch (DriveException e) when (e.Reason == "exportSizeLimitExceeded" || e.Status == HttpStatusCode.InternalServerError)
        {
            using var links = await http.SendAsync(() => NewRequest(HttpMethod.Get, $"files/{Escaped(id)}?{Everywhere}&fields=exportLinks"), token);
            var link = await DriveHttp.ReadAsync(links, json => json.TryGetProperty("exportLinks", out var all)
                && all.TryGetProperty(mime, out var one) ? one.GetString() : null, token);
            if (link is null) throw;
            return await http.FollowAsync(new Uri(link), token);
        }
    }, cancellation);

    /// <summary>Downloads a document that Google only hands out after it was prepared, such as a video.</summary>
    private async Task<HttpResponseMessage> PrepareAsync(string id, string mime, TreePath path, CancellationToken cancellation)
    {
        var began = options.Time.GetTimestamp();
        var made = await http.RequestAsync("prepare", path, () => NewRequest(HttpMethod.Post, $"files/{Escaped(id)}/download?mimeType={Escaped(mime)}"), ReadOperation, cancellation);
        for (var polls = 1; made.Link is null; polls++)
        {
            if (options.Time.GetElapsedTime(began) > LongestPreparation) throw new StoreException(http.Store, path, StoreFault.Transient, "Google is still preparing it for download; it is tried again later");
            await Task.Delay(Preparation.After(polls), options.Time, cancellation);
            made = await http.RequestAsync("prepare", path, () => NewRequest(HttpMethod.Get, $"operations/{Escaped(made.Name)}"), ReadOperation, cancellation);
        }
        return await http.CallAsync("export", path, 0, (_, token) => http.FollowAsync(new Uri(made.Link), token), cancellation);
    }

    // A finished operation has a link, or an error.
    private static (string Name, string? Link) ReadOperation(JsonElement json)
    {
        if (json.TryGetProperty("error", out var error))
            throw new DriveException(HttpStatusCode.Forbidden, "notPrepared", error.TryGetProperty("message", out var message) ? message.GetString() ?? "" : "the download could not be prepared", null);
        var isDone = json.TryGetProperty("done", out var done) && done.GetBoolean();
        return (json.GetProperty("name").GetString()!, isDone ? json.GetProperty("response").GetProperty("downloadUri").GetString() : null);
    }

    /// <summary>Uploads content that fits into one request, with its metadata.</summary>
    /// <param name="id">The file to replace; null for a new one, whose id is in the metadata.</param>
    /// <param name="words">The metadata.</param>
    /// <param name="content">The content.</param>
    /// <param name="path">Its path, for messages.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public Task<DriveFile> SendAsync(string? id, JsonObject words, ArraySegment<byte> content, TreePath path, CancellationToken cancellation)
    {
        HttpRequestMessage Make()
        {
            var media = new PacedContent(content, http.Bandwidth);
            media.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
            var both = new MultipartContent("related") { Json(words), media };
            return new HttpRequestMessage(id is null ? HttpMethod.Post : HttpMethod.Patch, Address(id, "multipart")) { Content = both };
        }
        if (id is null) return OnceAsync(words, path, token => UploadAsync(Make, token), cancellation, content.Count);
        return http.CallAsync("write", path, content.Count, async (_, token) =>
        {
            using var response = await UploadAsync(Make, token);
            return await DriveHttp.ReadAsync(response, DriveFile.Read, token);
        }, cancellation);
    }

    /// <summary>Starts an upload in pieces and returns its address.</summary>
    public Task<Uri> BeginAsync(string? id, JsonObject words, TreePath path, CancellationToken cancellation) => http.CallAsync("begin to write", path, 0, async (_, token) =>
    {
        using var response = await UploadAsync(() => new HttpRequestMessage(id is null ? HttpMethod.Post : HttpMethod.Patch, Address(id, "resumable")) { Content = Json(words) }, token);
        var place = response.Headers.Location;
        return place is not null && options.Endpoints.MayKnowToken(place) ? place
            : throw new DriveException(HttpStatusCode.Forbidden, "elsewhere", "the server redirects an upload to another host, which does not get the access token", null);
    }, cancellation);

    /// <summary>Uploads a piece, continuing where the server is.</summary>
    /// <param name="place">The address of the upload.</param>
    /// <param name="piece">The piece.</param>
    /// <param name="offset">Its position in the file.</param>
    /// <param name="total">Size of the file; null if this may not be the last piece.</param>
    /// <param name="path">Its path, for messages.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The file after the last piece; otherwise null.</returns>
    public Task<DriveFile?> SendPieceAsync(Uri place, ArraySegment<byte> piece, long offset, long? total, TreePath path, CancellationToken cancellation) =>
        http.CallAsync("write", path, piece.Count, async (attempt, token) =>
    {
        var from = offset;
        var goal = offset + piece.Count;
        if (attempt.MayHaveBeenDone)
        {
            using var asked = await PutAsync(place, ArraySegment<byte>.Empty, $"bytes */{(total is { } size ? size : "*")}", token);
            if (asked.StatusCode != Resume) return await DriveHttp.ReadAsync(asked, DriveFile.Read, token);
            from = Received(asked);
        }
        while (from < goal || (total == goal && from == goal && piece.Count == 0))
        {
            if (from < offset) throw new DriveException(HttpStatusCode.Gone, "lost", "the server lost data that it had acknowledged", null);
            var rest = piece[(int)(from - offset)..];
            var range = rest.Count == 0 ? $"bytes */{total}" : $"bytes {from}-{goal - 1}/{(total is { } size ? size : "*")}";
            using var response = await PutAsync(place, rest, range, token);
            if (response.StatusCode != Resume) return await DriveHttp.ReadAsync(response, DriveFile.Read, token);
            // The server may have received only a part of the piece.
            var received = Received(response);
            if (received <= from) throw new IOException("the server does not accept the data");
            from = received;
        }
        return (DriveFile?)null;
    }, cancellation);

    /// <summary>Cancels an upload. The server would delete it after a week.</summary>
    public async Task AbortAsync(Uri place)
    {
        try { using var response = await http.SendAsync(() => new HttpRequestMessage(HttpMethod.Delete, place), CancellationToken.None); }
        catch (Exception e) when (DriveErrors.Classify(e).Kind != FailureKind.Permanent || e is DriveException) { /* it is forgotten by itself */ }
    }

    private Task<HttpResponseMessage> PutAsync(Uri place, ArraySegment<byte> bytes, string range, CancellationToken cancellation) => UploadAsync(() =>
    {
        var content = new PacedContent(bytes, http.Bandwidth);
        content.Headers.TryAddWithoutValidation("Content-Range", range);
        return new HttpRequestMessage(HttpMethod.Put, place) { Content = content };
    }, cancellation);

    // Google uses the same error for too many requests in a second and for too many bytes in a day. Only the latter lasts for minutes.
    private async Task<HttpResponseMessage> UploadAsync(Func<HttpRequestMessage> make, CancellationToken cancellation)
    {
        try
        {
            var response = await http.SendAsync(make, cancellation);
            lock (_uploads) _refusedSince = null;
            return response;
        }
        catch (DriveException e) when (e is { Status: HttpStatusCode.Forbidden, Reason: "userRateLimitExceeded" } && AreUploadsOver())
        {
            throw new DriveException(e.Status, DriveErrors.DailyUploads, e.Message, null);
        }
    }

    private bool AreUploadsOver()
    {
        lock (_uploads)
        {
            var now = options.Time.GetTimestamp();
            if (_refusedSince is null || options.Time.GetElapsedTime(_refusedAt, now) > UploadPatience) _refusedSince = now;
            _refusedAt = now;
            return options.Time.GetElapsedTime(_refusedSince.Value, now) >= UploadPatience;
        }
    }

    private static long Received(HttpResponseMessage response) =>
        response.Headers.TryGetValues("Range", out var values) && values.First().Split('-') is [_, var last] && long.TryParse(last, out var end) ? end + 1 : 0;

    private Uri Address(string? id, string type) =>
        new(options.Endpoints.Upload, $"files{(id is null ? "" : "/" + Escaped(id))}?uploadType={type}&{Everywhere}&fields={Escaped(DriveFile.Fields)}");
}
