using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>Client for the commands of rclone, with retries and timeouts. Names are relative to the folder in the remote.</summary>
/// <param name="store">Name of the store.</param>
/// <param name="remote">The remote with the folder.</param>
/// <param name="line">The connection to rclone.</param>
/// <param name="calls">Retries and timeouts.</param>
internal sealed class RcloneService(string store, string remote, IRcloneLine line, NetworkCalls calls)
{
    private readonly TransferTurns _turns = new(error => error is StoreException { Fault: StoreFault.Transient } || RcloneErrors.Classify(error).Kind == FailureKind.Passing);
    private string? _singleTry;

    /// <summary>The connection to rclone.</summary>
    public IRcloneLine Line => line;

    /// <summary>Retries and timeouts of all calls.</summary>
    public NetworkCalls Calls => calls;

    /// <summary>Options for retries and timeouts.</summary>
    public NetworkRules Rules => calls.Rules;

    /// <summary>The hash that listings return; null for none.</summary>
    public string? Hash { get; set; }

    /// <summary>Keeps rclone from repeating moves on WebDAV by itself: the second one could delete the file.</summary>
    public async Task PreventRepeatedMovesAsync(RcloneFeatures features, CancellationToken cancellation)
    {
        if (features.IsWebDav || features.IsWrapper) _singleTry = await SingleTryRemote.FindAsync(remote, features.IsWebDav, ConfigureAsync);

        Task<JsonElement> ConfigureAsync(string name) =>
            CallAsync("ask what it is", TreePath.Root, 0, (_, token) => CallAsync("config/get", new JsonObject { ["name"] = name }, token), cancellation);
    }

    /// <summary>Returns the features of the remote.</summary>
    public Task<RcloneFeatures> FeaturesAsync(CancellationToken cancellation) =>
        CallAsync("ask what it is", TreePath.Root, 0, async (_, token) => Read(await CallAsync("operations/fsinfo", Parameters(), token), RcloneFeatures.Read), cancellation);

    /// <summary>Names of the remotes in the configuration of rclone.</summary>
    public Task<string[]> RemotesAsync(CancellationToken cancellation) => CallAsync("list the remotes", TreePath.Root, 0, async (_, token) =>
        Read(await CallAsync("config/listremotes", [], token), response => response.GetProperty("remotes") is { ValueKind: JsonValueKind.Array } names
            ? names.EnumerateArray().Select(name => name.GetString() ?? "").ToArray() : []), cancellation);

    /// <summary>Lists a directory; null if it does not exist.</summary>
    public Task<List<RcloneItem>?> ListAsync(string directory, TreePath path, CancellationToken cancellation) => CallAsync("list", path, 0, async (_, token) =>
    {
        JsonElement answer;
        try { answer = await CallAsync("operations/list", Parameters(directory, Options()), token); }
        catch (RcloneException e) when (e.IsNotThere) { return null; }
        return Read(answer, response => response.GetProperty("list") is { ValueKind: not JsonValueKind.Null } list
            ? list.EnumerateArray().Select(item => RcloneItem.Read(item, Hash)).ToList() : []);
    }, cancellation);

    /// <summary>Returns a file; null if it does not exist.</summary>
    public Task<RcloneItem?> LookAsync(string name, TreePath path, CancellationToken cancellation) =>
        CallAsync("look at", path, 0, (_, token) => LookAsync(name, token), cancellation);

    /// <summary>Creates a directory. It is no error if it exists.</summary>
    public Task MakeDirectoryAsync(string name, TreePath path, CancellationToken cancellation) =>
        CallAsync("make", path, 0, (_, token) => CallAsync("operations/mkdir", Parameters(name), token), cancellation);

    /// <summary>Deletes a file; false if it did not exist.</summary>
    public async Task<bool> RemoveAsync(string name, TreePath path, CancellationToken cancellation)
    {
        try { return await DeleteAsync("remove", "operations/deletefile", name, path, cancellation); }
        catch (StoreException e) when (e is { Fault: StoreFault.Other, InnerException: RcloneException })
        {
            // Rclone repeats a request whose answer was lost, and reports the error of the second one.
            if (await LookAsync(name, path, cancellation) is not null) throw;
            return true;
        }
    }

    /// <summary>Deletes an empty directory; false if it did not exist.</summary>
    public Task<bool> RemoveDirectoryAsync(string name, TreePath path, CancellationToken cancellation) => DeleteDirectoryAsync("remove", "operations/rmdir", name, path, cancellation);

    /// <summary>Deletes a directory in <c>.holdfast</c> with its content. It is no error if it does not exist.</summary>
    public Task<bool> PurgeAsync(string name, TreePath path, CancellationToken cancellation) => DeleteDirectoryAsync("clear", "operations/purge", name, path, cancellation);

    /// <summary>Renames a file. The new name must be free.</summary>
    /// <param name="from">Its name.</param>
    /// <param name="to">The new one.</param>
    /// <param name="size">Its size, for the timeout: some remotes have to copy the file.</param>
    /// <param name="path">Its path, for messages.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public Task MoveAsync(string from, string to, long size, TreePath path, CancellationToken cancellation) =>
        TransferAsync("rename", "operations/movefile", from, to, size, path, cancellation);

    /// <summary>Copies a file on the remote. The new name must be free.</summary>
    public Task CopyAsync(string from, string to, long size, TreePath path, CancellationToken cancellation) =>
        TransferAsync("copy", "operations/copyfile", from, to, size, path, cancellation);

    /// <summary>Lets rclone download content from this process.</summary>
    public async Task FetchAsync(string name, string address, CancellationToken cancellation) =>
        await CallAsync("operations/copyurl", Parameters(name).With("url", address).With("autoFilename", false), cancellation);

    /// <summary>Size of a directory in bytes; 0 if it does not exist.</summary>
    public Task<long> MeasureAsync(string directory, TreePath path, CancellationToken cancellation) => CallAsync("measure", path, 0, async (_, token) =>
    {
        try
        {
            return Read(await CallAsync("operations/size",
                new JsonObject { ["fs"] = remote.EndsWith(':') || remote.EndsWith('/') ? remote + directory : $"{remote}/{directory}" }, token), response => response.GetProperty("bytes")
                    .GetInt64());
        }
        catch (RcloneException e) when (e.IsNotThere) { return 0; }
    }, cancellation);

    /// <summary>Storage of the remote, as far as it reports it.</summary>
    public Task<(long? Total, long? Free, long? Used)> RoomAsync(CancellationToken cancellation) => CallAsync("ask the room of", TreePath.Root, 0, async (_, token) =>
    {
        var answer = await CallAsync("operations/about", Parameters(), token);
        return (Number("total"), Number("free"), Number("used"));

        long? Number(string name) => answer.TryGetProperty(name, out var value) && value.TryGetInt64(out var number) ? number : null;
    }, cancellation);

    /// <summary>Opens a file at an offset.</summary>
    public Task<HttpResponseMessage> OpenAsync(string name, long offset, TreePath path, CancellationToken cancellation, long? end = null) => CallAsync("read", path, 0, async (_, token) =>
    {
        var client = await line.EnterAsync(token);
        using var request = new HttpRequestMessage(HttpMethod.Get, Uri.EscapeDataString($"[{remote}]") + "/" + string.Join('/', name.Split('/').Select(Uri.EscapeDataString)));
        if (offset > 0 || end is not null) request.Headers.Range = new(offset, end - 1);
        var response = await SendAsync(client, request, token);
        if (response.IsSuccessStatusCode) return response;
        using (response)
        {
            if (IsUnopened(response) && await LookAsync(name, token) is not null) throw new RcloneException((int)HttpStatusCode.Forbidden, "rclone cannot open the file; 'rclone cat' shows the reason");
            throw await ErrorAsync(response, token);
        }
    }, cancellation);

    /// <summary>Runs a call of several requests.</summary>
    /// <exception cref="StoreException">It failed.</exception>
    public async Task<T> CallAsync<T>(string what, TreePath path, long bytes, Func<Try, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        try { return await calls.CallAsync(what, path, bytes, call, cancellation); }
        catch (Exception e) when (RcloneErrors.Translate(store, path, e) is var translated && !ReferenceEquals(translated, e)) { throw translated; }
    }

    /// <summary>Makes a call that uploads content.</summary>
    public Task<T> UploadAsync<T>(TreePath path, long bytes, Func<Try, CancellationToken, Task<T>> call, CancellationToken cancellation) =>
        CallAsync("write", path, bytes, (number, token) => _turns.RunAsync(bytes, () => call(number, token), token), cancellation);

    private async Task<RcloneItem?> LookAsync(string name, CancellationToken cancellation)
    {
        JsonElement answer;
        try { answer = await CallAsync("operations/stat", Parameters(name, Options().With("filesOnly", true)), cancellation); }
        catch (RcloneException e) when (e.IsNotThere) { return null; }
        return Read(answer, response => response.GetProperty("item") is { ValueKind: not JsonValueKind.Null } item ? RcloneItem.Read(item, Hash) : null);
    }

    private Task<bool> DeleteAsync(string what, string command, string name, TreePath path, CancellationToken cancellation) => CallAsync(what, path, 0, async (number, token) =>
    {
        try { await CallAsync(command, Parameters(name), token); }
        catch (RcloneException e) when (e.IsNotThere) { return number.MayHaveBeenDone; }
        return true;
    }, cancellation);

    private async Task<bool> DeleteDirectoryAsync(string what, string command, string name, TreePath path, CancellationToken cancellation)
    {
        try { return await DeleteAsync(what, command, name, path, cancellation); }
        catch (StoreException e) when (e is { Fault: StoreFault.Other, InnerException: RcloneException })
        {
            // Each back end has its own error for deleting a missing directory, but their listings report it alike.
            if (await ListAsync(name, path, cancellation) is not null) throw;
            return false;
        }
    }

    private Task<bool> TransferAsync(string what, string command, string from, string to, long size, TreePath path, CancellationToken cancellation) =>
        CallAsync(what, path, size, async (_, token) =>
    {
        var words = new JsonObject
        {
            ["srcFs"] = remote, ["srcRemote"] = from, ["dstFs"] = remote, ["dstRemote"] = to,
            // Otherwise rclone would take a file with the same size and time for the same file, and only delete the source.
            ["_config"] = new JsonObject { ["IgnoreTimes"] = true },
        };
        if (_singleTry is not null)
        {
            (words["srcFs"], words["dstFs"]) = (_singleTry, _singleTry);
            words["_config"]!["LowLevelRetries"] = 1;
        }
        try { await CallAsync(command, words, token); }
        catch (RcloneException)
        {
            // An attempt of ours or of rclone may have succeeded although its answer was lost.
            if (await LookAsync(to, token) is not { } there || there.Size != size || await LookAsync(from, token) is not null) throw;
        }
        return true;
    }, cancellation);

    // An unexpected answer proves neither that a file exists nor that it does not.
    private static T Read<T>(JsonElement answer, Func<JsonElement, T> read)
    {
        try { return read(answer); }
        catch (Exception e) when (e is KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new JsonException("rclone sent an unexpected response", e);
        }
    }

    private async Task<JsonElement> CallAsync(string command, JsonObject words, CancellationToken cancellation)
    {
        var client = await line.EnterAsync(cancellation);
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(words.With("_group", "holdfast").ToJsonString()));
        // With a charset, rclone would not recognize the body as JSON.
        content.Headers.ContentType = new("application/json");
        using var request = new HttpRequestMessage(HttpMethod.Post, command) { Content = content };
        using var response = await SendAsync(client, request, cancellation);
        if (!response.IsSuccessStatusCode) throw await ErrorAsync(response, cancellation);
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        using var json = await JsonDocument.ParseAsync(body, cancellationToken: cancellation);
        return json.RootElement.Clone();
    }

    // Rclone sends the headers before it opens the file, and does not report why that failed. If the remote still answers, the file itself is the cause.
    private static bool IsUnopened(HttpResponseMessage response) => response.StatusCode == HttpStatusCode.NotFound && response.Headers.AcceptRanges.Count > 0;

    // If the process ends, all pending requests fail together.
    private static async Task<HttpResponseMessage> SendAsync(HttpClient client, HttpRequestMessage request, CancellationToken cancellation)
    {
        try { return await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation); }
        catch (Exception e) when ((e is OperationCanceledException && !cancellation.IsCancellationRequested) || e is ObjectDisposedException)
        {
            throw new RcloneGoneException("rclone ended during the request", inner: e);
        }
    }

    // The answer repeats the request, which can contain a temporary secret address. Only the error itself is used.
    private static async Task<RcloneException> ErrorAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        var status = (int)response.StatusCode;
        if (response.StatusCode == HttpStatusCode.Unauthorized) return new RcloneException(status, "rclone rejected the password");
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(cancellation);
            using var json = await JsonDocument.ParseAsync(body, cancellationToken: cancellation);
            return new RcloneException(json.RootElement.TryGetProperty("status", out var value)
                && value.TryGetInt32(out var number) ? number : status, json.RootElement.GetProperty("error").GetString() ?? "");
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException) { return new RcloneException(status, $"HTTP {status}"); }
    }

    private JsonObject Options()
    {
        var options = new JsonObject { ["noMimeType"] = true };
        return Hash is null ? options : options.With("showHash", true).With("hashTypes", new JsonArray(Hash));
    }

    private JsonObject Parameters() => new() { ["fs"] = remote };

    private JsonObject Parameters(string name, JsonObject? options = null) => options is null ? Parameters().With("remote", name) : Parameters().With("remote", name).With("opt", options);
}

/// <summary>Helpers for the parameters of a command.</summary>
internal static class RcloneWords
{
    /// <summary>Adds a parameter.</summary>
    public static JsonObject With(this JsonObject words, string name, JsonNode? value)
    {
        words[name] = value;
        return words;
    }
}
