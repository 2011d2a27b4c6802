using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Running;

/// <summary>Tells what a run did not complete.</summary>
public static class Shortfall
{
    /// <summary>The counts that keep a run from being a full success, in words; null when there are none.</summary>
    /// <param name="tally">The counts of the run.</param>
    /// <param name="unlisted">Directories that could not be listed.</param>
    public static string? Of(Tally tally, long unlisted = 0)
    {
        var parts = new List<string>(3);
        if (tally.Failed > 0) parts.Add($"{HumanFormat.Count(tally.Failed)} failed");
        if (tally.Changed > 0) parts.Add($"{HumanFormat.Of(tally.Changed, "file")} skipped: changed since the plan");
        if (unlisted > 0) parts.Add($"{HumanFormat.Of(unlisted, "directory", "directories")} could not be listed");
        return parts.Count == 0 ? null : string.Join(", ", parts);
    }

    /// <summary>The reasons that belong to <see cref="Of"/>. Failed operations are only counted.</summary>
    public static RunReasons ReasonsOf(Tally tally, long unlisted = 0)
    {
        return (tally.Changed > 0 ? RunReasons.ChangedFiles : RunReasons.None)
            | (unlisted > 0 ? RunReasons.UnlistedDirectories : RunReasons.None);
    }
}
