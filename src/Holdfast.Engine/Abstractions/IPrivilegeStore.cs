using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>
/// A store that can give an entry what copies never get: set-id bits, <see cref="Xattrs.Withheld"/> and flags. It also
/// writes FIFOs and devices. Only restores use it.
/// </summary>
public interface IPrivilegeStore
{
    /// <summary>Lets FIFOs, devices and sockets be replaced, moved to the trash and given other metadata.</summary>
    void AllowSpecialFiles();

    /// <summary>The mount points and subvolumes inside the store; none if it skips them.</summary>
    IReadOnlyList<TreePath> ListMounts();

    /// <summary>The places inside the store for which <c>/etc/fstab</c> has a file system that is not mounted.</summary>
    IReadOnlyList<TreePath> ListMissingMounts();

    /// <summary>The names of deleted files that a visible process still has open for writing, with its id.</summary>
    IReadOnlyDictionary<TreePath, int> ListDeletedInUse();

    /// <summary>Whether an entry only stands for a btrfs subvolume. It is empty, and nothing can be created in it.</summary>
    bool IsPlaceholder(Entry entry);

    /// <summary>Lets the file systems be changed that are mounted in the store, if it includes them.</summary>
    /// <param name="skipped">Mount points that are neither listed nor changed.</param>
    void AllowMounts(IReadOnlySet<TreePath> skipped);

    /// <summary>Removes the immutable and append-only flags of a file or directory.</summary>
    /// <exception cref="StoreException">It is no longer the expected one, or that is not permitted.</exception>
    ValueTask<Entry> UnprotectAsync(Entry expected, CancellationToken cancellation);

    /// <summary>Sets these on an entry that is otherwise complete.</summary>
    /// <param name="expected">The entry as it was written.</param>
    /// <param name="wanted">The entry as it was recorded.</param>
    /// <param name="hash">The content that a file must have to get set-id bits and capabilities.</param>
    /// <param name="removesOthers">Whether it loses capabilities and <c>trusted.</c> attributes that are not wanted.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>What could not be set.</returns>
    /// <exception cref="StoreException">The entry is no longer the expected one, or cannot be opened.</exception>
    ValueTask<IReadOnlyList<Omission>> SetPrivilegesAsync(
        Entry expected,
        Entry wanted,
        ContentHash? hash,
        bool removesOthers,
        CancellationToken cancellation
    );
}

/// <summary>Metadata that copies never get.</summary>
public enum WithheldPart
{
    /// <summary>The setuid and setgid bits of a file.</summary>
    SetIds,

    /// <summary>One of <see cref="Xattrs.Withheld"/>.</summary>
    Attribute,

    /// <summary><see cref="Xattrs.Flags"/>.</summary>
    Flags,
}

/// <summary>Metadata that an entry did not get.</summary>
/// <param name="Part">What it is.</param>
/// <param name="Cause">Why not, for people.</param>
/// <param name="Name">The name of an attribute.</param>
public sealed record Omission(WithheldPart Part, string Cause, string? Name = null);
