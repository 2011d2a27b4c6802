using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Sets withheld attributes, set-id bits and flags, in this order: after the flags nothing can change.</summary>
internal sealed class PrivilegeSetter(LocalTree tree, MetadataKeeper metadata)
{
    private const int BufferSize = 128 << 10;

    /// <inheritdoc cref="IPrivilegeStore.SetPrivilegesAsync"/>
    public List<Omission> Set(Entry expected, Entry wanted, ContentHash? hash, bool removesOthers)
    {
        var (path, attributes, omitted) = (expected.Path, wanted.Xattrs ?? Xattrs.None, new List<Omission>());
        using var held = metadata.Hold(expected, out var stat, out var found);
        using var file = found.IsFile || found.IsDirectory ? tree.DescriptorReopener.Read(held, path) : null;
        var setIds = found.IsFile ? wanted.Mode & Entry.SetIds & ~found.Mode : 0;
        var present = new XattrAccess(tree.Calls).Read(held, path).Withheld;
        var missing = attributes.Withheld.Where(one =>
            !present.TryGetValue(one.Key, out var value) || !value.AsSpan().SequenceEqual(one.Value.AsSpan())
        );
        var grantsPrivileges = found.IsFile && (setIds != 0 || missing.Any(one => one.Key == Xattrs.Capability));
        var doubt = grantsPrivileges ? CheckContent(file!, found, hash) : null;

        foreach (var (name, value) in missing)
        {
            var cause =
                name == Xattrs.Capability && doubt is not null
                    ? doubt
                    : Cause(tree.Calls.SetXattr(held.ProcPath, EscapedNames.Bytes(name), value.AsSpan(), 0));
            Note(WithheldPart.Attribute, cause, name);
        }

        // Labels of security modules come from the policy of this system, and stay.
        foreach (
            var name in present.Keys.Except(attributes.Withheld.Keys).Where(name => removesOthers && IsRemovable(name))
        )
        {
            var result = tree.Calls.RemoveXattr(held.ProcPath, EscapedNames.Bytes(name));
            SystemCallException.Check(result, "removexattr", path);
        }

        if (setIds != 0)
        {
            Note(WithheldPart.SetIds, doubt ?? SetIds(file!, found, wanted));
        }

        if (
            file is not null
            && removesOthers
            && (EntryStat.FlagsOf(stat) & ~attributes.Flags).HasFlag(FileFlags.NoDump)
        )
        {
            SystemCallException.Check(tree.Calls.RemoveFlags(file.Number, (int)FileFlags.NoDump), "ioctl", path);
        }

        if (file is not null && (attributes.Flags & ~EntryStat.FlagsOf(stat)) != FileFlags.None)
        {
            Note(WithheldPart.Flags, Cause(tree.Calls.AddFlags(file.Number, (int)attributes.Flags)));
        }

        return omitted;

        void Note(WithheldPart part, string? cause, string? name = null)
        {
            if (cause is not null)
            {
                omitted.Add(new Omission(part, cause, name));
            }
        }
    }

    /// <inheritdoc cref="IPrivilegeStore.UnprotectAsync"/>
    public Entry Unprotect(Entry expected)
    {
        using var held = metadata.Hold(expected, out _, out _);
        using var file = tree.DescriptorReopener.Read(held, expected.Path);
        var result = tree.Calls.RemoveFlags(file.Number, (int)(FileFlags.Immutable | FileFlags.AppendOnly));
        SystemCallException.Check(result, "ioctl", expected.Path);
        return EntryStat.Of(tree.Calls, held.Number, expected.Path, out _);
    }

    // Other attributes in "security." are labels that the system gives to each file.
    private static bool IsRemovable(string name) =>
        name is Xattrs.Capability or "security.NTACL" || name.StartsWith("trusted.", StringComparison.Ordinal);

    private static string? Cause(int result) => result < 0 ? Errno.Describe(-result) : null;

    private string? SetIds(Descriptor file, Entry found, Entry wanted)
    {
        if ((found.Uid, found.Gid) != (wanted.Uid, wanted.Gid))
        {
            return "the file has another owner or group";
        }

        var mode = found.Mode | (wanted.Mode & Entry.SetIds);
        // Without CAP_FSETID the kernel drops the setgid bit, and reports no error.
        return Cause(tree.Calls.FChmod(file.Number, mode))
            ?? (EntryStat.Of(tree.Calls, file.Number, found.Path, out _).Mode == mode ? null : "the system drops them");
    }

    /// <returns>Why the file may have another content; null if it has the right one until it is closed.</returns>
    private string? CheckContent(Descriptor file, Entry found, ContentHash? hash)
    {
        if (hash is null)
        {
            return "no hash of its content is recorded";
        }

        var isWritableByOthers = found.Uid != 0 || (found.Mode & Modes.O22) != 0;
        if (isWritableByOthers && tree.Calls.ExcludeWriters(file.Number) < 0)
        {
            return "another program may be writing to the file";
        }

        using var hasher = new ContentHasher(hash.Kind);
        var buffer = new byte[BufferSize];
        var offset = 0L;
        while (
            SystemCallException.Check(tree.Calls.PRead(file.Number, buffer, offset), "pread", found.Path)
                is > 0
                    and var read
        )
        {
            hasher.Append(buffer.AsSpan(0, read));
            offset += read;
        }

        var isUnchanged = EntryStat.Of(tree.Calls, file.Number, found.Path, out _).Ctime == found.Ctime;
        return isUnchanged && hash.Equals(hasher.Finish()) ? null : "its content is not the recorded one";
    }
}
