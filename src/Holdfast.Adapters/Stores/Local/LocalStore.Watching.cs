using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Files.Watching;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// Watching. A watcher must be disposed before its store.
public sealed partial class LocalStore : IWatchingStore
{
    /// <inheritdoc/>
    public async ValueTask<IStoreWatcher> WatchAsync(FilterSet filters, CancellationToken cancellation)
    {
        try
        {
            return new DatabaseWatcher(await InotifyWatcher.StartAsync(_tree.Root, filters, _tree.Time, DatabaseFiles.OwnerOf, cancellation), new DatabasePairing(_tree), _tree.Time);
        }
        catch (SystemCallException failure)
        {
            var advice = failure is { Call: "inotify_init1", Error: Errno.EMFILE } ? ": raise fs.inotify.max_user_instances" : "";
            throw new StoreException(_tree.Name, failure.Path, StoreFault.Transient, $"{failure.Call}: {Errno.Describe(failure.Error)}{advice}", failure);
        }
    }
}
