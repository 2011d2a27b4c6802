using System.Text.Json.Nodes;
using Holdfast.Daemon.Api;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Formatting;
using Holdfast.State;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Legacy.Api;

/// <summary>
/// Further paths of Drive-to-S3 backups, with the fields their clients read. Files are known by their paths instead of ids of Drive, and
/// stores in the clouds of those programs by the names they have there.
/// </summary>
internal sealed class LegacyBackupApi(ApiContext parts, SyncStatusReader reader)
{
    private const int MaxLogLines = 5000;

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder root)
    {
        Get("/sync/status", () => new() { ["status_map"] = Object(Files().Select(file => (file.Key, (JsonNode)Status(file)))) });
        Get("/sync/failed-files", () => Failed());
        Get("/sync/config", () => List("items", Folders().Select(folder => Item(folder.Path))));
        Get("/folders/policies", () => List("policies", Folders().Select(folder => Policy(folder.Path, folder.Stores))));
        Get("/folders/backup-stats", () => new() { ["folder_stats"] = Object(Files().GroupBy(file => Top(file.Key)).Select(folder => (folder.Key, (JsonNode)FolderStats([.. folder])))) });
        Get("/files/backup-status", () => new() { ["backup_status"] = Object(Files().Select(file => (file.Key, (JsonNode)Destinations(file, isShort: true)))) });
        Get("/destinations/available", () => List("destinations", Stores().Select(store => new JsonObject { ["key"] = store.Key, ["name"] = store.Name, ["icon"] = "cloud", ["color"] = "gray" })));
        Get("/buckets/status", () => new() { ["buckets"] = Object(Stores().Select(store => store.Key).Union(LegacyStore.Always).Select(key => (key, (JsonNode)Bucket(Stores().FirstOrDefault(store => store.Key == key))))), ["last_checked"] = reader.Now() });
        Get("/drive/tree", () => new() { ["tree"] = new JsonArray([.. Files().GroupBy(file => Top(file.Key)).Select(top => Branch([.. top]))]) });
        root.MapGet("/api/files/{**id}", (string id) => Json(OneFile(id))).RequireRole(Role.Viewer).ExcludeFromDescription().WithSummary("Where the copies of a file are.");
        root.MapGet("/api/logs", (int? limit, long? since, string? level) => Json(Logs(limit, since, level))).RequireRole(Role.Viewer).ExcludeFromDescription().WithSummary("Lines of the log, newest first.");
        root.MapPost("/api/sync/retry-file", (JsonObject body) => RetryAsync(Text(body, "file_id"), Text(body, "destination"))).RequireRole(Role.Operator).ExcludeFromDescription()
            .WithSummary("Runs the jobs that copy a file.");
        root.MapPost("/api/sync/retry-all-failed", () => RetryAsync(null, null)).RequireRole(Role.Operator).ExcludeFromDescription().WithSummary("Runs the jobs that have failed files.");
        root.MapPost("/api/folders/policies", ContentHttpResult () => throw ProblemDetailsException.Conflict("folders are chosen by the filters of the jobs: change them in the settings, or with PUT /api/v1/settings")).RequireRole(Role.Admin)
            .ExcludeFromDescription().WithSummary("Names the place where folders are chosen.");

        void Get(string path, Func<JsonObject> read) => root.MapGet($"/api{path}", () => Json(read())).RequireRole(Role.Viewer).ExcludeFromDescription().WithSummary("A path of earlier backup programs.");
    }

    private JsonObject Failed()
    {
        var failed = from file in Files("failed")
                     from store in Stores()
                     let row = file.FirstOrDefault(row => IsAt(row, store) && row.StatusAt(store.Name) == "failed")
                     where row is not null
                     select new JsonObject { ["file_id"] = row.Path, ["name"] = Name(row.Path), ["destination"] = store.Key, ["error_message"] = row.Error, ["last_attempt"] = row.Updated };
        return List("failed_files", failed);
    }

    private static JsonObject Status(IGrouping<string, SyncFileRow> file) => new()
    {
        ["file_id"] = file.Key,
        ["name"] = Name(file.Key),
        ["status"] = Worst(file.Select(row => row.Status)),
        ["last_sync"] = file.Max(row => row.LastSynced),
        ["size"] = file.Max(row => row.Size),
    };

    private JsonObject Destinations(IGrouping<string, SyncFileRow> file, bool isShort) => Object(Stores().Select(store =>
    {
        var row = file.FirstOrDefault(row => IsAt(row, store));
        var json = new JsonObject { ["status"] = row?.StatusAt(store.Name) ?? "not_configured", ["last_sync"] = row?.LastSynced };
        if (isShort) return (store.Key, (JsonNode)json);
        json["remote_path"] = row is null ? null : store.Config.S3 is { Prefix.Length: > 0 } s3 ? $"{s3.Prefix}/{row.Path}" : row.Path;
        json["size"] = row?.Size;
        json["error_message"] = row?.StatusAt(store.Name) == "failed" ? row.Error : null;
        return (store.Key, json);
    }));

    private JsonObject OneFile(string id)
    {
        const string End = "/destinations";
        // Routing leaves this one escaped.
        id = id.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        var path = id.EndsWith(End, StringComparison.Ordinal) ? id[..^End.Length] : throw ProblemDetailsException.NotFound("no such path");
        var file = Files().FirstOrDefault(file => file.Key == path) ?? throw ProblemDetailsException.NotFound("file not found");
        return new JsonObject { ["file_id"] = path, ["destinations"] = Destinations(file, isShort: false) };
    }

    private JsonObject FolderStats(IReadOnlyList<IGrouping<string, SyncFileRow>> files) => Object(Stores().Select(store =>
    {
        var here = files.SelectMany(file => file.Where(row => IsAt(row, store)).Take(1)).CountBy(row => row.StatusAt(store.Name)).ToDictionary(StringComparer.Ordinal);
        var (total, synced) = (here.Values.Sum(), here.GetValueOrDefault("synced"));
        return (store.Key, (JsonNode)new JsonObject
        {
            ["total"] = total, ["synced"] = synced, ["pending"] = here.GetValueOrDefault("pending"), ["failed"] = here.GetValueOrDefault("failed"), ["percentage"] = total == 0 ? 0 : 100 * synced / total,
        });
    }));

    private JsonObject Bucket(LegacyStore? store)
    {
        if (store is null) return new JsonObject { ["enabled"] = false, ["error"] = "not configured" };
        var files = reader.Count(store);
        return new JsonObject
        {
            ["enabled"] = true,
            ["bucket"] = store.Config.S3?.Bucket ?? store.Name,
            ["total_files"] = files.Synced,
            ["total_size"] = files.Bytes,
            ["total_size_formatted"] = HumanFormat.Bytes(files.Bytes),
            ["synced"] = files.Synced,
            ["pending"] = files.Pending,
            ["failed"] = files.Failed,
            ["last_checked"] = reader.Now(),
        };
    }

    private static JsonObject Branch(IReadOnlyList<IGrouping<string, SyncFileRow>> files)
    {
        var top = Top(files[0].Key);
        var (isFolder, size) = (top != files[0].Key, files[0].Max(row => row.Size));
        var json = new JsonObject { ["id"] = top, ["name"] = top, ["type"] = isFolder ? "folder" : "file" };
        json["mimeType"] = isFolder ? "application/vnd.google-apps.folder" : "application/octet-stream";
        json["modifiedTime"] = files.SelectMany(rows => rows).Max(row => row.Modified) is { } modified ? $"{modified.Replace(' ', 'T')}.000Z" : null;
        if (isFolder) (json["hasChildren"], json["childrenLoaded"]) = (true, false);
        else (json["size"], json["sizeFormatted"], json["fileType"]) = (size, HumanFormat.Bytes(size), "file");
        return json;
    }

    private JsonObject Logs(int? limit, long? since, string? level)
    {
        var least = Paging.Word<LogLevel>("level", level?.ToLowerInvariant() is "critical" ? "error" : level?.ToLowerInvariant());
        // The time stands for the number that those programs give each line.
        var found = (parts.Services.Ring?.Last(int.MaxValue) ?? []).Reverse().Where(record => (least is null || record.Level == least) && record.Time.ToUnixTimeMilliseconds() > (since ?? 0))
            .Take(Math.Clamp(limit ?? 500, 1, MaxLogLines)).ToArray();
        var json = List("logs", found.Select(record => new JsonObject
        {
            ["id"] = record.Time.ToUnixTimeMilliseconds(),
            ["timestamp"] = record.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", System.Globalization.CultureInfo.InvariantCulture),
            ["level"] = record.Level.ToString().ToUpperInvariant(),
            ["source"] = record.Area,
            ["message"] = record.Message,
        }));
        json["stats"] = new JsonObject
        {
            ["error"] = found.Count(record => record.Level == LogLevel.Error), ["warning"] = found.Count(record => record.Level == LogLevel.Warning),
            ["info"] = found.Count(record => record.Level == LogLevel.Info), ["debug"] = found.Count(record => record.Level == LogLevel.Debug), ["total"] = found.Length,
        };
        return json;
    }

    private async Task<ContentHttpResult> RetryAsync(string? file, string? destination)
    {
        var store = destination is null ? null : Stores().FirstOrDefault(store => store.Key == destination || store.Name == destination)
            ?? throw ProblemDetailsException.Wrong($"unknown destination '{Shorten.Text(destination)}'");
        var rows = Files(file is null ? "failed" : null).SelectMany(rows => rows).Where(row => (file is null || row.Path == file) && (store is null || IsAt(row, store))).ToArray();
        if (file is not null && rows.Length == 0) throw ProblemDetailsException.NotFound("file not found");
        var jobs = rows.Select(row => row.Job).Where(job => parts.Services.Config.FindJob(job) is not null).Distinct().ToArray();
        foreach (var job in jobs) await new JobsApi(parts).RunAsync(job, planOnly: false);
        var json = new JsonObject { ["message"] = jobs.Length == 0 ? "No files failed" : $"Running {string.Join(", ", jobs)}" };
        if (file is null) json["retry_count"] = rows.Length;
        return Json(json);
    }

    // Folders that filters include; "/" stands for everything where a job has no such rule.
    private IEnumerable<(string Path, string[] Stores)> Folders() =>
        from job in parts.Services.Config.Jobs
        where job.KindInfo.KeepsVersions
        let chosen = job.Filters.Rules.Where(rule => rule.IsInclude && rule.Text.EndsWith("/***", StringComparison.Ordinal)).Select(rule => rule.Text[2..^4].Trim('/')).ToArray()
        from path in chosen.Length > 0 ? chosen : ["/"]
        group job.To by path into folder
        select (folder.Key, folder.SelectMany(to => to).Distinct().ToArray());

    private static JsonObject Item(string path) => new() { ["item_id"] = path, ["item_name"] = Name(path), ["item_type"] = "folder", ["is_folder"] = true, ["added_at"] = null };

    private JsonObject Policy(string path, string[] stores) => new()
    {
        ["folder_id"] = path,
        ["folder_name"] = Name(path),
        ["folder_path"] = path,
        ["destinations"] = new JsonArray([.. Stores().Where(store => stores.Contains(store.Name)).Select(store => (JsonNode)store.Key)]),
        ["recursive"] = true,
        ["enabled"] = true,
        ["added_at"] = null,
    };

    private IEnumerable<IGrouping<string, SyncFileRow>> Files(string? status = null) => new SyncStateDb(parts.Services.Config.StateDirectory).Files(status).GroupBy(row => row.Path);

    private IReadOnlyList<LegacyStore> Stores() => reader.Stores;

    private bool IsAt(SyncFileRow row, LegacyStore store) => parts.Services.Config.FindJob(row.Job)?.To.Contains(store.Name) == true;

    private static string Worst(IEnumerable<string> states) => states.MaxBy(state => state switch { "failed" => 2, "pending" => 1, _ => 0 })!;

    private static string Top(string path) => path.Split('/', 2)[0];

    private static string Name(string path) => path[(path.TrimEnd('/').LastIndexOf('/') + 1)..];

    private static string Text(JsonObject body, string name) => body[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : throw ProblemDetailsException.Wrong($"{name} is required");

    private static JsonObject Object(IEnumerable<(string Key, JsonNode Value)> members) => new(members.Select(member => KeyValuePair.Create(member.Key, (JsonNode?)member.Value)));

    private static JsonObject List(string name, IEnumerable<JsonNode> items)
    {
        var list = new JsonArray([.. items]);
        return new JsonObject { [name] = list, ["count"] = list.Count };
    }

    private static ContentHttpResult Json(JsonObject answer)
    {
        answer.Insert(0, "success", true);
        return TypedResults.Content(answer.ToJsonString(), "application/json; charset=utf-8");
    }
}
