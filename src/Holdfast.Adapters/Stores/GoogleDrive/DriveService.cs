using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>A page of a listing.</summary>
/// <param name="Files">The files.</param>
/// <param name="Next">Token of the next page; null on the last one.</param>
/// <param name="IsIncomplete">Whether the server reports that it did not search everything.</param>
internal sealed record DrivePage(IReadOnlyList<DriveFile> Files, string? Next, bool IsIncomplete);

/// <summary>A change.</summary>
/// <param name="Id">Id of the changed file.</param>
/// <param name="File">Its current state; null if it was deleted, or is no longer visible.</param>
internal sealed record DriveChange(string Id, DriveFile? File);

/// <summary>A page of changes.</summary>
/// <param name="Changes">The changes.</param>
/// <param name="Next">Token of the next page, or of the next request.</param>
/// <param name="IsLast">Whether there are no more changes at present.</param>
internal sealed record DriveChanges(IReadOnlyList<DriveChange> Changes, string Next, bool IsLast);

/// <summary>Client for the Drive API.</summary>
/// <param name="http">Sends requests.</param>
/// <param name="options">Options of the store.</param>
internal sealed partial class DriveService(DriveHttp http, DriveStoreOptions options)
{
    /// <summary>Instead of the id of a shared drive: everything that the account has access to, in any drive.</summary>
    public const string AllDrives = "*";

    private const string Everywhere = "supportsAllDrives=true";
    private readonly ConcurrentDictionary<string, bool> _foreign = new(StringComparer.Ordinal);
    private volatile bool _onlyTrashes;

    /// <summary>Sends requests.</summary>
    public DriveHttp Http => http;

    /// <inheritdoc cref="DriveStoreOptions.AcceptsWrongHashes"/>
    public bool AcceptsWrongHashes => options.AcceptsWrongHashes;

    /// <summary>Returns a file by its id.</summary>
    public Task<DriveFile> GetAsync(string id, TreePath path, CancellationToken cancellation) =>
        http.RequestAsync("look at", path, () => NewRequest(HttpMethod.Get, $"files/{Escaped(id)}?{Everywhere}&fields={Escaped(DriveFile.Fields)}"), DriveFile.Read, cancellation);

    /// <summary>Whether the account is known not to be a member of a shared drive. It may have access to some files in it all the same.</summary>
    public bool IsForeign(string drive) => _foreign.ContainsKey(drive);

    /// <summary>Returns a page of search results.</summary>
    /// <param name="query">The query, in the syntax of Drive.</param>
    /// <param name="drive">Id of a shared drive, <see cref="AllDrives"/>, or null for files in no shared drive: the account's own and those shared with it.</param>
    /// <param name="page">Token of the page; null for the first.</param>
    /// <param name="path">The path, for messages.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<DrivePage> ListAsync(string query, string? drive, string? page, TreePath path, CancellationToken cancellation)
    {
        if (drive is null or AllDrives) return await SearchAsync(query, drive, page, path, cancellation);
        // Members of a shared drive search in it. Others can search only among everything that they have access to.
        try { if (!IsForeign(drive)) return await SearchAsync(query, drive, page, path, cancellation); }
        catch (StoreException e) when (NotesForeign(drive, e)) { /* searched below */ }
        return await SearchAsync(query, AllDrives, page, path, cancellation);
    }

    private Task<DrivePage> SearchAsync(string query, string? drive, string? page, TreePath path, CancellationToken cancellation)
    {
        var corpus = drive switch
        {
            null => "corpora=user",
            AllDrives => "corpora=user&includeItemsFromAllDrives=true",
            _ => $"corpora=drive&driveId={Escaped(drive)}&includeItemsFromAllDrives=true",
        };
        var address = $"files?{Everywhere}&{corpus}&spaces=drive&pageSize={Number(options.PageSize)}&q={Escaped(query)}&fields={Escaped($"nextPageToken,incompleteSearch,files({DriveFile.Fields})")}{(page is null ? "" : $"&pageToken={Escaped(page)}")}";
        return http.RequestAsync("list", path, () => NewRequest(HttpMethod.Get, address), static json => new DrivePage(
            [.. json.GetProperty("files").EnumerateArray().Select(DriveFile.Read)], json.TryGetProperty("nextPageToken", out var next) ? next.GetString() : null,
            json.TryGetProperty("incompleteSearch", out var incomplete) && incomplete.GetBoolean()), cancellation);
    }

    /// <summary>Returns all search results.</summary>
    public async IAsyncEnumerable<DriveFile> ListAllAsync(string query, string? drive, TreePath path,
        Action incomplete, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        for (string? page = null; ;)
        {
            var found = await ListAsync(query, drive, page, path, cancellation);
            if (found.IsIncomplete) incomplete();
            foreach (var file in found.Files) yield return file;
            if ((page = found.Next) is null) yield break;
        }
    }

    /// <summary>Returns the files in a folder with exactly this name. Drive's own search ignores case.</summary>
    public async Task<List<DriveFile>> NamedAsync(string folder, string name, string? drive, TreePath path, CancellationToken cancellation)
    {
        var found = new List<DriveFile>();
        await foreach (var file in ListAllAsync($"{Quoted(folder)} in parents and name = {Quoted(name)} and trashed = false", drive, path, static () => { }, cancellation))
            if (file.Name == name && (file.Parent ?? folder) == folder) found.Add(file);
        return found;
    }

    /// <summary>Returns the current position in the feed of changes of a shared drive, or of the account.</summary>
    public async Task<string> StartTokenAsync(string? drive, CancellationToken cancellation)
    {
        try
        {
            return await http.RequestAsync("begin to follow", TreePath.Root,
                () => NewRequest(HttpMethod.Get, $"changes/startPageToken?{Everywhere}{(drive is null ? "" : $"&driveId={Escaped(drive)}")}"), static json =>
                    json.GetProperty("startPageToken").GetString()!, cancellation);
        }
        catch (StoreException e) when (drive is not null && NotesForeign(drive, e)) { throw; }
    }

    /// <summary>Returns a page of changes.</summary>
    public Task<DriveChanges> ChangesAsync(string token, string? drive, CancellationToken cancellation)
    {
        var corpus = (drive is null ? "" : $"&driveId={Escaped(drive)}") + (drive is null && !options.SeesOtherDrives ? "" : "&includeItemsFromAllDrives=true");
        var address = $"changes?{Everywhere}{corpus}&includeRemoved=true&pageSize={Number(options.PageSize)}&pageToken={Escaped(token)}&fields={Escaped($"nextPageToken,newStartPageToken,changes(changeType,fileId,removed,file({DriveFile.Fields}))")}";
        return http.RequestAsync("ask for changes", TreePath.Root, () => NewRequest(HttpMethod.Get, address), ReadChanges, cancellation);
    }

    /// <summary>Returns ids and names of all shared drives.</summary>
    public async Task<List<(string Id, string Name)>> DrivesAsync(CancellationToken cancellation)
    {
        var all = new List<(string Id, string Name)>();
        for (string? page = null; ;)
        {
            var address = $"drives?pageSize=100{(page is null ? "" : $"&pageToken={Escaped(page)}")}";
            (var some, page) = await http.RequestAsync("look for shared drives", TreePath.Root, () => NewRequest(HttpMethod.Get, address), static json => (
                json.GetProperty("drives").EnumerateArray().Select(drive => (drive.GetProperty("id").GetString()!, drive.GetProperty("name").GetString() ?? "")).ToList(),
                json.TryGetProperty("nextPageToken", out var next) ? next.GetString() : null), cancellation);
            all.AddRange(some);
            if (page is null) return all;
        }
    }

    /// <summary>Returns the account and its storage: the limit is null if there is none.</summary>
    public Task<(string Account, long? Limit, long Used)> AboutAsync(CancellationToken cancellation) =>
        http.RequestAsync("ask for room", TreePath.Root, () => NewRequest(HttpMethod.Get, "about?fields=user(emailAddress),storageQuota(limit,usage)"),
        static json =>
        {
            var quota = json.TryGetProperty("storageQuota", out var value) ? value : default;
            return (json.GetProperty("user").TryGetProperty("emailAddress", out var mail) ? mail.GetString() ?? "" : "", Long(quota, "limit"), Long(quota, "usage") ?? 0);
        }, cancellation);

    /// <summary>Returns ids for new files. With an id, a repeated request cannot create a second file.</summary>
    public Task<List<string>> IdsAsync(int count, CancellationToken cancellation) =>
        http.RequestAsync("ask for ids", TreePath.Root, () => NewRequest(HttpMethod.Get, $"files/generateIds?space=drive&count={Number(count)}"),
        static json => json.GetProperty("ids").EnumerateArray().Select(id => id.GetString()!).ToList(), cancellation);

    /// <summary>Creates a folder, or a file without content.</summary>
    public Task<DriveFile> MakeAsync(JsonObject words, TreePath path, CancellationToken cancellation) => OnceAsync(words, path,
        token => http.SendAsync(() => NewRequest(HttpMethod.Post, $"files?{Everywhere}&fields={Escaped(DriveFile.Fields)}", Json(words)), token), cancellation);

    /// <summary>Changes metadata, name or folder of a file, or moves it to Google's trash.</summary>
    public Task<DriveFile> PatchAsync(string id, JsonObject words, (string Added, string? Removed)? move, TreePath path, CancellationToken cancellation) =>
        http.RequestAsync("change", path,
        () => NewRequest(HttpMethod.Patch, $"files/{Escaped(id)}?{Everywhere}&fields={Escaped(DriveFile.Fields)}{(move is { } way ? $"&addParents={Escaped(way.Added)}{(way.Removed is { } from ? $"&removeParents={Escaped(from)}" : "")}" : "")}", Json(words)), DriveFile.Read, cancellation);

    /// <summary>Copies a file on the server.</summary>
    public Task<DriveFile> CopyAsync(string id, JsonObject words, TreePath path, CancellationToken cancellation) => OnceAsync(words, path,
        token => http.SendAsync(() => NewRequest(HttpMethod.Post, $"files/{Escaped(id)}/copy?{Everywhere}&fields={Escaped(DriveFile.Fields)}", Json(words)), token), cancellation);

    /// <summary>Whether files were moved to Google's trash because the account has no permission to delete them.</summary>
    public bool OnlyTrashes => _onlyTrashes;

    /// <summary>Deletes a file or folder with its content. Without permission for that, as for content managers of a shared drive, moves it to Google's trash.</summary>
    public async Task RemoveAsync(string id, TreePath path, CancellationToken cancellation) => await http.CallAsync("remove", path, 0, async (attempt, token) =>
    {
        try
        {
            if (!_onlyTrashes && await TryDeleteAsync(id, token)) return true;
            using var response = await http.SendAsync(() => NewRequest(HttpMethod.Patch, $"files/{Escaped(id)}?{Everywhere}&fields=id", Json(new JsonObject { ["trashed"] = true })), token);
            _onlyTrashes = true;
        }
        catch (DriveException e) when (attempt.MayHaveBeenDone && e.Status == System.Net.HttpStatusCode.NotFound) { /* an earlier try did it */ }
        return true;
    }, cancellation);

    private async Task<bool> TryDeleteAsync(string id, CancellationToken cancellation)
    {
        try { using var response = await http.SendAsync(() => NewRequest(HttpMethod.Delete, $"files/{Escaped(id)}?{Everywhere}"), cancellation); }
        catch (DriveException e) when (e is { Status: System.Net.HttpStatusCode.Forbidden, Reason: "insufficientFilePermissions" }) { return false; }
        return true;
    }

    /// <summary>Quotes a text for a query.</summary>
    public static string Quoted(string text) => $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";

    // Because the new file has an id, it is created only once, even if the answer is lost and the request repeated.
    private Task<DriveFile> OnceAsync(JsonObject words, TreePath path, Func<CancellationToken, Task<HttpResponseMessage>> send, CancellationToken cancellation, long bytes = 0) =>
        http.CallAsync("make", path, bytes, async (attempt, token) =>
    {
        try
        {
            using var response = await send(token);
            return await DriveHttp.ReadAsync(response, DriveFile.Read, token);
        }
        catch (DriveException e) when (attempt.MayHaveBeenDone && e.Status == System.Net.HttpStatusCode.Conflict && words["id"]?.GetValue<string>() is { } id)
        {
            using var response = await http.SendAsync(() => NewRequest(HttpMethod.Get, $"files/{Escaped(id)}?{Everywhere}&fields={Escaped(DriveFile.Fields)}"), token);
            return await DriveHttp.ReadAsync(response, DriveFile.Read, token);
        }
    }, cancellation);

    // The answer to those who are no member names the drive. If it does not, a folder in it is missing.
    private bool NotesForeign(string drive, StoreException e) =>
        e.InnerException is DriveException refusal && (refusal.Reason == "teamDriveMembershipRequired" || (refusal.Status == System.Net.HttpStatusCode.NotFound && refusal.Message.Contains(drive, StringComparison.Ordinal)))
            && (_foreign[drive] = true);

    private static DriveChanges ReadChanges(JsonElement json)
    {
        var changes = new List<DriveChange>();
        foreach (var change in json.GetProperty("changes").EnumerateArray())
        {
            // Changes of the shared drive itself have no file.
            if (change.TryGetProperty("changeType", out var type) && type.GetString() != "file") continue;
            var isGone = change.TryGetProperty("removed", out var removed) && removed.GetBoolean();
            var file = !isGone && change.TryGetProperty("file", out var value) ? DriveFile.Read(value) : null;
            changes.Add(new DriveChange(change.GetProperty("fileId").GetString()!, file is { IsTrashed: true } ? null : file));
        }
        if (json.TryGetProperty("nextPageToken", out var next)) return new DriveChanges(changes, next.GetString()!, false);
        return new DriveChanges(changes, json.GetProperty("newStartPageToken").GetString()!, true);
    }

    private HttpRequestMessage NewRequest(HttpMethod method, string address, HttpContent? content = null) => new(method, new Uri(options.Endpoints.Api, address)) { Content = content };

    private static StringContent Json(JsonObject words) => new(words.ToJsonString(), Encoding.UTF8, "application/json");

    private static long? Long(JsonElement from, string word) =>
        from.ValueKind == JsonValueKind.Object && from.TryGetProperty(word, out var value)
            && long.TryParse(value.GetString(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static string Escaped(string text) => Uri.EscapeDataString(text);

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}
