using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Finds deleted files that programs still have open.</summary>
internal static class UnlinkedFiles
{
    private const int MaxPath = 4096;
    private const int WritableByOwner = 0x80; // 0200

    private static ReadOnlySpan<byte> Mark => " (deleted)"u8;

    /// <summary>The former names below an open directory that are open for writing, each with one of its processes.</summary>
    /// <remarks>Processes that this one may not examine are left out.</remarks>
    public static Dictionary<TreePath, int> FindWritten(ISystemCalls calls, int directory)
    {
        byte[] top = [.. MountPoints.PlaceOf(calls, directory).AsSpan().TrimEnd((byte)'/'), (byte)'/'];
        var (found, buffer) = (new Dictionary<TreePath, int>(), new byte[MaxPath]);
        foreach (var process in ListNumbers(calls, "/proc"))
        {
            foreach (var number in ListNumbers(calls, FormattableString.Invariant($"/proc/{process}/fd")))
            {
                var link = Encoding.ASCII.GetBytes(FormattableString.Invariant($"/proc/{process}/fd/{number}"));
                var target = buffer.AsSpan(0, Math.Max(0, calls.ReadLinkAt(At.WorkingDirectory, link, buffer)));
                if (
                    target.Length > top.Length + Mark.Length
                    && target.StartsWith(top)
                    && target.EndsWith(Mark)
                    // The mode of the link tells how the file was opened.
                    && calls.StatX(At.WorkingDirectory, link, At.SymlinkNoFollow, EntryStat.Mask, out var stat) >= 0
                    && (stat.Mode & WritableByOwner) != 0
                )
                    found.TryAdd(TreePath.Trusted([.. target[top.Length..^Mark.Length]]), process);
            }
        }
        return found;
    }

    private static List<int> ListNumbers(ISystemCalls calls, string path)
    {
        var how = new OpenHow { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec };
        if (calls.OpenAt2(At.WorkingDirectory, Encoding.ASCII.GetBytes(path), how) is not (>= 0 and var number))
            return [];
        using var directory = new Descriptor(calls, number);
        try
        {
            return
            [
                .. DirectoryReader
                    .Names(calls, directory, TreePath.Root)
                    .Where(name => char.IsAsciiDigit((char)name[0]))
                    .Select(name => int.Parse(name, CultureInfo.InvariantCulture)),
            ];
        }
        // The process has ended, or has changed its user.
        catch (SystemCallException failure) when (failure.Error is Errno.ENOENT or Errno.EACCES)
        {
            return [];
        }
    }
}
