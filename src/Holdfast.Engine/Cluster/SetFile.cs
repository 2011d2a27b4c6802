using System.Text.Json.Serialization;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Cluster;

/// <summary>A file or link of a set.</summary>
/// <param name="Path">Its path, as it is shown.</param>
/// <param name="Size">Its size in bytes.</param>
public sealed record SetFile(string Path, long Size)
{
    /// <summary>The bytes of the path in base 64; null if <see cref="Path"/> is exact.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? PathB64 { get; init; }

    /// <summary>Its time in nanoseconds, which only identifies its version. Null from nodes of earlier versions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long? Mtime { get; init; }

    /// <summary>The target of a link in base 64; null for a file.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? TargetB64 { get; init; }

    /// <summary>How much older it is than the newest file of its set. Unlike an age, this stays the same.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public TimeSpan Older { get; init; }

    /// <summary>In a combined set, the id of the node that made it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Origin { get; init; }

    /// <summary>Whether it is still being written or checked. Reported only for sets that are combined.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPending { get; init; }

    /// <summary>What is wrong with it, as a sentence that names it; null if nothing is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Damage { get; init; }

    /// <summary>Equal for two copies of one version of a file.</summary>
    [JsonIgnore]
    public (string Path, long Size, long? Mtime, string? Target) Version => (Path, Size, Mtime, TargetB64);

    /// <summary>Its exact path.</summary>
    public TreePath ToTreePath() =>
        PathB64 is null ? TreePath.From(Path) : TreePath.FromBytes(Convert.FromBase64String(PathB64));

    /// <summary>Describes a file or link.</summary>
    public static SetFile Of(Entry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var path = entry.Path.ToString();
        return new SetFile(path, entry.Size)
        {
            PathB64 = path == entry.Path.Utf8 ? null : Convert.ToBase64String(entry.Path.Bytes),
            Mtime = entry.Mtime,
            TargetB64 = entry.IsFile ? null : Convert.ToBase64String(entry.Target.Span),
        };
    }

    /// <summary>The entry, as far as the id of a set depends on it.</summary>
    public Entry ToEntry() =>
        new()
        {
            Path = ToTreePath(),
            Kind = TargetB64 is null ? EntryKind.File : EntryKind.Symlink,
            Size = Size,
            Mtime = Mtime ?? 0,
            Target = Convert.FromBase64String(TargetB64 ?? ""),
        };
}
