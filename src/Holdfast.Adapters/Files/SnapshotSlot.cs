using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// A directory with the btrfs snapshots of one run. It is locked while they are needed, and the kernel unlocks it
/// however the process ends. Nothing new is made before unlocked ones are empty, so snapshots cannot pile up.
/// </summary>
internal sealed class SnapshotSlot : IDisposable
{
    private const int ArgumentsSize = 4096;
    private const ulong ReadOnly = 2;
    private readonly ISystemCalls _calls;
    private readonly Descriptor _directory;
    private int _count;

    private SnapshotSlot(ISystemCalls calls, Descriptor directory) => (_calls, _directory) = (calls, directory);

    /// <summary>Empties all slots that nobody uses, and takes the first of them.</summary>
    /// <param name="calls">The calls into the kernel.</param>
    /// <param name="folder">The directory of the slots, which only this user can write to.</param>
    /// <exception cref="SystemCallException">That failed.</exception>
    public static SnapshotSlot Take(ISystemCalls calls, int folder)
    {
        SnapshotSlot? taken = null;
        try
        {
            for (var index = 0; ; index++)
            {
                if (taken is null && calls.MkdirAt(folder, NameOf(index), Modes.O700) is var made and not -Errno.EEXIST)
                    SystemCallException.Check(made, "mkdirat", TreePath.Root);
                var number = Open(calls, folder, NameOf(index));
                if (number == -Errno.ENOENT && taken is not null)
                    return taken;
                using var directory = new Descriptor(
                    calls,
                    SystemCallException.Check(number, "openat2", TreePath.Root)
                );
                var locked = calls.Flock(number, FlockOperations.Exclusive | FlockOperations.NonBlocking);
                if (locked == -Errno.EAGAIN)
                    continue;
                SystemCallException.Check(locked, "flock", TreePath.Root);
                Empty(calls, number);
                taken ??= new SnapshotSlot(calls, directory.Move());
            }
        }
        catch
        {
            taken?.Dispose();
            throw;
        }
    }

    /// <summary>Makes a read-only snapshot of a subvolume.</summary>
    /// <returns>Its path.</returns>
    /// <exception cref="SystemCallException">That failed.</exception>
    public byte[] Add(int subvolume)
    {
        var name = NameOf(_count++);
        // struct btrfs_ioctl_vol_args_v2
        var arguments = new byte[ArgumentsSize];
        BinaryPrimitives.WriteInt64LittleEndian(arguments, subvolume);
        BinaryPrimitives.WriteUInt64LittleEndian(arguments.AsSpan(16), ReadOnly);
        name.CopyTo(arguments, 56);
        var result = _calls.ChangeSubvolumes(_directory.Number, FileSystemRequests.MakeSnapshot, arguments);
        SystemCallException.Check(result, "ioctl (making a snapshot)", TreePath.Root);
        return [.. _directory.ProcPath, (byte)'/', .. name];
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        try
        {
            Empty(_calls, _directory.Number);
        }
        catch (SystemCallException)
        {
            // The next run tries again, and reports it.
        }
        _directory.Dispose();
    }

    private static byte[] NameOf(int index) => Encoding.ASCII.GetBytes(index.ToString(CultureInfo.InvariantCulture));

    private static int Open(ISystemCalls calls, int directory, ReadOnlySpan<byte> name) =>
        calls.OpenAt2(
            directory,
            name,
            new OpenHow { Flags = OpenFlags.Directory | OpenFlags.NoFollow | OpenFlags.CloseOnExec }
        );

    private static void Empty(ISystemCalls calls, int directory)
    {
        SystemCallException.Check((int)calls.LSeek(directory, 0, Whence.Start), "lseek", TreePath.Root);
        var (reader, names) = (new DirectoryReader(calls), new List<byte[]>());
        reader.Begin(directory);
        for (var name = reader.Next(TreePath.Root); !name.IsEmpty; name = reader.Next(TreePath.Root))
            names.Add(name.ToArray());
        foreach (var name in names)
        {
            // struct btrfs_ioctl_vol_args
            var arguments = new byte[ArgumentsSize];
            name.CopyTo(arguments, 8);
            var result = calls.ChangeSubvolumes(directory, FileSystemRequests.DeleteSubvolume, arguments);
            SystemCallException.Check(result, "ioctl (deleting an earlier snapshot)", TreePath.Root);
        }
    }
}
