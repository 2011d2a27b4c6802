using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Captures;

/// <summary>An empty private directory for the copy of one database. Disposing removes it.</summary>
/// <param name="Path">The directory.</param>
/// <param name="Shortage">Why a whole copy does not fit there; null if it does.</param>
/// <param name="Remove">Removes it.</param>
internal sealed record Staging(string Path, CaptureException? Shortage, Action Remove) : IDisposable
{
    public void Dispose() => Remove();
}

/// <summary>
/// Finds room for copies of databases. Memory serves while the disk is too full: that is when applications die, and
/// leave their last commits in a log.
/// </summary>
/// <param name="disk">The directory for temporary files.</param>
/// <param name="memory">A directory in memory that all users share; null for none.</param>
/// <param name="spare">Bytes that copies leave free on the disk.</param>
internal sealed class StagingAreas(string disk, string? memory, long spare)
{
    private const string Name = "captures";

    // Two copies can exist at once.
    private const int ShareOfMemory = 8;

    private static readonly RestartingCalls Calls = new(LinuxSystemCalls.Instance);
    private readonly string _prefix =
        $"holdfast-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(disk)), 0, 8)}-";
    private readonly Lock _gate = new();
    private string? _onDisk;
    private long _made;

    private bool HasMemory =>
        memory is not null
        && Calls.StatX(At.WorkingDirectory, Encoding.UTF8.GetBytes(memory), 0, EntryStat.Mask, out _) >= 0;

    /// <summary>Removes what an earlier process left behind.</summary>
    /// <exception cref="IOException">Something could not be removed.</exception>
    public void Clean()
    {
        PrivateTree.RemoveIfThere(disk, Name);
        if (!HasMemory)
            return;
        using var root = Open(memory!);
        using var listed = root.Open(TreePath.Root, OpenFlags.Directory);
        var names = DirectoryReader.Names(Calls, listed, TreePath.Root).Select(name => Encoding.UTF8.GetString(name));
        foreach (var left in names.Where(name => name.StartsWith(_prefix, StringComparison.Ordinal)))
            PrivateTree.RemoveIfThere(memory!, left);
    }

    /// <summary>Makes a directory on the disk, unless a copy does not fit there and memory has more room.</summary>
    /// <exception cref="SystemCallException">It could not be made.</exception>
    public Staging Make(long size)
    {
        var (name, free) = (FormattableString.Invariant($"{Interlocked.Increment(ref _made)}"), FreeIn(disk));
        var shortage =
            free >= size + spare
                ? null
                : new CaptureException(
                    CaptureFault.Full,
                    $"needs {size} bytes of temporary space in {disk}, where {free} are free"
                );
        if (shortage is not null && RoomInMemory() is > 0 and var room && room > free - spare)
        {
            // The copy is given to the owner of the database, who must not be able to rename its directory.
            var own = _prefix + RandomNumberGenerator.GetHexString(16, lowercase: true);
            return new Staging(
                PrivateTree.Make(PrivateTree.Make(memory!, own), name),
                room >= size ? null : shortage,
                () => PrivateTree.RemoveIfThere(memory!, own)
            );
        }
        lock (_gate)
            _onDisk ??= PrivateTree.Make(disk, Name);
        return new Staging(PrivateTree.Make(_onDisk, name), shortage, () => PrivateTree.RemoveIfThere(_onDisk, name));
    }

    private long RoomInMemory() =>
        HasMemory ? Math.Min(FreeIn(memory!) / 2, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / ShareOfMemory) : 0;

    private static TreeRoot Open(string directory) =>
        TreeRoot.Open(Calls, Encoding.UTF8.GetBytes(directory), MountRule.Skip);

    private static long FreeIn(string directory)
    {
        using var root = Open(directory);
        SystemCallException.Check(Calls.FStatFs(root.Number, out var stat), "fstatfs", TreePath.Root);
        return (long)stat.BlocksAvailable * stat.FragmentSize;
    }
}
