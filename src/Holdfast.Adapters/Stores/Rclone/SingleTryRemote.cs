using System.Text.Json;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// Builds a name under which rclone opens a second instance of a WebDAV remote, also behind remotes that wrap it.
/// Rclone reads its retry count when it opens a remote, and caches one instance for each set of options.
/// </summary>
internal static class SingleTryRemote
{
    private const string Option = ",pacer_min_sleep=11ms";
    private const int MaxDepth = 8;

    /// <summary>Returns that name; null if the remote does not lead to WebDAV.</summary>
    /// <param name="remote">The remote with its folder.</param>
    /// <param name="isWebDav">Whether it is known to.</param>
    /// <param name="configure">Returns the section of a remote in the configuration.</param>
    /// <param name="depth">The number of remotes around it.</param>
    public static async Task<string?> FindAsync(
        string remote,
        bool isWebDav,
        Func<string, Task<JsonElement>> configure,
        int depth = 0
    )
    {
        if (depth > MaxDepth || remote.Length < 2 || remote.IndexOfAny([':', ','], 1) is not (> 0 and var end))
            return null;
        var section = remote[0] == ':' ? default : await configure(remote[..end]);
        if (Text(section, "remote") is not { } inner)
            return isWebDav || Text(section, "type") == "webdav" || remote[..end] == ":webdav"
                ? remote.Insert(end, Option)
                : null;
        return await FindAsync(inner, isWebDav, configure, depth + 1) is { } own
            ? remote.Insert(end, $",remote=\"{own.Replace("\"", "\"\"", StringComparison.Ordinal)}\"")
            : null;
    }

    private static string? Text(JsonElement section, string name) =>
        section.ValueKind == JsonValueKind.Object
        && section.TryGetProperty(name, out var value)
        && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
}
