using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>How a restore onto another place ended.</summary>
/// <param name="Run">Its run.</param>
/// <param name="Left">Names that were left alone, and why.</param>
internal sealed record SnapshotRestoreResult(RunRecord Run, IReadOnlyList<Finding> Left)
{
    /// <summary>Files that could not be restored: another copy may have them.</summary>
    public IReadOnlyList<TreePath> Failed { get; init; } = [];

    /// <summary>How many of those are hard links to others of them. The run counts these as changed.</summary>
    public int FailedLinks { get; init; }

    /// <summary>Whether the same store has other copies of some: versions, or those of their hard links.</summary>
    public bool HasOtherCopies { get; init; }

    /// <summary>The result with what was found when the catalogs were read: without one, nothing could be checked.</summary>
    public SnapshotRestoreResult With(IReadOnlyList<Finding> catalogs) =>
        this with
        {
            Left = [.. Left, .. catalogs.Where(finding => finding.Code == CatalogKeeper.Unreadable)],
        };

    /// <summary>The recorded hashes of those files.</summary>
    public IReadOnlyDictionary<TreePath, ContentHash> Hashes { get; init; } = new Dictionary<TreePath, ContentHash>();

    /// <summary>Whether a run was just replacing some of them: the same copy has them in a moment.</summary>
    public bool MetRun { get; init; }

    /// <summary>Whether the directory that was restored to was created for it.</summary>
    public bool IsNewPlace { get; init; }

    /// <summary>Directories that were created, if files are missing that another copy may have.</summary>
    public IReadOnlyCollection<TreePath> Created { get; init; } = [];

    /// <summary>Files that are damaged in the copy or cannot be read there.</summary>
    public IReadOnlyDictionary<TreePath, UnreadableFile> Unreadable { get; init; } =
        new Dictionary<TreePath, UnreadableFile>();
}
