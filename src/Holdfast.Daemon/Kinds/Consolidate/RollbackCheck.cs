using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.State.Registry;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>
/// Finds out whether this machine was rolled back, as from a snapshot of its disk. Its state and its merged databases
/// then agree, but holders have states of them from a time in which, by that state, no daemon ran.
/// All these times are of this machine's clock.
/// </summary>
internal sealed class RollbackCheck
{
    // File times lag behind the clock.
    private static readonly TimeSpan Coarse = TimeSpan.FromSeconds(1);

    // A power cut can take the last writes of the registry.
    private static readonly TimeSpan Unflushed = TimeSpan.FromMinutes(1);

    // Otherwise it lacks only what a daemon did just before it was killed.
    private static readonly TimeSpan Unreported = TimeSpan.FromSeconds(3);

    // For so long after the start, holders that are away are asked again.
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1);
    private readonly TimeProvider _time;
    private readonly DateTime _started;
    private readonly DateTime _lastRan;
    private readonly Dictionary<string, DateTime[]> _written;
    private readonly TimeSpan _doubt;
    private bool _isDone;

    private RollbackCheck(DateTime lastRan, string directory, JobConfig job, TimeProvider time)
    {
        (_lastRan, _time, _started) = (lastRan, time, time.GetUtcNow().UtcDateTime - Coarse);
        // Timestamps count from the start of the system.
        _doubt = _started - time.GetElapsedTime(0) < lastRan ? Unreported : Unflushed;
        var files = new DirectoryInfo(directory).EnumerateFiles("*", new EnumerationOptions());
        _written = files
            .Where(file => MergeRecord.RuleOf(job).Into.Matches(file.Name))
            .ToDictionary(file => file.Name, file => TimesOf(file.FullName), StringComparer.Ordinal);
    }

    /// <summary>The last time of which this machine knows, in nanoseconds since 1970.</summary>
    public long LastRan => (_lastRan - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>Notes the times of the files, before this process writes or serves one.</summary>
    /// <returns>Null if the job has no merged databases with copies.</returns>
    public static RollbackCheck? Begin(HoldfastConfig config, JobConfig job, TimeProvider time)
    {
        var registry = Path.Combine(config.StateDirectory, Registry.FileName);
        return
            job.Kind == JobKind.Consolidate
            && File.Exists(registry)
            && MergeRecord.Exists(config, job)
            && SharedData.MergedTreeOf(config, job) is not null
            && SharedData.MergedStoreOf(config, job) is { Path: { } directory }
            && Directory.Exists(directory)
            ? new RollbackCheck(TimesOf(registry).Max(), directory, job, time)
            : null;
    }

    /// <summary>Whether holders have to be asked.</summary>
    public bool IsDue => !_isDone && _written.Count > 0;

    /// <summary>Notes that they were asked, and whether one that may know more was away.</summary>
    public void End(bool isOpen) => _isDone = !isOpen || _time.GetUtcNow().UtcDateTime - _started > Patience;

    /// <summary>Whether this machine has lost a state of a file, with this modification time.</summary>
    public bool IsLost(string name, long modified) =>
        IsLost(name, DateTime.UnixEpoch.AddTicks(modified / TimeSpan.NanosecondsPerTick));

    // The state that the files had at the start may have been copied since.
    private bool IsLost(string name, DateTime written) =>
        written > _lastRan
        && written < _started
        && _written.TryGetValue(name, out var own)
        && !own.Contains(written)
        && (written > own.Max() || written > _lastRan + _doubt);

    private static DateTime[] TimesOf(string database) =>
        [.. ((string[])["", "-wal", "-journal"]).Select(suffix => File.GetLastWriteTimeUtc(database + suffix))];
}
