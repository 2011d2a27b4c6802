using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>A name in a directory tree of this machine. No link is followed below the directory.</summary>
/// <param name="Directory">The absolute path of the tree.</param>
/// <param name="Path">The name in it.</param>
public readonly record struct LocalName(string Directory, TreePath Path);

/// <summary>Makes one file of two equal ones that are in different trees.</summary>
public static class HardLinks
{
    private const int BufferSize = 128 << 10;
    private static readonly RestartingCalls Calls = new(LinuxSystemCalls.Instance);

    /// <summary>Replaces a file by a hard link to another one with the same content, owner, mode and time.</summary>
    /// <exception cref="IOException">They differ, or cannot be linked.</exception>
    public static void Join(LocalName kept, LocalName replaced)
    {
        using var keptRoot = TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(kept.Directory), MountRule.Include);
        using var root = TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(replaced.Directory), MountRule.Include);
        using var first = keptRoot.Hold(kept.Path);
        using var second = root.Hold(replaced.Path);
        var one = EntryStat.Of(Calls, first.Number, kept.Path, out var oneStat);
        var other = EntryStat.Of(Calls, second.Number, replaced.Path, out var otherStat);
        if ((oneStat.DeviceMajor, oneStat.DeviceMinor) != (otherStat.DeviceMajor, otherStat.DeviceMinor))
            throw new IOException("they are on different file systems");
        if (one.Inode == other.Inode)
            return;
        if (!one.IsFile || !other.IsFile || Summary(one) != Summary(other))
            throw new IOException("they differ");

        using var reopener = DescriptorReopener.Open(Calls);
        using var left = reopener.Read(first, kept.Path);
        using var right = reopener.Read(second, replaced.Path);
        if (Calls.ExcludeWriters(right.Number) < 0)
            throw new IOException("another program may be writing to it");
        if (!HaveSameContent(left, right, replaced.Path))
            throw new IOException("they differ");
        using var parent = root.OpenParent(replaced.Path);
        Replace(first, parent, replaced.Path);
    }

    private static (long, long, int, int, int) Summary(Entry file) =>
        (file.Size, file.Mtime, file.Mode, file.Uid, file.Gid);

    private static void Replace(Descriptor file, Descriptor parent, TreePath path)
    {
        var time = TimeSpec.At(EntryStat.Of(Calls, parent.Number, path.Parent, out _).Mtime);
        var temporary = Encoding.ASCII.GetBytes($".holdfast-link-{RandomNumberGenerator.GetHexString(16)}");
        var result = Calls.LinkAt(At.WorkingDirectory, file.ProcPath, parent.Number, temporary, At.SymlinkFollow);
        SystemCallException.Check(result, "linkat", path);
        result = Calls.RenameAt2(parent.Number, temporary, parent.Number, path.Name, 0);
        if (result < 0)
            Calls.UnlinkAt(parent.Number, temporary, 0);
        SystemCallException.Check(result, "renameat2", path);
        result = Calls.UTimeNsAt(parent.Number, [], TimeSpec.Omit, time, At.EmptyPath);
        SystemCallException.Check(result, "utimensat", path.Parent);
    }

    private static bool HaveSameContent(Descriptor left, Descriptor right, TreePath path)
    {
        var (one, other) = (new byte[BufferSize], new byte[BufferSize]);
        for (var offset = 0L; ; )
        {
            var read = (int)SystemCallException.Check(Calls.PRead(left.Number, one, offset), "pread", path);
            var again = (int)SystemCallException.Check(Calls.PRead(right.Number, other, offset), "pread", path);
            if (!one.AsSpan(0, read).SequenceEqual(other.AsSpan(0, again)))
                return false;
            if (read == 0)
                return true;
            offset += read;
        }
    }
}
