using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Finds the copies of a store that has left the list of a job. The configuration no longer leads to them.</summary>
internal static class FormerSources
{
    /// <summary>Says under which names a path of such a store is kept; null for other paths.</summary>
    public static async Task<string?> AdviseAsync(
        HoldfastConfig config,
        IStateDb state,
        StorePath where,
        CancellationToken cancellation
    )
    {
        var copying = config.Jobs.Where(job => job.CopiesFiles).ToList();
        if (
            config.FindStore(where.Store) is null
            || copying.Exists(job => job.Sources.Contains(where.Store) || job.To.Contains(where.Store))
        )
            return null;
        var saved = SourceList.Join(TreePath.From(where.Store), where.Path);
        var places = await copying
            .Where(job => job.KindInfo.KeepsVersions)
            .SelectMany(job => job.To)
            .Distinct()
            .ToAsyncEnumerable()
            .Where(HasPathAsync)
            .Select(store => $"{store}:{saved}")
            .ToListAsync(cancellation);
        return places.Count == 0
            ? null
            : $"No job saves {where.Store} any more; name its kept copy instead: {string.Join(" or ", places)}";

        async ValueTask<bool> HasPathAsync(string store, CancellationToken token) =>
            await (await state.Versions.CopiesAsync(store, token))
                .Where(copy => SourceList.Is(copy.Source) && copy.Host.Length == 0)
                .ToAsyncEnumerable()
                .AnyAsync((copy, _) => state.Snapshots.StatesOfAsync(copy.Pair, saved, token).AnyAsync(token), token);
    }
}
