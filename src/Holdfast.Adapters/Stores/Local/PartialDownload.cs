using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Keeps a long download for the next run. Its temporary file is flushed at intervals, and gets a second name in
/// <c>.holdfast/partial</c>, <c>PATH-VERSION-LENGTH</c>: hashes of its path and of what identifies its content, and the
/// number of bytes that are durable. Nothing depends on these files.
/// </summary>
internal sealed class PartialDownload(LocalTree tree, byte[] temporary, string path, string version)
{
    /// <summary>Smaller files are downloaded again.</summary>
    public const long MinSize = 4 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxAge = TimeSpan.FromDays(15);
    private static readonly TreePath Shown = TreePath.From(".holdfast/partial");
    private long _savedAt = tree.Time.GetTimestamp();
    private byte[]? _name;
    private bool _isOff;

    /// <summary>Bytes that the temporary file had from an earlier run.</summary>
    public long Resumed { get; private set; }

    private static ReadOnlySpan<byte> Folder => "partial"u8;

    /// <summary>Null for content that is small, is not downloaded, or whose changes could not be seen.</summary>
    public static PartialDownload? Of(LocalTree tree, WriteRequest request, byte[] temporary)
    {
        if (
            request.Content?.Entry is not { Size: >= MinSize, IsSizeUnknown: false, IsGenerated: false } source
            || source is { Mtime: 0, Inode: 0 }
            || !tree.Traits.HasHardLinks
            || !request.Content.TryResume(EarlierDownload.None)
        )
            return null;
        var version = Encoding.ASCII.GetBytes(
            FormattableString.Invariant($"{source.Size} {source.Mtime} {source.Inode}")
        );
        return new PartialDownload(tree, temporary, HashOf(request.Wanted.Path.Bytes), HashOf(version));
    }

    /// <summary>Deletes the files that were not continued for long, or all.</summary>
    public static void Clean(LocalTree tree, bool all = false) => ForEach(tree, (folder, name, stat) =>
        {
            if (all || tree.Time.GetUtcNow() - FileTimes.ToTime(stat.Changed.Total) > MaxAge)
                _ = tree.Calls.UnlinkAt(folder, name, 0);
        });

    /// <summary>Whether any download waits.</summary>
    public static bool Exists(LocalTree tree)
    {
        var exists = false;
        ForEach(tree, (_, _, _) => exists = true);
        return exists;
    }

    /// <summary>The bytes of those that wait. They count as free: they are continued, or deleted when the disk is full.</summary>
    public static long Measure(LocalTree tree)
    {
        var sum = 0L;
        ForEach(tree, (_, _, stat) => sum += stat.Links == 1 ? EntryStat.AllocatedOf(stat) : 0);
        return sum;
    }

    /// <summary>Makes an earlier download of this content the temporary file, and deletes those of other versions.</summary>
    /// <returns>The open file; null if there is none.</returns>
    public Descriptor? TryResume(IContentReader content)
    {
        Descriptor? file = null;
        ForEach(tree, (folder, name, stat) =>
        {
            if (
                Encoding.ASCII.GetString(name).Split('-') is not [var ofPath, var ofVersion, var digits]
                || ofPath != path
            )
                return;
            if (
                file is null
                && ofVersion == version
                && stat is { Type: FileType.Regular, Links: 1 }
                && long.TryParse(digits, CultureInfo.InvariantCulture, out var length)
                && length < content.Entry.Size
                && (file = TryOpen(folder, name, length)) is not null
            )
                (_name, Resumed) = (name, length);
            else
                _ = tree.Calls.UnlinkAt(folder, name, 0);
        });
        if (file is not null)
            content.TryResume(new EarlierDownload(Resumed, (buffer, offset) => Fill(file, buffer, offset)));
        return file;
    }

    /// <summary>Notes how much the temporary file has, and saves that if it is due.</summary>
    public void Advance(Descriptor file, long length)
    {
        if (tree.Time.GetElapsedTime(_savedAt) >= Interval)
            Save(file, length);
    }

    /// <summary>Makes the first bytes of the temporary file durable, and keeps them.</summary>
    public void Save(Descriptor file, long length)
    {
        if (_isOff || length <= Resumed)
            return;
        // The error is reported only once, so it must end the write.
        SystemCallException.Check(tree.Calls.FSync(file.Number), "fsync", Shown);
        using var folder = tree.Own.MakeFolder(Folder);
        var name = Encoding.ASCII.GetBytes(FormattableString.Invariant($"{path}-{version}-{length}"));
        var result = _name is null
            ? tree.Calls.LinkAt(tree.Own.Workspace.Number, temporary, folder.Number, name, 0)
            : tree.Calls.RenameAt2(folder.Number, _name, folder.Number, name, 0);
        (_name, _isOff, _savedAt) = (result < 0 ? _name : name, result < 0, tree.Time.GetTimestamp());
    }

    /// <summary>Deletes the second name.</summary>
    public void Forget()
    {
        using var folder = _name is null ? null : tree.Own.TryOpenFolder(Folder);
        if (folder is not null && tree.Calls.UnlinkAt(folder.Number, _name, 0) is var result and not -Errno.ENOENT)
            SystemCallException.Check(result, "unlinkat", Shown);
        _name = null;
    }

    private Descriptor? TryOpen(int folder, byte[] name, long length)
    {
        var how = new OpenHow
        {
            Flags = OpenFlags.ReadWrite | OpenFlags.NoFollow | OpenFlags.CloseOnExec,
            Resolve = ResolveFlags.Beneath,
        };
        var number = tree.Calls.OpenAt2(folder, name, how);
        if (number < 0)
            return null;
        var file = new Descriptor(tree.Calls, number);
        if (
            tree.Calls.FTruncate(number, length) >= 0
            && tree.Calls.LinkAt(folder, name, tree.Own.Workspace.Number, temporary, 0) >= 0
        )
            return file;
        file.Dispose();
        return null;
    }

    private void Fill(Descriptor file, Span<byte> buffer, long offset)
    {
        for (int read; !buffer.IsEmpty; buffer = buffer[read..], offset += read)
        {
            read = tree.Calls.PRead(file.Number, buffer, offset);
            if (read <= 0)
                throw new SystemCallException("pread", Shown, read < 0 ? -read : Errno.EIO);
        }
    }

    private static void ForEach(LocalTree tree, Action<int, byte[], StatX> act)
    {
        using var folder = tree.Own.TryOpenFolder(Folder);
        if (folder is null)
            return;
        foreach (var name in DirectoryReader.Names(tree.Calls, folder, Shown))
        {
            if (tree.Calls.StatX(folder.Number, name, At.SymlinkNoFollow, EntryStat.Mask, out var stat) >= 0)
                act(folder.Number, name, stat);
        }
    }

    private static string HashOf(ReadOnlySpan<byte> text) => Convert.ToHexStringLower(SHA256.HashData(text), 0, 16);
}
