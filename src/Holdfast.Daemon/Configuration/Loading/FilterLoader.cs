using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Reads the filters of a job: its own rules first, then those of its files.</summary>
internal sealed class FilterLoader(List<ConfigError> errors, List<ConfigError> warnings, Func<string, string, Origin, byte[]?> read, PatternPaths paths, ExcludeFiles excludeFiles)
{
    private readonly List<(FilterRule Rule, Origin Place, string Field)> _meant = [];
    private readonly List<(string Pattern, Origin Place, string Field)> _deep = [];
    private IReadOnlyList<(string Name, string? Root)> _sources = [];

    /// <summary>Warnings about include rules without effect: what they name is not copied.</summary>
    public List<ConfigError> Unreachable { get; } = [];

    /// <summary>The rules in their order; what cannot be read is told.</summary>
    public FilterSet Load(JobFilters filters)
    {
        _sources = filters.Sources;
        var rules = filters.Excluded.SelectMany(item => Parse($"- {item.Value}", item.Origin, filters.At + "exclude", filters.Root))
            .Concat(filters.Rules.SelectMany(item => Parse((string)item.Value, item.Origin, filters.At + "filters", filters.Root))).ToList();
        foreach (var item in filters.Files)
        {
            if (read((string)item.Value, filters.At + "filter-from", item.Origin) is { } bytes) rules.AddRange(Lines((string)item.Value, bytes, filters.At + "filter-from", filters.Root));
        }
        rules.AddRange(excludeFiles.Load(filters));
        foreach (var item in filters.Included)
        {
            // A pattern that names a directory includes everything in it.
            foreach (var pattern in new[] { (string)item.Value, $"{((string)item.Value).TrimEnd('/')}/**" })
                rules.AddRange(Parse($"+ {pattern}", item.Origin, filters.At + "include", filters.Root));
        }
        if (filters.Included is [var first, ..])
            rules.AddRange([FilterRule.Parse("+ */", $"{first.Origin}"), FilterRule.Parse("- *", $"{first.Origin}")]);
        // No pattern leaves out a whole source.
        if (rules.Count > 0) rules.InsertRange(0, _sources.Select(source => FilterRule.Parse($"+ /{source.Name}/", "from")));
        var set = rules.Count == 0 ? FilterSet.Empty : new FilterSet(rules);
        CheckIncludes(set);
        CheckDepths(set);
        return set;
    }

    private void CheckIncludes(FilterSet set)
    {
        var includes = new UnreachableIncludes(set);
        foreach (var (rule, place, field) in _meant)
        {
            if (includes.Find(rule) is not { By.Text: var by, Directory: var directory }) continue;
            var (cause, advice) = directory is null
                ? ("comes first", $"put it before '{by}'; the patterns of 'exclude' come before all filters")
                : ($"excludes the directory {directory}", $"add '+ {directory}' before '{by}', and likewise for each directory on the way");
            var warning = new ConfigError(place, field, "", "", advice)
            {
                Message = $"'{Shorten.Text(rule.Text)}' is not reached, because '{by}' {cause}",
            };
            if (Unreachable.Contains(warning)) continue;
            Unreachable.Add(warning);
            warnings.Add(warning);
        }
        _meant.Clear();
    }

    // git, restic and borg let a/**/b match a/b, and rsync does not.
    private void CheckDepths(FilterSet set)
    {
        foreach (var (text, place, field) in _deep)
        {
            var shallow = text.Replace("/**/", "/", StringComparison.Ordinal);
            if (set.Rules.Any(rule => rule.Text.TrimStart('+', '-', ' ') == shallow)) continue;
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(text)}'", $"a rule for '{Shorten.Text(shallow)}' too", "'/**/' stands for at least one directory here; 'exclude-file' reads patterns as restic does"));
        }
        _deep.Clear();
    }

    /// <summary>The rule as it was written, and the one that was meant if that is another one.</summary>
    private List<FilterRule> Parse(string text, Origin place, string field, string? root)
    {
        var rules = new List<FilterRule> { FilterRule.Parse(text, place.ToString()) };
        if (rules[0].File is not null)
        {
            if (root is null && _sources.All(source => source.Root is null))
                warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(text)}'", "a local source", "files with rules are not read from other stores"));
            return rules;
        }
        if (RuleFile.IsOtherRule(text))
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(text)}'", "'+ PATTERN', '- PATTERN' or 'dir-merge NAME'", "other rules of rsync are not understood; this is taken as a name to exclude"));
        var (sign, pattern) = text is ['+' or '-', ' ', ..] ? (text[..2], text[2..]) : ("", text);
        if (pattern.Split(':') is ["sh" or "re" or "fm" or "pp" or "pf", _, ..])
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", "a pattern such as **/cache", "Borg's prefixes are not understood; this is taken as a name"));
        if (pattern is ['!', _, ..] && !rules[0].IsInclude && !RuleFile.IsOtherRule(text))
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", $"'+ {Shorten.Text(pattern[1..])}' before the rule that excludes it", "an exclamation mark does not negate, as it does for restic and git; this is taken as a name to exclude"));
        if (PatternPaths.FindVariable(pattern) is { } variable)
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", $"the value of {Shorten.Text(variable)} in its place", "variables are not expanded; this is taken as a name"));
        if (_sources.Count == 0 && pattern.Split('/', 2) is [{ Length: > 0 } top, { Length: > 0 } rest] && top == Path.GetFileName(root) && !paths.Exists($"/{top}", root))
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", "a pattern inside the source", $"the source's own name is no part of its paths; write /{Shorten.Text(rest)}"));
        if (FindAmbiguous(pattern) is var (system, name))
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", "a path with one meaning", $"it applies to the source {name}, and not to that directory of the machine; write /{system}{pattern} for that, or the full path in the source"));
        if (_sources.Count > 0 && ForSources(pattern, rules[0].IsInclude) is { Count: > 0 } each)
        {
            var hit = _sources.Where(source => !rules[0].IsInclude && each.Contains($"/{source.Name}{pattern}") && (PatternPaths.IsOfMachine(pattern) || paths.Exists(pattern, source.Root))).Select(source => $"/{source.Name}{pattern}").ToList();
            if (hit.Count > 1 || (hit.Count == 1 && PatternPaths.IsOfMachine(pattern) && _sources.All(source => source.Root != "/")))
                warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", "a path in one source", $"it leaves out {string.Join(" and ", hit)}; write those that you mean"));
            NoteDepth(each[^1]);
            return each.ConvertAll(one => FilterRule.Parse(sign + one, place.ToString()));
        }
        var meant = paths.FromRoot(pattern, root);
        if (!rules[0].IsInclude && root is { Length: > 1 } && PatternPaths.IsOfMachine(pattern))
            warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", "a pattern from the top of the store", $"it leaves out {root}{pattern}, and not that directory of the machine; remove it, or write .{pattern} if you mean that"));
        if (paths.MatchesNothing(meant, root)) warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(pattern)}'", "a pattern from the top of the store, such as /private", "it matches nothing"));
        else
        {
            if (meant != pattern) rules.Add(FilterRule.Parse(sign + meant, place.ToString()));
            _meant.Add((rules[^1], place, field));
            NoteDepth(meant);
        }
        return rules;

        void NoteDepth(string deep)
        {
            if (!rules[0].IsInclude && deep.Contains("/**/", StringComparison.Ordinal) && !deep.EndsWith("/**/", StringComparison.Ordinal)) _deep.Add((deep, place, field));
        }
    }

    // A pattern from the top applies to each source as it would to that source alone, unless it begins with the name of one.
    private List<string> ForSources(string pattern, bool isInclude) =>
        _sources.Any(source => IsOfSource(pattern, source.Name))
            ? []
            : [.. _sources.SelectMany(source => new[] { pattern, paths.FromRoot(pattern, source.Root) }.Distinct()
                .Where(one => one.StartsWith('/') && (isInclude || one != pattern || !IsBesideMachine(source.Root))).Select(one => $"/{source.Name}{one}"))];

    // The names of the source that is the machine, and of another one that is called like a directory at its top.
    private (string System, string Name)? FindAmbiguous(string pattern) =>
        _sources.FirstOrDefault(source => source.Root == "/").Name is { } system
        && _sources.FirstOrDefault(source => source.Name != system && IsOfSource(pattern, source.Name) && source.Root != $"/{source.Name}").Name is { } name
        && paths.Exists($"/{name}", "")
            ? (system, name)
            : null;

    private static bool IsOfSource(string pattern, string name) => pattern.StartsWith($"/{name}/", StringComparison.Ordinal) && pattern.Length > name.Length + 2;

    // In a backup of the whole machine, /tmp is not meant for a directory of that name on a disk with data.
    private bool IsBesideMachine(string? root) => root is not (null or "/") && _sources.Any(source => source.Root == "/");

    private List<FilterRule> Lines(string file, byte[] bytes, string field, string? root)
    {
        var rules = new List<FilterRule>();
        var (text, invalid) = TextDecoder.Decode(bytes);
        foreach (var (index, raw) in text.Split('\n').Index())
        {
            var place = new Origin(OriginKind.File, file, index + 1, 1);
            var line = WithoutBlanks(raw);
            if (line.Length == 0 || line[0] is '#' or ';') continue;
            if (invalid > 0 && raw.Contains('\uFFFD', StringComparison.Ordinal))
            {
                errors.Add(new ConfigError(place, field, "bytes that are not UTF-8", "a filter in UTF-8", "use ? to match a byte that is not UTF-8"));
                continue;
            }
            try
            {
                rules.AddRange(Parse(line, place, field, root));
                if (IsQuoted(line)) warnings.Add(new ConfigError(place, field, $"'{Shorten.Text(line)}'", "a pattern without quotes", "quotes are part of a pattern; remove them"));
            }
            catch (FormatException problem)
            {
                errors.Add(new ConfigError(place, field, $"'{Shorten.Text(line)}'", "a filter such as '- *.tmp' or '+ /keep/***'", problem.Message));
            }
        }
        if (rules.Count == 0) warnings.Add(new ConfigError(new Origin(OriginKind.File, file), field, "no rules", "filters, one per line", "everything is included"));
        return rules;
    }

    // As in a .gitignore, leading and trailing spaces are ignored; "\ " is a space.
    private static string WithoutBlanks(string raw)
    {
        var line = raw.TrimStart();
        var (sign, pattern) = line is ['+' or '-', ' ' or '\t', ..] ? ($"{line[0]} ", line[2..].Trim()) : ("", line.TrimEnd());
        var isEscaped = (pattern.Length - pattern.TrimEnd('\\').Length) % 2 != 0 && raw.AsSpan().TrimEnd("\r\n").Length > raw.AsSpan().TrimEnd().Length;
        return sign + pattern + (isEscaped ? " " : "");
    }

    private static bool IsQuoted(string line) => line.TrimStart('+', '-', ' ') is ['"', .., '"'] or ['\'', .., '\''];
}
