using System.Text.Json;
using System.Text.RegularExpressions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>A name of a store or job.</summary>
internal sealed partial class NameShape(string what) : ScalarShape<string>
{
    /// <summary>What a name looks like.</summary>
    public const string Pattern = "[A-Za-z0-9][A-Za-z0-9_-]{0,63}";

    /// <summary>That of a store can be in any script, because a backup has a directory of that name for each source.</summary>
    public const string StorePattern = @"[\p{L}0-9][\p{L}\p{M}0-9_-]{0,63}";

    private bool IsOfStore => what == "store";

    /// <summary>The pattern of this kind of name in a JSON schema.</summary>
    public string SchemaPattern => $"^{(IsOfStore ? StorePattern : Pattern)}$";

    /// <inheritdoc/>
    public override string Expected => $"the name of a {what} (letters, digits, - and _, at most 64)";

    /// <summary>Whether a text can be a name.</summary>
    public bool IsName(string text) => (IsOfStore ? StoreName() : NamePattern()).IsMatch(text);

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => IsName(text) ? text : null;

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteString("pattern", SchemaPattern);
    }

    [GeneratedRegex($"^{StorePattern}\\z")]
    private static partial Regex StoreName();

    [GeneratedRegex($"^{Pattern}\\z")]
    private static partial Regex NamePattern();
}

/// <summary>Where a job writes to: the name of a store, or <c>role:NAME</c> for nodes of a cluster. Which of them a kind of job knows is checked later.</summary>
internal sealed partial class DestinationShape : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => new NameShape("store").Expected;

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => Destination().IsMatch(text) ? text : null;

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteString("pattern", $"^(role:{NameShape.Pattern}|{NameShape.StorePattern})$");
    }

    [GeneratedRegex($"^(role:{NameShape.Pattern}|{NameShape.StorePattern})\\z")]
    private static partial Regex Destination();
}

/// <summary>One word of a closed list.</summary>
internal sealed class ChoiceShape(params string[] words) : ScalarShape<string>
{
    /// <summary>The words, in the order of the enumeration they stand for.</summary>
    public IReadOnlyList<string> Words { get; } = words;

    /// <summary>Earlier names that still work, with the word each stands for.</summary>
    public IReadOnlyDictionary<string, string> Aliases { get; init; } = new Dictionary<string, string>();

    /// <summary>What each word means, for people who choose one in a form; null where forms do not offer it. Empty if the words speak for themselves.</summary>
    public IReadOnlyList<string?> Descriptions { get; init; } = [];

    /// <summary>The word that a text stands for; null when it stands for none.</summary>
    public string? Find(string text) => Words.Contains(text) ? text : Aliases.GetValueOrDefault(text);

    /// <inheritdoc/>
    public override string Expected => Words.Count == 1 ? Words[0] : $"{string.Join(", ", Words.Take(Words.Count - 1))} or {Words[^1]}";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => Find(text);

    /// <inheritdoc/>
    public override string? Advise(string text) => SpellingSuggestion.Of(text, Words) is { } word ? $"did you mean '{word}'?" : null;

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteStartArray("enum");
        foreach (var word in Words.Concat(Aliases.Keys)) json.WriteStringValue(word);
        json.WriteEndArray();
        if (Descriptions.Count == 0) return;
        // Editors show these texts when they complete a word.
        json.WriteStartArray("enumDescriptions");
        foreach (var description in Descriptions.Concat(Aliases.Select(_ => (string?)null))) json.WriteStringValue(description ?? "");
        json.WriteEndArray();
    }
}

/// <summary>Yes or no.</summary>
internal sealed class SwitchShape : ScalarShape<bool>
{
    /// <inheritdoc/>
    public override string Expected => "true or false";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" => true,
        "false" or "no" or "off" => false,
        _ => null,
    };

    /// <inheritdoc/>
    public override string Format(object value) => value is true ? "true" : "false";

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json) => json.WriteString("type", "boolean");
}

/// <summary>A path of this machine; made absolute.</summary>
internal sealed class PathShape(string what) : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => $"{what}, absolute or relative to the directory of the file";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        if (text.Length is 0 or > 4000 || text.Contains('\0', StringComparison.Ordinal) || text.StartsWith('~')) return null;
        var path = Path.GetFullPath(text, context.BaseDirectory);
        return path.Length > 1 ? path.TrimEnd('/') : path;
    }

    /// <inheritdoc/>
    public override string? Advise(string text) => text.StartsWith('~') ? "'~' is not expanded: use an absolute path, or ./ before a name that starts with ~" : null;

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteNumber("minLength", 1);
    }
}

/// <summary>A filter rule; read again, with its place, when the job is built.</summary>
internal sealed class FilterShape : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => "a filter such as \"- *.tmp\" or \"+ /keep/***\"";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => Problem(text) is null ? text : null;

    /// <inheritdoc/>
    public override string? Advise(string text) => Problem(text);

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteNumber("minLength", 1);
    }

    private static string? Problem(string text)
    {
        if (text.Contains('\n', StringComparison.Ordinal)) return "write one rule per line, each with its own dash, or use filter-from";
        try
        {
            FilterRule.Parse(text, "");
            return null;
        }
        catch (FormatException problem)
        {
            return problem.Message;
        }
    }
}

/// <summary>A directory in a store.</summary>
internal sealed class TreePathShape : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => "a path relative to the store, such as data/sets, or . for its root";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        var path = text.TrimEnd('/');
        if (path == ".") return path;
        return path.Length > 0 && !path.Any(char.IsControl) && TreePath.IsValid(System.Text.Encoding.UTF8.GetBytes(path)) ? path : null;
    }

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteNumber("minLength", 1);
    }
}

/// <summary>A part of a store.</summary>
internal sealed class PathPatternShape : ScalarShape<PathPattern>
{
    /// <inheritdoc/>
    public override string Expected => "a path below the root of the store, such as users or users/*/.ssh";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => !text.Any(char.IsControl) && Problem(text) is null ? PathPattern.Parse(text) : null;

    /// <inheritdoc/>
    public override string? Advise(string text) => Problem(text);

    /// <inheritdoc/>
    public override string Format(object value) => ((PathPattern)value).Text;

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteNumber("minLength", 1);
    }

    private static string? Problem(string text)
    {
        try
        {
            PathPattern.Parse(text);
            return null;
        }
        catch (FormatException problem)
        {
            return problem.Message;
        }
    }
}

/// <summary>A pattern of names that stay out.</summary>
internal sealed class ExcludeShape : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => "a pattern such as \"*.tmp\" or \".DS_Store\"";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => IsValid(text) ? text : null;

    /// <summary>Whether a text is such a pattern.</summary>
    public static bool IsValid(string text) => text.Length > 0 && !text.Any(char.IsControl) && Problem(text) is null;

    /// <inheritdoc/>
    public override string? Advise(string text) => text.StartsWith("- ", StringComparison.Ordinal) ? $"write it without the dash: \"{text[2..].Trim()}\"" : Problem(text);

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteNumber("minLength", 1);
    }

    private static string? Problem(string text)
    {
        try
        {
            FilterRule.Parse("- " + text, "");
            return null;
        }
        catch (FormatException problem)
        {
            return problem.Message;
        }
    }
}

/// <summary>A pattern of names of directories at the top of a store.</summary>
internal sealed class DirectoryPatternShape : ScalarShape<string>
{
    private static readonly ExcludeShape Pattern = new();

    /// <inheritdoc/>
    public override string Expected => "the name of a directory, or a pattern such as \"demo-*\"";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => text.Contains('/', StringComparison.Ordinal) ? null : Pattern.Parse(text, context);

    /// <inheritdoc/>
    public override string? Advise(string text) => text.Contains('/', StringComparison.Ordinal) ? "write the name of the directory in the store, without a path" : Pattern.Advise(text);

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteString("pattern", "^[^/]+$");
    }
}

/// <summary>A rule that tells which directories can belong to a user.</summary>
internal sealed class DirectoryNamesShape : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => $"{string.Join(", ", DirectoryNames.Known)}, or a template such as home-{{plain}}";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => Problem(text) is null ? text : null;

    /// <inheritdoc/>
    public override string? Advise(string text) => Problem(text);

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json) => json.WriteString("type", "string");

    private static string? Problem(string text)
    {
        try
        {
            DirectoryNames.Parse([text]);
            return null;
        }
        catch (FormatException problem) { return problem.Message; }
    }
}

/// <summary>A name of a time zone.</summary>
internal sealed class ZoneShape : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => "a time zone such as Europe/Berlin, UTC, or local for the machine's own";

    /// <summary>The zone of a text, or null.</summary>
    public static TimeZoneInfo? Zone(string text)
    {
        if (text == "local") return TimeZoneInfo.Local;
        return TimeZoneInfo.TryFindSystemTimeZoneById(text, out var zone) ? zone : null;
    }

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => text.Length is > 0 and < 200 && Zone(text) is not null ? text : null;

    /// <inheritdoc/>
    public override string? Advise(string text) => "list time zones with 'timedatectl list-timezones'";

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json) => json.WriteString("type", "string");
}

/// <summary>A cron expression; looked at more closely by validation.</summary>
internal sealed class CronShape : ScalarShape<string>
{
    /// <inheritdoc/>
    public override string Expected => "a cron expression of five fields (minute hour day month weekday) such as \"30 2 * * *\", or \"@daily\"";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        if (text.Length > 1 && text[0] == '@' && text.Skip(1).All(char.IsAsciiLetter)) return text;
        var fields = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return fields.Length == 5 && Array.TrueForAll(fields, IsField) ? string.Join(' ', fields) : null;
    }

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteString("pattern", @"^\s*(@[a-z]+|\S+(\s+\S+){4})\s*$");
    }

    private static bool IsField(string text) => text.All(c => char.IsAsciiLetterOrDigit(c) || "*/,-?#".Contains(c, StringComparison.Ordinal));
}

/// <summary>Owner and group by name or number.</summary>
internal sealed partial class OwnerShape : ScalarShape<OwnerSpec>
{
    /// <inheritdoc/>
    public override string Expected => "an owner as chown takes it: \"1001:999\", \"labuser:docker\", \":docker\" or \"labuser\"";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        var parts = text.Split(':');
        if (parts.Length > 2 || (parts.Length == 2 && parts[1].Length == 0)) return null;
        var user = parts[0].Length == 0 ? null : parts[0];
        var group = parts.Length == 2 ? parts[1] : null;
        return (user is null && group is null) || !IsAccount(user) || !IsAccount(group) ? null : new OwnerSpec(user, group);
    }

    /// <inheritdoc/>
    public override string? Advise(string text)
    {
        if (text.EndsWith(':')) return $"add a group after the colon, or write '{text[..^1]}' to leave groups unchanged";
        var hasOnlyDot = text.Contains('.', StringComparison.Ordinal) && !text.Contains(':', StringComparison.Ordinal);
        return hasOnlyDot ? "separate user and group with a colon" : null;
    }

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteStartArray("type");
        json.WriteStringValue("string");
        json.WriteStringValue("integer");
        json.WriteEndArray();
    }

    // Numbers beyond Int32 are outside what the model keeps; -1 would mean "leave alone" to chown.
    private static bool IsAccount(string? text) =>
        text is null || (text.All(char.IsAsciiDigit) ? int.TryParse(text, System.Globalization.CultureInfo.InvariantCulture, out _) : AccountPattern().IsMatch(text));

    [GeneratedRegex(@"^[A-Za-z0-9_][A-Za-z0-9_.@\\+ -]{0,254}\$?\z")]
    private static partial Regex AccountPattern();
}
