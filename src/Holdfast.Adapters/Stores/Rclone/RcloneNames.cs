using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// Converts file names to those of rclone. Rclone shows control characters as symbols, and puts a quote character before a character that already is such a
/// symbol. How backends store them does not matter, because they return the same name. The symbols for a slash, an empty name and a
/// dot are not converted: file names cannot contain what they represent.
/// </summary>
internal static class RcloneNames
{
    private const char QuoteCharacter = '\u201b';
    private const char Symbols = '\u2400';
    private const char DeleteSymbol = '\u2421';
    private const char Delete = '\u007f';

    /// <summary>Converts a path to the notation of rclone.</summary>
    public static string Text(TreePath path)
    {
        var plain = EscapedNames.Text(path);
        if (!plain.AsSpan().ContainsAnyInRange('\u0001', '\u001f') && !plain.AsSpan().ContainsAnyInRange(Symbols, DeleteSymbol) && !plain.AsSpan().ContainsAny(QuoteCharacter, Delete))
            return plain;
        var text = new StringBuilder(plain.Length + 8);
        for (var i = 0; i < plain.Length; i++)
        {
            var c = plain[i];
            if (c is > '\0' and < ' ') text.Append((char)(Symbols + c));
            else if (c == Delete) text.Append(DeleteSymbol);
            else if (IsSymbol(c)) text.Append(QuoteCharacter).Append(c);
            else if (c != QuoteCharacter) text.Append(c);
            else if (i + 1 < plain.Length && IsKept(plain[i + 1])) text.Append(c).Append(plain[++i]);
            else text.Append(QuoteCharacter).Append(QuoteCharacter);
        }
        return text.ToString();
    }

    /// <summary>Converts a name in a listing to bytes; null if it is not a valid file name.</summary>
    public static byte[]? Bytes(string name)
    {
        var text = name;
        if (name.AsSpan().ContainsAnyInRange(Symbols, DeleteSymbol) || name.Contains(QuoteCharacter, StringComparison.Ordinal))
        {
            var plain = new StringBuilder(name.Length);
            for (var i = 0; i < name.Length; i++)
            {
                var c = name[i];
                if (IsSymbol(c)) plain.Append(c == DeleteSymbol ? Delete : (char)(c - Symbols));
                else if (c == QuoteCharacter && i + 1 < name.Length && IsKept(name[i + 1])) plain.Append(c).Append(name[++i]);
                else if (c == QuoteCharacter && i + 1 < name.Length && (name[i + 1] == QuoteCharacter || IsSymbol(name[i + 1]))) plain.Append(name[++i]);
                else plain.Append(c);
            }
            text = plain.ToString();
        }
        var bytes = EscapedNames.Bytes(text);
        return bytes.Length > 0 && !bytes.AsSpan().Contains((byte)'/') && TreePath.IsValid(bytes) ? bytes : null;
    }

    private static bool IsSymbol(char c) => c is > Symbols and <= '\u241f' or DeleteSymbol;

    private static bool IsKept(char c) => c is '\uff0f' or '\uff0e' or Symbols;
}
