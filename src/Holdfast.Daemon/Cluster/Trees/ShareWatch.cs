using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>A store of this node that others copy, as a whole or in parts. All parts have one watch, and are counted together.</summary>
internal sealed class ShareWatch : IWatchSource
{
    private static readonly TimeSpan PollEphemeral = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Poll = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CountEvery = TimeSpan.FromMinutes(10);

    // Until a change is noticed, the copies count as complete.
    private static readonly TimeSpan CheckIdentity = TimeSpan.FromSeconds(1);

    // Counting takes a hundredth of the time at most.
    private const int CountPause = 100;
    private readonly StoreConfig _store;
    private readonly StoreOpener _stores;
    private readonly TimeProvider _time;
    private readonly ILog _log;
    private readonly JobConfig _reader;
    private readonly HostOpener _host;
    private readonly TaskCompletionSource _counted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private readonly ChangingFiles _changing = ChangingFiles.OfShare();
    private ITimer? _timer;
    private bool _isUrgent;
    private long _changes;
    private DateTimeOffset _lastChange;
    private volatile string? _problem;
    private readonly string _session;
    private volatile FilterSet _filters = FilterSet.Empty;
    private IReadOnlyList<string> _followed = [];
    private int _sessions;

    /// <summary>Makes it; nothing is watched yet.</summary>
    /// <param name="store">The store.</param>
    /// <param name="isEphemeral">Whether it may vanish at any time.</param>
    /// <param name="stores">Opens it.</param>
    /// <param name="session">Random text for the record of changes.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Takes the log.</param>
    public ShareWatch(StoreConfig store, bool isEphemeral, StoreOpener stores, string session, TimeProvider time, ILog log)
    {
        (_store, IsEphemeral, _stores, _session, _time, _log) = (store, isEphemeral, stores, session, time, log);
        _lastChange = time.GetUtcNow();
        _reader = new JobConfig { Name = store.Share!, Kind = JobKind.Backup, From = store.Name };
        _host = new HostOpener(store.Name, OpenSourceAsync, time);
        Trees = [.. Enumerable.Range(1, store.Parts).Select(number => new SharedTree(this, store.Share!, new SharePart(number, store.Parts), session, time))];
    }

    /// <summary>Raised with the names that changed.</summary>
    public event Action<Scope>? Changed;

    /// <summary>Its parts, or the whole.</summary>
    public IReadOnlyList<SharedTree> Trees { get; }

    /// <summary>Files that were archived from the store lately, with their sizes.</summary>
    public Func<TimeSpan, CancellationToken, IAsyncEnumerable<(TreePath Path, long Size)>> Archived { get; init; } = static (_, _) => AsyncEnumerable.Empty<(TreePath, long)>();

    /// <summary>Filters in place of those of the cluster, for a store of which only some files are shared.</summary>
    public IReadOnlyList<string>? OwnFilters
    {
        get;
        init => (field, _followed, _filters) = (value, value ?? [], Parse(value ?? []));
    }

    /// <summary>What must happen before the store has its files; null once it has them. It is watched meanwhile.</summary>
    public Func<string?> Awaited { get; init; } = static () => null;

    /// <summary>Finds its damaged databases.</summary>
    public DatabaseChecks Checks { get; } = new();

    /// <summary>The store that is shared.</summary>
    public StoreConfig Store => _store;

    /// <summary>Name of the share.</summary>
    public string Name => _store.Share!;

    /// <summary>Rises when something changed, or may have.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    /// <summary>When that last rose, or the watch was made.</summary>
    public DateTimeOffset LastChange
    {
        get { lock (_gate) return _lastChange; }
    }

    /// <summary>Whether it may vanish at any time.</summary>
    public bool IsEphemeral { get; }

    /// <summary>Whether the files are on another machine.</summary>
    public bool IsRemote => _store.Sftp is not null;

    /// <summary>That machine; null for this one.</summary>
    public string? Machine => _store.Network?.Machine;

    /// <summary>Why changes may be missed; null when none are.</summary>
    public string? Problem => Awaited() ?? _problem ?? _host.Problem;

    /// <summary>Whether its host does not answer.</summary>
    public bool IsUnreachable => IsRemote && _host.IsUnreachable;

    /// <summary>Whether its directory has not existed at any time when it was looked for.</summary>
    public bool NeverExisted => _host is { WasMissing: true, WasOpened: false };

    /// <summary>Ends when the files were counted, or could not be.</summary>
    public Task Counted => _counted.Task;

    /// <summary>Whether the rules of the cluster ask for more than one copy.</summary>
    public bool HasSeveralCopies { get; private set; }

    /// <summary>The directory for temporary files.</summary>
    public string TemporaryDirectory => _stores.TemporaryDirectory;

    /// <summary>Which files others copy.</summary>
    public FilterSet Filters => _filters;

    /// <summary>Files that keep changing, which others copy later.</summary>
    public IReadOnlyList<WaitingFile> Waiting
    {
        get { lock (_gate) return [.. _changing.Waiting.Where(file => IsShared(file.Path))]; }
    }

    /// <summary>Follows the rules of the cluster: what all of them leave out is not copied.</summary>
    public void Follow(IReadOnlyList<ReplicationRule> rules)
    {
        HasSeveralCopies = rules.Where(rule => rule.Covers(Name)).Sum(rule => rule.Copies) > 1;
        var filters = OwnFilters ?? ReplicationRule.FiltersFor(_store.Share!, rules);
        if (filters.SequenceEqual(_followed, StringComparer.Ordinal)) return;
        _followed = filters;
        _filters = Parse(filters);
        _sessions++;
        foreach (var tree in Trees) tree.Restart(string.Create(CultureInfo.InvariantCulture, $"{_session}-{_sessions}"));
        // It has another size.
        Interlocked.Increment(ref _changes);
    }

    /// <summary>Records changes until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var wasWatched = false;
        var watch = new StoreWatch(_store.Name, this, _time, _log, (one, changes) =>
        {
            _problem = one.Trouble;
            // It takes long to begin with many directories. Others may have read them before, and missed what changed since.
            if (!wasWatched && one.IsHealthy && Trees.Any(tree => tree.WasAsked)) Add(Scope.All);
            wasWatched |= one.IsHealthy;
            if (changes is not null) Take(changes);
        })
        { CheckIdentity = CheckIdentity };
        await using var timer = _time.CreateTimer(_ => Release(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        lock (_gate) _timer = timer;
        try { await Task.WhenAll(watch.RunAsync(cancellation), CompareAsync(watch, cancellation), CountAsync(cancellation)); }
        finally
        {
            lock (_gate) _timer = null;
        }
    }

    /// <summary>Has all copies compare these names now, whether or not the watcher has seen their last changes.</summary>
    /// <returns>The moments at which a copy of each tree has done that.</returns>
    public IReadOnlyList<TreeMark> Mark(Scope scope)
    {
        lock (_gate)
        {
            _changing.Copying(scope, _time.GetUtcNow());
            _changing.Copied(_time.GetUtcNow());
        }
        Add(scope);
        return [.. Trees.Select(tree => new TreeMark(tree, scope))];
    }

    /// <summary>Sets whether the node is about to leave: then no file waits.</summary>
    public void SetUrgent(bool isUrgent)
    {
        lock (_gate) _isUrgent = isUrgent;
        if (isUrgent) Release();
    }

    /// <summary>Opens the store for reading; databases in use are read as consistent snapshots. The caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenAsync(CancellationToken cancellation) => _host.OpenAsync(cancellation);

    /// <summary>Opens it in the same way, but does not wait long for a host that does not answer.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public ValueTask<IStore> OpenSoonAsync(CancellationToken cancellation) => IsRemote ? _host.OpenSoonAsync(cancellation) : OpenAsync(cancellation);

    /// <summary>Opens all that is shared for reading, also if it is copied in parts. The caller disposes it.</summary>
    /// <exception cref="StoreException">It is not there or cannot be opened.</exception>
    public async ValueTask<IStore> OpenWholeAsync(CancellationToken cancellation) => new TreeStore(await OpenAsync(cancellation), new SharePart(1, 1), _filters);

    /// <inheritdoc/>
    async ValueTask<IStoreWatcher?> IWatchSource.OpenAsync(string name, CancellationToken cancellation)
    {
        // Opened as for copying: in a listing, a change of a database's log is then a change of the database.
        var polling = new PollingWatcher(OpenAsync, IsEphemeral ? PollEphemeral : Poll, _time);
        if (!IsRemote)
            return await OwningWatcher.OpenAsync(_stores.Releases, _store.Name, Awaited() is null ? OpenAsync : OpenStoreAsync,
                async opened => opened.GetCapability<IWatchingStore>() is { } watching ? await watching.WatchAsync(OwnFilters is null ? FilterSet.Empty : _filters, cancellation) : polling, cancellation);
        // A host that is away does not count as watched.
        await (await OpenAsync(cancellation)).DisposeAsync();
        return polling;
    }

    /// <inheritdoc/>
    string? IWatchSource.Identify(string name) => _store is { IsLocal: true, Path: { } path } ? TreeIdentity.Of(path, _store.Mounts) : null;

    private async ValueTask<IStore> OpenSourceAsync(CancellationToken cancellation) => Awaited() is { } cause
        ? throw new StoreException(_store.Name, TreePath.Root, StoreFault.Unavailable, cause)
        : await OpenStoreAsync(cancellation);

    private ValueTask<IStore> OpenStoreAsync(CancellationToken cancellation) => _stores.OpenShareAsync(_store.Name, _reader, cancellation);

    // Without filters more is copied than was asked for, and nothing is missing.
    private FilterSet Parse(IReadOnlyList<string> filters)
    {
        try { return new FilterSet(filters.Select(text => FilterRule.Parse(text, "the cluster"))); }
        catch (FormatException e)
        {
            _log.Warn("cluster", "all files of a share are copied: this release does not know a filter of the coordinator", ("share", _store.Share!), ("error", e.Message));
            return FilterSet.Empty;
        }
    }

    private bool IsShared(TreePath path) => _filters.DecideFromRoot(path, isDirectory: false).Included;

    private void Take(StoreChanges changes)
    {
        if (_filters.Rules.Count > 0 && changes.Scope.Items is { } items) changes = changes with { Scope = Scope.Of(items.Where(item => item.Deep || IsShared(item.Path))) };
        Scope ready;
        lock (_gate)
        {
            var (now, waiting) = (_time.GetUtcNow(), _changing.Count);
            _changing.TurnBack(now);
            ready = _isUrgent ? changes.Scope : _changing.Add(changes, now);
            if (_changing.Count > waiting) foreach (var tree in Trees) tree.HasWaitingNews = true;
            SetTimer(now);
        }
        if (ready.Items is not { Count: 0 }) Add(ready);
    }

    // Reports the files that are due to the nodes that copy the tree.
    private void Release()
    {
        Scope due;
        lock (_gate)
        {
            var now = _time.GetUtcNow();
            due = _isUrgent ? _changing.TakeAll(now) : _changing.TakeDue(now);
            // From now on the registry knows whether they are copied.
            _changing.Copied(now);
            SetTimer(now);
        }
        if (due.Items is not { Count: 0 }) Add(due);
    }

    private void SetTimer(DateTimeOffset now)
    {
        if (_changing.NextDue is { } next) _timer?.Change(next > now ? next - now : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private void Add(Scope scope)
    {
        Interlocked.Increment(ref _changes);
        lock (_gate) _lastChange = _time.GetUtcNow();
        Changed?.Invoke(scope);
        foreach (var (tree, changed) in Trees.Zip(PathParts.Split(scope, Trees.Count))) tree.Add(changed);
    }

    // While changes may be missed, the whole tree is compared again and again.
    private Task CompareAsync(StoreWatch watch, CancellationToken cancellation)
    {
        var isFirst = true;
        return PeriodicTask.RunAsync(_time, () =>
        {
            if (!isFirst && (watch is { WasTried: true, IsHealthy: false } || _host.Problem is not null)) Add(Scope.All);
            isFirst = false;
            return Task.FromResult<TimeSpan?>(IsEphemeral ? PollEphemeral : Poll);
        }, cancellation);
    }

    private Task CountAsync(CancellationToken cancellation)
    {
        var (counted, pause) = (-1L, CountEvery);
        return PeriodicTask.RunAsync(_time, async () =>
        {
            var (began, changes) = (_time.GetTimestamp(), Interlocked.Read(ref _changes));
            if (changes == counted) return pause;
            counted = changes;
            // The next report contains the reason.
            try { await CountOnceAsync(cancellation); }
            catch (StoreException) { counted = -1; }
            _counted.TrySetResult();
            return pause = _time.GetElapsedTime(began) * CountPause is var longer && longer > CountEvery ? longer : CountEvery;
        }, cancellation);
    }

    private async Task CountOnceAsync(CancellationToken cancellation)
    {
        var (files, bytes) = (new long[Trees.Count], new long[Trees.Count]);
        await using var opened = await _stores.OpenAsync(_store.Name, _reader, writable: false, cancellation);
        await foreach (var entry in opened.ListAsync(new ListRequest(Scope.All, _filters), cancellation))
        {
            if (!entry.IsFile) continue;
            var part = PathParts.Of(entry.Path, Trees.Count) - 1;
            files[part]++;
            // Names of one file take its space once in each part, at most.
            var links = Math.Max(entry.Links, 1);
            bytes[part] += entry.Data / links * Math.Min(links, Trees.Count);
        }
        foreach (var (tree, index) in Trees.Select((tree, index) => (tree, index))) tree.Size = new TreeSize(files[index], bytes[index]);
    }
}
