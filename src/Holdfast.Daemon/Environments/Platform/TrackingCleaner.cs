using System.Text.Json;
using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>What was removed from a tracking file, and how.</summary>
/// <param name="Findings">The findings that are settled by it.</param>
/// <param name="Removed">The entries.</param>
/// <param name="Backup">The backup of the file; null when nothing was changed.</param>
internal sealed record TrackingCleanup(IReadOnlyList<Finding> Findings, IReadOnlySet<TrackedEntry> Removed, string? Backup);

/// <summary>
/// Removes wrong entries from a platform's tracking file. The backend reads the file only when it starts, and writes it from memory, so it is stopped meanwhile.
/// </summary>
/// <param name="config">The configuration.</param>
/// <param name="reader">Reads the tracking file.</param>
/// <param name="containers">Stops and starts the backend.</param>
/// <param name="guard">Starts a process that starts the backend should this one be killed; null for none.</param>
/// <param name="time">The clock.</param>
internal sealed class TrackingCleaner(HoldfastConfig config, TrackingReader reader, IContainerSwitch containers, Func<IDisposable>? guard, TimeProvider time)
{
    /// <summary>Removes the entries.</summary>
    /// <param name="isDry">Whether to report them without removing them.</param>
    /// <param name="report">Receives a line for each step.</param>
    /// <param name="cancellation">Gives up; the backend is started again all the same.</param>
    /// <exception cref="EnvironmentException">Containers could not be listed, or the backend not stopped or started.</exception>
    /// <exception cref="IOException">The file could not be read or written.</exception>
    public async Task<TrackingCleanup> RunAsync(bool isDry, Func<string, ValueTask> report, CancellationToken cancellation)
    {
        var (file, tracking) = await reader.ReadFileAsync(cancellation);
        var review = await reader.ReviewAsync(tracking, cancellation);
        if (isDry || review.Stale.Count == 0) return new TrackingCleanup(review.Cleanable, review.Stale, null);
        var backup = file.Backup(TimeZoneInfo.ConvertTime(time.GetUtcNow(), config.TimeZone));
        await report($"Backed up {reader.Path} to {backup}");
        if (!review.IsBackendRunning)
        {
            Edit(file, file.Content.Span, review.Stale);
            return new TrackingCleanup(review.Cleanable, review.Stale, backup);
        }
        await report($"Stopping {config.Platform.Backend}");
        await using (await StoppedContainer.StopAsync(containers, config.Platform.Backend, config.StateDirectory, guard, time, cancellation))
        {
            // The backend may have written once more before it ended, and may have been killed while it did.
            var now = ExternalFile.Read(reader.Path);
            var isComplete = IsComplete(now);
            if (isComplete) review = await reader.ReviewAsync(TrackingFile.Parse(reader.Path, now.Content), cancellation);
            Edit(now, (isComplete ? now : file).Content.Span, review.Stale);
        }
        await report($"Started {config.Platform.Backend}");
        return new TrackingCleanup(review.Cleanable, review.Stale, backup);
    }

    private bool IsComplete(ExternalFile file)
    {
        try { return TrackingFile.Parse(reader.Path, file.Content) is not null; }
        catch (EnvironmentException) { return false; }
    }

    private static void Edit(ExternalFile file, ReadOnlySpan<byte> content, IReadOnlySet<TrackedEntry> stale)
    {
        try { file.Replace(TrackingEditor.Remove(content, stale)); }
        catch (JsonException e) { throw new IOException($"{file.Path}: {e.Message}", e); }
    }
}
