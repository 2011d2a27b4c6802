using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>
/// Names a part of a tree: what the pattern matches, with everything in it. It always starts at the tree's root; <c>*</c> and
/// <c>?</c> stop at slashes, <c>**</c> does not, as in <see cref="FilterRule"/>.
/// </summary>
public sealed class PathPattern
{
    private readonly byte[] _pattern;
    private readonly bool _isLiteral;

    private PathPattern(string text, byte[] pattern) => (Text, _pattern, _isLiteral) = (text, pattern, pattern.AsSpan().IndexOfAny("*?["u8) < 0);

    /// <summary>The pattern as it was written.</summary>
    public string Text { get; }

    /// <summary>Reads a pattern. <c>users</c>, <c>/users/</c> and <c>users/**</c> name the same part.</summary>
    /// <exception cref="FormatException">It is none; the message says why.</exception>
    public static PathPattern Parse(string text)
    {
        var body = text.Trim('/');
        while (body.EndsWith("/**", StringComparison.Ordinal) || body.EndsWith("/***", StringComparison.Ordinal)) body = body[..body.LastIndexOf('/')].TrimEnd('/');
        if (body is "" or "." or "**" or "***") throw new FormatException("it names the whole store");
        var pattern = Encoding.UTF8.GetBytes(body);
        if (!TreePath.IsValid(pattern)) throw new FormatException("a path inside the store has no empty, '.' or '..' component");
        return Glob.ProblemOf(pattern) is { } problem ? throw new FormatException(problem) : new PathPattern(text, pattern);
    }

    /// <summary>Whether a name belongs to the part: it matches, or a directory above it does.</summary>
    public bool Covers(TreePath path)
    {
        var bytes = path.Bytes;
        if (bytes.IsEmpty) return false;
        if (_isLiteral) return bytes.StartsWith(_pattern) && (bytes.Length == _pattern.Length || bytes[_pattern.Length] == (byte)'/');
        for (var i = 0; i < bytes.Length; i++)
        {
            if (bytes[i] == (byte)'/' && Matches(bytes[..i])) return true;
        }
        return Matches(bytes);
    }

    /// <summary>Whether every name of another part certainly belongs to this one too.</summary>
    public bool Contains(PathPattern other)
    {
        if (_pattern.AsSpan().SequenceEqual(other._pattern)) return true;
        // Up to its first wildcard, a pattern names one directory.
        var wildcard = other._isLiteral ? -1 : other._pattern.AsSpan().IndexOfAny("*?["u8);
        var directory = wildcard < 0 ? other._pattern.Length : other._pattern.AsSpan(0, wildcard).LastIndexOf((byte)'/');
        return directory > 0 && Covers(TreePath.Trusted(other._pattern[..directory]));
    }

    /// <inheritdoc/>
    public override string ToString() => Text;

    // A leading **/ matches at the top too.
    private bool Matches(ReadOnlySpan<byte> path) =>
        Glob.Matches(_pattern, path) || (_pattern.AsSpan().StartsWith("**/"u8) && Glob.Matches(_pattern.AsSpan(3), path));
}
