using System.Collections.Concurrent;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files.Portable;

/// <summary>
/// Gives a file system that lacks something what stores expect of one: renames that replace nothing, every name, symbolic links, and modification times that can be set
/// alone. Numbers of files that change while nothing happens to them are hidden.
/// </summary>
/// <param name="inner">The kernel.</param>
/// <param name="device">The file system.</param>
/// <param name="traits">What it supports.</param>
/// <param name="variants">Names that differ only in case; null if names are stored as they are.</param>
internal sealed class PortableCalls(ISystemCalls inner, ulong device, FileSystemTraits traits, CaseVariants? variants) : ForwardingCalls(inner, hasHooks: false)
{
    private const int MaxTarget = 4096;
    private const ushort LinkMode = FileType.Symlink | Modes.O777;

    // Open descriptors of files that are shown as symbolic links.
    private readonly ConcurrentDictionary<int, bool> _links = new();
    private volatile bool _refusesFlags;

    /// <inheritdoc/>
    public override int OpenAt2(int directory, ReadOnlySpan<byte> path, in OpenHow how)
    {
        var stored = Stored(directory, path);
        var isHidden = (how.Flags & OpenFlags.Create) == 0 && IsHiddenLink(directory, stored);
        var result = isHidden ? -Errno.ENOENT : Inner.OpenAt2(directory, stored, how);
        if (result != -Errno.ENOENT || (how.Flags & OpenFlags.Create) != 0 || !HasLink(directory, stored)) return result;
        if ((how.Flags & OpenFlags.Directory) != 0) return -Errno.ENOTDIR;
        if ((how.Flags & OpenFlags.Path) == 0) return -Errno.ELOOP;
        result = Inner.OpenAt2(directory, LinkOf(stored), how);
        if (result >= 0) _links[result] = true;
        return result;
    }

    /// <inheritdoc/>
    public override int Close(int descriptor)
    {
        // The next file that is opened can get the same number as soon as this one is closed.
        _links.TryRemove(descriptor, out _);
        return Inner.Close(descriptor);
    }

    /// <inheritdoc/>
    public override int StatX(int directory, ReadOnlySpan<byte> path, int flags, uint mask, out StatX result)
    {
        var stored = Stored(directory, path);
        var answer = Inner.StatX(directory, stored, flags, mask, out result);
        var isLink = path.IsEmpty && _links.ContainsKey(directory);
        if (answer == -Errno.ENOENT ? MayBeLink(directory, stored) : IsHiddenLink(directory, stored))
        {
            answer = Inner.StatX(directory, LinkOf(stored), flags, mask, out result);
            isLink = answer >= 0;
            if (!isLink) answer = -Errno.ENOENT;
        }
        if (answer < 0 || result.Device != device) return answer;
        if (isLink) result.Mode = LinkMode;
        if (!traits.HasStableNumbers) (result.Inode, result.Changed, result.Links) = (0, default, result.Type == FileType.Directory ? result.Links : 1);
        return answer;
    }

    /// <inheritdoc/>
    public override int GetDents64(int directory, Span<byte> buffer)
    {
        while (true)
        {
            var length = Inner.GetDents64(directory, buffer);
            if (length <= 0 || !traits.MapsNames) return length;
            // No records would mean the end of the directory.
            if (DirectoryRecords.Decode(buffer[..length], directory, variants) is > 0 and var kept) return kept;
        }
    }

    /// <inheritdoc/>
    public override int MkdirAt(int directory, ReadOnlySpan<byte> path, int mode)
    {
        var stored = Stored(directory, path);
        return HasLink(directory, stored) ? -Errno.EEXIST : Inner.MkdirAt(directory, stored, mode);
    }

    /// <inheritdoc/>
    public override int SymlinkAt(ReadOnlySpan<byte> target, int directory, ReadOnlySpan<byte> path)
    {
        var stored = Stored(directory, path);
        if (!traits.MapsLinks) return Inner.SymlinkAt(target, directory, stored);
        if (Exists(directory, stored)) return -Errno.EEXIST;
        var link = LinkOf(stored);
        var file = Inner.OpenAt2(directory, link, OpenHow.NewFile(OpenFlags.WriteOnly, Modes.O600));
        if (file < 0) return file;
        var written = Inner.PWrite(file, target, 0);
        var closed = Inner.Close(file);
        if (written == target.Length && closed >= 0) return 0;
        _ = Inner.UnlinkAt(directory, link, 0);
        return written < 0 ? written : closed < 0 ? closed : -Errno.ENOSPC;
    }

    /// <inheritdoc/>
    public override int ReadLinkAt(int directory, ReadOnlySpan<byte> path, Span<byte> buffer)
    {
        if (path.IsEmpty && _links.ContainsKey(directory)) return ReadTarget(At.WorkingDirectory, Descriptor.PathOf(directory), buffer);
        var stored = Stored(directory, path);
        var result = IsHiddenLink(directory, stored) ? -Errno.ENOENT : Inner.ReadLinkAt(directory, stored, buffer);
        return result == -Errno.ENOENT && HasLink(directory, stored) ? ReadTarget(directory, LinkOf(stored), buffer) : result;
    }

    /// <inheritdoc/>
    public override int LinkAt(int fromDirectory, ReadOnlySpan<byte> from, int toDirectory, ReadOnlySpan<byte> to, int flags)
    {
        var names = FormsOf(fromDirectory, from, toDirectory, to);
        if (Exists(toDirectory, names.Other) && variants?.IsStored(toDirectory, names.Other) != false) return -Errno.EEXIST;
        var result = Inner.LinkAt(fromDirectory, names.From, toDirectory, names.To, flags);
        return result == -Errno.EEXIST && variants?.Avoid(toDirectory, names.To) is { } variant ? Inner.LinkAt(fromDirectory, names.From, toDirectory, variant, flags) : result;
    }

    /// <inheritdoc/>
    public override int UnlinkAt(int directory, ReadOnlySpan<byte> path, int flags)
    {
        if (RemoveSuperseded(directory, path) is < 0 and var error) return error;
        var stored = Stored(directory, path);
        var result = IsHiddenLink(directory, stored) ? -Errno.ENOENT : Inner.UnlinkAt(directory, stored, flags);
        var isLink = result == -Errno.ENOENT && HasLink(directory, stored);
        if (!isLink) return result;
        return flags == At.RemoveDirectory ? -Errno.ENOTDIR : Inner.UnlinkAt(directory, LinkOf(stored), flags);
    }

    /// <inheritdoc/>
    /// <remarks>Without support by the file system, a rename that replaces nothing is a check and a rename. A directory can replace only an empty one.</remarks>
    public override int RenameAt2(int fromDirectory, ReadOnlySpan<byte> from, int toDirectory, ReadOnlySpan<byte> to, uint flags)
    {
        if (flags == RenameFlags.Exchange) return -Errno.EINVAL;
        if (RemoveSuperseded(fromDirectory, from) is < 0 and var error) return error;
        var names = FormsOf(fromDirectory, from, toDirectory, to);
        var hasOther = Exists(toDirectory, names.Other) && variants?.IsStored(toDirectory, names.Other) != false;
        if (flags == RenameFlags.NoReplace)
        {
            var renamed = hasOther ? -Errno.EEXIST : RenameToFree(fromDirectory, names.From, toDirectory, names.To);
            return renamed == -Errno.EEXIST && !hasOther && variants?.Avoid(toDirectory, names.To) is { } variant ? RenameToFree(fromDirectory, names.From, toDirectory, variant) : renamed;
        }
        var result = Inner.RenameAt2(fromDirectory, names.From, toDirectory, names.To, flags);
        if (result >= 0 && hasOther) _ = Inner.UnlinkAt(toDirectory, names.Other, 0);
        return result;
    }

    /// <inheritdoc/>
    /// <remarks>Some file systems ignore a modification time that is set without the access time.</remarks>
    public override int UTimeNsAt(int directory, ReadOnlySpan<byte> path, in TimeSpec accessed, in TimeSpec modified, int flags) =>
        Inner.UTimeNsAt(directory, Stored(directory, path), accessed.Nanoseconds == TimeSpec.Omit.Nanoseconds ? modified : accessed, modified, flags);

    /// <inheritdoc/>
    public override int ListXattrAt(int directory, ReadOnlySpan<byte> name, Span<byte> names) => Inner.ListXattrAt(directory, Stored(directory, name), names);

    /// <inheritdoc/>
    public override int LListXattr(ReadOnlySpan<byte> path, Span<byte> names) => Inner.LListXattr(Stored(0, path), names);

    private int RenameToFree(int fromDirectory, ReadOnlySpan<byte> from, int toDirectory, ReadOnlySpan<byte> to)
    {
        var result = _refusesFlags ? -Errno.EINVAL : Inner.RenameAt2(fromDirectory, from, toDirectory, to, RenameFlags.NoReplace);
        if (result is not (-Errno.EINVAL or -Errno.ENOSYS or -Errno.EOPNOTSUPP)) return result;
        if (Exists(toDirectory, to)) return -Errno.EEXIST;
        result = Inner.RenameAt2(fromDirectory, from, toDirectory, to, 0);
        if (result >= 0) _refusesFlags = true;
        return result;
    }

    /// <summary>The stored names of an entry before and after it is renamed, and the other form that the new name can have: a symbolic link is stored under a name of its own.</summary>
    private (byte[] From, byte[] To, byte[] Other) FormsOf(int fromDirectory, ReadOnlySpan<byte> from, int toDirectory, ReadOnlySpan<byte> to)
    {
        var (source, target) = (Stored(fromDirectory, from).ToArray(), Stored(toDirectory, to).ToArray());
        if (!traits.MapsNames) return (source, target, []);
        var isLink = Exists(fromDirectory, source) ? IsHiddenLink(fromDirectory, source) : HasLink(fromDirectory, source);
        return isLink ? (LinkOf(source), LinkOf(target), target) : (source, target, LinkOf(target));
    }

    /// <summary>Whether a name exists with exactly this spelling.</summary>
    public bool IsStored(int directory, ReadOnlySpan<byte> path)
    {
        if (variants is null) return true;
        var stored = Stored(directory, path);
        return variants.IsStored(directory, stored) || variants.IsStored(directory, LinkOf(stored));
    }

    private ReadOnlySpan<byte> Stored(int directory, ReadOnlySpan<byte> path)
    {
        if (!traits.MapsNames || directory == At.WorkingDirectory || path.IsEmpty) return path;
        return variants is null ? PortableNames.EncodePath(path) : variants.Resolve(directory, Encode(directory, path, variants));
    }

    // NTFS takes every name from Linux. What another program or a killed probe has left there is listed, so it must be found.
    private ReadOnlySpan<byte> Encode(int directory, ReadOnlySpan<byte> path, CaseVariants cases)
    {
        var encoded = PortableNames.EncodePath(path);
        if (encoded.SequenceEqual(path)) return path;
        var end = path.LastIndexOf((byte)'/');
        byte[] above = end < 0 ? [] : [.. Encode(directory, path[..end], cases), (byte)'/'];
        var name = path[(end + 1)..];
        byte[] portable = [.. above, .. PortableNames.EncodePath(name)], plain = [.. above, .. name];
        if (plain.SequenceEqual(portable) || !PortableNames.Decode(name, out _).SequenceEqual(name)) return portable;
        var stored = cases.Resolve(directory, portable);
        if (Exists(directory, stored) || HasLink(directory, stored)) return portable;
        var original = cases.Resolve(directory, plain);
        return cases.IsStored(directory, original) || cases.IsStored(directory, LinkOf(original)) ? plain : portable;
    }

    private int RemoveSuperseded(int directory, ReadOnlySpan<byte> path) =>
        variants is null || directory == At.WorkingDirectory ? 0
        : variants.RemoveSuperseded(directory, PortableNames.EncodePath(path));

    private static byte[] LinkOf(ReadOnlySpan<byte> stored) => [.. stored, .. PortableNames.LinkEnd];

    private bool MayBeLink(int directory, ReadOnlySpan<byte> stored) => traits.MapsNames && directory != At.WorkingDirectory && !stored.IsEmpty;

    private bool HasLink(int directory, ReadOnlySpan<byte> stored) => MayBeLink(directory, stored) && Exists(directory, LinkOf(stored));

    // Where case is ignored, the name of the link 'docs' also finds the directory 'Docs' beside it.
    private bool IsHiddenLink(int directory, ReadOnlySpan<byte> stored) =>
        variants is not null && HasLink(directory, stored) && Exists(directory, stored)
        && !variants.IsStored(directory, stored) && variants.IsStored(directory, LinkOf(stored));

    private bool Exists(int directory, ReadOnlySpan<byte> stored) => !stored.IsEmpty && Inner.StatX(directory, stored, At.SymlinkNoFollow, EntryStat.Mask, out _) >= 0;

    private int ReadTarget(int directory, ReadOnlySpan<byte> path, Span<byte> buffer)
    {
        var file = Inner.OpenAt2(directory, path, new OpenHow { Flags = OpenFlags.ReadOnly | OpenFlags.NonBlocking | OpenFlags.CloseOnExec });
        if (file < 0) return file;
        var length = Inner.PRead(file, buffer[..Math.Min(buffer.Length, MaxTarget)], 0);
        _ = Inner.Close(file);
        return length;
    }
}
