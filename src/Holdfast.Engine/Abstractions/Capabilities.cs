using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>
/// Writes in two steps, so that many files share the cost of a sync: stage all, flush, publish all, flush. A staged file is invisible
/// until it is published. After a crash, only temporary files remain, which are removed later.
/// </summary>
public interface IStagingStore
{
    /// <summary>Writes content and metadata under a temporary name.</summary>
    ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation);

    /// <summary>Makes everything done so far durable: content, names and metadata.</summary>
    ValueTask FlushAsync(CancellationToken cancellation);

    /// <summary>Largest file that a remote store accepts without waiting for the server; -1 for none.</summary>
    long SizeGathered => -1;

    /// <summary>When a batch is flushed, if a flush costs more than a sync; null for the usual limits.</summary>
    (int Operations, TimeSpan Age)? Batch => null;
}

/// <summary>A file that was written under a temporary name.</summary>
public interface IStagedWrite : IAsyncDisposable
{
    /// <summary>The request.</summary>
    WriteRequest Request { get; }

    /// <summary>Hash of the content that was written; null for links.</summary>
    ContentHash? Hash { get; }

    /// <summary>The temporary file. Its inode, size and time stay the same when it is renamed. Null if the store does not know them, or only after a flush.</summary>
    Entry? Made { get; }

    /// <summary>Renames it to its final name, atomically. A replaced file goes to the trash. Durable after the next flush.</summary>
    /// <exception cref="PreconditionFailedException">The existing file is not the expected one; nothing was changed.</exception>
    ValueTask<Written> PublishAsync(CancellationToken cancellation);
}

/// <summary>Creates directories with their content under a temporary name, and renames them when they are complete.</summary>
public interface IDirectoryStagingStore
{
    /// <summary>Creates an empty directory under a temporary name.</summary>
    ValueTask<IStagedDirectory> StageDirectoryAsync(Entry wanted, CancellationToken cancellation);
}

/// <summary>A directory that was created under a temporary name.</summary>
public interface IStagedDirectory : IAsyncDisposable
{
    /// <summary>The temporary directory. Its inode stays the same when it is renamed.</summary>
    Entry Made { get; }

    /// <summary>Stages a file or symbolic link in this directory. It can be published alone before the directory is; afterwards publishing only returns the result.</summary>
    ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation);

    /// <summary>Renames the directory with all staged files, atomically. No file may be being written in it. Durable after the next flush.</summary>
    /// <returns>The entry under its final name.</returns>
    /// <exception cref="PreconditionFailedException">The name exists already. The staged files can still be published one by one.</exception>
    ValueTask<Entry> PublishAsync(CancellationToken cancellation);
}

/// <summary>A store that can test what its server supports and what this account may do there.</summary>
public interface IProbingStore
{
    /// <summary>Creates an empty directory in <c>.holdfast</c>, which can be opened as a store of its own.</summary>
    ValueTask CreateTestDirectoryAsync(string name, CancellationToken cancellation);

    /// <summary>Deletes such a directory with its content.</summary>
    ValueTask DeleteTestDirectoryAsync(string name, CancellationToken cancellation);

    /// <summary>Tests what a backup does not show. Writes only into <c>.holdfast</c>, and removes that afterwards.</summary>
    /// <returns>The result of each test, also of successful ones.</returns>
    /// <exception cref="StoreException">The tests cannot be continued.</exception>
    IAsyncEnumerable<Finding> ProbeAsync(CancellationToken cancellation);
}

/// <summary>A store in which an interrupted run can leave work for the next one.</summary>
public interface IInterruptedStore
{
    /// <summary>Whether there are files that are not under their names yet. The next lock of the store completes them.</summary>
    bool IsInterrupted { get; }

    /// <summary>Whether it keeps the beginnings of files, so that their transfers can resume.</summary>
    ValueTask<bool> HasPartialFilesAsync(CancellationToken cancellation);

    /// <summary>Deletes all of them. Needs the store's lock.</summary>
    ValueTask DropPartialFilesAsync(CancellationToken cancellation);

    /// <summary>Whether a run holds the lock of the store, and so was not interrupted.</summary>
    ValueTask<bool> IsLockedAsync(CancellationToken cancellation);
}

/// <summary>Directories that exist independently of files, with metadata of their own.</summary>
public interface IDirectoryStore
{
    /// <summary>Whether changes in a directory leave its own metadata as it is. Several directories can then be created in parallel, parents first.</summary>
    bool AreIndependent => false;

    /// <summary>Creates a directory that this process can write to until its mode is set. It must not exist.</summary>
    ValueTask<Entry> MakeDirectoryAsync(Entry wanted, CancellationToken cancellation);
}

/// <summary>Changes metadata without writing content.</summary>
public interface IMetadataStore
{
    /// <summary>Sets metadata if the entry is still as <paramref name="expected"/>. Sets the owner before the mode, and never set-id bits of files.</summary>
    /// <param name="expected">The entry as it was listed; with <see cref="Entry.Xattrs"/> only if they were read after the store was locked.</param>
    /// <param name="metadata">The metadata to set.</param>
    /// <param name="acl">What to do if the mode of an entry with an access control list is to change.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The entry after the change.</returns>
    /// <exception cref="StoreException"><see cref="StoreFault.Refused"/> for entries that are never changed: special files, files with a hard link outside the tree, an ACL under <see cref="AclRule.Skip"/>.</exception>
    ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation);

    /// <summary>Whether access control lists are not written with an entry, but can be set afterwards.</summary>
    bool SetsAclsLater => false;

    /// <summary>Gives entries exactly their access control lists, which removes inherited ones.</summary>
    /// <returns>The entries that still have other lists.</returns>
    ValueTask<IReadOnlyList<Entry>> SetAclsAsync(IReadOnlyList<Entry> wanted, CancellationToken cancellation) => throw new NotSupportedException();

    /// <summary>The entry with its access control lists, also where they are only set afterwards.</summary>
    ValueTask<Entry> ReadAclsAsync(Entry entry, CancellationToken cancellation) => ReadXattrsAsync(entry, cancellation);

    /// <summary>Some directories with the access control lists and birth times that a listing does not show.</summary>
    ValueTask<IReadOnlyList<Entry>> ExamineAsync(IReadOnlyList<Entry> directories, CancellationToken cancellation) => ValueTask.FromResult(directories);

    /// <summary>The entry with its extended attributes.</summary>
    ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation);

    /// <summary>Whether a program is known to have a file open for writing.</summary>
    ValueTask<bool> HasWritersAsync(TreePath path, CancellationToken cancellation) => ValueTask.FromResult(false);
}

/// <summary>Renames entries inside the store.</summary>
public interface IMovingStore
{
    /// <summary>Renames the entry if it is still as expected and the new name is free.</summary>
    ValueTask<Entry> MoveAsync(Entry expected, TreePath to, CancellationToken cancellation);

    /// <summary>Whether an entry can be renamed. A file in an archive cannot; it has to be written again under its new name.</summary>
    ValueTask<bool> CanMoveAsync(Entry entry, CancellationToken cancellation) => ValueTask.FromResult(true);
}

/// <summary>A store whose files can be in an archive, and must be retrieved before they can be read.</summary>
public interface IArchivingStore
{
    /// <summary>How files are retrieved when they are read; null to only report that they are archived.</summary>
    Retrieval? Retrieval { get; set; }
}

/// <summary>Computes the checksum that a server stores for a content, to recognize an archived file without reading it.</summary>
public interface IContentFingerprint : IDisposable
{
    /// <summary>Adds the next bytes of the content.</summary>
    void Append(ReadOnlySpan<byte> content);

    /// <summary>Whether a file certainly has this content; false if its server stores no checksum.</summary>
    bool IsOf(Entry file);
}

/// <summary>How files are retrieved from an archive.</summary>
/// <param name="Tier">The speed: <c>bulk</c>, <c>standard</c> or <c>expedited</c>.</param>
/// <param name="Days">Number of days for which the files can be read.</param>
public sealed record Retrieval(string Tier, int Days);

/// <summary>A store with hard links.</summary>
public interface ILinkingStore
{
    /// <summary>Creates the hard link <paramref name="path"/> to <paramref name="existing"/>. An existing file that is still as <paramref name="replaces"/> goes to the trash.</summary>
    ValueTask<Written> LinkAsync(Entry existing, TreePath path, Entry? replaces, string? trashRun, CancellationToken cancellation);
}

/// <summary>A trash inside the store.</summary>
public interface ITrashStore
{
    /// <summary>Moves an entry to the trash of a run, if it is still as expected. A directory must be empty.</summary>
    /// <returns>Its path in the trash.</returns>
    ValueTask<TreePath> DiscardAsync(Entry expected, string run, CancellationToken cancellation);

    /// <summary>Path in the trash of a run where an entry is; null if that same file is not there. For a directory, any directory at its place is returned.</summary>
    ValueTask<TreePath?> FindAsync(string run, Entry was, CancellationToken cancellation);

    /// <summary>Paths in the trash where a run may have put the file of a name.</summary>
    ValueTask<TreePath[]> PlacesOfAsync(string run, TreePath path, CancellationToken cancellation) =>
        new([TreePath.From(run).Child(path.Bytes)]);

    /// <summary>Moves an entry from the trash to a name that must be free.</summary>
    ValueTask<Entry> RecoverAsync(TreePath trashPath, TreePath to, CancellationToken cancellation);

    /// <summary>Bytes in the trash of a run; 0 if there is none.</summary>
    ValueTask<long> MeasureAsync(string run, CancellationToken cancellation);

    /// <summary>The runs that have files in the trash.</summary>
    ValueTask<IReadOnlyList<TrashedRun>> ListTrashAsync(CancellationToken cancellation);

    /// <summary>Deletes the trash of a run permanently.</summary>
    ValueTask EmptyTrashAsync(string run, CancellationToken cancellation);
}

/// <summary>A trash to which a directory can be moved with its content, atomically.</summary>
public interface IDirectoryTrashStore
{
    /// <summary>Moves a directory with its content to the trash of a run, if it is still the expected one.</summary>
    /// <returns>Its path in the trash.</returns>
    ValueTask<TreePath> DiscardWholeAsync(Entry expected, string run, CancellationToken cancellation);

    /// <summary>Moves a directory with its content from the trash to a name that must be free.</summary>
    ValueTask<Entry> RecoverWholeAsync(TreePath trashPath, TreePath to, CancellationToken cancellation);
}

/// <summary>A store that cannot move a directory with its content, but delete it file by file.</summary>
public interface IDirectoryDeletingStore
{
    /// <summary>Deletes a directory permanently, with everything in it, also a store of its own. An interrupted call leaves a part, and can be repeated.</summary>
    ValueTask DeleteWholeAsync(TreePath path, CancellationToken cancellation);
}

/// <summary>A trash with versions of files, which can be read and deleted one by one.</summary>
public interface IVersionStore
{
    /// <summary>How many versions can be deleted at the same time.</summary>
    int ParallelDrops => 1;

    /// <summary>The trash as a read-only store; null if it is missing or cannot be listed. It is closed with this store.</summary>
    IStore? ReadTrash() => null;

    /// <inheritdoc cref="ITrashStore.ListTrashAsync"/>
    ValueTask<IReadOnlyList<TrashedRun>> ListTrashAsync(CancellationToken cancellation);

    /// <summary>Opens a file in the trash.</summary>
    /// <param name="trashPath">Its path in the trash.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="StoreException"><see cref="StoreFault.NotFound"/> if it does not exist.</exception>
    ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation);

    /// <summary>Reads the bytes in which a version differs from the next one, if it is stored that way.</summary>
    /// <param name="trashPath">Its path in the trash.</param>
    /// <param name="next">That of the next version of its file.</param>
    /// <param name="write">Takes offsets and bytes. They are known to be intact when the call has returned.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The size of the version; null if it is stored otherwise, and nothing was passed on.</returns>
    ValueTask<long?> ReadChangesAsync(
        TreePath trashPath, TreePath next, Action<long, ReadOnlySpan<byte>> write, CancellationToken cancellation) =>
        ValueTask.FromResult<long?>(null);

    /// <summary>Deletes a file or link in the trash permanently. It is no error if it does not exist.</summary>
    ValueTask DropKeptAsync(TreePath trashPath, CancellationToken cancellation);

    /// <summary>Bytes that deleting a file frees, if they differ from its size; otherwise null.</summary>
    ValueTask<long?> MeasureKeptAsync(TreePath trashPath, CancellationToken cancellation) => ValueTask.FromResult<long?>(null);

    /// <summary>
    /// Bytes that deleting a version frees once all older versions of its file are deleted; null if that is its size.
    /// </summary>
    ValueTask<long?> MeasureOldestAsync(TreePath trashPath, CancellationToken cancellation) =>
        MeasureKeptAsync(trashPath, cancellation);

    /// <summary>Whether <see cref="ReduceAsync"/> can save space.</summary>
    bool StoresDeltas => false;

    /// <summary>Stores versions of a file as differences, if that saves space. Their paths stay valid. Needs the store's lock.</summary>
    /// <param name="trashPaths">Paths of the versions in the trash, the oldest first. Those that are already stored as differences can be left out.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Number of bytes freed.</returns>
    ValueTask<long> ReduceAsync(IReadOnlyList<TreePath> trashPaths, CancellationToken cancellation) => ValueTask.FromResult(0L);

    /// <summary>Bytes of versions that are stored as changes, outside the trash.</summary>
    ValueTask<long> MeasureReducedAsync(CancellationToken cancellation) => ValueTask.FromResult(0L);
}

/// <summary>A large file in a store of which newer contents are stored as changes.</summary>
/// <param name="Entry">The file with its newest content.</param>
/// <param name="WholeSince">When it was last written as a whole: what other programs find under its name is that old.</param>
public sealed record IncrementalFile(Entry Entry, DateTimeOffset WholeSince)
{
    /// <summary>The contents that the newest one builds on. They can be read also after they have expired as versions.</summary>
    public IReadOnlyList<Entry> Earlier { get; init; } = [];
}

/// <summary>A store that saves new contents of large files as changes to them.</summary>
public interface IIncrementalStore
{
    /// <summary>The files of which newer contents are stored as changes.</summary>
    ValueTask<IReadOnlyList<IncrementalFile>> ListChangedAsync(CancellationToken cancellation);

    /// <summary>Opens one of the <see cref="IncrementalFile.Earlier"/> contents of a file, by its time.</summary>
    /// <returns>Null if there is no such content.</returns>
    ValueTask<IContentReader?> OpenEarlierAsync(TreePath path, long modified, CancellationToken cancellation);

    /// <summary>
    /// The files of which changes were missing since the store was last locked: something else deleted them. Their newest contents cannot be read until they are
    /// written as a whole, which their next change does.
    /// </summary>
    ValueTask<IReadOnlyCollection<TreePath>> ListIncompleteAsync(CancellationToken cancellation);

    /// <summary>Writes a file as a whole, with its newest content. It remains the same file, and nothing goes to the trash. Needs the store's lock.</summary>
    /// <param name="expected">The file.</param>
    /// <param name="content">Its newest content, from somewhere else; null to read it from the store.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="PreconditionFailedException">The file has changed, or what was read is not its newest content.</exception>
    ValueTask RewriteAsync(Entry expected, IContentReader? content, CancellationToken cancellation);
}

/// <summary>A store inside which other file systems can be mounted.</summary>
public interface IMountStore
{
    /// <summary>Id of the file system that is mounted at a directory: empty if unknown, null if none is.</summary>
    ValueTask<string?> FileSystemAtAsync(TreePath path, CancellationToken cancellation);
}

/// <summary>A store that reports its free space.</summary>
public interface ICapacityStore
{
    /// <summary>The space now.</summary>
    ValueTask<Capacity> CapacityAsync(CancellationToken cancellation);

    /// <summary>Frees the space of deleted files that the store holds back to write faster. Needs the store's lock.</summary>
    ValueTask ReleaseSpareAsync(CancellationToken cancellation) => ValueTask.CompletedTask;
}

/// <summary>A store that can be sure that no program writes to a file.</summary>
public interface IUnusedFileStore
{
    /// <summary>Deletes a file permanently, if it is still as expected and no program has it open for writing.</summary>
    /// <exception cref="PreconditionFailedException">It has changed, or a program has it open.</exception>
    /// <exception cref="StoreException"><see cref="StoreFault.Refused"/> if the store cannot tell whether a program has it open.</exception>
    ValueTask DeleteUnusedAsync(Entry expected, CancellationToken cancellation);
}

/// <summary>A store that only one run at a time may change.</summary>
public interface ILockingStore
{
    /// <summary>The lock of another process that was met last; null if none was, or the store cannot tell.</summary>
    ForeignLock? ForeignLock => null;

    /// <summary>Locks the store, removes what an interrupted run left behind, and creates the marker if it is missing.</summary>
    /// <returns>Releases the lock when disposed; null if another process holds it.</returns>
    ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation);

    /// <summary>Raises the version in the marker, so that older programs refuse the store. Durable. Needs the lock.</summary>
    ValueTask MarkAsync(int version, CancellationToken cancellation);
}

/// <summary>The lock that another process has on a store.</summary>
/// <param name="Host">Its machine; empty if that is not known.</param>
/// <param name="Until">When it expires unless it is renewed.</param>
/// <param name="Remedy">A sentence on how to end it earlier; null if there is no way.</param>
public sealed record ForeignLock(string Host, DateTimeOffset Until, string? Remedy = null);

/// <summary>A store that several processes can change at the same time, each of them another part.</summary>
public interface IDividedStore
{
    /// <summary>Records how the store is written from now on, so that programs refuse it which would change it as a whole. Durable on return. Needs the store's lock.</summary>
    ValueTask DivideAsync(StoreDivision division, CancellationToken cancellation);
}

/// <summary>A store that reports changes.</summary>
public interface IWatchingStore
{
    /// <summary>Starts watching. No change after this call returns is missed.</summary>
    ValueTask<IStoreWatcher> WatchAsync(FilterSet filters, CancellationToken cancellation);
}

/// <summary>Collects the names of changed entries.</summary>
public interface IStoreWatcher : IAsyncDisposable
{
    /// <summary>Whether no event was lost since it started, or since the last rescan was requested.</summary>
    bool IsHealthy { get; }

    /// <summary>Why events were lost.</summary>
    string? Trouble { get; }

    /// <summary>Waits until something may have changed, or events were lost.</summary>
    Task WaitAsync(CancellationToken cancellation);

    /// <summary>Returns the changes since the last call: names, or the whole tree if events were lost.</summary>
    Scope Take();

    /// <summary>Examines a file that was reported as changed, without opening it.</summary>
    /// <returns>Null if it does not exist, is no file, or the store does not know which programs have it open.</returns>
    FileActivity? Examine(TreePath path) => null;

    /// <summary>Whether a name that was reported no longer exists; false if the store cannot tell cheaply.</summary>
    bool IsGone(TreePath path) => false;
}

/// <summary>Activity of a changed file.</summary>
/// <param name="Size">Its size in bytes.</param>
/// <param name="IsOpen">Whether a program that wrote to it still has it open.</param>
public readonly record struct FileActivity(long Size, bool IsOpen);

/// <summary>A store that knows hashes of files without reading them.</summary>
public interface IRecordedHashStore
{
    /// <summary>The recorded hash of a file's content; null if none is known.</summary>
    ValueTask<ContentHash?> FindHashAsync(Entry entry, CancellationToken cancellation);
}

/// <summary>A source that recognizes damaged files by their format, such as SQLite databases.</summary>
public interface IFormatCheckingStore
{
    /// <summary>Checks a file that is about to be copied. Files of unknown formats pass.</summary>
    /// <param name="file">The file.</param>
    /// <param name="readCopy">Reads the first bytes of that copy, which tell the format of a file that has lost its own.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="StoreException">It is damaged (<see cref="StoreException.IsMalformed"/>), or cannot be checked.</exception>
    ValueTask CheckFormatAsync(Entry file, Func<int, ValueTask<byte[]>> readCopy, CancellationToken cancellation);

    /// <summary>The file that a name would be a part of, such as the database of a log; null for most names.</summary>
    TreePath? OwnerOf(TreePath path);
}

/// <summary>A small file of Holdfast itself in a store.</summary>
/// <param name="Name">Its name in its folder.</param>
/// <param name="Size">Its size in bytes.</param>
public sealed record SystemFile(string Name, long Size);

/// <summary>
/// Small files of Holdfast itself in folders of <c>.holdfast/</c>. They are never listed or copied, and are encrypted if
/// the store is. Names of folders and files consist of lower-case letters, digits, <c>-</c> and <c>.</c>.
/// </summary>
public interface ISystemFileStore
{
    /// <summary>Largest size in bytes. Files are read and written as a whole.</summary>
    const int MaxSize = 16 << 20;

    /// <summary>The files of a folder in byte order of their names; none if the folder does not exist.</summary>
    ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(string folder, CancellationToken cancellation);

    /// <summary>The content of a file; null if it does not exist.</summary>
    ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(string folder, string name, CancellationToken cancellation);

    /// <summary>Writes or replaces a file, atomically and durably. Needs the store's lock.</summary>
    ValueTask WriteSystemFileAsync(string folder, string name, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <summary>Deletes a file. It is no error if it does not exist. Needs the store's lock.</summary>
    ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation);
}
