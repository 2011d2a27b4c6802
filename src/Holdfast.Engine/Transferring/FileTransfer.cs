using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>A staged write of a batch, with its source.</summary>
/// <param name="Operation">The operation it belongs to.</param>
/// <param name="Write">The write.</param>
/// <param name="SourceRead">The source as it was opened.</param>
/// <param name="HasGrown">Whether the source has grown or changed since, or is about to; the next run copies it again.</param>
internal sealed record StagedOperation(Operation Operation, IStagedWrite Write, Entry SourceRead, bool HasGrown = false)
{
    /// <summary>Its outcome once it has its final name.</summary>
    public Outcome Outcome(Entry written, ContentHash? hash, TreePath? trash) =>
        new(Operation, OutcomeKind.Done, null, written, hash, trash) { SourceRead = SourceRead, Before = Operation.Destination, IsDue = HasGrown };
}

/// <summary>Copies a file or symbolic link to a temporary name.</summary>
internal sealed class FileTransfer(TransferJob job)
{
    private const int Attempts = 3;
    private const int LongestPause = 3600;

    // The seconds for which a whole copy is worth more than a newer one that is torn. Less than between two nightly runs.
    private const int WholeCopyLife = 12 * 3600;

    // Formats that are checked consist of pages. That saves reading the copies of most emptied logs.
    private const int SmallestPage = 512;
    private readonly IStore _source = job.Source!;
    private readonly IFormatCheckingStore? _formats = job.Source!.GetCapability<IFormatCheckingStore>();

    /// <summary>Stages the content of an operation, or returns its outcome if there is nothing to write.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="directory">The new directory it is written into; null if its directory has its name.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<(StagedOperation? Staged, Outcome? Outcome)> StageAsync(Operation operation, IStagedDirectory? directory, CancellationToken cancellation)
    {
        try { return await StageContentAsync(operation, directory, cancellation); }
        // A database in use is checked while it is read. A damaged one is better than none.
        // A server's databases are checked on this machine, after the download; another node checks its own.
        catch (StoreException e) when (e.IsMalformed && (!ReplacesIntact(operation) || MayBeInUse(operation, e)) && (_formats is null || !_source.Facts.IsRemote))
        {
            return await StageContentAsync(operation with { Source = operation.Source! with { IsUncheckedDatabase = true } }, directory, cancellation);
        }
    }

    private static bool ReplacesIntact(Operation operation) => operation is { Kind: OperationKind.Replace, Baseline: { IsDamaged: false, IsMalformed: false } };

    // An application can go on writing to a damaged database for months. One that has shrunk may have lost more than it has gained.
    private bool MayBeInUse(Operation operation, StoreException damage) =>
        job.KeepsLastIntact && !damage.IsUnusable && (operation.Source!.IsSizeUnknown || operation.Source.Size >= operation.Baseline!.Size);

    private async ValueTask<(StagedOperation? Staged, Outcome? Outcome)> StageContentAsync(Operation operation, IStagedDirectory? directory, CancellationToken cancellation)
    {
        var source = operation.Source!;
        if (!source.IsFile) return (await StageLinkAsync(operation, source, directory, cancellation), null);
        if (source.IsGenerated) return await StageGeneratedAsync(operation, directory, cancellation);
        var known = HashToMeet(operation);
        var (same, compared) = operation.CompareContent && known is null ? await CompareAsync(operation, cancellation) : default;
        if (same is not null) return (null, same);
        for (var attempt = 1; ; attempt++)
        {
            await using var reader = compared ?? await _source.OpenReadAsync(source, cancellation);
            compared = null;
            if (job.IsPinned && !ContentComparer.SameContent(source, reader.Entry))
                return (null, new Outcome(operation, OutcomeKind.Changed, $"{_source.Facts.Name}: {operation.Path}: changed in the source since the plan was made"));
            var isShorter = operation is { Kind: OperationKind.Replace, Baseline: { IsUnfinished: false, IsDamaged: false } whole } && reader.Entry.Size < whole.Size;
            var isUnfinished = (isShorter || reader.Entry.Size >= FileTimes.LongWriteFrom) && await IsUnfinishedDumpAsync(reader.Entry, cancellation);
            // The beginning of a dump must not take the place of a whole one.
            if (isShorter && isUnfinished) return (null, new Outcome(operation, OutcomeKind.Changed, $"{_source.Facts.Name}: {operation.Path}: is still being written") { IsDue = true });
            var isMalformed = _formats is null ? source.IsUncheckedDatabase : await IsMalformedAsync(_formats, operation, reader.Entry, cancellation);
            if (await TryStageAsync(operation, reader, directory, (attempt == Attempts && TakesTorn(operation, reader.Entry)) || IsSystemJournal(reader.Entry), cancellation) is { } staged)
            {
                if (IsSourceDamaged(operation, staged))
                {
                    await staged.Write.DisposeAsync();
                    return (null, operation.Baseline!.IsDamaged
                        ? new Outcome(operation, OutcomeKind.Failed, $"{operation.Path}: the copy is damaged, and so is the source: neither has the recorded content") { Advice = "restore it from another copy or an earlier version; 'holdfast versions' lists them" }
                        : new Outcome(operation, OutcomeKind.Failed, $"{operation.Path}: a check found it damaged in the source, so its intact copy stays") { Advice = ContentCheck.SourceAdvice });
                }
                if (isMalformed) staged = staged with { SourceRead = staged.SourceRead with { Uncopied = staged.SourceRead.Uncopied | UncopiedAttributes.Malformed } };
                if (isUnfinished) staged = staged with { HasGrown = true };
                if (known is null || staged.HasGrown || !known.Equals(staged.Write.Hash)) return (staged, null);
                await staged.Write.DisposeAsync();
                return (null, await KeepAsync(operation, staged.SourceRead, known, cancellation));
            }
            if (attempt == Attempts)
            {
                var message = $"{_source.Facts.Name}: {operation.Path}: kept changing while it was read ({Attempts} attempts)";
                return (null, new Outcome(operation, OutcomeKind.Failed, message) { Advice = Finding.BusyAdvice });
            }
        }
    }

    // The image of a running machine is never quiet. Databases have their own ways to give one state.
    private bool TakesTorn(Operation operation, Entry file) =>
        job.KeepsVersions && !file.IsSizeUnknown
        && (operation is not { Kind: OperationKind.Replace, Baseline: { IsDamaged: false, IsTorn: false } whole }
            || (file.Size >= whole.Size && job.Time.GetUtcNow().ToUnixTimeSeconds() - whole.PlacedAt > WholeCopyLife));

    // systemd's journal gets a line for each thing that a run logs, and its readers expect a writer at work.
    private bool IsSystemJournal(Entry file) =>
        job.KeepsVersions && file is { IsSizeUnknown: false, Path: { Depth: > 2 } path } && path.Name.EndsWith(".journal"u8) && path.Parent.Parent.Name.SequenceEqual("journal"u8);

    // Its writer may just have paused.
    private async ValueTask<bool> IsUnfinishedDumpAsync(Entry file, CancellationToken cancellation) =>
        !file.HasNoWriters && file.Mtime / 1_000_000_000 > job.Time.GetUtcNow().ToUnixTimeSeconds() - LongestPause && DumpFiles.Has(file.Path)
        && _source.GetCapability<IMetadataStore>() is { } files && await files.HasWritersAsync(file.Path, cancellation);

    /// <exception cref="StoreException">It would replace an intact copy, and is damaged or cannot be checked.</exception>
    private async ValueTask<bool> IsMalformedAsync(IFormatCheckingStore formats, Operation operation, Entry file, CancellationToken cancellation)
    {
        // The log of a database that is refused would damage the copy that stays.
        if (formats.OwnerOf(file.Path) is { } path
            && await _source.StatAsync(path, cancellation) is { IsFile: true, IsSizeUnknown: false } owner
            && await job.Destination.StatAsync(path, cancellation) is { } kept)
            await formats.CheckFormatAsync(owner, length => ReadCopyAsync(kept, kept.Size, length, cancellation), cancellation);
        if (operation.Source!.IsUncheckedDatabase) return true;
        var replacesIntact = ReplacesIntact(operation);
        if (!replacesIntact && !file.IsUncheckedDatabase) return false;
        try
        {
            await formats.CheckFormatAsync(file, length => ReadCopyAsync(operation.Destination, operation.Baseline?.Size ?? 0, length, cancellation), cancellation);
            return false;
        }
        // A damaged or unchecked file is better than none.
        catch (StoreException e) when (!replacesIntact && e.Fault != StoreFault.Unavailable) { return e.IsMalformed; }
    }

    private async ValueTask<byte[]> ReadCopyAsync(Entry? copy, long size, int length, CancellationToken cancellation)
    {
        if (copy is not { IsFile: true } || size % SmallestPage != 0) return [];
        try
        {
            await using var reader = await job.Destination.OpenReadAsync(copy, cancellation);
            return await reader.ReadStartAsync(length, cancellation);
        }
        // A copy in cold storage, or a damaged one, must not keep the file from being saved.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return []; }
    }

    /// <summary>Stages content that can be read only once. Its size, and whether it is new, are known at its end.</summary>
    private async ValueTask<(StagedOperation?, Outcome?)> StageGeneratedAsync(
        Operation operation, IStagedDirectory? directory, CancellationToken cancellation)
    {
        var known = operation is { Destination: not null, Baseline: { IsDamaged: false } row } && !IsForeign(operation)
            ? row.Hash : null;
        await using var reader = await _source.OpenReadAsync(operation.Source!, cancellation);
        var isStaged = job.Destination.GetCapability<IStagingStore>() is not null;
        await using var content = new GeneratedContent(reader, isStaged ? null : known);
        var wanted = reader.Entry with { IsSizeUnknown = false, IsGenerated = false };
        try
        {
            var write = await StageAsync(operation, wanted, content, directory, cancellation);
            if (known is null || !known.Equals(write.Hash)) return (new(operation, write, content.Read), null);
            await write.DisposeAsync();
        }
        catch (IOException) when (content.IsKnown) { /* the write was abandoned on purpose */ }
        // With its recorded time it is no new state either.
        var same = content.Read with { Mtime = operation.Baseline!.Source.Mtime };
        var kept = new Outcome(operation, OutcomeKind.Done, null, operation.Destination, known);
        return (null, kept with { SourceRead = same, Before = operation.Destination, HadContent = true });
    }

    /// <summary>
    /// The recorded hash, where content is compared with it while it is copied: a file of another machine is not to be read twice. Null when it is compared
    /// before, or not at all.
    /// </summary>
    private ContentHash? HashToMeet(Operation operation) =>
        operation is { CompareContent: true, Baseline.Hash: { } recorded, Destination: not null } && !IsForeign(operation) && job.Fingerprint is null
        && recorded.Kind == ContentHasher.KindFor(operation.Source!)
        && _source.Facts.IsRemote && !job.Destination.Facts.IsRemote && job.Destination.GetCapability<IStagingStore>() is not null
            ? recorded : null;

    // A source that was not written since, and has other content all the same, is no better than the copy.
    private static bool IsSourceDamaged(Operation operation, StagedOperation staged) =>
        operation.Baseline is { Hash: { } recorded } row && (row.IsDamaged || row.Uncopied.HasFlag(UncopiedAttributes.SourceDiffers)) && staged.Write.Hash is { } read && read.Kind == recorded.Kind && !read.Equals(recorded)
        && row.Size == staged.SourceRead.Size && row.Source.Mtime == staged.SourceRead.Mtime;

    // Some sources detect by themselves that the open file was replaced.
    private async ValueTask<StagedOperation?> TryStageAsync(Operation operation, IContentReader reader, IStagedDirectory? directory, bool takesTorn, CancellationToken cancellation)
    {
        try
        {
            // A torn copy must be read exactly once, or it would not have its hash.
            return takesTorn || job.Destination.GetCapability<IStagingStore>() is null
                ? await WriteFileAsync(operation, reader, directory, takesTorn, cancellation)
                : await StageFileAsync(operation, reader, directory, cancellation);
        }
        catch (PreconditionFailedException e) when (e.Store == _source.Facts.Name) { return null; }
    }

    /// <summary>Stages content; null if it changed while it was read.</summary>
    private async ValueTask<StagedOperation?> StageFileAsync(Operation operation, IContentReader reader, IStagedDirectory? directory, CancellationToken cancellation)
    {
        var staged = await StageAsync(operation, reader.Entry, new PrefixReader(reader), directory, cancellation);
        var change = ReadingChange.Other;
        try { change = await ContentComparer.ChangeAsync(_source, reader, staged.Hash ?? ContentHash.Empty, job.Progress, cancellation); }
        finally
        {
            if (change == ReadingChange.Other) await staged.DisposeAsync();
        }
        return change == ReadingChange.Other ? null : new StagedOperation(operation, staged, reader.Entry, change == ReadingChange.Growth);
    }

    // Without staging, a change must be detected before the end of the content is written.
    private async ValueTask<StagedOperation?> WriteFileAsync(Operation operation, IContentReader reader, IStagedDirectory? directory, bool takesTorn, CancellationToken cancellation)
    {
        await using var content = new ChangeDetectingReader(_source, reader, job.Progress, takesTorn);
        try
        {
            var write = await StageAsync(operation, reader.Entry, content, directory, cancellation);
            var read = content.Change == ReadingChange.Other && !IsSystemJournal(reader.Entry) ? reader.Entry with { Uncopied = reader.Entry.Uncopied | UncopiedAttributes.Torn } : reader.Entry;
            return new StagedOperation(operation, write, read, content.Change != ReadingChange.None);
        }
        catch (IOException) when (content.IsRefused) { return null; }
    }

    private async ValueTask<StagedOperation> StageLinkAsync(Operation operation, Entry source, IStagedDirectory? directory, CancellationToken cancellation)
    {
        var entry = job.Source!.GetCapability<IMetadataStore>() is { } attributes && job.Source!.Facts.Fidelity.Xattrs ? await attributes.ReadXattrsAsync(source, cancellation) : source;
        return new StagedOperation(operation, await StageAsync(operation, entry, null, directory, cancellation), source with { Xattrs = entry.Xattrs });
    }

    private ValueTask<IStagedWrite> StageAsync(Operation operation, Entry source, IContentReader? content, IStagedDirectory? directory, CancellationToken cancellation)
    {
        var request = new WriteRequest
        {
            Wanted = source.ForStore(job.Destination.Facts.Fidelity),
            Content = content is null ? null : new CountingReader(content, job.Progress),
            Replaces = operation.Kind == OperationKind.Replace ? operation.Destination : null,
            IsReplacedDamaged = operation is { Baseline.IsDamaged: true } or { Kind: OperationKind.Create, Baseline.Kind: EntryKind.File },
            TrashRun = job.Run,
        };
        if (directory is not null) return directory.StageAsync(request, cancellation);
        return job.Destination.GetCapability<IStagingStore>() is { } staging
            ? staging.StageAsync(request, cancellation)
            : DirectWrite.StageAsync(job.Destination, request, cancellation);
    }

    /// <summary>Sets only the metadata if the content is equal. If it is different and need not be fetched again to copy it, its reader is returned.</summary>
    private async ValueTask<(Outcome? Same, IRewindableReader? Compared)> CompareAsync(Operation operation, CancellationToken cancellation)
    {
        using var fingerprint = job.Fingerprint?.Invoke();
        if (fingerprint is null && operation is { Baseline: null, Destination: { } there } && await ContentComparer.FindRecordedAsync(_source, operation.Source!, cancellation) is { } known)
        {
            // The source is not even opened: a server would begin to send the content.
            var (found, _) = await ContentComparer.HashAsync(job.Destination, there, known.Kind, job.Progress, cancellation);
            return (known.Equals(found) ? await KeepAsync(operation, operation.Source!, known, cancellation) : null, null);
        }
        var reader = await _source.OpenReadAsync(operation.Source!, cancellation);
        IRewindableReader? compared = null;
        try
        {
            if (await CompareAsync(operation, reader, fingerprint, cancellation) is { } same) return (same, null);
            compared = reader as IRewindableReader;
            compared?.Rewind();
            return (null, compared);
        }
        // It changed while it was read, so it is copied.
        catch (PreconditionFailedException e) when (e.Store == _source.Facts.Name) { return default; }
        finally
        {
            if (compared is null) await reader.DisposeAsync();
        }
    }

    private async ValueTask<Outcome?> CompareAsync(Operation operation, IContentReader reader, IContentFingerprint? fingerprint, CancellationToken cancellation)
    {
        var kind = operation.Baseline?.Hash?.Kind ?? ContentHasher.KindFor(operation.Source!);
        var (hash, read) = await ContentComparer.HashAsync(fingerprint is null ? reader : new ObservedReader(reader, fingerprint.Append), kind, job.Progress, cancellation);
        if (hash is null) return null;
        if (operation.Baseline?.Hash is { } recorded && operation.Destination is not null && !IsForeign(operation))
            return hash.Equals(recorded) ? await KeepAsync(operation, read, hash, cancellation) : null;
        var copy = operation.Destination!;
        var hasChecksum = fingerprint?.IsOf(copy) == true;
        try
        {
            var isSame = hasChecksum || hash.Equals((await ContentComparer.HashAsync(job.Destination, copy, kind, job.Progress, cancellation)).Hash);
            return isSame ? await KeepAsync(operation, read, hash, cancellation) : null;
        }
        // A file in an archive can be neither read nor changed. It keeps its own metadata.
        catch (StoreException e) when (e.IsCold && (hasChecksum || (operation.Baseline is null && job.Destination.Facts.Fidelity.SameMtime(copy.Mtime, read.Mtime))))
        {
            return new Outcome(operation, OutcomeKind.Done, null, copy, hash) { SourceRead = read, Before = copy, HadContent = true };
        }
        // An encrypted or compressed copy shows its damage by an error.
        catch (StoreException e) when (e.IsDamage && operation.Kind == OperationKind.Replace) { return null; }
    }

    /// <summary>Leaves the content as it is, and sets the metadata.</summary>
    private async ValueTask<Outcome> KeepAsync(Operation operation, Entry read, ContentHash hash, CancellationToken cancellation)
    {
        var written = await DirectOperations.SetMetadataAsync(job, operation, operation.Destination!, Metadata.Of(read, operation.Metadata!.Parts), cancellation);
        return new Outcome(operation, OutcomeKind.Done, null, written, hash) { SourceRead = read, Before = operation.Destination, HadContent = true };
    }

    private static bool IsForeign(Operation operation) =>
        operation.Baseline is not { } b || b.Destination.Inode != operation.Destination!.Inode || b.Destination.Mtime != operation.Destination.Mtime || b.Size != operation.Destination.Size;
}
