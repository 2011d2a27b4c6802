using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// The past of a store, for reading: the entries of a snapshot with their recorded metadata and contents.
/// Without a moment it is what the store has now, which includes files that are in no record.
/// </summary>
internal sealed class SnapshotStore : IAsyncDisposable
{
    // Files are opened soon after they were listed.
    private const int MaxListed = 50_000;

    private readonly IStore _store;
    private readonly IStateDb _state;
    private readonly RestoreRequest _request;
    private readonly SavedContent _contents;
    private readonly Substitutes _substitutes;
    private readonly RecordedHashes _hashes;
    private readonly ConcurrentDictionary<TreePath, Item> _listed = new();
    private readonly ConcurrentDictionary<TreePath, Entry?> _inexact = new();
    private Dictionary<TreePath, SavedEntry> _added = [];
    private IReadOnlyList<SourceMove> _moves = [];
    private int _listedCount;
    private StrongBox<WriterRecord?>? _unfinished;

    private SnapshotStore(
        IStore store,
        IStateDb state,
        SavedTree tree,
        RestoreRequest request,
        Action<TreePath>? returnsChanged
    )
    {
        (_store, _state, Tree, _request) = (store, state, tree, request);
        _contents = new SavedContent(store, state)
        {
            ReturnsChanged = returnsChanged,
            AwaitsRuns = request.AwaitsRuns,
            IsSecondTry = request.Only is not null,
            MayReadAgain = request is { IsOfBackup: true, Only: null },
        };
        _substitutes = new Substitutes(store, state, tree, _contents);
        _hashes = new RecordedHashes(state, store);
        Leftovers = new Leftovers(state, tree, _contents, request.Path);
    }

    /// <summary>The store that has the contents.</summary>
    public IStore Store => _store;

    /// <summary>The records of the store.</summary>
    public IStateDb State => _state;

    /// <summary>The snapshots that are read.</summary>
    public SavedTree Tree { get; }

    /// <summary>Files that are left out, because they are of another time than those beside them.</summary>
    public Leftovers Leftovers { get; }

    /// <summary>Records that were read for this store alone, and are closed with it; null for none.</summary>
    public IAsyncDisposable? Catalogs { get; set; }

    /// <summary>Listed files whose content has expired, with the version that is returned instead; null for none.</summary>
    public IReadOnlyDictionary<TreePath, Entry?> Inexact => _inexact;

    /// <summary>Deleted entries that are not listed and in no trash, because another kind of entry has their name.</summary>
    public ConcurrentBag<TreePath> Displaced { get; } = [];

    /// <summary>The number of entries that <see cref="RestoreRequest.Limit"/> has kept out of the last listing.</summary>
    public long Withheld { get; private set; }

    /// <summary>Whether a run was replacing a file that was read, and had not recorded it yet.</summary>
    public bool MetRun => _contents.MetRun;

    // A repository has nothing but what is recorded.
    private bool ListsStore => _request.At is null && !_store.Facts.IsRepository;

    /// <summary>Opens the past of a store.</summary>
    /// <param name="store">The store; closed with the result.</param>
    /// <param name="state">Its records.</param>
    /// <param name="request">The moment, and how it is read.</param>
    /// <param name="returnsChanged">See <see cref="SavedContent.ReturnsChanged"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="RestoreException">There is no snapshot of that moment.</exception>
    public static async ValueTask<SnapshotStore> OpenAsync(
        IStore store,
        IStateDb state,
        RestoreRequest request,
        Action<TreePath>? returnsChanged,
        CancellationToken cancellation
    )
    {
        var tree = await SavedTree.OpenAsync(state, store.Facts, request, cancellation);
        var past = new SnapshotStore(store, state, tree, request, returnsChanged);
        var scope = Scope.Of([new ScopeItem(request.Path, true)]);
        if (request.WithDeleted)
        {
            var displaced = await DisplacedFiles.ListAsync(state, tree, scope, cancellation);
            past._added = await past._substitutes.DeletedAsync(scope, displaced, cancellation);
            foreach (var path in displaced.Where(path => !past._added.ContainsKey(path)).Reverse())
                past.Displaced.Add(path);
        }
        else if (request.At is { } at && !await tree.ReadAsync(scope, cancellation).AnyAsync(cancellation))
            past._added = await past._substitutes.RenamedAsync(request.Path, at, cancellation);
        if (request.At is null && (request.IsOfBackup || request.Origin != request.Store))
            await past.AddElsewhereAsync(cancellation);
        // What had another name may have been in the directory of another user.
        foreach (var (path, saved) in past._added)
        {
            if (
                await past.Leftovers.IsStrayAsync(saved, past._added, cancellation)
                || (request.WithDeleted && await past.Leftovers.IsOfGitAsync(saved, cancellation))
                || (request.Limit is { } limit && !await limit.AllowsAsync(state, saved, cancellation))
            )
                past._added.Remove(path);
        }
        return past;
    }

    /// <summary>Lists entries in canonical order. Directories that are not recorded can be missing.</summary>
    /// <param name="scope">What is listed.</param>
    /// <param name="willOpen">Whether files are opened afterwards, so that it pays to remember their records.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public IAsyncEnumerable<Entry> ListAsync(Scope scope, bool willOpen, CancellationToken cancellation)
    {
        var own = ItemsAsync(scope, cancellation).Select(item => willOpen ? Remember(item) : item.Entry);
        if (_added.Count == 0)
            return own;
        var added = _added
            .Select(one => Describe(one.Value) with { Path = one.Key })
            .Order(Comparer<Entry>.Create(CanonicalOrder.Compare));
        return SortedStreams.UnionAsync(added.ToAsyncEnumerable(), own, CanonicalOrder.Compare, cancellation);
    }

    /// <summary>Lists entries for their number and size. Where there is a record, the store is not asked.</summary>
    public IAsyncEnumerable<Entry> EstimateAsync(Scope scope, CancellationToken cancellation) =>
        Tree.Parts.Any(part => part.Copy.Pair.Entries > 0) && _added.Count == 0 && _request.Limit is null
            ? Tree.ReadAsync(scope, cancellation).Select(saved => saved.Row.AsSaved())
            : ListAsync(scope, willOpen: false, cancellation);

    /// <summary>An entry; null if there is none.</summary>
    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        (await FindAsync(path, cancellation))?.Entry;

    /// <summary>The state from which an entry has its owner and group; null if it has those of a file in the store.</summary>
    public async ValueTask<SavedEntry?> FindOwnerAsync(Entry entry, CancellationToken cancellation) =>
        await FindAsync(entry.Path, cancellation) is { Saved: { Row: var row } saved } item
        && (!item.IsOther || (row.KnowsOwner && (entry.Uid, entry.Gid) == (row.Source.Uid, row.Source.Gid)))
            ? saved
            : null;

    /// <summary>Whether a deleted file in the trash is left out because another entry has its name or its directory's.</summary>
    public async ValueTask<bool> IsDisplacedAsync(TreePath path, CancellationToken cancellation) =>
        _request.WithDeleted
            ? !_added.ContainsKey(path)
            : await path.AndAbove()
                .ToAsyncEnumerable()
                .AnyAsync(
                    async (name, token) => (await Tree.FindAsync(name, token))?.Row.IsDirectory == (name == path),
                    cancellation
                );

    /// <summary>Whether a listed file is in the store, although its source had lost it.</summary>
    public bool WasDeleted(TreePath path) =>
        _listed.TryGetValue(path, out var item)
            ? item.Saved is { } saved && (saved.Row.GoneAt > 0 || saved.Part.Copy.HasDeletedFiles)
            : _request.At is null && _added.ContainsKey(path);

    /// <summary>Opens a file. Reading it fails if it does not have the recorded content.</summary>
    public async ValueTask<IContentReader> OpenReadAsync(TreePath path, CancellationToken cancellation)
    {
        var item = await FindAsync(path, cancellation)
            ?? throw new StoreException(_store.Facts.Name, path, StoreFault.NotFound, "it no longer exists");
        // What stays until the next garbage collection costs more than a second look at the record.
        if (_listed.TryRemove(path, out _))
            Interlocked.Decrement(ref _listedCount);
        if (item is { Saved: { } saved, IsOther: false })
            return await _contents.OpenAsync(saved, cancellation);
        var content = await _store.OpenReadAsync(item.Entry, cancellation);
        if (await FindUnrecordedHashAsync(item, cancellation) is { } hash)
            return _contents.Checked(
                content,
                new BaselineEntry
                {
                    Path = path,
                    Kind = EntryKind.File,
                    Hash = hash,
                    Source = default,
                    Destination = default,
                },
                isChanged: false
            );
        return item.Saved is { Row: var row } ? _contents.Checked(content, row, isChanged: true) : content;
    }

    /// <summary>The recorded hash of a file; null if none is known.</summary>
    public async ValueTask<ContentHash?> FindHashAsync(TreePath path, CancellationToken cancellation) =>
        await FindAsync(path, cancellation) switch
        {
            { Saved: { } saved, IsOther: false } => saved.Row.Hash,
            { } other => await FindUnrecordedHashAsync(other, cancellation),
            null => null,
        };

    /// <summary>The attributes of an entry that the record does not have, from its copy; null if they are unknown.</summary>
    public async ValueTask<Xattrs?> ReadXattrsAsync(TreePath path, CancellationToken cancellation) =>
        await FindAsync(path, cancellation) is { } item ? await ReadXattrsAsync(item, cancellation) : null;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        if (Catalogs is not null)
            await Catalogs.DisposeAsync();
    }

    // The store has these entries under other paths than the source had them.
    private async Task AddElsewhereAsync(CancellationToken cancellation)
    {
        var found = await _substitutes.MovedAwayAsync(_request.Path, cancellation);
        if (Tree.Parts.Where(part => part.Copy.IsOfJob).ToList() is [var job])
            _moves = await TopRecorder.ReadMovesAsync(_state, job.Copy.Pair, cancellation);
        // A path that is named as the store has it is restored from there.
        if (
            !_request.Path.IsRoot
            && _request.Source is null
            && await Tree.FindAsync(_request.Path, cancellation) is { } named
            && IsLeftBehind(named)
        )
            _moves = [];
        if (_moves.Count > 0)
            found = found
                .UnionBy(await _substitutes.LeftBehindAsync(_request.Path, _moves, cancellation), one => one.Key)
                .ToDictionary();
        foreach (var (path, saved) in found)
            _added.TryAdd(path, saved);
    }

    private bool IsLeftBehind(SavedEntry saved) =>
        SourceMove.PathNow(saved.Row.Path, saved.Row.GoneAt, _moves) != saved.Row.Path
        || (_request.Source is not null && SourceMove.IsDisplaced(saved.Row.Path, saved.Row.GoneAt, _moves));

    private Entry Remember(Item item)
    {
        if (Interlocked.Increment(ref _listedCount) >= MaxListed)
        {
            _listed.Clear();
            _listedCount = 0;
        }
        return (_listed[item.Entry.Path] = item).Entry;
    }

    private async ValueTask<Item?> FindAsync(TreePath path, CancellationToken cancellation)
    {
        if (_added.TryGetValue(path, out var added))
            return new Item(Describe(added) with { Path = path }, added);
        if (_listed.TryGetValue(path, out var listed))
            return listed;
        var saved = await Tree.FindAsync(path, cancellation);
        var file = ListsStore ? await _store.StatAsync(path, cancellation) : null;
        var item = await CombineAsync(
            saved is null || file is null || saved.Row.IsDirectory == file.IsDirectory ? saved : null,
            file,
            cancellation
        );
        return item is not null && await IsAllowedAsync(item, cancellation) ? item : null;
    }

    private async ValueTask<bool> IsAllowedAsync(Item item, CancellationToken cancellation) =>
        _request.Limit is not { } limit
        || (item is { Saved: { } saved, IsOther: false } && await limit.AllowsAsync(_state, saved, cancellation));

    private async IAsyncEnumerable<Item> ItemsAsync(
        Scope scope,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        // A server that would be asked about each file by itself need not be, where the record tells.
        var isKnown = Tree.Parts.Any(part =>
            part.Copy.Pair is { Entries: > 0 } pair && pair.DestinationFileSystem == _store.Facts.FileSystemId
        );
        if (_request.Limit is not null)
            Withheld = 0;
        var listing = new ListRequest(scope, FilterSet.Empty)
        {
            Known = isKnown
                ? token => Tree.ReadAsync(scope, token).Select(saved => saved.Row.AsSeen(saved.Row.Destination))
                : null,
            SubstitutesNames = Tree.Parts.All(part => part.Copy.Pair.Entries == 0),
        };
        var special = new HashSet<TreePath>();
        var files = ListsStore ? _store.ListAsync(listing, cancellation) : AsyncEnumerable.Empty<Entry>();
        await foreach (
            var (saved, file) in SortedStreams.JoinAsync(
                Tree.ReadAsync(scope, cancellation),
                files,
                SavedTree.Compare,
                cancellation
            )
        )
        {
            if (await CombineAsync(saved, file, cancellation) is not { } item)
                continue;
            // It has no copy, so the store still has the deleted directory whose name it took.
            if (item.Entry.Kind == EntryKind.Special)
                special.Add(item.Entry.Path);
            else if (special.Count > 0 && item.Entry.Path.AndAbove().Any(special.Contains))
            {
                if (special.Contains(item.Entry.Path))
                    Displaced.Add(item.Entry.Path);
                continue;
            }
            if (await IsAllowedAsync(item, cancellation))
                yield return item;
            else if (saved is not null)
                Withheld++;
        }
    }

    private async ValueTask<Item?> CombineAsync(SavedEntry? saved, Entry? file, CancellationToken cancellation)
    {
        // No store has copies of these, so a recorded file in whose place one stands is missing.
        if (file is { Kind: EntryKind.Special })
            file = null;
        if (saved is null)
            return file is null ? null : await OtherAsync(null, file, cancellation);
        if (IsLeftBehind(saved))
            return null;
        if (file is not null && IsOther(file, saved.Row))
            return await OtherAsync(saved, file, cancellation);
        if (
            file is null
            && ListsStore
            && !IsExpected(saved)
            && !(_request.WithDeleted && await _contents.IsInUnknownTrashAsync(saved.Row, cancellation))
        )
            return null;
        if (_request.At is null && await Leftovers.IsOfGitAsync(saved, cancellation))
            return null;
        if (await Leftovers.IsStrayAsync(saved, _added, cancellation))
            return null;
        if (
            saved.Row.Kind == EntryKind.File
            && _request is { At: { } at, ExpectsAll: false, Limit: null }
            && !await _contents.IsKeptAsync(saved, cancellation)
        )
        {
            var nearest = await _substitutes.NearestAsync(saved, at, cancellation);
            _inexact[saved.Row.Path] = nearest is null ? null : Describe(nearest);
            saved = nearest ?? saved;
        }
        var entry = Describe(saved);
        if (file is { Unlisted: not null } or { IsMountPoint: true })
            entry = entry with { Unlisted = file.Unlisted, IsMountPoint = file.IsMountPoint };
        var item = new Item(entry, saved);
        // The mode depends on the access control list, which earlier releases kept only with the copy.
        return item.Entry.LacksAcl && await ReadXattrsAsync(item, cancellation) is { ContainsAcl: true } own
            ? item with
            {
                Entry = Describe(
                    saved with
                    {
                        State = saved.State with { Row = saved.Row with { Extra = ExtraMetadata.Of(own) } },
                    }
                ),
            }
            : item;
    }

    // It has the owner and mode of its record, unless the run that saved it may have had others that the store lacks.
    private async ValueTask<Item> OtherAsync(SavedEntry? saved, Entry file, CancellationToken cancellation)
    {
        var entry = Unrecorded(file);
        var keepsAccess = _store.Facts.Fidelity is { Owner: true, Mode: true };
        if (
            saved is null
            && !_store.Facts.Fidelity.Mode
            && await FindUnfinishedAsync(cancellation) is { IsSaving: true }
        )
            entry = entry with
            {
                Mode = entry.Mode & Modes.O700,
                Uncopied = entry.Uncopied | UncopiedAttributes.Inferred,
            };
        else if (file.IsFile && !keepsAccess && await FindUnfinishedAsync(cancellation) is { ChangesAccess: true })
            entry = entry with { Mode = entry.Mode & Modes.O700 };
        else if (saved is { Row: var row })
            entry = row.WithUncopied(row.KnowsOwner ? file with { Links = 1 } : entry);
        return new Item(entry, saved, IsOther: true);
    }

    private async ValueTask<WriterRecord?> FindUnfinishedAsync(CancellationToken cancellation) =>
        (_unfinished ??= new(await UnrecordedPlaces.FindUnfinishedAsync(_store, _state, cancellation))).Value;

    // Where only the recorded content is accepted, it comes with its record although the copy has another time.
    private bool IsOther(Entry file, BaselineEntry row) =>
        file.IsFile
            ? !SavedContent.LooksLike(file, row) && (_request.TakesChanged || row.Hash is null || row.Size != file.Size)
            : file.Kind != row.Kind || !file.Target.Span.SequenceEqual(row.Target.Span);

    // Retention may have removed a file that the source had lost, after the catalog was last written.
    private bool IsExpected(SavedEntry saved) =>
        _request.ExpectsAll
        || (saved.Row.GoneAt == 0 && !_store.Facts.Fidelity.HasCopy(saved.Row.Kind))
        || (
            _request.Chosen is { } chosen
            && saved.Row.Path.IsBelow(_request.Base)
            && chosen.Contains(_request.Outside(saved.Row.Path))
        )
        || ((saved.Row.GoneAt == 0 || saved.Row.IsDamaged) && !Tree.Parts.Any(saved.Part.IsFollowedBy));

    private Entry Describe(SavedEntry saved)
    {
        var row = saved.Row;
        var entry = row.AsSaved();
        // Only file systems have owners. Of other sources the copy has all that is known.
        if (!row.KnowsOwner)
        {
            var copy = Unrecorded(row.AsSeen(row.Destination));
            var mode = _store.Facts.Fidelity.Mode || row.Source.Mode == 0 ? copy.Mode : entry.Mode;
            // The mode of the source belongs to its group and its access control list, which the copy may lack.
            var isLimited = row.HasAcl || (mode != entry.Mode && mode == AccessLimit.ForOtherGroup(entry).Mode);
            entry = isLimited
                ? entry with
                {
                    Uid = copy.Uid,
                }
                : entry with
                {
                    Uid = copy.Uid,
                    Gid = copy.Gid,
                    Mode = mode,
                };
        }
        // A repository has no birth times: of the rows that were read from it, only current ones get theirs back.
        var further = _store.Facts.IsRepository
            ? (row.Kind == EntryKind.File ? (long)row.Destination.Inode : 0)
            : row.Btime;
        return row.WithLinkGroup(entry, further);
    }

    // What is not recorded belongs to whoever restores it, if the store does not keep owners.
    private Entry Unrecorded(Entry file)
    {
        var kept = _store.Facts.Fidelity;
        if (!kept.Owner)
            file = file with { Uid = Ownership.CurrentUser, Gid = Ownership.CurrentUser };
        return file with
        {
            Links = 1,
            Mode =
                kept.Mode ? file.Mode
                : file.IsDirectory ? Modes.O755
                : Modes.O644,
        };
    }

    private async ValueTask<Xattrs?> ReadXattrsAsync(Item item, CancellationToken cancellation)
    {
        if (item.Entry.Xattrs is not null || item.Entry.Kind == EntryKind.Symlink || !_store.Facts.Fidelity.Xattrs)
            return item.Entry.Xattrs;
        try
        {
            Xattrs? found = null;
            if (item is { Saved: { Row.Kind: EntryKind.File } saved, IsOther: false })
            {
                await using var content = await _contents.OpenAsync(saved, cancellation);
                found = content.Entry.Xattrs;
            }
            else if (
                await _store.StatAsync(item.Entry.Path, cancellation) is { } there
                && there.Kind == item.Entry.Kind
                && _store.GetCapability<IMetadataStore>() is { } metadata
            )
                found = (await metadata.ReadXattrsAsync(there, cancellation)).Xattrs;
            // A list that the copy got later may give more access than the source did.
            var isOwn = item.IsOther || found?.Digest().Span.SequenceEqual(item.Saved!.Row.XattrDigest.Span) == true;
            return isOwn ? found : found?.WithoutAcl();
        }
        // Reading the content reports the failure, so that another copy is tried.
        catch (StoreException e) when (item.Entry.IsFile && e.Fault != StoreFault.Unavailable)
        {
            return null;
        }
    }

    // Of a version that was restored in the store itself, or of a file of a source that jobs have read.
    private async ValueTask<ContentHash?> FindUnrecordedHashAsync(Item item, CancellationToken cancellation) =>
        item.Saved is null
            ? await _hashes.FindReadAsync(item.Entry, cancellation)
            : (await _hashes.FindRestoreAsync(item.Entry.Path, item.Entry, cancellation))?.Hash;

    /// <param name="Entry">What is listed.</param>
    /// <param name="Saved">Its record; null for none.</param>
    /// <param name="IsOther">Whether it is a file of the store that no run has saved.</param>
    private sealed record Item(Entry Entry, SavedEntry? Saved, bool IsOther = false);
}
