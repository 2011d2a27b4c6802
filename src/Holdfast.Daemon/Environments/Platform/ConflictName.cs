using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>Names under which a second version of a file is kept beside the first: <c>notes.conflict-20250611-075940.txt</c>, with the time of its last change in UTC.</summary>
internal static class ConflictName
{
    private const int Longest = 255;

    /// <summary>The name for an entry; always the same for the same version of it.</summary>
    public static TreePath Of(Entry entry)
    {
        var name = entry.Path.Name;
        var dot = entry.IsDirectory ? -1 : name.LastIndexOf((byte)'.');
        // A name that begins with its only dot has no extension.
        var (stem, extension) = dot > 0 ? (name[..dot].ToArray(), name[dot..].ToArray()) : (name.ToArray(), []);
        var mark = Encoding.ASCII.GetBytes($".conflict-{FileTimes.ToTime(entry.Mtime).ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}");
        if (stem.Length + mark.Length + extension.Length > Longest) (stem, extension) = (Cut(name, Longest - mark.Length).ToArray(), []);
        return entry.Path.Parent.Child([.. stem, .. mark, .. extension]);
    }

    // Some file systems take whole characters only.
    private static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> name, int length)
    {
        while (length > 1 && length < name.Length && (name[length] & 0xC0) == 0x80) length--;
        return name[..Math.Min(length, name.Length)];
    }
}
