using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>Why a version, or the trash of a run, expires or stays. Of several reasons, the last one holds.</summary>
public enum RetentionReason
{
    /// <summary>Nothing is decided yet.</summary>
    None,

    /// <summary>Expired: no rule keeps it.</summary>
    NoRule,

    /// <summary>Expired: the file has enough other versions of about that time.</summary>
    Thinned,

    /// <summary>Expired: it is the beginning of a file that was still being written.</summary>
    Unfinished,

    /// <summary>Expired: the trash is older or larger than its limits allow.</summary>
    TrashLimit,

    /// <summary>Makes room: trash that is older than a day or was replaced again within an hour, and a version in its grace period.</summary>
    Dispensable,

    /// <summary>Makes room for an update of its file: the only version of a large file, which no rule asks for.</summary>
    FirstVersion,

    /// <summary>Makes room on request: a rule keeps it, or it is trash of the last day.</summary>
    Kept,

    /// <summary>Makes room on request: the records are from a catalog, and not compared with the store yet.</summary>
    Unconfirmed,

    /// <summary>Stays: it is all that is left of a deleted file, or is no file.</summary>
    LastState,

    /// <summary>Stays: it is from before a mass change that needs approval, may have lost its pin, or has inherited rules.</summary>
    Question,

    /// <summary>Stays: it is the last intact one of a file whose copy is damaged.</summary>
    BeforeDamage,

    /// <summary>Stays: it is the last one before its file was cut short.</summary>
    BeforeCollapse,

    /// <summary>Stays: it may be a database with rows that are not merged yet.</summary>
    Unmerged,

    /// <summary>Stays: it was archived, whatever jobs write to the store now.</summary>
    Archived,

    /// <summary>Stays: a pinned snapshot needs it.</summary>
    Pinned,
}

/// <summary>A version, and why it expires or stays.</summary>
public sealed record Verdict(TrashedVersion Version, RetentionReason Code)
{
    /// <summary>Bytes that deleting it frees, if they were measured and differ from its size.</summary>
    public long? Stored { get; init; }

    /// <summary>Whether it is to be deleted.</summary>
    public bool IsExpired => Code is > RetentionReason.None and <= RetentionReason.TrashLimit;

    /// <summary>Whether nothing may delete it, not even a limit of the trash.</summary>
    public bool IsProtected => Code >= RetentionReason.Question;

    /// <summary>Adds a reason.</summary>
    public Verdict With(RetentionReason reason) => reason > Code ? this with { Code = reason } : this;
}
