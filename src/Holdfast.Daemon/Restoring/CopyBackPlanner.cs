using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Restores what is missing. What is there stays as it is, with its owner and mode, unless the user forces it. Other files there are no concern of a restore, and files that
/// must not be restored are reported and left out.
/// </summary>
internal sealed class CopyBackPlanner(
    MirrorPlanner planner,
    Dictionary<TreePath, string> refused,
    RestoreRequest request,
    bool takesTop,
    UnfinishedDirectories unfinished,
    Fidelity common,
    RestoredMetadata metadata,
    List<Finding> findings
) : IPlanner
{
    private const int MaxReopened = 10;

    // Files and links that are there and could have the name of a directory that is restored, which comes later in the canonical order.
    private readonly List<Entry> _inTheWay = [];

    // For each group of hard links that are no regular files: the inode that it keeps.
    private readonly Dictionary<ulong, ulong> _groups = [];
    private readonly HashSet<ulong> _taken = [];

    // The saved directories above the current entry whose present ones stay, and let in more users.
    private readonly List<Entry> _opened = [];
    private readonly TreePath _top = request.Outside(request.Path);
    private TreePath? _blocked;
    private TreePath? _closed;
    private TreePath? _reopened;
    private int _reopenedCount;

    public ExtraEntries? Extra { get; init; }

    private OlderFiles? Older => Extra?.Older;

    /// <summary>Whether there is a later snapshot than the one that is restored.</summary>
    public required bool IsEarlier { get; init; }

    public required HashSet<TreePath> Databases { get; init; }

    /// <summary>Files that are replaced even if they have the saved content.</summary>
    public required HashSet<TreePath> Renewed { get; init; }

    public required HashSet<TreePath> Empty { get; init; }

    public required HashSet<TreePath> Standing { get; init; }

    /// <summary>The directories of a server, with what its listing does not show.</summary>
    public required Dictionary<TreePath, Entry> Examined { get; init; }

    public void Take(Change change, IPlanSink sink)
    {
        if ((_blocked is { } directory && change.Path.IsBelow(directory)) || Extra?.Keeps(change) == true)
            return;
        change = Extra?.Take(change, Databases) ?? change;
        // It may stand where something of another type is brought back, which takes its place by force alone.
        if (change.Source is null && (!request.Force || (Older is not null && change.Baseline is null)))
        {
            if (change.Destination is { IsDirectory: false } other)
                Remember(other);
            // The planner lets nothing take the place of a directory that it does not know.
            else if (Older is not null)
                planner.Take(change with { DestinationState = SideState.Unknown }, Wrap(sink));
            return;
        }
        if (
            change is { Source.IsDirectory: true, Destination: null }
            && _inTheWay.Find(one => one.Path == change.Path) is { } there
        )
        {
            _blocked = change.Path;
            var what =
                there.Kind == EntryKind.Symlink ? $"a symbolic link to {TreePath.Show(there.Target.Span)}" : "a file";
            Wrap(sink)
                .Report(
                    new Finding(
                        Finding.Conflict,
                        Severity.Warning,
                        change.Path,
                        $"the directory is not restored, because {what} has its name; --to restores it to another place"
                    )
                );
            return;
        }
        if (change is { Source.IsDirectory: false, Destination: not null } && Older?.Takes(change) == false)
            return;
        var isThere = change is { Source.IsDirectory: true, Destination.IsDirectory: true };
        if (isThere && Stays(change, sink))
        {
            if (Exposes(change) || HasOtherOwner(change))
                _opened.Add(change.Source!);
            return;
        }
        change = Protect(change, sink);
        NoteReopened(change, sink);
        if (change is { IsDirectory: false, Source: { } saved, Destination: { } file } && HasOtherLinks(saved, file))
            change = change with { HardLinks = HardLinkState.Separated };
        // Overwritten entries and re-created directories lose an ACL that the original did not have.
        var isOverwritten =
            request.Force
            || (change.Path.IsRoot && takesTop)
            || (isThere && AccessLimit.IsMoreOpen(change.Destination!, change.Source!));
        planner.Take(change with { ReplacesAcl = isOverwritten && change.Source is { LacksAcl: false } }, Wrap(sink));
    }

    public bool NeedsAcl(Change change) => planner.NeedsAcl(change);

    // What is written into a directory that was opened since keeps out those whom the directory kept out.
    private Change Protect(Change change, IPlanSink sink)
    {
        _opened.RemoveAll(directory => !change.Path.IsBelow(directory.Path));
        if (_opened.Count == 0 || change.Source is not { } saved || (_closed is { } top && change.Path.IsBelow(top)))
            return change;
        var limited = _opened.Aggregate(saved, AccessLimit.Below);
        var isWritten =
            change.Destination is not { } there
            || there.Mode == limited.Mode
            || (there.IsFile && (there.Size != saved.Size || !common.SameMtime(saved.Mtime, there.Mtime)));
        if (limited.Mode == saved.Mode || !isWritten)
            return change;
        if (_closed is null)
            Wrap(sink).Report(SnapshotFindings.OfOpened(_opened[^1], isLimited: !request.IsExact));
        _closed = change.Path;
        return request.IsExact ? change : change with { Source = limited };
    }

    // The access may have been revoked on purpose since the snapshot.
    private void NoteReopened(Change change, IPlanSink sink)
    {
        if (
            !request.Force
            || !common.Mode
            || change is not { Source: { } saved, Destination: { } there }
            || saved.Kind != there.Kind
            || refused.ContainsKey(change.Path)
            || (_reopened is { } above && change.Path.IsBelow(above))
            || (change.Path.IsRoot && takesTop)
            || unfinished.Has(there)
            || (saved.Xattrs is { HasAcl: true } && there.Xattrs is null)
            || !AccessLimit.GivesMore(saved, there)
        )
            return;
        _reopened = change.Path;
        if (++_reopenedCount <= MaxReopened)
            Wrap(sink).Report(SnapshotFindings.OfReopened(there, isLast: _reopenedCount == MaxReopened));
    }

    private bool Exposes(Change change) =>
        change.Source is not { Mtime: 0, Ctime: 0 }
        && (request.KeepsPath || !change.Path.IsRoot)
        && common.Mode
        && AccessLimit.IsMoreOpen(Examined.GetValueOrDefault(change.Path, change.Destination!), change.Source!);

    private bool HasOtherOwner(Change change) =>
        common.Owner
        && (request.KeepsPath || !change.Path.IsRoot)
        && change is { Source: { Saved.KnowsOwner: true } saved, Destination.Uid: not 0 and var owner }
        && owner != saved.Uid;

    private bool HasOtherLinks(Entry saved, Entry there)
    {
        // Names that were joined since share one owner and mode, even if their contents are right.
        var isExact = request.IsExact || request.Updates;
        if (isExact && there.Links > saved.Links)
            return true;
        // Setting the time would also change the other names, which may belong to another file of the snapshot.
        if (isExact && there is { IsFile: true, Links: > 1 } && !common.SameMtime(saved.Mtime, there.Mtime))
            return true;
        // So would setting the owner or mode, also for names outside of what is restored.
        if (request.Force && there is { IsFile: true, Links: > 1 } && !HasSameAccess(saved, there))
            return true;
        // The names of a regular file are joined when its content is compared.
        if (!request.Force || saved.IsFile || !saved.SharesCopy || !common.HardLinks)
            return false;
        if (_groups.TryGetValue(saved.Inode, out var kept))
            return kept != there.Inode;
        return !(_taken.Add(there.Inode) && _groups.TryAdd(saved.Inode, there.Inode));
    }

    private bool HasSameAccess(Entry saved, Entry there) =>
        (!common.Owner || (saved.Uid, saved.Gid) == (there.Uid, there.Gid))
        && (!common.Mode || saved.Mode == there.Mode);

    private void Remember(Entry other)
    {
        // Only names that this one begins with can still follow as directories.
        _inTheWay.RemoveAll(one => !other.Path.Bytes.StartsWith(one.Path.Bytes));
        _inTheWay.Add(other);
    }

    public void Finish(IPlanSink sink) => planner.Finish(Wrap(sink));

    private CopyBackSink Wrap(IPlanSink sink) =>
        new(sink, refused, request.Force, common, metadata, findings) { Standing = Standing, Renewed = Renewed };

    private bool IsAsSaved(Entry saved, Entry there) =>
        common.SameMtime(saved.Mtime, there.Mtime)
        && (saved.Mode, saved.Uid, saved.Gid) == (there.Mode, there.Uid, there.Gid)
        && (saved.Xattrs ?? Xattrs.None, there.Xattrs ?? Xattrs.None) is var (wanted, own)
        && (wanted.Flags, wanted.Withheld.Count) == (own.Flags, own.Withheld.Count)
        && wanted.Digest().Span.SequenceEqual(own.Digest().Span);

    /// <summary>Whether a directory that is there keeps its owner, mode and time.</summary>
    private bool Stays(Change change, IPlanSink sink)
    {
        // Directories above what is restored are not part of it, and of some the copy knows the name alone.
        var isPart = !request.KeepsPath || request.IsWhole || change.Path.IsIn(_top);
        if (change.Source is { Mtime: 0, Ctime: 0 })
            return true;
        if (change.Path.IsRoot && takesTop)
            return false;
        // One that a new system has made would show what is restored into it to those whom the original kept out.
        var there = Examined.GetValueOrDefault(change.Path, change.Destination!);
        var exposes = Exposes(change);
        // What is added from a later copy meets the directories that the same restore has made.
        var isNew = IsNew(there, change.Source!) && (request.IsAddition || !MayBeRestored(there, change.Source!));
        if (!isPart)
        {
            var isClosed = exposes && isNew && !(request.KeepsAccess && AccessLimit.GivesMore(change.Source!, there));
            if (exposes && !isClosed && (isNew || (change.Destination!.Btime == 0 && !IsEarlier)))
                Wrap(sink).ReportMetadata(change.Source!, there, exposes);
            if (isClosed)
                Wrap(sink).Report(SnapshotFindings.OfMadeAnew(there));
            return !isClosed;
        }
        if (request.Created.Contains(change.Path) || unfinished.Has(change.Destination!))
            return false;
        // Made by a restore to this directory that was interrupted before it set the mode.
        if (request.IsResumed && !change.Path.IsRoot && change.Destination!.Mode == UnfinishedDirectories.NewMode)
            return false;
        // One that is as it was saved stays so when files are added, as by a second try after a full disk.
        if (IsAsSaved(change.Source!, there))
            return false;
        // Newer files stay in it, which it may never have shown to those whom it keeps out now.
        var isOfOther =
            request.IsAddition
            && !(request.HasLaterFiles && exposes && isNew)
            && (
                !request.IsExact
                || change.Path == _top
                || request.IsCovered(request.Base.Child(change.Path.Bytes), change.Source!)
            );
        if (isOfOther || (request.KeepsAccess && AccessLimit.GivesMore(change.Source!, there)))
            return true;
        if (exposes && (isNew || (!change.Path.IsRoot && Empty.Contains(change.Path))))
            return false;
        // The top of a new file system, as mkfs leaves it.
        if (
            there is { IsMountPoint: true, Unlisted: null, Path.IsRoot: false, Mode: Modes.O755, Uid: 0 }
            && Empty.Contains(change.Path)
        )
            return false;
        if (request.Force)
        {
            var stays = (change.Path.IsRoot && !request.KeepsPath) || Older?.Takes(change) == false;
            if (stays && exposes)
                Wrap(sink).ReportMetadata(change.Source!, there, exposes);
            return stays;
        }
        if (!change.Path.IsRoot || request.KeepsPath)
            Wrap(sink).ReportMetadata(change.Source!, there, exposes);
        return true;
    }

    // Whether a directory was made after the saved one. Servers have no status times, and some tell no birth times:
    // there it may also be one that was opened on purpose, unless an earlier state is wanted or it has its own list.
    private bool IsNew(Entry there, Entry saved) =>
        there.Ctime != 0 && there.Btime != 0
            ? there.Btime > FileTimes.LastChange(saved)
            : there.Btime > Math.Max(saved.Mtime, (saved.Saved?.PlacedAt ?? 0) * 1_000_000_000)
                || (request.At is null && there.Xattrs is not { HasAcl: true });

    // A restore also creates directories, and their permissions may have been changed on purpose since.
    // Signs of that: a later snapshot exists, the time is the saved one, or saved access was revoked.
    private bool MayBeRestored(Entry there, Entry saved) =>
        IsEarlier || there.Mtime == saved.Mtime || AccessLimit.IsMoreOpen(saved, there);
}
