using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>Tells which limit of size or age keeps a file out of a job.</summary>
internal static class Limits
{
    /// <summary>The word of the limit and a sentence; null when none keeps it out.</summary>
    public static (string Word, string Why)? KeepingOut(JobConfig job, Entry? source, DateTimeOffset now)
    {
        if (source is not { IsFile: true } || !job.CopiesFiles) return null;
        var age = now - FileTimes.ToTime(source.Mtime);
        if (source.Size < job.MinSize) return ("min-size", $"its size of {HumanFormat.Bytes(source.Size)} is less than min-size ({HumanFormat.Bytes(job.MinSize.Value)})");
        if (source.Size > job.MaxSize) return ("max-size", $"its size of {HumanFormat.Bytes(source.Size)} is more than max-size ({HumanFormat.Bytes(job.MaxSize.Value)})");
        // A date in the future does not make a file new: then the last change of its entry counts.
        var isWritten = age >= TimeSpan.Zero || now - FileTimes.ToTime(source.Ctime) < job.MinAge;
        if (age < job.MinAge && isWritten) return ("min-age", $"it was changed {HumanFormat.Time(age)} ago, and min-age is {HumanFormat.Time(job.MinAge.Value)}");
        if (age > job.MaxAge) return ("max-age", $"it was changed {HumanFormat.Time(age)} ago, and max-age is {HumanFormat.Time(job.MaxAge.Value)}");
        return null;
    }
}
