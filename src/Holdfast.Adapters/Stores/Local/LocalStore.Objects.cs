using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <content>Files in the format of another program.</content>
public sealed partial class LocalStore : IObjectStore
{
    // Null unless the store is used as a repository.
    private ObjectFolders? _folders;

    private ObjectFolders Folders => LazyInitializer.EnsureInitialized(ref _folders, () => new ObjectFolders(_tree));

    ValueTask<IReadOnlyList<StoredObject>> IObjectStore.ListObjectsAsync(
        TreePath folder,
        CancellationToken cancellation
    ) => new(Do(folder, () => ListObjects(folder), cancellation));

    ValueTask<int> IObjectStore.ReadObjectAsync(
        TreePath path,
        long offset,
        Memory<byte> buffer,
        CancellationToken cancellation
    ) => new(Do(path, () => ReadObject(path, offset, buffer.Span), cancellation));

    async ValueTask IObjectStore.WriteObjectAsync(NewObject file, CancellationToken cancellation)
    {
        if (file.IsBulk && IObjectStore.RoomForBulk(await CapacityAsync(cancellation)) < file.Content.Count)
            throw new StoreException(_tree.Name, file.Path, StoreFault.Full, "no space left on the disk");
        Do(file.Path, () => WriteObject(file), cancellation);
    }

    ValueTask IObjectStore.DeleteObjectAsync(TreePath path, CancellationToken cancellation)
    {
        Do(path, () => DeleteObject(path), cancellation);
        return ValueTask.CompletedTask;
    }

    private List<StoredObject> ListObjects(TreePath folder)
    {
        var (found, number) = (new List<StoredObject>(), Folders.TryOpen(folder, OpenFlags.Directory));
        if (number == -Errno.ENOENT)
            return found;
        using var directory = new Descriptor(_tree.Calls, SystemCallException.Check(number, "openat2", folder));
        foreach (var name in DirectoryReader.Names(_tree.Calls, directory, folder))
        {
            if (_tree.Look(directory, name, folder.Child(name)) is { } entry)
                found.Add(
                    new(Encoding.Latin1.GetString(name), entry.Size, entry.Mtime / 1_000_000_000)
                    {
                        IsDirectory = entry.IsDirectory,
                    }
                );
        }
        return found;
    }

    private int ReadObject(TreePath path, long offset, Span<byte> buffer)
    {
        using var file = Folders.Open(path, OpenFlags.ReadOnly | OpenFlags.NonBlocking);
        var length = 0;
        for (var read = -1; read != 0 && length < buffer.Length; length += read)
            read = SystemCallException.Check(
                _tree.Calls.PRead(file.Number, buffer[length..], offset + length),
                "pread",
                path
            );
        return length;
    }

    private bool WriteObject(NewObject file)
    {
        var (calls, path, temporary) = (_tree.Calls, file.Path, file.NewTemporary());
        var top = EntryStat.Of(calls, _tree.Root.Number, TreePath.Root, out _);
        using var root = _tree.Root.Open(TreePath.Root, OpenFlags.Path | OpenFlags.Directory);
        var mode = IObjectStore.ModeFor(
            top.Mode,
            _tree.Look(root, IObjectStore.Config.Name, IObjectStore.Config)?.Mode ?? 0
        );
        using var directory = MakeDirectories(path.Parent, top, mode);
        try
        {
            var how = OpenHow.NewFile(
                OpenFlags.WriteOnly,
                (ulong)(mode & Modes.O444),
                ResolveFlags.Beneath | ResolveFlags.NoSymlinks
            );
            using (
                var written = new Descriptor(
                    calls,
                    SystemCallException.Check(calls.OpenAt2(directory.Number, temporary.Name, how), "openat2", path)
                )
            )
            {
                SetAccess(written, path, top, mode & Modes.O444);
                ContentWriter.WriteAll(calls, written.Number, file.Content, 0, path);
                SystemCallException.Check(calls.FSync(written.Number), "fsync", path);
                written.CloseWritten(path);
            }
            var result = calls.RenameAt2(
                directory.Number,
                temporary.Name,
                directory.Number,
                path.Name,
                file.IsExclusive ? RenameFlags.NoReplace : 0
            );
            if (
                result is -Errno.EINVAL or -Errno.ENOSYS or -Errno.EOPNOTSUPP
                && _tree.Look(directory, path.Name, path) is null
            )
                result = calls.RenameAt2(directory.Number, temporary.Name, directory.Number, path.Name, 0);
            if (result == -Errno.EEXIST)
                throw StoreErrors.Exists(_tree.Name, path);
            SystemCallException.Check(result, "renameat2", path);
        }
        catch
        {
            _ = calls.UnlinkAt(directory.Number, temporary.Name, 0);
            throw;
        }
        return SyncDirectory(directory, path);
    }

    private Descriptor MakeDirectories(TreePath path, Entry top, int mode)
    {
        var number = Folders.TryOpen(path, OpenFlags.Directory);
        if (number != -Errno.ENOENT || path.IsRoot)
            return new Descriptor(_tree.Calls, SystemCallException.Check(number, "openat2", path));
        using var parent = MakeDirectories(path.Parent, top, mode);
        if (_tree.Calls.MkdirAt(parent.Number, path.Name, mode) is not -Errno.EEXIST and var result)
            SystemCallException.Check(result, "mkdirat", path);
        SyncDirectory(parent, path);
        var made = Folders.Open(path, OpenFlags.Directory);
        SetAccess(made, path, top, mode);
        return made;
    }

    // Neither the umask nor root as the writer may lock out the users of a repository. Some file systems have no owners or modes.
    private void SetAccess(Descriptor made, TreePath path, Entry top, int mode)
    {
        if ((mode & Modes.O77) != 0)
            _ = _tree.Calls.FChmod(made.Number, EntryStat.Of(_tree.Calls, made.Number, path, out _).Mode | mode);
        if (top.Uid != 0 && _tree.Calls.GetEuid() == 0)
            _ = _tree.Calls.FChownAt(made.Number, [], top.Uid, top.Gid, At.EmptyPath);
    }

    private bool DeleteObject(TreePath path)
    {
        var number = Folders.TryOpen(path.Parent, OpenFlags.Directory);
        if (number == -Errno.ENOENT)
            return false;
        using var directory = new Descriptor(_tree.Calls, SystemCallException.Check(number, "openat2", path));
        if (_tree.Calls.UnlinkAt(directory.Number, path.Name, 0) is not -Errno.ENOENT and var result)
            SystemCallException.Check(result, "unlinkat", path);
        return SyncDirectory(directory, path);
    }

    // Network file systems make names durable by themselves, and refuse this call.
    private bool SyncDirectory(Descriptor directory, TreePath path) =>
        _tree.Calls.FSync(directory.Number) is not (-Errno.EINVAL or -Errno.EOPNOTSUPP) and var result
        && SystemCallException.Check(result, "fsync", path) == 0;
}
