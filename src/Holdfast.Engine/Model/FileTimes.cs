namespace Holdfast.Engine.Model;

/// <summary>What the times of a file can say about writes to it.</summary>
public static class FileTimes
{
    /// <summary>The clock of a file system ticks at most this coarsely (ext4 at 100 Hz), in nanoseconds: what was written within a tick may change again under the same time.</summary>
    public const long Tick = 20_000_000;

    /// <summary>Smaller files are written within a tick. Larger ones can be written for minutes under the time at which the call began.</summary>
    public const long LongWriteFrom = 16 << 10;

    /// <summary>
    /// By how much a server's clock may be ahead of ours, in nanoseconds. A time further ahead was set by somebody, and
    /// says nothing about when the file was written.
    /// </summary>
    public const long Skew = 60_000_000_000;

    /// <summary>When an entry was last changed. Users set modification times; only the clock sets status times.</summary>
    public static long LastChange(Entry entry)
    {
        return entry.Ctime != 0 ? entry.Ctime : entry.Mtime;
    }

    /// <summary>Whether an entry was changed after one moment and until another.</summary>
    public static bool HasChanged(Entry? entry, DateTimeOffset after, DateTimeOffset until) =>
        entry is { IsGenerated: false } && LastChange(entry) > Nanoseconds(after)
        && LastChange(entry) < Nanoseconds(until) + Skew;

    private static long Nanoseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * 100;
}
