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

    private readonly CancellationTokenSource _end;
    private readonly Task _counting;

    private SourceTotal(RunRequest request, IStore source, TimeProvider time, CancellationToken cancellation)
    {
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var delay = Task.Delay(Delay, time, _end.Token);
        _counting = Task.Run(() => CountAsync(request, source, delay, _end.Token), CancellationToken.None);
    }

    /// <summary>Begins to count; null if there is no source.</summary>
    public static SourceTotal? Start(RunRequest request, TimeProvider time, CancellationToken cancellation) =>
        request.Source is { } source ? new SourceTotal(request, source, time, cancellation) : null;

    /// <summary>Ends the count.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _counting;
        _end.Dispose();
    }

    private static async Task CountAsync(RunRequest request, IStore source, Task delay, CancellationToken cancellation)
    {
        var (entries, bytes, isKnown) = (0L, 0L, true);
        try
        {
            await delay;
            await foreach (var entry in source.ListAsync(new ListRequest(request.Scope, request.Filters), cancellation))
            {
                entries++;
                if (entry.IsFile) bytes += entry.Size;
                isKnown &= !entry.IsSizeUnknown;
            }
        }
        catch (OperationCanceledException) { return; }
        // The run lists the same directories, and reports what it cannot list.
        catch (StoreException) { return; }
        (request.Progress.TotalOperations, request.Progress.TotalBytes) = (entries, isKnown ? bytes : 0);
    }
}
