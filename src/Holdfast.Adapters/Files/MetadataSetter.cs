using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Sets metadata on an object that a descriptor holds: owner before mode (a change of owner clears set-id bits, so the
/// other way round would bring them back), attributes while a new file can still be written, and the time last, because
/// all else may change it.
/// </summary>
internal sealed class MetadataSetter(ISystemCalls calls, Fidelity fidelity)
{
    /// <summary>The bits a file's mode may have here: all but set-id.</summary>
    public const int FileModes = Modes.O1777;

    /// <summary>Sets what is asked for, as far as the file system keeps it. Set-id bits are never set on files.</summary>
    /// <param name="held">The object; an O_PATH descriptor will do.</param>
    /// <param name="kind">What it is: links have no mode and no attributes of ours.</param>
    /// <param name="metadata">What to set.</param>
    /// <param name="path">Its name, for errors.</param>
    /// <returns>The attributes that are there now when the file system could not hold all; else null. An ACL that it could not hold is unknown in them.</returns>
    /// <exception cref="SystemCallException">A part could not be set; the parts before it are set.</exception>
    public Xattrs? Set(Descriptor held, EntryKind kind, Metadata metadata, TreePath path)
    {
        Xattrs? kept = null;
        var parts = metadata.Parts;
        if (parts.HasFlag(MetadataParts.Owner) && fidelity.Owner)
        {
            SystemCallException.Check(calls.FChownAt(held.Number, [], metadata.Uid, metadata.Gid, At.EmptyPath), "fchownat", path);
        }
        else if (parts.HasFlag(MetadataParts.Group))
        {
            SystemCallException.Check(calls.FChownAt(held.Number, [], -1, metadata.Gid, At.EmptyPath), "fchownat", path);
        }
        if (parts.HasFlag(MetadataParts.Xattrs) && fidelity.Xattrs && kind != EntryKind.Symlink && metadata.Xattrs is { } xattrs)
        {
            kept = new XattrAccess(calls).Replace(held, xattrs, path);
        }
        var mode = metadata.Mode;
        if (parts.HasFlag(MetadataParts.Acl) && fidelity.KeepsAcls() && kind != EntryKind.Symlink)
        {
            var wanted = metadata.Xattrs ?? Xattrs.None;
            if (!new XattrAccess(calls).ReplaceAcls(held, wanted, mode, kind == EntryKind.Directory, path))
            {
                mode = wanted.LimitMode(mode);
                kept = (kept ?? wanted).WithoutAcl() with { HasAcl = true };
            }
        }
        if (parts.HasFlag(MetadataParts.Mode) && fidelity.Mode && kind != EntryKind.Symlink) SetMode(held, kind, mode, path);
        if (parts.HasFlag(MetadataParts.Mtime) && fidelity.MtimeGrain > 0)
        {
            SystemCallException.Check(calls.UTimeNsAt(held.Number, [], TimeSpec.Omit, TimeSpec.At(metadata.Mtime), At.EmptyPath), "utimensat", path);
        }
        return kept;
    }

    private void SetMode(Descriptor held, EntryKind kind, int mode, TreePath path)
    {
        var allowed = kind == EntryKind.Directory ? mode & Modes.O7777 : mode & FileModes;
        var result = calls.FChmodAt2(held.Number, [], allowed, At.EmptyPath);
        // Before Linux 6.6 (and in sandboxes that do not know the call) the kernel's name of the held object is its equal.
        if (result is -Errno.ENOSYS or -Errno.EPERM) result = calls.Chmod(held.ProcPath, allowed);
        SystemCallException.Check(result, "fchmodat2", path);
    }
}
