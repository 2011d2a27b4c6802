using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>A state of a file: the current one, or a version that is kept.</summary>
/// <param name="Span">From when to when it was in place.</param>
/// <param name="Size">Bytes.</param>
/// <param name="Mtime">Modification time, nanoseconds since 1970-01-01 UTC.</param>
public readonly record struct FileState(VersionSpan Span, long Size, long Mtime)
{
    /// <summary>Whether the file was deleted after this state, not replaced.</summary>
    public bool WasDeleted { get; init; }

    /// <summary>Bytes that removing it frees, where they are not <see cref="Size"/> because only changes are stored.</summary>
    public long? Stored { get; init; }

    /// <summary>Bytes that it takes.</summary>
    internal long Taken => Stored ?? Size;
}

/// <summary>
/// Decides which versions of files that change all the time are kept where the configuration has no rule of its own. Their
/// distance depends on what a version takes. Pure: the same states give the same answer.
/// </summary>
public static class VersionSpacing
{
    /// <summary>Smaller files keep each version.</summary>
    public const long SmallSize = 64 << 10;

    private const long BytesPerMinute = 10_000_000;
    private const int UnfinishedSeconds = 60;
    private const int MaxVersions = 500;
    private const long MaxBytes = 256_000_000;

    // More than days in a month: versions of a file that changes once a day are all kept, whatever its size.
    private const int AlwaysKept = 35;
    private const double EventWeight = 1000;
    private static readonly TimeSpan MinDistance = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxDistance = TimeSpan.FromDays(1);

    /// <summary>The time between two versions of a file that changes more often.</summary>
    public static TimeSpan DistanceOf(long size)
    {
        if (size < SmallSize) return TimeSpan.Zero;
        var distance = TimeSpan.FromMinutes((double)size / BytesPerMinute);
        return distance < MinDistance ? MinDistance : distance > MaxDistance ? MaxDistance : distance;
    }

    /// <summary>Whether a version is dispensable because the next change followed at once, and another version of nearly the same time is kept.</summary>
    /// <param name="version">The version.</param>
    /// <param name="next">The state that replaced it. It was replaced too, and is kept.</param>
    public static bool IsBetweenQuickChanges(FileState version, FileState next)
    {
        var distance = (long)DistanceOf(Math.Max(version.Taken, SmallSize)).TotalSeconds;
        if (!IsQuicklyFollowed(version, next, distance)) return false;
        if (IsBurst(version.Span.Until - version.Span.From, next.Span.Until - next.Span.From)) return false;
        // Fixed intervals: whether a version is the last one of its interval can be decided without the versions that were removed.
        return version.Span.Steady / distance == next.Span.Steady / distance;
    }

    /// <summary>Whether a database has freed so much of the bytes in use that its state before must stay.</summary>
    public static bool IsMassDeletion(long usedBefore, long usedAfter) => usedAfter < usedBefore - (usedBefore / 20);

    /// <summary>Whether a burst begins: after a pause of so many seconds, the second change soon follows the first.</summary>
    public static bool IsBurst(double pause, double gap) => pause >= MinDistance.TotalSeconds && gap * 10 <= pause;

    /// <summary>
    /// Whether a version may be an unfinished copy: it was replaced by a larger one within a minute. Its content decides.
    /// </summary>
    /// <param name="version">The only version of the file.</param>
    /// <param name="current">The state that replaced it.</param>
    public static bool MayBeUnfinished(FileState version, FileState current) =>
        current.Size > version.Size && IsQuicklyFollowed(version, current, UnfinishedSeconds);

    /// <summary>Whether a file has so many versions that <see cref="Thin"/> removes some.</summary>
    public static bool AreTooMany(IReadOnlyCollection<FileState> versions)
    {
        ArgumentNullException.ThrowIfNull(versions);
        return AreTooMany(versions.Count, versions.Sum(version => version.Taken));
    }

    /// <summary>Removes versions of a file that has too many of them: first those that are closest together for their age.</summary>
    /// <param name="versions">The versions, the oldest first.</param>
    /// <param name="now">The present moment, as <see cref="SteadyTime.Seconds"/>.</param>
    /// <returns>For each of them whether it is kept.</returns>
    public static IReadOnlyList<bool> Thin(IReadOnlyList<FileState> versions, long now)
    {
        ArgumentNullException.ThrowIfNull(versions);
        var keeps = new bool[versions.Count];
        Array.Fill(keeps, true);
        var left = Enumerable.Range(0, versions.Count).ToList();
        var bytes = versions.Sum(version => version.Taken);
        // The newest one is the way back from the last change, and the oldest one ends the time that can be restored.
        while (AreTooMany(left.Count, bytes))
        {
            var (least, value) = (1, double.MaxValue);
            for (var i = 1; i < left.Count - 1; i++)
            {
                var worth = WorthOf(versions, left, i, now);
                if (worth < value) (least, value) = (i, worth);
            }
            bytes -= versions[left[least]].Taken;
            keeps[left[least]] = false;
            left.RemoveAt(least);
        }
        return keeps;
    }

    private static bool AreTooMany(int count, long bytes) => count > MaxVersions || (count > AlwaysKept && bytes > MaxBytes);

    // The time for which a version is the nearest one, in relation to its age.
    private static double WorthOf(IReadOnlyList<FileState> versions, List<int> left, int i, long now)
    {
        var (before, version, next) = (versions[left[i - 1]], versions[left[i]], versions[left[i + 1]]);
        var worth = (double)Math.Max(version.Span.Steady - before.Span.Steady, 1) / Math.Max(now - version.Span.Steady, 60);
        // The state after an overwrite stays with the one before: without it, nobody could tell that there was an overwrite.
        var isEvent = version.WasDeleted || WasOverwritten(version, next) || WasOverwritten(before, version);
        return isEvent ? worth * EventWeight : worth;
    }

    // Between states that do not follow each other, others were removed.
    private static bool WasOverwritten(FileState version, FileState next) => version.Span.Until == next.Span.From && IsOverwrite(version, next, MaxDistance);

    // How long a state lasted comes from the record. Programs set the times of files at will, so those can only keep it.
    private static bool IsQuicklyFollowed(FileState version, FileState next, long seconds) =>
        version is { WasDeleted: false, Size: >= SmallSize, Span.From: > 0 }
        && version.Span.Until - version.Span.From is >= 0 and var lasted && lasted < seconds
        && version.Span.Until == next.Span.From
        && !IsOverwrite(version, next, DistanceOf(version.Size));

    // Not one of many small changes: the file became older or much newer, or lost most of its content.
    private static bool IsOverwrite(FileState version, FileState next, TimeSpan distance) =>
        next.Mtime < version.Mtime || next.Mtime - version.Mtime >= distance.Ticks * TimeSpan.NanosecondsPerTick || next.Size < version.Size / 2;
}
