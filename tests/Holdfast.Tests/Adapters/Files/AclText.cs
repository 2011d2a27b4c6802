using System.Diagnostics;

namespace Holdfast.Tests.Adapters.Files;

/// <summary>Sets and reads access control lists with the system's programs.</summary>
internal static class AclText
{
    public static void Set(string path, string entries) => Tools.Run("setfacl", "-m", entries, path);

    /// <summary>The mode and both lists, such as <c>user::rw- group::--- other::---</c>.</summary>
    public static string Of(string path)
    {
        var start = new ProcessStartInfo("getfacl", ["-cnpE", path]) { RedirectStandardOutput = true };
        using var process = Process.Start(start)!;
        var lines = process.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return string.Join(' ', lines);
    }
}
