using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>
/// Opens a store on another machine. An attempt on a host that has vanished takes minutes, and copies must not wait for it: they hold slots that
/// other hosts need.
/// </summary>
/// <param name="store">Name of the store.</param>
/// <param name="open">Opens it.</param>
/// <param name="time">The clock.</param>
internal sealed class HostOpener(string store, Func<CancellationToken, ValueTask<IStore>> open, TimeProvider time)
{
    /// <summary>How long a host may be silent before callers in a hurry give up.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long they wait for a host that was silent before.</summary>
    internal static readonly TimeSpan Glance = TimeSpan.FromSeconds(1);

    /// <summary>How long a host may be silent before that is reported: longer than a slow login.</summary>
    internal static readonly TimeSpan Overdue = TimeSpan.FromSeconds(20);

    private const string NoAnswer = "the host does not answer";
    private readonly Lock _gate = new();
    private int _attempts;
    private long? _silentSince;
    private string? _cause;
    private volatile StoreException? _failure;

    /// <summary>Why an attempt is overdue; null if none is.</summary>
    public string? Problem
    {
        get { lock (_gate) return _attempts > 0 && _silentSince is { } since && time.GetElapsedTime(since) >= Overdue ? _cause ?? NoAnswer : null; }
    }

    /// <summary>Whether an attempt has succeeded.</summary>
    public bool WasOpened { get; private set; }

    /// <summary>Whether the host has said that the directory does not exist.</summary>
    public bool WasMissing { get; private set; }

    /// <summary>Whether the host does not answer. One that refuses the login, or lacks the directory, is there.</summary>
    public bool IsUnreachable => Problem is not null || _failure is { Fault: StoreFault.Unavailable, IsMissing: false, IsPermanent: false };

    /// <summary>Opens the store, however long that takes.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public async ValueTask<IStore> OpenAsync(CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        string? silence = null;
        lock (_gate) (_attempts, _silentSince) = (_attempts + 1, _silentSince ?? began);
        try
        {
            var opened = await open(cancellation);
            (_failure, WasOpened) = (null, true);
            return opened;
        }
        catch (StoreException failure)
        {
            _failure = failure;
            WasMissing |= failure.IsMissing;
            if (time.GetElapsedTime(began) > Glance) silence = failure.Cause;
            throw;
        }
        finally
        {
            lock (_gate) (_attempts, _silentSince, _cause) = (_attempts - 1, silence is null ? null : _silentSince, silence);
        }
    }

    /// <summary>Opens the store if the host answers soon. Otherwise the attempt continues in the background, and a later call reuses its connection.</summary>
    /// <exception cref="StoreException">It is not there, cannot be opened, or its host does not answer.</exception>
    public async ValueTask<IStore> OpenSoonAsync(CancellationToken cancellation)
    {
        TimeSpan left;
        lock (_gate)
        {
            left = _silentSince is { } since ? Patience - time.GetElapsedTime(since) : Patience;
            if (left <= TimeSpan.Zero && _attempts > 0) throw Silent();
        }
        var opening = OpenAsync(cancellation).AsTask();
        await ((Task)opening).WaitAsync(left > Glance ? left : Glance, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (opening.IsCompleted) return await opening;
        _ = CloseAsync(opening);
        throw Silent();
    }

    private StoreException Silent() => new(store, TreePath.Root, StoreFault.Unavailable, _cause ?? NoAnswer);

    // The next call reports why it failed.
    private static async Task CloseAsync(Task<IStore> opening)
    {
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (opening.IsCompletedSuccessfully) await (await opening).DisposeAsync();
    }
}
