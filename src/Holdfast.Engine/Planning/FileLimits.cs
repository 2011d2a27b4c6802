using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Planning;

/// <summary>The limits of size and age of a job. What they leave out is reported, unless its copy is complete.</summary>
internal sealed class FileLimits(MirrorRules rules)
{
    /// <summary>How long a file may be too new to be copied before that is a warning: a program then changes it all the time.</summary>
    private static readonly TimeSpan LongestDelay = TimeSpan.FromDays(1);

    /// <summary>Whether a job copies the file.</summary>
    public bool Includes(Entry source) => SettingAgainst(source) is null && (!rules.IsArchive || source.IsFile) && rules.Selects?.Invoke(source.Path) != false;

    /// <summary>Whether a code is that of a finding about a file that is left out.</summary>
    public static bool IsCode(string code) => code is "max-size" or "min-size" or "max-age" or "min-age";

    /// <summary>Reports a file that is left out and has no complete copy.</summary>
    public void Report(Change change, IPlanSink sink)
    {
        if (rules.IsArchive || change.Source is not { } source || SettingAgainst(source) is not { } setting) return;
        var hasCopy = change is { Baseline: not null, Destination: not null };
        var what = hasCopy ? "the copy is out of date" : "not copied";
        sink.Report(setting switch
        {
            "max-size" => new Finding(setting, Severity.Warning, change.Path, $"{what}: {HumanFormat.Bytes(source.Size)} is more than 'max-size' ({HumanFormat.Bytes(rules.MaxSize!.Value)})", "raise 'max-size' to copy it"),
            // An empty file has no data to lose.
            "min-size" => new Finding(setting, source.Size > 0 || hasCopy ? Severity.Warning : Severity.Info, change.Path, $"{what}: {HumanFormat.Bytes(source.Size)} is less than 'min-size' ({HumanFormat.Bytes(rules.MinSize!.Value)})", "lower 'min-size' to copy it"),
            "max-age" => new Finding(setting, Severity.Warning, change.Path, $"{what}: its date is older than 'max-age' allows", "raise 'max-age' to copy it"),
            _ when IsOfFuture(source) && source.Ctime > rules.Now => new Finding(setting, Severity.Warning, change.Path, $"{what}: its date is in the future, and 'min-age' skips new files", "correct the date with 'touch', or remove 'min-age'"),
            _ => new Finding(setting, Severity.Info, change.Path, $"{what}: changed more recently than 'min-age' allows", "if a program changes it all the time, remove 'min-age' or copy a dump") { WarnAfter = LongestDelay },
        });
    }

    private string? SettingAgainst(Entry source)
    {
        if (!source.IsFile) return null;
        if (source.Size > rules.MaxSize) return "max-size";
        if (source.Size < rules.MinSize) return "min-size";
        if (source.Mtime < rules.ModifiedAfter) return "max-age";
        return IsTooNew(source) ? "min-age" : null;
    }

    // A camera with a wrong clock dates its files in the future. Then the time of the last change of the entry, which programs cannot set, tells whether it is still being written.
    private bool IsTooNew(Entry source) => source.Mtime > rules.ModifiedBefore && (!IsOfFuture(source) || source.Ctime > rules.ModifiedBefore);

    private bool IsOfFuture(Entry source) => source.Mtime > rules.Now;
}
