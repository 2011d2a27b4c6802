using System.Globalization;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Reads a file in both stores and compares it with the record, or if there is none, with each other. Of a file that has left the source, the copy alone is read.</summary>
internal static class ContentCheck
{
    /// <summary>What to do about a source whose content has changed without its times.</summary>
    public const string SourceAdvice = "repair it with 'holdfast restore FILE --force'; if its content is right, touch it";

    // No store sends a file of this size in several parts.
    private const long SmallestPart = 64 << 10;

    private const string SourceDiffers = "source: content differs from the record";

    /// <summary>Returns a successful outcome if the content is equal, otherwise a failure that names the store with different content.</summary>
    public static async ValueTask<Outcome> ApplyAsync(TransferJob job, Operation operation, CancellationToken cancellation)
    {
        if (operation.Destination is null)
        {
            var loss = $"{job.Destination.Facts.Name}: {operation.Path}: {operation.Reason}";
            return new Outcome(operation, OutcomeKind.Failed, loss) { IsCopyDamaged = true, IsToldAbove = true };
        }
        var recorded = operation.Baseline?.Hash;
        var kind = recorded?.Kind ?? ContentHasher.KindFor(operation.Source!);
        ContentHash? source;
        try { source = operation.Source is null ? recorded : await ReadSourceAsync(job, operation, kind, recorded, cancellation); }
        // A database whose application lets no reader in is being changed. Its copy is still compared with the record.
        catch (StoreException e) when (e.Fault == StoreFault.Transient && recorded is not null && !job.Source!.Facts.IsRemote) { source = null; }
        var isSourceChanged = source is null;
        source ??= recorded;
        var parts = recorded is not null && operation.Destination.Size > SmallestPart && job.PartsOf is { } partsOf ? await partsOf(recorded, cancellation) : null;
        ContentHash? destination;
        // A repository is read pack by pack afterwards.
        var known = job.Destination.Facts.IsRepository ? recorded : null;
        try { destination = known ?? await ReadAsync(job, operation.Destination, kind, parts?.Size ?? 0, cancellation); }
        // Damage to a compressed or encrypted copy, or to one that is stored as changes, is an error when it is read.
        catch (StoreException e) when (e.Fault == StoreFault.Other && source is not null && source.Equals(recorded))
        {
            return new Outcome(operation, OutcomeKind.Failed, e.Message) { Advice = e.Advice, IsCopyDamaged = true };
        }
        if (isSourceChanged && destination?.Equals(recorded) == true) return new Outcome(operation, OutcomeKind.Skipped, SourceDiffers);
        if (source is null || destination is null)
            return new Outcome(operation, OutcomeKind.Changed, $"{operation.Path}: changed while it was read");
        if (source.Equals(destination) && (recorded is null || recorded.Equals(source))) return new Outcome(operation, OutcomeKind.Done, Hash: source);
        // Not every server refuses to open a file that a run beside the check has replaced.
        if (!destination.Equals(recorded) && await job.Destination.StatAsync(operation.Path, cancellation) is var now && !IsStill(now, operation.Destination))
            return new Outcome(operation, OutcomeKind.Changed, $"{operation.Path}: changed while it was read");
        var (sourceName, destinationName) = (job.Source!.Facts.Name, job.Destination.Facts.Name);
        if (destination.Equals(recorded) && operation.Source!.Size > operation.Baseline!.Size)
            return new Outcome(operation, OutcomeKind.Skipped, SourceDiffers);
        var message = recorded is null ? $"{sourceName} and {destinationName} have different content with the same size and time"
            : recorded.Equals(source) ? $"{destinationName}: content differs from what was written (recorded {recorded}, read {destination}{Where(parts, destination)})"
            : recorded.Equals(destination) ? $"{sourceName}: content changed, but size and time did not (recorded {recorded}, read {source})"
            : $"both {sourceName} and {destinationName} differ from the recorded content ({recorded})";
        var failure = new Outcome(operation, OutcomeKind.Failed, message) { IsCopyDamaged = source.Equals(recorded) };
        return destination.Equals(recorded) ? failure with { IsSourceDamaged = true, Advice = SourceAdvice } : failure;
    }

    /// <summary>Excuses a copy that changed during its check if its file has changed too: a run beside the check has replaced it.</summary>
    public static async ValueTask<Outcome> ExplainAsync(TransferJob job, Outcome outcome, CancellationToken cancellation) =>
        outcome is { Kind: OutcomeKind.Changed, Operation: { Kind: OperationKind.Check, Baseline: { } row } operation }
        && job.Source is not null && await job.Source.LookAsync(operation.Path, cancellation) is { } now && !IsStill(now, row.AsSeen(row.Source))
            ? new Outcome(operation, OutcomeKind.Skipped, SourceDiffers)
            : outcome;

    /// <summary>
    /// Hashes the recorded length of the source; null if it was changed since it was listed. Appended data does not matter if the
    /// rest is as recorded.
    /// </summary>
    private static async ValueTask<ContentHash?> ReadSourceAsync(TransferJob job, Operation operation, HashKind kind, ContentHash? recorded, CancellationToken cancellation)
    {
        var expected = operation.Source!;
        await using var reader = await job.Source!.OpenReadAsync(expected, cancellation);
        var content = recorded is null || expected.IsSizeUnknown ? new PrefixReader(reader) : new PrefixReader(reader, operation.Baseline!.Size);
        var hash = await ContentComparer.HashAllAsync(content, kind, job.Progress, cancellation);
        if (hash.Equals(recorded)) return hash;
        return ContentComparer.SameContent(expected, reader.Entry) && ContentComparer.IsUntouched(reader.Entry, await reader.StatAsync(cancellation)) ? hash : null;
    }

    private static bool IsStill(Entry? now, Entry listed) => now is not null && (now.Size, now.Mtime) == (listed.Size, listed.Mtime);

    private static string Where(PartHashes? recorded, ContentHash read) => recorded?.FirstDifference(read.Parts) is { } part
        ? string.Create(CultureInfo.InvariantCulture, $"; first difference in bytes {part.From} to {part.To}") : "";

    private static async ValueTask<ContentHash?> ReadAsync(TransferJob job, Entry expected, HashKind kind, long partSize, CancellationToken cancellation)
    {
        await using var reader = await job.Destination.OpenReadbackAsync(expected, cancellation);
        return (await ContentComparer.HashAsync(reader, kind, job.Progress, cancellation, partSize)).Hash;
    }
}
