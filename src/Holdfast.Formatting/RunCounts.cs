namespace Holdfast.Formatting;

/// <summary>What a run did, in the words that commands, logs, the status and messages share.</summary>
public sealed record RunCounts(
    long Creates,
    long Replaces,
    long Removes,
    long Gone,
    long Moves,
    long Links,
    long Directories,
    long Metadata,
    long Adopts,
    long Checks
)
{
    /// <summary>The counts that are not zero; empty if all are.</summary>
    /// <param name="isPlan">Whether the changes are still to be made.</param>
    public string Describe(bool isPlan)
    {
        (long Count, string What)[] parts =
        [
            (Creates, isPlan ? "to create" : "created"),
            (Replaces, isPlan ? "to replace" : "replaced"),
            (Removes, isPlan ? "to delete" : "deleted"),
            (Gone, $"gone from the source ({(Gone == 1 ? "copy" : "copies")} kept)"),
            (Moves, isPlan ? "to move" : "moved"),
            (Links, isPlan ? "to link" : "linked"),
            (Directories, Directories == 1 ? "directory" : "directories"),
            (
                Metadata,
                $"{(Metadata == 1 ? "permission or time" : "permissions or times")} {(isPlan ? "to correct" : "corrected")}"
            ),
            (Adopts, "already identical"),
            (Checks, isPlan ? "to verify" : "verified"),
        ];
        return string.Join(
            ", ",
            parts.Where(part => part.Count > 0).Select(part => $"{HumanFormat.Count(part.Count)} {part.What}")
        );
    }
}
