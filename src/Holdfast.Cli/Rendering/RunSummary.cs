using Holdfast.Contracts.Commands;
using Holdfast.Formatting;

namespace Holdfast.Cli.Rendering;

/// <summary>What a run did, or a plan would do, in a line.</summary>
internal static class RunSummary
{
    /// <summary>From where to where: <c>mirror: lab → legacy</c>.</summary>
    public static string Way(RunRow run) => run.Source is null ? $"{run.Job}: {run.Destination}" : $"{run.Job}: {run.Source} → {run.Destination}";

    /// <summary>The counts that are not zero. They are those of the plan; a run that did not do all of it says how much it did.</summary>
    public static string Text(RunRow run)
    {
        var tally = run.Tally;
        var parts = new List<string>();
        void Add(long count, string what)
        {
            if (count > 0) parts.Add($"{HumanFormat.Count(count)} {what}");
        }
        var changes = tally.Creates + tally.Replaces + tally.Removes + tally.Moves + tally.Links + tally.Directories + tally.Metadata;
        var total = changes + tally.Adopts + tally.Checks;
        // The times of directories count as done, and must not stand in for deletions that wait.
        if (run.State == "refused" && run.Reasons?.Intersect(["max-delete", "emptied-directory"]).Any() == true)
            tally = tally with { Done = Math.Min(tally.Done, total - tally.Removes) };
        var isPlan = run.State is "planned" or "running" || (run.State == "refused" && tally.Done == 0);
        if (!isPlan && changes > 0 && tally.Done < total) parts.Add(tally.Done == 0 ? "nothing was changed" : $"{HumanFormat.Count(tally.Done)} of {HumanFormat.Of(total, "change")} made");
        else AddKinds();
        var bytes = isPlan ? tally.Bytes : tally.BytesDone;
        if (bytes > 0) parts.Add(HumanFormat.Bytes(bytes));
        Add(tally.Failed, "failed");
        Add(tally.Changed, tally.Changed == 1 ? "file skipped: changed since the plan" : "files skipped: changed since the plan");
        Add(tally.Skipped - (tally.Gone ?? 0), "skipped");
        return string.Join(", ", parts);

        void AddKinds()
        {
            var kinds = new RunCounts(tally.Creates, tally.Replaces, tally.Removes, tally.Gone ?? 0, tally.Moves,
                tally.Links, tally.Directories, tally.Metadata, tally.Adopts, tally.Checks).Describe(isPlan);
            parts.Add(kinds.Length > 0 ? kinds : HasFinished(run) ? "nothing to do" : "nothing was changed");
        }
    }

    private static bool HasFinished(RunRow run) => run.State is "succeeded" or "planned" or "running";
}
