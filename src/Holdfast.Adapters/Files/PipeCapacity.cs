using System.Runtime.InteropServices;

namespace Holdfast.Adapters.Files;

/// <summary>What a pipe to another program holds before whoever fills it must wait: 64 KiB, which is less than one large packet.</summary>
internal static partial class PipeCapacity
{
    private const int SetSize = 1031;

    // Two of the largest packets. The system counts what all pipes of a user may hold, and gives little to those made after that.
    private const int Wide = 512 << 10;

    /// <summary>Gives a pipe more room, where the system has it to give; else all is as it was.</summary>
    /// <returns>Whether it has more room now.</returns>
    public static bool Widen(SafeHandle pipe) => Control(pipe, SetSize, Wide) >= 0;

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(SafeHandle descriptor, int command, int value);
}
