using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Holdfast.State.Snapshots;

/// <summary>
/// Holds one state of a database in WAL mode, so that it can be read without a copy of it. As long as a reader's transaction lasts, the log keeps its frames, and the file of
/// the database changes only in pages that the log has. All others can be read from the file. Writers do not wait.
/// </summary>
/// <param name="place">Where the database is.</param>
/// <param name="open">Opens a file beside the database by the end of its name; negative if that is not possible. It is never closed: that would drop SQLite's locks.</param>
/// <param name="isAttached">Whether another process uses the shared memory that has this descriptor.</param>
/// <param name="beat">Called now and then while it goes on.</param>
public sealed class SnapshotHolder(SnapshotPlace place, Func<string, int> open, Func<int, bool> isAttached, Action beat)
    : IDisposable
{
    private const int FramesBetweenBeats = 10_000;
    private readonly SortedDictionary<uint, long> _newest = [];
    private SnapshotConnection? _database;
    private SafeFileHandle? _log;
    private CommittedLog _committed;

    /// <summary>Bytes of a page.</summary>
    public int PageSize { get; private set; }

    /// <summary>Pages of the database.</summary>
    public long PageCount { get; private set; }

    /// <summary>Numbers of the pages that have to be read from the log, in ascending order. The first page is 1.</summary>
    public IReadOnlyCollection<uint> Logged => _newest.Keys;

    /// <summary>Begins to hold it.</summary>
    /// <returns>False if the database has no log that is in use: then it has to be copied.</returns>
    /// <exception cref="SnapshotException">It cannot be read.</exception>
    public bool TryHold()
    {
        var shared = open("-shm");
        var wasAttached = shared >= 0 && isAttached(shared);
        _database = SnapshotTaker.OpenSource(place);
        SnapshotTaker.Begin(_database);
        if (_database.Column("PRAGMA journal_mode") is not ["wal"] || open("-wal") is not (>= 0 and var log)) return false;
        (_log, PageSize) = (Of(log), (int)_database.Scalar("PRAGMA page_size"));
        // The shared memory is never flushed: what a power cut leaves of it says nothing about the log.
        // The first process to open it clears it, which is complete by now if that process came before the transaction.
        var index = wasAttached && isAttached(shared) ? CommittedLog.ReadIndex(Of(shared)) : null;
        _committed = index ?? CommittedLog.Scan(_log, PageSize, beat);
        PageCount = _committed.Frames > 0 ? _committed.Pages : RandomAccess.GetLength(Of(place.File)) / PageSize;
        Span<byte> number = stackalloc byte[sizeof(uint)];
        for (long frame = _committed.Checkpointed; frame < _committed.Frames; frame++)
        {
            var at = CommittedLog.HeaderSize + (frame * (CommittedLog.FrameHeaderSize + PageSize));
            if (RandomAccess.Read(_log, number, at) != number.Length) throw Truncated();
            var page = BinaryPrimitives.ReadUInt32BigEndian(number);
            if (page <= PageCount) _newest[page] = at + CommittedLog.FrameHeaderSize;
            if (frame % FramesBetweenBeats == 0) beat();
        }
        return true;
    }

    /// <summary>Reads a page from the log.</summary>
    /// <exception cref="SnapshotException">It cannot be read.</exception>
    public void ReadLogged(uint page, Span<byte> content)
    {
        if (RandomAccess.Read(_log!, content, _newest[page]) != PageSize || !_committed.IsCurrent(_log!)) throw Truncated();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _log?.Dispose();
        _database?.Dispose();
    }

    private static SafeFileHandle Of(int descriptor) => new(descriptor, ownsHandle: false);

    private static SnapshotException Truncated() => new(SnapshotFault.Busy, "its log was reset while it was read");
}
