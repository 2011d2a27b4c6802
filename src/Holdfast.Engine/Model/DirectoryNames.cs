using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>
/// Tells which directories can belong to a user, by the rules of the platforms that create them. These rules lose information: several users can share
/// a directory, and no user id can be derived from its name. So only users are turned into directories, never the reverse.
/// </summary>
public sealed class DirectoryNames
{
    // Each rule gives all names that versions of its platform have used: a directory of any of them belongs to the user.
    private static readonly Dictionary<string, Rule> Rules = new(StringComparer.Ordinal)
    {
        ["ai-lab"] = new(user => [AiLab(user)], name => name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-')),
        ["plain"] = new(user => [user], _ => true),
        ["dockerspawner"] = new(
            user => [Escape(user, '-', char.IsAsciiLetterLower).ToLowerInvariant(), Escape(user, '_', c => char.IsAsciiLetter(c) || c == '-')],
            name => name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')),
        ["kubespawner"] = new(
            user => [Slug(user), Escape(user, '-', char.IsAsciiLetterLower).ToLowerInvariant(), Dashed(user)],
            name => name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-')),
        ["tljh"] = new(user => [SystemUser($"jupyter-{user}")], name => name.StartsWith("jupyter-", StringComparison.Ordinal)),
    };

    private readonly (string Before, Rule Rule, string After)[] _templates;

    private DirectoryNames((string Before, Rule Rule, string After)[] templates) => _templates = templates;

    /// <summary>Names of the rules.</summary>
    public static IReadOnlyList<string> Known { get; } = [.. Rules.Keys];

    /// <summary>Reads rules: the name of one, or a template with one in braces, such as <c>jupyterhub-user-{dockerspawner}</c>.</summary>
    /// <exception cref="FormatException">A rule is not known.</exception>
    public static DirectoryNames Parse(IReadOnlyList<string> rules)
    {
        return new DirectoryNames([.. rules.Select(Parse)]);
    }

    /// <summary>The names of the directories that can belong to a user; none for an id that no directory can be named after.</summary>
    public IReadOnlyList<string> Of(string user)
    {
        return [.. _templates.SelectMany(template => template.Rule.Of(user).Where(name => name.Length > 0).Select(name => template.Before + name + template.After)).Where(IsName).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Whether the rules can give a directory this name, for any user.</summary>
    public bool Fits(string directory) => UserPartsOf(directory).Any();

    /// <summary>Each sequence of whole words in the user's part of a directory's name, written as in <see cref="SpellingsOf"/>.</summary>
    internal IEnumerable<string> PhrasesOf(string directory) =>
        from part in UserPartsOf(directory).DefaultIfEmpty(directory)
        from words in new[] { WordsOf(part), WordsOf(AsciiText.Of(part)) }
        from first in Enumerable.Range(0, words.Count)
        from count in Enumerable.Range(1, words.Count - first)
        select string.Concat(words.GetRange(first, count));

    /// <summary>A user's id by any known rule, with and without its domain, in lower case and without punctuation.</summary>
    internal static IEnumerable<string> SpellingsOf(string user) =>
        from id in new[] { user, user.Split('@')[0].Split('\\', '/')[^1] }.Distinct(StringComparer.Ordinal)
        from cased in new[] { id, id.ToLowerInvariant() }.Distinct(StringComparer.Ordinal)
        from name in Rules.Values.SelectMany(rule => rule.Of(cased)).Append(AsciiText.Of(cased))
        select string.Concat(WordsOf(name));

    // A word is a run of letters or of digits.
    private static List<string> WordsOf(string text)
    {
        var words = new List<string>();
        for (int start = 0, end = 1; start < text.Length; start = end++)
        {
            if (!char.IsLetterOrDigit(text[start])) continue;
            var isNumber = char.IsDigit(text[start]);
            while (end < text.Length && (isNumber ? char.IsDigit(text[end]) : char.IsLetter(text[end]))) end++;
            words.Add(text[start..end].ToLowerInvariant());
        }
        return words;
    }

    private IEnumerable<string> UserPartsOf(string directory) =>
        from template in _templates
        where directory.Length > template.Before.Length + template.After.Length
            && directory.StartsWith(template.Before, StringComparison.Ordinal)
            && directory.EndsWith(template.After, StringComparison.Ordinal)
        let part = directory[template.Before.Length..^template.After.Length]
        where template.Rule.CanProduce(part)
        select part;

    private static (string Before, Rule Rule, string After) Parse(string text)
    {
        if (Rules.TryGetValue(text, out var alone)) return ("", alone, "");
        var (open, close) = (text.IndexOf('{', StringComparison.Ordinal), text.IndexOf('}', StringComparison.Ordinal));
        var known = string.Join(", ", Known);
        if (open < 0 || close < open) throw new FormatException($"unknown rule '{text}': use one of {known}, or a template such as home-{{plain}}");
        var (before, name, after) = (text[..open], text[(open + 1)..close], text[(close + 1)..]);
        if (!Rules.TryGetValue(name, out var rule)) throw new FormatException($"unknown rule '{name}' in the template '{text}': use one of {known}");
        if ((before + after).AsSpan().IndexOfAny("{}/\0") >= 0) throw new FormatException($"the template '{text}' must be the name of one directory, with one rule in braces");
        return (before, rule, after);
    }

    private static bool IsName(string name) => name is not ("" or "." or "..") && name.AsSpan().IndexOfAny('/', '\0') < 0;

    // The platform cleans names as werkzeug's secure_filename does, after replacing @ and dots.
    private static string AiLab(string user)
    {
        var ascii = AsciiText.Of(user.Replace("@", "_at_", StringComparison.Ordinal).Replace('.', '_')).Replace('/', ' ');
        var words = ascii.Split([' ', '\t', '\n', '\v', '\f', '\r', '\x1c', '\x1d', '\x1e', '\x1f'], StringSplitOptions.RemoveEmptyEntries);
        return string.Concat(string.Join('_', words).Where(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-')).Trim('.', '_');
    }

    private static string Escape(string user, char mark, Func<char, bool> isSafe)
    {
        var text = new StringBuilder();
        foreach (var rune in user.EnumerateRunes())
        {
            if (rune.IsAscii && (char.IsAsciiDigit((char)rune.Value) || isSafe((char)rune.Value))) text.Append((char)rune.Value);
            else foreach (var code in Encoding.UTF8.GetBytes(rune.ToString())) text.Append(mark).Append(code.ToString("X", CultureInfo.InvariantCulture));
        }
        return text.ToString();
    }

    // Names that Kubernetes accepts stay as they are; others are shortened and made unique by a hash.
    private static string Slug(string user)
    {
        const int Longest = 63, Shortened = 21;
        var isObjectName = user.Length is > 0 and <= Longest && char.IsAsciiLetterLower(user[0]) && user[^1] != '-' && user.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');
        if (isObjectName && !user.Contains("--", StringComparison.Ordinal)) return user;
        var words = string.Concat(user.Replace("\u0130", "i ", StringComparison.Ordinal).Select(Lower).Select(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) ? c : ' ')).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var name = First(string.Join('-', words), Shortened).TrimEnd('-');
        if (name.Length > 0 && !char.IsAsciiLetterLower(name[0])) name = "x-" + First(name, Shortened - 2);
        return $"{(name.Length == 0 ? "x" : name)}---{Hash(user, 8)}";
    }

    private static string Dashed(string user) => string.Concat(user.EnumerateRunes().Select(rune => rune.IsAscii && char.IsAsciiLetterOrDigit((char)rune.Value) ? char.ToLowerInvariant((char)rune.Value) : '-'));

    // The littlest JupyterHub shortens what Linux would refuse as the name of an account.
    private static string SystemUser(string name)
    {
        const int Longest = 26;
        var runes = name.EnumerateRunes().ToArray();
        return runes.Length < Longest ? name : $"{string.Concat(runes.Take(Longest))}-{Hash(name, 5)}";
    }

    // Two letters beyond ASCII have a lower case that begins with an ASCII letter.
    private static char Lower(char c) => c == '\u212a' ? 'k' : char.IsAscii(c) ? char.ToLowerInvariant(c) : c;

    private static string First(string text, int count) => text.Length <= count ? text : text[..count];

    private static string Hash(string text, int digits) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..digits];

    private sealed record Rule(Func<string, string[]> Of, Func<string, bool> CanProduce);
}
