using System.Globalization;
using Holdfast.Adapters.Files;

namespace Holdfast.Daemon.Kinds.Tracking;

/// <summary>
/// Backups of a platform's tracking file, which lie beside it: <c>NAME.json.backup.DATE</c>, as Holdfast and the platform's scripts write them, and
/// <c>NAME.backup.DATE.json</c>.
/// </summary>
internal static class TrackingBackups
{
    /// <summary>So many of the newest are always kept.</summary>
    public const int Minimum = 5;

    /// <summary>Which backups are too old.</summary>
    /// <param name="file">Name of the tracking file.</param>
    /// <param name="names">Names of the files beside it.</param>
    /// <param name="before">The oldest time that is kept, in the zone of the machine.</param>
    public static IReadOnlyList<string> Expired(string file, IEnumerable<string> names, DateTimeOffset before) =>
        [.. names.Select(name => (Name: name, Made: DateOf(file, name))).Where(backup => backup.Made is not null).OrderByDescending(backup => backup.Made).Skip(Minimum)
            .Where(backup => backup.Made < before.DateTime).Select(backup => backup.Name)];

    private static DateTime? DateOf(string file, string name)
    {
        var (stem, extension) = (Path.GetFileNameWithoutExtension(file), Path.GetExtension(file));
        var date = Between(name, $"{file}.backup.", "") ?? Between(name, $"{stem}.backup.", extension);
        return DateTime.TryParseExact(date, ExternalFile.BackupDate, CultureInfo.InvariantCulture, DateTimeStyles.None, out var made) ? made : null;
    }

    private static string? Between(string name, string start, string end) =>
        name.Length > start.Length + end.Length && name.StartsWith(start, StringComparison.Ordinal) && name.EndsWith(end, StringComparison.Ordinal) ? name[start.Length..^end.Length] : null;
}
