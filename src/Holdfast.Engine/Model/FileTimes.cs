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

    private const long Second = 1_000_000_000;

    /// <summary>When an entry was last changed. Users set modification times; only the clock sets status times.</summary>
    public static long LastChange(Entry entry)
    {
        return entry.Ctime != 0 ? entry.Ctime : entry.Mtime;
    }

    /// <summary>
    /// Whether a file with times in whole seconds (SFTP) or in steps of two (FAT) may be written after a moment and keep
    /// its time. A store's version number, which takes the place of the inode, shows such a write. A
    /// database with a log has no such number, only one that is made of the times of its files.
    /// </summary>
    /// <param name="entry">The file.</param>
    /// <param name="moment">Nanoseconds since 1970-01-01 UTC.</param>
    /// <param name="now">The present, likewise.</param>
    public static bool IsInCoarseTick(Entry entry, long moment, long now) =>
        LastChange(entry) % Second == 0
        && entry is not { Ctime: 0, Inode: not 0, IsSizeUnknown: false }
        && LastChange(entry) > moment - 2 * Second
        && LastChange(entry) < now + Skew;

    /// <summary>Whether an entry was changed after one moment and until another.</summary>
    public static bool HasChanged(Entry? entry, DateTimeOffset after, DateTimeOffset until) =>
        entry is { IsGenerated: false } && LastChange(entry) > Of(after)
        && LastChange(entry) < Of(until) + Skew;

    /// <summary>A moment as entries have it: in nanoseconds since 1970-01-01 UTC.</summary>
    public static long Of(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>The inverse of <see cref="Of"/>.</summary>
    public static DateTimeOffset ToTime(long nanoseconds) => DateTimeOffset.UnixEpoch.AddTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
}
