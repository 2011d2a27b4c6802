namespace Holdfast.Engine.Model;

/// <summary>How one side of a name stands against the baseline.</summary>
public enum SideState : byte
{
    /// <summary>Not there and never agreed on.</summary>
    Absent,

    /// <summary>Cannot be told: it lies below a directory that could not be listed.</summary>
    Unknown,

    /// <summary>There, as agreed.</summary>
    Same,

    /// <summary>There, and only its number or status-change time differs (or its stamp is racy): look closer.</summary>
    Suspect,

    /// <summary>There, with the same content and other metadata.</summary>
    Metadata,

    /// <summary>There, with other content, or another kind of thing.</summary>
    Content,

    /// <summary>There, and never agreed on.</summary>
    Added,

    /// <summary>Agreed on, and no longer there.</summary>
    Removed,
}

/// <summary>How the hard links of a file in the destination stand to those in the source.</summary>
public enum HardLinkState : byte
{
    /// <summary>All names are names of one file in the source, too; or there is only one.</summary>
    AsInSource,

    /// <summary>Other names have left the source, or are other files there. Metadata that is set under this name would change them.</summary>
    Outdated,

    /// <summary>This name is a file of its own in the source now.</summary>
    Separated,
}

/// <summary>One name for which not everything is as it was agreed on.</summary>
public sealed record Change
{
    /// <summary>The name.</summary>
    public required TreePath Path { get; init; }

    /// <summary>Whether the name stands for a directory. A file and a directory of one name are two changes.</summary>
    public required bool IsDirectory { get; init; }

    /// <summary>What was agreed on, if anything.</summary>
    public BaselineEntry? Baseline { get; init; }

    /// <summary>What the source has, if anything.</summary>
    public Entry? Source { get; init; }

    /// <summary>What the destination has, if anything.</summary>
    public Entry? Destination { get; init; }

    /// <summary>The source against the baseline.</summary>
    public required SideState SourceState { get; init; }

    /// <summary>The destination against the baseline.</summary>
    public required SideState DestinationState { get; init; }

    /// <summary>Its hard links in the destination, as far as this job made them.</summary>
    public HardLinkState HardLinks { get; init; }

    /// <summary>Whether its copy has several names, and a status time that none of their records has.</summary>
    public bool IsLinkedCopyTouched { get; init; }

    /// <summary>Whether an ACL of the destination is removed even if this job did not put it there.</summary>
    public bool ReplacesAcl { get; init; }

    /// <summary>Whether nobody expects its copy any more: the job excludes it, it is in the trash, or its loss was acknowledged.</summary>
    public bool IsWrittenOff { get; init; }

    /// <summary>Whether the copy differs from the record only because it has lost its end: that is damage, no edit.</summary>
    public bool IsCopyCutShort { get; init; }

    /// <summary>Whether it is recorded, and the filters exclude it now, so that neither store lists it.</summary>
    public bool IsExcluded { get; init; }

    /// <summary>Whether the source's content was read for this comparison: then its state is no guess by size and date.</summary>
    public bool IsSourceRead { get; init; }

    /// <summary>The same of the destination.</summary>
    public bool IsDestinationRead { get; init; }
}
