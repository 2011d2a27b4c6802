using System.Text;
using System.Text.RegularExpressions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// A pattern of restic's <c>--exclude</c>, as filter rules. restic compares its parts with consecutive names of the
/// full path, from the root of the machine if it begins with a slash. <c>**</c> stands for any number of names.
/// </summary>
public sealed partial class ResticPattern
{
    private const string AnyNames = "**";
    private const int MaxVariants = 256;
    private readonly string[] _parts;

    private ResticPattern(bool isNegated, string[] parts) => (IsNegated, _parts) = (isNegated, parts);

    /// <summary>Whether it includes what earlier patterns exclude.</summary>
    public bool IsNegated { get; }

    /// <summary>Reads a pattern whose variables are expanded, as several if a set has characters that rules cannot have.</summary>
    /// <exception cref="FormatException">No rules have its meaning; the message says why.</exception>
    public static List<ResticPattern> ParseAll(string text) =>
        WithAsciiSets(text).Take(MaxVariants + 1).ToList() is { Count: <= MaxVariants } variants
            ? variants.ConvertAll(Parse)
            : throw new FormatException($"its sets have more than {MaxVariants} combinations; use '*' for some");

    private static IEnumerable<string> WithAsciiSets(string text)
    {
        var set = Token()
            .Matches(text)
            .FirstOrDefault(token => token.Value is ['[', ..] && !Ascii.IsValid(token.Value));
        if (set is null || set.Value.AsSpan().ContainsAny("^-\\"))
            return [text];
        return set.Value[1..^1]
            .EnumerateRunes()
            .SelectMany(one => WithAsciiSets($"{text[..set.Index]}\\{one}{text[(set.Index + set.Length)..]}"));
    }

    private static ResticPattern Parse(string text)
    {
        var path = text is ['!', .. var rest] ? rest : text;
        List<string> parts = path.StartsWith('/') ? [] : [AnyNames];
        foreach (var name in path.Split('/').Where(name => name is not ("" or ".")))
        {
            if (name == ".." && parts is [.., not (AnyNames or "..")])
                parts.RemoveAt(parts.Count - 1);
            else if (name != AnyNames || parts is not [.., AnyNames])
                parts.Add(name == AnyNames ? name : Token().Replace(name, Translate));
        }
        if (parts is [AnyNames] && !path.Contains(AnyNames, StringComparison.Ordinal))
            throw new FormatException("it names nothing");
        // What is below a match is matched too.
        if (parts is [.., AnyNames])
            parts.RemoveAt(parts.Count - 1);
        return new ResticPattern(path != text, [.. parts]);
    }

    /// <summary>Whether it matches a directory of the machine, or one above it.</summary>
    public bool Covers(string directory) => MatchedBy(directory).Contains(_parts.Length);

    /// <summary>The rules for a source. None excludes the source itself.</summary>
    /// <param name="place">Where the source is in the tree of its job.</param>
    /// <param name="directory">Its directory on the machine.</param>
    /// <exception cref="FormatException">It has too many <c>**</c>.</exception>
    public IEnumerable<string> RulesFor(TreePath place, string directory)
    {
        var top = place.IsRoot ? "/" : $"/{place}/";
        if (IsNegated && Covers(directory))
            return [$"+ {top}**"];
        var patterns = _parts is [AnyNames, var name]
            ? [name]
            : MatchedBy(directory)
                .Where(matched => matched < _parts.Length)
                .SelectMany(matched => FilterRule.WithNoDirectories(top + string.Join('/', _parts[matched..])))
                .Distinct();
        return patterns.SelectMany<string, string>(one =>
            IsNegated ? [$"+ {Plain(one)}", $"+ {one}/**"] : [$"- {Plain(one)}"]
        );
    }

    // The numbers of parts that the names of a directory can match.
    private SortedSet<int> MatchedBy(string directory)
    {
        var matched = Skipping([0]);
        foreach (var name in directory.Split('/', StringSplitOptions.RemoveEmptyEntries))
            matched = Skipping(matched.SelectMany(at => After(at, name)));
        return matched;

        SortedSet<int> Skipping(IEnumerable<int> some) =>
            [.. some.SelectMany<int, int>(at => _parts.AsSpan(at) is [AnyNames, ..] ? [at, at + 1] : [at])];

        int[] After(int at, string name) =>
            _parts.AsSpan(at) is [] or [AnyNames, ..] ? [at]
            : FilterRule.ParsePattern($"- {Plain(_parts[at])}", "").Matches(Encoding.UTF8.GetBytes(name), true)
                ? [at + 1]
            : [];
    }

    // In a rule, two stars match slashes, '!' negates a set, and sets are of bytes.
    private static string Translate(Match token) =>
        token.Value switch
        {
            ['*', ..] => "*",
            ['['] => throw new FormatException(@"'[' is not closed; write '\[' for the character itself"),
            ['[', ..] when !Ascii.IsValid(token.Value) => throw new FormatException(
                "a range or negated set can have only ASCII characters; list the others one by one"
            ),
            ['[', '!', .. var set] => $@"[\!{set}",
            var other => other,
        };

    // Rules without wildcards have no escapes.
    private static string Plain(string pattern) =>
        pattern.AsSpan().ContainsAny("*?[") ? pattern : Token().Replace(pattern, escape => escape.Value[1..]);

    [GeneratedRegex(@"\\.|\*+|\[(\\.|[^\]\\])+\]|\[")]
    private static partial Regex Token();
}
