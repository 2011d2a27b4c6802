using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>
/// One filter rule, <c>+ PATTERN</c> or <c>- PATTERN</c>, with rsync's meaning: a leading slash ties the pattern to the
/// tree's root; otherwise a pattern without a slash is held against the last component and one with a slash against the
/// end of the path; a trailing slash matches directories only; <c>*</c> and <c>?</c> stop at slashes, <c>**</c> does not;
/// <c>[a-z]</c> and <c>[!a-z]</c> are sets of bytes; a backslash takes the next character as it is, in patterns that have
/// any of these; a trailing <c>/***</c> matches a directory and everything in it.
/// </summary>
public sealed class FilterRule
{
    private const int MaxOnStack = 512;
    private readonly byte[] _pattern;
    private readonly bool _isLiteral;
    private readonly bool _isAnchored;
    private readonly bool _isForDirectories;
    private readonly bool _isForLastComponent;
    // A leading **/ matches at the top too, and a trailing /*** the directory itself: rsync adds the slashes to the path for that.
    private readonly bool _needsSlashBefore;
    private readonly bool _needsSlashAfter;

    private readonly int _part;
    private readonly int _parts;

    private FilterRule(int part, int parts)
    {
        (Text, Origin, _pattern, _part, _parts) = (string.Create(System.Globalization.CultureInfo.InvariantCulture, $"- what is not in part {part} of {parts}"), "parts", [], part, parts);
    }

    private FilterRule(string text, string origin, bool include, ReadOnlySpan<byte> pattern)
    {
        (Text, Origin, IsInclude) = (text, origin, include);
        _isForDirectories = pattern.Length > 1 && pattern[^1] == (byte)'/';
        if (_isForDirectories) pattern = pattern[..^1];
        _isAnchored = pattern.StartsWith("/"u8);
        if (_isAnchored) pattern = pattern[1..];
        var isDeep = pattern.IndexOf("**"u8) >= 0;
        _isLiteral = pattern.IndexOfAny("*?["u8) < 0;
        _isForLastComponent = !_isAnchored && !isDeep && !pattern.Contains((byte)'/');
        _needsSlashBefore = !_isAnchored && pattern.StartsWith("**"u8);
        _needsSlashAfter = pattern.EndsWith("***"u8);
        _pattern = pattern.ToArray();
    }

    /// <summary>The rule as it was written.</summary>
    public string Text { get; }

    /// <summary>Where it was written: file and line, or flag.</summary>
    public string Origin { get; }

    /// <summary>Whether names it matches take part.</summary>
    public bool IsInclude { get; }

    /// <summary>Whether it excludes the other parts of a job.</summary>
    internal bool IsOfPart => _parts > 0;

    /// <summary>Reads a rule: <c>+ PATTERN</c>, <c>- PATTERN</c>, or a bare pattern, which excludes.</summary>
    /// <exception cref="FormatException">The rule cannot be read; the message says why.</exception>
    public static FilterRule Parse(string text, string origin) =>
        RuleFile.Parse(text) is { } file ? OfFile(file, origin) : ParsePattern(text, origin);

    /// <summary>The same for a rule that never stands for files with rules, whatever it begins with.</summary>
    /// <exception cref="FormatException">The rule cannot be read; the message says why.</exception>
    public static FilterRule ParsePattern(string text, string origin)
    {
        var body = text;
        var include = text.StartsWith("+ ", StringComparison.Ordinal);
        if (include || text.StartsWith("- ", StringComparison.Ordinal)) body = text[2..];
        var pattern = Encoding.UTF8.GetBytes(body);
        if (pattern.AsSpan().TrimStart((byte)'/').IsEmpty) throw new FormatException($"filter '{text}' has no pattern; expected '+ PATTERN' or '- PATTERN'");
        if (Glob.ProblemOf(pattern) is { } problem) throw new FormatException($"filter '{text}': {problem}");
        return new FilterRule(text, origin, include, pattern);
    }

    /// <summary>The patterns that together match as one of git or restic, where two stars between slashes also match no directory.</summary>
    /// <exception cref="FormatException">They would be too many.</exception>
    public static string[] WithNoDirectories(string pattern)
    {
        var parts = pattern.Split("/**/");
        if (parts.Length > 5) throw new FormatException("too many '**'");
        return parts[1..].Aggregate(parts[..1], (forms, part) => [.. forms.SelectMany(form => new[] { $"{form}/{part}", $"{form}/**/{part}" })]);
    }

    /// <summary>Excludes what is in a directory, which Holdfast leaves out by itself.</summary>
    /// <param name="directory">Its path from the top, with a slash before it.</param>
    /// <param name="why">The reason, for people.</param>
    public static FilterRule OfContent(string directory, string why)
    {
        var pattern = string.Concat(directory.Select(one => one is '*' or '?' or '[' or '\\' ? $"\\{one}" : $"{one}")) + "/*";
        return new FilterRule($"- {pattern}", why, false, Encoding.UTF8.GetBytes(pattern))
        {
            LeftOut = TreePath.From(directory[1..]),
        };
    }

    /// <summary>Excludes the directories of a name, wherever they are, which Holdfast leaves out by itself.</summary>
    /// <param name="name">The name, with wildcards.</param>
    /// <param name="why">The reason, for people.</param>
    public static FilterRule OfDirectories(string name, string why) =>
        new($"- {name}/", why, false, Encoding.UTF8.GetBytes($"{name}/")) { LeftOut = TreePath.From(name) };

    /// <summary>Stands for the rules in the files of a name, in any directory of a source.</summary>
    public static FilterRule OfFile(RuleFile file, string origin) => new(file.Text, origin, false, []) { File = file };

    /// <summary>The files that it stands for; null for a pattern.</summary>
    public RuleFile? File { get; private init; }

    /// <summary>The directory of a rule that <see cref="OfContent"/> or <see cref="OfDirectories"/> has made; null for others.</summary>
    public TreePath? LeftOut { get; private init; }

    /// <summary>Excludes what is in other parts of a tree, see <see cref="DirectoryParts"/>. It must be the first rule.</summary>
    /// <param name="part">Number of the part, from 1 on.</param>
    /// <param name="parts">Number of parts.</param>
    public static FilterRule OfPart(int part, int parts) => new(part, parts);

    /// <summary>Whether the rule matches a name.</summary>
    public bool Matches(ReadOnlySpan<byte> path, bool isDirectory)
    {
        if (File is not null) return false;
        if (_parts > 0) return !DirectoryParts.Has(_part, _parts, path, isDirectory);
        if (_isForDirectories && !isDirectory) return false;
        if (_isForLastComponent) return MatchesText(path[(path.LastIndexOf((byte)'/') + 1)..]);
        var (before, after) = (_needsSlashBefore ? 1 : 0, _needsSlashAfter && isDirectory ? 1 : 0);
        var length = before + path.Length + after;
        if (length > path.Length)
        {
            Span<byte> text = length > MaxOnStack ? new byte[length] : stackalloc byte[length];
            text.Fill((byte)'/');
            path.CopyTo(text[before..]);
            return MatchesPath(text);
        }
        return MatchesPath(path);
    }

    /// <inheritdoc/>
    public override string ToString() => $"'{Text}' ({Origin})";

    private bool MatchesPath(ReadOnlySpan<byte> path)
    {
        if (MatchesText(path)) return true;
        if (_isAnchored || _needsSlashBefore) return false;
        for (var i = 0; i < path.Length; i++)
        {
            if (path[i] == (byte)'/' && MatchesText(path[(i + 1)..])) return true;
        }
        return false;
    }

    // Without a wildcard a backslash is a character like others.
    private bool MatchesText(ReadOnlySpan<byte> text) => _isLiteral ? text.SequenceEqual(_pattern) : Glob.Matches(_pattern, text);
}
