using System.Globalization;
using System.Text.Json;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>A file, folder, document or shortcut, as described by the server.</summary>
internal sealed record DriveFile
{
    /// <summary>The requested fields.</summary>
    public const string Fields = "id,name,mimeType,parents,size,md5Checksum,sha256Checksum,modifiedTime,createdTime,trashed,properties,appProperties,resourceKey,shortcutDetails(targetId,targetMimeType,targetResourceKey),driveId,ownedByMe,sharedWithMeTime";

    public const string FolderMime = "application/vnd.google-apps.folder";
    public const string ShortcutMime = "application/vnd.google-apps.shortcut";
    public const string WorkspaceMimes = "application/vnd.google-apps.";

    private static readonly Dictionary<string, string> NoWords = [];

    // Times that nanoseconds since 1970 can express, in whole milliseconds: 1677 to 2262.
    private const long LastTime = long.MaxValue / 1_000_000 * 1_000_000;

    public required string Id { get; init; }

    public required string Name { get; init; }

    public required string Mime { get; init; }

    /// <summary>Id of its folder; null if it has none, or the account cannot see it.</summary>
    public string? Parent { get; init; }

    /// <summary>Size in bytes; null for documents, folders and shortcuts.</summary>
    public long? Size { get; init; }

    public string? Md5 { get; init; }

    public string? Sha256 { get; init; }

    /// <summary>Id of its shared drive; null for files in a user's own Drive.</summary>
    public string? DriveId { get; init; }

    /// <summary>Whether the account owns it. Files in shared drives have no owner.</summary>
    public bool IsMine { get; init; }

    /// <summary>Whether others shared it directly, and not only a folder above it.</summary>
    public bool IsShared { get; init; }

    /// <summary>Time of the last modification, nanoseconds since 1970-01-01 UTC, in whole milliseconds. Times before 1677 and after 2262 become the nearest possible one.</summary>
    public long Modified { get; init; }

    public DateTimeOffset Created { get; init; }

    public bool IsTrashed { get; init; }

    /// <summary>Metadata that Holdfast has stored with it, see <see cref="DriveProperties"/>.</summary>
    public IReadOnlyDictionary<string, string> Properties { get; init; } = NoWords;

    /// <summary>Id of the target of a shortcut.</summary>
    public string? Target { get; init; }

    public bool IsFolder => Mime == FolderMime;

    /// <summary>Whether it is a document of Google Workspace, which has no size and no hash.</summary>
    public bool IsDocument => Mime.StartsWith(WorkspaceMimes, StringComparison.Ordinal) && Mime is not (FolderMime or ShortcutMime);

    /// <summary>Reads the description of a file.</summary>
    /// <exception cref="JsonException">It is invalid.</exception>
    public static DriveFile Read(JsonElement json)
    {
        try
        {
            var modified = Moment(json, "modifiedTime") is { } time ? Nanoseconds(time) : 0;
            return new DriveFile
            {
                Id = json.GetProperty("id").GetString() ?? throw new JsonException("a file without an id"),
                Name = NameOf(json),
                Mime = Text(json, "mimeType") ?? "application/octet-stream",
                Parent = json.TryGetProperty("parents", out var parents) && parents.GetArrayLength() > 0 ? parents[0].GetString() : null,
                Size = Text(json, "size") is { } size ? long.Parse(size, NumberStyles.None, CultureInfo.InvariantCulture) : null,
                Md5 = Text(json, "md5Checksum"),
                Sha256 = Text(json, "sha256Checksum"),
                Modified = modified,
                Created = Moment(json, "createdTime") ?? default,
                IsTrashed = json.TryGetProperty("trashed", out var trashed) && trashed.GetBoolean(),
                DriveId = Text(json, "driveId"),
                IsMine = json.TryGetProperty("ownedByMe", out var mine) && mine.GetBoolean(),
                IsShared = json.TryGetProperty("sharedWithMeTime", out _),
                Properties = DriveProperties.Newest(Words(json, "properties"), Words(json, "appProperties"), modified),
                Target = json.TryGetProperty("shortcutDetails", out var shortcut) ? Text(shortcut, "targetId") : null,
            };
        }
        catch (Exception e) when (e is KeyNotFoundException or FormatException or InvalidOperationException or OverflowException)
        {
            throw new JsonException("the server described a file in an unknown format", e);
        }
    }

    // Names can contain a single surrogate, which JSON strings in .NET cannot.
    private static string NameOf(JsonElement json)
    {
        var name = json.GetProperty("name");
        try { return name.GetString() ?? ""; }
        catch (InvalidOperationException) { return name.GetRawText().Trim('"'); }
    }

    private static string? Text(JsonElement json, string word) => json.TryGetProperty(word, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private static Dictionary<string, string> Words(JsonElement json, string word) =>
        json.TryGetProperty(word, out var words)
            ? words.EnumerateObject().Where(one => DriveProperties.IsOurs(one.Name)).ToDictionary(one => one.Name, one => one.Value.GetString() ?? "", StringComparer.Ordinal) : NoWords;

    private static DateTimeOffset? Moment(JsonElement json, string word) =>
        Text(json, word) is { } text ? DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal) : null;

    private static long Nanoseconds(DateTimeOffset time) => (long)Int128.Clamp((Int128)(time - DateTimeOffset.UnixEpoch).Ticks * 100, -LastTime, LastTime);
}
