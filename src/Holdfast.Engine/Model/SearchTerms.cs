using System.Buffers;
using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>
/// What somebody typed to find files. A path must contain each word, in any order; quotes keep words together. A word
/// with wildcards can also match the end of the path, from a slash on. Not thread-safe.
/// </summary>
public sealed class SearchTerms
{
    private readonly List<(byte[] Text, bool IsPattern)> _words = [];
    private readonly List<byte[]> _pieces = [];
    private readonly ArrayBufferWriter<byte> _folded = new();

    /// <summary>Reads a search. Every text is one, and an empty text matches everything.</summary>
    public SearchTerms(string text)
    {
        var words = text.Split('"')
            .SelectMany((part, i) => i % 2 == 1 ? [part] : part.Split((char[]?)null))
            .Where(word => word.Length > 0);
        foreach (var word in words)
        {
            var folded = Fold(Encoding.UTF8.GetBytes(word)).ToArray();
            var isPattern = folded.AsSpan().ContainsAny("*?["u8) && Glob.ProblemOf(folded) is null;
            _words.Add((folded, isPattern));
            AddPieces(folded, isPattern);
        }
    }

    /// <summary>Whether a path matches. That of a directory may end with a slash.</summary>
    public bool Matches(ReadOnlySpan<byte> path) => _words.Count == 0 || MatchesFolded(Fold(path));

    /// <summary>The same for a path to which <see cref="NameFolding"/> was applied.</summary>
    public bool MatchesFolded(ReadOnlySpan<byte> path)
    {
        foreach (var (text, isPattern) in _words)
        {
            if (path.IndexOf(text) < 0 && !(isPattern && MatchesEnd(text, path.TrimEnd((byte)'/'))))
                return false;
        }
        return true;
    }

    /// <summary>False if no path can match whose folded names are all somewhere in a text.</summary>
    public bool MayMatchIn(ReadOnlySpan<byte> names)
    {
        foreach (var piece in _pieces)
        {
            if (names.IndexOf(piece) < 0)
                return false;
        }
        return true;
    }

    private static bool MatchesEnd(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> path)
    {
        if (!pattern.Contains((byte)'/'))
            return Glob.Matches(pattern, path[(path.LastIndexOf((byte)'/') + 1)..], isText: true);
        while (!Glob.Matches(pattern, path, isText: true))
        {
            var slash = path.IndexOf((byte)'/');
            if (slash < 0)
                return false;
            path = path[(slash + 1)..];
        }
        return true;
    }

    // The parts of a word that a matching path contains literally, each within one name.
    private void AddPieces(ReadOnlySpan<byte> word, bool isPattern)
    {
        while (!word.IsEmpty)
        {
            var end = word.IndexOfAny(isPattern ? "/*?[\\"u8 : "/"u8);
            if (end != 0)
                _pieces.Add((end < 0 ? word : word[..end]).ToArray());
            if (end < 0)
                return;
            var last = word[end] switch
            {
                (byte)'[' => Glob.EndOfSet(word, end),
                (byte)'\\' => Math.Min(end + 1, word.Length - 1),
                _ => end,
            };
            word = word[(last + 1)..];
        }
    }

    private ReadOnlySpan<byte> Fold(ReadOnlySpan<byte> text)
    {
        _folded.ResetWrittenCount();
        NameFolding.Append(text, _folded);
        return _folded.WrittenSpan;
    }
}
