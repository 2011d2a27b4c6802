using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Rules for stores that record metadata beside a file, because no file system keeps it.</summary>
internal static class RecordedMetadata
{
    /// <summary>The bits of a mode that are kept. Files never get set-id bits.</summary>
    public static int KeptMode(EntryKind kind, int mode) =>
        mode & Modes.O7777 & (kind == EntryKind.Directory ? ~0 : ~Entry.SetIds);

    /// <summary>An entry after a change of its metadata.</summary>
    public static Entry Apply(Entry entry, Metadata metadata) =>
        entry with
        {
            Uid = metadata.Parts.HasFlag(MetadataParts.Owner) && metadata.Uid >= 0 ? metadata.Uid : entry.Uid,
            Gid = metadata.Parts.HasFlag(MetadataParts.Owner) && metadata.Gid >= 0 ? metadata.Gid : entry.Gid,
            Mode =
                metadata.Parts.HasFlag(MetadataParts.Mode) && entry.Kind != EntryKind.Symlink
                    ? KeptMode(entry.Kind, metadata.Mode)
                    : entry.Mode,
            Mtime = metadata.Parts.HasFlag(MetadataParts.Mtime) ? metadata.Mtime : entry.Mtime,
        };
}
