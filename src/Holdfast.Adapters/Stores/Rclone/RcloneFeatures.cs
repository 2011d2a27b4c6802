using System.Text.Json;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>Features of a remote, as reported by rclone.</summary>
internal sealed record RcloneFeatures
{
    // The precision that rclone reports for remotes without times is higher than this.
    private const long NoTimes = 365L * 24 * 3600 * 1_000_000_000;
    private const long Second = 1_000_000_000;

    /// <summary>Whether files become visible only when they are complete, as in buckets.</summary>
    public bool HasObjects { get; init; }

    /// <summary>Whether directories exist without content.</summary>
    public bool HasDirectories { get; init; }

    /// <summary>Whether it can rename or copy files without transferring them.</summary>
    public bool Moves { get; init; }

    /// <summary>Whether it reports its free space.</summary>
    public bool ReportsSpace { get; init; }

    /// <summary>Whether it ignores the case of names.</summary>
    public bool IgnoresCase { get; init; }

    /// <summary>Whether it accepts content of unknown size. Otherwise rclone first writes it to a temporary file.</summary>
    public bool Streams { get; init; }

    /// <summary>Whether it is a server that has other users, to whom new files are usually readable.</summary>
    public bool HasOtherUsers { get; init; }

    /// <summary>Its folder, if that is on this machine; otherwise null.</summary>
    public string? LocalDirectory { get; init; }

    /// <summary>Whether it is WebDAV, where a server may delete the target of a move before it finds the file missing.</summary>
    public bool IsWebDav { get; init; }

    /// <summary>Whether it keeps its files in another remote, as <c>crypt</c> does.</summary>
    public bool IsWrapper { get; init; }

    /// <summary>Precision of its times in nanoseconds; 0 if it stores none.</summary>
    public long Grain { get; init; }

    /// <summary>A hash that it returns without reading the content; null if there is none.</summary>
    public string? Hash { get; init; }

    /// <summary>The metadata that it stores.</summary>
    public Fidelity Fidelity => new() { MtimeGrain = Grain, CaseSensitive = !IgnoresCase };

    /// <summary>Reads the answer of <c>operations/fsinfo</c>.</summary>
    public static RcloneFeatures Read(JsonElement answer)
    {
        var features = answer.GetProperty("Features");
        var precision = answer.TryGetProperty("Precision", out var value) && value.TryGetInt64(out var grain) ? grain : NoTimes;
        var hashes = answer.TryGetProperty("Hashes", out var all) && all.ValueKind == JsonValueKind.Array
            ? all.EnumerateArray().Select(hash => hash.GetString() ?? "").ToArray() : [];
        return new RcloneFeatures
        {
            HasObjects = Has("BucketBased"),
            HasDirectories = Has("CanHaveEmptyDirectories"),
            Moves = Has("Move") || Has("Copy"),
            ReportsSpace = Has("About"),
            IgnoresCase = Has("CaseInsensitive"),
            Streams = Has("PutStream"),
            HasOtherUsers = answer.TryGetProperty("String", out var place) && place.GetString()?.Split("://")[0] is "sftp" or "ftp",
            IsWebDav = answer.TryGetProperty("String", out place) && place.GetString()?.StartsWith("webdav ", StringComparison.Ordinal) == true,
            LocalDirectory = Has("IsLocal") && answer.TryGetProperty("Root", out place) ? place.GetString() : null,
            IsWrapper = Has("UnWrap"),
            // Times are sent to rclone in whole seconds.
            Grain = precision >= NoTimes ? 0 : Math.Max(Second, precision),
            Hash = Has("SlowHash") ? null : RcloneHashes.Known.FirstOrDefault(hashes.Contains) ?? hashes.FirstOrDefault(hash => hash.Length > 0 && hash != "none"),
        };

        bool Has(string name) => features.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.True;
    }
}
