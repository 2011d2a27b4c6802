using Holdfast.Engine.Model;

namespace Holdfast.Engine.Diffing;

/// <summary>What two stores can tell of their entries.</summary>
/// <param name="Common">What both can keep.</param>
/// <param name="IncludesSettled">Whether names that are as agreed come out too.</param>
public sealed record DiffOptions(Fidelity Common, bool IncludesSettled = false)
{
    /// <summary>Directories of the source on which a file system was mounted that is away: they and all below them are unknown.</summary>
    public IReadOnlyList<TreePath> MissingMounts { get; init; } = [];

    /// <summary>Whether the listing of the source has ended early where a path is; null if it never does.</summary>
    public Func<TreePath, bool>? HasFailed { get; init; }

    /// <summary>Selects records that come out although both sides are as agreed; null for none.</summary>
    public Func<BaselineEntry, bool>? IsUnchecked { get; init; }
}

/// <summary>What came of looking at the heads of the three streams.</summary>
/// <param name="TakesBaseline">The baseline's head was used up.</param>
/// <param name="TakesSource">The source's head was used up.</param>
/// <param name="TakesDestination">The destination's head was used up.</param>
/// <param name="Change">The change, or null when the name is as it was agreed on.</param>
public readonly record struct DiffStep(bool TakesBaseline, bool TakesSource, bool TakesDestination, Change? Change);

/// <summary>
/// Merges three streams in canonical order (baseline, source, destination) into changes, one name at a time and in
/// constant memory. Every directory the source has comes out, changed or not, so that a planner always knows the
/// directory it is in; of the rest only what is not as agreed.
/// </summary>
public sealed class Differ(DiffOptions options)
{
    private readonly TreePath[] _missing = [.. options.MissingMounts];
    private TreePath? _sourceGap;
    private TreePath? _destinationGap;

    /// <summary>Looks at the next name: the first, in canonical order, of the heads given; null means that stream has ended.</summary>
    public DiffStep Next(BaselineEntry? baseline, Entry? source, Entry? destination)
    {
        // Most names are on both sides and recorded.
        if (baseline is not null && source is not null && destination is not null && source.IsDirectory == baseline.IsDirectory && source.IsDirectory == destination.IsDirectory
            && source.Path == baseline.Path && source.Path == destination.Path)
        {
            return new DiffStep(true, true, true, Compare(baseline, source, destination));
        }
        var takesSource = source is not null
            && (baseline is null || Order(source, baseline) <= 0)
            && (destination is null || CanonicalOrder.Compare(source, destination) <= 0);
        var takesDestination = destination is not null
            && (baseline is null || Order(destination, baseline) <= 0)
            && (!takesSource ? source is null || CanonicalOrder.Compare(destination, source) <= 0 : CanonicalOrder.Compare(destination, source!) == 0);
        var takesBaseline = baseline is not null
            && (takesSource ? Order(source!, baseline) == 0 : takesDestination ? Order(destination!, baseline) == 0 : true);

        var b = takesBaseline ? baseline : null;
        var s = takesSource ? source : null;
        var d = takesDestination ? destination : null;
        return new DiffStep(takesBaseline, takesSource, takesDestination, Compare(b, s, d));
    }

    private static int Order(Entry entry, BaselineEntry row) =>
        CanonicalOrder.Compare(entry.Path.Bytes, entry.IsDirectory, row.Path.Bytes, row.IsDirectory);

    private Change? Compare(BaselineEntry? b, Entry? s, Entry? d)
    {
        var path = s?.Path ?? d?.Path ?? b?.Path ?? TreePath.Root;
        var isDirectory = s?.IsDirectory ?? d?.IsDirectory ?? b is { IsDirectory: true };
        if (_sourceGap is { } sourceGap && !path.IsBelow(sourceGap)) _sourceGap = null;
        if (_destinationGap is { } destinationGap && !path.IsBelow(destinationGap)) _destinationGap = null;

        if (_sourceGap is null && s is null && isDirectory && LostAndFound.MayBe(path, b?.Source.Mode)) _sourceGap = path;
        var isSourceUnknown = IsMissing(path, isGone: s is null && isDirectory)
            || (s is null && options.HasFailed?.Invoke(path) == true);
        var sourceState = isSourceUnknown ? SideState.Unknown : State(b, s, _sourceGap is not null, isSource: true);
        var destinationState = b is not null && !options.Common.HasCopy(b.Kind)
            ? d is null ? SideState.Same : State(null, d, false, isSource: false)
            : State(b, d, _destinationGap is not null, isSource: false);

        // Below a directory that could not be listed, absence proves nothing.
        if (_sourceGap is null && IsGap(s)) _sourceGap = path;
        if (_destinationGap is null && IsGap(d)) _destinationGap = path;

        var settled = sourceState == SideState.Same && destinationState == SideState.Same
            && options.IsUnchecked?.Invoke(b!) != true;
        // What was gone and is back as it was is no longer gone.
        if (settled && b is not { GoneAt: > 0 } && s is { IsDirectory: false } && options.Common.HasCopy(s.Kind) && !options.IncludesSettled) return null;
        return new Change
        {
            Path = path,
            IsDirectory = isDirectory,
            Baseline = b,
            Source = s,
            Destination = d,
            SourceState = sourceState,
            DestinationState = destinationState,
        };
    }

    private static bool IsGap(Entry? entry) => entry is { IsDirectory: true } and ({ Unlisted: not null } or { IsUnexamined: true });

    // What a mount point shows without its file system is not what was agreed on; and a directory above it is not gone for good.
    private bool IsMissing(TreePath path, bool isGone)
    {
        if (_missing.Length == 0) return false;
        foreach (var mount in _missing)
            if (path.IsIn(mount) || (isGone && mount.IsBelow(path))) return true;
        return false;
    }

    private SideState State(BaselineEntry? b, Entry? entry, bool inGap, bool isSource)
    {
        if (entry is { IsUnexamined: true }) return SideState.Unknown;
        if (entry is null) return inGap ? SideState.Unknown : b is null ? SideState.Absent : SideState.Removed;
        if (b is null) return SideState.Added;
        if (b.Kind != entry.Kind) return SideState.Content;
        return isSource ? Source(b, b.SourceFor(entry), entry) : Destination(b, b.Destination, entry);
    }

    private static SideState Source(BaselineEntry b, in Stamp stamp, Entry entry)
    {
        var content = entry.Kind switch
        {
            // Where there is no status time, the number stands for the content itself.
            EntryKind.File => entry.Size != b.Size || entry.Mtime != stamp.Mtime || (entry.Ctime == 0 && stamp.Ctime == 0 && entry.Inode != stamp.Inode),
            EntryKind.Symlink or EntryKind.Special => !entry.Target.Span.SequenceEqual(b.Target.Span),
            _ => false,
        };
        if (content || entry.IsGenerated) return SideState.Content;
        if (!SameOwnerAndMode(stamp, entry) || entry.Mtime != stamp.Mtime) return SideState.Metadata;
        // Without a status time, only the list itself shows that it is new.
        if (entry is { Ctime: 0, Xattrs.HasAcl: true } && !b.HasAcl) return SideState.Metadata;
        // Earlier versions recorded the number of names only for regular files.
        var lacksLinks = entry.Links > b.Links && entry.Kind is EntryKind.Symlink or EntryKind.Special;
        return b.IsRacy || lacksLinks || IsOther(stamp, entry) ? SideState.Suspect : SideState.Same;
    }

    private SideState Destination(BaselineEntry b, in Stamp stamp, Entry entry)
    {
        var content = entry.Kind switch
        {
            EntryKind.File => entry.Size != b.Size || !options.Common.SameMtime(entry.Mtime, stamp.Mtime),
            EntryKind.Symlink => !entry.Target.Span.SequenceEqual(b.Target.Span),
            _ => false,
        };
        if (content) return SideState.Content;
        if (!SameOwnerAndMode(stamp, entry)) return SideState.Metadata;
        // Whoever adds a file to a directory of the destination changes its times; those are not compared.
        if (entry.IsDirectory) return SideState.Same;
        if (entry.Mtime != stamp.Mtime && !options.Common.SameMtime(entry.Mtime, stamp.Mtime)) return SideState.Metadata;
        return b.IsDamaged || IsOther(stamp, entry) ? SideState.Suspect : SideState.Same;
    }

    /// <summary>Whether it is another object than the one recorded, or its status was changed: then size and date prove nothing about its content.</summary>
    public static bool IsOther(in Stamp stamp, Entry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return entry.Ctime != stamp.Ctime || entry.Inode != stamp.Inode;
    }

    private static bool SameOwnerAndMode(in Stamp stamp, Entry entry) =>
        entry.Mode == stamp.Mode && entry.Uid == stamp.Uid && entry.Gid == stamp.Gid;
}
