using System.Globalization;

namespace Holdfast.Daemon.Configuration;

/// <summary>Converts between cron expressions and words.</summary>
public static class CronText
{
    private static readonly string[] Weekdays = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];

    /// <summary>The cron expression of a daily time such as <c>02:00</c>; null when the text is no time of day.</summary>
    public static string? OfTime(string text) =>
        TimeOnly.TryParseExact(text, ["H:mm", "HH:mm"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? string.Create(CultureInfo.InvariantCulture, $"{time.Minute} {time.Hour} * * *") : null;

    /// <summary>The schedule in words, such as <c>every day at 02:00</c>. The dashboard uses the same words.</summary>
    /// <param name="cron">A valid expression.</param>
    public static string Describe(string cron)
    {
        return Common(cron switch { "@daily" or "@midnight" => "0 0 * * *", "@hourly" => "0 * * * *", _ => cron }) ?? $"at the times of the cron expression '{cron}'";
    }

    private static string? Common(string cron)
    {
        if (cron.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [var minute, var hour, var day, "*", var weekday]) return null;
        if ((hour, day, weekday) == ("*", "*", "*")) return Hourly(minute);
        if (Numbers(minute) is not [var minutes] || Numbers(hour) is not { } hours) return null;
        var times = Listed([.. hours.Select(one => string.Create(CultureInfo.InvariantCulture, $"{one:00}:{minutes:00}"))]);
        if (day != "*") return weekday == "*" && Numbers(day) is [var date] ? string.Create(CultureInfo.InvariantCulture, $"on day {date} of each month at {times}") : null;
        if (weekday is "*" or "1-5") return $"{(weekday == "*" ? "every day" : "on weekdays")} at {times}";
        return Numbers(weekday) is { } days && days.All(one => one < Weekdays.Length) ? $"every {Listed([.. days.Select(one => Weekdays[one])])} at {times}" : null;
    }

    private static string? Hourly(string minute)
    {
        if (minute == "*") return "every minute";
        // Other steps begin anew with each hour.
        if (minute.StartsWith("*/", StringComparison.Ordinal)) return Numbers(minute[2..]) is [> 1 and var step] && 60 % step == 0 ? string.Create(CultureInfo.InvariantCulture, $"every {step} minutes") : null;
        return Numbers(minute) is not [var past] ? null : past == 0 ? "every hour" : string.Create(CultureInfo.InvariantCulture, $"every hour at minute {past}");
    }

    private static string Listed(string[] parts) => parts.Length == 1 ? parts[0] : $"{string.Join(", ", parts[..^1])} and {parts[^1]}";

    private static int[]? Numbers(string field)
    {
        var parts = field.Split(',');
        return Array.TrueForAll(parts, part => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out _)) ? [.. parts.Select(part => int.Parse(part, CultureInfo.InvariantCulture))] : null;
    }
}
