using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Monitoring.Status;

namespace Holdfast.Daemon.Monitoring;

/// <summary>What a job copies to one destination, and how old that copy is.</summary>
/// <param name="Job">Name of the job.</param>
/// <param name="Sources">Names of the stores that it reads.</param>
/// <param name="Store">Name of the destination.</param>
/// <param name="From">The sources as people know them.</param>
/// <param name="To">The destination as people know it.</param>
/// <param name="Complete">When the last complete copy began; null if there is none.</param>
internal sealed record CopyRisk(
    string Job,
    IReadOnlyList<string> Sources,
    string Store,
    string From,
    string To,
    DateTimeOffset? Complete
)
{
    /// <summary>Those of all jobs that copy files.</summary>
    public static IReadOnlyList<CopyRisk> Of(HoldfastConfig config, IEnumerable<JobHealth> jobs)
    {
        string Place(string store) => config.FindStore(store)?.Location ?? store;
        return
        [
            .. from job in jobs
            where job.Job.CopiesFiles
            from copy in job.Destinations
            select new CopyRisk(
                job.Job.Name,
                job.Job.Sources,
                copy.Store,
                string.Join(", ", job.Job.Sources.Select(Place)),
                Place(copy.Store),
                copy.LastComplete is { } last ? job.Time.Displayed(last) : null
            ),
        ];
    }
}
