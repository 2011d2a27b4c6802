using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Diffing;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Engine.Running;

/// <summary>The result of inspecting a change.</summary>
/// <param name="Change">The change as it is decided on; null when nothing can be decided.</param>
/// <param name="Trouble">Why it could not be looked at; null when it could.</param>
/// <param name="BytesRead">Bytes of content that were read for it.</param>
internal readonly record struct Inspection(Change? Change, StoreException? Trouble = null, long BytesRead = 0);

/// <summary>
/// Reads files whose listing does not tell whether they changed. Size and date can be set by anybody, and inode numbers are reused: a file with
/// another inode number or status time than recorded is read, and counts as changed only if its content is different.
/// </summary>
internal sealed class ChangeInspector(RunRequest request, Fidelity common, TimeProvider time)
{
    private readonly IStore? _source = request.Source;
    private readonly IMetadataStore? _attributes =
        request.Source is { Facts.Fidelity.Xattrs: true } own ? own.GetCapability<IMetadataStore>() : null;

    // Asking another machine about each entry would hold up the scan. A destination with extended attributes creates
    // directories closed, and its records have always said whether the source had an ACL.
    private readonly bool _readsAclsEarly = request.Source is { } from && (!from.Facts.IsRemote || !common.Xattrs);

    /// <summary>Whether the source of a record must be examined for attributes although it has not changed.</summary>
    public bool IsUnchecked(BaselineEntry row) =>
        (!row.IsExtraChecked || MayHaveOtherAcl(row)) && _attributes is not null && !request.IsReadOnly
        && (_readsAclsEarly || row.Source.Ctime == 0 || !row.XattrDigest.IsEmpty || row.HasPrivileges
            || (row.Uncopied & ~UncopiedAttributes.OfRecord) != 0);

    /// <summary>Whether a listing cannot tell that the access control list of a record is unchanged.</summary>
    public static bool MayHaveOtherAcl(BaselineEntry row) => row is { HasAcl: true, Source.Ctime: 0, GoneAt: 0 };

    /// <summary>Whether the source of a change was changed after the run began.</summary>
    public bool IsOfLaterMoment(Change change) =>
        FileTimes.HasChanged(change.Source, request.FrozenAt ?? request.Run.Started, time.GetUtcNow());

    /// <summary>Whether content must be read to decide on a change. Of a remote store only files are read whose times may hide a write.</summary>
    public bool Reads(Change change) => !request.IsReadOnly && (ReadsSource(change) || ReadsDestination(change) || MayBeRetimed(change));

    /// <summary>Inspects one change. A file that cannot be read is part of the result; only an unavailable store throws.</summary>
    public async ValueTask<Inspection> InspectAsync(Change change, CancellationToken cancellation)
    {
        try
        {
            var (seen, bytes) = request.IsReadOnly ? (change, 0) : await ReadAsync(change, cancellation);
            seen = WithDamage(MayBeRetimed(seen) ? await AsRetimedAsync(seen, cancellation) : seen);
            if ((request.MayEmptyRecent || request.LackedRoom) && seen is { Source.IsFile: true, SourceState: SideState.Added or SideState.Content })
                seen = seen with { Source = await MeasureAsync(seen.Source, cancellation) };
            return new Inspection(await WithAclAsync(await WithXattrsAsync(seen, cancellation), cancellation), null, bytes);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            var hasVanished = await VanishedFile.IsAsync(_source, change.Path, e, cancellation);
            // The entries of a directory are decided on separately. Without a status time the directory itself is inspected again by the next run.
            return new Inspection(change.IsDirectory ? change with { Source = change.Source! with { Ctime = 0 } } : null, hasVanished ? null : e);
        }
    }

    /// <summary>Whether a new file is a removed one under another name, with the recorded content.</summary>
    public async ValueTask<bool> IsRenamedAsync(BaselineEntry was, Entry found, bool isSameFileSystem, CancellationToken cancellation)
    {
        // A damaged copy is of no use under another name.
        if (was.IsDamaged) return false;
        if (isSameFileSystem && was.IsSurely(found)) return true;
        if (was.Hash is not { } recorded || _source!.Facts.IsRemote) return false;
        try { return recorded.Equals((await ContentComparer.HashAsync(_source!, found, recorded.Kind, request.Progress, cancellation)).Hash); }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return false; }
    }

    // Versions must not be deleted for a guess: a dump has no size yet, and a repository stores only its new blocks, compressed.
    private async ValueTask<Entry> MeasureAsync(Entry file, CancellationToken cancellation)
    {
        var repository = request.IsShortOfRoom ? request.Destination.GetCapability<IRepository>() : null;
        if (repository is null && !file.IsGenerated) return file;
        await using var reader = await _source!.OpenReadAsync(file, cancellation);
        await using var content = new GeneratedContent(reader, null);
        if (repository is not null) file = file with { Allocated = await repository.MeasureAsync(content, cancellation) };
        else await ContentComparer.HashAllAsync(content, HashKind.Sha256, request.Progress, cancellation);
        return file.IsGenerated ? file with { Size = content.Read.Size } : file;
    }

    private bool ReadsSource(Change change) =>
        change is { SourceState: SideState.Suspect or SideState.Metadata, Source.IsFile: true, Destination.IsFile: true, Baseline: { Kind: EntryKind.File } row }
        && (change.DestinationState is not SideState.Content || row.Hash is not null) && (row.IsRacy || Differ.IsOther(row.Source, change.Source))
        && _source is { } source && (!source.Facts.IsRemote || row is { IsRacy: true, Hash: not null, Source.Inode: 0 });

    // A new hard link changes the status time of the file, which all its names share.
    private bool ReadsDestination(Change change) =>
        change is { DestinationState: SideState.Suspect or SideState.Metadata, Destination.IsFile: true }
        && (change.Destination.Links == 1 || change.IsLinkedCopyTouched)
        && change.Baseline is { Kind: EntryKind.File, Hash: not null } row
        && (request.Destination.Facts.IsRemote
            // Before it becomes a version: a server can complete the upload of a killed run late.
            ? change.SourceState != SideState.Same && !row.IsDamaged && row.GoneAt == 0 && row.Destination.Inode != change.Destination.Inode
            : row.IsDamaged || Differ.IsOther(row.Destination, change.Destination));

    private async ValueTask<(Change Change, long Bytes)> ReadAsync(Change change, CancellationToken cancellation)
    {
        var bytes = 0L;
        if (await IsCutShortAsync(change, cancellation) || await FailsAuthenticationAsync(change, cancellation))
        {
            var damaged = change.Baseline! with { VerifiedAt = -time.GetUtcNow().ToUnixTimeSeconds() };
            return (change with { IsCopyCutShort = true, Baseline = damaged }, bytes);
        }
        if (ReadsDestination(change))
        {
            var recorded = change.Baseline!.Hash!;
            var found = await HashCopyAsync(change, recorded.Kind, cancellation);
            bytes += change.Destination!.Size;
            if (recorded.Equals(found)) change = change with { Baseline = change.Baseline! with { VerifiedAt = time.GetUtcNow().ToUnixTimeSeconds() } };
            else if (!change.Baseline!.IsDamaged) change = change with { IsDestinationRead = true, DestinationState = SideState.Content };
        }
        if (!ReadsSource(change)) return (change, bytes);
        var row = change.Baseline!;
        var kind = row.Hash?.Kind ?? ContentHasher.KindFor(change.Source!);
        var (hash, read) = await ContentComparer.HashAsync(_source!, change.Source!, kind, request.Progress, cancellation);
        var known = row.Hash ?? await HashCopyAsync(change, kind, cancellation);
        bytes += change.Source!.Size;
        // The source says nothing about a copy that is known to be damaged.
        var verifiedAt = row.IsDamaged ? row.VerifiedAt : time.GetUtcNow().ToUnixTimeSeconds();
        return hash is not null && hash.Equals(known)
            ? (change with { IsSourceRead = true, Source = change.Source! with { HasNoWriters = read.HasNoWriters }, Baseline = row with { Hash = hash, VerifiedAt = verifiedAt } }, bytes)
            : (change with { IsSourceRead = true, SourceState = SideState.Content }, bytes);
    }

    // A backup may have been copied without its times. Snapshots need what is about to become a version, and only its hash tells.
    // In any job, an interrupted run may have set the time through another hard link.
    private bool MayBeRetimed(Change change) =>
        !request.IsReadOnly
        && change is { DestinationState: SideState.Content, IsDestinationRead: false, Destination: { IsFile: true } copy }
        && (request.KeepsVersions || (copy.Links > 1 && change.Baseline is { Links: > 1 }))
        && change.Baseline is { Kind: EntryKind.File, Hash: not null, IsDamaged: false } row && row.Size == copy.Size
        && (change.SourceState == SideState.Content || (change.SourceState == SideState.Removed && row.GoneAt == 0));

    private async ValueTask<Change> AsRetimedAsync(Change change, CancellationToken cancellation)
    {
        var row = change.Baseline!;
        try
        {
            if (!row.Hash!.Equals(await HashCopyAsync(change, row.Hash.Kind, cancellation))) return change;
        }
        // A copy that cannot be read must not keep the new content from being saved.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return change; }
        return change with { DestinationState = SideState.Suspect, Baseline = row with { Destination = Stamp.Of(change.Destination!) } };
    }

    // The copy was read and differs from the record, while the source still has the recorded content.
    private Change WithDamage(Change change) =>
        change is { IsDestinationRead: true, DestinationState: SideState.Content, Source.IsFile: true }
        && change is { SourceState: SideState.Same } or { IsSourceRead: true, SourceState: not SideState.Content }
        && IsUneditedBackup(change)
            ? change with
            {
                DestinationState = SideState.Suspect,
                Baseline = change.Baseline! with { VerifiedAt = -time.GetUtcNow().ToUnixTimeSeconds() },
            }
            : change;

    // An edit would have set the time of the copy.
    private bool IsUneditedBackup(Change change) =>
        request.KeepsVersions && change is { Baseline: { } row, Destination: { } copy }
        && copy.Size == row.Size && copy.Mtime == row.Destination.Mtime;

    // Only in a backup is any beginning of the source damage: users of a mirror may have deleted the last lines of a file.
    private async ValueTask<bool> IsCutShortAsync(Change change, CancellationToken cancellation)
    {
        if (change is not { Source.IsFile: true, Destination: { IsFile: true } copy, Baseline: { } row }) return false;
        if (row.Kind != EntryKind.File || copy.Size >= row.Size) return false;
        if (row.IsCutShort(copy)) return true;
        if (!request.KeepsVersions || change.Source.IsGenerated) return false;
        await using var source = await _source!.OpenReadAsync(change.Source, cancellation);
        var start = new PrefixReader(source, copy.Size);
        var expected = await ContentComparer.HashAllAsync(start, HashKind.Sha256, request.Progress, cancellation);
        try
        {
            var found = await ContentComparer.HashAsync(request.Destination, copy, expected.Kind, request.Progress, cancellation);
            return expected.Equals(found.Hash);
        }
        // An encrypted or compressed copy without its end cannot be read.
        catch (StoreException e) when (e is not PreconditionFailedException && e.Fault == StoreFault.Other) { return true; }
    }

    // Nobody edits an encrypted copy, whatever its time says.
    private async ValueTask<bool> FailsAuthenticationAsync(Change change, CancellationToken cancellation)
    {
        if (!request.KeepsVersions || request.Destination.Facts.Encryption is null) return false;
        if (change is not { SourceState: SideState.Same, DestinationState: SideState.Content, Destination.IsFile: true, Baseline: { IsDamaged: false, Hash: { } recorded } }) return false;
        try
        {
            await ContentComparer.HashAsync(request.Destination, change.Destination, recorded.Kind, request.Progress, cancellation);
            return false;
        }
        catch (StoreException e) when (e.IsDamage) { return true; }
    }

    // Damage to a compressed or encrypted copy is an error when it is read. A copy that is known to be damaged is copied again all the same.
    private async ValueTask<ContentHash?> HashCopyAsync(Change change, HashKind kind, CancellationToken cancellation)
    {
        try { return (await ContentComparer.HashAsync(request.Destination, change.Destination!, kind, request.Progress, cancellation)).Hash; }
        catch (StoreException e) when (e.Fault == StoreFault.Other && change.Baseline!.IsDamaged) { return null; }
        catch (StoreException e) when (e.IsDamage && IsUneditedBackup(change)) { return null; }
    }

    /// <summary>Reads extended attributes and ACLs where they may have changed; listings do not contain them.</summary>
    private async ValueTask<Change> WithXattrsAsync(Change change, CancellationToken cancellation)
    {
        if (_attributes is null || change.Source is not { } listed || !NeedsXattrs(change, listed)) return change;
        var source = AsListed(listed, await _attributes.ReadXattrsAsync(listed, cancellation));
        var hasAcl = source.Xattrs is { HasAcl: true };
        var readsCopy = common.Xattrs && (change.DestinationState != SideState.Same || hasAcl || change.Baseline is { HasAcl: true });
        if (readsCopy && change.Destination is { IsUnexamined: false } copy && request.Destination.GetCapability<IMetadataStore>() is { } other)
            change = change with { Destination = AsListed(copy, await other.ReadXattrsAsync(copy, cancellation)) };
        if (hasAcl && change is { SourceState: SideState.Same, Baseline: { IsExtraChecked: false } row })
        {
            // The record is made anew. The old one stays in the history, where restores must know that its mode is unsafe.
            change = change with { Baseline = row with { Uncopied = row.Uncopied | UncopiedAttributes.AccessList } };
            if (change.IsDirectory) change = change with { SourceState = SideState.Suspect };
        }
        if (change is { SourceState: SideState.Same, Baseline: { IsExtraChecked: true } known } && MayHaveOtherAcl(known)
            && source.Xattrs?.IsSame(known.Extra?.Xattrs ?? Xattrs.None) == false)
            change = change with { SourceState = SideState.Metadata };
        return change with { Source = source };
    }

    private bool NeedsXattrs(Change change, Entry source)
    {
        if (source.IsSkippedMount) return false;
        if (!common.HasCopy(source.Kind))
        {
            return !source.Target.IsEmpty && !request.IsReadOnly && change.SourceState != SideState.Unknown
                && (change.SourceState != SideState.Same || IsUnchecked(change.Baseline!));
        }
        if (change.SourceState is SideState.Suspect or SideState.Metadata) return true;
        if (change is { SourceState: SideState.Added, Destination: not null }) return true;
        // An interrupted run may have copied it. Then it is adopted, and its content is not read.
        if (change is { SourceState: SideState.Content, DestinationState: SideState.Content }) return true;
        if (change.SourceState is not (SideState.Added or SideState.Same) || source.Unlisted is not null) return false;
        // Attributes of files are read with their content. Some stores give a directory its mode when they create it.
        if (change.Destination is not { } copy) return change.IsDirectory && _readsAclsEarly && !request.IsReadOnly;
        if (change is not { Baseline: { } row, DestinationState: not SideState.Unknown }) return false;
        // The mode of a source's top also depends on the directories above it, which may have changed.
        var isTop = change is { IsDirectory: true, Path.IsRoot: true } || (change is { IsDirectory: true, Path.Depth: 1 } && SourceList.Is(request.Run.Source ?? ""));
        return IsUnchecked(row) || (row.HasAcl && (isTop || change.DestinationState != SideState.Same || copy.Ctime != row.Destination.Ctime));
    }

    // Only a listing tells what is mounted on a directory, and whether its entries are known.
    private static Entry AsListed(Entry listed, Entry read) =>
        listed.Unlisted is null && !listed.IsMountPoint ? read : read with { Unlisted = listed.Unlisted, IsMountPoint = listed.IsMountPoint, IsVirtual = listed.IsVirtual };

    /// <summary>Reads the destination's access control list where the plan depends on it. If that fails, setting the mode fails too and reports it.</summary>
    private async ValueTask<Change> WithAclAsync(Change change, CancellationToken cancellation)
    {
        if (change.Destination is not { Xattrs: null } there || !request.Planner.NeedsAcl(change)) return change;
        if (request.Destination.GetCapability<IMetadataStore>() is not { } store) return change;
        try { return change with { Destination = AsListed(there, await store.ReadXattrsAsync(there, cancellation)) }; }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return change; }
    }
}
