using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Finds out whether later changes of an open file show in its times.</summary>
internal static class OpenWriters
{
    /// <summary>
    /// Whether no program can write to a file at present, and its last change was long enough ago for the next one to get another time. Long calls that write, and mapped
    /// memory, change a file under the time at which they began.
    /// </summary>
    /// <param name="tree">The store.</param>
    /// <param name="file">The file, open for reading only.</param>
    /// <param name="entry">What it looked like before.</param>
    public static bool AreExcluded(LocalTree tree, Descriptor file, Entry entry) =>
        // Nobody writes to a snapshot, which says nothing about the file itself.
        tree.Root.Frozen?.Locate(entry.Path) is null &&
        Age(tree, entry) >= FileTimes.Tick && tree.Calls.FStatFs(file.Number, out var stat) >= 0 && StatFs.UpdatesTimeOnWrite(stat.Type) && tree.Calls.TestWriters(file.Number) == 0;

    /// <summary>Whether a program has a file open for writing. False if it is gone, or if the system does not tell.</summary>
    public static bool Exist(LocalTree tree, TreePath path)
    {
        try
        {
            using var held = tree.Root.Hold(path);
            if (!EntryStat.Of(tree.Calls, held.Number, path, out _).IsFile) return false;
            using var file = tree.DescriptorReopener.Read(held, path);
            return tree.Calls.TestWriters(file.Number) > 0;
        }
        catch (SystemCallException failure) when (failure.Error is Errno.ENOENT or Errno.EACCES or Errno.EPERM) { return false; }
    }

    /// <summary>Nanoseconds since the last change.</summary>
    public static long Age(LocalTree tree, Entry entry) => (FileTimes.Of(tree.Time.GetUtcNow())) - entry.Ctime;
}
