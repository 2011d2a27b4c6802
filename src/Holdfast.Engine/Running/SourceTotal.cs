using Holdfast.Engine.Abstractions;

namespace Holdfast.Engine.Running;

/// <summary>
/// Counts the files of the source for a run that copies them while it lists them, so that its progress has a total. Short runs need none: counting begins after some
/// seconds. On a server this takes one more request for each directory, or for a thousand objects, and few compared with those that read the files.
/// </summary>
internal sealed class SourceTotal : IAsyncDisposable
{
    /// <summary>How long a run lasts before its source is counted.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    private const int AskedEvery = 1000;
    private readonly CancellationTokenSource _end;
    private readonly Task _counting;

    private SourceTotal(RunRequest request, TimeProvider time, CancellationToken cancellation)
    {
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var delay = Task.Delay(Delay, time, _end.Token);
        _counting = Task.Run(() => CountLaterAsync(request, delay, _end.Token), CancellationToken.None);
    }

    /// <summary>Begins to count; null if there is no source, or it is counted already.</summary>
    public static SourceTotal? Start(RunRequest request, TimeProvider time, CancellationToken cancellation) =>
        request is { Source: not null, Progress.TotalOperations: 0 } ? new SourceTotal(request, time, cancellation) : null;

    /// <summary>Counts the source now, and gives the progress of the run its totals.</summary>
    /// <param name="request">The run.</param>
    /// <param name="fits">Asked with the bytes without holes and the entries so far; false ends the count.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Whether all of the source fits.</returns>
    public static async Task<bool> CountAsync(RunRequest request, Func<long, long, bool> fits, CancellationToken cancellation)
    {
        var (entries, bytes, data, isKnown) = (0L, 0L, 0L, true);
        var listing = new ListRequest(request.Scope, request.Filters) { IsForTotals = true };
        await foreach (var entry in request.Source!.ListAsync(listing, cancellation))
        {
            bytes += entry.IsFile ? entry.Size : 0;
            data += entry.Data;
            isKnown &= !entry.IsSizeUnknown;
            if (++entries % AskedEvery == 0 && !fits(data, entries)) return false;
        }
        (request.Progress.TotalOperations, request.Progress.TotalBytes) = (entries, isKnown ? bytes : 0);
        return fits(data, entries);
    }

    /// <summary>Ends the count.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _counting;
        _end.Dispose();
    }

    private static async Task CountLaterAsync(RunRequest request, Task delay, CancellationToken cancellation)
    {
        try
        {
            await delay;
            await CountAsync(request, static (_, _) => true, cancellation);
        }
        catch (OperationCanceledException) { return; }
        // The run lists the same directories, and reports what it cannot list.
        catch (StoreException) { return; }
    }
}
