namespace Holdfast.Adapters.Files;

/// <summary>Names and words that mean something in every tree.</summary>
internal static class TreeNames
{
    /// <summary>Why a mount point is not entered.</summary>
    public const string OtherFileSystem = "another file system is mounted here";

    /// <summary>The store's own directory at its root.</summary>
    public static ReadOnlySpan<byte> Own => ".holdfast"u8;

    /// <summary>The directory for snapshots of a source, in its own directory.</summary>
    public static ReadOnlySpan<byte> Snapshots => "source-snapshots"u8;

    /// <summary>
    /// Whether a name in a store's own directory stays out of a backup of that store: work in progress, and the marker.
    /// Without the marker the saved directory is an ordinary one. The restored store has the copy of its marker.
    /// </summary>
    public static bool IsUnsaved(ReadOnlySpan<byte> name) =>
        name.SequenceEqual(Snapshots)
        || System.Text.Encoding.UTF8.GetString(name)
            is "marker" or "marker.new" or "lock" or "lock-remote" or "locks" or "tmp" or "swap" or "probe"
            or "partial" or "spare" or "reserve" or "room" or "restore";
}
