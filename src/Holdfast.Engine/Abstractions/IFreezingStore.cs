using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>Whether a job reads its sources from snapshots of their file systems.</summary>
public enum SourceSnapshotRule : byte
{
    /// <summary>Never.</summary>
    Off,

    /// <summary>Where that is possible.</summary>
    Auto,

    /// <summary>Always. A source without one fails.</summary>
    Required,
}

/// <summary>A source that can show its files as they were at one moment, with their usual paths and numbers.</summary>
public interface IFreezingStore
{
    /// <summary>
    /// Removes snapshots that ended processes have left, and makes one that lasts until the store is closed.
    /// Further calls make no other.
    /// </summary>
    /// <param name="rule">Whether to make one.</param>
    /// <param name="isRead">Whether the job reads the content of a directory.</param>
    /// <returns>A finding for each directory that is read without a snapshot.</returns>
    /// <exception cref="StoreException">There is such a directory, and a snapshot is required.</exception>
    IReadOnlyList<Finding> Freeze(SourceSnapshotRule rule, Func<TreePath, bool> isRead);

    /// <summary>Whether all that is in a directory is read from one snapshot.</summary>
    bool IsFrozen(TreePath directory);
}
