using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Cluster.Peers;

/// <summary>
/// Trees that other nodes read now. All requests of one reading use one store, so that a listing and the contents after it fit together; it is closed when
/// it was not used for a minute, when its node has begun another reading of the tree, or when too many are open and it has been idle for the longest time.
/// </summary>
internal sealed class OpenTrees : IAsyncDisposable
{
    private const int Maximum = 64;
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(1);
    // A node with two copies of a tree reads it twice at the same time.
    private static readonly TimeSpan Superseded = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(15);
    private readonly ISharedTrees _trees;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Dictionary<(string Caller, TreeId Tree, string Session), Slot> _slots = [];
    private readonly Lock _gate = new();

    /// <summary>Makes it.</summary>
    public OpenTrees(ISharedTrees trees, TimeProvider time)
    {
        (_trees, _time) = (trees, time);
        _timer = time.CreateTimer(_ => CloseIdle(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Opens a tree, or finds it open.</summary>
    /// <param name="caller">Id of the node that reads.</param>
    /// <param name="tree">The tree.</param>
    /// <param name="session">Names the reading.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreException">It cannot be opened.</exception>
    /// <exception cref="PeerRefusedException">This node does not have it, or too many are being read.</exception>
    public async ValueTask<Lease> OpenAsync(string caller, TreeId tree, string session, CancellationToken cancellation)
    {
        var key = (caller, tree, session);
        Slot? slot;
        lock (_gate)
        {
            if (!_slots.TryGetValue(key, out slot))
            {
                // Every copied change is a reading of its own, and none says that it has ended. That of a host holds a connection.
                foreach (var earlier in _slots.Where(one => (one.Key.Caller, one.Key.Tree) == (caller, tree) && IsUnused(one.Value, Superseded)).ToArray()) Close(earlier);
                if (_slots.Count >= Maximum && !CloseOldest()) throw new PeerRefusedException(429, "too many trees are being read from this node; try again later");
                var found = _trees.Find(tree) ?? throw new PeerRefusedException(404, $"this node does not have {tree.Share}");
                if (_slots.Count == 0) _timer.Change(Every, Every);
                _slots.Add(key, slot = new Slot(Task.Run(() => found.OpenAsync(CancellationToken.None).AsTask(), CancellationToken.None)));
            }
            slot.Users++;
        }
        var lease = new Lease(this, slot);
        try
        {
            lease.Store = await slot.Store.WaitAsync(cancellation);
            return lease;
        }
        catch (Exception e)
        {
            lease.Dispose();
            if (e is not OperationCanceledException) lock (_gate) _slots.Remove(key);
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        Slot[] all;
        lock (_gate)
        {
            all = [.. _slots.Values];
            _slots.Clear();
        }
        foreach (var slot in all) await slot.CloseAsync();
    }

    private bool IsUnused(Slot slot, TimeSpan duration) => slot.Users == 0 && _time.GetElapsedTime(slot.Used) >= duration;

    private bool CloseOldest()
    {
        var idle = _slots.Where(slot => slot.Value.Users == 0).ToArray();
        if (idle.Length > 0) Close(idle.MinBy(slot => slot.Value.Used));
        return idle.Length > 0;
    }

    private void Close(KeyValuePair<(string Caller, TreeId Tree, string Session), Slot> slot)
    {
        _slots.Remove(slot.Key);
        _ = slot.Value.CloseAsync();
    }

    private void CloseIdle()
    {
        lock (_gate)
        {
            foreach (var slot in _slots.Where(slot => IsUnused(slot.Value, Idle)).ToArray()) Close(slot);
            if (_slots.Count == 0) _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The use of an open tree by one request.</summary>
    internal sealed class Lease(OpenTrees trees, Slot slot) : IDisposable
    {
        private bool _isDisposed;

        /// <summary>The tree's store.</summary>
        public IStore Store { get; set; } = null!;

        /// <inheritdoc/>
        public void Dispose()
        {
            lock (trees._gate)
            {
                if (_isDisposed) return;
                _isDisposed = true;
                slot.Users--;
                slot.Used = trees._time.GetTimestamp();
            }
        }
    }

    /// <summary>An open tree.</summary>
    internal sealed class Slot(Task<IStore> store)
    {
        public Task<IStore> Store { get; } = store;

        public int Users { get; set; }

        public long Used { get; set; }

        public async Task CloseAsync()
        {
            await ((Task)Store).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            if (Store.IsCompletedSuccessfully) await (await Store).DisposeAsync();
        }
    }
}
