using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Finds the records of other jobs about files that a job changes.</summary>
internal sealed class OverlappingJobs(HoldfastConfig config, IStateDb state)
{
    /// <summary>Records of other jobs that read or write the same directories.</summary>
    /// <param name="job">The job that changes files.</param>
    /// <param name="store">Name of the store it changes them in.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<IReadOnlyList<OverlappingRecords>> FindAsync(JobConfig job, string store, CancellationToken cancellation)
    {
        var found = new List<OverlappingRecords>();
        if (config.FindStore(store) is not { IsLocal: true, Path: { } changed }) return found;
        foreach (var other in config.Jobs.Where(other => other.CopiesFiles && other.Name != job.Name))
        {
            foreach (var (pair, destination) in await state.Baselines.PairsAsync(other.Name, cancellation))
            {
                if (other.From is { } from) Add(pair, isSource: true, from);
                Add(pair, isSource: false, destination);
            }
        }
        return found;

        void Add(SyncPair pair, bool isSource, string name)
        {
            if (config.FindStore(name) is not { IsLocal: true, Path: { } path }) return;
            if (path == changed) found.Add(new OverlappingRecords(pair, isSource, TreePath.Root, TreePath.Root));
            else if (OverlapValidator.Below(path, changed) is { } inside) found.Add(new OverlappingRecords(pair, isSource, inside, TreePath.Root));
            else if (OverlapValidator.Below(changed, path) is { } above) found.Add(new OverlappingRecords(pair, isSource, TreePath.Root, above));
        }
    }
}
