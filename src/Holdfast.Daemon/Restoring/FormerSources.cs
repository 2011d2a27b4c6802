using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Finds the copies of a store that has left the list of a job. The configuration no longer leads to them.</summary>
internal static class FormerSources
{
    /// <summary>The names that a path of such a store still has in those lists; none for other paths.</summary>
    public static async Task<List<StorePath>> NamesOfAsync(
        HoldfastConfig config,
        IStateDb state,
        StorePath where,
        CancellationToken cancellation
    )
    {
        var copying = config.Jobs.Where(job => job.CopiesFiles).ToList();
        if (
            SourceList.Is(where.Store)
            || copying.Exists(job => job.Sources.Contains(where.Store) || job.To.Contains(where.Store))
        )
            return [];
        var saved = SourceList.Join(TreePath.From(where.Store), where.Path);
        return await copying
            .Where(job => job.KindInfo.KeepsVersions && SourceList.Is(job.From))
            .ToAsyncEnumerable()
            .Where(HasPathAsync)
            .Select(job => new StorePath(job.From!, saved))
            .Distinct()
            .ToListAsync(cancellation);

        async ValueTask<bool> HasPathAsync(JobConfig job, CancellationToken token) =>
            await (await state.Versions.CopiesAsync(job.From!, token))
                .Where(copy => copy.Host.Length == 0)
                .ToAsyncEnumerable()
                .AnyAsync((copy, _) => state.Snapshots.StatesOfAsync(copy.Pair, saved, token).AnyAsync(token), token);
    }
}
