using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>An include rule that has no effect, because another rule excludes what it names.</summary>
/// <param name="By">The rule that excludes.</param>
/// <param name="Directory">The pattern of the directory above it that is excluded; null if the name itself is.</param>
public sealed record UnreachableInclude(FilterRule By, string? Directory);

/// <summary>Finds include rules without effect, by trying paths that they match.</summary>
public sealed class UnreachableIncludes(FilterSet filters)
{
    // Bounds the time for generated files with thousands of rules. What is not decided by then is not reported.
    private const int MaxMatches = 2_000_000;

    // Two, so that a rule for some names is not taken for one that excludes all.
    private static readonly string[] AnyNames = ["any", "0Z"];
    private List<string[]>? _others;
    private long _matches;

    /// <summary>Why an include rule has no effect; null if it has one.</summary>
    public UnreachableInclude? Find(FilterRule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        if (!rule.IsInclude || _matches > MaxMatches)
            return null;
        var parts = PartsOf(rule);
        var isAnchored = rule.Text[2] == '/';
        // A pattern such as *.pdf is meant for all directories.
        var skipsTop = !isAnchored && parts is [var name] && name.Contains('*', StringComparison.Ordinal);
        string[] first = skipsTop ? ["*", .. parts] : parts;
        if (Reaches(rule, "", first) || (!isAnchored && Directories().Any(above => Reaches(rule, above + "/", parts))))
            return null;
        for (var depth = 1; depth <= first.Length && _matches <= MaxMatches; depth++)
        {
            var sample = string.Join('/', first[..depth].Select(part => Sample(part, AnyNames[0])));
            if (
                Decide(sample, isDirectory: depth < first.Length || IsOfDirectories(rule)) is
                { Included: false } excluded
            )
            {
                var directory = (isAnchored ? "/" : "") + string.Join('/', first[..depth]) + "/";
                return new UnreachableInclude(excluded.Rule!, depth < first.Length ? directory : null);
            }
        }
        return null;
    }

    private static string[] PartsOf(FilterRule rule) =>
        rule.Text[2..].Split('/', StringSplitOptions.RemoveEmptyEntries) switch
        {
            [_, .., "***"] and var parts => parts[..^1],
            ["**", _, ..] and var parts when rule.Text[2] != '/' => parts[1..],
            var parts => parts,
        };

    private static bool IsOfDirectories(FilterRule rule) =>
        rule.Text.EndsWith('/') || rule.Text.EndsWith("/***", StringComparison.Ordinal);

    // A name that one component of a pattern matches.
    private static string Sample(string part, string any)
    {
        if (!part.AsSpan().ContainsAny("*?["))
            return part;
        var pattern = Encoding.UTF8.GetBytes(part);
        var name = new List<byte>();
        for (var i = 0; i < pattern.Length; i++)
        {
            if (pattern[i] == '*')
                name.AddRange(Encoding.UTF8.GetBytes(any));
            else if (pattern[i] == '?')
                name.Add((byte)any[0]);
            else if (pattern[i] == '[' && Glob.EndOfSet(pattern, i) is > 0 and var end)
            {
                var set = pattern[i..(end + 1)];
                name.Add(
                    (byte)
                        Enumerable.Range('0', 'z' - '0' + 1).FirstOrDefault(one => Glob.Matches(set, [(byte)one]), '_')
                );
                i = end;
            }
            else
                name.Add(pattern[i] == '\\' && i + 1 < pattern.Length ? pattern[++i] : pattern[i]);
        }
        return Encoding.UTF8.GetString([.. name]);
    }

    private List<string[]> Others => _others ??= [.. filters.Rules.Where(rule => rule.IsInclude).Select(PartsOf)];

    // Directories below which a pattern that is not tied to the top may match.
    private IEnumerable<string> Directories() =>
        filters
            .Rules.Where(rule => rule.IsInclude && IsOfDirectories(rule))
            .Select(rule => string.Join('/', PartsOf(rule).Select(part => Sample(part, AnyNames[0]))))
            .Concat(AnyNames)
            .Where(path => TreePath.IsValid(Encoding.UTF8.GetBytes(path)))
            .Where(path => filters.DecideFromRoot(TreePath.From(path), true).Included)
            // Below a directory that is included as a whole, another rule adds nothing.
            .Where(path => Decide(path + "/" + AnyNames[0], false) is not { Included: true, Rule: not null });

    private bool Reaches(FilterRule rule, string above, string[] parts) =>
        _matches <= MaxMatches
        && Names(parts[0])
            .Any(name =>
                parts.Length > 1
                    ? Decide(above + name, true).Included && Reaches(rule, above + name + "/", parts[1..])
                    : Decide(above + name, IsOfDirectories(rule)).Included || Decide(above + name, true).Included
            );

    // A wildcard may be meant for the directories that other rules name.
    private IEnumerable<string> Names(string part) =>
        !part.AsSpan().ContainsAny("*?[")
            ? [part]
            : AnyNames
                .Select(any => Sample(part, any))
                .Concat(
                    Others
                        .SelectMany(other => other)
                        .Where(other => !other.AsSpan().ContainsAny("*?["))
                        .Where(other => Glob.Matches(Encoding.UTF8.GetBytes(part), Encoding.UTF8.GetBytes(other)))
                )
                .Distinct(StringComparer.Ordinal);

    private FilterDecision Decide(string path, bool isDirectory)
    {
        _matches += filters.Rules.Count;
        return TreePath.IsValid(Encoding.UTF8.GetBytes(path))
            ? filters.Decide(TreePath.From(path), isDirectory)
            : new FilterDecision(true, null);
    }
}
