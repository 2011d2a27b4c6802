using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>Opens watchers of configured stores. A watcher keeps its store open for as long as it lives.</summary>
internal sealed class StoreWatches(HoldfastConfig config, StoreOpener stores) : IWatchSource
{
    /// <inheritdoc/>
    public async ValueTask<IStoreWatcher?> OpenAsync(string store, CancellationToken cancellation)
    {
        if (!SourceList.Is(store)) return await OpenAsync(store, FiltersOf(store), cancellation);
        var name = SourceList.StoresOf(store).Single();
        var directory = TreePath.From(name);
        var jobs = config.Jobs.Where(job => SourceList.Is(job.From) && job.Sources.Contains(name) && config.Watches(job)).ToList();
        var filters = jobs is [var only] ? only.Filters.Within(directory) : FilterSet.Empty;
        return await OpenAsync(name, filters, cancellation) is { } watcher ? new ListedWatcher(watcher, directory) : null;
    }

    /// <inheritdoc/>
    public string? Identify(string store) =>
        config.FindStore(SourceList.StoresOf(store).Single()) is { IsLocal: true, Path: { } path } local
            ? TreeIdentity.Of(path, FindWithMounts(local.Name)?.Mounts ?? local.Mounts)
            : null;

    // A job can include the file systems that its store skips.
    private JobConfig? FindWithMounts(string store) =>
        config.Jobs.FirstOrDefault(job => job.Mounts == MountRule.Include && (job.Store == store || job.Sources.Contains(store)) && config.Watches(job));

    // A backup also saves the history of the stores inside its source.
    private JobConfig? FindBackup(string store) =>
        config.FindStore(store) is { IsLocal: true } local
            ? config.Jobs.FirstOrDefault(job => job.Kind == JobKind.Backup && job.Sources.Contains(store) && HoldfastConfig.MountsOf(job, local) == local.Mounts)
            : null;

    private ValueTask<IStoreWatcher?> OpenAsync(string store, FilterSet filters, CancellationToken cancellation) =>
        OwningWatcher.OpenAsync(stores.Releases, store, token => stores.OpenAsync(store, FindWithMounts(store) ?? FindBackup(store), writable: false, token),
            async opened => opened.GetCapability<IWatchingStore>() is { } watching ? await watching.WatchAsync(filters, cancellation) : null, cancellation);

    // Jobs of one store may filter differently; a watcher may leave out only what no job wants, which is known when there is one job.
    private FilterSet FiltersOf(string store)
    {
        var jobs = config.Jobs.Where(j => (j.From ?? j.Store) == store).ToList();
        return jobs.Count == 1 ? jobs[0].Filters : FilterSet.Empty;
    }
}
