using System.Globalization;

namespace Holdfast.Daemon.Configuration;

/// <summary>The names of reports. The scripts that Holdfast replaces use the same.</summary>
internal static class ReportNames
{
    public const string Daily = "auto_sync_status_";

    private static readonly (string Prefix, string Stamp)[] Names =
    [
        (Daily, "yyyyMMdd"),
        ("data_sync_report_", "yyyyMMdd_HHmmss"),
    ];

    /// <summary>The day in the name of a report; null for any other name.</summary>
    public static DateOnly? DayOf(string name)
    {
        if (Path.GetExtension(name) is not (".txt" or ".json" or ".html"))
            return null;
        foreach (var (prefix, stamp) in Names)
        {
            if (
                name.StartsWith(prefix, StringComparison.Ordinal)
                && DateTime.TryParseExact(
                    Path.GetFileNameWithoutExtension(name)[prefix.Length..],
                    stamp,
                    CultureInfo.InvariantCulture,
                    DateTimeStyles.None,
                    out var moment
                )
            )
                return DateOnly.FromDateTime(moment);
        }
        return null;
    }
}
