using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>What this process may do.</summary>
internal static class Privilege
{
    private const int ChangeOwner = 0;
    private const int ActAsOwner = 3;
    private const int ChangeUser = 7;
    private const int Administer = 21;

    /// <summary>Whether files can be given to anybody (CAP_CHOWN); being root alone does not say so in a container.</summary>
    public static bool MayChangeOwner(ISystemCalls calls) => Has(calls, ChangeOwner);

    /// <summary>Whether modes and times of other people's files can be set (CAP_FOWNER).</summary>
    public static bool MayActAsOwner(ISystemCalls calls) => Has(calls, ActAsOwner);

    /// <summary>Whether it can become another user (CAP_SETUID).</summary>
    public static bool MayChangeUser(ISystemCalls calls) => Has(calls, ChangeUser);

    /// <summary>Whether file systems can be administered (CAP_SYS_ADMIN).</summary>
    public static bool MayAdminister(ISystemCalls calls) => Has(calls, Administer);

    /// <summary>The groups of this process, to which it can give its own files.</summary>
    public static HashSet<int> Groups(ISystemCalls calls) =>
        [.. Status(calls, "Gid:").TakeLast(1).Concat(Status(calls, "Groups:"))
            .Select(number => (int)uint.Parse(number, CultureInfo.InvariantCulture))];

    private static bool Has(ISystemCalls calls, int capability) => Status(calls, "CapEff:") is [var effective]
        ? (ulong.Parse(effective, NumberStyles.HexNumber, CultureInfo.InvariantCulture) & (1UL << capability)) != 0
        : calls.GetEuid() == 0;

    private static string[] Status(ISystemCalls calls, string field) =>
        Encoding.ASCII.GetString(ProcFile.Read(calls, "/proc/self/status"u8)).Split('\n')
            .FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal))?[field.Length..]
            .Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) ?? [];
}

/// <summary>Reads the kernel's own files.</summary>
internal static class ProcFile
{
    /// <summary>All of a file of /proc; empty when there is none.</summary>
    public static byte[] Read(ISystemCalls calls, ReadOnlySpan<byte> path)
    {
        var number = calls.OpenAt2(At.WorkingDirectory, path, new OpenHow { Flags = OpenFlags.CloseOnExec });
        if (number < 0) return [];
        using var file = new Descriptor(calls, number);
        var content = new MemoryStream();
        var buffer = new byte[4096];
        while (true)
        {
            var read = SystemCallException.Check(calls.Read(number, buffer), "read", TreePath.Root);
            if (read == 0) return content.ToArray();
            content.Write(buffer, 0, read);
        }
    }
}
