using System.Buffers.Binary;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Captures;

/// <summary>
/// Copies the files of a database without a lock. The result is what a crash of its application at one moment would
/// have left, so SQLite recovers it to the last commit before that moment.
/// </summary>
/// <param name="calls">System calls.</param>
/// <param name="site">The database, and the directory of the copy.</param>
/// <param name="beat">Called now and then while it goes on.</param>
internal sealed class UnlockedCopy(ISystemCalls calls, CaptureSite site, Action beat)
{
    private const int BlockSize = 1 << 20;
    private const int BytesBetweenBeats = 64 << 20;
    private const int MinPasses = 4;

    // The writes of one commit follow each other sooner.
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(10);
    private static readonly byte[][] Suffixes =
    [
        [],
        [.. DatabaseFiles.Log],
        [.. DatabaseFiles.Journal],
    ];
    private readonly byte[] _block = new byte[BlockSize];
    private readonly byte[] _copied = new byte[BlockSize];

    private static ReadOnlySpan<byte> JournalMagic => [0xD9, 0xD5, 0x05, 0xF9, 0x20, 0xA1, 0x63, 0xD7];

    /// <summary>Makes the copy, under <see cref="CaptureSite.AsideName"/>.</summary>
    /// <returns>False if no file shows that it is between two transactions, which only a rescue accepts.</returns>
    /// <exception cref="CaptureException">No copy is known to be consistent.</exception>
    /// <exception cref="SystemCallException">A file cannot be read or written.</exception>
    public bool Make(TimeProvider time, TimeSpan patience, bool isRescue)
    {
        var (began, changed) = (time.GetTimestamp(), time.GetTimestamp());
        for (var pass = 0; pass < MinPasses || time.GetElapsedTime(began) < patience; pass++)
        {
            var (stamp, header) = (site.Stamp(out _), ReadLogHeader());
            var isRecoverable = IsRecoverable();
            var isEqual = true;
            // The log comes after the database, so it has every page that a checkpoint wrote meanwhile.
            if (isRecoverable || isRescue)
                isEqual = Array.ConvertAll(Suffixes, Update).All(wasEqual => wasEqual);
            site.CheckNotReplaced();

            // A log only grows until it is reset, which changes its header.
            if (isRecoverable && header.Length == DatabaseFiles.LogHeaderSize && header.SequenceEqual(ReadLogHeader()))
                return true;

            // Times are too coarse to show every write, so the content must have been the same in two passes as well.
            if (!isEqual || stamp != site.Stamp(out _))
            {
                changed = time.GetTimestamp();
                continue;
            }
            if (isRecoverable)
                return true;
            if (isRescue && time.GetElapsedTime(changed) < Rest)
                continue;
            if (isRescue && HasSizeOfHeader())
                return false;
            throw new CaptureException(
                CaptureFault.Busy,
                "no journal beside it shows whether a transaction is half written; "
                    + "close its application, let it use WAL mode, or accept that risk with 'databases: as-files' in its store"
            );
        }

        throw new CaptureException(
            CaptureFault.Busy,
            "it changed each time its files were copied; close its application, or let it use WAL mode"
        );
    }

    /// <summary>Removes the copy. A file that cannot be removed goes with its directory, or is overwritten.</summary>
    public void Remove()
    {
        foreach (var suffix in Suffixes)
            _ = calls.UnlinkAt(site.Staging, NameOfCopy(suffix), 0);
    }

    private static byte[] NameOfCopy(byte[] suffix) => [.. Encoding.ASCII.GetBytes(CaptureSite.AsideName), .. suffix];

    private static int Check(int result, string call) => SystemCallException.Check(result, call, TreePath.Root);

    // With the journal modes MEMORY and OFF, an application can be in the middle of a change that no file tells of.
    private bool IsRecoverable()
    {
        var (start, length) = DatabaseFiles.Locks;
        if (site.HasLogFormat())
            return true;
        if (Check(calls.TestLock(site.File, start, length), "fcntl") == 0)
            return true;
        using var journal = OpenBeside(DatabaseFiles.Journal);
        if (journal is null)
            return false;
        var found = EntryStat.Of(calls, journal.Number, TreePath.Root, out _);

        // A commit ends with clearing the journal, which stays while the lock is held.
        if (Read(journal.Number, 0, 1) is [] or [0])
            return found.Mtime >= EntryStat.Of(calls, site.File, TreePath.Root, out _).Mtime;

        // This end marks a commit to several databases. A further file decides on it, and is gone a moment later.
        var end = Read(journal.Number, Math.Max(0, found.Size - JournalMagic.Length), JournalMagic.Length);
        return !JournalMagic.SequenceEqual(end);
    }

    // Only a commit writes the header, so it lacks the pages that an open transaction has added.
    private bool HasSizeOfHeader()
    {
        const int pagesAt = 28;
        var header = Read(site.File, 0, DatabaseFiles.HeaderSize);
        return header.Length == DatabaseFiles.HeaderSize
            && DatabaseFiles.PageSizeIn(header) * (long)BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(pagesAt))
                == EntryStat.Of(calls, site.File, TreePath.Root, out _).Size;
    }

    private byte[] ReadLogHeader()
    {
        using var log = OpenBeside(DatabaseFiles.Log);
        return log is null ? [] : Read(log.Number, 0, DatabaseFiles.LogHeaderSize);
    }

    // Makes the copy of a file equal to it, and tells whether it was equal already.
    private bool Update(byte[] suffix)
    {
        using var beside = suffix is [] ? null : OpenBeside(suffix);
        if (suffix is not [] && beside is null)
        {
            var result = calls.UnlinkAt(site.Staging, NameOfCopy(suffix), 0);
            if (EntryStat.IsNothing(result))
                return true;
            Check(result, "unlinkat");
            return false;
        }

        var how = new OpenHow
        {
            Flags = OpenFlags.ReadWrite | OpenFlags.Create | OpenFlags.NoFollow | OpenFlags.CloseOnExec,
            Mode = Modes.O600,
        };
        using var copy = new Descriptor(calls, Check(calls.OpenAt2(site.Staging, NameOfCopy(suffix), how), "openat2"));
        var (from, at, isEqual) = (beside?.Number ?? site.File, 0L, true);
        for (int read; (read = Check(calls.PRead(from, _block, at), "pread")) > 0; at += read)
        {
            if (at > 0 && at % BytesBetweenBeats == 0)
                beat();
            var block = _block.AsSpan(0, read);
            var copied = Check(calls.PRead(copy.Number, _copied.AsSpan(0, read), at), "pread");
            if (block.SequenceEqual(_copied.AsSpan(0, copied)))
                continue;
            ContentWriter.WriteAll(calls, copy.Number, block, at, TreePath.Root);
            isEqual = false;
        }

        isEqual &= EntryStat.Of(calls, copy.Number, TreePath.Root, out _).Size == at;
        Check(calls.FTruncate(copy.Number, at), "ftruncate");
        return isEqual;
    }

    private byte[] Read(int file, long offset, int length) =>
        _block[..Check(calls.PRead(file, _block.AsSpan(0, length), offset), "pread")];

    // Null if it does not exist.
    private SideFile? OpenBeside(ReadOnlySpan<byte> suffix)
    {
        var how = new OpenHow
        {
            Flags = OpenFlags.ReadOnly | OpenFlags.NoFollow | OpenFlags.NonBlocking | OpenFlags.CloseOnExec,
        };
        var number = calls.OpenAt2(site.Directory, [.. site.Name.Span, .. suffix], how);
        if (EntryStat.IsNothing(number))
            return null;
        if (number == -Errno.EACCES && suffix.SequenceEqual(DatabaseFiles.Log) && site.PrivateLog is { } held)
            return IsNamed(held, suffix)
                ? new SideFile(held, null)
                : throw new CaptureException(CaptureFault.Changed, "its log was replaced by another file");
        var file = new Descriptor(calls, Check(number, "openat2"));
        if (EntryStat.Of(calls, file.Number, TreePath.Root, out _) is { IsFile: true, Links: 0 or 1 })
            return new SideFile(file.Number, file);
        file.Dispose();
        throw new CaptureException(CaptureFault.Refused, "the journal beside it is not a file with a single name");
    }

    private bool IsNamed(int file, ReadOnlySpan<byte> suffix) =>
        calls.StatX(site.Directory, [.. site.Name.Span, .. suffix], At.SymlinkNoFollow, EntryStat.Mask, out var named)
            >= 0
        && named.Inode == EntryStat.Of(calls, file, TreePath.Root, out _).Inode;

    private sealed record SideFile(int Number, Descriptor? Own) : IDisposable
    {
        public void Dispose() => Own?.Dispose();
    }
}
