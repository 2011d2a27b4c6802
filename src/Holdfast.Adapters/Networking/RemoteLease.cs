using System.Collections.Concurrent;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Networking;

/// <summary>How one kind of server keeps a lock. What is written says until when the lock is valid (<see cref="RemoteLease.Until"/>).</summary>
internal interface IRemoteLock
{
    /// <summary>Writes the lock; false when another process holds it.</summary>
    Task<bool> TryTakeAsync(CancellationToken cancellation);

    /// <summary>Writes the lock again; false when another process has it by now.</summary>
    Task<bool> RenewAsync(CancellationToken cancellation);

    /// <summary>Deletes the lock.</summary>
    Task ReleaseAsync();
}

/// <summary>
/// A lock on a server that is held and renewed. When it could not be renewed in time, by our own clock and before others may take it, it is lost for good,
/// even if the server would accept further writes. No server can refuse the late writes of a process that was frozen in the middle of a request:
/// a request already sent may still arrive.
/// </summary>
internal sealed class RemoteLease : IAsyncDisposable
{
    private const string Expired = "the lock of the store could not be renewed in time, so another run may have started";

    // The lock on the server cannot tell this process from an earlier one of the same name.
    private static readonly ConcurrentDictionary<string, bool> HeldHere = new(StringComparer.Ordinal);

    private readonly string _store;
    private readonly string _place;
    private readonly TimeProvider _time;
    private readonly TimeSpan _length;
    private readonly CancellationTokenSource _stop = new();
    private readonly IRemoteLock _lock;
    private Task _renewing = Task.CompletedTask;
    private long _renewedAt;
    private volatile string? _lost;
    private bool _isReleased;

    private RemoteLease(string store, string place, TimeProvider time, TimeSpan length, Func<RemoteLease, IRemoteLock> make)
    {
        (_store, _place, _time, _length, _renewedAt) = (store, place, time, length, time.GetTimestamp());
        _lock = make(this);
    }

    /// <summary>Until when a lock that is written now is valid.</summary>
    public DateTimeOffset Until => _time.GetUtcNow() + _length;

    // A fifth of the time is a reserve for requests already sent, and for clocks that differ.
    private bool HasExpired => _time.GetElapsedTime(Interlocked.Read(ref _renewedAt)) > _length * 0.8;

    /// <summary>Takes a lock and keeps it renewed; null when it is held, by this process or another one.</summary>
    /// <param name="store">Name of the store, for errors.</param>
    /// <param name="place">Identifies the lock among all locks of this process.</param>
    /// <param name="time">The clock.</param>
    /// <param name="length">How long the lock is valid without being renewed.</param>
    /// <param name="make">Creates what writes the lock.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async ValueTask<RemoteLease?> TryTakeAsync(string store, string place, TimeProvider time, TimeSpan length, Func<RemoteLease, IRemoteLock> make,
        CancellationToken cancellation)
    {
        if (!HeldHere.TryAdd(place, true)) return null;
        var lease = new RemoteLease(store, place, time, length, make);
        var isTaken = false;
        try
        {
            isTaken = await lease._lock.TryTakeAsync(cancellation);
            if (!isTaken) return null;
            lease._renewing = lease.RenewAsync();
            return lease;
        }
        finally
        {
            if (!isTaken) lease.Forget();
        }
    }

    /// <summary>Throws when the lock is lost.</summary>
    /// <param name="path">What was to be changed.</param>
    /// <exception cref="StoreException"><see cref="StoreFault.Unavailable"/>.</exception>
    public void Check(TreePath path)
    {
        if (!_isReleased && (_lost ?? (HasExpired ? Expired : null)) is { } why) throw new StoreException(_store, path, StoreFault.Unavailable, why);
    }

    /// <summary>Releases the lock, if it is still ours.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isReleased) return;
        _isReleased = true;
        await _stop.CancelAsync();
        await _renewing;
        if (_lost is null && !HasExpired)
        {
            try { await _lock.ReleaseAsync(); }
            catch (StoreException) { /* it expires by itself */ }
        }
        Forget();
    }

    private void Forget()
    {
        HeldHere.TryRemove(_place, out _);
        _stop.Dispose();
    }

    private async Task RenewAsync()
    {
        try
        {
            await Task.Delay(_length / 3, _time, _stop.Token);
            await PeriodicTask.PollAsync(_length / 3, _time, RenewOnceAsync, _stop.Token);
        }
        catch (OperationCanceledException) { /* released */ }
    }

    // Returns whether the lock is lost.
    private async Task<bool> RenewOnceAsync()
    {
        try
        {
            var asked = _time.GetTimestamp();
            if (HasExpired) _lost = Expired;
            else if (!await _lock.RenewAsync(_stop.Token)) _lost = "another run took over the lock of the store, because this one had not renewed it in time";
            // A process that was frozen in between may have overwritten another one's lock.
            else if (HasExpired) _lost = Expired;
            else Interlocked.Exchange(ref _renewedAt, asked);
        }
        catch (StoreException) { /* tried again until the lock expires */ }
        return _lost is not null;
    }
}
