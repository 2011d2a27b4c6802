using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// The part of the past that a request selects, as a store to copy from.
/// A directory <c>a/b</c> is seen as <c>b</c>, unless the request keeps paths.
/// </summary>
internal sealed class RestoredView(SnapshotStore past, RestoreRequest request)
    : IStore,
        IRecordedHashStore,
        IMetadataStore
{
    private readonly TreePath _base = request.Base;
    private readonly HashSet<TreePath>? _only = request.Only?.SelectMany(path => path.AndAbove()).ToHashSet();
    private readonly HashSet<TreePath>? _chosen = request.Chosen?.ToHashSet();
    private readonly HashSet<TreePath> _aboveChosen =
    [
        .. (request.Chosen ?? []).SelectMany(path => path.Parent.AndAbove()),
    ];
    private readonly HashSet<TreePath> _missing = [.. request.Only ?? []];
    private readonly ConcurrentDictionary<TreePath, UnreadableFile> _unreadable = new();

    // For each group of hard links: its first name that was listed, and how many names were not.
    private readonly Dictionary<ulong, (TreePath First, long Unlisted)> _links = [];
    private List<Entry>? _protecting;
    private volatile bool _hasHeaders;

    /// <summary>The facts of the store. It returns also what it does not keep, but is recorded.</summary>
    public StoreFacts Facts { get; } =
        past.Store.Facts with
        {
            Fidelity = past.Store.Facts.Fidelity with
            {
                Owner = true,
                Mode = true,
                Xattrs = true,
                HardLinks = true,
                Symlinks = true,
                MtimeGrain = 1,
            },
        };

    /// <summary>What the view shows a part of.</summary>
    public SnapshotStore Past => past;

    /// <summary>Translates owners and groups; null to keep their numbers.</summary>
    public OwnerMap? Owners { get; init; }

    /// <summary>Whether the copies have the attributes that earlier versions did not record.</summary>
    public bool CopiesKeepAttributes => past.Store.Facts.Fidelity.Xattrs;

    /// <summary>Whether the top directory of the store is listed too, for its owner and mode.</summary>
    public bool IncludesTop { get; init; }

    /// <summary>
    /// The directory that is restored into, if it does not get the access of those above what is restored. The entries
    /// that it gets are then closed to those whom these keep out and it does not.
    /// </summary>
    public Entry? Target { get; init; }

    /// <summary>Whether the top is closed to those whom the directories above it kept out.</summary>
    public bool LimitsTop { get; init; }

    /// <summary>The directories above the source, if they no longer protect what is restored.</summary>
    public OuterDirectories? Outer { get; init; }

    /// <summary>The target, if names that it has are left out.</summary>
    public IStore? Present { get; init; }

    /// <summary>What is left out because of what the target has; null without a target.</summary>
    public SupersededEntries? Superseded { get; init; }

    /// <summary>Finds the present entry of a name, for <see cref="RestoreRequest.KeepsAccess"/>; null without that.</summary>
    public Func<TreePath, CancellationToken, ValueTask<Entry?>>? FindCurrent { get; init; }

    /// <summary>Whether a file gets less access than it had, because the present one gives less.</summary>
    public bool HasKeptAccess { get; private set; }

    /// <summary>The depth of the entries that are closed in their stead.</summary>
    public int OuterDepth { get; init; }

    /// <summary>The logs of databases that were selected by their names. They are listed too.</summary>
    public HashSet<TreePath> Logs { get; } = [];

    /// <summary>Whether entries were listed with less access for that reason.</summary>
    public bool HasLimited { get; private set; }

    /// <summary>The directory above the source that was the reason; null for one in the source.</summary>
    public (string Location, Entry Directory)? LimitedBy { get; private set; }

    /// <summary>Limits the access to deleted entries.</summary>
    public DeletedAccess DeletedAccess => field ??= new DeletedAccess(past, Owners);

    /// <summary>Whether any file that was read is the copy of an object with headers of its own.</summary>
    public bool HasHeaders => _hasHeaders;

    /// <summary>Listed files that may be databases which were saved as ordinary files.</summary>
    public HashSet<TreePath> Databases { get; } = [];

    /// <summary>Number of files in the last listing that their source had lost.</summary>
    public long Deleted { get; private set; }

    /// <summary>Files in the last listing that have further names outside of it.</summary>
    public IReadOnlyList<TreePath> PartlyListed => [.. _links.Values.Select(group => group.First)];

    /// <summary>Files that are damaged or cannot be read.</summary>
    public IReadOnlyDictionary<TreePath, UnreadableFile> Unreadable => _unreadable;

    /// <summary>Those of <see cref="RestoreRequest.Only"/> that were not listed.</summary>
    public IReadOnlyCollection<TreePath> Missing => _missing;

    /// <summary>The name in this view of a path of the store.</summary>
    public TreePath Outside(TreePath path) => request.Outside(path);

    /// <summary>Those of some directories below which the past has nothing, such as <c>proc</c> or the backup's disk.</summary>
    public async ValueTask<HashSet<TreePath>> WithoutEntriesAsync(
        IEnumerable<TreePath> directories,
        CancellationToken cancellation
    )
    {
        var empty = new HashSet<TreePath>();
        foreach (var directory in directories)
        {
            var inside = Inside(directory);
            var below = past.ListAsync(Scope.Of([new ScopeItem(inside, true)]), willOpen: false, cancellation);
            if (!await below.AnyAsync(entry => entry.Path.IsBelow(inside), cancellation))
                empty.Add(directory);
        }
        return empty;
    }

    public IAsyncEnumerable<Entry> ListAsync(ListRequest listing, CancellationToken cancellation) =>
        request is { IsAddition: true, Covered.Count: > 0 }
            ? ListAddedAsync(listing, cancellation)
            : ListSelectedAsync(listing, cancellation);

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        await past.StatAsync(Inside(path), cancellation) is { } entry
            ? await WithOwnersAsync(entry, cancellation) with
            {
                Path = path,
            }
            : null;

    /// <summary>Opens a content. Reading it ends with an exception if it is not the recorded one.</summary>
    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        try
        {
            var content = await past.OpenReadAsync(Inside(expected.Path), cancellation);
            if (expected.Headers.Length == 0)
                expected = expected with { Headers = content.Entry.Headers };
            if (expected.Headers.Length > 0)
                _hasHeaders = true;
            if (expected.Xattrs is null && content.Entry.Xattrs is { } own)
                expected = expected with
                {
                    Xattrs = own.HasAcl ? await past.ReadXattrsAsync(Inside(expected.Path), cancellation) : own,
                };
            return new Reader(content, expected, error => NoteUnreadable(expected.Path, error));
        }
        catch (StoreException e) when (e is not PreconditionFailedException)
        {
            NoteUnreadable(expected.Path, e);
            throw;
        }
    }

    public ValueTask<ContentHash?> FindHashAsync(Entry entry, CancellationToken cancellation) =>
        past.FindHashAsync(Inside(entry.Path), cancellation);

    /// <summary>The recorded hashes of those files that have one.</summary>
    public async ValueTask<Dictionary<TreePath, ContentHash>> FindHashesAsync(
        IEnumerable<TreePath> files,
        CancellationToken cancellation
    )
    {
        var hashes = new Dictionary<TreePath, ContentHash>();
        foreach (var path in files)
        {
            if (await past.FindHashAsync(Inside(path), cancellation) is { } hash)
                hashes[path] = hash;
        }
        return hashes;
    }

    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        entry.Xattrs is null
            ? entry with
            {
                Xattrs = await past.ReadXattrsAsync(Inside(entry.Path), cancellation),
            }
            : entry;

    public ValueTask<Entry> SetMetadataAsync(
        Entry expected,
        Metadata metadata,
        AclRule acl,
        CancellationToken cancellation
    ) => throw ReadOnly(expected.Path);

    public ValueTask<Written> WriteAsync(WriteRequest write, CancellationToken cancellation) =>
        throw ReadOnly(write.Wanted.Path);

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw ReadOnly(expected.Path);

    public ValueTask DisposeAsync() => past.DisposeAsync();

    /// <summary>The path in the store of a name in this view.</summary>
    public TreePath Inside(TreePath path) =>
        request.NewName is not null
        && Outside(request.Path) is var file
        && (path.IsIn(file) || StaleLogs.DatabaseOf(path) == file)
            ? TreePath.Trusted([.. request.Path.Bytes, .. path.Bytes[file.Bytes.Length..]])
        : _base.IsRoot ? path
        : SourceList.Join(_base, path);

    // The first copy decides which directories existed. This one lists them only as parents of the files that it adds.
    private async IAsyncEnumerable<Entry> ListAddedAsync(
        ListRequest listing,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var waiting = new List<Entry>();
        await foreach (var entry in ListSelectedAsync(listing, cancellation))
        {
            waiting.RemoveAll(directory => !entry.Path.IsBelow(directory.Path));
            waiting.Add(entry);
            if (
                entry.IsDirectory
                && Inside(entry.Path) is var path
                && path.IsBelow(request.Path)
                && request.IsCovered(path, entry)
            )
                continue;
            foreach (var needed in waiting)
                yield return needed;
            waiting.Clear();
        }
    }

    private async IAsyncEnumerable<Entry> ListSelectedAsync(
        ListRequest listing,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        // A count runs beside the listing that is copied, and must not disturb what that one notes.
        if (!listing.IsForTotals)
        {
            Deleted = 0;
            _links.Clear();
        }
        var open = new Stack<TreePath>();
        var scope = Scope.Of([
            new ScopeItem(request.Path, true),
            .. IncludesTop && !request.IsWhole ? [new ScopeItem(request.Top, false)] : Array.Empty<ScopeItem>(),
            .. Logs.Select(log => new ScopeItem(Inside(log), false)),
        ]);
        var entries = listing.IsForTotals
            ? past.EstimateAsync(scope, cancellation)
            : past.ListAsync(scope, willOpen: true, cancellation);
        await foreach (var entry in entries)
        {
            if (
                entry.Path == request.Top
                    ? !IncludesTop
                    : entry.Path != request.Path
                        && !entry.Path.IsBelow(request.Path)
                        && !Logs.Any(log => Inside(log) == entry.Path)
            )
                continue;
            while (open.TryPeek(out var last) && !entry.Path.IsBelow(last))
                open.Pop();
            var above = open.TryPeek(out var known) ? known : _base;
            if (entry.Path.Depth > above.Depth + 1)
            {
                foreach (var path in entry.Path.Parent.AndAbove().TakeWhile(path => path != above).Reverse())
                {
                    open.Push(path);
                    if (
                        await ShowAsync(await DirectoryAsync(path, entry, cancellation), listing, cancellation) is
                        { } directory
                    )
                        yield return directory;
                }
            }
            if (entry.IsDirectory)
                open.Push(entry.Path);
            if (await ShowAsync(entry, listing, cancellation) is { } shown)
                yield return shown;
        }
    }

    private void NoteUnreadable(TreePath path, StoreException error) =>
        _unreadable[path] = new UnreadableFile(Inside(path), error);

    private StoreException ReadOnly(TreePath path) =>
        new(Facts.Name, path, StoreFault.Denied, "earlier versions are read-only");

    // What is not known of a directory follows an entry in it.
    private async ValueTask<Entry> DirectoryAsync(TreePath path, Entry below, CancellationToken cancellation) =>
        await past.StatAsync(path, cancellation) is { IsDirectory: true } known
            ? known
            : new Entry
            {
                Path = path,
                Kind = EntryKind.Directory,
                Mode = Modes.O755,
                Uid = below.Uid,
                Gid = below.Gid,
                Mtime = below.Mtime,
            };

    // Null if the entry is not selected.
    private async ValueTask<Entry?> ShowAsync(Entry entry, ListRequest listing, CancellationToken cancellation)
    {
        if (entry.Path == request.Top)
        {
            var top = await WithOwnersAsync(entry, cancellation) with { Path = TreePath.Root };
            return await ProtectAsync(top, entry.Path, LimitsTop ? top : null, cancellation);
        }
        var path = Outside(entry.Path);
        var isChosen =
            _chosen is null
            || Logs.Contains(path)
            || (entry.IsDirectory && _aboveChosen.Contains(path))
            || path.AndAbove().Any(_chosen.Contains);
        if (
            !isChosen
            || request.Superseded?.Contains(entry.Path) == true
            || _only?.Contains(path) == false
            || !listing.Filters.DecideFromRoot(path, entry.IsDirectory).Included
        )
            return null;
        if (request.IsAddition && !entry.IsDirectory && await IsCoveredAsync(entry, path, cancellation))
            return null;
        if (listing.IsForTotals)
            return entry.Path == path ? entry : entry with { Path = path };
        if (Superseded is not null && await Superseded.HasAsync(entry, path, cancellation))
            return null;
        if (!entry.IsDirectory)
        {
            _missing.Remove(path);
            Deleted += past.WasDeleted(entry.Path) ? 1 : 0;
            CountLink(entry, path);
        }
        if (entry.IsFile && DatabaseFiles.OwnerOf(path) is { } database)
            Databases.Add(database);
        else if (
            entry.IsFile
            && DatabaseFiles.HasEnding(path.Name)
            && past.Tree.Parts.Any(part => part.Copy.IsOfOtherProgram)
        )
            Databases.Add(path);
        entry = await DeletedAccess.LimitAsync(await WithOwnersAsync(entry, cancellation), cancellation);
        entry = await KeepAccessAsync(entry, path, cancellation);
        var shown = entry.Path == path ? entry : entry with { Path = path };
        return path.Depth == 1 ? await ProtectAsync(shown, entry.Path, Target, cancellation) : shown;
    }

    private async ValueTask<Entry> KeepAccessAsync(Entry entry, TreePath path, CancellationToken cancellation)
    {
        var isNamed = entry.Path == request.Path;
        if (FindCurrent is null || !entry.IsFile || (!isNamed && request.At is null))
            return entry;
        var name = request.NewName is null ? path : (request with { NewName = null }).Outside(entry.Path);
        if (await FindCurrent(name, cancellation) is not { IsFile: true } current)
            return entry;
        var version = await ReadXattrsAsync(entry, cancellation);
        HasKeptAccess |=
            version.Uid != current.Uid
            || AccessLimit.GivesMore(version, current)
            || AccessLimit.GivesMore(current, version);
        return WithAccessOf(current, version);
    }

    private static Entry WithAccessOf(Entry current, Entry version)
    {
        version = version with { Uid = current.Uid };
        if (AccessLimit.Within(version, current).Mode == version.Mode)
            return version;
        if (AccessLimit.Within(current, version).Mode != current.Mode || current.Xattrs is { IsAclUnknown: true })
            return AccessLimit.Common(version, current);
        var (own, lists) = ((version.Xattrs ?? Xattrs.None).WithoutAcl(), current.Xattrs ?? Xattrs.None);
        return version with
        {
            Gid = current.Gid,
            Mode = (version.Mode & ~Modes.O77) | (current.Mode & Modes.O77),
            Xattrs = Xattrs.Of(own.All.Concat(lists.Values.Where(one => Acl.IsName(one.Key))), flags: own.Flags),
        };
    }

    private async ValueTask<bool> IsCoveredAsync(Entry entry, TreePath path, CancellationToken cancellation) =>
        Present is not null
            ? await Present.StatAsync(path, cancellation) is not null
            : request.IsCovered(entry.Path, entry);

    // Names outside of the source were never saved, so a whole tree has all that can come back.
    private void CountLink(Entry entry, TreePath path)
    {
        if (entry.Links < 2 || _only is not null || request.IsEverything || request.IsOfAllSources)
            return;
        var (first, unlisted) = _links.GetValueOrDefault(entry.Inode, (path, entry.Links));
        if (unlisted > 1)
            _links[entry.Inode] = (first, unlisted - 1);
        else
            _links.Remove(entry.Inode);
    }

    private async ValueTask<Entry> WithOwnersAsync(Entry entry, CancellationToken cancellation) =>
        Owners is not null && await past.FindOwnerAsync(entry, cancellation) is { } saved
            ? await Owners.ApplyAsync(entry, saved, cancellation)
            : entry;

    private async ValueTask<Entry> ProtectAsync(
        Entry entry,
        TreePath inside,
        Entry? target,
        CancellationToken cancellation
    )
    {
        var outer = (entry.Path.Depth == OuterDepth ? Outer?.Protecting(inside).ToList() : null) ?? [];
        var protecting = outer.ConvertAll(one => one.Directory);
        if (target is not null)
            protecting.AddRange(
                _protecting ??= await AboveAsync(cancellation)
                    .Where(directory => AccessLimit.IsMoreOpen(target, directory))
                    .ToListAsync(cancellation)
            );
        if (protecting.Count == 0)
            return entry;
        var limited = protecting.Aggregate(await ReadXattrsAsync(entry, cancellation), AccessLimit.Below);
        if (limited.Mode == entry.Mode)
            return entry;
        HasLimited = true;
        LimitedBy ??= outer is [var first, ..] ? first : null;
        return limited;
    }

    // The directories that are left behind, with the access that they gave at that time.
    private async IAsyncEnumerable<Entry> AboveAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var above = (request.IsWhole ? request.Top : request.Path.Parent).AndAbove();
        // The top of several sources is no directory of their machine.
        var isJoined = past.Tree.Parts is [_, ..] parts && parts.All(part => SourceList.Is(part.Copy.Source));
        foreach (var path in isJoined ? above : above.Append(TreePath.Root))
        {
            if (await past.StatAsync(path, cancellation) is { IsDirectory: true } directory)
                yield return await WithOwnersAsync(
                    directory with
                    {
                        Xattrs = await past.ReadXattrsAsync(path, cancellation),
                    },
                    cancellation
                );
        }
    }

    /// <summary>A content with the name and metadata that it is restored with.</summary>
    private sealed class Reader(IContentReader content, Entry listed, Action<StoreException> unreadable)
        : IContentReader
    {
        // The entry stays in memory until the file is recorded, so the listed one is used where it says the same.
        public Entry Entry { get; } =
            content.Entry is { IsSparse: false, IsSizeUnknown: false } && content.Entry.Size == listed.Size
                ? listed
                : listed with
                {
                    Size = content.Entry.Size,
                    Allocated = listed.IsSparse ? listed.Allocated : content.Entry.Allocated,
                    IsSizeUnknown = content.Entry.IsSizeUnknown,
                };

        public IContentReader Origin => content.Origin;

        public bool TryResume(EarlierDownload earlier) => content.TryResume(earlier);

        public void Salvage(DamagedRanges damage) => content.Salvage(damage);

        public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            try
            {
                return await content.ReadAsync(buffer, cancellation);
            }
            catch (StoreException e) when (e is not PreconditionFailedException)
            {
                unreadable(e);
                throw;
            }
        }

        // Whoever reads must notice when a file without a recorded hash changes meanwhile.
        public async ValueTask<Entry> StatAsync(CancellationToken cancellation)
        {
            if (content is CheckedReader { ReadHash: not null })
                return Entry;
            var (then, now) = (content.Entry, await content.StatAsync(cancellation));
            return Entry with
            {
                Size = now.Size,
                Mtime = Entry.Mtime + (now.Mtime - then.Mtime),
                Ctime = Entry.Ctime + (now.Ctime - then.Ctime),
            };
        }

        public ValueTask DisposeAsync() => content.DisposeAsync();
    }
}
