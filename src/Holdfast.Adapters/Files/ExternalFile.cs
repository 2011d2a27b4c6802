using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// A small file of another program, outside of stores, as it was when it was read. It is replaced whole and keeps owner, mode and access control list:
/// what stands under its name is the old one or the new one, whatever ends the program or the machine.
/// </summary>
public sealed class ExternalFile
{
    /// <summary>Format of the date in the name of a backup.</summary>
    public const string BackupDate = "yyyyMMdd_HHmmss";

    private const int MaxBytes = 64 << 20;
    private const int OwnerOnly = Modes.O600;
    private static readonly byte[] AccessList = "system.posix_acl_access"u8.ToArray();
    private readonly ISystemCalls _calls;
    private readonly Entry _entry;
    private readonly byte[] _acl;

    private ExternalFile(ISystemCalls calls, string path, Entry entry, byte[] acl, byte[] content) =>
        (_calls, Path, _entry, _acl, Content) = (calls, path, entry, acl, content);

    /// <summary>Its path without links.</summary>
    public string Path { get; }

    /// <summary>What was in it.</summary>
    public ReadOnlyMemory<byte> Content { get; }

    /// <summary>Its status time.</summary>
    public long Ctime => _entry.Ctime;

    /// <summary>Reads a file; links in its path are followed.</summary>
    /// <exception cref="IOException">It is not there, cannot be read, or is not a regular file of a usual size.</exception>
    public static ExternalFile Read(string path) => Read(path, LinuxSystemCalls.Instance);

    /// <summary>Deletes a file in a directory where others may write: a link under its name is refused, not followed.</summary>
    /// <exception cref="IOException">It is not a regular file, or could not be deleted.</exception>
    public static void Delete(string directory, string name)
    {
        var resolved = new SystemPathResolver().Resolve(directory);
        Open($"{resolved.Path.TrimEnd('/')}/{name}", new RestartingCalls(LinuxSystemCalls.Instance)).Delete();
    }

    internal static ExternalFile Read(string path, ISystemCalls system)
    {
        var resolved = new SystemPathResolver().Resolve(path);
        if (resolved.End is not { } end) throw new IOException(resolved.Trouble ?? $"{path} does not exist");
        return end.Kind == PathStepKind.File ? Open(resolved.Path, new RestartingCalls(system)) : throw new IOException($"{path} is not a regular file");
    }

    private static ExternalFile Open(string path, RestartingCalls calls)
    {
        return Do(path, () =>
        {
            using var directory = Directory(calls, path);
            using var file = Open(calls, directory, Name(path), OpenFlags.NonBlocking, 0);
            var entry = EntryStat.Of(calls, file.Number, Shown(path), out _);
            if (!entry.IsFile || entry.Size > MaxBytes) throw new IOException($"{path} is {(entry.IsFile ? $"too large: {entry.Size} bytes" : "not a regular file")}");
            var acl = new byte[Math.Max(0, calls.FGetXattr(file.Number, AccessList, []))];
            if (acl.Length > 0) SystemCallException.Check(calls.FGetXattr(file.Number, AccessList, acl), "fgetxattr", Shown(path));
            using var content = new MemoryStream();
            var buffer = new byte[64 << 10];
            for (int read; (read = SystemCallException.Check(calls.PRead(file.Number, buffer, content.Length), "pread", Shown(path))) > 0 && content.Length <= MaxBytes;) content.Write(buffer, 0, read);
            return new ExternalFile(calls, path, entry, acl, content.ToArray());
        });
    }

    /// <summary>Writes what was read into a new file beside it, <c>NAME.backup.DATE</c>, with the same owner and mode.</summary>
    /// <param name="now">Now, in the zone of the machine.</param>
    /// <returns>Its path.</returns>
    /// <exception cref="IOException">It could not be written.</exception>
    public string Backup(DateTimeOffset now)
    {
        string path;
        while (System.IO.Path.Exists(path = $"{Path}.backup.{now.ToString(BackupDate, CultureInfo.InvariantCulture)}")) now = now.AddSeconds(1);
        Write(path, Content.Span, RenameFlags.NoReplace);
        return path;
    }

    /// <summary>Replaces it.</summary>
    /// <exception cref="IOException">It could not be replaced, or was changed since it was read; nothing has changed.</exception>
    public void Replace(ReadOnlySpan<byte> content) => Write(Path, content, 0);

    private void Delete() => Do(Path, () =>
    {
        using var directory = Directory(_calls, Path);
        CheckUntouched(directory, Path);
        return SystemCallException.Check(_calls.UnlinkAt(directory.Number, Name(Path), 0), "unlinkat", Shown(Path));
    });

    private void CheckUntouched(Descriptor directory, string path)
    {
        SystemCallException.Check(EntryStat.Look(_calls, directory.Number, Name(path), Shown(path), 0, out var now), "statx", Shown(path));
        if (now is null || !EntryIdentity.IsUntouched(_entry, now)) throw new IOException($"{path}: {EntryIdentity.Difference(_entry, now)}; nothing was changed, try again");
    }

    private void Write(string path, ReadOnlySpan<byte> content, uint flags)
    {
        var bytes = content.ToArray();
        Do(path, () =>
        {
            var (name, temporary) = (Name(path), Encoding.UTF8.GetBytes($".{System.IO.Path.GetFileName(path)}.holdfast"));
            using var directory = Directory(_calls, path);
            // One at a time, so that what an interrupted one left behind can be removed.
            if (_calls.Flock(directory.Number, FlockOperations.Exclusive | FlockOperations.NonBlocking) == -Errno.EAGAIN) throw new IOException($"{path} is being changed by another process");
            _ = _calls.UnlinkAt(directory.Number, temporary, 0);
            try
            {
                using (var file = Open(_calls, directory, temporary, OpenFlags.ReadWrite | OpenFlags.Create | OpenFlags.Exclusive, OwnerOnly))
                {
                    ContentWriter.WriteAll(_calls, file.Number, bytes, 0, Shown(path));
                    SystemCallException.Check(_calls.FChownAt(file.Number, [], _entry.Uid, _entry.Gid, At.EmptyPath), "fchownat", Shown(path));
                    SystemCallException.Check(_calls.FChmod(file.Number, _entry.Mode), "fchmod", Shown(path));
                    if (_acl.Length > 0) SystemCallException.Check(_calls.FSetXattr(file.Number, AccessList, _acl, 0), "fsetxattr", Shown(path));
                    SystemCallException.Check(_calls.FSync(file.Number), "fsync", Shown(path));
                    file.CloseWritten(Shown(path));
                }
                if (flags != RenameFlags.NoReplace) CheckUntouched(directory, path);
                SystemCallException.Check(_calls.RenameAt2(directory.Number, temporary, directory.Number, name, flags), "renameat2", Shown(path));
            }
            catch
            {
                _ = _calls.UnlinkAt(directory.Number, temporary, 0);
                throw;
            }
            return SystemCallException.Check(_calls.FSync(directory.Number), "fsync", Shown(path));
        });
    }

    private static T Do<T>(string path, Func<T> work)
    {
        try { return work(); }
        catch (SystemCallException e) { throw new IOException($"{path}: {e.Call}: {Errno.Describe(e.Error)}", e); }
    }

    private static Descriptor Directory(ISystemCalls calls, string path)
    {
        var above = System.IO.Path.GetDirectoryName(path) ?? "/";
        return new Descriptor(calls, SystemCallException.Check(calls.OpenAt2(At.WorkingDirectory, Encoding.UTF8.GetBytes(above),
            new OpenHow { Flags = OpenFlags.Directory | OpenFlags.CloseOnExec, Resolve = ResolveFlags.NoSymlinks }), "openat2", Shown(path)));
    }

    private static Descriptor Open(ISystemCalls calls, Descriptor directory, byte[] name, ulong flags, ulong mode) =>
        new(calls, SystemCallException.Check(calls.OpenAt2(directory.Number, name,
            new OpenHow { Flags = flags | OpenFlags.NoFollow | OpenFlags.CloseOnExec, Mode = mode, Resolve = ResolveFlags.Beneath | ResolveFlags.NoSymlinks }), "openat2", TreePath.FromBytes(name)));

    private static byte[] Name(string path) => Encoding.UTF8.GetBytes(System.IO.Path.GetFileName(path));

    private static TreePath Shown(string path) => TreePath.From(System.IO.Path.GetFileName(path));
}
