using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Api;

/// <summary>
/// Records that the state lacks, read from catalogs: those of parts that other nodes did, or all of them on a new machine.
/// Reading can take minutes, so they are cached while in use, and refreshed in the background when the catalogs grow.
/// </summary>
internal sealed class SharedRecords(Services services) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Fresh = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Unused = TimeSpan.FromMinutes(10);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Opens the records of a store and its copies, which the caller disposes. The first request waits until they are read, but not for long: then it gets what this node knows itself.</summary>
    public async ValueTask<Lease> OpenAsync(string store, CancellationToken cancellation)
    {
        if (!services.IsDivided(store) && await services.State.Versions.CopiesAsync(store, cancellation) is [_, ..]) return new Lease(services.State, null);
        while (true)
        {
            Task<Reading> latest;
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_stop.IsCancellationRequested, this);
                if (!_entries.TryGetValue(store, out var entry)) _entries[store] = entry = new Entry(services.Time.CreateTimer(_ => Forget(store), null, Unused, Timeout.InfiniteTimeSpan)) { Latest = ReadAsync(store) };
                else if (entry.Latest.IsFaulted || entry.Latest.IsCanceled) entry.Latest = ReadAsync(store);
                else if (entry.Latest.IsCompleted && entry.Renewal.IsCompleted && services.Time.GetElapsedTime(entry.Latest.Result.Checked) > Fresh) entry.Renewal = Task.Run(() => RenewAsync(store, entry), CancellationToken.None);
                entry.Timer.Change(Unused, Timeout.InfiniteTimeSpan);
                latest = entry.Latest;
            }
            Reading reading;
            try { reading = await latest.WaitAsync(Patience, services.Time, cancellation); }
            // It goes on, for later requests. The store may also not answer at all.
            catch (TimeoutException) { return new Lease(services.State, null); }
            if (reading.TryUse()) return new Lease(reading.Records?.State ?? services.State, reading);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Entry[] entries;
        lock (_lock)
        {
            _stop.Cancel();
            entries = [.. _entries.Values];
            _entries.Clear();
        }
        foreach (var entry in entries) await EndAsync(entry);
    }

    private async Task<Reading> ReadAsync(string store)
    {
        await Task.Yield();
        var began = services.Time.GetTimestamp();
        return new Reading(await services.CatalogsOfAsync(store, _stop.Token), began);
    }

    private async Task RenewAsync(string store, Entry entry)
    {
        var known = await entry.Latest;
        var began = services.Time.GetTimestamp();
        try
        {
            if (known.Records is { } records && !await records.AreOutdatedAsync(services.OpenAsync, services.Time, _stop.Token))
            {
                known.Checked = began;
                return;
            }
            var next = await ReadAsync(store);
            lock (_lock) entry.Latest = Task.FromResult(next);
            await known.LeaveAsync();
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested) { }
        // What was read before is still of use; the next request tries again.
        catch (Exception e) when (e is StoreException or IOException) { services.Log.Warn("api", "records of other nodes cannot be read", ("store", store), ("error", e.Message)); }
    }

    private void Forget(string store)
    {
        Entry? entry;
        lock (_lock) _entries.Remove(store, out entry);
        if (entry is not null) _ = Task.Run(() => EndAsync(entry));
    }

    private static async Task EndAsync(Entry entry)
    {
        await entry.Timer.DisposeAsync();
        await entry.Renewal;
        // Whoever asked for it was told why it could not be read.
        await entry.Latest.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        if (entry.Latest.IsCompletedSuccessfully) await (await entry.Latest).LeaveAsync();
    }

    /// <summary>Records for one request.</summary>
    /// <param name="state">The records.</param>
    /// <param name="reading">What was read from the store; null if this node has all records itself.</param>
    internal sealed class Lease(IStateDb state, Reading? reading) : IAsyncDisposable
    {
        /// <summary>The records, as a state of their own or that of this node.</summary>
        public IStateDb State => state;

        /// <summary>What was read from stores; null if this node has all records itself.</summary>
        public CatalogRecords? Records => reading?.Records;

        /// <inheritdoc/>
        public ValueTask DisposeAsync() => reading?.LeaveAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>What was read at one time. It is deleted when nobody uses it any more.</summary>
    internal sealed class Reading(CatalogRecords? records, long began)
    {
        private int _users = 1;
        private long _checked = began;

        public CatalogRecords? Records => records;

        public long Checked
        {
            get => Volatile.Read(ref _checked);
            set => Volatile.Write(ref _checked, value);
        }

        public bool TryUse()
        {
            for (var users = Volatile.Read(ref _users); users > 0; users = Volatile.Read(ref _users))
                if (Interlocked.CompareExchange(ref _users, users + 1, users) == users) return true;
            return false;
        }

        public ValueTask LeaveAsync() => Interlocked.Decrement(ref _users) == 0 && records is not null ? records.DisposeAsync() : ValueTask.CompletedTask;
    }

    private sealed class Entry(ITimer timer)
    {
        public ITimer Timer => timer;

        public required Task<Reading> Latest { get; set; }

        public Task Renewal { get; set; } = Task.CompletedTask;
    }
}
