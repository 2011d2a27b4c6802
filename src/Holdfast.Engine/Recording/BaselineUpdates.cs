using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Recording;

/// <summary>What an outcome makes of the baseline.</summary>
public static class BaselineUpdates
{
    // One call can write for minutes under the time of its beginning, and a page mapped into memory changes unnoticed until it was written to disk (after 30 s by default).
    private const long Writing = 120_000_000_000;

    private const UncopiedAttributes Checked = UncopiedAttributes.AclChecked | UncopiedAttributes.ExtraChecked;

    /// <summary>The row of an unchanged entry with the attributes that were read from it.</summary>
    public static BaselineEntry WithAttributes(BaselineEntry row, Entry source)
    {
        return row with
        {
            XattrDigest = source.Xattrs!.Digest(),
            Extra = ExtraMetadata.Of(source.Xattrs, source, row.Extra),
            Uncopied = UncopiedOf(source, source.Xattrs, row)
                | (source.IsFile ? row.Uncopied & (UncopiedAttributes.Unverified | UncopiedAttributes.OfContent) : UncopiedAttributes.None),
        };
    }

    /// <summary>The changes of the baseline that follow from an outcome; of one that did not succeed only that a directory is still to be finished.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="now">When it was looked at, nanoseconds since 1970-01-01 UTC.</param>
    /// <param name="began">When its run began, seconds since 1970-01-01 UTC: by that versions are told apart.</param>
    public static IEnumerable<BaselineChange> Of(Outcome outcome, long now, long began)
    {
        var operation = outcome.Operation;
        if (outcome.Kind != OutcomeKind.Done)
        {
            // What was made or removed in the directory is recorded, so nothing else would tell the next run that its time is still to be set.
            if (operation is { Kind: OperationKind.FinishDirectory, Baseline: { } before }) yield return new BaselineChange(operation.Path, true, before.Unfinished());
            // What remains in it is not this job's, and neither is the directory any more.
            if (outcome.IsGivenUp) yield return new BaselineChange(operation.Path, true, null);
            if (outcome.Kind == OutcomeKind.Skipped && operation is { Kind: OperationKind.Vacate, Baseline: { GoneAt: 0 } left }) yield return new BaselineChange(operation.Path, left.IsDirectory, left with { GoneAt = began }) { IsGoneOnly = true };
            if (outcome.IsCopyDamaged && operation.Baseline is { } damaged) yield return new BaselineChange(operation.Path, false, damaged with { VerifiedAt = -now / 1_000_000_000 }) { IsCheckOnly = true };
            if (outcome.IsSourceDamaged && operation.Baseline is { } intact) yield return new BaselineChange(operation.Path, false, intact with { Uncopied = intact.Uncopied | UncopiedAttributes.SourceDiffers }) { IsCheckOnly = true };
            yield break;
        }
        switch (operation.Kind)
        {
            case OperationKind.Remove or OperationKind.Forget or OperationKind.RemoveDirectory:
                yield return new BaselineChange(operation.Path, operation.Baseline?.IsDirectory ?? operation.Kind == OperationKind.RemoveDirectory, null);
                break;
            case OperationKind.Check when operation is { Source: null, Baseline: { Hash: not null } kept, Destination: { } copy } && copy.Mtime != kept.Destination.Mtime:
                yield return new BaselineChange(operation.Path, false, Verified(kept, outcome, now) with { Destination = Stamp.Of(copy) }) { IsCheckOnly = true, IsRetimed = true };
                break;
            case OperationKind.Check:
                if (operation.Baseline is { } known) yield return new BaselineChange(operation.Path, false, Verified(known, outcome, now)) { IsCheckOnly = true };
                break;
            case OperationKind.Move:
                yield return new BaselineChange(operation.From!.Value, false, null);
                yield return new BaselineChange(operation.Path, false, Row(outcome, now, began));
                break;
            case OperationKind.MakeDirectory when operation.Source is not null && outcome.Written is not null:
                // Its time is set when everything in it is done. Should that never come, the next run must see that it is still to do.
                yield return new BaselineChange(operation.Path, true, Row(outcome, now, began).Unfinished());
                break;
            case OperationKind.SetMetadata when operation is { Source: null, Baseline: { } kept } && outcome.Written is { } copy:
                // A restore gives the recorded owner and mode of the source, so the copy's new limit is recorded there too.
                var closed = kept.Source with { Mode = kept.Source.Mode & (copy.Mode | ~Modes.O77) };
                // What was taken from its owner is restored as it was.
                if (operation.Metadata?.Parts.HasFlag(MetadataParts.Owner) == true) closed = kept.IsDirectory || copy.Uid == 0 ? kept.Source : closed with { Uid = copy.Uid };
                yield return new BaselineChange(
                    operation.Path, kept.IsDirectory, kept with { Source = closed, Destination = Stamp.Of(copy) });
                break;
            default:
                if (operation.Source is not null && outcome.Written is not null) yield return new BaselineChange(operation.Path, operation.Source.IsDirectory, outcome.IsDue || outcome.IsTorn ? Row(outcome, now, began).Unfinished() : Row(outcome, now, began))
                {
                    HasOtherNames = outcome.Written is { IsFile: true, Links: > 1 },
                    LinkedTo = operation.Kind == OperationKind.Link ? operation.From : null,
                };
                break;
        }
    }

    private static BaselineEntry Row(Outcome outcome, long now, long began)
    {
        var operation = outcome.Operation;
        var source = outcome.SourceRead ?? operation.Source!;
        var attributes = source.Xattrs ?? operation.Metadata?.Xattrs;
        var hash = outcome.Hash ?? (operation.HasRecordedContent(source) ? operation.Baseline!.Hash : null);
        var ofContent = hash is not null && hash.Equals(operation.Baseline?.Hash) ? operation.Baseline!.Uncopied : UncopiedAttributes.None;
        return new BaselineEntry
        {
            Path = operation.Path,
            Kind = source.Kind,
            Size = source.Size,
            Hash = hash,
            Target = source.Target,
            Headers = source.Headers,
            XattrDigest = attributes?.Digest() ?? operation.Baseline?.XattrDigest ?? default,
            Extra = ExtraMetadata.Of(attributes, source, operation.Baseline?.Extra),
            Uncopied = UncopiedOf(source, attributes, operation.Baseline) | DoubtOf(outcome) | ((source.Uncopied | ofContent) & UncopiedAttributes.OfContent)
                | (source.Uncopied & UncopiedAttributes.Torn),
            Source = Stamp.Of(source) with { Mode = attributes?.LimitMode(source.Mode) ?? operation.Baseline?.WithSafeMode(source).Mode ?? source.Mode },
            Destination = Stamp.Of(outcome.Written!),
            Btime = source.Btime,
            Links = source.IsDirectory ? 1 : source.Links,
            IsRacy = source.IsFile && MayChangeUnnoticed(operation.Source!.IsSizeUnknown ? source with { IsSizeUnknown = true } : source, now, began),
            PlacedAt = IsNewContent(outcome) ? began : operation.Baseline?.PlacedAt ?? 0,
            VerifiedAt = outcome.Hash is null ? operation.Baseline?.VerifiedAt ?? 0 : now / 1_000_000_000,
        };
    }

    private static UncopiedAttributes UncopiedOf(Entry source, Xattrs? attributes, BaselineEntry? known)
    {
        if (attributes is not null) return attributes.Uncopied | (attributes.IsAclUnknown ? 0 : Checked);
        if (known is null) return UncopiedAttributes.None;
        return known.Uncopied & ~(UncopiedAttributes.OfContent | UncopiedAttributes.Inferred | UncopiedAttributes.SourceDiffers | UncopiedAttributes.Torn) & ~(known.Source.Ctime == source.Ctime ? 0 : Checked);
    }

    // A hash from a doubtful catalog proves nothing until the source was read.
    private static UncopiedAttributes DoubtOf(Outcome outcome) =>
        outcome is { Hash: null, Operation.Baseline: { Kind: EntryKind.File, IsUnverified: true, VerifiedAt: <= 0 } }
            ? UncopiedAttributes.Unverified : UncopiedAttributes.None;

    private static bool MayChangeUnnoticed(Entry source, long now, long began)
    {
        if (source.HasNoWriters) return false;
        if (now - FileTimes.LastChange(source) is < FileTimes.Tick and > -FileTimes.Skew) return true;
        if (FileTimes.IsInCoarseTick(source, began * 1_000_000_000, now)) return true;
        // It was read after the run began. Programs that set a date have finished writing, so what is unpacked or copied with its date is not read again.
        return source.Ctime != 0 && source.Size >= FileTimes.LongWriteFrom && began * 1_000_000_000 - source.Mtime < Writing && now - source.Mtime > -FileTimes.Skew;
    }

    // A file that was only compared was not put there anew.
    private static bool IsNewContent(Outcome outcome) => outcome.Operation.Kind switch
    {
        // What others deleted in the destination is the same file when it is written again.
        OperationKind.MakeDirectory => outcome.Operation.Baseline is null,
        OperationKind.Create => outcome.Hash is null || !outcome.Hash.Equals(outcome.Operation.Baseline?.Hash),
        // Unless it was a name of that file already.
        OperationKind.Link => outcome.Before is null || outcome.Before.Inode != outcome.Written?.Inode,
        OperationKind.FinishDirectory => outcome.Operation is { Baseline: null, Destination: null },
        OperationKind.Replace => outcome.Hash is null || !outcome.Hash.Equals(outcome.Operation.Baseline?.Hash),
        _ => false,
    };

    private static BaselineEntry Verified(BaselineEntry known, Outcome outcome, long now) => known with { Hash = known.Hash ?? outcome.Hash, VerifiedAt = now / 1_000_000_000 };
}
