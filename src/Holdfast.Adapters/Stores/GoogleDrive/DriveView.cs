using System.Collections.Concurrent;
using System.Net;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// The listing of a store with its position in the feed of changes, shared by all who have the store open. The position is read before the
/// listing starts, and only moves on after changes are in the tree and were reported to all watchers. Both are stored together for the next process. Changes that
/// were reported but not processed before are found by the full scan with which each process begins. If the feed has expired,
/// everything is listed again, and the differences are reported as changes.
/// </summary>
/// <param name="store">Name of the store.</param>
/// <param name="service">The server.</param>
/// <param name="place">The part to list.</param>
/// <param name="options">Options of the store.</param>
internal sealed class DriveView(string store, DriveService service, DrivePlace place, DriveStoreOptions options) : IDisposable
{
    private static readonly TimeSpan OverlapEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan KeepEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan OldestKept = TimeSpan.FromDays(7);
    private readonly SemaphoreSlim _one = new(1, 1);
    private readonly List<DriveWatcher> _watchers = [];
    private readonly DriveLoader _loader = new(service, place, options);
    private readonly DriveCheckpoints _kept = new(store, place, options);
    private volatile DriveTree? _tree;
    private DriveFeeds? _feeds;
    private long _loadedAt;
    private DateTimeOffset _listed;
    private DateTimeOffset _overlapped;
    private long _keptAt;
    private bool _hasNews;
    private int _walks;

    /// <summary>The server.</summary>
    public DriveService Service => service;

    /// <summary>The listed part of the Drive.</summary>
    public DrivePlace Place => place;

    /// <summary>The account that is signed in; null until it was requested.</summary>
    public string? Account { get; set; }

    /// <summary>Files whose download quota is exceeded, and until when they are skipped.</summary>
    public ConcurrentDictionary<string, DateTimeOffset> Parked { get; } = new(StringComparer.Ordinal);

    /// <summary>The last known tree; null before the first listing.</summary>
    public DriveTree? Tree => _tree;

    /// <summary>Returns the current tree.</summary>
    /// <param name="allWithin">For a full scan: the maximum age of the listing. An older one, or one that this process has used for too long, is replaced. Null
    /// if only some paths are needed.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<DriveTree> TakeAsync(TimeSpan? allWithin, CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation);
        try
        {
            if (_tree is null && await ResumeAsync(allWithin ?? OldestKept, cancellation) is { } resumed) return resumed;
            if (_tree is not { Gap: null } tree || (allWithin is { } within && IsOld(within))) return await LoadAsync(cancellation);
            await FollowAsync(tree, cancellation);
            return _tree is { Gap: null } now ? now : await LoadAsync(cancellation);
        }
        finally { _one.Release(); }
    }

    /// <summary>Requests changes and reports them to the watchers.</summary>
    public async Task PollAsync(CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation);
        try
        {
            if (_tree is not { } tree)
            {
                if (await ResumeAsync(OldestKept, cancellation) is null) await LoadAsync(cancellation);
                return;
            }
            await FollowAsync(tree, cancellation);
            await OverlapAsync(_tree!, cancellation);
        }
        finally { _one.Release(); }
    }

    /// <summary>Adds a file that this process has just created or changed.</summary>
    public DriveNode Put(DriveFile file)
    {
        var tree = _tree ?? throw new InvalidOperationException("nothing was listed yet");
        var node = _loader.Of(file, tree);
        Change(tree, dirt => tree.Put(node, dirt));
        return node;
    }

    /// <summary>Removes a file that this process has just deleted.</summary>
    public void Remove(string id)
    {
        if (_tree is { } tree) Change(tree, dirt => tree.Remove(id, dirt));
    }

    /// <summary>Takes over the metadata of the root from the properties of another file.</summary>
    public void DressRoot(DriveFile noted)
    {
        place.RootNode.Dress(noted);
        _tree?.Root.Dress(place.RootNode);
    }

    /// <summary>Starts a walk through the tree. Until it is disposed, no changes are applied, so that no entry moves from the unvisited part to the visited one.</summary>
    public IDisposable Walk()
    {
        Interlocked.Increment(ref _walks);
        return new Walking(this);
    }

    /// <summary>Adds a watcher.</summary>
    public void Add(DriveWatcher watcher)
    {
        lock (_watchers) _watchers.Add(watcher);
    }

    /// <summary>Removes a watcher.</summary>
    public void Remove(DriveWatcher watcher)
    {
        lock (_watchers) _watchers.Remove(watcher);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_hasNews) Keep();
        service.Http.Dispose();
        _one.Dispose();
    }

    private bool IsOld(TimeSpan within) => options.Time.GetElapsedTime(_loadedAt) > options.TreeLasts || Age(_listed) > (within > options.TreeLasts ? within : options.TreeLasts);

    // After the clock was set back, the age is unknown.
    private TimeSpan Age(DateTimeOffset at) => (options.Time.GetUtcNow() - at).Duration();

    private async Task<DriveTree> LoadAsync(CancellationToken cancellation)
    {
        var now = options.Time.GetUtcNow();
        // Changes during the listing are read from this position.
        var feeds = new DriveFeeds(service);
        await feeds.BeginAsync(place.Drive, cancellation);
        var tree = await _loader.LoadAsync(feeds, cancellation);
        var before = _tree;
        await CatchUpAsync(tree, feeds, cancellation);
        if (before is not null) NotifyWatchers(Differences(before, tree, tree.Gap is not null));
        (_tree, _feeds, _loadedAt, _listed, _overlapped) = (tree, feeds, options.Time.GetTimestamp(), now, now);
        tree.Root.Dress(place.RootNode);
        Keep();
        return tree;
    }

    /// <summary>Continues from a checkpoint of another process; null if that is not possible.</summary>
    private async Task<DriveTree?> ResumeAsync(TimeSpan within, CancellationToken cancellation)
    {
        if (await _kept.ReadAsync(within, cancellation) is not { } kept) return null;
        foreach (var (id, key) in kept.Keys) service.Http.Keys.Known.TryAdd(id, key);
        var (feeds, overlapped) = (new DriveFeeds(service) { Cursor = kept.Cursor }, kept.Overlapped);
        try
        {
            await CatchUpAsync(kept.Tree, feeds, cancellation);
            if (IsOverlapDue(overlapped)) overlapped = await OverlapAsync(kept.Tree, feeds, overlapped, cancellation);
        }
        catch (StoreException e) when (HasRunOut(e) || e.Fault is StoreFault.Denied or StoreFault.Other)
        {
            // If the server refuses all requests, the listing fails too, with the reason.
            options.Note?.Invoke($"{store}: the change feed has expired ({e.Cause}); everything is listed again");
            return null;
        }
        if (kept.Tree.Gap is not null) return null;
        (_tree, _feeds, _loadedAt, _listed, _overlapped) = (kept.Tree, feeds, options.Time.GetTimestamp(), kept.Listed, overlapped);
        (_keptAt, _hasNews) = (options.Time.GetTimestamp(), feeds.Cursor != kept.Cursor || overlapped != kept.Overlapped);
        kept.Tree.Root.Dress(place.RootNode);
        return kept.Tree;
    }

    private async Task FollowAsync(DriveTree tree, CancellationToken cancellation)
    {
        if (Volatile.Read(ref _walks) > 0) return;
        var before = _feeds!.Cursor;
        try { await CatchUpAsync(tree, _feeds, cancellation); }
        catch (StoreException e) when (HasRunOut(e))
        {
            options.Note?.Invoke($"{store}: the change feed has expired; everything is listed again");
            await LoadAsync(cancellation);
            return;
        }
        finally { _hasNews |= before != _feeds.Cursor; }
        // The checkpoint need not be the newest, and writing it takes time for many files.
        if (_hasNews && options.Time.GetElapsedTime(_keptAt) > KeepEvery) Keep();
    }

    private static bool HasRunOut(StoreException e) => e.InnerException is DriveException { Status: HttpStatusCode.BadRequest or HttpStatusCode.Gone or HttpStatusCode.NotFound };

    private void Keep()
    {
        _kept.Write(new DriveCheckpoint(_tree!, _feeds!.Cursor, _listed, _overlapped) { Keys = service.Http.Keys.Known.ToArray() });
        (_keptAt, _hasNews) = (options.Time.GetTimestamp(), false);
    }

    /// <summary>Applies all changes of the feeds. The position moves on after each page.</summary>
    private async Task CatchUpAsync(DriveTree tree, DriveFeeds feeds, CancellationToken cancellation)
    {
        foreach (var drive in feeds.Drives)
        {
            for (var isLast = false; !isLast;)
            {
                var page = await service.ChangesAsync(feeds.Of(drive), drive, cancellation);
                var dirt = new List<ScopeItem>();
                // If a page fails in the middle, it is requested again. Changes that are already in the tree are then not reported again, so they are collected here.
                try { foreach (var change in page.Changes) await ApplyAsync(tree, feeds, change, dirt, cancellation); }
                finally { NotifyWatchers(Scope.Of(dirt)); }
                feeds.MoveTo(drive, page.Next);
                isLast = page.IsLast;
            }
        }
    }

    private async Task ApplyAsync(DriveTree tree, DriveFeeds feeds, DriveChange change, List<ScopeItem> dirt, CancellationToken cancellation)
    {
        // What was moved to another drive is gone from one feed, and in another one that may have been read before.
        if (change.File is null && feeds.Drives.Count > 1 && await LookAsync(tree, change.Id, cancellation) is { } still) change = change with { File = still };
        if (change.File is not { } file)
        {
            if (change.Id == place.RootNode.Id) throw new StoreException(store, TreePath.Root, StoreFault.Unavailable, "its root folder was deleted, or the account has lost access to it");
            lock (tree.Gate) tree.Remove(change.Id, dirt);
            return;
        }
        var node = _loader.Of(file, tree);
        bool isNewFolder;
        lock (tree.Gate) isNewFolder = node.IsFolder && tree.Find(node.Id) is null && node.ParentId is { } parent && tree.Find(parent) is not null;
        // If a folder becomes visible, its content is not in the feed.
        var below = isNewFolder ? await _loader.WalkAsync(node.Id, node.Drive, feeds, cancellation) : [];
        lock (tree.Gate)
        {
            tree.Gap ??= _loader.Gap;
            tree.Put(node, dirt);
            foreach (var one in below) tree.Put(one, dirt);
        }
        if (options.FollowsShortcuts) await FollowAsync(tree, feeds, [node, .. below], dirt, cancellation);
    }

    // A new shortcut can lead to something that was not listed.
    private async Task FollowAsync(DriveTree tree, DriveFeeds feeds, IEnumerable<DriveNode> nodes, List<ScopeItem> dirt, CancellationToken cancellation)
    {
        foreach (var shortcut in nodes.Where(node => node is { Kind: DriveKind.Shortcut, Target: not null }))
        {
            var target = System.Text.Encoding.ASCII.GetString(shortcut.Target!);
            lock (tree.Gate) if (tree.PathOf(shortcut) is null || tree.Find(target) is not null) continue;
            await _loader.LeadAsync(tree, feeds, [target], cancellation);
            lock (tree.Gate) if (tree.Find(target) is not null && tree.PathOf(shortcut) is { } path) dirt.Add(new ScopeItem(path, true));
        }
    }

    private async Task<DriveFile?> LookAsync(DriveTree tree, string id, CancellationToken cancellation)
    {
        lock (tree.Gate) if (tree.Find(id) is null) return null;
        try { return await service.GetAsync(id, TreePath.Root, cancellation) is { IsTrashed: false } file ? file : null; }
        catch (StoreException e) when (e.Fault is StoreFault.NotFound or StoreFault.Denied) { return null; }
    }

    private bool IsOverlapDue(DateTimeOffset overlapped) => options.LookBack > TimeSpan.Zero && Age(overlapped) >= OverlapEvery;

    private async Task OverlapAsync(DriveTree tree, CancellationToken cancellation)
    {
        if (IsOverlapDue(_overlapped) && Volatile.Read(ref _walks) == 0) _overlapped = await OverlapAsync(tree, _feeds!, _overlapped, cancellation);
    }

    // Lists recently modified files again, regardless of the feed, in case a page of changes was lost.
    private async Task<DateTimeOffset> OverlapAsync(DriveTree tree, DriveFeeds feeds, DateTimeOffset before, CancellationToken cancellation)
    {
        var now = options.Time.GetUtcNow();
        var since = now - options.LookBack;
        if (before - OverlapEvery < since) since = before - OverlapEvery;
        var dirt = new List<ScopeItem>();
        try
        {
            foreach (var drive in feeds.Drives)
            {
                await foreach (var file in service.ListAllAsync($"trashed = false and modifiedTime > '{since.UtcDateTime:yyyy-MM-ddTHH:mm:ss}'",
                    drive ?? (options.SeesOtherDrives ? DriveService.AllDrives : null), TreePath.Root, static () => { }, cancellation))
                    await ApplyAsync(tree, feeds, new DriveChange(file.Id, file), dirt, cancellation);
            }
        }
        finally { NotifyWatchers(Scope.Of(dirt)); }
        if (dirt.Count > 0) options.Note?.Invoke($"{store}: the listing has {dirt.Count} changes that the change feed did not report");
        return now;
    }

    private void Change(DriveTree tree, Action<List<ScopeItem>> change)
    {
        var dirt = new List<ScopeItem>();
        lock (tree.Gate) change(dirt);
        NotifyWatchers(Scope.Of(dirt));
    }

    private void NotifyWatchers(Scope scope)
    {
        if (scope.Items is { Count: 0 }) return;
        lock (_watchers) foreach (var watcher in _watchers) watcher.Notify(scope);
    }

    // After an incomplete search, missing files may still exist.
    private static Scope Differences(DriveTree before, DriveTree after, bool isPartial)
    {
        var dirt = new List<ScopeItem>();
        lock (before.Gate)
        {
            lock (after.Gate)
            {
                foreach (var node in before.Nodes)
                    if (after.Find(node.Id) is not { } now ? !isPartial : !node.LooksLike(now) || before.PathOf(node) != after.PathOf(now)) Add(before, node);
                foreach (var node in after.Nodes) if (before.Find(node.Id) is not { } then || !node.LooksLike(then) || before.PathOf(then) != after.PathOf(node)) Add(after, node);
            }
        }
        return Scope.Of(dirt);

        void Add(DriveTree tree, DriveNode node)
        {
            if (tree.PathOf(node) is { } path) dirt.Add(new ScopeItem(path, false));
        }
    }

    private sealed class Walking(DriveView view) : IDisposable
    {
        private int _isOver;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isOver, 1) == 0) Interlocked.Decrement(ref view._walks);
        }
    }
}
