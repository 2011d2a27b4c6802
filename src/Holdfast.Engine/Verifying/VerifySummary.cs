using System.Globalization;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Formatting;

namespace Holdfast.Engine.Verifying;

/// <summary>The result of a verification.</summary>
public sealed record VerifySummary
{
    /// <summary>Whether both stores are as recorded.</summary>
    public required bool Agree { get; init; }

    /// <summary>The root hash of the source.</summary>
    public required RootHash Source { get; init; }

    /// <summary>The root hash of the destination.</summary>
    public required RootHash Destination { get; init; }

    /// <summary>The number of differences by code: <c>differs</c>, <c>content</c>, <c>missing</c>, …</summary>
    public required IReadOnlyDictionary<string, long> Differences { get; init; }

    /// <summary>The result in one line.</summary>
    public required string Text { get; init; }

    /// <summary>Creates the result of a verify run.</summary>
    /// <param name="source">Name of the source store.</param>
    /// <param name="destination">Name of the destination store.</param>
    /// <param name="sourceHash">Root hash of the source's side of the baseline.</param>
    /// <param name="destinationHash">Root hash of the destination's side.</param>
    /// <param name="run">The verify run.</param>
    /// <param name="findings">Findings the run left open, with how often each was seen.</param>
    public static VerifySummary Of(string source, string destination, RootHash sourceHash, RootHash destinationHash, RunRecord run, IEnumerable<Finding> findings)
    {
        var differences = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var finding in findings.Where(finding => finding.Severity > Severity.Info))
            differences[finding.Code] = differences.GetValueOrDefault(finding.Code) + 1;
        // The number of findings is limited; the counts of the run are complete.
        var unrepaired = run.Tally.Failed - differences.GetValueOrDefault("repaired");
        if (unrepaired > differences.GetValueOrDefault("content")) differences["content"] = unrepaired;
        var ended = run.State is RunState.Succeeded or RunState.Partial;
        var agree = run.State == RunState.Succeeded && differences.Count == 0;
        var isSourceAhead = findings.Any(finding => finding is { Severity: Severity.Info, Code: "missing" or "differs" });
        return new VerifySummary
        {
            Agree = agree,
            Source = sourceHash,
            Destination = destinationHash,
            Differences = differences,
            Text = agree ? Agreement(source, destination, sourceHash, destinationHash, run) + (isSourceAhead ? $"; {source} has changed since" : "")
                : differences.ContainsKey(VerifyPlanner.Unrecorded) ? $"{source} and {destination} were not compared"
                : ended && differences.Count == 0 ? $"{source} and {destination} were not compared completely: {run.Message ?? "the run is partial"}"
                : ended ? $"{source} and {destination} differ: {string.Join(", ", differences.Select(pair => $"{HumanFormat.Count(pair.Value)} {Words(pair.Key)}"))}"
                : $"{source} and {destination} could not be compared: {run.Message ?? "the run did not end"}",
        };
    }

    private static string Agreement(string source, string destination, RootHash hash, RootHash other, RunRecord run)
    {
        var content = hash.IsComplete ? $"content {hash.ContentText}" : $"content incomplete ({HumanFormat.Of(hash.Unread, "file")} not read yet)";
        var read = run.Tally.Checks > 0 ? $", {HumanFormat.Count(run.Tally.Done)} read now"
            : hash.Verified == 0 ? ", none read now"
            : $", none read now, {HumanFormat.Count(hash.Verified)} hashed between {Date(hash.OldestVerified)} and {Date(hash.NewestVerified)}";
        var metadata = hash.Metadata.Span.SequenceEqual(other.Metadata.Span) ? "" : "; some copies have other owners, modes or times than their originals, which are recorded";
        return $"{source} and {destination} agree: {content}, {HumanFormat.Of(hash.Entries, "entry", "entries")}{read}{metadata}";
    }

    private static string Words(string code) => code switch
    {
        "content" => "with different content than recorded",
        "version" => "with a damaged or missing version",
        "repaired" => "damaged and repaired",
        "catalog" => "damaged catalog",
        "missing" => "missing in the destination",
        VerifyPlanner.Unsaved => "that the job could not save",
        "differs" => "different from the record",
        "unlisted" => "unreadable directories",
        "changed" => "changed while being read",
        _ => code,
    };

    private static string Date(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}
