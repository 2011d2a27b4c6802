using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>Finds changes in a store that cannot be watched, by listing it at intervals.</summary>
/// <param name="open">Opens the store. It is closed between two listings, so that others can use its connection.</param>
/// <param name="interval">Time between two listings.</param>
/// <param name="time">The clock.</param>
internal sealed class PollingWatcher(Func<CancellationToken, ValueTask<IStore>> open, TimeSpan interval, TimeProvider time) : IStoreWatcher
{
    // Servers report whole seconds, and their clocks differ a little. A later write in the same second would leave no trace.
    private static readonly TimeSpan Recent = TimeSpan.FromSeconds(2);
    private const long JustWritten = long.MinValue;
    private Dictionary<TreePath, State>? _known;
    private Scope _changed = Scope.Of([]);

    /// <inheritdoc/>
    public bool IsHealthy => true;

    /// <inheritdoc/>
    public string? Trouble => null;

    /// <inheritdoc/>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        while (_changed.Items is { Count: 0 })
        {
            if (_known is not null) await Task.Delay(interval, time, cancellation);
            _changed = await LookAsync(cancellation);
        }
    }

    /// <inheritdoc/>
    public Scope Take()
    {
        var changed = _changed;
        _changed = Scope.Of([]);
        return changed;
    }

    /// <summary>A file that was written just before the listing is probably still being written.</summary>
    public FileActivity? Examine(TreePath path) =>
        _known?.TryGetValue(path, out var state) == true && state.Kind == EntryKind.File ? new FileActivity(state.Size, state.Mtime == JustWritten) : null;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    // What the first listing has was there before anybody watched, and is compared by whoever copies the tree.
    private async Task<Scope> LookAsync(CancellationToken cancellation)
    {
        var (before, found, changed) = (_known, new Dictionary<TreePath, State>(_known?.Count ?? 0), new List<ScopeItem>());
        await using var store = await open(cancellation);
        var now = time.GetUtcNow() - DateTimeOffset.UnixEpoch;
        await foreach (var entry in store.ListAsync(ListRequest.Everything, cancellation))
        {
            // What lies below a directory that cannot be listed is unknown, not gone.
            if (entry.Unlisted is not null && before is not null) return Scope.Of(changed);
            var state = new State(entry.Kind, entry.Size, entry.IsDirectory ? 0 : entry.Mtime, entry.IsDirectory ? 0 : entry.Ctime, entry.Inode, entry.Mode);
            // Written just now: the next listing reports it once more.
            found[entry.Path] = entry.IsFile && (now - TimeSpan.FromTicks(entry.Mtime / TimeSpan.NanosecondsPerTick)).Duration() < Recent ? state with { Mtime = JustWritten } : state;
            if (before is not null && !(before.Remove(entry.Path, out var old) && old == state)) changed.Add(new ScopeItem(entry.Path, false));
        }
        if (before is not null) changed.AddRange(before.Select(gone => new ScopeItem(gone.Key, gone.Value.Kind == EntryKind.Directory)));
        _known = found;
        return Scope.Of(changed);
    }

    private readonly record struct State(EntryKind Kind, long Size, long Mtime, long Ctime, ulong Inode, int Mode);
}
