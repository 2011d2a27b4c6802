using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Holdfast.Engine.Recording;

/// <summary>
/// The name of a file of a catalog: <c>CATALOG.FIRST-LAST.PART.gz</c>, and <c>-last</c> behind the number of a segment's last part. So a listing tells which segments are
/// complete, and which were replaced by a later one.
/// </summary>
/// <param name="Catalog">The catalog it belongs to.</param>
/// <param name="First">The first segment that its segment stands for.</param>
/// <param name="Last">Its segment's own number.</param>
/// <param name="Part">Its number in the segment, from 1.</param>
/// <param name="IsLast">Whether it is the segment's last part.</param>
public sealed record CatalogFile(string Catalog, long First, long Last, int Part, bool IsLast)
{
    private const string LastMark = "-last";
    private const string End = ".gz";

    /// <summary>The name.</summary>
    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Catalog}.{First:D8}-{Last:D8}.{Part:D4}{(IsLast ? LastMark : "")}{End}");

    /// <summary>Reads a name; null when it is no such file's.</summary>
    public static CatalogFile? Parse(string name)
    {
        if (!name.EndsWith(End, StringComparison.Ordinal) || name[..^End.Length].Split('.') is not [var catalog, var segment, var part]) return null;
        var isLast = part.EndsWith(LastMark, StringComparison.Ordinal);
        return segment.Split('-') is [var first, var last] && Number(first) is { } from && Number(last) is { } to && Number(isLast ? part[..^LastMark.Length] : part) is { } number and <= int.MaxValue
            ? new CatalogFile(catalog, from, to, (int)number, isLast) : null;
    }

    /// <summary>How the files of a new catalog are named: after the job, and so that another source's job of that name has another.</summary>
    public static string NameOf(string job, string source)
    {
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{job}/{source}")))[..8];
        return $"{job.ToLowerInvariant().Replace('_', '-').Replace('.', '-')}-{digest}";
    }

    /// <summary>Which segments of a catalog are to be read, the oldest first, and what is missing among them.</summary>
    /// <param name="files">The catalog's files.</param>
    /// <returns>The files of each segment in their order, and a description of what is missing; null when nothing is.</returns>
    public static (IReadOnlyList<IReadOnlyList<CatalogFile>> Segments, string? Missing) Choose(IEnumerable<CatalogFile> files)
    {
        var (chosen, missing, next) = (new List<IReadOnlyList<CatalogFile>>(), new List<string>(), (long?)null);
        // One that has no last part was never completed; what it was to replace is still there.
        foreach (var segment in files.GroupBy(file => (file.First, file.Last)).Where(segment => segment.Any(file => file.IsLast)).OrderByDescending(segment => segment.Key.Last).ThenBy(segment => segment.Key.First))
        {
            var (first, last) = segment.Key;
            if (last >= next) continue;
            if (last + 1 < next) missing.Add($"segments {last + 1} to {next - 1}");
            IReadOnlyList<CatalogFile> parts = [.. segment.OrderBy(file => file.Part)];
            if (parts[^1].Part != parts.Count) missing.Add($"{parts[^1].Part - parts.Count} parts of segment {last}");
            chosen.Insert(0, parts);
            next = first;
        }
        if (next > 1) missing.Add($"segments 1 to {next - 1}");
        return (chosen, missing.Count == 0 ? null : string.Join(", ", missing));
    }

    private static long? Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
