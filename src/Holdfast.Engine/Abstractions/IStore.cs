using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>
/// A place that holds files. Every kind of store fulfils this contract, which <c>StoreContract</c> checks:
/// <list type="bullet">
/// <item>Names are bytes. <c>.holdfast</c> at the root belongs to the store: these calls neither list nor write it.</item>
/// <item>A listing is in canonical order. It is complete, or marks directories that could not be listed
/// with <see cref="Entry.Unlisted"/>, or throws. It never ends early without an error.</item>
/// <item>Writes are atomic and durable. At every moment, and after every crash, the final name has either the former
/// content or the complete new one.</item>
/// <item>A write states which entry it expects. If another one exists, nothing changes and
/// <see cref="PreconditionFailedException"/> is thrown.</item>
/// <item>A read after a write returns what was written.</item>
/// <item>Errors are <see cref="StoreException"/> and name the store, the entry and the cause.</item>
/// <item>All calls are thread-safe.</item>
/// </list>
/// Features that only some stores have are interfaces of their own, see <see cref="GetCapability{T}"/>.
/// </summary>
public interface IStore : IAsyncDisposable
{
    /// <summary>Name, identity and properties of the store.</summary>
    StoreFacts Facts { get; }

    /// <summary>Lists entries in canonical order, beginning with the root directory if it is in scope.</summary>
    /// <param name="request">What to list.</param>
    /// <param name="cancellation">Cancels the listing.</param>
    /// <exception cref="StoreException">The store could not be listed.</exception>
    IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation);

    /// <summary>Returns an entry, or null if it does not exist. Links are not followed.</summary>
    ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation);

    /// <summary>Opens a file for reading.</summary>
    /// <param name="expected">The entry as it was listed. The reader returns the entry that was really opened.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation);

    /// <summary>
    /// Opens a file for a caller that compares its content. If the store can, it reads the stored data itself: from no
    /// cache, and without comparing it with a hash of its own.
    /// </summary>
    ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation) => OpenReadAsync(expected, cancellation);

    /// <summary>Writes a file or symbolic link, atomically and durably.</summary>
    /// <returns>The entry that was written.</returns>
    ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation);

    /// <summary>Deletes a file, a link or an empty directory if it is still as <paramref name="expected"/>.</summary>
    /// <exception cref="PreconditionFailedException">It has changed, or is a directory that is not empty.</exception>
    ValueTask DeleteAsync(Entry expected, CancellationToken cancellation);

    /// <summary>Returns a feature beyond the common contract, or null if the store does not have it.</summary>
    T? GetCapability<T>() where T : class => this as T;
}

/// <summary>What to list.</summary>
/// <param name="Scope">The whole tree, or some names.</param>
/// <param name="Filters">Excluded names. Excluded directories are not entered.</param>
public sealed record ListRequest(Scope Scope, FilterSet Filters)
{
    /// <summary>
    /// Entries that the caller knows from before, in canonical order; null for none. If a listing lacks some metadata, the store takes it from
    /// here when the file is still the same (<see cref="Entry.Inode"/> and size), instead of a request for each file.
    /// </summary>
    public Func<CancellationToken, IAsyncEnumerable<Entry>>? Known { get; init; }

    /// <summary>
    /// Entries whose extended attributes the caller needs; null for none. If a store knows without a call that an entry has none, it sets
    /// <see cref="Entry.Xattrs"/> to <see cref="Xattrs.None"/>, which saves the caller a call. Must be thread-safe.
    /// </summary>
    public Func<Entry, bool>? WantsXattrs { get; init; }

    /// <summary>Whether entries whose names cannot be decrypted get substitute names, under which they can be read.</summary>
    public bool SubstitutesNames { get; init; }

    /// <summary>Whether the caller changes metadata during the listing, only of entries that were already returned.</summary>
    public bool IsBasisOfChanges { get; init; }

    /// <summary>
    /// Markers of stores that are not entered if they are mounted inside this one. Otherwise each run would copy a backup disk to itself.
    /// </summary>
    public IReadOnlySet<string> LeavesOut { get; init; } = new HashSet<string>();

    /// <summary>Whether the caller needs only names, and which of them are directories. Where listings have nothing else, that saves a request for each file. Links can then look like files.</summary>
    public bool OmitsMetadata { get; init; }

    /// <summary>Whether the <see cref="LostAndFound"/> at the top is listed like any other directory, because another one is copied to it.</summary>
    public bool IncludesLostAndFound { get; init; }

    /// <summary>Whether the caller only counts entries and adds up their sizes, and opens none of them.</summary>
    public bool IsForTotals { get; init; }

    /// <summary>Whether the caller asks <see cref="IJoinedStore"/> which stores failed, so that the listing can continue with the others.</summary>
    public bool AsksForFailures { get; init; }

    /// <summary>Takes warnings about files with filter rules, from any thread; null for nobody.</summary>
    public Action<Finding>? Warn { get; init; }

    /// <summary>Whether unchanged files can be returned packed, which saves creating an entry for each.</summary>
    public bool MayPack { get; init; }

    /// <summary>The whole store.</summary>
    public static ListRequest Everything { get; } = new(Scope.All, FilterSet.Empty);
}

/// <summary>A request to write a file or link.</summary>
public sealed record WriteRequest
{
    /// <summary>The wanted name, kind, mode, owner, time, attributes and link target. What the store cannot keep is ignored.</summary>
    public required Entry Wanted { get; init; }

    /// <summary>The content; null for a symbolic link or an empty file. Disposed by the caller.</summary>
    public IContentReader? Content { get; init; }

    /// <summary>The existing entry to replace; null if the name must be free.</summary>
    public Entry? Replaces { get; init; }

    /// <summary>Whether the content of the existing entry is damaged, so that the store cannot build on it.</summary>
    public bool IsReplacedDamaged { get; init; }

    /// <summary>The run in whose trash a replaced entry is kept; null to delete it.</summary>
    public string? TrashRun { get; init; }
}

/// <summary>The result of a write.</summary>
/// <param name="Entry">The new entry; with its attributes if the store could not keep all of them.</param>
/// <param name="Hash">Hash of the content; null for links.</param>
/// <param name="TrashPath">Path of the replaced entry in the trash; null if nothing was replaced.</param>
public sealed record Written(Entry Entry, ContentHash? Hash, TreePath? TrashPath);

/// <summary>A piece of a file's content: bytes in the caller's buffer, or a hole.</summary>
/// <param name="Length">Bytes of data at the start of the buffer; 0 for a hole or the end.</param>
/// <param name="Hole">Length of a hole in bytes; 0 for data or the end.</param>
public readonly record struct ContentBlock(int Length, long Hole)
{
    /// <summary>Whether the content has ended.</summary>
    public bool IsEnd => Length == 0 && Hole == 0;
}

/// <summary>Reads a file from start to end.</summary>
public interface IContentReader : IAsyncDisposable
{
    /// <summary>The entry that was really opened.</summary>
    Entry Entry { get; }

    /// <summary>The next piece. Stores that know about holes report them instead of zeros.</summary>
    ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation);

    /// <summary>Examines the open file again. If the result differs from <see cref="Entry"/>, the file changed during reading.</summary>
    ValueTask<Entry> StatAsync(CancellationToken cancellation);

    /// <summary>The reader whose content this one passes on unchanged, up to the size in <see cref="Entry"/>; itself if it changes the content.</summary>
    IContentReader Origin => this;

    /// <summary>The hash that the reader itself checks before it returns anything, unless it salvages; null for none.</summary>
    ContentHash? CheckedHash => null;

    /// <summary>
    /// Makes the reader go on after damage, if it can: it returns zeros for what is lost, and compares no hashes.
    /// Called before the first read.
    /// </summary>
    /// <param name="damage">Takes what is lost.</param>
    void Salvage(DamagedRanges damage) { }

    /// <summary>Checks, without reading them, that the further files exist which the content is made of.</summary>
    /// <exception cref="StoreException">One is missing.</exception>
    ValueTask CheckPartsAsync(CancellationToken cancellation) => ValueTask.CompletedTask;

    /// <summary>
    /// Makes a reader that downloads take the start of the content from an earlier download. It returns and checks
    /// those bytes like all others.
    /// </summary>
    /// <returns>Whether this reader can do that.</returns>
    bool TryResume(EarlierDownload earlier) => false;
}

/// <summary>The start of a file that an interrupted download has left on this machine.</summary>
/// <param name="Length">Its bytes, fewer than the file has.</param>
/// <param name="Fill">Fills a buffer with its bytes from an offset on.</param>
public sealed record EarlierDownload(long Length, Action<Span<byte>, long> Fill)
{
    /// <summary>Nothing.</summary>
    public static EarlierDownload None { get; } = new(0, static (_, _) => { });

    /// <summary>Reads bytes at an offset.</summary>
    /// <returns>Their number; 0 after its end.</returns>
    public int Read(Span<byte> buffer, long offset)
    {
        var length = (int)Math.Clamp(Length - offset, 0, buffer.Length);
        if (length > 0) Fill(buffer[..length], offset);
        return length;
    }
}

/// <summary>Can also read any part of a file.</summary>
public interface IPartReader : IContentReader
{
    /// <summary>Reads bytes at an offset from the start.</summary>
    /// <returns>Their number; 0 at the end.</returns>
    int ReadAt(Span<byte> buffer, long offset);
}

/// <summary>Reads content that was fetched as a whole, and can be read again without asking the store.</summary>
public interface IRewindableReader : IContentReader
{
    /// <summary>Begins at the start again.</summary>
    void Rewind();
}

/// <summary>Reads content and hashes it on the way, so that a store that writes it need not do that again.</summary>
public interface IHashingReader : IContentReader
{
    /// <summary>How it hashes.</summary>
    HashKind HashKind { get; }

    /// <summary>The hash of what was read; null before the end.</summary>
    ContentHash? ReadHash { get; }
}
