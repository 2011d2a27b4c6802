using System.Security.Cryptography;
using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Shows databases on a server as single files, without their logs and journals, and reads them in a consistent state. SFTP cannot show whether a database is in use,
/// so each is treated as if it were. If the server cannot send consistent copies, only databases that do not change during reading are copied.
/// </summary>
internal sealed class SftpDatabases(string store, SftpService service, SftpPaths places, DatabaseSender sender, IDatabaseCapture capture)
{
    // The header contains the change counter.
    private const int HeaderSize = BlankDatabase.HeaderSize;

    // The limit of most file systems.
    private const int LongestName = 255;

    /// <summary>Replaces the files of each database in a directory by one.</summary>
    public async Task PairAsync(SftpSession session, List<Entry> entries, CancellationToken cancellation)
    {
        var parts = entries.Where(entry => entry.IsFile && DatabaseFiles.OwnerOf(entry.Path) is not null).ToLookup(entry => DatabaseFiles.OwnerOf(entry.Path)!);
        if (parts.Count == 0) return;
        var (shown, hidden) = (new List<Entry>(entries.Count), new HashSet<TreePath>());
        // The files of a database have longer names than the database, and may look like databases themselves.
        foreach (var entry in entries.OrderBy(entry => entry.Path.Bytes.Length))
        {
            if (hidden.Contains(entry.Path)) continue;
            var isDatabase = entry.IsFile && parts.Contains(entry.Path) && await IsDatabaseAsync(session, entry.Path, cancellation);
            foreach (var part in isDatabase ? parts[entry.Path] : [])
                if (await IsOfSqliteAsync(session, part, cancellation)) hidden.Add(part.Path);
            shown.Add(isDatabase ? Pair(entry, [.. parts[entry.Path]]) : entry);
        }
        entries.Clear();
        entries.AddRange(shown);
    }

    /// <summary>Combines the files of a database into one entry.</summary>
    public async Task<Entry?> PairAsync(SftpSession session, Entry? entry, CancellationToken cancellation)
    {
        if (entry is not { IsFile: true }) return entry;
        var beside = await Task.WhenAll(LookAsync(DatabaseFiles.Beside(entry.Path, DatabaseFiles.Log)), LookAsync(DatabaseFiles.Beside(entry.Path, DatabaseFiles.Journal)));
        return Array.Exists(beside, one => one is not null) && await IsDatabaseAsync(session, entry.Path, cancellation) ? Pair(entry, [.. beside.OfType<Entry>()]) : entry;

        async Task<Entry?> LookAsync(TreePath path)
        {
            try { return await session.LStatAsync(places.Of(path), cancellation) is { Kind: EntryKind.File } found ? SftpEntries.Of(path, found) : null; }
            // Servers have no error code for a name that is too long to exist.
            catch (SftpStatusException e) when (path.Name.Length > LongestName && e.Code is StatusCode.BadMessage or StatusCode.Failure) { return null; }
        }
    }

    /// <summary>Whether a file is the log, journal or shared memory of a database. It is not copied separately: beside a consistent copy it would damage it.</summary>
    public async Task<bool> IsPartAsync(SftpSession session, TreePath path, CancellationToken cancellation) =>
        DatabaseFiles.OwnerOf(path) is { } database
        && await session.LStatAsync(places.Of(database), cancellation) is { Kind: EntryKind.File }
        && await IsDatabaseAsync(session, database, cancellation)
        && (await session.LStatAsync(places.Of(path), cancellation) is not { Kind: EntryKind.File } found
            || await IsOfSqliteAsync(session, SftpEntries.Of(path, found), cancellation));

    /// <summary>Wraps a reader. For a database, the result reads a consistent copy.</summary>
    /// <exception cref="StoreException">No consistent copy can be made.</exception>
    public async ValueTask<IContentReader> OpenAsync(SftpReader reader, CancellationToken cancellation)
    {
        var path = reader.Entry.Path;
        CapturedDatabase? captured = null;
        try
        {
            var begun = new BegunReader(reader);
            await begun.BeginAsync(HeaderSize, cancellation);
            if (!begun.First.Span.StartsWith(DatabaseFiles.Magic)) return begun;
            var seen = await SeeAsync(reader.Entry, cancellation);
            if (!seen.IsSizeUnknown) BlankDatabase.CheckSize(store, reader.Entry, begun.First.Span);
            if (sender.Problem is null)
            {
                try { captured = await ReceiveAsync(reader.Entry, isReopened: false, cancellation); }
                catch (CaptureException failure) when (failure.Fault == CaptureFault.NotADatabase && !seen.IsSizeUnknown) { return begun; }
                catch (CaptureException failure) { throw CaptureErrors.Translate(failure, store, path); }
            }
            if (captured is not null)
            {
                var after = await SeeAsync(await reader.StatAsync(cancellation), cancellation);
                await reader.DisposeAsync();
                return new CapturedReader(captured, seen, after, store);
            }
            if (seen.IsSizeUnknown)
                throw new StoreException(store, path, StoreFault.Other, $"database in use, not copied because its files would not match: {sender.Problem}")
                {
                    Advice = "install python3 or sqlite3 on the server, and allow commands; 'databases: as-files' copies the files as they are, and the copy may be damaged",
                };
            var header = begun.First;
            return new UnchangedReader(begun, async token => !(await SeeAsync(reader.Entry, token)).IsSizeUnknown && (await HeaderAsync(path, token)).AsSpan().SequenceEqual(header.Span));
        }
        catch
        {
            captured?.Dispose();
            await reader.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="IFormatCheckingStore.CheckFormatAsync"/>
    /// <remarks>Databases that still have their header are checked when they are read.</remarks>
    public async ValueTask CheckAsync(Entry file, Func<int, ValueTask<byte[]>> readCopy, CancellationToken cancellation)
    {
        if (BlankDatabase.MayBe(file)) await BlankDatabase.CheckAsync(store, file, file.Size == 0 ? [] : await HeaderAsync(file.Path, cancellation, BlankDatabase.StartSize), readCopy);
    }

    private async ValueTask<CapturedDatabase?> ReceiveAsync(Entry file, bool isReopened, CancellationToken cancellation)
    {
        try { return await capture.ReceiveAsync(file.Size, (write, token) => sender.SendAsync(places.Of(file.Path), write, token, isReopened), cancellation); }
        catch (CaptureException failure) when (failure.Fault == CaptureFault.Changed && !isReopened) { return await ReceiveAsync(file, isReopened: true, cancellation); }
    }

    private async Task<Entry> SeeAsync(Entry entry, CancellationToken cancellation) =>
        (await service.CallAsync("look at", entry.Path, 0, (session, _, token) => PairAsync(session, entry, token), cancellation))!;

    private Task<byte[]> HeaderAsync(TreePath path, CancellationToken cancellation, int size = HeaderSize) =>
        service.CallAsync("look at", path, 0, (session, _, token) => ReadAsync(session, path, size, token), cancellation);

    private async Task<bool> IsDatabaseAsync(SftpSession session, TreePath path, CancellationToken cancellation)
    {
        try { return (await ReadAsync(session, path, DatabaseFiles.Magic.Length, cancellation)).AsSpan().SequenceEqual(DatabaseFiles.Magic); }
        // The error is reported when the file is copied.
        catch (SftpStatusException e) when (e.Code is StatusCode.PermissionDenied or StatusCode.NoSuchFile or StatusCode.EndOfFile) { return false; }
        // On a damaged disk, the file beside the database counts as its log, so that an earlier copy is not damaged.
        catch (SftpStatusException e) when (e.Code == StatusCode.Failure) { return true; }
    }

    private async Task<bool> IsOfSqliteAsync(SftpSession session, Entry part, CancellationToken cancellation)
    {
        if (part.Size == 0 || DatabaseFiles.IsShared(part.Path)) return DatabaseFiles.IsOfSqlite(part, []);
        try
        {
            var start = await ReadAsync(session, part.Path, DatabaseFiles.PartHeaderSize, cancellation);
            return DatabaseFiles.IsOfSqlite(part, start);
        }
        // What cannot be read counts as a part, which would damage a copy of the database beside it.
        catch (SftpStatusException e) when (e.Code is StatusCode.PermissionDenied or StatusCode.NoSuchFile
            or StatusCode.EndOfFile or StatusCode.Failure)
        {
            return true;
        }
    }

    private async Task<byte[]> ReadAsync(SftpSession session, TreePath path, int length, CancellationToken cancellation)
    {
        var handle = await session.OpenAsync(places.Of(path), OpenMode.Read, null, cancellation);
        try
        {
            using var reply = (await session.PostRead(handle, 0, (uint)length)).Expect(PacketKind.Data);
            return Data(reply);
        }
        finally { session.Close(handle); }

        static byte[] Data(SftpReply reply)
        {
            var body = reply.Body;
            return body.Text().ToArray();
        }
    }

    // Writes to the log change the database, although its own file stays the same. Times have a resolution of a second.
    private static Entry Pair(Entry entry, IReadOnlyList<Entry> beside)
    {
        var log = beside.FirstOrDefault(one => one.Size > 0 && one.Path.Name.EndsWith(DatabaseFiles.Log));
        if (log is null) return beside.Any(one => one.Size > 0 && one.Path.Name.EndsWith(DatabaseFiles.Journal)) ? entry with { Allocated = -1, IsSizeUnknown = true } : entry;
        Span<byte> bytes = stackalloc byte[33];
        bytes[32] = DatabaseFiles.LogReading;
        BitConverter.TryWriteBytes(bytes, entry.Size);
        BitConverter.TryWriteBytes(bytes[8..], entry.Mtime);
        BitConverter.TryWriteBytes(bytes[16..], log.Size);
        BitConverter.TryWriteBytes(bytes[24..], log.Mtime);
        Span<byte> hash = stackalloc byte[32];
        SHA256.HashData(bytes, hash);
        return entry with { Allocated = -1, IsSizeUnknown = true, Mtime = Math.Max(entry.Mtime, log.Mtime), Inode = BitConverter.ToUInt64(hash) };
    }

    /// <summary>Reads a file whose beginning was read already.</summary>
    private sealed class BegunReader(SftpReader inner)
        : ReaderWrapper(inner, ownsInner: true)
    {
        private int _given;

        /// <summary>The beginning of the file.</summary>
        public ReadOnlyMemory<byte> First { get; private set; }

        public async ValueTask BeginAsync(int length, CancellationToken cancellation)
        {
            var (first, read) = (new byte[length], 0);
            while (read < length && await Inner.ReadAsync(first.AsMemory(read), cancellation) is { Length: > 0 } block) read += block.Length;
            First = first.AsMemory(0, read);
        }

        public override ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            if (_given == First.Length) return Inner.ReadAsync(buffer, cancellation);
            var length = Math.Min(buffer.Length, First.Length - _given);
            First.Slice(_given, length).CopyTo(buffer);
            _given += length;
            return ValueTask.FromResult(new ContentBlock(length, 0));
        }
    }

    /// <summary>Reads a database that is probably not in use. If it is written to meanwhile, it counts as changed.</summary>
    private sealed class UnchangedReader(IContentReader inner, Func<CancellationToken, Task<bool>> isUnchanged)
        : ReaderWrapper(inner, ownsInner: true)
    {
        public override async ValueTask<Entry> StatAsync(CancellationToken cancellation)
        {
            var now = await Inner.StatAsync(cancellation);
            return await isUnchanged(cancellation) ? now : now with { Mtime = long.MinValue };
        }
    }
}
