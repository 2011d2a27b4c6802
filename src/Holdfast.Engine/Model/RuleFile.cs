using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>How a file with filter rules is written.</summary>
public enum RuleSyntax : byte
{
    /// <summary><c>+ PATTERN</c> and <c>- PATTERN</c>; the first match decides.</summary>
    Rsync,

    /// <summary>As <c>.gitignore</c>; the last match decides.</summary>
    Git,

    /// <summary>A <c>CACHEDIR.TAG</c>, which excludes everything beside it.</summary>
    Cache,

    /// <summary>A file that excludes everything beside it. As <c>NAME:TEXT</c>, only if it begins with that text.</summary>
    Marker,
}

/// <summary>Files with rules for the directory that they are in, and for those below it.</summary>
/// <param name="Name">Their name.</param>
/// <param name="Syntax">How they are written.</param>
/// <param name="Store">The only store in which they count; null for all sources of the job.</param>
public sealed record RuleFile(string Name, RuleSyntax Syntax, string? Store = null)
{
    /// <summary>The name of the file that marks a cache.</summary>
    public const string CacheTag = "CACHEDIR.TAG";

    private static readonly (string Word, RuleSyntax Syntax)[] Words =
    [
        ("dir-merge ", RuleSyntax.Rsync),
        (": ", RuleSyntax.Rsync),
        ("dir-merge,git ", RuleSyntax.Git),
        ("dir-merge,cache ", RuleSyntax.Cache),
        ("dir-merge,marker ", RuleSyntax.Marker),
    ];

    /// <summary>Their name without the text of a marker.</summary>
    public string FileName => Syntax == RuleSyntax.Marker ? Name.Split(':')[0] : Name;

    private string Header =>
        Syntax == RuleSyntax.Cache ? "Signature: 8a477f597d28d172789f06886806bc55"
        : Name.Split(':', 2) is [_, var text] ? text
        : "";

    /// <summary>The rule that stands for them.</summary>
    public string Text => Array.Find(Words, one => one.Syntax == Syntax).Word + Name;

    /// <summary>Reads such a rule; null for any other.</summary>
    /// <exception cref="FormatException">It does not name a file.</exception>
    public static RuleFile? Parse(string text)
    {
        if (Array.Find(Words, one => text.StartsWith(one.Word, StringComparison.Ordinal)) is not ({ } word, var syntax))
            return null;
        var name = text[word.Length..].TrimStart('/');
        return (syntax == RuleSyntax.Marker ? IsMarker(name) : IsName(name))
            ? new RuleFile(name, syntax)
            : throw new FormatException($"filter '{text}': expected the name of a file, without a directory");
    }

    /// <summary>Whether a text is the name of a file, without a directory.</summary>
    public static bool IsName(string name) => name is not ("" or "." or "..") && !name.AsSpan().ContainsAny('/', '\0');

    /// <summary>Whether a text is such a name without wildcards, which a colon and one line of text may follow.</summary>
    public static bool IsMarker(string text) =>
        text.Split(':')[0] is var name
        && IsName(name)
        && !name.AsSpan().ContainsAny("*?[")
        && !text.AsSpan().ContainsAny('\n', '\0');

    /// <summary>Whether a line is one of rsync's rules other than include and exclude.</summary>
    public static bool IsOtherRule(string line) =>
        line == "!"
        || (
            line.Split(' ', 2) is [var word, _]
            && (
                word
                    is ['+' or '-' or ':', _, ..]
                        and not [
                            _,
                            not (
                                ','
                                or '!'
                                or '/'
                                or 'C'
                                or 's'
                                or 'r'
                                or 'p'
                                or 'x'
                                or '+'
                                or '-'
                                or 'n'
                                or 'e'
                                or 'w'
                            ),
                            ..,
                        ]
                || word.Split(',')[0]
                    is ":"
                        or "."
                        or "merge"
                        or "dir-merge"
                        or "include"
                        or "exclude"
                        or "hide"
                        or "show"
                        or "protect"
                        or "risk"
                        or "H"
                        or "S"
                        or "P"
                        or "R"
            )
        );

    /// <summary>The rules of one file. The first that matches decides.</summary>
    /// <param name="content">What the file contains.</param>
    /// <param name="origin">Its path, for people.</param>
    /// <param name="ignored">Told the number of each line that is not understood.</param>
    public List<FilterRule> Read(ReadOnlySpan<byte> content, string origin, Action<int> ignored)
    {
        if (Syntax is RuleSyntax.Cache or RuleSyntax.Marker)
        {
            return content.StartsWith(Encoding.UTF8.GetBytes(Header))
                ?
                [
                    FilterRule.Parse($"+ /{FileName}", origin),
                    FilterRule.Parse($"+ /{FileName}/**", origin),
                    FilterRule.Parse("- *", origin),
                ]
                : [];
        }
        var rules = new List<FilterRule>();
        foreach (var (index, raw) in Encoding.UTF8.GetString(content).TrimStart('\uFEFF').Split('\n').Index())
        {
            var line = raw.TrimEnd('\r');
            if (line.Trim().Length == 0 || line[0] == '#' || (line[0] == ';' && Syntax == RuleSyntax.Rsync))
                continue;
            try
            {
                if (Syntax == RuleSyntax.Git)
                    rules.AddRange(FromGit(line).Select(rule => FilterRule.Parse(rule, origin)));
                else if (line is ['+' or '-', ' ', ..])
                    rules.Add(FilterRule.Parse(line, origin));
                else
                    ignored(index + 1);
            }
            catch (FormatException)
            {
                ignored(index + 1);
            }
        }
        if (Syntax == RuleSyntax.Git)
            rules.Reverse();
        return rules;
    }

    private static string[] FromGit(string line)
    {
        var (sign, written) = line[0] == '!' ? ("+ ", line[1..]) : ("- ", line);
        var pattern = written.TrimEnd(' ');
        if (pattern.EndsWith('\\') && pattern.Length < written.Length)
            pattern += " ";
        // Patterns without wildcards have no escapes.
        if (!pattern.AsSpan().ContainsAny("*?["))
            pattern = string.Join(
                '\\',
                pattern.Split(@"\\").Select(part => part.Replace(@"\", "", StringComparison.Ordinal))
            );
        if (pattern.TrimEnd('/').Contains('/', StringComparison.Ordinal) && pattern[0] != '/')
            pattern = "/" + pattern;
        return FilterRule.WithNoDirectories(sign + pattern);
    }
}
