namespace Holdfast.Engine.Model;

/// <summary>What an entry of a source had that copies may lack.</summary>
[Flags]
public enum UncopiedAttributes
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>A POSIX ACL beyond the mode bits, or a directory's default ACL. The recorded mode is then safe without it.</summary>
    AccessList = 1,

    /// <summary>Capabilities that a program gets when it is started.</summary>
    Capabilities = 2,

    /// <summary>
    /// In records: the source was examined for ACLs. Earlier versions did not always look, and recorded the mask as the
    /// group's access.
    /// </summary>
    AclChecked = 4,

    /// <summary>In records: <see cref="BaselineEntry.Extra"/> is complete. Earlier versions did not record it.</summary>
    ExtraChecked = 8,

    /// <summary>
    /// In records: it grants privileges, comes from a catalog that others can have written, and was not compared with
    /// the source since.
    /// </summary>
    Unverified = 16,

    /// <summary>In records without a status time: the owner and mode are those of the source.</summary>
    OwnerListed = 32,

    /// <summary>In records: the file was a damaged database when it was saved.</summary>
    Malformed = 64,

    /// <summary>In records: the run that saved it was lost with its state, so its metadata was taken from its copy.</summary>
    Inferred = 128,

    /// <summary>In records: a check has read other content in the source, although nothing has written to it.</summary>
    SourceDiffers = 256,

    /// <summary>
    /// In records: the file kept changing while it was read, so its content is a mixture of several moments.
    /// With <see cref="HadLog"/>: its log was not beside it, so its content lacks the last commits.
    /// </summary>
    Torn = 512,

    /// <summary>In records: the file was a database in WAL mode and in use, and its content includes the log.</summary>
    HadLog = 1024,

    /// <summary>What is known of a content, and stays with it when only the metadata changes.</summary>
    OfContent = Malformed | HadLog,

    /// <summary>What describes a record, not its entry.</summary>
    OfRecord = AclChecked | ExtraChecked | Unverified | OwnerListed | OfContent | Inferred | SourceDiffers | Torn,
}
