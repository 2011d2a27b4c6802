using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>Kinds of nodes.</summary>
internal enum DriveKind : byte
{
    /// <summary>A folder.</summary>
    Folder,

    /// <summary>A file with content.</summary>
    File,

    /// <summary>A document that is exported in another format.</summary>
    Document,

    /// <summary>A symbolic link, created by Holdfast.</summary>
    Link,

    /// <summary>A shortcut.</summary>
    Shortcut,

    /// <summary>A document without an export format, such as a form, site or map.</summary>
    Unexportable,
}

/// <summary>A file, folder, document or shortcut. Has only what a listing needs: about 450 bytes with id and name.</summary>
internal sealed class DriveNode
{
    // The last bits of the number of a document.
    private const ulong DocumentBits = 0xD0C5;

    public required string Id { get; init; }

    /// <summary>Its valid file name, without an id.</summary>
    public required string Base { get; init; }

    public required DriveKind Kind { get; init; }

    /// <summary>Id of its folder.</summary>
    public string? ParentId { get; set; }

    /// <summary>Whether Holdfast wrote it, or has set its metadata. Of several files with the same name, the oldest of these keeps the name.</summary>
    public bool IsOurs { get; init; }

    /// <summary>Whether it is in no folder on the server, and only shown in this one.</summary>
    public bool HasNoFolder { get; init; }

    /// <summary>Of a folder: the shared drive that it is in; null for a user's own Drive.</summary>
    public string? Drive { get; init; }

    public long Size { get; init; }
    public long Mtime { get; set; }
    public int Mode { get; set; }
    public int Uid { get; set; }
    public int Gid { get; set; }

    /// <summary>When it was created, seconds since 1970-01-01 UTC.</summary>
    public uint Created { get; init; }

    /// <summary>Identifies the file and its content. That of a document only identifies the document: its time of modification tells whether it was changed.</summary>
    public ulong Inode { get; init; }

    /// <summary>The target of a link, the id of the target of a shortcut, or the type of a document that is not exported.</summary>
    public byte[]? Target { get; init; }

    /// <summary>Its folder; null for the root and for nodes that are not reached from it.</summary>
    public DriveNode? Parent { get; set; }

    /// <summary>The entries of this folder by name, several if they have the same name. Null if it is empty.</summary>
    public Dictionary<string, List<DriveNode>>? Children { get; set; }

    public bool IsFolder => Kind == DriveKind.Folder;

    /// <summary>Creates the node of a file.</summary>
    public static DriveNode Of(DriveFile file, DriveFormats formats, bool hasNoFolder = false)
    {
        var format = file.IsDocument ? formats.Of(file.Mime) : null;
        var kind = file.IsFolder ? DriveKind.Folder : file.Mime == DriveFile.ShortcutMime
            ? DriveKind.Shortcut : file.IsDocument ? format is null ? DriveKind.Unexportable : DriveKind.Document
            : DriveProperties.IsLink(file) ? DriveKind.Link : DriveKind.File;
        var mode = DriveProperties.ModeOf(file);
        return new DriveNode
        {
            Id = file.Id,
            Base = DriveNames.Short(DriveNames.Legal(DriveProperties.NameOf(file)) + (format is null ? "" : "." + format.Ending), file.Id),
            Kind = kind,
            ParentId = file.Parent,
            HasNoFolder = hasNoFolder,
            IsOurs = mode != 0,
            Created = (uint)Math.Clamp(file.Created.ToUnixTimeSeconds(), 0, uint.MaxValue),
            Drive = kind == DriveKind.Folder && file.DriveId is { } drive ? string.Intern(drive) : null,
            Size = kind == DriveKind.File ? file.Size ?? 0 : 0,
            Mtime = DriveProperties.TimeOf(file),
            Mode = mode == 0 ? kind == DriveKind.Folder ? Modes.O755 : kind is DriveKind.Shortcut or DriveKind.Unexportable
                ? Modes.O777 : Modes.O644 : RecordedMetadata.KeptMode(kind == DriveKind.Folder ? EntryKind.Directory : EntryKind.File, mode & Modes.O7777),
            Uid = DriveProperties.NumberOf(file, DriveProperties.Uid),
            Gid = DriveProperties.NumberOf(file, DriveProperties.Gid),
            Inode = kind switch
            {
                DriveKind.File => NumberOf($"{file.Id}|{file.Sha256 ?? file.Md5}"),
                DriveKind.Document => (NumberOf($"{file.Id}|{format!.Ending}") & ~0xFFFFUL) | DocumentBits,
                DriveKind.Link => NumberOf($"{file.Id}|{Convert.ToHexString(DriveProperties.TargetOf(file))}"),
                _ => NumberOf($"{file.Id}|{file.Target}"),
            },
            Target = kind switch
            {
                DriveKind.Link => DriveProperties.TargetOf(file),
                DriveKind.Unexportable => Encoding.UTF8.GetBytes(file.Mime[DriveFile.WorkspaceMimes.Length..]),
                _ => file.Target is { } target ? Encoding.ASCII.GetBytes(target) : null,
            },
        };
    }

    /// <summary>Whether a number is that of a document. Records of earlier versions have others, which changed with each comment.</summary>
    public static bool IsDocument(ulong inode) => (inode & 0xFFFF) == DocumentBits;

    /// <summary>Takes over metadata from the properties of another file.</summary>
    public void Dress(DriveFile noted)
    {
        if (DriveProperties.ModeOf(noted) is not (var mode and not 0)) return;
        (Mode, Uid, Gid, Mtime) = (mode & Modes.O7777, DriveProperties.NumberOf(noted, DriveProperties.Uid),
            DriveProperties.NumberOf(noted, DriveProperties.Gid), DriveProperties.TimeOf(noted));
    }

    /// <summary>Takes over the metadata of another node.</summary>
    public void Dress(DriveNode other) => (Mode, Uid, Gid, Mtime) = (other.Mode, other.Uid, other.Gid, other.Mtime);

    /// <summary>Returns the same folder without its content.</summary>
    public DriveNode Alone() => new() { Id = Id, Base = Base, Kind = Kind, ParentId = ParentId, HasNoFolder = HasNoFolder, IsOurs = IsOurs, Created = Created, Drive = Drive,
        Size = Size, Mtime = Mtime, Mode = Mode, Uid = Uid, Gid = Gid, Inode = Inode, Target = Target };

    /// <summary>Whether a listing shows both nodes in the same way.</summary>
    public bool LooksLike(DriveNode other) =>
        IsOurs == other.IsOurs && Inode == other.Inode && Mtime == other.Mtime && Size == other.Size && Kind == other.Kind && Mode == other.Mode && Uid == other.Uid && Gid == other.Gid;

    private static ulong NumberOf(string text)
    {
        Span<byte> hash = stackalloc byte[32];
        SHA256.HashData(Encoding.UTF8.GetBytes(text), hash);
        return Math.Max(1, BitConverter.ToUInt64(hash));
    }
}
