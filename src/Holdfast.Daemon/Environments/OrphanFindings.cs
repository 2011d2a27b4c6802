using System.Globalization;
using Holdfast.Adapters.Programs;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Environments;

/// <summary>What people are told of directories whose users are gone.</summary>
internal sealed class OrphanFindings(JobConfig job, string store, DateTimeOffset now)
{
    /// <summary>Code of the finding for a user who came back to a directory that was removed.</summary>
    public const string Returned = "user-returned";

    /// <summary>Code of the finding for a directory whose days are counted.</summary>
    public const string Orphaned = "orphan";

    /// <summary>Code of the finding for a directory whose removal is announced, or whose days are over.</summary>
    public const string Due = "orphan-due";

    /// <summary>Code of the finding for names that match no or few users.</summary>
    public const string NamesDoubted = "directory-names";

    /// <summary>Why nothing is concluded from a check.</summary>
    public static Finding Unknown(IReadOnlyList<string> problems) => new(
        "environments-unknown", Severity.Warning, TreePath.Root, $"it is not certain which users exist, so nothing is counted or removed: {string.Join("; ", problems)}",
        "correct the source, or remove it from 'alive' if it is no longer used");

    /// <summary>The finding for names that may not tell whose the directories are.</summary>
    public Finding NamesInDoubt(string doubt) => new(
        NamesDoubted, Severity.Warning, TreePath.Root, $"{doubt}; no directory is removed without approval",
        $"compare 'directory-names' of job '{job.Name}' with the directories and users in: holdfast environments");

    /// <summary>The finding for a directory; null when there is nothing to tell.</summary>
    public Finding? Of(DirectoryVerdict verdict) => verdict.State switch
    {
        DirectoryState.Orphaned => Countdown(Orphaned, Severity.Info, verdict, Advice),
        DirectoryState.Announced => Countdown(Due, Severity.Warning, verdict, Advice),
        DirectoryState.Due => Countdown(Due, Severity.Warning, verdict, IsAutomatic ? Advice : $"set 'auto-clean: on' to back it up and remove it, or add it to 'protect' of job '{job.Name}'"),
        DirectoryState.Unclear => new Finding("orphan-unclear", Severity.Info, verdict.Directory.Path, $"no user or environment uses it, but it is kept: {verdict.Reason}"),
        _ => null,
    };

    /// <summary>The finding for a directory whose user still exists, but has not worked in it for long.</summary>
    public static Finding Unused(DirectoryVerdict verdict, DateTimeOffset modified, long bytes) => new(
        "directory-unused", Severity.Info, verdict.Directory.Path,
        $"unused: no file has changed since {Day(modified)} ({HumanFormat.Bytes(bytes)}); it is kept, because {verdict.Reason}",
        "if the user has left, remove the user from the platform; the directory then counts as orphaned");

    /// <summary>The finding for a user who came back.</summary>
    public Finding Back(RemovedDirectory removed, string reason) => new(
        Returned, Severity.Warning, removed.Directory, $"{reason}, but the directory was removed on {Day(removed.Removed)}", $"to restore it, run: {RestoreCommand(store, removed.Directory)}");

    /// <summary>The finding for a directory that is removed, and whose copy is not complete.</summary>
    public Finding NotCopied(RemovedDirectory removed) => new(
        "orphan-not-copied", Severity.Warning, removed.Directory, $"it was removed on {Day(removed.Removed)}, but is not backed up to {string.Join(", ", removed.Stores)} yet; the trash keeps it until then",
        $"to bring it back, run: {RestoreCommand(store, removed.Directory)}");

    /// <summary>What is known of a directory, and what becomes of it.</summary>
    public string Message(DirectoryVerdict verdict) => $"{Text(verdict)}; {Fate(verdict)}";

    private Finding Countdown(string code, Severity severity, DirectoryVerdict verdict, string advice) =>
        new(code, severity, verdict.Directory.Path, Message(verdict), advice) { Cause = Text(verdict) };

    // What becomes of a directory, and when.
    private string Fate(DirectoryVerdict verdict)
    {
        var day = Day(now.AddDays(verdict.DaysLeft));
        if (IsAutomatic) return verdict.State == DirectoryState.Due ? "it is backed up and removed now" : $"it will be backed up and removed on {day}";
        return verdict.State == DirectoryState.Due ? "it could be removed now" : $"it could be removed on {day}";
    }

    private static string Text(DirectoryVerdict verdict) =>
        verdict.Contents is { } contents ? $"{verdict.Reason} ({HumanFormat.Bytes(contents.Bytes)}, last changed {HumanFormat.Of((long)contents.Idle.TotalDays, "day")} ago)" : verdict.Reason;

    /// <summary>The command that restores a directory.</summary>
    public static string RestoreCommand(string store, TreePath directory) => $"holdfast restore {ShellWord.Of($"{store}:{directory}")}";

    private bool IsAutomatic => job.OptionsOf<OrphansOptions>().Rules.IsAutomatic;

    private string Advice => $"to keep it, add it to 'protect' of job '{job.Name}'";

    private static string Day(DateTimeOffset moment) => moment.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}
