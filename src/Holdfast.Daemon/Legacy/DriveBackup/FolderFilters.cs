using Holdfast.State;

namespace Holdfast.Daemon.Legacy.DriveBackup;

/// <summary>
/// Turns the folders that were chosen in an earlier backup program into filters. A file goes where the deepest of its folders with a policy
/// says, and nowhere without one. The records name folders without their paths: these are found through the files that were uploaded.
/// </summary>
internal sealed class FolderFilters
{
    // Extensions that Google documents get when they are exported, by the default of 'export'. Which kind of document it was is not recorded.
    private static readonly string[] DocumentEndings = ["docx", "xlsx", "pptx", "svg", "json", "mp4"];
    private readonly OldSelection _old;
    private readonly IReadOnlyList<string> _destinations;
    private readonly SortedDictionary<string, Rule> _rules = new(StringComparer.Ordinal);
    private readonly List<FolderPolicy> _unlocated = [];
    private readonly Dictionary<string, HashSet<string>> _folders = new(StringComparer.Ordinal);

    /// <summary>Reads the records.</summary>
    /// <param name="old">The records.</param>
    /// <param name="destinations">The destinations that are in use, as the earlier program called them.</param>
    public FolderFilters(OldSelection old, IReadOnlyList<string> destinations)
    {
        (_old, _destinations) = (old, destinations);
        foreach (var file in old.Uploads)
        {
            for (var end = file.Path.IndexOf('/', StringComparison.Ordinal); end > 0; end = file.Path.IndexOf('/', end + 1))
            {
                if (!_folders.TryGetValue(file.Path[..end], out var places)) _folders[file.Path[..end]] = places = new(StringComparer.Ordinal);
                if (file.Destination is not null) places.Add(file.Destination);
            }
        }
        // What is said of a policy depends on them.
        foreach (var item in old.Selected ?? []) Add(item);
        foreach (var policy in old.Policies ?? []) Add(policy);
        if (old.Selected is { Count: 0 } || old.Policies is { } policies && !policies.Any(policy => policy.IsEnabled))
            Report("no folder was selected, so nothing is copied: add rules such as \"+ /FOLDER/***\" to the filters of the jobs", true);
    }

    /// <summary>What became of each folder.</summary>
    public List<ImportedLine> Lines { get; } = [];

    /// <summary>The filters of a job that copies to one destination; empty if everything is copied there.</summary>
    /// <param name="destination">The destination, as the earlier program called it.</param>
    public IReadOnlyList<string> Of(string destination)
    {
        var filters = _unlocated.Where(policy => !policy.Destinations.Contains(destination)).Select(policy => $"- {Escape(policy.Name)}/").ToList();
        var paths = _rules.Keys.SelectMany(path => Above(path).Append(path)).Distinct().OrderByDescending(path => path.Count(c => c == '/')).ThenBy(path => path, StringComparer.Ordinal).ToArray();
        foreach (var path in paths)
        {
            var (isCopied, isAboveCopied) = (IsCopied(path, destination, isInside: false), IsCopied(Parent(path), destination, isInside: true));
            var rule = _rules.GetValueOrDefault(path);
            var pattern = "/" + Escape(path);
            var hasOwnFolders = rule is { IsRecursive: false } && isCopied != isAboveCopied;
            if (hasOwnFolders) filters.Add($"{(isAboveCopied ? '+' : '-')} {pattern}/*/***");
            if (isCopied && !isAboveCopied) filters.Add($"+ {pattern}{(rule is { IsFile: true } ? "" : "/***")}");
            if (isCopied && !isAboveCopied && rule is { IsFile: true } && !HasEnding(path)) filters.AddRange(DocumentEndings.Select(ending => $"+ {pattern}.{ending}"));
            if (isCopied) continue;
            // A folder that is not copied must still be entered to reach those in it that are.
            if (hasOwnFolders || paths.Any(other => other.StartsWith(path + "/", StringComparison.Ordinal) && IsCopied(other, destination, isInside: false))) filters.Add($"+ {pattern}/");
            if (isAboveCopied) filters.Add($"- {pattern}/***");
        }
        if (!IsCopied("", destination, isInside: true)) filters.Add("- *");
        return filters;
    }

    /// <summary>Whether a file has an extension, which Google documents do not have. "Notes 1.2" and "Mr. Smith" have none.</summary>
    public static bool HasEnding(string path) =>
        path[(path.LastIndexOf('/') + 1)..] is var name && name.LastIndexOf('.') is var dot and >= 0 && name[(dot + 1)..] is { Length: > 0 and <= 10 } ending
        && ending.All(char.IsAsciiLetterOrDigit) && ending.Any(char.IsAsciiLetter);

    private void Add(FolderPolicy policy)
    {
        if (!policy.IsEnabled)
        {
            Report($"folder '{policy.Name}': its policy is disabled; it is copied only if a folder above it is");
            return;
        }
        var places = Find(policy.Name, policy.Destinations);
        var (used, unused) = (policy.Destinations.Intersect(_destinations).ToArray(), policy.Destinations.Except(_destinations).ToArray());
        var goes = (used.Length == 0 ? "not copied" : $"copied to {string.Join(" and ", used)}") + (unused.Length == 0 ? "" : $" ({string.Join(" and ", unused)} is disabled)");
        if (places.Length > 1)
        {
            // Which of them is meant is not recorded: none gets a copy that it did not have.
            foreach (var place in places) At(place).Limit = policy.Destinations;
            Report($"folder '{policy.Name}': there are several ({string.Join(", ", places.Select(place => "/" + place))}), and the records do not tell which one is {goes}; add a rule such as \"+ /{places[0]}/***\" to the filters of the jobs", true);
            return;
        }
        var rule = At(places is [var only] ? only : Legal(policy.Name));
        (rule.Destinations, rule.IsRecursive) = (policy.Destinations, policy.IsRecursive);
        if (places.Length == 0) _unlocated.Add(policy);
        var path = places is [var found] ? found : Legal(policy.Name);
        if (used.Length > 0 && !IsSelected(path))
        {
            var hasSelected = _rules.Any(other => other.Value.IsSelected && other.Key.StartsWith(path + "/", StringComparison.Ordinal));
            Report($"folder '{policy.Name}' (/{path}): {(hasSelected ? $"only the folders in it that were selected are {goes}" : "not copied, because it was not selected")}; to copy it, add the rule \"+ /{path}/***\" to the filters of the jobs", true);
            return;
        }
        Report(places.Length == 0
            ? $"folder '{policy.Name}': {goes}. No uploaded file tells where it is: /{Legal(policy.Name)} is assumed; correct the filters of the jobs if it is elsewhere"
            : $"folder '{policy.Name}' (/{places[0]}): {goes}", places.Length == 0 || (used.Length == 0 && unused.Length > 0));
    }

    private void Add(SelectedItem item)
    {
        // A policy knows the destinations of its folder, so it finds it more surely than the bare name does.
        var policy = _old.Policies?.FirstOrDefault(one => one.Id == item.Id);
        var places = item.IsFolder ? Find(item.Name, policy?.Destinations) : [.. _old.Uploads.Select(file => file.Path).Where(path => path[(path.LastIndexOf('/') + 1)..] == Legal(item.Name)).Distinct()];
        if (places.Length == 0) places = [Legal(item.Name)];
        foreach (var place in places) (At(place).IsSelected, At(place).IsFile) = (true, !item.IsFolder);
        if (_old.Policies is not null) return;
        var isSure = places.Length == 1 && (!item.IsFolder || _folders.ContainsKey(places[0]));
        Report($"{(item.IsFolder ? "folder" : "file")} '{item.Name}' ({string.Join(", ", places.Select(place => "/" + place))}): copied{(isSure ? "" : "; correct the filters of the job if it is elsewhere")}", !isSure);
    }

    /// <summary>The folders of a name; if some of them hold only what a policy allows, it can only have been for these.</summary>
    private string[] Find(string name, IReadOnlyList<string>? destinations)
    {
        var all = _folders.Where(folder => folder.Key[(folder.Key.LastIndexOf('/') + 1)..] == Legal(name)).OrderBy(folder => folder.Key, StringComparer.Ordinal).ToArray();
        var fitting = destinations is null ? all : all.Where(folder => folder.Value.IsSubsetOf(destinations)).ToArray();
        return [.. (fitting.Length > 0 ? fitting : all).Select(folder => folder.Key)];
    }

    private bool IsCopied(string path, string destination, bool isInside) => IsSelected(path) && IsAllowed(path, destination, isInside);

    private bool IsSelected(string path) => _old.Selected is null || Above(path).Append(path).Any(above => _rules.GetValueOrDefault(above) is { IsSelected: true });

    private bool IsAllowed(string path, string destination, bool isInside)
    {
        for (var at = path; at.Length > 0; (at, isInside) = (Parent(at), true))
        {
            if (_rules.GetValueOrDefault(at) is not { } rule || (isInside && !rule.IsRecursive)) continue;
            if (rule.Limit is { } limit && !limit.Contains(destination)) return false;
            if (rule.Destinations is { } destinations) return destinations.Contains(destination);
        }
        return _old.Policies is null;
    }

    private Rule At(string path)
    {
        if (!_rules.TryGetValue(path, out var rule)) _rules[path] = rule = new Rule();
        return rule;
    }

    private void Report(string became, bool needsALook = false) => Lines.Add(new ImportedLine(0, "", became, needsALook));

    private static string Parent(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];

    private static IEnumerable<string> Above(string path)
    {
        for (var at = Parent(path); at.Length > 0; at = Parent(at)) yield return at;
    }

    // Stores of kind google-drive show a slash in a name as this character.
    private static string Legal(string name) => name.Replace('/', '\u2215');

    private static string Escape(string path) => string.Concat(path.Select(c => c is '*' or '?' or '[' or '\\' ? $"\\{c}" : $"{c}"));

    private sealed class Rule
    {
        /// <summary>Where the files go; null for where the folder above says.</summary>
        public IReadOnlyList<string>? Destinations { get; set; }

        /// <summary>The only destinations to which they may go; null for all.</summary>
        public IReadOnlyList<string>? Limit { get; set; }

        public bool IsRecursive { get; set; } = true;

        public bool IsSelected { get; set; }

        public bool IsFile { get; set; }
    }
}
