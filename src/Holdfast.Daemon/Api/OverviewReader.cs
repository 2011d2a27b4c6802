using System.Text.Json;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Api;

/// <summary>Reads how everything stands: once a second, however many ask, and once more after every change.</summary>
internal sealed class OverviewReader : IDisposable
{
    private static readonly TimeSpan RegistryPatience = TimeSpan.FromSeconds(2);
    private readonly Services _services;
    private readonly CachedValue<Read> _latest;
    private readonly CachedValue<AtRisk> _atRisk;
    private AtRisk _known = new(0);

    /// <summary>Reads of these parts.</summary>
    public OverviewReader(Services services)
    {
        _services = services;
        _latest = new CachedValue<Read>(ReadNowAsync, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5), services.Time);
        _atRisk = new CachedValue<AtRisk>(ReadRiskAsync, TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(1), services.Time);
    }

    /// <summary>How everything stands.</summary>
    public async ValueTask<Overview> ReadAsync(CancellationToken cancellation) => (await _latest.GetAsync(cancellation)).Overview;

    /// <summary>The same as JSON.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> JsonAsync(CancellationToken cancellation) => (await _latest.GetAsync(cancellation)).Json;

    /// <summary>Something was changed: what was read before is no answer any more.</summary>
    public void Forget() => _latest.Forget();

    /// <inheritdoc/>
    public void Dispose()
    {
        _latest.Dispose();
        _atRisk.Dispose();
    }

    private async Task<Read> ReadNowAsync(CancellationToken cancellation)
    {
        var overview = await NowAsync(cancellation);
        return new Read(overview, JsonSerializer.SerializeToUtf8Bytes(overview, ApiOptions.TypeOf<Overview>()));
    }

    private async Task<Overview> NowAsync(CancellationToken cancellation)
    {
        var snapshot = await _services.Status.ReadAsync(_services.Gate.Daemon, _services.IsStateHeld, cancellation);
        var sums = await _services.State.Views.SumAsync(cancellation);
        var now = _services.Time.GetUtcNow();
        var row = snapshot.Row;
        return new Overview(row)
        {
            Runs = [.. snapshot.Runs.Select(Rows.Of)],
            State = StateOf(row.Jobs.Where(job => _services.Config.FindJob(job.Name) is { CopiesFiles: true }).Select(job => job.Held).ToArray()),
            Reasons = snapshot.Reasons,
            Headlines = snapshot.Headlines,
            UptimeSeconds = row.DaemonSince is { } since ? (long)(now - since).TotalSeconds : 0,
            JobsInOrder = row.Jobs.Count(job => job.Health == StatusSummary.Healthy),
            Totals = new RunTotals { Runs = sums.Runs, RunsFailed = sums.Failures, FilesSynced = sums.Files, FilesFailed = sums.FilesFailed, Bytes = sums.Bytes },
            DataAtRiskBytes = (await _atRisk.GetAsync(cancellation)).Bytes + snapshot.Jobs.Sum(job => job.UnsavedBytes)
                + await _services.Unprotected.ReadBytesAsync(_services.State, now, cancellation),
        };
    }

    // A database that does not answer must not delay all that does not need it. What is at risk is then still what was.
    private async Task<AtRisk> ReadRiskAsync(CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(RegistryPatience, _services.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try { return _known = new AtRisk(await _services.Cluster.SumAtRiskAsync(both.Token)); }
        catch (Exception e) when (e is RegistryException || (e is OperationCanceledException && !cancellation.IsCancellationRequested)) { return _known; }
    }

    /// <summary>The state of all jobs together, from what holds each of them.</summary>
    public static string StateOf(string?[] held) =>
        held.Length == 0 || Array.Exists(held, one => one is null) ? "running" : Array.TrueForAll(held, one => one == "stopped") ? "stopped" : "paused";

    /// <param name="Bytes">Bytes that have fewer copies than configured.</param>
    private sealed record AtRisk(long Bytes);

    private sealed record Read(Overview Overview, byte[] Json);
}
