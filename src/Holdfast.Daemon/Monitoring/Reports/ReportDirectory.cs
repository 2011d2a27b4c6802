using System.Globalization;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Configuration;
using Holdfast.State;

namespace Holdfast.Daemon.Monitoring.Reports;

/// <summary>The directory reports are written into, and cleared of old ones. Other programs write files of the same names there: these are never removed or replaced.</summary>
/// <param name="path">The directory.</param>
/// <param name="written">The reports that Holdfast wrote.</param>
internal sealed class ReportDirectory(string path, WrittenFiles written)
{
    private const UnixFileMode FileMode640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
    private const UnixFileMode DirectoryMode750 = FileMode640 | UnixFileMode.UserExecute | UnixFileMode.GroupExecute;

    /// <summary>The full name of a report.</summary>
    public string PathOf(string name) => Path.Combine(path, name);

    /// <summary>Whether a report is there.</summary>
    public bool Has(string name) => File.Exists(PathOf(name));

    /// <summary>Writes a file, whole or not at all, readable by the group, and by others where they can list the directory. A file of that name that is not ours is renamed.</summary>
    /// <returns>Its full name.</returns>
    /// <exception cref="IOException">It could not be written.</exception>
    public string Write(string name, ReadOnlySpan<byte> content)
    {
        if (!Directory.Exists(path)) Directory.CreateDirectory(path, DirectoryMode750);
        var final = PathOf(name);
        if (new FileInfo(final) is { Exists: true } or { LinkTarget: not null } && !written.Holds(final)) File.Move(final, Numbered(final));
        AtomicFile.Write(final, content, FileMode640 | (File.GetUnixFileMode(path) & UnixFileMode.OtherRead));
        written.Add(final, WrittenFiles.StampOf(final));
        return final;
    }

    // As cp and mv number what they keep.
    private static string Numbered(string file)
    {
        for (var number = 1; ; number++)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"{file}.~{number}~");
            if (!Path.Exists(name) && new FileInfo(name).LinkTarget is null) return name;
        }
    }

    /// <summary>The reports that are there, the newest first.</summary>
    public IReadOnlyList<ReportFile> All() => !Directory.Exists(path) ? [] :
    [
        .. new DirectoryInfo(path).EnumerateFiles().Where(file => file.LinkTarget is null && ReportNames.DayOf(file.Name) is not null)
            .OrderByDescending(file => file.LastWriteTimeUtc).ThenBy(file => file.Name, StringComparer.Ordinal)
            .Select(file => new ReportFile { Name = file.Name, Kind = file.Name.StartsWith(ReportNames.Daily, StringComparison.Ordinal) ? "daily" : "demand", Written = file.LastWriteTimeUtc, Bytes = file.Length }),
    ];

    /// <summary>One report as it was written; null when there is none of that name.</summary>
    public byte[]? Read(string name) => ReportNames.DayOf(name) is not null && name == Path.GetFileName(name) && All().Any(file => file.Name == name) ? File.ReadAllBytes(PathOf(name)) : null;

    /// <summary>Removes the reports Holdfast wrote on days before one, by the date in their names.</summary>
    /// <returns>How many.</returns>
    public int Clean(DateOnly before) => written.RemoveOld(file => ReportNames.DayOf(Path.GetFileName(file)) < before).Count;
}
