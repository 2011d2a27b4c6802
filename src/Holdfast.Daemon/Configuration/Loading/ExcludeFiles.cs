using System.Text.RegularExpressions;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Restic;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Reads the files of a job's <c>exclude-file</c>, which mean what they mean to restic.</summary>
/// <param name="errors">Gets the errors.</param>
/// <param name="warnings">Gets the warnings.</param>
/// <param name="read">Reads a file, given its path, field and origin.</param>
/// <param name="environment">The variables.</param>
/// <param name="paths">Follows links.</param>
internal sealed partial class ExcludeFiles(
    List<ConfigError> errors,
    List<ConfigError> warnings,
    Func<string, string, Origin, byte[]?> read,
    IReadOnlyDictionary<string, string> environment,
    IPathResolver paths
)
{
    /// <summary>The rules in their order. That of the patterns is reversed, because restic's last match decides.</summary>
    public List<FilterRule> Load(JobFilters filters)
    {
        var field = filters.At + "exclude-file";
        (TreePath Place, string Directory)[] sources = filters.Sources is []
            ? [(TreePath.Root, filters.Root ?? "/")]
            : [.. filters.Sources.Select(source => (TreePath.From(source.Name), source.Root ?? "/"))];
        // Patterns may name a source by the path that its link leads to.
        if (filters.ExcludeFiles.Count > 0)
            sources =
            [
                .. sources.Union(sources.Select(one => one with { Directory = paths.Resolve(one.Directory).Path })),
            ];
        var (rules, covering) = (new List<FilterRule>(), new Dictionary<string, ConfigError?>(StringComparer.Ordinal));
        foreach (var (line, place) in filters.ExcludeFiles.SelectMany(file => LinesOf(file, field)).Reverse())
        {
            var found = $"'{Shorten.Text(line)}'";
            try
            {
                var patterns = ResticPattern.ParseAll(Expand(line));
                var own = patterns.SelectMany(pattern =>
                    sources.SelectMany(source => pattern.RulesFor(source.Place, source.Directory))
                );
                var before = rules.Count;
                rules.AddRange([.. own.Distinct().Select(rule => FilterRule.ParsePattern(rule, $"{place}"))]);
                var covered = Array.FindAll(sources, source => patterns.Exists(one => one.Covers(source.Directory)));
                foreach (var (_, directory) in covered)
                {
                    var advice = $"it matches the source {directory} itself, which is saved all the same";
                    var warning = new ConfigError(place, field, found, "a pattern inside the source", advice);
                    covering.TryAdd(directory, patterns[0].IsNegated ? null : warning);
                }
                // A service has another home than the shell in which the file was tried.
                if (rules.Count == before && covered is [] && Variable().IsMatch(line))
                {
                    var advice = $"here it is {Shorten.Text(Expand(line))}, which is in no source";
                    warnings.Add(new ConfigError(place, field, found, "a path without variables", advice));
                }
            }
            catch (FormatException problem)
            {
                // Without an exclusion more is saved, which must not stop backups and restores. Without an inclusion, less.
                var (list, cost) = line is ['!', ..] ? (errors, "") : (warnings, "it is ignored, because ");
                list.Add(new ConfigError(place, field, found, "a pattern of restic", cost + problem.Message));
            }
        }
        warnings.AddRange(covering.Values.OfType<ConfigError>());
        return rules;
    }

    private IEnumerable<(string Line, Origin Place)> LinesOf(SettingItem file, string field)
    {
        if (read((string)file.Value, field, file.Origin) is not { } bytes)
            yield break;
        var (text, invalid) = TextDecoder.Decode(bytes);
        foreach (var (index, line) in text.Split('\n', StringSplitOptions.TrimEntries).Index())
        {
            var place = new Origin(OriginKind.File, (string)file.Value, index + 1, 1);
            if (line is "" or ['#', ..])
                continue;
            if (invalid > 0 && line.Contains('\uFFFD', StringComparison.Ordinal))
                errors.Add(new(place, field, "bytes that are not UTF-8", "UTF-8 text", "use ? to match such a byte"));
            else
                yield return (line, place);
        }
    }

    // restic takes a missing variable as empty, and so leaves out other files than were meant.
    private string Expand(string line) =>
        Variable()
            .Replace(line, match => match.Groups["name"] is not { Success: true, Value: var name } ? "$"
                : environment.GetValueOrDefault(name) is { Length: > 0 } value ? value
                : throw new FormatException(
                    $"the variable {Shorten.Text(name)} is not set; write its value, or $$ for a dollar sign"
                ));

    [GeneratedRegex(@"\$(\$|\{(?<name>[^}]+)\}|(?<name>[A-Za-z0-9_]+))")]
    private static partial Regex Variable();
}
