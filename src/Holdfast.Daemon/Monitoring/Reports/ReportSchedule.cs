using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring.Reports;

/// <summary>
/// Writes the daily report at six in the morning of the configured zone. When the daemon starts later in the day and there
/// is none of that day yet, it is written at once; days on which nothing ran are not made up for.
/// </summary>
/// <param name="writer">Writes it.</param>
/// <param name="zone">The zone whose mornings are meant.</param>
/// <param name="log">Gets what was written, and what could not be.</param>
/// <param name="time">The clock.</param>
internal sealed class ReportSchedule(ReportWriter writer, TimeZoneInfo zone, ILog log, TimeProvider time)
{
    private static readonly CronExpression Morning = CronExpression.Parse("0 6 * * *");

    // The clock may be set while it waits: at least this often it is looked at again.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(15);

    /// <summary>Writes reports until it is cancelled. A report that cannot be written is logged, and tried again the next day.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        var due = TimeZoneInfo.ConvertTime(now, zone).Hour >= 6 && !writer.HasDaily ? now : Next(now);
        await PeriodicTask.RunAsync(time, async () =>
        {
            now = time.GetUtcNow();
            if (now >= due)
            {
                await WriteAsync(cancellation);
                due = Next(now);
                return TimeSpan.Zero;
            }
            // A clock that was set back does not put the report off until it has caught up.
            if (Next(now) is var next && next < due) due = next;
            return due - now < LongestWait ? due - now : LongestWait;
        }, cancellation);
    }

    private DateTimeOffset Next(DateTimeOffset after) => Morning.Next(after, zone) ?? DateTimeOffset.MaxValue;

    private async Task WriteAsync(CancellationToken cancellation)
    {
        try { log.Info("reports", "wrote the daily report", ("file", (await writer.WriteDailyAsync(cancellation)).File)); }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { log.Write(LogLevel.Error, "reports", "could not write the daily report", ("error", e.Message)); }
    }
}
