using System.Runtime.InteropServices;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Provides <c>/proc</c> where it is not mounted, as in the chroot of a rescue system. Files are opened safely, and
/// their attributes set, only through <c>/proc/self/fd</c>.
/// </summary>
public static unsafe partial class ProcMount
{
    private const int NewMountNamespace = 0x20000;
    private const ulong NoSetIdsDevicesOrPrograms = 0x2 | 0x4 | 0x8;
    private const ulong RecursiveSlave = 0x4000 | 0x80000;
    private const int MaxPath = 4096;

    /// <summary>
    /// Mounts it in a new mount namespace and starts the program again there, because only the calling thread enters
    /// that namespace. Returns only if it is mounted already, or this process may not mount it.
    /// </summary>
    /// <param name="note">Told if the mount may stay after the program has ended.</param>
    public static void RestartIfMissing(Action<string> note)
    {
        ArgumentNullException.ThrowIfNull(note);
        var calls = LinuxSystemCalls.Instance;
        var found = calls.StatX(At.WorkingDirectory, "/proc/self"u8, At.SymlinkNoFollow, EntryStat.Mask, out _);
        if (found != -Errno.ENOENT || Unshare(NewMountNamespace) != 0)
            return;
        // Fails if the root of a chroot is no mount point. The new mount can then propagate to the rescue system.
        var isPrivate = Mount(null, "/", null, RecursiveSlave, 0) == 0;
        if (Mount("proc", "/proc", "proc", NoSetIdsDevicesOrPrograms, 0) != 0)
            return;
        if (!isPrivate)
            note("mounted /proc, which was missing; if it is still mounted afterwards, run: umount /proc");
        var program = new byte[MaxPath + 1];
        if (calls.ReadLinkAt(At.WorkingDirectory, "/proc/self/exe"u8, program.AsSpan(0, MaxPath)) < 0)
            return;
        var line = ProcFile.Read(calls, "/proc/self/cmdline"u8);
        fixed (byte* path = program)
        fixed (byte* words = line)
        {
            // Each argument ends with a zero, and the list with a null pointer.
            var arguments = new List<nint>();
            for (var start = 0; start < line.Length; start = Array.IndexOf(line, (byte)0, start) + 1)
                arguments.Add((nint)(words + start));
            _ = Execute(path, [.. arguments, 0]);
        }
    }

    [LibraryImport("libc", EntryPoint = "unshare")]
    private static partial int Unshare(int flags);

    [LibraryImport("libc", EntryPoint = "mount", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Mount(string? source, string target, string? type, ulong flags, nint data);

    [LibraryImport("libc", EntryPoint = "execv")]
    private static partial int Execute(byte* path, nint[] arguments);
}
