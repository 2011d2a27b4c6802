using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>The source of a job while several destinations read it together. It is opened once, and closed after the last of them.</summary>
internal sealed class SharedSource(JobConfig job, int parties, RunServices services) : IAsyncDisposable
{
    private const long Room = 64 << 20;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    // What was true of the source when it was opened may no longer be true for a run that starts later.
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(2);
    private readonly SharedReads _reads = new(parties, Room, Patience, services.Time);
    private readonly SemaphoreSlim _opening = new(1, 1);
    private IStore? _store;
    private StoresBefore? _before;
    private long? _opened;
    private int _taken;
    private int _left = parties;

    /// <summary>The hooks that prepare it.</summary>
    public SharedHooks Hooks { get; } = new();

    /// <summary>The share of one destination. Each destination must take and dispose one.</summary>
    public SourceShare Take() => new(this, Interlocked.Increment(ref _taken) - 1);

    /// <summary>Opens the source for one destination.</summary>
    /// <returns>Null when the destination must open it alone, which also reports errors.</returns>
    internal async ValueTask<(IStore Store, StoresBefore Before)?> OpenAsync(int party, CancellationToken cancellation)
    {
        await _opening.WaitAsync(cancellation);
        try
        {
            if (_opened is null)
            {
                _opened = services.Time.GetTimestamp();
                _before = await StoresBefore.ReadAsync(services.State.Stores, cancellation);
                _store = await services.Stores.OpenSourceAsync(job.From!, job, cancellation);
            }
            if (_store is null || services.Time.GetElapsedTime(_opened.Value) > MaxAge) return null;
            return (new SharedStore(_store, _reads, party), _before!);
        }
        catch (StoreException) { return null; }
        finally { _opening.Release(); }
    }

    /// <summary>Called when a destination no longer reads.</summary>
    internal async ValueTask LeaveAsync(int party)
    {
        _reads.Leave(party);
        if (Interlocked.Decrement(ref _left) == 0) await DisposeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _reads.DisposeAsync();
        if (_store is not null) await _store.DisposeAsync();
        _opening.Dispose();
    }
}

/// <summary>What one destination has of a shared source.</summary>
internal sealed class SourceShare(SharedSource source, int party) : IAsyncDisposable
{
    private int _disposed;

    /// <summary>The hooks that prepare the source.</summary>
    public SharedHooks Hooks => source.Hooks;

    /// <summary>Opens the source; null when it must be opened for this destination alone.</summary>
    public ValueTask<(IStore Store, StoresBefore Before)?> OpenAsync(CancellationToken cancellation) => source.OpenAsync(party, cancellation);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _disposed, 1) == 0 ? source.LeaveAsync(party) : ValueTask.CompletedTask;
}
