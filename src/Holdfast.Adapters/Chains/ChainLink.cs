using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Holdfast.Adapters.Chains;

/// <summary>How a file of a chain stores its version.</summary>
internal enum ChainForm
{
    /// <summary>As a whole, until it is compared with the next version.</summary>
    Whole,

    /// <summary>As a whole permanently: it differs too much from the next version, or too many changes files would be in a row.</summary>
    Base,

    /// <summary>As the changes to the next version.</summary>
    Changes,
}

/// <summary>A file of a chain of versions.</summary>
/// <param name="Number">Its place in the chain: the next version has a higher number. No other version of the file ever had it.</param>
/// <param name="Run">The run in whose trash the version is; null if it was removed, and only other versions still need it.</param>
/// <param name="Form">How it is stored.</param>
internal readonly record struct ChainLink(long Number, string? Run, ChainForm Form)
{
    private const int Digits = 10;
    private static readonly string[] Endings = [".whole", ".base", ".changes"];

    /// <summary>Whether the file has the whole content.</summary>
    public bool IsWhole => Form != ChainForm.Changes;

    /// <summary>The name of the file.</summary>
    public byte[] Name =>
        Encoding.UTF8.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{Number:D10}{(Run is null ? "" : "-")}{Run}{Endings[(int)Form]}"
            )
        );

    /// <summary>One file for each version, the oldest first. Of two, the whole one counts.</summary>
    public static List<ChainLink> InOrder(IEnumerable<ChainLink> files) =>
        [
            .. files
                .GroupBy(link => (link.Number, link.Run))
                .Select(same => same.MinBy(link => link.Form))
                .OrderBy(link => link.Number)
                .ThenBy(link => link.Run, StringComparer.Ordinal),
        ];

    /// <summary>The files from that of a version to the next whole one; none if the chain does not have it.</summary>
    /// <exception cref="InvalidDataException">No whole file follows.</exception>
    public static List<ChainLink> Needed(List<ChainLink> links, string run)
    {
        var from = links.FindIndex(link => link.Run == run);
        if (from < 0)
            return [];
        var whole = links.FindIndex(from, link => link.IsWhole);
        if (whole < 0)
            throw new InvalidDataException("the whole file after it is missing");
        return links.GetRange(from, whole - from + 1);
    }

    /// <summary>Reads the name of a file; null if it does not belong to a chain.</summary>
    public static ChainLink? Parse(ReadOnlySpan<byte> name)
    {
        if (
            name.Length <= Digits
            || !Utf8Parser.TryParse(name[..Digits], out long number, out var read)
            || read != Digits
        )
            return null;
        var rest = Encoding.UTF8.GetString(name[Digits..]);
        var form = Array.FindIndex(Endings, ending => rest.EndsWith(ending, StringComparison.Ordinal));
        if (form < 0)
            return null;
        var run = rest[..^Endings[form].Length];
        if (run.Length == 0)
            return new ChainLink(number, null, (ChainForm)form);
        return run.Length > 1 && run[0] == '-' ? new ChainLink(number, run[1..], (ChainForm)form) : null;
    }
}
