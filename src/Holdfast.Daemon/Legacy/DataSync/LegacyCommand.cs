using System.Text.RegularExpressions;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>A command line that keeps the data in a way Holdfast has taken over.</summary>
/// <param name="Does">What it does, as in "runs /opt/lab/automated-data-sync.sh".</param>
/// <param name="Text">The part of the line by which it is found again.</param>
internal sealed partial record LegacyCommand(string Does, string Text)
{
    /// <summary>The scripts of the AI lab platform: two that copy, and the one that installs and starts the first again at each boot.</summary>
    private static readonly string[] Scripts = ["automated-data-sync.sh", "sync-data-management.sh", "post-reboot-automation.sh"];

    /// <summary>Finds one in a line of a unit or a crontab; null when there is none.</summary>
    /// <param name="line">The line.</param>
    /// <param name="destinations">Directories that jobs keep: whatever else deletes there undoes their work.</param>
    public static LegacyCommand? Find(string line, IReadOnlyCollection<string> destinations)
    {
        line = line.Trim();
        if (line.Length == 0 || line[0] is '#' or ';') return null;
        foreach (Match word in Word().Matches(line))
        {
            if (ScriptOf(word.Value) is { } script) return new LegacyCommand($"runs {word.Value}", script);
        }
        return DeletesIn(line) is { } target && destinations.FirstOrDefault(place => Overlaps(target, place)) is not null ? new LegacyCommand($"runs rsync --delete into {target}", line) : null;
    }

    /// <summary>The script that a path names; null when it is none of them.</summary>
    public static string? ScriptOf(string path) => Scripts.FirstOrDefault(script => Path.GetFileName(path) == script);

    // What rsync copies from is nobody's loss: its target is the last word that is no option.
    private static string? DeletesIn(string line)
    {
        if (Rsync().Match(line) is not { Success: true } call) return null;
        var words = Word().Matches(call.Value).Select(word => word.Value).ToArray();
        return words.Any(word => word.StartsWith("--del", StringComparison.Ordinal)) && words.LastOrDefault(word => word[0] != '-') is { } target && target.StartsWith('/') ? target : null;
    }

    private static bool Overlaps(string left, string right)
    {
        var (one, other) = (left.TrimEnd('/') + "/", right.TrimEnd('/') + "/");
        return one.StartsWith(other, StringComparison.Ordinal) || other.StartsWith(one, StringComparison.Ordinal);
    }

    [GeneratedRegex(@"[^\s'""=;&|<>()]+")]
    private static partial Regex Word();

    [GeneratedRegex(@"(?<![\w.-])rsync\s[^;&|<>]*")]
    private static partial Regex Rsync();
}
