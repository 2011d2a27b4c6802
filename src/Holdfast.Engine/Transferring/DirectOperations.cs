using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Operations that take effect at once: everything but writing content.</summary>
internal static class DirectOperations
{
    /// <summary>Applies an operation.</summary>
    /// <exception cref="StoreException">It failed.</exception>
    public static ValueTask<Outcome> ApplyAsync(TransferJob job, Operation operation, CancellationToken cancellation) =>
        job.HiddenAcls is { } server && operation is { Kind: not OperationKind.Remove, Destination: { } there }
            ? ApplyWithAclAsync(job, operation, server.ReadAclsAsync(there, cancellation), cancellation)
            : ApplyPlainAsync(job, operation, cancellation);

    // Undoing the run needs the ACL from before. A file takes its own to the trash.
    private static async ValueTask<Outcome> ApplyWithAclAsync(TransferJob job, Operation operation, ValueTask<Entry> read, CancellationToken cancellation)
    {
        var before = await read;
        return await ApplyPlainAsync(job, operation, cancellation) with { Before = before };
    }

    private static async ValueTask<Outcome> ApplyPlainAsync(TransferJob job, Operation operation, CancellationToken cancellation) =>
        await ChangedSinceAsync(job, operation, cancellation) ?? await UnlistedAsync(job, operation, cancellation) ?? operation.Kind switch
    {
        OperationKind.Remove or OperationKind.RemoveDirectory => await RemoveAsync(job, operation, cancellation),
        OperationKind.MakeDirectory => await MakeDirectoryAsync(job, operation, cancellation),
        OperationKind.Move => await MoveAsync(job, operation, cancellation),
        OperationKind.Link => await LinkAsync(job, operation, cancellation),
        OperationKind.SetMetadata or OperationKind.FinishDirectory => await WithHashAsync(job, await MetadataAsync(job, operation, cancellation), cancellation),
        OperationKind.Adopt => await WithHashAsync(job, await AdoptAsync(job, operation, cancellation), cancellation),
        OperationKind.Forget => new Outcome(operation, OutcomeKind.Done),
        OperationKind.Vacate => new Outcome(operation, OutcomeKind.Skipped),
        _ => throw new InvalidOperationException($"{operation.Kind} is not applied directly"),
    };

    /// <summary>The outcome of an operation of an earlier plan whose file has changed in the source since; null if it is as planned.</summary>
    private static async ValueTask<Outcome?> ChangedSinceAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        if (!job.IsPinned || job.Source is not { } source) return null;
        if (operation.Kind is not (OperationKind.Remove or OperationKind.RemoveDirectory or OperationKind.Move or OperationKind.Link or OperationKind.SetMetadata)) return null;
        var now = await source.StatAsync(operation.Path, cancellation);
        if (operation.Source is { } planned ? now is not null && ContentComparer.SameContent(planned, now) : !IsBack(job, now, operation.Destination!)) return null;
        var message = now is null ? "no longer exists" : operation.Source is null ? "exists again" : "changed";
        return new Outcome(operation, OutcomeKind.Changed, $"{source.Facts.Name}: {operation.Path}: {message} in the source since the plan was made");
    }

    /// <summary>The outcome of an operation for a file that seems to be deleted only because the server did not list it; null for any other.</summary>
    /// <exception cref="StoreException">The server cannot tell.</exception>
    private static async ValueTask<Outcome?> UnlistedAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        if (job.Source is not { } source || source.Facts.Server is not { ListsEveryName: false }) return null;
        if (operation is not { Kind: OperationKind.Remove or OperationKind.RemoveDirectory or OperationKind.Vacate, Source: null, Destination: { } removed }) return null;
        // Listed by itself, so that what belongs to a database is left out as before.
        var scope = Scope.Of([new ScopeItem(operation.Path, false)]);
        Entry? now = null;
        await foreach (var entry in source.ListAsync(new ListRequest(scope, FilterSet.Empty), cancellation))
            if (entry.Path == operation.Path) now ??= entry;
        if (now is { IsUnexamined: true }) throw new StoreException(source.Facts.Name, operation.Path, StoreFault.Other, $"cannot be examined, so its copy is kept: {now.Unlisted}");
        if (!IsBack(job, now, removed)) return null;
        return new Outcome(operation, OutcomeKind.Changed, $"{source.Facts.Name}: {operation.Path}: exists, although the server did not list it");
    }

    // What the destination cannot hold, or what replaces it there, was in the source when the plan was made.
    private static bool IsBack(TransferJob job, Entry? now, Entry removed) =>
        now is not null && now.IsDirectory == removed.IsDirectory && now.Kind != EntryKind.Special && (now.Kind != EntryKind.Symlink || job.Destination.Facts.Fidelity.Symlinks);

    /// <summary>Sets the metadata that the store supports.</summary>
    public static async ValueTask<Entry> SetMetadataAsync(
        TransferJob job, Operation operation, Entry expected, Metadata metadata, CancellationToken cancellation) =>
        metadata.Parts == MetadataParts.None || job.Destination.GetCapability<IMetadataStore>() is not { } store
            ? expected
            : await store.SetMetadataAsync(expected, ForDestination(job, operation, expected, metadata), job.Acl, cancellation);

    // The mode of a source is only set together with its group, or limited.
    private static Metadata ForDestination(TransferJob job, Operation operation, Entry copy, Metadata metadata)
    {
        metadata = WithAcl(job, operation, metadata);
        var store = job.Destination.Facts.Fidelity;
        if (store.OwnAccess != 0) metadata = metadata with { Mode = store.WithOwnAccess(copy.Kind, metadata.Mode) };
        if (store.Groups is null || operation.Source is null || copy.Gid == metadata.Gid
            || copy.Kind == EntryKind.Symlink || !metadata.Parts.HasFlag(MetadataParts.Mode))
        {
            return metadata;
        }
        var original = copy with { Gid = metadata.Gid, Mode = metadata.Mode, Xattrs = metadata.Xattrs };
        original = original.ForStore(store.KeepsAcls());
        if (store.SetsGroupOf(original)) return metadata with { Parts = metadata.Parts | MetadataParts.Group };
        var limited = store.LimitForGroup(original);
        return metadata with { Mode = limited.Mode, Xattrs = limited.Xattrs };
    }

    // The mode of a source with an ACL is only set together with that ACL, or limited.
    private static Metadata WithAcl(TransferJob job, Operation operation, Metadata metadata)
    {
        if (metadata.Xattrs is not { } attributes || !metadata.Parts.HasFlag(MetadataParts.Mode)) return metadata;
        if (!attributes.HasAcl && operation.Baseline is not { HasAcl: true }) return metadata;
        var keepsAcls = job.Destination.Facts.Fidelity.KeepsAcls();
        return metadata with
        {
            Parts = keepsAcls ? metadata.Parts | MetadataParts.Acl : metadata.Parts,
            Mode = attributes.ModeOfCopy(metadata.Mode, keepsAcls),
        };
    }

    private static async ValueTask<Outcome> RemoveAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        try { return await DiscardAsync(job, operation, cancellation); }
        catch (PreconditionFailedException e) when (operation.Kind == OperationKind.RemoveDirectory)
        {
            // A directory with other files in it stays, now and at later runs.
            return new Outcome(operation, OutcomeKind.Skipped, e.Message);
        }
    }

    private static async ValueTask<Outcome> DiscardAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        var expected = operation.Destination!;
        if (job.Destination.GetCapability<ITrashStore>() is { } trash)
            return new Outcome(operation, OutcomeKind.Done, TrashPath: await trash.DiscardAsync(expected, job.Run, cancellation)) { Before = expected };
        await job.Destination.DeleteAsync(expected, cancellation);
        return new Outcome(operation, OutcomeKind.Done) { Before = expected };
    }

    private static async ValueTask<Outcome> MakeDirectoryAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        if (job.Destination.GetCapability<IDirectoryStore>() is not { } store) return new Outcome(operation, OutcomeKind.Done) { SourceRead = operation.Source };
        Entry made;
        try { made = await store.MakeDirectoryAsync(operation.Source!.ForStore(job.Destination.Facts.Fidelity), cancellation); }
        catch (PreconditionFailedException) when (job.HasOthers && DirectoryParts.IsShared(operation.Path))
        {
            // Another machine, which does another part, needed it at the same moment.
            if (await job.Destination.StatAsync(operation.Path, cancellation) is not { IsDirectory: true } there) throw;
            made = there;
        }
        return new Outcome(operation, OutcomeKind.Done, Written: made) { SourceRead = operation.Source };
    }

    private static async ValueTask<Outcome> MoveAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        var moved = await Need<IMovingStore>(job, operation).MoveAsync(operation.Destination!, operation.Path, cancellation);
        var (source, before, row) = (operation.Source!, operation.Destination!, operation.Baseline);
        var parts = operation.Metadata?.Parts ?? MetadataParts.None;
        // Attributes may have changed together with the name. Renaming a directory does not change the status time of its files.
        if (row is not null && (row.Source.Ctime != source.Ctime || row.HasAcl))
        {
            if (await TryReadXattrsAsync(job, source, cancellation) is { } found) source = found;
            else parts &= ~MetadataParts.Mode;
        }
        var isChanged = source.Xattrs?.Digest().Span.SequenceEqual((row?.XattrDigest ?? default).Span) == false;
        if (!isChanged) parts &= ~MetadataParts.Xattrs;
        var metadata = Metadata.Of(source, parts);
        if (Differs(moved, ForDestination(job, operation, moved, metadata)))
        {
            // Undoing the run needs the ACL that is replaced.
            if (job.Destination.Facts.Fidelity.KeepsAcls() && job.Destination.GetCapability<IMetadataStore>() is { } store)
                before = before with { Xattrs = (await store.ReadXattrsAsync(moved, cancellation)).Xattrs };
            moved = await SetMetadataAsync(job, operation, moved, metadata, cancellation);
        }
        return new Outcome(operation, OutcomeKind.Done, Written: moved) { SourceRead = source, Before = before };
    }

    /// <summary>The source with its attributes; null if it was changed, renamed or deleted again, which the next run finds.</summary>
    private static async ValueTask<Entry?> TryReadXattrsAsync(TransferJob job, Entry source, CancellationToken cancellation)
    {
        if (AttributesOf(job) is not { } store) return source;
        try { return source with { Xattrs = (await store.ReadXattrsAsync(source, cancellation)).Xattrs }; }
        catch (StoreException e) when (e is PreconditionFailedException || e.Fault == StoreFault.NotFound) { return null; }
    }

    private static IMetadataStore? AttributesOf(TransferJob job) =>
        job.Source is { Facts.Fidelity.Xattrs: true } source ? source.GetCapability<IMetadataStore>() : null;

    private static async ValueTask<Outcome> LinkAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        var existing = await job.Destination.StatAsync(operation.From!.Value, cancellation)
            ?? throw new PreconditionFailedException(job.Destination.Facts.Name, operation.From.Value, "the file to link to no longer exists");
        // If replacing the file failed, the old one is still there: a link to it would be recorded as the new file and never corrected.
        if (!await IsCopyAsync(job, operation.Source!, existing, cancellation))
            throw new PreconditionFailedException(job.Destination.Facts.Name, operation.From.Value, "the file to link to differs from the source");
        var source = await TryReadXattrsAsync(job, operation.Source!, cancellation) ?? operation.Source;
        // It may be a name of the same file already, which was updated by its other name: then nothing has to be replaced.
        if (operation.Destination is { IsDirectory: false } named && named.Inode == existing.Inode
            && await job.Destination.StatAsync(operation.Path, cancellation) is { IsDirectory: false } there
            && there.Inode == existing.Inode)
            return new Outcome(operation, OutcomeKind.Done, Written: there) { SourceRead = source, Before = operation.Destination };
        var written = await Need<ILinkingStore>(job, operation).LinkAsync(existing, operation.Path, operation.Destination, job.Run, cancellation);
        return new Outcome(operation, OutcomeKind.Done, Written: written.Entry, TrashPath: written.TrashPath) { SourceRead = source, Before = operation.Destination };
    }

    private static async ValueTask<bool> IsCopyAsync(
        TransferJob job, Entry source, Entry existing, CancellationToken cancellation)
    {
        if (existing.Kind != source.Kind || existing.Size != source.Size) return false;
        if (!source.IsFile) return existing.Target.Span.SequenceEqual(source.Target.Span);
        if (job.Destination.Facts.Fidelity.SameMtime(existing.Mtime, source.Mtime)) return true;
        // The file system of the destination may have rounded the time, which then proves nothing.
        var kind = ContentHasher.KindFor(source);
        var (ours, _) = await ContentComparer.HashAsync(job.Source!, source, kind, job.Progress, cancellation);
        return ours is not null && ours.Equals((await ContentComparer.HashAsync(job.Destination, existing, kind, job.Progress, cancellation)).Hash);
    }

    private static async ValueTask<Outcome> MetadataAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        // Creating files in a directory changed it during this run, so its entry is read again; a file must be as planned.
        var expected = operation.Kind == OperationKind.SetMetadata ? AsPlanned(job, operation.Destination!)
            : job.Destination.Facts.IsRepository ? operation.Destination ?? operation.Source!
            : await job.Destination.StatAsync(operation.Path, cancellation)
            // Only the listing has shown it.
            ?? (operation.Path == LostAndFound.AtTop ? operation.Destination : null)
            ?? throw new PreconditionFailedException(job.Destination.Facts.Name, operation.Path, "the directory no longer exists");
        if (operation.Kind == OperationKind.FinishDirectory && !expected.IsDirectory)
            throw new PreconditionFailedException(job.Destination.Facts.Name, operation.Path, "is no longer a directory");
        var (metadata, source) = (operation.Metadata!, operation.Source);
        // The copy may get less access than the source gives. The record has that of the source.
        if (source is { Xattrs: null }) source = source with { Xattrs = metadata.Xattrs?.WithMode(source.Mode) };
        // The ACL of a directory may have changed while its plan waited.
        var isStale = metadata.Xattrs is null || (job.IsPinned && operation.Kind == OperationKind.FinishDirectory);
        if (isStale && operation.Source is { IsSkippedMount: false } listed && NeedsXattrs(operation, listed) && AttributesOf(job) is { } store)
        {
            var now = await store.ReadXattrsAsync(listed, cancellation);
            // The group bits mean something else with another ACL, so both are taken from the same moment.
            var hasAcl = now.Xattrs is { HasAcl: true } || metadata.Xattrs is { HasAcl: true };
            var withheld = listed.Mode & ~metadata.Mode & Modes.O77;
            var mode = hasAcl ? now.Mode & ~withheld : metadata.Mode;
            metadata = metadata with { Xattrs = withheld == 0 ? now.Xattrs : now.Xattrs?.WithMode(mode), Mode = mode };
            source = listed with { Xattrs = now.Xattrs ?? listed.Xattrs };
        }
        if (metadata.Xattrs is null) metadata = metadata with { Parts = metadata.Parts & ~MetadataParts.Xattrs };
        var written = await SetMetadataAsync(job, operation, expected, metadata, cancellation);
        return new Outcome(operation, OutcomeKind.Done, Written: written) { SourceRead = source, Before = operation.Destination };
    }

    // Attributes that an earlier run read prove nothing to this one.
    private static Entry AsPlanned(TransferJob job, Entry destination) => job.IsPinned && destination.Xattrs is not null ? destination with { Xattrs = null } : destination;

    // To set them, or because the record does not tell whether the mode depends on an ACL.
    private static bool NeedsXattrs(Operation operation, Entry source) =>
        operation.Metadata!.Parts.HasFlag(MetadataParts.Xattrs)
        || operation.Baseline?.Source.Ctime != source.Ctime
        || (operation.Baseline.HasAcl && operation.Metadata.Parts.HasFlag(MetadataParts.Mode));

    private static async ValueTask<Outcome> AdoptAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        if (!operation.CompareContent) return new Outcome(operation, OutcomeKind.Done, Written: operation.Destination ?? operation.Source) { SourceRead = operation.Source };
        var kind = ContentHasher.KindFor(operation.Source!);
        var (ours, read) = await ContentComparer.FindHashAsync(job.Source!, operation.Source!, kind, job.Progress, cancellation);
        var (theirs, there) = await ContentComparer.HashAsync(job.Destination, operation.Destination!, ours?.Kind ?? kind, job.Progress, cancellation);
        if (ours is null || theirs is null) return new Outcome(operation, OutcomeKind.Changed, $"{operation.Path}: changed while it was read");
        if (!ours.Equals(theirs)) return new Outcome(operation, OutcomeKind.Skipped, "conflict") { SourceRead = read };
        var written = await SetMetadataAsync(job, operation, there, Metadata.Of(read, operation.Metadata!.Parts), cancellation);
        return new Outcome(operation, OutcomeKind.Done, null, written, ours) { SourceRead = read, Before = operation.Destination };
    }

    // Without a hash, neither a check nor a restore could tell the copy from a damaged or later one.
    private static async ValueTask<Outcome> WithHashAsync(TransferJob job, Outcome outcome, CancellationToken cancellation)
    {
        if (outcome is not { Kind: OutcomeKind.Done, Hash: null, Operation: { Source: { IsFile: true } source } operation }) return outcome;
        // A recorded file whose copy is ahead of its row was copied by an interrupted run.
        var needsHash = operation.Baseline?.Hash is null ? job.HashesAdopted : !operation.HasRecordedContent(source);
        if (!needsHash) return outcome;
        var (hash, read) = await ContentComparer.HashAsync(job.Source!, source, ContentHasher.KindFor(source), job.Progress, cancellation);
        return hash is not null && ContentComparer.SameContent(source, read)
            ? outcome with { Hash = hash }
            : new Outcome(operation, OutcomeKind.Changed, $"{operation.Path}: changed while it was read");
    }

    private static bool Differs(Entry entry, Metadata wanted) =>
        (wanted.Parts & (MetadataParts.Xattrs | MetadataParts.Group)) != 0
        || (wanted.Parts.HasFlag(MetadataParts.Owner) && (entry.Uid != wanted.Uid || entry.Gid != wanted.Gid))
        || (wanted.Parts.HasFlag(MetadataParts.Mode) && entry.Mode != wanted.Mode)
        || (wanted.Parts.HasFlag(MetadataParts.Mtime) && entry.Mtime != wanted.Mtime);

    private static T Need<T>(TransferJob job, Operation operation) where T : class => job.Destination.GetCapability<T>()
        ?? throw new StoreException(job.Destination.Facts.Name, operation.Path, StoreFault.Other, $"{job.Destination.Facts.Kind} stores do not support this operation ({operation.Kind})");
}
