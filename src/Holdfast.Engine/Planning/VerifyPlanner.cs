using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>
/// Plans <c>verify</c>: every name that is not as recorded is a finding, and of the others a share is read. The share is a
/// slice of the names, another one for each day, so that all have been read after one round; with them those whose status
/// changed since they were recorded, and those that were found wrong when they were last read, so that what was found stays
/// known until it is right again.
/// </summary>
/// <param name="slices">1 reads everything, 20 a twentieth, 0 nothing.</param>
/// <param name="slice">Which slice, from 0.</param>
/// <param name="known">Open findings of earlier checks and of the job that copies the files.</param>
/// <param name="rules">Rules of the job that copied the files.</param>
public sealed class VerifyPlanner(int slices, int slice, IReadOnlyList<Finding> known, MirrorRules rules) : IPlanner
{
    /// <summary>Code of the findings about what no run has recorded.</summary>
    public const string Unrecorded = "unrecorded";

    /// <summary>Code of the findings about what the job has failed to save.</summary>
    public const string Unsaved = "unsaved";

    private readonly FileLimits _limits = new(rules);
    private readonly HashSet<TreePath> _doubtful = [.. known.Where(one => one.IsOfContent).Select(one => one.Path)];
    private readonly ILookup<TreePath, Finding> _unsaved = known
        .Where(one => one.Code is "failed" or Finding.NotCopied || (rules.IsBackup && one.Code is ("refused" or Finding.Conflict)))
        .ToLookup(one => one.Path);
    private bool _hasRecords;
    private bool _lacksRecords;
    private bool _hasSourceFiles;
    private bool _lostFiles;

    /// <inheritdoc/>
    public void Take(Change change, IPlanSink sink)
    {
        ArgumentNullException.ThrowIfNull(change);
        ArgumentNullException.ThrowIfNull(sink);
        // A backup keeps the copy of an excluded file. It is not listed, but can be read.
        if (change is { IsExcluded: true, Baseline: { } kept } && (kept.GoneAt > 0 || rules.IsBackup))
            change = change with { Destination = kept.AsSeen(kept.Destination), DestinationState = SideState.Same };
        _hasRecords |= change is { Baseline: not null, Path.IsRoot: false };
        _hasSourceFiles |= change.Source is { IsFile: true } || change.SourceState == SideState.Unknown;
        _lostFiles |= change is { SourceState: SideState.Removed, Baseline: { Kind: EntryKind.File } row } && !IsKept(change, row);
        if (change.DestinationState == SideState.Unknown || change is { Baseline: null, Destination.Kind: EntryKind.Special }) return;
        if (change.Baseline is { Kind: EntryKind.Special }) return;
        // The job leaves it out: that it is missing is as it should be.
        if (change is { Baseline: null, Destination: null, Source: { } source } && !_limits.Includes(source)) return;
        _lacksRecords |= change is { Baseline: null, Source: not null, Path.IsRoot: false } && !rules.IsArchive;
        if (HasGrown(change))
        {
            sink.Add(Check(change, "has grown since it was copied; the copied part is compared"));
            return;
        }
        var isSourceKnown = change is { SourceState: not SideState.Unknown, Source: not { Kind: EntryKind.Special } };
        if (isSourceKnown && Difference(change) is { } difference) sink.Report(WithCause(change, difference));
        // Whatever became of the source, the copy must have the recorded content.
        if (!isSourceKnown || change.SourceState == SideState.Content) change = change with { Source = null };
        if (CanBeRead(change) && Why(change) is { } reason) sink.Add(Check(change, reason));
    }

    /// <summary>Whether a share of the content is read.</summary>
    public bool ReadsContent => slices > 0;

    /// <summary>Whether the version of a path in a place of the trash is read. The same share applies as to files.</summary>
    public bool ReadsVersion(TreePath path, TreePath place) =>
        (slices > 0 && SliceOf(place) == slice) || _doubtful.Contains(path);

    // Without its source, a copy is compared with the recorded hash.
    private static bool CanBeRead(Change change) =>
        change is { Destination.IsFile: true, DestinationState: not SideState.Content, Baseline: { } row }
        && (change.Source is not null || row.Hash is not null);

    /// <inheritdoc/>
    public void Finish(IPlanSink sink)
    {
        if (_lacksRecords && !_hasRecords)
            sink.Report(new Finding(Unrecorded, Severity.Warning, TreePath.Root, "nothing was checked: the job has no record of these files yet", "run it first, or use: holdfast verify --backup LOCATION"));
        if (_lostFiles && !_hasSourceFiles)
            sink.Report(new Finding("differs", Severity.Warning, TreePath.Root, "source: all files are missing", "mount it, or restore it from this copy, unless it was emptied on purpose"));
    }

    private static Operation Check(Change change, string reason) =>
        new() { Kind = OperationKind.Check, Path = change.Path, Source = change.Source, Destination = change.Destination, Baseline = change.Baseline, Reason = reason };

    // A log grows all the time: that its copy is shorter is as it should be, as long as the log still begins with it.
    private static bool HasGrown(Change change) =>
        change is { SourceState: SideState.Content, DestinationState: SideState.Same or SideState.Suspect, Source.IsFile: true, Destination.IsFile: true, Baseline: { Kind: EntryKind.File, Hash: not null } b }
        && !change.Source.IsGenerated && change.Source.Inode == b.Source.Inode && change.Source.Size > b.Size;

    private string? Why(Change change) =>
        slices > 0 && SliceOf(change.Path) == slice ? "read on schedule"
        : _doubtful.Contains(change.Path) ? "differed when it was last read"
        : HasMoved(change.Baseline!.Source, change.Source) || HasMoved(change.Baseline.Destination, change.Destination) ? "its status changed since it was recorded"
        : null;

    // Whoever writes can set size and time back, but not the status time. Stores without one are believed until their content is read.
    private static bool HasMoved(in Stamp recorded, Entry? found) => found is { Ctime: not 0 } && (found.Ctime != recorded.Ctime || found.Inode != recorded.Inode);

    private Finding? Difference(Change change)
    {
        if (change.Baseline is null)
        {
            // An archive takes only some of the files, and can share its store with other data.
            if (rules.IsArchive) return null;
            return change.Source is null
                ? new Finding("extraneous", Severity.Info, change.Path, "exists only in the destination")
                : change.Destination is null ? new Finding("missing", Severity.Info, change.Path, "new in the source; the next run copies it")
                : new Finding(Unrecorded, Severity.Info, change.Path, "exists on both sides but was never synced; the next run compares it");
        }
        // Directories change when archived files leave them.
        var isExpected = change.SourceState == SideState.Removed ? IsKept(change, change.Baseline) : rules.IsArchive && change.IsDirectory;
        var source = isExpected || change.Source is { IsGenerated: true } ? null : Words(change.SourceState);
        // The copy of a deleted hard link has the metadata of the names that remain.
        var isShared = change is { DestinationState: SideState.Metadata, Baseline.GoneAt: > 0 } and ({ Destination.Links: > 1 } or { Baseline.Links: > 1 });
        var destination = isShared ? null : Words(change.DestinationState);
        if (source is null && destination is null) return null;
        // People go on working after a run: only what happened to the copy is a reason for a warning.
        var severity = change.DestinationState is SideState.Removed or SideState.Content ? Severity.Error : destination is null ? Severity.Info : Severity.Warning;
        var message = string.Join("; ", new[] { source is null ? null : $"source: {source}", destination is null ? null : $"destination: {destination}" }.OfType<string>());
        var isOnlyCopy = severity == Severity.Error && change.Source is null && !change.IsDirectory && isExpected;
        return new Finding("differs", severity, change.Path, message, isOnlyCopy ? "the source no longer has it; 'holdfast versions' shows other copies" : "the next run of the job corrects it, or reports why not");
    }

    // A change that a run has tried to save in vain does not just wait for the next one.
    private Finding WithCause(Change change, Finding difference)
    {
        if (difference.Severity > Severity.Info || change.Source is null || _unsaved.Count == 0)
            return difference;
        return change.Path.AndAbove().SelectMany(path => _unsaved[path]).FirstOrDefault() is { } cause
            ? new Finding(Unsaved, Severity.Warning, change.Path, $"the job could not save it: {cause.Message}", cause.Advice)
            : difference;
    }

    // What the job keeps of what the source no longer has is as it should be. It records that of files; directories it keeps without a record.
    private bool IsKept(Change change, BaselineEntry row) => row.GoneAt > 0 || rules.IsCopy || rules.IsArchive || (change.IsDirectory && rules.Extraneous == ExtraneousRule.Keep);

    private static string? Words(SideState state) => state switch
    {
        SideState.Metadata => "owner, mode or time differs from the record",
        SideState.Content => "content differs from the record",
        SideState.Removed => "missing",
        _ => null,
    };

    private int SliceOf(TreePath path)
    {
        // FNV-1a: the same slice on every machine and in every version.
        var hash = 2166136261u;
        foreach (var b in path.Bytes) hash = (hash ^ b) * 16777619u;
        return (int)(hash % (uint)slices);
    }
}
