namespace Holdfast.Engine.Model;

/// <summary>
/// Collects the git repositories of which a run has saved a fresh reference or index. Those can name objects that are
/// newer than the scan. Git writes objects first, so a later look finds them all.
/// </summary>
public sealed class BusyGitDirectories
{
    // The changes that a watching run saves are collected before it starts.
    private const long MarginSeconds = 60;
    private readonly HashSet<TreePath> _objects = [];

    /// <summary>The directories with their objects. Some may not exist.</summary>
    public IReadOnlyCollection<TreePath> Objects => _objects;

    /// <summary>Takes an outcome of a run that started at a moment.</summary>
    public void See(Outcome outcome, DateTimeOffset started)
    {
        ArgumentNullException.ThrowIfNull(outcome);
        if (
            outcome is not { Kind: OutcomeKind.Done, SourceRead: { IsFile: true } file }
            || FileTimes.LastChange(file) / 1_000_000_000 < started.ToUnixTimeSeconds() - MarginSeconds
        )
            return;
        foreach (var path in outcome.Operation.Path.AndAbove().Where(IsReference))
            _objects.Add(path.Parent.Child("objects"u8));
    }

    private static bool IsReference(TreePath path) =>
        path.Name.SequenceEqual("refs"u8)
        || path.Name.SequenceEqual("HEAD"u8)
        || path.Name.SequenceEqual("index"u8)
        || path.Name.SequenceEqual("logs"u8)
        || path.Name.SequenceEqual("packed-refs"u8)
        || path.Name.SequenceEqual("reftable"u8)
        || path.Name.SequenceEqual("worktrees"u8);
}
