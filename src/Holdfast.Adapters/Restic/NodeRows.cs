using System.Text;
using System.Text.Json;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Translates between rows of the record and nodes of trees. What a node has no field for is in its link target, which
/// restic keeps but only looks at in symbolic links.
/// </summary>
internal static class NodeRows
{
    // Three lines follow: further metadata as JSON; the hash of a file with several blobs, and its flaws; and headers.
    private const string Mark = "holdfast 1\n";
    private const int MaxName = 255;
    private const string Malformed = "malformed";
    private const string Torn = "torn";
    private const string Unfinished = "unfinished";
    private const string HadLog = "had-log";
    private static readonly byte[] EmptyLog = Encoding.UTF8.GetBytes($"{Mark}\n empty-log\n");

    /// <summary>A directory of which only the name is known.</summary>
    public static Node Directory(ReadOnlySpan<byte> name) =>
        new()
        {
            Name = name.ToArray(),
            Type = NodeTypes.Directory,
            Mode = Modes.O700,
        };

    /// <summary>The node of a row; null for what cannot be restored.</summary>
    /// <param name="row">The row.</param>
    /// <param name="content">The blobs of a file.</param>
    /// <param name="names">The names of users and groups.</param>
    public static Node? ToNode(BaselineEntry row, IReadOnlyList<ObjectId> content, RecordedSource? names)
    {
        var entry = row.AsSaved();
        var special = SpecialFile.Of(entry);
        if (TypeOf(row.Kind, special) is not { } type)
            return null;
        var usualMode = row.IsDirectory ? Modes.O755 : Modes.O644;
        return new Node
        {
            Name = row.Path.Name.ToArray(),
            Type = type,
            Mode = entry.Mode == 0 && !row.KnowsOwner ? usualMode : entry.Mode,
            Mtime = entry.Mtime,
            Ctime = entry.Ctime,
            Uid = (uint)entry.Uid,
            Gid = (uint)entry.Gid,
            User = NameOf(names, new AccountId(false, entry.Uid)),
            Group = NameOf(names, new AccountId(true, entry.Gid)),
            Inode = entry.Inode,
            // Inodes are unique only in one file system, and the names of one can be recorded at different times.
            DeviceId = row.Links > 1 ? (ulong)entry.Mtime ^ row.Destination.Inode : 0,
            Size = entry.IsFile ? row.Size : 0,
            Links = row.IsDirectory ? 0 : row.Links,
            Target = row.Kind == EntryKind.Symlink ? row.Target.ToArray() : WriteFurther(row, content.Count),
            Attributes = entry.Xattrs is { IsEmpty: false } attributes ? [.. attributes.All] : [],
            Device = special is { } device ? NumberOf(device) : 0,
            Content = content,
        };
    }

    /// <summary>The row of a node; null for what cannot be restored.</summary>
    /// <param name="path">Its path.</param>
    /// <param name="node">The node.</param>
    /// <param name="key">The key of a file's content.</param>
    public static BaselineEntry? ToRow(TreePath path, Node node, ContentKey key)
    {
        if (KindOf(node) is not var (kind, target))
            return null;
        var (extra, hash, flaws, headers) = kind == EntryKind.Symlink ? (null, null, [], "") : ReadFurther(node.Target);
        var flags = extra?.Xattrs.Flags ?? FileFlags.None;
        var attributes =
            node.Attributes.Count == 0 && flags == FileFlags.None
                ? Xattrs.None
                : Xattrs.Of(node.Attributes, flags: flags);
        extra = attributes.IsEmpty ? extra : (extra ?? new ExtraMetadata()) with { Xattrs = attributes };
        var source = new Stamp(
            node.Inode,
            node.Mtime,
            node.Ctime,
            attributes.LimitMode(node.Mode),
            (int)node.Uid,
            (int)node.Gid
        );
        var row = new BaselineEntry
        {
            Path = path,
            Kind = kind,
            Size = kind == EntryKind.File ? node.Size : 0,
            Hash = kind == EntryKind.File ? hash ?? Contents.HashOf(node.Content) : null,
            Target = target,
            Headers = headers,
            XattrDigest = attributes.Digest(),
            Extra = extra,
            Uncopied =
                attributes.Uncopied
                | UncopiedAttributes.AclChecked
                | UncopiedAttributes.ExtraChecked
                | (flaws.Contains(Malformed) ? UncopiedAttributes.Malformed : 0)
                | (flaws.Contains(Torn) ? UncopiedAttributes.Torn : 0)
                | (flaws.Contains(HadLog) ? UncopiedAttributes.HadLog : 0),
            Source = source,
            Destination = source with { Inode = key.Inode, Ctime = key.Ctime },
            Links = node.IsDirectory ? 1 : (int)Math.Clamp(node.Links, 1, int.MaxValue),
        };
        return flaws.Contains(Unfinished) ? row.Unfinished() : row;
    }

    /// <summary>Whether what Holdfast has added to a node can be parsed.</summary>
    public static bool IsReadable(Node node)
    {
        try
        {
            if (node is { Target.Length: > 0, Type: not NodeTypes.Symlink })
                ReadFurther(node.Target);
            return true;
        }
        catch (DamageException)
        {
            return false;
        }
    }

    /// <summary>The metadata of a node; null for what cannot be restored.</summary>
    public static Entry? ToEntry(Node node) => ToRow(TreePath.Root, node, default)?.AsSaved();

    /// <summary>
    /// An empty log for a database that had one; otherwise null. When restic restores the database in place, this
    /// overwrites the later log there, which SQLite would apply to it.
    /// </summary>
    public static Node? EmptyLogOf(Node node) =>
        node is { Type: NodeTypes.File, Target.Length: > 0 }
        && node.Name.Length + DatabaseFiles.Log.Length <= MaxName
        && node.Target.AsSpan().IndexOf("had-log"u8) >= 0
        && ToRow(TreePath.Root, node, default)!.HadLog
            ? new Node
            {
                Name = [.. node.Name, .. DatabaseFiles.Log],
                Type = NodeTypes.File,
                Mode = node.Mode & Modes.O777,
                Mtime = node.Mtime,
                Ctime = node.Ctime,
                Uid = node.Uid,
                Gid = node.Gid,
                User = node.User,
                Group = node.Group,
                Links = 1,
                Attributes = node.Attributes,
                Target = EmptyLog,
            }
            : null;

    /// <summary>Whether it is such a log, which is no entry of the source.</summary>
    public static bool IsEmptyLog(Node node) => node.Type == NodeTypes.File && node.Target.SequenceEqual(EmptyLog);

    private static string? TypeOf(EntryKind kind, SpecialFile? special) =>
        (kind, special?.Type) switch
        {
            (EntryKind.File, _) => NodeTypes.File,
            (EntryKind.Directory, _) => NodeTypes.Directory,
            (EntryKind.Symlink, _) => NodeTypes.Symlink,
            (_, 'p') => NodeTypes.Fifo,
            (_, 'c') => NodeTypes.CharacterDevice,
            (_, 'b') => NodeTypes.BlockDevice,
            _ => null,
        };

    private static (EntryKind Kind, byte[] Target)? KindOf(Node node) =>
        node.Type switch
        {
            NodeTypes.File => (EntryKind.File, []),
            NodeTypes.Directory => (EntryKind.Directory, []),
            NodeTypes.Symlink when node.Target.Length > 0 => (EntryKind.Symlink, node.Target),
            NodeTypes.Fifo => (EntryKind.Special, SpecialFile.Fifo.ToTarget()),
            NodeTypes.CharacterDevice => (EntryKind.Special, DeviceOf('c', node.Device).ToTarget()),
            NodeTypes.BlockDevice => (EntryKind.Special, DeviceOf('b', node.Device).ToTarget()),
            _ => null,
        };

    private static ulong NumberOf(SpecialFile device) =>
        ((device.Major & 0xfffff000UL) << 32)
        | ((device.Major & 0xfffUL) << 8)
        | ((device.Minor & 0xffffff00UL) << 12)
        | (device.Minor & 0xffUL);

    private static SpecialFile DeviceOf(char type, ulong number) =>
        new(
            type,
            (uint)(((number >> 32) & 0xfffff000) | ((number >> 8) & 0xfff)),
            (uint)(((number >> 12) & 0xffffff00) | (number & 0xff))
        );

    private static byte[] WriteFurther(BaselineEntry row, int blobs)
    {
        var extra = row.Extra is { } all ? all with { Xattrs = Xattrs.Of([], flags: all.Xattrs.Flags) } : null;
        extra = extra is { Xattrs.IsEmpty: true, Allocated: null, Names: null, Selection: null } ? null : extra;
        var content = string.Join(' ', FlawsOf(row).Prepend($"{(blobs > 1 ? row.Hash : null)}"));
        return extra is null && content.Length == 0 && row.Headers.Length == 0
            ? []
            : Encoding.UTF8.GetBytes(
                $"{Mark}{Encoding.UTF8.GetString(ExtraJson.Encode(extra).Span)}\n{content}\n{row.Headers}"
            );
    }

    // A restore must name these on any machine.
    private static IEnumerable<string> FlawsOf(BaselineEntry row)
    {
        if (row.IsMalformed)
            yield return Malformed;
        if (row.IsTorn)
            yield return Torn;
        if (row.HadLog)
            yield return HadLog;
        if (row is { Kind: EntryKind.File, IsUnfinished: true })
            yield return Unfinished;
    }

    private static (ExtraMetadata? Extra, ContentHash? Hash, string[] Flaws, string Headers) ReadFurther(byte[] target)
    {
        var text = Encoding.UTF8.GetString(target);
        if (
            !text.StartsWith(Mark, StringComparison.Ordinal)
            || text.Split('\n', 4) is not [_, var json, var content, var headers]
        )
            return (null, null, [], "");
        var words = content.Split(' ');
        try
        {
            return (
                ExtraJson.Decode(Encoding.UTF8.GetBytes(json)),
                words[0].Length > 0 ? ContentHash.Parse(words[0]) : null,
                words[1..],
                headers
            );
        }
        catch (Exception e) when (e is FormatException or JsonException or InvalidOperationException)
        {
            throw new DamageException($"the metadata of an entry cannot be parsed: {e.Message}", e);
        }
    }

    private static string NameOf(RecordedSource? names, AccountId account) =>
        names?.Names.GetValueOrDefault(account) is { } name && !AccountId.IsSubordinate(name) ? name : "";
}
