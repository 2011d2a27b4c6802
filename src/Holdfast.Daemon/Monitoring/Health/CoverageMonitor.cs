using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Keeps the problem of data without a backup current, and knows the size of that data.</summary>
internal sealed class CoverageMonitor
{
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan SizeAge = TimeSpan.FromDays(1);
    private static readonly HealthCheck Check = Doctor.Checks.Single(check => check.Code == ProblemCodes.Unprotected);
    private volatile Dictionary<string, (long Bytes, DateTimeOffset At)> _sizes = [];

    /// <summary>The size of what has no backup; 0 once the problem is acknowledged.</summary>
    public async ValueTask<long> ReadBytesAsync(IStateDb state, DateTimeOffset now, CancellationToken cancellation) =>
        _sizes is { Count: > 0 } sizes
        && (await state.Findings.ListAsync(new() { Job = Check.Owner }, 1, cancellation)).Any(one => one.IsActive(now))
            ? sizes.Values.Sum(size => size.Bytes)
            : 0;

    /// <param name="context">What the check examines.</param>
    /// <param name="open">Opens a directory for reading.</param>
    /// <param name="cancellation">Ends it.</param>
    public Task RunAsync(HealthContext context, Func<string, ValueTask<IStore>> open, CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, context.Time, () => UpdateAsync(context, open, cancellation), cancellation);

    private static async Task<long> MeasureAsync(
        string path,
        Func<string, ValueTask<IStore>> open,
        CancellationToken cancellation
    )
    {
        var bytes = 0L;
        try
        {
            await using var store = await open(path);
            await foreach (var entry in store.ListAsync(new ListRequest(Scope.All, FilterSet.Empty), cancellation))
                bytes += entry.IsFile ? entry.Size : 0;
        }
        catch (StoreException)
        {
            // The problem names the directory, whether or not its size is known.
        }
        return bytes;
    }

    private async Task UpdateAsync(
        HealthContext context,
        Func<string, ValueTask<IStore>> open,
        CancellationToken cancellation
    )
    {
        var search = context.FindUnprotected!(cancellation);
        var report = await Check.RunAsync(context with { FindUnprotected = _ => search }, cancellation);
        await new CheckResults(context).WriteAsync(Check, report, cancellation);
        // While the runtime does not answer, what was at risk still is.
        if (!search.IsCompletedSuccessfully)
            return;
        var (sizes, now) = (new Dictionary<string, (long Bytes, DateTimeOffset At)>(), context.Time.GetUtcNow());
        foreach (var path in (await search).SelectMany(data => data.Paths).Distinct())
            sizes[path] =
                _sizes.TryGetValue(path, out var known) && now - known.At < SizeAge
                    ? known
                    : (await MeasureAsync(path, open, cancellation), now);
        _sizes = sizes;
    }
}
