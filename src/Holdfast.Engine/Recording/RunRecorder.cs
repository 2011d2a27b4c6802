using System.Globalization;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Recording;

/// <summary>Records the outcomes of a run in the baseline and the history, in one transaction for each durable batch, and counts them.</summary>
/// <param name="state">The state.</param>
/// <param name="run">The run.</param>
/// <param name="pair">The pair of stores; null for jobs on one store.</param>
/// <param name="keepsVersions">Whether files deleted from the source are kept on purpose, and not reported.</param>
/// <param name="time">The clock.</param>
public sealed class RunRecorder(IStateDb state, RunRecord run, SyncPair? pair, bool keepsVersions, TimeProvider time)
{
    private const int MaxVanished = 100_000;

    /// <summary>The most findings that are kept.</summary>
    public const int KeptMessages = 1000;

    /// <summary>What the run has looked at.</summary>
    public Scope Scope { get; init; } = Scope.All;

    /// <summary>Whether the source is a server that cannot give one state of an SQLite database.</summary>
    public bool TearsDatabases { get; init; }

    /// <summary>How long a failure that may pass is no warning; null if it is an error at once.</summary>
    public TimeSpan? Patience { get; init; }

    private const int InUseSeconds = 300;
    private readonly long _began = run.Started.ToUnixTimeSeconds();
    private const int KeptFailing = 10_000;
    private const int DirectorySize = 4096;

    // People delete single files from a copy.
    private const int ManyMissing = 20;
    private readonly List<Finding> _findings = [];
    private readonly List<TreePath> _failing = [];
    private readonly List<TreePath> _missed = [];
    private readonly List<MissedName> _unsaved = [];
    private readonly HashSet<TreePath> _unremoved = [];
    private long _trashed;
    private readonly PlanSum _undone = new();
    private Tally _recognized = new();
    private long _missing;

    /// <summary>Counts of what has been recorded, also before a part of the run was approved.</summary>
    public Tally Tally { get; private set; } = new() { Done = run.Tally.Done, BytesDone = run.Tally.BytesDone };

    /// <summary>Operations that failed because the destination has no room.</summary>
    public long Lacking { get; private set; }

    /// <summary>Files that the destination refused to take.</summary>
    public long Blocked { get; private set; }

    /// <summary>Files whose content was replaced by another, and is a version now: all of them at the root, and those of each top-level directory.</summary>
    public Dictionary<TreePath, long> Replaced { get; } = [];

    /// <summary>The most bytes that can have been put into the trash; null when an operation that did not succeed may have left something there.</summary>
    public long? Trashed => Tally.Failed + Tally.Changed == 0 ? _trashed : null;

    /// <summary>Counts of the operations that failed or were skipped.</summary>
    public Tally Undone => _undone.ToTally();

    /// <summary>Files that were to be replaced but had the right content: as planned in <see cref="Model.Tally.Replaces"/>, and as they ended in the other counts.</summary>
    public Tally Recognized => _recognized;

    /// <summary>What the outcomes have to say to people: failures, refusals, conflicts found by reading.</summary>
    public IReadOnlyList<Finding> Findings => _missing < ManyMissing ? _findings
        : [new Finding("missing-copies", Severity.Warning, TreePath.Root, $"{_missing.ToString("N0", CultureInfo.InvariantCulture)} files that this job had copied were missing in the destination, and were copied again: another program deleted them",
            "if nobody did that on purpose, somebody else may have the keys of the store: change them, and check the source before older copies expire"), .. _findings];

    /// <summary>Names that failed for a reason that may pass, or had no room.</summary>
    public IReadOnlyList<TreePath> Failing => _failing;

    /// <summary>Names that failed or changed, for whatever reason.</summary>
    public IReadOnlyList<TreePath> Missed => _missed;

    /// <summary>What a later run must look at to do all that this one missed; null if that is too much.</summary>
    public IReadOnlyList<MissedName>? Unsaved => _unsaved.Count < KeptFailing && Lacking == 0 ? _unsaved : null;

    /// <summary>See <see cref="RunRecord.FailingCause"/>.</summary>
    public string? FailingCause { get; private set; }

    /// <summary>Whether a file was read, or found missing, that changed after the run began.</summary>
    public bool SawChanges { get; private set; }

    /// <summary>The moment that the source shows, if that is later than the start of the run.</summary>
    public DateTimeOffset? FrozenAt { get; init; }

    /// <summary>Whether another attempt may succeed soon.</summary>
    public bool MayPass { get; private set; }

    /// <summary>The operations that stay out of the history if they succeed; null for none.</summary>
    public Func<Operation, bool>? Unlisted { get; init; }

    /// <summary>Whether the destination keeps what is replaced in a trash, and not in snapshots of its own.</summary>
    public bool HasTrash { get; init; } = true;

    /// <summary>Called with what was recorded and announced; optional.</summary>
    public Func<IReadOnlyList<Outcome>, IReadOnlyList<BaselineChange>, Announcement, CancellationToken, ValueTask>? Recorded { get; init; }

    /// <summary>The first operations whose files no longer had their names when their turn came.</summary>
    public List<Operation> Vanished { get; } = [];

    /// <summary>The git repositories that were saved while they were in use.</summary>
    public BusyGitDirectories Git { get; } = new();

    /// <summary>Records what holds for the whole source; optional.</summary>
    public TopRecorder? Top { get; init; }

    /// <summary>Records outcomes whose effects are durable, and announces what comes next.</summary>
    /// <param name="outcomes">The outcomes.</param>
    /// <param name="recordedThrough">Number of the last batch all of whose outcomes are recorded with this; -1 for none.</param>
    /// <param name="batch">Number of the batch that is announced.</param>
    /// <param name="announced">Its outcomes, should its files get their names.</param>
    /// <param name="cancellation">Gives up before anything is recorded.</param>
    public async ValueTask RecordAsync(IReadOnlyList<Outcome> outcomes, long recordedThrough, long batch, IEnumerable<Outcome> announced, CancellationToken cancellation)
    {
        var now = FileTimes.Of(time.GetUtcNow());
        var changes = new List<BaselineChange>(outcomes.Count);
        if (keepsVersions && outcomes.Any(EndsDamagedCopy))
            outcomes = await outcomes.ToAsyncEnumerable().Select(WithLostVersionAsync).ToListAsync(cancellation);
        foreach (var outcome in outcomes.Select(Settled))
        {
            if (pair is not null) changes.AddRange(BaselineUpdates.Of(outcome, now, _began));
            Count(AsCounted(outcome));
        }
        var next = pair is null ? [] : announced.SelectMany(outcome => BaselineUpdates.Of(outcome, now, _began)).Select(change => change.Entry).OfType<BaselineEntry>().ToArray();
        foreach (var change in changes.Where(change => change is { Entry: { IsMalformed: true, GoneAt: 0 }, IsCheckOnly: false }))
            if (_findings.Count < KeptMessages) _findings.Add(Finding.Malformed(change.Path));
        if (Top is not null) await Top.AddAsync(changes, next, cancellation);
        var announcement = new Announcement(recordedThrough, batch, next);
        var listed = Unlisted is null ? outcomes : [.. outcomes.Where(outcome => outcome.Kind != OutcomeKind.Done || !Unlisted(outcome.Operation))];
        await state.Runs.CommitAsync(run.Id, pair, listed, changes, announcement, cancellation);
        if (Recorded is not null) await Recorded(outcomes, changes, announcement, cancellation);
    }

    private static bool EndsDamagedCopy(Outcome outcome) =>
        outcome is { Kind: OutcomeKind.Done, Operation.Baseline: { Kind: EntryKind.File, IsDamaged: true, GoneAt: 0 } row }
        && outcome.Operation.Kind is OperationKind.Create or OperationKind.Replace or OperationKind.Link
        && (row.Hash is null ? outcome.Operation.Destination is null : outcome.EndsRecordedContent);

    // The version of a changed file is its recorded content, whatever was in the place of its copy. So checks report and repair it.
    private async ValueTask<Outcome> WithLostVersionAsync(Outcome outcome, CancellationToken cancellation)
    {
        if (!EndsDamagedCopy(outcome)) return outcome;
        var lost = outcome.Operation.Baseline!;
        // A killed run may have moved it to the trash already.
        if ((await state.Snapshots.FindPlacesAsync(pair!, lost, cancellation)).Any(place => place.Copy is null)) return outcome;
        if (_findings.Count < KeptMessages)
        {
            _findings.Add(new Finding(Finding.LostVersion, Severity.Error, lost.Path,
                $"its copy was {(outcome.Operation.Destination is null ? "missing" : "damaged or overwritten")}, and the source has changed it since, so earlier snapshots of this store lack it",
                "'holdfast verify' tries to repair it from another store; find out what changes files in this store, and acknowledge this"));
        }
        return !HasTrash || lost.Hash is null ? outcome
            : outcome with { TrashPath = outcome.TrashPath ?? TreePath.From(run.Id).Child(lost.Path.Bytes), Before = lost.AsSeen(lost.Destination) };
    }

    /// <summary>
    /// A directory that was not empty is given up when all that this job had in it is gone: what remains is other people's.
    /// What could not be removed is tried again, and so is the directory, also if the run has not looked into it.
    /// </summary>
    private Outcome Settled(Outcome outcome)
    {
        if (outcome is { Kind: OutcomeKind.Skipped, Operation.Kind: OperationKind.RemoveDirectory } && !_unremoved.Contains(outcome.Operation.Path) && Scope.HasAllOf(outcome.Operation.Path)) return outcome with { IsGivenUp = true };
        if (outcome.Kind != OutcomeKind.Done && outcome.Operation.Kind is OperationKind.Remove or OperationKind.RemoveDirectory or OperationKind.Move)
            _unremoved.Add((outcome.Operation.From ?? outcome.Operation.Path).Parent);
        return outcome;
    }

    /// <summary>What the destination could not hold of a file's attributes.</summary>
    private static Finding? Reduced(Outcome outcome)
    {
        if (outcome is not { Kind: OutcomeKind.Done, Written.Xattrs: { } kept }) return null;
        if ((outcome.SourceRead?.Xattrs ?? outcome.Operation.Metadata?.Xattrs) is not { } wanted) return null;
        var missing = wanted.WithoutAcl().Values.Where(pair => !kept.Values.ContainsKey(pair.Key)).Select(pair => string.Create(CultureInfo.InvariantCulture, $"{pair.Key} ({pair.Value.Length} bytes)")).ToList();
        return missing.Count == 0 ? null : new Finding("xattr", Severity.Warning, outcome.Operation.Path,
            $"copied without extended attributes that the destination's file system cannot store: {string.Join(", ", missing)}",
            "use a destination that supports larger attributes (XFS, btrfs, ext4 with ea_inode), or remove them from the source (setfattr -x NAME FILE)");
    }

    /// <summary>What a server that keeps headers did not keep of an object's.</summary>
    private static Finding? WithoutHeaders(Outcome outcome)
    {
        if (outcome is not { Kind: OutcomeKind.Done, Written.Headers: { Length: > 0 } kept, SourceRead.Headers: { } wanted } || wanted == kept) return null;
        var missing = wanted.Split('\n').Except(kept.Split('\n')).Select(line => line.Split(": ")[0]).ToList();
        return missing.Count == 0 ? null : new Finding("headers", Severity.Warning, outcome.Operation.Path,
            $"copied without user metadata that does not fit into the 2 KB that S3 allows: {string.Join(", ", missing)}", "use shorter user metadata");
    }

    // A torn copy is recorded, but its run has not saved the file.
    private static Outcome AsCounted(Outcome outcome) =>
        outcome is not { Kind: OutcomeKind.Done, IsTorn: true } ? outcome
        : outcome.SourceRead!.Uncopied.HasFlag(UncopiedAttributes.HadLog) ? outcome with
        {
            Kind = OutcomeKind.Failed,
            IsDue = false,
            Message = "a program has this database open, but its log is not beside it, so its copy lacks the last commits",
            Advice = "if the log was deleted, stop the program normally, which writes them to the database; if it uses another hard link or mounts only this file, save the directory that has the log",
        }
        : outcome with { Kind = OutcomeKind.Failed, IsDue = false, Message = "it kept changing while it was read, so its copy may be inconsistent", Advice = Finding.BusyAdvice };

    private void Count(Outcome outcome)
    {
        Git.See(outcome, run.Started);
        SawChanges |= outcome.HasVanished
            || outcome.SourceRead is { IsOvertaken: true }
            || FileTimes.HasChanged(outcome.SourceRead, FrozenAt ?? run.Started, time.GetUtcNow());
        // The snapshot may have an earlier state of that branch, and no watcher follows a full scan with a correction.
        var isMissed = (keepsVersions && Scope.IsAll && BusyGitDirectories.OfVanished(outcome) is not null) || Git.IsLost(outcome);
        if (outcome.HasVanished && !isMissed)
        {
            _undone.Add(outcome.Operation);
            if (Vanished.Count < MaxVanished) Vanished.Add(outcome.Operation);
            return;
        }
        // A rotated log has left its name to another file.
        if (outcome is { SourceRead: { Inode: not 0 } found, Operation.Source: { IsFile: true, Btime: not 0 } planned } && found.Inode != planned.Inode && Vanished.Count < MaxVanished)
            Vanished.Add(outcome.Operation);
        // The size of a document that is exported is only known after it was read.
        var isExported = outcome.Operation is { Kind: OperationKind.Create or OperationKind.Replace, Source.IsSizeUnknown: true };
        var bytes = outcome.HadContent ? 0 : isExported && outcome.SourceRead is { } read ? read.Size : outcome.Operation.Bytes;
        Tally = outcome.Kind switch
        {
            OutcomeKind.Done => Tally with { Done = Tally.Done + 1, BytesDone = Tally.BytesDone + bytes },
            OutcomeKind.Failed => Tally with { Failed = Tally.Failed + 1 },
            OutcomeKind.Changed => Tally with { Changed = Tally.Changed + 1 },
            // People count the files that are gone, not their directories.
            _ when outcome.Operation is { Kind: OperationKind.Vacate, IsOfDirectory: true } => Tally,
            _ => Tally with { Skipped = Tally.Skipped + 1 },
        };
        var isKept = HasTrash ? outcome.TrashPath is not null
            : outcome is { Kind: OutcomeKind.Done, HadContent: false, Operation.Baseline.IsDamaged: false };
        if (isKept && outcome is { Operation.Kind: OperationKind.Replace, SourceRead: not { IsGenerated: true } })
        {
            Replaced[TreePath.Root] = Replaced.GetValueOrDefault(TreePath.Root) + 1;
            if (outcome.Operation.Path is { Depth: > 1 } path && TreePath.Trusted(path.Top.ToArray()) is var top) Replaced[top] = Replaced.GetValueOrDefault(top) + 1;
        }
        if (outcome is { Kind: OutcomeKind.Done, Operation: { Kind: OperationKind.Create, Baseline: not null } }) _missing++;
        if (outcome is { Operation.Kind: OperationKind.Replace, HadContent: true }) _recognized = Recognize(_recognized, outcome);
        if (outcome.TrashPath is { } trash) _trashed += TrashedSize(outcome, trash);
        if (outcome.Kind != OutcomeKind.Done) _undone.Add(outcome.Operation);
        MayPass |= outcome.MayPass;
        if (outcome.IsLacking) Lacking++;
        if (outcome.Kind == OutcomeKind.Skipped && IsNeeded(outcome.Operation.Kind)) Blocked++;
        if ((outcome.MayPass || outcome.IsLacking) && _failing.Count < KeptFailing) _failing.Add(outcome.Operation.Path);
        if (outcome.MayPass) FailingCause ??= outcome.Message;
        if (outcome.Kind is OutcomeKind.Failed or OutcomeKind.Changed && _missed.Count < KeptFailing) _missed.Add(outcome.Operation.Path);
        if (outcome.Kind != OutcomeKind.Done && _unsaved.Count < KeptFailing) _unsaved.AddRange(MissedName.Of(outcome));
        if (WithoutAcl(outcome) is { } limited && _findings.Count < KeptMessages) _findings.Add(limited);
        if ((OfUsedDatabase(outcome) ?? OfUnfinishedDump(outcome) ?? OfShrunkDump(outcome)) is { } torn && _findings.Count < KeptMessages) _findings.Add(torn);
        if (Reduced(outcome) is { } reduced && _findings.Count < KeptMessages) _findings.Add(reduced);
        if (WithoutHeaders(outcome) is { } headless && _findings.Count < KeptMessages) _findings.Add(headless);
        if (outcome.Kind is OutcomeKind.Done or OutcomeKind.Planned || outcome.IsToldAbove || outcome.IsDue || _findings.Count >= KeptMessages) return;
        if (Describe(outcome) is { } finding) _findings.Add(finding);
    }

    // A mirror leaves metadata as its users want it. The snapshots of a backup are wrong without any change of a file.
    private bool IsNeeded(OperationKind kind) =>
        kind is OperationKind.Create or OperationKind.Replace
        || (keepsVersions && kind is OperationKind.SetMetadata or OperationKind.Link or OperationKind.Move or OperationKind.MakeDirectory);

    // A file that is not recorded is found for the first time. Of others the time or the mode changed.
    private static Tally Recognize(Tally tally, Outcome outcome)
    {
        var isCorrected = outcome.Operation.Baseline is not null || outcome.HasSetAttributes || outcome.HasChangedAccess;
        return tally with
        {
            Replaces = tally.Replaces + 1,
            Adopts = tally.Adopts + (isCorrected ? 0 : 1),
            Metadata = tally.Metadata + (isCorrected ? 1 : 0),
            Bytes = tally.Bytes + outcome.Operation.Bytes,
        };
    }

    // With the directories it lies in, as if it were alone in them.
    private static long TrashedSize(Outcome outcome, TreePath trash)
    {
        var was = outcome.Before ?? outcome.Operation.Destination;
        return Math.Max(was?.Size ?? 0, was?.Allocated ?? 0) + (DirectorySize * (1 + trash.Bytes.Count((byte)'/')));
    }

    private Finding? OfUsedDatabase(Outcome outcome) =>
        !TearsDatabases || outcome is not { Kind: OutcomeKind.Done, SourceRead: { IsFile: true, Size: > 0 } log }
        || !log.Path.Bytes.EndsWith("-wal"u8) || log.Mtime / 1_000_000_000 < _began - InUseSeconds ? null : new Finding(
            "database-in-use", Severity.Warning, log.Path,
            "it is the log of a database in use, whose files are copied one by one and may not match each other",
            "back up a dump of it, or read it through a store of the kind 'local' or 'sftp'");

    // The beginning of a log is of use, that of a dump is not. It needs a person if no later run finds the file complete.
    private static Finding? OfUnfinishedDump(Outcome outcome) =>
        outcome is not { Kind: OutcomeKind.Done or OutcomeKind.Changed, IsDue: true, Operation.Path: var path } || !DumpFiles.Has(path) ? null : new Finding(
            Finding.BeingWritten, Severity.Info, path, $"it was still being written, so its copy {(outcome.Kind == OutcomeKind.Done ? "has only its beginning" : "is the whole one from before")}",
            "run the job after the program that writes it, or watch the source") { WarnAfter = TimeSpan.FromHours(12) };

    private Finding? OfShrunkDump(Outcome outcome) =>
        keepsVersions
        && outcome is { Kind: OutcomeKind.Done, Operation: { Kind: OperationKind.Replace, Baseline: { } before, Path: var path }, SourceRead: { } read }
        && Collapse.IsEmptied(before.Size, read.Size) && DumpFiles.Has(path)
            ? new Finding(Finding.Shrunk, Severity.Warning, path,
                $"it had {HumanFormat.Bytes(before.Size)}, and now has {HumanFormat.Bytes(read.Size)}; the large content stays in the backup",
                "check the program that writes it")
            : null;

    private static Finding? WithoutAcl(Outcome outcome) =>
        outcome is not { Kind: OutcomeKind.Done, Written.Xattrs.IsAclUnknown: true } ? null : new Finding(
            "acl", Severity.Warning, outcome.Operation.Path,
            "the destination's file system cannot store its access control list; the copy has a mode that gives nobody more access",
            "enable POSIX ACLs on that file system, or shorten the list");

    private Finding? Describe(Outcome outcome)
    {
        var path = outcome.Operation.Path;
        if (outcome is { Kind: OutcomeKind.Skipped, Operation.Kind: OperationKind.Vacate })
            return keepsVersions || outcome.Operation.IsOfDirectory || run.Kind == "copy" ? null
                : new Finding("extraneous", Severity.Info, path, "deleted in the source, kept in the destination", "set 'extraneous: delete' to delete it there too (moved to trash)");
        if (outcome is { Kind: OutcomeKind.Skipped, Operation.Kind: OperationKind.RemoveDirectory })
            return new Finding("extraneous", Severity.Info, path, $"deleted in the source, kept in the destination: {outcome.Message}");
        if (outcome is { Kind: OutcomeKind.Skipped, Operation.CompareContent: true })
            return Finding.SameSizeConflict(path);
        if (outcome is { Kind: OutcomeKind.Failed, Operation.Kind: OperationKind.Check })
            return new Finding("content", Severity.Error, path, outcome.Message ?? "the content differs from the recorded hash", outcome.IsSourceDamaged ? outcome.Advice : "if the copy is the damaged side, the next run replaces it; 'holdfast explain' shows its history");
        if (outcome is { Kind: OutcomeKind.Skipped, Operation.Kind: OperationKind.Check })
            return new Finding("differs", Severity.Info, path, outcome.Message ?? "differs from the record", "the next run of the job corrects it, or reports why not");
        return outcome.Kind switch
        {
            OutcomeKind.Skipped => new Finding("refused", Severity.Warning, path, outcome.Message ?? "skipped", outcome.Advice),
            OutcomeKind.Changed => new Finding("changed", Severity.Info, path, outcome.Message ?? "changed during the run; the next run checks it again"),
            _ when outcome.MayPass && Patience is not null => new Finding("failed", Severity.Info, path, outcome.Message ?? "failed", outcome.Advice) { WarnAfter = Patience },
            _ => new Finding("failed", Severity.Error, path, outcome.Message ?? "failed", outcome.Advice) { LacksRoom = outcome.IsLacking },
        };
    }
}
