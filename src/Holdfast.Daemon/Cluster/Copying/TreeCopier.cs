using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>What copies are kept current with.</summary>
internal sealed record CopyServices
{
    /// <summary>Makes the runs.</summary>
    public required CopyRuns Runs { get; init; }

    /// <summary>The copies that this node holds.</summary>
    public required TreeCopies Copies { get; init; }

    /// <summary>Checks them.</summary>
    public required CopyInspector Inspector { get; init; }

    /// <summary>Reads all of a copy, and repairs it.</summary>
    public required Func<HeldCopy, CancellationToken, Task> Verify { get; init; }

    /// <summary>Makes room for new data.</summary>
    public required VersionRoom Room { get; init; }

    /// <summary>What is recorded of the files of copies.</summary>
    public required IBaselines Baselines { get; init; }

    /// <summary>How many run at once.</summary>
    public required CopySlots Slots { get; init; }

    /// <summary>How many of them are first copies, which may take hours. The other slots keep complete copies current meanwhile.</summary>
    public required CopySlots FirstSlots { get; init; }

    /// <summary>The connections with other nodes.</summary>
    public required IPeerNetwork Network { get; init; }

    /// <summary>What the registry last answered.</summary>
    public required Func<ClusterState?> View { get; init; }

    /// <summary>Called when a copy has more than before, so that this is reported soon.</summary>
    public required Action Changed { get; init; }

    /// <summary>Called when a copy is complete for the first time, and its store has less room.</summary>
    public required Action Completed { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Takes the log.</summary>
    public required ILog Log { get; init; }
}

/// <summary>Keeps one copy current for as long as the registry assigns it to this node.</summary>
internal sealed partial class TreeCopier(Assignment assignment, CopyServices services)
{
    private const string SomeFiles = "some files could not be copied";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    // Another copy is asked while the origin cannot be, which is tried again soon.
    private static readonly TimeSpan Detour = TimeSpan.FromSeconds(5);
    private static readonly Backoff Pause = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20));
    private static readonly TimeSpan Rescan = TimeSpan.FromHours(1);
    private readonly TreeId _tree = assignment.Tree;
    private readonly DeletionWatch _deletions = new(services.Baselines, (within, cancellation) => services.Network.ArchivedAsync(assignment.Tree, within, cancellation), services.Time);
    private volatile Assignment _assignment = assignment;
    private HeldCopy? _copy = services.Copies.Find(assignment.Tree, assignment.Store);
    private readonly ServerPace? _pace = services.Runs.IsOnServer(assignment.Store) ? new ServerPace(services.Time) : null;
    private readonly RestingFiles _resting = new(services.Time);
    private readonly MissedChanges _missed = new();
    private long _compared;
    private string? _lastProblem;
    private bool _wasAway;
    private bool _namedOrigin;

    // Missing files have a backoff of their own, so that they delay no others.
    private long _retries;
    private long _retried;
    private bool _lacksOnlyFiles;

    private ReplicationRule? Rule => services.View()?.Rules.FirstOrDefault(rule => rule.Name == _assignment.Rule);

    private ClusterNode? Origin => services.View()?.Nodes.FirstOrDefault(one => one.Id == _tree.Node);

    private bool IsEphemeral => _assignment.IsEphemeral || Origin is { Role: NodeRole.Ephemeral };

    private TimeSpan UntilRetry => _retries == 0 ? TimeSpan.Zero : Pause.After(_retries + 1) - services.Time.GetElapsedTime(_retried);

    // The readable copies of the tree in this node's other stores.
    private IEnumerable<HeldCopy> OwnOthers => services.Copies.All.Where(other =>
        other.Tree == _tree && other.Store != _assignment.Store && other.IsReadable);

    /// <summary>Takes over a newer assignment of the same copy.</summary>
    public void Update(Assignment newer) => _assignment = newer;

    /// <summary>Copies until cancelled.</summary>
    /// <param name="retired">Ends it before the next update: one that was begun is completed, so that the copy is as it is reported. A copy that was never complete is left as it is.</param>
    /// <param name="cancellation">Ends it at once.</param>
    public async Task RunAsync(CancellationToken retired, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(retired, cancellation);
        var failures = 0L;
        var checking = CheckRepeatedlyAsync(either.Token);
        try
        {
            await PeriodicTask.RunAsync(services.Time, async () =>
            {
                _lacksOnlyFiles = false;
                failures = await TryAsync(either.Token, cancellation) || _lacksOnlyFiles ? 0 : failures + 1;
                // Changes are collected: each run has a price of its own.
                return Pause.After(failures + 1);
            }, either.Token);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested) { /* as asked */ }
        finally
        {
            await either.CancelAsync();
            await checking;
        }
    }

    // Tries one source after the other. The error of the last one is reported.
    private async Task<bool> TryAsync(CancellationToken waiting, CancellationToken cancellation)
    {
        var (problem, hasOrigin, isAway) = ((string?)null, false, false);
        // Other copies may have got newer files at the same position since they were last compared.
        var namesOrigin = _assignment.From.Contains(_tree.Node);
        if (_isCurrent || (_namedOrigin && !namesOrigin)) _gleaned.Clear();
        _namedOrigin = namesOrigin;
        foreach (var node in _assignment.From)
        {
            try
            {
                await NoteGapAsync(waiting);
                problem = await CopyAsync(node, waiting, cancellation);
                hasOrigin = node == _tree.Node && problem is null;
                // The next one may have what is still missing.
                if (node == _tree.Node || problem is not null || !_gleaned.ContainsKey(node)) break;
            }
            catch (Exception e) when (!IsAsked(e, waiting))
            {
                problem = e.Message;
                isAway |= node == _tree.Node && e is StoreException failure && failure.Store != _copy?.Place.Name;
            }
        }
        try
        {
            // No update closes them if the origin has vanished in a transfer. The registry tells what the copy lacks.
            var hasJustGone = isAway && !_wasAway;
            if (hasJustGone && _copy is { } copy) await services.Inspector.CloseFailuresAsync(copy, waiting);
            _wasAway = isAway;
            await (hasOrigin ? FillGapAsync(waiting, cancellation) : RepairAsync(waiting));
            if (!hasOrigin) problem = await GleanOwnAsync(hasJustGone, waiting, cancellation) ?? problem;
        }
        catch (Exception e) when (!IsAsked(e, waiting)) { problem = e.Message; }

        try { await RewriteRestingAsync(waiting); }
        catch (Exception e) when (!IsAsked(e, waiting)) { problem = e.Message; }
        if (problem is not null && problem != _lastProblem) services.Log.Warn("cluster", "could not copy a share; trying again", ("share", _tree.Share), ("node", NameOf(_tree.Node)), ("error", problem));
        if (problem is null && _lastProblem is not null) services.Log.Info("cluster", "copying a share again", ("share", _tree.Share), ("node", NameOf(_tree.Node)));
        services.Copies.NoteProblem(_tree, _assignment.Store, problem);
        services.Copies.NoteFollowing(_tree, _assignment.Store, hasOrigin);
        (_lastProblem, _isCurrent, _hasReadOrigin) = (problem, hasOrigin, _hasReadOrigin || hasOrigin);
        return problem is null;
    }

    // A copy on a full disk or a silent node is assigned like any other, but falls behind.
    private bool HasWorkingOther() =>
        Rule is { Copies: > 1 }
        && (_assignment.From.Any(node => node != _tree.Node && services.View()?.IsSilent(node) != true)
            || OwnOthers.Any(other => other.Missing.Count == 0 && other.Generation >= _copy?.Generation));

    private async Task RewriteRestingAsync(CancellationToken cancellation)
    {
        if (_pace is null || !_resting.IsLookDue(_pace.IsOriginGone) || _copy is not { IsReadable: true } copy) return;
        using var slot = await services.FirstSlots.EnterAsync(Urgency(), cancellation);
        using var turn = await _turn.EnterAsync(0, cancellation);
        await services.Runs.RewriteDeltasAsync(copy, _resting, _pace.IsOriginGone, cancellation);
    }

    // Whatever else goes wrong with one tree is tried again: it must not end the copying of all others.
    private static bool IsAsked(Exception exception, CancellationToken waiting) => exception is OperationCanceledException && waiting.IsCancellationRequested;

    /// <summary>Waits for changes at one node and copies them.</summary>
    /// <returns>Why not everything is copied; null when it is.</returns>
    private async Task<string?> CopyAsync(string node, CancellationToken waiting, CancellationToken cancellation)
    {
        var changes = await services.Network.ChangesAsync(node, _tree, Position, PatienceFor(node == _tree.Node), waiting);
        var isOrigin = node == _tree.Node && !changes.IsOfCopy;
        if (!isOrigin && Position is { } position && !IsAhead(changes.Position, position)) return await GleanAsync(node, changes, waiting, cancellation);
        _gleaned.Remove(node);
        if (ScopeOf(changes.Scope).Items is { Count: 0 })
        {
            if (isOrigin) _pace?.OriginAnswered();
            if (!_deletions.IsDue) return DescribeMissing(null);
            using var idle = await _turn.EnterAsync(0, waiting);
            services.Copies.Note(_copy = await _deletions.LookAsync(_copy!, cancellation));
            return DescribeMissing(null);
        }
        if (_pace is not null)
            await _pace.WaitAsync(IsEphemeral || HostTree.IsMerged(_tree.Share), HasWorkingOther, () => Urgency() == CopySlots.Leaving || _isGone, waiting);

        using var first = Position is null && Urgency() != CopySlots.Leaving ? await services.FirstSlots.EnterAsync(Urgency(), waiting) : null;
        using var turn = await _turn.EnterAsync(0, waiting);
        using var slot = await services.Slots.EnterAsync(Urgency(), waiting);
        // That may have taken long: more has changed, or the tree is no longer shared, which is no failed run.
        changes = await services.Network.ChangesAsync(node, _tree, Position, TimeSpan.Zero, waiting);
        if (isOrigin && changes.IsOfCopy) return "its node has just stopped sharing it";
        if (!isOrigin && Position is { } now && !IsAhead(changes.Position, now)) return null;
        var scope = ScopeOf(changes.Scope);
        var (opened, basis) = ((IStore?)null, (IStore?)null);
        try
        {
            // That a host is asleep or lacks the directory is reported once by the job that asks for copies, and not as a failed run of each holder.
            opened = await OpenTreeAsync(_isGone ? null : _copy, waiting);
            await services.Inspector.AcceptAsync(opened, waiting);
            return await UpdateAsync(node, changes, isOrigin, scope, Open, waiting, cancellation);
        }
        catch (StoreException e) when (_copy is { } copy && e.Store == copy.Place.Name)
        {
            services.Copies.Doubt(copy.Place.Name);
            throw;
        }
        finally
        {
            if (opened is not null) await opened.DisposeAsync();
            if (basis is not null) await basis.DisposeAsync();
        }

        async ValueTask<IStore> Open(HeldCopy copy, CancellationToken token) => Interlocked.Exchange(ref opened, null) ?? await OpenTreeAsync(copy, token);

        async ValueTask<IStore> OpenTreeAsync(HeldCopy? copy, CancellationToken token)
        {
            // Comparing blocks reads the whole file, which a server would have to send.
            var local = _pace is null ? null : OwnOthers.FirstOrDefault(other => !services.Runs.IsOnServer(other.Store));
            try { basis ??= local is null ? null : await services.Runs.OpenAsync(local, token); }
            catch (StoreException) { /* that disk is away, and the copy itself serves */ }
            if (copy is not null) basis ??= await services.Runs.OpenAsync(copy, token);
            return await services.Network.OpenTreeAsync(node, _tree, basis, token);
        }
    }

    private async Task<string?> UpdateAsync(string node, TreeChanges changes, bool isOrigin, Scope scope, Func<HeldCopy, CancellationToken, ValueTask<IStore>> open, CancellationToken waiting, CancellationToken cancellation)
    {
        var copy = _copy is null || _isGone ? await BeginAsync(cancellation) : _copy;
        var source = $"{_tree.Share}@{NameOf(_tree.Node)}";
        var (isFirst, began) = (copy.Session is null, services.Time.GetTimestamp());
        if (isFirst) cancellation = waiting;
        // Only an update from the origin covers what an interrupted one brought.
        var keepsMore = !isOrigin && copy.HasMore;
        // What an earlier attempt left takes room that this one does not need again.
        var bytes = isFirst ? await services.Runs.MeasureAsync(copy, cancellation) : copy.Bytes;
        copy = copy with { HasMore = true, Content = CopyContent.Add(copy.Content ?? "", changes.Position.Session, changes.Position.Generation, isOrigin), Bytes = bytes };
        services.Copies.Note(_copy = copy);
        var deleted = isOrigin ? [] : await TakeDeletedAsync(node, copy, token => open(copy, token), cancellation);
        // Sessions have no order. The position of a recovered holder is older than its files, as is that of an interrupted update.
        var isBehind = isOrigin || (_hasReadOrigin && !keepsMore && copy.Session == changes.Position.Session);
        if (!isBehind && await HasNewerAsync(copy, token => open(copy, token), cancellation))
            (scope, keepsMore) = (Scope.Of(await FindNewerAsync(copy, token => open(copy, token), long.MinValue, cancellation)), true);
        var run = await RunAsync(scope);
        if (run.State == RunState.Failed) services.Copies.Doubt(copy.Place.Name);
        if (run.State is not (RunState.Succeeded or RunState.Partial)) return run.Message ?? $"run {run.Id} ended as {run.State.ToString().ToLowerInvariant()}";
        // This throws if the node has vanished meanwhile. The update was then interrupted, and the copy is as complete as before.
        if (run.State == RunState.Partial && !isFirst) await services.Network.ChangesAsync(node, _tree, Position, TimeSpan.Zero, waiting);
        _pace?.Updated(hasReplaced: run.Tally.Replaces > 0);
        if (run.Tally.Replaces > 0) _resting.Replaced();
        if (scope.IsAll) _compared = services.Time.GetTimestamp();
        if (run is { State: RunState.Partial, Missed: null }) return run.Message ?? $"run {run.Id} was not complete";
        var tried = scope.Items?.Where(item => item.Deep).Select(item => item.Path).ToHashSet();
        var untried = copy.Missing.Select(path => TreePath.FromBytes(path)).Where(path => tried is not null && !path.AndAbove().Any(tried.Contains)).ToList();
        if (untried.Count == 0) (_retries, _retried) = (run.State == RunState.Partial ? _retries + 1 : 0, services.Time.GetTimestamp());
        _copy = copy with
        {
            Session = changes.Position.Session,
            Generation = changes.Position.Generation,
            CurrentAt = isOrigin ? began : null,
            HasMore = keepsMore,
            Content = keepsMore ? copy.Content : CopyContent.Of(changes.Position.Session, changes.Position.Generation),
            Bytes = scope.IsAll ? await services.Runs.MeasureAsync(copy, cancellation) : copy.Bytes + run.Tally.BytesDone,
            Files = scope.IsAll ? run.Tally.Entries : copy.Files + run.Tally.Creates,
            Missing = [.. untried.Union(run.Missed ?? []).Select(path => path.Bytes.ToArray())],
            Lost = [],
            IsUnreadable = copy.IsUnreadable && !scope.IsAll,
        };
        if (!isFirst) _copy = await _deletions.LookAsync(_copy, cancellation);
        // An update of some files is no evidence of the others.
        if (scope.IsAll) Confirm(_copy);
        else services.Copies.Note(_copy);
        if (isFirst) services.Completed();
        services.Changed();
        if (run.State != RunState.Partial) return DescribeMissing(null);
        var example = await services.Inspector.DescribeFailureAsync(_copy, run.Missed!, cancellation);
        return DescribeMissing((run.Message ?? SomeFiles) + (example is null ? "" : $" ({example})"));

        Task<RunRecord> RunAsync(Scope names) => services.Runs.RunAsync(copy, Rule, source, async token => TreeStore.Without(await open(copy, token), deleted), names, _missed, progress => services.Copies.Follow(copy, progress),
            (store, token) => services.Room.OfferAsync(copy, store, token), cancellation);
    }

    // The problem of a copy that has all changes, except in its missing files; null if it has none.
    private string? DescribeMissing(string? cause)
    {
        _lacksOnlyFiles = _copy!.Missing.Count > 0;
        return cause ?? (_lacksOnlyFiles ? _lastProblem ?? SomeFiles : null);
    }

    // Files that failed are tried again without waiting for a change.
    private TimeSpan PatienceFor(bool isOrigin)
    {
        if (_copy is not { Position: not null, Lost.Count: 0 }) return TimeSpan.Zero;
        var patience = isOrigin ? Patience : Detour;
        // The last problem is reported until an attempt has ended.
        if (_copy.Missing.Count == 0) return isOrigin && _lastProblem is not null ? TimeSpan.Zero : patience;
        return TimeSpan.FromTicks(Math.Clamp(UntilRetry.Ticks, 0, patience.Ticks));
    }

    // What changed and what is missing; everything once an hour.
    private Scope ScopeOf(Scope changed)
    {
        var isDue = _compared == 0 || services.Time.GetElapsedTime(_compared) > Rescan;
        if (isDue || _isGone || changed.Items is not { } items) return Scope.All;
        var missing = _copy?.Missing.Where(_ => UntilRetry <= TimeSpan.Zero).Select(path => new ScopeItem(TreePath.FromBytes(path), true)) ?? [];
        var lost = _copy?.Lost.Select(path => new ScopeItem(path, false)) ?? [];
        return Scope.Of(items.Concat(missing).Concat(lost));
    }

    private async Task<HeldCopy> BeginAsync(CancellationToken cancellation)
    {
        var copy = new HeldCopy { Node = _tree.Node, Share = _tree.Share, Store = _assignment.Store, Rule = _assignment.Rule, Directory = CopyRuns.DirectoryOf(Origin?.Name ?? _assignment.OriginName, _tree), Content = "" };
        copy = _copy is null ? copy : copy with { Directory = _copy.Directory };
        await services.Inspector.ReleaseAsync(copy, cancellation);
        copy = await services.Runs.PrepareAsync(copy, cancellation);
        _isGone = false;
        services.Copies.Save(copy);
        return _copy = copy;
    }

    // What exists only on a machine that is about to vanish comes before all else, then what may vanish.
    private int Urgency()
    {
        if (Origin is { IsLeaving: true }) return CopySlots.Leaving;
        if (IsEphemeral) return 1;
        return _copy?.Position is null ? 2 : 3;
    }

    private string NameOf(string node) => services.View()?.Nodes.FirstOrDefault(one => one.Id == node)?.Name ?? ClusterNode.ShortId(node);
}
