using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Diffing;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Scanning;

namespace Holdfast.Engine.Running;

/// <summary>Compares what a scan finds, and has the job's planner decide what is done about each difference.</summary>
internal sealed class PlanBuilder : IPlanSink
{
    private const int ChunkSize = 1000;

    // Of each code, so that many of one kind do not hide the others.
    private const int KeptFindings = 10_000;
    private const int KeptFailing = 10_000;

    // How much is read at most before files that were found unchanged are recorded: a run that is cut off need not read them again.
    private const long RecordedAfter = 1L << 30;

    private readonly IStateDb _state;
    private readonly RunRequest _request;
    private readonly SyncPair? _pair;
    private readonly ChangeInspector _inspector;
    private readonly TopLevels _topLevels;
    private readonly IReadOnlyList<TreePath> _missingMounts;
    private readonly UnsavedFiles _unsaved;
    private readonly Fidelity _common;
    private readonly bool _keepsHardLinks;
    private readonly LinkedNames _linkedNames;
    private readonly MountRecorder? _mounts;
    private readonly TopRecorder? _top;
    private readonly SourceFileSystems _fileSystems;
    private readonly SourceNames? _sourceNames;
    private readonly List<Operation> _operations = [];
    private readonly List<Finding> _findings = [];
    private readonly List<Entry> _maybeMoved = [];
    private readonly List<TreePath> _failing = [];
    private readonly List<TreePath> _missedNames = [];
    private readonly List<BaselineChange> _unchanged = [];
    private readonly List<BaselineChange> _checked = [];
    private readonly HashSet<TreePath> _busyDirectories = [];
    private readonly HashSet<TreePath> _leftOut;
    private readonly Dictionary<string, int> _reported = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<TreePath, Finding> _warnings = new();
    private readonly HashSet<TreePath> _acknowledgedLosses = [];
    private long _unchangedBytes;
    private bool _isSourceUnknown;
    private long _seq;

    /// <summary>Creates a builder for one run.</summary>
    /// <param name="state">The state.</param>
    /// <param name="request">The run.</param>
    /// <param name="pair">What is recorded of the two stores; null for jobs on one store.</param>
    /// <param name="inspector">Reads files where a listing does not tell whether they changed.</param>
    /// <param name="topLevels">Counts the files of the destination.</param>
    /// <param name="missing">File systems that are not mounted in the source: nothing is decided about what was below them.</param>
    /// <param name="fileSystems">The file systems of the source.</param>
    public PlanBuilder(IStateDb state, RunRequest request, SyncPair? pair, ChangeInspector inspector, TopLevels topLevels, IReadOnlyList<MissingMount> missing, SourceFileSystems fileSystems)
    {
        (_state, _request, _pair, _inspector, _topLevels, _fileSystems) = (state, request, pair, inspector, topLevels, fileSystems);
        _missingMounts = [.. missing.Select(mount => mount.Path)];
        _leftOut = [.. request.Filters.Rules.Select(rule => rule.LeftOut).OfType<TreePath>()];
        _unsaved = new UnsavedFiles(request, missing);
        _common = request.CommonFidelity;
        _keepsHardLinks = request.KeepsHardLinks;
        _top = request.IsReadOnly ? null : TopRecorder.For(state, pair, request.Source, request.Selection, isFull: false, request.Settings, request.Run.Started);
        _linkedNames = new LinkedNames(state, request);
        if (request is { DetectsRenames: true, HasBaseline: true, Scope.IsAll: true, Source.Facts.IsPart: false }) _sourceNames = new SourceNames();
        if (pair is not null && request is { PlanOnly: false, IsReadOnly: false } && request.Source?.GetCapability<IMountStore>() is { } mounts)
            _mounts = new MountRecorder(state.Baselines, pair, mounts);
        foreach (var finding in missing.Select(mount => mount.ToFinding(request.Run.Id)))
            Report(request.IsReadOnly ? finding with { Advice = "mount or restore it; if that is intended, approve the last run of the job" } : finding);
    }

    /// <summary>Whether operations are applied before everything is listed.</summary>
    public bool AppliesWhileListing { get; init; }

    /// <summary>Whether the operations that were returned last are the end of the plan.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>What the scan read.</summary>
    public ScanCounts Counts { get; } = new();

    /// <summary>Whether an entry of the source was listed, or found missing, that changed after the run began.</summary>
    public bool SawChanges { get; private set; }

    /// <summary>The first entries that have left a directory which changed after the run began: they may be where the scan had been before.</summary>
    public IReadOnlyList<Entry> MaybeMoved => _maybeMoved;

    /// <summary>What the planner reported.</summary>
    public IReadOnlyList<Finding> Findings => _findings;

    /// <summary>Names that could not be inspected for a reason that may pass.</summary>
    public IReadOnlyList<TreePath> Failing => _failing;

    /// <summary>Names that could not be examined or inspected, for whatever reason.</summary>
    public IReadOnlyList<TreePath> MissedNames => _missedNames;

    /// <summary>Counts entries that could not be examined or inspected: those that failed, and those that changed meanwhile.</summary>
    public Tally Missed { get; private set; } = new();

    /// <inheritdoc/>
    public void Add(Operation operation) => _operations.Add(operation with { Seq = ++_seq, FileSystem = _fileSystems.KeyOf(operation.Path) });

    /// <inheritdoc/>
    public void Report(Finding finding)
    {
        // Such as the disk of a destination, or of another source of the job.
        if (finding.Code == Finding.MountSkipped && _leftOut.Contains(finding.Path)) return;
        var reported = _reported[finding.Code] = _reported.GetValueOrDefault(finding.Code) + 1;
        if (reported <= KeptFindings) _findings.Add(finding with { Store = _request.Destination.Facts.Name });
    }

    /// <summary>Scans both stores and returns the operations that make them agree.</summary>
    public async IAsyncEnumerable<IReadOnlyList<Operation>> BuildAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var listing = new ListRequest(_request.Scope, _request.Filters)
        {
            WantsXattrs = _request.Source is null ? NeedsAcl : null,
            IsBasisOfChanges = _request.Source is null && AppliesWhileListing,
            MayPack = _request is { Scope.IsAll: true, IncludesSettled: false } && _missingMounts.Count == 0,
            LeavesOut = await CopiesAsync(cancellation),
            AsksForFailures = true,
            Warn = warning => _warnings.TryAdd(warning.Path, warning),
        };
        if (_request.Source is { Facts.Fidelity.Mode: true } source && listing.Scope.Items?.Any(item => item.Path.IsRoot || LostAndFound.MayBe(TreePath.Root.Child(item.Path.Top), null)) != false)
            listing = listing with { IncludesLostAndFound = await source.StatAsync(LostAndFound.AtTop, cancellation) is { IsDirectory: true } };
        await using var scan = new PairScan(_state.Baselines, _pair, _request.Source, _request.Destination, listing, Counts, cancellation,
            _request.TrustsRecords) { Skipped = SawSettled };
        await using var inspections = new InspectionQueue(_inspector);
        var differ = new Differ(new DiffOptions(_common, _request.IncludesSettled)
        {
            MissingMounts = _missingMounts,
            HasFailed = _request.Joined is { } joined ? joined.HasFailed : null,
            IsUnchecked = _inspector.IsUnchecked,
        });
        if (_request.KeepsVersions) await ReadLossesAsync(cancellation);
        await scan.BeginAsync(cancellation);
        while (!scan.IsAtEnd)
        {
            var step = differ.Next(scan.Baseline, WithSteadyTime(scan.Source, scan.Baseline), scan.Destination);
            if (step.TakesSource) await SawSourceAsync(scan.Source!, cancellation);
            if (step.TakesSource && scan.Source!.IsDirectory && _request is { DetectsRenames: true, HasBaseline: true }
                && (await RunningServers.FindAsync(_request, scan.Source, cancellation) ?? (_request.MissesTrusted ? ContainerLayers.FindUnsaved(scan.Source) : null)) is { } unsaved) Report(unsaved);
            if (step.TakesDestination) SawDestination(scan.Destination!);
            var isMalformed = step is { TakesBaseline: true, TakesSource: true, Change: null or { SourceState: not SideState.Content } } && scan.Baseline!.IsMalformed;
            if (isMalformed && !_request.IsReadOnly) Report(Finding.Malformed(scan.Baseline!.Path));
            if (step.Change is { } found)
            {
                _unsaved.Take(found);
                NoteMoves(found);
                var change = _pair is { Entries: > 0 } && _keepsHardLinks ? await _linkedNames.CompareAsync(_pair, found, _fileSystems, cancellation) : found;
                if (await IsCopyInTrashAsync(change, cancellation)) change = change with { IsWrittenOff = true };
                if (await inspections.AddAsync(change, cancellation) is { } inspection) Decide(change, inspection);
            }
            while (inspections.IsBusy && await inspections.NextAsync(all: false) is { } next) Decide(next.Of, next.Inspection);
            await scan.AdvanceAsync(step.TakesBaseline, step.TakesSource, step.TakesDestination, step.Change is null && !isMalformed, cancellation);
            if (_unchangedBytes >= RecordedAfter) await RecordUnchangedAsync(cancellation);
            if (_checked.Count >= ChunkSize) await RecordCheckedAsync(cancellation);
            if (scan.Settled.Count >= ChunkSize) await RecordSettledAsync(scan.Settled, cancellation);
            if (_operations.Count >= ChunkSize) yield return await TakeChunkAsync(cancellation);
        }
        await RecordSettledAsync(scan.Settled, cancellation);
        while (await inspections.NextAsync(all: true) is { } next) Decide(next.Of, next.Inspection);
        await RecordCheckedAsync(cancellation);
        _request.Planner.Finish(this);
        ReportSources();
        foreach (var warning in _warnings.Values) Report(warning);
        if (await IsSourceEmptyAsync(cancellation)) Report(EmptySource.Finding(_request.Source!.Facts.Name, _request.Filters, _request.MayBeEmpty));
        _sourceNames?.Report(this);
        await _unsaved.ReportAsync(this, cancellation);
        HasEnded = true;
        yield return await TakeChunkAsync(cancellation);
    }

    // The time of a directory whose content is left out tells of nothing that is saved. Each run changes that of the state directory.
    private Entry? WithSteadyTime(Entry? source, BaselineEntry? row) =>
        source is not { IsDirectory: true } || !_leftOut.Contains(source.Path) ? source
        : row is { IsDirectory: true, GoneAt: 0 } && row.Path == source.Path ? source with { Mtime = row.Source.Mtime, Ctime = row.Source.Ctime }
        : source with { Ctime = source.Btime != 0 ? source.Btime : source.Ctime };

    // Without status times, the clock of a server that is ahead would make each recent deletion look like one.
    private void NoteMoves(Change change)
    {
        if (change.Source is { IsDirectory: true, Ctime: not 0 } && _inspector.IsOfLaterMoment(change)) _busyDirectories.Add(change.Path);
        if (change is { SourceState: SideState.Removed, Baseline: { GoneAt: 0 } row } && _maybeMoved.Count < KeptFailing && _busyDirectories.Contains(change.Path.Parent))
            _maybeMoved.Add(row.AsSeen(row.Source) with { Btime = row.Btime });
    }

    private void ReportSources()
    {
        foreach (var failure in _request.Joined?.Failures ?? [])
        {
            _isSourceUnknown = true;
            Counts.Unexamined++;
            var advice = failure.Advice ?? "what was saved of it is kept, and the other sources are saved";
            var message = $"this source was not saved: {failure.Cause}";
            Report(new Finding(Finding.SourceFailed, Severity.Error, TreePath.From(failure.Store), message, advice) { IsUnsaved = true });
        }
        foreach (var rule in _request is { PlanOnly: true } ? _request.Filters.Rules : [])
        {
            if (rule.LeftOut is { } path) Report(new Finding(Finding.LeftOut, Severity.Info, path, $"its content is left out: {rule.Origin}"));
        }
    }

    // The destinations of the job, which may be mounted inside the source as well.
    private async ValueTask<IReadOnlySet<string>> CopiesAsync(CancellationToken cancellation)
    {
        if (_request.Source is null) return new HashSet<string>();
        var known = await _state.Baselines.PairsAsync(_request.BaselineJob, cancellation);
        return known.Select(one => one.Pair.DestinationUuid).Append(_request.Destination.Facts.Uuid).ToHashSet(StringComparer.Ordinal);
    }

    private bool NeedsAcl(Entry found) => _request.Planner.NeedsAcl(new Change { Path = found.Path, IsDirectory = found.IsDirectory, Destination = found, SourceState = SideState.Absent, DestinationState = SideState.Added });

    // A run of some paths, or of a part of the job, sees too little to tell; what the last full run found stays true until there are files.
    private async ValueTask<bool> IsSourceEmptyAsync(CancellationToken cancellation)
    {
        if (_request is not { DetectsRenames: true, HasBaseline: true, Source: not null, EmptiesSource: false, Claim: null, Guards.AllowsEmptySource: false } || Counts.SourceFiles > 0 || _isSourceUnknown || _missingMounts.Count > 0) return false;
        return _request.Scope.IsAll || await EmptySource.IsKnownAsync(_state, _request, cancellation);
    }

    private async ValueTask RecordMountAsync(TreePath path, CancellationToken cancellation)
    {
        // It stopped answering since it was listed.
        try { await _mounts!.AddAsync(path, cancellation); }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { Miss(path, e); }
    }

    private ValueTask SawSourceAsync(Entry entry, CancellationToken cancellation)
    {
        if (entry.Unlisted is not null) _isSourceUnknown = true;
        if (entry.IsUnexamined) ReportUnexamined(entry, _request.Source!);
        SawChanges |= entry is { IsUnexamined: true, Unlisted: null };
        _sourceNames?.Saw(entry);
        if (entry.Kind == EntryKind.Symlink) SawLink(entry);
        if (entry is not { IsMountPoint: true, Path.IsRoot: false }) return ValueTask.CompletedTask;
        _fileSystems.Add(entry.Path);
        // Recorded before anything below it is copied: when the disk is missing at the next run, its files are not taken for deleted.
        // Below a missing one nothing is copied.
        return _mounts is not null && entry.Unlisted is null && !_missingMounts.Any(mount => entry.Path.IsIn(mount)) ? RecordMountAsync(entry.Path, cancellation) : ValueTask.CompletedTask;
    }

    private void SawDestination(Entry entry)
    {
        if (entry.IsUnexamined) ReportUnexamined(entry, _request.Destination);
        if (!entry.IsDirectory) _topLevels.Saw(entry.Path);
        _request.Progress.SawEntries(1);
    }

    private void SawLink(Entry link)
    {
        if (_request.ExamineLink?.Invoke(link) is { } finding) Report(finding);
    }

    private void SawSettled(PackedFiles files)
    {
        foreach (var link in files.Links) SawLink(link);
        _topLevels.Saw(files.First, files.Count);
        _request.Progress.SawEntries(files.Count);
    }

    private void Decide(Change change, Inspection inspection)
    {
        if (inspection.Trouble is { } trouble) Miss(change.Path, trouble);
        SawChanges |= inspection is { Change: null, Trouble: null } || _inspector.IsOfLaterMoment(change);
        if (inspection.Change is not { } seen) return;
        // Reading its attributes has read its times again.
        if (seen.Source is { IsDirectory: true } directory && _leftOut.Contains(seen.Path)) seen = seen with { Source = WithSteadyTime(directory, seen.Baseline) };
        var hasAcl = seen.Source?.Xattrs is { HasAcl: true } || seen.Baseline is { HasAcl: true };
        if (!hasAcl && seen is { SourceState: SideState.Same, DestinationState: SideState.Same, Source.Xattrs: not null }
            && seen.Baseline is { GoneAt: 0 } known && _inspector.IsUnchecked(known))
        {
            // Nothing is to be done, so no operation records it.
            _checked.Add(new BaselineChange(seen.Path, seen.IsDirectory, BaselineUpdates.WithAttributes(known, seen.Source)));
            // Earlier versions left copies of another group open.
            var isOpen = seen.Destination is not null && MetadataDiff.IsOpenToOtherGroup(seen, _common);
            if (!seen.IsDirectory && !_request.IncludesSettled && !isOpen && _common.HasCopy(seen.Source.Kind)) return;
        }
        // Its access control list was read again, and is the same.
        if (seen is { SourceState: SideState.Same, DestinationState: SideState.Same, IsDirectory: false, Baseline: { IsExtraChecked: true } same }
            && ChangeInspector.MayHaveOtherAcl(same) && !_request.IncludesSettled) return;
        // Only the status time shows changed attributes and links, so it is not recorded before they are.
        if (!hasAcl && seen is { IsSourceRead: true, SourceState: not SideState.Content, Source: { } source, Baseline: { } row }
            && source.Links == row.Links && source.Xattrs?.IsSame(row.Extra?.Xattrs ?? Xattrs.None) != false)
        {
            _unchanged.Add(new BaselineChange(seen.Path, false, row with { Source = row.Source with { Inode = source.Inode, Ctime = source.Ctime }, Btime = source.Btime, Uncopied = row.Uncopied & ~UncopiedAttributes.Inferred }));
            _unchangedBytes += inspection.BytesRead;
        }
        if (IsExcluded(seen)) seen = seen with { IsExcluded = true };
        _request.Planner.Take(IsWrittenOff(seen) ? seen with { IsWrittenOff = true } : seen, this);
    }

    private bool IsWrittenOff(Change change) =>
        change is { Source: null, Baseline: { } row, DestinationState: SideState.Removed or SideState.Content }
        && (change.IsExcluded || (row.IsDamaged && _acknowledgedLosses.Contains(change.Path)));

    // A replacement that fails on a server can leave the name empty. Another job can have replaced the copy,
    // and without a catalog so can a run that the state does not know.
    private async ValueTask<bool> IsCopyInTrashAsync(Change change, CancellationToken cancellation) =>
        _request.KeepsVersions
        && change is { Source: not null, SourceState: not SideState.Same, DestinationState: not SideState.Same, Baseline: { Kind: EntryKind.File } row }
        && (change is { Destination: not null } && !_request.HasCatalog
            || (await _state.Snapshots.FindPlacesAsync(_pair!, row, cancellation)).Any(place => place.Copy is null));

    private bool IsExcluded(Change change) =>
        change is { Source: null, DestinationState: SideState.Removed }
        && !_request.Filters.DecideFromRoot(change.Path, change.IsDirectory).Included;

    private async ValueTask ReadLossesAsync(CancellationToken cancellation)
    {
        var errors = new FindingFilter { Job = _request.FindingsJob, MinSeverity = Severity.Error };
        foreach (var known in await _state.Findings.ListAsync(errors, KeptFindings, cancellation))
        {
            if (known.Finding.Store != _request.Destination.Facts.Name) continue;
            var isAcknowledged = known.Mark is { Until: null };
            if (isAcknowledged && known.Finding.Code == Finding.LostCopy) _acknowledgedLosses.Add(known.Finding.Path);
            // No later run can find it again.
            else if (!isAcknowledged && known.Finding.Code == Finding.LostVersion) Report(known.Finding);
        }
    }

    // Listed twice, reported once. What vanished meanwhile has no reason, and is no failure.
    private void ReportUnexamined(Entry entry, IStore store)
    {
        if (entry.IsDirectory || entry.Unlisted is not { } reason) return;
        Missed = Missed with { Failed = Missed.Failed + 1 };
        Report(new Finding("failed", Severity.Error, entry.Path, $"{store.Facts.Name}: {entry.Path}: cannot be examined: {reason}", "what was copied of it is kept; check the disk or the mount, or exclude it"));
    }

    // One entry that cannot be inspected is that entry's outcome; the run continues with the others.
    private void Miss(TreePath path, StoreException cause)
    {
        if (_missedNames.Count < KeptFailing) _missedNames.Add(path);
        if (cause is PreconditionFailedException || cause.Fault == StoreFault.NotFound)
        {
            Missed = Missed with { Changed = Missed.Changed + 1 };
            Report(new Finding("changed", Severity.Info, path, $"{cause.Message}; the next run checks it again"));
            return;
        }
        Missed = Missed with { Failed = Missed.Failed + 1 };
        if (cause.Fault == StoreFault.Transient && _failing.Count < KeptFailing) _failing.Add(path);
        Report(new Finding("failed", Severity.Error, path, cause.Message));
    }

    private async ValueTask RecordUnchangedAsync(CancellationToken cancellation)
    {
        if (_pair is not null && !_request.PlanOnly) await _state.Runs.CommitAsync(_request.Run.Id, _pair, [], _unchanged, cancellation);
        _unchanged.Clear();
        _unchangedBytes = 0;
    }

    private async ValueTask RecordCheckedAsync(CancellationToken cancellation)
    {
        if (_pair is not null && _checked.Count > 0 && !_request.PlanOnly)
        {
            if (_top is not null) await _top.AddAsync(_checked, [], cancellation);
            await _state.Runs.CommitAsync(_request.Run.Id, _pair, [], _checked, cancellation);
        }
        _checked.Clear();
    }

    private async ValueTask RecordSettledAsync(List<SettledFiles> settled, CancellationToken cancellation)
    {
        if (_pair is not null && settled.Count > 0 && _request is { PlanOnly: false, IsReadOnly: false }) await _state.Baselines.SettleAsync(_pair, settled, cancellation);
        settled.Clear();
    }

    /// <summary>Returns what the planner decided since the last time. A new name of a file that the destination has becomes a link to it.</summary>
    private async ValueTask<IReadOnlyList<Operation>> TakeChunkAsync(CancellationToken cancellation)
    {
        var chunk = await WithoutKnownConflictsAsync(cancellation);
        _operations.Clear();
        if (_pair is not { Entries: > 0 } || !_keepsHardLinks) return chunk;
        var followers = new List<Operation>();
        for (var i = 0; i < chunk.Length; i++)
        {
            if (chunk[i] is not { Kind: OperationKind.Create or OperationKind.Replace, Source: { IsFile: true, Links: > 1 } source }) continue;
            if (await _linkedNames.AgreedAsync(_pair, source, _fileSystems, chunk[i].Kind == OperationKind.Replace ? chunk[i].Destination : null, cancellation) is { } known)
                chunk[i] = chunk[i] with { Kind = OperationKind.Link, From = known, CompareContent = false, Reason = "hard link to an existing file" };
            else if (chunk[i].Kind == OperationKind.Replace)
                followers.AddRange(await _linkedNames.FollowAsync(_pair, chunk[i], _fileSystems, cancellation));
        }
        return followers.Count == 0 ? chunk : [.. chunk, .. followers.Select(operation => operation with { Seq = ++_seq, FileSystem = _fileSystems.KeyOf(operation.Path) })];
    }

    // Files that were read and found to differ are not read again until one of them changes.
    private async ValueTask<Operation[]> WithoutKnownConflictsAsync(CancellationToken cancellation)
    {
        if (_pair is null || !_operations.Exists(Compares)) return [.. _operations];
        var rest = new List<Operation>(_operations.Count);
        foreach (var operation in _operations)
        {
            var isKnown = Compares(operation) && Conflict.Of(operation) is { } conflict && await _state.Baselines.IsKnownConflictAsync(_pair, conflict, cancellation);
            if (isKnown) Report(Finding.SameSizeConflict(operation.Path));
            else rest.Add(operation);
        }
        return [.. rest];

        static bool Compares(Operation operation) => operation is { Kind: OperationKind.Adopt, CompareContent: true };
    }
}
