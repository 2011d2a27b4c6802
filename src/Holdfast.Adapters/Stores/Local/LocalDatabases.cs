using System.Collections.Concurrent;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Captures.Checking;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Reads databases in a consistent state. A database that no program uses is read like any file. Of one in use, a copy is made
/// first, and then read.
/// </summary>
internal sealed class LocalDatabases(LocalTree tree, IDatabaseCapture capture, string root)
{
    private const int BufferSize = 256 << 10;

    // Databases that changed while their files were read, with their inodes. Between two transactions, a program may leave no trace.
    private readonly ConcurrentDictionary<TreePath, ulong> _changing = new();

    /// <summary>Combines the files of a database.</summary>
    public DatabasePairing Pairing { get; } = new(tree);

    /// <summary>Opens a file; if it is a database in use, a copy of it.</summary>
    /// <exception cref="StoreException">It cannot be read, or no consistent copy can be made.</exception>
    public async ValueTask<IContentReader> OpenAsync(Entry expected, CancellationToken cancellation)
    {
        var reader = LocalContentReader.Open(tree, expected, false);
        if (!reader.StartsAs(DatabaseFiles.Magic)) return reader;
        CapturedDatabase? captured = null;
        try
        {
            var isLargeLogged = reader.Entry.Size > DatabaseFiles.SmallBytes && HasLogFormat(reader);
            var isUnused = IsQuiet(reader) && (isLargeLogged || !IsChanging(reader.Entry));
            if (isUnused)
                return new UnusedDatabaseReader(
                    reader, () => IsQuiet(reader), () => _changing[expected.Path] = reader.Entry.Inode, token => AskSqliteAsync(reader, token));
            var seen = Pairing.Pair(reader.Entry);
            var lacksLog = LacksLog(reader);
            captured = await TryCaptureAsync(reader.Entry, seen.Inode != reader.Entry.Inode, expected.IsUncheckedDatabase, cancellation);
            if (captured is null) return reader;
            var after = Pairing.Pair(await reader.StatAsync(cancellation));
            // A program that opens or closes the database has the lock without a log for a moment.
            if (lacksLog && after.Mtime == seen.Mtime && LacksLog(reader)) seen = seen with { Uncopied = seen.Uncopied | UncopiedAttributes.Torn };
            await reader.DisposeAsync();
            return new CapturedReader(captured, seen, after, tree.Name);
        }
        catch
        {
            captured?.Dispose();
            await reader.DisposeAsync();
            throw;
        }
    }

    /// <summary>Checks a database that no program uses. One in use is checked while it is read.</summary>
    /// <exception cref="StoreException">It is damaged, or cannot be checked now.</exception>
    public async ValueTask CheckAsync(Entry expected, Func<int, ValueTask<byte[]>> readCopy, CancellationToken cancellation)
    {
        await using var reader = LocalContentReader.Open(tree, expected, false);
        if (BlankDatabase.MayBe(reader.Entry))
        {
            var start = new byte[BlankDatabase.StartSize];
            await BlankDatabase.CheckAsync(tree.Name, reader.Entry, start[..reader.ReadAt(start, 0)], readCopy);
        }
        if (!reader.StartsAs(DatabaseFiles.Magic) || !IsQuiet(reader) || HasValidPages(reader, cancellation)) return;
        await AskSqliteAsync(reader, cancellation);
    }

    private async ValueTask AskSqliteAsync(LocalContentReader reader, CancellationToken cancellation)
    {
        var file = reader.Entry;
        var place = PlaceOf(file, file.Size);
        var header = new byte[BlankDatabase.HeaderSize];
        if (await IsUnchangedAsync()) BlankDatabase.CheckSize(tree.Name, file, header.AsSpan(0, reader.ReadAt(header, 0)));
        try { if (await IsUnchangedAsync()) await capture.CheckAsync(place, cancellation); }
        catch (CaptureException failure)
        {
            if (!await IsUnchangedAsync() || failure.Fault == CaptureFault.NotADatabase) return;
            throw CaptureErrors.Translate(failure, tree.Name, file.Path);
        }

        // A file that is being written looks damaged. Its reader notices the change.
        async Task<bool> IsUnchangedAsync() => IsQuiet(reader) && (await reader.StatAsync(cancellation)).Mtime == file.Mtime;
    }

    private bool IsChanging(Entry file) => _changing.TryGetValue(file.Path, out var inode) && inode == file.Inode;

    private DatabasePlace PlaceOf(Entry file, long size)
    {
        if (tree.Root.Frozen?.Locate(file.Path) is not var (snapshot, inside))
        {
            var mounts = tree.Root.SelfMounts?.Contains(file.Path) == true ? MountRule.Include : tree.Root.Mounts;
            return new DatabasePlace(root, mounts, file.Path, file.Inode, size);
        }
        var top = System.Text.Encoding.UTF8.GetString(MountPoints.PlaceOf(tree.Calls, snapshot.Number));
        return new DatabasePlace(top, MountRule.Skip, inside, file.Inode, size);
    }

    // Saves starting a process for most databases. False does not mean damaged: SQLite decides that.
    private static bool HasValidPages(LocalContentReader reader, CancellationToken cancellation)
    {
        var size = reader.Entry.Size;
        if (size < DatabaseFiles.SmallestPage) return false;
        var buffer = new byte[Math.Min(size, BufferSize)];
        var read = reader.ReadAt(buffer, 0);
        if (DatabaseFiles.PageSizeIn(buffer) is not { } pageSize || size % pageSize != 0) return false;
        if (DatabaseCheck.Begin(pageSize, size) is not { } pages) return false;
        for (var offset = 0L; read > 0; read = reader.ReadAt(buffer, offset))
        {
            cancellation.ThrowIfCancellationRequested();
            pages.Add(buffer.AsSpan(0, read), offset);
            offset += read;
        }
        return pages.Complete((number, page) => reader.ReadAt(page, (number - 1L) * pageSize)) is { HasFullIndexes: true };
    }

    // Null for a file that only begins like a database. It is read like any other.
    private async ValueTask<CapturedDatabase?> TryCaptureAsync(Entry entry, bool hasLog, bool isUnchecked, CancellationToken cancellation)
    {
        var most = entry.Size + (Pairing.Beside(entry.Path, DatabaseFiles.Log)?.Size ?? 0);
        try { return await capture.CaptureAsync(PlaceOf(entry, most) with { IsUnchecked = isUnchecked, IsReopened = IsChanging(entry) }, cancellation); }
        catch (CaptureException failure) when (failure.Fault == CaptureFault.NotADatabase && !hasLog) { return null; }
        catch (CaptureException failure) { throw CaptureErrors.Translate(failure, tree.Name, entry.Path); }
    }

    /// <summary>The attributes of a file as it is listed.</summary>
    /// <exception cref="PreconditionFailedException">It has changed.</exception>
    public Entry WithXattrs(Entry expected, Entry? found, Func<Entry, Entry> read)
    {
        if (found is null || !found.IsFile || Pairing.Pair(found) is not { IsSizeUnknown: true } shown) return read(expected);
        if (shown.Inode != expected.Inode || shown.Mtime != expected.Mtime) throw tree.Changed(expected.Path, "it was modified in the meantime");
        return expected with { Xattrs = read(found).Xattrs };
    }

    // A program that uses the database holds a lock or has created a log or journal. One that starts later creates a lock, or changes one of the files.
    private bool IsQuiet(LocalContentReader reader)
    {
        var (start, length) = DatabaseFiles.Locks;
        try
        {
            return reader.TestLock(start, length) == 0 && IsNothing(Pairing.Beside(reader.Entry.Path, DatabaseFiles.Log))
                && IsNothing(Pairing.Beside(reader.Entry.Path, DatabaseFiles.Journal));
        }
        catch (SystemCallException) { return false; }
    }

    // A program that has a database open in WAL mode always has a log.
    private bool LacksLog(LocalContentReader reader)
    {
        var (start, length) = DatabaseFiles.Locks;
        return HasLogFormat(reader) && reader.TestLock(start, length) > 0 && Pairing.Beside(reader.Entry.Path, DatabaseFiles.Log) is null;
    }

    // A state of a database in WAL mode can only be held while a program has it open.
    private static bool HasLogFormat(LocalContentReader reader)
    {
        Span<byte> format = stackalloc byte[1];
        return reader.ReadAt(format, DatabaseFiles.FormatAt) == 1 && format[0] == DatabaseFiles.LogFormat;
    }

    private static bool IsNothing(Entry? beside) => beside is null or { IsFile: true, Size: 0 };
}
