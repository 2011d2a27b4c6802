namespace Holdfast.Engine.Model;

/// <summary>The totals of all files and links in a directory and below it.</summary>
/// <param name="Files">Their number.</param>
/// <param name="Bytes">The sum of their sizes. Each name of a file counts.</param>
/// <param name="Newest">When the last one was modified, in nanoseconds since 1970-01-01 UTC; 0 if unknown.</param>
public readonly record struct DirectorySize(long Files, long Bytes, long Newest)
{
    /// <summary>A directory in which no file was modified for so long is called unused.</summary>
    public static TimeSpan UnusedAfter => TimeSpan.FromDays(365);

    /// <summary>When a file was modified. A date in the future says nothing, so its last change is the limit.</summary>
    public static long TimeOf(long mtime, long ctime) => ctime > 0 ? Math.Min(mtime, ctime) : mtime;

    /// <summary>The totals with those of other files.</summary>
    public DirectorySize Plus(DirectorySize other) =>
        new(Files + other.Files, Bytes + other.Bytes, Math.Max(Newest, other.Newest));
}
