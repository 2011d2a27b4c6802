using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// The metadata of an entry as user metadata of an object: <c>mtime</c> as seconds since 1970 with a fraction, <c>mode</c> as the
/// whole POSIX mode in octal with a zero before it, which rclone and s3fs read alike, <c>uid</c>, <c>gid</c>. A symbolic link is an object whose mode
/// has that type and whose content is the target; a directory is an empty object whose key ends in a slash.
/// </summary>
internal static class ObjectMetadata
{
    /// <summary>SHA-256 of the whole content, hexadecimal, where it was known before the object was written.</summary>
    public const string Sha256 = "sha256";

    /// <summary>The id of the upload, which identifies the object when the response to the upload was lost.</summary>
    public const string Upload = "holdfast-upload";

    /// <summary>In the trash: the ETag of the original object.</summary>
    public const string Was = "holdfast-was";

    /// <summary>In the trash: the version of the original object that the bucket keeps, whose key is the content.</summary>
    public const string Version = "holdfast-version";

    /// <summary>Marks a file of a repository that is read without its data, and so gets no storage class.</summary>
    public const string Structure = "holdfast-structure";

    /// <summary>Whether Holdfast sets this user metadata, and not the owner of the object.</summary>
    public static bool IsOwn(string word) => word is "mtime" or "mode" or "uid" or "gid" or Sha256 || word.StartsWith("holdfast-", StringComparison.Ordinal);

    private const long Second = 1_000_000_000;

    /// <summary>The user metadata of an entry, without set-id bits of files.</summary>
    public static Dictionary<string, string> Of(Entry entry)
    {
        var type = entry.Kind switch { EntryKind.Directory => FileType.Directory, EntryKind.Symlink => FileType.Symlink, _ => FileType.Regular };
        return new Dictionary<string, string>(ObjectHeaders.Read(entry.Headers), StringComparer.Ordinal)
        {
            ["mtime"] = Time(entry.Mtime),
            ["mode"] = Mode(type | RecordedMetadata.KeptMode(entry.Kind, entry.Mode)),
            ["uid"] = entry.Uid.ToString(CultureInfo.InvariantCulture),
            ["gid"] = entry.Gid.ToString(CultureInfo.InvariantCulture),
        };
    }

    /// <summary>The user metadata for a copy of an object. Without its original time, the copy of an object from another program would get a new one.</summary>
    public static Dictionary<string, string> ForCopy(ObjectHead head)
    {
        var words = new Dictionary<string, string>(head.Metadata, StringComparer.Ordinal);
        words.TryAdd("mtime", Time(FileTimes.Of(head.Modified)));
        return words;
    }

    /// <summary>The entry of an object. Objects of other programs get default metadata.</summary>
    /// <param name="path">Its name.</param>
    /// <param name="isDirectory">Whether its key ends in a slash.</param>
    /// <param name="size">Size in bytes.</param>
    /// <param name="etag">Its ETag.</param>
    /// <param name="modified">When it was written.</param>
    /// <param name="words">Its user metadata.</param>
    public static Entry ToEntry(TreePath path, bool isDirectory, long size, string etag, DateTimeOffset modified, IReadOnlyDictionary<string, string> words)
    {
        var mode = words.TryGetValue("mode", out var text) ? Mode(text) : 0;
        var kind = isDirectory ? EntryKind.Directory : (mode & FileType.Mask) switch { FileType.Symlink => EntryKind.Symlink, 0 or FileType.Regular => EntryKind.File, _ => EntryKind.Special };
        return new Entry
        {
            Path = path,
            Kind = kind,
            Size = kind == EntryKind.File ? size : 0,
            Mtime = words.TryGetValue("mtime", out var time) && Time(time) is { } mtime ? mtime : FileTimes.Of(modified),
            Mode = mode == 0 ? (isDirectory ? Modes.O755 : Modes.O644) : RecordedMetadata.KeptMode(kind, mode & Modes.O7777),
            Uid = Number(words, "uid"),
            Gid = Number(words, "gid"),
            Headers = kind == EntryKind.File ? ObjectHeaders.Write(words) : "",
            Inode = NumberOf(etag),
        };
    }

    /// <summary>A directory without an object of its own.</summary>
    public static Entry Implied(TreePath path) => new() { Path = path, Kind = EntryKind.Directory, Mode = Modes.O755 };

    /// <summary>Whether user metadata is that of a symbolic link.</summary>
    public static bool IsLink(IReadOnlyDictionary<string, string> words) => words.TryGetValue("mode", out var text) && (Mode(text) & FileType.Mask) == FileType.Symlink;

    /// <summary>The inode number: derived from the ETag, so that it changes with the content. Never 0.</summary>
    public static ulong NumberOf(string etag)
    {
        Span<byte> hash = stackalloc byte[32];
        SHA256.HashData(Encoding.UTF8.GetBytes(Bare(etag)), hash);
        return Math.Max(1, BitConverter.ToUInt64(hash));
    }

    /// <summary>An ETag without quotes. Only some servers set them.</summary>
    public static string Bare(string etag) => etag.Trim('"');

    /// <summary>The ETag of a multipart upload; null where the ETags of the parts are not MD5.</summary>
    public static string? OfParts(IEnumerable<string> etags)
    {
        var bare = etags.Select(Bare).ToArray();
        if (Array.Exists(bare, etag => etag.Length != 32 || !etag.All(char.IsAsciiHexDigit))) return null;
#pragma warning disable CA5351 // What servers make of it is MD5: it is compared with theirs, and nothing rests on it alone.
        return $"{Convert.ToHexStringLower(MD5.HashData([.. bare.SelectMany(Convert.FromHexString)]))}-{bare.Length.ToString(CultureInfo.InvariantCulture)}";
#pragma warning restore CA5351
    }

    /// <summary>A mode as text. Without the leading zero, s3fs would read it as a decimal number; in decimal, rclone would read it as octal.</summary>
    public static string Mode(int mode) => "0" + Convert.ToString(mode, 8);

    /// <summary>Reads a mode: octal with a leading zero, decimal as written by s3fs, or octal as written by rclone; 0 if it is invalid.</summary>
    public static int Mode(string text)
    {
        if (!text.StartsWith('0') && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var mode) && mode <= 0xFFFF
            && (mode & FileType.Mask) is 0 or 0x1000 or 0x2000 or FileType.Directory or 0x6000 or FileType.Regular or FileType.Symlink or 0xC000) return mode;
        return text.Length is > 0 and < 9 && text.All(static c => c is >= '0' and <= '7') && Convert.ToInt32(text, 8) is var octal and <= 0xFFFF ? octal : 0;
    }

    /// <summary>Nanoseconds as seconds with a fraction.</summary>
    public static string Time(long nanoseconds)
    {
        var whole = nanoseconds / Second;
        var rest = Math.Abs(nanoseconds % Second);
        return string.Create(CultureInfo.InvariantCulture, $"{(nanoseconds < 0 ? "-" : "")}{Math.Abs(whole)}.{rest:d9}");
    }

    /// <summary>Converts seconds with or without a fraction to nanoseconds; null if the text is invalid.</summary>
    public static long? Time(string text)
    {
        var isNegative = text.StartsWith('-');
        var digits = isNegative ? text[1..] : text;
        var dot = digits.IndexOf('.', StringComparison.Ordinal);
        var (whole, fraction) = dot < 0 ? (digits, "") : (digits[..dot], digits[(dot + 1)..]);
        if (!long.TryParse(whole, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) || seconds > long.MaxValue / Second - 1) return null;
        var padded = fraction.PadRight(9, '0')[..9];
        if (!long.TryParse(padded, NumberStyles.None, CultureInfo.InvariantCulture, out var rest)) return null;
        return isNegative ? -(seconds * Second + rest) : seconds * Second + rest;
    }

    private static int Number(IReadOnlyDictionary<string, string> words, string word) =>
        words.TryGetValue(word, out var text) && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
