using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs;

/// <summary>
/// Deletes old data once a day: details of runs whose trash is gone, events, entries of the audit log, log files, and file lists of Drives
/// that are no longer configured.
/// </summary>
internal sealed class Housekeeping(HoldfastConfig config, IStateDb state, FileSink? logFile, SyncStateExport? records, ILog log, TimeProvider time)
{
    private static readonly TimeSpan Every = TimeSpan.FromDays(1);
    private static readonly TimeSpan WatchedDetails = TimeSpan.FromDays(1);

    // Charts show the last week.
    private static readonly TimeSpan WatchedRuns = TimeSpan.FromDays(8);

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => PeriodicTask.RunAsync(Every, time, async () =>
    {
        var now = await NowAsync(cancellation);
        var dropped = await state.Runs.PruneAsync(now - config.LogKeep, cancellation);
        dropped += await state.Runs.PruneWatchedAsync(now - WatchedDetails, now - WatchedRuns, cancellation);
        if (dropped > 0) log.Info("daemon", "deleted the details of old runs", ("runs", dropped));
        var past = await state.Events.PruneAsync(now - config.LogKeep, cancellation);
        if (past > 0) log.Info("daemon", "deleted old events", ("events", past));
        var audited = await state.Access.PruneAuditAsync(now - config.Server.AuditKeep, config.Server.AuditMost, cancellation);
        if (audited > 0) log.Info("daemon", "deleted old entries of the audit log", ("entries", audited));
        foreach (var file in logFile?.Sweep() ?? []) log.Info("daemon", "deleted an old log file", ("file", file));
        ForgetLists();
        if (records is not null && config.Jobs.Any(job => job.KindInfo.KeepsVersions))
        {
            await records.PruneAsync(now - config.LogKeep, cancellation);
            foreach (var job in config.Jobs.Where(job => SyncStateExport.Covers(config, job))) await records.RefreshAsync(job, cancellation);
        }
    }, cancellation);

    // The deleted records have clock times only. If the clock was set ahead, their age is counted from the oldest run that is kept,
    // so that a wrong clock does not delete everything.
    private async Task<DateTimeOffset> NowAsync(CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        var passed = await state.Runs.TimeAsync(now, cancellation);
        var first = await state.Runs.FirstSinceAsync(passed.Seconds - (long)config.LogKeep.TotalSeconds, cancellation);
        return first is { } oldest && oldest + config.LogKeep < now ? oldest + config.LogKeep : now;
    }

    // A list that cannot be deleted does no harm.
    private void ForgetLists()
    {
        try
        {
            foreach (var store in new StaleDriveLists(config).Remove()) log.Info("daemon", "removed the file list of a Drive that is no longer configured", ("store", store));
            new StaleBlockLists(config, time).Remove();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.Warn("daemon", "lists of files that are no longer needed could not be removed", ("error", e.Message));
        }
    }
}
