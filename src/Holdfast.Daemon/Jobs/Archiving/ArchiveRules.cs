using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Jobs.Archiving;

/// <summary>Finds databases of which a <c>consolidate</c> job has merged all rows.</summary>
/// <param name="job">The job.</param>
/// <param name="includes">Which files are of interest.</param>
/// <param name="cancellation">Gives up.</param>
internal delegate Task<IReadOnlySet<TreePath>> FindMerged(JobConfig job, Func<Entry, bool> includes, CancellationToken cancellation);

/// <summary>Archives copies of other nodes' data to one destination of an <c>archive</c> job.</summary>
/// <param name="job">The job.</param>
/// <param name="destination">The destination.</param>
/// <param name="run">The run that this is a part of.</param>
/// <param name="cancellation">Ends it.</param>
/// <returns>The run, with what was done.</returns>
internal delegate Task<RunRecord> ArchiveCopies(JobConfig job, string destination, RunRecord run, CancellationToken cancellation);

/// <summary>Decides which files an <c>archive</c> job may take, besides its limits.</summary>
internal sealed class ArchiveRules(HoldfastConfig config, FindMerged? findMerged, TimeProvider time)
{
    /// <summary>Whether the data of a job is on this machine. A share can be on other nodes of the cluster only.</summary>
    public bool HasSource(JobConfig job) => !job.KindInfo.RemovesSource || config.FindStore(job.From!) is not null;

    /// <summary>Which files of the source are archived; null for jobs that take all.</summary>
    /// <exception cref="JobException">It is not known which databases are merged.</exception>
    public async ValueTask<Func<TreePath, bool>?> SelectAsync(JobConfig job, CancellationToken cancellation)
    {
        if (!job.MovesFiles) return null;
        MergedName[] merged = [.. config.Jobs.Where(other => MergesInto(other, job.From!)).Select(other => MergedName.Parse(other.OptionsOf<ConsolidateOptions>().Into))];
        if (job.OptionsOf<ArchiveOptions>().OnlyIf is not { } name) return merged.Length == 0 ? null : path => !IsMerged(merged, path);
        if (config.FindJob(name) is not { } consolidation || findMerged is null) throw new JobException($"job '{job.Name}': cannot determine which databases job '{name}' has merged");
        var before = (time.GetUtcNow() - job.MinAge!.Value - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var complete = await findMerged(consolidation, entry => entry.Mtime < before && !IsMerged(merged, entry.Path) && job.Filters.DecideFromRoot(entry.Path, false).Included, cancellation);
        return complete.Contains;
    }

    // New rows are merged into these databases. Without them, all of their rows would be gone when the databases that they came from are archived.
    private static bool IsMerged(MergedName[] merged, TreePath path) => path.Parent.IsRoot && Array.Exists(merged, name => name.Matches(path.ToString()));

    private static bool MergesInto(JobConfig job, string store) =>
        job.KindInfo.Effect == JobEffect.MergesDatabases && (job.To.Count == 0 ? job.From == store : job.To.Contains(store));
}
