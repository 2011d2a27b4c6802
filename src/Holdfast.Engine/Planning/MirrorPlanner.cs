using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>
/// Plans <c>mirror</c> and <c>copy</c>. What the destination's users saved there themselves is theirs: only what the
/// baseline says both sides once agreed on is ever removed or replaced, unless <c>conflict: overwrite</c> says otherwise.
/// </summary>
public sealed class MirrorPlanner(MirrorRules rules, Fidelity common) : IPlanner
{
    private readonly OpenDirectories _directories = new();
    private readonly KindChanges _kinds = new();
    private readonly FileLimits _limits = new(rules);

    /// <inheritdoc/>
    public void Take(Change change, IPlanSink sink)
    {
        ArgumentNullException.ThrowIfNull(change);
        ArgumentNullException.ThrowIfNull(sink);
        while (_kinds.TryPass(change, out var alone)) PlanAlone(alone, sink);
        if (_kinds.Leave(change.Path) is { } replacement) PlanReplacement(replacement, sink);
        _directories.LeaveUntil(change.Path, sink);
        if (_kinds.IsBlocked(change.Path)) return;
        // Below a missing mount, what is found in its place says nothing about the files that were there.
        var isKnown = change.SourceState != SideState.Unknown;
        var isCreated = rules.CreatesSpecialFiles && SpecialFile.Of(change.Source) is not null;
        if (isKnown && change.Source is { } source && !common.HasCopy(source.Kind) && !isCreated) change = PlanRecord(change, sink);
        if (isKnown && change.Baseline is { } row && !common.HasCopy(row.Kind) && !rules.CreatesSpecialFiles)
            change = WithoutRecord(change, sink);
        if (_kinds.Replacing is { } taken && change.Path.IsBelow(taken.Path)) PlanMakingWay(change, sink);
        else if (change.IsDirectory && _kinds.Meet(change) is { } other) PlanKindChange(other, change, sink);
        else if (change.SourceState == SideState.Unknown || change.DestinationState == SideState.Unknown)
        {
            // A directory that holds something unknown cannot be removed. Trying would leave it to others for good.
            if (change.Destination is { IsUnexamined: true }) _directories.KeepAbove(change.Path);
        }
        else if (!change.IsDirectory && KindChanges.MayMeet(change) && (change.Source is null || _limits.Includes(change.Source))) _kinds.Hold(change);
        else PlanAlone(change, sink);
    }

    /// <inheritdoc/>
    public void Finish(IPlanSink sink)
    {
        while (_kinds.TryPass(null, out var alone)) PlanAlone(alone, sink);
        if (_kinds.Leave(TreePath.Root) is { } replacement) PlanReplacement(replacement, sink);
        _directories.LeaveAll(sink);
    }

    private void PlanAlone(Change change, IPlanSink sink)
    {
        if (change.Source is null) PlanAbsent(change, sink);
        else if (change.IsDirectory) PlanDirectory(change, sink);
        else if (_limits.Includes(change.Source)) PlanFile(change, sink);
        else if (!HasCompleteCopy(change, change.Source)) _limits.Report(change, sink);
    }

    /// <summary>Records a FIFO, a device, or a link that the destination cannot keep.</summary>
    /// <returns>What remains to be decided about the name in the destination.</returns>
    private Change PlanRecord(Change change, IPlanSink sink)
    {
        var isLink = change.Source!.Kind == EntryKind.Symlink;
        Action<Change, IPlanSink> report = isLink ? PlannerFindings.NoLinks : PlannerFindings.Special;
        // A path has one record, and that of a copy that stays is needed.
        var hasCopy = change is { Baseline: { } earlier, Destination: not null } && common.HasCopy(earlier.Kind);
        if ((!isLink && SpecialFile.Of(change.Source) is null) || rules.CreatesSpecialFiles || !_limits.Includes(change.Source)
            || change.DestinationState == SideState.Unknown || (hasCopy && !MayTake(change)))
        {
            return LeaveOut(change, report, sink);
        }
        if (!rules.IsBackup) report(change, sink);
        if (hasCopy) MakeWay(change with { Source = null }, sink);
        if (change.SourceState != SideState.Same || change.Source!.Xattrs is { HasAcl: true })
        {
            var row = change.Baseline?.Kind == change.Source.Kind ? change.Baseline : null;
            sink.Add(Step(OperationKind.Adopt, change with { Destination = null, Baseline = row }, "recorded without a copy"));
        }
        return Unrecorded(change with { Source = null, Destination = hasCopy ? null : change.Destination });
    }

    // What takes the place of an entry without a copy is new.
    private Change WithoutRecord(Change change, IPlanSink sink)
    {
        // Records are forgotten last, which would also hit the one that a replacement gets.
        if (change.Source is null || !_limits.Includes(change.Source))
            sink.Add(Step(OperationKind.Forget, change with { Source = null, Destination = null }, "gone from the source"));
        return Unrecorded(change);
    }

    private static Change Unrecorded(Change change) => change with
    {
        Baseline = null,
        SourceState = change.Source is null ? SideState.Absent : SideState.Added,
        DestinationState = change.DestinationState == SideState.Unknown ? SideState.Unknown
            : change.Destination is null ? SideState.Absent : SideState.Added,
    };

    // To the destination a name is gone whose file made way for something that is not carried.
    private static Change LeaveOut(Change change, Action<Change, IPlanSink> report, IPlanSink sink)
    {
        report(change, sink);
        return change with { Source = null, SourceState = change.Baseline is null ? SideState.Absent : SideState.Removed };
    }

    /// <summary>One side has a directory, the other a file or link of the same name.</summary>
    /// <param name="other">The name as a file or link.</param>
    /// <param name="directory">The name as a directory.</param>
    /// <param name="sink">Takes the plan.</param>
    private void PlanKindChange(Change other, Change directory, IPlanSink sink)
    {
        if (directory.Source is null)
        {
            // What lies in the directory makes way first, and may turn out to be others'.
            _kinds.Replace(other, directory.Path, isBlocked: !MayTake(directory));
            PlanMakingWay(directory, sink);
        }
        else if (directory.SourceState == SideState.Unknown || directory.Source is { IsSkippedMount: true }) PlanAlone(other, sink);
        else if (MayTake(other))
        {
            MakeWay(other, sink);
            PlanDirectory(directory, sink);
        }
        else
        {
            if (other.Baseline is not null) sink.Add(Step(OperationKind.Forget, other, "gone from the source, and changed in the destination since"));
            PlannerFindings.KindConflict(directory, sink);
            _kinds.Block(directory.Path);
        }
    }

    /// <summary>Something of the destination that lies where the source has a file or link, or below.</summary>
    private void PlanMakingWay(Change change, IPlanSink sink)
    {
        // The copy of what is excluded now is not listed, and would keep its directory from being removed.
        if (rules.IsBackup && change is { IsExcluded: true, Baseline: { } row })
            change = change with { Destination = row.AsSeen(row.Destination), DestinationState = SideState.Same };
        if (change.SourceState == SideState.Unknown || change.DestinationState == SideState.Unknown) _kinds.BlockReplacement();
        else if (change.Destination is not null && _kinds.Replacing is { IsBlocked: false } && MayTake(change)) MakeWay(change, sink);
        else
        {
            if (change.Destination is not null) _kinds.BlockReplacement();
            PlanAbsent(change, sink);
        }
    }

    private void PlanReplacement((Change Change, bool IsBlocked) replacement, IPlanSink sink)
    {
        if (replacement.IsBlocked) PlannerFindings.KindConflict(replacement.Change, sink);
        else Touching(OperationKind.Create, replacement.Change, "replaces a directory", sink, unpaired: true);
    }

    private void MakeWay(Change change, IPlanSink sink)
    {
        // As a version it keeps the recorded hash, by which checks and restores judge it.
        if (rules.IsBackup && HasOnlyOtherTime(change)) change = change with { Baseline = change.Baseline! with { Destination = Stamp.Of(change.Destination!) } };
        _directories.Touch(change.Path);
        sink.Add(Step(change.IsDirectory ? OperationKind.RemoveDirectory : OperationKind.Remove, change, "replaced by another type of file in the source") with { IsUnpaired = _kinds.Replacing is null });
    }

    private bool MayTake(Change change) =>
        change is { SourceState: not SideState.Unknown, DestinationState: not SideState.Unknown, Destination: { Unlisted: null } there }
        && (there.Kind != EntryKind.Special || rules.CreatesSpecialFiles)
        && ((change.Baseline is not null && change.DestinationState is not SideState.Content) || rules.Conflict == ConflictRule.Overwrite
            || (rules.IsBackup && HasOnlyOtherTime(change)));

    // That proves nothing: a backup may have been copied without its times.
    private static bool HasOnlyOtherTime(Change change) =>
        change is { Destination: { IsFile: true } copy, IsDestinationRead: false, Baseline: { Kind: EntryKind.File, IsDamaged: false } row }
        && copy.Size == row.Size;

    private void PlanDirectory(Change change, IPlanSink sink)
    {
        var source = change.Source!;
        if (source.LinksOnly is { } links) PlannerFindings.LinksOnly(source, links, sink);
        if (source.Unlisted is { } reason) PlannerFindings.Unlisted(source, reason, sink);
        else if (change.Destination is { Unlisted: { } cause } closed) PlannerFindings.Unlisted(closed, cause, sink);
        var isNew = change.Destination is null;
        // Where another file system begins, the directory one sees is that one's: nothing is made of it.
        // A backup gets it once, without content: a restored system needs its mount points.
        var isSaved = isNew && rules is { IsBackup: true, IsArchive: false };
        var isElsewhere = (source.IsSkippedMount && !isSaved) || change.Destination is { IsSkippedMount: true };
        if (isNew && isElsewhere) return;
        if (isNew)
        {
            _directories.Touch(change.Path);
            sink.Add(Step(OperationKind.MakeDirectory, change, change.SourceState == SideState.Added ? "new in the source" : "missing in the destination"));
        }
        var wanted = change.Path.Depth <= 1 && rules.Protecting is { } above ? above[change.Path].Aggregate(source, AccessLimit.Below) : source;
        var parts = isElsewhere ? MetadataParts.None
            : isNew ? MetadataDiff.All(common)
            : MetadataDiff.OfDirectory(ReferenceEquals(wanted, source) ? change : change with { Source = wanted }, common);
        // A directory that is there only because something lies in it bears no time.
        if (source is { Mtime: 0, Ctime: 0 }) parts &= ~MetadataParts.Mtime;
        // The top of several sources has no owner or mode that the destination could take.
        if (source is { IsVirtual: true, Path.IsRoot: true }) parts = MetadataParts.None;
        if (change.Destination is not null) parts = Settable(change, parts, sink);
        _directories.Enter(change, wanted, parts, isNew, change.Destination is null ? MetadataParts.None : MetadataDiff.WhenTouched(source, change.Destination, common));
    }

    private void PlanFile(Change change, IPlanSink sink)
    {
        if (rules.IsBackup && HasLostCopy(change)) change = change with { Baseline = change.Baseline! with { VerifiedAt = -1 } };
        if (change.Destination is null)
            Touching(OperationKind.Create, change, change.SourceState == SideState.Added ? "new in the source" : "missing in the destination", sink);
        else if (change.DestinationState is SideState.Added or SideState.Content) PlanMet(change, sink);
        else if (change.Baseline is { IsDamaged: true }) Touching(OperationKind.Replace, change, "the copy is damaged", sink);
        else if (change.HardLinks == HardLinkState.Separated) Touching(OperationKind.Replace, change, "no longer a hard link in the source", sink);
        else if (ContentMayDiffer(change)) Touching(OperationKind.Replace, change, "changed in the source", sink, compare: ComparesFirst(change));
        else PlanMetadata(change, sink);
    }

    // The copy of a changed file is missing or was overwritten. Without a hash, it may only have got another time.
    private static bool HasLostCopy(Change change) =>
        change is { SourceState: SideState.Content, IsWrittenOff: false, Baseline: { Kind: EntryKind.File, GoneAt: 0 } row }
        && (change.DestinationState == SideState.Removed || (change.DestinationState == SideState.Content && row.Hash is not null));

    /// <summary>Both sides have the name, and the destination's is not what this job left there.</summary>
    private void PlanMet(Change change, IPlanSink sink)
    {
        var (source, destination) = (change.Source!, change.Destination!);
        var sameKind = source.Kind == destination.Kind;
        var sameLink = sameKind && !source.IsFile && source.Target.Span.SequenceEqual(destination.Target.Span);
        var sameSize = sameKind && source is { IsFile: true, IsGenerated: false } && source.Size == destination.Size;
        // Without times, the size alone would make an outdated copy pass for the file.
        var sameTime = sameSize && common.MtimeGrain > 0 && common.SameMtime(source.Mtime, destination.Mtime);
        // A backup never leaves new content unsaved: what stands there becomes a version, whoever put it there.
        var saves = rules.IsBackup && (change.SourceState == SideState.Added || change.Baseline is { GoneAt: > 0 } || ContentMayDiffer(change));
        // Tools that move a backup between a bucket and a disk make files of its links.
        saves |= rules is { IsBackup: true, IsArchive: false } && source.Kind == EntryKind.Symlink && destination.IsFile;
        var replaces = rules.Conflict == ConflictRule.Overwrite || saves;
        // An interrupted run may only have set the time. Then snapshots need this content, and only its hash tells.
        var mayBeRecorded = change.Baseline is { Hash: not null } row && row.Size == destination.Size;
        // A file with other hard links gets new metadata by being replaced, so it is not adopted unread.
        var isCopiedAgain = !replaces && sameTime && HasOtherLinks(change) && MetadataDiff.OfFile(change, common) != MetadataParts.None;
        var trustsTime = rules.Check == CheckRule.Quick && (!rules.ComparesAdopted || isCopiedAgain) && !change.IsDestinationRead && !mayBeRecorded;

        if (change.IsCopyCutShort) Touching(OperationKind.Replace, change, "the copy was cut short, or is damaged", sink);
        // A damaged compressed file cannot even be compared.
        else if (change.Baseline is { IsDamaged: true } && (replaces || rules.IsArchive)) Touching(OperationKind.Replace, change, "the copy is damaged", sink);
        else if (replaces && change.HardLinks == HardLinkState.Separated)
            Touching(OperationKind.Replace, change, "has other hard links in the destination", sink);
        else if (sameLink || (sameTime && trustsTime)) PlanMetadata(change, sink);
        else if (sameSize) Touching(replaces ? OperationKind.Replace : OperationKind.Adopt, change, "same size on both sides; contents are compared", sink, compare: true);
        else if (replaces) Touching(OperationKind.Replace, change, saves ? "new in the source; the existing file is kept as a version" : "changed in the destination; conflict: overwrite", sink);
        else PlannerFindings.Conflict(change, rules is { IsBackup: true, IsArchive: false }, sink);
    }

    private void PlanMetadata(Change change, IPlanSink sink)
    {
        var destination = change.Destination!;
        var parts = Settable(change, MetadataDiff.OfFile(change, common), sink);
        if (parts == MetadataParts.None)
        {
            sink.Add(Step(OperationKind.Adopt, change, change.Baseline is null ? "identical on both sides" : "identical after a detailed check"));
        }
        else if (rules.Conflict == ConflictRule.Overwrite && !destination.IsFile
            && (destination.Kind == EntryKind.Special || destination.Links > 1 || change.Source!.SharesCopy))
        {
            // Stores never change a FIFO or device, but can make a new one. A link may have names that must not change.
            Touching(OperationKind.Replace, change, MetadataDiff.Describe(parts), sink);
        }
        else if (destination.IsFile && HasOtherLinks(change))
        {
            // New metadata would also apply to the other hard links, so the file is replaced instead.
            Touching(OperationKind.Replace, change, IsOurLink(change) ? "the file in the destination has hard links that it no longer has in the source" : "the file in the destination has hard links that this job did not create", sink);
        }
        else
        {
            sink.Add(Step(OperationKind.SetMetadata, change, MetadataDiff.Describe(parts)) with { Metadata = Metadata.Of(change.Source!, parts) });
        }
    }

    private void PlanAbsent(Change change, IPlanSink sink)
    {
        if (rules.IsBackup && change is { IsDirectory: false, IsWrittenOff: false }
            && change.DestinationState is SideState.Removed or SideState.Content)
        {
            PlanLost(change, change.Baseline!, sink);
            return;
        }
        if (change.Destination is null)
        {
            // The copy of an excluded file is still there, although it is not listed.
            if (rules.IsBackup && change is { IsExcluded: true, Baseline.IsDamaged: false })
                PlanGone(change, sink);
            else if (change.Baseline is not null) sink.Add(Step(OperationKind.Forget, change, "gone from both sides, or excluded"));
            return;
        }
        var isOurs = change.Baseline is not null && change.DestinationState is not SideState.Content;
        if (isOurs && IsKeptAsGone(change)) CloseUncheckedCopy(change, sink);
        if (!isOurs)
        {
            if (change.Baseline is not null) sink.Add(Step(OperationKind.Forget, change, "gone from the source, and changed in the destination since"));
            // Old files are archived beside other data, such as copies of a cluster.
            if (!rules.IsArchive) PlannerFindings.Extraneous(change, isOurs, rules.IsCopy, sink);
        }
        else if (rules.IsBackup) PlanGone(change, sink);
        else if (rules.IsCopy) PlanLeft(change, sink);
        // What is in it is not known, so neither is whether it can go. A failed attempt would leave it to others for good.
        else if (change.Destination is { Unlisted: { } reason } closed)
        {
            _directories.KeepAbove(change.Path);
            PlannerFindings.Unlisted(closed, reason, sink);
        }
        else if (rules.Extraneous == ExtraneousRule.Delete)
        {
            const string Reason = "gone from the source; extraneous: delete";
            if (change.IsDirectory)
            {
                _directories.EnterRemoved(change, Step(OperationKind.RemoveDirectory, change, Reason));
                return;
            }
            _directories.Touch(change.Path);
            sink.Add(Step(OperationKind.Remove, change, Reason));
        }
        else if (change.IsDirectory) PlanLeft(change, sink);
        else sink.Add(Step(OperationKind.Vacate, change, "gone from the source; extraneous: keep"));
    }

    // The copy stays and is never renamed, but later snapshots do not have it.
    private void PlanLeft(Change change, IPlanSink sink)
    {
        PlannerFindings.Extraneous(change, true, rules.IsCopy, sink);
        if (change.Baseline!.GoneAt == 0) sink.Add(Step(OperationKind.Vacate, change, "gone from the source; the copy stays") with { IsUnpaired = true });
    }

    // No run can copy it again. Its record stays, so that checks and restores name it.
    private void PlanLost(Change change, BaselineEntry row, IPlanSink sink)
    {
        var withoutCopy = change with { Destination = null };
        // Such a copy is read, and recorded with its new time if it is intact.
        var mayBeIntact = HasOnlyOtherTime(change);
        if (!mayBeIntact) PlannerFindings.LostCopy(change, sink);
        // The check fails and marks the record, so that only the run that finds the loss fails.
        if (!mayBeIntact && !row.IsDamaged) sink.Add(Step(OperationKind.Check, withoutCopy, "its only copy is lost"));
        else if (mayBeIntact && (rules.IsArchive || row.GoneAt > 0) && row.Hash is not null)
            sink.Add(Step(OperationKind.Check, change, "its only copy has another time"));
        else PlanGone(withoutCopy, sink);
    }

    // Whether the copy stays, and its record needs no other change.
    private bool IsKeptAsGone(Change change) =>
        rules.IsBackup ? rules.IsArchive || change.Baseline!.GoneAt > 0
        : rules.IsCopy || (rules.Extraneous != ExtraneousRule.Delete && (change.IsDirectory || change.Baseline!.GoneAt > 0));

    // Earlier versions gave a copy the mask of an ACL as its group's access. With the source gone, only the owner is
    // known to have had access. They recorded no list.
    private void CloseUncheckedCopy(Change change, IPlanSink sink)
    {
        if (change is not { Baseline: { HasAcl: true, IsAclChecked: false } row, Destination: { } copy } || row.Extra?.Xattrs.AccessList is not null) return;
        var closed = row.WithSafeMode(copy);
        if (!common.Mode || closed.Mode == copy.Mode || copy.IsImmutable || common.IsForeign(copy)) return;
        var step = Step(OperationKind.SetMetadata, change, "mode: the source had an access control list");
        sink.Add(step with { Metadata = Metadata.Of(closed, MetadataParts.Mode) });
    }

    // What a backup lost from the source is noted once; from then on it is retention that decides about it. What is archived is not lost.
    private void PlanGone(Change change, IPlanSink sink)
    {
        if (rules.IsArchive || change.Baseline is not { GoneAt: 0 }) return;
        var cause = change.IsExcluded ? "excluded now" : "gone from the source";
        sink.Add(Step(OperationKind.Vacate, change, $"{cause}; kept until retention removes it"));
    }

    private bool HasCompleteCopy(Change change, Entry source)
    {
        if (change.Destination is not { } there) return false;
        return change.DestinationState is SideState.Added or SideState.Content ? there.Size == source.Size && common.SameMtime(source.Mtime, there.Mtime) : !ContentMayDiffer(change);
    }

    private bool ContentMayDiffer(Change change) => change.SourceState == SideState.Content || (!change.IsSourceRead && IsDoubtful(change));

    // Size and date are as recorded, which proves nothing when anything else is not.
    private bool IsDoubtful(Change change) =>
        change is { Source.IsFile: true, SourceState: SideState.Suspect or SideState.Metadata, Baseline: { } row }
        && (rules.Check == CheckRule.Strict || row.IsRacy || row.Source.Ctime != change.Source.Ctime || row.Source.Inode != change.Source.Inode);

    private static bool ComparesFirst(Change change) =>
        !HasOtherLinks(change) && !change.IsSourceRead && change.Source is { IsFile: true, IsGenerated: false }
        && change.Baseline is { Kind: EntryKind.File, Hash: not null } b && b.Size == change.Source.Size;

    private static bool HasOtherLinks(Change change) => change.Destination!.Links > 1 && (change.HardLinks != HardLinkState.AsInSource || !IsOurLink(change));

    private static bool IsOurLink(Change change) =>
        change.Baseline is { Links: > 1 } && change.DestinationState is SideState.Same or SideState.Suspect or SideState.Metadata
        && change.Destination!.Inode == change.Baseline!.Destination.Inode;

    /// <inheritdoc/>
    public bool NeedsAcl(Change change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return rules.Acl == AclRule.Skip && common.Mode && change is { Source: { Kind: EntryKind.File or EntryKind.Directory } source, Destination: { } there }
            && source.Kind == there.Kind && MetadataDiff.ModeDiffers(change, common);
    }

    /// <summary>What can be set on what stands there; where a mode cannot, a finding tells.</summary>
    private MetadataParts Settable(Change change, MetadataParts parts, IPlanSink sink)
    {
        var there = change.Destination!;
        if (parts == MetadataParts.None) return parts;
        if (there.IsImmutable) PlannerFindings.Immutable(there, sink);
        else if (common.IsForeign(there)) { if (parts.HasFlag(MetadataParts.Mode)) PlannerFindings.Foreign(there, Severity.Info, sink); }
        else if (rules.Acl == AclRule.Skip && parts.HasFlag(MetadataParts.Mode) && !parts.HasFlag(MetadataParts.Acl)
            && there.Xattrs is { HasAcl: true })
        {
            if (MetadataDiff.ModeDiffers(change, common)) PlannerFindings.Acl(there, "acl", sink);
            return parts & ~MetadataParts.Mode;
        }
        else return parts;
        return MetadataParts.None;
    }

    private void Touching(OperationKind kind, Change change, string reason, IPlanSink sink, bool compare = false, bool unpaired = false)
    {
        if (kind != OperationKind.Adopt) _directories.Touch(change.Path);
        var parts = MetadataDiff.All(common);
        // An immutable file that is as it should be needs no finding.
        if (compare && change.Destination!.IsImmutable && MetadataDiff.OfFile(change, common) == MetadataParts.None) parts = MetadataParts.None;
        else if (compare) parts = Settable(change, MetadataDiff.CopiesAcl(change, common) ? parts | MetadataParts.Acl : parts, sink);
        sink.Add(Step(kind, change, reason) with { CompareContent = compare, IsUnpaired = unpaired, Metadata = Metadata.Of(change.Source!, parts) });
    }

    private static Operation Step(OperationKind kind, Change change, string reason) => new()
    {
        Kind = kind,
        Path = change.Path,
        Source = change.Source,
        Destination = change.Destination,
        Baseline = change.Baseline,
        Reason = reason,
    };
}
