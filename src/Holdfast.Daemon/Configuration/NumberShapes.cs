using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>A length of time.</summary>
internal sealed partial class DurationShape(TimeSpan least) : ScalarShape<TimeSpan>
{
    private static readonly (string Unit, long Milliseconds)[] Units =
        [("w", 604_800_000), ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1)];

    /// <inheritdoc/>
    public override string Expected =>
        least > TimeSpan.Zero ? $"a duration such as 30s, 5m, 1h30m or 30d, at least {Text(least)}" : "a duration such as 500ms, 30s, 5m, 1h30m or 30d";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => Read(text) is { } value && value >= least ? value : null;

    /// <inheritdoc/>
    public override string? Advise(string text)
    {
        var bare = text.Trim();
        if (bare.Length > 0 && bare.All(char.IsAsciiDigit)) return $"add a unit: {bare}s for seconds, {bare}m for minutes";
        if (Read(bare) is { } value && value < least) return $"the minimum is {Text(least)}";
        if (DurationPattern().IsMatch(bare) && Read(bare) is null) return "the maximum is 100 years: 36525d";
        var words = WordPattern().Match(bare);
        return words.Success && Read(words.Groups[1].Value + char.ToLowerInvariant(words.Groups[2].Value[0])) is not null
            ? $"did you mean '{words.Groups[1].Value}{char.ToLowerInvariant(words.Groups[2].Value[0])}'?" : null;
    }

    /// <inheritdoc/>
    public override string Format(object value) => Text((TimeSpan)value);

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteString("type", "string");
        json.WriteString("pattern", "^([0-9]+(ms|s|m|h|d|w))+$");
    }

    /// <summary>A duration as the configuration writes it: <c>1h30m</c>.</summary>
    public static string Text(TimeSpan value)
    {
        var left = (long)value.TotalMilliseconds;
        if (left == 0) return "0s";
        var text = new System.Text.StringBuilder();
        foreach (var (unit, size) in Units.Skip(1))
        {
            if (left / size > 0) text.Append(CultureInfo.InvariantCulture, $"{left / size}{unit}");
            left %= size;
        }
        return text.ToString();
    }

    private static TimeSpan? Read(string text)
    {
        var match = DurationPattern().Match(text);
        if (!match.Success) return null;
        long total = 0;
        foreach (Capture part in match.Groups[1].Captures)
        {
            var digits = part.Value.TakeWhile(char.IsAsciiDigit).Count();
            var size = Units.First(unit => unit.Unit == part.Value[digits..]).Milliseconds;
            // A hundred years is more than anybody means, and far from overflow.
            if (!long.TryParse(part.Value.AsSpan(0, digits), NumberStyles.None, CultureInfo.InvariantCulture, out var count) || count > 3_155_760_000_000 / size) return null;
            total += count * size;
        }
        return total > 3_155_760_000_000 ? null : TimeSpan.FromMilliseconds(total);
    }

    [GeneratedRegex(@"^([0-9]+(?:ms|s|m|h|d|w))+\z")]
    private static partial Regex DurationPattern();

    [GeneratedRegex(@"^([0-9]+) *(s|S|sec|secs|second|seconds|M|min|mins|minute|minutes|H|hr|hrs|hour|hours|D|day|days|W|week|weeks)\z")]
    private static partial Regex WordPattern();
}

/// <summary>A number of bytes.</summary>
internal sealed partial class SizeShape(long least = 0, long most = long.MaxValue) : ScalarShape<long>
{
    private const string Units = "KMGTP";

    /// <inheritdoc/>
    public override string Expected => most < long.MaxValue ? $"a size from {Format(least)} to {Format(most)}" : "a size such as 4096, 10M or 1G (powers of 1024)";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        var match = SizePattern().Match(text);
        if (!match.Success || !long.TryParse(match.Groups[1].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var count)) return null;
        var factor = match.Groups[2].Length == 0 ? 1L : 1L << (10 * (Units.IndexOf(match.Groups[2].Value, StringComparison.OrdinalIgnoreCase) + 1));
        return count > long.MaxValue / factor || count * factor < least || count * factor > most ? null : count * factor;
    }

    /// <inheritdoc/>
    public override string? Advise(string text)
    {
        if (text.Contains('.', StringComparison.Ordinal)) return "write a whole number with a smaller unit: 1536M instead of 1.5G";
        return text.EndsWith('B') || text.EndsWith('b') ? $"write it without the B: '{text[..^1].Trim()}'" : null;
    }

    /// <inheritdoc/>
    public override string Format(object value)
    {
        var bytes = (long)value;
        var unit = 0;
        while (unit < Units.Length && bytes != 0 && bytes % 1024 == 0)
        {
            bytes /= 1024;
            unit++;
        }
        return bytes.ToString(CultureInfo.InvariantCulture) + (unit == 0 ? "" : Units[unit - 1]);
    }

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteStartArray("type");
        json.WriteStringValue("string");
        json.WriteStringValue("integer");
        json.WriteEndArray();
        json.WriteString("pattern", "^[0-9]+([KMGTPkmgtp](iB)?)?$");
    }

    [GeneratedRegex(@"^([0-9]+)(?:([KMGTPkmgtp])(?:iB)?)?\z")]
    private static partial Regex SizePattern();
}

/// <summary>Permission bits, octal or symbolic.</summary>
internal sealed class ModeShape(bool isForFiles) : ScalarShape<ModeRule>
{
    /// <inheritdoc/>
    public override string Expected => isForFiles ? "a mode as chmod takes it, such as \"664\" or \"u+rw,go+rX\"" : "a mode as chmod takes it, such as \"775\" or \"u+rwx,g+rxs\"";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context) => ModeRule.TryParse(text) is { } mode && !(isForFiles && HasSpecialBits(mode.Text)) ? mode : null;

    /// <inheritdoc/>
    public override string? Advise(string text)
    {
        if (text is ['+' or '-' or '=', ..]) return $"say for whom: a{text} for all, u{text} for the owner, g{text} for the group";
        if (isForFiles && HasSpecialBits(text)) return "set-id and sticky bits are not set on files";
        var isListed = text.Length == 9 && text.All("rwx-".Contains);
        return isListed ? $"write \"u={text[..3]},g={text[3..6]},o={text[6..]}\"".Replace("-", "", StringComparison.Ordinal) : null;
    }

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteStartArray("type");
        json.WriteStringValue("string");
        json.WriteStringValue("integer");
        json.WriteEndArray();
        json.WriteString("pattern", "^((0o)?[0-7]{3,4}|[ugoa]+[-+=][-+=rwxXstugo]*(,[ugoa]+[-+=][-+=rwxXstugo]*)*)$");
    }

    private static bool HasSpecialBits(string text) => text.Length > 0 && (char.IsAsciiDigit(text[0]) ? text.Length == 4 && text[0] != '0' : text.AsSpan().IndexOfAny('s', 't') >= 0);
}

/// <summary>A share in percent.</summary>
internal sealed class PercentShape : ScalarShape<double>
{
    /// <summary>The number of a share, for schemas.</summary>
    public const string Pattern = @"(100(\.0+)?|[0-9]{1,2}(\.[0-9]+)?)";

    /// <inheritdoc/>
    public override string Expected => "a share from 0% to 100%, such as 10%";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        var digits = text.EndsWith('%') ? text[..^1] : text;
        return digits.Length < 20 && double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value) && value is >= 0 and <= 100 ? value : null;
    }

    /// <inheritdoc/>
    public override string Format(object value) => ((double)value).ToString("0.##########", CultureInfo.InvariantCulture) + "%";

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteStartArray("type");
        json.WriteStringValue("string");
        json.WriteStringValue("number");
        json.WriteEndArray();
        json.WriteString("pattern", $"^{Pattern}%?$");
        json.WriteNumber("minimum", 0);
        json.WriteNumber("maximum", 100);
    }
}

/// <summary>A limit in percent, in files, or both. As one text: <c>10%</c>, <c>50</c>, <c>10%,50</c> or <c>none</c>.</summary>
internal sealed class LimitShape : ScalarShape<MassLimit>
{
    /// <summary>The share of a limit written as a mapping.</summary>
    public static PercentShape Percent { get; } = new();

    /// <inheritdoc/>
    public override string Expected => "a limit such as 10%, 50 (files), { percent: 10, files: 50 } or none";

    /// <summary>A number of files, or null.</summary>
    public static long? Count(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : null;

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        if (text == "none") return MassLimit.None;
        var limit = MassLimit.None;
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (part.EndsWith('%') && limit.Percent is null && Percent.Parse(part, context) is double percent) limit = limit with { Percent = percent };
            else if (limit.Files is null && Count(part) is { } files) limit = limit with { Files = files };
            else return null;
        }
        return limit;
    }

    /// <inheritdoc/>
    public override string Format(object value)
    {
        var limit = (MassLimit)value;
        var percent = limit.Percent is { } share ? Percent.Format(share) : null;
        var files = limit.Files?.ToString(CultureInfo.InvariantCulture);
        if (percent is null) return files ?? "none";
        return files is null ? percent : $"{percent},{files}";
    }

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json)
    {
        json.WriteStartArray("oneOf");
        json.WriteStartObject();
        json.WriteString("type", "integer");
        json.WriteNumber("minimum", 0);
        json.WriteEndObject();
        json.WriteStartObject();
        json.WriteString("type", "string");
        json.WriteString("pattern", $@"^(none|[0-9]+|{PercentShape.Pattern}%(\s*,\s*[0-9]+)?)$");
        json.WriteEndObject();
        json.WriteStartObject();
        json.WriteString("type", "object");
        json.WriteStartObject("properties");
        json.WriteStartObject("percent");
        Percent.WriteSchema(json);
        json.WriteEndObject();
        json.WriteStartObject("files");
        json.WriteString("type", "integer");
        json.WriteNumber("minimum", 0);
        json.WriteEndObject();
        json.WriteEndObject();
        json.WriteBoolean("additionalProperties", false);
        json.WriteEndObject();
        json.WriteEndArray();
    }
}
