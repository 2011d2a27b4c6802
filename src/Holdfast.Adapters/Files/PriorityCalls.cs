using System.Globalization;
using System.Runtime.InteropServices;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>The kernel's calls on the priority of threads: zero or more when they succeeded, the negative error number when not.</summary>
internal interface IPriorityCalls
{
    /// <summary>The threads of this process.</summary>
    IReadOnlyList<int> Threads();

    /// <summary>setpriority(2) of one thread.</summary>
    int SetNice(int thread, int nice);

    /// <summary>ioprio_set(2) of one thread.</summary>
    int SetIo(int thread, int priority);

    /// <summary>ioprio_get(2) of one thread.</summary>
    int GetIo(int thread);
}

/// <summary>The kernel itself.</summary>
internal sealed partial class PriorityCalls : IPriorityCalls
{
    private const int OneThread = 1;
    private const int OneNice = 0;

    /// <inheritdoc/>
    public IReadOnlyList<int> Threads()
    {
        var (calls, path) = (LinuxSystemCalls.Instance, TreePath.From("proc/self/task"));
        var number = calls.OpenAt2(At.WorkingDirectory, "/proc/self/task"u8, new OpenHow { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec });
        // Without /proc only this thread is known. Opening a store says what to do.
        if (number == -Errno.ENOENT) return [0];
        using var directory = new Descriptor(calls, SystemCallException.Check(number, "openat2", path));
        var reader = new DirectoryReader(calls);
        reader.Begin(directory.Number);
        var threads = new List<int>();
        for (var name = reader.Next(path); !name.IsEmpty; name = reader.Next(path)) threads.Add(int.Parse(name, CultureInfo.InvariantCulture));
        return threads;
    }

    /// <inheritdoc/>
    public int SetNice(int thread, int nice) => Result(setpriority(OneNice, thread, nice));

    /// <inheritdoc/>
    public int SetIo(int thread, int priority) => Result((int)syscall(KernelValues.Here.SetIoPriority, OneThread, thread, priority));

    /// <inheritdoc/>
    public int GetIo(int thread) => Result((int)syscall(KernelValues.Here.GetIoPriority, OneThread, thread, 0));

    private static int Result(int result) => result >= 0 ? result : -Marshal.GetLastPInvokeError();

#pragma warning disable IDE1006, SA1300 // the names are the C library's
    [LibraryImport("libc", SetLastError = true)] private static partial int setpriority(int which, int who, int value);
    [LibraryImport("libc", SetLastError = true)] private static partial nint syscall(long number, nint first, nint second, nint third);
#pragma warning restore IDE1006, SA1300
}
