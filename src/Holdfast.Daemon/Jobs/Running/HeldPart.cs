using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// A part of a job that this machine does. The lease is renewed while the run lasts. If that fails, nothing is changed any more well before another machine may take the part;
/// that is judged by a clock which also runs while the machine sleeps, directly before each change.
/// </summary>
internal sealed class HeldPart : IAsyncDisposable
{
    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(5);
    private readonly DividedJob _job;
    private readonly IPartLeases _leases;
    private readonly TimeProvider _time;
    private readonly TimeProvider _clock;
    private readonly CancellationTokenSource _stop;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _renewing;
    private long _ends;

    /// <summary>Begins to renew a lease.</summary>
    /// <param name="job">The job.</param>
    /// <param name="lease">The lease.</param>
    /// <param name="asked">When it was asked for, by <paramref name="clock"/>.</param>
    /// <param name="leases">Renews it.</param>
    /// <param name="time">Waits between renewals.</param>
    /// <param name="clock">Measures how long it lasts.</param>
    /// <param name="cancellation">Ends the run.</param>
    public HeldPart(DividedJob job, PartLease lease, long asked, IPartLeases leases, TimeProvider time, TimeProvider clock, CancellationToken cancellation)
    {
        (_job, Lease, _leases, _time, _clock) = (job, lease, leases, time, clock);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Extend(asked, lease.Lasts);
        _renewing = RenewAsync();
    }

    /// <summary>The job.</summary>
    public DividedJob Job => _job;

    /// <summary>The lease.</summary>
    public PartLease Lease { get; }

    /// <summary>Cancelled when the run is to end, or the lease has ended.</summary>
    public CancellationToken Cancellation => _stop.Token;

    /// <summary>Whether files of the part may be changed now.</summary>
    public bool MayChange => _clock.GetTimestamp() < Volatile.Read(ref _ends);

    /// <summary>Whether the lease ended before the run did.</summary>
    public bool IsLost => !MayChange;

    /// <summary>The progress of the run, which is reported.</summary>
    public RunProgress? Progress { get; set; }

    /// <summary>Gives the part back.</summary>
    public async Task EndAsync(PartReport report, CancellationToken cancellation)
    {
        await StopAsync();
        // The lease ends by itself.
        try { await _leases.ReportAsync(report with { Job = _job, Part = Lease.Part, Number = Lease.Number, IsOver = true }, cancellation); }
        catch (RegistryException) { }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Volatile.Write(ref _ends, long.MinValue);
        _end.Dispose();
        _stop.Dispose();
    }

    private async Task StopAsync()
    {
        await _end.CancelAsync();
        await _renewing;
    }

    private void Extend(long asked, TimeSpan lasts) => Volatile.Write(ref _ends, asked + (long)(lasts.TotalSeconds * _clock.TimestampFrequency));

    private async Task RenewAsync()
    {
        try
        {
            await Task.Delay(RenewEvery, _time, _end.Token);
            await PeriodicTask.PollAsync(RenewEvery, _time, async () =>
            {
                var asked = _clock.GetTimestamp();
                if (asked >= Volatile.Read(ref _ends)) return true;
                try
                {
                    if (await _leases.ReportAsync(new PartReport("", _job, Lease.Part, Lease.Number) { Text = Describe() }, _end.Token) is not { } renewed) return true;
                    Extend(asked, renewed.Lasts);
                }
                // The coordinator may be back before the lease ends.
                catch (RegistryException) { }
                return false;
            }, _end.Token);
            Volatile.Write(ref _ends, long.MinValue);
            await _stop.CancelAsync();
        }
        catch (OperationCanceledException) when (_end.IsCancellationRequested) { }
    }

    private string Describe() => Progress is not { } progress ? "" : progress.Phase == "transfer"
        ? $"{HumanFormat.Of(progress.Done, "operation")}, {HumanFormat.Bytes(progress.Bytes)}" : $"{progress.Phase}, {HumanFormat.Of(progress.Entries, "entry", "entries")}";
}
