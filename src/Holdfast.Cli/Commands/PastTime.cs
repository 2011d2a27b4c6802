using System.Globalization;
using System.Text.RegularExpressions;
using Holdfast.Cli.Host;
using Holdfast.Contracts;

namespace Holdfast.Cli.Commands;

/// <summary>A moment in the past as people write it.</summary>
internal static partial class PastTime
{
    /// <summary>The moment as ISO 8601 with offset. A time without an offset is in the user's time zone, which may differ from the daemon's.</summary>
    /// <param name="option">The option that has it, for the error.</param>
    /// <param name="text">What was written.</param>
    /// <param name="time">The clock and the time zone.</param>
    /// <exception cref="CommandException">It is no time.</exception>
    public static string Parse(string option, string text, TimeProvider time) =>
        (Relative(text.Trim().ToLowerInvariant(), time) ?? Absolute(text, time)
            ?? throw new CommandException(ExitCode.Usage, $"{option}: invalid time '{text}'; expected a time such as \"2026-11-21 18:00\", 2026-11-21T18:00Z, yesterday, \"yesterday 18:00\" or 3d for three days ago"))
        .ToString("o", CultureInfo.InvariantCulture);

    /// <summary>The same, or the name of a snapshot as it is; null for null.</summary>
    /// <exception cref="CommandException">It is neither.</exception>
    public static string? ParseMoment(string option, string? text, TimeProvider time) =>
        text == "latest" ? "last" : text is null || DaemonFacade.IsSnapshotName(text) ? text : Parse(option, text, time);

    private static DateTimeOffset? Relative(string text, TimeProvider time)
    {
        var now = time.GetUtcNow();
        if (text == "now") return now;
        var today = TimeZoneInfo.ConvertTime(now, time.LocalTimeZone).Date;
        if (text == "yesterday") return Local(today, time).AddSeconds(-1);
        if (DayPattern().Match(text) is { Success: true } day && TimeOnly.TryParse(day.Groups[2].Value, CultureInfo.InvariantCulture, out var hour))
            return Local((day.Groups[1].Value == "today" ? today : today.AddDays(-1)) + hour.ToTimeSpan(), time);
        if (AgoPattern().Match(text) is not { Success: true } ago || !int.TryParse(ago.Groups[1].Value, CultureInfo.InvariantCulture, out var count)) return null;
        var unit = ago.Groups[2].Value[0] switch { 'm' => TimeSpan.FromMinutes(1), 'h' => TimeSpan.FromHours(1), 'd' => TimeSpan.FromDays(1), _ => TimeSpan.FromDays(7) };
        return (now - DateTimeOffset.UnixEpoch) / unit > count ? now - (unit * count) : null;
    }

    private static DateTimeOffset? Absolute(string text, TimeProvider time)
    {
        if (text.Length == 0 || !char.IsAsciiDigit(text[0]) || !DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind | DateTimeStyles.AllowWhiteSpaces, out var parsed)) return null;
        return parsed.Kind == DateTimeKind.Unspecified ? Local(parsed, time) : DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
    }

    private static DateTimeOffset Local(DateTime moment, TimeProvider time) => new(moment, time.LocalTimeZone.GetUtcOffset(moment));

    [GeneratedRegex("^(today|yesterday) +([0-9]{1,2}:[0-9]{2}(?::[0-9]{2})?)$")]
    private static partial Regex DayPattern();

    [GeneratedRegex("^([0-9]+) *(m|min|minutes?|h|hours?|d|days?|w|weeks?)(?: +ago)?$")]
    private static partial Regex AgoPattern();
}
