using System.Text;
using System.Text.Unicode;
using Holdfast.State;

namespace Holdfast.Daemon.Configuration;

/// <summary>The text of a file.</summary>
/// <param name="Text">The text without a byte order mark; U+FFFD stands for bytes that are not UTF-8.</param>
/// <param name="InvalidLine">The first line with such bytes, from 1; 0 if there is none.</param>
public readonly record struct DecodedText(string Text, int InvalidLine);

/// <summary>Decodes files that people edit: UTF-8, or UTF-16 as some editors save it, with and without a byte order mark.</summary>
public static class TextDecoder
{
    /// <summary>Decodes the content of a file.</summary>
    public static DecodedText Decode(ReadOnlySpan<byte> bytes)
    {
        var encoding = Detect(bytes);
        var text = encoding.GetString(bytes);
        if (text.StartsWith('\uFEFF')) text = text[1..];
        // Old editors for the Mac end lines with CR alone.
        if (!text.Contains('\n', StringComparison.Ordinal)) text = text.Replace('\r', '\n');
        var isValid = encoding is not UTF8Encoding || Utf8.IsValid(bytes);
        return new DecodedText(text, isValid ? 0 : 1 + text.AsSpan(0, text.IndexOf('\uFFFD')).Count('\n'));
    }

    /// <summary>The first line of a file, for passwords and tokens.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not read it.</exception>
    public static string FirstLine(string path) => Decode(SmallFile.ReadBytes(path)).Text.Split('\n', 2)[0].TrimEnd('\r');

    /// <summary>How a file is saved if other programs cannot read it like this, for a sentence such as "it is saved as UTF-16"; null if they can.</summary>
    public static string? UnusualForm(ReadOnlySpan<byte> bytes) =>
        Detect(bytes) is UnicodeEncoding ? "as UTF-16" : bytes.Contains((byte)'\r') && !bytes.Contains((byte)'\n') ? "with the line ends of old Macs" : null;

    // All formats begin with an ASCII character, so a zero beside the first one is half of a UTF-16 character.
    private static Encoding Detect(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xFF, 0xFE, ..] or [not 0, 0, ..] => Encoding.Unicode,
        [0xFE, 0xFF, ..] or [0, not 0, ..] => Encoding.BigEndianUnicode,
        _ => Encoding.UTF8,
    };
}
