using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// A store as it stood at a moment, for reading alone: what stands and stood then, and what its trash kept of that moment, under the
/// names it had. Without a moment, what stands. Names begin at what is brought back: a directory <c>a/b</c> is seen as <c>b</c>, unless paths are kept.
/// </summary>
internal sealed class PointInTimeStore(IStore inner, IStateDb state, RecordedRows recorded, TreePath top, DateTimeOffset? at, bool keepsPaths = false) : IStore, IRecordedHashStore, IMetadataStore
{
    private const int HistoryDepth = 20;
    private const int MaxRunning = 100;
    private readonly bool _isShownAsIs = keepsPaths || top.IsRoot || top.Parent.IsRoot;
    private readonly RecordedHashes _hashes = new(state, inner);
    private readonly HashSet<TreePath> _renamed = [];
    private readonly HashSet<TreePath>? _only;
    private readonly HashSet<TreePath>? _chosen;
    private readonly HashSet<TreePath> _aboveChosen = [];
    private readonly IReadOnlyCollection<TreePath> _wanted = [];
    private readonly HashSet<TreePath> _found = [];
    private readonly HashSet<TreePath> _added = [];
    private readonly HashSet<TreePath> _absent = [];
    private IReadOnlyList<SyncPair>? _readers;
    private PointInTime? _time;
    private List<Entry>? _protecting;
    private Dictionary<TreePath, Elsewhere>? _elsewhere;
    private Dictionary<TreePath, Entry?> _earlier = [];
    private readonly List<(TreePath Path, Entry? Version)> _inexact = [];
    private readonly ConcurrentDictionary<TreePath, TreePath> _unreadable = new();
    // Files that a run has replaced or removed since they were listed.
    private readonly ConcurrentDictionary<TreePath, TrashedVersion> _replaced = new();
    private volatile bool _hasHeaders;
    private volatile bool _metRun;

    /// <summary>The facts of the store. It returns also what it does not keep, but is recorded.</summary>
    public StoreFacts Facts { get; } = inner.Facts with { Fidelity = inner.Facts.Fidelity with { Owner = true, Mode = true, Xattrs = true } };

    public T? GetCapability<T>() where T : class => typeof(T) == typeof(IRemoteStore) ? inner.GetCapability<T>() : this as T;

    public async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var elsewhere = await ElsewhereAsync(cancellation);
        var others = new Queue<Entry>(elsewhere.Values.Select(one => one.Entry).OrderBy(entry => entry, CanonicalComparer.Instance));
        var above = new Stack<TreePath>();
        await foreach (var entry in StandingAsync(elsewhere, cancellation))
        {
            while (others.TryPeek(out var other) && CanonicalOrder.Compare(other, entry) < 0)
                await foreach (var one in WithDirectoriesAsync(others.Dequeue(), above, cancellation)) if (IsWanted(request, one)) yield return await ProtectedAsync(one, cancellation);
            await foreach (var one in WithDirectoriesAsync(entry, above, cancellation)) if (IsWanted(request, one)) yield return await ProtectedAsync(one, cancellation);
        }
        while (others.TryDequeue(out var left))
            await foreach (var one in WithDirectoriesAsync(left, above, cancellation)) if (IsWanted(request, one)) yield return await ProtectedAsync(one, cancellation);
    }

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        (await ElsewhereAsync(cancellation)).TryGetValue(path, out var found) ? found.Entry : Shown(await inner.StatAsync(Inside(path), cancellation));

    /// <summary>Records that were read for this store alone, and are closed with it; null for none.</summary>
    public IAsyncDisposable? Catalogs { get; init; }

    /// <summary>Whether the top directory of the store is listed too, for its owner and mode.</summary>
    public bool IncludesTop { get; init; }

    /// <summary>
    /// The directory that is restored into, if it does not get the access of those above what is restored. The entries
    /// that it gets are then closed to those whom these keep out and it does not.
    /// </summary>
    public Entry? Target { get; init; }

    /// <summary>Whether entries were listed with less access for that reason.</summary>
    public bool HasLimited { get; private set; }

    /// <summary>Whether the last versions of deleted files are returned too; not used with a moment.</summary>
    public bool WithDeleted { get; init; }

    /// <summary>Whether files that had another name then are returned under the one they have now, if that is the one that was asked for.</summary>
    public bool FollowsRenames { get; init; }

    /// <summary>Whether files are returned that are recorded, but that others deleted or changed in the store. Reading them fails, so that another copy is used.</summary>
    public bool ExpectsAll { get; init; }

    /// <summary>Whether recorded files are returned that the store no longer has. Reading them fails.</summary>
    public bool ListsMissing { get; init; }

    /// <summary>The store as its server kept it at that time, which tells what others deleted since; null if it is not known.</summary>
    public IStore? Earlier { get; init; }

    /// <summary>Files whose version of that time is no longer kept, with the one that is returned instead; null for none. Complete after the first listing.</summary>
    public IReadOnlyList<(TreePath Path, Entry? Version)> Inexact => _inexact;

    /// <summary>Whether any file that was read is the copy of an object with headers of its own.</summary>
    public bool HasHeaders => _hasHeaders;

    /// <summary>Whether a file that differs from its record is an error while a run changes the store: that run may just have replaced it.</summary>
    public bool AwaitsRuns { get; init; }

    /// <summary>Whether a run was replacing a file that was read, and had not recorded it yet.</summary>
    public bool MetRun => _metRun;

    /// <summary>Files that are damaged or cannot be read, with their paths in the store.</summary>
    public IReadOnlyDictionary<TreePath, TreePath> Unreadable => _unreadable;

    /// <summary>Those of <see cref="Only"/> that the store does not have, and should have had at that time. Complete after the first listing.</summary>
    public IEnumerable<TreePath> Missing => _wanted.Where(path => !_found.Contains(path) && !(ExpectsAll && _absent.Contains(path)));

    /// <summary>The only files that are returned, with the directories above them; null for all.</summary>
    public IReadOnlyCollection<TreePath>? Only
    {
        get => _only;
        init => (_only, _wanted) = (value is null ? null : [.. value.SelectMany(AndAbove)], value ?? []);
    }

    /// <summary>The only files and directories that are returned, with what is below and the directories above them; null for all.</summary>
    public IReadOnlyCollection<TreePath>? Chosen
    {
        get => _chosen;
        init => (_chosen, _aboveChosen) = (value?.ToHashSet(), value is null ? [] : [.. value.SelectMany(path => AndAbove(path.Parent))]);
    }

    /// <summary>
    /// Called with files that others changed in the store after they were copied, and that are returned as they are now; null if such a file is an error. It is called
    /// by several threads.
    /// </summary>
    public Action<TreePath>? ReturnsChanged { get; init; }

    /// <summary>Opens a content. Reading it ends with an exception if it is not the recorded one.</summary>
    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(expected);
        IContentReader? content = null;
        try
        {
            content = await OpenAsync(expected, cancellation);
            var recorded = await FindRecordAsync(expected, cancellation);
            var headers = expected.Headers.Length > 0 ? expected.Headers : recorded is { IsChanged: false, Headers.Length: > 0 } known ? known.Headers : content.Entry.Headers;
            if (headers.Length > 0) _hasHeaders = true;
            // What is known to be another content need not be read to its end.
            if (ExpectsAll && recorded is { IsChanged: true } other && Differs(expected.Path, other) is { } refusal) throw refusal;
            return new PointInTimeReader(recorded is { } found ? new CheckedReader(content, found.Hash, () => Differs(expected.Path, found)) : content, expected with { Headers = headers }, () => _unreadable[expected.Path] = Inside(expected.Path));
        }
        catch (Exception e)
        {
            if (e is StoreException and not PreconditionFailedException) _unreadable[expected.Path] = Inside(expected.Path);
            if (content is not null) await content.DisposeAsync();
            // It did not vanish just now: another copy may have it.
            if ((ExpectsAll || ListsMissing) && e is StoreException { Fault: StoreFault.NotFound } missing) throw new StoreException(Facts.Name, missing.Path, StoreFault.Other, $"it was deleted in the store ({missing.Cause})", e) { IsPermanent = true };
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ContentHash?> FindHashAsync(Entry entry, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return await FindRecordAsync(entry, cancellation) is { IsChanged: false } found ? found.Hash : null;
    }

    /// <summary>Returns the entry with the attributes that it had then; unchanged if the store does not have them.</summary>
    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation)
    {
        if (entry is not { Xattrs: null, Kind: EntryKind.File or EntryKind.Directory } || !inner.Facts.Fidelity.Xattrs) return entry;
        var found = (await ElsewhereAsync(cancellation)).GetValueOrDefault(entry.Path);
        try
        {
            if (found is { IsKept: true })
            {
                await using var version = await Kept.OpenKeptAsync(found.Place, cancellation);
                return entry with { Xattrs = version.Entry.Xattrs };
            }
            var there = await inner.StatAsync(found?.Place ?? Inside(entry.Path), cancellation);
            if (there?.Kind != entry.Kind || inner.GetCapability<IMetadataStore>() is not { } store) return entry;
            return entry with { Xattrs = (await store.ReadXattrsAsync(there, cancellation)).Xattrs };
        }
        // Reading the content of the file reports the failure, so that another copy is tried.
        catch (StoreException e) when (entry.IsFile && e.Fault != StoreFault.Unavailable) { return entry; }
    }

    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation) =>
        throw Past(expected.Path);

    private async ValueTask<Entry> ProtectedAsync(Entry entry, CancellationToken cancellation)
    {
        entry = await WithAclAsync(entry, cancellation);
        if (Target is not { } target || entry.Path.IsRoot || !entry.Path.Parent.IsRoot) return entry;
        _protecting ??= await AboveAsync(cancellation)
            .Where(directory => AccessLimit.IsMoreOpen(target, directory)).ToListAsync(cancellation);
        if (_protecting.Count == 0) return entry;
        var limited = _protecting.Aggregate(await ReadXattrsAsync(entry, cancellation), AccessLimit.Below);
        if (limited.Mode == entry.Mode) return entry;
        HasLimited = true;
        return limited;
    }

    // The directories that are left behind, with the access that they gave at that time.
    private async IAsyncEnumerable<Entry> AboveAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var path in AndAbove(top.IsRoot ? top : top.Parent).Append(TreePath.Root))
        {
            var row = await recorded.FindDirectoryAsync(path, cancellation);
            var there = await inner.StatAsync(path, cancellation);
            if (there is { IsDirectory: true } && inner.Facts.Fidelity.Xattrs && inner.GetCapability<IMetadataStore>() is { } store)
                there = await store.ReadXattrsAsync(there, cancellation);
            var known = there is { IsDirectory: true } ? Recorded(row, there)
                : row?.AsSeen(row.Source) ?? _earlier.GetValueOrDefault(path);
            if (known is not { IsDirectory: true }) continue;
            var then = AsThen(known, path);
            yield return then.Xattrs?.AccessList is { } list ? then with { Mode = Acl.ModeWith(then.Mode, list) } : then;
        }
    }

    // The recorded mode is the one for a copy without the ACL.
    private async ValueTask<Entry> WithAclAsync(Entry entry, CancellationToken cancellation)
    {
        if (!entry.Uncopied.HasFlag(UncopiedAttributes.AccessList)) return entry;
        entry = await ReadXattrsAsync(entry, cancellation);
        return entry.Xattrs?.AccessList is { } list ? entry with { Mode = Acl.ModeWith(entry.Mode, list) } : entry;
    }

    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) => throw Past(request.Wanted.Path);

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw Past(expected.Path);

    public async ValueTask DisposeAsync()
    {
        await inner.DisposeAsync();
        if (Catalogs is not null) await Catalogs.DisposeAsync();
    }

    private Scope ScopeOfTop => top.IsRoot ? Scope.All : Scope.Of([new ScopeItem(top, true)]);

    private IVersionReader Kept => inner.GetCapability<IVersionReader>() ?? throw new StoreException(Facts.Name, TreePath.Root, StoreFault.Other, $"{Facts.Kind} stores keep no versions");

    private bool IsWanted(ListRequest request, Entry entry) => entry.Path.IsRoot || IsWantedBelow(request, entry);

    private bool IsWantedBelow(ListRequest request, Entry entry)
    {
        if (_only is not null && !_only.Contains(entry.Path)) return false;
        if (_chosen is not null && !(entry.IsDirectory && _aboveChosen.Contains(entry.Path)) && !AndAbove(entry.Path).Any(_chosen.Contains)) return false;
        if (_only is not null && !entry.IsDirectory) _found.Add(entry.Path);
        return request.Filters.DecideFromRoot(entry.Path, entry.IsDirectory).Included;
    }

    private static IEnumerable<TreePath> AndAbove(TreePath path)
    {
        for (; !path.IsRoot; path = path.Parent) yield return path;
    }

    private async ValueTask<IContentReader> OpenAsync(Entry expected, CancellationToken cancellation)
    {
        if (!(await ElsewhereAsync(cancellation)).TryGetValue(expected.Path, out var found)) return await OpenStandingAsync(expected, cancellation);
        if (found.IsLost) throw new StoreException(Facts.Name, found.Place, StoreFault.NotFound, "its version of that time is no longer kept") { IsPermanent = true };
        return found.IsKept ? await Kept.OpenKeptAsync(found.Place, cancellation)
            : await inner.OpenReadAsync(await inner.StatAsync(found.Place, cancellation) ?? throw new StoreException(Facts.Name, found.Place, StoreFault.NotFound, "it no longer exists"), cancellation);
    }

    private async ValueTask<IContentReader> OpenStandingAsync(Entry expected, CancellationToken cancellation)
    {
        var place = Inside(expected.Path);
        var listed = new Entry { Path = place, Kind = expected.Kind, Size = expected.Size, Inode = expected.Inode, Mtime = expected.Mtime };
        if (_time is null) return await inner.OpenReadAsync(listed, cancellation);
        StoreException? missing = null;
        try
        {
            var content = await inner.OpenReadAsync(listed, cancellation);
            // Not every store tells the number of a file each time.
            var isListed = content.Entry.Inode == expected.Inode || content.Entry.Inode == 0 || expected.Inode == 0;
            var row = await RowAsync(place, cancellation);
            if (isListed && Stood(row) && !(AwaitsRuns && IsOther(row, content.Entry) && await IsBeingChangedAsync(cancellation))) return content;
            await content.DisposeAsync();
        }
        // It may be a version now.
        catch (StoreException e) when (e is PreconditionFailedException || e.Fault == StoreFault.NotFound)
        {
            missing = e.Fault == StoreFault.NotFound ? e : null;
        }
        await foreach (var version in VersionsAsync(Scope.Of([new ScopeItem(place, false)]), cancellation))
        {
            if (version.Was is not { IsDirectory: false } || !_time.Includes(version.Span.From, version.Span.Until)) continue;
            _replaced[expected.Path] = version;
            return await Kept.OpenKeptAsync(version.Place, cancellation);
        }
        // No run took it away: the store has lost it.
        if (missing is not null && !await IsBeingChangedAsync(cancellation)
            && await RowAsync(place, cancellation) is { } recordedRow && Stood(recordedRow)) throw missing;
        _metRun = true;
        throw new StoreException(Facts.Name, place, StoreFault.Transient, "a run is replacing it at this moment") { Advice = "repeat the command" };
    }

    private static bool IsOther(BaselineEntry? row, Entry entry) => row is not null && (row.Size != entry.Size || row.Destination.Mtime != entry.Mtime);

    private async ValueTask<bool> IsBeingChangedAsync(CancellationToken cancellation) =>
        (await state.Views.RunsAsync(new RunQuery(null, RunState.Running, null, MaxRunning), cancellation)).Any(run => run.IsTo(Facts));

    private async ValueTask<RecordedHash?> FindRecordAsync(Entry entry, CancellationToken cancellation)
    {
        if (_replaced.TryGetValue(entry.Path, out var version)) return version.Hash is { } then ? new RecordedHash(then, false, version.Headers) : null;
        var isElsewhere = (await ElsewhereAsync(cancellation)).TryGetValue(entry.Path, out var found);
        if (isElsewhere && found!.IsKept) return found.Hash is { } kept ? new RecordedHash(kept, false, "") : null;
        var place = isElsewhere ? found!.Place : Inside(entry.Path);
        if (await RowAsync(place, cancellation) is not { } row) return await FindReadAsync(place, entry, cancellation);
        if (row.Hash is not { } hash) return null;
        var isChanged = row.Size != entry.Size || row.Destination.Mtime != entry.Mtime;
        // A version that was restored in the store itself is no change by others.
        if (isChanged && await _hashes.FindRestoreAsync(place, entry, cancellation) is { } restore)
            return restore.Hash is { } restored ? new RecordedHash(restored, false, "") : null;
        return new RecordedHash(hash, isChanged, row.Headers);
    }

    // What jobs read in a store that they copy from. A file that was written since has a later status time.
    private async ValueTask<RecordedHash?> FindReadAsync(TreePath path, Entry entry, CancellationToken cancellation)
    {
        _readers ??= [.. (await state.Versions.CopiesAsync(Facts.Name, cancellation)).Where(copy => copy.Source == Facts.Name).Select(copy => copy.Pair)];
        foreach (var reader in _readers)
        {
            if (await state.Baselines.FindFileAsync(reader, path, cancellation) is not { Hash: { } hash, IsRacy: false } row) continue;
            if (row.Size == entry.Size && row.Source.Mtime == entry.Mtime && row.Source.Ctime == entry.Ctime && row.Source.Inode == entry.Inode) return new RecordedHash(hash, false, row.Headers);
        }
        return null;
    }

    private async IAsyncEnumerable<TrashedVersion> VersionsAsync(
        Scope scope, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var version in state.Versions.OfStoreAsync(Facts.Uuid, scope, cancellation))
            yield return version with { Hash = await _hashes.FindAsync(version, cancellation) };
    }

    private StoreException? Differs(TreePath path, RecordedHash recorded)
    {
        if (recorded.IsChanged && ReturnsChanged is { } report)
        {
            report(path);
            return null;
        }
        var cause = recorded.IsChanged ? "its content does not match the recorded hash: it was changed in the store after it was copied" : "its content does not match the recorded hash: the copy is damaged";
        return new StoreException(Facts.Name, path, StoreFault.Other, cause) { Advice = "'holdfast versions' shows other copies", IsPermanent = true };
    }

    private StoreException Past(TreePath path) => new(Facts.Name, path, StoreFault.Denied, "earlier versions are read-only");

    private async IAsyncEnumerable<Entry> StandingAsync(Dictionary<TreePath, Elsewhere> elsewhere, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var scope = ScopeOfTop;
        await using var rows = recorded.ReadAsync(scope, cancellation).GetAsyncEnumerator(cancellation);
        var row = await rows.MoveNextAsync() ? rows.Current : null;
        await foreach (var entry in inner.ListAsync(new ListRequest(scope, FilterSet.Empty) { Known = Known(scope) }, cancellation))
        {
            while (row is not null && CanonicalOrder.Compare(row.Path.Bytes, row.IsDirectory, entry.Path.Bytes, entry.IsDirectory) < 0)
            {
                if (Lost(row, elsewhere) is { } lost) yield return lost;
                row = await rows.MoveNextAsync() ? rows.Current : null;
            }
            var known = row is not null && row.Path == entry.Path && row.IsDirectory == entry.IsDirectory ? row : null;
            if (Stood(known) && Shown(Recorded(known, entry)) is { } shown && (!shown.Path.IsRoot || IncludesTop) && entry.Kind != EntryKind.Special && !elsewhere.ContainsKey(shown.Path) && !_renamed.Contains(entry.Path) && !_added.Contains(entry.Path)) yield return shown;
            if (known is { IsDirectory: false } && !Stood(known)) _absent.Add(Outside(entry.Path));
            if (known is not null) row = await rows.MoveNextAsync() ? rows.Current : null;
        }
        for (; row is not null; row = await rows.MoveNextAsync() ? rows.Current : null)
            if (Lost(row, elsewhere) is { } lost) yield return lost;
    }

    // A file that is recorded, and that the store no longer has.
    private Entry? Lost(BaselineEntry row, Dictionary<TreePath, Elsewhere> elsewhere) =>
        IsExpected(row) && !row.IsDirectory && Stood(row) && !_renamed.Contains(row.Path) && Shown(row.AsSeen(row.Destination)) is { } shown && !elsewhere.ContainsKey(shown.Path) ? shown : null;

    // Retention may have removed a file that the source had lost, after the catalog was last written.
    private bool IsExpected(BaselineEntry row) =>
        ExpectsAll || (ListsMissing && (row.GoneAt == 0 || row.IsDamaged || at is not null));

    // What is not recorded belongs to whoever restores it, if the store does not keep owners.
    private Entry Recorded(BaselineEntry? known, Entry entry)
    {
        var was = known?.WithUncopied(entry) ?? entry;
        if (known is { KnowsOwner: true }) return was;
        var kept = inner.Facts.Fidelity;
        if (!kept.Owner) was = was with { Uid = Ownership.CurrentUser, Gid = Ownership.CurrentUser };
        return kept.Mode ? was : was with { Mode = was.IsDirectory ? Modes.O755 : Modes.O644 };
    }

    // A server that would be asked about each file by itself need not be, where the record tells.
    private Func<CancellationToken, IAsyncEnumerable<Entry>>? Known(Scope scope) => recorded.AsListing(scope, inner.Facts.FileSystemId);

    private bool Stood(BaselineEntry? row) => row is null || _time is null || _time.Includes(row.PlacedAt, row.GoneAt);

    private async ValueTask<Dictionary<TreePath, Elsewhere>> ElsewhereAsync(CancellationToken cancellation)
    {
        if (_elsewhere is not null) return _elsewhere;
        var found = new Dictionary<TreePath, Elsewhere>();
        if (WithDeleted) await TakeDeletedAsync(found, cancellation);
        if (at is not { } moment) return _elsewhere = found;
        _time = await PointInTime.ReadAsync(state, Facts.Uuid, moment, cancellation);
        _earlier = await EarlierEntries.ReadAsync(state, Facts, _time, cancellation);
        var others = new List<TrashedVersion>();
        await foreach (var version in VersionsAsync(_time.ScopeOf(top), cancellation))
        {
            if (version.Was is not { IsDirectory: false } was || version.Span.From == version.Span.Until) continue;
            if (!_time.Includes(version.Span.From, version.Span.Until)) others.Add(version);
            // What others had put in the place of a copy is a version without a recorded hash.
            else Take(found, _time.NameOf(version), _time.LaterNameOf(version.Path, version.Span.Until), WithHeaders(version), version.Place, isKept: true, version.Hash, isLost: ExpectsAll && was.IsFile && version.Hash is null);
        }
        foreach (var path in _time.Renamed(top))
        {
            if (_time.NameOf(path) is var former && former == path) continue;
            // Without a record, what stands there now is not the file that was renamed.
            if (await RowAsync(path, cancellation) is not { } row || !Stood(row) || await inner.StatAsync(path, cancellation) is not { IsDirectory: false } standing) continue;
            _renamed.Add(path);
            Take(found, former, path, standing, path, isKept: false, null);
        }
        var otherVersions = others.ToLookup(version => version.Path);
        await TakeNearestAsync(found, otherVersions, cancellation);
        if (Earlier is not null) await TakeLostAsync(found, otherVersions, Earlier, cancellation);
        return _elsewhere = found;
    }

    /// <summary>Takes the last versions of files that runs removed, where nothing else has their name now.</summary>
    private async ValueTask TakeDeletedAsync(Dictionary<TreePath, Elsewhere> found, CancellationToken cancellation)
    {
        var last = new Dictionary<TreePath, TrashedVersion>();
        await foreach (var version in VersionsAsync(ScopeOfTop, cancellation))
        {
            if (version is { WasDeleted: true, Was.IsDirectory: false }) last[version.Path] = version;
            else last.Remove(version.Path);
        }
        foreach (var (path, version) in last)
        {
            // The log of an earlier state of a database would damage the database that is there now.
            var rivals = AndAbove(path).Append(DatabaseFiles.OwnerOf(path) ?? path).Distinct().ToAsyncEnumerable();
            if (await rivals.AnyAsync(async (name, token) => await RowAsync(name, token) is not null, cancellation)
                || AndAbove(path.Parent).Any(last.ContainsKey)
                || await inner.StatAsync(path, cancellation) is not null) continue;
            Take(found, path, path, WithHeaders(version), version.Place, isKept: true, version.Hash);
            foreach (var directory in AndAbove(path.Parent).Where(directory => !_earlier.ContainsKey(directory)))
                _earlier[directory] = await FindRemovedAsync(directory, cancellation);
        }
    }

    // A directory as it was when a run removed it; null if it is still recorded, or was never removed.
    private async ValueTask<Entry?> FindRemovedAsync(TreePath directory, CancellationToken cancellation) =>
        await recorded.HasDirectoryAsync(directory, cancellation) ? null
        : (await state.Runs.HistoryAsync(directory, HistoryDepth, cancellation))
            .Where(one => one.Run.IsTo(Facts) && one.Outcome.Operation.Kind == OperationKind.RemoveDirectory)
            .Select(one => (Was: one.Outcome.Before ?? one.Outcome.Operation.Destination, Row: one.Outcome.Operation.Baseline))
            .Select(one => one.Was is null ? null : one.Row?.WithSafeMode(one.Was) ?? one.Was).FirstOrDefault();

    /// <summary>Takes directories that were there, and the nearest version of files that were there, but whose version of that time is no longer kept.</summary>
    private async ValueTask TakeNearestAsync(Dictionary<TreePath, Elsewhere> found, ILookup<TreePath, TrashedVersion> others, CancellationToken cancellation)
    {
        foreach (var (path, was) in _earlier)
        {
            if (was is null or { Kind: EntryKind.Special } || !IsInTop(path) || found.ContainsKey(Outside(path))) continue;
            if (was.IsDirectory)
            {
                if (!await IsDirectoryThereAsync(path, cancellation)) found[Outside(path)] = new Elsewhere(At(was, Outside(path)), path, false, null);
                continue;
            }
            var row = await RowAsync(path, cancellation);
            if (row is not null && Stood(row)) continue;
            var standing = await inner.StatAsync(path, cancellation) is { IsDirectory: false } there ? there : null;
            if (row is null && standing is not null) continue;
            if (ExpectsAll && (Earlier is null || await Earlier.StatAsync(path, cancellation) is not null))
            {
                Take(found, path, path, was, path, isKept: false, null, isLost: true);
                continue;
            }
            var nearest = others[path].MinBy(version => _time!.Distance(version));
            var isStanding = standing is not null && (nearest is null || _time!.Distance(row!.PlacedAt, 0) < _time.Distance(nearest));
            if (isStanding) Take(found, path, path, standing!, path, isKept: false, null);
            else if (nearest is not null) Take(found, path, path, WithHeaders(nearest), nearest.Place, isKept: true, nearest.Hash);
            _inexact.Add((Outside(path), isStanding ? standing : nearest?.Was));
        }
    }

    /// <summary>Finds what others deleted, replaced or added since, where the records do not tell it: a run may have copied the same names again.</summary>
    private async ValueTask TakeLostAsync(Dictionary<TreePath, Elsewhere> found, ILookup<TreePath, TrashedVersion> others, IStore earlier, CancellationToken cancellation)
    {
        var names = new ListRequest(ScopeOfTop, FilterSet.Empty) { Known = Known(ScopeOfTop), OmitsMetadata = true };
        await using var rows = recorded.ReadAsync(ScopeOfTop, cancellation).GetAsyncEnumerator(cancellation);
        await using var standing = inner.ListAsync(names, cancellation).GetAsyncEnumerator(cancellation);
        await using var former = earlier.ListAsync(names, cancellation).GetAsyncEnumerator(cancellation);
        var row = await NextAsync(rows);
        var (there, then) = (await NextAsync(standing), await NextAsync(former));
        while (there is not null || then is not null)
        {
            var first = there is null || (then is not null && CanonicalOrder.Compare(then, there) < 0) ? then! : there;
            while (row is not null && CanonicalOrder.Compare(row.Path.Bytes, row.IsDirectory, first.Path.Bytes, first.IsDirectory) < 0) row = await NextAsync(rows);
            var known = row is not null && row.Path == first.Path && row.IsDirectory == first.IsDirectory ? row : null;
            var (now, was) = (IsOf(there, first) ? there : null, IsOf(then, first) ? then : null);
            if (IsInTop(first.Path) && !found.ContainsKey(Outside(first.Path)) && !others.Contains(first.Path))
            {
                if (first.IsDirectory) await TakeDirectoryAsync(found, now, was, earlier, cancellation);
                else if (IsLost(known, now, was)) Take(found, first.Path, first.Path, new Entry { Path = first.Path, Kind = EntryKind.File, Size = first.Size, Mode = Modes.O644 }, first.Path, isKept: false, null, isLost: true);
                else if (known is null && was is null) _added.Add(first.Path);
            }
            if (now is not null) there = await NextAsync(standing);
            if (was is not null) then = await NextAsync(former);
        }

        static async ValueTask<T?> NextAsync<T>(IAsyncEnumerator<T> entries) where T : class => await entries.MoveNextAsync() ? entries.Current : null;

        static bool IsOf(Entry? entry, Entry first) => entry is not null && entry.Path == first.Path && entry.IsDirectory == first.IsDirectory;
    }

    private bool IsLost(BaselineEntry? known, Entry? now, Entry? was)
    {
        if (was is null) return false;
        if (known is not null) return !_time!.Includes(known.PlacedAt, 0);
        // An encrypted link does not have the size of a file.
        return was.Kind != EntryKind.Special && now?.Inode != was.Inode;
    }

    // The owner and mode of a directory are those of an object, which others may have deleted or replaced.
    private async ValueTask TakeDirectoryAsync(Dictionary<TreePath, Elsewhere> found, Entry? now, Entry? was, IStore earlier, CancellationToken cancellation)
    {
        if (was is null or { Inode: 0 } || was.Path.IsRoot || now is null || now.Inode == was.Inode) return;
        if (await earlier.StatAsync(was.Path, cancellation) is { IsDirectory: true } directory) found[Outside(was.Path)] = new Elsewhere(At(directory, Outside(was.Path)), was.Path, false, null);
    }

    private static Entry WithHeaders(TrashedVersion version) => version.Headers.Length > 0 ? version.Was! with { Headers = version.Headers } : version.Was!;

    private async ValueTask<bool> IsDirectoryThereAsync(TreePath path, CancellationToken cancellation) =>
        await recorded.HasDirectoryAsync(path, cancellation) || await inner.StatAsync(path, cancellation) is not null;

    private void Take(Dictionary<TreePath, Elsewhere> found, TreePath then, TreePath later, Entry was, TreePath place, bool isKept, ContentHash? hash, bool isLost = false)
    {
        var path = FollowsRenames && !IsInTop(then) ? later : then;
        if (!IsInTop(path)) return;
        var shown = Outside(path);
        found.TryAdd(shown, new Elsewhere(At(AsThen(was, then), shown), place, isKept, hash) { IsLost = isLost });
    }

    private bool IsInTop(TreePath path) => top.IsRoot || path == top || path.IsBelow(top);

    // With the owner, mode and ACL that it had then.
    private Entry AsThen(Entry entry, TreePath name) => _earlier.TryGetValue(name, out var was) && was is not null && was.Kind == entry.Kind
        ? entry with { Uid = was.Uid, Gid = was.Gid, Mode = was.Mode, Mtime = entry.IsDirectory ? was.Mtime : entry.Mtime, Xattrs = was.Xattrs ?? entry.Xattrs, Uncopied = was.Uncopied }
        : entry;

    private ValueTask<BaselineEntry?> RowAsync(TreePath path, CancellationToken cancellation) => recorded.FindFileAsync(path, cancellation);

    // Directories above what is brought back are made again; what is no longer known of them follows the file.
    private async IAsyncEnumerable<Entry> WithDirectoriesAsync(Entry entry, Stack<TreePath> above, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (above.TryPeek(out var last) && !entry.Path.IsBelow(last)) above.Pop();
        var missing = new Stack<TreePath>();
        for (var directory = entry.Path.Parent; !directory.IsRoot && !(above.TryPeek(out var known) && known == directory); directory = directory.Parent) missing.Push(directory);
        foreach (var directory in missing)
        {
            above.Push(directory);
            yield return Shown(await inner.StatAsync(Inside(directory), cancellation)) is { IsDirectory: true } standing ? standing : LostDirectory(directory, entry);
        }
        if (entry.IsDirectory) above.Push(entry.Path);
        yield return entry;
    }

    private Entry LostDirectory(TreePath path, Entry file) => _earlier.TryGetValue(Inside(path), out var was) && was is { IsDirectory: true }
        ? At(was, path) : new Entry { Path = path, Kind = EntryKind.Directory, Mode = Modes.O755, Uid = file.Uid, Gid = file.Gid, Mtime = file.Mtime };

    private TreePath Inside(TreePath path) => _isShownAsIs ? path : top.Parent.Child(path.Bytes);

    private TreePath Outside(TreePath path) => _isShownAsIs ? path : TreePath.FromBytes(path.Bytes[(top.Parent.Bytes.Length + 1)..].ToArray());

    private Entry? Shown(Entry? entry)
    {
        if (entry is null) return null;
        var then = AsThen(entry, entry.Path);
        return entry.Path.IsRoot && top.IsRoot ? then : At(then, Outside(entry.Path));
    }

    // Which names were one file is not known of the past: each is brought back by itself.
    private static Entry At(Entry entry, TreePath path) => entry with { Path = path, Links = 1 };

    /// <summary>The recorded hash of a content.</summary>
    /// <param name="Hash">The hash.</param>
    /// <param name="IsChanged">Whether size or time say that the file was written since.</param>
    /// <param name="Headers">Headers of the object that the file was copied from.</param>
    private readonly record struct RecordedHash(ContentHash Hash, bool IsChanged, string Headers);

    private sealed record Elsewhere(Entry Entry, TreePath Place, bool IsKept, ContentHash? Hash)
    {
        /// <summary>Whether the content is no longer there.</summary>
        public bool IsLost { get; init; }
    }

    private sealed class CanonicalComparer : IComparer<Entry>
    {
        public static CanonicalComparer Instance { get; } = new();

        public int Compare(Entry? x, Entry? y) => CanonicalOrder.Compare(x!, y!);
    }

    /// <summary>Content under the name it is brought back as, with the owner and mode of that time.</summary>
    private sealed class PointInTimeReader(IContentReader content, Entry listed, Action unreadable) : IContentReader
    {
        public Entry Entry { get; } = As(content.Entry, listed);

        public IContentReader Origin => content.Origin;

        public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            try { return await content.ReadAsync(buffer, cancellation); }
            catch (StoreException e) when (e is not PreconditionFailedException)
            {
                unreadable();
                throw;
            }
        }

        public async ValueTask<Entry> StatAsync(CancellationToken cancellation) => As(await content.StatAsync(cancellation), listed);

        public ValueTask DisposeAsync() => content.DisposeAsync();

        private static Entry As(Entry entry, Entry listed) => At(entry, listed.Path) with { Uid = listed.Uid, Gid = listed.Gid, Mode = listed.Mode, Headers = listed.Headers, Xattrs = listed.Xattrs ?? entry.Xattrs };
    }
}
