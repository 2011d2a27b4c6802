using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Problems;

/// <summary>Gives each warning and error a remedy, also where its cause does not suggest one.</summary>
internal static class Remedies
{
    /// <summary>The advice of a finding, or else the one for its code; null only for information.</summary>
    public static string? Of(Finding finding) =>
        finding.Advice ?? (finding.Severity == Severity.Info ? null : Of(finding.Code));

    private static string Of(string code) =>
        code switch
        {
            Finding.Unlisted => "let Holdfast read the directory, or add it to 'exclude'",
            "failed" or "refused" => "correct the cause, or add the file to 'exclude'; the next run tries again",
            "symlink-skipped" => "use a backup job, which records links, or acknowledge this",
            "set-stale" => "check the program that writes the set",
            _ => "correct the cause and run the job again, or acknowledge this",
        };
}
