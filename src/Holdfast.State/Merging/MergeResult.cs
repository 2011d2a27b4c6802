using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State.Merging;

/// <summary>A database that is merged.</summary>
/// <param name="Path">Its name, which is remembered.</param>
/// <param name="Uri">By which SQLite opens it, for reading alone.</param>
/// <param name="Stamp">What its files look like: it is not read again while this stays the same. Empty when that cannot be told.</param>
public sealed record MergeSource(TreePath Path, string Uri, string Stamp)
{
    /// <summary>Tells whether still nobody else has the database open; null when it is read with the locks that let others write.</summary>
    public Func<bool>? IsUnused { get; init; }

    /// <summary>Whether a copy of its files is merged if it is locked, instead of waiting for the lock.</summary>
    public bool IsCopiedIfLocked { get; init; }
}

/// <summary>Where merged databases and notes are.</summary>
/// <param name="Directory">The directory of the merged databases.</param>
/// <param name="Notes">The directory of the notes.</param>
/// <param name="FileSystem">The VFS by which SQLite opens them; null for its usual one.</param>
public sealed record MergePlaces(string Directory, string Notes, string? FileSystem)
{
    /// <summary>Directories by the descriptors that hold them. From now on, SQLite changes nothing outside of them in this process.</summary>
    public static MergePlaces Hold(string directory, string notes)
    {
        HeldVfs.Use();
        HeldVfs.MayWriteBelow($"{directory}/", $"{notes}/");
        return new MergePlaces(directory, notes, HeldVfs.Name);
    }
}

/// <summary>What became of the rows of a database.</summary>
public sealed record MergeResult
{
    /// <summary>Rows that the merged databases did not have.</summary>
    public long Added { get; init; }

    /// <summary>Rows that took the place of less complete ones.</summary>
    public long Replaced { get; init; }

    /// <summary>Rows that are rejected, earlier ones included.</summary>
    public long Rejected { get; init; }

    /// <summary>Whether the database has no table to merge.</summary>
    public bool IsOther { get; init; }

    /// <summary>Why not all of it could be read or merged; null when it was.</summary>
    public string? Problem { get; init; }
}

/// <summary>A row that was not merged.</summary>
/// <param name="Database">The database.</param>
/// <param name="Key">Its key.</param>
/// <param name="Reason">Why.</param>
/// <param name="IsByRule">Whether the condition of the job excludes it.</param>
public sealed record RejectedKey(TreePath Database, string Key, string Reason, bool IsByRule);

/// <summary>A merged database that is complete under a temporary name.</summary>
/// <param name="Temporary">The temporary name.</param>
/// <param name="Name">The name it gets.</param>
/// <param name="Replaces">Whether it takes the place of a database that was not merged by Holdfast, whose rows it has.</param>
public sealed record BuiltDatabase(string Temporary, string Name, bool Replaces);
