using System.Globalization;
using System.Text.Json.Nodes;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// Stores metadata that Drive does not support in properties: mode (octal, with the type of file), owner, group, the time
/// in nanoseconds, targets of links, and names that are not text. A property has at most 124 bytes, so longer values are split.
/// They are written twice: <c>properties</c> can be read with every OAuth client, while earlier versions of Holdfast only know
/// <c>appProperties</c>, which belong to the client that wrote them.
/// </summary>
internal static class DriveProperties
{
    public const string Mode = "hf-mode";
    public const string Uid = "hf-uid";
    public const string Gid = "hf-gid";
    public const string Mtime = "hf-mtime";

    /// <summary>In the trash: the id that the file had before.</summary>
    public const string Was = "hf-was";

    /// <summary>Maximum length of the target of a link, in bytes.</summary>
    public const int LongestTarget = 18 * PieceBytes;

    private const string Prefix = "hf-";
    private const string Target = "hf-to";
    private const string Name = "hf-name";
    private const int PieceBytes = 84;
    private const long Millisecond = 1_000_000;

    /// <summary>Whether a property is one of Holdfast.</summary>
    public static bool IsOurs(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Adds properties to the metadata of a request.</summary>
    public static JsonObject With(this JsonObject words, JsonObject properties)
    {
        (words["properties"], words["appProperties"]) = (properties, properties.DeepClone());
        return words;
    }

    /// <summary>Chooses between the properties for all clients and those for this one. They differ if an earlier version of Holdfast has changed the file since.</summary>
    public static IReadOnlyDictionary<string, string> Newest(IReadOnlyDictionary<string, string> all, IReadOnlyDictionary<string, string> own, long modified)
    {
        if (all.Count == 0 || own.Count == 0) return all.Count == 0 ? own : all;
        return IsOutdated(all, modified) && !IsOutdated(own, modified) ? own : all;
    }

    /// <summary>The properties of a new entry.</summary>
    public static JsonObject Of(Entry entry, string name)
    {
        var words = new JsonObject { [Uid] = Text(entry.Uid), [Gid] = Text(entry.Gid), [Mtime] = Text(entry.Mtime), [Was] = null };
        var type = entry.Kind switch { EntryKind.Directory => FileType.Directory, EntryKind.Symlink => FileType.Symlink, _ => FileType.Regular };
        words[Mode] = Convert.ToString(type | RecordedMetadata.KeptMode(entry.Kind, entry.Mode), 8);
        if (entry.Kind == EntryKind.Symlink) Put(words, Target, entry.Target.Span);
        if (DriveNames.Shown(name) != name) Put(words, Name, DriveNames.Bytes(name));
        return words;
    }

    /// <summary>Whether a file represents a symbolic link.</summary>
    public static bool IsLink(DriveFile file) => file.Size is null or 0 && (ModeOf(file) & FileType.Mask) == FileType.Symlink;

    /// <summary>The stored mode; 0 if there is none.</summary>
    public static int ModeOf(DriveFile file)
    {
        try { return file.Properties.TryGetValue(Mode, out var text) ? Convert.ToInt32(text, 8) : 0; }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentException) { return 0; }
    }

    /// <summary>A stored number; 0 if there is none.</summary>
    public static int NumberOf(DriveFile file, string word) =>
        file.Properties.TryGetValue(word, out var text) && int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>The time of modification: the stored one, if the server still has the time that was set with it.</summary>
    public static long TimeOf(DriveFile file)
    {
        if (Noted(file.Properties) is not { } noted) return file.Modified;
        return file.IsFolder || Whole(noted) == file.Modified ? noted : file.Modified;
    }

    /// <summary>The target of a link.</summary>
    public static byte[] TargetOf(DriveFile file) => Get(file, Target) ?? [];

    /// <summary>The name: the stored one, unless the file was renamed on Drive.</summary>
    public static string NameOf(DriveFile file) => Get(file, Name) is { } bytes && DriveNames.Text(bytes) is var name && DriveNames.Shown(name) == file.Name ? name : file.Name;

    /// <summary>A time in the format of the server.</summary>
    public static string Stamp(long nanoseconds) =>
        FileTimes.ToTime(Whole(nanoseconds)).UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    private static long? Noted(IReadOnlyDictionary<string, string> properties) =>
        properties.TryGetValue(Mtime, out var text) && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var noted) ? noted : null;

    private static bool IsOutdated(IReadOnlyDictionary<string, string> properties, long modified) => Noted(properties) is { } noted && Whole(noted) != modified;

    private static long Whole(long nanoseconds) => nanoseconds - (nanoseconds % Millisecond + Millisecond) % Millisecond;

    // Deletes pieces of an earlier, longer value.
    private static void Put(JsonObject words, string word, ReadOnlySpan<byte> bytes)
    {
        var piece = 0;
        for (; piece * PieceBytes < bytes.Length; piece++)
        {
            var part = bytes[(piece * PieceBytes)..Math.Min(bytes.Length, (piece + 1) * PieceBytes)];
            words[word + Text(piece)] = Convert.ToBase64String(part);
        }
        words[word + Text(piece)] = null;
    }

    private static byte[]? Get(DriveFile file, string word)
    {
        if (!file.Properties.ContainsKey(word + "0")) return null;
        var bytes = new List<byte>();
        try { for (var piece = 0; file.Properties.TryGetValue(word + Text(piece), out var text); piece++) bytes.AddRange(Convert.FromBase64String(text)); }
        catch (FormatException) { return null; }
        return [.. bytes];
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
