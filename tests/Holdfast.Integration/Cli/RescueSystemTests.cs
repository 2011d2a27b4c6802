using System.Runtime.InteropServices;
using Holdfast.Adapters.Files;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cli;

/// <summary>
/// A system without <c>/proc</c>. Only the native program starts there, so a worker unmounts it after its own start.
/// </summary>
public sealed class RescueSystemTests
{
    private const int Detach = 2;

    [Fact]
    public void A_program_without_proc_starts_again_with_it_and_leaves_no_mount_behind()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, for a mount namespace");
        using var place = new TempDirectory();
        const string script = """
            unshare -m bash -c '"$@"; test -e /proc/self || echo "still missing outside"' - "$1" without-proc "$2" "" "a b"
            """;

        var output = Shell.Run(script, Environment.ProcessPath!, Path.Combine(place.Path, "started"));

        Assert.Equal("mounted: [] [a b]\nstill missing outside\n", output);
    }

    /// <summary>The worker. Its first argument names a file that tells the second start from the first.</summary>
    internal static int Work(string[] arguments)
    {
        var isFirst = !File.Exists(arguments[0]);
        File.WriteAllText(arguments[0], "");
        if (isFirst && Unmount([.. "/proc\0"u8], Detach) != 0)
            return 2;
        ProcMount.RestartIfMissing(_ => { });
        var isMounted = !isFirst && File.Exists("/proc/self/status");
        Console.WriteLine($"{(isMounted ? "mounted" : "missing")}: [{string.Join("] [", arguments[1..])}]");
        return 0;
    }

    [DllImport("libc", EntryPoint = "umount2")]
    private static extern int Unmount(byte[] path, int flags);
}
